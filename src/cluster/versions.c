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

#define TARGET "/internal/cluster/version"

/* Time from the start of a round until all answers must have arrived, and until the update must
 * have begun. */
#define ANSWER_TIMEOUT_US (2 * UINT64_C(1000000))
#define UPDATE_TIMEOUT_US (3 * UINT64_C(1000000))

#define SCHEMA_OF_0_2 4

/* The releases beside which this program can't serve. */
static const char version_0_1[] = "version 0.1.0";
static const char version_0_2[] = "version 0.2.0";

/* -- When the schema is updated --------------------------------------------- */

/* Returns why the member that got QUESTION holds the update back; NULL: it doesn't. Raises *NEWEST
 * to the schema version of the member's database. */
static const char *judge_answer(const struct peer_request *question, int64_t *newest)
{
    const char *reason = "no answer";
    json_int_t program;
    json_int_t database;
    json_t *root;

    if (question->error.code != ERROR_NONE) {
        return reason;
    }
    if (question->status == 404) {
        return version_0_1;
    }
    root = json_read(question->response_body, question->response_size, 0, NULL);
    if (question->status == 200 &&
        json_unpack(root, "{s:I, s:I}", "schema", &program, "database_schema", &database) == 0) {
        reason = program == SCHEMA_OF_0_2              ? version_0_2
                 : program < schema_of_program.version ? "older version"
                                                       : NULL;
        *newest = database > *newest ? database : *newest;
    }
    json_decref(root);
    return reason;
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

static void judge_round(struct cluster *c)
{
    const struct directory *directory = directory_get(c->options.directory);
    struct versions *round = &c->versions;
    int64_t newest = store_schema_version(c->options.store);
    uint64_t last_id = c->options.own_id;
    char awaited[STORE_AWAITED_SIZE] = "";
    bool has_too_old = false;

    for (size_t i = 0; i < round->n_questions; i++) {
        uint64_t id = round->questions[i].member_id;
        const struct directory_member *member = directory_by_id(directory, id);
        const char *reason = judge_answer(&round->questions[i], &newest);

        if (member != NULL && reason != NULL) {
            add_awaited(awaited, member->name, reason);
            has_too_old = has_too_old || reason == version_0_1 || reason == version_0_2;
        }
        last_id = id > last_id ? id : last_id;
    }
    directory_free(directory);
    if (has_too_old && !round->has_too_old) {
        log_event(LOG_LEVEL_WARNING, "cluster",
                  "This version can't serve beside versions before 0.3.0: stop the members that "
                  "run them, upgrade them, and start them again",
                  LOG_TEXT("members", awaited));
    }
    round->has_too_old = has_too_old;
    store_set_reports(c->options.store, newest, awaited);
    if (awaited[0] == '\0' && newest < schema_of_program.version && cluster_leads(c)) {
        store_update_schema(c->options.store, last_id, round->begun_us + UPDATE_TIMEOUT_US);
    }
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

void versions_check(struct cluster *c)
{
    struct versions *round = &c->versions;
    const struct directory *directory;

    if (round->n_pending > 0 ||
        store_schema_version(c->options.store) >= schema_of_program.version) {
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

/* -- Which member may lead -------------------------------------------------- */

static bool program_serves(int64_t program, int64_t database)
{
    return schema_oldest_served(program) <= database && database <= program;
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
    return program_serves(member->schema_version, database);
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
