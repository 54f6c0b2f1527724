/* Sends the leader's heartbeat to each member, once a second, and answers it on the other side. */
#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "cluster/latency.h"
#include "config.h"
#include "store/schema.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>

#define TARGET "/internal/cluster/heartbeat"

/* An answer takes a fraction of a millisecond, unless the member is suspended. */
#define HEARTBEAT_TIMEOUT_US (2 * UINT64_C(1000000))

/* The end of the year 9999. */
#define TIME_MS_MAX INT64_C(253402300799999)

static uint64_t wall_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* -- The leader's side ------------------------------------------------------ */

static void copy_text(char *out, size_t size, const char *text)
{
    snprintf(out, size, "%.*s", (int)size - 1, text);
}

/* Stores the state of the member's disk, and logs changes. */
static void set_disk_full(struct member_state *member, bool full)
{
    if (full && !member->disk_full) {
        log_event(LOG_LEVEL_WARNING, "cluster", "The disk of a member is full",
                  LOG_INTEGER("id", member->id));
    } else if (!full && member->disk_full) {
        log_event(LOG_LEVEL_INFO, "cluster", "The disk of a member has space again",
                  LOG_INTEGER("id", member->id));
    }
    member->disk_full = full;
}

/* Stores what the member says about its copy, and logs new trouble. */
static void set_copy_trouble(struct member_state *member, enum copy_trouble trouble)
{
    if (trouble != member->copy_trouble && trouble != COPY_TROUBLE_NONE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "A member can't vouch for its copy of the database",
                  LOG_INTEGER("id", member->id),
                  LOG_TEXT("reason", copy_trouble_describe(trouble)));
    }
    member->copy_trouble = trouble;
}

static int decode_answer(struct member_state *member, const char *body, size_t size,
                         struct error *error)
{
    json_error_t reason;
    json_t *root = json_read(body, size, 0, &reason);
    json_int_t time_ms;
    json_int_t directory;
    json_int_t schema;
    int engine_runs;
    /* The defaults are for older versions, which don't send these two. */
    int disk_full = 0;
    int latency_ms = LATENCY_UNSENT_MS;
    const char *version;
    const char *engine;
    const char *architecture;
    int rv = ERROR_NONE;

    if (root == NULL ||
        json_unpack_ex(root, &reason, 0, "{s:I, s:I, s:I, s:b, s:s, s:s, s:s, s?b, s?i}", "time_ms",
                       &time_ms, "directory_revision", &directory, "schema", &schema, "engine_runs",
                       &engine_runs, "version", &version, "engine", &engine, "architecture",
                       &architecture, "disk_full", &disk_full, "latency_ms", &latency_ms) != 0) {
        rv = error_set(error, ERROR_PROTOCOL, "its answer doesn't decode: %s", reason.text);
    } else if (time_ms < 0 || time_ms > TIME_MS_MAX) {
        rv = error_set(error, ERROR_PROTOCOL, "its answer has an invalid time");
    } else if (latency_ms < NODE_LATENCY_MS_MIN || latency_ms > NODE_LATENCY_MS_MAX) {
        rv = error_set(error, ERROR_PROTOCOL, "its answer has an impossible latency");
    } else {
        uint64_t now_us = clock_monotonic_us();
        int64_t half_way_ms = (int64_t)(now_us - member->heartbeat.sent_us) / 2000;

        if (member->heard_us == 0 && json_is_true(json_object_get(root, "stalled"))) {
            member->replication.is_stalled = true; /* The previous leader has found that. */
        }
        member->heard_us = now_us;
        member->clock_skew_ms = (int64_t)time_ms - (int64_t)member->heartbeat.wall_ms - half_way_ms;
        member->directory_revision = directory;
        member->schema_version = schema;
        member->engine_runs = engine_runs != 0;
        member->latency_ms = (unsigned)latency_ms;
        set_disk_full(member, disk_full != 0);
        member_faults_read(root, &member->faults);
        set_copy_trouble(member,
                         copy_trouble_parse(json_string_value(json_object_get(root, "copy"))));
        copy_text(member->version, sizeof member->version, version);
        copy_text(member->engine, sizeof member->engine, engine);
        copy_text(member->architecture, sizeof member->architecture, architecture);
    }
    json_decref(root);
    return rv;
}

