#include "test/torture/flood.h"

#include "test/lib/http_client.h"
#include "test/torture/call.h"
#include "test/torture/others.h"

#include <stdio.h>
#include <string.h>

#define FORWARDS   "/1.0/networks/" OTHERS_NETWORK "/forwards"
#define ADDRESS    "198.18.0.100"
#define TEXT_SIZE  400000
#define WRITES_MAX 300
#define WRITE_MS   10000

/* Returns the revision; 0: the write isn't acknowledged. */
static int64_t send_write(const struct nodes *nodes, unsigned k, const char *method,
                          const char *path, const char *body)
{
    const struct http_request request = {
        .method = method, .path = path, .body = body, .body_size = strlen(body)};
    struct http_answer answer = {0};
    int64_t revision = 0;

    if (http_send(nodes->sockets[k], &request, WRITE_MS, &answer) == HTTP_ANSWERED &&
        answer.status < 300) {
        revision = call_revision(&answer);
    }
    http_answer_close(&answer);
    return revision;
}

/* The log has only the bytes of a page that change, so each write has another letter. */
static int64_t write_large(const struct nodes *nodes, unsigned k, unsigned number)
{
    static char body[TEXT_SIZE + 64];
    char *text = stpcpy(body, "{\"config\": {\"user.text\": \"");

    memset(text, 'a' + (int)(number % 26), TEXT_SIZE);
    stpcpy(text + TEXT_SIZE, "\"}}");
    return send_write(nodes, k, "PUT", FORWARDS "/" ADDRESS, body);
}

static bool is_done(const struct nodes *nodes, unsigned k, uint64_t snapshot, uint64_t dropped)
{
    struct nodes_log log = nodes_read_log(nodes, k);

    return log.snapshot > snapshot && (log.first == 0 || log.first > dropped);
}

void flood_run(struct nodes *nodes, unsigned k, uint64_t dropped)
{
    uint64_t snapshot = nodes_read_log(nodes, k).snapshot;
    int64_t revision = atomic_exchange(&nodes->flooded_revision, INT64_MAX);
    int64_t written;
    unsigned n = 0;

    send_write(nodes, k, "POST", FORWARDS, "{\"listen_address\": \"" ADDRESS "\"}");
    while (n < WRITES_MAX && !is_done(nodes, k, snapshot, dropped) &&
           (written = write_large(nodes, k, n++)) != 0) {
        revision = written;
    }
    printf("after %u large writes node%u has %s\n", n, k,
           is_done(nodes, k, snapshot, dropped) ? "a new snapshot" : "its old log");
    atomic_store(&nodes->flooded_revision, revision);
}
