#include "traffic/prober.h"

#include "base/log.h"
#include "base/hash_table.h"
#include "traffic/probe_tcp.h"
#include "traffic/probe_udp.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/resource.h>

#define BURST          64 /* Probes that are started at a time. */
#define BURST_PAUSE_MS 4

#define CONNECTIONS_MAX 4096 /* And at most half of the descriptors. */
#define PATIENCE_MS     500  /* A connection that takes longer belongs in the slow lane. */
#define LATENESS_MAX_MS 250  /* A timer that is later shows that this process didn't run. */
#define VOID_RETRY_MS   1000
#define WARNING_GAP_MS  60000

/* The two lanes for TCP have half of the connections each, so targets that never answer can't
 * hold up the others. */
enum lane_kind { LANE_QUICK, LANE_SLOW, LANE_UDP, LANES };

struct lane {
    struct queue waiting;
    size_t n_running;
    size_t limit;
};

/* An HTTP path, stored once. */
struct path {
    struct hash_entry entry;
    size_t n_users;
    char text[];
};

struct probe_key {
    struct probe_target target;
    struct check_settings settings; /* The path is the text of a struct path. */
    uintptr_t protocol;             /* So wide that there is no padding. */
};

_Static_assert(sizeof(struct probe_key) ==
                   sizeof(struct probe_target) + 4 * sizeof(uint32_t) + 2 * sizeof(uintptr_t),
               "A key has no padding");

struct probe {
    struct hash_entry entry;
    struct probe_key key;
    struct prober *prober;
    struct path *path; /* NULL: it has none. Each subscriber counts as a user. */
    uint32_t serial;

    struct queue subscribers;
    struct queue news_link; /* In the prober's news. */
    struct probe_count count;
    bool has_result; /* Before, the status is only what the first subscriber knew. */
    struct probe_result last_failure;

    enum lane_kind lane;
    struct queue lane_link; /* While it waits for its lane. */
    uv_timer_t timer;       /* For its next turn, or for the running connection. */
    uint64_t started_ms;
    struct tcp_probe *tcp; /* While it runs. */
    struct udp_probe *udp; /* Always, for UDP. */
};

struct prober {
    uv_loop_t *loop;
    struct udp_prober *udp;
    struct hash_table probes;
    struct hash_table paths;
    uint32_t last_serial;

    struct lane lanes[LANES];
    struct queue news; /* Probes that know better than a new subscriber. */
    uv_timer_t timer;  /* For the lanes and the news. */
    uint64_t next_warning_ms;

    void (*closed)(void *data);
    void *closed_data;
};

static void on_work(uv_timer_t *timer);

static void want_work(struct prober *prober)
{
    if (!uv_is_active((uv_handle_t *)&prober->timer)) {
        uv_timer_start(&prober->timer, on_work, 0, 0);
    }
}

static void on_turn(uv_timer_t *timer)
{
    struct probe *probe = timer->data;

    queue_push(&probe->prober->lanes[probe->lane].waiting, &probe->lane_link);
    want_work(probe->prober);
}

static void wait_for_turn(struct probe *probe, uint64_t earliest_ms)
{
    uint64_t turn_ms = probe_turn_ms(probe->serial, probe->key.settings.interval_ms, earliest_ms);
    uint64_t now_ms = uv_now(probe->prober->loop);

    uv_timer_start(&probe->timer, on_turn, turn_ms > now_ms ? turn_ms - now_ms : 1, 0);
}

static void tell_subscribers(struct probe *probe)
{
    enum check_status status = probe->count.status;
    char reason[PROBE_REASON_SIZE] = "";

    queue_remove(&probe->news_link);
    if (status == CHECK_OFFLINE) {
        probe_result_format(&probe->last_failure, reason, sizeof reason);
    }
    for (struct queue *at = probe->subscribers.next; at != &probe->subscribers; at = at->next) {
        struct probe_subscriber *subscriber = queue_object(at, struct probe_subscriber, link);

        if (subscriber->known != status) {
            subscriber->known = status;
            subscriber->on_status(subscriber, status, reason);
        }
    }
}

static void warn_of_void(struct prober *prober, const struct probe_result *result)
{
    char reason[PROBE_REASON_SIZE];

    if (uv_now(prober->loop) >= prober->next_warning_ms) {
        prober->next_warning_ms = uv_now(prober->loop) + WARNING_GAP_MS;
        probe_result_format(result, reason, sizeof reason);
        log_event(LOG_LEVEL_WARNING, "prober", "Could not probe a target; its status stays",
                  LOG_TEXT("error", reason));
    }
}

static void on_result(void *data, const struct probe_result *result)
{
    struct probe *probe = data;
    const struct check_settings *settings = &probe->key.settings;
    bool has_passed = result->verdict == PROBE_PASSED;

    assert(result->verdict != PROBE_PENDING);
    if (result->verdict == PROBE_VOID) {
        warn_of_void(probe->prober, result);
        uv_timer_start(&probe->timer, on_turn, VOID_RETRY_MS, 0);
        return;
    }
    wait_for_turn(probe, probe->started_ms + (settings->interval_ms + UINT64_C(1)) / 2);
    if (!has_passed) {
        probe->last_failure = *result;
    }
    if (probe_count(&probe->count, has_passed, settings) || !probe->has_result) {
        probe->has_result = true;
        tell_subscribers(probe);
    }
}

