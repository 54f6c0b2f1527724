/* A tunnel tells a member whose process has ended from one whose link was only reset. */
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include <stdatomic.h>
#include <unistd.h>

/* By the id of the node that was told. */
static atomic_uint_least64_t gone_ids[FIXTURE_NODES + 1];

static void on_gone(uint64_t member_id, void *data)
{
    struct fixture_node *node = data;

    pthread_mutex_lock(&node->lock);
    atomic_store(&gone_ids[node->id], member_id);
    pthread_cond_broadcast(&node->changed);
    pthread_mutex_unlock(&node->lock);
}

static uint64_t await_gone(struct fixture_node *node)
{
    alarm(FIXTURE_TIMEOUT_S);
    pthread_mutex_lock(&node->lock);
    while (atomic_load(&gone_ids[node->id]) == 0) {
        pthread_cond_wait(&node->changed, &node->lock);
    }
    pthread_mutex_unlock(&node->lock);
    alarm(0);
    return atomic_load(&gone_ids[node->id]);
}

static int set_up(void **state)
{
    for (size_t i = 0; i <= FIXTURE_NODES; i++) {
        atomic_store(&gone_ids[i], 0);
    }
    *state = fixture_new(&(struct tunnel_options){.on_gone = on_gone});
    return 0;
}

static int tear_down(void **state)
{
    fixture_free(*state);
    return 0;
}

/* Opens a raft link from member 1 to member 2, which then looks for member 1 at a new socket.
 * Returns that socket, which listens. */
static int open_link(struct fixture *f, int *ret_out, int *ret_in)
{
    int listener = fixture_listen(f->members[0].address);

    fixture_publish(f);
    *ret_out = fixture_connect_raft(f, 0, 1);
    *ret_in = fixture_engine_accept(&f->nodes[1]);
    fixture_write(*ret_out, "open");
    fixture_expect(*ret_in, "open");
    return listener;
}

static void member_that_refuses_after_its_last_link_is_gone(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;

    close(open_link(f, &out, &in));
    close(out);
    assert_int_equal(await_gone(&f->nodes[1]), 1);
    close(in);
}

static void listener_that_closes_after_the_links_is_tried_again(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;
    int listener = open_link(f, &out, &in);
    int check;

    close(out);
    check = fixture_accept(listener);
    close(listener);
    close(check);
    assert_int_equal(await_gone(&f->nodes[1]), 1);
    close(in);
}

static void member_with_a_link_isnt_gone(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;
    int refused;

    close(open_link(f, &out, &in));
    refused = fixture_connect(f, 1, 0);
    fixture_expect_eof(refused);
    assert_int_equal(atomic_load(&gone_ids[2]), 0);
    close(refused);
    close(out);
    close(in);
}

static void member_that_accepts_after_a_reset_isnt_gone(void **state)
{
    struct fixture *f = *state;
    int out = fixture_connect_raft(f, 0, 1);
    int in = fixture_engine_accept(&f->nodes[1]);
    int check;

    close(out);
    check = fixture_accepted(&f->nodes[0], NULL);
    fixture_expect_eof(check);
    assert_int_equal(atomic_load(&gone_ids[2]), 0);
    close(check);
    close(in);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(member_that_refuses_after_its_last_link_is_gone),
        TEST(listener_that_closes_after_the_links_is_tried_again),
        TEST(member_with_a_link_isnt_gone),
        TEST(member_that_accepts_after_a_reset_isnt_gone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
