#include "cluster/moves.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "cluster/blocking.h"
#include "cluster/names.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TARGET "/internal/cluster/member"

/* Interval of the announcements, and the time that a member has for its answer. */
#define ROUND_US  (1 * UINT64_C(1000000))
#define ANSWER_US (2 * UINT64_C(1000000))

/* A member repeats its claim to an address in each round. */
#define CLAIM_US (2 * (ROUND_US + ANSWER_US))

#define MEET_TIMEOUT_MS 5000

/* -- Stored addresses ----------------------------------------------------------- */

int cluster_receive_address(struct cluster *c, uint64_t id, const char *address,
                            struct error *error)
{
    return directory_writer_move(c, id, address, error);
}

int cluster_claim_address(struct cluster *c, uint64_t id, struct arena *arena,
                          struct store_member_change *change, struct error *error)
{
    struct store_member_claim *claims = arena_calloc(arena, MEMBERS_MAX, sizeof *claims);
    uint64_t now_us = clock_monotonic_us();
    size_t n_claims = 0;

    if (claims == NULL) {
        return error_no_memory(error);
    }
    for (struct queue *link = c->members.next; link != &c->members; link = link->next) {
        struct member_state *member = queue_object(link, struct member_state, queue);

        if (member->id == id) {
            snprintf(member->claimed_address, sizeof member->claimed_address, "%s",
                     change->address);
            member->claim_expires_us = now_us + CLAIM_US;
        } else if (!member->gone && now_us < member->claim_expires_us) {
            const char *address = arena_strdup(arena, member->claimed_address);

            if (address == NULL) {
                return error_no_memory(error);
            }
            claims[n_claims++] = (struct store_member_claim){(int64_t)member->id, address};
        }
    }
    change->claims = claims;
    change->n_claims = n_claims;
    return ERROR_NONE;
}

void cluster_encode_not_leader(struct cluster *c, struct buffer *out)
{
    const struct directory *directory = directory_writer_latest(c);
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    json_write_member(&w, "error", "This member doesn't lead");
    json_write_key(&w, "directory");
    directory_encode(directory, out);
    w.need_comma = true;
    json_write_object_end(&w);
    directory_free(directory);
}

static bool is_connected(struct cluster *c, uint64_t id)
{
    struct tunnel_status status;

    tunnel_get_status(c->options.tunnel, id, &status);
    return status.n_links > 0;
}

/* Stores the address of a member as RECEIVED, which another member has sent, has it. Does nothing
 * if this node is connected to that member, because its own address is then right. */
static void store_move(struct cluster *c, const struct directory *own,
                       const struct directory_member *received)
{
    const struct directory_member *known = directory_by_id(own, received->id);
    struct error error;

    if (received->record_address[0] == '\0' || received->id == c->options.own_id || known == NULL ||
        strcmp(known->address, received->address) == 0 || is_connected(c, received->id)) {
        return;
    }
    if (directory_writer_move(c, received->id, received->address, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed saving the new address of a member",
                  LOG_TEXT("member", received->name), LOG_TEXT("reason", error.message));
    }
}

