#include "traffic/link/claims.h"

#include "base/clock.h"
#include "rules/traffic/failover.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define MS     UINT64_C(1000)
#define SECOND (1000 * MS)

#define DEFENCE_GAP_US         SECOND        /* Between two defences against other daemons. */
#define FOREIGN_DEFENCE_GAP_US (10 * SECOND) /* Against a foreign machine (RFC 5227, 2.4). */
#define CHALLENGE_GAP_US       SECOND
#define REMINDER_GAP_US        (10 * MS) /* Between two periodic announcements of any addresses. */

/* The least time between two re-announcements of all addresses. The limit is needed because any
 * host can cause one, by broadcasting a ping. */
#define REFRESH_GAP_US           SECOND
#define REFRESH_GAP_PER_CLAIM_US (4 * MS)

/* The least time between two rounds of challenges, which claims_compare() requests. */
#define ROUND_GAP_US           (200 * MS)
#define ROUND_GAP_PER_CLAIM_US (MS / 4)

/* How many ARP frames the rate limit lets pass at once. Replies to a rival's claim, and challenges
 * of an unverified claim, get the higher number, so routine announcements can't block them. */
#define BURST          3
#define REACTION_BURST 4

/* If more new addresses than this are announced in a second, the first repetition of each also
 * bypasses the rate limit. So many announcements have already exceeded a switch's ARP limit. */
#define FLOOD 15

static const struct {
    uint64_t delay_us; /* The wait before the step is taken. */
    enum claim_step next;
} steps[CLAIM_STEPS] = {
    [CLAIM_ANNOUNCE] = {0, CLAIM_REPEAT_SOON},
    [CLAIM_REPEAT_SOON] = {200 * MS, CLAIM_REPEAT},
    [CLAIM_REPEAT] = {SECOND, CLAIM_REPEAT_LAST},
    [CLAIM_REPEAT_LAST] = {SECOND, CLAIM_REST},
    [CLAIM_DEFEND] = {FOREIGN_DEFENCE_GAP_US, CLAIM_REST},
    [CLAIM_REFRESH] = {0, CLAIM_REPEAT_LAST},
    [CLAIM_CHALLENGE] = {0, CLAIM_CHALLENGE_AGAIN},
    [CLAIM_CHALLENGE_AGAIN] = {FAILOVER_CHALLENGE_GAP_MS * MS, CLAIM_TRUST},
    [CLAIM_TRUST] = {FAILOVER_CHALLENGE_WAIT_MS * MS, CLAIM_REST},
    [CLAIM_REST] = {30 * SECOND, CLAIM_REST},
};

static bool is_confirmed(const struct claims *claims, uint64_t now_us)
{
    return now_us < claims->confirmed_until_us;
}

static bool is_backed(const struct claims *claims, const struct claim *claim, uint64_t now_us)
{
    return !claim->is_stand_in && is_confirmed(claims, now_us);
}

bool claims_is_unverified(const struct claim *claim)
{
    return claim->step == CLAIM_CHALLENGE || claim->step == CLAIM_CHALLENGE_AGAIN ||
           claim->step == CLAIM_TRUST;
}

static struct claim *first_of(const struct queue *queue)
{
    return queue_empty(queue) ? NULL : queue_object(queue->next, struct claim, link);
}

static void schedule(struct claims *claims, struct claim *claim, enum claim_step step,
                     uint64_t now_us)
{
    bool was_unverified = claims_is_unverified(claim);

    claim->step = step;
    claim->due_us = now_us + steps[step].delay_us;
    queue_remove(&claim->link);
    queue_push(&claims->steps[step], &claim->link);
    if (claims->on_verification_changed != NULL && claims_is_unverified(claim) != was_unverified) {
        claims->on_verification_changed(claims->data, claim);
    }
}

static void take_all(struct claims *claims, struct queue *all)
{
    queue_init(all);
    for (size_t step = 0; step < CLAIM_STEPS; step++) {
        queue_move(all, &claims->steps[step]);
    }
}

/* Returns the step that begins the announcements of CLAIM. CLAIM_ANNOUNCE is exempt from the rate
 * limit, so it is only for an address that was never announced: clients wait for that one. */
static enum claim_step first_announcement(const struct claim *claim)
{
    return claim->is_announced ? CLAIM_REFRESH : CLAIM_ANNOUNCE;
}

