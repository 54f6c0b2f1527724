/* forwarding.h - keeps the kernel's rules and flows in line with the plans of the services.
 *
 * libuv's thread pool loads the rules into nftables, because a large load takes a second. All
 * functions and callbacks run on the loop, and none of them blocks. */
#ifndef LBSTATE_TRAFFIC_FORWARDING_H
#define LBSTATE_TRAFFIC_FORWARDING_H

#include "traffic/dataplane/direct/barriers.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/host/bridges.h"
#include "traffic/model/catalog/service.h"
#include "traffic/model/plan/plan.h"

#include <uv.h>

struct flow;
struct flow_reader;
struct forwarding;
struct loader;
struct own_forwarding_terms;
struct timeouts;

struct forwarding_options {
    uv_loop_t *loop;
    void *data;

    /* Called before forwarding_open() returns, for each address that the previous daemon held.
     * PARENT is the interface in that daemon's plan. */
    void (*on_adopted)(void *data, const struct ip *address, const char *parent);

    /* The kernel has all changes up to the commit with NUMBER, except refused services. FAILURE
     * isn't NULL if the kernel has refused the whole table. The module then retries each second,
     * and calls this again. The module also rebuilds a table that another program has changed. */
    void (*on_committed)(void *data, uint64_t number, const char *failure);

    /* The kernel has refused the service of ADDRESS, and has none of its elements. Called after
     * each attempt, before ON_COMMITTED. REASON is NULL when a later attempt has succeeded. */
    void (*on_refused)(void *data, const struct ip *address, const char *reason);

    /* An inactive BACKEND of a held service has no connection left. TAG is the plan's version.
     * Called once for each version and backend while the address is held. A TCP connection counts
     * until it is closed, and a UDP flow until it times out or its target fails. With direct
     * return, only the node's own clients count. */
    void (*on_drained)(void *data, const struct ip *address, int64_t tag, size_t backend);

    /* The unanswered FLOW was deleted, so that the client's next SYN goes to another target. */
    void (*on_diverted)(void *data, const struct flow *flow);

    /* ADDRESS' ports with traffic.balance=single have switched targets, and the flows to the old
     * targets have ended. NUMBER identifies the switch (switch_number in plan.h). */
    void (*on_switched)(void *data, const struct ip *address, uint32_t number);

    /* Optional. Called after all ON_ADOPTED, at least once for each SOURCE from a source pool that
     * the previous daemon used for the connections of ADDRESS. */
    void (*on_adopted_source)(void *data, const struct ip *address, const struct ip *source);
};

/* Opens the module. An existing table stays until the first commit replaces its contents at once.
 * The errors are those of ruleset_open(), transactions_open() and flow_reader_open(). */
MUST_CHECK int forwarding_open(const struct forwarding_options *options,
                               struct forwarding **ret_forwarding, struct error *error);

/* The reader closes with FORWARDING, and so ends the requests of all its users. */
struct flow_reader *forwarding_get_flow_reader(const struct forwarding *forwarding);

/* Returns the loader, for loader_send() in requests to the reader. Valid until the reader closes. */
struct loader *forwarding_get_loader(const struct forwarding *forwarding);

/* Returns the host's conntrack timeouts, which are read each second. Valid until the close. */
const struct timeouts *forwarding_get_timeouts(const struct forwarding *forwarding);

/* Until the first commit, the previous daemon's rules translate the clients on this node. This call
 * ends that within RULESET_ALIVE_S. Call it when another machine has one of the addresses. */
void forwarding_distrust_adopted(struct forwarding *forwarding);

/* No callback follows, and the loop frees FORWARDING later. The rules stay in the kernel;
 * the IPsec policies of barriers.h are removed. */
void forwarding_close(struct forwarding *forwarding);

/* These functions queue a change for the next commit. The module takes a reference to PLAN. Only
 * held addresses are translated. A new address isn't held, and one without a plan can't be held. */
void forwarding_set(struct forwarding *forwarding, const struct plan *plan);
void forwarding_hold(struct forwarding *forwarding, const struct ip *address, bool is_held);
void forwarding_remove(struct forwarding *forwarding, const struct ip *address);

/* As forwarding_set(), for a PLAN that differs from the last one only in its adapted weights. No
 * flow ends for that, so the scan of conntrack (sweeper.h) is neither started nor interrupted. */
