/* Leadership and members that go, on simulated time: what is refused, what is tried again, and what
 * an order waits for. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

static void expect_error(const struct world_task *task, int code, const char *words)
{
    assert_int_equal(task->n_done, 1);
    assert_int_equal(task->task.error.code, code);
    if (strstr(task->task.error.message, words) == NULL) {
        fail_msg("\"%s\" doesn't say \"%s\"", task->task.error.message, words);
    }
}

/* -- Leadership ------------------------------------------------------------------------- */

static void the_voter_that_was_heard_last_takes_over(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[2].answer = ANSWER_HELD;
    world_pass(&w, 2000);
    world_begin(&w, &task, cluster_transfer, "");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.orders, "n3 leads");
    world_close(&w);
}

static void each_voter_is_asked_once_to_take_over(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.hold_orders = true;
    world_begin(&w, &task, cluster_transfer, "");
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(task.n_done, 0);
        world_end_order(&w, ERROR_TIMEOUT);
        world_pass(&w, 2000);
    }
    expect_error(&task, ERROR_UNAVAILABLE, "No other voter took over leadership");
    assert_string_equal(w.orders, "n2 leads n3 leads");
    world_close(&w);
}

static void who_cannot_lead_is_not_asked(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    world_begin(&w, &task, cluster_transfer, "n9");
    expect_error(&task, ERROR_NOT_FOUND, "Cluster member not found");
    world_begin(&w, &task, cluster_transfer, "n4");
    expect_error(&task, ERROR_UNAVAILABLE, "it isn't a voter, or isn't online");
    /* This leader has never heard of it. */
    w.peers[3].answer = ANSWER_REFUSED;
    world_set_leader(&w, 2);
    world_set_leader(&w, 1);
    world_begin(&w, &task, cluster_transfer, "n3");
    expect_error(&task, ERROR_UNAVAILABLE, "it isn't a voter, or isn't online");
    world_close(&w);

    /* It was heard of, and is silent for longer than the threshold. Nobody can replace it. */
    world_open(&w, 2);
    w.peers[2].answer = ANSWER_NONE;
    world_pass(&w, 7000);
    world_begin(&w, &task, cluster_transfer, "n2");
    expect_error(&task, ERROR_UNAVAILABLE, "it isn't a voter, or isn't online");
    assert_string_equal(w.orders, "");
    world_close(&w);
}

/* -- Membership --------------------------------------------------------------------------- */

static void the_last_member_is_not_removed(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 1);
    task.task.force = true;
    world_begin(&w, &task, cluster_remove, "n1");
    expect_error(&task, ERROR_FORBIDDEN, "The last member can't be removed");
    world_close(&w);
}

static void a_member_that_is_offline_is_removed_by_force(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[4].answer = ANSWER_REFUSED;
    world_pass(&w, 7000);
    world_begin(&w, &task, cluster_remove, "n4");
    expect_error(&task, ERROR_FORBIDDEN, "remove it with --force");
    assert_false(w.records[4].removed);
    task.task.force = true;
    world_begin(&w, &task, cluster_remove, "n4");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_true(w.records[4].removed);
    assert_int_equal(world_count_logged("Failed telling a removed member to stop"), 1);
    world_close(&w);
}

static void one_member_is_removed_at_a_time(void **state)
{
    struct world_task first = {0};
    struct world_task second = {0};
    struct world w;

    (void)state;
    world_open(&w, 5);
    w.hold_orders = true;
    world_begin(&w, &first, cluster_remove, "n3");
    assert_string_equal(w.orders, "n4=V");
    w.peers[2].answer = ANSWER_HELD;
    w.hold_orders = false;
    world_end_order(&w, ERROR_NONE);
    world_begin(&w, &second, cluster_remove, "n5");
    expect_error(&second, ERROR_BUSY, "Another member is being removed");
    assert_int_equal(first.n_done, 0);
    w.peers[2].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_int_equal(first.n_done, 1);
    assert_int_equal(first.task.error.code, ERROR_NONE);
    world_begin(&w, &second, cluster_remove, "n5");
    assert_int_equal(second.task.error.code, ERROR_NONE);
    assert_true(w.records[5].removed);
    world_close(&w);
}

/* It stops at once when it is told, and its answer is lost. */
static void a_member_that_closes_the_connection_was_told(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.hold_orders = true;
    world_begin(&w, &task, cluster_remove, "n3");
    w.peers[3].answer = ANSWER_BROKEN;
    w.hold_orders = false;
    world_end_order(&w, ERROR_NONE);
    world_pass(&w, 2000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_int_equal(world_count_logged("Failed telling a removed member to stop"), 0);
    world_close(&w);
}

/* The next leader removes this member, which stops before it gets the answer; or the answer says that
 * there is no such member any more. */
static void a_leader_that_was_removed_has_succeeded(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        w.hold_orders = true;
        world_begin(&w, &task, cluster_remove, "n1");
        assert_string_equal(w.orders, "n2 leads");
        w.peers[2].answer = ANSWER_HELD;
        world_end_order(&w, ERROR_NONE);
        world_settle(&w);
        assert_int_equal(task.n_done, 0);
        if (i == 0) {
            cluster_receive_removal(w.cluster);
            assert_true(w.was_removed);
        }
        w.peers[2].answer = i == 1 ? ANSWER_AS_SET : ANSWER_BROKEN;
        w.peers[2].status = 404;
        w.peers[2].body = "{\"error\":\"Cluster member not found\"}";
        world_settle(&w);
        if (i == 2) { /* That leader has died: the next one is asked. */
            assert_int_equal(task.n_done, 0);
            world_set_leader(&w, 3);
            assert_string_equal(w.peers[3].asked, "DELETE /1.0/cluster/members/n1 ");
        }
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        world_close(&w);
    }
}

