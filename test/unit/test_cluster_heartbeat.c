/* Heartbeats, on simulated time: what the leader makes of the answers of other members, right and
 * wrong ones, and what a member makes of its leader's word. */
#include "cluster/latency.h"
#include "store/schema.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static struct cluster_status status_of(struct world *w, uint64_t id)
{
    struct cluster_status status;

    cluster_get_status(w->cluster, id, &status);
    return status;
}

static void members_are_heard_every_second(void **state)
{
    struct world w;
    unsigned n;

    (void)state;
    world_open(&w, 3);
    assert_true(status_of(&w, 2).known);
    assert_true(status_of(&w, 2).online);
    assert_string_equal(status_of(&w, 2).version, "1");
    assert_string_equal(status_of(&w, 2).engine, "e");
    assert_string_equal(status_of(&w, 2).architecture, "a");
    assert_int_equal(status_of(&w, 2).schema_version, 1);
    assert_int_equal(status_of(&w, 2).role, RAFT_VOTER);
    n = w.peers[2].n_heartbeats;
    assert_int_equal(w.peers[2].n_questions, 1); /* At the start: who leads? */
    world_pass(&w, 10000);
    assert_int_equal(w.peers[2].n_heartbeats, n + 10);
    assert_int_equal(w.peers[2].n_questions, 1); /* No vote changes. */
    assert_string_equal(w.orders, "");
    world_close(&w);
}

