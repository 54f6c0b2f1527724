#include "api/https.h"

#include "api/https_port.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/watch/watchers.h"
#include "base/clock.h"
#include "base/log.h"
#include "entity/https.mapper.h"
#include "entity/https.queries.h"
#include "rules/records/body.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The settings are polled, because following the change log would make the leader announce each
 * commit to this member. */
#define POLL_MS    250
#define WAITING_MS 20 /* The same while a client waits, and until the settings are confirmed. */

#define ASK_US        UINT64_C(1000000) /* Between questions, and the time for each. */
#define ASK_UNUSED_US UINT64_C(5000000) /* Between those of a member without an address. */
#define PATIENCE_US   UINT64_C(2000000) /* Of https_respond_when_applied(). */

#define UNSET_GRACE_MS 5000 /* For the answer to a remote client that unsets the address. */

struct https {
    struct api *api;
    struct https_port port;
    uv_timer_t timer;
    struct queue waiters;

    struct https_settings settings; /* In ARENA. */
    struct arena arena;
    int64_t revision;          /* Of SETTINGS; -1: they aren't known. */
    bool is_confirmed;         /* They have been as new as the leader's. */
    uint64_t image;            /* The number of the image that they are from; 0: none. */
    char shown[PIN_TEXT_SIZE]; /* The fingerprint of the port's certificate; "": it has none. */
    struct error problem;      /* Why the address opens no port. */
    bool is_unreadable;        /* The last read failed, which was logged. */

    struct peer_request question; /* To the leader. */
    char target[64];
    bool is_asking;
    uint64_t asked_us;

    bool is_stopping;
    unsigned n_stopping; /* Parts that haven't stopped yet. */
    void (*stopped)(void *data);
    void *stopped_data;
};

/* Lives in the arena of its call. */
struct waiter {
    struct queue queue;
    struct api_call *call;
    int64_t revision;
    uint64_t until_us;
};

/* -- From the settings to the port ------------------------------------------ */

static int show_certificate(struct https *https, struct error *error)
{
    const struct https_settings *settings = &https->settings;
    const struct server_pem pem = {settings->certificate, settings->key, settings->fingerprint};
    struct certificate *certificate;
    int rv;

    if (pem.fingerprint[0] == '\0') {
        return error_set(error, ERROR_NOT_FOUND,
                         "The server has no certificate: run lbctl cluster update-certificate");
    }
    if (strcmp(pem.fingerprint, https->shown) == 0) {
        return ERROR_NONE;
    }
    rv = server_certificate_decode(&pem, &certificate, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = https_port_set_certificate(&https->port, certificate, error);
    certificate_free(certificate);
    if (rv == ERROR_NONE) {
        snprintf(https->shown, sizeof https->shown, "%s", pem.fingerprint);
        log_event(LOG_LEVEL_INFO, "api", "Showing a certificate to clients",
                  LOG_TEXT("fingerprint", https->shown));
    }
    return rv;
}

static bool is_of_cluster(struct cluster *cluster, const char *address)
{
    const struct directory *directory = cluster_directory(cluster);
    const struct directory_member *own = directory_by_id(directory, cluster_own_id(cluster));
    const bool overlaps = own != NULL && client_address_overlaps(address, own->address);

    directory_free(directory);
    return overlaps;
}

static int serve(struct https *https, struct error *error)
{
    char address[CLIENT_ADDRESS_SIZE];
    int rv;

    if (!client_address_complete(https->settings.address, address)) {
        return error_set(error, ERROR_INVALID, "It isn't an address");
    }
    if (is_of_cluster(https->api->cluster, address)) {
        return error_set(
            error, ERROR_CONFLICT,
            "The members of the cluster use this port: choose another one for clients");
    }
    rv = show_certificate(https, error);
    if (rv != ERROR_NONE || strcmp(address, https->port.address) == 0) {
        return rv;
    }
    rv = https_port_listen(&https->port, address, error);
    if (rv == ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "api", "Serving HTTPS", LOG_TEXT("address", address));
    }
    return rv;
}

