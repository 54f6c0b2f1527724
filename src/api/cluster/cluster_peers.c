/* cluster_peers.c - /internal/cluster between members (doc/development/cluster-protocol.md). The
 * client's key identifies it. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "cluster/join.h"
#include "cluster/names.h"
#include "records/cluster/members.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

/* Maximum time that the answer to a joining node waits for all members to learn of the node. */
#define DISTRIBUTION_WAIT_US (2 * UINT64_C(1000000))

static const struct http_header json_headers[] = {
    /* Members that don't lead send the second header. */
    {"Content-Type", "application/json"},
    {"Lbstate-Not-Leader", "1"},
};

/* Answers 200 with BODY, which is JSON. */
static void answer(struct api_call *call, struct buffer *body)
{
    struct error error;

    if (buffer_failed(body)) {
        buffer_close(body);
        error_no_memory(&error);
        response_error(call, &error);
    } else {
        http_respond_take(call->http, 200, json_headers, 1, body);
    }
}

void handle_internal_cluster_heartbeat(struct api_call *call)
{
    struct buffer body = {0};
    struct error error;

    if (!cluster_call_check_clustered(call)) {
        return;
    }
    if (cluster_receive_heartbeat(call->api->cluster, call->http->peer.member_id, call->http->body,
                                  call->http->body_size, &body, &error) == ERROR_NONE) {
        answer(call, &body);
    } else {
        buffer_close(&body);
        response_error(call, &error);
    }
}

void handle_internal_cluster_version_get(struct api_call *call)
{
    struct buffer body = {0};

    if (!cluster_call_check_clustered(call)) {
        return;
    }
    if (call->api->stopping) { /* It may come back with an older program. */
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    buffer_printf(
        &body, "{\"schema\":%lld,\"database_schema\":%lld,\"upgrade_age_s\":%llu,\"has_copy\":%s}",
        (long long)schema_of_program.version, (long long)store_schema_version(call->api->store),
        (unsigned long long)cluster_upgrade_age_s(call->api->cluster),
        store_image_number(call->api->store, STORE_READ_LOCAL) != 0 ? "true" : "false");
    answer(call, &body);
}

/* -- The leader that this member's engine follows -------------------------- */

static void on_leader(struct raft_request *request)
{
    struct api_call *call = request->data;
    struct buffer body = {0};

    if (request->error.code != ERROR_NONE) {
        response_error(call, &request->error);
        return;
    }
    buffer_printf(&body, "{\"leader\":%llu}", (unsigned long long)request->leader_id);
    answer(call, &body);
}

void handle_internal_cluster_leader(struct api_call *call)
{
    struct raft_request *request;

    if (!cluster_call_check_clustered(call) ||
        (request = api_alloc(call, sizeof *request)) == NULL) {
        return;
    }
    raft_request_init(request);
    request->data = call;
    request->kind = RAFT_ASK_LEADER;
    request->deadline_us = cluster_call_deadline_us(call);
    request->done = on_leader;
    raft_submit(cluster_raft(call->api->cluster), request);
}

/* -- Joining --------------------------------------------------------------- */

struct joining {
    struct store_member_request request;
    struct api_call *call;
    struct cluster_task distribution;
    struct join_request body;
    struct cluster_member member;
    struct cluster_token token;
    char token_pin[PIN_TEXT_SIZE];
    char address[MEMBER_ADDRESS_MAX + 1];
};

/* Answers with the leader's address, so that the joining node asks the leader next. */
static void send_to_leader(struct api_call *call, uint64_t leader_id)
{
    const struct directory *directory = cluster_directory(call->api->cluster);
    const struct directory_member *leader = directory_by_id(directory, leader_id);
    struct buffer body = {0};
    struct json_writer w;

    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "error",
                      leader == NULL ? "No member of the cluster leads at the moment"
                                     : "Another member leads");
    json_write_member(&w, "leader", leader == NULL ? "" : leader->address);
    json_write_object_end(&w);
    directory_free(directory);
    http_respond_take(call->http, 421, json_headers, 2, &body);
}

/* Writes the answer to a joining node. Its proof shows that this cluster made the token, and that
 * nobody has intercepted the connection. */
static int encode_answer(struct api_call *call, const struct joining *j, struct buffer *out,
                         struct error *error)
{
    const struct directory *directory = cluster_directory(call->api->cluster);
    const struct cluster_member *joined = &j->request.members[0];
    uint8_t proof_key[JOIN_PROOF_SIZE];
    uint8_t proof[JOIN_PROOF_SIZE];
    uint8_t own_pin[PIN_SIZE];
    int rv = ERROR_NONE;

