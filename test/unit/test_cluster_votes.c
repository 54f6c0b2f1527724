/* Votes, on simulated time: what the leader does with them while members die, come back and answer
 * wrongly. A vote is only given or taken after all members were asked anew. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

static void a_dead_voter_is_replaced_once_others_have_answered(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    assert_string_equal(world_roles(&w), "VVVB");
    w.peers[3].answer = ANSWER_REFUSED;
    world_pass(&w, 4000);
    assert_string_equal(w.orders, "");
    assert_int_equal(w.peers[2].n_questions, 1); /* At the start. */
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n4=V n3=S");
    assert_int_equal(w.peers[2].n_questions, 3);
    w.peers[3].answer = ANSWER_GOOD;
    world_pass(&w, 2000);
    assert_string_equal(world_roles(&w), "VVBV");
    world_close(&w);
}

/* Heard of a moment ago, and dead now: neither is it given a vote, nor does a majority count on it. */
static void fresh_silence_stops_changes(void **state)
{
    static const enum world_answer answers[] = {ANSWER_NONE, ANSWER_REFUSED, ANSWER_AS_SET};

    (void)state;
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct world w;

        world_open(&w, 3);
        w.peers[2].answer = answers[i];
        w.peers[2].status = 500;
        w.peers[2].body = "{\"leader\":1}";
        w.records[3].client_only = true;
        world_change_records(&w);
        world_pass(&w, 3000);
        assert_string_equal(w.orders, "");
        assert_int_equal(
            world_count_logged("Postponed a change of votes until more members answer"), 1);
        /* It is back: two voters are left, and both answer. */
        w.peers[2].answer = ANSWER_GOOD;
        world_pass(&w, 3000);
        assert_string_equal(w.orders, "n3=S");
        /* The next change that has to wait is reported again. */
        w.peers[2].answer = answers[i];
        w.records[3].client_only = false;
        world_change_records(&w);
        world_pass(&w, 3000);
        assert_string_equal(w.orders, "n3=S");
        assert_int_equal(
            world_count_logged("Postponed a change of votes until more members answer"), 2);
        world_close(&w);
    }
}

/* Its HTTP server answers, and its engine doesn't hear the leader. */
static void a_voter_that_follows_another_leader_is_silent(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].follows = 0;
    w.records[3].client_only = true;
    world_change_records(&w);
    world_pass(&w, 20000);
    assert_string_equal(w.orders, "");
    w.peers[2].follows = 3;
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "");
    w.peers[2].follows = 1;
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n3=S");
    world_close(&w);
}

static void fewer_voters_are_taken_one_by_one(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.max_voters = "1";
    w.peers[2].answer = w.peers[3].answer = ANSWER_NONE;
    world_change_records(&w);
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "");
    w.peers[2].answer = ANSWER_GOOD;
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n3=B n2=B");
    world_close(&w);
}

/* What was asked before the records changed says nothing about a change that they want. */
static void answers_to_earlier_questions_do_not_count(void **state)
{
    struct world w;
    unsigned n;

    (void)state;
    world_open(&w, 3);
    w.records[3].client_only = true;
    w.peers[3].answer = ANSWER_HELD;
    world_change_records(&w);
    assert_int_equal(w.peers[2].n_questions, 2); /* n2 has answered, n3 not yet. */
    assert_string_equal(w.orders, "");
    w.peers[2].answer = ANSWER_NONE; /* It dies. */
    world_change_records(&w);
    n = w.peers[2].n_questions;
    w.peers[3].answer = ANSWER_GOOD;
    world_pass(&w, 3300); /* The first quorum check waits for the entry of n2. */
    assert_int_equal(w.peers[2].n_questions, n + 1);
    world_pass(&w, 1500);
    assert_string_equal(w.orders, "");
    world_close(&w);
}

