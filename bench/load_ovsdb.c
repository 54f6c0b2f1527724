/* load_ovsdb.c - ovsdb-server's JSON-RPC on a Unix socket (RFC 7047).
 *
 * Rows have UUIDs that follow from their number, so that one is found without a search. That an
 * address is given once is what the index of the table is for (bench/systems.py has the schema).
 * Reads are local: there are no others. */
#include "bench/load.h"
#include "bench/record.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Where the search for the end of a JSON text is. */
struct state {
    size_t scanned;
    size_t depth;
    bool in_string;
    bool escaped;
};

static void write_row(struct buffer *out, const struct request *request)
{
    char address[RECORD_ADDRESS_SIZE];

    record_address(request->number, address);
    buffer_printf(
        out,
        ",\"row\":{\"listen_address\":\"%s\","
        "\"description\":\"load balancer %" PRIu64 ", version %" PRIu64 "\","
        "\"config\":[\"map\",[[\"healthcheck\",\"true\"],[\"healthcheck.interval\",\"10\"],"
        "[\"healthcheck.timeout\",\"30\"],[\"user.owner\",\"tenant-%" PRIu64 "\"]]],"
        "\"backends\":[\"map\",[[\"b1\",\"172.16.0.11:8080\"],[\"b2\",\"172.16.0.12:8443\"]]],"
        "\"ports\":[\"map\",[[\"tcp:80\",\"b1,b2\"],[\"tcp:443\",\"b2\"]]]}",
        address, request->number, request->version, request->number % 97);
}

static void ask(struct connection *connection, const struct request *request)
{
    struct buffer *out = &connection->out;
    char uuid[37];

    /* The first digits vary: they are ovsdb-server's hash of a row. */
    snprintf(uuid, sizeof uuid, "%08x-0000-4000-8000-%012" PRIx64,
             (unsigned)(request->number * 2654435761U), request->number);
    buffer_append_string(out, "{\"id\":0,\"method\":\"transact\",\"params\":[\"bench\",{");
    switch (request->operation) {
    case OPERATION_CREATE:
        buffer_printf(out, "\"op\":\"insert\",\"uuid\":\"%s\"", uuid);
        write_row(out, request);
        break;
    case OPERATION_UPDATE:
        buffer_printf(out, "\"op\":\"update\",\"where\":[[\"_uuid\",\"==\",[\"uuid\",\"%s\"]]]",
                      uuid);
        write_row(out, request);
        break;
    case OPERATION_LIST:
        buffer_append_string(out, "\"op\":\"select\",\"where\":[]");
        break;
    default:
        buffer_printf(out, "\"op\":\"select\",\"where\":[[\"_uuid\",\"==\",[\"uuid\",\"%s\"]]]",
                      uuid);
    }
    buffer_printf(out, ",\"table\":\"%s\"}]}", record_set(request->number));
}

/* The size of the JSON text that IN begins with; 0 if its end isn't there yet. */
static size_t measure(struct state *state, const struct buffer *in)
{
    while (state->scanned < in->size) {
        char c = in->data[state->scanned++];

        if (state->in_string) {
            if (state->escaped) {
                state->escaped = false;
            } else if (c == '\\') {
                state->escaped = true;
            } else if (c == '"') {
                state->in_string = false;
            }
        } else if (c == '"') {
            state->in_string = true;
        } else if (c == '{') {
            state->depth++;
        } else if (c == '}' && --state->depth == 0) {
            return state->scanned;
        }
    }
    return 0;
}

static bool contains(const struct buffer *in, size_t size, const char *text)
{
    return memmem(in->data, size, text, strlen(text)) != NULL;
}

static void consume(struct connection *connection, size_t size)
{
    buffer_consume(&connection->in, size);
    memset(connection->state, 0, sizeof(struct state));
}

/* As measure(), after it has answered the requests with which the server tests the connection. */
static size_t next_message(struct connection *connection)
{
    for (;;) {
        size_t size = measure(connection->state, &connection->in);

        if (size == 0 || size >= 100 || !contains(&connection->in, size, "\"method\":\"echo\"")) {
            return size;
        }
        buffer_append_string(&connection->out, "{\"id\":\"echo\",\"result\":[],\"error\":null}");
        consume(connection, size);
    }
}

static enum answer read_answer(struct connection *connection, const struct request *request,
                               char problem[PROBLEM_SIZE])
{
    static const char *const signs[] = {
        [OPERATION_CREATE] = "\"uuid\"",
        [OPERATION_UPDATE] = "\"count\":1",
        [OPERATION_GET_LOCAL] = "\"rows\":[{",
        [OPERATION_LIST] = "\"rows\":[{",
    };
    struct buffer *in = &connection->in;
    enum answer answer = ANSWER_PARTIAL;
    size_t size = next_message(connection);

    if (size > 0) {
        if (!contains(in, size, signs[request->operation]) || contains(in, size, "\"error\":\"") ||
            (request->operation == OPERATION_LIST && size < RECORD_LISTED * RECORD_SIZE_MIN)) {
            snprintf(problem, PROBLEM_SIZE, "%.*s", (int)size, in->data);
            answer = ANSWER_BAD;
        } else {
            answer = ANSWER_GOOD;
        }
        consume(connection, size);
    }
    return answer;
}

static void watch(struct connection *connection)
{
    buffer_printf(&connection->out,
                  "{\"id\":0,\"method\":\"monitor_cond\",\"params\":[\"bench\",0,"
                  "{\"%s\":[{\"select\":{\"initial\":false}}]}]}",
                  record_set(RECORD_LISTED));
}

static enum answer read_changes(struct connection *connection, struct buffer *text,
                                char problem[PROBLEM_SIZE])
{
    struct buffer *in = &connection->in;
    size_t size;

    while ((size = next_message(connection)) > 0) {
        if (contains(in, size, "\"error\":\"")) {
            snprintf(problem, PROBLEM_SIZE, "%.*s", (int)size, in->data);
            return ANSWER_BAD;
        }
        buffer_append(text, in->data, size);
        consume(connection, size);
    }
    return text->size > 0 ? ANSWER_GOOD : ANSWER_PARTIAL;
}

const struct protocol protocol_ovsdb = {
    .name = "ovsdb",
    .state_size = sizeof(struct state),
    .operations = 1 << OPERATION_CREATE | 1 << OPERATION_UPDATE | 1 << OPERATION_GET_LOCAL |
                  1 << OPERATION_LIST,
    .ask = ask,
    .read = read_answer,
    .watch = watch,
    .read_changes = read_changes,
};
