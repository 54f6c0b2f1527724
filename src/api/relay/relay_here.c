/* relay_here.c - carries a call out in this node's store. */
#include "api/relay/relay_internal.h"

#include "api/relay/answer_cache.h"
#include "api/response.h"
#include "api/route.h"
#include "api/trust.h"
#include "base/clock.h"
#include "records/cluster/certificates.h"
#include "records/projects/quota.h"
#include "store/upgrade.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* -- In this node's store -------------------------------------------------- */

/* If this node's database doesn't reach the leader's revision within LAG_US_MAX, the read is
 * relayed to the leader. For the next LAG_US_ASSUMED all reads are relayed at once. */
#define LAG_US_MAX     UINT64_C(200000)
#define LAG_US_ASSUMED UINT64_C(2000000)

/* A request stops waiting for a leader that can serve the schema this long before its deadline, so
 * that the client gets the reason and not a timeout. A spare tries only once a heartbeat. */
#define SCHEMA_MARGIN_US UINT64_C(1500000)

static void submit(struct relay *r, enum store_kind kind, struct db_image *image);

static void send_result(struct relay *r)
{
    if (r->request->error.code != ERROR_NONE) {
        relay_end_with_error(r, &r->request->error);
    } else if (!relay_end_if_key_is_reused(r)) {
        if (r->kind == STORE_WRITE && (r->request->changed || r->request->replayed)) {
            lifecycle_flush(r->call->api, r->request->n_events);
        }
        if (r->terms.is_relayed && r->rights != NULL && !r->request->replayed) {
            r->call->rights = r->rights;
        }
        relay_detach(r);
        r->call->type->finish(r->call, r->request);
    }
}

/* True for a write that was refused, or had nothing to change. It committed nothing, so nothing
 * proves that this node still leads. Another leader may have changed the records that it has
 * read. */
static bool needs_confirmation(const struct relay *r)
{
    const struct store_request *request = r->request;

    if (r->kind != STORE_WRITE || !relay_is_clustered(r) || r->gone) {
        return false;
    }
    return request->error.code == ERROR_NONE ? !request->changed && !request->replayed
                                             : error_http_status(request->error.code) < 499;
}

/* True: the request failed because this leader can't serve the schema, and can wait until another
 * member leads or the schema is updated. */
static bool can_await_successor(const struct relay *r)
{
    struct error reason;

    return r->request->error.code == ERROR_UNAVAILABLE &&
           relay_time_left_us(r) > SCHEMA_MARGIN_US &&
           (r->lacks_schema || store_check_schema(r->call->api->store, &reason) != ERROR_NONE);
}

/* Releases the references of a read that the store has ended. */
static void cache_answer(struct relay *r)
{
    if (r->answer != NULL) {
        answer_cache_add(r->call->api->answers, r->answer);
        r->answer = NULL;
    }
    answer_unref(r->call->outdated);
    r->call->outdated = NULL;
}

static void handle_result(struct store_request *request)
{
    struct relay *r = request->data;
    struct api_call *call = r->call;
    enum error_code code = request->error.code;

    r->step = STEP_NONE;
    cache_answer(r);
    if (!call->http->is_routine) {
        observer_report(call->api->requests, r->name, code, 0,
                        clock_monotonic_us() - call->http->received_us);
    }
    if (code == ERROR_UNKNOWN_OUTCOME) {
        r->may_be_applied = true;
    }
    if (code != ERROR_NONE) {
        response_discard(&call->response);
    }
    if (r->reads_copy && !r->gone && relay_time_left_us(r) > 0 &&
        (code == ERROR_TIMEOUT || code == ERROR_UNAVAILABLE || code == ERROR_CORRUPT)) {
        arena_close(&request->arena);
        r->reads_copy = false;
        r->copy_lags = true;
        call->api->lags_until_us = clock_monotonic_us() + LAG_US_ASSUMED;
        r->retry(r);
        return;
    }
    if (code == ERROR_UNAVAILABLE && r->needs_update && !r->gone) {
        arena_close(&request->arena);
        relay_update_schema(r);
        return;
    }
    if (relay_is_clustered(r) && !r->gone && relay_time_left_us(r) > 0 &&
        (code == ERROR_NOT_LEADER || code == ERROR_UNKNOWN_OUTCOME ||
         (code == ERROR_UNAVAILABLE && r->outlived_term) || can_await_successor(r))) {
        arena_close(&request->arena);
        if (r->call->type->runs_once && r->has_begun) {
            relay_end_as_begun(r, request->error.message);
        } else {
            relay_look_elsewhere(r);
        }
        return;
    }
    /* The results of the transaction live as long as the call. */
    arena_take(&call->http->arena, &request->arena);
    if (needs_confirmation(r)) {
        r->has_begun = false; /* It has ended without harm, so another leader may run it. */
        relay_confirm_lead(r);
    } else {
        send_result(r);
    }
}

