#include "traffic/control/session/session.h"

#include "base/clock.h"
#include "base/log.h"
#include "rules/traffic/failover.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/session/reports.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/vip_rules.h"

#include <sys/param.h>

/* Short, so that a request that waits for a dead leader is soon repeated to the new one. */
#define LEASE_TIMEOUT_MS LEASE_INTERVAL_MS

/* How long to wait for a leader before reading the local replica; longer than an election. */
#define LEADER_WAIT_US      UINT64_C(1000000)
#define IDENTITY_TIMEOUT_MS 1000

#define HEALTH_TIMEOUT_MS 5000
#define HEALTH_PAUSE_MS   50 /* The pause between health reports, so that changes share a batch. */
#define HEALTH_RETRY_MS   500

/* How long lbstated may be unreachable without a warning: at our start, and after a lost watch. */
#define START_QUIET_MS 15000
#define LOSS_QUIET_MS  2000

/* How long a leaving node waits for the leader to move its addresses to other members. */
#define HAND_OVER_MS 5000

/* How long a stop waits for the removal of rules that still balance an address that has moved. */
#define LAST_COMMIT_MS 2000

static uint64_t after_ms(uint64_t start_us, uint64_t ms)
{
    return start_us + ms * 1000;
}

static void on_event(void *data, const struct lbstate_watch_event *event)
{
    struct session *session = data;
    struct catalog *catalog = &session->vips->catalog;
    bool was_emptied = catalog->is_emptied;

    session->revision = event->revision;
    if (!session->is_connected) {
        log_event(LOG_LEVEL_INFO, "store", "Following the records",
                  LOG_INTEGER("revision", session->revision));
        session->vips->has_news = true;
        session->is_connected = true;
    }
    catalog_apply(catalog, event);
    if (catalog->is_emptied && !was_emptied) {
        log_event(LOG_LEVEL_ERROR, "store", "All records are gone",
                  LOG_TEXT("reason", REPORTS_EMPTIED));
    }
}

static void on_loss(void *data, const char *reason)
{
    struct session *session = data;
    uint64_t now_us = clock_monotonic_us();

    if (session->is_connected) {
        session->vips->has_news = true;
        session->is_connected = false;
        session->warns_us = after_ms(now_us, LOSS_QUIET_MS);
    }
    if (now_us >= session->warns_us) {
        log_event(LOG_LEVEL_WARNING, "store", "Can't follow the records; the rules stay",
                  LOG_TEXT("reason", reason));
        session->warns_us = CLOCK_NEVER_US;
    }
}

static void take_verdicts(struct link *link, const json_t *verdicts)
{
    for (size_t i = 0; i < json_array_size(verdicts); i++) {
        const json_t *item = json_array_get(verdicts, i);
        const char *name = json_string_value(json_object_get(item, "name"));
        const char *hint = json_string_value(json_object_get(item, "hint"));
        struct ip address;

        if (name != NULL) {
            segments_judge(link_get_segments(link), name,
                           split_status_parse(json_string_value(json_object_get(item, "verdict"))),
                           hint != NULL && ip_parse(hint, &address) ? &address : NULL);
        }
    }
}

static bool has_id(const json_t *ids, const json_t *id)
{
    for (size_t i = 0; i < json_array_size(ids); i++) {
        if (json_equal(json_array_get(ids, i), id)) {
            return true;
        }
    }
    return false;
}

/* A member that serves again may have had this node's addresses, if only by the rules of its last
 * run. */
static void take_serving(struct session *session, json_t *serving)
{
    for (size_t i = 0; i < json_array_size(serving); i++) {
        const json_t *item = json_array_get(serving, i);
        const uint64_t id = (uint64_t)json_integer_value(item);

        vip_failover_note_serving(session->vips, id);
        if (session->serving != NULL && id != session->vips->member_id &&
            !has_id(session->serving, item)) {
            vip_failover_note_gap(session->vips);
        }
    }
    json_decref(session->serving);
    session->serving = json_incref(serving);
}