/* Whoever leads next removes this member, in the way that was asked for. */
static void the_next_leader_is_asked_with_the_same_force(void **state)
{
    (void)state;
    for (unsigned force = 0; force < 2; force++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        task.task.force = force;
        w.peers[2].answer = ANSWER_HELD;
        world_begin(&w, &task, cluster_remove, "n1");
        w.peers[2].answer = ANSWER_GOOD;
        world_pass(&w, 1000);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        assert_string_equal(w.orders, "n2 leads");
        assert_string_equal(w.peers[2].asked, force ? "DELETE /1.0/cluster/members/n1?force=1 "
                                                    : "DELETE /1.0/cluster/members/n1 ");
        world_close(&w);
    }
}

/* Who leads next loses leadership, too, before it has removed this member. */
static void the_leader_after_the_next_is_asked(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.hold_orders = true;
    world_begin(&w, &task, cluster_remove, "n1");
    w.peers[2].answer = ANSWER_HELD;
    world_end_order(&w, ERROR_NONE);
    world_settle(&w);
    assert_int_equal(w.peers[2].n_asked, 1);
    w.peers[2].answer = ANSWER_AS_SET;
    w.peers[2].status = 421;
    w.peers[2].body = "{\"error\":\"This member doesn't lead\"}";
    world_set_leader(&w, 3);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.peers[3].asked, "DELETE /1.0/cluster/members/n1 ");
    world_close(&w);
}

/* This member is to hand over leadership before it leaves. It loses leadership instead, and regains
 * it while the other voters are silent. */
static void a_removal_is_checked_again_after_a_change_of_leader(void **state)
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
    w.peers[2].answer = w.peers[3].answer = ANSWER_NONE;
    world_set_leader(&w, 1);
    world_pass(&w, 20000);
    expect_error(&task, ERROR_FORBIDDEN, "the cluster would have no majority");
    assert_string_equal(w.orders, "n2 leads");
    world_close(&w);
}

/* Somebody else did it meanwhile, or it was done by a try that was cut off. */
static void a_record_that_is_gone_is_removed(void **state)
{
    static const struct {
        int store_error;
        int code;
    } examples[] = {{ERROR_NOT_FOUND, ERROR_NONE},
                    {ERROR_TIMEOUT, ERROR_TIMEOUT},
                    {ERROR_UNKNOWN_OUTCOME, ERROR_NOT_LEADER}};

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        w.store_error = examples[i].store_error;
        world_begin(&w, &task, cluster_remove, "n3");
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, examples[i].code);
        assert_string_equal(w.peers[3].asked,
                            examples[i].code == ERROR_NONE
                                ? "POST /internal/cluster/removed {\"deleted\":true}"
                                : "");
        world_close(&w);
    }
}

/* -- Evacuation ----------------------------------------------------------------------------- */

static void an_evacuation_waits_for_the_vote_to_move(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[2].answer = ANSWER_HELD;
    w.records[3].evacuated = true;
    w.revision++;
    world_begin(&w, &task, cluster_settle, "n3");
    assert_int_equal(task.n_done, 0); /* Members are asked. */
    w.hold_orders = true;
    w.peers[2].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_string_equal(w.orders, "n4=V");
    world_pass(&w, 4000);
    assert_int_equal(task.n_done, 0);
    /* A new voter that takes longer is brought up to date afterwards. */
    world_pass(&w, 2000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    world_close(&w);
}

/* The records are being read when an evacuation is recorded: what comes of that is too old. */
static void an_evacuation_waits_for_its_own_record(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.hold_store = true;
    cluster_refresh(w.cluster);
    world_settle(&w);
    w.records[3].evacuated = true;
    w.revision++;
    world_begin(&w, &task, cluster_settle, "n3");
    w.peers[2].answer = ANSWER_HELD;
    w.hold_store = false;
    world_settle(&w);
    assert_int_equal(task.n_done, 0);
    assert_string_equal(w.orders, "");
    w.peers[2].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_int_equal(task.n_done, 1);
    assert_string_equal(w.orders, "n4=V n3=S");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_voter_that_was_heard_last_takes_over),
        cmocka_unit_test(each_voter_is_asked_once_to_take_over),
        cmocka_unit_test(who_cannot_lead_is_not_asked),
        cmocka_unit_test(the_last_member_is_not_removed),
        cmocka_unit_test(a_member_that_is_offline_is_removed_by_force),
        cmocka_unit_test(one_member_is_removed_at_a_time),
        cmocka_unit_test(a_member_that_closes_the_connection_was_told),
        cmocka_unit_test(a_leader_that_was_removed_has_succeeded),
        cmocka_unit_test(an_evacuation_waits_for_the_vote_to_move),
        cmocka_unit_test(an_evacuation_waits_for_its_own_record),
        cmocka_unit_test(the_next_leader_is_asked_with_the_same_force),
        cmocka_unit_test(the_leader_after_the_next_is_asked),
        cmocka_unit_test(a_removal_is_checked_again_after_a_change_of_leader),
        cmocka_unit_test(a_record_that_is_gone_is_removed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
