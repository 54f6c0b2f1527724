/* load_lbstate.c - lbstate's REST API: HTTP/1.1 on a Unix socket (doc/reference/api.md). */
#include "bench/load.h"
#include "bench/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct state {
    size_t answer_size; /* Of head and body; 0 while the head isn't complete. */
};

static void ask(struct connection *connection, const struct request *request)
{
    static const char *const methods[] = {
        [OPERATION_CREATE] = "POST",   [OPERATION_UPDATE] = "PUT", [OPERATION_GET] = "GET",
        [OPERATION_GET_LOCAL] = "GET", [OPERATION_LIST] = "GET",
    };
    struct buffer *out = &connection->out;
    struct buffer body = {0};
    char address[RECORD_ADDRESS_SIZE];

    buffer_printf(out, "%s /1.0/networks/%s/load-balancers", methods[request->operation],
                  record_set(request->number));
    record_address(request->number, address);
    switch (request->operation) {
    case OPERATION_CREATE:
        break;
    case OPERATION_GET_LOCAL:
        buffer_printf(out, "/%s?consistency=local", address);
        break;
    case OPERATION_LIST:
        buffer_append_string(out, "?recursion=1");
        break;
    default:
        buffer_printf(out, "/%s", address);
    }
    buffer_append_string(out, " HTTP/1.1\r\nHost: lbstate\r\n");
    if (request->operation == OPERATION_CREATE || request->operation == OPERATION_UPDATE) {
        record_write(&body, request->number, request->version);
        buffer_printf(out, "Content-Type: application/json\r\nContent-Length: %zu\r\n", body.size);
    }
    buffer_append_string(out, "\r\n");
    buffer_append(out, body.data, body.size);
    buffer_close(&body);
}

/* The size of the whole answer; 0 if its head isn't there yet. */
static size_t measure(const struct buffer *in)
{
    static const char field[] = "\r\nContent-Length: ";
    const char *end = memmem(in->data, in->size, "\r\n\r\n", 4);
    const char *length;

    if (end == NULL) {
        return 0;
    }
    length = memmem(in->data, (size_t)(end - in->data), field, sizeof field - 1);
    return (size_t)(end - in->data) + 4 +
           (length == NULL ? 0 : strtoul(length + sizeof field - 1, NULL, 10));
}

static enum answer read_answer(struct connection *connection, const struct request *request,
                               char problem[PROBLEM_SIZE])
{
    struct state *state = connection->state;
    struct buffer *in = &connection->in;
    enum answer answer = ANSWER_GOOD;

    if (state->answer_size == 0) {
        state->answer_size = measure(in);
    }
    if (state->answer_size == 0 || in->size < state->answer_size) {
        return ANSWER_PARTIAL;
    }
    if (memcmp(in->data, "HTTP/1.1 2", 10) != 0) {
        const char *body = memmem(in->data, state->answer_size, "\r\n\r\n", 4);

        snprintf(problem, PROBLEM_SIZE, "%.3s: %.*s", in->data + 9,
                 (int)(in->data + state->answer_size - body - 4), body + 4);
        answer = ANSWER_BAD;
    } else if (request->operation == OPERATION_LIST &&
               state->answer_size < RECORD_LISTED * RECORD_SIZE_MIN) {
        snprintf(problem, PROBLEM_SIZE, "a list of %zu bytes only", state->answer_size);
        answer = ANSWER_BAD;
    }
    buffer_consume(in, state->answer_size);
    state->answer_size = 0;
    return answer;
}

const struct protocol protocol_lbstate = {
    .name = "lbstate",
    .state_size = sizeof(struct state),
    .ask = ask,
    .read = read_answer,
};
