#include "traffic/control/reactions/reactions.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/vip/flow_sync.h"
#include "traffic/model/judge/reaction_rules.h"

#include <stdlib.h>
#include <sys/param.h>

#define REVIEW_US UINT64_C(400000)

/* A failure counts for this long after its last verdict. */
#define FAILURE_US UINT64_C(1500000)

/* The time between two reports of one move. It grows with the number of addresses, because the
 * reports are broadcasts. A restarted daemon must hear one before traffic.prefer counts it as steady. */
#define REPORT_GAP_US             UINT64_C(2000000)
#define REPORT_GAP_PER_ADDRESS_US UINT64_C(5000)

struct reaction {
    struct vip *vip;
    struct queue link;
    struct move move;
    uint64_t failed_us; /* As in struct move_facts. */
    uint64_t clients_fail_until_us;
    uint64_t probes_fail_until_us;
    uint64_t report_us; /* When the next report is due. */

    /* For the confirmation of a move. */
    uint8_t protocol; /* With PORT: the listen port whose clients have caused the move. */
    uint16_t port;
    uint64_t heard_us; /* When this node has learnt of the move. */
    bool is_confirmed; /* As in struct move_facts. */
};

struct reactions {
    struct queue all; /* Only the addresses with a diversion or a move have an item. */
    size_t n;
    uint64_t review_us;
};

struct reactions *reactions_new(void)
{
    struct reactions *reactions = xcalloc(1, sizeof *reactions);

    queue_init(&reactions->all);
    return reactions;
}

static const struct catalog_record *find_record(const struct vip *vip)
{
    return catalog_find(&vip->vips->catalog, &vip->address, NULL);
}

static bool may_react(const struct vip *vip, const struct catalog_record *record)
{
    return record != NULL && record->reacts && vip->health != NULL &&
           vip->health->service->n_checks > 0;
}

static struct reaction *get_reaction(struct vip *vip)
{
    if (vip->reaction == NULL) {
        vip->reaction = xcalloc(1, sizeof *vip->reaction);
        vip->reaction->vip = vip;
        queue_push(&vip->vips->reactions->all, &vip->reaction->link);
        vip->vips->reactions->n++;
    }
    return vip->reaction;
}

void reactions_forget(struct vip *vip)
{
    if (vip->reaction == NULL) {
        return;
    }
    queue_remove(&vip->reaction->link);
    vip->vips->reactions->n--;
    free(vip->reaction);
    vip->reaction = NULL;
    if (vip->health != NULL) {
        health_end_diversions(vip->health, CLOCK_NEVER_US);
    }
    findings_clear(vip->findings, OWNER_DIVERSION);
    findings_clear(vip->findings, OWNER_MOVE);
}

/* -- One backend ------------------------------------------------------------ */

static bool is_passing(const struct plan *plan, const struct target *target)
{
    return target_is_usable(plan->conditions, target) &&
           condition_accepts(plan_condition(plan, target));
}

static bool has_alternative(const struct plan *plan, const struct service_port *in_use,
                            const struct ip *backend)
{
    for (size_t i = 0; i < in_use->n_targets; i++) {
        if (target_is_usable(plan->conditions, &in_use->targets[i]) &&
            ip_compare(&in_use->targets[i].address, backend) != 0) {
            return true;
        }
    }
    return false;
}

/* Ends the diversions of the port IN_USE if they may harm its clients. Diverts the backend that
 * VERDICT blames if that helps them. VERDICT may be NULL. True: a diversion has begun. */
static bool review_diversions(struct vip *vip, const struct service_port *in_use,
                              const struct port_history *history, const struct verdict *verdict,
                              uint64_t now_us)
{
    struct diversion_census census = {0};
    bool has_begun = false;

    for (size_t i = 0; i < in_use->n_targets; i++) {
        const struct target *target = &in_use->targets[i];

        if (is_passing(vip->plan, target)) {
            diversion_census_add(&census, history, &target->address,
                                 health_get_diversion(vip->health, target->check),
                                 reaction_accuses(verdict, &target->address), now_us);
        }
    }
    for (size_t i = 0; i < in_use->n_targets; i++) {
        const struct target *target = &in_use->targets[i];

        if (diversion_census_must_end(&census)) {
            health_stop_diversion(vip->health, target->check, now_us);
        } else if (diversion_census_has_room(&census) && is_passing(vip->plan, target) &&
                   reaction_accuses(verdict, &target->address)) {
            get_reaction(vip);
            has_begun |= health_begin_diversion(vip->health, target->check, verdict, now_us);
        }
    }
    return has_begun;
}

