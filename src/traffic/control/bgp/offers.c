#include "traffic/control/bgp/offers.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/queue.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Every TURN_MS, at most TURN_MAX addresses are changed on the bridges, and as many renewed. A
 * larger burst could overflow the routing daemon's netlink socket. */
#define TURN_MAX 32
#define TURN_MS  10

/* The lifetime of an address on a bridge. It is renewed each second; the rest covers a stall. */
#define LIFETIME_S 3
#define STOPPING_S (FAILOVER_STOPPING_MS / 1000)

#define SECOND_US UINT64_C(1000000)

struct offer {
    struct hash_entry entry;
    struct exported_address wanted;
    struct exported_address shown;
    bool has_waited; /* get_next_change() has already put this change off once. */
    uint64_t renewed_us;
    struct queue in_changes;
    struct queue in_renewals;
    struct queue in_new;
};

struct offers {
    uv_timer_t timer;
    struct export_interface exports;
    struct hash_table table;
    struct queue changes;
    struct queue renewals; /* The offers, ordered by their last renewal. */
    struct queue new;      /* New IPv6 offers, whose local routes must still be deleted. */

    uint64_t turn_us;   /* The earliest time for the next changes and renewals. */
    uint64_t repair_us; /* The earliest time to check the bridges again. */
    bool has_bridges;

    /* The last errors. Their codes are ERROR_NONE while all is well. */
    struct error of_bridges;
    struct error of_family[2];
};

static struct offer *find(const struct offers *offers, const struct ip *address)
{
    return hash_table_object(hash_table_find(&offers->table, address, sizeof *address),
                             struct offer, entry);
}

static struct offer *add(struct offers *offers, const struct ip_subnet *subnet)
{
    struct offer *offer = xcalloc(1, sizeof *offer);

    offer->shown.subnet = *subnet;
    queue_init(&offer->in_changes);
    queue_init(&offer->in_renewals);
    queue_init(&offer->in_new);
    hash_table_add(&offers->table, &offer->entry, &offer->shown.subnet.address,
                   sizeof subnet->address);
    return offer;
}

static void drop(struct offers *offers, struct offer *offer)
{
    queue_remove(&offer->in_changes);
    queue_remove(&offer->in_renewals);
    queue_remove(&offer->in_new);
    hash_table_remove(&offers->table, &offer->entry);
    free(offer);
}

static bool are_same(const struct exported_address *a, const struct exported_address *b)
{
    return a->rank == b->rank && (a->rank == OFFER_NONE || a->subnet.prefix == b->subnet.prefix);
}

static bool is_route(const struct exported_address *shown)
{
    return shown->rank != OFFER_NONE &&
           shown->subnet.prefix < (shown->subnet.address.family == 4 ? 32 : 128);
}

/* If another address still offers the whole route that OFFER is to offer, removes it from the
 * bridge now. Removed after OFFER is added, it would take the shared route with it. */
static void take_former_anchor(struct offers *offers, const struct offer *offer)
{
    HASH_TABLE_FOR_EACH(struct offer, other, &offers->table, entry) {
        if (is_route(&other->shown) && !is_route(&other->wanted) &&
            ip_subnet_contains(&other->shown.subnet, &offer->wanted.subnet.address)) {
            export_interface_take(&offers->exports, &other->shown);
            other->shown.rank = OFFER_NONE;
            queue_remove(&other->in_new);
        }
    }
}

/* Adds, renews or removes OFFER's address on the bridges. With a new rank it leaves the old bridge
 * first, as FRR 8 mishandles an address on both. If adding fails, the next renewal tries again. */
static void show(struct offers *offers, struct offer *offer)
{
    int family = offer->wanted.subnet.address.family;
    struct error *failure = &offers->of_family[family == 6];
    int errno_value;

    if (offer->shown.rank != OFFER_NONE && !are_same(&offer->shown, &offer->wanted)) {
        export_interface_take(&offers->exports, &offer->shown);
    }
    if (offer->wanted.rank == OFFER_NONE) {
        drop(offers, offer);
        return;
    }
    if (is_route(&offer->wanted) && !is_route(&offer->shown)) {
        take_former_anchor(offers, offer);
    }
    errno_value = export_interface_put(&offers->exports, &offer->wanted, LIFETIME_S);
    failure->code = ERROR_NONE;
    if (errno_value != 0) {
        error_errno(failure, ERROR_IO, errno_value,
                    "Can't put IPv%d addresses on the bridges lbstate0 and lbstate1", family);
    }
    queue_remove(&offer->in_new);
    if (errno_value == 0 && !export_interface_disown(&offers->exports, &offer->wanted) &&
        family == 6 && !are_same(&offer->shown, &offer->wanted)) {
        queue_push(&offers->new, &offer->in_new);
    }
    offer->shown = offer->wanted;
    offer->has_waited = false;
    offer->renewed_us = clock_monotonic_us();
    queue_remove(&offer->in_changes);
    queue_remove(&offer->in_renewals);
    queue_push(&offers->renewals, &offer->in_renewals);
}

