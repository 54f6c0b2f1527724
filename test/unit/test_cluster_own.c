/* What a member changes about itself, its address and its key, on simulated time: whom it asks, and
 * what is left of it when the leader refuses or is gone. */
#include "cluster/moves.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"
#include "tunnel/certificate.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define OLD  "127.0.0.1:8443"
#define NEW  "127.0.0.9:8443"
#define TOLD "PATCH /internal/cluster/member {\"address\":\"" NEW "\"}"

static void assert_own_address(struct world *w, const char *address)
{
    const struct directory *directory = cluster_directory(w->cluster);

    assert_string_equal(directory_by_id(directory, 1)->address, address);
    directory_free(directory);
}

static void begin_move(struct world *w, struct world_task *task, const char *address)
{
    task->task.address = address;
    world_begin(w, task, cluster_move, "");
}

/* -- The address -------------------------------------------------------------------------- */

/* The leader may be this member. */
static void a_member_that_moves_tells_whoever_leads(void **state)
{
    (void)state;
    for (uint64_t leader_id = 1; leader_id <= 3; leader_id++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        assert_string_equal(w.listening, OLD);
        world_set_leader(&w, leader_id);
        begin_move(&w, &task, "127.0.0.9");
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        assert_string_equal(w.listening, NEW);
        for (uint64_t id = 1; id <= 3; id++) {
            assert_string_equal(w.peers[id].asked, id == leader_id ? TOLD : "");
        }
        world_close(&w);
    }
}

/* It is reached where it was. */
static void a_move_that_is_refused_is_taken_back(void **state)
{
    static const struct {
        unsigned status;
        int code;
    } examples[] = {{400, ERROR_INVALID},  {403, ERROR_FORBIDDEN},   {404, ERROR_NOT_FOUND},
                    {409, ERROR_CONFLICT}, {503, ERROR_UNAVAILABLE}, {500, ERROR_IO}};

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, 2);
        w.peers[2].answer = ANSWER_AS_SET;
        w.peers[2].status = examples[i].status;
        w.peers[2].body = "{\"error\":\"It can't be\"}";
        begin_move(&w, &task, NEW);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, examples[i].code);
        assert_string_equal(task.task.error.message, "It can't be");
        assert_string_equal(w.listening, OLD);
        assert_own_address(&w, OLD);
        world_close(&w);
    }
}

static void an_address_that_cannot_be_had_changes_nothing(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    w.unusable = NEW;
    begin_move(&w, &task, NEW);
    assert_int_equal(task.task.error.code, ERROR_CONFLICT);
    begin_move(&w, &task, "a b");
    assert_int_equal(task.task.error.code, ERROR_INVALID);
    assert_string_equal(w.listening, OLD);
    assert_string_equal(w.peers[2].asked, "");
    world_close(&w);
}

/* It doesn't lead any more, or is gone: the next leader gets the same change. */
static void the_next_leader_is_told(void **state)
{
    static const enum world_answer answers[] = {ANSWER_AS_SET, ANSWER_BROKEN, ANSWER_REFUSED};

    (void)state;
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, 2);
        w.peers[2].answer = answers[i];
        w.peers[2].status = 421;
        w.peers[2].body = "{\"error\":\"This member doesn't lead\"}";
        begin_move(&w, &task, NEW);
        assert_int_equal(task.n_done, 0);
        assert_string_equal(w.peers[2].asked, TOLD);
        world_set_leader(&w, 3);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        assert_string_equal(w.peers[3].asked, TOLD);
        assert_string_equal(w.listening, NEW);
        world_close(&w);
    }
}

/* Where all members move at once nobody leads until they have found each other. */
static void a_member_moves_without_a_leader(void **state)
{
    struct world_task task = {0};
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 0);
    begin_move(&w, &task, NEW);
    world_pass(&w, 4500);
    assert_int_equal(task.n_done, 0);
    world_pass(&w, 1000);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_string_equal(w.listening, NEW);
    assert_own_address(&w, NEW);
    world_close(&w);
}

