/* What the leader makes of the records and settings, and of what it hears, on simulated time. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

static bool is_online(struct world *w, uint64_t id)
{
    struct cluster_status status;

    cluster_get_status(w->cluster, id, &status);
    assert_int_equal(status.known, status.online);
    return status.online;
}

/* -- Records and settings ------------------------------------------------------------- */

static void a_failure_domain_without_a_voter_gets_one(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.records[4].failure_domain = "room-2";
    world_change_records(&w);
    assert_string_equal(w.orders, "n4=V n3=B");
    world_close(&w);
}

static void the_number_of_standbys_is_a_setting(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 6);
    w.max_standbys = "1";
    world_change_records(&w);
    assert_string_equal(w.orders, "n5=S");
    w.max_standbys = "3";
    world_change_records(&w);
    assert_string_equal(w.orders, "n5=S n5=B n6=B");
    world_close(&w);
}

static void a_member_is_offline_after_the_threshold_that_is_set(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.offline_threshold = "20";
    world_change_records(&w);
    w.peers[3].answer = ANSWER_NONE;
    world_pass(&w, 18000);
    assert_true(is_online(&w, 3));
    assert_string_equal(w.orders, "");
    world_pass(&w, 4000);
    assert_string_equal(w.orders, "n4=V n3=S");
    world_close(&w);
}

/* Another member led meanwhile. What this one knew before would have it change the votes. */
static void nothing_is_changed_by_old_records(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.records[3].evacuated = true;
    world_change_records(&w);
    assert_string_equal(w.orders, "n4=V n3=S");
    world_set_leader(&w, 2);
    w.records[3].evacuated = false;
    w.revision++;
    w.servers[2].role = RAFT_VOTER;
    w.servers[3].role = RAFT_STANDBY;
    w.hold_store = true;
    world_set_leader(&w, 1);
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n4=V n3=S");
    w.hold_store = false;
    world_pass(&w, 2000);
    assert_string_equal(w.orders, "n4=V n3=S");
    world_close(&w);
}

/* Else a member that was removed could still come in, and a new one couldn't. */
static void the_endpoint_is_told_of_each_change(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    assert_int_equal(w.known_revision, w.revision);
    w.n_members = 4;
    world_change_records(&w);
    assert_int_equal(w.known_revision, w.revision);
    w.records[4].removed = true;
    world_change_records(&w);
    assert_int_equal(w.known_revision, w.revision);
    world_close(&w);
}

/* -- Members ------------------------------------------------------------------------------ */

/* It hears nothing of itself, whoever leads. */
static void the_own_member_is_online(void **state)
{
    static const uint64_t leaders[] = {1, 2, 0};

    (void)state;
    for (size_t i = 0; i < sizeof leaders / sizeof leaders[0]; i++) {
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, leaders[i]);
        world_pass(&w, 10000);
        assert_true(is_online(&w, 1));
        world_close(&w);
    }
}

/* Nobody else may write. */
static void the_store_is_told_whether_this_member_leads(void **state)
{
    static const uint64_t leaders[] = {1, 2, 1, 0, 1};
    struct world w;

    (void)state;
    world_open(&w, 3);
    for (size_t i = 0; i < sizeof leaders / sizeof leaders[0]; i++) {
        world_set_leader(&w, leaders[i]);
        assert_int_equal(w.store_leads, leaders[i] == 1);
    }
    world_close(&w);
}

static void a_new_leader_is_heard_at_once(void **state)
{
    struct world w;
    unsigned n;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    n = w.peers[3].n_heartbeats;
    world_set_leader(&w, 1);
    assert_int_equal(w.peers[3].n_heartbeats, n + 1);
    world_close(&w);
}

/* Those that don't lead send no heartbeats, and know the way to each other. */
static void a_member_that_does_not_lead_says_whom_it_cannot_reach(void **state)
{
    struct cluster_status status;
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    w.peers[3].failure = "no route to host";
    cluster_get_status(w.cluster, 3, &status);
    assert_string_equal(status.failure, "no route to host");
    world_close(&w);
}

