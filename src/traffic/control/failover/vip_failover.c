#include "traffic/control/failover/vip_failover.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/control/floating/floats.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* A confirmed holder waits this long for the leader to assign a yielded address to its stand-in. */
#define HAND_OVER_US UINT64_C(3000000)

/* It waits this long to learn the member id of a successor from the answer to a ping. A daemon that
 * has just started pings only once it has records, and those may arrive a whole lease late. */
#define IDENTIFY_US ((LEASE_FRESH_MS + 2 * PINGS_INTERVAL_MS) * UINT64_C(1000))

/* After this silence, a holder's addresses are expected to move to a stand-in. It is shorter than
 * the delay of a first hand-over request, so a holder's failing link shows before it can ask. */
#define FALLING_SILENT_MS (FAILOVER_HANDOVER_GAP_MS - 2 * PINGS_INTERVAL_MS)

struct vip_failovers *vip_failovers_new(struct vips *vips)
{
    struct vip_failovers *all = xcalloc(1, sizeof *all);

    handovers_init(&all->handovers);
    gateway_reach_init(&all->gateway_reach, vips);
    queue_init(&all->yielded);
    return all;
}

void vip_failovers_free(struct vip_failovers *all)
{
    if (all != NULL) {
        liveness_close(&all->liveness);
        ties_close(&all->ties);
        gateway_reach_close(&all->gateway_reach);
        free(all);
    }
}

void vip_failover_add(struct vip *vip)
{
    struct vip_failovers *all = vip->vips->failovers;
    struct vip_failover *s = xcalloc(1, sizeof *s);

    s->vip = vip;
    queue_init(&s->in_yielded);
    handover_init(&s->handover, &all->handovers, vip);
    vip->failover = s;
}

void vip_failover_remove(struct vip *vip)
{
    struct vip_failover *s = vip->failover;

    queue_remove(&s->in_yielded);
    handover_forget(&s->handover);
    gateway_reach_forget(vip);
    liveness_remove(&vip->vips->failovers->liveness, &s->monitored);
    free(s);
}

enum takeover vip_failover_judge(const struct silence *silence, unsigned failover_ms, bool is_unfit)
{
    const struct line *line = &silence->line;
    uint64_t wait_ms =
        FAILOVER_TURN_MS * (uint64_t)(line->n_before + (is_unfit ? line->n_others : 0));
    /* Wait longer if the daemon may be restarting: it said so, or answered only by ARP or ND. */
    bool may_restart = !silence->is_private || silence->speaker.is_stopping;
    unsigned daemon_ms = may_restart ? FAILOVER_STOPPING_MS : FAILOVER_SILENT_MS;

    if (silence->asks_kernel &&
        MIN(silence->voice_ms, silence->kernel_ms) >= failover_ms + wait_ms) {
        return TAKEOVER_MACHINE_SILENT;
    }
    return silence->daemon_ms >= MAX(daemon_ms, failover_ms) + wait_ms ? TAKEOVER_DAEMON_SILENT
                                                                       : TAKEOVER_NONE;
}

/* Forgets who has taken the address, and how. */
static void forget_takeover(struct vip_failover *s)
{
    s->successor = 0;
    s->group_need = s->offer = NEED_NONE;
    s->is_urgent = s->is_pulled = s->is_handed_over = s->has_spoken = false;
}

static void restart(struct vip *vip, enum vip_state state, struct vip_cause cause)
{
    forget_takeover(vip->failover);
    vip_enter(vip, state, cause);
}

/* Begins to take the address that the machine with PEER_ID has had. */
static void take_from(struct vip *vip, uint64_t peer_id, const char *reason)
{
    restart(vip, VIP_PROBING,
            (struct vip_cause){reason,
                               vip->is_assigned ? "Taking a yielded address back"
                                                : "Standing in for an address",
                               "from", peer_id});
    vip->vips->has_news = true;
    vips_mark(vip);
}

static void note_successor(struct vip *vip, uint64_t successor)
{
    struct vip_failover *s = vip->failover;

    /* A request came from the machine that had the address before. */
    if (s->handover.state == HANDOVER_ASKED) {
        handover_forget(&s->handover);
    }
    forget_takeover(s);
    s->successor = successor;
    s->has_spoken = true;
}

