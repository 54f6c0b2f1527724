/* What members are told, and what they know, on simulated time. */
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <string.h>

static int64_t revision_of(struct world *w, uint64_t id)
{
    struct cluster_status status;

    cluster_get_status(w->cluster, id, &status);
    return status.revision;
}

/* -- The records ---------------------------------------------------------------------------- */

static void all_members_are_told_before_it_is_done(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 4);
    w.peers[2].answer = ANSWER_HELD;
    w.peers[4].answer = ANSWER_HELD;
    w.revision++;
    world_begin(&w, &task, cluster_distribute, NULL);
    assert_int_equal(task.n_done, 0);
    w.peers[2].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_int_equal(task.n_done, 0);
    w.peers[4].answer = ANSWER_GOOD;
    world_settle(&w);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    world_close(&w);
}

/* The others aren't asked again and again because one is silent. */
static void a_silent_member_is_waited_for_in_peace(void **state)
{
    static const enum world_answer answers[] = {ANSWER_NONE, ANSWER_REFUSED, ANSWER_BROKEN};

    (void)state;
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct world_task task = {0};
        struct world w;
        unsigned n;

        world_open(&w, 3);
        w.peers[2].answer = answers[i];
        n = w.peers[3].n_heartbeats;
        w.revision++;
        world_begin(&w, &task, cluster_distribute, NULL);
        world_pass(&w, 10000);
        assert_int_equal(task.n_done, 0);
        assert_in_range(w.peers[3].n_heartbeats - n, 10, 60);
        w.peers[2].answer = ANSWER_GOOD;
        world_pass(&w, 2000);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        world_close(&w);
    }
}

/* NAME isn't waited for. */
static void those_that_were_not_told_are_named(void **state)
{
    static const struct {
        const char *except;
        const char *silent; /* By id. */
        const char *names;  /* "": it is done. */
    } examples[] = {{NULL, "2", "n2"},  {NULL, "24", "n2, n4"}, {"n2", "2", ""},
                    {"n2", "24", "n4"}, {"n3", "2", "n2"},      {NULL, "", ""}};

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 4);
        for (const char *id = examples[i].silent; *id != '\0'; id++) {
            w.peers[*id - '0'].answer = ANSWER_NONE;
        }
        w.revision++;
        world_begin(&w, &task, cluster_distribute, examples[i].except);
        assert_int_equal(task.n_done, examples[i].names[0] == '\0');
        world_pass(&w, 31000);
        assert_int_equal(task.n_done, 1);
        if (examples[i].names[0] == '\0') {
            assert_int_equal(task.task.error.code, ERROR_NONE);
        } else {
            assert_int_equal(task.task.error.code, ERROR_TIMEOUT);
            assert_non_null(
                strstr(task.task.error.message, "Not all members confirmed the change in time: "));
            assert_string_equal(strrchr(task.task.error.message, ':') + 2, examples[i].names);
        }
        world_close(&w);
    }
}

/* As when the disk was busy for some seconds: the next heartbeat reads the records again. */
static void a_failed_read_is_no_news(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    w.read_error = ERROR_TIMEOUT;
    w.revision++;
    world_begin(&w, &task, cluster_distribute, NULL);
    assert_int_equal(task.n_done, 0);
    assert_int_equal(w.known_revision, w.revision - 1);
    w.read_error = ERROR_NONE;
    world_pass(&w, 2000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_int_equal(w.known_revision, w.revision);
    world_close(&w);
}

/* A new leader doesn't know yet what a silent member has stored. */
static void a_new_leader_waits_for_those_it_has_not_heard(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    w.peers[3].answer = ANSWER_NONE;
    world_set_leader(&w, 1);
    world_begin(&w, &task, cluster_distribute, NULL);
    assert_int_equal(task.n_done, 0);
    w.peers[3].answer = ANSWER_GOOD;
    world_pass(&w, 4000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    world_close(&w);
}

/* A member goes by it when its own engine hears of no leader. */
static void members_are_told_whether_they_vote(void **state)
{
    struct world w;

    (void)state;
    world_open(&w, 4);
    assert_true(w.peers[2].is_told_to_vote);
    assert_true(w.peers[3].is_told_to_vote);
    assert_false(w.peers[4].is_told_to_vote);
    w.records[3].evacuated = true;
    world_change_records(&w);
    world_pass(&w, 1000);
    assert_string_equal(w.orders, "n4=V n3=S");
    assert_false(w.peers[3].is_told_to_vote);
    assert_true(w.peers[4].is_told_to_vote);
    world_close(&w);
}

/* It was removed, and hears of it from the directory first. */
static void a_member_that_the_directory_lacks_stops(void **state)
{
    (void)state;
    for (unsigned is_removed = 0; is_removed < 2; is_removed++) {
        const struct directory *directory;
        struct directory changed;
        struct buffer body = {0};
        struct buffer answer = {0};
        struct error error;
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, 2);
        directory = cluster_directory(w.cluster);
        changed = *directory;
        changed.revision++;
        changed.n_members--;
        changed.members += is_removed; /* Without n1, or without n3. */
        buffer_append_string(&body, "{\"leader\":2,\"votes\":true,\"directory\":");
        directory_encode(&changed, &body);
        buffer_append_char(&body, '}');
        assert_int_equal(
            cluster_receive_heartbeat(w.cluster, 2, body.data, body.size, &answer, &error),
            ERROR_NONE);
        world_settle(&w);
        assert_int_equal(w.was_removed, is_removed);
        directory_free(directory);
        buffer_close(&body);
        buffer_close(&answer);
        world_close(&w);
    }
}

/* -- The members' own copies ------------------------------------------------------------------- */

/* Who has none, or doesn't say, is told apart from one that has nothing. */
static void copies_are_as_their_members_say(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 6);
    w.peers[2].revision = "17";
    w.peers[3].revision = "0";
    w.peers[5].answer = ANSWER_NONE;
    w.peers[6].revision = "9"; /* A spare. */
    world_begin(&w, &task, cluster_poll_copies, NULL);
    world_pass(&w, 1500);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_int_equal(revision_of(&w, 2), 17);
    assert_int_equal(revision_of(&w, 3), 0);
    assert_int_equal(revision_of(&w, 4), -1);
    assert_int_equal(revision_of(&w, 5), -1);
    assert_int_equal(revision_of(&w, 6), -1);
    assert_int_equal(w.peers[6].n_asked, 0);

    /* What was true before isn't kept. */
    w.peers[2].answer = ANSWER_REFUSED;
    w.peers[3].revision = "18";
    world_begin(&w, &task, cluster_poll_copies, NULL);
    world_pass(&w, 1500);
    assert_int_equal(revision_of(&w, 2), -1);
    assert_int_equal(revision_of(&w, 3), 18);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_are_told_before_it_is_done),
        cmocka_unit_test(a_silent_member_is_waited_for_in_peace),
        cmocka_unit_test(those_that_were_not_told_are_named),
        cmocka_unit_test(a_failed_read_is_no_news),
        cmocka_unit_test(a_new_leader_waits_for_those_it_has_not_heard),
        cmocka_unit_test(members_are_told_whether_they_vote),
        cmocka_unit_test(a_member_that_the_directory_lacks_stops),
        cmocka_unit_test(copies_are_as_their_members_say),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