/* Its clock less the leader's, whatever the way there takes. */
static void skew_has_the_sign_of_the_members_clock(void **state)
{
    static const struct {
        int64_t skew_ms;
        unsigned travel_ms;
    } examples[] = {{5000, 0}, {-5000, 0}, {5000, 100}, {-5000, 100}, {0, 400}, {0, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world w;

        world_open(&w, 3);
        w.peers[2].skew_ms = examples[i].skew_ms;
        w.peers[2].travel_ms = examples[i].travel_ms;
        world_pass(&w, 3000);
        assert_true(status_of(&w, 2).online);
        assert_int_equal(status_of(&w, 2).clock_skew_ms, examples[i].skew_ms);
        assert_int_equal(status_of(&w, 3).clock_skew_ms, 0);
        world_close(&w);
    }
}

#define REST                                                                                       \
    "\"schema\":1,\"engine_runs\":true,\"version\":\"1\",\"engine\":\"e\",\"architecture\":\"a\""

static void wrong_answers_are_none(void **state)
{
    static const struct {
        unsigned status;
        const char *body;
        const char *failure; /* Its beginning. */
    } examples[] = {
        {200, "", "its answer doesn't decode"},
        {200, "{", "its answer doesn't decode"},
        {200, "[]", "its answer doesn't decode"},
        {200, "{}", "its answer doesn't decode"},
        {200, "{\"time_ms\":\"5\",\"directory_revision\":1," REST "}", "its answer doesn't decode"},
        {200, "{\"time_ms\":5," REST "}", "its answer doesn't decode"},
        {200, "{\"time_ms\":5,\"directory_revision\":1," REST ",\"disk_full\":2}",
         "its answer doesn't decode"},
        {200, "{\"time_ms\":5,\"directory_revision\":1," REST ",\"latency_ms\":4}",
         "its answer has an impossible latency"},
        {200, "{\"time_ms\":5,\"directory_revision\":1," REST ",\"latency_ms\":-5}",
         "its answer has an impossible latency"},
        {200, "{\"time_ms\":-1,\"directory_revision\":1," REST "}",
         "its answer has an invalid time"},
        {200, "{\"time_ms\":-9223372036854775808,\"directory_revision\":1," REST "}",
         "its answer has an invalid time"},
        {200, "{\"time_ms\":9223372036854775807,\"directory_revision\":1," REST "}",
         "its answer has an invalid time"},
        {421, "{}", "it answered with status 421"},
        {500, "{}", "it answered with status 500"},
        {503, "", "it answered with status 503"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world w;

        world_open(&w, 3);
        w.peers[2].answer = ANSWER_AS_SET;
        w.peers[2].status = examples[i].status;
        w.peers[2].body = examples[i].body;
        world_pass(&w, 4000);
        assert_memory_equal(status_of(&w, 2).failure, examples[i].failure,
                            strlen(examples[i].failure));
        assert_int_equal(status_of(&w, 2).silent_ms, 4000);
        assert_true(status_of(&w, 2).online); /* Heard 4 s ago. */
        assert_string_equal(status_of(&w, 2).version, "1");
        world_pass(&w, 2000);
        assert_false(status_of(&w, 2).online);
        assert_true(status_of(&w, 3).online);
        assert_int_equal(world_count_logged("A member doesn't answer"), 1);
        w.peers[2].answer = ANSWER_GOOD;
        world_pass(&w, 1000);
        assert_true(status_of(&w, 2).online);
        assert_string_equal(status_of(&w, 2).failure, "");
        assert_int_equal(world_count_logged("A member answers again"), 1);
        world_close(&w);
    }
}

/* One question at a time; it is given up after 2 s. */
static void silence_makes_a_member_offline(void **state)
{
    struct world w;
    unsigned n;

    (void)state;
    world_open(&w, 3);
    n = w.peers[3].n_heartbeats;
    w.peers[3].answer = ANSWER_NONE;
    world_pass(&w, 4900);
    assert_true(status_of(&w, 3).online);
    world_pass(&w, 200);
    assert_false(status_of(&w, 3).online);
    assert_int_equal(w.peers[3].n_heartbeats, n + 3);
    assert_string_equal(status_of(&w, 3).failure, "no answer in time");
    world_close(&w);
}

/* People needn't wait for the threshold, and votes do. */
static void a_member_that_cannot_be_reached_is_shown_offline_at_once(void **state)
{
    struct roles_health health;
    char line[256];
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[3].answer = ANSWER_BROKEN;
    world_pass(&w, 1000);
    assert_false(status_of(&w, 3).online);
    assert_true(status_of(&w, 3).known);
    cluster_get_health(w.cluster, &health, line, sizeof line);
    assert_int_equal(health.n_voters_online, 2);
    assert_string_equal(w.orders, "");
    w.peers[3].answer = ANSWER_GOOD;
    world_pass(&w, 1000);
    assert_true(status_of(&w, 3).online);
    /* It is silent, and this leader has never heard of it. */
    w.peers[3].answer = ANSWER_NONE;
    world_set_leader(&w, 2);
    world_set_leader(&w, 1);
    assert_true(status_of(&w, 3).online);
    world_pass(&w, 3000);
    assert_false(status_of(&w, 3).online);
    assert_false(status_of(&w, 3).known);
    world_close(&w);
}

/* A member that regains leadership judges the others by new answers only. */
static void a_new_leader_forgets_old_answers(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].disk_full = true;
    w.peers[3].answer = ANSWER_BROKEN;
    world_pass(&w, 1000);
    assert_true(status_of(&w, 2).disk_full);
    assert_false(status_of(&w, 3).online);
    world_set_leader(&w, 2);
    w.peers[2].answer = w.peers[3].answer = ANSWER_HELD;
    world_set_leader(&w, 1);
    assert_false(status_of(&w, 2).disk_full);
    assert_true(status_of(&w, 3).online);
    assert_string_equal(status_of(&w, 3).failure, "");
    world_close(&w);
}

/* An answer that takes as long as a heartbeat may isn't lost. */
static void late_answers_count_from_when_they_come(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].travel_ms = 900;
    world_pass(&w, 2800);
    assert_int_equal(status_of(&w, 2).silent_ms, 0);
    assert_int_equal(status_of(&w, 2).clock_skew_ms, 0);
    world_close(&w);
}

/* It comes when nobody needs it any more: the member is gone, or another one leads. */
static void answers_that_come_too_late_do_no_harm(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[4].answer = ANSWER_HELD;
    world_pass(&w, 1000);
    w.records[4].removed = true;
    world_change_records(&w);
    w.peers[4].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_false(status_of(&w, 4).known);

    w.peers[2].answer = ANSWER_HELD;
    world_pass(&w, 1000);
    world_set_leader(&w, 3);
    assert_false(status_of(&w, 2).known);
    w.peers[2].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_false(status_of(&w, 1).leads);
    assert_string_equal(w.orders, "-n4");
    world_close(&w);
}