static void yield(struct vip *vip, const struct frame *frame, const char *reason)
{
    vip_enter(vip, vip->is_assigned ? VIP_YIELDED : VIP_BACKUP,
              (struct vip_cause){reason, "Yielding an address to another machine", "to",
                                 liveness_id_of(frame)});
    note_successor(vip, liveness_id_of(frame));
}

static void stop_standing_in(struct vip *vip, const char *reason)
{
    restart(vip, VIP_BACKUP,
            (struct vip_cause){reason, "No longer standing in for an address", "holder",
                               vip->failover->holder});
}

void vip_failover_follow(struct vip *vip, const struct catalog_record *record, bool is_assigned,
                         bool can_serve)
{
    struct vip_failover *s = vip->failover;
    uint64_t holder = record == NULL ? 0 : record->holder;
    bool stands_in = vip_stands_in(vip) && !is_assigned && holder != 0;

    /* A change of the stored holder resets the failover state. Learning the first holder doesn't,
     * so that a node which has yielded before it had records doesn't take the address back. */
    if (holder != s->holder && s->holder != 0) {
        if (stands_in) {
            stop_standing_in(vip, "The leader has given it to another member");
        }
        stands_in = false;
        forget_takeover(s);
        s->was_pulled_in_vain = false;
    }
    s->holder = holder;
    /* If the last run's rules serve an address that has another holder, this node was probably
     * standing in. It goes on doing so. A live holder wins the address back in a contest. */
    if (s->is_adopted && vip->vips->member_id != 0) {
        s->is_adopted = false;
        stands_in = vip_is_answered(vip) && !is_assigned && holder != 0;
    }
    /* Forget the successor once the store names it as the holder, unless it is a clone with this
     * node's id. Also forget one whose member id is unknown, unless this node is the holder. */
    if ((s->successor == holder && holder != vip->vips->member_id) ||
        (!is_assigned && !liveness_is_member(s->successor))) {
        s->successor = 0;
    }
    s->is_pulled &= stands_in;
    s->is_urgent &= !vip_is_answered(vip);
    if (stands_in) {
        if (!can_serve) {
            stop_standing_in(vip, "This node can't serve it any more");
        }
    } else if (!is_assigned) {
        vip_enter(vip, holder != 0 ? VIP_BACKUP : VIP_IDLE,
                  (struct vip_cause){.reason = "The store doesn't name this node"});
    } else if (!vip_is_wanted(vip) && (vip->state != VIP_YIELDED || s->successor == 0)) {
        restart(vip, VIP_PROBING, (struct vip_cause){.reason = "The store names this node"});
    }
}

void vip_failover_watch(struct vip *vip, const struct catalog_record *record,
                        const struct route *route)
{
    struct vips *vips = vip->vips;
    struct vip_failover *s = vip->failover;
    bool has_spoken = s->has_spoken;
    const struct interface *interface;
    struct liveness_facts facts;

    s->has_spoken = false;
    if (route == NULL || (vip->is_assigned ? vip->state != VIP_YIELDED
                                           : vip->state == VIP_IDLE || vips->member_id == 0)) {
        s->offer = NEED_NONE;
        liveness_remove(&vips->failovers->liveness, &s->monitored);
        return;
    }
    interface = link_find_place(vips->link, &vip->address, route->parent);
    facts = (struct liveness_facts){
        .key = {.holder_id = s->holder,
                .member_id = s->successor != 0 ? s->successor : s->holder,
                .interface = interface == NULL ? 0 : interface->index,
                .is_stranded = (record->is_stranded || s->is_handed_over) && s->successor == 0,
                .is_unlinked = route->is_notify && s->successor == 0,
                .is_notify = route->is_notify},
        .route = *route,
        .is_quick = record->failover_ms < FAILOVER_SILENT_MS,
        .is_floating = catalog_record_is_on_interface(record),
        .is_taken = vip_stands_in(vip),
        .is_served = vip_stands_in(vip) && vip_is_answered(vip),
        .is_refused = vip->refusal != NULL,
    };
    facts.route.subnet.address = vip->address;
    liveness_set(&vips->failovers->liveness, &s->monitored, &facts, has_spoken);
}

