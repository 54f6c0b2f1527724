#include "test/lib/api_cluster.h"

#include "api/relay/answer_cache.h"
#include "api/records/text_cache.h"
#include "base/clock.h"
#include "db/tx.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"
#include "test/lib/temp_dir.h"
#include "api/dispatch.h"
#include "api/watch/watchers.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define WATCHDOG_MS 300000
#define TIMEOUT_MS  120000

static void on_watchdog(uv_timer_t *timer)
{
    (void)timer;
    fprintf(stderr, "A test waited for something that did not happen\n");
    abort();
}

void api_cluster_turn(struct api_cluster *cluster)
{
    uv_timer_start(&cluster->watchdog, on_watchdog, WATCHDOG_MS, 0);
    uv_run(&cluster->loop, UV_RUN_ONCE);
}

/* What a member's pool asks for: a connection to another one. */
static int connect_to_member(void *data, uint64_t id, int *ret_fd, struct error *error)
{
    const struct member *self = data;
    struct member *member = &self->cluster->members[id];
    struct http_peer peer = {.kind = HTTP_PEER_MEMBER, .member_id = self->id};
    int fds[2];

    if (member->unreachable) {
        return error_set(error, ERROR_UNAVAILABLE, "Member %d can't be reached", (int)id);
    }
    if (self->is_joining) {
        peer = (struct http_peer){.kind = HTTP_PEER_TOKEN};
    }
    snprintf(peer.name, sizeof peer.name, "n%d", (int)self->id);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
    if (member->last_fd >= 0) {
        close(member->last_fd);
    }
    member->last_fd = fcntl(fds[1], F_DUPFD_CLOEXEC, 0);
    member->n_accepted++;
    *ret_fd = fds[0];
    return http_server_adopt(member->api.http, fds[1], &peer, error);
}

/* What the clients' pool asks for: a connection to a member's socket. */
static int connect_to_socket(void *data, uint64_t id, int *ret_fd, struct error *error)
{
    const struct api_cluster *cluster = data;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)error;
    strcpy(address.sun_path, cluster->members[id].path);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    *ret_fd = fd;
    return ERROR_NONE;
}

void member_cut(struct member *member)
{
    assert_true(member->last_fd >= 0);
    shutdown(member->last_fd, SHUT_RDWR);
    close(member->last_fd);
    member->last_fd = -1;
}

uint64_t member_waiting_writes(struct member *member)
{
    struct store_metrics metrics;

    store_metrics(member->api.store, &metrics);
    return metrics.waiting_writes;
}

static void on_ready(struct store *store, const struct error *error, void *data)
{
    struct member *member = data;

    (void)store;
    assert_null(error);
    member->api.ready = true;
}

/* The member's HTTP handler. */
static void on_request(struct http_request *http, void *data)
{
    struct member *member = data;
    const char *timeout = http_header_get(http, "Lbstate-Timeout-Ms");

    member->timeout_ms = timeout == NULL ? 0 : atol(timeout);
    if (member->delays_next) {
        member->delays_next = false;
        member->delayed = http;
    } else {
        api_handle(http, &member->api);
    }
}

void member_deliver(struct member *member)
{
    struct http_request *http = member->delayed;

    member->delayed = NULL;
    http->received_us = clock_monotonic_us();
    api_handle(http, &member->api);
}

static void member_start(struct member *member, struct api_cluster *cluster, uint64_t id,
                         bool is_spare)
{
    struct store_options store_options = {.loop = &cluster->loop};
    const struct peers_options peers_options = {
        .loop = &cluster->loop, .connect = connect_to_member, .data = member};
    struct http_server_options http_options = {
        .loop = &cluster->loop,
        .path = member->path,
        .limits = HTTP_LIMITS_DEFAULT,
        .handler = on_request,
        .error_body = api_error_body,
        .data = member,
    };
    struct error error;

    member->cluster = cluster;
    member->id = id;
    member->last_fd = -1;
    snprintf(member->path, sizeof member->path, "%s/%d", cluster->dir, (int)id);
    snprintf(member->engine_name, sizeof member->engine_name, "engine %d", (int)id);
    member->proxy = proxy_start(node_address(cluster->node));
    store_options.engine_address = proxy_address(member->proxy);
    member->no_replica = is_spare ? db_replica_new() : NULL;
    store_options.replica = is_spare ? member->no_replica : node_replica(cluster->node);
    fake_leadership_open(&member->leadership, &cluster->loop);
    member->api = (struct api){.loop = &cluster->loop,
                               .leadership = &member->leadership,
                               .engine = member->engine_name,
                               .state_dir = cluster->dir,
                               .observer = observer_new(),
                               .requests = observer_new(),
                               .answers = answer_cache_new(),
                               .texts = text_cache_new(),
                               .timeout_ms = TIMEOUT_MS};
    events_init(&member->api.events, "none");
    assert_int_equal(
        watchers_open(&member->api, &(struct watch_limits)WATCH_LIMITS_DEFAULT, &error), 0);
    store_options.observer = member->api.observer;
    assert_int_equal(store_open(&store_options, on_ready, member, &member->api.store, &error), 0);
    /* A store assumes at its start that it leads. That attempt must end before a test sets faults. */
    while (!member->api.ready) {
        api_cluster_turn(cluster);
    }
    store_set_leads(member->api.store, id == 1);
    assert_int_equal(peers_open(&peers_options, &member->api.peers, &error), 0);
    assert_int_equal(http_server_start(&http_options, &member->api.http, &error), 0);
}

