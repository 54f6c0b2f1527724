#include "ctl/commands/traffic/traffic_read.h"

#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "client/call.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"
#include "entity/rpc_body.mapper.h"
#include "entity/traffic_status.mapper.h"

#include <stdlib.h>
#include <string.h>

/* Short, because without a majority the daemon's own view follows, which takes up to 0.6 s. */
#define LEADER_WAIT_MS 700

#define STATUS_PATH "/internal/traffic/status"

/* LBSTATE_PROTOCOL: a member of JSON has another type. */
static int decode(const struct json_type *type, json_t *json, struct arena *arena, void *ret_object,
                  struct lbstate_error *error)
{
    struct error cause;
    int rv = json_type_read(type, json, JSON_MODE_MESSAGE, arena, ret_object, NULL, &cause);

    if (rv == ERROR_NO_MEMORY) {
        xalloc_die();
    }
    return rv == ERROR_NONE
               ? LBSTATE_OK
               : client_fail(error, LBSTATE_PROTOCOL, "The answer is malformed: %s", cause.message);
}

void status_reading_close(struct status_reading *reading)
{
    json_decref(reading->json);
    arena_close(&reading->arena);
    *reading = (struct status_reading){0};
}

int status_reading_take(struct status_reading *reading, json_t *json, struct lbstate_error *error)
{
    int rv;

    status_reading_close(reading);
    reading->json = json;
    rv = json == NULL ? LBSTATE_OK
                      : decode(&traffic_status_json, json, &reading->arena, &reading->body, error);
    if (rv != LBSTATE_OK) {
        status_reading_close(reading);
    }
    return rv;
}

static const char *network_of(const struct traffic_reader *reader)
{
    return reader->network != NULL ? reader->network : reader->ctl->arguments->words[0];
}

static const char *address_of(const struct traffic_reader *reader)
{
    return reader->address != NULL ? reader->address : reader->ctl->arguments->words[1];
}

static int get(const struct traffic_reader *reader, const char *path, unsigned timeout_ms,
               json_t **ret_object, struct lbstate_error *error)
{
    const struct lbstate_request request = {
        .method = "GET", .path = path, .project = reader->project, .timeout_ms = timeout_ms};

    return record_call(reader->ctl, &request, ret_object, error);
}

/* The daemon makes a local read wait 5 s for a first copy, which a spare never gets. After an error
 * here that read finds out. */
static bool lacks_copy(struct ctl *ctl)
{
    const struct lbstate_request request = {.method = "GET",
                                            .path = "/internal/cluster/version",
                                            .timeout_ms = LEADER_WAIT_MS,
                                            .raw = 1};
    struct lbstate_response response;
    struct lbstate_error ignored;
    json_t *version;
    bool lacks;

    if (lbstate_call(ctl->client, &request, &response, &ignored) != LBSTATE_OK) {
        return false;
    }
    version = json_loadb(response.metadata, response.metadata_size, 0, NULL);
    lacks = json_is_false(json_object_get(version, "has_copy"));
    lbstate_response_close(&response);
    json_decref(version);
    return lacks;
}

bool traffic_lacks_leader(struct ctl *ctl)
{
    const struct lbstate_request request = {
        .method = "GET", .path = "/1.0/projects", .timeout_ms = LEADER_WAIT_MS};
    struct lbstate_response response;
    struct lbstate_error error;
    int rv = lbstate_call(ctl->client, &request, &response, &error);

    if (rv == LBSTATE_OK) {
        lbstate_response_close(&response);
    }
    return rv != LBSTATE_OK && (rv != LBSTATE_REFUSED || error.http_status >= 500);
}

static int read_own_copy(struct traffic_reader *reader, const char *path, json_t **ret_object,
                         struct lbstate_error *error)
{
    struct buffer local = {0};
    int rv;

    if (!reader->is_own_view && lacks_copy(reader->ctl)) {
        return client_fail(error, LBSTATE_TIMEOUT,
                           "Nothing is known here: no leader answered in time, and this member "
                           "has no copy of the records. Run the command on a voter or stand-by");
    }
    buffer_printf(&local, "%s%cconsistency=local", path, strchr(path, '?') != NULL ? '&' : '?');
    rv = get(reader, xalloc_string(&local), 0, ret_object, error);
    reader->is_own_view |= rv == LBSTATE_OK;
    buffer_close(&local);
    return rv;
}

int traffic_read_path(struct traffic_reader *reader, const char *path, json_t **ret_object,
                      struct lbstate_error *error)
{
    unsigned timeout_ms = reader->ctl->arguments->timeout_ms;
    int rv = client_find_member(reader->ctl->client, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = LBSTATE_TIMEOUT;
    reader->is_own_view |= reader->ctl->arguments->values[OPTION_LOCAL] != NULL;
    if (!reader->is_own_view) {
        rv = get(reader, path, timeout_ms != 0 ? timeout_ms : LEADER_WAIT_MS, ret_object, error);
    }
    if (rv == LBSTATE_TIMEOUT || (rv == LBSTATE_REFUSED && error->http_status >= 500)) {
        rv = read_own_copy(reader, path, ret_object, error);
    }
    return rv;
}

/* Frees PATH. */
static int read_path(struct traffic_reader *reader, char *path, json_t **ret_object,
                     struct lbstate_error *error)
{
    int rv = traffic_read_path(reader, path, ret_object, error);

