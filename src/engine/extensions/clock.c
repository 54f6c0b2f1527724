/* Changes the interval of Raft's clock. At each tick a leader sends heartbeats, and other nodes
 * check whether to start an election.
 *
 * The engine never changes the interval. It must be short, because a follower learns only from the
 * leader's next message that an entry is committed. But these ticks are nearly all the work of an
 * idle node. So this file makes the interval short while entries are applied and during an
 * election, and long otherwise. It also ticks whenever failover.h needs it. */
#include "engine/raft_types.h"
#include "engine/state.h"

static void on_tick(uv_timer_t *timer)
{
    struct engine_control *control = engine_state();

    engine_watch_files(control);
    engine_keep_source(control);
    engine_vacuum_tick(control);
    engine_progress_update(control);
    control->tick(timer);
}

void engine_control_note_gone(struct engine_leader *leader, uint64_t id)
{
    pthread_mutex_lock(&leader->mutex);
    if (leader->wake != NULL && id == leader->followed_id) {
        leader->gone_id = id;
        uv_async_send(leader->wake);
    }
    pthread_mutex_unlock(&leader->mutex);
}

static void on_wake(uv_async_t *wake)
{
    struct engine_control *control = wake->data;
    uint64_t gone_id;

    pthread_mutex_lock(&control->leader->mutex);
    gone_id = control->leader->gone_id;
    control->leader->gone_id = 0;
    pthread_mutex_unlock(&control->leader->mutex);
    failover_note_gone(&control->failover, control->raft, gone_id);
    on_tick(control->clock);
}

static void set_wake(struct engine_leader *leader, uv_async_t *wake)
{
    pthread_mutex_lock(&leader->mutex);
    leader->wake = wake;
    pthread_mutex_unlock(&leader->mutex);
}

/* After a failure the node notices a dead leader only by its silence. */
static void open_wake(struct engine_control *control)
{
    if (control->leader != NULL && uv_async_init(control->loop, &control->wake, on_wake) == 0) {
        control->wake.data = control;
        set_wake(control->leader, &control->wake);
    }
}

void engine_clock_detach(struct engine_control *control)
{
    if (control->leader != NULL) {
        set_wake(control->leader, NULL);
    }
}

/* The engine's loop ends only when all its handles are closed. */
void __wrap_uv_close(uv_handle_t *handle, uv_close_cb closed)
{
    struct engine_control *control = engine_state();

    if (control != NULL && handle == (uv_handle_t *)control->clock && control->wake.data != NULL) {
        engine_clock_detach(control);
        __real_uv_close((uv_handle_t *)&control->wake, NULL);
    }
    __real_uv_close(handle, closed);
}

/* Stores the timer of Raft's clock, which is the only repeating timer that raft_start() starts. */
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat)
{
    struct engine_control *control = engine_state();

    if (control != NULL && control->clock == NULL && repeat > 0) {
        control->loop = timer->loop;
        control->clock = timer;
        control->tick = tick;
        control->quick_ms = (unsigned)repeat;
        control->pace_ms = (unsigned)repeat;
        tick = on_tick;
        open_wake(control);
    }
    return __real_uv_timer_start(timer, tick, timeout, repeat);
}

static void set_pace(struct engine_control *control, unsigned ms)
{
    if (control->clock != NULL && control->pace_ms != ms &&
        !uv_is_closing((uv_handle_t *)control->clock)) {
        control->pace_ms = ms;
        __real_uv_timer_start(control->clock, on_tick, ms, ms);
    }
}

void engine_clock_ticked(struct engine_control *control)
{
    unsigned ms = atomic_load(&control->heartbeat_ms);

    engine_keep_flushed(control, raft_last_applied(control->raft));
    engine_end_hiding(control, raft_last_applied(control->raft), control->pace_ms);
    engine_report_applied(control, raft_last_applied(control->raft));
    (void)engine_is_below_floor(control);
    engine_age_announcements(control, control->pace_ms);
    if (control->has_applied || ms < control->quick_ms ||
        (int)raft_state(control->raft) == RAFT_CANDIDATE) {
        ms = control->quick_ms;
    }
    control->has_applied = false;
    set_pace(control, failover_next_tick_ms(&control->failover, control->raft, ms));
}

void engine_clock_hurry(struct engine_control *control)
{
    control->has_applied = true;
    if (control->pace_ms > control->quick_ms) {
        set_pace(control, control->quick_ms);
    }
}
