#include "test/torture/watcher.h"

#include "test/torture/record.h"

#include <inttypes.h>
#include <string.h>

#define SLOW_WATCHER   1
#define SLOW_LINE_MS   40
#define SLOW_STAY_MS   120000 /* The longest time at one node. */
#define STAY_MS        2000
#define SILENCE_S      8 /* More than the 5 s after which a member that is cut off ends its streams. */
#define TRY_PAUSE_MS   10
#define ERROR_PAUSE_MS 1000
#define CATCH_UP_US    (120 * INT64_C(1000000))
#define RNG_STREAM     1000 /* Above those of the clients and the faults. */

enum line_outcome {
    LINE_TAKEN,
    LINE_MALFORMED,
    LINE_EXCUSED, /* The watcher leaves the stream before this line. */
};

static const char *const filters[] = {
    "",
    "&network=" RECORD_NETWORK,
    "&kind=load-balancer&network=" RECORD_NETWORK,
    "&kind=network,load-balancer&project=default&network=" RECORD_NETWORK,
};

static void note(struct watcher *watcher, struct watch_event event)
{
    event.watcher = watcher->number;
    event.node = watcher->node;
    event.time_us = nodes_now_us();
    history_add_event(&watcher->history, &event);
}

/* Violates rule "answer". */
static void note_error(struct watcher *watcher, const char *what, const char *text)
{
    int64_t now_us = nodes_now_us();
    struct operation o = {.kind = HISTORY_GET,
                          .outcome = HISTORY_FAILED,
                          .node = watcher->node,
                          .invoked_us = now_us,
                          .returned_us = now_us};

    snprintf(o.error, sizeof o.error, "watcher %u: %.40s: %.90s", watcher->number, what, text);
    history_add(&watcher->history, &o);
    nodes_pause_ms(ERROR_PAUSE_MS);
}

static bool is_done(struct watcher *watcher)
{
    return watcher->since >= atomic_load(&watcher->last_revision) ||
           nodes_now_us() > atomic_load(&watcher->end_us);
}

/* True if large writes explain why the watcher must begin again. It then does, unknown to the checker. */
static bool excuse_flood(struct watcher *watcher)
{
    struct nodes *nodes = watcher->plan->nodes;

    if (watcher->since >= atomic_load(&nodes->flooded_revision)) {
        return false;
    }
    atomic_fetch_add(&nodes->n_excuses[EXCUSE_FLOOD], 1);
    watcher->since = 0;
    return true;
}

/* A stream that begins with all records reads them from the node's pages. */
static bool excuse_damage(struct watcher *watcher)
{
    return nodes_excuse_damage(watcher->plan->nodes, watcher->node, true, watcher->opened_us);
}

/* Notes a change if it is one of a key. */
static enum line_outcome take_change(struct watcher *watcher, struct watch_event event,
                                     json_t *line)
{
    json_t *record = json_object_get(line, "record");
    int64_t record_revision = json_integer_value(json_object_get(record, "revision"));
    const char *kind;
    const char *network;
    const char *name;

    if (json_unpack(line, "{s:s, s:s, s:s}", "kind", &kind, "network", &network, "name", &name) !=
            0 ||
        (event.type == EVENT_DELETE) != (record == NULL)) {
        return LINE_MALFORMED;
    }
    if (strcmp(kind, "load-balancer") != 0 || strcmp(network, RECORD_NETWORK) != 0) {
        return LINE_TAKEN;
    }
    /* Only among the records of one moment can a record be older than its line. */
    if (!record_key(name, watcher->plan->n_keys, &event.key) || record_revision > event.revision ||
        (event.type == EVENT_UPDATE && record_revision != event.revision)) {
        return LINE_MALFORMED;
    }
    event.value = record == NULL ? HISTORY_ABSENT : record_value_of(record);
    if (event.value == HISTORY_FOREIGN &&
        event.key == atomic_load(&watcher->plan->nodes->damage.key) && excuse_damage(watcher)) {
        return LINE_EXCUSED;
    }
    note(watcher, event);
    return LINE_TAKEN;
}

static enum line_outcome take_line(struct watcher *watcher, json_t *line)
{
    struct watch_event event = {.type = EVENT_CREATE};
    json_int_t revision;
    const char *type;

    if (json_unpack(line, "{s:I, s:s}", "revision", &revision, "type", &type) != 0) {
        return LINE_MALFORMED;
    }
    event.revision = revision;
    while (strcmp(type, history_event_name(event.type)) != 0) {
        if (++event.type == EVENT_TYPES) {
            return LINE_MALFORMED;
        }
    }
    if (event.type != EVENT_PROGRESS && event.type != EVENT_RESET) {
        return take_change(watcher, event, line);
    }
    if (event.type == EVENT_RESET && excuse_flood(watcher)) {
        return LINE_EXCUSED;
    }
    if (event.type == EVENT_PROGRESS) {
        watcher->since = revision;
    }
    note(watcher, event);
    return LINE_TAKEN;
}

