/* Members with different versions, on simulated time. Their heartbeats report schema 1.
 *
 * This program has the schema of lbstated-next (test/upgrade), so the one before it is always served. */
#include "cluster/upgrade_age.h"
#include "node/state_file.h"
#include "node/state_stamp.h"
#include "store/schema.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

#define NEW           "{\"schema\":1000,\"database_schema\":1}"
#define AGED(SECONDS) "{\"schema\":1000,\"database_schema\":1,\"upgrade_age_s\":" #SECONDS "}"
#define OLD           "{\"schema\":8,\"database_schema\":1}"
#define TOO_OLD       "{\"schema\":4,\"database_schema\":1}"
#define HEARTBEAT(VERSION, SCHEMA)                                                                 \
    "{\"time_ms\":1,\"directory_revision\":1000,\"engine_runs\":true,\"engine\":\"e\","            \
    "\"architecture\":\"a\",\"leader\":1,\"version\":\"" VERSION "\",\"schema\":" #SCHEMA "}"

static void answer_with(struct world *w, size_t id, unsigned status, const char *body)
{
    w->peers[id].answer = ANSWER_AS_SET;
    w->peers[id].status = status;
    w->peers[id].body = body;
}

static void assert_held_back(struct world *w, const char *awaited)
{
    world_pass(w, CLUSTER_HEARTBEAT_MS);
    assert_string_equal(w->awaited, awaited);
    assert_int_equal(w->permitted_id, 0);
}

static void update_needs_all_answers_of_one_round(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.n_updates_due = 2; /* This schema can't be served, so its update waits for no day. */
    answer_with(&w, 2, 200, NEW);
    answer_with(&w, 3, 404, "{}");
    assert_held_back(&w, "n3 (version 0.1.0)");
    answer_with(&w, 3, 200, TOO_OLD);
    assert_held_back(&w, "n3 (version 0.2.0)");
    answer_with(&w, 3, 200, "{\"schema\":6,\"database_schema\":1}");
    assert_held_back(&w, "n3 (version 0.4.0)");
    answer_with(&w, 3, 200, "{\"schema\":7,\"database_schema\":1}");
    assert_held_back(&w, "n3 (version 0.5.0)");
    answer_with(&w, 2, 200, OLD);
    answer_with(&w, 3, 200, NEW);
    assert_held_back(&w, "n2 (older version)");
    answer_with(&w, 2, 200, NEW);
    w.peers[3].answer = ANSWER_REFUSED;
    assert_held_back(&w, "n3 (no answer)");
    answer_with(&w, 2, 503, NEW);
    answer_with(&w, 3, 200, "{");
    assert_held_back(&w, "n2 (no answer), n3 (no answer)");

    answer_with(&w, 2, 200, NEW);
    answer_with(&w, 3, 200, NEW);
    world_set_leader(&w, 2);
    assert_held_back(&w, "");
    world_set_leader(&w, 1);
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    assert_int_equal(w.permitted_id, 3);
    world_close(&w);
}

static void pass_s(struct world *w, uint64_t seconds)
{
    world_leap(w, (seconds - 1) * 1000);
    world_pass(w, CLUSTER_HEARTBEAT_MS);
}

static void open_upgraded(struct world *w, size_t n_members)
{
    world_open(w, n_members);
    w->n_updates_due = 1;
    for (size_t id = 2; id <= n_members; id++) {
        answer_with(w, id, 200, AGED(0));
    }
}

static void assert_left(struct world *w, uint64_t left_s)
{
    assert_held_back(w, "");
    assert_int_equal(w->left_s, left_s);
}

static void update_waits_a_day_for_the_youngest_member(void **state)
{
    struct world w;

    (void)state;
    open_upgraded(&w, 3);
    answer_with(&w, 2, 200, AGED(86400));
    answer_with(&w, 3, 200, AGED(9000000000));
    assert_left(&w, 86399 - cluster_upgrade_age_s(w.cluster));
    w.wall_ms += UINT64_C(1000) * 86400 * 365;
    assert_left(&w, w.left_s - 1);

    answer_with(&w, 3, 200, AGED(86399));
    pass_s(&w, 86400);
    assert_left(&w, 1);
    answer_with(&w, 3, 200, AGED(-1));
    assert_left(&w, 86400);
    answer_with(&w, 3, 200, NEW);
    assert_left(&w, 86400);
    answer_with(&w, 3, 200, OLD);
    assert_held_back(&w, "n3 (older version)");

    answer_with(&w, 3, 200, AGED(86400));
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    assert_int_equal(w.permitted_id, 3);
    world_close(&w);
}

static void standalone_server_waits_a_day(void **state)
{
    struct world w;

    (void)state;
    open_upgraded(&w, 0);
    pass_s(&w, 86398);
    assert_left(&w, 1);
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    assert_int_equal(w.permitted_id, 1);
    world_close(&w);
}

/* As the start of each release does. */
static void stamp(struct world *w)
{
    struct error error;
    bool is_copy;

    assert_int_equal(state_stamp_check(w->state_dir, &is_copy, &error), ERROR_NONE);
    assert_false(is_copy);
}