/* Returns the words that follow "its clients". */
static const char *describe_failure(enum outcome_kind kind)
{
    static const char *const words[OUTCOME_KINDS] = {
        [OUTCOME_NOT_ACCEPTED] = "couldn't connect",
        [OUTCOME_UNFINISHED] = "didn't finish their handshakes",
        [OUTCOME_PASSED_ON] = "didn't finish their handshakes",
        [OUTCOME_REPLY_LOST] = "didn't acknowledge its replies",
        [OUTCOME_LARGE_REPLY_LOST] = "didn't acknowledge its large replies",
        [OUTCOME_REQUEST_LOST] = "got no acknowledgement of their requests",
        [OUTCOME_CLOSED] = "had their connections closed or reset without an answer",
        [OUTCOME_RESET] = "reset their connections before any answer",
        [OUTCOME_SILENT] = "fell silent before any answer",
    };

    return words[kind] != NULL ? words[kind] : "got no answer";
}

static void report_diversion(struct vip *vip)
{
    const struct plan *plan = vip->plan;
    const struct service_check *first = NULL;
    const struct diversion_timer *timer;
    bool has_more = false;

    for (size_t i = 0; i < plan->service->n_checks; i++) {
        if (plan->checks[i].is_diverted && plan->conditions[i] == CONDITION_FAILS_CLIENTS) {
            has_more = first != NULL;
            first = has_more ? first : &plan->service->checks[i];
        }
    }
    if (first == NULL) {
        findings_clear(vip->findings, OWNER_DIVERSION);
        return;
    }
    timer = health_get_diversion(vip->health, (size_t)(first - plan->service->checks));
    findings_set(vip->findings, OWNER_DIVERSION, CODE_BACKEND_DIVERTED,
                 FIELDS(.backend = &first->address, .port_number = first->first,
                        .reason = describe_failure(timer->failure), .count = timer->n_failed,
                        .total = timer->n_sampled, .limit = diversion_timer_get_minutes(timer),
                        .details = has_more ? ". Further backends are diverted, too" : ""));
}

/* -- All backends ----------------------------------------------------------- */

static bool has_passing_target(const struct plan *plan, const struct service_port *in_use)
{
    for (size_t i = 0; i < in_use->n_targets; i++) {
        if (is_passing(plan, &in_use->targets[i])) {
            return true;
        }
    }
    return false;
}

static void note_failure(struct vip *vip, const struct service_port *in_use, uint16_t port,
                         uint64_t failed_us, uint64_t now_us)
{
    struct reaction *reaction = get_reaction(vip);

    if (!move_has_happened(reaction->move)) {
        reaction->protocol = in_use->protocol;
        reaction->port = port;
    }
    reaction->clients_fail_until_us = now_us + FAILURE_US;
    reaction->failed_us = MAX(reaction->failed_us, failed_us);
    if (!has_passing_target(vip->plan, in_use)) {
        reaction->probes_fail_until_us = now_us + FAILURE_US;
    }
}

/* Returns why the ports or flows of VIP rule a move out, or NULL if they don't. With
 * traffic.source=client, a flow goes on only if the backends' gateway moves, too. */
static const char *find_reason_to_stay(const struct vip *vip)
{
    static const char uncopied[] = "the other nodes don't copy its connections";
    const struct service *service = vip->health->service;

    if (vip->single_ports != NULL) {
        return "a port has traffic.balance=single";
    }
    if (service->is_direct) {
        return vip->vips->flow_sync->is_running && vip_is_answered(vip) ? NULL : uncopied;
    }
    if (service->source != SOURCE_LISTEN) {
        return service->source == SOURCE_NODE ? "it has traffic.source=node"
                                              : "it has traffic.source=client";
    }
    if (!service->keeps_connections) {
        return "it has traffic.keep_connections=false";
    }
    return copies_can_carry(vip) && copies_are_being_fetched(vip->vips->copies) ? NULL : uncopied;
}