static int merge_directory(struct cluster *c, const char *text, size_t size, struct error *error)
{
    const struct directory *own;
    struct directory *received;
    int rv = directory_decode(text, size, &received, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    own = directory_writer_latest(c);
    if (received->revision > own->revision) {
        directory_writer_set(c, received);
    } else {
        for (size_t i = 0; i < received->n_members; i++) {
            store_move(c, own, &received->members[i]);
        }
        directory_free(received);
    }
    directory_free(own);
    return rv;
}

/* Uses the member directory in a member's answer. Older versions send none. */
static void merge_answer(struct cluster *c, const struct peer_request *answer)
{
    json_t *root = json_read(answer->response_body, answer->response_size, 0, NULL);
    const json_t *directory = json_object_get(root, "directory");
    char *text = directory == NULL ? NULL : json_dumps(directory, JSON_COMPACT | JSON_ENCODE_ANY);
    struct error error;

    if (text != NULL && merge_directory(c, text, strlen(text), &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Can't use the addresses that a member sent",
                  LOG_INTEGER("id", answer->member_id), LOG_TEXT("reason", error.message));
    }
    free(text);
    json_decref(root);
}

/* -- Announcing this member's address --------------------------------------------- */

/* One request to each member. */
struct round {
    struct announcement *announcement; /* NULL once the task has ended. */
    struct buffer body;
    size_t n_out;
    size_t n_requests;
    struct peer_request requests[];
};

struct announcement {
    struct task_state base;
    struct round *round; /* NULL: no round is under way. */
    uint64_t next_us;
    uint64_t leader_id; /* The leader at the last round; 0: none. */
    uint64_t next_search_us;
    bool logged; /* Logged that this member has moved. */
    char refusal[ERROR_MESSAGE_SIZE];
};

static void free_round(struct round *round)
{
    buffer_close(&round->body);
    free(round);
}

static void note_refusal(struct announcement *a, const struct peer_request *request)
{
    struct error error;

    task_read_answer(request, &error);
    if (strcmp(a->refusal, error.message) != 0) {
        memcpy(a->refusal, error.message, sizeof a->refusal);
        log_event(LOG_LEVEL_WARNING, "cluster",
                  "The leader doesn't accept the new address of this member",
                  LOG_TEXT("reason", error.message));
    }
}

static void on_announced(struct peer_request *request)
{
    struct round *round = request->data;
    struct announcement *a = round->announcement;

    if (a != NULL && request->error.code == ERROR_NONE) {
        if (request->status == 421) {
            merge_answer(a->base.task->cluster, request);
        } else if (request->status != 200) {
            note_refusal(a, request);
        }
    }
    arena_close(&request->arena);
    round->n_out--;
    if (round->n_out == 0) {
        if (a != NULL) {
            a->round = NULL;
        }
        free_round(round);
    }
}

static void write_body(const char *address, struct buffer *out)
{
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    json_write_member(&w, "address", address);
    json_write_object_end(&w);
}

/* Sends the address to all members, including this one, which may lead. */
static void announce(struct announcement *a, const struct directory *directory, const char *address)
{
    static const struct peer_header headers[] = {{"Content-Type", "application/json"}};
    struct cluster *c = a->base.task->cluster;
    struct round *round =
        calloc(1, sizeof *round + directory->n_members * sizeof round->requests[0]);

    if (round == NULL) {
        return; /* Out of memory. The next round tries again. */
    }
    write_body(address, &round->body);
    if (buffer_string(&round->body) == NULL) {
        free_round(round);
        return;
    }
    round->announcement = a;
    round->n_requests = directory->n_members;
    round->n_out = directory->n_members;
    a->round = round;
    for (size_t i = 0; i < directory->n_members; i++) {
        struct peer_request *request = &round->requests[i];

        peer_request_init(request);
        request->data = round;
        request->member_id = directory->members[i].id;
        request->method = "PATCH";
        request->target = TARGET;
        request->headers = headers;
        request->n_headers = 1;
        request->body = round->body.data;
        request->body_size = round->body.size;
        request->deadline_us = clock_monotonic_us() + ANSWER_US;
        request->done = on_announced;
        peers_submit(c->peers, request);
    }
}

static void log_move(struct announcement *a, const struct directory_member *own)
{
    if (!a->logged) {
        a->logged = true;
        log_event(LOG_LEVEL_INFO, "cluster",
                  "The address of this member has changed: telling the other members",
                  LOG_TEXT("address", own->address), LOG_TEXT("before", own->record_address));
    }
}

struct search {
    struct cluster_task task;
    char address[MEMBER_ADDRESS_MAX + 1];
};

static void on_searched(struct cluster_task *task)
{
    if (task->error.code != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "cluster", "Found no member at the previous address of this one",
                  LOG_TEXT("reason", task->error.message));
    }
    free(task->data);
}

static bool has_address_of_other(const struct directory *directory,
                                 const struct directory_member *own)
{
    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id != own->id &&
            strcmp(directory->members[i].address, own->address) == 0) {
            return true;
        }
    }
    return false;
}

/* If members have exchanged their addresses, there may be none left that an announcement reaches.
 * But one of them is then at the previous address of this member. */
static void search_previous_address(struct announcement *a, const struct directory_member *own)
{
    uint64_t now_us = clock_monotonic_us();
    struct search *search;

    if (now_us < a->next_search_us) {
        return;
    }
    search = malloc(sizeof *search);
    if (search == NULL) {
        return; /* The next round tries again. */
    }
    a->next_search_us = now_us + ANSWER_US;
    memcpy(search->address, own->record_address, sizeof search->address);
    search->task = (struct cluster_task){.data = search,
                                         .deadline_us = a->next_search_us,
                                         .done = on_searched,
                                         .address = search->address};
    cluster_meet(a->base.task->cluster, &search->task);
}

static void advance_announcement(struct task_state *state)
{
    struct announcement *a = (struct announcement *)state;
    struct cluster *c = state->task->cluster;
    const struct directory *directory;
    const struct directory_member *own;
    char address[MEMBER_ADDRESS_MAX + 1];
    uint64_t now_us = clock_monotonic_us();
    struct leadership_view view;
    struct error error;

    /* A new leader is told at once, because it lists the members and makes join tokens. */
    leadership_get(c->leadership, &view);
    if (!cluster_enabled(c) || a->round != NULL ||
        (now_us < a->next_us && view.member_id == a->leader_id)) {
        return;
    }
    a->leader_id = view.member_id;
    a->next_us = now_us + ROUND_US;
    /* Stores the address on which this member listens, because the records may come from a backup
     * and hold an old one. */
    tunnel_get_address(c->options.tunnel, address);
    if (address[0] != '\0' &&
        directory_writer_move(c, c->options.own_id, address, &error) != ERROR_NONE &&
        error.code != ERROR_NOT_FOUND) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed saving the address of this member",
                  LOG_TEXT("reason", error.message));
    }
    directory = directory_writer_latest(c);
    own = directory_by_id(directory, c->options.own_id);
    if (own != NULL && own->record_address[0] != '\0') {
        log_move(a, own);
        if (has_address_of_other(directory, own)) {
            search_previous_address(a, own);
        }
        announce(a, directory, own->address);
    } else if (own != NULL && a->logged) {
        /* The record has the right address again. Some members may still have stored another one,
         * so this member sends a last announcement. */
        a->logged = false;
        a->refusal[0] = '\0';
        announce(a, directory, own->address);
    }
    directory_free(directory);
}

