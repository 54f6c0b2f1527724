#include "api/trust.h"

#include "api/handlers.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"
#include "cluster/leadership.h"
#include "entity/client_certificate.mapper.h"
#include "http/peers.h"
#include "records/cluster/certificates.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A loss is noticed at one tick, and the connections are closed at the next. So a client that removes
 * its own certificate gets its answer. */
#define TICK_MS             200
#define QUESTION_TIMEOUT_US UINT64_C(1000000)

/* After so many ticks without a request, the member looks for a connection of the client. */
#define QUIET_TICKS 10

struct client {
    struct queue link;
    char fingerprint[CERTIFICATE_FINGERPRINT_SIZE];
    struct arena arena; /* Has RIGHTS. */
    const struct rights *rights;
    int64_t revision; /* At which it had RIGHTS. */
    uint64_t image;   /* The last one that was read for it; 0: none. */
    unsigned n_quiet_ticks;
    bool has_lost;   /* A connection may use a right that RIGHTS lack. */
    bool is_doubted; /* See trust_doubt(). */
};

struct trust {
    struct api *api;
    struct trust_port port;
    struct queue clients;
    uv_timer_t timer;
    bool is_timer_closed;

    struct peer_request question; /* To the leader. */
    struct buffer question_body;
    bool is_asking;
};

/* -- JSON ------------------------------------------------------------------ */

void trust_write_rights(struct json_writer *w, const struct rights *rights)
{
    json_write_object_begin(w);
    json_write_member(w, "type", rights_type_name(rights->type));
    json_write_bool_member(w, "restricted", rights->is_restricted);
    json_write_key(w, "projects");
    json_write_strings(w, rights->projects, rights->n_projects);
    json_write_object_end(w);
}

const struct rights *trust_read_rights(json_t *json, struct arena *arena)
{
    struct rights *rights = arena_calloc(arena, 1, sizeof *rights);
    struct certificate_record record;
    struct error error;

    if (rights == NULL || !json_is_object(json) ||
        json_type_read(&certificate_record_json, json, JSON_MODE_LENIENT, arena, &record, NULL,
                       &error) != ERROR_NONE) {
        return NULL;
    }
    *rights = (struct rights){.type = rights_type_parse(record.type),
                              .is_restricted = record.restricted,
                              .projects = record.projects,
                              .n_projects = record.n_projects};
    return rights;
}

/* -- The clients ----------------------------------------------------------- */

static struct client *find(const struct trust *trust, const char *fingerprint)
{
    for (struct queue *link = trust->clients.next; link != &trust->clients; link = link->next) {
        struct client *client = queue_object(link, struct client, link);

        if (strcmp(client->fingerprint, fingerprint) == 0) {
            return client;
        }
    }
    return NULL;
}

static void forget(struct client *client)
{
    queue_remove(&client->link);
    arena_close(&client->arena);
    free(client);
}

/* False: out of memory. CLIENT then has no rights until the next update. */
static bool update(struct client *client, const struct rights *rights, int64_t revision)
{
    struct arena arena = {0};
    const struct rights *copy;

    if (revision < client->revision) {
        return true;
    }
    client->revision = revision;
    if (rights_cover(rights, client->rights) && rights_cover(client->rights, rights) &&
        (rights->expires_at == 0 || rights->expires_at == client->rights->expires_at)) {
        return true;
    }
    copy = rights_copy(rights, &arena);
    client->has_lost |= copy == NULL || !rights_cover(copy, client->rights);
    arena_close(&client->arena);
    arena_take(&client->arena, &arena);
    client->rights = copy != NULL ? copy : &rights_none;
    return copy != NULL;
}

static void on_tick(uv_timer_t *timer);

/* False: out of memory, or the daemon stops. */
static bool note(struct api *api, const char *fingerprint, const struct rights *rights,
                 int64_t revision)
{
    struct trust *trust = api->trust;
    struct client *client = trust == NULL ? NULL : find(trust, fingerprint);

    if (trust == NULL) {
        return false;
    }
    /* Anybody can make certificates, so untrusted ones take no memory. */
    if (client == NULL && rights->type == RIGHTS_NONE) {
        return true;
    }
    if (client == NULL) {
        client = calloc(1, sizeof *client);
        if (client == NULL) {
            return false;
        }
        snprintf(client->fingerprint, sizeof client->fingerprint, "%s", fingerprint);
        client->rights = &rights_none;
        if (queue_empty(&trust->clients)) {
            uv_timer_start(&trust->timer, on_tick, TICK_MS, TICK_MS);
        }
        queue_push(&trust->clients, &client->link);
    }
    return update(client, rights, revision);
}

bool trust_note(struct api *api, const char *fingerprint, const struct rights *rights,
                int64_t revision)
{
    struct client *client;

    if (!note(api, fingerprint, rights, revision)) {
        return false;
    }
    client = find(api->trust, fingerprint);
    if (client != NULL) {
        client->is_doubted = false;
    }
    return true;
}

