#include "rules/assignment.h"

static uint64_t ms_since(uint64_t then_us, uint64_t now_us)
{
    return now_us > then_us ? (now_us - then_us) / 1000 : 0;
}

/* True: some member reports that MEMBER_ID is silent on the link, and none has heard it lately. A
 * reported silence isn't extended by the age of its lease, because the reporter may be the one that
 * is cut off. OF_KERNEL: the same for its kernel instead of its lbtrafficd. */
static bool is_silent(const struct lease_table *table, int64_t member_id, bool of_kernel,
                      uint64_t now_us)
{
    bool is_reported = false;

    for (size_t i = 0; i < table->n_slots; i++) {
        const struct lease_slot *slot = &table->slots[i];
        uint64_t age_ms = ms_since(slot->renewed_us, now_us);

        if (slot->lease == NULL || age_ms >= LEASE_FRESH_MS) {
            continue;
        }
        for (size_t j = 0; j < slot->lease->body.n_heard; j++) {
            const struct lease_silence *heard = &slot->lease->body.heard[j];
            int64_t silent_ms = of_kernel ? heard->kernel_silent_ms : heard->silent_ms;

            if (heard->member_id != member_id || silent_ms < 0) {
                continue;
            }
            if ((uint64_t)silent_ms + age_ms < LEASE_FRESH_MS) {
                return false;
            }
            is_reported |= silent_ms >= LEASE_FRESH_MS;
        }
    }
    return is_reported;
}

/* True: some member has lately heard MEMBER_ID say that its clients fail. */
static bool is_failing(const struct lease_table *table, int64_t member_id, uint64_t now_us)
{
    for (size_t i = 0; i < table->n_slots; i++) {
        const struct lease_slot *slot = &table->slots[i];

        if (slot->lease == NULL || ms_since(slot->renewed_us, now_us) >= LEASE_FRESH_MS) {
            continue;
        }
        for (size_t j = 0; j < slot->lease->body.n_heard; j++) {
            const struct lease_silence *heard = &slot->lease->body.heard[j];

            if (heard->member_id == member_id && heard->silent_ms < LEASE_FRESH_MS &&
                heard->failing > 0) {
                return true;
            }
        }
    }
    return false;
}

enum standing assignment_judge(const struct lease_table *table, const struct lease_slot *slot,
                               uint64_t now_us)
{
    uint64_t age_ms = ms_since(table->started_us, now_us);
    bool may_be_silent = true;

    if (slot->lease != NULL) {
        const struct lease_body *body = &slot->lease->body;

        if (body->phase == LEASE_LEAVING) {
            return STANDING_LEAVING;
        }
        if (body->failure[0] != '\0') {
            return STANDING_LOST;
        }
        age_ms = ms_since(slot->renewed_us, now_us);
        if (age_ms < LEASE_FRESH_MS) {
            return body->phase == LEASE_SERVING ? STANDING_SERVING : STANDING_KEEPING;
        }
        may_be_silent = body->phase != LEASE_STOPPING || age_ms >= LEASE_STOPPING_MS ||
                        is_silent(table, slot->member_id, true, now_us);
    }
    return age_ms >= LEASE_EXPIRY_MS ||
                   (age_ms >= LEASE_FAILING_MS && is_failing(table, slot->member_id, now_us)) ||
                   (may_be_silent && is_silent(table, slot->member_id, false, now_us))
               ? STANDING_LOST
               : STANDING_KEEPING;
}

static bool takes_address(const struct lease *lease, const struct ip *address)
{
    for (size_t i = 0; i < lease->body.n_refused; i++) {
        if (ip_compare(&lease->refused[i], address) == 0) {
            return false;
        }
    }
    for (size_t i = 0; i < lease->body.n_routes; i++) {
        if (ip_subnet_contains(&lease->routes[i], address)) {
            return true;
        }
    }
    return false;
}

static bool misreads(const struct assignment_member *member,
                     const struct assignment_subject *subject)
{
    return member->is_outdated && subject->has_additions;
}

static bool can_serve(const struct assignment_member *member,
                      const struct assignment_subject *subject)
{
    bool can = member->standing == STANDING_SERVING && !misreads(member, subject);

    for (size_t i = 0; can && i < subject->n_addresses; i++) {
        can = takes_address(member->lease, &subject->addresses[i]);
    }
    return can;
}

static bool says_unfit(const struct lease *lease, const struct assignment_subject *subject)
{
    for (size_t i = 0; i < subject->n_addresses; i++) {
        if (lease_is_unfit(lease, &subject->addresses[i])) {
            return true;
        }
    }
    return false;
}

/* MEMBER can serve SUBJECT. True: it knows no reason why its clients would fail. */
static bool is_fit(const struct assignment_member *member, const struct assignment_subject *subject)
{
    return !member->lease->body.omits_unfit && !says_unfit(member->lease, subject);
}

/* Prefers a member that is fit. NULL: no member can take SUBJECT. */
static struct assignment_member *find_taker(struct assignment_member *members, size_t n_members,
                                            const struct assignment_subject *subject)
{
    struct assignment_member *best = NULL;
    bool best_is_fit = false;

    for (size_t i = 0; i < n_members; i++) {
        struct assignment_member *member = &members[i];
        bool fits;

        if ((best_is_fit && member->n_held >= best->n_held) || member->is_evacuated ||
            !can_serve(member, subject)) {
            continue;
        }
        fits = is_fit(member, subject);
        if (best == NULL || fits || (!best_is_fit && member->n_held < best->n_held)) {
            best = member;
            best_is_fit = fits;
        }
    }
    return best;
}

struct assignment assignment_decide(struct assignment_member *members, size_t n_members,
                                    const struct assignment_subject *subject,
                                    struct assignment current, bool rebalances)
{
    const int64_t n_addresses = (int64_t)subject->n_addresses;
    struct assignment_member *holder = NULL;
    struct assignment_member *taker;
    bool must_move;
    bool should_move = false; /* But only to a member that is fit. */

    for (size_t i = 0; i < n_members; i++) {
        if (members[i].id == current.member_id) {
            holder = &members[i];
        }
    }
    /* Only a lease shows that a stranded holder is back. */
    if (holder == NULL || holder->standing != STANDING_KEEPING || misreads(holder, subject)) {
        current.is_stranded = holder == NULL || !can_serve(holder, subject);
    }
    must_move = holder == NULL || current.is_stranded;
    if (!must_move) {
        bool is_unfit = holder->standing == STANDING_SERVING && says_unfit(holder->lease, subject);

        /* An evacuation doesn't take an address to a member where its clients would begin to fail. */
        must_move = is_unfit && holder->is_evacuated;
        should_move = is_unfit || holder->is_evacuated;
    }
    if (!must_move && !should_move && !rebalances) {
        return current;
    }
    taker = find_taker(members, n_members, subject);
    if (taker != NULL &&
        (must_move || (is_fit(taker, subject) &&
                       (should_move || taker->n_held + n_addresses < holder->n_held)))) {
        taker->n_held += n_addresses;
        current = (struct assignment){.member_id = taker->id};
    } else if (holder == NULL || holder->standing == STANDING_LEAVING ||
               misreads(holder, subject)) {
        /* A stranded holder would go on serving. */
        current = (struct assignment){0};
    }
    if (holder != NULL && holder->id != current.member_id) {
        holder->n_held -= n_addresses;
    }
    return current;
}
