/* Members with different versions, on simulated time. Their heartbeats report schema 1. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

#define NEW     "{\"schema\":1000,\"database_schema\":1}"
#define OLD     "{\"schema\":5,\"database_schema\":1}"
#define TOO_OLD "{\"schema\":4,\"database_schema\":1}"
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
    w.n_updates_due = 1;
    answer_with(&w, 2, 200, NEW);
    answer_with(&w, 3, 404, "{}");
    assert_held_back(&w, "n3 (version 0.1.0)");
    answer_with(&w, 3, 200, TOO_OLD);
    assert_held_back(&w, "n3 (version 0.2.0)");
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

static void last_old_member_gets_a_vote_and_leads(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    answer_with(&w, 2, 200, HEARTBEAT("9.0.0", 1000));
    answer_with(&w, 3, 200, HEARTBEAT("9.0.0", 1000));
    answer_with(&w, 4, 200, HEARTBEAT("0.2.0", 4));
    w.n_updates_due = 1;
    world_pass(&w, CLUSTER_HEARTBEAT_MS);
    w.orders[0] = '\0';
    w.n_updates_due++;
    world_pass(&w, 2 * CLUSTER_HEARTBEAT_MS);
    assert_string_equal(w.orders, "n4=V n4 leads");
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
        cmocka_unit_test(last_old_member_gets_a_vote_and_leads),
        cmocka_unit_test(outdated_member_that_would_not_hand_over_loses_its_vote),
    };

    return cmocka_run_group_tests_name("cluster_versions", tests, NULL, NULL);
}