static void full_disks_are_told_once(void **state)
{
    struct cluster_status status;
    struct roles_health health;
    char line[256];
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].disk_full = true;
    world_pass(&w, 3000);
    status = status_of(&w, 2);
    assert_true(status.disk_full);
    assert_true(status.online);
    cluster_get_health(w.cluster, &health, line, sizeof line);
    assert_int_equal(health.survives, 0);
    assert_string_equal(line, "Survives no failure: free space on the disk of n2.");
    assert_int_equal(world_count_logged("The disk of a member is full"), 1);
    /* A member of an older version doesn't say. */
    w.peers[2].is_old = true;
    world_pass(&w, 2000);
    assert_false(status_of(&w, 2).disk_full);
    assert_true(status_of(&w, 2).online);
    cluster_get_health(w.cluster, &health, line, sizeof line);
    assert_int_equal(health.survives, 1);
    assert_int_equal(world_count_logged("The disk of a member has space again"), 1);
    world_close(&w);
}

#define MIB (UINT64_C(1) << 20)

/* -- A member's side ------------------------------------------------------------------ */

/* The code, or -1 for an answer that says that the disk is full. */
static int receive(struct world *w, uint64_t sender_id, const char *body)
{
    struct buffer answer = {0};
    struct error error = ERROR_INIT;
    int code =
        cluster_receive_heartbeat(w->cluster, sender_id, body, strlen(body), &answer, &error);

    assert_int_equal(code, error.code);
    if (code == ERROR_NONE) {
        json_t *root = json_loadb(answer.data, answer.size, 0, NULL);
        const struct directory *directory = cluster_directory(w->cluster);
        json_int_t time_ms;
        json_int_t revision;
        json_int_t schema;
        int disk_full;

        assert_int_equal(json_unpack(root, "{s:I, s:I, s:I, s:b}", "time_ms", &time_ms,
                                     "directory_revision", &revision, "schema", &schema,
                                     "disk_full", &disk_full),
                         0);
        assert_int_equal(schema, schema_of_program.version);
        assert_int_equal(time_ms, w->wall_ms);
        assert_int_equal(revision, directory->revision);
        directory_free(directory);
        code = disk_full ? -1 : code;
        json_decref(root);
    }
    buffer_close(&answer);
    world_settle(w);
    return code;
}

static void the_own_disk_is_watched(void **state)
{
    static const struct {
        uint64_t free_size;
        bool full;
    } steps[] = {
        {8 * MIB, false}, {8 * MIB - 4096, true}, {16 * MIB - 4096, true},
        {0, true},        {16 * MIB, false},      {8 * MIB, false},
    };
    struct error error;
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        w.free_size = steps[i].free_size;
        world_pass(&w, 1000);
        assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":true}"), steps[i].full ? -1 : 0);
        assert_int_equal(status_of(&w, 1).disk_full, steps[i].full);
        assert_int_equal(cluster_check_ready(w.cluster, &error),
                         steps[i].full ? ERROR_UNAVAILABLE : ERROR_NONE);
    }
    assert_int_equal(world_count_logged("The disk of the state directory is full: this member "
                                        "can't store changes until there is space again"),
                     1);
    assert_int_equal(world_count_logged("The disk of the state directory has space again"), 1);
    world_close(&w);
}

static void wrong_heartbeats_change_nothing(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    assert_int_equal(receive(&w, 2, ""), ERROR_INVALID);
    assert_int_equal(receive(&w, 2, "{\"leader\":2}"), ERROR_INVALID);
    assert_int_equal(receive(&w, 2, "{\"leader\":\"2\",\"votes\":true}"), ERROR_INVALID);
    assert_int_equal(receive(&w, 3, "{\"leader\":2,\"votes\":true}"), ERROR_FORBIDDEN);
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":true,\"directory\":{}}"),
                     ERROR_INVALID);
    assert_true(status_of(&w, 2).leads);
    assert_false(w.was_removed);
    world_close(&w);
}

static void directory_body(const struct directory *directory, int64_t revision, size_t n_members,
                           struct buffer *out)
{
    struct directory changed = *directory;

    changed.revision = revision;
    changed.n_members = n_members;
    buffer_append_string(out, "{\"leader\":2,\"votes\":true,\"directory\":");
    directory_encode(&changed, out);
    buffer_append_char(out, '}');
}

/* It can't be stored: the leader is told why, and sends it again. */
static void a_directory_that_has_no_space_is_no_error(void **state)
{
    const struct directory *directory;
    struct buffer newer = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    directory = cluster_directory(w.cluster);
    directory_body(directory, directory->revision + 1, 3, &newer);
    w.free_size = 0;
    assert_int_equal(receive(&w, 2, buffer_string(&newer)), ERROR_NONE);
    assert_int_equal(receive(&w, 2, buffer_string(&newer)), -1);
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":true}"), ERROR_NONE);
    directory_free(directory);
    buffer_close(&newer);
    world_close(&w);
}

