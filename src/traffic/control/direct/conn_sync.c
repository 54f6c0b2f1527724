#include "traffic/control/direct/conn_sync.h"

#include "base/log.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "traffic/control/tenants/tenants.h"
#include "traffic/control/vip/flow_sync.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/sync/round.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The pause between readings of the maps is a multiple of a reading's CPU time, within bounds. */
#define PAUSE_MS     400
#define PAUSE_FACTOR 9
#define PAUSE_MAX_MS 10000
#define HURRY_FACTOR 10 /* Divides the pause while the last reading has left elements unread. */

/* A warning is logged after this many failed rounds in a row. A few failures are normal while a
 * deleted nftables table is being restored. */
#define QUIET_FAILURES 8

struct version {
    struct audited audited;
    struct ip address;
    struct hash_entry entry;
    struct queue in_retired;
    bool is_busy[];
};

struct conn_sync {
    struct vips *vips; /* NULL after conn_sync_close(). */
    struct forwarding *forwarding;
    uv_timer_t timer;
    struct hash_table versions;
    struct queue retired; /* Of struct version: old services that a running round may still use. */
    bool has_new_services;
    bool must_read;
    bool is_restoring; /* The rules drop unknown segments until the maps are complete again. */
    bool must_restore; /* No round has started since the rules were loaded. */
    struct buffer received;
    struct removed_targets removed_targets;
    struct queue questions;
    struct queue visitors;
    struct buffer counts; /* Of struct count: each target's open connections at the last audit. */
    int64_t horizon;
    int64_t newest_revision;
    int64_t last_revision; /* The catalog's revision when a round last began to read the maps. */
    unsigned n_failures;   /* Failed rounds in a row. */

    /* While a round runs, the worker thread owns the members below. */
    bool is_running;
    uv_work_t work;
    struct round round;
    struct queue answered;
    struct queue visiting;
    size_t n_taken; /* The received notes and targets that the running round has taken. */
    int64_t round_horizon;
    int64_t round_revision;
    /* The sync table has all connections that this node balanced before this catalog revision. */
    int64_t read_revision;
    bool is_current;
    struct error error;
};

static void advance(struct conn_sync *conn_sync);

bool conn_sync_is_active(const struct conn_sync *conn_sync)
{
    return conn_sync->versions.n_entries > 0;
}

static struct version *find_version(const struct conn_sync *conn_sync, const struct ip *address)
{
    return hash_table_object(hash_table_find(&conn_sync->versions, address, sizeof *address),
                             struct version, entry);
}

static void retire(struct conn_sync *conn_sync, struct version *version)
{
    hash_table_remove(&conn_sync->versions, &version->entry);
    queue_push(&conn_sync->retired, &version->in_retired);
    conn_sync->has_new_services = true;
}

static void free_retired(struct conn_sync *conn_sync)
{
    struct queue *retired = &conn_sync->retired;

    QUEUE_FOR_EACH_SAFE(struct version, version, retired, in_retired) {
        plan_unref(version->audited.plan);
        free(version);
    }
    queue_init(retired);
}

static void on_timer(uv_timer_t *timer)
{
    struct conn_sync *conn_sync = timer->data;

    conn_sync->must_read = true;
    advance(conn_sync);
}

static void on_loading(void *data, const struct ip *address)
{
    struct version *version = find_version(data, address);

    if (version != NULL) {
        atomic_store(&version->audited.is_outdated, true);
    }
}

