#include "daemon/resume.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "cluster/member_directory.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define READ_TIMEOUT_US    (60 * UINT64_C(1000000))
#define REQUEST_TIMEOUT_US (2 * UINT64_C(1000000))

/* A leader that has the right address reaches a member sooner. */
#define LEADER_WAIT_TICKS 3

/* -- enable ---------------------------------------------------------------------- */

/* The records may also be those of another cluster, restored with SQL. */
static bool has_only_this_node(const struct resume *resume, const struct directory *directory)
{
    return directory->n_members == 1 && directory->members[0].id == resume->own_id &&
           strcmp(directory->members[0].raft_address, resume->raft_address) == 0;
}

static void on_records(struct store_request *done)
{
    struct resume *resume = done->data;
    struct directory *directory = NULL;
    struct error error = done->error;

    if (error.code == ERROR_NONE && resume->records.n_members > 0 &&
        member_directory_new(&resume->records, &directory, &error) == ERROR_NONE &&
        !has_only_this_node(resume, directory)) {
        directory_free(directory);
        directory = NULL;
    }
    if (directory != NULL && memcmp(directory->members[0].pin, resume->own_pin, PIN_SIZE) != 0) {
        log_event(
            LOG_LEVEL_WARNING, "daemon",
            "This member has a new key. Run lbctl cluster rotate-key before you add a member");
    }
    if (error.code != ERROR_NONE && error.code != ERROR_CANCELED) {
        /* The node serves nevertheless, so that the records can be repaired. */
        log_event(LOG_LEVEL_WARNING, "daemon", "Failed reading the records of the members",
                  LOG_TEXT("reason", error.message));
    }
    arena_close(&done->arena);
    resume->enable_checked(resume->data, directory);
}

void resume_check_enable(struct resume *resume)
{
    struct store_request *request = &resume->records.base;

    /* The cluster may have closed when the read ends. */
    resume->own_id = cluster_own_id(resume->cluster);
    cluster_own_pin(resume->cluster, resume->own_pin);
    store_request_init(request);
    request->data = resume;
    request->kind = STORE_READ;
    request->name = "cluster_refresh";
    request->run = store_member_get_all;
    request->done = on_records;
    request->deadline_us = clock_monotonic_us() + READ_TIMEOUT_US;
    store_submit(resume->store, request);
}

/* -- move ------------------------------------------------------------------------ */

/* The result doesn't matter: announcements go on until a heartbeat arrives. */
static void on_announced(struct peer_request *request)
{
    struct resume *resume = request->data;

    arena_close(&request->arena);
    buffer_close(&resume->body);
    resume->announcing = false;
}

static void announce(struct resume *resume, uint64_t member_id)
{
    static const struct peer_header headers[] = {{"Content-Type", "application/json"}};
    struct peer_request *request = &resume->announcement;
    struct json_writer w;

    json_writer_init(&w, &resume->body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "address", resume->address);
    json_write_object_end(&w);
    if (buffer_failed(&resume->body)) {
        buffer_close(&resume->body); /* A later tick tries again. */
        return;
    }
    peer_request_init(request);
    request->data = resume;
    request->member_id = member_id;
    request->method = "PATCH";
    request->target = "/internal/cluster/member";
    request->headers = headers;
    request->n_headers = 1;
    request->body = resume->body.data;
    request->body_size = resume->body.size;
    request->deadline_us = clock_monotonic_us() + REQUEST_TIMEOUT_US;
    request->done = on_announced;
    resume->announcing = true;
    peers_submit(cluster_peers(resume->cluster), request);
}

static bool says_online(const struct peer_request *request)
{
    const char *status = "";
    json_t *root;
    bool online;

    if (request->error.code != ERROR_NONE) {
        return false;
    }
    root = json_read(request->response_body, request->response_size, 0, NULL);
    online = json_unpack(root, "{s:{s:s}}", "metadata", "status", &status) == 0 &&
             strcmp(status, "Online") == 0;
    json_decref(root);
    return online;
}

/* If a leader reaches the member elsewhere, this node is an old copy and must not replace it. */
static void on_status(struct peer_request *request)
{
    struct resume *resume = request->data;

    resume->announcing = false;
    if (request->error.code != ERROR_CANCELED && resume->n_ticks > 0 && !says_online(request)) {
        announce(resume, request->member_id);
    }
    arena_close(&request->arena);
}

static void ask_status(struct resume *resume, uint64_t member_id,
                       const struct directory_member *own)
{
    struct peer_request *request = &resume->question;

    memcpy(resume->address, own->address, sizeof resume->address);
    snprintf(resume->target, sizeof resume->target, "/1.0/cluster/members/%s", own->name);
    peer_request_init(request);
    request->data = resume;
    request->member_id = member_id;
    request->method = "GET";
    request->target = resume->target;
    request->deadline_us = clock_monotonic_us() + REQUEST_TIMEOUT_US;
    request->done = on_status;
    resume->announcing = true;
    peers_submit(cluster_peers(resume->cluster), request);
}

/* Tells one member at each tick. An address that this member knows to differ from its record is
 * announced by cluster/moves.h. */
static void resume_move(struct resume *resume, const struct directory *directory,
                        const struct directory_member *own)
{
    const struct directory_member *next;

    if (resume->announcing || own->record_address[0] != '\0') {
        return;
    }
    resume->n_ticks++;
    next = &directory->members[resume->n_ticks % directory->n_members];
    if (resume->n_ticks > LEADER_WAIT_TICKS && next != own) {
        ask_status(resume, next->id, own);
    }
}

/* -- rotate-key ------------------------------------------------------------------ */

static void on_settled(struct cluster_task *task)
{
    struct resume *resume = task->data;

    resume->settling = false;
    if (task->error.code != ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "daemon", "The record of this member still has two keys",
                  LOG_TEXT("reason", task->error.message));
    }
}

static void resume_rotation(struct resume *resume, const struct directory_member *own)
{
    if (!own->has_next_pin || resume->settling) {
        return;
    }
    resume->settling = true;
    resume->settlement = (struct cluster_task){
        .data = resume,
        .deadline_us = clock_monotonic_us() + REQUEST_TIMEOUT_US,
        .done = on_settled,
        .name = "",
    };
    cluster_settle_key(resume->cluster, &resume->settlement);
}

void resume_tick(struct resume *resume)
{
    const struct directory *directory = cluster_directory(resume->cluster);
    const struct directory_member *own =
        directory_by_id(directory, cluster_own_id(resume->cluster));
    uint64_t heartbeat_us = cluster_heartbeat_us(resume->cluster);
    struct leadership_view view;

    leadership_get(cluster_leadership(resume->cluster), &view);
    if (view.place == LEADERSHIP_HERE || heartbeat_us != resume->heartbeat_us) {
        resume->heartbeat_us = heartbeat_us;
        resume->n_ticks = 0;
    } else if (own != NULL) {
        resume_move(resume, directory, own);
    }
    if (own != NULL && view.place != LEADERSHIP_NOWHERE) {
        resume_rotation(resume, own);
    }
    directory_free(directory);
}
