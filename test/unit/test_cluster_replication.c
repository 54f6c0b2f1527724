/* Members that answer heartbeats but don't keep up with the log, on simulated time. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

#define STALLED "A member doesn't keep up with the log"

static void expect_stall(struct world *w, uint64_t id, const char *cause)
{
    struct cluster_status status;

    cluster_get_status(w->cluster, id, &status);
    status.stall[strcspn(status.stall, ":")] = '\0';
    assert_string_equal(status.stall, cause);
}

static void expect_health(struct world *w, const char *expected)
{
    struct roles_health health;
    char line[256];

    cluster_get_health(w->cluster, &health, line, sizeof line);
    assert_string_equal(line, expected);
}

static void open_without_standbys(struct world *w, size_t n_members)
{
    world_open(w, n_members);
    w->max_standbys = "0";
    world_change_records(w);
    w->orders[0] = '\0';
}

/* Clients append 10 entries a second. */
static void write_for(struct world *w, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        w->progress.last_index += 10;
        world_pass(w, 1000);
    }
}

static void a_mute_voter_does_not_count(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].is_mute = true;
    world_pass(&w, 4000);
    expect_stall(&w, 2, "");
    world_pass(&w, 1000);
    expect_stall(&w, 2, "Doesn't replicate");
    expect_health(&w, "Survives no failure: unblock n2.");
    assert_true(w.peers[2].is_told_stalled);
    assert_false(w.peers[3].is_told_stalled);
    w.peers[2].is_mute = false;
    expect_health(&w, "Survives 1 more failure.");
    world_pass(&w, 1000);
    assert_false(w.peers[2].is_told_stalled);
    assert_string_equal(w.orders, "");
    world_close(&w);
}

static void only_an_idle_log_gets_probes(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    write_for(&w, 20);
    assert_int_equal(w.progress.n_probes, 0);
    world_pass(&w, 20000);
    assert_int_equal(w.progress.n_probes, 4);
    world_close(&w);
}

static void a_frozen_voter_stands_by_until_it_recovers(void **state)
{
    struct world w;

    (void)state;
    open_without_standbys(&w, 4);
    w.peers[2].is_frozen = true;
    world_pass(&w, 60000);
    assert_string_equal(w.orders, "n4=B n4=V n2=B");
    expect_stall(&w, 2, "Doesn't store changes");
    expect_health(&w, "Survives 1 more failure.");
    w.peers[2].is_frozen = false;
    world_pass(&w, 1000);
    assert_string_equal(world_roles(&w), "VSVV");
    world_close(&w);
}

static void a_frozen_leader_hands_over(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[1].is_frozen = true;
    world_pass(&w, 11000);
    assert_string_equal(w.orders, "n2 leads");
    world_close(&w);
}

static void the_vote_stays_for_the_offline_threshold(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.offline_threshold = "30";
    world_change_records(&w);
    w.peers[2].is_mute = true;
    world_pass(&w, 29000);
    expect_health(&w, "Survives no failure: n4 will get the vote of n2.");
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "n4=V n2=B");
    world_close(&w);
}

static void a_slow_member_does_not_flap(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].n_lacking = 40;
    write_for(&w, 60);
    assert_int_equal(world_count_logged(STALLED), 0);
    for (unsigned i = 0; i < 3; i++) {
        w.peers[2].n_lacking = 70;
        write_for(&w, 20);
        w.peers[2].n_lacking = 40;
        write_for(&w, 20);
        expect_stall(&w, 2, "Catching up");
    }
    w.peers[2].n_lacking = 5;
    write_for(&w, 2);
    expect_stall(&w, 2, "");
    assert_int_equal(world_count_logged(STALLED), 1);
    world_close(&w);
}

static void a_pause_of_the_own_engine_blames_nobody(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].n_lacking = 1;
    write_for(&w, 2);
    w.engine_hangs = true;
    world_pass(&w, 20000);
    expect_stall(&w, 2, "");
    world_close(&w);
}

static void a_member_names_its_hanging_engine(void **state)
{
    struct error error;
    struct world w;

    (void)state;
    world_open(&w, 2);
    w.engine_hangs = true;
    world_set_leader(&w, 0);
    world_pass(&w, 5000);
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_UNAVAILABLE);
    assert_non_null(strstr(error.message, "The engine of n1 doesn't answer: check its disk"));
    world_close(&w);
}

