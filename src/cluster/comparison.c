/* Asks all members, this one too, for the digests that their copies had after one entry, and answers
 * that question. */
#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_writer.h"
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define TARGET "/internal/cluster/copy"

/* How long a member that lacks the entry waits for it, and how long its answer may take. */
#define ENTRY_WAIT_US       UINT64_C(1000000)
#define ANSWER_TIMEOUT_US   (2 * UINT64_C(1000000))
#define CHECK_ENTRY_WAIT_US (5 * UINT64_C(1000000))
#define CHECK_TIMEOUT_US    (12 * UINT64_C(1000000))
#define POLL_US             UINT64_C(5000)

/* The members are asked again if some have forgotten the entry. */
#define PASSES_MAX 3

/* A digest is sent as text, because JSON's integers are signed. */
static bool read_digest(const json_t *object, uint64_t *ret_digest)
{
    const char *text = json_string_value(json_object_get(object, "digest"));

    *ret_digest = text == NULL ? 0 : strtoull(text, NULL, 16);
    return text != NULL;
}

static void write_digest(struct json_writer *w, const struct db_replica_report *report)
{
    char text[17];

    if (report->has_digest) {
        snprintf(text, sizeof text, "%016" PRIx64, report->digest);
        json_write_member(w, "digest", text);
    }
}

/* -- Asking ----------------------------------------------------------------- */

struct asking {
    struct task_state base;
    bool knows_members;
    unsigned n_passes;
    size_t n_out;
    struct buffer body;
    struct peer_request requests[MEMBERS_MAX];
};

static struct cluster_comparison *comparison_of(const struct asking *asking)
{
    return (struct cluster_comparison *)asking->base.task;
}

static enum copy_answer read_answer(const struct peer_request *request, struct copy *copy,
                                    struct copy_findings *findings)
{
    struct db_replica_report *report = &copy->report;
    enum copy_answer answer = COPY_NO_ANSWER;
    json_int_t last_index;
    json_int_t misfit_index;
    const char *damage = "";
    const char *unchecked = "";
    const char *set_aside;
    json_t *root;

    if (request->error.code != ERROR_NONE || request->status != 200) {
        return request->error.code == ERROR_NONE && request->status == 404 ? COPY_NO_ROUTE : answer;
    }
    root = json_read(request->response_body, request->response_size, 0, NULL);
    if (json_unpack(root, "{s:I, s:I, s?s, s?s, s:s}", "last_index", &last_index, "misfit_index",
                    &misfit_index, "damage", &damage, "unchecked", &unchecked, "set_aside",
                    &set_aside) == 0) {
        report->last_index = (uint64_t)last_index;
        report->misfit_index = (uint64_t)misfit_index;
        report->has_digest = read_digest(root, &report->digest);
        copy->source_id = (uint64_t)json_integer_value(json_object_get(root, "source"));
        snprintf(findings->damage, sizeof findings->damage, "%s", damage);
        snprintf(findings->unchecked, sizeof findings->unchecked, "%s", unchecked);
        if (json_is_true(json_object_get(root, "malformed"))) {
            snprintf(findings->malformed, sizeof findings->malformed, "%s", damage);
        }
        snprintf(findings->set_aside, sizeof findings->set_aside, "%s", set_aside);
        answer = COPY_REPORTED;
    }
    json_decref(root);
    return answer;
}

/* The copies are judged after each answer, so that a silent member delays no decision. */
static void on_answer(struct peer_request *request)
{
    struct asking *asking = request->data;
    struct cluster_comparison *m = comparison_of(asking);
    struct cluster *c = m->task.cluster;
    const size_t i = (size_t)(request - asking->requests);

    m->copies[i].answer = read_answer(request, &m->copies[i], &m->findings[i]);
    arena_close(&request->arena);
    m->has_majority = copy_status_judge(m->copies, m->n_copies, m->n_voters, m->index);
    asking->base.busy = --asking->n_out > 0;
    if (!c->closing) {
        own_copy_decide(c, m, !asking->base.busy);
    }
    tasks_advance_soon(c);
}

