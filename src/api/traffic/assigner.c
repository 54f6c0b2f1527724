/* The address of a new record comes from the change log. Every other cause of a move starts a sweep,
 * which goes through all addresses page by page. A sweep always runs to its end, with the newest
 * standings, so that frequent causes can't keep it from the last addresses. */
#include "api/traffic/assigner.h"

#include "api/watch/change_feed.h"
#include "base/clock.h"
#include "base/log.h"
#include "records/kind.h"
#include "records/traffic/move_reason.h"
#include "records/traffic/traffic_assign.h"
#include "records/traffic/traffic_ties.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>

/* -- The log of moves ------------------------------------------------------ */

/* Lines of one sweep. Further ones get the level debug. */
#define MOVES_LOGGED_MAX 200

/* Valid when zeroed. */
struct moves {
    size_t n_moved;
    size_t n_stranded;
};

/* Logs the moves of DONE, which is committed, and counts them. */
static void moves_log(struct moves *moves, const struct store_assign_request *done)
{
    for (const struct traffic_move *move = done->moves; move != NULL; move = move->next) {
        bool has_taker = move->to[0] != '\0';
        enum log_level level = has_taker ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING;

        log_event(moves->n_moved + moves->n_stranded < MOVES_LOGGED_MAX ? level : LOG_LEVEL_DEBUG,
                  "traffic", has_taker ? "Moved an address" : "No other member can take an address",
                  LOG_TEXT("address", move->place.address),
                  LOG_TEXT("project", move->place.project),
                  LOG_TEXT("network", move->place.network), LOG_TEXT("from", move->from),
                  LOG_TEXT("to", move->to), LOG_TEXT("reason", move_reason_find(move, done)),
                  LOG_TEXT(move->misread == NULL ? NULL : "setting", move->misread));
        moves->n_moved += has_taker;
        moves->n_stranded += !has_taker;
    }
}

/* Logs the counts at the end of a sweep, and zeroes them. */
static void moves_sum_up(struct moves *moves)
{
    size_t n = moves->n_moved + moves->n_stranded;

    if (moves->n_moved > 1 || n > MOVES_LOGGED_MAX) {
        log_event(LOG_LEVEL_INFO, "traffic", "Moved addresses to other members",
                  LOG_INTEGER("addresses", moves->n_moved),
                  LOG_INTEGER("stranded", moves->n_stranded),
                  LOG_INTEGER("unnamed", n > MOVES_LOGGED_MAX ? n - MOVES_LOGGED_MAX : 0));
    }
    *moves = (struct moves){0};
}

/* -- The assigner ---------------------------------------------------------- */

#define IDLE_TICK_MS 1000
#define TICK_MS      100

#define WRITE_TIMEOUT_US UINT64_C(5000000)

/* A new leader waits this long after the first lease for those of the other members. Otherwise the
 * first member would get all addresses of a lost one. */
#define GATHER_US UINT64_C(250000)
/* It waits this long after its start if there is no lease, and before it answers a task. */
#define WARM_UP_US UINT64_C(1000000)

/* A task waits this long for members with late leases to take the addresses of an evacuated one, and
 * for the new holders to serve. */
#define LEASE_WAIT_US UINT64_C(5000000)

/* The wait for the new holders ends this long before a task's deadline, so that it fails no task. */
#define DEADLINE_MARGIN_US UINT64_C(500000)

/* After a pause of this process, the age of a lease says nothing about its sender. */
#define PAUSE_US UINT64_C(2000000)

/* Bytes of the names of new records that may wait. A sweep finds further ones. */
#define CREATED_SIZE_MAX ((size_t)1024 * 1024)

struct assigner {
    struct api *api;
    uv_timer_t timer;
    uint64_t ticked_us;
    uint64_t checked_image; /* The last one in which has_records() looked. */
    bool has_records;
    struct leases_entry own_lease;

    bool runs;
    uint64_t epoch; /* Of the leadership in which it runs. */
    struct leases leases;
    struct change_follower follower;
    bool follows;

    /* The work that is due. */
    struct buffer created; /* Encoded changes without records. */
    bool must_read_members;
    bool must_recount;
    bool must_sweep;
    bool must_rebalance;
    struct queue waiting; /* Tasks for the next sweep. */

    /* The sweep that is under way. */
    bool sweeps;
    bool rebalances;
    struct traffic_cursor cursor;
    struct moves moves;
    struct queue tasks; /* After the sweep: those that wait until WAITS_UNTIL_US. */
    uint64_t waits_until_us;

