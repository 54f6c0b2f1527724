/* The other members, and the way to them. */
#include "test/unit/cluster_world_parts.h"

#include "cluster/latency.h"
#include "node/state_dir.h"
#include "test/lib/cmocka_all.h"
#include "tunnel/certificate.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct sent {
    struct peer_request *request;
    uint64_t at_us;
    bool is_canceled;
};

static struct sent sent[WORLD_REQUESTS_MAX];
static size_t n_sent;
/* Its callback comes when no request is under way. */
static void (*on_closed)(void *data);
static void *on_closed_data;
static unsigned n_closing; /* The cluster has several pools, with the same callback. */

void world_members_begin(void)
{
    n_sent = 0;
    world->peers[1].is_cut_off = true; /* Nobody has a link to itself. */
}

int peers_open(const struct peers_options *options, struct peers **ret_peers, struct error *error)
{
    (void)options;
    (void)error;
    *ret_peers = (struct peers *)world;
    return ERROR_NONE;
}

void peers_close(struct peers *peers, void (*closed)(void *data), void *data)
{
    assert_ptr_equal(peers, world);
    on_closed = closed;
    on_closed_data = data;
    n_closing++;
}

void peers_forget(struct peers *peers, uint64_t member_id)
{
    assert_ptr_equal(peers, world);
    (void)member_id;
}

void peer_request_init(struct peer_request *request)
{
    memset(request, 0, sizeof *request);
}

const char *peer_header_get(const struct peer_request *request, const char *name)
{
    return strcmp(name, "Lbstate-Revision") == 0 ? world->peers[request->member_id].revision : NULL;
}

void peers_submit(struct peers *peers, struct peer_request *request)
{
    struct world_peer *peer = &world->peers[request->member_id];
    bool is_heartbeat = strcmp(request->target, "/internal/cluster/heartbeat") == 0;
    bool is_question = strcmp(request->target, "/internal/cluster/leader") == 0;

    assert_ptr_equal(peers, world);
    assert_true((request->member_id != 1 || !is_heartbeat));
    assert_true(request->member_id <= WORLD_MEMBERS_MAX);
    assert_true(n_sent < WORLD_REQUESTS_MAX);
    peer->n_heartbeats += is_heartbeat;
    peer->n_directories += request->body != NULL && strstr(request->body, "\"directory\"") != NULL;
    peer->n_questions += is_question;
    if (is_heartbeat) {
        peer->is_told_stalled = strstr(request->body, "\"stall\":") != NULL &&
                                strstr(request->body, "\"stall\":\"\"") == NULL;
        peer->is_told_to_vote = strstr(request->body, "\"votes\":true") != NULL;
    }
    if (!is_heartbeat && !is_question) {
        peer->n_asked++;
        snprintf(peer->asked, sizeof peer->asked, "%s %s %.*s", request->method, request->target,
                 (int)request->body_size, request->body == NULL ? "" : request->body);
    }
    sent[n_sent++] = (struct sent){.request = request, .at_us = world->now_us};
}

void peer_cancel(struct peers *peers, struct peer_request *request)
{
    assert_ptr_equal(peers, world);
    for (size_t i = 0; i < n_sent; i++) {
        sent[i].is_canceled = sent[i].is_canceled || sent[i].request == request;
    }
}

/* The engine of a member that doesn't vote isn't told who leads. */
static uint64_t leader_of(uint64_t id)
{
    const struct raft_server *server = world_find_server(id);

    return server != NULL && server->role == RAFT_VOTER ? world->peers[id].follows : 0;
}

static void write_answer(const struct sent *s, const struct world_peer *peer, char *out,
                         size_t size)
{
    uint64_t ago_ms = (world->now_us - s->at_us) / 1000 - peer->travel_ms;
    char more[64] = "";

    if (!peer->is_old) {
        snprintf(more, sizeof more, ",\"stalled\":%s,\"disk_full\":%s,\"latency_ms\":%u",
                 peer->was_stalled ? "true" : "false", peer->disk_full ? "true" : "false",
                 peer->latency_ms == 0 ? LATENCY_MIN_MS : peer->latency_ms);
    }

    if (strcmp(s->request->target, "/internal/cluster/heartbeat") == 0) {
        snprintf(out, size,
                 "{\"time_ms\":%lld,\"directory_revision\":%lld,\"schema\":1,\"engine_runs\":%s,"
                 "\"version\":\"1\",\"engine\":\"e\",\"architecture\":\"a\"%s}",
                 (long long)(world->wall_ms - ago_ms) + peer->skew_ms, (long long)world->revision,
                 peer->engine_is_off ? "false" : "true", more);
    } else {
        snprintf(out, size, "{\"leader\":%llu}",
                 (unsigned long long)leader_of(s->request->member_id));
    }
}

