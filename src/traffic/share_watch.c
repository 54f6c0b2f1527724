#include "traffic/share_watch.h"

#include "base/clock.h"
#include "traffic/kernel/nat.h"
#include "traffic/kernel/slots.h"
#include "traffic/shares/shares.h"

static void begin_round(uv_timer_t *timer);

static struct target_count count_target(const void *data, const struct service *service,
                                        const struct service_port *port,
                                        const struct target *target)
{
    const struct element key = nat_counter(service, port, target);
    const struct count *count = counts_find(data, &key);

    return count == NULL
               ? (struct target_count){0}
               : (struct target_count){.n_open = count->n_open, .n_total = count->n_total};
}

static size_t count_slots(const struct service *service)
{
    const size_t slots_per_target = nat_slots_per_target(service);
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port in_use = service_port_in_use(service, &service->ports[i]);
        const unsigned picker =
            slots_choose_picker(service, &in_use, slots_per_target * in_use.n_targets);

        n += picker == PICKER_NONE ? 0 : picker_get(picker).n_slots;
    }
    return n;
}

static void begin_poll(uv_timer_t *timer)
{
    struct share_watch *watch = timer->data;

    counters_read(&watch->totals, &watch->poll);
}

static void await_round(struct share_watch *watch, bool polls)
{
    const uint64_t now_ms = uv_now(watch->timer.loop);
    const uint64_t left_ms = watch->next_round_ms > now_ms ? watch->next_round_ms - now_ms : 0;

    if (polls && left_ms > SHARE_POLL_MS) {
        uv_timer_start(&watch->timer, begin_poll, SHARE_POLL_MS, 0);
    } else {
        uv_timer_start(&watch->timer, begin_round, left_ms, 0);
    }
}

/* READING may be NULL. */
static void end_round(struct share_watch *watch, const struct shares_reading *reading)
{
    const uint64_t now_ms = clock_monotonic_us() / 1000;
    const uint64_t loop_ms = uv_now(watch->timer.loop);
    struct vips *vips = watch->vips;
    bool has_idle_pool = false;
    size_t n_slots = 0;

    for (struct queue *i = vips->adapted.next; i != &vips->adapted; i = i->next) {
        const struct vip *vip = queue_object(i, struct vip, in_adapted);
        const bool is_read = reading != NULL && shares_need_readings(vip->shares);

        if (is_read) {
            shares_observe(vip->shares, reading);
        }
        has_idle_pool |= shares_have_idle_pool(vip->shares);
        /* Stale rules get their weights in the next vips_settle(), with their other changes. */
        if ((is_read || shares_are_rising(vip->shares)) && !vip->are_rules_stale &&
            shares_set_weights(vip->shares, now_ms)) {
            forwarding_set_weights(vips->forwarding, vip->health->service);
            n_slots += count_slots(vip->health->service);
            vips->needs_commit = true;
        }
    }
    watch->next_round_ms = loop_ms + share_schedule_end_round(&watch->schedule, n_slots, loop_ms);
    await_round(watch, has_idle_pool && share_schedule_allows_polls(&watch->schedule,
                                                                    watch->n_counters, loop_ms));
}

/* The counters log a failure. The weights then stay until a reading succeeds. */
static void on_counts(void *data, const struct counts *counts, const char *failure)
{
    struct share_watch *watch = data;
    struct shares_reading reading = {.data = counts, .count = count_target};

    if (watch->vips == NULL) {
        return;
    }
    if (failure == NULL) {
        watch->n_counters = counts->n;
        reading.time_ms = counts->read_ms;
        reading.period_ms = share_schedule_note_reading(&watch->schedule, counts->cost_ms,
                                                        uv_now(watch->timer.loop));
    }
    end_round(watch, failure == NULL ? &reading : NULL);
}

/* False: no address needs a reading. */
static bool choose_scope(struct share_watch *watch)
{
    const struct queue *adapted = &watch->vips->adapted;
    bool is_needed = false;

    watch->scope = (struct flows_scope){0};
    for (struct queue *i = adapted->next; i != adapted; i = i->next) {
        const struct vip *vip = queue_object(i, struct vip, in_adapted);

        if (shares_need_readings(vip->shares)) {
            flows_scope_add(&watch->scope, &vip->address);
            is_needed = true;
        }
    }
    return is_needed;
}

static bool has_burst(const struct vips *vips, const struct counts *counts)
{
    const struct shares_reading totals = {.data = counts, .count = count_target};

    for (struct queue *i = vips->adapted.next; i != &vips->adapted; i = i->next) {
        if (shares_detect_burst(queue_object(i, struct vip, in_adapted)->shares, &totals)) {
            return true;
        }
    }
    return false;
}

static void on_totals(void *data, const struct counts *counts, const char *failure)
{
    struct share_watch *watch = data;

    if (watch->vips == NULL) {
        return;
    }
    if (failure == NULL && has_burst(watch->vips, counts) && choose_scope(watch)) {
        counters_read(&watch->counters, &watch->request);
    } else {
        await_round(watch, failure == NULL);
    }
}

static void begin_round(uv_timer_t *timer)
{
    struct share_watch *watch = timer->data;

    if (queue_empty(&watch->vips->adapted)) {
        watch->is_active = false;
    } else if (uv_now(timer->loop) >= watch->schedule.next_reading_ms && choose_scope(watch)) {
        counters_read(&watch->counters, &watch->request);
    } else {
        end_round(watch, NULL);
    }
}

void share_watch_start(struct share_watch *watch, uv_loop_t *loop, struct vips *vips)
{
    *watch = (struct share_watch){.vips = vips,
                                  .request = {.data = watch, .done = on_counts},
                                  .poll = {.data = watch, .done = on_totals}};
    counters_init(&watch->counters, loop);
    watch->counters.scope = &watch->scope;
    watch->counters.skips_half_closed = true; /* A pool may notice that only at the next use. */
    counters_init(&watch->totals, loop);
    watch->totals.scope = &watch->scope;
    watch->totals.skips_flows = true;
    uv_timer_init(loop, &watch->timer);
    watch->timer.data = watch;
}

void share_watch_advance(struct share_watch *watch)
{
    if (!watch->is_active && !queue_empty(&watch->vips->adapted)) {
        watch->is_active = true;
        uv_timer_start(&watch->timer, begin_round, SHARE_PERIOD_MS, 0);
    }
}

void share_watch_stop(struct share_watch *watch)
{
    if (watch->vips != NULL) {
        watch->vips = NULL;
        uv_close((uv_handle_t *)&watch->timer, NULL);
    }
}

void share_watch_free(struct share_watch *watch)
{
    counters_close(&watch->counters);
    counters_close(&watch->totals);
}