    bool writes; /* REQUEST belongs to the store. */
    struct store_assign_request request;
    struct arena inputs;
    struct traffic_members members; /* As the last write left them. */
    struct ties ties;               /* The same, in TIES_ARENA. */
    struct arena ties_arena;
    uint64_t n_rebalanced;
    bool has_failed; /* The last write has. Only a tick starts the next one. */

    bool is_timer_closed;
    void (*closed)(void *data);
    void *closed_data;
};

static void advance(struct assigner *a);
static void on_tick(uv_timer_t *timer);

/* -- Tasks ----------------------------------------------------------------- */

/* Ends the tasks of QUEUE whose deadline is at most UNTIL_US. */
static void end_tasks(struct queue *queue, uint64_t until_us, enum error_code code,
                      const char *message)
{
    struct queue unchecked;
    struct queue *link;

    queue_init(&unchecked);
    queue_move(&unchecked, queue);
    while ((link = queue_pop(&unchecked)) != NULL) {
        struct cluster_task *task = queue_object(link, struct cluster_task, queue);

        if (task->deadline_us > until_us) {
            queue_push(queue, link);
            continue;
        }
        if (code != ERROR_NONE) {
            error_set(&task->error, code, "%s", message);
        }
        task->done(task);
    }
}

static void fail_tasks(struct assigner *a, uint64_t until_us, enum error_code code,
                       const char *message)
{
    end_tasks(&a->tasks, until_us, code, message);
    end_tasks(&a->waiting, until_us, code, message);
}

/* -- The change log -------------------------------------------------------- */

/* True: an edit of a record may make its holder misread it. */
static bool has_older_daemon(const struct assigner *a)
{
    for (size_t i = 0; i < a->leases.n_entries; i++) {
        const struct leases_entry *entry = &a->leases.entries[i];

        if (entry->has_lease && entry->lease.body.level < LEASE_LEVEL) {
            return true;
        }
    }
    return false;
}

static void note_change(struct assigner *a, const struct change *change)
{
    bool is_frontend = record_kind_is_frontend(change->kind);

    if (change->type == CHANGE_RESET) {
        a->must_sweep = true;
        a->must_recount = true;
    } else if (change->type == CHANGE_UNWATCHED) {
        a->must_read_members |= change_get_reason(change) == NULL;
    } else if (change->type == CHANGE_UPDATE && change->kind == RECORD_NETWORK) {
        a->must_sweep = true;
    } else if (change->type == CHANGE_DELETE && change->kind == RECORD_HOLDER) {
        a->must_recount = true;
    } else if (is_frontend && change->type == CHANGE_DELETE) {
        a->must_sweep |= traffic_ties_are_concerned(&a->ties, change);
    } else if (is_frontend && (change->type == CHANGE_CREATE || has_older_daemon(a) ||
                               traffic_ties_are_concerned(&a->ties, change))) {
        struct change name = *change;

        name.type = CHANGE_DELETE; /* This type is encoded without a record. */
        change_encode(&a->created, &name);
    }
}

static void take_changes(struct change_follower *follower, const struct change_page *page,
                         uint64_t page_id)
{
    struct assigner *a = follower->data;

    (void)page_id;
    for (size_t i = 0; i < page->n_entries; i++) {
        struct changes changes = page->entries[i].changes;
        struct change change;

        while (change_next(&changes, &change)) {
            note_change(a, &change);
        }
    }
    if (buffer_failed(&a->created) || a->created.size > CREATED_SIZE_MAX) {
        buffer_close(&a->created);
        a->must_sweep = true;
    }
    advance(a);
}

static void on_changes_lost(struct change_follower *follower, enum change_loss loss)
{
    (void)loss;
    ((struct assigner *)follower->data)->follows = false;
}

/* Begins at the newest revision; a sweep covers the earlier ones. The next tick tries again after a
 * failure. */
static void follow(struct assigner *a)
{
    struct change_reader *reader = api_change_log(a->api);
    struct error error;

    if (a->follows || change_reader_update(reader, NULL, &error) != ERROR_NONE) {
        return;
    }
    a->follower = (struct change_follower){.data = a,
                                           .revision = reader->position.revision,
                                           .patience_ms = UINT_MAX,
                                           .take = take_changes,
                                           .lost = on_changes_lost};
    change_feed_add(a->api->feed, &a->follower, 0, reader->position.history);
    a->follows = true;
    a->must_sweep = true;
    a->must_recount = true;
}

/* -- Writes ---------------------------------------------------------------- */

