/* One round is under way at a time: the roster, a reading, and a write if one is due. */
#include "api/traffic/recorder.h"

#include "api/traffic/assigner.h"
#include "api/traffic/status_read.h"
#include "base/clock.h"
#include "base/log.h"
#include "records/traffic/traffic_problems.h"
#include "store/schema.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define PAUSE_MS 1000
/* With very many addresses the pause grows, so that readings take at most this part of a core. */
#define READING_SHARE_DIVISOR 50
/* After a failed write, as on a full disk. */
#define WRITE_RETRY_US UINT64_C(10000000)

#define ROSTER_MS        200
#define STORE_TIMEOUT_US UINT64_C(5000000)

/* Addresses that each problem names. */
#define PLACES_MAX 1000

struct round {
    struct problems_request found; /* First, for status_read(). */
    struct problem_rows rows;
    uint64_t cpu_us; /* Of the reading. */

    /* The roster takes its memory from a call. */
    struct api_call call;
    struct http_request http;

    struct store_problems_request write;
    struct problem_write writes[PROBLEM_WRITES_MAX];
};

struct recorder {
    struct api *api;
    uv_timer_t timer;
    struct problem_memory memory;
    struct round *round;             /* NULL: none is under way. */
    struct store_request *submitted; /* Of ROUND; NULL: the store has none. */
    int64_t written_revision;        /* The next reading must have it. */
    uint64_t retry_us;               /* No write begins before. 0: the last one hasn't failed. */

    void (*closed)(void *data);
    void *closed_data;
};

static void on_tick(uv_timer_t *timer);

static enum leadership_place find_leader(const struct api *api)
{
    struct leadership_view view = {.place = LEADERSHIP_HERE};

    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    return view.place;
}

static bool has_traffic(struct api *api)
{
    return assigner_leases(api) != NULL || assigner_has_traffic(api);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct recorder *r = handle->data;
    void (*closed)(void *data) = r->closed;
    void *data = r->closed_data;

    r->api->recorder = NULL;
    problem_memory_clear(&r->memory);
    free(r);
    closed(data);
}

/* Also for a tick that has begun no round. */
static void end_round(struct recorder *r)
{
    uint64_t pause_ms = PAUSE_MS;

    if (r->round != NULL) {
        pause_ms = MAX(pause_ms, r->round->cpu_us * READING_SHARE_DIVISOR / 1000);
        arena_close(&r->round->found.summary.base.arena);
        arena_close(&r->round->write.base.arena);
        arena_close(&r->round->http.arena);
        free(r->round);
    }
    r->round = NULL;
    r->submitted = NULL;
    if (r->closed != NULL) {
        uv_close((uv_handle_t *)&r->timer, on_timer_closed);
    } else {
        uv_timer_start(&r->timer, on_tick, pause_ms, 0);
    }
}

/* REQUEST has its own fields already. */
static void submit(struct recorder *r, struct store_request *request)
{
    request->data = r;
    request->deadline_us = clock_monotonic_us() + STORE_TIMEOUT_US;
    r->submitted = request;
    store_submit(r->api->store, request);
}

static void on_written(struct store_request *request)
{
    struct recorder *r = request->data;
    const enum error_code code = request->error.code;
    const bool has_failed =
        code != ERROR_NONE && code != ERROR_NOT_LEADER && code != ERROR_CANCELED;

    if (has_failed && r->retry_us == 0) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Failed storing problems for the history",
                  LOG_TEXT("error", request->error.message));
    }
    r->retry_us = has_failed ? clock_monotonic_us() + WRITE_RETRY_US : 0;
    r->written_revision = request->revision;
    end_round(r);
}

/* False: nothing is due. */
static bool write_due(struct recorder *r, uint64_t now_us)
{
    struct round *round = r->round;
    struct store_request *request = &round->write.base;

    round->write.writes = round->writes;
    round->write.n_writes =
        problem_memory_take_writes(&r->memory, now_us, &round->http.arena, round->writes);
    if (round->write.n_writes == 0) {
        return false;
    }
    store_request_init(request);
    request->kind = STORE_WRITE;
    request->name = "traffic_problems";
    request->run = store_traffic_problems;
    request->done = on_written;
    request->id_is_short_lived = true;
    submit(r, request);
    return true;
}

