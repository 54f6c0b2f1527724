#include "traffic/failover/shutdown.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/failover/syn_pause.h"

#include <assert.h>
#include <stdlib.h>

/* The time for open connections to finish. New clients wait meanwhile; many give up after 1 s. */
#define DRAIN_MS 500

/* Without a leader, the other nodes take the addresses after FAILOVER_SILENT_MS of silence. The
 * drain starts this long after the daemon falls silent, and thus ends just before they do. */
#define SILENT_BEFORE_PAUSE_MS 200

static_assert(SILENT_BEFORE_PAUSE_MS + DRAIN_MS < FAILOVER_SILENT_MS,
              "the drain precedes the move");

/* Lists the addresses whose new clients must wait. There are none without another daemon to take
 * them. Direct return needs no wait, because its connections survive a move. */
static void list_addresses(struct shutdown *shutdown, const struct vips *vips)
{
    const size_t n_answered = vips_count_answered(vips);

    if (n_answered == 0 ||
        segments_survey(link_get_segments(vips->link), vips->catalog.history).n_daemons == 0) {
        return;
    }
    shutdown->addresses = xcalloc(n_answered, sizeof *shutdown->addresses);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct route *route = NULL;
        const struct interface *interface;

        if (!vip_is_answered(vip) || vip->is_direct) {
            continue;
        }
        catalog_find(&vips->catalog, &vip->address, &route);
        interface =
            link_find_place(vips->link, &vip->address, route == NULL ? vip->parent : route->parent);
        if (interface != NULL) {
            assert(shutdown->n_addresses < n_answered);
            shutdown->addresses[shutdown->n_addresses++] =
                (struct paused_address){vip->address, interface->index, interface->mac};
        }
    }
}

static void pause_clients(struct shutdown *shutdown)
{
    bool has_failed = false;
    struct error error;

    if (syn_relay_start(shutdown->addresses, shutdown->n_addresses, &shutdown->relay, &error) !=
        ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't pass new connections to the next holders",
                  LOG_TEXT("reason", error.message));
    }
    for (size_t i = 0; i < shutdown->n_addresses; i++) {
        has_failed |= syn_pause_begin(&shutdown->addresses[i].ip, &error) != ERROR_NONE;
    }
    if (has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't make new clients wait for the hand-over",
                  LOG_TEXT("reason", error.message));
    }
}

static void on_drained(uv_timer_t *timer)
{
    session_leave(timer->data);
}

void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips)
{
    list_addresses(shutdown, vips);
    if (shutdown->n_addresses == 0) {
        session_leave(session);
    } else if (session_lacks_leader(session)) {
        shutdown->drain = DRAIN_WHILE_SILENT;
        session_leave(session);
    } else {
        shutdown->drain = DRAIN_BEFORE_LEAVING;
        pause_clients(shutdown);
        uv_timer_init(loop, &shutdown->timer);
        shutdown->timer.data = session;
        uv_update_time(loop);
        uv_timer_start(&shutdown->timer, on_drained, DRAIN_MS, 0);
    }
}

void shutdown_finish_drain(struct shutdown *shutdown)
{
    if (shutdown->drain == DRAIN_BEFORE_LEAVING) {
        uv_close((uv_handle_t *)&shutdown->timer, NULL);
    } else if (shutdown->drain == DRAIN_WHILE_SILENT) {
        uv_sleep(SILENT_BEFORE_PAUSE_MS);
        pause_clients(shutdown);
        uv_sleep(DRAIN_MS);
    }
}

void shutdown_close(struct shutdown *shutdown)
{
    syn_relay_finish(shutdown->relay);
    free(shutdown->addresses);
}
