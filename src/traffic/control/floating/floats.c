#include "traffic/control/floating/floats.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/host/mute.h"
#include "traffic/net/addresses.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* The kernel answers for an address so many seconds after the daemon last vouched. That outlasts a
 * brief stall. If the daemon dies, the answers end before a stand-in's last announcement. */
#define ANSWER_S MUTE_VOUCH_MIN_S
#define TURN_US  UINT64_C(500000)

/* The lifetime of a vouched address, and the interval at which all are renewed. Renewals are rare
 * and simultaneous, because ntpd binds a new address only after 2 s in which no address has
 * changed. The kernel may remove an expired address up to a second late. */
#define LIFETIME_S 7
#define RENEWAL_US UINT64_C(4000000)

_Static_assert(LIFETIME_S + 1 < ANSWER_S + MUTE_S, "The kernel is silent until an address is gone");
_Static_assert(RENEWAL_US + 2 * TURN_US <= (LIFETIME_S - ANSWER_S) * UINT64_C(1000000),
               "An address lasts as long as the kernel may answer for it");
_Static_assert(ANSWER_S + (FAILOVER_MAX_MS - FAILOVER_SILENT_MS + 999) / 1000 <= MUTE_VOUCH_MAX_S,
               "The rules have each time");

/* A node still accepts an address so long after its service has failed. Services often fail on all
 * nodes at once; if each node then refused the address, no node would have it. */
#define GRACE_US UINT64_C(2000000)

#define RETRY_US       UINT64_C(5000000)
#define WARNING_GAP_US UINT64_C(10000000)

static unsigned get_answer_s(const struct floating *floating)
{
    return ANSWER_S + (floating->extra_failover_ms + 999) / 1000;
}

static unsigned get_lifetime_s(const struct floating *floating)
{
    return LIFETIME_S + floating->extra_failover_ms / 1000;
}

/* Makes mute.nft forget ADDRESS, so that it isn't muted if an administrator adds it again. */
static void stop_vouching(const struct vips *vips, const struct ip *address)
{
    forwarding_vouch(vips->forwarding, address, 0);
}

static void warn(struct floats *floats, const struct error *error)
{
    uint64_t now_us = clock_monotonic_us();

    if (now_us >= floats->next_warning_us) {
        floats->next_warning_us = now_us + WARNING_GAP_US;
        log_event(LOG_LEVEL_WARNING, "traffic", "Could not maintain the floating addresses",
                  LOG_TEXT("error", error->message));
    }
}

struct floats *floats_new(void)
{
    struct floats *floats = xcalloc(1, sizeof *floats);

    queue_init(&floats->all);
    local_checks_init(&floats->local_checks);
    return floats;
}

static struct floating *get(struct vip *vip)
{
    if (vip->floating != NULL) {
        return vip->floating;
    }
    vip->floating = xcalloc(1, sizeof *vip->floating);
    vip->floating->vip = vip;
    vip->floating->service =
        (struct own_service){.floating = vip->address, .data = vip, .on_changed = vips_on_changed};
    queue_push(&vip->vips->floats->all, &vip->floating->link);
    forwarding_expect_floating(vip->vips->forwarding);
    return vip->floating;
}

void floats_forget(struct vip *vip)
{
    if (vip->floating != NULL) {
        if (vip->floating->interface != 0) {
            vip->vips->floats->has_changed = true;
            stop_vouching(vip->vips, &vip->address);
        }
        own_service_stop(&vip->floating->service);
        queue_remove(&vip->floating->link);
        free(vip->floating);
        vip->floating = NULL;
    }
}

int floats_adopt(struct vips *vips,
                 struct vip *(*adopt)(struct vips *vips, const struct ip *address,
                                      const char *parent),
                 struct error *error)
{
    struct buffer all = {0};
    int rv = addresses_list(&all, error);
    const struct placed_address *found = (const void *)all.data;

    for (size_t i = 0; rv == ERROR_NONE && i < all.size / sizeof *found; i++) {
        const struct interface *interface = link_get_interface(vips->link, found[i].interface);
        struct vip *vip = adopt(vips, &found[i].ip,
                                interface == NULL || interface->is_loopback ? "" : interface->name);

        get(vip)->interface = found[i].interface;
    }
    buffer_close(&all);
    return rv;
}