static void record_failure(struct member_state *member, const struct error *error)
{
    if (member->failure[0] == '\0') {
        log_event(LOG_LEVEL_WARNING, "cluster", "A member doesn't answer",
                  LOG_INTEGER("id", member->id), LOG_TEXT("reason", error->message));
    }
    copy_text(member->failure, sizeof member->failure, error->message);
    member->unreachable = error->code == ERROR_IO;
}

static void record_success(struct member_state *member)
{
    if (member->failure[0] != '\0') {
        member->returned_us = clock_monotonic_us();
        log_event(LOG_LEVEL_INFO, "cluster", "A member answers again",
                  LOG_INTEGER("id", member->id));
    }
    member->failure[0] = '\0';
    member->unreachable = false;
}

static void on_answer(struct peer_request *request)
{
    struct member_state *member = request->data;
    struct cluster *c = member->cluster;
    struct error error = ERROR_INIT;

    member->heartbeat.pending = false;
    if (request->error.code != ERROR_NONE) {
        error = request->error;
    } else if (request->status != 200) {
        error_set(&error, ERROR_PROTOCOL, "it answered with status %u", request->status);
    } else {
        decode_answer(member, request->response_body, request->response_size, &error);
    }
    arena_close(&request->arena);
    buffer_close(&member->heartbeat.body);
    if (member->gone) {
        queue_remove(&member->queue);
        free(member);
        return;
    }
    if (c->closing || error.code == ERROR_CANCELED) {
        return;
    }
    if (error.code == ERROR_NONE) {
        record_success(member);
    } else {
        record_failure(member, &error);
    }
    if (cluster_leads(c)) {
        reconcile(c);
        tasks_advance(c);
    }
}

static int encode(const struct cluster *c, struct member_state *member,
                  const struct directory *directory)
{
    const struct raft_server *server = cluster_find_server(c, member->id);
    const char *verdict = replication_verdict(member);
    struct json_writer w;

    buffer_close(&member->heartbeat.body);
    json_writer_init(&w, &member->heartbeat.body, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "leader", (int64_t)c->options.own_id);
    json_write_integer_member(&w, "time_ms", (int64_t)member->heartbeat.wall_ms);
    json_write_bool_member(&w, "votes", server != NULL && server->role == RAFT_VOTER);
    if (verdict != NULL) {
        json_write_member(&w, "stall", verdict);
    }
    if (member->heard_us == 0 || member->directory_revision < directory->revision) {
        json_write_key(&w, "directory");
        directory_encode(directory, &member->heartbeat.body);
        w.need_comma = true;
    }
    json_write_object_end(&w);
    return buffer_string(&member->heartbeat.body) == NULL ? ERROR_NO_MEMORY : ERROR_NONE;
}

static void send_one(struct cluster *c, struct member_state *member,
                     const struct directory *directory)
{
    if (member->heartbeat.pending || member->gone || member->id == c->options.own_id) {
        return;
    }
    member->heartbeat.wall_ms = wall_ms();
    member->heartbeat.sent_us = clock_monotonic_us();
    if (encode(c, member, directory) != ERROR_NONE) {
        return; /* Out of memory. The next heartbeat tries again. */
    }
    peer_request_init(&member->heartbeat.request);
    member->heartbeat.request.data = member;
    member->heartbeat.request.member_id = member->id;
    member->heartbeat.request.method = "POST";
    member->heartbeat.request.target = TARGET;
    member->heartbeat.request.body = member->heartbeat.body.data;
    member->heartbeat.request.body_size = member->heartbeat.body.size;
    member->heartbeat.request.deadline_us = member->heartbeat.sent_us + HEARTBEAT_TIMEOUT_US;
    member->heartbeat.request.done = on_answer;
    member->heartbeat.pending = true;
    peers_submit(c->peers, &member->heartbeat.request);
}