/* They come while something else is changed: members are asked again after it. */
static void answers_that_could_not_be_used_are_asked_for_again(void **state)
{
    struct world_task transfer = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[4].answer = ANSWER_HELD;
    w.records[3].client_only = true;
    world_change_records(&w);
    w.hold_orders = true;
    world_begin(&w, &transfer, cluster_transfer, "n2");
    assert_string_equal(w.orders, "n2 leads");
    w.peers[4].answer = ANSWER_GOOD;
    world_settle(&w);
    w.hold_orders = false;
    world_end_order(&w, ERROR_UNAVAILABLE);
    world_pass(&w, 1000);
    assert_int_equal(transfer.n_done, 1);
    assert_string_equal(w.orders, "n2 leads n4=V n3=S");
    world_close(&w);
}

static void a_member_that_joins_is_added_once_its_engine_runs(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 2);
    w.n_members = 3;
    w.peers[3].engine_is_off = true;
    world_change_records(&w);
    world_pass(&w, 3000);
    assert_string_equal(w.orders, "");
    w.peers[3].engine_is_off = false;
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "+n3 n3=B n3=V");
    world_close(&w);
}

/* Raft takes one change at a time. */
static void members_that_join_together_are_added_in_turn(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.max_standbys = "0";
    w.n_members = 6;
    w.hold_orders = true;
    world_change_records(&w);
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "+n4");
    w.hold_orders = false;
    world_end_order(&w, ERROR_NONE);
    world_settle(&w);
    assert_string_equal(w.orders, "+n4 +n5 +n6");
    world_close(&w);
}

/* -- Orders ------------------------------------------------------------------------- */

static void evacuate(struct world *w, unsigned id)
{
    w->records[id].evacuated = true;
    world_change_records(w);
}

static void a_member_is_spared_while_the_others_answer(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_begin(&w, &task, cluster_check_absence, "n2");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_int_equal(w.peers[3].n_questions, 2);
    evacuate(&w, 2);
    world_begin(&w, &task, cluster_settle, "n2");
    assert_int_equal(task.n_done, 1);
    assert_string_equal(w.orders, ""); /* Nobody can take its vote. */
    /* The other one dies: the evacuated member still makes a majority, and all keep their votes. */
    w.peers[3].answer = ANSWER_REFUSED;
    world_pass(&w, 7000);
    assert_string_equal(w.orders, "");
    world_close(&w);
}

static void an_evacuated_leader_hands_over(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    world_begin(&w, &task, cluster_check_absence, "n1");
    assert_int_equal(task.task.error.code, ERROR_NONE);
    w.hold_orders = true;
    evacuate(&w, 1);
    world_begin(&w, &task, cluster_settle, "n1");
    assert_int_equal(task.n_done, 0);
    world_end_order(&w, ERROR_NONE);
    world_settle(&w);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NOT_LEADER); /* It still has its vote. */
    assert_string_equal(w.orders, "n2 leads");
    world_close(&w);
}

#define SAYS(ERROR, WORDS) assert_non_null(strstr((ERROR).message, WORDS))

/* The engine of n3 doesn't follow, though n3 answers heartbeats: that never mends itself. */
static void an_order_that_cannot_be_carried_out_is_refused(void **state)
{
    struct world_task spare = {0};
    struct world_task remove = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[3].follows = 0;
    remove.task.force = true;
    world_begin(&w, &spare, cluster_check_absence, "n2");
    world_begin(&w, &remove, cluster_remove, "n2");
    world_pass(&w, 10000);
    assert_int_equal(spare.n_done, 0);
    assert_int_equal(remove.n_done, 0);
    world_pass(&w, 4000);
    assert_int_equal(spare.n_done, 1);
    assert_int_equal(spare.task.error.code, ERROR_FORBIDDEN);
    SAYS(spare.task.error, "Member \"n2\" can't be removed or evacuated now");
    SAYS(spare.task.error, "store changes: n3.");
    assert_int_equal(remove.n_done, 1);
    assert_int_equal(remove.task.error.code, ERROR_FORBIDDEN);
    assert_string_equal(w.orders, "");
    assert_false(w.records[2].removed);
    world_close(&w);
}

