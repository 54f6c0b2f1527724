/* What a member says of its log to one that is to become the whole cluster (lbstated --recover). */
#include "node/engine_log.h"
#include "node/raft.h"
#include "test/unit/api_cluster_world.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int raft_code; /* What the engine answers with. */

/* The number of attempts to read the log that fail, because the engine has renamed a file. */
static int n_renamed;

int __real_engine_log_read(int state_dir_fd, const char *folder, enum engine_log_depth depth,
                           struct engine_log *ret_log, struct error *error);
int __wrap_engine_log_read(int state_dir_fd, const char *folder, enum engine_log_depth depth,
                           struct engine_log *ret_log, struct error *error);

int __wrap_engine_log_read(int state_dir_fd, const char *folder, enum engine_log_depth depth,
                           struct engine_log *ret_log, struct error *error)
{
    if (n_renamed > 0) {
        n_renamed--;
        return error_set(error, ERROR_NOT_FOUND, "open-1 is gone");
    }
    return __real_engine_log_read(state_dir_fd, folder, depth, ret_log, error);
}

void raft_request_init(struct raft_request *request)
{
    memset(request, 0, sizeof *request);
}

void raft_submit(struct raft *raft, struct raft_request *request)
{
    static const enum raft_role roles[] = {RAFT_VOTER, RAFT_STANDBY, RAFT_VOTER, RAFT_SPARE,
                                           RAFT_VOTER};

    (void)raft;
    assert_int_equal(request->kind, RAFT_KNOWN_SERVERS);
    if (raft_code != ERROR_NONE) {
        error_set(&request->error, (enum error_code)raft_code, "it failed");
    } else {
        request->n_servers = sizeof roles / sizeof roles[0];
        request->servers = calloc(request->n_servers, sizeof *request->servers);
        for (size_t i = 0; i < request->n_servers; i++) {
            request->servers[i].id = i + 1;
            request->servers[i].role = roles[i];
        }
    }
    request->done(request);
}

static void the_end_of_the_log_and_the_voters_are_told(void **state)
{
    struct store_fixture *f = *state;
    struct engine_log log;
    struct error error;
    struct world w;
    json_t *json;
    json_t *wanted;
    int fd;

    world_open(&w, f, 3);
    w.api.state_dir = f->dir;
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2};
    fake_leadership_set(&w.leadership, LEADERSHIP_MEMBER, 3);
    fd = open(f->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(engine_log_read(fd, "engine", ENGINE_LOG_ALL, &log, &error), ERROR_NONE);
    assert_true(log.last_index > 1);
    close(fd);
    raft_code = ERROR_NONE;
    struct loop_answer answer = world_perform(&w, "GET", "/internal/cluster/log", NULL, NULL);
    assert_int_equal(answer.status, 200);
    json = json_loads(answer.body, 0, NULL);
    wanted = json_pack("{s:i, s:I, s:I, s:I, s:b, s:[i,i,i]}", "leader", 3, "last_index",
                       (json_int_t)log.last_index, "last_term", (json_int_t)log.last_term, "term",
                       (json_int_t)log.term, "awaits_copy", false, "voters", 1, 3, 5);
    assert_true(json_equal(json, wanted));
    json_decref(json);
    json_decref(wanted);
    loop_answer_close(&answer);
    engine_log_close(&log);
    world_close(&w);
}

/* Else it would count as a member with an empty log. */
static void what_cannot_be_told_is_an_error(void **state)
{
    struct store_fixture *f = *state;
    struct world w;

    world_open(&w, f, 3);
    w.api.state_dir = f->dir;
    world_expect_error(&w, "GET", "/internal/cluster/log", NULL, 403,
                       "Only members of the cluster can send this request");
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2};
    raft_code = ERROR_UNAVAILABLE;
    world_expect_error(&w, "GET", "/internal/cluster/log", NULL, 503, "it failed");
    w.api.state_dir = "/nonexistent";
    world_expect_error(&w, "GET", "/internal/cluster/log", NULL, 500,
                       "Failed opening the state directory");
    world_close(&w);
}

static void a_file_that_is_renamed_is_looked_for_again(void **state)
{
    struct store_fixture *f = *state;
    struct loop_answer answer;
    struct world w;

    world_open(&w, f, 3);
    w.api.state_dir = f->dir;
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2};
    raft_code = ERROR_NONE;
    n_renamed = 2;
    answer = world_perform(&w, "GET", "/internal/cluster/log", NULL, NULL);
    assert_int_equal(answer.status, 200);
    loop_answer_close(&answer);
    n_renamed = 1000;
    world_expect_error(&w, "GET", "/internal/cluster/log", NULL, 500, "open-1 is gone");
    n_renamed = 0;
    world_close(&w);
}

#define TEST(NAME)                                                                                 \
    cmocka_unit_test_setup_teardown(NAME, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_end_of_the_log_and_the_voters_are_told),
        TEST(what_cannot_be_told_is_an_error),
        TEST(a_file_that_is_renamed_is_looked_for_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