void claims_init(struct claims *claims)
{
    for (size_t step = 0; step < CLAIM_STEPS; step++) {
        queue_init(&claims->steps[step]);
    }
    queue_init(&claims->round);
}

void claims_add(struct claims *claims, struct claim *claim, struct claim_terms terms,
                uint64_t now_us)
{
    *claim = (struct claim){.is_stand_in = terms.is_stand_in,
                            .is_pulled = terms.is_pulled,
                            .predecessor = terms.predecessor,
                            .is_announced = terms.is_announced};
    queue_init(&claim->link);
    queue_init(&claim->in_round);
    schedule(claims, claim,
             terms.is_urgent || is_backed(claims, claim, now_us) ? first_announcement(claim)
                                                                 : CLAIM_CHALLENGE,
             now_us);
    claims->n_claims++;
    if (claims->on_verification_changed != NULL) {
        claims->on_verification_changed(claims->data, claim);
    }
}

void claims_remove(struct claims *claims, struct claim *claim)
{
    assert(claims->n_claims > 0);
    queue_remove(&claim->link);
    queue_remove(&claim->in_round);
    claims->n_claims--;
}

void claims_set_stand_in(struct claim *claim, bool is_stand_in)
{
    claim->is_stand_in = is_stand_in;
}

enum claim_priority claims_get_priority(const struct claims *claims, const struct claim *claim,
                                        bool is_isolated, uint64_t now_us)
{
    if (is_backed(claims, claim, now_us)) {
        return PRIORITY_CONFIRMED;
    }
    if (claims_is_unverified(claim)) {
        return claim->is_stand_in ? PRIORITY_UNVERIFIED_STAND_IN : PRIORITY_UNVERIFIED_HOLDER;
    }
    if (claim->is_stand_in && claim->is_pulled) {
        return PRIORITY_PULLED;
    }
    if (is_isolated) {
        return claim->is_stand_in ? PRIORITY_ISOLATED_STAND_IN : PRIORITY_ISOLATED_HOLDER;
    }
    return claim->is_stand_in ? PRIORITY_STAND_IN : PRIORITY_HOLDER;
}

void claims_compare(struct claims *claims)
{
    claims->wants_round = claims->n_claims > 0;
}

void claims_refresh(struct claims *claims)
{
    claims->wants_refresh = true;
}

void claims_confirm(struct claims *claims, uint64_t until_us, uint64_t now_us)
{
    bool was_confirmed = is_confirmed(claims, now_us);
    struct queue all;

    claims->confirmed_until_us = until_us;
    if (was_confirmed || !is_confirmed(claims, now_us)) {
        return;
    }
    /* Addresses that have just moved here are announced first, because clients wait for them. */
    take_all(claims, &all);
    QUEUE_FOR_EACH_POP(struct claim, claim, &all, link) {
        if (claim->is_stand_in) {
            queue_push(&claims->steps[claim->step], &claim->link);
        } else {
            schedule(claims, claim, first_announcement(claim), now_us);
        }
    }
}

void claims_verify_again(struct claims *claims, uint64_t now_us)
{
    struct queue all;

    if (is_confirmed(claims, now_us)) {
        return;
    }
    take_all(claims, &all);
    QUEUE_FOR_EACH_POP(struct claim, claim, &all, link) {
        schedule(claims, claim, CLAIM_CHALLENGE, now_us);
    }
}

/* A ping is always answered, because that attracts no clients. An unconfirmed holder doesn't answer
 * a probe: the prober may be the new holder, and would see a conflict and not use the address. */
bool claims_may_answer(const struct claims *claims, const struct claim *claim,
                       const struct frame *frame, uint64_t now_us)
{
    if (frame->kind == FRAME_PROBE && !claim->is_stand_in) {
        return is_confirmed(claims, now_us);
    }
    return frame->kind == FRAME_PING || !claims_is_unverified(claim);
}

static bool send_public(struct claims *claims, struct claim *claim, enum frame_kind kind,
                        uint64_t now_us)
{
    if (!claims->send(claims->data, claim, kind, false)) {
        return false;
    }
    if (claims->is_paced) {
        pace_count(&claims->pace, now_us);
    }
    return true;
}

static bool may_react(const struct claims *claims, uint64_t now_us)
{
    return now_us >= pace_due_us(&claims->pace, REACTION_BURST);
}

/* Asks whether another daemon has the address of CLAIM. False: not sent. It uses ARP or ND if the
 * rate limit allows, and else a private frame, which some links drop. A verified claim may use less
 * of the limit than an unverified one, so that its challenges don't delay announcements. */