static void on_loaded(void *data, const struct ip *address, const struct plan *plan, bool is_held)
{
    struct conn_sync *conn_sync = data;
    struct version *version = find_version(conn_sync, address);
    uint32_t key_address;
    size_t n_backends;

    if (version != NULL) {
        retire(conn_sync, version);
    }
    if (plan == NULL || !plan->service->is_direct) {
        return;
    }
    if (version != NULL && version->audited.plan->version != plan->version) {
        removed_targets_note_change(&conn_sync->removed_targets, version->audited.plan->service,
                                    plan->service, note_clock_s());
    }
    n_backends = nat_count_backends(plan->service);
    version = xcalloc(1, sizeof *version + n_backends * sizeof(bool));
    version->address = *address;
    version->audited.plan = plan_ref(plan);
    version->audited.family = (uint8_t)address->family;
    key_address = direct_key_address(address);
    memcpy(version->audited.address, &key_address, sizeof key_address);
    version->audited.is_held = is_held;
    version->audited.n_backends = n_backends;
    version->audited.is_busy = version->is_busy;
    hash_table_add(&conn_sync->versions, &version->entry, &version->address, sizeof *address);
    conn_sync->has_new_services = true;
    if (!uv_is_active((uv_handle_t *)&conn_sync->timer) && !conn_sync->is_running) {
        uv_timer_start(&conn_sync->timer, on_timer, 0, 0);
    }
}

static void on_direct_rules(void *data)
{
    struct conn_sync *conn_sync = data;

    if (conn_sync->vips != NULL) {
        conn_sync->is_restoring = true;
        conn_sync->must_restore = true;
        removed_targets_mark_due(&conn_sync->removed_targets);
        advance(conn_sync);
    }
}

/* -- In the worker thread -------------------------------------------------- */

static void write_answer(const struct conn_sync *conn_sync, struct conn_sync_question *question)
{
    struct json_writer *w = question->writer;
    int64_t cursor = question->cursor;
    struct buffer text = {0};
    bool has_more =
        sync_table_write_page(&conn_sync->round.sync_table, &cursor, note_clock_s(), &text);
    const char *flows = buffer_string(&text);

    question->has_notes = text.size > 0;
    if (flows == NULL) {
        json_write_member(w, "unanswered", "Its lbtrafficd is out of memory");
        json_write_member(w, "code", RPC_CODE_BUSY);
    } else {
        json_write_member(w, "flows", flows);
        json_write_integer_member(w, "cursor", cursor);
        json_write_bool_member(w, "more", has_more);
        json_write_integer_member(w, "revision", conn_sync->read_revision);
        json_write_bool_member(w, "current", conn_sync->is_current);
    }
    buffer_close(&text);
}

static bool has_read_all(const struct round *round)
{
    return round->reads && !round->has_more && !round->is_flooded;
}

static void show_entry(void *data, struct sync_table_entry *entry)
{
    const struct conn_sync *conn_sync = data;

    QUEUE_FOR_EACH(const struct conn_sync_visitor, visitor, &conn_sync->visiting, link) {
        visitor->visit(visitor->data, entry);
    }
}

static void run(uv_work_t *work)
{
    struct conn_sync *conn_sync = work->data;

    if (round_run(&conn_sync->round, &conn_sync->error) == ERROR_NONE &&
        has_read_all(&conn_sync->round)) {
        conn_sync->read_revision = conn_sync->round_revision;
    }
    QUEUE_FOR_EACH(struct conn_sync_question, i, &conn_sync->answered, link) {
        write_answer(conn_sync, i);
    }
    if (!queue_empty(&conn_sync->visiting)) {
        sync_table_visit(&conn_sync->round.sync_table, 0, show_entry, conn_sync);
    }
}

/* -- On the loop ----------------------------------------------------------- */

static void finish_questions(struct conn_sync *conn_sync, struct queue *questions)
{
    QUEUE_FOR_EACH_POP(const struct conn_sync_question, question, questions, link) {
        if (question->has_notes) {
            json_write_key(question->writer, "removed");
            removed_targets_write(&conn_sync->removed_targets, question->writer);
        }
        question->done(question->data);
    }
}

static void finish_visits(const struct conn_sync *conn_sync, struct queue *visitors)
{
    QUEUE_FOR_EACH_POP(const struct conn_sync_visitor, visitor, visitors, link) {
        visitor->done(visitor->data, &conn_sync->removed_targets);
    }
}