static const char *explain_defeat(const struct frame *frame)
{
    if (!frame->is_private) {
        return "That one announces it, and the store doesn't confirm this node";
    }
    switch (frame->priority) {
    case PRIORITY_CONFIRMED:
        return "The store confirms that one";
    case PRIORITY_PULLED:
        return "That one stands in for an address to which this one is tied";
    case PRIORITY_UNVERIFIED_STAND_IN:
    case PRIORITY_ISOLATED_STAND_IN:
    case PRIORITY_STAND_IN:
        return "That one has stood in while this node was away";
    default:
        return "That one is the holder by its records, and is connected no worse";
    }
}

void vip_failover_on_yielded(struct vip *vip, const struct frame *frame)
{
    yield(vip, frame, explain_defeat(frame));
}

/* FRAME tells the member id of a machine that was known only by its MAC address. That counts for
 * all addresses that were yielded to the machine, because only one of them is pinged. */
static void identify_successor(struct vips *vips, const struct frame *frame, uint64_t unknown_id)
{
    QUEUE_FOR_EACH(struct vip_failover, s, &vips->failovers->yielded, in_yielded) {
        if (s->successor == unknown_id) {
            note_successor(s->vip, liveness_id_of(frame));
            vips_mark(s->vip);
        }
    }
}

bool vip_failover_on_usage(struct vip *vip, const struct frame *frame)
{
    const struct vip_failover *s = vip->failover;
    uint64_t id = liveness_id_of(frame);
    bool is_stand_in =
        frame->is_private && frame->kind == FRAME_CLAIM &&
        (frame->priority == PRIORITY_ISOLATED_STAND_IN || frame->priority == PRIORITY_STAND_IN);

    if (vip_is_answered(vip) || s->holder == 0) {
        return false;
    }
    /* This node is pulling the address or got it by a hand-over. The old holder still answers for
     * it, which is no reason to yield. */
    if ((s->is_pulled || s->is_handed_over) && frame->is_private &&
        frame->priority < PRIORITY_PULLED) {
        return false;
    }
    /* Another daemon serves the address that this node was about to take, so this node yields. If
     * the store names this node, it yields only to a stand-in, before it has rules for VIP. */
    if (vip_is_wanted(vip)) {
        if (vip->is_assigned && !(is_stand_in && !vip->is_held)) {
            return false;
        }
        vip_failover_on_yielded(vip, frame);
        return true;
    }
    /* The successor may have given up one address and kept the others. Without a leader, only this
     * node can notice that, so it pings for each in turn. */
    if (vip->state == VIP_YIELDED && id == s->successor && frame->is_private &&
        !link_is_confirmed(vip->vips->link)) {
        liveness_ping_next(&vip->vips->failovers->liveness, &vip->failover->monitored);
    }
    if (!liveness_is_member(id) || id == vip->vips->member_id ||
        id == (s->successor != 0 ? s->successor : s->holder)) {
        return false;
    }
    if (s->successor == liveness_id_of(&(struct frame){.sender = frame->sender})) {
        identify_successor(vip->vips, frame, s->successor);
    }
    note_successor(vip, id);
    return true;
}

/* Gets how long GROUP's pings have gone unanswered. False: that is unknown or outdated now, or
 * GROUP is NULL. */
static bool get_silence(const struct vips *vips, const struct liveness_group *group,
                        struct silence *ret_silence)
{
    return group != NULL && !group->restarts &&
           link_get_silence(vips->link, group->pinged, ret_silence);
}

static bool passes(const struct vip *vip)
{
    return (vip->floating == NULL || floats_passes(vip)) &&
           (vip_is_floating(vip) || vip->reach.reaches_all);
}

static bool has_failing_service(const struct vip *vip)
{
    return vip->floating != NULL && vip_is_wanted(vip) && floats_fails(vip) &&
           vip->conflict_check.usage == USAGE_SERVED;
}

static bool fails(const struct vip *vip)
{
    return has_failing_service(vip) || (vip_is_answered(vip) && vip->reach.lacks_port);
}