int api_cluster_set_up_spare(void **state, uint64_t spare)
{
    struct api_cluster *cluster = calloc(1, sizeof *cluster);
    struct peers_options options = {.connect = connect_to_socket, .data = cluster};
    struct error error = ERROR_INIT;

    assert_non_null(cluster);
    signal(SIGPIPE, SIG_IGN);
    cluster->dir = temp_dir_new();
    if (node_start(&(struct node_options){.state_dir = cluster->dir}, &cluster->node, &error) !=
        ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    uv_loop_init(&cluster->loop);
    uv_timer_init(&cluster->loop, &cluster->watchdog);
    uv_unref((uv_handle_t *)&cluster->watchdog);
    options.loop = &cluster->loop;
    assert_int_equal(peers_open(&options, &cluster->clients, &error), 0);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        member_start(&cluster->members[id], cluster, id, id == spare);
    }
    api_cluster_lead(cluster, 1);
    *state = cluster;
    return 0;
}

int api_cluster_set_up(void **state)
{
    return api_cluster_set_up_spare(state, 0);
}

static void set_flag(void *data)
{
    *(bool *)data = true;
}

static void await_flag(struct api_cluster *cluster, const bool *flag)
{
    while (!*flag) {
        api_cluster_turn(cluster);
    }
}

static void member_stop(struct member *member)
{
    struct api_cluster *cluster = member->cluster;
    bool are_watchers_closed = false;

    if (member->delayed != NULL) { /* The test has failed, and must end to say why. */
        member_deliver(member);
    }
    member->unreachable = true; /* Another member may still fetch changes. */
    peers_close(member->api.peers, set_flag, &member->peers_closed);
    http_server_stop(member->api.http, 0, set_flag, &member->stopped);
    await_flag(cluster, &member->peers_closed);
    await_flag(cluster, &member->stopped);
    watchers_close(&member->api, set_flag, &are_watchers_closed);
    await_flag(cluster, &are_watchers_closed);
    store_close(member->api.store, 0, set_flag, &member->store_closed);
    await_flag(cluster, &member->store_closed);
    db_replica_free(member->no_replica);
    fake_leadership_close(&member->leadership);
    text_cache_free(member->api.texts);
    answer_cache_free(member->api.answers);
    observer_free(member->api.requests);
    observer_free(member->api.observer);
    proxy_stop(member->proxy);
    if (member->last_fd >= 0) {
        close(member->last_fd);
    }
}

int api_cluster_tear_down(void **state)
{
    struct api_cluster *cluster = *state;

    peers_close(cluster->clients, set_flag, &cluster->clients_closed);
    await_flag(cluster, &cluster->clients_closed);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        member_stop(&cluster->members[id]);
    }
    uv_close((uv_handle_t *)&cluster->watchdog, NULL);
    uv_run(&cluster->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&cluster->loop), 0);
    node_stop(cluster->node, ENGINE_STOP_MS);
    temp_dir_remove(cluster->dir);
    free(cluster);
    return 0;
}

void api_cluster_lead(struct api_cluster *cluster, uint64_t leader)
{
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        struct member *member = &cluster->members[id];
        enum leadership_place place = leader == 0    ? LEADERSHIP_NOWHERE
                                      : leader == id ? LEADERSHIP_HERE
                                                     : LEADERSHIP_MEMBER;

        store_set_leads(member->api.store, leader == id);
        fake_leadership_set(&member->leadership, place, leader);
    }
}

static void on_done(struct peer_request *request)
{
    ((struct client_call *)request->data)->done = true;
}