/* Makes missing bridges. The renewals then put the addresses back. */
static void repair(struct offers *offers, uint64_t now_us)
{
    offers->has_bridges = true;
    offers->repair_us = now_us + SECOND_US;
    if (export_interface_repair(&offers->exports, &offers->of_bridges) == ERROR_NONE) {
        offers->of_bridges.code = ERROR_NONE;
    }
}

/* Dequeues the next change; there must be one. A change that ends a whole route's offer first goes
 * to the queue's end once, so that the offers which replace the route are made before. */
static struct offer *get_next_change(struct offers *offers)
{
    for (;;) {
        struct offer *offer = queue_object(queue_pop(&offers->changes), struct offer, in_changes);

        if (offer->has_waited || !is_route(&offer->shown) || is_route(&offer->wanted)) {
            return offer;
        }
        offer->has_waited = true;
        queue_push(&offers->changes, &offer->in_changes);
    }
}

static struct offer *get_oldest(const struct offers *offers)
{
    return queue_empty(&offers->renewals)
               ? NULL
               : queue_object(offers->renewals.next, struct offer, in_renewals);
}

static uint64_t get_renewal_us(const struct offers *offers)
{
    const struct offer *oldest = get_oldest(offers);

    return oldest == NULL ? CLOCK_NEVER_US : oldest->renewed_us + SECOND_US;
}

/* Deletes the local route of each new IPv6 offer, which the kernel adds only a moment later. */
static void disown_new(struct offers *offers)
{
    for (unsigned n = 0; n < 2 * TURN_MAX && !queue_empty(&offers->new); n++) {
        struct offer *offer = queue_object(offers->new.next, struct offer, in_new);

        if (!export_interface_disown(&offers->exports, &offer->shown)) {
            return;
        }
        queue_remove(&offer->in_new);
    }
}

static void take_turn(struct offers *offers, uint64_t now_us)
{
    disown_new(offers);
    if (now_us >= offers->repair_us) {
        repair(offers, now_us);
    }
    for (unsigned n = 0; n < TURN_MAX && !queue_empty(&offers->changes); n++) {
        show(offers, get_next_change(offers));
    }
    /* Offers that are due within 0.1 s are renewed now, too, so that the timer runs less often. */
    for (unsigned n = 0; n < TURN_MAX && get_renewal_us(offers) <= now_us + SECOND_US / 10; n++) {
        show(offers, get_oldest(offers));
    }
    offers->turn_us = now_us + TURN_MS * UINT64_C(1000);
}

static void on_timer(uv_timer_t *timer);