/* Who doesn't vote can't be the reason. */
static void only_voters_are_named_as_the_reason(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[3].follows = 0;
    w.peers[4].answer = ANSWER_REFUSED;
    world_begin(&w, &task, cluster_check_absence, "n2");
    world_pass(&w, 14000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_FORBIDDEN);
    SAYS(task.task.error, "store changes: n3. Nothing was changed");
    world_close(&w);
}

static void an_order_waits_until_a_dead_voter_has_lost_its_vote(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[3].answer = ANSWER_REFUSED;
    world_begin(&w, &task, cluster_remove, "n2");
    world_pass(&w, 3000);
    assert_int_equal(task.n_done, 0);
    world_pass(&w, 4000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.orders, "n3=S n2=S -n2");
    world_close(&w);
}

static void an_evacuation_beside_a_dead_member_leaves_one_voter(void **state)
{
    struct world_task check = {0};
    struct world_task settling = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[3].answer = ANSWER_REFUSED;
    world_begin(&w, &check, cluster_check_absence, "n2");
    world_pass(&w, 7000);
    assert_int_equal(check.n_done, 1);
    assert_int_equal(check.task.error.code, ERROR_NONE);
    evacuate(&w, 2);
    world_begin(&w, &settling, cluster_settle, "n2");
    world_pass(&w, 3000);
    assert_int_equal(settling.n_done, 1);
    assert_int_equal(settling.task.error.code, ERROR_NONE);
    assert_string_equal(w.orders, "n3=S n2=B");
    world_close(&w);
}

static void the_last_member_that_serves_is_not_spared(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 2);
    evacuate(&w, 2);
    assert_string_equal(w.orders, "n2=B");
    world_begin(&w, &task, cluster_check_absence, "n1");
    world_pass(&w, 14000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_FORBIDDEN);
    SAYS(task.task.error, "no other member can take its place");
    world_close(&w);
}

static void a_member_is_removed_after_its_vote(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_begin(&w, &task, cluster_remove, "n3");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.orders, "n3=S -n3");
    assert_true(w.records[3].removed);
    world_begin(&w, &task, cluster_remove, "n3");
    assert_int_equal(task.task.error.code, ERROR_NOT_FOUND);
    world_close(&w);
}

/* Raft still has a voter that the records don't: its vote is taken with the same care. */
static void a_voter_without_a_record_loses_its_vote_first(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[2].answer = ANSWER_NONE;
    w.records[3].removed = true;
    world_change_records(&w);
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "");
    w.peers[2].answer = ANSWER_GOOD;
    world_pass(&w, 3000);
    assert_string_equal(w.orders, "n3=S -n3");
    world_close(&w);
}

/* -- Leadership that is lost ------------------------------------------------------------ */

static void a_leader_that_is_deposed_gives_no_more_orders(void **state)
{
    static const int codes[] = {ERROR_NONE, ERROR_NOT_LEADER, ERROR_TIMEOUT};

    (void)state;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        struct world w;

        world_open(&w, 4);
        w.hold_orders = true;
        w.records[3].evacuated = true;
        world_change_records(&w);
        assert_string_equal(w.orders, "n4=V");
        world_set_leader(&w, 2);
        world_pass(&w, 3000);
        world_end_order(&w, codes[i]);
        world_pass(&w, 3000);
        assert_string_equal(w.orders, "n4=V");
        /* It leads again, and looks at what became of the order. */
        w.hold_orders = false;
        world_set_leader(&w, 1);
        world_pass(&w, 2000);
        assert_string_equal(w.orders, codes[i] == ERROR_NONE ? "n4=V n3=S" : "n4=V n4=V n3=S");
        world_close(&w);
    }
}

/* Another member led in between, and an evacuation was recorded there. */
static void a_leader_reads_the_records_anew(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    world_set_leader(&w, 2);
    w.records[3].evacuated = true;
    w.revision++;
    world_set_leader(&w, 1);
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n4=V n3=S");
    world_close(&w);
}

