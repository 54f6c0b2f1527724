#include "traffic/output/notifier.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/output/program.h"

#include <stdlib.h>

#define SECOND_US UINT64_C(1000000)

/* The event `held` lists all addresses, so it waits up to this long for the node to verify that it
 * still has them. With thousands of addresses that takes seconds. A repeated `held` waits less,
 * because the program may take a missing one for the daemon's death. */
#define FIRST_VERIFICATION_US (5 * SECOND_US)
#define LATER_VERIFICATION_US SECOND_US

/* At a stop, the pending calls share this time limit. The call for `stopping` then gets its own. */
#define STOP_US SECOND_US

#define WARNING_GAP_US (10 * SECOND_US)

_Static_assert(2 * STOP_US < FAILOVER_STOPPING_MS * UINT64_C(1000) / 2,
               "A program that hangs leaves time for a restart that moves no address");

static const char held_event[] = "held";
static const char faulty_event[] = "faulty";

/* One address. It is queued while what the node HAS differs from what the program IS_TOLD. */
struct notice {
    struct hash_entry entry;
    struct ip address;
    struct queue link;
    bool has;
    bool is_told;
};

struct fault {
    struct hash_entry entry;
    struct ip address;
};

void notifier_init(struct notifier *notifier, struct notifier_options options)
{
    *notifier = (struct notifier){.options = options};
    queue_init(&notifier->gained);
    queue_init(&notifier->lost);
}

/* Queues NOTICE if the program must be told. Frees it once the program knows its VIP is gone. */
static void file(struct notifier *notifier, struct notice *notice)
{
    queue_remove(&notice->link);
    if (notice->has != notice->is_told) {
        queue_push(notice->has ? &notifier->gained : &notifier->lost, &notice->link);
    } else if (!notice->has) {
        hash_table_remove(&notifier->addresses, &notice->entry);
        free(notice);
    }
}

void notifier_note(struct notifier *notifier, const struct ip *address, bool has)
{
    struct notice *notice = hash_table_object(
        hash_table_find(&notifier->addresses, address, sizeof *address), struct notice, entry);

    if (notice == NULL && has && notifier->options.path != NULL) {
        notice = xcalloc(1, sizeof *notice);
        notice->address = *address;
        queue_init(&notice->link);
        hash_table_add(&notifier->addresses, &notice->entry, &notice->address, sizeof *address);
    }
    if (notice != NULL && notice->has != has) {
        notice->has = has;
        file(notifier, notice);
    }
}

void notifier_note_fault(struct notifier *notifier, const struct ip *address, bool is_faulty)
{
    struct fault *fault = hash_table_object(
        hash_table_find(&notifier->faulty, address, sizeof *address), struct fault, entry);

    if (notifier->options.path == NULL || is_faulty == (fault != NULL)) {
        return;
    }
    if (is_faulty) {
        fault = xcalloc(1, sizeof *fault);
        fault->address = *address;
        hash_table_add(&notifier->faulty, &fault->entry, &fault->address, sizeof *address);
    } else {
        hash_table_remove(&notifier->faulty, &fault->entry);
        free(fault);
    }
    notifier->is_faulty_due = true;
}

/* A call of another node that has begun by NOW_US has ended at the result. */
static uint64_t after_other_calls(const struct notifier *notifier, uint64_t now_us)
{
    return now_us + (uint64_t)notifier->options.limit_ms * 1000 + SECOND_US;
}

void notifier_note_doubt(struct notifier *notifier, uint64_t now_us)
{
    if (notifier->addresses.n_entries > 0) {
        notifier->is_in_doubt = true;
        notifier->extra_held_us = after_other_calls(notifier, now_us);
    }
}

static void report_result(struct notifier *notifier, const struct error *result)
{
    uint64_t now_us = clock_monotonic_us();
    bool warns = now_us >= notifier->next_warning_us;
    /* Most programs ignore `faulty`. That success must not hide the failure of the call before it. */
    bool counts = notifier->event != faulty_event;

    if (counts && notifier->options.on_result != NULL) {
        notifier->options.on_result(notifier->options.data, result->code != ERROR_NONE);
    }
    if (result->code == ERROR_NONE) {
        return;
    }
    notifier->has_failed |= counts;
    if (warns) {
        notifier->next_warning_us = now_us + WARNING_GAP_US;
    }
    log_event(warns ? LOG_LEVEL_WARNING : LOG_LEVEL_DEBUG, "notify", "The program has failed",
              LOG_TEXT("program", notifier->options.path), LOG_TEXT("event", notifier->event),
              LOG_TEXT("error", result->message));
}

static void call(struct notifier *notifier, const char *event, struct buffer *addresses)
{
    struct error error;

    notifier->event = event;
    log_event(LOG_LEVEL_DEBUG, "notify", "Calling the program", LOG_TEXT("event", event),
              LOG_INTEGER("addresses", addresses->size / sizeof(struct ip)));
    if (program_start(notifier->options.path, event, addresses, notifier->options.limit_ms,
                      &notifier->running, &error) != ERROR_NONE) {
        report_result(notifier, &error);
    }
}

static void tell_changes(struct notifier *notifier, const char *event, struct queue *changes)
{
    struct buffer addresses = {0};

    QUEUE_FOR_EACH_POP(struct notice, notice, changes, link) {
        buffer_append(&addresses, &notice->address, sizeof notice->address);
        notice->is_told = notice->has;
        file(notifier, notice);
    }
    call(notifier, event, &addresses);
}

