#include "traffic/model/judge/reaction_rules.h"

#include <assert.h>
#include <sys/param.h>

#define SECOND_US UINT64_C(1000000)
#define MINUTE_US (60 * SECOND_US)
#define MEMORY_US (MOVE_MEMORY_MINUTES * MINUTE_US)

/* A lease and the leader's write take less than this. */
#define WITHDRAWN_US (5 * SECOND_US)

#define DIVERSION_LONGEST_S (DIVERSION_FIRST_S << DIVERSION_DOUBLINGS)

#define KNOWN_CLIENTS_MIN 2

/* True if failures of KIND are the service's. A backend that has acknowledged a request or closed the
 * connection has been reached through this node. A silent UDP service shows nothing against the node. */
static bool is_of_service(enum outcome_kind kind)
{
    return kind == OUTCOME_ABANDONED || kind == OUTCOME_CLOSED || kind == OUTCOME_NO_DATAGRAM;
}

enum reaction_kind reaction_choose(const struct verdict *verdict, bool has_alternative)
{
    const enum reaction_kind move = is_of_service(verdict->kind) ? REACTION_NONE : REACTION_MOVE;

    if (verdict->level != VERDICT_FAULT || verdict->n_known < KNOWN_CLIENTS_MIN) {
        return REACTION_NONE;
    }
    if (verdict->backend.family != 0) {
        return REACTION_DIVERSION;
    }
    if (verdict->only_backend.family == 0) {
        return verdict->is_alike ? move : REACTION_NONE;
    }
    if (!has_alternative) {
        return move;
    }
    /* A SYN-ACK that has left this node shows that the backend works. */
    return verdict->kind != OUTCOME_UNFINISHED &&
                   verdict->last_us - verdict->since_us >= JUDGE_BACKEND_SPAN_US
               ? REACTION_DIVERSION
               : REACTION_NONE;
}

bool reaction_accuses(const struct verdict *verdict, const struct ip *backend)
{
    return verdict != NULL && (ip_compare(&verdict->backend, backend) == 0 ||
                               ip_compare(&verdict->only_backend, backend) == 0);
}

void diversion_timer_start(struct diversion_timer *timer, const struct verdict *verdict,
                           uint64_t now_us)
{
    const uint32_t now_s = (uint32_t)(now_us / SECOND_US);
    unsigned n_doublings;

    if (diversion_timer_runs(timer, now_us)) {
        return;
    }
    n_doublings = now_s - timer->until_s >= DIVERSION_LONGEST_S
                      ? 0
                      : MIN(timer->n_in_row, DIVERSION_DOUBLINGS);
    timer->until_s = now_s + ((uint32_t)DIVERSION_FIRST_S << n_doublings);
    timer->n_in_row = (uint8_t)(n_doublings + 1);
    timer->failure = (uint8_t)verdict->kind;
    timer->n_failed = (uint16_t)verdict->tally.n_failed;
    timer->n_sampled = (uint16_t)(verdict->tally.n_failed + verdict->tally.n_served);
}

void diversion_timer_stop(struct diversion_timer *timer, uint64_t now_us)
{
    timer->until_s = MIN(timer->until_s, (uint32_t)(now_us / SECOND_US));
}

bool diversion_timer_runs(const struct diversion_timer *timer, uint64_t now_us)
{
    return now_us / SECOND_US < timer->until_s;
}

unsigned diversion_timer_get_minutes(const struct diversion_timer *timer)
{
    assert(timer->n_in_row > 0);
    return (DIVERSION_FIRST_S / 60U) << (timer->n_in_row - 1);
}

/* Returns when the first unusual failure at BACKEND began that isn't older than SINCE_US, or 0. */
static uint64_t find_onset(const struct phase_history *phase, const struct ip *backend,
                           uint64_t since_us)
{
    for (size_t i = 0; i < phase->n_outcomes; i++) {
        const struct outcome *outcome = &phase->outcomes[i].outcome;

        if (phase->outcomes[i].is_unusual && outcome->begun_us >= since_us &&
            ip_compare(&outcome->backend, backend) == 0) {
            return outcome->begun_us;
        }
    }
    return 0;
}

void diversion_census_add(struct diversion_census *census, const struct port_history *history,
                          const struct ip *address, const struct diversion_timer *timer,
                          bool is_accused, uint64_t now_us)
{
    const uint64_t until_us = timer->until_s * SECOND_US;
    uint64_t onset_us = 0;

    census->n_targets++;
    if (diversion_timer_runs(timer, now_us)) {
        const uint64_t begun_us = until_us - diversion_timer_get_minutes(timer) * MINUTE_US;

        census->n_failing++;
        census->diverted_us =
            census->diverted_us == 0 ? begun_us : MIN(census->diverted_us, begun_us);
        return;
    }
    /* The target may have been repaired during its last diversion. */
    for (enum phase phase = 0; phase < PHASES; phase++) {
        const uint64_t found_us = find_onset(&history->phases[phase], address, until_us);

        onset_us = MAX(onset_us, found_us);
    }
    census->n_failing += is_accused || onset_us != 0;
    census->has_undiverted_failing |= onset_us != 0;
    /* A fault that has outlasted a diversion isn't new. Two such would end each other's diversions. */
    if (timer->n_in_row == 0 || onset_us >= until_us + DIVERSION_FIRST_S * SECOND_US) {
        census->onset_us = MAX(census->onset_us, onset_us);
    }
}

