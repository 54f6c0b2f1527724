/* relay_terms.c - parses the terms of a request, which a client or a member sends in headers and
 * query. */
#include "api/relay/relay.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Maximum size of a client's key. The rest of an id is for the name of the client's user or
 * member, or for so many digits of its certificate's fingerprint. */
#define KEY_SIZE_MAX 96
#define KEY_DIGITS   (STORE_REQUEST_ID_MAX - KEY_SIZE_MAX - 2)

bool relay_is_relayed(const struct http_request *http)
{
    return http->peer.kind == HTTP_PEER_MEMBER &&
           http_header_get(http, "Lbstate-Request-Id") != NULL;
}

static bool is_fresh(const struct http_request *http)
{
    const char *fresh = http_header_get(http, "Lbstate-Request-Fresh");

    return fresh != NULL && strcmp(fresh, "1") == 0;
}

bool relay_is_repeated(const struct http_request *http)
{
    return relay_is_relayed(http) && !is_fresh(http);
}

/* Accepts digits only; strtoul() would accept blanks and signs, too. */
static bool parse_ms(const char *text, unsigned long *ret_ms)
{
    size_t size = strlen(text);

    if (size == 0 || size > 9 || strspn(text, "0123456789") != size) {
        return false;
    }
    *ret_ms = strtoul(text, NULL, 10);
    return true;
}

/* Reads the deadline. A member sends the time that is left, which may be less than a client's
 * minimum. */
static int read_deadline(struct api_call *call, struct relay_terms *terms, struct error *error)
{
    const char *text = http_header_get(call->http, "Lbstate-Timeout-Ms");
    unsigned long min_ms = terms->is_relayed ? 0 : API_TIMEOUT_MS_MIN;
    unsigned long ms = MIN(call->api->timeout_ms + call->extra_ms, (unsigned)API_TIMEOUT_MS_MAX);

    if (text != NULL && (!parse_ms(text, &ms) || ms < min_ms || ms > API_TIMEOUT_MS_MAX)) {
        return error_set(error, ERROR_INVALID, "Lbstate-Timeout-Ms must be from %d to %d",
                         API_TIMEOUT_MS_MIN, API_TIMEOUT_MS_MAX);
    }
    terms->deadline_us = call->http->received_us + ms * UINT64_C(1000);
    return ERROR_NONE;
}

static int read_id_of_member(struct api_call *call, struct relay_terms *terms, struct error *error)
{
    const char *id = http_header_get(call->http, "Lbstate-Request-Id");

    if (id[0] == '\0' || strlen(id) > STORE_REQUEST_ID_MAX) {
        return error_set(error, ERROR_INVALID, "Lbstate-Request-Id must have 1 to %d characters",
                         STORE_REQUEST_ID_MAX);
    }
    snprintf(terms->id, sizeof terms->id, "%s", id);
    terms->id_is_fresh = is_fresh(call->http);
    return ERROR_NONE;
}

static bool is_visible(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < '!' || *text > '~') {
            return false;
        }
    }
    return true;
}

/* Makes an id from the client's key. The id begins with the client's user, certificate or member, so that equal
 * keys of different clients don't collide. Only these ids have a colon. */
static int read_key_of_client(struct api_call *call, struct relay_terms *terms, struct error *error)
{
    const struct http_peer *peer = &call->http->peer;
    const char *key = http_header_get(call->http, "Idempotency-Key");

    if (key == NULL || (!call->is_v2 && strncmp(call->http->path, "/1.0", strlen("/1.0")) != 0)) {
        return ERROR_NONE;
    }
    if (key[0] == '\0' || strlen(key) > KEY_SIZE_MAX || !is_visible(key)) {
        return error_set(error, ERROR_INVALID,
                         "Idempotency-Key must have 1 to %d visible ASCII characters",
                         KEY_SIZE_MAX);
    }
    if (peer->kind == HTTP_PEER_LOCAL) {
        snprintf(terms->id, sizeof terms->id, "u%u:%s", (unsigned)peer->uid, key);
    } else if (call->fingerprint != NULL) {
        snprintf(terms->id, sizeof terms->id, "c%.*s:%s", KEY_DIGITS, call->fingerprint, key);
    } else {
        snprintf(terms->id, sizeof terms->id, "m%" PRIu64 ":%s", peer->member_id, key);
    }
    return ERROR_NONE;
}

static int read_consistency(struct api_call *call, struct relay_terms *terms, struct error *error)
{
    const char *text = http_query_get(call->http, "consistency");

    if (text == NULL || strcmp(text, "linearizable") == 0) {
        return ERROR_NONE;
    }
    if (strcmp(text, "local") != 0) {
        return error_set(error, ERROR_INVALID, "consistency must be linearizable or local");
    }
    terms->is_local = true;
    return ERROR_NONE;
}

/* Returns a condition, or NULL. An empty header is ignored, as in Incus. */
static const char *read_condition(const struct api_call *call, const char *name)
{
    const char *value = http_header_get(call->http, name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

int relay_read_terms(struct api_call *call, enum store_kind kind, struct relay_terms *ret_terms,
                     struct error *error)
{
    struct relay_terms terms = {.is_relayed = relay_is_relayed(call->http)};
    int rv = read_deadline(call, &terms, error);

    if (rv == ERROR_NONE && strcmp(call->http->method, "GET") == 0) {
        rv = read_consistency(call, &terms, error);
    }
    if (rv == ERROR_NONE && terms.is_relayed) {
        rv = read_id_of_member(call, &terms, error);
    } else if (rv == ERROR_NONE && kind == STORE_WRITE) {
        rv = read_key_of_client(call, &terms, error);
    }
    /* Conditions of a GET are checked by the HTTP server when it answers. This test is for the
     * method, not for KIND, because the removal of a member begins as a read. */
    if (strcmp(call->http->method, "GET") != 0) {
        terms.if_match = read_condition(call, "If-Match");
        terms.if_none_match = read_condition(call, "If-None-Match");
    }
    if (rv == ERROR_NONE) {
        *ret_terms = terms;
    }
    return rv;
}
