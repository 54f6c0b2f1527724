#include "traffic/checks/prober.h"

#include "base/hash_table.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/checks/alarms.h"
#include "traffic/checks/probe_group_table.h"
#include "traffic/checks/probe_timing.h"
#include "traffic/checks/probe_attempt.h"
#include "traffic/checks/probe_udp.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#define BURST          64 /* Probes that are started at a time. */
#define BURST_PAUSE_MS 4

/* A datagram from a listen address counts as so many probes. Many of them may go to one host, which
 * sends at most 1,000 ICMP errors a second to all sources together. */
#define SOURCE_DATAGRAM_WEIGHT 16

/* Neighbours may send the answers for a new or moved address elsewhere until its last announcement.
 * A probe that fails only from that address within this time is repeated. */
#define LEARNING_MS 3500
#define REPEAT_MS   100

#define CONNECTIONS_MAX 4096 /* And at most half of the descriptors. */
#define QUICK_MS        500  /* A connection that takes longer belongs in the slow queue. */
#define VOID_RETRY_MS   1000
#define WARNING_GAP_MS  60000

/* It runs beside an attempt that waits, and counts in the slow queue; see probe_timing.h. */
struct side_probe {
    struct probe_subject subject; /* First, for on_side_done(). */
    struct probe *probe;
    uint64_t started_ms;
};

struct probe {
    struct probe_subject subject; /* First, for on_done(). */
    struct hash_entry entry;
    struct prober *prober;

    struct queue subscribers;
    struct queue news_link; /* In the prober's news. */
    struct probe_state state;
    struct side_probe *side; /* NULL: none runs. */

    bool is_repeated; /* Its last result blamed the source, and wasn't counted. */
    uint8_t queue;    /* An enum queue_kind. */
    uint32_t serial;
    struct queue queue_link; /* While it waits for its queue. */
    struct alarm alarm;      /* For its next turn, or for the next step of its attempt. */
    uint64_t started_ms;
    uint64_t next_hurry_ms; /* The earliest time. */

    struct probe_group_place in_probe_group[]; /* One with direct return, and else none. */
};

struct prober {
    uv_loop_t *loop;
    struct probe_tools tools;
    struct hash_table probes;
    struct hash_table probe_groups; /* For probe_group_table.h. */
    uint32_t last_serial;

    struct queue news; /* Probes with a result that a new subscriber lacks. */
    uv_timer_t timer;  /* For the queues and the news. */
    struct alarms alarms;
    uint64_t next_warning_ms;

    void (*closed)(void *data);
    void *closed_data;
    unsigned n_closing; /* Of its timers. */
};

static void on_work(uv_timer_t *timer);

static void want_work(struct prober *prober)
{
    if (!uv_is_active((uv_handle_t *)&prober->timer)) {
        uv_timer_start(&prober->timer, on_work, 0, 0);
    }
}

static struct probe *probe_of(struct alarm *alarm)
{
    return (struct probe *)(void *)((char *)alarm - offsetof(struct probe, alarm));
}

static struct probe_queues *queues_of(const struct probe *probe)
{
    return &probe->prober->tools.queues;
}

static uint64_t tenant_of(const struct probe *probe)
{
    return probe->subject.key.settings->tenant;
}

static void wake_after(struct probe *probe, uint64_t delay_ms, void (*ring)(struct alarm *alarm))
{
    struct prober *prober = probe->prober;

    alarm_set(&prober->alarms, &probe->alarm, uv_now(prober->loop) + delay_ms, ring);
}

static void on_turn(struct alarm *alarm)
{
    struct probe *probe = probe_of(alarm);

    probe_queues_push(queues_of(probe), tenant_of(probe), probe->queue, &probe->queue_link,
                      uv_now(probe->prober->loop));
    want_work(probe->prober);
}

static void wait_for_turn(struct probe *probe, uint64_t turn_ms)
{
    uint64_t now_ms = uv_now(probe->prober->loop);

    wake_after(probe, turn_ms > now_ms ? turn_ms - now_ms : 1, on_turn);
}

uint32_t prober_get_interval_ms(const struct prober *prober, const struct check_settings *settings)
{
    return probe_queues_interval_ms(&prober->tools.queues, settings);
}

