#include "tunnel/internal.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "base/thread.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* --- The tunnel's thread --- */

static void check_each(struct link *link, const void *directory)
{
    link_check(link, directory);
}

static void apply_directory(struct tunnel *tunnel)
{
    const struct directory *directory = directory_get(tunnel->directory);

    link_for_each(tunnel, check_each, directory);
    resolver_follow(tunnel->resolver, directory);
    remote_sync(tunnel, directory);
    directory_free(directory);
}

static void begin(struct link *link)
{
    struct remote *remote;

    link_start(link);
    if (link->member_id == 0) {
        connect_begin(link);
        return;
    }
    remote = remote_find(link->tunnel, link->member_id);
    if (remote == NULL) {
        link_fail(link, ERROR_NOT_FOUND, "The member was removed");
        return;
    }
    remote_admit(remote, link);
}

static void close_each(struct link *link, const void *arg)
{
    (void)arg;
    link_close(link);
}

/* The loop ends when libuv has closed all handles. */
static void stop(struct tunnel *tunnel)
{
    /* This comes first, because it accepts the connections that the kernel has queued. Their links
     * are closed next. */
    (void)listener_set(tunnel, -1);
    if (tunnel_is_for_clients(tunnel)) {
        clients_close_all(tunnel);
    } else {
        link_for_each(tunnel, close_each, NULL);
    }
    resolver_close(tunnel->resolver);
    tunnel->resolver = NULL;
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        remote_close(&tunnel->remotes[i]);
    }
    uv_close((uv_handle_t *)&tunnel->turn, NULL);
    uv_close((uv_handle_t *)&tunnel->tick, NULL);
    uv_close((uv_handle_t *)&tunnel->wake, NULL);
}

/* Tries again with the listening socket FD at the next tick, unless a newer one was set
 * meanwhile. */
static void put_back_listener(struct tunnel *tunnel, int fd)
{
    bool outdated;

    log_event(LOG_LEVEL_ERROR, "tunnel", "Out of memory for a listener");
    pthread_mutex_lock(&tunnel->lock);
    outdated = tunnel->has_new_listener;
    if (!outdated) {
        tunnel->has_new_listener = true;
        tunnel->new_listener = fd;
    }
    pthread_mutex_unlock(&tunnel->lock);
    if (outdated) {
        close(fd);
    }
}

static void continue_each(struct link *link, const void *arg)
{
    (void)arg;
    if (link->state == LINK_RESOLVING) {
        connect_continue(link);
    }
}

static void on_wake(uv_async_t *wake)
{
    struct tunnel *tunnel = wake->data;
    struct queue new_links;
    struct queue *entry;
    bool directory_changed;
    bool has_new_listener;
    bool stopping;
    int new_listener;

    queue_init(&new_links);
    pthread_mutex_lock(&tunnel->lock);
    queue_move(&new_links, &tunnel->new_links);
    directory_changed = tunnel->directory_changed;
    has_new_listener = tunnel->has_new_listener;
    new_listener = tunnel->new_listener;
    stopping = tunnel->stopping;
    tunnel->directory_changed = false;
    tunnel->has_new_listener = false;
    pthread_mutex_unlock(&tunnel->lock);

    if (directory_changed) {
        apply_directory(tunnel);
    }
    if (has_new_listener && !listener_set(tunnel, new_listener)) {
        put_back_listener(tunnel, new_listener);
    }
    clients_close_ordered(tunnel);
    if (atomic_exchange(&tunnel->has_answers, false)) {
        link_for_each(tunnel, continue_each, NULL);
    }
    while ((entry = queue_pop(&new_links)) != NULL) {
        begin(queue_object(entry, struct link, queue));
    }
    if (stopping) {
        stop(tunnel);
    } else {
        remote_check_all(tunnel);
    }
}

static void tick_each(struct link *link, const void *arg)
{
    (void)arg;
    connect_tick(link);
    if (link->state != LINK_OPEN) {
        return;
    }
    if (link->remote != NULL) {
        remote_measure(link->remote, link->tcp->fd);
    }
    flow_tick(link);
}

static void tick_members(struct tunnel *tunnel)
{
    const struct directory *directory = directory_get(tunnel->directory);

    resolver_follow(tunnel->resolver, directory);
    directory_free(directory);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        remote_tick(&tunnel->remotes[i]);
        port_check_tick(&tunnel->remotes[i]);
    }
    clones_check(tunnel);
}