/* Returns false if the result isn't known yet. */
static bool apply(struct https *https)
{
    struct error problem = ERROR_INIT;
    int rv = ERROR_NOT_FOUND;

    if (https->settings.address[0] != '\0') {
        rv = https->is_confirmed ? serve(https, &problem) : ERROR_BUSY;
    } else if (https->settings.shared_address[0] != '\0') {
        error_set(
            &problem, ERROR_NOT_FOUND,
            "The value comes from an earlier release or from a file: to serve HTTPS, unset it "
            "and set it again");
    }
    if (rv == ERROR_BUSY) {
        return false;
    }
    if (rv == ERROR_NONE) {
        error_clear(&problem);
    } else {
        https_port_unlisten(&https->port);
    }
    if (problem.code != ERROR_NONE && strcmp(problem.message, https->problem.message) != 0) {
        log_event(LOG_LEVEL_WARNING, "api", "core.https_address opens no port",
                  LOG_TEXT("reason", problem.message));
    }
    https->problem = problem;
    return true;
}

/* Takes the memory of ARENA, which has SETTINGS. */
static void adopt(struct https *https, const struct https_settings *settings, int64_t revision,
                  struct arena *arena)
{
    if (settings->address[0] == '\0' && https->settings.address[0] != '\0') {
        https_port_unlisten(&https->port);
        https_port_close_client(&https->port, NULL, UNSET_GRACE_MS);
        log_event(LOG_LEVEL_INFO, "api", "No longer serving HTTPS");
    }
    arena_close(&https->arena);
    arena_take(&https->arena, arena);
    https->settings = *settings;
    https->revision = revision;
}

/* -- Reading the settings ---------------------------------------------------- */

static bool leads(const struct https *https)
{
    return store_image_number(https->api->store, STORE_READ) != 0;
}

static int read_copy(struct db_tx *db, void *data, struct error *error)
{
    struct https *https = data;
    struct arena arena = {0};
    struct store_tx tx = {.db = db, .arena = &arena};
    struct https_settings settings;
    int64_t revision = 0;
    int rv = schema_read_version(db, &db->schema, error);

    if (rv != ERROR_NONE || db->schema == 0) {
        return rv;
    }
    rv = store_https_load(&tx, cluster_own_id(https->api->cluster), &settings, error);
    if (rv == ERROR_NONE) {
        rv = query_https_revision(db, &revision, error);
    }
    /* The copy of a follower may be older than the leader's answer. */
    if (rv == ERROR_NONE && (leads(https) || revision >= https->revision)) {
        adopt(https, &settings, revision, &arena);
    }
    arena_close(&arena);
    return rv;
}

static void part_stopped(void *data)
{
    struct https *https = data;

    if (--https->n_stopping == 0) {
        https->stopped(https->stopped_data);
    }
}

/* A question that fails is asked again, and the loss of a leader is logged elsewhere. */
static void on_answered(struct peer_request *answer)
{
    struct https *https = answer->data;
    struct https_settings settings;
    struct arena arena = {0};
    struct error error;

    https->is_asking = false;
    if (!https->is_stopping && answer->error.code == ERROR_NONE && answer->status == 200 &&
        body_read(&https_settings_json, answer->response_body, answer->response_size, &arena,
                  &settings, NULL, &error) == ERROR_NONE) {
        if (relay_revision(answer) < https->revision) {
            https->image = 0; /* The own copy may be newer, so it is read again. */
        }
        adopt(https, &settings, relay_revision(answer), &arena);
        https->is_confirmed = true;
    }
    arena_close(&arena);
    arena_close(&answer->arena);
    if (https->is_stopping) {
        part_stopped(https);
    }
}

/* True: the settings are needed soon. An older schema has none that open a port. */
static bool is_awaited(const struct https *https)
{
    const int64_t schema = store_schema_version(https->api->store);

    return !queue_empty(&https->waiters) ||
           (!https->is_confirmed && (schema == 0 || schema >= SCHEMA_WITH_HTTPS));
}