    cluster_own_pin(call->api->cluster, own_pin);
    if (directory_by_id(directory, (uint64_t)joined->id) == NULL) {
        rv = error_set(error, ERROR_UNAVAILABLE, "The cluster doesn't list the new member yet");
    }
    if (rv == ERROR_NONE && !pin_parse(j->request.tokens[0].proof_key, proof_key)) {
        rv = error_set(error, ERROR_CORRUPT, "The record of the join token is invalid");
    }
    if (rv == ERROR_NONE) {
        rv = join_proof(proof_key, directory->fingerprint, own_pin, proof, error);
    }
    if (rv == ERROR_NONE) {
        join_answer_encode((uint64_t)joined->id, directory, proof, out);
        if (buffer_failed(out)) {
            rv = error_no_memory(error);
        }
    }
    OPENSSL_cleanse(proof_key, sizeof proof_key);
    directory_free(directory);
    return rv;
}

static void send_joined(struct api_call *call, const struct joining *j)
{
    struct buffer body = {0};
    struct error error;

    if (encode_answer(call, j, &body, &error) == ERROR_NONE) {
        answer(call, &body);
    } else {
        buffer_close(&body);
        response_error(call, &error);
    }
}

static void on_distributed(struct cluster_task *done)
{
    const struct joining *j = done->data;

    send_joined(j->call, j);
}

static void describe_join(const struct api_call *call, const struct store_request *done,
                          struct lifecycle_change *change)
{
    (void)call;
    cluster_call_describe_member(change, "cluster-member-added",
                                 ((const struct joining *)done)->body.name);
}

/* Distributes the member directory with the new member, then answers with it. Members that can't be
 * reached now get the directory later, so the wait for them is short. The new member itself can't
 * be reached before it has this answer. */
static void finish_join(struct api_call *call, struct store_request *done)
{
    struct joining *j = (struct joining *)done;
    uint64_t wait_until_us = clock_monotonic_us() + DISTRIBUTION_WAIT_US;
    struct error error;

    cluster_call_changed(call, done);
    if (done->replayed) {
        error_set(&error, ERROR_UNAVAILABLE,
                  "The record was added, but the answer was lost: try again");
        response_error(call, &error);
        return;
    }
    j->call = call;
    j->distribution.data = j;
    j->distribution.done = on_distributed;
    j->distribution.name = j->request.members[0].name;
    j->distribution.deadline_us = wait_until_us < cluster_call_deadline_us(call)
                                      ? wait_until_us
                                      : cluster_call_deadline_us(call);
    cluster_distribute(call->api->cluster, &j->distribution);
}

/* Determines the node's address. If the request has none, it is the address that the node connects
 * from, with the default port. */
static int complete_address(const struct http_peer *peer, struct joining *j, struct error *error)
{
    const char *from = peer->address;
    size_t size = strlen(from);
    char host[sizeof peer->address];

    if (j->body.address[0] != '\0') {
        snprintf(j->address, sizeof j->address, "%s", j->body.address);
        return ERROR_NONE;
    }
    if (from[0] == '[') {
        from++;
        size = strcspn(from, "]");
    } else if (strchr(from, ':') == strrchr(from, ':')) {
        size = strcspn(from, ":");
    }
    snprintf(host, sizeof host, "%.*s", (int)size, from);
    return member_address_complete(host, j->address, error);
}

static int prepare_join(const struct api_call *call, struct joining *j, struct error *error)
{
    int rv = join_request_decode(call->http->body, call->http->body_size, &j->body, error);

    if (rv == ERROR_NONE) {
        rv = complete_address(&call->http->peer, j, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    pin_format(call->http->peer.pin, j->token_pin);
    j->token.key_pin = j->token_pin;
    j->member = (struct cluster_member){
        .name = j->body.name,
        .address = j->address,
        .raft_address = j->body.raft_address,
        .key_pin = j->body.key_pin,
    };
    j->request.member = &j->member;
    j->request.token = &j->token;
    j->request.fingerprint = j->body.fingerprint;
    j->request.now_s = clock_wall_s();
    return ERROR_NONE;
}

/* The versions are compared in the transaction, because an update of the schema may precede it. */
static int run_join(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct join_request *body = &((struct joining *)request)->body;

    if (tx->db->schema < body->oldest_schema || tx->db->schema > body->schema_version) {
        return error_set(error, ERROR_INVALID,
                         "The cluster has schema version %lld, but the joining server has %lld: "
                         "install the same version of lbstate",
                         (long long)tx->db->schema, (long long)body->schema_version);
    }
    return store_member_join(request, tx, error);
}

void handle_internal_cluster_join(struct api_call *call)
{
    static const struct request_type type = {
        .is_write = true, .run = run_join, .describe = describe_join, .finish = finish_join};
    struct leadership_view view;
    struct joining *j;
    struct error error;

    if (!cluster_call_check_clustered(call)) {
        return;
    }
    leadership_get(cluster_leadership(call->api->cluster), &view);
    if (view.place != LEADERSHIP_HERE) {
        send_to_leader(call, view.member_id);
        return;
    }
    j = api_alloc(call, sizeof *j);
    if (j == NULL) {
        return;
    }
    if (prepare_join(call, j, &error) != ERROR_NONE) {
        response_error(call, &error);
    } else {
        api_submit(call, &j->request.base, "cluster_join", &type);
    }
}