static void end_closing(struct assigner *a)
{
    void (*closed)(void *data) = a->closed;
    void *data = a->closed_data;

    if (a->is_timer_closed && !a->writes) {
        a->api->assigner = NULL;
        arena_close(&a->own_lease.arena);
        arena_close(&a->ties_arena);
        free(a);
        closed(data);
    }
}

/* Ends the tasks whose sweep is over. */
static void end_swept_tasks(struct assigner *a)
{
    const uint64_t now_us = clock_monotonic_us();
    const bool may_wait = now_us < a->waits_until_us;
    bool must_wait = a->sweeps;

    for (size_t i = 0; i < a->members.n; i++) {
        must_wait |= a->members.all[i].is_evacuated && a->members.all[i].n_held > 0 && may_wait;
    }
    if (!must_wait) {
        const bool awaits_takeover = may_wait && leases_await_takeover(&a->leases);

        end_tasks(&a->tasks, awaits_takeover ? now_us + DEADLINE_MARGIN_US : CLOCK_NEVER_US,
                  ERROR_NONE, NULL);
    }
}

static void end_sweep(struct assigner *a)
{
    moves_sum_up(&a->moves);
    a->sweeps = false;
    end_swept_tasks(a);
}

static void take_result(struct assigner *a)
{
    struct store_assign_request *r = &a->request;
    enum error_code code = r->base.error.code;
    size_t n_moved;

    if (code != ERROR_NONE && code != ERROR_NOT_LEADER && code != ERROR_CANCELED &&
        !a->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Failed assigning addresses",
                  LOG_TEXT("error", r->base.error.message));
    }
    a->has_failed = code != ERROR_NONE;
    if (code != ERROR_NONE || r->base.replayed) {
        a->must_sweep = true;
        a->must_recount = true;
        return;
    }
    a->must_sweep |= a->members.n > 0 && !traffic_members_equal(&a->members, &r->members);
    a->members = r->members;
    n_moved = a->moves.n_moved;
    moves_log(&a->moves, r);
    a->n_rebalanced += r->rebalances && r->cursor != NULL ? a->moves.n_moved - n_moved : 0;
    if (r->moves != NULL) {
        leases_note_moves(&a->leases, r->base.revision);
    }
    a->must_sweep |= r->needs_sweep;
    if (r->has_read_ties) {
        arena_close(&a->ties_arena);
        arena_take(&a->ties_arena, &r->base.arena);
        a->ties = r->ties;
    }
    if (r->cursor != NULL && a->sweeps) {
        a->cursor = r->next;
        if (r->is_last_page) {
            end_sweep(a);
        }
    }
}

static void on_written(struct store_request *request)
{
    struct assigner *a = request->data;

    take_result(a);
    arena_close(&request->arena);
    arena_close(&a->inputs);
    a->writes = false;
    if (a->closed != NULL) {
        end_closing(a);
    } else {
        advance(a);
    }
}

/* Returns the bytes of the new records that one write takes. */
static size_t measure_created(const struct assigner *a)
{
    struct changes rest = {a->created.data, a->created.size};
    struct change change;
    size_t n = 0;

    while (n < TRAFFIC_PAGE_ADDRESSES && change_next(&rest, &change)) {
        n++;
    }
    return a->created.size - rest.size;
}

/* Without memory the work stays due. */
static void submit(struct assigner *a, uint64_t now_us)
{
    struct store_assign_request *r = &a->request;
    size_t size = measure_created(a);

    *r = (struct store_assign_request){
        .own_id = (int64_t)cluster_own_id(a->api->cluster),
        .now_s = clock_wall_s(),
        .standings = leases_copy(&a->leases, &a->inputs),
        .n_standings = a->leases.n_entries,
        .created = {size == 0 ? "" : arena_memdup(&a->inputs, a->created.data, size), size},
        .cursor = a->sweeps ? &a->cursor : NULL,
        .rebalances = a->rebalances,
        .known = &a->members,
        .recounts = a->must_recount,
        .known_ties = &a->ties,
    };
    if (r->standings == NULL || r->created.data == NULL) {
        arena_close(&a->inputs);
        return;
    }
    if (size > 0) {
        buffer_consume(&a->created, size);
    }
    a->must_read_members = false;
    a->must_recount = false;
    a->writes = true;
    store_request_init(&r->base);
    r->base.data = a;
    r->base.kind = STORE_WRITE;
    r->base.name = "traffic_assign";
    r->base.run = store_traffic_assign;
    r->base.done = on_written;
    r->base.deadline_us = now_us + WRITE_TIMEOUT_US;
    r->base.id_is_short_lived = true;
    store_submit(a->api->store, &r->base);
}