/* A load balancer that was pulled is handed over only with its whole tied group. Alone, it would be
 * pulled back to this node at once. */
static enum handover_need get_need(const struct vip *vip)
{
    enum handover_need need =
        vip_is_answered(vip) && !vip->is_assigned && vip->vips->failovers->ties.groups.n > 0
            ? vip->failover->group_need
            : NEED_NONE;

    if (vip->failover->is_pulled && !vip_is_floating(vip)) {
        return need;
    }
    if (fails(vip)) {
        return NEED_ANY;
    }
    return vip_is_answered(vip) && gateway_reach_is_worse(vip) ? MAX(need, NEED_GATEWAY) : need;
}

/* The gateway is judged first, because a lost gateway is one of the reasons for a hand-over. */
void vip_failover_judge_fitness(struct vip *vip, const struct catalog_record *record,
                                const struct route *route)
{
    const struct interface *interface =
        route == NULL ? NULL : link_find_place(vip->vips->link, &vip->address, route->parent);
    enum handover_need need;

    gateway_reach_update(vip, record, route, interface);
    need = get_need(vip);
    handover_want(&vip->failover->handover,
                  interface == NULL || need == NEED_NONE ? 0 : interface->index,
                  need == NEED_GATEWAY);
}

static bool is_asked_and_passes(const struct vip *vip)
{
    return vip->failover->handover.state == HANDOVER_ASKED && passes(vip);
}

/* True: VIP should stay with its successor, which answers while this node has a fault for VIP. */
static bool is_better_off(const struct vip *vip)
{
    bool has_fault = (vip->floating != NULL && !floats_passes(vip)) ||
                     (!vip_is_floating(vip) && (vip->reach.is_cut || vip->reach.has_failed));
    struct silence silence;

    return (has_fault || gateway_reach_is_worse(vip)) &&
           get_silence(vip->vips, vip->failover->monitored.group, &silence) &&
           silence.daemon_ms < FAILOVER_SILENT_MS;
}

/* A stand-in for an address that a notify program announces stops as soon as the leader hears from
 * this node. So the leader moves such an address only for a fault of this node. */
static bool awaits_move(const struct vip *vip)
{
    return vip->state == VIP_YIELDED && (!vip_needs_notify(vip) || is_better_off(vip));
}

static struct tie_facts describe(const struct vip *vip)
{
    const struct liveness_group *group = vip->failover->monitored.group;
    struct tie_facts facts = {
        .is_refused = vip->refusal != NULL,
        .is_unfit = findings_are_unfit_except(vip->findings, FINDING_ROUTER) ||
                    findings_are_unfit_except(vip->vips->findings, FINDING_ROUTER),
        .is_taken = vip_stands_in(vip) && !vip->failover->is_pulled,
        .lacks_gateway = gateway_reach_is_worse(vip),
        .offer = vip->failover->offer,
        .fails = fails(vip),
        .loses_clients = vip_is_answered(vip) && gateway_reach_is_worse(vip),
        .awaits_move = awaits_move(vip),
    };
    struct silence silence;

    if (vip->vips->failovers->ties.groups.n == 0 || group == NULL) {
        return facts;
    }
    if (vip_is_wanted(vip)) {
        if (facts.is_taken && vip->state == VIP_STAND_IN &&
            link_get_silence(vip->vips->link, group->pinged, &silence) &&
            silence.daemon_ms >= FAILOVER_PULL_MS) {
            facts.pulls = !silence.line.is_isolated;
            facts.pulls_in_doubt = silence.line.is_isolated && !silence.line.is_deserted;
        }
    } else if (vip->failover->successor != 0) {
        /* Another stand-in has the address. This node never pulls from a stand-in, so it gets the
         * address only if that stand-in asks for a hand-over. */
        facts.would_stay = !is_asked_and_passes(vip);
        facts.is_apart =
            get_silence(vip->vips, group, &silence) && silence.daemon_ms < FAILOVER_SILENT_MS;
        facts.has_lower = facts.is_apart && vip->failover->successor < vip->vips->member_id;
    } else if (get_silence(vip->vips, group, &silence)) {
        facts.would_stay = silence.daemon_ms >= FALLING_SILENT_MS;
        facts.is_with_holder = !facts.would_stay;
    }
    return facts;
}