void forwarding_set_weights(struct forwarding *forwarding, const struct plan *plan);

/* Call it when the clients of ADDRESS go to another node, although this node still holds it. Also
 * call it before forwarding_remove() if no node will serve them any more. Soon after the next commit,
 * their flows are deleted, and both ends are reset. A forwarding_set() after the removal cancels
 * what hasn't happened yet. */
void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address);

/* Call it when flows of ADDRESS were inserted. ON_DRAINED is called anew for each drained backend. */
void forwarding_restart_drains(struct forwarding *forwarding, const struct ip *address);

/* Sets the bridges that have listen addresses. A change rebuilds the rules. */
void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges);

/* Sets the interfaces on which packets for direct return arrive. */
void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances);

/* Call it after each change of INTERFACES. Under TERMS, the interfaces forward lbstate's
 * connections even if the host doesn't route (own_forwarding.h). */
void forwarding_follow_interfaces(struct forwarding *forwarding,
                                  const struct interfaces *interfaces,
                                  const struct own_forwarding_terms *terms);

/* With CLAMPS, new translated TCP connections get an MSS that needs no path MTU discovery
 * (too_big.h). The call has no effect without a service behind BGP. */
void forwarding_clamp(struct forwarding *forwarding, bool clamps);

/* True: the kernel hasn't got ADDRESS' latest version yet, and hasn't refused it or the table. */
bool forwarding_is_loading(const struct forwarding *forwarding, const struct ip *address);

/* The optional rules that the kernel has refused or lacks. All are false before the first load. */
struct forwarding_gaps {
    bool lacks_bridges;  /* The rules for the bridges. The log says why. */
    bool lacks_timeouts; /* The timeouts of single flows. The log says why. */
    bool lacks_log;      /* The rules for NFLOG. */
    bool lacks_labels;   /* Conntrack labels. */
};

struct forwarding_gaps forwarding_get_gaps(const struct forwarding *forwarding);

/* Returns how often another program has deleted the table. */
unsigned forwarding_count_flushes(const struct forwarding *forwarding);

/* True: another program keeps changing or deleting the tables. Clients fail until each rebuild. */
bool forwarding_keeps_losing_rules(const struct forwarding *forwarding);

/* Returns why some address lacks its protecting IPsec policy (barriers.h), as of the last load. */
enum barriers_gap forwarding_get_barriers_gap(const struct forwarding *forwarding);

/* Call it when a record has a floating address. From at most a second later until the daemon ends,
 * the tables have the rules that drop floating addresses' ARP and ND if the daemon dies
 * (mute.h). */
void forwarding_expect_floating(struct forwarding *forwarding);

/* Call it when firewall_filters_early() holds. Until the daemon ends, the rules then trace a SYN
 * before such a filter can drop it. That costs every packet a further base chain. */
void forwarding_expect_early_filter(struct forwarding *forwarding);

/* Lets the kernel send ARP or ND from the floating ADDRESS for VOUCH_S more seconds (mute.h).
 * Returns true if the rules are loaded that drop those packets once that time is over. */
bool forwarding_vouch(struct forwarding *forwarding, const struct ip *address, unsigned vouch_s);

/* Schedules the changes since the last commit as one transaction; thousands of elements go in
 * several, without splitting a service. Afterwards the flows that must end are deleted. Returns the
 * number of the commit, from 1. Waiting commits are merged. */
uint64_t forwarding_commit(struct forwarding *forwarding);

/* Callbacks before and after each change of an address' rules in the kernel. */
struct forwarding_observer {
    void *data;
    void (*on_loading)(void *data, const struct ip *address);
    /* PLAN is NULL if ADDRESS has no rules any more. */
    void (*on_loaded)(void *data, const struct ip *address, const struct plan *plan, bool is_held);
    /* Called after ON_LOADED if the table for direct return was loaded, and may have lost its
     * flows. It drops TCP packets of unknown flows until the observer has put the flows back. */
    void (*on_direct_rules)(void *data);
};

/* Sets the only observer. Returns the loader, for loader_send(). The loader stays valid until
 * forwarding_unobserve(), which may follow forwarding_close(). */
struct loader *forwarding_observe(struct forwarding *forwarding,
                                  const struct forwarding_observer *observer);
void forwarding_unobserve(struct forwarding *forwarding);

#endif