static void report_drained(const struct conn_sync *conn_sync, const struct version *version)
{
    const struct catalog_record *record =
        catalog_find(&conn_sync->vips->catalog, &version->address, NULL);
    struct vip *vip = vips_find(conn_sync->vips, &version->address);

    if (record == NULL ||
        record->revision > MIN(conn_sync->round_horizon, conn_sync->read_revision) || vip == NULL ||
        vip->health == NULL || vip->health->version != version->audited.plan->version) {
        return;
    }
    for (size_t i = 0; i < MIN(version->audited.n_backends, vip->health->n_backends); i++) {
        if (!version->is_busy[i] && vip->health->is_swept[i] && !vip->health->is_drained[i]) {
            health_set_drained(vip->health, i);
            vips_mark(vip);
        }
    }
}

static void log_failure(struct conn_sync *conn_sync)
{
    bool has_failed = conn_sync->error.code != ERROR_NONE;

    if (has_failed && ++conn_sync->n_failures == QUIET_FAILURES) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't follow the direct connections; trying again",
                  LOG_TEXT("error", conn_sync->error.message));
    } else if (!has_failed && conn_sync->round.reads) {
        conn_sync->n_failures = 0;
    }
}

static void report_room(const struct conn_sync *conn_sync)
{
    const bool is_full = conn_sync->round.is_flooded || conn_sync->round.audit.was_over_limit;

    findings_set(conn_sync->vips->findings, OWNER_CONN_SYNC,
                 is_full ? CODE_DSR_TABLE_FULL : CODE_NONE, NULL);
}

/* Finds the tenants that are over their quota of open DSR connections. The quotas divide
 * AUDIT_TIGHT entries, because a fuller sync table begins to drop silent connections. */
static void judge_tenants(const struct conn_sync *conn_sync)
{
    const struct round *round = &conn_sync->round;
    struct usage_counts counts = {0};
    size_t n_open = 0;

    for (size_t i = 0; i < round->n_services; i++) {
        const struct audited *audited = round->services[i];

        n_open += audited->n_open;
        if (audited->plan->service->tenant != 0) {
            usage_counts_add(&counts, audited->plan->service->tenant, audited->n_open);
        }
    }
    tenants_judge(conn_sync->vips->tenants, BOUND_DIRECT, &counts, AUDIT_TIGHT, n_open);
    usage_counts_close(&counts);
}

static void take_results(struct conn_sync *conn_sync)
{
    struct round *round = &conn_sync->round;
    uint64_t pause_ms = MIN(MAX(PAUSE_FACTOR * round->search_us / 1000, PAUSE_MS), PAUSE_MAX_MS);

    conn_sync->is_restoring |= round->ends_restoring && conn_sync->error.code != ERROR_NONE;
    log_failure(conn_sync);
    report_room(conn_sync);
    if (round->has_audited) {
        buffer_close(&conn_sync->counts);
        conn_sync->counts = round->audit.counts;
        round->audit.counts = (struct buffer){0};
        removed_targets_note_use(&conn_sync->removed_targets, &round->audit.orphans,
                                 note_clock_s());
        judge_tenants(conn_sync);
    }
    for (size_t i = 0; i < round->n_services && has_read_all(round); i++) {
        const struct version *version = (const struct version *)round->services[i];

        if (version->audited.n_backends > 0 && version->audited.is_held &&
            conn_sync->error.code == ERROR_NONE && !atomic_load(&version->audited.is_outdated)) {
            report_drained(conn_sync, version);
        }
    }
    if (round->reads || !uv_is_active((uv_handle_t *)&conn_sync->timer)) {
        uv_timer_start(&conn_sync->timer, on_timer,
                       round->has_more ? pause_ms / HURRY_FACTOR : pause_ms, 0);
    }
}

static void forget_all(struct conn_sync *conn_sync)
{
    finish_visits(conn_sync, &conn_sync->visitors);
    free_retired(conn_sync);
    free((void *)conn_sync->round.services);
    conn_sync->round.services = NULL;
    conn_sync->round.n_services = 0;
    round_clear(&conn_sync->round);
    removed_targets_close(&conn_sync->removed_targets);
    buffer_close(&conn_sync->received);
    buffer_close(&conn_sync->counts);
}