static bool challenge(struct claims *claims, struct claim *claim, uint64_t now_us)
{
    unsigned burst = claims_is_unverified(claim) ? REACTION_BURST : BURST - 1;

    claim->next_challenge_us = now_us + CHALLENGE_GAP_US;
    return now_us >= pace_due_us(&claims->pace, burst)
               ? send_public(claims, claim, FRAME_CHALLENGE, now_us)
               : claims->send(claims->data, claim, FRAME_CHALLENGE, true);
}

void claims_answered(struct claims *claims, struct claim *claim, const struct frame *frame,
                     uint64_t now_us)
{
    if (frame->kind != FRAME_PING && !is_backed(claims, claim, now_us) &&
        now_us >= claim->next_challenge_us) {
        /* Another daemon may have answered this request too, so send a challenge to find it. The
         * contest's winner then announces the address, which corrects the asker's cache. */
        challenge(claims, claim, now_us);
    }
}

void claims_repeat(struct claims *claims, struct claim *claim, uint64_t now_us)
{
    if (claim->step == CLAIM_REST || claim->step == CLAIM_DEFEND) {
        schedule(claims, claim, CLAIM_REPEAT_LAST, now_us);
    }
}

void claims_defend(struct claims *claims, struct claim *claim, uint64_t now_us)
{
    if (claims_is_unverified(claim)) {
        return;
    }
    if (now_us >= claim->next_foreign_defence_us && may_react(claims, now_us) &&
        send_public(claims, claim, FRAME_CLAIM, now_us)) {
        claim->next_foreign_defence_us = now_us + FOREIGN_DEFENCE_GAP_US;
        if (claim->step == CLAIM_DEFEND) {
            schedule(claims, claim, CLAIM_REST, now_us);
        }
    } else if (claim->step == CLAIM_REST) {
        schedule(claims, claim, CLAIM_DEFEND, now_us);
    }
}

void claims_hurry_defences(struct claims *claims, uint64_t now_us)
{
    QUEUE_FOR_EACH_POP(struct claim, claim, &claims->steps[CLAIM_DEFEND], link) {
        schedule(claims, claim, CLAIM_REFRESH, now_us);
    }
}

static void defend(struct claims *claims, struct claim *claim, uint64_t now_us)
{
    if (now_us >= claim->next_defence_us) {
        claim->next_defence_us = now_us + DEFENCE_GAP_US;
        if (may_react(claims, now_us) && send_public(claims, claim, FRAME_CLAIM, now_us)) {
            return;
        }
        claims->send(claims->data, claim, FRAME_CLAIM, true);
    }
    claims_repeat(claims, claim, now_us);
}

/* Sends a private claim, which makes the loser yield. If the loser's claim was verified, neighbours
 * may have cached its MAC, so the address is also announced again. */
static void win(struct claims *claims, struct claim *claim, enum claim_priority loser,
                uint64_t now_us)
{
    claims->send(claims->data, claim, FRAME_CLAIM, true);
    if (loser >= PRIORITY_ISOLATED_STAND_IN && claim->step != CLAIM_REPEAT_SOON) {
        schedule(claims, claim, CLAIM_ANNOUNCE, now_us);
    }
}

/* Decides whether this node or the sender of FRAME keeps the address: the higher priority wins,
 * then the lower MAC address. The sender decides in the same way. False: this node has lost. */
static bool compare_priorities(struct claims *claims, struct claim *claim,
                               const struct frame *frame, const struct contest *contest,
                               uint64_t now_us)
{
    enum claim_priority own = claims_get_priority(claims, claim, contest->is_isolated, now_us);

    if (own == PRIORITY_CONFIRMED && frame->priority == PRIORITY_CONFIRMED) {
        /* Neither yields while the leader confirms both. One confirmation will run out. */
        defend(claims, claim, now_us);
        return true;
    }
    /* Don't yield to a sender that hears nobody: it can't serve clients. Its priority is higher
     * only because this node's claim is still unverified. */
    if (claims_is_unverified(claim) && contest->is_deaf &&
        (frame->priority == PRIORITY_ISOLATED_STAND_IN ||
         frame->priority == PRIORITY_ISOLATED_HOLDER)) {
        return true;
    }
    if (own != frame->priority ? own > frame->priority
                               : memcmp(&contest->own, &frame->sender, MAC_SIZE) < 0) {
        win(claims, claim, frame->priority, now_us);
        return true;
    }
    if (!claims_is_unverified(claim)) {
        /* Tell the winner this node's priority, so that it announces the address again. */
        claims->send(claims->data, claim, FRAME_CHALLENGE, true);
    }
    return false;
}