static void the_directory_is_sent_to_those_that_lack_it(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    assert_int_equal(w.peers[2].n_directories, 1);
    world_pass(&w, 3000);
    assert_int_equal(w.peers[2].n_directories, 1);
    world_change_records(&w);
    assert_int_equal(w.peers[2].n_directories, 2);
    world_pass(&w, 3000);
    assert_int_equal(w.peers[2].n_directories, 2);
    world_close(&w);
}

/* A leader that was deposed may still send an old one. */
static void only_a_newer_directory_is_taken(void **state)
{
    const struct directory *directory;
    const struct directory *now;
    struct buffer old = {0};
    struct buffer same = {0};
    struct buffer newer = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.revision = 7;
    world_change_records(&w);
    world_set_leader(&w, 2);
    directory = cluster_directory(w.cluster);
    assert_int_equal(directory->revision, 8);
    directory_body(directory, 7, 2, &old);
    directory_body(directory, 8, 2, &same);
    directory_body(directory, 9, 2, &newer);
    assert_int_equal(receive(&w, 2, buffer_string(&old)), ERROR_NONE);
    assert_int_equal(receive(&w, 2, buffer_string(&same)), ERROR_NONE);
    now = cluster_directory(w.cluster);
    assert_ptr_equal(now, directory);
    directory_free(now);
    assert_int_equal(receive(&w, 2, buffer_string(&newer)), ERROR_NONE);
    now = cluster_directory(w.cluster);
    assert_int_equal(now->revision, 9);
    assert_int_equal(now->n_members, 2);
    directory_free(now);
    directory_free(directory);
    buffer_close(&old);
    buffer_close(&same);
    buffer_close(&newer);
    world_close(&w);
}

/* The engine of a member that doesn't vote is never told who leads. */
static void spares_go_by_heartbeats(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":false}"), ERROR_NONE);
    assert_true(status_of(&w, 2).leads);
    /* It was asked, and didn't answer. */
    leadership_suspect(cluster_leadership(w.cluster));
    assert_false(status_of(&w, 2).leads);
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":false}"), ERROR_NONE);
    assert_true(status_of(&w, 2).leads);
    world_pass(&w, 3000);
    assert_true(status_of(&w, 2).leads);
    world_pass(&w, 2000);
    assert_false(status_of(&w, 2).leads);
    /* A voter goes by its engine. */
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":true}"), ERROR_NONE);
    assert_false(status_of(&w, 2).leads);
    /* The engine names a leader, so this member has a vote, although the last heartbeat came before
     * it got the vote. */
    assert_int_equal(receive(&w, 2, "{\"leader\":2,\"votes\":false}"), ERROR_NONE);
    world_set_leader(&w, 2);
    world_set_leader(&w, 0);
    assert_false(status_of(&w, 2).leads);
    world_close(&w);
}

/* -- The timing of elections -------------------------------------------------------------------- */

/* 15 times the latency is ten times the longest way; also while nobody leads. */
static void elections_follow_the_network(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].rtt_us = 5000;
    world_pass(&w, 2000);
    assert_int_equal(w.latency_ms, 30);
    world_set_leader(&w, 0);
    w.peers[3].rtt_us = 201000;
    world_pass(&w, 2000);
    assert_int_equal(w.latency_ms, 134);

    /* It doesn't become less for a moment in which the network is fast. */
    w.peers[3].rtt_us = 5000;
    world_pass(&w, 50000);
    w.peers[3].rtt_us = 150000;
    world_pass(&w, 2000);
    w.peers[3].rtt_us = 5000;
    world_pass(&w, 50000);
    assert_int_equal(w.latency_ms, 134);
    world_pass(&w, 12000);
    assert_int_equal(w.latency_ms, 30);
    world_close(&w);
}

static void pass_terms(struct world *w, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        w->term++;
        world_pass(w, 1000);
    }
}

