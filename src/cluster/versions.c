#include "cluster/versions.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define TARGET "/internal/cluster/version"

/* Time from the start of a round until all answers must have arrived, and until the update must
 * have begun. */
#define ANSWER_TIMEOUT_US (2 * UINT64_C(1000000))
#define UPDATE_TIMEOUT_US (3 * UINT64_C(1000000))

/* Pause between two looks at an update that a request waits for. */
#define UPDATE_POLL_US UINT64_C(10000)

/* The releases that this program can't serve beside, by their schemas. 0.1.0 doesn't answer. */
static const char *const too_old[] = {
    [4] = "version 0.2.0", [5] = "version 0.3.0", [6] = "version 0.4.0", [7] = "version 0.5.0"};

#define N_TOO_OLD ((json_int_t)(sizeof too_old / sizeof too_old[0]))

/* -- When the schema is updated --------------------------------------------- */

/* What the answer of one member says. */
struct verdict {
    const char *obstacle; /* Why the member holds the update back; NULL: it doesn't. */
    bool is_too_old;      /* This program can't serve beside the member's. */
    int64_t database;     /* The schema version of its copy; 0: unknown. */
    uint64_t age_s;       /* See upgrade_age.h. */
};

/* Returns NULL if the schema of a member's PROGRAM doesn't hold the update back. */
static const char *name_obstacle(json_int_t program)
{
    if (program >= 0 && program < N_TOO_OLD && too_old[program] != NULL) {
        return too_old[program];
    }
    return program < schema_of_program.version ? "older version" : NULL;
}

static struct verdict judge_answer(const struct peer_request *question)
{
    struct verdict verdict = {.obstacle = "no answer"};
    json_int_t age_s = 0;
    json_int_t program;
    json_int_t database;
    json_t *root;

    if (question->error.code != ERROR_NONE) {
        return verdict;
    }
    if (question->status == 404) {
        return (struct verdict){.obstacle = "version 0.1.0", .is_too_old = true};
    }
    root = json_read(question->response_body, question->response_size, 0, NULL);
    if (question->status == 200 &&
        json_unpack(root, "{s:I, s:I, s?I}", "schema", &program, "database_schema", &database,
                    "upgrade_age_s", &age_s) == 0) {
        verdict = (struct verdict){
            .obstacle = name_obstacle(program),
            .is_too_old = (program < SCHEMA_OF_PREVIOUS_RELEASE),
            .database = database,
            .age_s = age_s > 0 ? (uint64_t)age_s : 0,
        };
    }
    json_decref(root);
    return verdict;
}

/* A list that is too long ends with three dots. */
static void add_awaited(char list[STORE_AWAITED_SIZE], const char *name, const char *reason)
{
    size_t used = strlen(list);
    size_t left = STORE_AWAITED_SIZE - used;

    if (snprintf(list + used, left, "%s%s (%s)", used > 0 ? ", " : "", name, reason) >= (int)left) {
        memcpy(list + STORE_AWAITED_SIZE - sizeof "...", "...", sizeof "...");
    }
}

static bool may_update(const struct cluster *c)
{
    return !cluster_enabled(c) || cluster_leads(c);
}

static bool is_updated(const struct cluster *c)
{
    return store_schema_version(c->options.store) >= schema_of_program.version;
}

