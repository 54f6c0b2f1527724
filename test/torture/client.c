#include "test/torture/client.h"

#include "test/lib/http_client.h"
#include "test/torture/call.h"
#include "test/torture/record.h"
#include "test/torture/transaction.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASTY_ONE_IN     40 /* Requests with little patience. */
#define HASTY_MS_MAX     200
#define NODE_STATE_MS    30000
#define CONVERGE_STEP_MS 50

/* -- One operation ---------------------------------------------------------- */

static void make_call(struct client *client, struct operation *o, struct call *call)
{
    record_path(o->key, call->path);
    if (history_has_value(o->kind)) {
        o->value = call_new_value(client);
        record_body(o->key, o->value, call->body);
    }
    switch (o->kind) {
    case HISTORY_CREATE:
        call->method = "POST";
        snprintf(call->path, sizeof call->path, "%s", RECORD_LIST);
        break;
    case HISTORY_UPDATE:
        call->method = rng_below(&client->rng, 2) == 0 ? "PUT" : "PATCH";
        break;
    case HISTORY_SWAP:
        call->method = "PUT";
        o->expected = client->seen[o->key];
        snprintf(call->match_header, sizeof call->match_header, "If-Match: %s",
                 client->etags[o->key]);
        break;
    case HISTORY_DELETE:
        call->method = "DELETE";
        break;
    case HISTORY_GET:
        call->method = "GET";
        break;
    default:
        call->method = "GET";
        snprintf(call->path, sizeof call->path, RECORD_LIST "?recursion=1%s",
                 o->kind == HISTORY_LIST ? "" : "&consistency=local");
        break;
    }
    if (history_is_write(o->kind)) {
        call_make_write(call);
    }
}

/* What a successful answer says. VALUES: see client_read(). */
static void take_answer(struct client *client, struct operation *o,
                        const struct http_answer *answer, uint64_t *values)
{
    char *etag = http_answer_header(answer, "Etag");

    o->outcome = HISTORY_OK;
    o->revision = call_revision(answer);
    if (o->kind == HISTORY_GET) {
        o->value = record_value(answer->body);
        if (o->value != HISTORY_FOREIGN && etag != NULL && strlen(etag) < CLIENT_ETAG_SIZE) {
            client->seen[o->key] = o->value;
            snprintf(client->etags[o->key], CLIENT_ETAG_SIZE, "%s", etag);
        }
    } else if (!history_is_write(o->kind) &&
               record_values(answer->body, values, client->plan->n_keys) != 0) {
        o->outcome = HISTORY_FAILED;
        call_set_error(client, o, "the list doesn't decode");
    }
    free(etag);
}

/* Sets outcome, status, revision and, of a read, value. */
static void carry_out(struct client *client, struct operation *o, struct call *call,
                      uint64_t *values)
{
    struct http_answer answer;

    if (!call_send(call, o, &answer)) {
        return;
    }
    if (answer.status >= 200 && answer.status < 300) {
        take_answer(client, o, &answer, values);
    } else if (call_is_refusal(o->kind, answer.status)) {
        o->outcome = HISTORY_REFUSED;
    } else if (o->kind == HISTORY_GET && answer.status == 404) {
        o->outcome = HISTORY_OK;
        o->value = HISTORY_ABSENT;
    } else {
        call_note_error(call, o, &answer);
    }
    http_answer_close(&answer);
}

/* Lists are one operation a record. */
static void note_list(struct client *client, struct operation *o, const uint64_t *values)
{
    if (o->outcome != HISTORY_OK && o->kind != HISTORY_FINAL) {
        o->key = 0;
        call_note(client, o);
        return;
    }
    for (unsigned key = 0; key < client->plan->n_keys; key++) {
        o->key = key;
        o->value = values[key];
        call_note(client, o);
    }
}

static bool has_foreign(const uint64_t *values, unsigned n_keys)
{
    for (unsigned key = 0; key < n_keys; key++) {
        if (values[key] == HISTORY_FOREIGN) {
            return true;
        }
    }
    return false;
}