static void on_lease_done(void *data, const json_t *metadata)
{
    struct session *session = data;
    uint64_t member_id = (uint64_t)json_integer_value(json_object_get(metadata, "member_id"));
    bool is_refused = metadata == NULL && session->lease.status != 0;

    session->has_lease_failed = metadata == NULL;
    if (!is_refused) {
        session->copy_due_us = 0;
    } else if (session->copy_due_us == 0) {
        session->copy_due_us = clock_monotonic_us() + LEADER_WAIT_US;
    }
    vip_failover_note_lease(session->vips, is_refused);
    if (member_id == 0) {
        return;
    }
    session->vips->failovers->n_members =
        (size_t)json_integer_value(json_object_get(metadata, "members"));
    take_serving(session, json_object_get(metadata, "serving"));
    protected_addresses_read_members(session->vips->protected_addresses, metadata);
    controller_set_evacuated(session->vips, json_is_true(json_object_get(metadata, "evacuated")));
    catalog_set_level(&session->vips->catalog,
                      json_integer_value(json_object_get(metadata, "level")));
    take_verdicts(session->vips->link, json_object_get(metadata, "links"));
    if (session->stop == SESSION_LEAVE_SENT) {
        session->stop = SESSION_LEFT;
        session->left_revision = json_integer_value(json_object_get(metadata, "revision"));
    }
    if (!session->had_lease || member_id != session->vips->member_id) {
        session->had_lease = true;
        log_event(LOG_LEVEL_INFO, "store", "Has a lease",
                  LOG_TEXT("member", json_string_value(json_object_get(metadata, "member"))));
        controller_set_member(session->vips, member_id);
    }
    /* Don't replace a lease that still waits for the watch to reach its revision. Otherwise a watch
     * that lags would never reach the newest lease's revision, and no lease would take effect. */
    if (session->confirms_until_us <= clock_monotonic_us()) {
        session->confirms_until_us = after_ms(session->lease.sent_us, LEASE_FRESH_MS);
        session->confirms_revision = json_integer_value(json_object_get(metadata, "revision"));
    }
}

static void on_health_done(void *data, const json_t *metadata)
{
    struct session *session = data;
    uint64_t pause_ms = HEALTH_PAUSE_MS;

    if (metadata == NULL) {
        queue_move(&session->vips->reports->health, &session->reported);
        pause_ms = HEALTH_RETRY_MS;
    }
    while (queue_pop(&session->reported) != NULL) {
    }
    session->health_due_us = after_ms(clock_monotonic_us(), pause_ms);
}

static int confirm(struct session *session, uint64_t now_us, struct error *error)
{
    if (session->confirms_until_us <= now_us || !session->is_connected ||
        !session->vips->catalog.is_loaded || session->revision < session->confirms_revision) {
        return ERROR_NONE;
    }
    /* After a restart, this node may serve another node's address, but accept no new ones until its
     * rules are loaded. With a valid lease that would look like maintenance, and the node would
     * lose the address. So the lease takes effect only after the load. */
    if (!session->vips->rules->has_committed && session->vips->n_in_state[VIP_STAND_IN] > 0) {
        return ERROR_NONE;
    }
    controller_confirm(session->vips, session->confirms_until_us);
    session->confirms_until_us = 0;
    return controller_settle(session->vips, error);
}

static bool is_leaving(const struct session *session)
{
    return session->stop >= SESSION_LEAVE_WANTED;
}

/* Returns the phase for the lease. A node without the watch or its member id is `starting`, because
 * it wouldn't learn of an address that the leader gives it. */
static const char *phase_of(const struct session *session)
{
    if (session->stop != SESSION_RUNNING) {
        return is_leaving(session) ? "leaving" : "stopping";
    }
    return session->vips->rules->has_committed && session->is_connected && session->had_lease
               ? "serving"
               : "starting";
}

static void renew_lease(struct session *session, uint64_t now_us)
{
    bool is_stopping = session->stop == SESSION_STOP_WANTED;
    bool has_news = session->vips->has_news || findings_have_news(session->vips->findings);
    uint64_t left_ms;

    if (session->lease.is_busy || session->stop == SESSION_STOP_SENT ||
        (now_us < session->lease_due_us && !has_news && !is_stopping)) {
        return;
    }
    if (is_stopping) {
        session->stop = SESSION_STOP_SENT;
    } else if (session->stop == SESSION_LEAVE_WANTED) {
        session->stop = SESSION_LEAVE_SENT;
    }
    /* Send the next lease early if it can then tell the leader that another holder is dead. */
    left_ms = reports_write_lease(session->vips, phase_of(session), &session->lease.body);
    session->vips->has_news = false;
    session->lease_due_us = after_ms(now_us, MIN(left_ms + 1, LEASE_INTERVAL_MS));
    caller_send(&session->lease);
}

/* True: health reports can be sent. A leaving node sends none: the leader deletes the health of
 * addresses that no other node can take, and a report would restore it with nobody to renew it. */