/* A failed reading changes nothing. `lbctl status` fails in the same way, and shows the error. */
static void on_read(struct store_request *request)
{
    struct recorder *r = request->data;
    struct round *round = r->round;
    struct problem_reading reading = {.problems = &round->found.result.problems,
                                      .rows = round->rows,
                                      .revision = request->revision,
                                      .now_us = clock_monotonic_us(),
                                      .now_s = clock_wall_s()};

    r->written_revision = 0;
    if (request->error.code != ERROR_NONE || r->api->stopping || r->closed != NULL) {
        end_round(r);
        return;
    }
    reading.will_store = has_traffic(r->api);
    problem_memory_update(&r->memory, &reading);
    if (!reading.will_store || round->found.is_own_view || reading.now_us < r->retry_us ||
        !write_due(r, reading.now_us)) {
        end_round(r);
    }
}

static int read_all(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct round *round = (struct round *)request;
    const uint64_t start_us = clock_thread_cpu_us();
    int rv = tx->db->schema >= SCHEMA_WITH_LEASES
                 ? status_read(request, tx, error)
                 : error_set(error, ERROR_UNAVAILABLE, "The schema is too old for the status");

    rv = rv != ERROR_NONE ? rv : traffic_problems_read(tx, &round->rows, error);
    round->cpu_us = clock_thread_cpu_us() - start_us;
    return rv;
}

static void on_roster(struct api_call *call)
{
    struct recorder *r = call->data;
    struct store_request *request = &r->round->found.summary.base;

    if (r->closed != NULL) {
        end_round(r);
        return;
    }
    r->round->found.size = store_size(r->api->store);
    r->round->found.overdue = r->api->overdue;
    store_request_init(request);
    request->kind = STORE_READ_LOCAL;
    request->name = "traffic_problems_read";
    request->run = read_all;
    request->done = on_read;
    request->min_revision = r->written_revision;
    submit(r, request);
}

/* Gathers the leases as the status does, so that both find the same problems. */
static void begin_round(struct recorder *r, bool leads)
{
    struct round *round = r->round;
    struct problems_request *found = &round->found;

    round->call = (struct api_call){.data = r, .api = r->api, .http = &round->http};
    found->summary.own_id = (int64_t)cluster_own_id(r->api->cluster);
    found->summary.offline_cache = r->api->offline;
    found->n_wanted_places = PLACES_MAX;
    found->is_own_view = !leads;
    if (leads) {
        roster_take_own(&found->roster, &round->call);
    }
    roster_complete(&found->roster, &round->call, ROSTER_MS, on_roster);
}

static void on_tick(uv_timer_t *timer)
{
    struct recorder *r = timer->data;
    struct api *api = r->api;
    const bool serves = api->cluster != NULL && api->ready && !api->stopping;
    const enum leadership_place place = serves ? find_leader(api) : LEADERSHIP_MEMBER;

    assert(r->round == NULL);
    if (place == LEADERSHIP_MEMBER) {
        problem_memory_clear(&r->memory);
    } else if (r->memory.by_subject.n_entries > 0 || has_traffic(api)) {
        r->round = calloc(1, sizeof *r->round);
    }
    if (r->round != NULL) {
        begin_round(r, place == LEADERSHIP_HERE);
    } else {
        end_round(r);
    }
}

/* -- Interface ------------------------------------------------------------- */

int recorder_open(struct api *api, struct error *error)
{
    struct recorder *r = calloc(1, sizeof *r);

    if (r == NULL) {
        return error_no_memory(error);
    }
    r->api = api;
    problem_memory_init(&r->memory);
    uv_timer_init(api->loop, &r->timer);
    r->timer.data = r;
    uv_timer_start(&r->timer, on_tick, PAUSE_MS, 0);
    api->recorder = r;
    return ERROR_NONE;
}

void recorder_close(struct api *api, void (*closed)(void *data), void *data)
{
    struct recorder *r = api->recorder;

    if (r == NULL) {
        closed(data);
        return;
    }
    assert(r->closed == NULL);
    r->closed = closed;
    r->closed_data = data;
    if (r->submitted != NULL) {
        store_cancel(r->submitted);
    } else if (r->round == NULL) {
        end_round(r);
    }
}

void recorder_date(struct api *api, struct traffic_problems *problems, struct problem_rows rows,
                   int64_t revision, bool is_own_view)
{
    const struct problem_reading reading = {.problems = problems,
                                            .rows = rows,
                                            .is_own_view = is_own_view,
                                            .revision = revision,
                                            .now_us = clock_monotonic_us(),
                                            .now_s = clock_wall_s()};

    if (api->recorder != NULL) {
        problem_memory_date(&api->recorder->memory, &reading);
    }
}
