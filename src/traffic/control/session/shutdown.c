#include "traffic/control/session/shutdown.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/dataplane/host/syn_pause.h"

#include <assert.h>
#include <stdlib.h>

/* The time for connections that can't move to finish. New clients wait meanwhile; many give up after 1 s. */
#define DRAIN_MS 500

/* The longest wait for the other nodes to fetch the last flows. */
#define FETCH_MS 1000

#define TICK_MS 10

static_assert(FETCH_MS + FAILOVER_SILENT_MS < SYN_PAUSE_MS, "the pause lasts until the move");

/* Without a leader, the other nodes take the addresses after FAILOVER_SILENT_MS of silence. The
 * drain starts this long after the daemon falls silent, and thus ends just before they do. */
#define SILENT_BEFORE_PAUSE_MS 200

static_assert(SILENT_BEFORE_PAUSE_MS + DRAIN_MS < FAILOVER_SILENT_MS,
              "the drain precedes the move");

static bool carries_affinity(const struct vip *vip)
{
    return vip->plan != NULL && vip->plan->service->affinity_timeout_s != 0 &&
           vip->plan->service->keeps_connections;
}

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
    shutdown->endings = xcalloc(n_answered, sizeof *shutdown->endings);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct route *route = NULL;
        const struct interface *interface;

        if (!vip_is_answered(vip) || vip->is_direct) {
            continue;
        }
        catalog_find(&vips->catalog, &vip->address, &route);
        interface = link_find_place(vips->link, &vip->address,
                                    route == NULL ? vip->failover->parent : route->parent);
        if (interface != NULL) {
            assert(shutdown->n_addresses < n_answered);
            shutdown->n_carried += copies_can_carry(vip);
            shutdown->has_copies |= copies_can_carry(vip) || carries_affinity(vip);
            shutdown->addresses[shutdown->n_addresses++] = (struct paused_address){
                .ip = vip->address, .interface = interface->index, .own_mac = interface->mac};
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

/* The timer only wakes the loop, which then calls shutdown_advance(). */
static void on_tick(uv_timer_t *timer)
{
    (void)timer;
}

void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips)
{
    bool needs_drain;

    shutdown->session = session;
    shutdown->vips = vips;
    list_addresses(shutdown, vips);
    if (shutdown->n_addresses == 0) {
        session_leave(session);
        return;
    }
    if (session_lacks_leader(session) &&
        !(shutdown->has_copies && copies_are_being_fetched(vips->copies))) {
        shutdown->drain = DRAIN_WHILE_SILENT;
    } else {
        shutdown->drain = DRAIN_BEFORE_LEAVING;
        pause_clients(shutdown);
    }
    /* Without a leader, the silence that follows is long enough for the drain. */
    needs_drain = shutdown->n_carried < shutdown->n_addresses && !session_lacks_leader(session);
    copies_leave(vips->copies);
    shutdown->drained_us = clock_monotonic_us() + (needs_drain ? DRAIN_MS * UINT64_C(1000) : 0);
    shutdown->fetched_us = clock_monotonic_us() + FETCH_MS * UINT64_C(1000);
    uv_timer_init(loop, &shutdown->timer);
    uv_timer_start(&shutdown->timer, on_tick, TICK_MS, TICK_MS);
}

void shutdown_advance(struct shutdown *shutdown)
{
    uint64_t now_us;

    if (shutdown->drain == DRAIN_NONE || !uv_is_active((uv_handle_t *)&shutdown->timer)) {
        return;
    }
    now_us = clock_monotonic_us();
    if (now_us < shutdown->drained_us) {
        return;
    }
    if (shutdown->has_copies && !copies_have_left(shutdown->vips->copies)) {
        if (now_us < shutdown->fetched_us) {
            return;
        }
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Some node hasn't fetched the newest connections in time",
                  LOG_INTEGER("waited_ms", FETCH_MS));
    }
    uv_timer_stop(&shutdown->timer);
    session_leave(shutdown->session);
}

void shutdown_finish_drain(struct shutdown *shutdown)
{
    if (shutdown->drain != DRAIN_NONE) {
        uv_close((uv_handle_t *)&shutdown->timer, NULL);
    }
    if (shutdown->drain == DRAIN_WHILE_SILENT) {
        uv_sleep(SILENT_BEFORE_PAUSE_MS);
        pause_clients(shutdown);
        uv_sleep(DRAIN_MS);
    }
    for (size_t i = 0; i < shutdown->n_addresses; i++) {
        const struct vip *vip = vips_find(shutdown->vips, &shutdown->addresses[i].ip);

        if (vip != NULL) {
            copies_prepare_end(vip, &shutdown->endings[i]);
        }
    }
}

void shutdown_close(struct shutdown *shutdown)
{
    syn_relay_finish(shutdown->relay, shutdown->addresses);
    for (size_t i = 0; i < shutdown->n_addresses; i++) {
        if (shutdown->addresses[i].has_moved) {
            flow_ending_run(&shutdown->endings[i]);
        }
        flow_ending_close(&shutdown->endings[i]);
    }
    free(shutdown->endings);
    free(shutdown->addresses);
}