bool diversion_census_has_room(const struct diversion_census *census)
{
    return census->n_failing <= census->n_targets / 2;
}

bool diversion_census_must_end(const struct diversion_census *census)
{
    return census->diverted_us != 0 && census->has_undiverted_failing &&
           (census->onset_us >= census->diverted_us || !diversion_census_has_room(census));
}

bool move_is_confirmed(const struct port_history *history, uint64_t since_us, uint64_t now_us)
{
    const enum outcome_kind success =
        now_us < history->expected_until_us ? OUTCOME_SERVED : OUTCOME_CONNECTED;
    struct outcome_count count = {0};
    bool has_old_success = false;

    for (enum phase phase = 0; phase <= outcome_get_phase(success); phase++) {
        for (size_t i = 0; i < history->phases[phase].n_outcomes; i++) {
            const struct noted_outcome *noted = &history->phases[phase].outcomes[i];
            const struct outcome *outcome = &noted->outcome;

            if (outcome->begun_us >= since_us && outcome->kind == success) {
                count.n_served++;
                has_old_success |= outcome->begun_us + MOVE_CONFIRMATION_US <= now_us;
            } else if (outcome->begun_us >= since_us) {
                count.n_failed += noted->is_ordinary && !outcome_is_success(outcome->kind);
            }
        }
    }
    return has_old_success && count.n_served >= 10 * count.n_failed;
}

static struct move advance_before(struct move move, const struct move_facts *facts)
{
    const uint64_t now_us = facts->now_us;
    const bool is_wanted =
        facts->holder_id == facts->own_id && facts->clients_fail && facts->can_move;

    if (move.state >= MOVE_REQUESTED && facts->holder_id != facts->own_id &&
        facts->holder_id != 0) {
        return (struct move){MOVE_UNCONFIRMED, facts->own_id, now_us + MEMORY_US};
    }
    /* A node that loses packets also loses probes. So failed probes end no request. */
    if (move.state == MOVE_REQUESTED) {
        return is_wanted
                   ? move
                   : (struct move){.state = MOVE_WITHDRAWN, .until_us = now_us + WITHDRAWN_US};
    }
    if (move.state == MOVE_WITHDRAWN && now_us < move.until_us) {
        return move;
    }
    if (!is_wanted || facts->probes_fail) {
        return (struct move){.state = MOVE_NONE};
    }
    if (move.state != MOVE_WAITING) {
        return (struct move){.state = MOVE_WAITING, .until_us = now_us + MOVE_WAIT_US};
    }
    return facts->failed_us < move.until_us ? move : (struct move){.state = MOVE_REQUESTED};
}

static struct move advance_after(struct move move, const struct move_facts *facts)
{
    const uint64_t renewed_us = facts->now_us + MEMORY_US;

    /* Only an order or a fault of the other nodes brings the address back. It may then leave again. */
    if (facts->holder_id == move.former_id || facts->now_us >= move.until_us) {
        return (struct move){.state = MOVE_NONE};
    }
    if (facts->holder_id == facts->own_id && facts->clients_fail) {
        return (struct move){MOVE_IN_VAIN, move.former_id, renewed_us};
    }
    /* Only the former holder knows the time of the move exactly. */
    if (move.state == MOVE_UNCONFIRMED &&
        (move.former_id == facts->own_id ? renewed_us >= move.until_us + MOVE_UNCONFIRMED_US
                                         : facts->is_confirmed)) {
        move.state = MOVE_DONE;
    }
    /* The move has helped, and a node without clients can't see its repair. */
    if (move.state == MOVE_DONE && move.former_id == facts->own_id && facts->has_preference) {
        move.until_us = renewed_us;
    }
    return move;
}

struct move move_advance(struct move move, const struct move_facts *facts)
{
    return move_has_happened(move) ? advance_after(move, facts) : advance_before(move, facts);
}

/* Rounds the remaining time down, so that nodes which repeat a report don't prolong it. */
struct move_report move_make_report(struct move move, uint64_t now_us)
{
    if (!move_has_happened(move) || now_us >= move.until_us) {
        return (struct move_report){0};
    }
    return (struct move_report){.former_id = move.former_id,
                                .minutes = (uint16_t)((move.until_us - now_us - 1) / MINUTE_US),
                                .is_in_vain = move.state == MOVE_IN_VAIN,
                                .is_unconfirmed = move.state == MOVE_UNCONFIRMED};
}

struct move move_hear_report(struct move move, struct move_report report, uint64_t holder_id,
                             uint64_t now_us)
{
    const enum move_state state = report.is_in_vain       ? MOVE_IN_VAIN
                                  : report.is_unconfirmed ? MOVE_UNCONFIRMED
                                                          : MOVE_DONE;
    const struct move heard = {state, report.former_id,
                               now_us + MIN(report.minutes, MOVE_MEMORY_MINUTES) * MINUTE_US};

    if (report.minutes == 0 || report.former_id == 0 || report.former_id == holder_id) {
        return move;
    }
    if (!move_has_happened(move)) {
        return heard;
    }
    if (move.former_id != heard.former_id) {
        return heard.until_us > move.until_us ? heard : move;
    }
    if (heard.state > move.state) {
        move.state = heard.state;
    }
    move.until_us = MAX(move.until_us, heard.until_us);
    return move;
}
