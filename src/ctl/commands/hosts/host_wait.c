/* lbctl host wait: follows the watch until the holders report that the backends of a host have no
 * connection left. */
#include "base/clock.h"
#include "ctl/commands/hosts/host_connections.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/io/format.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define OFFERERS_PAUSE_US (500 * 1000)

struct waiter {
    struct inventory *inventory;
    const struct in6_addr *host;

    /* By the records, as they were last. */
    struct host_uses uses; /* Only those of load balancers that are served. */
    size_t n_pending;      /* Those whose report is missing. */
    size_t n_unheld;       /* Those of them that have no holder that works. */
    int64_t bgp_revision;  /* Members that have it send no new clients. 0: there is no BGP. */
    bool has_drain;        /* Else all backends are disabled. */

    bool is_drained;
    bool has_warned; /* Of missing holders. */
    uint64_t asked_us;
    struct drain_count count;
};

static int refuse_active(const struct inventory_entry *entry, const struct lbstate_backend *backend,
                         struct lbstate_error *error)
{
    struct buffer place = {0};

    inventory_append_place(&place, entry);
    client_fail(error, LBSTATE_REFUSED,
                "Backend \"%s\" of %s is active. To drain it, run `lbctl host drain`",
                backend->name, buffer_string(&place) != NULL ? place.data : "a load balancer");
    buffer_close(&place);
    return (int)error->code;
}

static int add_use(struct waiter *waiter, struct host_use use, struct lbstate_error *error)
{
    const struct inventory_entry *entry = use.entry;
    bool is_pending = false;

    for (size_t i = 0; i < entry->lb->n_backends; i++) {
        const struct lbstate_backend *backend = &entry->lb->backends[i];

        if (!host_has_backend(waiter->host, backend)) {
            continue;
        }
        if (backend->state == LBSTATE_BACKEND_STATE_ACTIVE) {
            return refuse_active(entry, backend, error);
        }
        waiter->has_drain |= backend->state == LBSTATE_BACKEND_STATE_DRAIN;
        is_pending |= !stored_health_is_drained(entry, backend);
    }
    if (entry->network->is_served) {
        waiter->uses.all[waiter->uses.n++] = use;
        waiter->n_pending += is_pending;
        waiter->n_unheld += is_pending && (entry->holder == NULL || entry->holder->stranded);
    }
    if (entry->network->is_served && entry->network->is_bgp) {
        waiter->bgp_revision = MAX(waiter->bgp_revision, entry->states_revision);
    }
    return LBSTATE_OK;
}

static int read_records(struct waiter *waiter, struct lbstate_error *error)
{
    const struct host_uses all = host_find_uses(waiter->inventory, waiter->host);
    bool has_backend = false;
    int rv = LBSTATE_OK;

    free(waiter->uses.all);
    waiter->uses = (struct host_uses){.all = all.all};
    waiter->n_pending = 0;
    waiter->n_unheld = 0;
    waiter->bgp_revision = 0;
    waiter->has_drain = false;
    for (size_t i = 0; rv == LBSTATE_OK && i < all.n; i++) {
        if (all.all[i].entry->lb != NULL) {
            has_backend = true;
            rv = add_use(waiter, all.all[i], error);
        }
    }
    return has_backend ? rv
                       : client_fail(error, LBSTATE_REFUSED, "The host's backends were removed");
}

/* A router may send clients to any member that offers an address, and only the holder reports. A member
 * that can't be reached is usually dead, so it is only named. */
static int ask_members(struct waiter *waiter, struct lbstate_error *error)
{
    struct ctl *ctl = waiter->inventory->ctl;
    struct host_connections connections = {0};
    int rv = host_connections_read(ctl, &waiter->uses, &connections, error);
    int64_t n_bgp = 0;
    int64_t n_open = 0;
    bool is_known = true;

    for (size_t i = 0; i < waiter->uses.n; i++) {
        const struct host_use *use = &waiter->uses.all[i];

        is_known &= use->count != HOST_COUNT_UNKNOWN;
        n_open += use->n_open;
        n_bgp += use->entry->network->is_bgp ? use->n_open : 0;
    }
    waiter->asked_us = clock_monotonic_us();
    waiter->is_drained = rv == LBSTATE_OK && waiter->n_pending == 0 && n_bgp == 0 &&
                         !connections.has_busy && connections.revision >= waiter->bgp_revision;
    waiter->count.has_open = (waiter->n_pending > 0 ? n_open : n_bgp) > 0;
    drain_count_name_silent(
        &waiter->count, waiter->n_pending > 0 || connections.has_busy ? &connections.silent : NULL);
    if (waiter->is_drained) {
        mention_warn(ctl, &connections.silent, "The connections are unknown at ",
                     ", which may still announce addresses");
    } else if (rv == LBSTATE_OK && waiter->has_drain) {
        drain_count_update(ctl, &waiter->count, "Host", ctl->arguments->words[0],
                           is_known ? n_open : 0);
    }
    buffer_close(&connections.silent.text);
    return rv;
}