/* Begins to stand in for VIP's silent holder. The node announces without challenges if it is the
 * first possible stand-in and the holder's private frames have stopped: no rival is likely then. */
static void take(struct vip *vip, const struct silence *silence, enum takeover takeover)
{
    bool is_machine = takeover == TAKEOVER_MACHINE_SILENT;
    char reason[80];

    snprintf(reason, sizeof reason,
             is_machine ? "That machine has been silent for %" PRIu64 " ms"
                        : "Its lbtrafficd hasn't answered for %" PRIu64 " ms",
             is_machine ? MIN(silence->voice_ms, silence->kernel_ms) : silence->daemon_ms);
    take_from(vip, vip->failover->monitored.group->key.member_id, reason);
    vip->failover->is_urgent = silence->is_private && silence->line.n_before == 0 &&
                               (is_machine || silence->voice_ms >= FAILOVER_SILENT_MS);
}

void vip_failover_on_handover(struct vip *vip, const struct frame *frame)
{
    struct vips *vips = vip->vips;
    struct vip_failover *s = vip->failover;

    /* Ignore the request unless this node could stand in, with records as new as the sender's. */
    if (s->monitored.group == NULL || vip_is_wanted(vip) || !vips_is_willing(vips) ||
        frame->speaker.revision > (uint64_t)vips->catalog.revision) {
        return;
    }
    /* Ignore a request from a machine that has lost the address without noticing. */
    if (liveness_id_of(frame) != s->monitored.group->key.member_id) {
        return;
    }
    handover_note_request(&s->handover, frame);
    if (passes(vip)) {
        s->offer = frame->needs_gateway ? NEED_GATEWAY : NEED_ANY;
        vips->failovers->has_offers = true;
    }
}

/* True: this node grants the hand-over request for VIP. FACTS are those of VIP's whole tied group,
 * so that the node takes all of the group's requested addresses or none. */
static bool takes_over(const struct vip *vip, struct tie_facts facts)
{
    if (facts.offer == NEED_NONE || facts.is_refused || !is_asked_and_passes(vip) ||
        (facts.offer == NEED_GATEWAY && facts.lacks_gateway)) {
        return false;
    }
    /* Take a floating address whose service fails on the holder in any case; its tied addresses are
     * pulled later. Take any other only if this node is fit, and the whole group can follow. */
    return (vip_is_floating(vip) && vip->failover->successor == 0 && facts.offer == NEED_ANY) ||
           (!facts.is_unfit && !facts.would_stay);
}

static const char *explain_grant(const struct vip *vip, struct tie_facts facts)
{
    if (facts.is_tied && vip->failover->successor != 0) {
        return "That stand-in gives up the group of tied addresses";
    }
    if (facts.offer == NEED_GATEWAY) {
        return "That node doesn't reach its gateway";
    }
    if (vip_is_floating(vip)) {
        return "Its service fails the health check";
    }
    return vip->floating != NULL ? "That node fails a check, or reaches no backend of a port"
                                 : "That node reaches no backend of a port";
}

/* Takes VIP, as its holder has asked. If several nodes do so, a contest decides who keeps it. */
static void grant(struct vip *vip, struct tie_facts facts)
{
    take_from(vip, vip->failover->monitored.group->key.member_id, explain_grant(vip, facts));
    vip->failover->is_urgent = true;
    vip->failover->is_handed_over = !vip->is_assigned;
    vip->conflict_check.usage = USAGE_SERVED;
}

/* Grants all received requests in one pass. Several nodes may grant the same ones; taking all
 * addresses at once lets one node win every contest, so that the addresses stay together. */
void vip_failover_grant(struct vips *vips)
{
    struct vip_failovers *all = vips->failovers;

    if (!all->has_offers) {
        return;
    }
    all->has_offers = false;
    ties_gather(vips, describe);
    for (const struct liveness_group *i = all->liveness.groups; i != NULL; i = i->next) {
        QUEUE_FOR_EACH(struct vip_failover, s, &i->addresses, monitored.in_group) {
            struct vip *vip = s->vip;
            struct tie_facts facts = ties_get(vip, describe);

            if (!vip_is_wanted(vip) && takes_over(vip, facts)) {
                grant(vip, facts);
            }
            s->offer = NEED_NONE;
        }
    }
}