static void on_closed(uv_handle_t *handle)
{
    struct conn_sync *conn_sync = handle->data;

    finish_questions(conn_sync, &conn_sync->questions);
    HASH_TABLE_FOR_EACH_SAFE(struct version, version, &conn_sync->versions, entry) {
        retire(conn_sync, version);
    }
    hash_table_close(&conn_sync->versions);
    forget_all(conn_sync);
    forwarding_unobserve(conn_sync->forwarding);
    free(conn_sync);
}

static void finish(uv_work_t *work, int status)
{
    struct conn_sync *conn_sync = work->data;

    assert(status == 0);
    if (conn_sync->vips != NULL) {
        take_results(conn_sync);
    }
    finish_questions(conn_sync, &conn_sync->answered);
    finish_visits(conn_sync, &conn_sync->visiting);
    conn_sync->is_running = false;
    conn_sync->n_taken = 0;
    if (conn_sync->vips != NULL) {
        advance(conn_sync);
    } else {
        uv_close((uv_handle_t *)&conn_sync->timer, on_closed);
    }
}

/* Gives the round the current services, sorted. */
static void list_services(struct conn_sync *conn_sync)
{
    struct round *round = &conn_sync->round;
    struct audited **services = (void *)xcalloc(conn_sync->versions.n_entries, sizeof *services);

    free((void *)round->services);
    round->services = services;
    round->n_services = 0;
    HASH_TABLE_FOR_EACH(struct version, version, &conn_sync->versions, entry) {
        services[round->n_services++] = &version->audited;
    }
    qsort((void *)services, round->n_services, sizeof *services, audited_compare);
    free_retired(conn_sync);
    round->has_new_services = true;
    conn_sync->has_new_services = false;
}

/* Runs instead of a round without DSR services. Forgets all connections, so peers get none. */
static void rest(struct conn_sync *conn_sync)
{
    uv_timer_stop(&conn_sync->timer);
    forget_all(conn_sync);
    report_room(conn_sync);
    judge_tenants(conn_sync);
    conn_sync->read_revision = conn_sync->last_revision;
    conn_sync->last_revision =
        conn_sync->vips->rules->has_committed ? conn_sync->vips->catalog.revision : 0;
    conn_sync->is_current = false;
    QUEUE_FOR_EACH(struct conn_sync_question, i, &conn_sync->questions, link) {
        write_answer(conn_sync, i);
    }
    finish_questions(conn_sync, &conn_sync->questions);
}

static void advance(struct conn_sync *conn_sync)
{
    struct round *round = &conn_sync->round;

    if (conn_sync->is_running) {
        return;
    }
    if (!conn_sync_is_active(conn_sync)) {
        rest(conn_sync);
        return;
    }
    if (!conn_sync->must_read && !conn_sync->must_restore &&
        conn_sync_count_waiting(conn_sync) == 0 && queue_empty(&conn_sync->questions)) {
        return;
    }
    round->reads = conn_sync->must_read;
    conn_sync->must_read = false;
    if (round->reads && conn_sync->has_new_services) {
        list_services(conn_sync);
    }
    if (round->reads && !round->has_more) {
        /* This round is sure to find only the connections from before the previous round's
         * revision. Newer rules may still be loading, or older handshakes be unfinished. */
        conn_sync->round_revision = conn_sync->last_revision;
        conn_sync->last_revision = conn_sync->vips->catalog.revision;
    }
    round->is_complete = conn_sync->round_revision >= conn_sync->newest_revision &&
                         round->n_services == conn_sync->vips->rules->n_of_kind[KIND_DIRECT];
    conn_sync->round_horizon = conn_sync->horizon;
    conn_sync->is_current = !conn_sync->vips->flow_sync->lacks_flows;
    round->restores = conn_sync->is_restoring;
    round->ends_restoring = conn_sync->is_restoring && conn_sync->is_current;
    conn_sync->is_restoring &= !round->ends_restoring;
    conn_sync->must_restore = false;
    conn_sync->n_taken = conn_sync_count_waiting(conn_sync);
    removed_targets_take_due(&conn_sync->removed_targets, conn_sync->vips->link, note_clock_s(),
                             &round->removed_targets);
    round->received = conn_sync->received;
    conn_sync->received = (struct buffer){0};
    queue_move(&conn_sync->answered, &conn_sync->questions);
    if (round->reads) {
        queue_move(&conn_sync->visiting, &conn_sync->visitors);
    }
    error_clear(&conn_sync->error);
    conn_sync->is_running = true;
    uv_queue_work(conn_sync->timer.loop, &conn_sync->work, run, finish);
}