static int judge(struct waiter *waiter, struct lbstate_error *error)
{
    const struct ctl *ctl = waiter->inventory->ctl;
    int rv = read_records(waiter, error);
    const uint64_t pause_us = waiter->n_pending == 0 ? OFFERERS_PAUSE_US : DRAIN_COUNT_PAUSE_US;

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (waiter->n_unheld > 0 && !waiter->has_warned &&
        ctl->arguments->values[OPTION_QUIET] == NULL) {
        fprintf(ctl->err,
                "Warning: No lbtrafficd holds %zu of the addresses, so none reports on their "
                "connections. Waiting for one; see `lbctl status`\n",
                waiter->n_unheld);
    }
    waiter->has_warned = waiter->n_unheld > 0;
    waiter->is_drained = waiter->n_pending == 0 && waiter->bgp_revision == 0;
    return !waiter->is_drained && waiter->inventory->disconnection.code == LBSTATE_OK &&
                   (waiter->asked_us == 0 || clock_monotonic_us() >= waiter->asked_us + pause_us)
               ? ask_members(waiter, error)
               : LBSTATE_OK;
}

static int time_out(const struct waiter *waiter, struct lbstate_error *error)
{
    const struct lbstate_error *disconnection = &waiter->inventory->disconnection;
    const char *why = NULL;

    if (disconnection->code != LBSTATE_OK) {
        why = disconnection->message;
    } else if (waiter->n_unheld > 0) {
        why = "No lbtrafficd holds some of the addresses, so none reports on their connections";
    } else if (!waiter->has_drain && waiter->count.has_open) {
        why = "The holders haven't reported the end of the connections";
    }
    return drain_count_time_out(waiter->inventory->ctl, &waiter->count,
                                waiter->has_drain ? "Not drained" : "Disabled, but not confirmed",
                                why, "host", error);
}

static void warn_of_unserved(const struct inventory *inventory, const struct in6_addr *host)
{
    const struct host_uses uses = host_find_uses(inventory, host);
    struct mention unserved = {0};

    for (size_t i = 0; i < uses.n; i++) {
        const struct inventory_entry *entry = uses.all[i].entry;

        if (entry->lb != NULL && !entry->network->is_served && mention_add(&unserved)) {
            inventory_append_place(&unserved.text, entry);
        }
    }
    free(uses.all);
    mention_warn(inventory->ctl, &unserved, "lbstate doesn't carry the traffic of ",
                 ", so it can't wait for those connections");
}

int host_await(struct inventory *inventory, const struct in6_addr *host,
               struct lbstate_error *error)
{
    struct ctl *ctl = inventory->ctl;
    const uint64_t deadline_us = arguments_deadline_us(ctl->arguments);
    struct waiter waiter = {.inventory = inventory, .host = host};
    int rv = judge(&waiter, error);

    if (rv == LBSTATE_OK) {
        warn_of_unserved(inventory, host);
    }
    while (rv == LBSTATE_OK && !waiter.is_drained) {
        rv = clock_monotonic_us() < deadline_us ? inventory_follow(inventory, deadline_us, error)
                                                : time_out(&waiter, error);
        rv = rv != LBSTATE_OK ? rv : judge(&waiter, error);
    }
    free(waiter.uses.all);
    return rv != LBSTATE_OK
               ? rv
               : format_done(ctl, "Host ", ctl->arguments->words[0],
                             waiter.has_drain ? " is drained" : " has no connection left", error);
}

int verb_host_wait(struct ctl *ctl, struct lbstate_error *error)
{
    struct in6_addr host;
    struct inventory inventory = {.ctl = ctl, .host = &host};
    int rv = host_parse(ctl, &host, error);

    rv = rv != LBSTATE_OK ? rv : inventory_open(&inventory, NULL, error);
    rv = rv != LBSTATE_OK ? rv : host_check_backends(&inventory, &host, error);
    if (rv == LBSTATE_OK) {
        host_warn_of_forwards(&inventory, &host);
        rv = host_await(&inventory, &host, error);
    }
    inventory_close(&inventory);
    return rv;
}