void vip_failover_on_handover_taken(struct vip *vip, const struct frame *frame)
{
    const char *reason = has_failing_service(vip)
                             ? "The service of this node fails the health check"
                             : "This node reaches no backend of a port";

    if (!fails(vip)) {
        reason = gateway_reach_is_worse(vip) ? "This node doesn't reach its gateway"
                                             : "This node gives up the group of tied addresses";
    }
    yield(vip, frame, reason);
}

/* True: this node may stand in for VIP. An evacuated node may only if no other node can. For a
 * floating address, its own service must then pass the check: maintenance may have stopped it. */
static bool may_stand_in(const struct vip *vip, const struct line *line)
{
    return vips_is_willing(vip->vips) || (vips_can_stand_in(vip->vips) && line->n_others == 0 &&
                                          (vip->floating == NULL || floats_passes(vip)));
}

/* Takes each address of GROUP whose holder has been silent long enough. It takes none on a split
 * link, where the holder may serve the other side. It also takes none while this node has no leader
 * and older records than another node, because the address may have been deleted. */
static void consider(struct vips *vips, const struct liveness_group *group,
                     const struct silence *silence)
{
    const struct line *line = &silence->line;
    bool is_outdated = line->is_behind && !link_is_confirmed(vips->link);
    bool may_take = !line->is_split && !is_outdated;

    QUEUE_FOR_EACH(struct vip_failover, s, &group->addresses, monitored.in_group) {
        struct vip *vip = s->vip;
        struct tie_facts facts = ties_get(vip, describe);

        if (vip_stands_in(vip)) {
            if (line->is_split) {
                stop_standing_in(vip, "The link is split, and this side is connected no better");
                vips_mark(vip);
            }
        } else if (may_take && (vip->is_assigned ? vip->refusal == NULL
                                                 : !facts.is_refused && may_stand_in(vip, line))) {
            const struct catalog_record *record = catalog_find(&vips->catalog, &vip->address, NULL);
            enum takeover takeover = vip_failover_judge(silence, record->failover_ms,
                                                        facts.is_unfit || facts.lacks_gateway);

            if (takeover != TAKEOVER_NONE) {
                take(vip, silence, takeover);
            }
        }
    }
}

/* Returns which kind of node should take a tied group with FACTS from this stand-in, or NEED_NONE.
 * A group that is split between two stand-ins goes to the lower member id, if that can serve it. */
static enum handover_need find_group_need(const struct vips *vips, struct tie_facts facts)
{
    if (facts.fails ||
        (facts.is_apart && (facts.is_refused || facts.is_unfit || !vips_is_willing(vips)))) {
        return NEED_ANY;
    }
    return facts.loses_clients || facts.has_lower || (facts.is_apart && facts.lacks_gateway)
               ? NEED_GATEWAY
               : NEED_NONE;
}

/* True: this stand-in must give VIP back, to reunite its tied group. The holder answers again and
 * still has the group's other addresses, which can be pulled only while it is silent. */
static bool misses_pull(const struct vip *vip, struct tie_facts facts,
                        const struct silence *silence)
{
    return facts.is_with_holder && !facts.pulls && !vip->failover->is_handed_over &&
           !vip->failover->is_pulled && silence->is_private &&
           silence->daemon_ms < FALLING_SILENT_MS;
}

/* Pulls each address of GROUP that is tied to one for which this node stands in, even from a holder
 * that answers. Pulls none from a holder that reaches the leader: the leader moves those. A holder
 * whose clients fail, as without a carrier, removes the doubt about whose link is dead. */