static void read_lines(struct watcher *watcher, struct stream *stream)
{
    bool is_slow = watcher->number == SLOW_WATCHER;
    int64_t stay_us = INT64_C(1000) * rng_below(&watcher->rng, is_slow ? SLOW_STAY_MS : STAY_MS);
    int64_t leave_us = watcher->number == 0 ? INT64_MAX : nodes_now_us() + stay_us;
    enum line_outcome outcome = LINE_TAKEN;

    while (outcome == LINE_TAKEN && !is_done(watcher) && nodes_now_us() < leave_us) {
        const char *text = stream_read_line(stream);
        json_t *line;

        if (text == NULL) {
            return;
        }
        line = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
        outcome = take_line(watcher, line);
        json_decref(line);
        if (outcome == LINE_MALFORMED && !excuse_damage(watcher)) {
            note_error(watcher, "a line is malformed", text);
        } else if (is_slow && !atomic_load(&watcher->plan->finished)) {
            nodes_pause_ms(SLOW_LINE_MS);
        }
    }
}

static void follow_node(struct watcher *watcher)
{
    struct stream stream;
    char path[STREAM_HISTORY_SIZE + 160];
    char status[16];
    unsigned n_recoveries = atomic_load(&watcher->plan->nodes->n_recoveries);

    if (watcher->n_recoveries != n_recoveries) {
        watcher->n_recoveries = n_recoveries;
        watcher->since = 0;
        watcher->store_history[0] = '\0';
    }
    watcher->opened_us = nodes_now_us();
    snprintf(path, sizeof path, "/2.0/watch?since=%" PRId64 "%s%s%s", watcher->since,
             watcher->since > 0 ? "&history=" : "",
             watcher->since > 0 ? watcher->store_history : "",
             filters[watcher->number % (sizeof filters / sizeof *filters)]);
    stream_open(&stream, watcher->plan->nodes->sockets[watcher->node], path, SILENCE_S);
    if (stream.status == 200) {
        if (stream.history[0] == '\0' || (watcher->store_history[0] != '\0' &&
                                          strcmp(stream.history, watcher->store_history) != 0)) {
            note_error(watcher, "the history is missing or new", stream.history);
        }
        memcpy(watcher->store_history, stream.history, sizeof stream.history);
        note(watcher, (struct watch_event){.type = EVENT_BEGIN, .revision = watcher->since});
        read_lines(watcher, &stream);
    } else if (stream.status == 410 && watcher->since > 0) {
        if (!excuse_flood(watcher)) {
            note(watcher, (struct watch_event){.type = EVENT_GONE, .revision = watcher->since});
        }
        watcher->since = 0;
    } else if (stream.status == 503) {
        atomic_fetch_add(&watcher->plan->nodes->n_excuses[EXCUSE_WATCHER], 1);
    } else if (stream.status != 0 && (stream.status != 500 || !excuse_damage(watcher))) {
        snprintf(status, sizeof status, "status %d", stream.status);
        note_error(watcher, status, path);
    }
    stream_close(&stream);
}

static void *follow(void *data)
{
    struct watcher *watcher = data;

    /* The checker thus knows of a watcher that never gets a stream. */
    note(watcher, (struct watch_event){.type = EVENT_BEGIN});
    while (!is_done(watcher)) {
        follow_node(watcher);
        watcher->node = watcher->node % watcher->plan->nodes->n_nodes + 1;
        nodes_pause_ms(TRY_PAUSE_MS);
    }
    return NULL;
}

void watcher_init(struct watcher *watcher, struct client_plan *plan, unsigned number)
{
    memset(watcher, 0, sizeof *watcher);
    watcher->plan = plan;
    watcher->number = number;
    watcher->node = number % plan->nodes->n_nodes + 1;
    rng_init(&watcher->rng, plan->seed, RNG_STREAM + number);
    history_init(&watcher->history);
}

int watcher_start(struct watcher *watcher)
{
    int rv;

    watcher->since = 0;
    atomic_store(&watcher->last_revision, INT64_MAX);
    atomic_store(&watcher->end_us, INT64_MAX);
    rv = pthread_create(&watcher->thread, NULL, follow, watcher);
    if (rv != 0) {
        fprintf(stderr, "watcher: can't start a thread: %s\n", strerror(rv));
        return -1;
    }
    return 0;
}

void watcher_stop(struct watcher *watcher, int64_t last_revision)
{
    atomic_store(&watcher->end_us, nodes_now_us() + CATCH_UP_US);
    atomic_store(&watcher->last_revision, last_revision);
    pthread_join(watcher->thread, NULL);
}
