/* check_watch.c - rule "watch".
 *
 * Each watcher's events are replayed as doc/reference/watch.md tells a client to. That gives its
 * records at every revision that it passed. The first watcher at a revision writes them into the
 * timeline. All later watchers, acknowledged writes and reads must agree with it. */
#include "test/torture/checker.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

struct replay {
    struct checker *checker;
    unsigned watcher;
    int64_t revision; /* Of values; 0: the watcher has no records yet. */
    uint64_t values[HISTORY_KEYS_MAX];
    bool forgets; /* The lines that wait for a progress line begin with all records. */
};

static void wrong_event(struct checker *c, enum check_rule rule, const struct watch_event *event,
                        const char *reason)
{
    char text[DESCRIPTION_SIZE];

    history_describe_event(event, text, sizeof text);
    checker_violation(c, rule, "%s: %s", text, reason);
}

/* -- Where a change comes from ------------------------------------------------ */

static bool was_deleted(const struct checker *c, const struct watch_event *event)
{
    const struct operation *last = checker_last_write(c, event->key, event->revision);

    if (last != NULL && last->revision == event->revision) {
        return last->kind == HISTORY_DELETE;
    }
    for (size_t i = 0; i < c->unknown_deletes.n_operations; i++) {
        const struct operation *o = c->unknown_deletes.operations[i];

        if (o->key == event->key && o->invoked_us <= event->time_us &&
            (last == NULL || o->returned_us + CHECK_UNKNOWN_US >= last->invoked_us)) {
            return true;
        }
    }
    return false;
}

static void check_origin(struct checker *c, const struct watch_event *event)
{
    const struct operation *writer;
    enum check_rule rule;
    int64_t *seen_at;

    if (event->type == EVENT_DELETE) {
        if (!was_deleted(c, event)) {
            wrong_event(c, CHECK_WATCH, event, "nobody deleted it under that revision");
        }
        return;
    }
    writer = checker_writer_of(c, event->value);
    if (writer == NULL || writer->key != event->key) {
        wrong_event(c, CHECK_WATCH, event, "nobody wrote that to this record");
        return;
    }
    rule = writer->transaction != 0 ? CHECK_TRANSACTION : CHECK_WATCH;
    seen_at = &c->timeline.revisions[writer - c->history->operations];
    if (writer->outcome == HISTORY_REFUSED || writer->outcome == HISTORY_FAILED) {
        wrong_event(c, rule, event, "its writer was told that it is not applied");
    } else if (writer->outcome == HISTORY_OK && writer->revision != event->revision) {
        wrong_event(c, rule, event, "its writer was told another revision");
    } else if (*seen_at != 0 && *seen_at != event->revision) {
        wrong_event(c, rule, event, "it also came under another revision");
    } else {
        *seen_at = event->revision;
    }
}

/* -- One watcher -------------------------------------------------------------- */

/* The watcher's values are those of all revisions from its own up to LAST. */
static void pass_revisions(struct replay *replay, int64_t last)
{
    struct checker *c = replay->checker;
    struct timeline *timeline = &c->timeline;

    for (int64_t r = MAX(replay->revision, timeline->first); r <= MIN(last, timeline->last); r++) {
        const uint64_t *others = timeline_get(timeline, r);

        if (others == NULL) {
            timeline_set(timeline, r, replay->values);
            continue;
        }
        for (unsigned key = 0; key < c->n_keys; key++) {
            if (others[key] != replay->values[key]) {
                checker_violation(c, CHECK_WATCH,
                                  "watcher %u has %" PRIu64 " for key %u at revision %" PRId64
                                  ", but an earlier stream had %" PRIu64,
                                  replay->watcher, replay->values[key], key, r, others[key]);
            }
        }
    }
}

/* Applies the lines from LINE up to PROGRESS, and skips those of other watchers. */
static void apply_burst(struct replay *replay, const struct watch_event *line,
                        const struct watch_event *progress)
{
    struct checker *c = replay->checker;
    bool in_moment = false;
    uint64_t unchanged =
        0; /* A bit for each key that can still change under the watcher's revision. */

    for (; line <= progress; line++) {
        if (line->watcher != replay->watcher) {
            continue;
        }
        if (replay->forgets) {
            memset(replay->values, 0, sizeof replay->values);
            replay->forgets = false;
            replay->revision = line->revision;
            in_moment = true;
            unchanged = UINT64_MAX;
        }
        if (line == progress) {
            break;
        }
        if (line->revision > replay->revision) {
            pass_revisions(replay, line->revision - 1);
            replay->revision = line->revision;
            in_moment = false;
            unchanged = UINT64_MAX;
        }
        if (line->revision < replay->revision || (unchanged >> line->key & 1) == 0) {
            wrong_event(c, CHECK_WATCH, line,
                        "it comes twice, out of order, or after its progress line");
            continue;
        }
        if ((line->type == EVENT_CREATE) != (replay->values[line->key] == HISTORY_ABSENT)) {
            wrong_event(c, CHECK_WATCH, line, "the type doesn't fit the watcher's records");
        }
        /* The lowest revision that a client was told may be a change of the window's preparation. */
        if (!in_moment && line->revision > c->timeline.first + 1) {
            check_origin(c, line);
        }
        c->report->counts[COUNT_CHANGES] += !in_moment;
        unchanged &= ~(UINT64_C(1) << line->key);
        replay->values[line->key] = line->type == EVENT_DELETE ? HISTORY_ABSENT : line->value;
    }
    if (progress->revision < replay->revision) {
        wrong_event(c, CHECK_WATCH, progress, "the watcher already had a later revision");
        return;
    }
    pass_revisions(replay, progress->revision);
    replay->revision = progress->revision;
}