static void begin_sweep(struct assigner *a, bool takes_tasks)
{
    a->sweeps = true;
    a->must_sweep = false;
    a->cursor = (struct traffic_cursor){0};
    moves_sum_up(&a->moves);
    a->rebalances = takes_tasks && a->must_rebalance;
    if (takes_tasks) {
        a->must_rebalance = false;
        queue_move(&a->tasks, &a->waiting);
    }
}

static bool has_warmed_up(const struct leases *leases, uint64_t now_us)
{
    return leases_are_complete(leases) || now_us - leases->started_us >= WARM_UP_US;
}

/* Starts the next write, if one is due. */
static void write_next(struct assigner *a, uint64_t now_us)
{
    const struct leases *leases = &a->leases;
    bool is_warm = has_warmed_up(leases, now_us);
    bool has_gathered = leases->first_us == 0
                            ? is_warm
                            : leases_are_complete(leases) || now_us - leases->first_us >= GATHER_US;

    if (a->writes || !has_gathered) {
        return;
    }
    a->must_sweep |= leases_judge_steady(&a->leases, now_us) &&
                     (a->ties.has_prefer || leases_have_unannounced(leases));
    if (!a->sweeps && (a->must_sweep || (is_warm && !queue_empty(&a->waiting)))) {
        begin_sweep(a, is_warm);
    }
    if (a->sweeps || a->created.size > 0 || a->must_read_members) {
        submit(a, now_us);
    }
}

static void advance(struct assigner *a)
{
    uint64_t now_us = clock_monotonic_us();

    if (a->runs && now_us - a->ticked_us < PAUSE_US) {
        a->must_sweep |= leases_judge(&a->leases, now_us);
        if (!a->has_failed) {
            write_next(a, now_us);
        }
    }
}

/* -- Starting and stopping ------------------------------------------------- */

static bool leads(const struct api *api, uint64_t *ret_epoch)
{
    struct leadership_view view = {.place = LEADERSHIP_HERE};

    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    *ret_epoch = view.epoch;
    return api->cluster != NULL && api->ready && view.place == LEADERSHIP_HERE;
}

static bool has_records(struct assigner *a)
{
    uint64_t image = store_image_number(a->api->store, STORE_READ_LOCAL);

    if (image == 0 || image != a->checked_image) {
        a->checked_image = image;
        a->has_records = store_traffic_has_records(a->api->store);
    }
    return a->has_records;
}

static void stop(struct assigner *a)
{
    if (a->follows) {
        change_feed_remove(a->api->feed, &a->follower);
    }
    if (a->writes) {
        store_cancel(&a->request.base);
    }
    a->runs = false;
    a->follows = false;
    a->sweeps = false;
    a->must_rebalance = false;
    buffer_close(&a->created);
    leases_reset(&a->leases, 0);
    uv_timer_start(&a->timer, on_tick, IDLE_TICK_MS, IDLE_TICK_MS);
    fail_tasks(a, CLOCK_NEVER_US, ERROR_NOT_LEADER, "This member no longer leads");
}

/* Makes the assigner run, with the present members. False: this node doesn't lead. */
static bool run(struct assigner *a)
{
    uint64_t now_us = clock_monotonic_us();
    const struct directory *directory;
    uint64_t epoch;
    bool is_leader = leads(a->api, &epoch) && a->closed == NULL;

    if (a->runs && (!is_leader || epoch != a->epoch)) {
        stop(a);
    }
    if (!is_leader) {
        return false;
    }
    if (!a->runs || now_us - a->ticked_us >= PAUSE_US) {
        a->runs = true;
        a->epoch = epoch;
        a->has_failed = false;
        a->ticked_us = now_us;
        leases_reset(&a->leases, now_us);
        uv_timer_start(&a->timer, on_tick, TICK_MS, TICK_MS);
    }
    directory = cluster_directory(a->api->cluster);
    leases_set_members(&a->leases, directory, (int64_t)cluster_own_id(a->api->cluster));
    directory_free(directory);
    follow(a);
    return true;
}

static bool is_needed(struct assigner *a, uint64_t now_us)
{
    return (a->leases.last_us != 0 &&
            now_us - a->leases.last_us < LEASE_EXPIRY_MS * UINT64_C(1000)) ||
           a->writes || !queue_empty(&a->waiting) || !queue_empty(&a->tasks) || has_records(a);
}