static void on_stored(struct store_request *request)
{
    struct relay *r = request->data;
    struct db_image *image = request->image;

    if (request->is_short && image != NULL && !r->gone) {
        /* The read is long. Its image is fresh enough, so there is no need to ask again. */
        arena_close(&request->arena);
        response_discard(&r->call->response);
        r->reads_copy = false;
        submit(r, STORE_LIST, image);
    } else {
        handle_result(request);
        db_image_unref(image);
    }
}

/* Only clients that see all projects share the cache. A relayed call has no rights yet. */
static bool uses_cache(const struct api_call *call)
{
    return call->type->is_cached && call->api->answers != NULL && call->api->feed != NULL &&
           !rights_are_restricted(call->rights);
}

/* A cached response takes the place of the transaction, and so of its check. To be called after the
 * response was found current, so that the rights are no older. */
static bool may_still_see_cache(struct api_call *call)
{
    const struct rights *rights;
    struct error error;

    if (call->fingerprint == NULL) {
        return true;
    }
    rights = trust_get(call->api, call->fingerprint, &call->http->arena);
    return rights != NULL && !rights_are_restricted(rights) &&
           route_check(call->route, rights, call->is_get, &error) == ERROR_NONE;
}

/* Returns a copy of the response for the cache; NULL: there is none. */
static const struct answer *copy_answer(const struct api_call *call, struct store_request *request,
                                        struct store_tx *tx)
{
    struct answer draft = {
        .topic = call->topic,
        .image = request->image_number,
        .lineage = store_tx_lineage(tx),
        .revision = request->revision,
        .body = call->response.body.data,
        .body_size = call->response.body.size,
        .items = call->items,
        .n_items = call->n_items,
    };

    memcpy(draft.etag, call->etag, sizeof draft.etag);
    return buffer_failed(&call->response.body) ? NULL : answer_new(call->http->target, &draft);
}

/* Runs the transaction of a read, and writes the response. */
static int read_and_write(struct relay *r, struct store_request *request, struct store_tx *tx,
                          struct error *error)
{
    struct api_call *call = r->call;
    int rv;

    response_discard(&call->response); /* Of an earlier attempt. */
    rv = call->type->run(request, tx, error);
    if (rv == ERROR_NONE) {
        response_begin_call(call);
        rv = call->type->write(call, request, tx, error);
    }
    if (rv == ERROR_NONE && call->type->is_cached && !call->is_partial &&
        call->api->answers != NULL && !rights_are_restricted(tx->rights)) {
        answer_unref(r->answer);
        r->answer = copy_answer(call, request, tx);
    }
    return rv;
}

/* Sends a cached response, which frees R. False: none is current. This skips only the transaction:
 * the caller was admitted and the leader confirmed as for any read, and the response is that of the
 * newest image. */
static bool answer_from_cache(struct relay *r, enum store_kind kind)
{
    struct api_call *call = r->call;
    struct api *api = call->api;
    uint64_t newest = store_image_number(api->store, kind);
    const struct answer *answer = answer_cache_find(api->answers, call->http->target);
    struct change_reader *log = api_change_log(api);
    struct buffer body = {0};
    int64_t revision;

    if (newest == 0 || answer == NULL) {
        return false;
    }
    revision = answer_cache_check(api->answers, answer, newest, log);
    if (revision == 0 || (r->reads_copy && revision < r->revision.revision)) {
        call->outdated = answer_can_be_refreshed(answer, log) ? answer_ref(answer) : NULL;
        return false;
    }
    if (!may_still_see_cache(call)) {
        return false;
    }
    buffer_append(&body, answer->body, answer->body_size);
    if (buffer_failed(&body)) {
        buffer_close(&body);
        return false;
    }
    observer_report(api->requests, r->name, ERROR_NONE, 0,
                    clock_monotonic_us() - call->http->received_us);
    call->response.body = body;
    memcpy(call->etag, answer->etag, sizeof call->etag);
    r->request->revision = revision;
    relay_detach(r);
    call->type->finish(call, r->request);
    return true;
}