/* -- This member's database ------------------------------------------------ */

struct lookup {
    const char *fingerprint;
    struct arena *arena;
    const struct rights *rights;
};

static int look_up(struct db_tx *tx, void *data, struct error *error)
{
    struct lookup *lookup = data;

    return store_rights_read(tx, lookup->fingerprint, clock_wall_s(), lookup->arena,
                             &lookup->rights, error);
}

/* Sets api->change_log.position to that of the image that READ sees. */
static int read_copy(struct api *api,
                     int (*read)(struct db_tx *tx, void *data, struct error *error), void *data,
                     struct error *error)
{
    if (api->trust == NULL || !api->ready || store_copy_version(api->store) < SCHEMA_WITH_RIGHTS) {
        return error_set(error, ERROR_UNAVAILABLE, "This member has no copy of the certificates");
    }
    return change_reader_run(api_change_log(api), read, data, error);
}

/* Returns what the database says, in ARENA, and notes it. NULL: it can't be read. */
static const struct rights *read_rights(struct api *api, const char *fingerprint,
                                        struct arena *arena)
{
    struct lookup lookup = {.fingerprint = fingerprint, .arena = arena, .rights = &rights_none};
    struct error error;

    return read_copy(api, look_up, &lookup, &error) == ERROR_NONE &&
                   note(api, fingerprint, lookup.rights, api->change_log.position.revision)
               ? lookup.rights
               : NULL;
}

/* Updates CLIENT from the database. This skips the read if the image is the same as at the last
 * one, and the certificate hasn't expired meanwhile: nothing else decides the result. */
static void refresh(struct api *api, struct client *client)
{
    const int64_t expires_at = client->rights->expires_at;
    struct arena arena = {0};

    if (api->ready && client->image != 0 &&
        client->image == store_image_number(api->store, STORE_READ_LOCAL) &&
        (expires_at == 0 || expires_at > clock_wall_s())) {
        return;
    }
    client->image =
        read_rights(api, client->fingerprint, &arena) == NULL ? 0 : api->change_log.image_number;
    arena_close(&arena);
}

static struct leadership_view view_leader(const struct api *api)
{
    struct leadership_view view = {.place = LEADERSHIP_HERE};

    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    return view;
}

/* True: no other member can tell better. The copy of a former voter may trust a certificate that was
 * removed long ago. */
static bool may_go_by_copy(const struct api *api)
{
    return view_leader(api).place != LEADERSHIP_MEMBER &&
           (!api_is_clustered(api) || cluster_votes(api->cluster));
}

const struct rights *trust_get(struct api *api, const char *fingerprint, struct arena *arena)
{
    struct client *client = api->trust == NULL ? NULL : find(api->trust, fingerprint);

    if (client == NULL) {
        return may_go_by_copy(api) ? read_rights(api, fingerprint, arena) : NULL;
    }
    client->n_quiet_ticks = 0;
    refresh(api, client);
    return client->is_doubted ? NULL : rights_copy(client->rights, arena);
}

void trust_doubt(struct api *api, const char *fingerprint)
{
    struct arena arena = {0};
    struct client *client;

    if (api->trust == NULL) {
        return;
    }
    (void)read_rights(api, fingerprint, &arena); /* Remembers a trusted client. */
    arena_close(&arena);
    client = find(api->trust, fingerprint);
    if (client != NULL) {
        client->is_doubted = true;
    }
}

/* -- The leader's database ------------------------------------------------- */

struct answering {
    json_t *fingerprints;
    struct json_writer *w;
};

static int write_answer(struct db_tx *tx, void *data, struct error *error)
{
    const struct answering *a = data;
    int rv = ERROR_NONE;

    json_write_object_begin(a->w);
    for (size_t i = 0; rv == ERROR_NONE && i < json_array_size(a->fingerprints); i++) {
        struct arena arena = {0};
        struct lookup lookup = {.fingerprint =
                                    json_string_value(json_array_get(a->fingerprints, i)),
                                .arena = &arena,
                                .rights = &rights_none};

        rv = lookup.fingerprint == NULL ? error_set(error, ERROR_INVALID, "Expected fingerprints")
                                        : look_up(tx, &lookup, error);
        if (rv == ERROR_NONE) {
            json_write_key(a->w, lookup.fingerprint);
            trust_write_rights(a->w, lookup.rights);
        }
        arena_close(&arena);
    }
    json_write_object_end(a->w);
    return rv;
}

/* No majority confirms the answer: it has its revision, and the next question comes soon. */
void handle_internal_cluster_rights_post(struct api_call *call)
{
    struct response response;
    struct answering answering = {.fingerprints =
                                      json_read(call->http->body, call->http->body_size, 0, NULL),
                                  .w = &response.json};
    struct error error;
    int rv;

    call->http->is_routine = true;
    response_begin(&response);
    rv = json_is_array(answering.fingerprints)
             ? read_copy(call->api, write_answer, &answering, &error)
             : error_set(&error, ERROR_INVALID, "Expected fingerprints");
    json_decref(answering.fingerprints);
    if (rv == ERROR_NONE) {
        response_send(&response, call, NULL, call->api->change_log.position.revision);
    } else {
        response_discard(&response);
        response_error(call, &error);
    }
}