/* Torture completes no write by SQL, and after a recovery its watchers begin anew. So only one reason
 * is left. */
static void check_start_again(const struct replay *replay, const struct watch_event *event)
{
    struct checker *c = replay->checker;
    size_t n_behind = 0;

    if (replay->revision > 0 && replay->revision < c->timeline.first) {
        return; /* A member showed a moment before this window, whose writes are forgotten. */
    }
    for (size_t i = 0; i < c->history->n_operations; i++) {
        const struct operation *o = &c->history->operations[i];

        n_behind += history_is_write(o->kind) && o->invoked_us <= event->time_us &&
                    (o->outcome == HISTORY_UNKNOWN || o->revision > replay->revision);
    }
    if (n_behind < CHECK_LOG_CHANGES) {
        wrong_event(c, CHECK_WATCH, event, "the log must still have the changes that it lacks");
    }
}

/* END is the revision that the watcher must reach. */
static void check_watcher(struct checker *c, unsigned watcher, int64_t end)
{
    struct replay replay = {.checker = c, .watcher = watcher};
    const struct watch_event *burst = NULL; /* After the last event that isn't a change. */
    size_t *counts = c->report->counts;

    for (size_t i = 0; i < c->history->n_events; i++) {
        const struct watch_event *event = &c->history->events[i];

        if (event->watcher != watcher) {
            continue;
        }
        burst = burst == NULL ? event : burst;
        switch (event->type) {
        case EVENT_BEGIN:
            replay.forgets = event->revision == 0;
            counts[COUNT_RESUMED] += !replay.forgets;
            break;
        case EVENT_GONE:
        case EVENT_RESET:
            check_start_again(&replay, event);
            replay.forgets = true;
            counts[event->type == EVENT_GONE ? COUNT_GONE : COUNT_RESETS]++;
            break;
        case EVENT_PROGRESS:
            apply_burst(&replay, burst, event);
            break;
        default:
            continue;
        }
        burst = event + 1;
    }
    if (burst != NULL && replay.revision < end) {
        checker_violation(c, CHECK_WATCH,
                          "watcher %u ends at revision %" PRId64 ", the store at %" PRId64, watcher,
                          replay.revision, end);
    }
}

/* -- The clients against the timeline ----------------------------------------- */

static void compare_operation(struct checker *c, const struct operation *o)
{
    const uint64_t *values = timeline_get(&c->timeline, o->revision);
    bool is_write = history_is_write(o->kind);
    char text[DESCRIPTION_SIZE];

    c->report->counts[COUNT_WRITES] += is_write;
    if (values == NULL || o->revision == 0) {
        return;
    }
    c->report->counts[is_write ? COUNT_WATCHED_WRITES : COUNT_WATCHED_READS]++;
    if (is_write ? !timeline_agrees(&c->timeline, o, o->revision) : values[o->key] != o->value) {
        history_describe(o, text, sizeof text);
        checker_violation(c, CHECK_WATCH, "%s: watchers have %" PRIu64 " at that revision%s", text,
                          values[o->key], is_write ? ", and didn't get this change" : "");
    }
}

void check_watchers(struct checker *c)
{
    int64_t end = 0;

    for (size_t i = 0; i < c->history->n_operations; i++) {
        if (c->history->operations[i].kind == HISTORY_FINAL) {
            end = MAX(end, c->history->operations[i].revision);
        }
    }
    for (unsigned watcher = 0; watcher < HISTORY_WATCHERS_MAX; watcher++) {
        check_watcher(c, watcher, end);
    }
    for (size_t i = 0; i < c->history->n_operations; i++) {
        if (c->history->operations[i].outcome == HISTORY_OK) {
            compare_operation(c, &c->history->operations[i]);
        }
    }
}