static struct tie_facts describe(const struct vip *vip)
{
    const struct catalog_record *record = find_record(vip);

    return (struct tie_facts){.must_stay =
                                  record == NULL || !record->reacts || record->is_bgp ||
                                  vip->health == NULL || find_reason_to_stay(vip) != NULL ||
                                  (vip->reaction != NULL && move_has_happened(vip->reaction->move)),
                              .has_preference = record != NULL && record->has_preference};
}

static const char *advise_former_holder(struct move move, bool has_preference)
{
    if (move.state == MOVE_IN_VAIN) {
        return "The node needs no repair for that, because the clients have failed at the next "
               "node, too. The address may return ten minutes after they have last failed";
    }
    return has_preference
               ? "Check the node's links, bonds, MTUs and switch ports. After the repair, set "
                 "traffic.react=false and unset it again, so that the address may return"
               : "Check the node's links, bonds, MTUs and switch ports. The address may return ten "
                 "minutes after its clients have last failed";
}

static void report_move(struct vip *vip, const struct move_facts *facts, bool has_standby)
{
    const struct move move = vip->reaction->move;
    enum finding_code code = CODE_NONE;
    const char *former = NULL;
    const char *reason = NULL;

    if (move.state == MOVE_REQUESTED) {
        code = CODE_MOVE_REQUESTED;
    } else if (move.state == MOVE_IN_VAIN && facts->clients_fail) {
        code = CODE_MOVE_DID_NOT_HELP;
        former = catalog_find_member(&vip->vips->catalog, move.former_id);
    } else if (move.state == MOVE_UNCONFIRMED && move.former_id == facts->own_id) {
        code = CODE_MOVE_UNCONFIRMED;
    } else if (move_has_happened(move) && move.former_id == facts->own_id && !vip_is_wanted(vip)) {
        code = CODE_MOVED_FOR_CLIENTS;
    } else if (move.state == MOVE_NONE && has_standby && facts->holder_id == facts->own_id &&
               facts->clients_fail && !facts->probes_fail && !facts->can_move) {
        code = CODE_MOVE_RULED_OUT;
        reason = find_reason_to_stay(vip);
    }
    findings_set(vip->findings, OWNER_MOVE, code,
                 FIELDS(.member = former != NULL ? former : "another member",
                        .reason = reason != NULL
                                      ? reason
                                      : "traffic.with ties it to an address that must stay",
                        .advice = advise_former_holder(move, facts->has_preference)));
}

static void send_report(struct vip *vip, uint64_t now_us)
{
    const struct move_report report = move_make_report(vip->reaction->move, now_us);
    const struct route *route = NULL;
    const struct interface *interface;

    if (report.minutes == 0 || now_us < vip->reaction->report_us ||
        catalog_find(&vip->vips->catalog, &vip->address, &route) == NULL || route == NULL) {
        return;
    }
    vip->reaction->report_us =
        now_us + MAX(REPORT_GAP_US, vip->vips->reactions->n * REPORT_GAP_PER_ADDRESS_US);
    interface = link_find_place(vip->vips->link, &vip->address, route->parent);
    if (interface != NULL) {
        link_send_report(vip->vips->link, interface->index,
                         &(struct frame){.kind = FRAME_MOVE_REPORT,
                                         .address = vip->address,
                                         .protocol = vip->reaction->protocol,
                                         .port = vip->reaction->port,
                                         .minutes = report.minutes,
                                         .former_id = report.former_id,
                                         .is_in_vain = report.is_in_vain,
                                         .is_unconfirmed = report.is_unconfirmed});
    }
}