static void judge_round(struct cluster *c)
{
    const struct directory *directory = directory_get(c->options.directory);
    struct versions *round = &c->versions;
    struct store_reports reports = {.version = store_schema_version(c->options.store)};
    uint64_t last_id = c->options.own_id;
    uint64_t least_age_s = cluster_upgrade_age_s(c);
    bool has_too_old = false;

    for (size_t i = 0; i < round->n_questions; i++) {
        uint64_t id = round->questions[i].member_id;
        const struct directory_member *member = directory_by_id(directory, id);
        const struct verdict verdict = judge_answer(&round->questions[i]);

        if (member != NULL && verdict.obstacle != NULL) {
            add_awaited(reports.awaited, member->name, verdict.obstacle);
            has_too_old = has_too_old || verdict.is_too_old;
        }
        reports.version = MAX(reports.version, verdict.database);
        least_age_s = MIN(least_age_s, verdict.age_s);
        last_id = MAX(last_id, id);
    }
    directory_free(directory);
    if (has_too_old && !round->has_too_old) {
        log_event(LOG_LEVEL_WARNING, "cluster",
                  "This version can't serve beside versions before 0.6.0: stop the members that "
                  "run them, upgrade them, and start them again",
                  LOG_TEXT("members", reports.awaited));
    }
    round->n_rounds++;
    round->has_too_old = has_too_old;
    round->is_held_back = reports.awaited[0] != '\0';
    round->permit = (struct update_permit){.version = reports.version,
                                           .last_member_id = last_id,
                                           .until_us = round->begun_us + UPDATE_TIMEOUT_US};
    if (!round->is_held_back &&
        reports.version == schema_oldest_served(schema_of_program.version)) {
        reports.left_s = UPGRADE_AGE_MAX_S - least_age_s;
    }
    store_set_reports(c->options.store, &reports);
    if (!round->is_held_back && reports.left_s == 0 && !is_updated(c) && may_update(c)) {
        store_update_schema(c->options.store, &round->permit);
    }
    tasks_advance_soon(c);
}

static void on_answer(struct peer_request *question)
{
    struct cluster *c = question->data;
    struct versions *round = &c->versions;

    assert(round->n_pending > 0);
    if (--round->n_pending > 0) {
        return;
    }
    if (!c->closing) {
        judge_round(c);
    }
    for (size_t i = 0; i < round->n_questions; i++) {
        arena_close(&round->questions[i].arena);
    }
}

static void ask(struct cluster *c, uint64_t member_id)
{
    struct versions *round = &c->versions;
    struct peer_request *question;

    assert(round->n_questions < MEMBERS_MAX);
    question = &round->questions[round->n_questions++];
    round->n_pending++;
    peer_request_init(question);
    question->data = c;
    question->member_id = member_id;
    question->method = "GET";
    question->target = TARGET;
    question->deadline_us = round->begun_us + ANSWER_TIMEOUT_US;
    question->done = on_answer;
    peers_submit(c->peers, question);
}

static void begin_round(struct cluster *c)
{
    struct versions *round = &c->versions;
    const struct directory *directory;

    if (round->n_pending > 0) {
        return;
    }
    round->begun_us = clock_monotonic_us();
    round->n_questions = 0;
    directory = directory_get(c->options.directory);
    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id != c->options.own_id) {
            ask(c, directory->members[i].id);
        }
    }
    directory_free(directory);
    if (round->n_questions == 0) {
        judge_round(c);
    }
}

void versions_check(struct cluster *c)
{
    if (is_updated(c)) {
        upgrade_age_drop(c);
        return;
    }
    if (store_schema_version(c->options.store) > 0) {
        upgrade_age_keep(c);
    }
    begin_round(c);
}

/* -- Tasks ------------------------------------------------------------------ */

struct versions_task {
    struct task_state base;
    bool updates;
    uint64_t last_round;      /* The last one that had ended when the task began. */
    uint64_t fresh_round;     /* The first one that begins after the task. */
    uint64_t permitted_round; /* The last one whose permit the task has passed on; 0: none. */
};

static void end_as_refused(struct task_state *state)
{
    struct error error;
    int rv = store_require_schema(state->task->cluster->options.store, schema_of_program.version,
                                  &error);

    task_end(state, rv == ERROR_NONE ? NULL : &error);
}

static void pass_permit(struct cluster *c, struct versions_task *t)
{
    if (t->permitted_round == 0) {
        log_event(LOG_LEVEL_INFO, "cluster",
                  "An administrator's request updates the schema: no node can be downgraded then",
                  LOG_TEXT("request", t->base.task->name));
    }
    if (t->permitted_round != c->versions.n_rounds) {
        t->permitted_round = c->versions.n_rounds;
        store_update_schema(c->options.store, &c->versions.permit);
    }
    tasks_advance_at(c, clock_monotonic_us() + UPDATE_POLL_US);
}