static void advance(struct offers *offers)
{
    uint64_t now_us = clock_monotonic_us();
    uint64_t due_us;

    if (now_us >= offers->turn_us) {
        take_turn(offers, now_us);
    }
    if (offers->table.n_entries == 0) {
        offers->repair_us = 0;
        uv_timer_stop(&offers->timer);
        return;
    }
    due_us = queue_empty(&offers->changes) && queue_empty(&offers->new)
                 ? MIN(get_renewal_us(offers), offers->repair_us)
                 : 0;
    uv_update_time(offers->timer.loop);
    uv_timer_start(&offers->timer, on_timer,
                   (uint64_t)MAX(clock_poll_timeout_ms(MAX(due_us, offers->turn_us)), 1), 0);
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

void offers_apply(struct offers *offers)
{
    if (!queue_empty(&offers->changes)) {
        advance(offers);
    }
}

void offers_set(struct offers *offers, const struct exported_address *wanted)
{
    struct offer *offer = find(offers, &wanted->subnet.address);

    if (offer == NULL ? wanted->rank == OFFER_NONE : are_same(wanted, &offer->wanted)) {
        return;
    }
    offer = offer != NULL ? offer : add(offers, &wanted->subnet);
    offer->wanted = *wanted;
    /* A whole route is queued first, because it replaces the offers of its single addresses. */
    queue_remove(&offer->in_changes);
    queue_push(is_route(wanted) ? offers->changes.next : &offers->changes, &offer->in_changes);
} /* NOLINT(clang-analyzer-unix.Malloc): the table owns OFFER. */

void offers_lower_routes(struct offers *offers)
{
    HASH_TABLE_FOR_EACH(struct offer, offer, &offers->table, entry) {
        if (is_route(&offer->wanted)) {
            offers_set(offers, &(struct exported_address){offer->wanted.subnet, OFFER_STANDBY});
        }
    }
    offers_apply(offers);
}

const char *offers_get_failure(const struct offers *offers, int family, const char **ret_remedy)
{
    const struct error *failure = offers->of_bridges.code != ERROR_NONE
                                      ? &offers->of_bridges
                                      : &offers->of_family[family == 6];

    if (offers->table.n_entries == 0 || failure->code == ERROR_NONE) {
        return NULL;
    }
    if (failure->code == ERROR_CONFLICT) {
        *ret_remedy = "Rename that interface, because lbtrafficd needs its name";
    } else if (failure == &offers->of_bridges) {
        *ret_remedy = "Load the module bridge";
    } else if (family == 6) {
        /* The setting `default` wouldn't change these bridges, but each later interface. */
        *ret_remedy = "Run \"sysctl -w net/ipv6/conf/lbstate0/disable_ipv6=0 "
                      "net/ipv6/conf/lbstate1/disable_ipv6=0\", and put the settings into "
                      "/etc/sysctl.d";
    } else {
        *ret_remedy = "Look for another program that changes these bridges";
    }
    return failure->message;
}

/* Takes over the addresses that an earlier run has left on the bridges, each only once. */
static void adopt(struct offers *offers,
                  bool (*adopts)(void *data, const struct exported_address *shown), void *data)
{
    struct buffer all = {0};
    int errno_value = export_interface_adopt(&offers->exports, &all);
    const struct exported_address *shown = (const void *)all.data;

    xalloc_check_buffer(&all);
    for (size_t i = 0; i < all.size / sizeof *shown; i++) {
        struct offer *offer;

        if (find(offers, &shown[i].subnet.address) != NULL) {
            continue;
        }
        offer = add(offers, &shown[i].subnet);
        offer->wanted = offer->shown = shown[i];
        queue_push(&offers->renewals, &offer->in_renewals);
        if (!adopts(data, &shown[i])) {
            offer->wanted.rank = OFFER_NONE;
            queue_push(&offers->changes, &offer->in_changes);
        }
    }
    buffer_close(&all);
    export_interface_close(&offers->exports);
    if (errno_value != 0) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't read all offers of the last run",
                  LOG_TEXT("reason", strerror(errno_value)));
    }
}

void offers_open(uv_loop_t *loop, bool (*adopts)(void *data, const struct exported_address *shown),
                 void *data, struct offers **ret_offers)
{
    struct offers *offers = xcalloc(1, sizeof *offers);

    queue_init(&offers->changes);
    queue_init(&offers->renewals);
    queue_init(&offers->new);
    uv_timer_init(loop, &offers->timer);
    offers->timer.data = offers;
    *ret_offers = offers;
    adopt(offers, adopts, data);
    if (offers->table.n_entries > 0) {
        advance(offers);
    }
}

void offers_close(struct offers *offers, bool withdraws)
{
    struct error error;

    if (offers == NULL) {
        return;
    }
    if (withdraws && offers->has_bridges &&
        export_interface_remove(&offers->exports, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic", "The offers stay until they expire",
                  LOG_TEXT("reason", error.message));
    }
    HASH_TABLE_FOR_EACH_SAFE(struct offer, offer, &offers->table, entry) {
        if (!withdraws && offer->shown.rank != OFFER_NONE) {
            (void)!export_interface_put(&offers->exports, &offer->shown, STOPPING_S);
        }
        drop(offers, offer);
    }
    hash_table_close(&offers->table);
    export_interface_close(&offers->exports);
    uv_close((uv_handle_t *)&offers->timer, free_on_close);
}