static void a_new_leader_adopts_the_verdict(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 3);
    w.peers[2].is_mute = true;
    w.peers[2].was_stalled = true;
    w.peers[3].was_stalled = true;
    world_set_leader(&w, 1);
    expect_health(&w, "Survives no failure: unblock n2.");
    world_close(&w);
}

/* In the next tests a member has failed too recently to count as stalled. */
static void a_removal_does_not_rely_on_a_frozen_voter(void **state)
{
    (void)state;
    for (int force = 0; force <= 1; force++) {
        struct world_task task = {.task.force = force};
        struct world w;

        world_open(&w, 3);
        w.peers[2].is_frozen = true;
        world_begin(&w, &task, cluster_remove, "n3");
        world_pass(&w, 4000);
        assert_string_equal(w.orders, "");
        world_pass(&w, 10000);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        assert_string_equal(w.orders, "n2=B n3=S -n3");
        world_close(&w);
    }
}

static void a_refusal_tells_whether_something_was_changed(void **state)
{
    static const char *const texts[] = {"n2. Nothing was changed", "n2. An interrupted attempt"};

    (void)state;
    for (int has_begun = 0; has_begun <= 1; has_begun++) {
        struct world_task task = {.task.has_begun = has_begun};
        struct world w;

        world_open(&w, 3);
        w.offline_threshold = "60";
        world_change_records(&w);
        w.peers[2].is_mute = true;
        world_begin(&w, &task, cluster_remove, "n3");
        world_pass(&w, 15000);
        assert_int_equal(task.task.error.code, ERROR_FORBIDDEN);
        assert_non_null(strstr(task.task.error.message, texts[has_begun]));
        assert_string_equal(w.orders, "");
        world_close(&w);
    }
}

static void more_voters_are_only_members_that_store(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 6);
    w.peers[4].is_frozen = true;
    w.max_voters = "5";
    world_change_records(&w);
    world_pass(&w, 20000);
    assert_string_equal(w.orders, "n5=V n6=B n6=V");
    world_close(&w);
}

static void a_mute_spare_is_tried_once(void **state)
{
    struct world w;

    (void)state;
    open_without_standbys(&w, 5);
    w.peers[4].is_mute = true;
    w.peers[2].answer = ANSWER_REFUSED;
    world_pass(&w, 60000);
    assert_string_equal(w.orders, "n4=B n5=B n5=V n2=S");
    world_close(&w);
}

static void an_evacuation_does_not_rely_on_an_untried_spare(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    open_without_standbys(&w, 4);
    w.peers[2].is_frozen = true;
    world_begin(&w, &task, cluster_check_absence, "n3");
    world_pass(&w, 4000);
    assert_int_equal(task.n_done, 0);
    world_pass(&w, 5000);
    assert_string_equal(world_roles(&w), "VBVV");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    world_close(&w);
}

static void an_evacuation_lasts_while_the_majority_needs_the_member(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[2].is_frozen = true;
    w.hold_orders = true;
    w.records[3].evacuated = true;
    w.revision++;
    world_begin(&w, &task, cluster_settle, "n3");
    world_pass(&w, 8000);
    assert_int_equal(task.n_done, 0);
    w.hold_orders = false;
    world_end_order(&w, ERROR_NONE);
    world_pass(&w, 4000);
    assert_string_equal(world_roles(&w), "VBVV");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    world_close(&w);
}

static void a_leader_of_frozen_voters_is_not_ready(void **state)
{
    struct error error;
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].is_frozen = true;
    write_for(&w, 6);
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_NONE);
    w.peers[3].is_frozen = true;
    write_for(&w, 6);
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_UNAVAILABLE);
    world_close(&w);
}

static void leadership_goes_to_the_newest_log(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].is_frozen = true;
    write_for(&w, 1);
    world_begin(&w, &task, cluster_transfer, "");
    assert_string_equal(w.orders, "n3 leads");
    world_set_leader(&w, 1);
    write_for(&w, 6);
    world_begin(&w, &task, cluster_transfer, "n2");
    assert_string_equal(
        task.task.error.message,
        "Member \"n2\" can't lead. Doesn't store changes: check its disk and its log");
    world_close(&w);
}

static void a_repeated_transfer_moves_leadership_once(void **state)
{
    struct world_task task = {.task.has_begun = true};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_begin(&w, &task, cluster_transfer, "");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.orders, "");
    world_pass(&w, 10000); /* No recent attempt has made n1 the leader. */
    world_begin(&w, &task, cluster_transfer, "");
    assert_string_equal(w.orders, "n2 leads");
    world_close(&w);
}

