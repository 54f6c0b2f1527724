#include "api/certificate_tokens.h"

#include "api/lifecycle.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "entity/client_certificate.mapper.h"
#include "rules/records/body.h"
#include "rules/records/project.h"
#include "store/schema.h"

#include <openssl/crypto.h>

struct token_call {
    struct store_certificate_request request;
    struct https_contact contact;
    char operation_id[OPERATION_ID_SIZE];
    char secret[CERTIFICATE_SECRET_SIZE];
    char hash[CERTIFICATE_FINGERPRINT_SIZE];
};

void certificate_token_write(struct json_writer *w, const struct api_call *call,
                             const struct store_certificate *token,
                             const struct https_contact *contact, const char *secret)
{
    operation_begin_token(w, token->row.operation_id, token->row.created_at);
    json_write_key(w, "resources");
    json_write_object_begin(w);
    json_write_object_end(w);
    json_write_key(w, "metadata");
    json_write_object_begin(w);
    json_write_key(w, "addresses");
    json_write_strings(w, contact->addresses, contact->n_addresses);
    if (token->row.expires_at != 0) {
        operation_write_time(w, "expiresAt", token->row.expires_at);
    }
    json_write_member(w, "fingerprint", contact->fingerprint);
    json_write_key(w, "request");
    certificate_record_to_json(w, &token->record);
    json_write_member(w, "secret", secret);
    json_write_object_end(w);
    operation_end_token(w, api_location(call->api));
}

static int run(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct token_call *t = (struct token_call *)request;
    int rv = store_https_contact(tx, &t->contact, error);

    if (rv == ERROR_NONE && t->contact.n_addresses == 0) {
        return error_set(error, ERROR_INVALID,
                         "Can't issue token when server isn't listening on network: set "
                         "core.https_address, with another port than that of the cluster");
    }
    rv = rv != ERROR_NONE ? rv : store_certificate_token_create(request, tx, error);
    if (rv == ERROR_NONE && certificate_has_additions(&t->request.body)) {
        tx->needed_schema = SCHEMA_WITH_ADDITIONS;
    }
    return rv;
}

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    (void)call;
    (void)done;
    change->action = "certificate-token-created";
    change->project = PROJECT_DEFAULT;
    buffer_append_string(&change->source, "/1.0/certificates");
}

static void finish(struct api_call *call, struct store_request *done)
{
    struct token_call *t = (struct token_call *)done;
    struct response response;

    if (done->replayed) {
        api_fail(call, ERROR_UNKNOWN_OUTCOME,
                 "The token was created, but its secret was lost: revoke it, and create another");
        return;
    }
    response_operation_begin(&response, t->operation_id);
    certificate_token_write(&response.json, call, t->request.found, &t->contact, t->secret);
    OPENSSL_cleanse(t->secret, sizeof t->secret);
    response_operation_send(&response, call, t->operation_id, done->revision);
}

static int prepare(struct api_call *call, struct store_request *request, struct error *error)
{
    struct token_call *t = (struct token_call *)request;
    struct certificate_record *body = &t->request.body;
    int rv = body_read(&certificate_record_json, call->http->body, call->http->body_size,
                       &call->http->arena, body, NULL, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (body->name[0] == '\0') {
        return error_set(error, ERROR_INVALID,
                         "Client name must be provided when requesting token");
    }
    if (body->certificate[0] != '\0') {
        return error_set(error, ERROR_INVALID, "Can't use certificate if token is requested");
    }
    call->has_additions = certificate_has_additions(body);
    t->request.now_s = clock_wall_s();
    t->request.token_hash = t->hash;
    t->request.operation_id = t->operation_id;
    rv = certificate_make_secret(t->secret, t->hash, error);
    if (rv == ERROR_NONE) {
        rv = operation_make_id(t->operation_id, error);
    }
    if (rv == ERROR_NONE) {
        store_certificate_mark_token(t->operation_id, call->fingerprint);
    }
    return rv;
}

/* The route also admits clients that bring a token. */
static int run_for_administrator(struct store_request *request, struct store_tx *tx,
                                 struct error *error)
{
    return rights_are_all(tx->rights) ? run(request, tx, error)
                                      : error_set(error, ERROR_FORBIDDEN, "not authorized");
}

void certificate_token_create(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .status = 202,
                                             .prepare = prepare,
                                             .get_etag = relay_get_no_etag,
                                             .run = run_for_administrator,
                                             .describe = describe,
                                             .finish = finish};
    struct token_call *t = api_alloc(call, sizeof *t);

    if (t != NULL) {
        api_submit(call, &t->request.base, "certificate_token_create", &type);
    }
}