static void on_tick(uv_timer_t *tick)
{
    struct tunnel *tunnel = tick->data;

    listener_tick(tunnel);
    link_for_each(tunnel, tick_each, NULL);
    if (!tunnel_is_for_clients(tunnel)) {
        tick_members(tunnel);
    }
    /* Handles a listener that was put back. */
    uv_async_send(&tunnel->wake);
}

static void *run(void *arg)
{
    struct tunnel *tunnel = arg;

    uv_run(&tunnel->loop, UV_RUN_DEFAULT);
    return NULL;
}

/* --- Any thread --- */

static void on_answer(void *data)
{
    struct tunnel *tunnel = data;

    atomic_store(&tunnel->has_answers, true);
    uv_async_send(&tunnel->wake);
}

static void init(struct tunnel *tunnel, const struct tunnel_options *options)
{
    tunnel->directory = options->directory;
    tunnel->certificate = certificate_ref(options->certificate);
    tunnel->on_accept = options->on_accept;
    tunnel->on_revoked = options->on_revoked;
    tunnel->on_gone = options->on_gone;
    tunnel->gone_data = options->gone_data;
    tunnel->revoked_pins = options->revoked_pins;
    tunnel->n_revoked_pins = options->n_revoked_pins;
    tunnel->data = options->data;
    tunnel->handshake_timeout_ms = options->handshake_timeout_ms > 0 ? options->handshake_timeout_ms
                                                                     : TUNNEL_HANDSHAKE_TIMEOUT_MS;
    tunnel->links_max = options->links_max > 0 ? options->links_max : TUNNEL_LINKS_MAX;
    tunnel->listen_fd = -1;
    tunnel->directory_changed = !tunnel_is_for_clients(tunnel);
    queue_init(&tunnel->closings);
    queue_init(&tunnel->links);
    queue_init(&tunnel->handshake_steps);
    queue_init(&tunnel->new_links);
    pthread_mutex_init(&tunnel->listen_lock, NULL);
    pthread_mutex_init(&tunnel->lock, NULL);
}

static void release(struct tunnel *tunnel)
{
    if (tunnel->has_new_listener && tunnel->new_listener >= 0) {
        close(tunnel->new_listener);
    }
    pthread_mutex_destroy(&tunnel->listen_lock);
    pthread_mutex_destroy(&tunnel->lock);
    resolver_close(tunnel->resolver);
    SSL_CTX_free(tunnel->tls);
    certificate_free(tunnel->certificate);
    free(tunnel->engine_address);
    free(tunnel);
}

static int start_loop(struct tunnel *tunnel, struct error *error)
{
    int rv = uv_loop_init(&tunnel->loop);

    if (rv != 0) {
        return error_errno(error, ERROR_IO, -rv, "Failed starting a loop");
    }
    rv = uv_async_init(&tunnel->loop, &tunnel->wake, on_wake);
    if (rv != 0) {
        uv_loop_close(&tunnel->loop);
        return error_errno(error, ERROR_IO, -rv, "Failed starting a loop");
    }
    tunnel->wake.data = tunnel;
    uv_idle_init(&tunnel->loop, &tunnel->turn);
    tunnel->turn.data = tunnel;
    uv_timer_init(&tunnel->loop, &tunnel->tick);
    tunnel->tick.data = tunnel;
    uv_timer_start(&tunnel->tick, on_tick, TUNNEL_TICK_MS, TUNNEL_TICK_MS);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        remote_init(tunnel, &tunnel->remotes[i]);
    }
    /* Applies the member directory. */
    uv_async_send(&tunnel->wake);
    return ERROR_NONE;
}

/* Sets up what a tunnel for clients doesn't need. */
static int prepare_for_members(struct tunnel *tunnel, const struct tunnel_options *options,
                               struct error *error)
{
    unsigned long long instance;
    int rv = random_bytes(&instance, sizeof instance, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    snprintf(tunnel->instance, sizeof tunnel->instance, TUNNEL_INSTANCE_PREFIX "%016llx", instance);
    tunnel->engine_address = strdup(options->engine_address);
    if (tunnel->engine_address == NULL) {
        return error_no_memory(error);
    }
    return resolver_open(options->state_dir, options->kept_name, on_answer, tunnel,
                         &tunnel->resolver, error);
}

int tunnel_start(const struct tunnel_options *options, struct tunnel **ret_tunnel,
                 struct error *error)
{
    struct tunnel *tunnel = calloc(1, sizeof *tunnel);
    int rv;

