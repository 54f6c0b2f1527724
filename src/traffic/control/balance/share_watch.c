#include "traffic/control/balance/share_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/nat/connection_events.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/model/balance/slots.h"
#include "traffic/model/plan/shares.h"

static void begin_round(uv_timer_t *timer);
static void on_events(uv_poll_t *poll, int status, int events);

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

static size_t count_slots(const struct plan *plan)
{
    size_t n = 0;

    for (size_t i = 0; i < plan->service->n_ports; i++) {
        const struct spread spread = slots_spread(plan, &plan->service->ports[i]);
        const unsigned picker = slots_choose_picker(&spread);

        n += picker == PICKER_NONE ? 0 : picker_get(picker).n_slots;
    }
    return n;
}

static void await_burst(struct share_watch *watch, bool awaits)
{
    if (watch->listener != NULL && awaits) {
        uv_poll_start(&watch->poll, UV_READABLE, on_events);
    } else if (watch->listener != NULL) {
        uv_poll_stop(&watch->poll);
    }
}

/* Updates the weights, and schedules the next round. READING is NULL if this round has none. */
static void end_round(struct share_watch *watch, const struct shares_reading *reading)
{
    const uint64_t now_ms = clock_monotonic_us() / 1000;
    const uint64_t loop_ms = uv_now(watch->timer.loop);
    struct vips *vips = watch->vips;
    size_t n_slots = 0;

    QUEUE_FOR_EACH(struct vip_rules, rules, &vips->rules->adapted, in_adapted) {
        const bool is_read = reading != NULL && shares_need_readings(rules->shares);

        if (is_read) {
            shares_observe(rules->shares, reading);
        }
        if ((is_read || shares_are_rising(rules->shares)) &&
            vip_rules_adapt_weights(rules->vip, now_ms)) {
            n_slots += count_slots(rules->vip->plan);
        }
    }
    uv_timer_start(&watch->timer, begin_round,
                   share_schedule_end_round(&watch->schedule, n_slots, loop_ms), 0);
    await_burst(watch, share_schedule_allows_burst(&watch->schedule, loop_ms));
}

/* Ends the round with COUNTS. After a FAILURE, which the reader logs, the old corrections stay. */
static void on_counts(void *data, const struct counts *counts, const char *failure)
{
    struct share_watch *watch = data;
    struct shares_reading reading = {.data = counts, .count = count_target};

    if (watch->vips == NULL) {
        return;
    }
    if (failure == NULL) {
        reading.time_ms = counts->read_ms;
        reading.period_ms = share_schedule_note_reading(&watch->schedule, counts->cost_ms,
                                                        uv_now(watch->timer.loop));
    }
    end_round(watch, failure == NULL ? &reading : NULL);
}

/* Limits the next reading to the addresses that need it. False: there are none. */
static bool choose_scope(struct share_watch *watch)
{
    const struct queue *adapted = &watch->vips->rules->adapted;
    bool is_needed = false;

    watch->scope = (struct flows_scope){0};
    QUEUE_FOR_EACH(const struct vip_rules, rules, adapted, in_adapted) {
        if (shares_need_readings(rules->shares)) {
            flows_scope_add(&watch->scope, &rules->vip->address);
            is_needed = true;
        }
    }
    return is_needed;
}

static void open_listener(struct share_watch *watch)
{
    struct error error = ERROR_INIT;
    int rv = nflog_listen(CONNECTION_EVENTS_GROUP, &watch->listener, &error);

    if (rv == ERROR_NONE &&
        uv_poll_init(watch->timer.loop, &watch->poll, mnl_socket_get_fd(watch->listener)) != 0) {
        rv = error_set(&error, ERROR_IO, "The loop can't watch a netlink socket");
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't listen to an NFLOG group; least connections reacts later to a "
                  "connection pool that reconnects",
                  LOG_INTEGER("group", CONNECTION_EVENTS_GROUP), LOG_TEXT("error", error.message));
        nfnetlink_close(watch->listener);
        watch->listener = NULL;
    }
    watch->poll.data = watch;
    watch->has_listened = true;
}

/* Starts counting the connections. The kernel's connection events stay unread meanwhile. */
static void begin_reading(struct share_watch *watch)
{
    if (!watch->has_listened) {
        open_listener(watch);
    }
    uv_timer_stop(&watch->timer);
    await_burst(watch, false);
    counters_read(&watch->counters, &watch->request);
}

static void take_event(void *data, const struct nlmsghdr *message)
{
    struct share_watch *watch = data;
    struct ip address;
    uint16_t port;

    if (connection_events_parse(message, &address, &port)) {
        const struct vip *vip = vips_find(watch->vips, &address);

        watch->has_burst |= vip != NULL && vip->rules->shares != NULL &&
                            shares_note_event(vip->rules->shares, port);
    }
}

static void on_events(uv_poll_t *poll, int status, int events)
{
    struct share_watch *watch = poll->data;

    (void)events;
    watch->has_burst = false;
    /* Lost events are ignored, because the next count of the connections makes up for them. */
    (void)nflog_receive(watch->listener, take_event, watch);
    if (watch->has_burst && choose_scope(watch)) {
        begin_reading(watch);
    } else if (status < 0) {
        await_burst(watch, true); /* libuv stops polling after a socket error, so restart it. */
    }
}

static void begin_round(uv_timer_t *timer)
{
    struct share_watch *watch = timer->data;
    const bool lacks_events =
        watch->has_listened && !queue_empty(&watch->vips->rules->adapted) &&
        (watch->listener == NULL || forwarding_get_gaps(watch->vips->forwarding).lacks_log);

    findings_set(watch->vips->findings, OWNER_SHARE_WATCH,
                 lacks_events ? CODE_NFLOG_MISSING_FOR_BALANCE : CODE_NONE, NULL);
    if (queue_empty(&watch->vips->rules->adapted)) {
        watch->is_active = false;
        await_burst(watch, false);
    } else if (uv_now(timer->loop) >= watch->schedule.next_reading_ms && choose_scope(watch)) {
        begin_reading(watch);
    } else {
        end_round(watch, NULL);
    }
}

void share_watch_start(struct share_watch *watch, uv_loop_t *loop, struct vips *vips)
{
    *watch = (struct share_watch){.vips = vips, .request = {.data = watch, .done = on_counts}};
    counters_init(&watch->counters, forwarding_get_flow_reader(vips->forwarding));
    watch->counters.scope = &watch->scope;
    /* A connection counts as closed once the target closes it; the client may close much later. */
    watch->counters.skips_half_closed = true;
    uv_timer_init(loop, &watch->timer);
    watch->timer.data = watch;
}

void share_watch_advance(struct share_watch *watch)
{
    if (!watch->is_active && !queue_empty(&watch->vips->rules->adapted)) {
        watch->is_active = true;
        uv_timer_start(&watch->timer, begin_round, SHARE_PERIOD_MS, 0);
    }
}

void share_watch_stop(struct share_watch *watch)
{
    if (watch->vips != NULL) {
        watch->vips = NULL;
        uv_close((uv_handle_t *)&watch->timer, NULL);
        if (watch->listener != NULL) {
            uv_close((uv_handle_t *)&watch->poll, NULL);
        }
    }
}

void share_watch_free(struct share_watch *watch)
{
    counters_close(&watch->counters);
    nfnetlink_close(watch->listener);
}
