/* A server that stands alone joins a cluster while it runs, on simulated time. What the cluster answers
 * is the test's: join() is a stand-in. */
#include "cluster/enter.h"
#include "cluster/switch_over.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/cluster_world.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Nothing takes so long unless it hangs. */
#define WAIT_MS 120000

static int join_code; /* What the cluster answers with. */
static atomic_uint n_joins;
static atomic_bool join_waits; /* Until it is canceled. */
static char joined_address[MEMBER_ADDRESS_MAX + 1];
static unsigned joined_timeout_ms;
static uint8_t joined_pin[PIN_SIZE];

void join_make_raft_address(const struct certificate *certificate,
                            char ret_address[IDENTITY_ADDRESS_SIZE])
{
    (void)certificate;
    snprintf(ret_address, IDENTITY_ADDRESS_SIZE, "@lbstate-7");
}

/* In a thread of its own. */
int join(const struct join_token *token, const struct join_options *options,
         struct join_result *ret_result, struct error *error)
{
    atomic_fetch_add(&n_joins, 1);
    snprintf(joined_address, sizeof joined_address, "%s",
             options->address == NULL ? "none" : options->address);
    joined_timeout_ms = options->timeout_ms;
    certificate_pin(options->certificate, joined_pin);
    for (unsigned ms = 0; atomic_load(&join_waits) && ms < WAIT_MS; ms++) {
        if (options->canceled(options->data)) {
            atomic_store(&join_waits, false);
        }
        usleep(1000);
    }
    if (join_code != ERROR_NONE) {
        return error_set(error, (enum error_code)join_code, "The token %s was used", token->name);
    }
    ret_result->id = 7;
    return directory_new(1, 0, &ret_result->directory, error);
}

static void enter_cluster(struct cluster *cluster, struct cluster_task *task)
{
    const struct join_token token = {.name = "n7"};

    cluster_enter(cluster, task, &token);
}

static void enter(struct world *w, struct world_task *task, const char *address)
{
    n_joins = 0;
    task->task.address = address;
    world_begin(w, task, enter_cluster, "");
    for (unsigned ms = 0; ms < WAIT_MS && task->n_done == 0; ms++) {
        usleep(1000);
        world_settle(w);
    }
    assert_int_equal(task->n_done, 1);
}

/* What it agreed to is on disk before it stops, and begins anew. */
static void a_server_that_was_taken_in_begins_anew(void **state)
{
    static const char *const addresses[][2] = {{"127.0.0.9", "127.0.0.9:8443"}, {"", "none"}};

    (void)state;
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, 0);
        join_code = ERROR_NONE;
        enter(&w, &task, addresses[i][0]);
        assert_int_equal(task.task.error.code, ERROR_NONE);
        assert_string_equal(joined_address, addresses[i][1]);
        /* There is time left to write it down, and to answer. */
        assert_int_equal(joined_timeout_ms, 29000);
        assert_true(switch_over_is_prepared(w.state_dir));
        assert_true(w.was_removed);
        world_close(&w);
    }
}

static void a_server_that_was_not_taken_in_goes_on(void **state)
{
    static const struct {
        const char *address;
        size_t n_members; /* Of the cluster that it is in already. */
        int join_code;
        uint64_t free_size;
        int code;
        unsigned n_joins;
        const char *words;
    } examples[] = {
        {"", 0, ERROR_FORBIDDEN, 1 << 30, ERROR_FORBIDDEN, 1, "The token n7 was used"},
        {"", 0, ERROR_NONE, 0, ERROR_NO_SPACE, 0, "No space left"},
        {"a b", 0, ERROR_NONE, 1 << 30, ERROR_INVALID, 0, "Invalid address \"a b\""},
        {"", 3, ERROR_NONE, 1 << 30, ERROR_CONFLICT, 0, "already clustered, as member \"n1\""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct world_task task = {0};
        struct world w;

        world_open(&w, examples[i].n_members);
        w.free_size = examples[i].free_size;
        join_code = examples[i].join_code;
        enter(&w, &task, examples[i].address);
        assert_int_equal(task.task.error.code, examples[i].code);
        assert_non_null(strstr(task.task.error.message, examples[i].words));
        assert_int_equal(n_joins, examples[i].n_joins);
        assert_false(switch_over_is_prepared(w.state_dir));
        assert_false(w.was_removed);
        world_close(&w);
    }
}

static void enter_as_another(struct cluster *cluster, struct cluster_task *task)
{
    const struct join_token token = {.name = "n8"};

    cluster_enter(cluster, task, &token);
}

static void assert_next_start_has_joined_key(const struct world *w)
{
    struct certificate *certificate;
    struct error error;
    uint8_t pin[PIN_SIZE];

    assert_int_equal(certificate_load(w->state_dir, MEMBER_KEY_FILE, &certificate, &error),
                     ERROR_NONE);
    certificate_pin(certificate, pin);
    certificate_free(certificate);
    assert_memory_equal(pin, joined_pin, PIN_SIZE);
}

/* The cluster may have stored the key of a join that seems to have failed. */
static void a_join_has_a_new_key_and_its_repetition_the_same(void **state)
{
    struct world_task task = {0};
    uint8_t pin[PIN_SIZE];
    struct world w;

    (void)state;
    world_open(&w, 0);
    cluster_own_pin(w.cluster, pin);
    join_code = ERROR_UNAVAILABLE;
    enter(&w, &task, "");
    assert_memory_not_equal(joined_pin, pin, PIN_SIZE);
    assert_next_start_has_joined_key(&w);

    memcpy(pin, joined_pin, PIN_SIZE);
    join_code = ERROR_NONE;
    enter(&w, &task, "");
    assert_memory_equal(joined_pin, pin, PIN_SIZE);

    world_begin(&w, &task, enter_as_another, "");
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_CONFLICT);
    assert_next_start_has_joined_key(&w);
    world_close(&w);
}

/* Nobody waits for the cluster when the server is to stop. */
static void a_server_that_stops_gives_it_up(void **state)
{
    struct world_task task = {.task.address = ""};
    struct world w;

    (void)state;
    world_open(&w, 0);
    atomic_store(&n_joins, 0);
    atomic_store(&join_waits, true);
    world_begin(&w, &task, enter_cluster, "");
    for (unsigned ms = 0; ms < WAIT_MS && atomic_load(&n_joins) == 0; ms++) {
        usleep(1000);
        world_settle(&w);
    }
    world_close(&w);
    assert_int_equal(task.n_done, 1);
    assert_int_equal(task.task.error.code, ERROR_CANCELED);
    assert_false(atomic_load(&join_waits));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_that_was_taken_in_begins_anew),
        cmocka_unit_test(a_server_that_was_not_taken_in_goes_on),
        cmocka_unit_test(a_join_has_a_new_key_and_its_repetition_the_same),
        cmocka_unit_test(a_server_that_stops_gives_it_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