static void look(struct floating *floating)
{
    struct error error;

    if (own_service_look(&floating->service, floating->is_added, &error) != ERROR_NONE) {
        warn(floating->vip->vips->floats, &error);
    }
}

bool floats_fails(const struct vip *vip)
{
    return own_service_status(&vip->floating->service) == CHECK_OFFLINE;
}

static void describe(struct floating *floating)
{
    const struct own_service *service = &floating->service;
    const struct local_check *failed = own_service_find_failed(service);
    struct finding_fields fields = {.backend = &service->check.address,
                                    .port_number = service->check.first,
                                    .reason = service->reason};

    floating->fault.code = CODE_NONE;
    floating->fault.cause[0] = '\0';
    if (failed != NULL) {
        local_check_describe(failed, &floating->fault);
    } else if (floats_fails(floating->vip)) {
        finding_describe(own_service_code(service, service->cause), &fields, &floating->fault);
    } else if (service->is_deaf) {
        fields.backend = &service->own.address;
        fields.port_number = (uint16_t)service->own.port;
        finding_describe(CODE_SERVICE_LISTENS_ELSEWHERE, &fields, &floating->fault);
    }
}

static const struct interface *find_interface(const struct vip *vip, const struct route *route)
{
    return route == NULL ? NULL : link_find_place(vip->vips->link, &vip->address, route->parent);
}

/* Refuses an IPv4 address if INTERFACE has none of its own. The kernel deletes an interface's
 * routes with its last IPv4 address, so removing the floating address would delete them. */
static void judge_interface(struct floating *floating, const struct interface *interface)
{
    floating->is_refused =
        floating->vip->address.family == 4 && interface != NULL && interface->ipv4.family == 0;
    if (floating->is_refused) {
        snprintf(
            floating->refusal, sizeof floating->refusal,
            "The interface %s has no IPv4 address of its own, so it would lose its routes with "
            "the floating one: add any address",
            interface->name);
    }
}

static void note_result(struct floating *floating, bool has_route)
{
    const bool suffices =
        has_route && own_service_required_status(&floating->service) == CHECK_ONLINE;

    floating->passes = has_route && own_service_status(&floating->service) == CHECK_ONLINE;
    if (suffices != floating->suffices) {
        floating->suffices = suffices;
        floating->grace_end_us = suffices ? 0 : clock_monotonic_us() + GRACE_US;
    }
}

void floats_follow(struct vip *vip, const struct catalog_record *record, const struct route *route)
{
    struct floating *floating = get(vip);
    const struct interface *interface = find_interface(vip, route);

    floating->is_load_balancer = !record->is_floating;
    floating->extra_failover_ms = MAX(record->failover_ms, FAILOVER_SILENT_MS) - FAILOVER_SILENT_MS;
    /* Test the link by asking the gateway, because a floating address has no backends to ask. */
    if (interface != NULL) {
        target_routes_expect_gateway(vip->vips->target_routes, vip->address.family,
                                     (uint32_t)interface->index);
    }
    if (route == NULL) {
        own_service_stop(&floating->service);
    } else {
        const struct ip own = link_find_own_address(vip->vips->link, &vip->address, route->parent);

        own_service_follow(&floating->service, vip->vips->prober, vip->vips->host.readings, record,
                           &own);
        own_service_follow_local(&floating->service, &vip->vips->floats->local_checks, record);
        look(floating);
    }
    if (floating->retry_us == 0) {
        judge_interface(floating, interface);
    }
    note_result(floating, route != NULL);
    describe(floating);
}

bool floats_is_ready(const struct vip *vip)
{
    const struct floating *floating = vip->floating;

    /* A load balancer that gets traffic.other_ports=node has its address already, without an interface. */
    return floating->interface != 0 || (floating->is_load_balancer && vip_is_answered(vip)) ||
           floating->suffices || floating->grace_end_us != 0;
}

void floats_hurry(const struct vip *vip)
{
    own_service_hurry(&vip->floating->service);
}

bool floats_passes(const struct vip *vip)
{
    return vip->floating->passes;
}

bool floats_has_fault(const struct vip *vip)
{
    return own_service_required_status(&vip->floating->service) == CHECK_OFFLINE;
}

bool floats_has_other_role(const struct vip *vip)
{
    return own_service_has_other_role(&vip->floating->service);
}

/* While its check has no result, a node refuses the address only if another node holds it. If it
 * refused a new address, the leader would move that and those tied to it (traffic.with) at once. */