static uint32_t own_interval_ms(const struct probe *probe)
{
    return prober_get_interval_ms(probe->prober, probe->subject.key.settings);
}

static uint32_t interval_in_probe_group_ms(const struct probe *probe)
{
    return probe->subject.key.is_direct
               ? probe_group_interval_ms(&probe->in_probe_group->members->probe_group,
                                         &probe->state.count, own_interval_ms(probe))
               : own_interval_ms(probe);
}

static enum probe_timing_state get_lateness(const struct probe *probe)
{
    return probe_state_get_lateness(&probe->state, probe->subject.key.settings);
}

static bool is_slow(const struct probe *probe)
{
    return get_lateness(probe) != PROBE_TIMING_PROMPT;
}

static void tell_subscribers(struct probe *probe)
{
    queue_remove(&probe->news_link);
    for (struct queue *at = probe->subscribers.next; at != &probe->subscribers; at = at->next) {
        probe_state_tell(&probe->state, probe->subject.key.settings,
                         queue_object(at, struct probe_subscriber, link));
    }
    probe->state.has_new_reason = false;
}

static void tell_subscribers_soon(struct probe *probe)
{
    queue_remove(&probe->news_link);
    queue_push(&probe->prober->news, &probe->news_link);
    want_work(probe->prober);
}