/* Another daemon has announced the address by ARP or ND, which carries no priority. Asks it for
 * that by a private challenge, and schedules an announcement in case it can't hear this node.
 * False: this node yields, because CLAIM is unverified or the daemon sends no private frames. */
static bool ask_for_priority(struct claims *claims, struct claim *claim,
                             const struct contest *contest, uint64_t now_us)
{
    if (claims_is_unverified(claim) || !contest->tells_priority) {
        return false;
    }
    claims->send(claims->data, claim, FRAME_CHALLENGE, true);
    if (claim->step > CLAIM_REPEAT_SOON) {
        schedule(claims, claim, CLAIM_REPEAT_SOON, now_us);
    }
    return true;
}

/* True: ignore the private FRAME, because this node has just begun to stand in, and the sender may
 * not have heard that yet. This applies to answers to pings, and to frames of the daemon that asked
 * this node to take over. If the sender keeps the address, a later contest settles that. */
static bool may_be_outdated(const struct claim *claim, const struct frame *frame)
{
    return claim->is_stand_in &&
           (claim->step == CLAIM_ANNOUNCE || claim->step == CLAIM_REPEAT_SOON) &&
           ((frame->is_unicast && frame->kind == FRAME_CLAIM) ||
            (mac_equal(&frame->sender, &claim->predecessor) &&
             frame->priority != PRIORITY_CONFIRMED));
}

bool claims_contest(struct claims *claims, struct claim *claim, const struct frame *frame,
                    const struct contest *contest, uint64_t now_us)
{
    bool loses_tie;

    if (frame->is_private) {
        return may_be_outdated(claim, frame) ||
               compare_priorities(claims, claim, frame, contest, now_us);
    }
    /* The sender doesn't hear this node, so it may hear no client either: keep the address. If the
     * real fault is that this node can't send, its announcements reach nobody and do no harm. */
    if (frame->kind == FRAME_CLAIM && contest->is_deaf && !claims_is_unverified(claim)) {
        claims->send(claims->data, claim, FRAME_CLAIM, true);
        schedule(claims, claim, CLAIM_ANNOUNCE, now_us);
        return true;
    }
    if (is_backed(claims, claim, now_us)) {
        defend(claims, claim, now_us);
        return true;
    }
    if (frame->kind == FRAME_CLAIM) {
        return ask_for_priority(claims, claim, contest, now_us);
    }
    /* Answer the challenge with an announcement. But if this node has just challenged too, only the
     * daemon with the lower MAC announces. Otherwise each would yield to the other. */
    loses_tie =
        now_us < claim->next_challenge_us && memcmp(&frame->sender, &contest->own, MAC_SIZE) < 0;
    if (!claims_is_unverified(claim) && !loses_tie) {
        defend(claims, claim, now_us);
    }
    return true;
}

/* True: STEP bypasses the rate limit. Challenges and the first announcement do, since clients wait
 * for them. So does the first repetition after many announcements, as some may have got lost. */
static bool is_rushed(const struct claims *claims, size_t step, uint64_t due_us)
{
    return step <= CLAIM_CHALLENGE ||
           (step == CLAIM_REPEAT_SOON && due_us < claims->flood_until_us);
}

static void count_rush(struct claims *claims, uint64_t now_us)
{
    if (now_us - claims->rush_start_us >= SECOND) {
        claims->rush_start_us = now_us;
        claims->n_rushed = 0;
    }
    if (++claims->n_rushed > FLOOD) {
        claims->flood_until_us = now_us + SECOND;
    }
}

/* True: a challenge replaces CLAIM's periodic announcement, because the node is unconfirmed or a
 * stand-in, and hears nobody. An announcement could draw the clients away from a working holder. */
static bool must_stay_quiet(const struct claims *claims, const struct claim *claim, uint64_t now_us)
{
    return claim->step == CLAIM_REST && !is_backed(claims, claim, now_us) &&
           claims->is_unanswered != NULL && claims->is_unanswered(claims->data, claim);
}

