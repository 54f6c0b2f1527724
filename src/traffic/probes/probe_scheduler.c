#include "traffic/probes/probe_scheduler.h"

#include "base/log.h"
#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#define BURST          64 /* The most probes that start at once; a pause follows. */
#define BURST_PAUSE_MS 4

/* A UDP probe from a listen address counts as so many probes towards BURST. Many of them may go to
 * one host, which sends at most 1,000 ICMP errors a second to all sources together. */
#define SOURCE_DATAGRAM_WEIGHT 16

/* For this time after the first probe from a listen address, targets may still send their answers
 * to the previous holder. So a probe that fails while its control passes is repeated. */
#define LEARNING_MS 3500
#define REPEAT_MS   100

#define CONNECTIONS_MAX 4096 /* The most probe connections, unless half of RLIMIT_NOFILE is less. */
#define QUICK_MS        500  /* A connection that takes longer belongs in the slow queue. */
#define VOID_RETRY_MS   1000
#define WARNING_GAP_MS  60000

/* An extra probe, in QUEUE_SLOW, that runs while the target's regular probe awaits an answer. */
struct side_probe {
    struct probe_subject subject; /* First, so that on_side_done() can cast its pointer. */
    struct probe *probe;
    uint64_t started_ms;
};

struct probe_group_members {
    struct hash_entry entry;
    struct probe_key key; /* The members' key, without their listen address. */
    struct probe_group probe_group;
    struct queue probes;
};

static void on_work(uv_timer_t *timer);

static void want_work(struct probe_scheduler *scheduler)
{
    if (!uv_is_active((uv_handle_t *)&scheduler->timer)) {
        uv_timer_start(&scheduler->timer, on_work, 0, 0);
    }
}

static struct probe_queues *queues_of(const struct probe *probe)
{
    return &probe->scheduler->tools.queues;
}

static uint64_t tenant_of(const struct probe *probe)
{
    return probe->subject.key.settings->tenant;
}

static void wake_after(struct probe *probe, uint64_t delay_ms, void (*ring)(struct alarm *alarm))
{
    struct probe_scheduler *scheduler = probe->scheduler;

    alarm_set(&scheduler->alarms, &probe->alarm, uv_now(scheduler->loop) + delay_ms, ring);
}

static void on_turn(struct alarm *alarm)
{
    struct probe *probe = queue_object(alarm, struct probe, alarm);

    probe_queues_push(queues_of(probe), tenant_of(probe), probe->queue, &probe->queue_link,
                      uv_now(probe->scheduler->loop));
    want_work(probe->scheduler);
}

static void wait_for_turn(struct probe *probe, uint64_t turn_ms)
{
    uint64_t now_ms = uv_now(probe->scheduler->loop);

    wake_after(probe, turn_ms > now_ms ? turn_ms - now_ms : 1, on_turn);
}

static uint32_t own_interval_ms(const struct probe *probe)
{
    return probe_queues_interval_ms(queues_of(probe), probe->subject.key.settings);
}

static uint32_t interval_in_probe_group_ms(const struct probe *probe)
{
    return probe->subject.key.is_direct
               ? probe_group_interval_ms(&probe->in_probe_group->members->probe_group,
                                         &probe->state.count, own_interval_ms(probe))
               : own_interval_ms(probe);
}

static enum probe_responsiveness get_responsiveness(const struct probe *probe)
{
    return probe_state_get_responsiveness(&probe->state, probe->subject.key.settings);
}

static void tell_subscribers(struct probe *probe)
{
    queue_remove(&probe->news_link);
    QUEUE_FOR_EACH(struct probe_subscriber, each, &probe->subscribers, link) {
        probe_state_tell(&probe->state, probe->subject.key.settings, each);
    }
    probe->state.has_new_reason = false;
}

void probe_tell_soon(struct probe *probe)
{
    queue_remove(&probe->news_link);
    queue_push(&probe->scheduler->news, &probe->news_link);
    want_work(probe->scheduler);
}

static void count_void(struct probe *probe, const struct probe_result *result)
{
    struct probe_scheduler *scheduler = probe->scheduler;
    char reason[PROBE_REASON_SIZE];

    wake_after(probe, VOID_RETRY_MS, on_turn);
    if (probe->state.n_voids == PROBE_VOIDS_MAX || ++probe->state.n_voids == PROBE_VOIDS_MAX) {
        probe_tell_soon(probe);
    }
    if (uv_now(scheduler->loop) >= scheduler->next_warning_ms) {
        scheduler->next_warning_ms = uv_now(scheduler->loop) + WARNING_GAP_MS;
        probe_result_format(result, reason, sizeof reason);
        log_event(LOG_LEVEL_WARNING, "prober", "Could not probe a target; its status stays",
                  LOG_TEXT("error", reason));
    }
}