static void add_member(struct cluster_comparison *m, uint64_t id, enum raft_role role)
{
    m->copies[m->n_copies++] = (struct copy){
        .id = id,
        .votes = role == RAFT_VOTER,
        .answer = role == RAFT_SPARE ? COPY_NOT_ASKED : COPY_NO_ANSWER,
    };
}

/* Without Raft's configuration all members are asked, and none counts as a voter. */
static void list_members(struct cluster *c, struct cluster_comparison *m)
{
    const struct directory *directory = directory_get(c->options.directory);
    const struct quorum *quorum = &c->quorum;

    m->n_copies = 0;
    m->n_voters = cluster_enabled(c) ? 0 : 1;
    if (!cluster_enabled(c)) {
        add_member(m, c->options.own_id, RAFT_VOTER);
    }
    for (size_t i = 0; i < quorum->n_servers; i++) {
        m->n_voters += quorum->servers[i].role == RAFT_VOTER;
    }
    for (size_t i = 0; i < directory->n_members && m->n_copies < MEMBERS_MAX; i++) {
        enum raft_role role = quorum->n_servers == 0 ? RAFT_STANDBY : RAFT_SPARE;

        for (size_t j = 0; j < quorum->n_servers; j++) {
            if (quorum->servers[j].id == directory->members[i].id) {
                role = quorum->servers[j].role;
            }
        }
        add_member(m, directory->members[i].id, role);
    }
    directory_free(directory);
}

static void ask(struct asking *asking, size_t i)
{
    struct cluster_comparison *m = comparison_of(asking);
    struct peer_request *request = &asking->requests[i];
    const uint64_t end_us =
        clock_monotonic_us() +
        (m->checks ? CHECK_TIMEOUT_US + m->extra_ms * UINT64_C(1000) : ANSWER_TIMEOUT_US);

    peer_request_init(request);
    request->data = asking;
    request->member_id = m->copies[i].id;
    request->method = "POST";
    request->target = TARGET;
    request->body = asking->body.data;
    request->body_size = asking->body.size;
    request->deadline_us = end_us < m->task.deadline_us ? end_us : m->task.deadline_us;
    request->done = on_answer;
    asking->n_out++;
    peers_submit(m->task.cluster->peers, request);
}

static void ask_all(struct asking *asking, uint64_t index)
{
    struct cluster_comparison *m = comparison_of(asking);
    struct cluster *c = m->task.cluster;
    const struct db_replica_report own = db_replica_report(c->options.replica, index);
    struct json_writer w;
    struct error error;

    buffer_close(&asking->body);
    json_writer_init(&w, &asking->body, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "index", (int64_t)index);
    write_digest(&w, &own);
    json_write_bool_member(&w, "check", m->checks);
    json_write_object_end(&w);
    if (buffer_failed(&asking->body)) {
        error_no_memory(&error);
        task_end(&asking->base, &error);
        return;
    }
    asking->n_passes++;
    m->index = index;
    list_members(c, m);
    m->has_majority = copy_status_judge(m->copies, m->n_copies, m->n_voters, index);
    for (size_t i = 0; i < m->n_copies; i++) {
        m->findings[i] = (struct copy_findings){.damage = ""};
        if (m->copies[i].answer != COPY_NOT_ASKED) {
            ask(asking, i);
        }
    }
    asking->base.busy = asking->n_out > 0;
    tasks_advance_soon(c);
}

static void close_asking(struct task_state *state)
{
    buffer_close(&((struct asking *)state)->body);
}

static void advance_asking(struct task_state *state)
{
    struct asking *asking = (struct asking *)state;
    const struct cluster_comparison *m = comparison_of(asking);
    struct cluster *c = state->task->cluster;
    uint64_t index;

    if (clock_monotonic_us() < m->begin_us) {
        tasks_advance_at(c, m->begin_us);
        return;
    }
    if (!asking->knows_members) {
        asking->knows_members = true;
        state->clean_up = close_asking;
        cluster_read_quorum(c);
    }
    if (asking->n_passes == 0) {
        if (!c->quorum.running) {
            ask_all(asking, db_replica_report(c->options.replica, 0).last_index);
        }
        return;
    }
    index = copy_status_choose_index(m->copies, m->n_copies, m->index);
    if (index != 0 && asking->n_passes < PASSES_MAX) {
        ask_all(asking, index);
    } else {
        task_end(state, NULL);
    }
}

