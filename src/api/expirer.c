#include "api/expirer.h"

#include "api/lifecycle.h"
#include "api/url.h"
#include "base/clock.h"
#include "base/log.h"
#include "cluster/leadership.h"
#include "entity/backend_lease.queries.h"
#include "records/backends/expiry.h"
#include "rules/records/project.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_MS      250
#define IDLE_PAUSE_MS 1000 /* Without leases, on a follower, and after a failure. */

#define STORE_TIMEOUT_US UINT64_C(5000000)
#define LOG_PAUSE_US     UINT64_C(60000000) /* Between two messages about failures. */

struct expirer {
    struct store_expiry_request request; /* First, for run(). */
    struct lifecycle_origin origin;      /* Of REQUEST. */
    bool is_submitted;

    struct api *api;
    uv_timer_t timer;
    struct lease_table leases;
    uint64_t epoch; /* Of the leadership at the last tick. */
    /* When a tick first saw that epoch; 0: this node doesn't lead. */
    uint64_t leads_since_us;
    bool has_leases;      /* At the end of the last run. */
    uint64_t empty_image; /* The number of an image without leases; 0: none is known. */
    uint64_t quiet_until_us;

    void (*closed)(void *data);
    void *closed_data;
};

static void on_tick(uv_timer_t *timer);
static void submit(struct expirer *e, bool is_sequel);

/* On the executor's thread. */
static int run(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct expirer *e = (const struct expirer *)request;
    const struct held_address *place = &e->request.changed;
    struct lifecycle_change event = {.action = LOAD_BALANCER_UPDATED};
    int rv = store_expiry_run(request, tx, error);

    if (rv != ERROR_NONE || place->address == NULL) {
        return rv;
    }
    /* A tenant's expiries must not push the history of others out of the log. */
    if (strcmp(place->project, PROJECT_DEFAULT) != 0) {
        store_tx_ration(tx);
    }
    event.project = place->project;
    url_append_record(&event.source, "/1.0", RECORD_LOAD_BALANCER, place->project, place->network,
                      place->address);
    rv = lifecycle_log(&e->origin, &event, tx, error);
    buffer_close(&event.source);
    return rv;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct expirer *e = handle->data;
    void (*closed)(void *data) = e->closed;
    void *data = e->closed_data;

    e->api->expirer = NULL;
    e->api->backend_leases = NULL;
    renewal_limit_close(&e->api->renewals);
    lease_table_close(&e->leases);
    free(e);
    closed(data);
}

static void pause_for(struct expirer *e, uint64_t ms)
{
    if (e->closed != NULL) {
        uv_close((uv_handle_t *)&e->timer, on_timer_closed);
    } else {
        uv_timer_start(&e->timer, on_tick, ms, 0);
    }
}

static void log_failure(struct expirer *e, const struct error *error)
{
    const uint64_t now_us = clock_monotonic_us();

    if (error->code != ERROR_NOT_LEADER && error->code != ERROR_CANCELED &&
        now_us >= e->quiet_until_us) {
        log_event(LOG_LEVEL_WARNING, "api", "Failed removing backends whose leases have ended",
                  LOG_TEXT("error", error->message));
        e->quiet_until_us = now_us + LOG_PAUSE_US;
    }
}

static void on_done(struct store_request *request)
{
    struct expirer *e = (struct expirer *)request;

    e->is_submitted = false;
    arena_close(&request->arena);
    if (request->error.code != ERROR_NONE) {
        log_failure(e, &request->error);
        pause_for(e, IDLE_PAUSE_MS);
        return;
    }
    if (request->changed) {
        lifecycle_flush(e->api, request->n_events);
    }
    if (!e->request.has_more) {
        e->has_leases = e->request.has_leases;
        e->api->overdue = e->request.overdue;
    }
    if (e->request.has_more && e->closed == NULL) {
        submit(e, true);
    } else {
        pause_for(e, PAUSE_MS);
    }
}

/* Notes since when this node leads. False: it doesn't, or it doesn't serve. */
static bool follow_leadership(struct expirer *e)
{
    const struct api *api = e->api;
    struct leadership_view view = {.place = LEADERSHIP_HERE};

    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    if (view.place != LEADERSHIP_HERE || !api->ready || api->stopping) {
        e->leads_since_us = 0;
        e->api->overdue.n_ids = 0;
        return false;
    }
    if (e->leads_since_us == 0 || view.epoch != e->epoch) {
        e->leads_since_us = clock_monotonic_us();
        e->epoch = view.epoch;
    }
    return true;
}

static int count_leases(struct db_tx *tx, void *data, struct error *error)
{
    return query_lease_index_count(tx, data, error);
}

/* Spares the executor the runs of a cluster that has no leases. */
static bool may_have_leases(struct expirer *e)
{
    struct change_reader *reader = api_change_log(e->api);
    struct error ignored; /* The run reports it. */
    int64_t n = 0;

    if (e->has_leases) {
        return true;
    }
    if (store_schema_version(e->api->store) < SCHEMA_WITH_BACKEND_LEASES ||
        store_image_number(e->api->store, STORE_READ_LOCAL) == e->empty_image) {
        return false;
    }
    if (change_reader_run(reader, count_leases, &n, &ignored) != ERROR_NONE || n > 0) {
        return true;
    }
    e->empty_image = reader->image_number;
    return false;
}

static void submit(struct expirer *e, bool is_sequel)
{
    struct store_request *request = &e->request.base;

    assert(!e->is_submitted);
    if (!follow_leadership(e) || !may_have_leases(e)) {
        pause_for(e, IDLE_PAUSE_MS);
        return;
    }
    e->request = (struct store_expiry_request){
        .leases = &e->leases, .leads_since_us = e->leads_since_us, .is_sequel = is_sequel};
    snprintf(e->origin.location, sizeof e->origin.location, "%s", api_location(e->api));
    store_request_init(request);
    request->kind = STORE_WRITE;
    request->name = "backend_expiry";
    request->run = run;
    request->done = on_done;
    request->deadline_us = clock_monotonic_us() + STORE_TIMEOUT_US;
    request->id_is_short_lived = true;
    request->trusts_image = true;
    e->is_submitted = true;
    store_submit(e->api->store, request);
}

static void on_tick(uv_timer_t *timer)
{
    submit(timer->data, false);
}

int expirer_open(struct api *api, struct error *error)
{
    struct expirer *e = calloc(1, sizeof *e);

    if (e == NULL) {
        return error_no_memory(error);
    }
    e->api = api;
    e->origin.requestor =
        (struct requestor){.protocol = REQUESTOR_DAEMON, .address = "", .uid = -1};
    uv_timer_init(api->loop, &e->timer);
    e->timer.data = e;
    pause_for(e, PAUSE_MS);
    api->expirer = e;
    api->backend_leases = &e->leases;
    return ERROR_NONE;
}

void expirer_close(struct api *api, void (*closed)(void *data), void *data)
{
    struct expirer *e = api->expirer;

    if (e == NULL) {
        closed(data);
        return;
    }
    assert(e->closed == NULL);
    e->closed = closed;
    e->closed_data = data;
    if (e->is_submitted) {
        store_cancel(&e->request.base);
    } else {
        pause_for(e, 0);
    }
}