void heartbeat_send_all(struct cluster *c)
{
    const struct directory *directory;

    if (!cluster_leads(c) || c->closing) {
        return;
    }
    directory = directory_get(c->options.directory);
    for (struct queue *link = c->members.next; link != &c->members; link = link->next) {
        send_one(c, queue_object(link, struct member_state, queue), directory);
    }
    directory_free((struct directory *)directory);
}

/* -- A member's side -------------------------------------------------------- */

/* The directory is written in the background, and the leader sends it until a response confirms it.
 * So the error of one write is returned for the next heartbeat. */
static int store_directory(struct cluster *c, const json_t *json, struct error *error)
{
    struct directory *directory;
    char *text = json_dumps(json, JSON_COMPACT);
    int rv;

    if (text == NULL) {
        return error_no_memory(error);
    }
    rv = directory_decode(text, strlen(text), &directory, error);
    free(text);
    if (rv == ERROR_NONE) {
        directory_writer_set(c, directory);
    }
    if (rv == ERROR_NONE && directory_writer_pending(c) != 0) {
        *error = c->directory_writer.error;
        rv = (int)error->code;
    }
    return rv;
}

static void encode_answer(struct cluster *c, bool disk_full, struct buffer *out)
{
    const struct directory *directory = directory_get(c->options.directory);
    const enum copy_trouble trouble = cluster_copy_trouble(c);
    struct member_faults faults;
    struct utsname system = {0};
    struct json_writer w;

    uname(&system);
    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "time_ms", (int64_t)wall_ms());
    json_write_integer_member(&w, "directory_revision", directory->revision);
    json_write_integer_member(&w, "schema", schema_of_program.version);
    json_write_bool_member(&w, "engine_runs", true);
    json_write_member(&w, "version", PACKAGE_VERSION);
    json_write_member(&w, "engine", node_engine_version());
    json_write_member(&w, "architecture", system.machine);
    json_write_bool_member(&w, "disk_full", disk_full);
    json_write_bool_member(&w, "stalled", replication_own_verdict(c)[0] != '\0');
    if (trouble != COPY_TROUBLE_NONE) {
        json_write_member(&w, "copy", copy_trouble_name(trouble));
    }
    json_write_integer_member(&w, "latency_ms", c->options.latency_ms);
    cluster_get_own_faults(c, &faults);
    member_faults_write(&faults, &w);
    json_write_object_end(&w);
    directory_free((struct directory *)directory);
}

int cluster_receive_heartbeat(struct cluster *c, uint64_t sender_id, const char *body, size_t size,
                              struct buffer *ret_answer, struct error *error)
{
    json_error_t reason;
    json_t *root = json_read(body, size, 0, &reason);
    const char *verdict = json_string_value(json_object_get(root, "stall"));
    json_t *directory = NULL;
    json_int_t leader;
    bool disk_full = c->disk_full;
    int votes;
    int rv = ERROR_NONE;

    if (root == NULL || json_unpack_ex(root, &reason, 0, "{s:I, s:b, s?o}", "leader", &leader,
                                       "votes", &votes, "directory", &directory) != 0) {
        rv = error_set(error, ERROR_INVALID, "The heartbeat doesn't decode: %s", reason.text);
    } else if ((uint64_t)leader != sender_id) {
        rv = error_set(error, ERROR_FORBIDDEN,
                       "A heartbeat of member %lld was sent with the key of member %llu",
                       (long long)leader, (unsigned long long)sender_id);
    } else if (directory != NULL) {
        rv = store_directory(c, directory, error);
        if (rv == ERROR_NO_SPACE || (rv == ERROR_IO && disk_full)) {
            /* The answer tells the leader why the directory wasn't stored. The leader sends it
             * again. */
            disk_full = true;
            error_clear(error);
            rv = ERROR_NONE;
        }
    }
    if (rv == ERROR_NONE && verdict != NULL) {
        replication_receive_verdict(c, verdict);
    }
    json_decref(root);
    if (rv == ERROR_NONE) {
        c->leader.heartbeat_leader = sender_id;
        c->leader.heartbeat_us = clock_monotonic_us();
        c->leader.votes = votes != 0;
        c->callbacks->update_leader(c);
        encode_answer(c, disk_full, ret_answer);
    }
    return rv;
}
