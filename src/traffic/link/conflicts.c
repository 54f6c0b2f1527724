#include "traffic/link/conflicts.h"

#include "base/clock.h"
#include "rules/failover.h"

#include <stdlib.h>

#define MS UINT64_C(1000)

#define ROUND_GAP_US      (1000 * MS) /* For all resting addresses together. */
#define MOVE_US           (3000 * MS)
#define RECHECKS_PER_TURN 32
#define QUESTIONS_PER_TURN                                                                         \
    32 /* Each asks the kernel for the MAC addresses of a record's backends. */

/* Missed probes after which a rival has left. One that has never answered needs time to speak. */
#define GONE_AFTER      3
#define MUTE_GONE_AFTER 6

#define DECOYS_AGAIN_AFTER 10 /* Answered probes: a frame may have been lost. */

static const uint64_t delays_us[GUARD_STEPS] = {[GUARD_PROBE_AGAIN] = FAILOVER_PROBE_GAP_MS * MS,
                                                [GUARD_DECIDE] = FAILOVER_PROBE_GAP_MS * MS,
                                                [GUARD_RECHECK] = 1000 * MS,
                                                [GUARD_REST] = 3000 * MS};

/* Change the last byte of an IPv4 address into that of a decoy: one near it and one far from it. A
 * proxy answers for both, and an owner hardly has both. */
static const uint8_t decoy_masks[] = {0x05, 0x55};
#define N_DECOYS   (sizeof decoy_masks)
#define ALL_DECOYS ((1U << N_DECOYS) - 1)

static struct guard *find(const struct conflicts *conflicts, const struct ip *address)
{
    return hash_table_object(hash_table_find(&conflicts->guards, address, sizeof *address),
                             struct guard, entry);
}

static struct guard *next(const struct conflicts *conflicts, const struct guard *guard)
{
    return hash_table_object(
        hash_table_next(&conflicts->guards, guard == NULL ? NULL : &guard->entry), struct guard,
        entry);
}

/* NULL: no guard is due for STEP. */
static struct guard *first_due(const struct conflicts *conflicts, size_t step, uint64_t now_us)
{
    const struct queue *queue = &conflicts->steps[step];
    struct guard *first = queue_empty(queue) ? NULL : queue_object(queue->next, struct guard, link);

    return first != NULL && first->due_us <= now_us ? first : NULL;
}

static void schedule(struct conflicts *conflicts, struct guard *guard, enum guard_step step,
                     uint64_t now_us)
{
    guard->step = step;
    guard->due_us = now_us + delays_us[step];
    queue_remove(&guard->link);
    queue_push(&conflicts->steps[step], &guard->link);
}

void conflicts_init(struct conflicts *conflicts)
{
    for (size_t step = 0; step < GUARD_STEPS; step++) {
        queue_init(&conflicts->steps[step]);
    }
}

void conflicts_close(struct conflicts *conflicts)
{
    struct guard *following;

    for (struct guard *guard = next(conflicts, NULL); guard != NULL; guard = following) {
        following = next(conflicts, guard);
        free(guard);
    }
    hash_table_close(&conflicts->guards);
}

static void locate(struct conflicts *conflicts, struct guard *guard,
                   const struct interfaces *interfaces, uint64_t now_us)
{
    if (!place_locate(&guard->place, interfaces)) {
        return;
    }
    if (guard->place.interface == NULL) {
        queue_remove(&guard->link);
    } else if (guard->has_rival) {
        schedule(conflicts, guard, GUARD_RECHECK, now_us);
    } else {
        schedule(conflicts, guard, guard->is_free ? GUARD_REST : GUARD_PROBE, now_us);
    }
}