static bool has_source(const struct probe *probe)
{
    return probe->subject.key.listen.family != 0 && !probe->subject.key.is_direct;
}

static bool is_learning(const struct probe *probe)
{
    return has_source(probe) && probe_subject_source_age_ms(&probe->subject) < LEARNING_MS;
}

/* True: the answer to the failed probe may have gone to the previous holder. A refusal has come
 * here, and repetitions with their controls would get the node banned by a limit of rates. Only a
 * first result is repeated once, as the target may have started between probe and control. */
static bool may_be_misdirected(const struct probe *probe, const struct probe_result *result)
{
    return is_learning(probe) &&
           (result->errno_value != ECONNREFUSED ||
            (probe->state.count.status == CHECK_UNKNOWN && !probe->is_repeated));
}

/* True: the target was down, so it may have recovered between the failed probe and its passed
 * control. The caller then repeats the probe once before it blames the listen address. */
static bool may_have_recovered(const struct probe *probe)
{
    return probe->state.count.status == CHECK_OFFLINE && probe->state.outcome == PROBE_DOWN &&
           !probe->is_repeated;
}

static bool is_idle(const struct probe *probe)
{
    return probe->subject.attempt == NULL && queue_empty(&probe->queue_link);
}

/* Applies EFFECT to the rest of PROBE's group (probe_group.h), after RESULT changed its status. */
static void tell_probe_group(const struct probe *probe, const struct probe_result *result,
                             enum probe_group_effect effect)
{
    struct probe_group_members *members = probe->in_probe_group->members;
    uint32_t interval_ms = own_interval_ms(probe);

    QUEUE_FOR_EACH(struct probe, other, &members->probes, in_probe_group[0].link) {
        if (other->state.count.status !=
            (effect == PROBE_GROUP_FAILS ? CHECK_ONLINE : CHECK_OFFLINE)) {
            continue;
        }
        if (effect == PROBE_GROUP_FAILS) {
            probe_state_keep_reason(&other->state, other->subject.key.settings, result);
            members->probe_group.n_members[CHECK_ONLINE]--;
            members->probe_group.n_members[CHECK_OFFLINE]++;
            other->state.count = probe->state.count;
            other->state.outcome = probe->state.outcome;
            tell_subscribers(other);
        }
        if (other->state.count.n_against == 0 && is_idle(other)) {
            wait_for_turn(
                other, probe_turn_ms(other->serial, interval_ms, uv_now(probe->scheduler->loop)));
        }
    }
}

static void count_result(struct probe *probe, const struct probe_result *result)
{
    const struct check_settings *settings = probe->subject.key.settings;
    enum probe_outcome outcome = probe_result_outcome(result);
    bool has_passed = result->decision == PROBE_PASSED;
    enum check_status before = probe->state.count.status;
    const enum probe_responsiveness responsiveness = get_responsiveness(probe);
    uint32_t gap_ms;
    enum probe_group_effect effect = PROBE_GROUP_NONE;
    bool has_changed;

    assert(result->decision != PROBE_PENDING);
    if (result->decision == PROBE_VOID) {
        count_void(probe, result);
        return;
    }
    probe->is_repeated = outcome == PROBE_NO_WAY_BACK &&
                         (may_be_misdirected(probe, result) || may_have_recovered(probe));
    if (probe->is_repeated) {
        wake_after(probe, REPEAT_MS, on_turn);
        return;
    }
    if (!has_passed) {
        probe_state_keep_reason(&probe->state, settings, result);
    }
    probe_state_add_to_history(&probe->state, settings, result, probe->started_ms,
                               uv_now(probe->scheduler->loop));
    if (has_passed) {
        probe->state.streak = (struct probe_streak){0};
    }
    if (probe_timing_count(&probe->state.timing, result, settings) && before == CHECK_ONLINE) {
        probe->state.count.n_against = settings->n_failures - 1;
    }
    has_changed = probe_count(&probe->state.count, has_passed, settings) ||
                  get_responsiveness(probe) != responsiveness;
    if (probe->subject.key.is_direct) {
        struct probe_group *probe_group = &probe->in_probe_group->members->probe_group;

        effect = probe_group_count(probe_group, before, probe->state.count.status, has_passed,
                                   own_interval_ms(probe), uv_now(probe->scheduler->loop));
    }
    gap_ms = probe_timing_gap_ms(&probe->state.timing, &probe->state.count,
                                 interval_in_probe_group_ms(probe), settings);
    /* After a late answer, GAP_MS begins now, not at the probe's start, to spare the server. */
    wait_for_turn(
        probe, probe_timing_was_late(&probe->state.timing, settings)
                   ? uv_now(probe->scheduler->loop) + gap_ms
                   : probe_next_ms(probe->serial, gap_ms, probe->started_ms, &probe->state.count));
    has_changed |= probe->state.n_voids == PROBE_VOIDS_MAX;
    probe->state.n_voids = 0;
    if (has_changed || outcome != probe->state.outcome || probe->state.has_new_reason ||
        probe->state.is_awaited) {
        probe->state.is_awaited = false;
        probe->state.outcome = outcome;
        tell_subscribers(probe);
    }
    if (effect != PROBE_GROUP_NONE) {
        tell_probe_group(probe, result, effect);
    }
}