/* Elections have to wait for it. */
static void the_farthest_member_counts(void **state)
{
    unsigned latencies_ms[2];

    (void)state;
    for (uint64_t id = 2; id <= 3; id++) {
        struct world w;

        world_open(&w, 3);
        w.peers[2].rtt_us = w.peers[3].rtt_us = 1000;
        w.peers[id].rtt_us = 300000;
        world_pass(&w, 2000);
        latencies_ms[id - 2] = w.latency_ms;
        world_close(&w);
    }
    assert_true(latencies_ms[0] > 100);
    assert_int_equal(latencies_ms[0], latencies_ms[1]);
}

static void on_confirmed(struct leadership_waiter *waiter)
{
    *(int *)waiter->data = (int)waiter->error.code;
}

static int confirm(struct world *w)
{
    int code = -1;
    struct leadership_waiter waiter = {.data = &code, .done = on_confirmed};

    leadership_confirm(cluster_leadership(w->cluster), &waiter);
    world_pass(w, 1500);
    return code;
}

/* Before each read that has to be fresh. The stand-bys have no say. */
static void a_majority_of_the_voters_confirms_the_leader(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 5);
    assert_int_equal(confirm(&w), ERROR_NONE);
    w.peers[3].follows = 2;
    assert_int_equal(confirm(&w), ERROR_NONE);
    w.peers[2].follows = 0;
    assert_int_equal(confirm(&w), ERROR_NOT_LEADER);
    /* Its own engine knows already of another one. */
    w.peers[3].follows = 1;
    w.leader_id = 2;
    assert_int_equal(confirm(&w), ERROR_NOT_LEADER);
    world_close(&w);
}

/* A new voter may first need all records. */
static void a_new_voter_has_time_to_catch_up(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.hold_orders = true;
    w.records[3].evacuated = true;
    world_change_records(&w);
    world_pass(&w, 25000);
    assert_string_equal(w.orders, "n4=V");
    assert_non_null(w.order);
    world_pass(&w, 10000);
    assert_string_equal(w.orders, "n4=V n4=V");
    world_close(&w);
}

/* -- The end ---------------------------------------------------------------------------------- */

/* world_close() sees to it. */
static void the_end_waits_for_the_store(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.hold_store = true;
    cluster_refresh(w.cluster);
    world_settle(&w);
    world_close(&w);

    world_open(&w, 4);
    w.hold_orders = true;
    world_begin(&w, &task, cluster_remove, "n3");
    w.hold_store = true; /* The record is deleted, and that isn't answered. */
    w.hold_orders = false;
    world_end_order(&w, ERROR_NONE);
    world_settle(&w);
    assert_true(w.records[3].removed);
    assert_int_equal(task.n_done, 0);
    world_close(&w);
    assert_int_equal(task.n_done, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failure_domain_without_a_voter_gets_one),
        cmocka_unit_test(the_number_of_standbys_is_a_setting),
        cmocka_unit_test(a_member_is_offline_after_the_threshold_that_is_set),
        cmocka_unit_test(nothing_is_changed_by_old_records),
        cmocka_unit_test(the_endpoint_is_told_of_each_change),
        cmocka_unit_test(the_own_member_is_online),
        cmocka_unit_test(the_store_is_told_whether_this_member_leads),
        cmocka_unit_test(a_new_leader_is_heard_at_once),
        cmocka_unit_test(the_farthest_member_counts),
        cmocka_unit_test(a_member_that_does_not_lead_says_whom_it_cannot_reach),
        cmocka_unit_test(a_majority_of_the_voters_confirms_the_leader),
        cmocka_unit_test(a_new_voter_has_time_to_catch_up),
        cmocka_unit_test(the_end_waits_for_the_store),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
