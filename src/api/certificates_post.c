/* certificates_post.c - POST /1.0/certificates, which adds a certificate, makes a token, or uses one;
 * and the DELETE that takes a certificate away. */
#include "api/handlers.h"

#include "api/certificate_tokens.h"
#include "api/records/collection.h"
#include "api/response.h"
#include "api/trust.h"
#include "entity/client_certificate.mapper.h"
#include "rules/records/body.h"

/* Bytes of the body of a POST. Anybody may send one, and the loop parses it. */
#define POST_SIZE_MAX ((size_t)64 * 1024)

/* Replaces the body by one with only TOKEN and the certificate of the connection. So a client can
 * choose neither its rights nor another certificate, and the leader gets all that it needs. */
static int bind_to_connection(struct http_request *http, const char *token, struct error *error)
{
    struct certificate certificate;
    struct buffer body = {0};
    struct json_writer w;
    const char *text;
    int rv;

    if (http->peer.kind != HTTP_PEER_REMOTE) {
        return error_set(error, ERROR_INVALID, "Client is already trusted");
    }
    if (http->peer.certificate == NULL) {
        return error_set(error, ERROR_FORBIDDEN, "No client certificate provided");
    }
    rv = certificate_read_der(http->peer.certificate, http->peer.certificate_size, &http->arena,
                              &certificate, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "trust_token", token);
    json_write_member(&w, "certificate", certificate.pem);
    json_write_object_end(&w);
    text = buffer_failed(&body) ? NULL : arena_memdup(&http->arena, body.data, body.size);
    if (text != NULL) {
        http->body = text;
        http->body_size = body.size;
    }
    buffer_close(&body);
    return text == NULL ? error_no_memory(error) : ERROR_NONE;
}

/* The member that relays a request has made these checks. */
static int admit_wish(struct api_call *call, const struct certificate_wish *wish,
                      struct error *error)
{
    if (wish->trust_token[0] == '\0' || wish->token) {
        return rights_are_all(call->rights) ? ERROR_NONE
                                            : error_set(error, ERROR_FORBIDDEN, "not authorized");
    }
    return bind_to_connection(call->http, wish->trust_token, error);
}

void handle_certificates_post(struct api_call *call)
{
    struct http_request *http = call->http;
    struct certificate_wish wish = {.trust_token = ""};
    struct error error;
    int rv =
        http->body_size > POST_SIZE_MAX
            ? error_set(&error, ERROR_TOO_LARGE, "The body has more than %zu bytes", POST_SIZE_MAX)
            : body_read(&certificate_wish_json, http->body, http->body_size, &http->arena, &wish,
                        NULL, &error);

    if (rv == ERROR_NONE && call->caller != CALLER_MEMBER) {
        rv = admit_wish(call, &wish, &error);
    }
    if (rv != ERROR_NONE) {
        response_error(call, &error);
    } else if (wish.token) {
        certificate_token_create(call);
    } else {
        collection_create(call);
    }
}

/* Without a majority the removal fails, and this member's copy would admit the client for ever. */
void handle_certificate_delete(struct api_call *call)
{
    if (call->caller == CALLER_ADMIN && api_is_clustered(call->api)) {
        trust_doubt(call->api, call->params[0]);
    }
    collection_delete(call);
}