static void work(struct client *client, enum history_kind kind, unsigned node, unsigned key,
                 int timeout_ms)
{
    const struct client_plan *plan = client->plan;
    struct operation o = {.kind = kind, .client = client->number, .node = node, .key = key};
    uint64_t values[CLIENT_KEYS_MAX] = {0};
    unsigned rewound = atomic_load(&plan->nodes->rewound);
    struct call call = {.client = client, .timeout_ms = timeout_ms};

    make_call(client, &o, &call);
    carry_out(client, &o, &call, values);
    /* A new member begins with an empty database. After a power failure local reads may go back, too
     * (doc/reference/api.md). */
    rewound |= atomic_load(&plan->nodes->rewound);
    if (kind == HISTORY_LOCAL && (rewound & 1U << o.node) != 0 &&
        !has_foreign(values, plan->n_keys)) {
        atomic_fetch_add(&plan->nodes->n_excuses[EXCUSE_REWOUND], 1);
        return;
    }
    if (history_is_write(kind) && o.outcome == HISTORY_OK) {
        atomic_fetch_add(&client->plan->n_acknowledged, 1);
    }
    if (history_is_write(kind) || kind == HISTORY_GET) {
        call_note(client, &o);
    } else {
        note_list(client, &o, values);
    }
}

/* -- A client's life -------------------------------------------------------- */

static enum history_kind choose_kind(struct client *client, unsigned key)
{
    unsigned dice = rng_below(&client->rng, 100);

    if (dice < 22) {
        return HISTORY_CREATE;
    }
    if (dice < 44) {
        return HISTORY_UPDATE;
    }
    if (dice < 54) {
        return client->etags[key][0] == '\0' ? HISTORY_GET : HISTORY_SWAP;
    }
    if (dice < 64) {
        return HISTORY_DELETE;
    }
    if (dice < 86) {
        return HISTORY_GET;
    }
    return dice < 94 ? HISTORY_LIST : HISTORY_LOCAL;
}

static void *live(void *data)
{
    struct client *client = data;
    struct client_plan *plan = client->plan;

    while (!atomic_load(&plan->finished)) {
        unsigned key = rng_below(&client->rng, plan->n_keys);
        unsigned node = client->number % plan->nodes->n_nodes + 1;
        int timeout_ms = plan->timeout_ms;

        if (rng_below(&client->rng, HASTY_ONE_IN) == 0) {
            timeout_ms = 1 + (int)rng_below(&client->rng, HASTY_MS_MAX);
        }
        pthread_rwlock_rdlock(&plan->working);
        if (rng_below(&client->rng, 100) < plan->transaction_percent) {
            transaction_run(client, node, timeout_ms);
        } else {
            work(client, choose_kind(client, key), node, key, timeout_ms);
        }
        pthread_rwlock_unlock(&plan->working);
        if (plan->pace_ms > 0) {
            nodes_pause_ms(rng_below(&client->rng, 2 * plan->pace_ms + 1));
        }
    }
    return NULL;
}

void client_init(struct client *client, struct client_plan *plan, unsigned number)
{
    memset(client, 0, sizeof *client);
    client->plan = plan;
    client->number = number;
    rng_init(&client->rng, plan->seed, number + 1);
    history_init(&client->history);
}

int client_start(struct client *client)
{
    int rv;

    client_close(client);
    memset(client->etags, 0, sizeof client->etags);
    rv = pthread_create(&client->thread, NULL, live, client);
    if (rv != 0) {
        fprintf(stderr, "client: can't start a thread: %s\n", strerror(rv));
        return -1;
    }
    return 0;
}

void client_join(struct client *client)
{
    pthread_join(client->thread, NULL);
}

void client_close(struct client *client)
{
    history_close(&client->history);
}

/* -- Before and after ------------------------------------------------------- */

static int prepare_call(const char *socket, const char *method, const char *path, const char *body,
                        int *ret_status)
{
    struct http_answer answer = {0};

    if (http_call(socket, method, path, body, &answer) != HTTP_ANSWERED) {
        fprintf(stderr, "client: %s %s: no answer\n", method, path);
        return -1;
    }
    *ret_status = answer.status;
    if (answer.status >= 400 && answer.status != 404 && answer.status != 409) {
        fprintf(stderr, "client: %s %s: %s\n", method, path, answer.body);
        http_answer_close(&answer);
        return -1;
    }
    http_answer_close(&answer);
    return 0;
}

