#include "test/torture/others.h"

#include "test/lib/http_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define LIST      "/1.0/networks/" OTHERS_NETWORK "/load-balancers"
#define NUMBER    "user.number"
#define CREATE_MS 120000

static int create(const struct nodes *nodes, const char *path, const char *body)
{
    struct http_answer answer = {0};
    int rv = 0;

    if (http_call(nodes->sockets[1], "POST", path, body, &answer) != HTTP_ANSWERED) {
        fprintf(stderr, "others: POST %s: no answer\n", path);
        return -1;
    }
    if (answer.status >= 400 && answer.status != 409) {
        fprintf(stderr, "others: POST %s: %s\n", path, answer.body);
        rv = -1;
    }
    http_answer_close(&answer);
    return rv;
}

static int create_all(const struct nodes *nodes, unsigned count)
{
    int rv = create(nodes, "/1.0/networks",
                    "{\"name\": \"" OTHERS_NETWORK "\", \"type\": \"ovn\", \"config\": {"
                    "\"network\": \"torture-uplink\", \"ipv4.address\": \"10.10.20.1/24\","
                    "\"ipv4.nat\": \"true\", \"ipv6.address\": \"none\"}}");

    for (unsigned i = 0; rv == 0 && i < count; i++) {
        char body[512];

        /* 198.18.0.x are the addresses of the records that change. */
        snprintf(body, sizeof body,
                 "{\"listen_address\": \"198.%u.%u.%u\", \"description\": \"" OTHERS_DESCRIPTION
                 "\","
                 "\"backends\": [{\"name\": \"b\", \"target_address\": \"" OTHERS_TARGET "\","
                 "\"target_port\": \"80\"}],"
                 "\"ports\": [{\"protocol\": \"tcp\", \"listen_port\": \"80\","
                 "\"target_backend\": [\"b\"]}]}",
                 i >> 16 == 0 ? 19 : 18, (i >> 16) + (i >> 8 & 255), i & 255);
        rv = create(nodes, LIST, body);
    }
    return rv;
}

/* Returns the status, or 0. The caller owns *RET_ITEMS, which is NULL if the answer has none. The
 * list of /1.0 would come from a cache. */
static int read_items(const struct nodes *nodes, unsigned k, bool is_local, int timeout_ms,
                      json_t **ret_items)
{
    char path[128];
    const struct http_request request = {.method = "GET", .path = path};
    struct http_answer answer = {0};
    json_t *page;
    int status;

    *ret_items = NULL;
    snprintf(path, sizeof path, "/2.0/networks/" OTHERS_NETWORK "/load-balancers?limit=%d%s",
             OTHERS_JUDGED_MAX, is_local ? "&consistency=local" : "");
    if (http_send(nodes->sockets[k], &request, timeout_ms, &answer) != HTTP_ANSWERED) {
        return 0;
    }
    status = answer.status;
    page = json_loads(answer.body, 0, NULL);
    *ret_items = json_incref(json_object_get(page, "items"));
    json_decref(page);
    http_answer_close(&answer);
    return status;
}

/* Removes from RECORD what others_write() changes, and returns the number; 0: it has none. */
static int64_t take_number(json_t *record)
{
    json_t *config = json_object_get(record, "config");
    const char *text = json_string_value(json_object_get(config, NUMBER));
    int64_t number = text == NULL ? 0 : strtoll(text, NULL, 10);

    json_object_del(config, NUMBER);
    json_object_del(record, "revision");
    return number;
}

int others_create(struct others *others, struct nodes *nodes, unsigned count)
{
    /* Above the numbers of an earlier run on this cluster. */
    *others = (struct others){.nodes = nodes, .last_number = (int64_t)time(NULL) * 1000};
    if (create_all(nodes, count) != 0) {
        return -1;
    }
    read_items(nodes, 1, false, CREATE_MS, &others->originals);
    others->n_judged = (unsigned)json_array_size(others->originals);
    if (others->n_judged == 0) {
        fprintf(stderr, "others: node1 doesn't list the records\n");
        return -1;
    }
    for (unsigned i = 0; i < others->n_judged; i++) {
        take_number(json_array_get(others->originals, i));
    }
    return 0;
}