    if (tunnel == NULL) {
        return error_no_memory(error);
    }
    init(tunnel, options);
    tunnel->tls = tls_context_new(tunnel, error);
    if (tunnel->tls == NULL) {
        rv = ERROR_NO_MEMORY;
        goto err_after_init;
    }
    rv = tunnel_is_for_clients(tunnel) ? ERROR_NONE : prepare_for_members(tunnel, options, error);
    if (rv == ERROR_NONE) {
        rv = start_loop(tunnel, error);
    }
    if (rv != ERROR_NONE) {
        goto err_after_init;
    }
    /* OpenSSL uses write(2), which raises SIGPIPE when the peer has closed the connection.
     * thread_start() blocks the signal. */
    rv = thread_start(&tunnel->thread, tunnel_is_for_clients(tunnel) ? "https" : "tunnel", run,
                      tunnel, error);
    if (rv != ERROR_NONE) {
        goto err_after_loop;
    }
    *ret_tunnel = tunnel;
    return ERROR_NONE;

err_after_loop:
    stop(tunnel);
    uv_run(&tunnel->loop, UV_RUN_DEFAULT);
    uv_loop_close(&tunnel->loop);
err_after_init:
    release(tunnel);
    return rv;
}

void tunnel_stop(struct tunnel *tunnel)
{
    int rv;

    if (tunnel == NULL) {
        return;
    }
    pthread_mutex_lock(&tunnel->lock);
    tunnel->stopping = true;
    pthread_mutex_unlock(&tunnel->lock);
    uv_async_send(&tunnel->wake);
    pthread_join(tunnel->thread, NULL);
    rv = uv_loop_close(&tunnel->loop);
    assert(rv == 0);
    (void)rv;
    release(tunnel);
}

static void warn_of_loopback(const char *address, const char *numeric)
{
    if (address_is_loopback(numeric)) {
        log_event(
            LOG_LEVEL_WARNING, "tunnel",
            "No other machine can reach this member, because it listens on a loopback address",
            LOG_TEXT("address", address), LOG_TEXT("numeric", numeric));
    }
}

int tunnel_listen(struct tunnel *tunnel, const char *address,
                  char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    char numeric[MEMBER_ADDRESS_MAX + 1];
    int fd;
    int rv;

    pthread_mutex_lock(&tunnel->listen_lock);
    rv = listener_open(tunnel, address, LISTENER_OF_MEMBER, &fd, numeric, error);
    if (rv == ERROR_NONE) {
        if (!tunnel_is_for_clients(tunnel)) {
            warn_of_loopback(address, numeric);
        }
        if (ret_address != NULL) {
            memcpy(ret_address, numeric, sizeof numeric);
        }
        pthread_mutex_lock(&tunnel->lock);
        if (tunnel->has_new_listener && tunnel->new_listener >= 0) {
            /* The thread hasn't taken this one yet. */
            close(tunnel->new_listener);
        }
        tunnel->has_new_listener = true;
        tunnel->new_listener = fd;
        pthread_mutex_unlock(&tunnel->lock);
        tunnel->listen_fd = fd;
        snprintf(tunnel->listen_address, sizeof tunnel->listen_address, "%s", address);
        uv_async_send(&tunnel->wake);
    }
    pthread_mutex_unlock(&tunnel->listen_lock);
    return rv;
}

int tunnel_open_listener(struct tunnel *tunnel, const char *address, int *ret_fd,
                         char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    return listener_open(tunnel, address, LISTENER_OF_OTHER, ret_fd, ret_address, error);
}

void tunnel_unlisten(struct tunnel *tunnel)
{
    pthread_mutex_lock(&tunnel->listen_lock);
    if (tunnel_is_for_clients(tunnel) && tunnel->listen_fd >= 0) {
        /* Frees the port now. The tunnel's thread closes the socket later. */
        shutdown(tunnel->listen_fd, SHUT_RDWR);
    }
    pthread_mutex_lock(&tunnel->lock);
    if (tunnel->has_new_listener && tunnel->new_listener >= 0) {
        /* The thread hasn't taken this one yet. */
        close(tunnel->new_listener);
    }
    tunnel->has_new_listener = true;
    tunnel->new_listener = -1;
    pthread_mutex_unlock(&tunnel->lock);
    tunnel->listen_fd = -1;
    tunnel->listen_address[0] = '\0';
    uv_async_send(&tunnel->wake);
    pthread_mutex_unlock(&tunnel->listen_lock);
}

void tunnel_get_address(struct tunnel *tunnel, char ret_address[MEMBER_ADDRESS_MAX + 1])
{
    pthread_mutex_lock(&tunnel->listen_lock);
    memcpy(ret_address, tunnel->listen_address, sizeof tunnel->listen_address);
    pthread_mutex_unlock(&tunnel->listen_lock);
}

struct certificate *tunnel_get_certificate(struct tunnel *tunnel)
{
    struct certificate *certificate;