bool conflicts_add(struct conflicts *conflicts, const struct interfaces *interfaces,
                   const struct ip *address, const char *parent, bool is_new, uint64_t now_us)
{
    struct guard *guard = find(conflicts, address);

    if (guard == NULL) {
        guard = calloc(1, sizeof *guard);
        if (guard == NULL) {
            return false;
        }
        guard->place.address = *address;
        guard->is_free = !is_new;
        guard->moved_until_us = is_new ? 0 : now_us + MOVE_US;
        queue_init(&guard->link);
        hash_table_add(&conflicts->guards, &guard->entry, &guard->place.address, sizeof *address);
    }
    place_set_parent(&guard->place, parent);
    locate(conflicts, guard, interfaces, now_us);
    return true;
}

void conflicts_remove(struct conflicts *conflicts, const struct ip *address)
{
    struct guard *guard = find(conflicts, address);

    if (guard != NULL) {
        queue_remove(&guard->link);
        hash_table_remove(&conflicts->guards, &guard->entry);
        free(guard);
    }
}

const struct guard *conflicts_find(const struct conflicts *conflicts, const struct ip *address)
{
    return find(conflicts, address);
}

void conflicts_locate(struct conflicts *conflicts, const struct interfaces *interfaces,
                      uint64_t now_us)
{
    for (struct guard *guard = next(conflicts, NULL); guard != NULL;
         guard = next(conflicts, guard)) {
        locate(conflicts, guard, interfaces, now_us);
    }
}

static bool send_frame(const struct conflicts *conflicts, const struct guard *guard,
                       struct frame frame, bool is_paced)
{
    return conflicts->outlet.send(conflicts->outlet.data, guard->place.interface, &frame, is_paced);
}

static bool probe(const struct conflicts *conflicts, const struct guard *guard, bool is_paced)
{
    return send_frame(conflicts, guard, place_make_frame(&guard->place, FRAME_PROBE), is_paced);
}

/* A router may be a proxy for other addresses and own this one. Then it answers the echo. */
static void test_for_proxy(const struct conflicts *conflicts, const struct guard *guard)
{
    place_send_echo(&guard->place, &guard->rival.mac, &conflicts->outlet);
    for (size_t i = 0; i < N_DECOYS; i++) {
        struct frame frame = place_make_frame(&guard->place, FRAME_PROBE);

        frame.address.bytes[3] ^= decoy_masks[i];
        frame.is_unicast = true;
        frame.receiver = guard->rival.mac;
        send_frame(conflicts, guard, frame, false);
    }
}

static bool is_backend(const struct conflicts *conflicts, const struct guard *guard,
                       const struct mac *mac)
{
    return conflicts->is_backend != NULL &&
           conflicts->is_backend(conflicts->outlet.data, &guard->place.address, mac);
}

static void note_squatter(struct conflicts *conflicts, struct guard *guard, const struct mac *mac,
                          bool is_answer, uint64_t now_us)
{
    uint64_t added = squatters_note(&conflicts->squatters, &guard->place, mac, is_answer, now_us) &
                     ~guard->squatters;

    guard->squatters |= added;
    if (added != 0 || !is_answer) {
        conflicts->on_changed(conflicts->outlet.data, guard);
    }
}

/* A daemon may answer for itself, and not as a backend. That shows only when it stays a rival. */
static bool is_from_squatter(struct conflicts *conflicts, struct guard *guard,
                             const struct frame *frame, bool is_daemon)
{
    uint64_t known = squatters_find(&conflicts->squatters, frame) & guard->squatters;

    if (known != 0 && (conflicts->n_questions++ >= QUESTIONS_PER_TURN ||
                       is_backend(conflicts, guard, &frame->sender))) {
        return true;
    }
    guard->squatters &= ~known; /* It has left the record. */
    return !is_daemon && !mac_equal(&frame->sender, &guard->proxy) &&
           !(guard->has_rival && mac_equal(&frame->sender, &guard->rival.mac)) &&
           conflicts->n_questions++ < QUESTIONS_PER_TURN &&
           is_backend(conflicts, guard, &frame->sender);
}