void others_close(struct others *others)
{
    json_decref(others->originals);
    others->originals = NULL;
}

const char *others_address(const struct others *others, unsigned i)
{
    return json_string_value(
        json_object_get(json_array_get(others->originals, i), "listen_address"));
}

/* A write without an answer is repeated with its key, so that it can't undo a later one. The length of
 * the text varies: then the whole row moves, and is in the log's entry. */
bool others_write(struct others *others, unsigned i, unsigned k, int timeout_ms)
{
    int64_t number = others->unanswered[i] != 0 ? others->unanswered[i] : ++others->last_number;
    char path[sizeof LIST + 16];
    char key[64];
    char body[96];
    const char *const headers[] = {"Content-Type: application/json", key, NULL};
    struct http_request request = {
        .method = "PATCH", .path = path, .headers = headers, .body = body};
    struct http_answer answer = {0};
    int status;

    snprintf(path, sizeof path, LIST "/%s", others_address(others, i));
    snprintf(key, sizeof key, "Idempotency-Key: others-%" PRId64, number);
    request.body_size =
        (size_t)snprintf(body, sizeof body, "{\"config\": {\"" NUMBER "\": \"%" PRId64 "%.*s\"}}",
                         number, (int)(number % 8), "........");
    status = http_send(others->nodes->sockets[k], &request, timeout_ms, &answer) == HTTP_ANSWERED
                 ? answer.status
                 : 0;
    http_answer_close(&answer);
    others->unanswered[i] = status == 0 || status >= 500 ? number : 0;
    if (status == 200) {
        atomic_store(&others->acknowledged[i], number);
    }
    return status == 200;
}

static enum others_finding judge(const struct others *others, json_t *items, const int64_t *due,
                                 unsigned suspect)
{
    enum others_finding worst = OTHERS_RIGHT;

    if (json_array_size(items) != others->n_judged) {
        return OTHERS_INCOMPLETE;
    }
    for (unsigned i = 0; i < others->n_judged; i++) {
        json_t *record = json_array_get(items, i);

        if (take_number(record) < due[i]) {
            worst = MAX(worst, OTHERS_OLD);
        }
        if (json_equal(record, json_array_get(others->originals, i))) {
            continue;
        }
        worst = MAX(worst, i == suspect ? OTHERS_SUSPECT : OTHERS_WRONG);
        if (i != suspect) {
            json_dumpf(record, stdout, JSON_COMPACT);
            putchar('\n');
        }
    }
    return worst;
}

enum others_finding others_read(const struct others *others, unsigned k, bool is_local,
                                unsigned suspect, int timeout_ms)
{
    int64_t due[OTHERS_JUDGED_MAX] = {0};
    enum others_finding finding = OTHERS_UNREADABLE;
    json_t *items;
    int status;

    for (unsigned i = 0; i < others->n_judged; i++) {
        due[i] = atomic_load(&others->acknowledged[i]);
    }
    status = read_items(others->nodes, k, is_local, timeout_ms, &items);
    if (status == 0 || status == 503) {
        finding = OTHERS_UNAVAILABLE;
    } else if (status == 404) {
        finding = OTHERS_INCOMPLETE;
    } else if (status == 200 && items != NULL) {
        finding = judge(others, items, due, suspect);
    }
    json_decref(items);
    return finding;
}

const char *others_describe(enum others_finding finding)
{
    static const char *const texts[] = {
        [OTHERS_RIGHT] = "serves the right records",
        [OTHERS_UNAVAILABLE] = "doesn't serve the records",
        [OTHERS_OLD] = "lacks an acknowledged write",
        [OTHERS_INCOMPLETE] = "lacks records",
        [OTHERS_SUSPECT] = "serves the damaged record",
        [OTHERS_UNREADABLE] = "answers a list with an error, or with no JSON",
        [OTHERS_WRONG] = "serves a wrong record",
    };

    return texts[finding];
}