const char *floats_get_refusal(const struct vip *vip, bool has_other_holder)
{
    const struct floating *floating = vip->floating;

    if (floating->is_refused) {
        return floating->refusal;
    }
    if (floats_is_ready(vip)) {
        return NULL;
    }
    if (floats_fails(vip)) {
        return floating->fault.cause;
    }
    return has_other_holder ? "The health check of its service has no result yet" : NULL;
}

static void set_interface(struct floating *floating, int interface)
{
    if (interface != floating->interface) {
        floating->interface = interface;
        floating->is_added = false;
        floating->vip->vips->floats->has_changed = true;
    }
}

void floats_release(struct vip *vip)
{
    if (vip->floating != NULL) {
        set_interface(vip->floating, 0);
        vips_mark(vip); /* floats_get_refusal() may have changed. */
    }
}

void floats_update(struct vip *vip, const struct route *route)
{
    struct floating *floating = vip->floating;
    const struct interface *found = find_interface(vip, route);
    int index = found == NULL ? 0 : found->index;

    /* The kernel would refuse the other program's address beside this one, and keepalived takes
     * that for a success. On loopback they don't collide, and the daemon answers the neighbours. */
    if (index != 0 && vip->stage != STAGE_NONE) {
        index = INTERFACE_LOOPBACK_INDEX;
    }
    set_interface(floating, vip_is_answered(vip) ? index : 0);
    /* On a node that isn't the holder, a service in another role, such as replica, is no fault. */
    if (floats_has_other_role(vip) && !floats_is_ready(vip) && !vip->is_assigned) {
        findings_clear(vip->findings, OWNER_FLOATS);
    } else {
        findings_put(vip->findings, OWNER_FLOATS, &floating->fault);
    }
}

/* Adds the address to its interface. ERROR_CONFLICT, "it is there already", is no fault. */
static void add(struct floating *floating)
{
    const struct placed_address address = {floating->vip->address, floating->interface};
    struct error error;
    int rv = addresses_add(&address, get_answer_s(floating), &error);

    floating->is_added = rv == ERROR_NONE;
    floating->is_vouched = false;
    if (rv != ERROR_NONE && rv != ERROR_CONFLICT) {
        snprintf(floating->refusal, sizeof floating->refusal, "%.*s", FINDING_TEXT_MAX - 1,
                 error.message);
        floating->is_refused = true;
        floating->retry_us = clock_monotonic_us() + RETRY_US;
        vips_mark(floating->vip);
    }
}

void floats_on_gained(struct vip *vip)
{
    if (vip->floating != NULL && !vip->floating->is_added) {
        vip->vips->floats->has_changed = true;
    }
}

void floats_on_announcing(struct vip *vip)
{
    if (vip->floating != NULL && vip->floating->interface != 0 && !vip->floating->is_added) {
        add(vip->floating);
    }
}

/* What review() does with the addresses that stay on their interfaces. */
enum upkeep {
    UPKEEP_NONE,
    UPKEEP_TURN,
    UPKEEP_RENEWAL, /* Vouch for them, as UPKEEP_TURN does, and also renew their lifetimes. */
    UPKEEP_PARTING
};

/* Vouches for the address (mute.h), and renews its lifetime. The node doesn't vouch while another
 * node may have the address, as after a freeze of the daemon. An address that isn't vouched for
 * gets a short lifetime, so that the kernel stops answering for it even without the rules. */
static int keep(struct floating *floating, enum upkeep upkeep, struct error *error)
{
    const struct vips *vips = floating->vip->vips;
    const struct placed_address address = {floating->vip->address, floating->interface};
    unsigned lifetime_s = get_answer_s(floating);
    bool was_vouched = floating->is_vouched;
    int rv;

    if (upkeep == UPKEEP_NONE) {
        return ERROR_NONE;
    }
    floating->is_vouched = upkeep != UPKEEP_PARTING &&
                           !link_is_unverified(vips->link, &address.ip) &&
                           forwarding_vouch(vips->forwarding, &address.ip, get_answer_s(floating));
    if (floating->is_vouched && was_vouched && upkeep == UPKEEP_TURN) {
        return ERROR_NONE;
    }
    if (floating->is_vouched) {
        lifetime_s = get_lifetime_s(floating);
    } else if (upkeep == UPKEEP_PARTING && vips->is_stopping) {
        lifetime_s = MAX(FAILOVER_STOPPING_MS / 1000, lifetime_s);
    }
    rv = addresses_renew(&address, lifetime_s, error);
    floating->is_vouched &= rv == ERROR_NONE;
    return rv;
}