static void failing_elections_get_more_time(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    pass_terms(&w, 10); /* Each has a leader. */
    world_set_leader(&w, 0);
    pass_terms(&w, 3);
    world_pass(&w, 30000); /* No term begins without a majority. */
    assert_int_equal(w.latency_ms, 30);
    pass_terms(&w, 1);
    assert_int_equal(w.latency_ms, 90);
    pass_terms(&w, 4);
    assert_int_equal(w.latency_ms, LATENCY_MAX_MS);
    pass_terms(&w, 80);
    assert_int_equal(w.latency_ms, LATENCY_MAX_MS);
    world_set_leader(&w, 2);
    world_pass(&w, 62000);
    assert_int_equal(w.latency_ms, 30);

    /* It also returns to a measured latency that is more than half of the limit. */
    w.peers[3].rtt_us = 201000;
    world_pass(&w, 2000);
    world_set_leader(&w, 0);
    pass_terms(&w, 4);
    assert_int_equal(w.latency_ms, LATENCY_MAX_MS);
    world_set_leader(&w, 2);
    world_pass(&w, 62000);
    assert_int_equal(w.latency_ms, 134);
    world_close(&w);
}

/* Else a member that waits for less would take an idle leader for dead. */
static void heartbeats_go_by_the_shortest_latency(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_pass(&w, 2000);
    assert_int_equal(w.heartbeat_ms, 120);
    w.peers[2].latency_ms = 20;
    w.peers[3].latency_ms = 7;
    world_pass(&w, 2000);
    assert_int_equal(w.heartbeat_ms, 28);
    w.peers[3].is_old = true;
    world_pass(&w, 2000);
    assert_int_equal(w.heartbeat_ms, 40);
    w.peers[3].is_old = false;
    w.peers[3].latency_ms = 1000;
    world_pass(&w, 2000);
    assert_int_equal(w.heartbeat_ms, 80);

    /* Those that don't lead send none: their clock goes by their own latency. A new leader
     * doesn't know yet what the others have. */
    world_set_leader(&w, 2);
    assert_int_equal(w.heartbeat_ms, 120);
    w.peers[2].answer = ANSWER_NONE;
    world_set_leader(&w, 1);
    assert_int_equal(w.heartbeat_ms, 40);
    w.peers[2].answer = ANSWER_GOOD;
    world_pass(&w, 4000);
    assert_int_equal(w.heartbeat_ms, 80);
    world_close(&w);
}

/* 20 ms are wanted for a way of 30 ms. */
static void a_setting_that_is_too_small_is_told_once(void **state)
{
    static const char told[] = "The round trip to a member is too long for the setting "
                               "\"latency\": raise it, or remove it";
    struct world w;

    (void)state;
    world_open_fixed(&w, 3, 10);
    w.peers[2].rtt_us = 30000;
    world_pass(&w, 3000);
    assert_int_equal(world_count_logged(told), 0);
    for (unsigned i = 0; i < 3; i++) {
        w.peers[3].rtt_us = 30001;
        world_pass(&w, 2000);
        assert_int_equal(world_count_logged(told), 1);
        w.peers[3].rtt_us = 0;
        world_pass(&w, 2000);
    }
    assert_int_equal(w.latency_ms, LATENCY_MIN_MS); /* A setting is kept. */
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(elections_follow_the_network),
        cmocka_unit_test(failing_elections_get_more_time),
        cmocka_unit_test(heartbeats_go_by_the_shortest_latency),
        cmocka_unit_test(a_setting_that_is_too_small_is_told_once),
        cmocka_unit_test(members_are_heard_every_second),
        cmocka_unit_test(skew_has_the_sign_of_the_members_clock),
        cmocka_unit_test(wrong_answers_are_none),
        cmocka_unit_test(silence_makes_a_member_offline),
        cmocka_unit_test(a_member_that_cannot_be_reached_is_shown_offline_at_once),
        cmocka_unit_test(a_new_leader_forgets_old_answers),
        cmocka_unit_test(late_answers_count_from_when_they_come),
        cmocka_unit_test(answers_that_come_too_late_do_no_harm),
        cmocka_unit_test(full_disks_are_told_once),
        cmocka_unit_test(the_own_disk_is_watched),
        cmocka_unit_test(wrong_heartbeats_change_nothing),
        cmocka_unit_test(a_directory_that_has_no_space_is_no_error),
        cmocka_unit_test(the_directory_is_sent_to_those_that_lack_it),
        cmocka_unit_test(only_a_newer_directory_is_taken),
        cmocka_unit_test(spares_go_by_heartbeats),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