static void end_announcement(struct task_state *state)
{
    struct announcement *a = (struct announcement *)state;
    struct round *round = a->round;

    if (round == NULL) {
        return;
    }
    round->announcement = NULL;
    for (size_t i = 0; i < round->n_requests; i++) {
        if (!round->requests[i].ended) {
            peer_cancel(state->task->cluster->peers, &round->requests[i]);
        }
    }
}

void cluster_announce_address(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state =
        task_begin(c, task, sizeof(struct announcement), advance_announcement);

    if (state != NULL) {
        state->clean_up = end_announcement;
    }
}

/* -- Looking for a member at an address -------------------------------------------- */

struct meeting_call {
    struct blocking base;
    struct tunnel *tunnel;
    struct certificate *certificate;
    char address[MEMBER_ADDRESS_MAX + 1];
    uint8_t pin[PIN_SIZE];
    struct error error;
};

struct meeting {
    struct task_state base;
    struct meeting_call *call;
    bool saving;
    uint64_t write_number;
};

static void run_meeting(struct blocking *base)
{
    struct meeting_call *call = (struct meeting_call *)base;
    const struct tunnel_patience patience = {
        .timeout_ms = MEET_TIMEOUT_MS, .canceled = blocking_is_canceled, .data = base};
    int fd;

    if (tunnel_connect_unknown(call->tunnel, call->address, call->certificate, &patience, call->pin,
                               &fd, &call->error) == ERROR_NONE) {
        close(fd);
    }
}

static void release_meeting(struct blocking *base)
{
    struct meeting_call *call = (struct meeting_call *)base;

    certificate_free(call->certificate);
    free(call);
}

static int begin_meeting(struct cluster *c, struct meeting *m, struct error *error)
{
    struct meeting_call *call = calloc(1, sizeof *call);
    int rv;

    if (call == NULL) {
        return error_no_memory(error);
    }
    rv = cluster_enabled(c) ? member_address_complete(m->base.task->address, call->address, error)
                            : error_set(error, ERROR_INVALID, "Server is not clustered");
    if (rv != ERROR_NONE) {
        free(call);
        return rv;
    }
    call->base.run = run_meeting;
    call->base.release = release_meeting;
    call->tunnel = c->options.tunnel;
    call->certificate = certificate_ref(c->options.certificate);
    rv = blocking_start(&call->base, c, error);
    if (rv == ERROR_NONE) {
        m->call = call;
    }
    return rv;
}

static int store_met_member(struct cluster *c, const struct meeting_call *call, struct error *error)
{
    const struct directory *directory = directory_writer_latest(c);
    const struct directory_member *member = NULL;
    const struct directory_token *token = NULL;
    uint64_t id = 0;

    if (directory_by_pin(directory, call->pin, &member, &token) && member != NULL) {
        id = member->id;
    }
    directory_free(directory);
    if (id == 0 || id == c->options.own_id) {
        return error_set(error, ERROR_INVALID,
                         id == 0 ? "The server at %s isn't a member of this cluster"
                                 : "%s is the address of this member itself",
                         call->address);
    }
    return directory_writer_move(c, id, call->address, error);
}

static void advance_meeting(struct task_state *state)
{
    struct meeting *m = (struct meeting *)state;
    struct cluster *c = state->task->cluster;
    struct error error = ERROR_INIT;

    if (m->call == NULL) {
        if (begin_meeting(c, m, &error) != ERROR_NONE) {
            task_end(state, &error);
        }
        return;
    }
    if (m->call->base.returned && !m->saving) {
        error = m->call->error;
        if (error.code != ERROR_NONE || store_met_member(c, m->call, &error) != ERROR_NONE) {
            task_end(state, &error);
            return;
        }
        m->saving = true;
        m->write_number = directory_writer_pending(c);
    }
    if (m->saving && directory_writer_has_ended(c, m->write_number, &error)) {
        task_end(state, &error);
    }
}

static void end_meeting(struct task_state *state)
{
    struct meeting *m = (struct meeting *)state;

    blocking_end(m->call == NULL ? NULL : &m->call->base);
}

void cluster_meet(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state = task_begin(c, task, sizeof(struct meeting), advance_meeting);

    if (state != NULL) {
        state->clean_up = end_meeting;
    }
}