    pthread_mutex_lock(&tunnel->lock);
    certificate = certificate_ref(tunnel->certificate);
    pthread_mutex_unlock(&tunnel->lock);
    return certificate;
}

void tunnel_set_certificate(struct tunnel *tunnel, struct certificate *certificate)
{
    struct certificate *old;

    pthread_mutex_lock(&tunnel->lock);
    old = tunnel->certificate;
    tunnel->certificate = certificate_ref(certificate);
    pthread_mutex_unlock(&tunnel->lock);
    certificate_free(old);
}

void tunnel_directory_changed(struct tunnel *tunnel)
{
    pthread_mutex_lock(&tunnel->lock);
    tunnel->directory_changed = true;
    pthread_mutex_unlock(&tunnel->lock);
    uv_async_send(&tunnel->wake);
}

/* Creates an outgoing link and a pair of sockets. RET_FD gets the end of tunnel_connect()'s caller.
 * The link is to be started with submit(), or freed with link_discard(). */
static int prepare(struct tunnel *tunnel, struct link **ret_link, int *ret_fd, struct error *error)
{
    struct link *link;
    int fds[2];
    int rv = link_new(tunnel, true, &link, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed making a pair of sockets");
        link_discard(link);
        return rv;
    }
    link->plain_fd = fds[0];
    *ret_link = link;
    *ret_fd = fds[1];
    return ERROR_NONE;
}

/* Hands LINK to the tunnel's thread, which starts it. */
static void submit(struct link *link)
{
    struct tunnel *tunnel = link->tunnel;

    pthread_mutex_lock(&tunnel->lock);
    queue_push(&tunnel->new_links, &link->queue);
    pthread_mutex_unlock(&tunnel->lock);
    uv_async_send(&tunnel->wake);
}

static int connect_member(struct tunnel *tunnel, uint64_t member_id, enum tunnel_protocol protocol,
                          int *ret_fd, struct error *error)
{
    struct link *link;
    int rv = prepare(tunnel, &link, ret_fd, error);

    if (rv == ERROR_NONE) {
        link->protocol = protocol;
        link->member_id = member_id;
        submit(link);
    }
    return rv;
}

int tunnel_connect(struct tunnel *tunnel, uint64_t member_id, int *ret_fd, struct error *error)
{
    const struct directory *directory = directory_get(tunnel->directory);
    bool known = directory_by_id(directory, member_id) != NULL;

    directory_free(directory);
    if (!known) {
        return error_set(error, ERROR_NOT_FOUND, "There is no member with the id %llu",
                         (unsigned long long)member_id);
    }
    return connect_member(tunnel, member_id, TUNNEL_HTTP, ret_fd, error);
}

int tunnel_raft_connect(void *arg, const char *raft_address, int *ret_fd)
{
    struct tunnel *tunnel = arg;
    const struct directory *directory = directory_get(tunnel->directory);
    const struct directory_member *member = directory_by_raft_address(directory, raft_address);
    uint64_t id = member == NULL ? 0 : member->id;
    struct error error;

    directory_free(directory);
    if (id == 0) {
        return EHOSTUNREACH;
    }
    switch (connect_member(tunnel, id, TUNNEL_RAFT, ret_fd, &error)) {
    case ERROR_NONE:
        return 0;
    case ERROR_NO_MEMORY:
        return ENOMEM;
    case ERROR_UNAVAILABLE:
        return ENOBUFS;
    default:
        return EMFILE;
    }
}

static struct link_answer *new_answer(void)
{
    struct link_answer *answer = calloc(1, sizeof *answer);