static void count_void(struct probe *probe, const struct probe_result *result)
{
    struct prober *prober = probe->prober;
    char reason[PROBE_REASON_SIZE];

    wake_after(probe, VOID_RETRY_MS, on_turn);
    if (probe->state.n_voids == PROBE_VOIDS_MAX || ++probe->state.n_voids == PROBE_VOIDS_MAX) {
        tell_subscribers_soon(probe);
    }
    if (uv_now(prober->loop) >= prober->next_warning_ms) {
        prober->next_warning_ms = uv_now(prober->loop) + WARNING_GAP_MS;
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

/* A target that recovers between a probe and its control seems to lack a way back. */
static bool may_have_recovered(const struct probe *probe)
{
    return probe->state.count.status == CHECK_OFFLINE && probe->state.outcome == PROBE_DOWN &&
           !probe->is_repeated;
}

static bool is_idle(const struct probe *probe)
{
    return probe->subject.attempt == NULL && queue_empty(&probe->queue_link);
}

/* PROBE has just changed its status by RESULT. */
static void tell_probe_group(const struct probe *probe, const struct probe_result *result,
                             enum probe_group_effect effect)
{
    struct probe_group_members *members = probe->in_probe_group->members;
    uint32_t interval_ms = own_interval_ms(probe);

    for (struct queue *at = members->probes.next; at != &members->probes; at = at->next) {
        struct probe *other = queue_object(at, struct probe, in_probe_group[0].link);

        if (other->state.count.status !=
            (effect == PROBE_GROUP_FAILS ? CHECK_ONLINE : CHECK_OFFLINE)) {
            continue;
        }
        if (effect == PROBE_GROUP_FAILS &&
            probe_state_keep_reason(&other->state, other->subject.key.settings, result)) {
            members->probe_group.n_members[CHECK_ONLINE]--;
            members->probe_group.n_members[CHECK_OFFLINE]++;
            other->state.count = probe->state.count;
            other->state.outcome = probe->state.outcome;
            tell_subscribers(other);
        }
        if (other->state.count.n_against == 0 && is_idle(other)) {
            wait_for_turn(other,
                          probe_turn_ms(other->serial, interval_ms, uv_now(probe->prober->loop)));
        }
    }
}

static void count_result(struct probe *probe, const struct probe_result *result)
{
    const struct check_settings *settings = probe->subject.key.settings;
    enum probe_outcome outcome = probe_result_outcome(result);
    bool has_passed = result->decision == PROBE_PASSED;
    enum check_status before = probe->state.count.status;
    const enum probe_timing_state lateness = get_lateness(probe);
    const bool was_late = probe_state_is_late(&probe->state, settings);
    uint32_t gap_ms;
    enum probe_group_effect effect = PROBE_GROUP_NONE;
    bool has_changed;

    assert(result->decision != PROBE_PENDING);
    if (result->decision == PROBE_VOID) {
        count_void(probe, result);
        return;
    }
    probe->is_repeated =
        outcome == PROBE_NO_WAY_BACK && (is_learning(probe) || may_have_recovered(probe));
    if (probe->is_repeated) {
        wake_after(probe, REPEAT_MS, on_turn);
        return;
    }
    if (!has_passed && !probe_state_keep_reason(&probe->state, settings, result)) {
        count_void(probe, &(struct probe_result){.decision = PROBE_VOID, .errno_value = ENOMEM});
        return;
    }
    probe_state_add_to_history(&probe->state, settings, result, probe->started_ms,
                               uv_now(probe->prober->loop));
    if (has_passed) {
        probe->state.streak = (struct probe_streak){0};
    }
    if (probe_timing_count(&probe->state.timing, result, settings) && before == CHECK_ONLINE) {
        probe->state.count.n_against = settings->n_failures - 1;
    }
    has_changed = probe_count(&probe->state.count, has_passed, settings) ||
                  get_lateness(probe) != lateness ||
                  probe_state_is_late(&probe->state, settings) != was_late;
    if (probe->subject.key.is_direct) {
        struct probe_group *probe_group = &probe->in_probe_group->members->probe_group;

        effect = probe_group_count(probe_group, before, probe->state.count.status, has_passed,
                                   own_interval_ms(probe), uv_now(probe->prober->loop));
    }
    gap_ms = probe_timing_gap_ms(&probe->state.timing, &probe->state.count,
                                 interval_in_probe_group_ms(probe), settings);
    /* After a late answer the next turn has passed, but the server needs a rest. */
    wait_for_turn(
        probe, probe_timing_was_late(&probe->state.timing, settings)
                   ? uv_now(probe->prober->loop) + gap_ms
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
        want_work(probe->prober);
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
    if (probe->queue == QUEUE_SLOW && uv_now(probe->prober->loop) - probe->started_ms < QUICK_MS) {
        probe->queue = (uint8_t)first_queue(probe);
    }
    count_result(probe, result);
}

static void on_side_turn(struct alarm *alarm);

static void plan_side(struct probe *probe, uint64_t turn_ms)
{
    uint64_t now_ms = uv_now(probe->prober->loop);

    if (probe_timing_has_sides(&probe->state.timing, probe->subject.key.settings)) {
        wake_after(probe, turn_ms > now_ms ? turn_ms - now_ms : 1, on_side_turn);
    }
}

static void plan_first_side(struct probe *probe)
{
    plan_side(probe, probe->started_ms + probe_timing_alone_ms(&probe->state.timing,
                                                               interval_in_probe_group_ms(probe)));
}

/* A failure doesn't end the waiting attempt: the server may take only one connection at a time. */
static void on_side_done(struct probe_subject *subject, const struct probe_result *result)
{
    const struct side_probe *side = (struct side_probe *)subject;
    struct probe *probe = side->probe;
    uint64_t started_ms = side->started_ms;
    uint64_t waited_ms = uv_now(probe->prober->loop) - probe->started_ms;
    const enum probe_timing_state lateness = get_lateness(probe);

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
                                   uv_now(probe->prober->loop));
        probe_timing_count_side(&probe->state.timing,
                                waited_ms - MIN(waited_ms, probe_attempt_own_ms(&probe->subject)),
                                probe->subject.key.settings);
    }
    if (get_lateness(probe) != lateness || lateness == PROBE_TIMING_UNRESPONSIVE) {
        tell_subscribers(probe);
    }
}

/* False: out of memory. */
static bool start_side(struct probe *probe)
{
    struct probe_tools *tools = &probe->prober->tools;
    struct check_settings settings = *probe->subject.key.settings;
    struct side_probe *side = malloc(sizeof *side);

    if (side == NULL) {
        return false;
    }
    *side = (struct side_probe){.subject = {.key = probe->subject.key, .done = on_side_done},
                                .probe = probe,
                                .started_ms = uv_now(tools->loop)};
    settings.timeout_ms = settings.prompt_ms;
    settings.connect_ms = settings.prompt_ms = 0;
    side->subject.key.settings = probe_settings_take(&tools->settings, &settings);
    if (side->subject.key.settings == NULL || !probe_subject_init(&side->subject, tools)) {
        free(side);
        return false;
    }
    probe->side = side;
    probe_queues_occupy(queues_of(probe), tenant_of(probe), QUEUE_SLOW);
    if (!probe_attempt_start(&side->subject, false)) {
        stop_side(probe);
    }
    return probe->side != NULL;
}

/* Side probes take only the places that no other probe waits for. */
static void on_side_turn(struct alarm *alarm)
{
    struct probe *probe = probe_of(alarm);

    if (probe_attempt_has_ended(&probe->subject)) {
        return;
    }
    if (!probe_queues_have_room(queues_of(probe), tenant_of(probe), QUEUE_SLOW) ||
        probe_queues_have_waiting(queues_of(probe), tenant_of(probe), QUEUE_SLOW) ||
        !start_side(probe)) {
        wake_after(probe, interval_in_probe_group_ms(probe), on_side_turn);
    }
}

/* The connection moves to the slow queue. If that is full, it ends and begins anew there. */
static void on_not_quick(struct alarm *alarm)
{
    struct probe *probe = probe_of(alarm);
    uint64_t now_ms = uv_now(probe->prober->loop);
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

/* A control takes time, so it is skipped while a failure would only be counted. */
static bool needs_explanation(const struct probe *probe)
{
    return probe->state.count.status != CHECK_ONLINE || is_learning(probe) || is_slow(probe) ||
           probe->state.count.n_against + 1 >= probe->subject.key.settings->n_failures;
}

/* Returns its share of a burst. */
static unsigned start(struct probe *probe)
{
    const bool is_source_datagram = probe->queue == QUEUE_UDP && has_source(probe);

    probe_queues_charge(queues_of(probe), tenant_of(probe),
                        is_source_datagram || first_queue(probe) == QUEUE_TLS,
                        uv_now(probe->prober->loop));
    probe_timing_begin(&probe->state.timing);
    if (!probe_attempt_start(&probe->subject, needs_explanation(probe))) {
        const struct probe_result result = probe_result_of_errno(ENOMEM);

        count_result(probe, &result);
        return 1;
    }
    probe->started_ms = uv_now(probe->prober->loop);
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
    struct prober *prober = timer->data;
    unsigned n_started = 0;
    bool is_paced = false;
    struct queue *link;

    while (!queue_empty(&prober->news)) {
        tell_subscribers(queue_object(prober->news.next, struct probe, news_link));
    }
    while (n_started < BURST &&
           (link = probe_queues_pop(&prober->tools.queues, uv_now(prober->loop), &is_paced)) !=
               NULL) {
        n_started += start(queue_object(link, struct probe, queue_link));
    }
    if (n_started > 0 || is_paced) {
        uv_timer_start(timer, on_work, BURST_PAUSE_MS, 0);
    }
}

/* Takes over the settings of KEY. */
static struct probe *probe_new(struct prober *prober, const struct probe_key *key,
                               enum check_status status)
{
    struct probe *probe =
        xmalloc(sizeof *probe + (key->is_direct ? sizeof *probe->in_probe_group : 0));

    *probe = (struct probe){
        .subject = {.key = *key, .done = on_done},
        .prober = prober,
        .serial = ++prober->last_serial,
        .state.count.status = status,
    };
    if (!probe_subject_init(&probe->subject, &prober->tools)) {
        xalloc_die();
    }
    if (key->is_direct) {
        probe_group_table_join(&prober->probe_groups, probe->in_probe_group, *key, status);
    } else if (has_source(probe)) {
        probe_queues_add_source(queues_of(probe), tenant_of(probe), &key->listen);
    }
    probe->queue = (uint8_t)first_queue(probe);
    queue_init(&probe->subscribers);
    queue_init(&probe->news_link);
    queue_init(&probe->queue_link);
    hash_table_add(&prober->probes, &probe->entry, &probe->subject.key, sizeof *key);
    if (status == CHECK_UNKNOWN) {
        on_turn(&probe->alarm);
    } else {
        wait_for_turn(probe,
                      probe_turn_ms(probe->serial, own_interval_ms(probe), uv_now(prober->loop)));
    }
    return probe;
}

bool prober_takes_source(const struct prober *prober, uint64_t tenant, const struct ip *address)
{
    const size_t n_sources = prober->tools.senders.n_entries;

    return hash_table_find(&prober->tools.senders, address, sizeof *address) != NULL ||
           (n_sources < PROBER_SOURCES_MAX &&
            (tenant == 0 || probe_queues_count_sources(&prober->tools.queues, tenant) <
                                usage_counts_bound(PROBER_SOURCES_MAX, n_sources)));
}

void prober_find_behind(const struct prober *prober, struct usage_counts *out)
{
    probe_queues_find_behind(&prober->tools.queues, uv_now(prober->loop), out);
}

static void hurry(struct probe *probe)
{
    uint64_t now_ms = uv_now(probe->prober->loop);

    if (probe->state.count.status == CHECK_ONLINE && now_ms >= probe->next_hurry_ms &&
        is_idle(probe)) {
        probe->next_hurry_ms = now_ms + own_interval_ms(probe);
        wake_after(probe, 0, on_turn);
    }
}

void prober_hurry(struct prober *prober)
{
    for (struct hash_entry *entry = hash_table_next(&prober->probes, NULL); entry != NULL;
         entry = hash_table_next(&prober->probes, entry)) {
        hurry(hash_table_object(entry, struct probe, entry));
    }
}

void prober_hurry_one(struct probe_subscriber *subscriber)
{
    if (subscriber->probe->state.count.n_against == 0) {
        hurry(subscriber->probe);
    }
}

uint32_t prober_get_connect_ms(const struct probe_subscriber *subscriber)
{
    return subscriber->probe->subject.connect_time.usual_ms;
}

struct probe_history prober_get_history(const struct probe_subscriber *subscriber)
{
    return subscriber->probe->state.history;
}

bool prober_is_answering(const struct probe_subscriber *subscriber)
{
    const struct probe *probe = subscriber->probe;
    const uint64_t waited_ms =
        probe->subject.attempt == NULL ? 0 : uv_now(probe->prober->loop) - probe->started_ms;

    return probe->state.outcome == PROBE_ANSWERED &&
           !probe_timing_is_overdue(&probe->state.timing, waited_ms, probe->subject.key.settings);
}

void prober_give_up(struct probe_subscriber *subscriber)
{
    assert(subscriber->is_unresponsive);
    subscriber->has_given_up = true;
    tell_subscribers_soon(subscriber->probe);
}

void prober_note_refusal(struct prober *prober, const struct ip *address, uint16_t port)
{
    udp_prober_note_refusal(prober->tools.udp, &(struct probe_target){*address, port});
}

struct probe_tools *prober_get_tools(struct prober *prober)
{
    return &prober->tools;
}

static void introduce(struct probe_subscriber *subscriber, enum check_status known)
{
    struct probe *probe = subscriber->probe;

    subscriber->outcome = PROBE_UNKNOWN;
    subscriber->is_slow = subscriber->is_unresponsive = false;
    /* An edit of the record must not bring back a target that was given up. */
    subscriber->has_given_up =
        known == CHECK_OFFLINE && get_lateness(probe) == PROBE_TIMING_UNRESPONSIVE;
    subscriber->awaits_result = probe->state.is_awaited;
    subscriber->known = known;
    if (probe->state.outcome != PROBE_UNKNOWN || is_slow(probe)) {
        tell_subscribers_soon(probe);
    }
}

void prober_remind(struct probe_subscriber *subscriber)
{
    introduce(subscriber, CHECK_OFFLINE);
}

void prober_repeat(struct probe_subscriber *subscriber)
{
    struct probe *probe = subscriber->probe;

    if (probe->subject.attempt != NULL) {
        leave_queue(probe);
        probe_attempt_stop(&probe->subject);
    }
    if (is_idle(probe)) {
        wake_after(probe, 0, on_turn);
    }
}

void prober_renew(struct probe_subscriber *subscriber)
{
    subscriber->awaits_result = true;
    subscriber->is_blocked = false;
    if (!subscriber->probe->state.is_awaited) {
        subscriber->probe->state.is_awaited = true;
        prober_repeat(subscriber);
    }
}

void prober_add(struct prober *prober, struct probe_subscriber *subscriber,
                const struct service_check *check, const struct check_settings *settings)
{
    const struct probe_target target = {check->address, check->first};
    bool is_direct = subscriber->destination != NULL;
    struct probe_key key;
    struct probe *probe;

    if (!probe_key_init(&key, &prober->tools, &target, check->protocol,
                        is_direct ? subscriber->destination : subscriber->source, is_direct,
                        settings)) {
        xalloc_die();
    }
    probe_queues_join(&prober->tools.queues, key.settings);
    probe =
        hash_table_object(hash_table_find(&prober->probes, &key, sizeof key), struct probe, entry);
    if (probe == NULL) {
        probe =
            probe_new(prober, &key, subscriber->rechecks_status ? CHECK_UNKNOWN : check->status);
        probe->state.timing.was_quick_before = subscriber->was_quick;
    } else {
        probe_settings_release(&prober->tools.settings, key.settings);
    }
    probe->subject.expects_answer |= subscriber->expects_answer;
    subscriber->probe = probe;
    queue_push(&probe->subscribers, &subscriber->link);
    introduce(subscriber, check->status);
}

static void probe_free(struct probe *probe)
{
    if (probe->subject.attempt != NULL) {
        leave_queue(probe);
    }
    if (probe->subject.key.is_direct) {
        probe_group_table_leave(&probe->prober->probe_groups, probe->in_probe_group,
                                probe->state.count.status);
    } else if (has_source(probe)) {
        probe_queues_remove_source(queues_of(probe), tenant_of(probe), &probe->subject.key.listen);
    }
    probe_subject_close(&probe->subject);
    queue_remove(&probe->news_link);
    queue_remove(&probe->queue_link);
    hash_table_remove(&probe->prober->probes, &probe->entry);
    alarm_cancel(&probe->alarm);
    probe_state_close(&probe->state);
    free(probe);
}

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber)
{
    struct probe *probe = subscriber->probe;
    const struct check_settings settings =
        *probe->subject.key.settings; /* It outlives the probe. */

    subscriber->probe = NULL;
    subscriber->has_given_up = false;
    queue_remove(&subscriber->link);
    if (queue_empty(&probe->subscribers)) {
        probe_free(probe);
    }
    probe_queues_leave(&prober->tools.queues, &settings);
}

static size_t connections_limit(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur / 2 < CONNECTIONS_MAX) {
        return (size_t)files.rlim_cur / 2;
    }
    return CONNECTIONS_MAX;
}