/* Calls the program with EVENT and all of this node's addresses that the program knows of. An
 * address that still awaits its own event is left out, except in the first call. */
static void tell_all(struct notifier *notifier, const char *event)
{
    struct buffer addresses = {0};

    HASH_TABLE_FOR_EACH(struct notice, i, &notifier->addresses, entry) {
        if (!notifier->has_begun) {
            i->is_told = true;
            queue_remove(&i->link);
        }
        if (i->is_told) {
            buffer_append(&addresses, &i->address, sizeof i->address);
        }
    }
    notifier->has_begun = true;
    call(notifier, event, &addresses);
}

static void tell_faults(struct notifier *notifier)
{
    struct buffer addresses = {0};

    HASH_TABLE_FOR_EACH(struct fault, i, &notifier->faulty, entry) {
        buffer_append(&addresses, &i->address, sizeof i->address);
    }
    notifier->is_faulty_due = false;
    call(notifier, faulty_event, &addresses);
}

static bool is_held_due(struct notifier *notifier, bool is_unverified, uint64_t now_us)
{
    if (notifier->extra_held_us != 0 && now_us >= notifier->extra_held_us) {
        notifier->extra_held_us = 0;
        notifier->is_in_doubt = true;
    }
    if (now_us < notifier->held_due_us && !notifier->is_in_doubt) {
        return false;
    }
    if (notifier->wait_end_us == 0) {
        notifier->wait_end_us =
            now_us + (notifier->has_begun ? LATER_VERIFICATION_US : FIRST_VERIFICATION_US);
    }
    return !is_unverified || now_us >= notifier->wait_end_us;
}

/* Schedules the next event `held`, when such a call starts and again when it ends. Otherwise, with
 * a slow program, the next `held` would always be due, and crowd out the other events. */
static void plan_held(struct notifier *notifier, uint64_t now_us)
{
    unsigned repeat_s = notifier->options.repeat_s;

    notifier->held_due_us = repeat_s == 0 ? CLOCK_NEVER_US : now_us + repeat_s * SECOND_US;
    notifier->wait_end_us = 0;
}

void notifier_advance(struct notifier *notifier, bool is_unverified, uint64_t now_us)
{
    struct error result;

    if (notifier->running != NULL && program_reap(notifier->running, &result)) {
        notifier->running = NULL;
        report_result(notifier, &result);
        if (notifier->event == held_event) {
            plan_held(notifier, now_us);
        }
    }
    if (notifier->has_failed && notifier->is_routing) {
        notifier->extra_held_us = now_us + NOTIFIER_RETRY_MS * UINT64_C(1000);
    }
    notifier->has_failed = false;
    if (notifier->options.path == NULL || notifier->running != NULL ||
        now_us < notifier->next_call_us) {
        return;
    }
    /* Lost addresses come first, as their new holder is about to start the same services. */
    if (!queue_empty(&notifier->lost)) {
        tell_changes(notifier, "lost", &notifier->lost);
    } else if (is_held_due(notifier, is_unverified, now_us)) {
        notifier->is_in_doubt = false;
        notifier->is_faulty_due =
            notifier->faulty.n_entries > 0 || (notifier->has_begun && notifier->is_faulty_due);
        tell_all(notifier, held_event);
        plan_held(notifier, now_us);
    } else if (notifier->has_begun && !queue_empty(&notifier->gained)) {
        if (notifier->is_routing) {
            notifier->extra_held_us = after_other_calls(notifier, now_us);
        }
        tell_changes(notifier, "gained", &notifier->gained);
    } else if (notifier->has_begun && notifier->is_faulty_due) {
        tell_faults(notifier);
    } else {
        return;
    }
    notifier->next_call_us = now_us + NOTIFIER_GAP_MS * UINT64_C(1000);
}

/* Waits for the running program, and kills it at DEADLINE_US. False: the process is stuck. */
static bool finish_call(struct notifier *notifier, uint64_t deadline_us)
{
    struct error result = ERROR_INIT;
    bool has_ended =
        notifier->running == NULL || program_finish(notifier->running, deadline_us, &result);

    notifier->running = NULL;
    if (!has_ended) {
        (void)error_set(&result, ERROR_IO, "It took too long, and doesn't end");
    }
    notifier->next_warning_us = 0;
    report_result(notifier, &result);
    return has_ended;
}

static void tell_stop(struct notifier *notifier)
{
    uint64_t deadline_us = clock_monotonic_us() + STOP_US;
    bool may_call = finish_call(notifier, deadline_us);

    /* If no time is left for the event `lost`, the event `stopping` includes those addresses. */
    if (may_call && !queue_empty(&notifier->lost) && clock_monotonic_us() < deadline_us) {
        tell_changes(notifier, "lost", &notifier->lost);
        may_call = finish_call(notifier, deadline_us);
    }
    if (may_call) {
        tell_all(notifier, "stopping");
        finish_call(notifier, clock_monotonic_us() + STOP_US);
    }
}

void notifier_close(struct notifier *notifier)
{
    notifier->options.on_result = NULL;
    if (notifier->options.path != NULL) {
        tell_stop(notifier);
    }
    HASH_TABLE_FOR_EACH_SAFE(struct notice, i, &notifier->addresses, entry) {
        free(i);
    }
    hash_table_close(&notifier->addresses);
    HASH_TABLE_FOR_EACH_SAFE(struct fault, i, &notifier->faulty, entry) {
        free(i);
    }
    hash_table_close(&notifier->faulty);
}