static void on_tick(uv_timer_t *timer)
{
    struct assigner *a = timer->data;
    uint64_t now_us = clock_monotonic_us();
    uint64_t epoch;

    fail_tasks(a, now_us, ERROR_TIMEOUT, "The addresses weren't moved in time");
    if (leads(a->api, &epoch) && is_needed(a, now_us) && run(a)) {
        a->ticked_us = now_us = clock_monotonic_us();
        a->must_sweep |= leases_judge(&a->leases, now_us);
        write_next(a, now_us);
        end_swept_tasks(a);
    } else if (a->runs) {
        stop(a);
    }
}

/* -- Interface ------------------------------------------------------------- */

int assigner_open(struct api *api, struct error *error)
{
    struct assigner *a = calloc(1, sizeof *a);

    if (a == NULL) {
        return error_no_memory(error);
    }
    a->api = api;
    queue_init(&a->waiting);
    queue_init(&a->tasks);
    uv_timer_init(api->loop, &a->timer);
    a->timer.data = a;
    uv_timer_start(&a->timer, on_tick, IDLE_TICK_MS, IDLE_TICK_MS);
    api->assigner = a;
    return ERROR_NONE;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct assigner *a = handle->data;

    a->is_timer_closed = true;
    end_closing(a);
}

void assigner_close(struct api *api, void (*closed)(void *data), void *data)
{
    struct assigner *a = api->assigner;

    if (a == NULL) {
        closed(data);
        return;
    }
    assert(a->closed == NULL);
    a->closed = closed;
    a->closed_data = data;
    stop(a);
    uv_close((uv_handle_t *)&a->timer, on_timer_closed);
}

void assigner_renew(struct api *api, int64_t member_id, const struct lease *lease,
                    struct arena *arena)
{
    struct assigner *a = api->assigner;

    if (a == NULL || !run(a)) {
        arena_close(arena);
        return;
    }
    a->must_sweep |= leases_renew(&a->leases, member_id, lease, arena, clock_monotonic_us());
    advance(a);
    end_swept_tasks(a);
}

const struct leases *assigner_leases(const struct api *api)
{
    return api->assigner != NULL && api->assigner->runs ? &api->assigner->leases : NULL;
}

struct leases_entry *assigner_own_lease(struct api *api)
{
    return api->assigner != NULL ? &api->assigner->own_lease : NULL;
}

bool assigner_has_traffic(struct api *api)
{
    struct assigner *a = api->assigner;

    return a != NULL && (a->own_lease.has_lease || has_records(a));
}

void assigner_settle(struct api *api, struct cluster_task *task, bool rebalances)
{
    struct assigner *a = api->assigner;

    error_clear(&task->error);
    if (a == NULL || !has_records(a)) {
        task->done(task);
    } else if (!run(a)) {
        error_set(&task->error, ERROR_NOT_LEADER, "This member no longer leads");
        task->done(task);
    } else {
        a->must_rebalance |= rebalances;
        a->waits_until_us = clock_monotonic_us() + LEASE_WAIT_US;
        queue_push(&a->waiting, &task->queue);
        advance(a);
    }
}

uint64_t assigner_count_rebalanced(const struct api *api)
{
    return api->assigner != NULL ? api->assigner->n_rebalanced : 0;
}

bool assigner_prepare_order(struct api *api, struct arena *arena,
                            struct store_assign_request *request)
{
    static const struct ties no_ties;
    struct assigner *a = api->assigner;

    if (a == NULL || !run(a)) {
        return false;
    }
    advance(a);
    /* Without any holder or lease the assigner stops at its next tick, so it would never be warm. */
    if (!has_warmed_up(&a->leases, clock_monotonic_us()) && is_needed(a, clock_monotonic_us())) {
        return false;
    }
    request->own_id = (int64_t)cluster_own_id(api->cluster);
    request->now_s = clock_wall_s();
    request->standings = leases_copy(&a->leases, arena);
    request->n_standings = a->leases.n_entries;
    request->created = (struct changes){"", 0};
    request->recounts = true;
    request->known_ties = &no_ties;
    return request->standings != NULL;
}

void assigner_note_order(struct api *api, const struct store_assign_request *done)
{
    struct assigner *a = api->assigner;
    struct moves moves = {0};

    if (a == NULL || !a->runs) {
        return;
    }
    if (!done->base.replayed) {
        moves_log(&moves, done);
        moves_sum_up(&moves);
    }
    leases_note_moves(&a->leases, done->base.revision);
    a->must_recount = true;
}
