/* forwarding.h - makes the kernel translate the packets of services.
 *
 * The rules are in one nftables table. libuv's thread pool applies them, because loading many
 * takes a second. All functions and callbacks run on the loop, and none of them blocks. */
#ifndef LBSTATE_TRAFFIC_FORWARDING_H
#define LBSTATE_TRAFFIC_FORWARDING_H

#include "traffic/catalog/service.h"
#include "traffic/direct/barriers.h"
#include "traffic/direct/entrances.h"
#include "traffic/host/bridges.h"
#include "traffic/plan/plan.h"

#include <uv.h>

struct flow;
struct forwarding;
struct loader;

struct forwarding_options {
    uv_loop_t *loop;
    void *data;

    /* Called before forwarding_open() returns, for each address that an earlier run held. PARENT
     * is that of its service. */
    void (*on_adopted)(void *data, const struct ip *address, const char *parent);

    /* The kernel has all that was set before the commit with NUMBER, except refused services.
     * FAILURE isn't NULL if it has refused the table as a whole. The module then tries again each
     * second, and calls this again. It also rebuilds a table that somebody else has changed. */
    void (*on_committed)(void *data, uint64_t number, const char *failure);

    /* The kernel has refused this service, and has none of its rules. Called before ON_COMMITTED,
     * after each attempt. REASON is NULL when a later attempt has succeeded. */
    void (*on_refused)(void *data, const struct ip *address, const char *reason);

    /* A target of this held service, whose state isn't TARGET_ACTIVE, has no connection left. TAG
     * is that of forwarding_set(). Called once for each tag and backend while the address is held.
     * A TCP connection counts until it is closed. A UDP flow goes on and counts until it has been
     * idle for the kernel's timeout, or its target fails. Under direct return only the node's own clients
     * count. */
    void (*on_drained)(void *data, const struct ip *address, int64_t tag, size_t backend);

    /* The client of FLOW has waited for a diverted target. Its next SYN goes to another one. */
    void (*on_diverted)(void *data, const struct flow *flow);

    /* The kernel has the service with this switch_number, and no open flow of nat_supersedes_flow(). */
    void (*on_switched)(void *data, const struct ip *address, uint32_t number);

    /* Follows all calls of ON_ADOPTED, once or more for each SOURCE of a pool that the earlier run gave
     * the connections of ADDRESS. May be NULL. */
    void (*on_adopted_source)(void *data, const struct ip *address, const struct ip *source);
};

/* An existing table stays as it is until the first commit, which replaces its contents at once.
 * ERROR_FORBIDDEN: the process lacks CAP_NET_ADMIN. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int forwarding_open(const struct forwarding_options *options,
                               struct forwarding **ret_forwarding, struct error *error);

/* Until the first commit, the node's own clients are translated by the adopted rules. This ends
 * that within RULESET_ALIVE_S, because another machine has one of the addresses. */
void forwarding_distrust_adopted(struct forwarding *forwarding);

/* Leaves the rules in the kernel, but no barriers (barriers.h). No callback follows, except CLOSED. */
void forwarding_close(struct forwarding *forwarding, void (*closed)(void *data), void *data);

/* These note a change for the next commit. The module keeps a reference to PLAN. A new address isn't held. Only held
 * addresses are translated. An address without a service can't be held. */
void forwarding_set(struct forwarding *forwarding, const struct plan *plan);
void forwarding_hold(struct forwarding *forwarding, const struct ip *address, bool is_held);
void forwarding_remove(struct forwarding *forwarding, const struct ip *address);

/* As forwarding_set(), for a PLAN that differs from the last one only in its adapted weights. It neither
 * causes nor interrupts a sweep. */
void forwarding_set_weights(struct forwarding *forwarding, const struct plan *plan);

/* The clients of the held ADDRESS go to another node now. Soon after the next commit, their flows are
 * deleted, and both ends are reset. */
void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address);

/* Names the bridges that have listen addresses. A change rebuilds the rules. */
void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges);

/* Names the interfaces on which packets for direct return arrive. */
void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances);

/* Call it after each change of INTERFACES. While SWITCHES_ON, they forward IPv4 for lbstate even if the
 * host doesn't route (own_forwarding.h). */
void forwarding_follow_interfaces(struct forwarding *forwarding,
                                  const struct interfaces *interfaces, bool switches_on);

/* While CLAMPS, new translated TCP connections get an MSS that needs no error about the path's MTU
 * (too_big.h). It has no effect without a service behind BGP. */
void forwarding_clamp(struct forwarding *forwarding, bool clamps);

/* True: the kernel has refused the rules for the bridges. The log says why. */
bool forwarding_lacks_bridges(const struct forwarding *forwarding);

/* Returns how often another program has deleted the table. */
unsigned forwarding_count_flushes(const struct forwarding *forwarding);

/* True: another program keeps changing or deleting the tables, and clients fail until each rebuild. */
bool forwarding_keeps_losing_rules(const struct forwarding *forwarding);

/* As barriers_get_gap(). */
enum barriers_gap forwarding_get_barriers_gap(const struct forwarding *forwarding);

/* This node knows a floating address. The rules of mute.h come within a second, and stay. */
void forwarding_expect_floating(struct forwarding *forwarding);

/* As mute_vouch(), at once. True: the kernel will fall silent for ADDRESS after VOUCH_S. */
bool forwarding_vouch(struct forwarding *forwarding, const struct ip *address, unsigned vouch_s);

/* Has the noted changes applied atomically; thousands of elements go in parts, of whole services.
 * Afterwards the flows are deleted that must not go on.
 * Returns the number of the commit, from 1. Commits that wait are merged. */
uint64_t forwarding_commit(struct forwarding *forwarding);

/* Is told of each change of the rules in the kernel. */
struct forwarding_observer {
    void *data;
    void (*on_loading)(void *data, const struct ip *address);
    /* PLAN is NULL if ADDRESS has none. ERROR_NO_MEMORY. */
    int (*on_loaded)(void *data, const struct ip *address, const struct plan *plan, bool is_held,
                     struct error *error);
    /* Follows those calls if the table for direct return may be new. Its rules wait for the observer
     * (MAPS_RESTORING_SET). */
    void (*on_direct_rules)(void *data);
};

/* There is at most one observer. Returns the loader, for loader_send(). It stays valid until
 * forwarding_unobserve(), which may follow forwarding_close(). */
struct loader *forwarding_observe(struct forwarding *forwarding,
                                  const struct forwarding_observer *observer);
void forwarding_unobserve(struct forwarding *forwarding);

#endif