/* Without private frames, the next holder wouldn't learn of a move. So a move needs HEARS_DAEMON. */
static void advance_move(struct vip *vip, bool hears_daemon, uint64_t now_us)
{
    struct reaction *reaction = vip->reaction;
    const struct tie_facts group = ties_get(vip, describe);
    const struct move_facts facts = {
        .own_id = vip->vips->member_id,
        .holder_id = find_record(vip)->holder,
        .clients_fail = now_us < reaction->clients_fail_until_us && vip_is_answered(vip),
        .failed_us = reaction->failed_us,
        .is_confirmed = reaction->is_confirmed,
        .probes_fail = now_us < reaction->probes_fail_until_us,
        .can_move = hears_daemon && !group.must_stay,
        .has_preference = group.has_preference,
        .now_us = now_us,
    };
    const enum move_state before = reaction->move.state;

    reaction->move = move_advance(reaction->move, &facts);
    if (before == MOVE_UNCONFIRMED && reaction->move.state == MOVE_DONE) {
        reaction->report_us = now_us; /* The former holder's error ends with this report. */
    }
    report_move(vip, &facts, hears_daemon && !find_record(vip)->is_bgp);
    send_report(vip, now_us);
}

/* -- Interface -------------------------------------------------------------- */

bool reactions_note_verdict(struct vip *vip, uint8_t protocol, uint16_t port,
                            const struct port_history *history, const struct verdict *verdict)
{
    const uint64_t now_us = clock_monotonic_us();
    const struct service_port *found = (verdict->level == VERDICT_FAULT || vip->reaction != NULL) &&
                                               may_react(vip, find_record(vip))
                                           ? service_find_port(vip->plan->service, protocol, port)
                                           : NULL;
    struct reaction *reaction = vip->reaction;
    struct service_port in_use;
    enum reaction_kind kind;

    if (reaction != NULL && reaction->move.state == MOVE_UNCONFIRMED &&
        reaction->protocol == protocol && reaction->port == port) {
        reaction->is_confirmed = move_is_confirmed(history, reaction->heard_us, now_us);
    }
    if (found == NULL || !service_port_is_checked(vip->plan->service, found) ||
        found->balance == BALANCE_SINGLE || vip->health->prober == NULL) {
        return false;
    }
    in_use = plan_port_in_use(vip->plan, found);
    kind = reaction_choose(verdict, has_alternative(vip->plan, &in_use, &verdict->only_backend));
    if (kind == REACTION_MOVE) {
        note_failure(vip, &in_use, port, verdict->last_us, now_us);
    }
    return review_diversions(vip, &in_use, history, kind == REACTION_DIVERSION ? verdict : NULL,
                             now_us);
}

void reactions_hear(struct vip *vip, const struct frame *frame)
{
    const struct catalog_record *record = find_record(vip);
    const struct move_report report = {frame->former_id, frame->minutes, frame->is_in_vain,
                                       frame->is_unconfirmed};

    if (may_react(vip, record) && frame->speaker.history == vip->vips->catalog.history &&
        frame->speaker.revision >= (uint64_t)record->revision) {
        struct reaction *reaction = get_reaction(vip);
        const struct move before = reaction->move;
        const uint64_t now_us = clock_monotonic_us();

        reaction->move = move_hear_report(before, report, record->holder, now_us);
        if (reaction->move.former_id != before.former_id) {
            reaction->protocol = frame->protocol;
            reaction->port = frame->port;
            reaction->heard_us = now_us;
            reaction->is_confirmed = false;
        }
    }
}

void reactions_follow(struct vip *vip, const struct catalog_record *record)
{
    if (!may_react(vip, record)) {
        reactions_forget(vip);
    } else if (vip->reaction != NULL) {
        report_diversion(vip);
    }
}

void reactions_settle(struct vips *vips)
{
    const uint64_t now_us = clock_monotonic_us();
    bool hears_daemon;

    if (vips->reactions->n == 0 || now_us < vips->reactions->review_us || vips->member_id == 0) {
        return;
    }
    vips->reactions->review_us = now_us + REVIEW_US;
    hears_daemon =
        segments_survey(link_get_segments(vips->link), vips->catalog.history).n_daemons > 0;
    ties_gather(vips, describe);
    QUEUE_FOR_EACH_SAFE(struct reaction, reaction, &vips->reactions->all, link) {
        struct vip *vip = reaction->vip;
        /* A node that no longer has the address doesn't probe, and has no clients to divert. */
        const bool diverts = health_end_diversions(
            vip->health, vip->health->prober != NULL ? now_us : CLOCK_NEVER_US);

        advance_move(vip, hears_daemon, now_us);
        if (!diverts && reaction->move.state == MOVE_NONE &&
            now_us >= reaction->clients_fail_until_us) {
            reactions_forget(vip);
        }
    }
}
