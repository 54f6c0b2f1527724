/* copies_private.h - what copies.c, which talks to the other members, shares with moves.c, which
 * follows the addresses. */
#ifndef LBSTATE_TRAFFIC_COPIES_PRIVATE_H
#define LBSTATE_TRAFFIC_COPIES_PRIVATE_H

#include "traffic/control/copies/affinity_copies.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/copies/peer_copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/lasting/lasting_flows.h"

struct copies {
    struct vips *vips;
    struct lasting_flows *lasting;
    struct affinity_copies *affinity;
    struct peer_list peers;
    struct carried_log log;
    uint64_t review_us; /* When the findings and the copies of silent members are checked next. */

    /* Of struct copies_move, for each state that has one, in the order of entering the state. */
    struct queue moves[N_COPIES_STATES];

    uint64_t patient_us;     /* When the rules must next be told to drop unknown segments. */
    uint64_t patient_queued; /* They are told until so many operations of LASTING are done. */
    uint64_t gateway_patient_us;
    bool has_patience_failed;

    uint64_t
        final_flush;    /* Not 0: the node is shutting down, and this flush reads its last flows. */
    uint64_t final_job; /* It reads the last affinity entries. 0: there are none. */
    bool is_final;      /* Both have ended. */
};

/* Returns the copies of the member with ID, which may be new. NULL: ID is this node, or no member. */
static inline struct peer_copies *copies_get_peer(struct copies *copies, uint64_t id)
{
    return liveness_is_member(id) && id != copies->vips->member_id
               ? peer_list_get(&copies->peers, id)
               : NULL;
}

/* The callbacks of lasting_flows.h. DATA is the struct copies. */
struct following moves_get_following(void *data, const struct ip *address);
bool moves_admit_flow(void *data, const struct flow *flow);

/* Inserts a RECORD that has just come from another member, if this node has its address. */
void moves_take_copy(struct copies *copies, const struct flow_record *record);

/* Takes the addresses through their states. True: a VIP was marked. */
bool moves_advance(struct copies *copies, uint64_t now_us);

/* Probes the flows of each address whose probe_us has come. The time is linear in the number of VIPs. */
void moves_probe_flows(struct copies *copies, uint64_t now_us);

/* True: an address waits for the last flows of PEER before this node serves it. */
bool moves_wait_for(const struct copies *copies, const struct peer_copies *peer);

/* True: the copies of an address that the node holds already, as behind BGP, are being inserted. */
bool moves_insert_late(const struct copies *copies);

/* True: the flows of the address with STATE are in this node's kernel, or on their way there. */
static inline bool copies_state_has_flows(enum copies_state state)
{
    return state == COPIES_TAKING || state == COPIES_SERVING;
}

#endif