/* -- The key --------------------------------------------------------------------------------- */

static void own_pin(const struct world *w, char text[PIN_TEXT_SIZE])
{
    uint8_t pin[PIN_SIZE];

    cluster_own_pin(w->cluster, pin);
    pin_format(pin, text);
}

/* The key that the next start would use; "": none was kept. */
static void kept_pin(const struct world *w, char text[PIN_TEXT_SIZE])
{
    struct certificate *certificate;
    struct error error;
    uint8_t pin[PIN_SIZE];

    text[0] = '\0';
    if (certificate_load(w->state_dir, MEMBER_KEY_FILE, &certificate, &error) == ERROR_NONE) {
        certificate_pin(certificate, pin);
        pin_format(pin, text);
        certificate_free(certificate);
    }
}

/* First the leader knows it, then it is used, then the old one is forgotten. */
static void a_new_key_is_known_before_it_is_used(void **state)
{
    struct world_task task = {0};
    char before[PIN_TEXT_SIZE];
    char text[PIN_TEXT_SIZE];
    char kept[PIN_TEXT_SIZE];
    char expected[256];
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    own_pin(&w, before);
    w.peers[2].answer = ANSWER_HELD;
    world_begin(&w, &task, cluster_rotate_key, "");
    assert_memory_equal(w.peers[2].asked, "PATCH /internal/cluster/member {\"next_key_pin\":\"",
                        48);
    memcpy(expected, w.peers[2].asked + 48, PIN_TEXT_SIZE - 1);
    expected[PIN_TEXT_SIZE - 1] = '\0';
    own_pin(&w, text);
    assert_string_equal(text, before);
    assert_string_not_equal(expected, before);
    kept_pin(&w, kept);
    assert_string_equal(kept, "");

    w.peers[2].answer = ANSWER_GOOD;
    world_pass(&w, 500);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    own_pin(&w, text);
    assert_string_equal(text, expected);
    kept_pin(&w, kept);
    assert_string_equal(kept, expected);
    pin_format(w.shown_pin, kept);
    assert_string_equal(kept, expected);
    snprintf(expected, sizeof expected,
             "PATCH /internal/cluster/member {\"key_pin\":\"%s\",\"next_key_pin\":\"\"}", text);
    assert_string_equal(w.peers[2].asked, expected);
    assert_int_equal(w.peers[2].n_asked, 2);
    world_close(&w);
}

/* A key that the others don't know would shut this member out. */
static void a_key_that_is_not_known_is_not_used(void **state)
{
    (void)state;
    for (unsigned nobody_leads = 0; nobody_leads < 2; nobody_leads++) {
        struct world_task task = {0};
        char before[PIN_TEXT_SIZE];
        char after[PIN_TEXT_SIZE];
        struct world w;

        world_open(&w, 3);
        world_set_leader(&w, nobody_leads ? 0 : 2);
        own_pin(&w, before);
        w.peers[2].answer = ANSWER_AS_SET;
        w.peers[2].status = 400;
        w.peers[2].body = "{}";
        world_begin(&w, &task, cluster_rotate_key, "");
        assert_int_equal(task.n_done, !nobody_leads);
        world_pass(&w, 31000);
        assert_int_equal(task.n_done, 1);
        assert_int_not_equal(task.task.error.code, ERROR_NONE);
        own_pin(&w, after);
        assert_string_equal(after, before);
        kept_pin(&w, after);
        assert_string_equal(after, "");
        world_close(&w);
    }
}

/* The next start would use the old key, which the others are about to forget. */
static void a_key_that_cannot_be_saved_is_not_used(void **state)
{
    struct world_task task = {0};
    char before[PIN_TEXT_SIZE];
    char after[PIN_TEXT_SIZE];
    struct world w;

    (void)state;
    world_open(&w, 3);
    world_set_leader(&w, 2);
    own_pin(&w, before);
    w.free_size = 0;
    world_begin(&w, &task, cluster_rotate_key, "");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NO_SPACE);
    own_pin(&w, after);
    assert_string_equal(after, before);
    assert_int_equal(w.peers[2].n_asked, 1); /* To learn the new key, not to forget the old one. */
    world_close(&w);
}

