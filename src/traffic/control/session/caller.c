#include "traffic/control/session/caller.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Failures are logged only after this time, because elections and restarts cause shorter ones. */
#define QUIET_US (2 * 1000 * 1000)

/* After QUIET_US of failures, requests get at least this time limit, until a response is fast
 * again. The reason: each timeout closes lbstated's connection to the leader. With a short limit, a
 * slow leader would spend its time on TLS handshakes that time out, too. */
#define SLOW_TIMEOUT_MS 1000

static int connect_socket(void *data, uint64_t member_id, int *ret_fd, struct error *error)
{
    const struct caller *caller = data;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    (void)member_id;
    snprintf(address.sun_path, sizeof address.sun_path, "%s", caller->options.socket);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        int rv = error_errno(error, ERROR_UNAVAILABLE, errno, "Failed connecting to %s",
                             address.sun_path);

        if (fd >= 0) {
            close(fd);
        }
        return rv;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

int caller_open(struct caller *caller, const struct caller_options *options, struct error *error)
{
    const struct peers_options peers = {
        .loop = options->loop, .connect = connect_socket, .data = caller};

    *caller = (struct caller){
        .options = *options,
        .headers = {{"Content-Type", "application/json"}, {"Lbstate-Timeout-Ms", caller->timeout}},
    };
    return peers_open(&peers, &caller->peers, error);
}

static void on_closed(void *data)
{
    struct caller *caller = data;

    buffer_close(&caller->body);
}

void caller_close(struct caller *caller)
{
    struct peers *peers = caller->peers;

    caller->peers = NULL;
    if (peers != NULL) {
        peers_close(peers, on_closed, caller);
    }
}

static void note_failure(struct caller *caller, const char *reason)
{
    uint64_t now_us = clock_monotonic_us();

    if (caller->failing_since_us == 0) {
        caller->failing_since_us = caller->sent_us;
    }
    if (now_us - caller->failing_since_us < QUIET_US) {
        return;
    }
    caller->is_slow = true;
    if (!caller->has_logged && now_us >= caller->options.quiet_until_us) {
        caller->has_logged = true;
        log_event(LOG_LEVEL_WARNING, "store", "Requests fail",
                  LOG_TEXT("path", caller->options.path), LOG_TEXT("reason", reason));
    }
}

static void note_success(struct caller *caller)
{
    if (caller->has_logged) {
        log_event(LOG_LEVEL_INFO, "store", "Requests succeed again",
                  LOG_TEXT("path", caller->options.path));
    }
    if (clock_monotonic_us() - caller->sent_us < 500 * (uint64_t)caller->options.timeout_ms) {
        caller->is_slow = false;
    }
    caller->failing_since_us = 0;
    caller->has_logged = false;
}

static void on_done(struct peer_request *request)
{
    struct caller *caller = request->data;
    const json_t *metadata = NULL;
    json_t *response = NULL;

    if (request->error.code == ERROR_NONE) {
        response = json_read(request->response_body, request->response_size, 0, NULL);
        metadata = request->status == 200 ? json_object_get(response, "metadata") : NULL;
    }
    caller->status = request->error.code == ERROR_NONE ? request->status : 0;
    arena_close(&request->arena);
    buffer_reset(&caller->body);
    caller->is_busy = false;
    if (caller->peers != NULL) {
        const char *reason = json_string_value(json_object_get(response, "error"));

        if (metadata != NULL) {
            note_success(caller);
        } else if (request->error.code != ERROR_NONE) {
            note_failure(caller, request->error.message);
        } else {
            note_failure(caller, reason != NULL ? reason : "The response isn't lbstated's");
        }
        caller->options.done(caller->options.data, metadata);
    }
    json_decref(response);
}

void caller_send(struct caller *caller)
{
    struct peer_request *request = &caller->request;
    unsigned timeout_ms = MAX(caller->options.timeout_ms, caller->is_slow ? SLOW_TIMEOUT_MS : 0);

    assert(!caller->is_busy);
    xalloc_check_buffer(&caller->body);
    snprintf(caller->timeout, sizeof caller->timeout, "%u", timeout_ms);
    caller->is_busy = true;
    caller->sent_us = clock_monotonic_us();
    peer_request_init(request);
    request->data = caller;
    request->method = caller->options.method;
    request->target = caller->options.path;
    request->headers = caller->headers;
    request->n_headers = sizeof caller->headers / sizeof caller->headers[0];
    request->body = caller->body.data;
    request->body_size = caller->body.size;
    request->deadline_us = caller->sent_us + 2000 * (uint64_t)timeout_ms;
    request->done = on_done;
    peers_submit(caller->peers, request);
}