    free(path);
    return rv;
}

static int read_status(struct traffic_reader *reader, const char *path,
                       struct status_reading *reading, struct lbstate_error *error)
{
    json_t *json = NULL;
    int rv = traffic_read_path(reader, path, &json, error);

    status_reading_close(reading);
    return rv != LBSTATE_OK ? rv : status_reading_take(reading, json, error);
}

int traffic_read_status(struct ctl *ctl, struct status_reading *reading,
                        struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl};

    return read_status(&reader, STATUS_PATH, reading, error);
}

int traffic_read_optional_status(struct traffic_reader *reader, struct status_reading *reading,
                                 struct lbstate_error *error)
{
    int rv = read_status(reader, STATUS_PATH, reading, error);

    return rv == LBSTATE_REFUSED && error->http_status == 403 ? LBSTATE_OK : rv;
}

int traffic_read_problems(struct ctl *ctl, struct status_reading *reading,
                          struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl};

    return read_status(&reader, STATUS_PATH "?places=10000", reading, error);
}

int traffic_read_record(struct traffic_reader *reader, json_t **ret_object,
                        struct lbstate_error *error)
{
    char *path;
    int rv = lbstate_path(&path, error, "2.0", "networks", network_of(reader), reader->collection,
                          address_of(reader), NULL);

    return rv != LBSTATE_OK ? rv : read_path(reader, path, ret_object, error);
}

int traffic_read_state(struct traffic_reader *reader, json_t **ret_object,
                       struct lbstate_error *error)
{
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "networks", network_of(reader), reader->collection,
                          address_of(reader), "state", NULL);

    return rv != LBSTATE_OK ? rv : read_path(reader, path, ret_object, error);
}

int traffic_read_holder(struct traffic_reader *reader, json_t **ret_object,
                        struct lbstate_error *error)
{
    char *path;
    int rv = lbstate_path(&path, error, "internal", "traffic", "networks", network_of(reader),
                          reader->collection, address_of(reader), NULL);

    return rv != LBSTATE_OK ? rv : read_path(reader, path, ret_object, error);
}

const struct status_node *traffic_find_member(const struct traffic_status *status, const char *name)
{
    for (size_t i = 0; i < status->n_members; i++) {
        if (strcmp(status->members[i].name, name) == 0) {
            return &status->members[i];
        }
    }
    return NULL;
}

const struct aged_lease *traffic_lease_of(const struct status_node *node)
{
    static const struct aged_lease none = {.body.failure = ""};

    return node != NULL && node->lease != NULL ? node->lease : &none;
}

bool traffic_is_stranded(const json_t *info)
{
    return member_flag(json_object_get(info, "holder"), "stranded") &&
           json_object_get(info, "bgp_members") == NULL;
}

bool traffic_serves_stranded(const struct traffic_status *status, const char *holder)
{
    const struct status_node *node = traffic_find_member(status, holder);

    return node != NULL && node->serves_stranded;
}

void traffic_update_stranded(json_t *info, const struct traffic_status *status)
{
    json_t *holder = json_object_get(info, "holder");

    if (traffic_is_stranded(info) &&
        traffic_serves_stranded(status, member_text(holder, "member"))) {
        xjson_set(holder, "stranded", json_false());
    }
}

void traffic_add_stand_in(json_t *info, const struct traffic_status *status)
{
    const char *holder = member_text(json_object_get(info, "holder"), "member");
    const struct status_node *node = traffic_find_member(status, holder);

    if (traffic_is_stranded(info) && node != NULL && node->stand_in[0] != '\0') {
        xjson_set(info, "stand_in", json_string(node->stand_in));
    }
}

bool traffic_is_heard(const struct status_node *node)
{
    return node != NULL && node->online.value && traffic_lease_of(node)->fresh;
}

const char *traffic_find_stand_in(const struct traffic_status *status, const char *holder,
                                  const char *address, bool is_stranded)
{
    const struct status_node *node = traffic_find_member(status, holder);
    const char *stand_in =
        node != NULL && (is_stranded || !traffic_is_heard(node)) ? node->stand_in : NULL;

    /* The list is cut, so it can't replace the member's item. */
    for (size_t i = 0; stand_in == NULL && i < status->n_addresses; i++) {
        if (strcmp(status->addresses[i].place.address, address) == 0) {
            stand_in = status->addresses[i].stand_in;
        }
    }
    return stand_in != NULL && stand_in[0] != '\0' ? stand_in : NULL;
}

int traffic_take_answer(struct traffic_question *question, const char *name, json_t *json,
                        struct lbstate_error *error)
{
    struct arena *arena = &question->arena;
    int rv;