static void age_is_stored_until_another_release_starts(void **state)
{
    static const char *const damaged[] = {"", "7", "7 100\n", "7 100 copy\n", " -1 \n"};
    struct world w;
    struct error error;

    (void)state;
    open_upgraded(&w, 0);
    stamp(&w);
    pass_s(&w, 100);
    pass_s(&w, UPGRADE_AGE_SAVE_S - 1);
    assert_int_equal(upgrade_age_load(w.state_dir), 100);
    pass_s(&w, 1);
    assert_int_equal(upgrade_age_load(w.state_dir), 100 + UPGRADE_AGE_SAVE_S);
    stamp(&w);
    assert_int_equal(upgrade_age_load(w.state_dir), 0);

    upgrade_age_save(w.state_dir, UPGRADE_AGE_MAX_S + 1);
    assert_int_equal(upgrade_age_load(w.state_dir), 0);
    for (size_t i = 0; i < sizeof damaged / sizeof damaged[0]; i++) {
        assert_int_equal(state_file_replace(w.state_dir, UPGRADE_AGE_FILE, damaged[i],
                                            strlen(damaged[i]), &error),
                         ERROR_NONE);
        assert_int_equal(upgrade_age_load(w.state_dir), 0);
    }
    w.n_updates_due = 0;
    pass_s(&w, 1);
    assert_false(state_dir_has(w.state_dir, UPGRADE_AGE_FILE));
    world_close(&w);
}

static void assert_ended(const struct world_task *task, enum error_code code)
{
    assert_int_equal(task->n_done, 1);
    assert_int_equal(task->task.error.code, code);
}

static void order_needs_fresh_answers_and_the_leader(void **state)
{
    struct world_task task;
    struct world w;

    (void)state;
    open_upgraded(&w, 3);
    assert_left(&w, 86400);
    answer_with(&w, 3, 200, OLD);
    world_begin(&w, &task, cluster_update_schema, "order");
    assert_ended(&task, ERROR_UNAVAILABLE);
    assert_string_equal(task.task.error.message, "Awaited: n3 (older version)");

    answer_with(&w, 3, 200, AGED(0));
    world_set_leader(&w, 2);
    world_begin(&w, &task, cluster_poll_versions, "");
    assert_ended(&task, ERROR_NONE);
    world_begin(&w, &task, cluster_update_schema, "order");
    assert_ended(&task, ERROR_NOT_LEADER);
    assert_int_equal(w.permitted_id, 0);

    world_set_leader(&w, 1);
    world_begin(&w, &task, cluster_update_schema, "order");
    assert_int_equal(w.permitted_id, 3);
    assert_int_equal(task.n_done, 0);
    w.update_has_failed = true;
    world_pass(&w, 20);
    assert_ended(&task, ERROR_UNAVAILABLE);

    w.update_has_failed = false;
    world_begin(&w, &task, cluster_update_schema, "order");
    w.n_updates_due = 0;
    world_pass(&w, 20);
    assert_ended(&task, ERROR_NONE);
    world_close(&w);
}

static void last_old_member_gets_a_vote_and_leads(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    answer_with(&w, 2, 200, HEARTBEAT("9.0.0", 1000));
    answer_with(&w, 3, 200, HEARTBEAT("9.0.0", 1000));
    answer_with(&w, 4, 200, HEARTBEAT("0.5.0", 7));
    w.n_updates_due = 1;
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    w.orders[0] = '\0';
    w.n_updates_due = (int)schema_of_program.version - 7;
    world_pass(&w, 2 * CLUSTER_HEARTBEAT_MS);
    assert_string_equal(w.orders, "n4=V n4 leads");
    world_close(&w);
}

static void of_the_releases_with_schema_8_only_0_6_0_leads_on_schema_7(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    answer_with(&w, 2, 200, HEARTBEAT("0.7.0", 8));
    answer_with(&w, 3, 200, HEARTBEAT("0.6.0", 8));
    w.n_updates_due = 1;
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    w.orders[0] = '\0';
    w.n_updates_due = (int)schema_of_program.version - 7;
    world_pass(&w, 2 * CLUSTER_HEARTBEAT_MS);
    assert_string_equal(w.orders, "n3 leads");
    world_close(&w);
}

static void outdated_member_that_would_not_hand_over_loses_its_vote(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    answer_with(&w, 3, 200, HEARTBEAT("0.1.0", 1));
    world_pass(&w, 2 * CLUSTER_HEARTBEAT_MS);
    assert_string_equal(world_roles(&w), "VVS");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(update_needs_all_answers_of_one_round),
        cmocka_unit_test(update_waits_a_day_for_the_youngest_member),
        cmocka_unit_test(standalone_server_waits_a_day),
        cmocka_unit_test(age_is_stored_until_another_release_starts),
        cmocka_unit_test(order_needs_fresh_answers_and_the_leader),
        cmocka_unit_test(last_old_member_gets_a_vote_and_leads),
        cmocka_unit_test(of_the_releases_with_schema_8_only_0_6_0_leads_on_schema_7),
        cmocka_unit_test(outdated_member_that_would_not_hand_over_loses_its_vote),
    };

    return cmocka_run_group_tests_name("cluster_versions", tests, NULL, NULL);
}