void member_call_init(struct client_call *call, struct api_cluster *cluster, uint64_t from,
                      uint64_t id, const char *method, const char *target, const char *body)
{
    *call = (struct client_call){.cluster = cluster};
    call->peers = from == 0 ? cluster->clients : cluster->members[from].api.peers;
    peer_request_init(&call->request);
    call->request.data = call;
    call->request.member_id = id;
    call->request.method = method;
    call->request.target = target;
    call->request.headers = call->headers;
    call->request.body = body;
    call->request.body_size = body == NULL ? 0 : strlen(body);
    call->request.deadline_us = clock_monotonic_us() + 2 * TIMEOUT_MS * UINT64_C(1000);
    call->request.done = on_done;
}

void client_call_init(struct client_call *call, struct api_cluster *cluster, uint64_t id,
                      const char *method, const char *target, const char *body)
{
    member_call_init(call, cluster, 0, id, method, target, body);
    /* As clients do: a write whose answer doesn't come isn't sent again. */
    call->request.send_once = strcmp(method, "GET") != 0;
}

void client_call_header(struct client_call *call, const char *name, const char *value)
{
    assert_in_range(call->request.n_headers, 0, REQUEST_HEADERS_MAX - 1);
    call->headers[call->request.n_headers++] = (struct peer_header){name, value};
}

void client_call_submit(struct client_call *call)
{
    peers_submit(call->peers, &call->request);
}

void client_call_await(struct client_call *call)
{
    await_flag(call->cluster, &call->done);
}

void client_call_close(struct client_call *call)
{
    assert_true(call->done);
    arena_close(&call->request.arena);
}

void client_call_perform(struct client_call *call, unsigned status)
{
    client_call_submit(call);
    client_call_await(call);
    if (call->request.error.code != ERROR_NONE) {
        fail_msg("%s", call->request.error.message);
    }
    if (call->request.status != status) {
        fail_msg("%s %s: %u: %s", call->request.method, call->request.target, call->request.status,
                 call->request.response_body);
    }
}

const char *client_call_answer_header(const struct client_call *call, const char *name)
{
    const char *value = peer_header_get(&call->request, name);

    return value == NULL ? "" : value;
}

void client_call_assert_contains(const struct client_call *call, const char *piece)
{
    if (strstr(call->request.response_body, piece) == NULL) {
        fail_msg("%s isn't in %s", piece, call->request.response_body);
    }
}

void api_cluster_await_writes(struct api_cluster *cluster, uint64_t id, uint64_t n)
{
    while (member_waiting_writes(&cluster->members[id]) != n) {
        uv_run(&cluster->loop, UV_RUN_NOWAIT);
    }
}

void api_cluster_copy_database(struct api_cluster *cluster, uint64_t id)
{
    struct db_image *image = db_replica_take(node_replica(cluster->node));
    size_t page_size = db_image_page_size(image);
    size_t size = db_image_size(image);
    char *data = calloc(1, size);

    assert_non_null(data);
    for (size_t i = 0; i < size / page_size; i++) {
        const void *page = db_image_page(image, i + 1);

        if (page != NULL) {
            memcpy(data + i * page_size, page, page_size);
        }
    }
    db_replica_load(cluster->members[id].no_replica, data, size);
    db_image_unref(image);
    free(data);
}

static struct db_conn *connect_to_engine(struct api_cluster *cluster)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    const struct db_conn_options options = {.address = node_address(cluster->node)};
    struct error error = ERROR_INIT;
    struct db_conn *conn;

    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    return conn;
}

int64_t api_cluster_integer(struct api_cluster *cluster, const char *sql)
{
    struct db_conn *conn = connect_to_engine(cluster);
    int64_t result = engine_integer(conn, sql);

    db_conn_close(conn);
    return result;
}

void api_cluster_execute(struct api_cluster *cluster, const char *sql)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct db_conn *conn = connect_to_engine(cluster);
    struct error error = ERROR_INIT;
    enum db_outcome outcome;
    struct db_tx tx;
    int rv;

    /* All members use one engine, and the executor of any may be in a transaction. Without a
     * transaction here, one of theirs could begin between two statements of SQL. */
    while ((rv = db_tx_begin(&tx, conn, DB_WRITE, &context, &error)) == ERROR_BUSY) {
        error_clear(&error);
        uv_sleep(1);
    }
    if (rv == ERROR_NONE) {
        rv = db_conn_exec_sql(conn, &context, sql, NULL, &error);
    }
    if (rv == ERROR_NONE) {
        rv = db_tx_commit(&tx, &outcome, &error);
    }
    db_conn_close(conn);
    if (rv != ERROR_NONE) {
        fail_msg("%s: %s", error.message, sql);
    }
}

void api_cluster_call(struct api_cluster *cluster, uint64_t id, const char *method,
                      const char *target, const char *body, unsigned status)
{
    struct client_call call;

    client_call_init(&call, cluster, id, method, target, body);
    client_call_perform(&call, status);
    client_call_close(&call);
}