/* n2 hands it back, as a member does that can't serve the schema. */
static void a_repeated_transfer_doesnt_bounce(void **state)
{
    struct world_task task = {.task.has_begun = true};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_begin(&w, &task, cluster_transfer, "n2");
    assert_string_equal(w.orders, "");
    assert_int_equal(task.task.error.code, ERROR_UNAVAILABLE);
    assert_non_null(strstr(task.task.error.message, "or has handed it back"));
    assert_false(task.task.has_begun);
    world_begin(&w, &task, cluster_transfer, "n2"); /* A new request. */
    assert_string_equal(w.orders, "n2 leads");
    world_close(&w);
}

static void readiness_needs_a_leader_and_its_consent(void **state)
{
    static const char heartbeat[] = "{\"leader\":2,\"votes\":true,\"stall\":\"Catching up\"}";
    struct buffer answer = {0};
    struct error error;
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    world_pass(&w, 4900);
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_NONE);
    world_pass(&w, 100);
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_UNAVAILABLE);
    world_set_leader(&w, 2);
    assert_int_equal(
        cluster_receive_heartbeat(w.cluster, 2, heartbeat, strlen(heartbeat), &answer, &error),
        ERROR_NONE);
    assert_non_null(strstr(buffer_string(&answer), "\"stalled\":true"));
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_UNAVAILABLE);
    assert_string_equal(error.message, "Member \"n1\" is blocked. Catching up");
    world_pass(&w, 5000); /* As under a leader of an older release. */
    assert_int_equal(cluster_check_ready(w.cluster, &error), ERROR_NONE);
    buffer_close(&answer);
    world_close(&w);
}

static bool is_cut_off(struct world *w)
{
    struct world_task task = {0};

    world_begin(w, &task, cluster_survey, NULL);
    world_pass(w, 1000);
    assert_int_equal(task.n_done, 1);
    return cluster_is_cut_off(w->cluster);
}

static void an_election_differs_from_a_lost_majority(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    w.peers[2].answer = ANSWER_NONE;
    assert_false(is_cut_off(&w));
    world_close(&w);
    world_open(&w, 2);
    w.peers[2].answer = ANSWER_NONE;
    assert_true(is_cut_off(&w));
    world_close(&w);
}

static void a_member_names_the_leader_that_it_cannot_reach(void **state)
{
    struct error error;
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    w.peers[2].answer = ANSWER_NONE;
    w.peers[3].follows = 2;
    world_pass(&w, 2000);
    assert_true(is_cut_off(&w));
    leadership_explain(cluster_leadership(w.cluster), &error);
    assert_non_null(strstr(error.message, "Member n1 is cut off from the leader, n2: "));
    assert_non_null(strstr(error.message, "connected, but no answer; n3"));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mute_voter_does_not_count),
        cmocka_unit_test(only_an_idle_log_gets_probes),
        cmocka_unit_test(a_frozen_voter_stands_by_until_it_recovers),
        cmocka_unit_test(a_frozen_leader_hands_over),
        cmocka_unit_test(the_vote_stays_for_the_offline_threshold),
        cmocka_unit_test(a_slow_member_does_not_flap),
        cmocka_unit_test(a_pause_of_the_own_engine_blames_nobody),
        cmocka_unit_test(a_member_names_its_hanging_engine),
        cmocka_unit_test(a_new_leader_adopts_the_verdict),
        cmocka_unit_test(a_removal_does_not_rely_on_a_frozen_voter),
        cmocka_unit_test(a_refusal_tells_whether_something_was_changed),
        cmocka_unit_test(more_voters_are_only_members_that_store),
        cmocka_unit_test(a_mute_spare_is_tried_once),
        cmocka_unit_test(an_evacuation_does_not_rely_on_an_untried_spare),
        cmocka_unit_test(an_evacuation_lasts_while_the_majority_needs_the_member),
        cmocka_unit_test(a_leader_of_frozen_voters_is_not_ready),
        cmocka_unit_test(leadership_goes_to_the_newest_log),
        cmocka_unit_test(a_repeated_transfer_moves_leadership_once),
        cmocka_unit_test(a_repeated_transfer_doesnt_bounce),
        cmocka_unit_test(readiness_needs_a_leader_and_its_consent),
        cmocka_unit_test(an_election_differs_from_a_lost_majority),
        cmocka_unit_test(a_member_names_the_leader_that_it_cannot_reach),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