static enum queue_kind first_queue(const struct probe *probe)
{
    if (!probe_subject_connects(&probe->subject)) {
        return QUEUE_UDP;
    }
    return probe->subject.key.settings->type == CHECK_HTTPS ? QUEUE_TLS : QUEUE_QUICK;
}

static void free_place(struct probe *probe, enum queue_kind kind)
{
    if (probe_queues_vacate(queues_of(probe), tenant_of(probe), kind)) {
        want_work(probe->scheduler);
    }
}

static void stop_side(struct probe *probe)
{
    if (probe->side != NULL) {
        free_place(probe, QUEUE_SLOW);
        probe_subject_close(&probe->side->subject);
        free(probe->side);
        probe->side = NULL;
    }
}

static void leave_queue(struct probe *probe)
{
    stop_side(probe);
    free_place(probe, probe->queue);
}

static void on_done(struct probe_subject *subject, const struct probe_result *result)
{
    struct probe *probe = (struct probe *)subject;

    leave_queue(probe);
    if (probe->queue == QUEUE_SLOW &&
        uv_now(probe->scheduler->loop) - probe->started_ms < QUICK_MS) {
        probe->queue = (uint8_t)first_queue(probe);
    }
    count_result(probe, result);
}

static void on_side_turn(struct alarm *alarm);

static void plan_side(struct probe *probe, uint64_t turn_ms)
{
    uint64_t now_ms = uv_now(probe->scheduler->loop);

    if (probe_timing_has_sides(&probe->state.timing, probe->subject.key.settings)) {
        wake_after(probe, turn_ms > now_ms ? turn_ms - now_ms : 1, on_side_turn);
    }
}

static void plan_first_side(struct probe *probe)
{
    plan_side(probe, probe->started_ms + probe_timing_alone_ms(&probe->state.timing,
                                                               interval_in_probe_group_ms(probe)));
}

/* A side probe that passes replaces the waiting attempt. One that fails leaves the attempt running,
 * because the server may take only one connection at a time. */
static void on_side_done(struct probe_subject *subject, const struct probe_result *result)
{
    const struct side_probe *side = (struct side_probe *)subject;
    struct probe *probe = side->probe;
    uint64_t started_ms = side->started_ms;
    uint64_t waited_ms = uv_now(probe->scheduler->loop) - probe->started_ms;
    const enum probe_responsiveness before = get_responsiveness(probe);

    if (result->decision == PROBE_PASSED) {
        probe_attempt_stop(&probe->subject);
        probe->started_ms = started_ms;
        on_done(&probe->subject, result);
        return;
    }
    stop_side(probe);
    plan_side(probe, started_ms + interval_in_probe_group_ms(probe));
    if (result->decision == PROBE_FAILED) {
        probe_state_add_to_history(&probe->state, probe->subject.key.settings, result, started_ms,
                                   uv_now(probe->scheduler->loop));
        probe_timing_count_side(&probe->state.timing,
                                waited_ms - MIN(waited_ms, probe_attempt_own_ms(&probe->subject)),
                                probe->subject.key.settings);
    }
    if (probe_is_slow(get_responsiveness(probe)) != probe_is_slow(before) ||
        before == PROBE_UNRESPONSIVE) {
        tell_subscribers(probe);
    }
}

