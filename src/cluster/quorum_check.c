/* Checks before each change of votes which members could commit it. A recent heartbeat isn't enough
 * for that: the member may have died since, or may be unable to store entries. So each member must
 * answer a question, and each voter and stand-by must store an entry that the leader appends now. */
#include "base/clock.h"
#include "cluster/cluster_internal.h"

#include <assert.h>

/* The time that engine/fixes/promotion.c gives a new voter for its last entries. */
#define STORE_TIMEOUT_MS 3000
#define POLL_MS          10

static bool votes(const struct cluster *c, uint64_t id)
{
    const struct raft_server *server = cluster_find_server(c, id);

    return server != NULL && server->role == RAFT_VOTER;
}

/* True: the member has answered, and follows this leader if it votes. The engine of a member
 * without a vote doesn't know the leader. */
static bool is_good_answer(const struct cluster *c, const struct peer_request *request)
{
    uint64_t leader_id;

    return leadership_read_answer(request, &leader_id) &&
           (leader_id == c->options.own_id || !votes(c, request->member_id));
}

static void finish(struct cluster *c)
{
    struct quorum_check *check = &c->quorum_check;

    assert(check->running && check->n_out == 0);
    check->running = false;
    check->n_done = check->n_begun;
    if (!c->closing && cluster_leads(c)) {
        check->fresh = true;
        c->callbacks->reconcile(c);
        tasks_advance(c);
        check->fresh = false;
    }
    if (check->again) {
        check->again = false;
        quorum_check_start(c);
    }
}

/* SAMPLE is NULL if the engine has none. */
static bool has_stored(const struct cluster *c, const struct engine_progress *sample, uint64_t id)
{
    const struct raft_server *server = cluster_find_server(c, id);
    const struct engine_server_progress *progress;

    if (c->quorum_check.probe == 0 || server == NULL || server->role == RAFT_SPARE) {
        return true;
    }
    if (sample == NULL || sample->n_probes < c->quorum_check.probe) {
        return false;
    }
    progress = engine_progress_find(sample, id);
    return progress != NULL && progress->responds && progress->stored_index >= sample->probe_index;
}

static bool is_stalled(struct cluster *c, uint64_t id)
{
    const struct member_state *member = cluster_find(c, id);

    return member != NULL && member->replication.is_stalled;
}

/* Notes which servers have stored the probe. True: no other one is expected to. */
static bool collect(struct cluster *c)
{
    struct quorum_check *check = &c->quorum_check;
    struct engine_progress progress;
    const struct engine_progress *sample = raft_get_progress(c->raft, &progress) ? &progress : NULL;
    bool is_complete;

    check->leader_has_stored = has_stored(c, sample, c->options.own_id);
    is_complete = check->leader_has_stored || is_stalled(c, c->options.own_id);
    for (size_t i = 0; i < check->n_questions; i++) {
        struct quorum_question *question = &check->questions[i];
        uint64_t id = question->request.member_id;

        question->has_stored = has_stored(c, sample, id);
        if (question->answered && !question->has_stored && !is_stalled(c, id)) {
            is_complete = false;
        }
    }
    return is_complete;
}

static void poll_progress(uv_timer_t *timer)
{
    struct cluster *c = timer->data;
    struct quorum_check *check = &c->quorum_check;

    if (c->closing || check->epoch != cluster_epoch(c) || collect(c) ||
        check->deadline_us <= clock_monotonic_us()) {
        finish(c);
    } else {
        uv_timer_start(timer, poll_progress, POLL_MS, 0);
    }
}

static void on_answer(struct peer_request *request)
{
    struct quorum_question *question = request->data;
    struct cluster *c = question->cluster;

    question->answered = is_good_answer(c, request);
    arena_close(&request->arena);
    if (--c->quorum_check.n_out == 0) {
        poll_progress(&c->quorum_check.timer);
    }
}

uint64_t quorum_check_start(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;
    struct quorum_check *check = &c->quorum_check;

    if (c->closing) {
        return UINT64_MAX;
    }
    if (check->running) {
        check->again = true;
        return check->n_begun + 1;
    }
    check->running = true;
    check->n_begun++;
    check->n_questions = 0;
    check->epoch = cluster_epoch(c);
    check->probe = raft_request_probe(c->raft);
    /* An idle engine needs one tick to append the probe, and one to report the result. */
    check->deadline_us =
        clock_monotonic_us() + (STORE_TIMEOUT_MS + 2 * c->timing.heartbeat_ms) * UINT64_C(1000);
    for (size_t i = 0; i < config->n_servers && check->n_questions < MEMBERS_MAX; i++) {
        if (config->servers[i].id != c->options.own_id) {
            struct quorum_question *question = &check->questions[check->n_questions++];

            check->n_out++;
            *question = (struct quorum_question){.cluster = c};
            leadership_ask_member(c->peers, &question->request, config->servers[i].id, on_answer,
                                  question);
        }
    }
    if (check->n_out == 0) {
        uv_timer_start(&check->timer, poll_progress, 0, 0);
    }
    return check->n_begun;
}

void quorum_check_discard(struct cluster *c)
{
    c->raft_config.awaited_quorum_check = 0;
}

static bool has_answered(const struct cluster *c, uint64_t id)
{
    const struct quorum_check *check = &c->quorum_check;

    for (size_t i = 0; i < check->n_questions; i++) {
        if (check->questions[i].request.member_id == id) {
            return check->questions[i].answered && check->questions[i].has_stored;
        }
    }
    return id == c->options.own_id;
}

void quorum_check_mark(const struct cluster *c, struct roles_member *members, size_t n_members)
{
    for (size_t i = 0; i < n_members; i++) {
        members[i].silent =
            c->quorum_check.epoch != cluster_epoch(c) || !has_answered(c, members[i].id);
        if (members[i].id == c->options.own_id && !c->quorum_check.leader_has_stored) {
            members[i].stalled = true;
        }
    }
}