static void close_connection(struct probe *probe)
{
    struct lane *lane = &probe->prober->lanes[probe->lane];

    tcp_probe_close(probe->tcp);
    probe->tcp = NULL;
    lane->n_running--;
    if (!queue_empty(&lane->waiting)) {
        want_work(probe->prober);
    }
}

static uint64_t running_ms(const struct probe *probe)
{
    return uv_now(probe->prober->loop) - probe->started_ms;
}

static void on_connection_ready(void *data)
{
    struct probe *probe = data;
    struct probe_result result = tcp_probe_advance(probe->tcp);

    if (result.verdict != PROBE_PENDING) {
        close_connection(probe);
        if (running_ms(probe) < PATIENCE_MS) {
            probe->lane = LANE_QUICK;
        }
        on_result(probe, &result);
    }
}

static void on_timeout(uv_timer_t *timer)
{
    struct probe *probe = timer->data;
    struct probe_result result = {.verdict = PROBE_FAILED, .text = "Timed out"};

    on_connection_ready(probe); /* The answer may be waiting. */
    if (probe->tcp == NULL) {
        return;
    }
    close_connection(probe);
    if (running_ms(probe) > (uint64_t)probe->key.settings.timeout_ms + LATENESS_MAX_MS) {
        result = (struct probe_result){.verdict = PROBE_VOID, .text = "This process was too slow"};
    }
    on_result(probe, &result);
}

/* The connection moves to the slow lane. If that is full, it ends and begins anew there. */
static void on_patience_lost(uv_timer_t *timer)
{
    struct probe *probe = timer->data;
    struct lane *lanes = probe->prober->lanes;
    uint64_t timeout_ms = probe->key.settings.timeout_ms;
    uint64_t used_ms = running_ms(probe);

    on_connection_ready(probe);
    if (probe->tcp == NULL) {
        return;
    }
    if (lanes[LANE_SLOW].n_running == lanes[LANE_SLOW].limit) {
        close_connection(probe);
        probe->lane = LANE_SLOW;
        on_turn(timer);
        return;
    }
    lanes[LANE_QUICK].n_running--;
    lanes[LANE_SLOW].n_running++;
    probe->lane = LANE_SLOW;
    want_work(probe->prober);
    uv_timer_start(timer, on_timeout, timeout_ms > used_ms ? timeout_ms - used_ms : 0, 0);
}

static void start(struct probe *probe)
{
    struct prober *prober = probe->prober;
    const struct check_settings *settings = &probe->key.settings;
    struct probe_result result;

    uv_update_time(prober->loop);
    probe->started_ms = uv_now(prober->loop);
    if (probe->udp != NULL) {
        udp_probe_start(probe->udp);
        return;
    }
    result = tcp_probe_start(prober->loop, &probe->key.target, settings->http_path,
                             on_connection_ready, probe, &probe->tcp);
    if (result.verdict != PROBE_PENDING) {
        on_result(probe, &result);
        return;
    }
    prober->lanes[probe->lane].n_running++;
    if (probe->lane == LANE_QUICK && settings->timeout_ms > PATIENCE_MS) {
        uv_timer_start(&probe->timer, on_patience_lost, PATIENCE_MS, 0);
    } else {
        uv_timer_start(&probe->timer, on_timeout, settings->timeout_ms, 0);
    }
}

static void on_work(uv_timer_t *timer)
{
    struct prober *prober = timer->data;
    unsigned n_started = 0;
    bool has_started = true;

    while (!queue_empty(&prober->news)) {
        tell_subscribers(queue_object(prober->news.next, struct probe, news_link));
    }
    while (has_started && n_started < BURST) {
        has_started = false;
        for (struct lane *lane = prober->lanes; lane < prober->lanes + LANES; lane++) {
            if (!queue_empty(&lane->waiting) && lane->n_running < lane->limit) {
                start(queue_object(queue_pop(&lane->waiting), struct probe, lane_link));
                has_started = true;
                n_started++;
            }
        }
    }
    if (n_started > 0) {
        uv_timer_start(timer, on_work, BURST_PAUSE_MS, 0);
    }
}

/* NULL: out of memory. */
static struct path *take_path(struct prober *prober, const char *text)
{
    size_t size = strlen(text) + 1;
    struct path *path =
        hash_table_object(hash_table_find(&prober->paths, text, size), struct path, entry);

    if (path == NULL) {
        path = calloc(1, sizeof *path + size);
        if (path == NULL) {
            return NULL;
        }
        memcpy(path->text, text, size);
        hash_table_add(&prober->paths, &path->entry, path->text, size);
    }
    path->n_users++;
    return path;
}

