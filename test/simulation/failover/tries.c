#include "test/simulation/failover/tries.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"
#include "traffic/selftest/tries.h"

#include <stdlib.h>

#define REPEAT_MS  1000
#define ANSWER_MS  50 /* The real module reads its socket so often. */
#define FIRST_PORT 80

struct trial {
    struct wakeup wakeup; /* First, for the callbacks. */
    struct try_options options;
    unsigned waited_ms;
    enum try_outcome outcome;
};

bool tries_are_filtered;

static const struct node *find_mac(unsigned link, const struct mac *mac)
{
    FOR_NODES(node) {
        if (mac_equal(&wire_port(node, link)->mac, mac)) {
            return node;
        }
    }
    return NULL;
}

/* Returns the node to which the router of LINK sends the connection with the number TURN, or NULL. */
static const struct node *route(unsigned link, const struct address *address, unsigned turn)
{
    const struct node *hops[NODES_MAX];
    unsigned n = 0;

    if (address->network != NETWORK_BGP) {
        return wire_router(link)->entries[address->index];
    }
    FOR_NODES(node) {
        if (bgp_is_next_hop(node, link, address)) {
            hops[n++] = node;
        }
    }
    return n == 0 ? NULL : hops[turn % n];
}

static enum try_outcome serve(const struct node *node, const struct address *address, unsigned port)
{
    unsigned backend = port == SINGLE_PORT ? backends.is_down[0] : port - FIRST_PORT;

    if (node->is_stalled || !kernel_serves(node, address)) {
        return TRY_SILENT;
    }
    if (address->is_floating) {
        return backends.has_failed_service[node->index] ? TRY_REFUSED : TRY_ANSWERED;
    }
    if (!backends_are_reached(node, address) ||
        (backend == 1 && watch_record(node, address)->has_wrong_backend)) {
        return TRY_SILENT;
    }
    return backends.is_down[backend] ? TRY_REFUSED : TRY_ANSWERED;
}

static enum try_outcome send_request(const struct try_options *options)
{
    const struct address *address = world_find_address(&options->to.address);
    unsigned link = wire_link((int)options->way.interface);
    const struct port *last = wire_port(running->node, link);
    const struct node *receiver = find_mac(link, &options->way.receiver);

    if (tries_are_filtered && options->to.port == FIRST_PORT) {
        return TRY_SILENT;
    }
    if (options->way.router.family != 0) {
        if (!wire_resolves(running->node, wire_router(link))) {
            return TRY_SILENT;
        }
        last = &wire_router(link)->port;
        receiver = route(link, address, options->turn);
    }
    if (receiver == NULL || receiver == running->node) {
        return receiver == NULL ? TRY_UNREACHABLE : TRY_RETURNED;
    }
    return wire_connects(last, wire_port(receiver, link))
               ? serve(receiver, address, options->to.port)
               : TRY_SILENT;
}

static void step(struct wakeup *wakeup)
{
    struct trial *trial = (struct trial *)wakeup;
    const struct trial copy = *trial;

    if (trial->outcome == TRY_SILENT && trial->waited_ms < TRY_LIMIT_MS) {
        trial->outcome = send_request(&trial->options);
        trial->waited_ms += REPEAT_MS;
        wakeup_set(wakeup, trial->outcome == TRY_SILENT ? REPEAT_MS : ANSWER_MS, step);
        return;
    }
    tries_cancel(trial);
    copy.options.done(copy.options.data,
                      &(struct try_result){copy.outcome, copy.outcome == TRY_SILENT
                                                             ? (struct ip){0}
                                                             : copy.options.to.address});
}

int tries_start(struct tries *tries, const struct try_options *options, struct trial **ret_trial,
                struct error *error)
{
    (void)tries;
    (void)error;
    *ret_trial = allocate(sizeof **ret_trial);
    (*ret_trial)->options = *options;
    step(&(*ret_trial)->wakeup);
    return ERROR_NONE;
}

void tries_cancel(struct trial *trial)
{
    if (trial != NULL) {
        wakeup_cancel(&trial->wakeup);
        free(trial);
    }
}