/* False: it isn't answered yet. */
static bool answer(const struct sent *s)
{
    static char body[512];
    struct peer_request *request = s->request;
    const struct world_peer *peer = &world->peers[request->member_id];
    bool late = request->deadline_us <= world->now_us;

    request->status = 200;
    request->response_body = body;
    if (on_closed != NULL && peer->answer == ANSWER_AT_CLOSE) {
        write_answer(s, peer, body, sizeof body);
    } else if (on_closed != NULL || s->is_canceled) {
        error_set(&request->error, ERROR_CANCELED, "closing");
    } else if (peer->answer == ANSWER_HELD || peer->answer == ANSWER_AT_CLOSE) {
        return false;
    } else if (peer->answer == ANSWER_REFUSED) {
        error_set(&request->error, ERROR_UNAVAILABLE, "connection refused");
    } else if (peer->answer == ANSWER_BROKEN) {
        error_set(&request->error, ERROR_IO, "the connection broke");
    } else if (peer->answer == ANSWER_AS_SET) {
        request->status = peer->status;
        request->response_body = peer->body;
    } else if (peer->answer == ANSWER_GOOD &&
               s->at_us + 2 * peer->travel_ms * UINT64_C(1000) <= world->now_us) {
        write_answer(s, peer, body, sizeof body);
    } else if (late) {
        error_set(&request->error, ERROR_TIMEOUT, "no answer in time");
    } else {
        return false;
    }
    request->response_size = strlen(request->response_body);
    return true;
}

bool world_members_answer(void)
{
    for (size_t i = 0; i < n_sent; i++) {
        struct sent s = sent[i];

        if (answer(&s)) {
            n_sent--;
            memmove(&sent[i], &sent[i + 1], (n_sent - i) * sizeof *sent);
            s.request->ended = true;
            s.request->done(s.request);
            return true;
        }
    }
    return false;
}

bool world_members_close(void)
{
    void (*closed)(void *data) = on_closed;

    on_closed = NULL;
    for (; closed != NULL && n_closing > 0; n_closing--) {
        closed(on_closed_data);
    }
    return closed != NULL;
}

int tunnel_listen(struct tunnel *tunnel, const char *address,
                  char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    (void)tunnel;
    (void)ret_address;
    if (world->unusable != NULL && strcmp(address, world->unusable) == 0) {
        return error_set(error, ERROR_CONFLICT, "%s is in use", address);
    }
    snprintf(world->listening, sizeof world->listening, "%s", address);
    return ERROR_NONE;
}

void tunnel_get_address(struct tunnel *tunnel, char ret_address[MEMBER_ADDRESS_MAX + 1])
{
    (void)tunnel;
    memcpy(ret_address, world->listening, sizeof world->listening);
}

void tunnel_unlisten(struct tunnel *tunnel)
{
    (void)tunnel;
    world->listening[0] = '\0';
}

void tunnel_directory_changed(struct tunnel *tunnel)
{
    const struct directory *directory = directory_get(world->directory);

    (void)tunnel;
    world->known_revision = directory->revision;
    directory_free(directory);
}

void tunnel_set_certificate(struct tunnel *tunnel, struct certificate *certificate)
{
    (void)tunnel;
    certificate_pin(certificate, world->shown_pin);
}

int tunnel_connect(struct tunnel *tunnel, uint64_t member_id, int *ret_fd, struct error *error)
{
    (void)tunnel;
    (void)member_id;
    (void)ret_fd;
    return error_set(error, ERROR_UNAVAILABLE, "There is no network");
}

void tunnel_get_metrics(struct tunnel *tunnel, struct tunnel_metrics *ret_metrics)
{
    (void)tunnel;
    *ret_metrics = (struct tunnel_metrics){0};
}

void tunnel_recall(struct tunnel *tunnel, const char *address, struct address_list *ret_addresses)
{
    (void)tunnel;
    (void)address;
    ret_addresses->n_items = 0;
}

void tunnel_get_status(struct tunnel *tunnel, uint64_t member_id, struct tunnel_status *ret_status)
{
    const struct world_peer *peer = &world->peers[member_id];

    (void)tunnel;
    *ret_status = (struct tunnel_status){
        .n_links = !peer->is_cut_off, .rtt_us = peer->rtt_us, .refused = peer->turns_away};
    snprintf(ret_status->failure, sizeof ret_status->failure, "%s",
             peer->failure == NULL ? "" : peer->failure);
}

/* In a thread of its own: whoever listens at ADDRESS answers with the pin that the directory has. */
int tunnel_connect_unknown(struct tunnel *tunnel, const char *address,
                           struct certificate *certificate, const struct tunnel_patience *patience,
                           uint8_t ret_pin[PIN_SIZE], int *ret_fd, struct error *error)
{
    (void)tunnel;
    (void)certificate;
    (void)patience;
    for (size_t id = 1; id <= WORLD_MEMBERS_MAX; id++) {
        if (world->peers[id].at != NULL && strcmp(world->peers[id].at, address) == 0) {
            memset(ret_pin, (int)id, PIN_SIZE);
            *ret_fd = dup(world->state_dir->fd);
            return ERROR_NONE;
        }
    }
    return error_set(error, ERROR_UNAVAILABLE, "%s: connection refused", address);
}