static bool has_reports(const struct session *session)
{
    return !is_leaving(session) && !session->health.is_busy &&
           !queue_empty(&session->vips->reports->health);
}

static bool awaits_kernel(const struct session *session)
{
    return node_rules_balance_after_move(session->vips->rules) &&
           clock_monotonic_us() < session->leaves_us;
}

bool session_lacks_leader(const struct session *session)
{
    return session->has_lease_failed && !link_is_confirmed(session->vips->link);
}

/* True: this node still holds an address that some other node could take. */
static bool awaits_moves(struct vips *vips)
{
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        if (vip->is_assigned) {
            const struct catalog_record *record = catalog_find(&vips->catalog, &vip->address, NULL);

            if (record == NULL || !record->is_stranded) {
                return true;
            }
        }
    }
    return false;
}

static void end_leaving(struct session *session, uint64_t now_us)
{
    size_t n_assigned = session->vips->reports->n_assigned;

    if (session->stop == SESSION_LEFT && session->revision >= session->left_revision &&
        !awaits_moves(session->vips) && !awaits_kernel(session)) {
        log_event(LOG_LEVEL_INFO, "traffic", "Gave up all addresses");
        session->has_left = true;
    } else if (now_us >= session->leaves_us ||
               (session_lacks_leader(session) && !awaits_kernel(session))) {
        log_event(n_assigned > 0 ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, "traffic",
                  "No leader has taken the addresses away in time",
                  LOG_INTEGER("addresses", n_assigned));
        session->has_left = true;
    }
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer;
}

/* Restarts the watch if the catalog needs all records again. The old records serve meanwhile. */
static int reload(struct session *session, struct error *error)
{
    struct catalog *catalog = &session->vips->catalog;

    if (!catalog->must_reload || catalog->awaits_level) {
        return ERROR_NONE;
    }
    catalog->must_reload = false;
    follower_close(&session->follower);
    return follower_open(&session->follower, &session->follower_options, error);
}

static void on_identity(void *data, const json_t *metadata)
{
    struct session *session = data;
    uint64_t member_id = (uint64_t)json_integer_value(json_object_get(metadata, "member_id"));

    if (member_id == 0) {
        session->copy_due_us = 0;
    } else if (session->vips->member_id == 0) {
        session->vips->failovers->n_members =
            (size_t)json_integer_value(json_object_get(metadata, "members"));
        protected_addresses_read_members(session->vips->protected_addresses, metadata);
        catalog_set_level(&session->vips->catalog,
                          json_integer_value(json_object_get(metadata, "level")));
        controller_set_member(session->vips, member_id);
    }
}

static void on_copy_event(void *data, const struct lbstate_watch_event *event)
{
    struct session *session = data;

    if (event->type != LBSTATE_WATCH_ALL || session->vips->catalog.is_loaded) {
        return;
    }
    log_event(LOG_LEVEL_INFO, "store", "No leader answers; serving from this member's own copy",
              LOG_INTEGER("revision", event->revision));
    controller_recheck_health(session->vips);
    catalog_apply(&session->vips->catalog, event);
}

/* Logs only at debug level, because on_loss() warns about lbstated. */
static void on_copy_loss(void *data, const char *reason)
{
    (void)data;
    log_event(LOG_LEVEL_DEBUG, "store", "Can't read this member's own copy",
              LOG_TEXT("reason", reason));
}

/* Lets a node serve after a start without a leader. Once lbstated has refused leases for a second,
 * reads the member id and the records from the local replica, unless they are known. These may be
 * old, so the node asks the other daemons whether they have an address before it answers for it. */
static int read_own_copy(struct session *session, struct error *error)
{
    const struct vips *vips = session->vips;
    struct follower_options options = session->follower_options;
    int rv = follower_check(&session->copy_follower, error);

    /* Stop watching the replica once the records are loaded. They change only under a leader, and
     * the main watch gets those changes. */
    if (vips->catalog.is_loaded) {
        follower_close(&session->copy_follower);
    }
    if (rv != ERROR_NONE || session->copy_due_us == 0 ||
        clock_monotonic_us() < session->copy_due_us) {
        return rv;
    }
    if (vips->member_id == 0 && !session->identity.is_busy) {
        caller_send(&session->identity);
    }
    if (vips->member_id == 0 || vips->catalog.is_loaded || session->has_followed_copy) {
        return ERROR_NONE;
    }
    session->has_followed_copy = true;
    options.is_local = true;
    options.on_event = on_copy_event;
    options.on_loss = on_copy_loss;
    return follower_open(&session->copy_follower, &options, error);
}