    if (strcmp(name, RPC_BACKENDS) == 0) {
        rv = decode(&rpc_backends_json, json, arena, &question->backends, error);
    } else if (strcmp(name, RPC_CONNECTIONS) == 0) {
        rv = decode(&rpc_connections_json, json, arena, &question->connections, error);
    } else {
        rv = decode(&rpc_check_json, json, arena, &question->check, error);
    }
    rv = rv != LBSTATE_OK ? rv : decode(&rpc_refusal_json, json, arena, &question->refusal, error);
    /* A remote cluster with 0.5.0 sends no code. Its busy member must not count as drained. */
    if (rv == LBSTATE_OK && question->refusal.code[0] == '\0' &&
        strcmp(question->refusal.remedy, "Try again") == 0) {
        question->refusal.code = RPC_CODE_BUSY;
    }
    question->answer = rv == LBSTATE_OK ? json_incref(json) : NULL;
    json_decref(json);
    return rv;
}

static void on_answer(void *data, const struct lbstate_response *response,
                      const struct lbstate_error *error)
{
    struct traffic_question *question = data;
    const char *code = RPC_CODE_OTHER;
    const char *cause = "It didn't answer in time";
    json_t *json = NULL;

    if (error == NULL) {
        if (record_decode(response, JSON_OBJECT, &json, &question->failure) == LBSTATE_OK) {
            traffic_take_answer(question, question->name, json, &question->failure);
        }
        return;
    }
    if (error->code == LBSTATE_REFUSED) {
        code = RPC_CODE_BUSY;
        cause = error->message;
    } else if (error->code != LBSTATE_TIMEOUT && error->code != LBSTATE_UNKNOWN_OUTCOME) {
        question->failure = *error;
        return;
    }
    json =
        json_pack("{ss ss ss}", "unanswered", cause, "code", code, "remedy", "See `lbctl status`");
    traffic_take_answer(question, question->name, xalloc_check(json), &question->failure);
}

int traffic_ask(const struct traffic_reader *reader, struct traffic_question *question,
                const char *name, unsigned timeout_ms, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = strcmp(name, RPC_BACKENDS) == 0 ? "GET" : "POST",
                                      .timeout_ms = timeout_ms};
    char *path;
    int rv = lbstate_path(&path, error, "internal", "traffic", "members", question->member,
                          "addresses", address_of(reader), name, NULL);

    question->name = name;
    if (rv == LBSTATE_OK) {
        request.path = path;
        rv = lbstate_start(reader->ctl->client, &request, on_answer, question, error);
        free(path);
    }
    return rv;
}

int traffic_await(const struct traffic_reader *reader, const struct traffic_question *questions,
                  size_t n, struct lbstate_error *error)
{
    int rv = lbstate_wait(reader->ctl->client, error);

    for (size_t i = 0; i < n && rv == LBSTATE_OK; i++) {
        if (questions[i].answer == NULL) {
            *error = questions[i].failure;
            rv = (int)error->code;
        }
    }
    return rv;
}

void traffic_question_close(struct traffic_question *question)
{
    json_decref(question->answer);
    arena_close(&question->arena);
}

bool traffic_get_backend(struct traffic_question *question, const char *name,
                         struct rpc_backend *ret_backend)
{
    json_t *json = json_object_get(json_object_get(question->answer, "backends"), name);
    struct lbstate_error ignored;

    return json != NULL &&
           decode(&rpc_backend_json, json, &question->arena, ret_backend, &ignored) == LBSTATE_OK;
}

struct rpc_backends traffic_get_figures(const json_t *info, struct arena *arena)
{
    struct rpc_backends figures = {.targets_unknown = ""};
    struct lbstate_error ignored; /* The answer has passed the same reading. */

    (void)decode(&rpc_backends_json, (json_t *)info, arena, &figures, &ignored);
    return figures;
}

const char *traffic_member_name(const char *member)
{
    return strcmp(member, "none") == 0 ? "this server" : member;
}

/* The status takes time, so it is read only if there may be a stand-in. Without a majority, nobody can
 * store that an address is stranded. */
int traffic_read_stand_in(struct traffic_reader *reader, json_t *info, struct lbstate_error *error)
{
    const char *holder = member_text(json_object_get(info, "holder"), "member");
    const bool is_stranded = traffic_is_stranded(info);
    const bool may_be_outdated =
        reader->is_own_view && holder[0] != '\0' && json_object_get(info, "bgp_members") == NULL;
    struct status_reading status = {0};
    int rv = is_stranded || may_be_outdated ? traffic_read_optional_status(reader, &status, error)
                                            : LBSTATE_OK;
    const char *stand_in =
        traffic_find_stand_in(&status.body, holder, address_of(reader), is_stranded);

    if (stand_in != NULL) {
        xjson_set(info, "stand_in", json_string(stand_in));
    }
    traffic_update_stranded(info, &status.body);
    status_reading_close(&status);
    return rv;
}