static void note_rival(struct conflicts *conflicts, struct guard *guard, const struct frame *frame,
                       bool is_daemon, uint64_t now_us)
{
    bool is_answer = frame->kind == FRAME_CLAIM && frame->is_unicast;
    struct rival *rival = &guard->rival;

    if (is_from_squatter(conflicts, guard, frame, is_daemon)) {
        note_squatter(conflicts, guard, &frame->sender, is_answer, now_us);
        return;
    }
    /* Daemons settle their announcements among themselves. One of release 0.2.0 may be unknown. */
    if (is_answer ? mac_equal(&frame->sender, &guard->proxy)
                  : frame->kind == FRAME_CLAIM && (is_daemon || now_us < guard->moved_until_us)) {
        return;
    }
    if (!guard->has_rival || (rival->n_missed > 0 && !mac_equal(&frame->sender, &rival->mac))) {
        *rival =
            (struct rival){.mac = frame->sender, .is_named = guard->has_rival && rival->is_named};
        guard->has_rival = true;
        if (guard->step == GUARD_REST) {
            schedule(conflicts, guard, GUARD_RECHECK, now_us);
        }
        if (rival->is_named) {
            conflicts->on_changed(conflicts->outlet.data, guard);
        }
    } else if (!mac_equal(&frame->sender, &rival->mac)) {
        return;
    }
    rival->is_daemon = is_daemon;
    rival->is_owner |= !is_answer || is_daemon || frame->address.family == 6;
    rival->was_heard = true;
    if (is_answer && !rival->has_answered) {
        rival->has_answered = true;
        if (rival->n_answered++ % DECOYS_AGAIN_AFTER == 0 && !rival->is_owner) {
            test_for_proxy(conflicts, guard);
        }
    }
}

static void note_decoys(const struct conflicts *conflicts, const struct frame *frame)
{
    for (size_t i = 0; i < N_DECOYS; i++) {
        struct ip address = frame->address;
        struct guard *guard;

        address.bytes[3] ^= decoy_masks[i];
        guard = find(conflicts, &address);
        if (guard != NULL && guard->has_rival && mac_equal(&frame->sender, &guard->rival.mac)) {
            guard->rival.decoys |= 1U << i;
        }
    }
}

static void set_free(struct conflicts *conflicts, struct guard *guard, uint64_t now_us)
{
    bool has_changed = !guard->is_free || (guard->has_rival && guard->rival.is_named);

    guard->is_free = true;
    guard->has_rival = false;
    schedule(conflicts, guard, GUARD_REST, now_us);
    if (has_changed) {
        conflicts->on_changed(conflicts->outlet.data, guard);
    }
}

/* Of two daemons with one address, the one that isn't confirmed yields. */
static bool is_settled_by_claims(const struct conflicts *conflicts, const struct guard *guard,
                                 const struct frame *frame, uint64_t now_us)
{
    if (frame->kind == FRAME_CHALLENGE) {
        return guard->has_rival && mac_equal(&frame->sender, &guard->rival.mac);
    }
    return frame->kind == FRAME_CLAIM && frame->is_private &&
           now_us >= conflicts->confirmed_until_us;
}