int conn_sync_open(uv_loop_t *loop, struct vips *vips, struct conn_sync **ret_conn_sync,
                   struct error *error)
{
    struct conn_sync *conn_sync = xcalloc(1, sizeof *conn_sync);
    const struct forwarding_observer observer = {conn_sync, on_loading, on_loaded, on_direct_rules};

    if (round_init(&conn_sync->round, forwarding_observe(vips->forwarding, &observer), error) !=
        ERROR_NONE) {
        forwarding_unobserve(vips->forwarding);
        free(conn_sync);
        return (int)error->code;
    }
    conn_sync->vips = vips;
    conn_sync->forwarding = vips->forwarding;
    conn_sync->work.data = conn_sync;
    queue_init(&conn_sync->retired);
    queue_init(&conn_sync->questions);
    queue_init(&conn_sync->answered);
    queue_init(&conn_sync->visitors);
    queue_init(&conn_sync->visiting);
    uv_timer_init(loop, &conn_sync->timer);
    conn_sync->timer.data = conn_sync;
    *ret_conn_sync = conn_sync;
    return ERROR_NONE;
}

void conn_sync_close(struct conn_sync *conn_sync)
{
    if (conn_sync == NULL) {
        return;
    }
    conn_sync->vips = NULL;
    uv_timer_stop(&conn_sync->timer);
    if (!conn_sync->is_running) {
        uv_close((uv_handle_t *)&conn_sync->timer, on_closed);
    }
}

void conn_sync_ask(struct conn_sync *conn_sync, struct conn_sync_question *question)
{
    queue_push(&conn_sync->questions, &question->link);
    advance(conn_sync);
}

void conn_sync_visit(struct conn_sync *conn_sync, struct conn_sync_visitor *visitor)
{
    assert(conn_sync_is_active(conn_sync));
    queue_push(&conn_sync->visitors, &visitor->link);
}

int conn_sync_receive(struct conn_sync *conn_sync, const json_t *answer, struct error *error)
{
    const json_t *flows = json_object_get(answer, "flows");
    int64_t now_s = note_clock_s();
    int rv = removed_targets_read(&conn_sync->removed_targets, json_object_get(answer, "removed"),
                                  now_s, error);

    if (rv == ERROR_NONE) {
        rv = notes_read(json_string_value(flows), json_string_length(flows), now_s,
                        &conn_sync->received, error);
    }
    advance(conn_sync);
    return rv;
}

size_t conn_sync_count_waiting(const struct conn_sync *conn_sync)
{
    return notes_count(&conn_sync->received) + conn_sync->removed_targets.n_new +
           conn_sync->n_taken;
}

void conn_sync_set_horizon(struct conn_sync *conn_sync, int64_t revision)
{
    conn_sync->horizon = revision;
}

void conn_sync_set_newest(struct conn_sync *conn_sync, int64_t revision)
{
    conn_sync->newest_revision = revision;
}

void conn_sync_add_open(const struct conn_sync *conn_sync, struct counts *counts)
{
    const struct count *open = (const void *)conn_sync->counts.data;

    for (size_t i = 0; i < conn_sync->counts.size / sizeof *open; i++) {
        const struct vip *vip = vips_find(conn_sync->vips, &open[i].key.address);

        if (vip != NULL && (vip->is_assigned || vip_is_answered(vip))) {
            counts_add_open(counts, &open[i]);
        }
    }
}