static void start_side(struct probe *probe)
{
    struct probe_tools *tools = &probe->scheduler->tools;
    struct check_settings settings = *probe->subject.key.settings;
    struct side_probe *side = xmalloc(sizeof *side);

    *side = (struct side_probe){.subject = {.key = probe->subject.key, .done = on_side_done},
                                .probe = probe,
                                .started_ms = uv_now(tools->loop)};
    settings.timeout_ms = settings.prompt_ms;
    settings.connect_ms = settings.prompt_ms = 0;
    side->subject.key.settings = probe_settings_take(&tools->settings, &settings);
    probe_subject_init(&side->subject, tools);
    probe->side = side;
    probe_queues_occupy(queues_of(probe), tenant_of(probe), QUEUE_SLOW);
    probe_attempt_start(&side->subject, false);
}

/* Starts a side probe, but only if the slow queue has room and no regular probe waits in it. */
static void on_side_turn(struct alarm *alarm)
{
    struct probe *probe = queue_object(alarm, struct probe, alarm);

    if (probe_attempt_has_ended(&probe->subject)) {
        return;
    }
    if (!probe_queues_have_room(queues_of(probe), tenant_of(probe), QUEUE_SLOW) ||
        probe_queues_have_waiting(queues_of(probe), tenant_of(probe), QUEUE_SLOW)) {
        wake_after(probe, interval_in_probe_group_ms(probe), on_side_turn);
    } else {
        start_side(probe);
    }
}

/* Moves an attempt that has taken QUICK_MS to the slow queue. If that queue has no room, the
 * attempt is cancelled, and the probe waits there to start again. */
static void on_not_quick(struct alarm *alarm)
{
    struct probe *probe = queue_object(alarm, struct probe, alarm);
    uint64_t now_ms = uv_now(probe->scheduler->loop);
    uint64_t end_ms = probe->started_ms + QUICK_MS + probe_attempt_own_ms(&probe->subject);

    if (probe_attempt_has_ended(&probe->subject)) {
        return;
    }
    if (now_ms < end_ms) {
        wake_after(probe, end_ms - now_ms, on_not_quick);
        return;
    }
    leave_queue(probe);
    probe->queue = QUEUE_SLOW;
    if (probe_queues_have_room(queues_of(probe), tenant_of(probe), QUEUE_SLOW)) {
        probe_queues_occupy(queues_of(probe), tenant_of(probe), QUEUE_SLOW);
        plan_first_side(probe);
    } else {
        probe_attempt_stop(&probe->subject);
        on_turn(alarm);
    }
}

/* True: a control is to follow if this probe fails. False if the target would stay online after the
 * failure: only an offline target's cause is reported, so the control would be wasted. */
static bool needs_explanation(const struct probe *probe)
{
    return probe->state.count.status != CHECK_ONLINE || is_learning(probe) ||
           probe_is_slow(get_responsiveness(probe)) ||
           probe->state.count.n_against + 1 >= probe->subject.key.settings->n_failures;
}

/* Starts an attempt. Returns how much of the limit BURST it uses up. */
static unsigned start(struct probe *probe)
{
    const bool is_source_datagram = probe->queue == QUEUE_UDP && has_source(probe);

    probe_queues_charge(queues_of(probe), tenant_of(probe),
                        is_source_datagram || first_queue(probe) == QUEUE_TLS,
                        uv_now(probe->scheduler->loop));
    probe_timing_begin(&probe->state.timing);
    probe_attempt_start(&probe->subject, needs_explanation(probe));
    probe->started_ms = uv_now(probe->scheduler->loop);
    probe_queues_occupy(queues_of(probe), tenant_of(probe), probe->queue);
    if (probe->queue == QUEUE_QUICK || probe->queue == QUEUE_TLS) {
        wake_after(probe, QUICK_MS, on_not_quick);
    } else if (probe->queue == QUEUE_SLOW) {
        plan_first_side(probe);
    }
    return is_source_datagram ? SOURCE_DATAGRAM_WEIGHT : 1;
}

static void on_work(uv_timer_t *timer)
{
    struct probe_scheduler *scheduler = timer->data;
    unsigned n_started = 0;
    bool is_paced = false;
    struct queue *link;

    QUEUE_FOR_EACH_POP(struct probe, probe, &scheduler->news, news_link) {
        tell_subscribers(probe);
    }
    while (n_started < BURST &&
           (link = probe_queues_pop(&scheduler->tools.queues, uv_now(scheduler->loop),
                                    &is_paced)) != NULL) {
        n_started += start(queue_object(link, struct probe, queue_link));
    }
    if (n_started > 0 || is_paced) {
        uv_timer_start(timer, on_work, BURST_PAUSE_MS, 0);
    }
}

