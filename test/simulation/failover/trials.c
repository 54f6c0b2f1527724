#include "test/simulation/failover/trials.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"
#include "traffic/diagnosis/selftest/trials.h"

#include <stdlib.h>

#define REPEAT_MS  1000
#define ANSWER_MS  50 /* The real module reads its socket so often. */
#define FIRST_PORT 80

struct trial {
    struct wakeup wakeup; /* First, for the callbacks. */
    struct trial_options options;
    unsigned waited_ms;
    enum trial_outcome outcome;
};

bool trials_are_filtered;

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

static enum trial_outcome serve(const struct node *node, const struct address *address,
                                unsigned port)
{
    unsigned backend = port == SINGLE_PORT ? backends.is_down[0] : port - FIRST_PORT;

    if (node->is_stalled || !kernel_serves(node, address)) {
        return TRIAL_SILENT;
    }
    if (address->is_floating) {
        return backends.has_failed_service[node->index] ? TRIAL_REFUSED : TRIAL_ANSWERED;
    }
    if (!backends_are_reached(node, address) ||
        (backend == 1 && watch_record(node, address)->has_wrong_backend)) {
        return TRIAL_SILENT;
    }
    return backends.is_down[backend] ? TRIAL_REFUSED : TRIAL_ANSWERED;
}

static enum trial_outcome send_request(const struct trial_options *options)
{
    const struct address *address = world_find_address(&options->to.address);
    unsigned link = wire_link((int)options->way.interface);
    const struct port *last = wire_port(running->node, link);
    const struct node *receiver = find_mac(link, &options->way.receiver);

    if (trials_are_filtered && options->to.port == FIRST_PORT) {
        return TRIAL_SILENT;
    }
    if (options->way.router.family != 0) {
        if (!wire_resolves(running->node, wire_router(link))) {
            return TRIAL_SILENT;
        }
        last = &wire_router(link)->port;
        receiver = route(link, address, options->turn);
    }
    if (receiver == NULL || receiver == running->node) {
        return receiver == NULL ? TRIAL_UNREACHABLE : TRIAL_RETURNED;
    }
    return wire_connects(last, wire_port(receiver, link))
               ? serve(receiver, address, options->to.port)
               : TRIAL_SILENT;
}

static void step(struct wakeup *wakeup)
{
    struct trial *trial = (struct trial *)wakeup;
    const struct trial copy = *trial;

    if (trial->outcome == TRIAL_SILENT && trial->waited_ms < TRIAL_LIMIT_MS) {
        trial->outcome = send_request(&trial->options);
        trial->waited_ms += REPEAT_MS;
        wakeup_set(wakeup, trial->outcome == TRIAL_SILENT ? REPEAT_MS : ANSWER_MS, step);
        return;
    }
    trials_cancel(trial);
    copy.options.done(copy.options.data,
                      &(struct trial_result){.outcome = copy.outcome,
                                             .sender = copy.outcome == TRIAL_SILENT
                                                           ? (struct ip){0}
                                                           : copy.options.to.address});
}

int trials_start(struct trials *trials, const struct trial_options *options,
                 struct trial **ret_trial, struct error *error)
{
    (void)trials;
    (void)error;
    *ret_trial = allocate(sizeof **ret_trial);
    (*ret_trial)->options = *options;
    step(&(*ret_trial)->wakeup);
    return ERROR_NONE;
}

void trials_cancel(struct trial *trial)
{
    if (trial != NULL) {
        wakeup_cancel(&trial->wakeup);
        free(trial);
    }
}