/* Sends the frame of CLAIM's step, and schedules the next. False: not sent; the step repeats. */
static bool take_step(struct claims *claims, struct claim *claim, uint64_t now_us)
{
    enum claim_step next = steps[claim->step].next;
    bool is_done = true;

    if (claim->step == CLAIM_REST) {
        claims->next_reminder_us = now_us + REMINDER_GAP_US;
    }
    if (claim->step == CLAIM_TRUST) {
        next = first_announcement(claim);
    } else if (claims_is_unverified(claim) || must_stay_quiet(claims, claim, now_us)) {
        is_done = challenge(claims, claim, now_us);
    } else {
        is_done = send_public(claims, claim, FRAME_CLAIM, now_us);
        claim->is_announced |= is_done;
        if (claim->step == CLAIM_REPEAT_SOON) {
            claim->predecessor = (struct mac){0};
        }
        if (claim->step == CLAIM_DEFEND) {
            claim->next_foreign_defence_us = now_us + FOREIGN_DEFENCE_GAP_US;
        } else if (is_done && claim->step == CLAIM_ANNOUNCE) {
            count_rush(claims, now_us);
        }
    }
    schedule(claims, claim, is_done ? next : claim->step, now_us);
    return is_done;
}

static uint64_t step_due_us(const struct claims *claims, size_t step)
{
    const struct claim *first = first_of(&claims->steps[step]);
    uint64_t due_us;

    if (first == NULL) {
        return CLOCK_NEVER_US;
    }
    if (is_rushed(claims, step, first->due_us)) {
        return first->due_us;
    }
    due_us = MAX(first->due_us, pace_due_us(&claims->pace, BURST));
    return step == CLAIM_REST ? MAX(due_us, claims->next_reminder_us) : due_us;
}

/* Schedules an announcement for each idle claim (CLAIM_REST); the others have one pending. An
 * unconfirmed claim waits a second, so that a challenge can first find a stronger claim. */
static void refresh(struct claims *claims, uint64_t now_us)
{
    claims->wants_refresh = false;
    claims->next_refresh_us =
        now_us + MAX(REFRESH_GAP_US, claims->n_claims * REFRESH_GAP_PER_CLAIM_US);
    QUEUE_FOR_EACH_POP(struct claim, claim, &claims->steps[CLAIM_REST], link) {
        schedule(claims, claim,
                 is_backed(claims, claim, now_us) ? CLAIM_REFRESH : CLAIM_REPEAT_LAST, now_us);
    }
    claims_compare(claims);
}

static void begin_round(struct claims *claims, uint64_t now_us)
{
    claims->wants_round = false;
    claims->next_round_us = now_us + MAX(ROUND_GAP_US, claims->n_claims * ROUND_GAP_PER_CLAIM_US);
    for (size_t step = 0; step < CLAIM_STEPS; step++) {
        QUEUE_FOR_EACH(struct claim, claim, &claims->steps[step], link) {
            if (!is_backed(claims, claim, now_us) && queue_empty(&claim->in_round)) {
                queue_push(&claims->round, &claim->in_round);
            }
        }
    }
}

static void continue_round(struct claims *claims)
{
    struct queue *link;

    for (unsigned n = 0; n < CLAIMS_BURST && (link = queue_pop(&claims->round)) != NULL; n++) {
        claims->send(claims->data, queue_object(link, struct claim, in_round), FRAME_CHALLENGE,
                     true);
    }
}

void claims_run(struct claims *claims, uint64_t now_us)
{
    unsigned n_taken = 0;

    if (claims->wants_refresh && now_us >= claims->next_refresh_us) {
        refresh(claims, now_us);
    }
    if (claims->wants_round && now_us >= claims->next_round_us) {
        begin_round(claims, now_us);
    }
    continue_round(claims);
    for (size_t step = 0; step < CLAIM_STEPS; step++) {
        while (n_taken < CLAIMS_BURST && step_due_us(claims, step) <= now_us) {
            n_taken++;
            if (!take_step(claims, first_of(&claims->steps[step]), now_us)) {
                break;
            }
        }
    }
}

uint64_t claims_due_us(const struct claims *claims)
{
    uint64_t due_us = claims->wants_refresh ? claims->next_refresh_us : CLOCK_NEVER_US;

    if (!queue_empty(&claims->round)) {
        return 0;
    }
    if (claims->wants_round && claims->next_round_us < due_us) {
        due_us = claims->next_round_us;
    }
    for (size_t step = 0; step < CLAIM_STEPS; step++) {
        due_us = MIN(due_us, step_due_us(claims, step));
    }
    return due_us;
}
