#include "traffic/shutdown.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/kernel/syn_pause.h"

/* Half of the second after which a client repeats its SYN. The move has the other half. */
#define DRAIN_MS 500

/* Without another daemon on the link, clients would wait in vain. */
static bool pause_clients(const struct vips *vips)
{
    struct error error;

    if (vips_count_answered(vips) == 0 ||
        segments_survey(link_get_segments(vips->link), vips->catalog.history).n_daemons == 0) {
        return false;
    }
    if (syn_pause_begin(&error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't make new clients wait for the hand-over",
                  LOG_TEXT("reason", error.message));
        return false;
    }
    return true;
}

static void on_drained(uv_timer_t *timer)
{
    session_leave(timer->data);
}

/* Without a leader, the others take the addresses when this daemon has been silent for a while. So it falls
 * silent at once, and the connections finish meanwhile. */
void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips)
{
    const bool drains = pause_clients(vips);

    shutdown->has_begun = true;
    shutdown->drained_us = clock_monotonic_us() + (drains ? DRAIN_MS * UINT64_C(1000) : 0);
    uv_timer_init(loop, &shutdown->timer);
    shutdown->timer.data = session;
    if (drains && !session_lacks_leader(session)) {
        uv_timer_start(&shutdown->timer, on_drained, DRAIN_MS, 0);
    } else {
        session_leave(session);
    }
}

void shutdown_finish(struct shutdown *shutdown)
{
    if (shutdown->has_begun) {
        uv_close((uv_handle_t *)&shutdown->timer, NULL);
        uv_sleep((unsigned)clock_poll_timeout_ms(shutdown->drained_us));
    }
}