    if (answer != NULL) {
        pthread_mutex_init(&answer->lock, NULL);
        thread_cond_init(&answer->ready);
        answer->n_owners = 2;
        error_clear(&answer->error);
    }
    return answer;
}

/* Waits for the result, for TIMEOUT_MS at most. False: there is none yet. */
static bool wait_for_answer(struct link_answer *answer, unsigned timeout_ms)
{
    uint64_t end_us = clock_monotonic_us() + timeout_ms * UINT64_C(1000);
    bool in_time = true;
    bool ready;

    pthread_mutex_lock(&answer->lock);
    while (!answer->is_ready && in_time) {
        in_time = thread_wait(&answer->ready, &answer->lock, end_us);
    }
    ready = answer->is_ready;
    pthread_mutex_unlock(&answer->lock);
    return ready;
}

/* Waits for the result, or until the caller cancels. Needs no timeout, because the link fails at
 * its own deadline. */
static int await_answer(struct link_answer *answer, const struct tunnel_patience *patience,
                        struct error *error)
{
    while (!wait_for_answer(answer, TUNNEL_CANCEL_MS)) {
        if (patience->canceled != NULL && patience->canceled(patience->data)) {
            return error_set(error, ERROR_CANCELED, "Canceled");
        }
    }
    if (answer->error.code != ERROR_NONE) {
        *error = answer->error;
    }
    return (int)answer->error.code;
}

int tunnel_connect_unknown(struct tunnel *tunnel, const char *address,
                           struct certificate *certificate, const struct tunnel_patience *patience,
                           uint8_t ret_pin[PIN_SIZE], int *ret_fd, struct error *error)
{
    struct link_answer *answer;
    struct link *link;
    int fd;
    int rv;

    if (strlen(address) > MEMBER_ADDRESS_MAX) {
        return error_set(error, ERROR_INVALID, "An address has at most %d bytes",
                         MEMBER_ADDRESS_MAX);
    }
    rv = prepare(tunnel, &link, &fd, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    answer = new_answer();
    if (answer == NULL) {
        link_discard(link);
        close(fd);
        return error_no_memory(error);
    }
    link->protocol = TUNNEL_HTTP;
    link->certificate = certificate_ref(certificate);
    link->timeout_ms = patience->timeout_ms;
    link->answer = answer;
    snprintf(link->target, sizeof link->target, "%s", address);
    submit(link);
    rv = await_answer(answer, patience, error);
    if (rv == ERROR_NONE) {
        memcpy(ret_pin, answer->pin, PIN_SIZE);
        *ret_fd = fd;
    } else {
        close(fd);
    }
    link_answer_release(answer);
    return rv;
}

int tunnel_resolve(struct tunnel *tunnel, const char *address,
                   const struct tunnel_patience *patience, struct address_list *ret_addresses,
                   struct error *error)
{
    const uint64_t until_us = clock_monotonic_us() + patience->timeout_ms * UINT64_C(1000);
    struct resolution resolution = {0};
    uint64_t look_up;
    int rv;

    if (!address_has_name(address)) {
        ret_addresses->n_items = 0;
        address_list_add(ret_addresses, address);
        return ERROR_NONE;
    }
    rv = resolver_ask(tunnel->resolver, address, &look_up, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    while (!resolution.has_ended && clock_monotonic_us() < until_us) {
        if (patience->canceled != NULL && patience->canceled(patience->data)) {
            return error_set(error, ERROR_CANCELED, "Canceled");
        }
        resolver_get(tunnel->resolver, address, look_up, TUNNEL_CANCEL_MS, &resolution);
    }
    if (resolution.addresses.n_items == 0) {
        return resolution_explain(&resolution, address, ERROR_UNAVAILABLE, error);
    }
    *ret_addresses = resolution.addresses;
    return ERROR_NONE;
}

void tunnel_recall(struct tunnel *tunnel, const char *address, struct address_list *ret_addresses)
{
    struct resolution resolution = {0};

    if (address_has_name(address)) {
        resolver_get(tunnel->resolver, address, 0, 0, &resolution);
    } else {
        address_list_add(&resolution.addresses, address);
    }
    *ret_addresses = resolution.addresses;
}

void tunnel_get_status(struct tunnel *tunnel, uint64_t member_id, struct tunnel_status *ret_status)
{
    *ret_status = (struct tunnel_status){0};
    pthread_mutex_lock(&tunnel->lock);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (member_id != 0 && tunnel->remotes[i].member_id == member_id) {
            *ret_status = tunnel->remotes[i].status;
        }
    }
    pthread_mutex_unlock(&tunnel->lock);
}

void tunnel_get_metrics(struct tunnel *tunnel, struct tunnel_metrics *ret_metrics)
{
    *ret_metrics = (struct tunnel_metrics){
        .links = atomic_load(&tunnel->n_links),
        .accepted = atomic_load(&tunnel->accepted),
        .refused = atomic_load(&tunnel->refused),
        .connects = atomic_load(&tunnel->connects),
        .failures = atomic_load(&tunnel->failures),
        .bytes_in = atomic_load(&tunnel->bytes_in),
        .bytes_out = atomic_load(&tunnel->bytes_out),
    };
}