/* An engine that refuses at once isn't asked again at once. */
static void a_failed_change_is_tried_once_a_second(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.hold_orders = true;
    w.records[3].evacuated = true;
    world_change_records(&w);
    for (unsigned i = 0; i < 3; i++) {
        assert_non_null(w.order);
        world_end_order(&w, ERROR_BUSY);
        world_settle(&w);
        assert_null(w.order);
        world_pass(&w, 1000);
    }
    assert_string_equal(w.orders, "n4=V n4=V n4=V n4=V");
    world_close(&w);
}

static void tasks_end_when_leadership_is_lost(void **state)
{
    struct world_task spare = {0};
    struct world_task remove = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.peers[3].answer = ANSWER_HELD;
    world_begin(&w, &spare, cluster_check_absence, "n2");
    world_begin(&w, &remove, cluster_remove, "n2");
    world_set_leader(&w, 3);
    assert_int_equal(spare.n_done, 1); /* The new leader gets the order, and looks itself. */
    assert_int_equal(spare.task.error.code, ERROR_NONE);
    assert_int_equal(remove.n_done, 1);
    assert_int_equal(remove.task.error.code, ERROR_NOT_LEADER);
    w.peers[3].answer = ANSWER_GOOD;
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "");
    world_close(&w);
}

/* A busy member doesn't take over in time, and the one that is to be removed leads again. */
static void a_leader_that_stays_is_removed_nevertheless(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.hold_orders = true;
    world_begin(&w, &task, cluster_remove, "n1");
    assert_string_equal(w.orders, "n2 leads");
    world_set_leader(&w, 0);
    world_end_order(&w, ERROR_TIMEOUT);
    world_set_leader(&w, 1);
    world_pass(&w, 3000);
    assert_string_equal(w.orders, "n2 leads n2 leads");
    world_set_leader(&w, 2);
    world_end_order(&w, ERROR_NONE);
    world_pass(&w, 1000);
    assert_int_equal(task.n_done, 1);
    world_close(&w);
}

static void a_full_disk_moves_votes_and_leadership(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[2].disk_full = true;
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "n4=V n2=S");
    w.free_size = 0;
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "n4=V n2=S n3 leads");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_voter_is_replaced_once_others_have_answered),
        cmocka_unit_test(fresh_silence_stops_changes),
        cmocka_unit_test(a_voter_that_follows_another_leader_is_silent),
        cmocka_unit_test(fewer_voters_are_taken_one_by_one),
        cmocka_unit_test(answers_to_earlier_questions_do_not_count),
        cmocka_unit_test(answers_that_could_not_be_used_are_asked_for_again),
        cmocka_unit_test(a_member_that_joins_is_added_once_its_engine_runs),
        cmocka_unit_test(a_member_is_spared_while_the_others_answer),
        cmocka_unit_test(an_evacuated_leader_hands_over),
        cmocka_unit_test(an_order_that_cannot_be_carried_out_is_refused),
        cmocka_unit_test(only_voters_are_named_as_the_reason),
        cmocka_unit_test(an_order_waits_until_a_dead_voter_has_lost_its_vote),
        cmocka_unit_test(an_evacuation_beside_a_dead_member_leaves_one_voter),
        cmocka_unit_test(the_last_member_that_serves_is_not_spared),
        cmocka_unit_test(a_member_is_removed_after_its_vote),
        cmocka_unit_test(a_voter_without_a_record_loses_its_vote_first),
        cmocka_unit_test(a_leader_that_is_deposed_gives_no_more_orders),
        cmocka_unit_test(a_leader_reads_the_records_anew),
        cmocka_unit_test(a_failed_change_is_tried_once_a_second),
        cmocka_unit_test(tasks_end_when_leadership_is_lost),
        cmocka_unit_test(a_leader_that_stays_is_removed_nevertheless),
        cmocka_unit_test(a_full_disk_moves_votes_and_leadership),
        cmocka_unit_test(members_that_join_together_are_added_in_turn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