void cluster_compare_copies(struct cluster *c, struct cluster_comparison *comparison)
{
    task_begin(c, &comparison->task, sizeof(struct asking), advance_asking);
}

/* -- Answering -------------------------------------------------------------- */

struct answering {
    struct task_state base;
    uint64_t index;
    bool has_digest;
    uint64_t digest;        /* The sender's. */
    uint64_t check;         /* From own_copy_check(); 0: none is wanted. */
    uint64_t wait_until_us; /* 0: the question isn't decoded yet. */
    bool has_report;
    struct db_replica_report report;
    uint64_t source_id;
};

static int read_question(struct cluster *c, const struct cluster_copy_question *question,
                         struct answering *a, struct error *error)
{
    json_t *root = json_read(question->body, question->body_size, 0, NULL);
    json_int_t index;
    int checks;
    int rv = ERROR_NONE;

    if (json_unpack(root, "{s:I, s:b}", "index", &index, "check", &checks) != 0) {
        rv = error_set(error, ERROR_INVALID, "The question for a digest doesn't decode");
    } else {
        a->index = (uint64_t)index;
        a->has_digest = read_digest(root, &a->digest);
        a->check = checks ? own_copy_check(c) : 0;
        a->wait_until_us = clock_monotonic_us() + (checks ? CHECK_ENTRY_WAIT_US : ENTRY_WAIT_US);
    }
    json_decref(root);
    return rv;
}

static int write_answer(const struct answering *a, const struct copy_findings *findings,
                        struct buffer *out, struct error *error)
{
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "last_index", (int64_t)a->report.last_index);
    json_write_integer_member(&w, "misfit_index", (int64_t)a->report.misfit_index);
    write_digest(&w, &a->report);
    json_write_integer_member(&w, "source", (int64_t)a->source_id);
    /* An empty "damage" would mean intact. A plain comparison needs no check, and goes on. */
    if (a->check != 0 && findings->unchecked[0] != '\0') {
        json_write_member(&w, "unchecked", findings->unchecked);
    } else if (findings->malformed[0] != '\0') {
        /* For earlier releases, it is damage. */
        json_write_member(&w, "damage", findings->malformed);
        json_write_bool_member(&w, "malformed", true);
    } else {
        json_write_member(&w, "damage", findings->damage);
    }
    json_write_member(&w, "set_aside", findings->set_aside);
    json_write_object_end(&w);
    return buffer_failed(out) ? error_no_memory(error) : ERROR_NONE;
}

static void advance_answering(struct task_state *state)
{
    struct answering *a = (struct answering *)state;
    struct cluster_copy_question *question = (struct cluster_copy_question *)state->task;
    struct cluster *c = state->task->cluster;
    struct error error = ERROR_INIT;

    if (a->wait_until_us == 0 && read_question(c, question, a, &error) != ERROR_NONE) {
        task_end(state, &error);
        return;
    }
    if (!a->has_report) {
        a->report = db_replica_report(c->options.replica, a->index);
        a->source_id = c->options.copy_host->source(c->options.data);
        a->has_report = a->report.last_index >= a->index || a->report.misfit_index != 0 ||
                        clock_monotonic_us() >= a->wait_until_us;
    }
    if (!a->has_report) {
        tasks_advance_at(c, clock_monotonic_us() + POLL_US);
    } else if (c->own_copy.n_checks_done >= a->check) {
        if (a->has_digest && a->report.has_digest) {
            own_copy_note_other(c, question->sender_id, a->digest != a->report.digest);
        }
        write_answer(a, &c->own_copy.findings, &question->answer, &error);
        task_end(state, &error);
    }
}

void cluster_answer_for_copy(struct cluster *c, struct cluster_copy_question *question)
{
    task_begin(c, &question->task, sizeof(struct answering), advance_answering);
}
