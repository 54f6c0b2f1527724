/* nat.h - the set elements that a plan needs for NAT, and which flows may go on. Pure functions.
 *
 * A listen port maps to the 32-bit number of a slot table, and each slot to a target. A port range
 * is split into aligned intervals of 256 ports and the ports at its ends: at most 764 elements. So
 * all sets are hash tables; interval sets would slow down every lookup and every commit. */
#ifndef LBSTATE_TRAFFIC_NAT_H
#define LBSTATE_TRAFFIC_NAT_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/model/plan/plan.h"

/* A slot table's number has the number of its *picker* in the highest byte. The picker is the chain
 * that chooses one of the slots for a new connection (slots.h). */
#define NAT_PICKER_SHIFT 24

/* A flag in the highest byte of a slot table's number: the service has traffic.allow. Only such
 * slot tables lead to the rules that check the client, so other services don't pay for those. */
#define NAT_GUARDED 0x80U

/* A flag in the highest byte of a slot table's number: the service has affinity. */
#define NAT_REMEMBERS 0x40U

/* A slot table's number includes its port's IP protocol. The port's second slot table, which serves
 * repeated SYNs, has this value there instead, so that the two numbers differ. */
#define NAT_SPARE_PROTOCOL 0xff

/* An allowed subnet is split into at most 16 subnets whose prefix length is a multiple of this
 * step. The rules look a client up once for each such length. */
#define NAT_PREFIX_STEP 4U

/* Appends the NAT elements of PLAN to OUT, unsorted. */
void nat_add_elements(const struct plan *plan, bool is_held, struct elements *out);

/* As nat_add_elements(), but only the elements that depend on IS_HELD. */
void nat_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out);

/* nat_add_range() appends the elements that map the listen ports of PORT to SLOT_TABLE.
 * nat_add_allowed() appends the allowed subnets as elements of SET. */
void nat_add_range(const struct service *service, const struct service_port *port,
                   uint32_t slot_table, bool is_direct, struct elements *out);
void nat_add_allowed(const struct service *service, enum set_id set, struct elements *out);

/* Returns the source address that targets see. With direct return, only clients on this node and in
 * its guests get NAT, and they get the node's address. */
enum service_source nat_get_source(const struct service *service);

/* True: PLAN has traffic.allow, but exempts the clients that run on this node. */
bool nat_admits_own_clients(const struct plan *plan);

/* Returns the element that counts the dropped resets of CHECK's TCP target. The rules drop a reset
 * so that the client repeats its SYN. All port ranges of a host share one element. */
struct element nat_reset_counter(const struct service *service, const struct service_check *check);

/* Returns the element that counts the connections to TARGET of PORT. The element depends on nothing
 * else, so the count survives other changes. All port ranges of a host share one element. */
struct element nat_counter(const struct service *service, const struct service_port *port,
                           const struct target *target);

/* Returns the element that counts the TCP connections of a BACKEND that is_left_out. */
struct element nat_backend_counter(const struct service *service,
                                   const struct service_backend *backend);

/* The conntrack label of the flows of resets.h. A translated flow gets it, too, if its client
 * answers a probe with a reset. */
#define RESETS_PROVOKED_LABEL 123

/* An entry of the kernel's connection tracking. */
struct flow {
    uint8_t protocol;
    struct ip client;
    struct ip address; /* The client's destination address. */
    uint16_t port;
    bool is_translated;
    struct ip target;
    uint16_t target_port;
    bool is_open;             /* False: a self-test flow, or TCP that is closed or in TIME_WAIT. */
    bool is_opening;          /* A TCP connection whose SYN has no answer. */
    bool is_closed_by_target; /* The target sent the first FIN. The flow may still be open. */
    uint16_t client_port;
    struct ip source; /* The source address that the target sees. */
    uint16_t source_port;
    bool awaits_client; /* A TCP connection whose client hasn't completed the handshake. */
    bool is_unanswered;
    bool is_assured;  /* The kernel won't evict the flow when its table is full. */
    bool is_trial;    /* The client port is one of the self-test's, and no TCP handshake is done. */
    uint32_t start_s; /* By the wall clock; 0 without the sysctl nf_conntrack_timestamp. */
    uint32_t left_s;  /* The time until the flow expires. */
    bool is_offloaded; /* The flow is in a flowtable, so packets don't renew LEFT_S. */
    bool is_admitted;  /* The client is exempt from traffic.allow (nat_admits_own_clients()). */
    uint8_t tcp_state; /* One of the kernel's TCP_CONNTRACK_*; 0 for other protocols. */
    bool is_loose;     /* The kernel doesn't check the sequence numbers of this TCP flow. */
    bool is_inserted;  /* This TCP flow has the marks of one that flow_batch.h has inserted. */
    bool is_young;     /* The flow has FLOW_HINTS_YOUNG_LABEL. */
    bool is_provoked;  /* The flow has RESETS_PROVOKED_LABEL. */
    bool
        has_unacknowledged; /* An end of this TCP flow has sent more than the other has confirmed. */
    uint32_t mark;          /* The conntrack mark, which the host's firewall may have set. */
    uint16_t zone;          /* The conntrack zone of the client's packets. */
};

bool nat_flow_goes_to(const struct flow *flow, const struct target *target);

/* True: FLOW goes to a target that SERVICE has for its port, or else to the default target. */
bool nat_has_target_of(const struct service *service, const struct flow *flow);

/* Returns the index of the check of the target that FLOW goes to, or SERVICE_NO_CHECK. */
uint32_t nat_find_check(const struct service *service, const struct flow *flow);

/* True: delete the unanswered FLOW, so that the client's next SYN is balanced anew. Its target is
 * diverted or silent, or its source is a pool address that is no longer used. PLAN may be NULL. */
bool nat_diverts_flow(const struct plan *plan, const struct flow *flow);

/* True: FLOW may go on under PLAN, which is NULL if the record is gone. Ask nat_diverts_flow()
 * first. If FLOW is open and goes to a draining backend, sets that backend's flag in BUSY_BACKENDS,
 * which has nat_count_backends() entries, or is NULL. */
bool nat_keeps_flow(const struct plan *plan, const struct flow *flow, bool *busy_backends);

/* Returns the backend to which the connection FLOW belongs, whether or not a port names it, or NULL.
 * Among several, it is the one with the mildest state. */
const struct service_backend *nat_find_backend(const struct service *service,
                                               const struct flow *flow);

/* True: FLOW is an open TCP connection to a target that is being drained. SERVICE may be NULL. */
bool nat_drains_flow(const struct service *service, const struct flow *flow);

/* Returns the length for an array that is indexed by backend, and covers all inactive backends. */
size_t nat_count_backends(const struct service *service);

/* True: a TCP target that was in use in BEFORE is offline in AFTER, or is gone, or is no longer in
 * use. */
bool nat_loses_target(const struct plan *before, const struct plan *after);

/* True: SERVICE has UDP ports, or a default target, which gets other protocols than TCP, too. */
bool nat_has_datagrams(const struct service *service);

/* True: the translated FLOW must end, because its port has traffic.balance=single and has chosen
 * another target. If FLOW's port is gone, true while any such port switches to another host. */
bool nat_supersedes_flow(const struct plan *plan, const struct flow *flow);

#endif
