/* cluster_log.c - GET /internal/cluster/log: the end of this member's log, and the voters that it
 * knows.
 *
 * lbstated --recover sends this request to the other members before it makes its member the whole
 * cluster. It must stop if another member's log is longer. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"
#include "cluster/leadership.h"
#include "node/engine_log.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define ENGINE_FOLDER "engine"

/* Number of attempts to read the log. The running engine may rename or remove a file during an
 * attempt. */
#define N_ATTEMPTS 5

struct log_call {
    struct api_call *call;
    uv_work_t work;
    struct engine_log log;
    struct raft_request servers; /* The voters in this member's log. */
    struct error error;
};

static void respond(struct log_call *l)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    struct leadership_view view;
    struct buffer body = {0};
    struct json_writer w;

    leadership_get(l->call->api->leadership, &view);
    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "leader", (int64_t)view.member_id);
    /* A member that waits for a new copy still has its former log, in a folder of its own. */
    json_write_integer_member(
        &w, "last_index",
        (int64_t)(l->log.floor.term != 0 ? l->log.floor.index : l->log.last_index));
    json_write_integer_member(
        &w, "last_term", (int64_t)(l->log.floor.term != 0 ? l->log.floor.term : l->log.last_term));
    json_write_integer_member(&w, "term", (int64_t)l->log.term);
    json_write_bool_member(&w, "awaits_copy", l->log.floor.term != 0);
    json_write_key(&w, "voters");
    json_write_array_begin(&w);
    for (size_t i = 0; i < l->servers.n_servers; i++) {
        if (l->servers.servers[i].role == RAFT_VOTER) {
            json_write_integer(&w, (int64_t)l->servers.servers[i].id);
        }
    }
    json_write_array_end(&w);
    json_write_object_end(&w);
    free(l->servers.servers);
    if (buffer_failed(&body)) {
        buffer_close(&body);
        error_no_memory(&l->error);
        response_error(l->call, &l->error);
        return;
    }
    http_respond_take(l->call->http, 200, headers, 1, &body);
}

static void on_servers(struct raft_request *request)
{
    struct log_call *l = request->data;

    if (request->error.code != ERROR_NONE) {
        response_error(l->call, &request->error);
        return;
    }
    respond(l);
}

static void on_read(uv_work_t *work, int status)
{
    struct log_call *l = work->data;

    if (status != 0) {
        error_set(&l->error, ERROR_CANCELED, "The log hasn't been read");
    }
    if (l->error.code != ERROR_NONE) {
        response_error(l->call, &l->error);
        return;
    }
    raft_request_init(&l->servers);
    l->servers.data = l;
    l->servers.kind = RAFT_KNOWN_SERVERS;
    l->servers.deadline_us = cluster_call_deadline_us(l->call);
    l->servers.done = on_servers;
    raft_submit(cluster_raft(l->call->api->cluster), &l->servers);
}

static void read_log(uv_work_t *work)
{
    struct log_call *l = work->data;
    const char *path = l->call->api->state_dir;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = ERROR_NOT_FOUND;

    if (fd < 0) {
        error_set(&l->error, ERROR_IO, "Failed opening the state directory");
        return;
    }
    for (int i = 0; i < N_ATTEMPTS && (rv == ERROR_IO || rv == ERROR_NOT_FOUND); i++) {
        error_clear(&l->error);
        rv = engine_log_read(fd, ENGINE_FOLDER, ENGINE_LOG_POSITION, &l->log, &l->error);
    }
    if (rv == ERROR_NONE) {
        engine_log_close(&l->log);
    } else if (rv == ERROR_NOT_FOUND) {
        l->error.code = ERROR_IO; /* Status 404 would mean that this member lacks the route. */
    }
    close(fd);
}

void handle_internal_cluster_log_get(struct api_call *call)
{
    struct log_call *l;

    if (!cluster_call_check_clustered(call) || (l = api_alloc(call, sizeof *l)) == NULL) {
        return;
    }
    l->call = call;
    l->work.data = l;
    if (uv_queue_work(call->api->loop, &l->work, read_log, on_read) != 0) {
        error_set(&l->error, ERROR_INTERNAL, "Failed reading the log");
        response_error(call, &l->error);
    }
}