static void follow_ties(const struct liveness_group *group, const struct silence *silence)
{
    bool may_pull = group->key.member_id == group->key.holder_id && silence->is_private &&
                    !silence->speaker.is_confirmed && !silence->line.is_split;

    QUEUE_FOR_EACH(struct vip_failover, s, &group->addresses, monitored.in_group) {
        struct vip *vip = s->vip;
        struct tie_facts facts = ties_get(vip, describe);
        enum handover_need need = NEED_NONE;

        if (vip_stands_in(vip)) {
            need = find_group_need(vip->vips, facts);
            need = need == NEED_NONE && misses_pull(vip, facts, silence) ? NEED_GATEWAY : need;
        }
        if (need != s->group_need) {
            s->group_need = need;
            vips_mark(vip);
        }
        /* Remember that pulled addresses have failed here, so that they aren't pulled again. */
        s->was_pulled_in_vain = facts.fails && (s->is_pulled || s->was_pulled_in_vain);
        if (s->is_pulled && !facts.is_taken) {
            stop_standing_in(vip, "The address to which it is tied has left");
            vips_mark(vip);
        } else if (!vip_is_wanted(vip) && may_pull && !facts.is_refused && !s->was_pulled_in_vain &&
                   (facts.pulls || (facts.pulls_in_doubt && silence->speaker.is_failing))) {
            take_from(vip, s->holder, "This node stands in for an address to which it is tied");
            s->is_urgent = s->is_pulled = true;
        }
    }
}

/* Without a shared link, only a lost quorum tells that the holder of GROUP may be dead. That is
 * enough in a pair, where no leader could replace it. Among more members, this node may be the one
 * that is cut off. So it is while its gateway is silent. */
static void consider_unlinked(struct vips *vips, const struct liveness_group *group)
{
    struct vip_failovers *all = vips->failovers;
    const uint64_t now_us = clock_monotonic_us();

    if (all->n_members != 2 || all->leaderless_us == 0 || group->n_taken == group->n_addresses) {
        return;
    }
    ties_gather(vips, describe);
    QUEUE_FOR_EACH(struct vip_failover, s, &group->addresses, monitored.in_group) {
        struct vip *vip = s->vip;
        const struct tie_facts facts = ties_get(vip, describe);
        const struct catalog_record *record = catalog_find(&vips->catalog, &vip->address, NULL);
        const uint64_t wait_ms = MAX(FAILOVER_UNLINKED_MS, record->failover_ms);

        if (vip_get_gateway(vip) != NULL && vip_get_gateway(vip)->state == GATEWAY_SILENT) {
            all->leaderless_us = now_us;
        }
        if (now_us - all->leaderless_us >= wait_ms * 1000 && !vip_is_wanted(vip) &&
            !facts.is_refused && may_stand_in(vip, &(struct line){.n_others = 0})) {
            take_from(vip, group->key.member_id, "The pair has lost its quorum");
        }
    }
}

void vip_failover_note_lease(struct vips *vips, bool is_refused)
{
    uint64_t *since_us = &vips->failovers->leaderless_us;

    *since_us = !is_refused ? 0 : *since_us != 0 ? *since_us : clock_monotonic_us();
}

void vip_failover_note_serving(struct vips *vips, uint64_t id)
{
    for (const struct liveness_group *i = vips->failovers->liveness.groups; i != NULL;
         i = i->next) {
        if (!i->key.is_unlinked || i->key.holder_id != id || i->n_taken == 0) {
            continue;
        }
        QUEUE_FOR_EACH(struct vip_failover, s, &i->addresses, monitored.in_group) {
            struct vip *vip = s->vip;

            if (vip_stands_in(vip)) {
                stop_standing_in(vip, "The holder reports to the leader again");
                vips_mark(vip);
            }
        }
    }
}

void vip_failover_note_gap(struct vips *vips)
{
    const struct link_survey survey =
        segments_survey(link_get_segments(vips->link), vips->catalog.history);

    vips->failovers->n_doubts +=
        vips->routes.has_notify || survey.n_on_one_link + 1 < vips->failovers->n_members;
}

static void report_lacking_kernel(struct vips *vips, const struct liveness_group *group)
{
    const char *name =
        group == NULL ? NULL : catalog_find_member(&vips->catalog, group->key.member_id);

    findings_set(vips->findings, OWNER_ECHO, group == NULL ? CODE_NONE : CODE_ECHO_UNANSWERED,
                 FIELDS(.member = name != NULL ? name : "a stand-in"));
}