/* Removes the addresses that the node shouldn't have, and keeps the others. Only what the kernel
 * has just listed is touched, because an administrator may have replaced an address. */
static int review(struct vips *vips, enum upkeep upkeep, struct error *error)
{
    struct floats *floats = vips->floats;
    struct buffer all = {0};
    int rv = addresses_list(&all, error);
    const struct placed_address *found = (const void *)all.data;

    QUEUE_FOR_EACH(struct floating, i, &floats->all, link) {
        i->is_added &= rv != ERROR_NONE;
    }
    for (size_t i = 0; rv == ERROR_NONE && i < all.size / sizeof *found; i++) {
        const struct vip *vip = vips_find(vips, &found[i].ip);
        struct floating *floating = vip == NULL ? NULL : vip->floating;
        int result = ERROR_NONE;

        if (floating == NULL || floating->interface != found[i].interface) {
            result = addresses_remove(&found[i], error);
            stop_vouching(vips, &found[i].ip);
        } else {
            floating->is_added = true;
            result = keep(floating, upkeep, error);
        }
        if (result != ERROR_NONE) {
            warn(floats, error);
        }
    }
    buffer_close(&all);
    return rv;
}

/* Adds the missing addresses, but none that another node may have: both kernels would answer. */
static void add_missing(struct vips *vips)
{
    QUEUE_FOR_EACH(struct floating, i, &vips->floats->all, link) {
        if (i->interface != 0 && !i->is_added &&
            !link_is_unverified(vips->link, &i->vip->address)) {
            add(i);
        }
    }
}

static void expire(struct floating *floating, uint64_t *end_us, uint64_t now_us)
{
    if (*end_us != 0 && now_us >= *end_us) {
        *end_us = 0;
        vips_mark(floating->vip);
    }
}

static bool has_any(const struct floats *floats)
{
    QUEUE_FOR_EACH(const struct floating, i, &floats->all, link) {
        if (i->interface != 0) {
            return true;
        }
    }
    return false;
}

static void read_local_checks(struct floats *floats, uint64_t now_us)
{
    if (!local_checks_advance(&floats->local_checks, now_us)) {
        return;
    }
    QUEUE_FOR_EACH(struct floating, i, &floats->all, link) {
        if (i->service.n_local_checks > 0) {
            vips_mark(i->vip);
        }
    }
}

void floats_settle(struct vips *vips)
{
    struct floats *floats = vips->floats;
    uint64_t now_us = clock_monotonic_us();
    bool is_due = now_us >= floats->turn_us;
    enum upkeep upkeep = now_us >= floats->renewal_us ? UPKEEP_RENEWAL : UPKEEP_TURN;
    struct error error;

    read_local_checks(floats, now_us);
    if (floats->has_changed || (is_due && has_any(floats))) {
        floats->has_changed = false;
        if (review(vips, is_due ? upkeep : UPKEEP_NONE, &error) != ERROR_NONE) {
            warn(floats, &error);
        } else if (is_due && upkeep == UPKEEP_RENEWAL) {
            floats->renewal_us = now_us + RENEWAL_US;
        }
        add_missing(vips);
    }
    if (is_due) {
        floats->turn_us = now_us + TURN_US;
        QUEUE_FOR_EACH(struct floating, i, &floats->all, link) {
            look(i);
            expire(i, &i->retry_us, now_us);
            expire(i, &i->grace_end_us, now_us);
        }
    }
}

/* Gives the addresses that stay a short lifetime, so that they expire if no daemon starts again. */
void floats_part(struct vips *vips)
{
    struct floats *floats = vips->floats;
    struct error error;

    if (!has_any(floats)) {
        return;
    }
    QUEUE_FOR_EACH(struct floating, i, &floats->all, link) {
        i->interface = vips->is_leaving ? 0 : i->interface;
    }
    if (review(vips, UPKEEP_PARTING, &error) != ERROR_NONE) {
        warn(floats, &error);
    }
    QUEUE_FOR_EACH(struct floating, i, &floats->all, link) {
        if (i->interface != 0) {
            stop_vouching(vips, &i->vip->address);
            i->interface = 0;
        }
    }
}