struct prober *prober_open(uv_loop_t *loop)
{
    struct prober *prober = xcalloc(1, sizeof *prober);

    if (!probe_tools_init(&prober->tools, loop)) {
        xalloc_die();
    }
    prober->loop = loop;
    probe_queues_init(&prober->tools.queues, connections_limit());
    queue_init(&prober->news);
    uv_timer_init(loop, &prober->timer);
    prober->timer.data = prober;
    alarms_init(&prober->alarms, loop);
    prober->alarms.timer.data = prober;
    return prober;
}

static void on_closed(uv_handle_t *handle)
{
    struct prober *prober = handle->data;
    void (*closed)(void *data) = prober->closed;
    void *data = prober->closed_data;

    if (--prober->n_closing > 0) {
        return;
    }
    free(prober);
    if (closed != NULL) {
        closed(data);
    }
}

void prober_close(struct prober *prober, void (*closed)(void *data), void *data)
{
    assert(prober->probes.n_entries == 0);
    prober->closed = closed;
    prober->closed_data = data;
    hash_table_close(&prober->probes);
    hash_table_close(&prober->probe_groups);
    probe_queues_close(&prober->tools.queues);
    probe_tools_close(&prober->tools);
    prober->n_closing = 2;
    uv_close((uv_handle_t *)&prober->timer, on_closed);
    uv_close((uv_handle_t *)&prober->alarms.timer, on_closed);
}
