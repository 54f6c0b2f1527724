/* cluster_tokens.c - join tokens. Only the answer that creates a token has its secret. The cluster
 * keeps a pin and a proof key, by which it recognises the owner of the secret. */
#include "api/cluster/cluster_tokens.h"

#include "api/cluster/cluster_call.h"
#include "api/handlers.h"
#include "api/lifecycle.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "base/random.h"
#include "cluster/names.h"
#include "records/cluster/certificates.h"
#include "records/cluster/members.h"
#include "rules/name.h"
#include "rules/records/cluster_body.h"
#include "rules/records/cluster_member.h"
#include "rules/records/project.h"

#include <openssl/crypto.h>
#include <string.h>

struct tokens_call {
    struct store_member_request request;
    struct cluster_token token;
    char pin[PIN_TEXT_SIZE];
    char proof_key[PIN_TEXT_SIZE];
    char operation_id[OPERATION_ID_SIZE];
    char secret[PIN_TEXT_SIZE];
};

/* -- The JSON of a token --------------------------------------------------- */

/* True: a node can join through this member. */
static bool accepts_joins(struct cluster *cluster, const struct cluster_member *member)
{
    struct cluster_status status;
    struct cluster_raft_roles roles;

    cluster_get_status(cluster, (uint64_t)member->id, &status);
    cluster_call_raft_roles(&status, &roles);
    return status.online && roles.n_names > 0 &&
           strcmp(member->state, CLUSTER_MEMBER_EVACUATED) != 0;
}

/* A member's record gets its new address only some time after the member has moved. */
static const char *current_address(const struct directory *directory,
                                   const struct cluster_member *record)
{
    const struct directory_member *member = directory_by_id(directory, (uint64_t)record->id);

    return member != NULL && strcmp(member->record_address, record->address) == 0 ? member->address
                                                                                  : record->address;
}

static void write_addresses(struct json_writer *w, struct cluster *cluster,
                            const struct store_member_request *r)
{
    const struct directory *directory = cluster_directory(cluster);

    json_write_key(w, "addresses");
    json_write_array_begin(w);
    for (size_t i = 0; i < r->n_members; i++) {
        if (accepts_joins(cluster, &r->members[i])) {
            json_write_string(w, current_address(directory, &r->members[i]));
        }
    }
    json_write_array_end(w);
    directory_free(directory);
}

static void write_operation(struct json_writer *w, struct api_call *call,
                            const struct store_member_request *r, const struct cluster_token *token,
                            const char *secret)
{
    operation_begin_token(w, token->operation_id, token->created_at);
    json_write_key(w, "resources");
    json_write_object_begin(w);
    json_write_key(w, "cluster");
    json_write_null(w);
    json_write_object_end(w);
    json_write_key(w, "metadata");
    json_write_object_begin(w);
    write_addresses(w, call->api->cluster, r);
    operation_write_time(w, "expiresAt", token->expires_at);
    json_write_member(w, "fingerprint", r->cluster_fingerprint);
    json_write_member(w, "secret", secret);
    json_write_member(w, "serverName", token->name);
    json_write_object_end(w);
    operation_end_token(w, api_location(call->api));
}

/* -- Creating a token ------------------------------------------------------ */

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    (void)call;
    (void)done;
    change->action = "cluster-token-created";
    change->project = PROJECT_DEFAULT;
    buffer_append_string(&change->source, "/1.0/cluster/members");
}

static void finish_create(struct api_call *call, struct store_request *done)
{
    struct tokens_call *t = (struct tokens_call *)done;
    struct response response;
    struct error error;
    bool any = false;

    cluster_call_changed(call, done);
    if (done->replayed) {
        /* Only the first answer had the secret, and it was lost. */
        error_set(&error, ERROR_UNKNOWN_OUTCOME,
                  "The token was created, but its secret was lost: create another one");
        response_error(call, &error);
        return;
    }
    for (size_t i = 0; i < t->request.n_members && !any; i++) {
        any = accepts_joins(call->api->cluster, &t->request.members[i]);
    }
    if (!any) {
        error_set(&error, ERROR_UNAVAILABLE, "There are no online cluster members");
        response_error(call, &error);
        return;
    }
    response_operation_begin(&response, t->operation_id);
    write_operation(&response.json, call, &t->request, &t->request.tokens[0], t->secret);
    OPENSSL_cleanse(t->secret, sizeof t->secret);
    response_operation_send(&response, call, t->operation_id, done->revision);
}

static int make_secret(struct tokens_call *t, struct error *error)
{
    uint8_t secret[JOIN_SECRET_SIZE];
    uint8_t proof_key[JOIN_PROOF_SIZE];
    uint8_t pin[PIN_SIZE];
    int rv;

    _Static_assert(JOIN_SECRET_SIZE == PIN_SIZE && JOIN_PROOF_SIZE == PIN_SIZE,
                   "all are written as pins are");
    rv = random_bytes(secret, sizeof secret, error);
    if (rv == ERROR_NONE) {
        rv = join_secret_pin(secret, pin, error);
    }
    if (rv == ERROR_NONE) {
        rv = join_proof_key(secret, proof_key, error);
    }
    if (rv == ERROR_NONE) {
        pin_format(secret, t->secret);
        pin_format(pin, t->pin);
        pin_format(proof_key, t->proof_key);
        OPENSSL_cleanse(proof_key, sizeof proof_key);
    }
    OPENSSL_cleanse(secret, sizeof secret);
    return rv;
}

static int prepare(struct api_call *call, struct tokens_call *t, struct error *error)
{
    struct cluster_object_body body;
    int rv = body_cluster_object(call->http->body, call->http->body_size, &call->http->arena, &body,
                                 error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = name_validate(body.server_name, error);
    if (rv == ERROR_NONE) {
        rv = member_name_check(body.server_name, error);
    }
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Invalid cluster member name: ");
    }
    rv = make_secret(t, error);
    if (rv == ERROR_NONE) {
        rv = operation_make_id(t->operation_id, error);
    }
    if (rv == ERROR_NONE) {
        store_certificate_mark_token(t->operation_id, call->fingerprint);
    }
    t->request.now_s = clock_wall_s();
    t->token = (struct cluster_token){
        .name = body.server_name,
        .key_pin = t->pin,
        .proof_key = t->proof_key,
        .operation_id = t->operation_id,
        .created_at = t->request.now_s,
        .used_by = "",
    };
    t->request.token = &t->token;
    return rv;
}

void handle_cluster_members_post(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .status = 202,
                                             .get_etag = relay_get_no_etag,
                                             .run = store_member_token_create,
                                             .describe = describe,
                                             .finish = finish_create};
    struct tokens_call *t;
    struct error error;

    if (!cluster_call_check(call, "This server is not clustered") ||
        (t = api_alloc(call, sizeof *t)) == NULL) {
        return;
    }
    if (prepare(call, t, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    api_submit(call, &t->request.base, "cluster_token_create", &type);
}

void cluster_token_write(struct json_writer *w, struct api_call *call,
                         const struct store_member_request *all, const struct cluster_token *token)
{
    write_operation(w, call, all, token, "");
}
