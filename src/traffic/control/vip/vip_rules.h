/* vip_rules.h - gives the VIPs' plans to the kernel, and follows the commits that load them. A node
 * attracts the clients of an address only after its rules are loaded. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_VIP_RULES_H
#define LBSTATE_TRAFFIC_VIP_RULES_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/forwarding/forwarding.h"

/* The kinds of records that need rules or settings of their own. A record may have several. */
enum vip_kind { KIND_DIRECT, KIND_FLOATING, KIND_IPV4_NAT, KIND_IPV6_NAT, KIND_BGP_NAT, VIP_KINDS };

/* The rules of one address. */
struct vip_rules {
    /* Read-only. */
    struct vip *vip;
    char *refusal;         /* Why the kernel refuses the rules, or NULL. */
    struct shares *shares; /* NULL: the service has no adapted weights. */
    struct queue in_adapted;
    bool kinds[VIP_KINDS];

    uint64_t n_diverted; /* The unanswered flows that were deleted, to try another target. */

    /* Private. */
    bool is_balanced; /* The kernel was told to balance: while held, or just after a move. */
    uint64_t balances_until_us;
    struct queue in_after_move;
    /* The number of the commit that must be loaded before the node announces the held address.
     * 0: none is awaited. UINT64_MAX: the next commit. */
    uint64_t commit;
    struct queue in_commit;
};

/* The rules of the whole node. */
struct node_rules {
    /* Read-only. */
    bool has_committed;               /* The kernel has accepted or refused the first commit. */
    char failure[ERROR_MESSAGE_SIZE]; /* Why the kernel refuses the whole table, or "". */
    uint64_t loaded_commit;           /* The last commit that the kernel has accepted or refused. */
    size_t n_of_kind[VIP_KINDS];
    struct queue adapted; /* The struct vip_rules that have SHARES. */

    /* Private. */
    bool needs_commit;
    uint64_t last_commit;
    uint64_t hesitates_us;    /* The first commit waits for health probes until then. 0: no wait. */
    struct bridges bridges;   /* The bridges that the kernel was last given. */
    struct queue uncommitted; /* Held VIPs whose rules wait for the next commit. */
    struct queue committed;  /* Held VIPs whose commit the kernel hasn't confirmed; oldest first. */
    struct queue after_move; /* VIPs that moved away, but are balanced 3 s more; oldest first. */
    /* The number of the commit that ends the balancing of the VIP that left AFTER_MOVE last. 0: the
     * kernel has that commit. UINT64_MAX: the next commit. */
    uint64_t after_move_commit;
};

/* -- One address -------------------------------------------------------------- */

/* The first sets VIP->rules. The second frees that and the plan; the kernel keeps the rules. */
void vip_rules_add(struct vip *vip);
void vip_rules_remove(struct vip *vip);

/* Counts VIP by the kinds of RECORD, which may be NULL. HAS_RULES: it gets balancing rules.
 * True: a kind that the routes depend on has got its first VIP, or lost its last. */
bool vip_rules_count(struct vip *vip, const struct catalog_record *record, bool has_rules);

/* Call it before the plan is made. IS_HELD: the node will hold VIP. If it gives VIP up instead and
 * IS_BACKEND of its direct return, it goes on balancing for 3 s. Clients come here until the next
 * holder announces the address, and the node would reset their connections to the other backends. */
void vip_rules_follow_move(struct vip *vip, bool is_held, bool is_backend);

static inline bool vip_rules_balance_after_move(const struct vip *vip)
{
    return !queue_empty(&vip->rules->in_after_move);
}

/* Gives the kernel PLAN, unless it has an equal one, and takes over the caller's reference. NULL:
 * VIP needs no rules. A change of the weights alone is left to vip_rules_adapt_weights().
 * True: a target is on a new bridge, so node_rules_find_interfaces() must follow. */
bool vip_rules_set_plan(struct vip *vip, struct plan *plan, bool is_held);

/* Sets VIP->is_held after vip_rules_set_plan(). ATTRACTS: the clients come here already, as for an
 * adopted address with the previous daemon's rules. So the node needn't wait for a commit. */
void vip_rules_hold(struct vip *vip, bool is_held, bool attracts);

/* False: VIP is held, but the kernel hasn't confirmed that yet. VIP is marked when it has. */
static inline bool vip_rules_are_loaded(const struct vip *vip)
{
    return vip->rules->commit == 0;
}

/* Copies the REASON why the kernel refuses the rules of VIP. NULL: the kernel accepts them. */
void vip_rules_set_refusal(struct vip *vip, const char *reason);

/* Gives the kernel the adapted weights at NOW_MS. VIP must have SHARES. False: none changed. */
bool vip_rules_adapt_weights(struct vip *vip, uint64_t now_ms);

/* -- The node ----------------------------------------------------------------- */

/* The caller frees the result with free(), after the last vip_rules_remove(). */
struct node_rules *node_rules_new(void);

/* Tells the kernel which bridges and interfaces need hooks. Visits every VIP. */
void node_rules_find_interfaces(const struct vips *vips);

/* Lets the first commit wait for the targets' first probes, but for at most 3.5 s. */
void node_rules_hesitate(struct node_rules *rules);

/* Has the next node_rules_commit() make a commit, and returns the number of that. */
uint64_t node_rules_request_commit(struct node_rules *rules);

/* Marks the VIPs whose balancing after a move is over. */
void node_rules_end_moves(const struct vips *vips);

/* Commits the changes since the last commit, if there are any. */
void node_rules_commit(const struct vips *vips);

/* Call it from forwarding's on_committed(). Marks the VIPs that have waited for that, or all. */
void node_rules_note_loaded(struct vips *vips, uint64_t number, const char *failure);

static inline bool node_rules_have_failed(const struct node_rules *rules)
{
    return rules->failure[0] != '\0';
}

/* True: the kernel has each change. */
static inline bool node_rules_are_loaded(const struct node_rules *rules)
{
    return !rules->needs_commit && rules->loaded_commit >= rules->last_commit;
}

/* True: the rules of a held address aren't loaded yet. */
static inline bool node_rules_are_awaited(const struct node_rules *rules)
{
    return !queue_empty(&rules->uncommitted) || !queue_empty(&rules->committed);
}

/* True: the node still balances an address that it has given up, until the clients have moved. */
static inline bool node_rules_balance_after_move(const struct node_rules *rules)
{
    return !queue_empty(&rules->after_move) || rules->after_move_commit != 0;
}

#endif
