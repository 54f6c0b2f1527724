/* relay_answer.c - passes the leader's answer on to the client. */
#include "api/relay/relay.h"

#include "api/problem.h"
#include "base/json_read.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* True: the client gets this header. Handlers set these headers; the others are for the connection
 * between the two members. */
static bool is_passed_on(const char *name)
{
    static const char *const names[] = {"Content-Type", "Etag", "Location", "Retry-After",
                                        "X-Content-Type-Options"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return strncasecmp(name, "Lbstate-", strlen("Lbstate-")) == 0;
}

/* A 503 without Retry-After comes from the HTTP server, not from a handler: the server is stopping,
 * or has too many requests. */
bool relay_is_refused(const struct peer_request *answer)
{
    return (answer->status == 421 && peer_header_get(answer, "Lbstate-Not-Leader") != NULL) ||
           (answer->status == 503 && peer_header_get(answer, "Retry-After") == NULL);
}

int64_t relay_revision(const struct peer_request *answer)
{
    const char *text = peer_header_get(answer, "Lbstate-Revision");

    return text == NULL ? 0 : strtoll(text, NULL, 10);
}

size_t relay_get_headers(const struct peer_request *answer,
                         struct http_header headers[RELAY_PASSED_HEADERS_MAX])
{
    size_t n_headers = 0;

    for (size_t i = 0; i < answer->n_response_headers; i++) {
        const struct peer_header *header = &answer->response_headers[i];

        if (n_headers < RELAY_PASSED_HEADERS_MAX && is_passed_on(header->name)) {
            headers[n_headers++] =
                (struct http_header){.name = header->name, .value = header->value};
        }
    }
    return n_headers;
}

/* Writes the error in the envelope of ANSWER as /2.0 has it. False: ANSWER has none, or no memory. */
static bool write_as_problem(const struct peer_request *answer, struct buffer *body)
{
    json_t *json = json_read(answer->response_body, answer->response_size, 0, NULL);
    const char *message = json_string_value(json_object_get(json, "error"));

    if (message != NULL) {
        problem_write(body, answer->status, message, "");
    }
    json_decref(json);
    return body->size > 0 && !buffer_failed(body);
}

void relay_pass_on(struct api_call *call, const struct peer_request *answer)
{
    struct http_header headers[RELAY_PASSED_HEADERS_MAX];
    const size_t n_headers = relay_get_headers(answer, headers);
    struct buffer problem = {0};

    /* The leader's errors have the form of the target that it got. */
    if (call->is_v2 && call->relay_target != NULL && answer->status >= 400 &&
        write_as_problem(answer, &problem)) {
        for (size_t i = 0; i < n_headers; i++) {
            if (strcasecmp(headers[i].name, "Content-Type") == 0) {
                headers[i].value = PROBLEM_CONTENT_TYPE;
            }
        }
        http_respond_take(call->http, answer->status, headers, n_headers, &problem);
        return;
    }
    buffer_close(&problem);
    http_respond(call->http, answer->status, headers, n_headers, answer->response_body,
                 answer->response_size);
}