static void ask_leader(struct https *https)
{
    struct api *api = https->api;
    const uint64_t now_us = clock_monotonic_us();
    const uint64_t leader_id = relay_other_leader(api);
    const uint64_t pause_us = https->settings.address[0] != '\0' ? ASK_US : ASK_UNUSED_US;

    if (https->is_asking || leader_id == 0 ||
        store_schema_version(api->store) < SCHEMA_WITH_HTTPS ||
        (!is_awaited(https) && now_us - https->asked_us < pause_us)) {
        return;
    }
    snprintf(https->target, sizeof https->target, "/internal/cluster/https/%" PRIu64,
             cluster_own_id(api->cluster));
    peer_request_init(&https->question);
    https->question.data = https;
    https->question.member_id = leader_id;
    https->question.method = "GET";
    https->question.target = https->target;
    https->question.deadline_us = now_us + ASK_US;
    https->question.done = on_answered;
    https->is_asking = true;
    https->asked_us = now_us;
    peers_submit(api->peers, &https->question);
}

static void refresh(struct https *https)
{
    const bool is_leader = leads(https);
    const uint64_t image = store_image_number(https->api->store, STORE_READ_LOCAL);
    struct error error;

    /* The copy of a member that has become a spare stands still, as that of an idle cluster does. */
    if (image == 0 || !https->is_confirmed ||
        (image == https->image &&
         (!cluster_votes(https->api->cluster) || !queue_empty(&https->waiters)))) {
        ask_leader(https);
    }
    if (image == 0 || (image == https->image && (https->is_confirmed || !is_leader))) {
        return;
    }
    if (store_read_now(https->api->store, read_copy, https, &error) == ERROR_NONE) {
        https->image = image;
        https->is_confirmed = https->is_confirmed || is_leader;
        https->is_unreadable = false;
    } else if (error.code != ERROR_UNAVAILABLE && !https->is_unreadable) {
        https->is_unreadable = true;
        log_event(LOG_LEVEL_WARNING, "api", "Failed reading core.https_address",
                  LOG_TEXT("reason", error.message));
    }
}