/* Applies a tenant's bounds. Adds the event and the client's key to the transaction of a write. */
static int end_write(struct relay *r, struct store_tx *tx, struct error *error)
{
    int rv = relay_schema_end(r, tx, error);

    if (rv == ERROR_NONE && rights_are_restricted(tx->rights)) {
        store_tx_ration(tx);
        rv = store_quota_check(tx, store_size(r->call->api->store), error);
    }
    if (rv == ERROR_NONE && r->call->type->describe != NULL && store_tx_changes(tx).size > 0) {
        struct lifecycle_change change = {0};

        r->call->type->describe(r->call, r->request, &change);
        rv = lifecycle_log(&r->origin, &change, tx, error);
        buffer_close(&change.source);
    }
    return rv == ERROR_NONE && relay_has_key(r) ? relay_note_key(r, tx, error) : rv;
}

/* Reads the rights of a client of HTTPS into TX, and checks its route. Each of its transactions begins
 * here, so it never acts with a right that an earlier write has taken. */
static int check_rights(struct relay *r, struct store_tx *tx, struct error *error)
{
    const struct api_call *call = r->call;
    int rv;

    if (call->fingerprint == NULL || call->type->is_of_member) {
        return ERROR_NONE;
    }
    rv = store_rights_read(tx->db, call->fingerprint, clock_wall_s(), tx->arena, &r->rights, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    tx->rights = r->rights;
    return route_check(call->route, tx->rights, call->is_get, error);
}

/* Runs the transaction, on a thread of the store. HAS_BEGUN is read after the request is done. */
static int begin(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct relay *r = request->data;
    const struct request_type *type = r->call->type;
    int rv = relay_schema_begin(r, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    /* Another leader may have answered a repetition meanwhile. If the term changes after this check,
     * and that leader has changed anything, the store runs the request again. ERROR_NOT_LEADER would
     * make it do so for ever. */
    if (r->call->is_admitted && r->call->term != leadership_term(r->call->api->leadership)) {
        r->outlived_term = true;
        return error_set(error, ERROR_UNAVAILABLE, "The request has waited through an election");
    }
    rv = check_rights(r, tx, error);
    if (rv == ERROR_NONE) {
        rv = relay_schema_admit(r, tx, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->has_begun = true;
    rv = relay_check_condition(r->call, &r->terms, request, tx, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv =
        type->write != NULL ? read_and_write(r, request, tx, error) : type->run(request, tx, error);
    return rv == ERROR_NONE && r->kind == STORE_WRITE ? end_write(r, tx, error) : rv;
}

/* Returns the store_request.client of CALL, which is never 0 for a remote one. */
static uint64_t number_client(const struct api_call *call)
{
    char digits[2 * sizeof(uint64_t) + 1] = "";

    if (call->fingerprint == NULL) {
        return 0;
    }
    memcpy(digits, call->fingerprint, strnlen(call->fingerprint, sizeof digits - 1));
    return strtoull(digits, NULL, 16) | 1;
}

/* IMAGE is NULL, or for a STORE_LIST a reference that on_stored() releases. */
static void submit(struct relay *r, enum store_kind kind, struct db_image *image)
{
    struct store_request *request = r->request;

    r->step = STEP_STORE;
    r->lacks_schema = r->needs_update = false;
    store_request_init(request);
    request->data = r;
    request->kind = kind;
    request->image = image;
    request->is_short = kind == STORE_READ || kind == STORE_READ_LOCAL;
    request->name = r->name;
    request->client = number_client(r->call);
    request->run = begin;
    request->on_engine = r->call->type->runs_once;
    request->done = on_stored;
    request->deadline_us = r->terms.deadline_us;
    if (r->reads_copy) {
        request->min_revision = r->revision.revision;
        request->no_wait = true;
        if (relay_time_left_us(r) > LAG_US_MAX) {
            request->deadline_us = clock_monotonic_us() + LAG_US_MAX;
        }
    }
    if (r->kind == STORE_WRITE) {
        snprintf(request->id, sizeof request->id, "%s", r->terms.id);
        /* Skips the look-up of an id that this process has made, if no earlier attempt can have
         * stored it. No later attempt begins before this one has ended. */
        request->id_is_fresh = r->terms.id_is_fresh && !r->terms.is_relayed && !r->may_be_applied;
        request->trusts_image = r->call->type->rarely_changes;
        request->id_is_short_lived = !relay_has_key(r) && relay_time_left_us(r) <= RELAY_SHORT_US;
    }
    if (r->call->type->describe != NULL) {
        lifecycle_get_origin(r->call, &r->origin);
    }
    store_submit(r->call->api->store, request);
}

void relay_run_here(struct relay *r)
{
    enum store_kind kind = r->reads_copy ? STORE_READ_LOCAL : r->kind;

    if (!uses_cache(r->call) || !answer_from_cache(r, kind)) {
        submit(r, kind, NULL);
    }
}

/* -- Answers as fresh as the leader's ---------------------------------------- */

/* The voters and the leader have one second to answer, and a question may wait for the one before.
 * A request with less time than GUARDED_US is guarded: it ends at its own deadline. */
#define GUARDED_US UINT64_C(2500000)

static void guard(struct relay *r);

static void on_guard(struct leadership_waiter *watch)
{
    struct relay *r = watch->data;

    r->watching = false;
    if (watch->error.code == ERROR_CANCELED) {
        return; /* The daemon stops, and also ends the wait that is guarded. */
    }
    if (relay_time_left_us(r) > 0) {
        guard(r);
        return;
    }
    if (r->step == STEP_REVISION) {
        read_revision_forget(&r->revision);
    } else {
        leadership_forget(r->call->api->leadership, &r->waiter);
    }
    leadership_get(r->call->api->leadership, &r->view);
    relay_end_out_of_time(r);
}

/* Ends the call at its deadline, unless relay_unguard() comes first. */
static void guard(struct relay *r)
{
    struct leadership_view view;

    if (relay_time_left_us(r) < GUARDED_US) {
        leadership_get(r->call->api->leadership, &view);
        r->watching = true;
        r->watch = (struct leadership_waiter){
            .data = r, .epoch = view.epoch, .deadline_us = r->terms.deadline_us, .done = on_guard};
        leadership_watch(r->call->api->leadership, &r->watch);
    }
}

void relay_unguard(struct relay *r)
{
    if (r->watching) {
        r->watching = false;
        leadership_forget(r->call->api->leadership, &r->watch);
    }
}

static void on_confirmed(struct leadership_waiter *waiter)
{
    struct relay *r = waiter->data;
    struct leadership_view view;

    relay_unguard(r);
    r->step = STEP_NONE;
    leadership_get(r->call->api->leadership, &view);
    if (waiter->error.code == ERROR_NONE && r->kind != STORE_WRITE) {
        relay_run_here(r);
    } else if (waiter->error.code == ERROR_NONE && view.epoch == r->view.epoch) {
        send_result(r);
    } else if (waiter->error.code == ERROR_NO_MEMORY) {
        relay_end_with_error(r, &waiter->error);
    } else {
        relay_look_elsewhere(r);
    }
}

/* Returns the member that asks, if it says that it follows this one; else 0. That member then isn't
 * asked again. It has written the header after its request began, so a delay of the request does no
 * harm: the header is as good as an answer to a question of that moment. */
static uint64_t follower_id(const struct relay *r)
{
    const struct http_request *http = r->call->http;
    const char *followed = http_header_get(http, "Lbstate-Follows");
    char own_id[24];

    snprintf(own_id, sizeof own_id, "%" PRIu64, r->view.member_id);
    return http->peer.kind == HTTP_PEER_MEMBER && followed != NULL && strcmp(followed, own_id) == 0
               ? http->peer.member_id
               : 0;
}

void relay_confirm_lead(struct relay *r)
{
    r->step = STEP_CONFIRM;
    r->waiter = (struct leadership_waiter){.data = r,
                                           .deadline_us = r->terms.deadline_us,
                                           .follower_id = follower_id(r),
                                           .done = on_confirmed};
    leadership_confirm(r->call->api->leadership, &r->waiter);
    guard(r);
}

static void on_revision(struct read_revision_waiter *waiter)
{
    struct relay *r = waiter->data;

    relay_unguard(r);
    r->step = STEP_NONE;
    if (waiter->revision > 0) {
        r->reads_copy = true;
        relay_run_here(r);
    } else {
        r->copy_lags = true;
        r->retry(r);
    }
}

void relay_ask_revision(struct relay *r)
{
    r->step = STEP_REVISION;
    r->revision = (struct read_revision_waiter){.data = r, .done = on_revision};
    read_revision_ask(r->call->api, &r->revision);
    guard(r);
}