void conflicts_hear(struct conflicts *conflicts, const struct received_frame *received,
                    bool is_daemon, uint64_t now_us)
{
    const struct frame *frame = &received->frame;
    struct guard *guard = frame_has_asker(frame) ? find(conflicts, &frame->asker) : NULL;

    if (guard != NULL && place_is_on(&guard->place, received->interface)) {
        note_rival(conflicts, guard, frame, is_daemon, now_us);
    }
    if (frame->kind == FRAME_CLAIM && frame->is_unicast && frame->address.family == 4) {
        note_decoys(conflicts, frame);
    }
    guard = find(conflicts, &frame->address);
    if (guard == NULL || !place_has_frame(&guard->place, received)) {
        return;
    }
    if (frame->kind == FRAME_CLAIM && !frame->is_private && !frame->is_by_proxy) {
        note_rival(conflicts, guard, frame, is_daemon, now_us);
    } else if (frame->kind == FRAME_REQUEST && guard->squatters != 0) {
        conflicts->on_changed(conflicts->outlet.data, guard); /* Their answers aren't heard here. */
    } else if (frame->kind == FRAME_ECHO_REPLY) {
        guard->rival.is_owner = true;
    } else if (frame->kind == FRAME_PING && frame->is_private && !guard->is_free) {
        struct frame answer = frame_answer(frame, &guard->place.interface->mac);

        answer.kind = FRAME_BLOCKED;
        send_frame(conflicts, guard, answer, false);
    } else if (is_settled_by_claims(conflicts, guard, frame, now_us)) {
        set_free(conflicts, guard, now_us);
    }
}

/* On a link on which nobody answers, a probe can't show that an address is free. */
static bool waits_for_link(const struct conflicts *conflicts, const struct guard *guard)
{
    return !guard->is_free &&
           segments_are_silent(conflicts->segments, guard->place.interface->index);
}

/* Judges the rival by what it has done since the last probe. False: it is none any more. */
static bool keeps_rival(struct conflicts *conflicts, struct guard *guard, uint64_t now_us)
{
    struct rival *rival = &guard->rival;
    unsigned n_missed_max = rival->n_answered > 0 ? GONE_AFTER : MUTE_GONE_AFTER;

    if (rival->decoys == ALL_DECOYS && !rival->is_owner) {
        guard->proxy = rival->mac;
        return false;
    }
    /* A node that is cut off hears no rival either, and would keep the address after the repair. */
    if ((!guard->is_free && now_us >= conflicts->confirmed_until_us &&
         segments_is_isolated(conflicts->segments, guard->place.interface->index)) ||
        waits_for_link(conflicts, guard)) {
        rival->n_missed = 0;
    }
    rival->n_missed = rival->was_heard ? 0 : rival->n_missed + 1;
    if (rival->n_missed >= (rival->is_named ? n_missed_max : 1)) {
        return false;
    }
    if ((!rival->is_daemon || rival->n_answered > 1) && is_backend(conflicts, guard, &rival->mac)) {
        note_squatter(conflicts, guard, &rival->mac, rival->n_answered > 0, now_us);
        rival->is_squatter = true;
        return false;
    }
    if (!rival->is_named && (!rival->is_daemon || rival->n_answered > 1)) {
        rival->is_named = true;
        conflicts->on_changed(conflicts->outlet.data, guard);
    }
    rival->was_heard = rival->has_answered = false;
    if (!guard->is_free) {
        send_frame(conflicts, guard, place_make_private(&guard->place, FRAME_BLOCKED), false);
    }
    return true;
}

/* A squatter may have hidden a true rival, so a new address begins anew. */
static void end_rival(struct conflicts *conflicts, struct guard *guard, uint64_t now_us)
{
    if (guard->has_rival && guard->rival.is_squatter && !guard->is_free) {
        guard->has_rival = false;
        schedule(conflicts, guard, GUARD_PROBE, now_us);
        conflicts->on_changed(conflicts->outlet.data, guard);
    } else {
        set_free(conflicts, guard, now_us);
    }
}