static void take_answer(struct trust *trust, const struct peer_request *answer)
{
    json_t *json = json_read(answer->response_body, answer->response_size, 0, NULL);
    json_t *all = json_object_get(json, "metadata");
    const int64_t revision = relay_revision(answer);

    for (struct queue *link = trust->clients.next; link != &trust->clients; link = link->next) {
        struct client *client = queue_object(link, struct client, link);
        struct arena arena = {0};
        const struct rights *rights =
            trust_read_rights(json_object_get(all, client->fingerprint), &arena);

        if (rights != NULL) {
            (void)update(client, rights, revision);
        }
        arena_close(&arena);
    }
    json_decref(json);
}

static void free_if_unused(struct trust *trust)
{
    if (trust->is_timer_closed && !trust->is_asking) {
        free(trust);
    }
}

static void on_answered(struct peer_request *answer)
{
    struct trust *trust = answer->data;

    if (answer->error.code == ERROR_NONE && answer->status == 200) {
        take_answer(trust, answer);
    }
    arena_close(&answer->arena);
    buffer_close(&trust->question_body);
    trust->is_asking = false;
    free_if_unused(trust);
}

static void ask_leader(struct trust *trust)
{
    struct api *api = trust->api;
    const struct leadership_view view = view_leader(api);
    struct peer_request *question = &trust->question;
    struct json_writer w;

    /* A former leader may never answer. */
    if (trust->is_asking && question->member_id != view.member_id) {
        peer_cancel(api->peers, question);
    }
    if (trust->is_asking || view.place != LEADERSHIP_MEMBER) {
        return;
    }
    json_writer_init(&w, &trust->question_body, false);
    json_write_array_begin(&w);
    for (struct queue *link = trust->clients.next; link != &trust->clients; link = link->next) {
        json_write_string(&w, queue_object(link, struct client, link)->fingerprint);
    }
    json_write_array_end(&w);
    if (buffer_failed(&trust->question_body)) {
        buffer_close(&trust->question_body);
        return;
    }
    peer_request_init(question);
    question->data = trust;
    question->member_id = view.member_id;
    question->method = "POST";
    question->target = TRUST_PATH;
    question->body = trust->question_body.data;
    question->body_size = trust->question_body.size;
    question->deadline_us = clock_monotonic_us() + QUESTION_TIMEOUT_US;
    question->done = on_answered;
    trust->is_asking = true;
    peers_submit(api->peers, question);
}

/* -- Time ------------------------------------------------------------------ */

static void tick(struct trust *trust, struct client *client)
{
    struct api *api = trust->api;

    if (client->has_lost) {
        log_event(LOG_LEVEL_INFO, "api", "Closing the connections of a client that has lost rights",
                  LOG_TEXT("fingerprint", client->fingerprint));
        client->has_lost = false;
        trust->port.close_client(api, client->fingerprint);
    }
    refresh(api, client);
    if (++client->n_quiet_ticks % QUIET_TICKS == 0 &&
        (!client->is_doubted || client->rights->type == RIGHTS_NONE) &&
        !trust->port.has_client(api, client->fingerprint)) {
        forget(client);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct trust *trust = timer->data;
    struct queue *link = trust->clients.next;

    while (link != &trust->clients) {
        struct client *client = queue_object(link, struct client, link);

        link = link->next;
        tick(trust, client);
    }
    if (queue_empty(&trust->clients)) {
        uv_timer_stop(timer);
    } else {
        ask_leader(trust);
    }
}

int trust_open(struct api *api, struct trust_port port, struct error *error)
{
    struct trust *trust = calloc(1, sizeof *trust);

    if (trust == NULL) {
        return error_no_memory(error);
    }
    trust->api = api;
    trust->port = port;
    queue_init(&trust->clients);
    uv_timer_init(api->loop, &trust->timer);
    trust->timer.data = trust;
    api->trust = trust;
    return ERROR_NONE;
}

static void on_timer_closed(uv_handle_t *timer)
{
    struct trust *trust = timer->data;

    trust->is_timer_closed = true;
    free_if_unused(trust);
}

void trust_close(struct api *api)
{
    struct trust *trust = api->trust;

    if (trust == NULL) {
        return;
    }
    api->trust = NULL;
    for (struct queue *link = trust->clients.next; link != &trust->clients;) {
        struct client *client = queue_object(link, struct client, link);

        link = link->next;
        forget(client);
    }
    if (trust->is_asking) {
        peer_cancel(api->peers, &trust->question);
    }
    uv_close((uv_handle_t *)&trust->timer, on_timer_closed);
}