static bool needs_look(const struct liveness_group *group, const struct silence *silence)
{
    return (group->n_taken > 0 && silence->line.is_split) ||
           (group->n_taken < group->n_addresses &&
            vip_failover_judge(silence, FAILOVER_MIN_MS, false) != TAKEOVER_NONE);
}

void vip_failover_take(struct vips *vips)
{
    struct vip_failovers *all = vips->failovers;
    const struct liveness_group *lacking = NULL;
    bool has_work = false;
    struct silence silence;

    if (!all->has_silence) {
        return;
    }
    all->has_silence = false;
    for (struct liveness_group *i = all->liveness.groups; i != NULL; i = i->next) {
        if (i->key.is_unlinked) {
            consider_unlinked(vips, i);
        } else if (get_silence(vips, i, &silence)) {
            liveness_regroup(&all->liveness, i, &silence);
            lacking = silence.lacks_kernel ? i : lacking;
            has_work |= i->n_taken > 0 || needs_look(i, &silence);
        }
    }
    report_lacking_kernel(vips, lacking);
    if (has_work) {
        ties_gather(vips, describe);
    }
    for (const struct liveness_group *i = all->liveness.groups; i != NULL && has_work;
         i = i->next) {
        if (!get_silence(vips, i, &silence)) {
            continue;
        }
        if (needs_look(i, &silence)) {
            consider(vips, i, &silence);
        }
        if (all->ties.groups.n > 0) {
            follow_ties(i, &silence);
        }
    }
}

/* The successor should keep VIP if it answers, is confirmed and is willing, because moving the
 * address back to this node would reset its connections again. */
bool vip_failover_hands_over(const struct vip *vip)
{
    const struct vips *vips = vip->vips;
    const struct liveness_group *group = vip->failover->monitored.group;
    struct silence silence;

    return link_is_confirmed(vips->link) && group != NULL &&
           link_get_silence(vips->link, group->pinged, &silence) && silence.is_private &&
           silence.speaker.is_confirmed && silence.speaker.is_willing &&
           silence.daemon_ms < FAILOVER_SILENT_MS;
}

/* True: the successor of VIP is evacuated or leaving, so the leader won't assign VIP to it. */
static bool has_unwilling_successor(const struct vip *vip)
{
    struct silence silence;

    return get_silence(vip->vips, vip->failover->monitored.group, &silence) && silence.is_private &&
           silence.speaker.is_confirmed && !silence.speaker.is_willing &&
           !silence.speaker.is_stopping;
}

/* The leader can't assign VIP to a successor whose member id stays unknown. It moves a tied group as
 * a whole, so a move that one of its addresses awaits comes for all. Call ties_gather() first. */
static bool takes_back(struct vip *vip, uint64_t waited_us)
{
    bool may_move = ties_get(vip, describe).awaits_move;
    bool waits_in_vain = !may_move || has_unwilling_successor(vip);

    if (!liveness_is_member(vip->failover->successor)) {
        return waits_in_vain || waited_us >= IDENTIFY_US;
    }
    return (waits_in_vain || waited_us >= HAND_OVER_US) && !is_better_off(vip);
}

/* The node waits HAND_OVER_US for the leader to reassign the yielded addresses. That may take many
 * leases, each with a few hundred addresses, so the wait restarts whenever their number changes. */
void vip_failover_confirm(struct vips *vips, uint64_t until_us, bool was_confirmed)
{
    struct vip_failovers *all = vips->failovers;
    size_t n_yielded = vips->n_in_state[VIP_YIELDED];

    if (!was_confirmed || n_yielded != all->n_yielded) {
        all->waits_since_us = until_us;
    }
    all->n_yielded = n_yielded;
    if (n_yielded > 0) {
        ties_gather(vips, describe);
    }
    QUEUE_FOR_EACH_SAFE(struct vip_failover, s, &all->yielded, in_yielded) {
        if (takes_back(s->vip, until_us - all->waits_since_us)) {
            take_from(s->vip, s->successor, "The store confirms this node");
        }
    }
}
