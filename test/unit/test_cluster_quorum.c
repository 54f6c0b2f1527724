/* While nobody leads, on simulated time: what a user is told about the reason, and how a member finds
 * out that it is one no more. */
#include "cluster/cluster_internal.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

#define UNKNOWN                                                                                    \
    "No other member knows the key of this member: it was removed from the cluster while it was "  \
    "down, or its state directory is an old copy. To join again, move that directory aside and "   \
    "use a new token"

static void assert_reason(struct world *w, const char *expected)
{
    struct error error;

    assert_int_equal(leadership_explain(cluster_leadership(w->cluster), &error), ERROR_UNAVAILABLE);
    assert_string_equal(error.message, expected);
}

/* How many voters there are, how many are needed, and who can be reached. */
static void the_reason_has_the_arithmetic(void **state)
{
    static const struct {
        size_t n_members;
        uint64_t cut_off; /* Members from this one on; 0: none. */
        const char *reason;
    } examples[] = {
        {1, 0,
         "No member of the cluster leads, as far as n1 knows: its log names 1 voter, and n1 can "
         "reach 1, itself included. "
         "If no election succeeds, start all members, because votes may have moved; then check "
         "disks and firewalls. Connections of n1: none"},
        {2, 2,
         "No member of the cluster leads, as far as n1 knows: of its 2 voters, 2 must be up and "
         "reach each other; n1 "
         "can reach 1, itself included. Connections of n1: n2 (127.0.0.2:8443): not connected"},
        {3, 3,
         "No member of the cluster leads, as far as n1 knows: its log names 3 voters, and n1 can "
         "reach 2, itself included. "
         "If no election succeeds, start all members, because votes may have moved; then check "
         "disks and firewalls. Connections of n1: n2 (127.0.0.2:8443): connected; n3 "
         "(127.0.0.3:8443): no route to host"},
        {4, 2,
         "No member of the cluster leads, as far as n1 knows: of its 3 voters, 2 must be up and "
         "reach each other; n1 "
         "can reach 1, itself included. Connections of n1: n2 (127.0.0.2:8443): not connected; n3 "
         "(127.0.0.3:8443): not connected; n4 (127.0.0.4:8443): not connected"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world w;

        world_open(&w, examples[i].n_members);
        for (uint64_t id = 2; id <= WORLD_MEMBERS_MAX; id++) {
            w.peers[id].is_cut_off = examples[i].cut_off != 0 && id >= examples[i].cut_off;
        }
        w.peers[3].failure = examples[i].n_members == 3 ? "no route to host" : NULL;
        world_set_leader(&w, 0);
        world_pass(&w, 2000);
        assert_reason(&w, examples[i].reason);
        world_close(&w);
    }
}

/* All others have to turn its key away. One link, though it is old, shows that it is a member. */
static void a_member_that_nobody_knows_is_told(void **state)
{
    static const struct {
        bool turned_away[2]; /* By n2 and n3. */
        bool is_linked;      /* With n3. */
        bool is_unknown;
    } examples[] = {{{true, true}, false, true},
                    {{true, false}, false, false},
                    {{false, true}, false, false},
                    {{true, true}, true, false},
                    {{false, false}, false, false}};

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, 0);
        w.peers[2].answer = w.peers[3].answer = ANSWER_REFUSED;
        w.peers[2].is_cut_off = true;
        w.peers[3].is_cut_off = !examples[i].is_linked;
        w.peers[2].turns_away = examples[i].turned_away[0];
        w.peers[3].turns_away = examples[i].turned_away[1];
        world_pass(&w, 4000);
        /* Each is asked in turn. */
        assert_string_equal(w.peers[2].asked, "GET /internal/ready ");
        assert_int_equal(w.peers[2].n_asked, 2);
        assert_int_equal(w.peers[3].n_asked, 2);
        assert_int_equal(world_count_logged(UNKNOWN), examples[i].is_unknown);
        if (examples[i].is_unknown) {
            assert_reason(&w, UNKNOWN);
            /* It is logged again after a member knew the key. */
            w.peers[2].turns_away = false;
            world_pass(&w, 2000);
            w.peers[2].turns_away = true;
            world_pass(&w, 2000);
            assert_int_equal(world_count_logged(UNKNOWN), 2);
        }
        assert_false(w.was_removed);
        world_close(&w);
    }
}

static void all_others_are_asked_in_turn(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 5);
    world_set_leader(&w, 0);
    world_pass(&w, 8000);
    for (uint64_t id = 2; id <= 5; id++) {
        assert_int_equal(w.peers[id].n_asked, 2);
    }
    world_close(&w);
}

static void nobody_knocks_while_a_member_leads(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    world_pass(&w, 5000);
    assert_int_equal(w.peers[2].n_asked + w.peers[3].n_asked, 0);
    world_close(&w);
}

/* The leadership is freed before the answer is reported. AddressSanitizer would notice its use. */
static void a_leader_that_answers_during_the_stop_is_ignored(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    w.cluster->survey.n_done = 0; /* As just after the start. */
    w.peers[2].answer = ANSWER_AT_CLOSE;
    w.peers[2].follows = 2;
    w.peers[2].n_questions = 0;
    world_pass(&w, 1000);
    assert_int_equal(w.peers[2].n_questions, 1);
    world_close(&w);
    assert_int_equal(world_count_logged("Another member leads now"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reason_has_the_arithmetic),
        cmocka_unit_test(a_member_that_nobody_knows_is_told),
        cmocka_unit_test(all_others_are_asked_in_turn),
        cmocka_unit_test(nobody_knocks_while_a_member_leads),
        cmocka_unit_test(a_leader_that_answers_during_the_stop_is_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
