#include "traffic/probes/prober.h"

#include "base/xalloc.h"
#include "traffic/probes/probe_scheduler.h"
#include "traffic/probes/probe_udp.h"

#include <assert.h>
#include <stdlib.h>

struct prober {
    struct probe_scheduler scheduler; /* First, so that its close frees the prober. */
    struct hash_table probes;         /* Each struct probe, by its struct probe_key. */
};

uint32_t prober_get_interval_ms(const struct prober *prober, const struct check_settings *settings)
{
    return probe_queues_interval_ms(&prober->scheduler.tools.queues, settings);
}

bool prober_takes_source(const struct prober *prober, uint64_t tenant, const struct ip *address)
{
    const size_t n_sources = prober->scheduler.tools.senders.n_entries;

    return hash_table_find(&prober->scheduler.tools.senders, address, sizeof *address) != NULL ||
           (n_sources < PROBER_SOURCES_MAX &&
            (tenant == 0 || probe_queues_count_sources(&prober->scheduler.tools.queues, tenant) <
                                usage_counts_bound(PROBER_SOURCES_MAX, n_sources)));
}

void prober_find_behind(const struct prober *prober, struct usage_counts *out)
{
    probe_queues_find_behind(&prober->scheduler.tools.queues, uv_now(prober->scheduler.loop), out);
}

void prober_hurry(struct prober *prober)
{
    HASH_TABLE_FOR_EACH(struct probe, probe, &prober->probes, entry) {
        probe_hurry(probe);
    }
}

void prober_hurry_one(struct probe_subscriber *subscriber)
{
    if (subscriber->probe->state.count.n_against == 0) {
        probe_hurry(subscriber->probe);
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
        probe->subject.attempt == NULL ? 0 : uv_now(probe->subject.tools->loop) - probe->started_ms;

    return probe->state.outcome == PROBE_ANSWERED &&
           !probe_timing_is_overdue(&probe->state.timing, waited_ms, probe->subject.key.settings);
}

void prober_give_up(struct probe_subscriber *subscriber)
{
    assert(probe_is_unresponsive(subscriber->responsiveness));
    subscriber->responsiveness = PROBE_GIVEN_UP;
    probe_tell_soon(subscriber->probe);
}

void prober_note_refusal(struct prober *prober, const struct ip *address, uint16_t port)
{
    udp_prober_note_refusal(prober->scheduler.tools.udp, &(struct probe_target){*address, port});
}

struct probe_tools *prober_get_tools(struct prober *prober)
{
    return &prober->scheduler.tools;
}

static void introduce(struct probe_subscriber *subscriber, enum check_status known)
{
    struct probe *probe = subscriber->probe;
    const struct check_settings *settings = probe->subject.key.settings;

    probe_state_introduce(&probe->state, settings, subscriber, known);
    if (probe->state.outcome != PROBE_UNKNOWN ||
        probe_is_slow(probe_state_get_responsiveness(&probe->state, settings))) {
        probe_tell_soon(probe);
    }
}

void prober_remind(struct probe_subscriber *subscriber)
{
    introduce(subscriber, CHECK_OFFLINE);
}

void prober_repeat(struct probe_subscriber *subscriber)
{
    probe_repeat(subscriber->probe);
}

void prober_renew(struct probe_subscriber *subscriber)
{
    subscriber->freshness = PROBE_AWAITED;
    if (!subscriber->probe->state.is_awaited) {
        subscriber->probe->state.is_awaited = true;
        prober_repeat(subscriber);
    }
}

void prober_add(struct prober *prober, struct probe_subscriber *subscriber,
                const struct service_check *check, enum check_status known,
                const struct check_settings *settings)
{
    const struct probe_target target = {check->address, check->first};
    bool is_direct = subscriber->destination != NULL;
    struct probe_key key;
    struct probe *probe;

    probe_key_init(&key, &prober->scheduler.tools, &target, check->protocol,
                   is_direct ? subscriber->destination : subscriber->source, is_direct, settings);
    probe_queues_join(&prober->scheduler.tools.queues, key.settings);
    probe =
        hash_table_object(hash_table_find(&prober->probes, &key, sizeof key), struct probe, entry);
    if (probe == NULL) {
        probe = probe_new(&prober->scheduler, &key,
                          subscriber->rechecks_status ? CHECK_UNKNOWN : known);
        probe->state.timing.quickness = subscriber->was_quick ? QUICK_BEFORE : QUICK_NEVER;
        hash_table_add(&prober->probes, &probe->entry, &probe->subject.key, sizeof key);
    } else {
        probe_settings_release(&prober->scheduler.tools.settings, key.settings);
    }
    probe->subject.expects_answer |= subscriber->expects_answer;
    subscriber->probe = probe;
    queue_push(&probe->subscribers, &subscriber->link);
    introduce(subscriber, known);
}

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber)
{
    struct probe *probe = subscriber->probe;
    const struct check_settings settings =
        *probe->subject.key.settings; /* A copy, which outlives the probe. */

    subscriber->probe = NULL;
    if (subscriber->responsiveness == PROBE_GIVEN_UP) {
        subscriber->responsiveness = PROBE_UNRESPONSIVE;
    }
    queue_remove(&subscriber->link);
    if (queue_empty(&probe->subscribers)) {
        hash_table_remove(&prober->probes, &probe->entry);
        probe_free(probe);
    }
    probe_queues_leave(&prober->scheduler.tools.queues, &settings);
}

struct prober *prober_open(uv_loop_t *loop)
{
    struct prober *prober = xcalloc(1, sizeof *prober);

    probe_scheduler_init(&prober->scheduler, loop);
    return prober;
}

void prober_close(struct prober *prober)
{
    assert(prober->probes.n_entries == 0);
    hash_table_close(&prober->probes);
    probe_scheduler_close(&prober->scheduler);
}
