/* nat.h - what the kernel should have for a service: its elements, and its flows. Pure functions.
 *
 * A listen port maps to a slot table, and each slot of the table to a target. A range is split into aligned
 * intervals of 256 ports and the single ports at its ends: at most 764 elements. So all sets are hash
 * tables. The kernel's sets of arbitrary intervals take time for each element, at every lookup and
 * every commit. */
#ifndef LBSTATE_TRAFFIC_NAT_H
#define LBSTATE_TRAFFIC_NAT_H

#include "traffic/kernel/element.h"
#include "traffic/plan/plan.h"

/* The highest byte of a slot table is the number of its picker. */
#define NAT_PICKER_SHIFT 24

/* Added to that number if the service has allowed subnets. Only such slot tables lead to the rules that look
 * at the client, so the connections of other services cost nothing more. */
#define NAT_GUARDED 0x80U

/* The same for a port with an affinity timeout, and the rules of affinity_rules.h. */
#define NAT_REMEMBERS 0x40U

/* The other bytes of a slot table are the protocol and the first listen port. One for repeated SYNs has this. */
#define NAT_SPARE_PROTOCOL 0xff

/* An allowed subnet is split into those whose prefix length is a multiple of this: at most 16 elements.
 * A client is looked up once for each such length. */
#define NAT_PREFIX_STEP 4U

/* Appends the elements to OUT, unsorted. Check elements_failed(). */
void nat_add_elements(const struct plan *plan, bool is_held, struct elements *out);

/* The same for only those that depend on IS_HELD. */
void nat_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

/* These append the elements that lead from the listen ports of PORT to SLOT_TABLE, and those of the allowed
 * subnets. */
void nat_add_range(const struct service *service, const struct service_port *port,
                   uint32_t slot_table, bool is_direct, struct elements *out);
void nat_add_allowed(const struct service *service, enum set_id set, struct elements *out);

/* True: PLAN has allowed subnets, and admits the node's own clients whatever their source is. */
bool nat_admits_own_clients(const struct plan *plan);

/* Returns the element that counts the hidden resets of the TCP target with CHECK. All ranges of ports of a
 * host share one. */
struct element nat_reset_counter(const struct service *service, const struct service_check *check);

/* Returns the element that counts the connections of TARGET, which belongs to PORT. It depends on
 * nothing else, so the count survives other changes. All ranges of ports of a host share one. */
struct element nat_counter(const struct service *service, const struct service_port *port,
                           const struct target *target);

/* An entry of the kernel's connection tracking. */
struct flow {
    uint8_t protocol;
    struct ip client;
    struct ip address; /* The client's destination. */
    uint16_t port;
    bool is_translated;
    struct ip target;
    uint16_t target_port;
    bool is_open;    /* False: a trial, or a TCP connection that is closed or in TIME_WAIT. */
    bool is_opening; /* A TCP connection whose SYN has no answer. */
    bool is_closed_by_target; /* The target has sent the first FIN. The flow may still be open. */
    uint16_t client_port;
    struct ip source; /* As the target sees it. */
    uint16_t source_port;
    bool awaits_client; /* A TCP connection whose client hasn't completed the handshake. */
    bool is_unanswered;
    bool is_assured;   /* The kernel doesn't give its place to a new flow. */
    bool is_trial;     /* It has a port of trial_mark.h, and is no established TCP connection. */
    uint32_t left_s;   /* Until it expires. */
    bool is_offloaded; /* To a flowtable, so its packets don't change LEFT_S. */
    bool is_admitted;  /* traffic.allow doesn't apply, as after nat_admits_own_clients(). */
};

/* Returns the port that has the client's destination, or NULL. */
const struct service_port *nat_find_port(const struct service *service, const struct flow *flow);

bool nat_flow_goes_to(const struct flow *flow, const struct target *target);

/* Returns the index of the check of the target that FLOW goes to, or SERVICE_NO_CHECK. */
uint32_t nat_find_check(const struct service *service, const struct flow *flow);

/* True: the client of FLOW waits for a diverted target, or for one that diversion_leaves(), or with an
 * address of the source pool that is out of use. Without the flow, its next SYN draws anew. PLAN may be NULL. */
bool nat_diverts_flow(const struct plan *plan, const struct flow *flow);

/* Says whether any other FLOW goes on at the holder. PLAN is NULL if the record is gone. If the flow goes
 * on, this sets the flags in BUSY_BACKENDS of the backends that must wait for it to be drained. That
 * array has nat_count_backends() entries. */
bool nat_keeps_flow(const struct plan *plan, const struct flow *flow, bool *busy_backends);

/* True: FLOW is an open TCP connection of a target that is to be drained. SERVICE may be NULL. */
bool nat_drains_flow(const struct service *service, const struct flow *flow);

/* Returns the highest backend that has a target which isn't active, plus one; 0 if there is none. */
size_t nat_count_backends(const struct service *service);

/* True: a TCP target that got connections with BEFORE has failed with AFTER, is gone, or is no
 * longer in use. */
bool nat_loses_target(const struct plan *before, const struct plan *after);

/* True: SERVICE translates other protocols than TCP. */
bool nat_has_datagrams(const struct service *service);

/* FLOW is translated. True: its port has an exclusive method, and has chosen another target. Or its port
 * is gone, and such a port is switching to another host. */
bool nat_supersedes_flow(const struct plan *plan, const struct flow *flow);

#endif