static void release_path(struct prober *prober, struct path *path)
{
    if (path != NULL && --path->n_users == 0) {
        hash_table_remove(&prober->paths, &path->entry);
        free(path);
    }
}

/* NULL: out of memory. */
static struct probe *probe_new(struct prober *prober, const struct probe_key *key,
                               struct path *path, enum check_status status)
{
    struct probe *probe = malloc(sizeof *probe);

    if (probe == NULL) {
        return NULL;
    }
    *probe = (struct probe){
        .key = *key,
        .prober = prober,
        .path = path,
        .serial = ++prober->last_serial,
        .count = {.status = status},
        .last_failure = {.verdict = PROBE_FAILED, .text = "Has not passed enough probes yet"},
        .lane = key->protocol == IPPROTO_UDP ? LANE_UDP : LANE_QUICK,
    };
    if (probe->lane == LANE_UDP) {
        probe->udp = udp_probe_new(prober->udp, &key->target, key->settings.timeout_ms, probe);
        if (probe->udp == NULL) {
            free(probe);
            return NULL;
        }
    }
    queue_init(&probe->subscribers);
    queue_init(&probe->news_link);
    queue_init(&probe->lane_link);
    uv_timer_init(prober->loop, &probe->timer);
    probe->timer.data = probe;
    hash_table_add(&prober->probes, &probe->entry, &probe->key, sizeof *key);
    if (status == CHECK_UNKNOWN) {
        on_turn(&probe->timer);
    } else {
        wait_for_turn(probe, uv_now(prober->loop));
    }
    return probe;
}

int prober_add(struct prober *prober, struct probe_subscriber *subscriber,
               const struct service_check *check, const struct check_settings *settings,
               struct error *error)
{
    struct probe_key key = {
        .target = {check->address, check->first},
        .settings = *settings,
        .protocol = check->protocol,
    };
    struct path *path = NULL;
    struct probe *probe;

    if (check->protocol == IPPROTO_TCP && settings->http_path != NULL) {
        path = take_path(prober, settings->http_path);
        if (path == NULL) {
            return error_no_memory(error);
        }
    }
    key.settings.http_path = path == NULL ? NULL : path->text;
    probe =
        hash_table_object(hash_table_find(&prober->probes, &key, sizeof key), struct probe, entry);
    if (probe == NULL) {
        probe = probe_new(prober, &key, path, check->status);
    }
    if (probe == NULL) {
        release_path(prober, path);
        return error_no_memory(error);
    }
    subscriber->known = check->status;
    subscriber->probe = probe;
    queue_push(&probe->subscribers, &subscriber->link);
    if (probe->has_result && probe->count.status != check->status) {
        queue_remove(&probe->news_link);
        queue_push(&prober->news, &probe->news_link);
        want_work(prober);
    }
    return ERROR_NONE;
}

static void on_probe_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber)
{
    struct probe *probe = subscriber->probe;

    subscriber->probe = NULL;
    queue_remove(&subscriber->link);
    release_path(prober, probe->path);
    if (!queue_empty(&probe->subscribers)) {
        return;
    }
    if (probe->tcp != NULL) {
        close_connection(probe);
    }
    if (probe->udp != NULL) {
        udp_probe_free(probe->udp);
    }
    queue_remove(&probe->news_link);
    queue_remove(&probe->lane_link);
    hash_table_remove(&prober->probes, &probe->entry);
    uv_close((uv_handle_t *)&probe->timer, on_probe_closed);
}

static size_t connections_limit(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur / 2 < CONNECTIONS_MAX) {
        return (size_t)files.rlim_cur / 2;
    }
    return CONNECTIONS_MAX;
}

int prober_open(uv_loop_t *loop, struct prober **ret_prober, struct error *error)
{
    struct prober *prober = calloc(1, sizeof *prober);

    if (prober == NULL) {
        return error_no_memory(error);
    }
    prober->udp = udp_prober_new(loop, on_result);
    if (prober->udp == NULL) {
        free(prober);
        return error_no_memory(error);
    }
    prober->loop = loop;
    for (size_t i = 0; i < LANES; i++) {
        queue_init(&prober->lanes[i].waiting);
        prober->lanes[i].limit = i == LANE_UDP ? SIZE_MAX : connections_limit() / 2;
    }
    queue_init(&prober->news);
    uv_timer_init(loop, &prober->timer);
    prober->timer.data = prober;
    *ret_prober = prober;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    struct prober *prober = handle->data;
    void (*closed)(void *data) = prober->closed;
    void *data = prober->closed_data;

    free(prober);
    if (closed != NULL) {
        closed(data);
    }
}

void prober_close(struct prober *prober, void (*closed)(void *data), void *data)
{
    assert(prober->probes.n_entries == 0);
    prober->closed = closed;
    prober->closed_data = data;
    hash_table_close(&prober->probes);
    hash_table_close(&prober->paths);
    udp_prober_free(prober->udp);
    uv_close((uv_handle_t *)&prober->timer, on_closed);
}