/* A round that was under way may refuse, so that a silent member costs a task one timeout only. */
static void advance(struct task_state *state)
{
    struct versions_task *t = (struct versions_task *)state;
    struct cluster *c = state->task->cluster;
    const struct versions *round = &c->versions;
    const bool is_fresh = round->n_rounds >= t->fresh_round;
    struct error error;

    if (is_updated(c) || (!t->updates && is_fresh && !round->is_held_back)) {
        task_end(state, NULL);
    } else if (t->updates && !may_update(c)) {
        error_set(&error, ERROR_NOT_LEADER, "This member is no longer the leader");
        task_end(state, &error);
    } else if ((round->n_rounds > t->last_round && round->is_held_back) ||
               (t->updates && store_update_has_failed(c->options.store))) {
        end_as_refused(state);
    } else if (is_fresh) {
        pass_permit(c, t);
    } else {
        begin_round(c);
    }
}

static void begin_task(struct cluster *c, struct cluster_task *task, bool updates)
{
    struct versions_task *t = task_begin(c, task, sizeof *t, advance);

    if (t != NULL) {
        t->updates = updates;
        t->last_round = c->versions.n_rounds;
        t->fresh_round = t->last_round + (c->versions.n_pending > 0 ? 2 : 1);
    }
}

void cluster_poll_versions(struct cluster *c, struct cluster_task *task)
{
    begin_task(c, task, false);
}

void cluster_update_schema(struct cluster *c, struct cluster_task *task)
{
    begin_task(c, task, true);
}

/* -- Which member may lead -------------------------------------------------- */

static bool program_serves(int64_t program, int64_t database)
{
    return schema_oldest_served(program) <= database && database <= program;
}

/* 0.6.0 also serves the schema before its own, which the schema of its program doesn't tell. */
static bool member_serves(const struct member_state *member, int64_t database)
{
    return program_serves(member->schema_version, database) ||
           (strcmp(member->version, "0.6.0") == 0 && database == member->schema_version - 1);
}

bool versions_is_outdated(struct cluster *c, const struct member_state *member)
{
    return member->schema_version > 0 &&
           member->schema_version < store_schema_version(c->options.store);
}

bool versions_forbid_vote(struct cluster *c, const struct member_state *member)
{
    return member != NULL && strcmp(member->version, "0.1.0") == 0 && member->heard_us > 0 &&
           versions_is_outdated(c, member);
}

static bool can_take_over(struct cluster *c, const struct roles_member *candidate, int64_t database)
{
    const struct member_state *member = cluster_find(c, candidate->id);

    if (member == NULL || member->heard_us == 0 || member->failure[0] != '\0' ||
        !candidate->online || candidate->silent || !roles_can_store(candidate) ||
        candidate->evacuated || candidate->leaving || candidate->client_only) {
        return false;
    }
    return member_serves(member, database);
}

struct roles_change versions_choose_successor(struct cluster *c, const struct roles_member *members,
                                              size_t n_members)
{
    int64_t database = store_schema_version(c->options.store);
    const struct roles_member *best = NULL;

    if (database == 0 || program_serves(schema_of_program.version, database)) {
        return (struct roles_change){.action = ROLES_NOTHING};
    }
    for (size_t i = 0; i < n_members; i++) {
        if (can_take_over(c, &members[i], database) &&
            (best == NULL || members[i].role < best->role)) {
            best = &members[i];
        }
    }
    if (best == NULL) {
        return (struct roles_change){.action = ROLES_NOTHING};
    }
    /* A further voter that answers never costs the majority. */
    return (struct roles_change){.action = best->role == RAFT_VOTER ? ROLES_TRANSFER : ROLES_ASSIGN,
                                 .id = best->id,
                                 .role = RAFT_VOTER,
                                 .reason = "the leader's version can't serve the schema"};
}