int session_advance(struct session *session, struct error *error)
{
    uint64_t due_us = CLOCK_NEVER_US;
    uint64_t now_us;
    int rv = follower_check(&session->follower, error);

    rv = rv != ERROR_NONE ? rv : reload(session, error);
    rv = rv != ERROR_NONE ? rv : read_own_copy(session, error);
    rv = rv != ERROR_NONE ? rv : controller_settle(session->vips, error);
    now_us = clock_monotonic_us();
    rv = rv != ERROR_NONE ? rv : confirm(session, now_us, error);
    if (rv == ERROR_NONE) {
        renew_lease(session, now_us);
    }
    if (rv == ERROR_NONE && has_reports(session) && now_us >= session->health_due_us) {
        reports_write_health(session->vips, &session->vips->reports->health, &session->reported,
                             &session->health.body);
        caller_send(&session->health);
    }
    if (is_leaving(session)) {
        end_leaving(session, now_us);
    }
    if (!session->lease.is_busy) {
        due_us = session->lease_due_us;
    }
    if (has_reports(session)) {
        due_us = MIN(due_us, session->health_due_us);
    }
    if (due_us != CLOCK_NEVER_US) {
        uv_update_time(session->timer.loop);
        uv_timer_start(&session->timer, on_timer, (uint64_t)clock_poll_timeout_ms(due_us), 0);
    }
    return rv;
}

void session_stop(struct session *session)
{
    if (session->stop == SESSION_RUNNING) {
        session->stop = SESSION_STOP_WANTED;
        session->leaves_us = after_ms(clock_monotonic_us(), LAST_COMMIT_MS);
        session->vips->is_stopping = true;
    }
}

void session_leave(struct session *session)
{
    if (session->stop == SESSION_RUNNING) {
        session->stop = SESSION_LEAVE_WANTED;
        session->leaves_us = after_ms(clock_monotonic_us(), HAND_OVER_MS);
        controller_leave(session->vips);
    }
}

bool session_has_stopped(const struct session *session)
{
    return session->has_left || (session->stop == SESSION_STOP_SENT && !session->lease.is_busy &&
                                 !awaits_kernel(session));
}

int session_open(struct session *session, uv_loop_t *loop, const char *socket, struct vips *vips,
                 struct error *error)
{
    uint64_t quiet_until_us = after_ms(clock_monotonic_us(), START_QUIET_MS);
    const struct follower_options follower = {
        .loop = loop, .socket = socket, .data = session, .on_event = on_event, .on_loss = on_loss};
    const struct caller_options lease = {.loop = loop,
                                         .socket = socket,
                                         .method = "PUT",
                                         .path = SESSION_LEASE_PATH,
                                         .timeout_ms = LEASE_TIMEOUT_MS,
                                         .quiet_until_us = quiet_until_us,
                                         .data = session,
                                         .done = on_lease_done};
    const struct caller_options health = {.loop = loop,
                                          .socket = socket,
                                          .method = "POST",
                                          .path = "/internal/traffic/health",
                                          .timeout_ms = HEALTH_TIMEOUT_MS,
                                          .quiet_until_us = quiet_until_us,
                                          .data = session,
                                          .done = on_health_done};
    const struct caller_options identity = {.loop = loop,
                                            .socket = socket,
                                            .method = "GET",
                                            .path = "/internal/traffic/member",
                                            .timeout_ms = IDENTITY_TIMEOUT_MS,
                                            .quiet_until_us = CLOCK_NEVER_US,
                                            .data = session,
                                            .done = on_identity};
    int rv;

    *session =
        (struct session){.vips = vips, .follower_options = follower, .warns_us = quiet_until_us};
    vips->catalog.awaits_level = true;
    queue_init(&session->reported);
    uv_timer_init(loop, &session->timer);
    rv = caller_open(&session->lease, &lease, error);
    rv = rv != ERROR_NONE ? rv : caller_open(&session->health, &health, error);
    rv = rv != ERROR_NONE ? rv : caller_open(&session->identity, &identity, error);
    return rv != ERROR_NONE ? rv : follower_open(&session->follower, &follower, error);
}

void session_close(struct session *session)
{
    if (session->vips == NULL) {
        return;
    }
    follower_close(&session->follower);
    follower_close(&session->copy_follower);
    caller_close(&session->identity);
    caller_close(&session->health);
    caller_close(&session->lease);
    json_decref(session->serving);
    uv_close((uv_handle_t *)&session->timer, NULL);
}