/* -- From alone to a cluster of one ------------------------------------------------------------ */

static void begin_enabling(struct world *w, struct world_task *task, const char *name,
                           const char *address)
{
    task->task.address = address;
    world_begin(w, task, cluster_enable, name);
}

static void a_server_that_stood_alone_can_be_joined(void **state)
{
    struct world_task task = {0};
    char before[PIN_TEXT_SIZE];
    char after[PIN_TEXT_SIZE];
    char kept[PIN_TEXT_SIZE];
    struct world w;

    (void)state;
    world_open(&w, 0);
    own_pin(&w, before);
    assert_false(cluster_enabled(w.cluster));
    begin_enabling(&w, &task, "n1", "127.0.0.1");
    assert_int_equal(task.n_done, 0); /* Its engine has to say that it leads. */
    assert_false(w.store_leads);
    w.servers[w.n_servers++] = (struct raft_server){.id = 1, .role = RAFT_VOTER};
    world_set_leader(&w, 1);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_NONE);
    assert_true(cluster_enabled(w.cluster));
    assert_string_equal(w.listening, OLD);
    assert_string_equal(cluster_own_name(w.cluster), "n1");
    begin_enabling(&w, &task, "n2", "127.0.0.1");
    assert_int_equal(task.task.error.code, ERROR_CONFLICT);
    assert_non_null(strstr(task.task.error.message, "already clustered, as member \"n1\""));
    own_pin(&w, after);
    kept_pin(&w, kept);
    assert_string_not_equal(after, before); /* Other machines may have that one. */
    assert_string_equal(kept, after);
    world_close(&w);
}

/* Nothing is listened on that leads to no cluster. */
static void a_server_that_stays_alone_listens_nowhere(void **state)
{
    static const struct {
        const char *name;
        const char *address;
        int store_error;
        int code;
    } examples[] = {
        {"-n", "127.0.0.1", ERROR_NONE, ERROR_INVALID},
        {"n-", "127.0.0.1", ERROR_NONE, ERROR_INVALID},
        {"", "127.0.0.1", ERROR_NONE, ERROR_INVALID},
        {"n1", "a b", ERROR_NONE, ERROR_INVALID},
        {"n1", NEW, ERROR_NONE, ERROR_CONFLICT},
        {"n1", "127.0.0.1", ERROR_TIMEOUT, ERROR_TIMEOUT},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 0);
        w.unusable = NEW;
        w.store_error = examples[i].store_error;
        begin_enabling(&w, &task, examples[i].name, examples[i].address);
        assert_int_equal(task.n_done, 1);
        assert_int_equal(task.task.error.code, examples[i].code);
        assert_false(cluster_enabled(w.cluster));
        assert_string_equal(w.listening, "");
        begin_move(&w, &task, "127.0.0.1");
        assert_int_equal(task.task.error.code, ERROR_INVALID);
        world_begin(&w, &task, cluster_rotate_key, "");
        assert_int_equal(task.task.error.code, ERROR_INVALID);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_that_moves_tells_whoever_leads),
        cmocka_unit_test(a_move_that_is_refused_is_taken_back),
        cmocka_unit_test(an_address_that_cannot_be_had_changes_nothing),
        cmocka_unit_test(the_next_leader_is_told),
        cmocka_unit_test(a_member_moves_without_a_leader),
        cmocka_unit_test(a_new_key_is_known_before_it_is_used),
        cmocka_unit_test(a_key_that_is_not_known_is_not_used),
        cmocka_unit_test(a_key_that_cannot_be_saved_is_not_used),
        cmocka_unit_test(a_server_that_stood_alone_can_be_joined),
        cmocka_unit_test(a_server_that_stays_alone_listens_nowhere),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