/* Answers the waiters up to REVISION, and those whose time is up. */
static void release_waiters(struct https *https, int64_t revision)
{
    const uint64_t now_us = clock_monotonic_us();
    struct queue todo;
    struct queue *entry;

    queue_init(&todo);
    queue_move(&todo, &https->waiters);
    while ((entry = queue_pop(&todo)) != NULL) {
        struct waiter *waiter = queue_object(entry, struct waiter, queue);

        if (waiter->revision <= revision || waiter->until_us <= now_us) {
            response_empty(waiter->call, waiter->revision);
        } else {
            queue_push(&https->waiters, entry);
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct https *https = timer->data;

    refresh(https);
    release_waiters(https, apply(https) ? https->revision : -1);
    uv_timer_start(timer, on_timer, is_awaited(https) ? WAITING_MS : POLL_MS, 0);
}

void https_respond_when_applied(struct api_call *call, int64_t revision)
{
    struct https *https = call->api->https;
    struct waiter *waiter = arena_alloc(&call->http->arena, sizeof *waiter);

    if (https == NULL || https->is_stopping || waiter == NULL) {
        response_empty(call, revision);
        return;
    }
    *waiter = (struct waiter){
        .call = call, .revision = revision, .until_us = clock_monotonic_us() + PATIENCE_US};
    queue_push(&https->waiters, &waiter->queue);
    uv_timer_start(&https->timer, on_timer, 0, 0);
}

/* -- Beginning and end ------------------------------------------------------- */

int https_open(struct api *api, http_handler handler, struct error *error)
{
    struct https *https = calloc(1, sizeof *https);

    if (https == NULL) {
        return error_no_memory(error);
    }
    https->api = api;
    https->port = (struct https_port){.api = api, .handler = handler};
    https->settings = (struct https_settings){"", "", "", "", ""};
    https->revision = -1;
    queue_init(&https->waiters);
    uv_timer_init(api->loop, &https->timer);
    https->timer.data = https;
    uv_timer_start(&https->timer, on_timer, 0, 0);
    api->https = https;
    return ERROR_NONE;
}

void https_stop(struct api *api, unsigned drain_ms, void (*stopped)(void *data), void *data)
{
    struct https *https = api->https;

    if (https == NULL) {
        stopped(data);
        return;
    }
    https->is_stopping = true;
    https->stopped = stopped;
    https->stopped_data = data;
    https->n_stopping = https->is_asking ? 2 : 1;
    uv_timer_stop(&https->timer);
    release_waiters(https, INT64_MAX);
    if (https->is_asking) {
        peer_cancel(api->peers, &https->question);
    }
    https_port_stop(&https->port, drain_ms, part_stopped, https);
}

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

void https_close(struct api *api)
{
    struct https *https = api->https;

    if (https != NULL) {
        assert(https->is_stopping && https->n_stopping == 0);
        api->https = NULL;
        https_port_close(&https->port);
        arena_close(&https->arena);
        uv_close((uv_handle_t *)&https->timer, on_closed);
    }
}

/* -- For others -------------------------------------------------------------- */

void https_close_client(struct api *api, const char *fingerprint)
{
    if (api->https != NULL) {
        https_port_close_client(&api->https->port, fingerprint, HTTPS_GRACE_MS);
    }
}

bool https_has_client(const struct api *api, const char *fingerprint)
{
    return (api->https != NULL &&
            https_port_usage(&api->https->port, fingerprint).connections > 0) ||
           watchers_count(api->watchers, fingerprint) > 0 ||
           event_sockets_count(&api->event_sockets, fingerprint) > 0;
}

int https_check_quota(const struct api_call *call, struct error *error)
{
    const struct https *https = call->api->https;

    if (https == NULL || call->http->peer.kind != HTTP_PEER_REMOTE ||
        call->rights->type == RIGHTS_NONE || !call->rights->is_restricted ||
        https_port_usage(&https->port, call->fingerprint).requests <= HTTPS_TENANT_REQUESTS_MAX) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_UNAVAILABLE,
                     "This certificate has its limit of %d requests at the same time",
                     HTTPS_TENANT_REQUESTS_MAX);
}

void https_get_metrics(const struct api *api, struct tunnel_metrics *ret_metrics)
{
    *ret_metrics = (struct tunnel_metrics){0};
    if (api->https != NULL) {
        https_port_get_metrics(&api->https->port, ret_metrics);
    }
}

static int read_ends(struct db_tx *db, void *data, struct error *error)
{
    struct arena arena = {0};
    struct store_tx tx = {.db = db, .arena = &arena};
    int rv = schema_read_version(db, &db->schema, error);

    if (rv == ERROR_NONE) {
        rv = store_https_read_ends(&tx, data, error);
    }
    arena_close(&arena);
    return rv;
}

struct https_ends https_get_ends(const struct api *api)
{
    struct https_ends ends;
    struct error error;

    return api->https != NULL && api->ready &&
                   (!api_is_clustered(api) || cluster_votes(api->cluster)) &&
                   store_read_now(api->store, read_ends, &ends, &error) == ERROR_NONE
               ? ends
               : (struct https_ends){0};
}

/* If the hosts differ, the next poll listens again. */
void https_make_way(struct api *api, const char *address)
{
    if (api->https != NULL && client_address_has_port_of(api->https->port.address, address)) {
        https_port_unlisten(&api->https->port);
    }
}

bool https_differs(const struct api *api, const char *address)
{
    const struct https *https = api->https;

    return https != NULL && https->revision >= 0 &&
           strcmp(address, https->settings.address[0] != '\0'
                               ? https->settings.address
                               : https->settings.shared_address) != 0;
}

void https_write_environment(const struct api_call *call, struct json_writer *w)
{
    const struct https *https = call->api->https;
    struct client_addresses addresses = {.n_items = 0};

    if (https != NULL && https->port.address[0] != '\0') {
        client_address_expand(https->port.address, "", &addresses);
    }
    json_write_key(w, "addresses");
    json_write_array_begin(w);
    for (size_t i = 0; i < addresses.n_items; i++) {
        json_write_string(w, addresses.items[i]);
    }
    json_write_array_end(w);
    if (https != NULL && https->is_confirmed && https->settings.fingerprint[0] != '\0') {
        json_write_member(w, "certificate", https->settings.certificate);
        json_write_member(w, "certificate_fingerprint", https->settings.fingerprint);
    }
    if (https != NULL && https->problem.code != ERROR_NONE) {
        json_write_member(w, "https_problem", https->problem.message);
    }
}
