#include "test/torture/call.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TRY_PAUSE_MS    5 /* Before another node is asked. */
#define VALUES_A_CLIENT UINT64_C(1000000000)

void call_make_write(struct call *call)
{
    struct client *client = call->client;

    call->is_write = true;
    if (rng_below(&client->rng, 100) < client->plan->keyed_percent) {
        snprintf(call->key_header, sizeof call->key_header,
                 "Idempotency-Key: torture-%" PRIx64 "-%u-%" PRIu64, client->plan->run,
                 client->number, ++client->n_calls);
    }
}

unsigned call_next_node(const struct client *client, unsigned node)
{
    unsigned n_nodes = client->plan->nodes->n_nodes;

    return client->number < n_nodes ? node : node % n_nodes + 1;
}

static enum http_outcome send_once(const struct call *call, unsigned node, int timeout_ms,
                                   struct http_answer *ret_answer)
{
    const char *headers[4] = {NULL};
    struct http_request request = {
        .method = call->method,
        .path = call->path,
        .headers = headers,
        .body = call->body[0] == '\0' ? NULL : call->body,
        .body_size = strlen(call->body),
    };
    size_t n = 0;

    if (request.body != NULL) {
        headers[n++] = "Content-Type: application/json";
    }
    if (call->key_header[0] != '\0') {
        headers[n++] = call->key_header;
    }
    if (call->match_header[0] != '\0') {
        headers[n++] = call->match_header;
    }
    return http_send(call->client->plan->nodes->sockets[node], &request, timeout_ms, ret_answer);
}

/* True if the node that answered STATUS can't be blamed, and another one, or the same a little later,
 * may do what was asked. EXCUSED: it was being stopped or started when it was asked. */
static bool is_excused(struct nodes *nodes, unsigned node, int status, bool excused)
{
    bool restarts = status == 503 && (excused || atomic_load(&nodes->excused[node]));
    bool is_full = status == 507 && nodes_now_us() < atomic_load(&nodes->full_until_us);

    if (restarts || is_full) {
        atomic_fetch_add(&nodes->n_excuses[restarts ? EXCUSE_RESTART : EXCUSE_FULL_DISK], 1);
    }
    return restarts || is_full;
}

static bool says_unknown(const struct http_answer *answer)
{
    char *outcome = http_answer_header(answer, "Lbstate-Outcome");
    bool is_unknown = outcome != NULL && strcmp(outcome, "unknown") == 0;

    free(outcome);
    return is_unknown;
}

static bool try_nodes(struct call *call, struct operation *o, struct http_answer *ret_answer)
{
    struct nodes *nodes = call->client->plan->nodes;

    for (;;) {
        int64_t left_ms = call->timeout_ms - (nodes_now_us() - o->invoked_us) / 1000;
        bool excused = atomic_load(&nodes->excused[o->node]);
        enum http_outcome sent;

        if (left_ms <= 0) {
            o->outcome = call->maybe_applied ? HISTORY_UNKNOWN : HISTORY_FAILED;
            return false;
        }
        o->tries++;
        sent = send_once(call, o->node, (int)left_ms, ret_answer);
        /* A removed member can't ask any leader what became of a write that it has relayed. */
        if (sent == HTTP_ANSWERED && o->node == atomic_load(&nodes->replaced) &&
            says_unknown(ret_answer)) {
            atomic_fetch_add(&nodes->n_excuses[EXCUSE_REMOVED], 1);
            http_answer_close(ret_answer);
            sent = HTTP_NO_ANSWER;
        }
        if (sent == HTTP_ANSWERED) {
            o->status = ret_answer->status;
            if (!is_excused(nodes, o->node, o->status, excused)) {
                return true;
            }
            http_answer_close(ret_answer);
        } else if (sent == HTTP_MALFORMED) {
            snprintf(o->error, sizeof o->error, "the answer isn't HTTP");
            o->outcome = HISTORY_UNKNOWN;
            return false;
        } else if (sent == HTTP_NO_ANSWER && call->is_write) {
            call->maybe_applied = true;
            if (call->key_header[0] == '\0') {
                o->outcome = HISTORY_UNKNOWN;
                return false;
            }
        }
        o->node = o->node % nodes->n_nodes + 1;
        nodes_pause_ms(MIN(TRY_PAUSE_MS, left_ms));
    }
}

bool call_send(struct call *call, struct operation *o, struct http_answer *ret_answer)
{
    bool answered;

    o->invoked_us = nodes_now_us();
    answered = try_nodes(call, o, ret_answer);
    o->returned_us = nodes_now_us();
    return answered;
}

bool call_is_refusal(enum history_kind kind, int status)
{
    switch (kind) {
    case HISTORY_CREATE:
        return status == 409;
    case HISTORY_UPDATE:
    case HISTORY_DELETE:
        return status == 404;
    case HISTORY_SWAP:
        return status == 404 || status == 412;
    default:
        return false;
    }
}

void call_set_error(const struct client *client, struct operation *o, const char *text)
{
    struct nodes *nodes = client->plan->nodes;
    /* A node may refuse to use a whole page, so it may fail for records that weren't hit. */
    bool fits = o->status >= 500 || atomic_load(&nodes->damage.key) != NODES_NO_KEY;

    if (!fits || !nodes_excuse_damage(nodes, o->node, o->kind == HISTORY_LOCAL, o->invoked_us)) {
        snprintf(o->error, sizeof o->error, "%s", text);
    }
}

void call_note_error(const struct call *call, struct operation *o, const struct http_answer *answer)
{
    const char *member = strncmp(call->path, "/1.0", 4) == 0 ? "\"error\":\"" : "\"detail\":\"";
    const char *text = strstr(answer->body, member);
    bool unknown = call->maybe_applied || answer->status == 500 || says_unknown(answer);
    char error[HISTORY_ERROR_SIZE];

    snprintf(error, sizeof error, "status %d: %.*s", answer->status, HISTORY_ERROR_SIZE - 32,
             text == NULL ? answer->body : text + strlen(member));
    error[strcspn(error, "\"\n")] = '\0';
    call_set_error(call->client, o, error);
    o->outcome = call->is_write && unknown ? HISTORY_UNKNOWN : HISTORY_FAILED;
}

int64_t call_revision(const struct http_answer *answer)
{
    char *text = http_answer_header(answer, "Lbstate-Revision");
    int64_t revision = text == NULL ? 0 : strtoll(text, NULL, 10);

    free(text);
    return revision;
}

uint64_t call_new_value(struct client *client)
{
    return (client->number + 1) * VALUES_A_CLIENT + ++client->n_values;
}

/* True if O has read the damaged record, or its If-Match was compared with that record's ETag. */
static bool shows_damage(struct nodes *nodes, const struct operation *o)
{
    bool is_foreign = o->outcome == HISTORY_OK && o->value == HISTORY_FOREIGN;
    bool is_mismatch = o->transaction == 0 && o->outcome == HISTORY_REFUSED && o->status == 412;
    /* A follower relays a read only while it lags. */
    bool is_local =
        o->kind == HISTORY_LOCAL || (is_foreign && o->node != atomic_load(&nodes->damage.lagging));

    return (is_foreign || is_mismatch) && o->key == atomic_load(&nodes->damage.key) &&
           nodes_excuse_damage(nodes, o->node, is_local, o->invoked_us);
}

void call_note(struct client *client, const struct operation *o)
{
    if (shows_damage(client->plan->nodes, o)) {
        return;
    }
    history_add(&client->history, o);
    atomic_fetch_add(&client->plan->n_operations, 1);
}