static void join_probe_group(struct probe *probe)
{
    struct hash_table *table = &probe->scheduler->probe_groups;
    struct probe_key key = probe->subject.key;
    struct probe_group_members *members;

    key.listen = (struct ip){0};
    members = hash_table_object(hash_table_find(table, &key, sizeof key),
                                struct probe_group_members, entry);
    if (members == NULL) {
        members = xcalloc(1, sizeof *members);
        members->key = key;
        queue_init(&members->probes);
        hash_table_add(table, &members->entry, &members->key, sizeof key);
    }
    probe->in_probe_group->members = members;
    members->probe_group.n_members[probe->state.count.status]++;
    queue_push(&members->probes, &probe->in_probe_group->link);
}

static void leave_probe_group(struct probe *probe)
{
    struct probe_group_members *members = probe->in_probe_group->members;

    members->probe_group.n_members[probe->state.count.status]--;
    queue_remove(&probe->in_probe_group->link);
    if (queue_empty(&members->probes)) {
        hash_table_remove(&probe->scheduler->probe_groups, &members->entry);
        free(members);
    }
}

struct probe *probe_new(struct probe_scheduler *scheduler, const struct probe_key *key,
                        enum check_status status)
{
    struct probe *probe =
        xmalloc(sizeof *probe + (key->is_direct ? sizeof *probe->in_probe_group : 0));

    *probe = (struct probe){
        .subject = {.key = *key, .done = on_done},
        .scheduler = scheduler,
        .serial = ++scheduler->last_serial,
        .state.count.status = status,
    };
    probe_subject_init(&probe->subject, &scheduler->tools);
    if (key->is_direct) {
        join_probe_group(probe);
    } else if (has_source(probe)) {
        probe_queues_add_source(queues_of(probe), tenant_of(probe), &key->listen);
    }
    probe->queue = (uint8_t)first_queue(probe);
    queue_init(&probe->subscribers);
    queue_init(&probe->news_link);
    queue_init(&probe->queue_link);
    if (status == CHECK_UNKNOWN) {
        on_turn(&probe->alarm);
    } else {
        wait_for_turn(
            probe, probe_turn_ms(probe->serial, own_interval_ms(probe), uv_now(scheduler->loop)));
    }
    return probe;
}

void probe_hurry(struct probe *probe)
{
    uint64_t now_ms = uv_now(probe->scheduler->loop);

    if (probe->state.count.status == CHECK_ONLINE && now_ms >= probe->next_hurry_ms &&
        is_idle(probe)) {
        probe->next_hurry_ms = now_ms + own_interval_ms(probe);
        wake_after(probe, 0, on_turn);
    }
}

void probe_free(struct probe *probe)
{
    if (probe->subject.attempt != NULL) {
        leave_queue(probe);
    }
    if (probe->subject.key.is_direct) {
        leave_probe_group(probe);
    } else if (has_source(probe)) {
        probe_queues_remove_source(queues_of(probe), tenant_of(probe), &probe->subject.key.listen);
    }
    probe_subject_close(&probe->subject);
    queue_remove(&probe->news_link);
    queue_remove(&probe->queue_link);
    alarm_cancel(&probe->alarm);
    probe_state_close(&probe->state);
    free(probe);
}

void probe_repeat(struct probe *probe)
{
    if (probe->subject.attempt != NULL) {
        leave_queue(probe);
        probe_attempt_stop(&probe->subject);
    }
    if (is_idle(probe)) {
        wake_after(probe, 0, on_turn);
    }
}

static size_t connections_limit(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur / 2 < CONNECTIONS_MAX) {
        return (size_t)files.rlim_cur / 2;
    }
    return CONNECTIONS_MAX;
}

void probe_scheduler_init(struct probe_scheduler *scheduler, uv_loop_t *loop)
{
    probe_tools_init(&scheduler->tools, loop);
    scheduler->loop = loop;
    probe_queues_init(&scheduler->tools.queues, connections_limit());
    queue_init(&scheduler->news);
    uv_timer_init(loop, &scheduler->timer);
    scheduler->timer.data = scheduler;
    alarms_init(&scheduler->alarms, loop);
    scheduler->alarms.timer.data = scheduler;
}

static void on_closed(uv_handle_t *handle)
{
    struct probe_scheduler *scheduler = handle->data;

    if (--scheduler->n_closing == 0) {
        free(scheduler);
    }
}

void probe_scheduler_close(struct probe_scheduler *scheduler)
{
    hash_table_close(&scheduler->probe_groups);
    probe_queues_close(&scheduler->tools.queues);
    probe_tools_close(&scheduler->tools);
    scheduler->n_closing = 2;
    uv_close((uv_handle_t *)&scheduler->timer, on_closed);
    uv_close((uv_handle_t *)&scheduler->alarms.timer, on_closed);
}