/* Of what node NODE answers at PATH; -1: it doesn't. */
static int64_t read_revision(const struct client_plan *plan, unsigned node, const char *path)
{
    const struct http_request request = {.method = "GET", .path = path};
    struct http_answer answer = {0};
    int64_t revision = -1;

    if (http_send(plan->nodes->sockets[node], &request, NODE_STATE_MS, &answer) == HTTP_ANSWERED) {
        char *text = http_answer_header(&answer, "Lbstate-Revision");

        if (answer.status == 200 && text != NULL) {
            revision = strtoll(text, NULL, 10);
        }
        free(text);
        http_answer_close(&answer);
    }
    return revision;
}

int client_prepare(struct client_plan *plan)
{
    const char *socket = plan->nodes->sockets[1];
    int status;

    for (size_t i = 0; record_networks[i] != NULL; i++) {
        if (prepare_call(socket, "POST", "/1.0/networks", record_networks[i], &status) != 0) {
            return -1;
        }
    }
    for (unsigned key = 0; key < plan->n_keys; key++) {
        char path[RECORD_PATH_SIZE];

        record_path(key, path);
        if (prepare_call(socket, "DELETE", path, NULL, &status) != 0) {
            return -1;
        }
    }
    /* The history can't explain a local read of an earlier state. */
    if (!client_wait_caught_up(plan, CLIENT_CATCH_UP_MS)) {
        fprintf(stderr, "client: some node lacks the latest revision of %s\n", RECORD_LIST);
        return -1;
    }
    return 0;
}

void client_note_state(struct client *client, unsigned node, enum history_kind kind)
{
    work(client, kind, node, 0, NODE_STATE_MS);
}

int client_read_values(const struct client_plan *plan, unsigned node, bool is_local,
                       uint64_t *values)
{
    const char *path =
        is_local ? RECORD_LIST "?recursion=1&consistency=local" : RECORD_LIST "?recursion=1";
    const struct http_request request = {.method = "GET", .path = path};
    struct http_answer answer = {0};
    int rv = -1;

    if (http_send(plan->nodes->sockets[node], &request, NODE_STATE_MS, &answer) == HTTP_ANSWERED) {
        if (answer.status == 200) {
            rv = record_values(answer.body, values, plan->n_keys);
        }
        http_answer_close(&answer);
    }
    return rv;
}

/* Each node's own copy, which may be old for a moment on the leader as well, is what the leader
 * has. */
static bool has_converged(const struct client_plan *plan)
{
    uint64_t first[CLIENT_KEYS_MAX] = {0};
    uint64_t other[CLIENT_KEYS_MAX] = {0};

    if (client_read_values(plan, 1, false, first) != 0) {
        return false;
    }
    for (unsigned node = 1; node <= plan->nodes->n_nodes; node++) {
        if (client_read_values(plan, node, true, other) != 0 ||
            memcmp(first, other, plan->n_keys * sizeof *first) != 0) {
            return false;
        }
    }
    return true;
}

bool client_wait_converged(const struct client_plan *plan, int timeout_ms)
{
    int64_t end_us = nodes_now_us() + (int64_t)timeout_ms * 1000;

    while (!has_converged(plan)) {
        if (nodes_now_us() > end_us) {
            return false;
        }
        nodes_pause_ms(CONVERGE_STEP_MS);
    }
    return true;
}

static bool have_caught_up(const struct client_plan *plan, int64_t revision)
{
    for (unsigned node = 1; node <= plan->nodes->n_nodes; node++) {
        if (read_revision(plan, node, RECORD_LIST "?consistency=local") < revision) {
            return false;
        }
    }
    return true;
}

bool client_wait_caught_up(const struct client_plan *plan, int timeout_ms)
{
    int64_t end_us = nodes_now_us() + (int64_t)timeout_ms * 1000;
    int64_t revision = read_revision(plan, 1, RECORD_LIST);

    while (revision < 0 || !have_caught_up(plan, revision)) {
        if (nodes_now_us() > end_us) {
            return false;
        }
        nodes_pause_ms(CONVERGE_STEP_MS);
        revision = revision < 0 ? read_revision(plan, 1, RECORD_LIST) : revision;
    }
    return true;
}