/* False: the frame wasn't sent, and the step will be taken again. */
static bool take_step(struct conflicts *conflicts, struct guard *guard, uint64_t now_us)
{
    if (guard->step == GUARD_PROBE) {
        if (!probe(conflicts, guard, false)) {
            schedule(conflicts, guard, GUARD_PROBE, now_us); /* Other interfaces may work. */
            return false;
        }
        schedule(conflicts, guard, GUARD_PROBE_AGAIN, now_us);
    } else if (guard->step == GUARD_PROBE_AGAIN) {
        /* Thousands of second probes would take the whole pace, and make a link seem silent. */
        if (guard->place.address.family == 6 ||
            !segments_are_asking(conflicts->segments, guard->place.interface->index)) {
            probe(conflicts, guard, true);
        }
        schedule(conflicts, guard, GUARD_DECIDE, now_us);
    } else if (guard->has_rival && keeps_rival(conflicts, guard, now_us)) {
        /* The next judgement needs a probe, too. */
        guard->rival.was_heard = !probe(conflicts, guard, true);
        schedule(conflicts, guard, GUARD_RECHECK, now_us);
    } else if (!guard->has_rival && waits_for_link(conflicts, guard)) {
        schedule(conflicts, guard, GUARD_RECHECK, now_us);
    } else {
        end_rival(conflicts, guard, now_us);
    }
    return true;
}

void conflicts_run(struct conflicts *conflicts, unsigned burst, uint64_t now_us)
{
    for (size_t step = GUARD_PROBE; step <= GUARD_DECIDE; step++) {
        struct guard *guard;

        for (unsigned n = 0; n < burst && (guard = first_due(conflicts, step, now_us)) != NULL &&
                             take_step(conflicts, guard, now_us);
             n++) {
        }
    }
}

uint64_t conflicts_due_us(const struct conflicts *conflicts)
{
    uint64_t due_us = CLOCK_NEVER_US;

    for (size_t step = GUARD_PROBE; step <= GUARD_DECIDE; step++) {
        const struct guard *first = first_due(conflicts, step, due_us);

        due_us = first == NULL ? due_us : first->due_us;
    }
    return due_us;
}

/* Each judgement goes with the next probe, so a probe that the pace delays isn't missed. */
void conflicts_turn(struct conflicts *conflicts, uint64_t now_us)
{
    struct guard *guard;
    unsigned n = 0;

    conflicts->n_questions = 0;
    while ((guard = first_due(conflicts, GUARD_RECHECK, now_us)) != NULL) {
        if (!guard->has_rival) {
            /* It starts again as a new address, for which the pace would be too slow. */
            schedule(conflicts, guard,
                     waits_for_link(conflicts, guard) ? GUARD_RECHECK : GUARD_PROBE, now_us);
        } else if (n++ == RECHECKS_PER_TURN || !probe(conflicts, guard, true)) {
            break;
        } else if (keeps_rival(conflicts, guard, now_us)) {
            schedule(conflicts, guard, GUARD_RECHECK, now_us);
        } else {
            end_rival(conflicts, guard, now_us);
        }
    }
    guard = first_due(conflicts, GUARD_REST, now_us);
    if (guard != NULL && now_us >= conflicts->next_round_us && probe(conflicts, guard, true)) {
        conflicts->next_round_us = now_us + ROUND_GAP_US;
        schedule(conflicts, guard, GUARD_REST, now_us);
    }
}

static void hurry(struct conflicts *conflicts, struct guard *guard)
{
    if (guard->step == GUARD_REST && guard->place.interface != NULL) {
        guard->due_us = 0;
        queue_remove(&guard->link);
        queue_push(conflicts->steps[GUARD_REST].next, &guard->link); /* Before the first. */
    }
}

void conflicts_hurry(struct conflicts *conflicts, const struct ip *address)
{
    hurry(conflicts, find(conflicts, address));
}

/* A squatter may have given up only the address for which it was asked. */
void conflicts_watch_squatters(struct conflicts *conflicts, const struct interfaces *interfaces,
                               uint64_t now_us)
{
    uint64_t gone = squatters_turn(&conflicts->squatters, interfaces, &conflicts->outlet, now_us);

    for (struct guard *guard = gone == 0 ? NULL : next(conflicts, NULL); guard != NULL;
         guard = next(conflicts, guard)) {
        if ((guard->squatters & gone) != 0) {
            guard->squatters &= ~gone;
            hurry(conflicts, guard);
            conflicts->on_changed(conflicts->outlet.data, guard);
        }
    }
}
