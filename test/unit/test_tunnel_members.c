/* Tunnels while the members change: removed ones, new keys, new addresses, members that are down. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int set_up(void **state)
{
    *state = fixture_new(NULL);
    return 0;
}

static int tear_down(void **state)
{
    fixture_free(*state);
    return 0;
}

/* --- Who is known changes --- */

static void test_removed_member_is_cut_off(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;
    int kept_out;
    int kept_in;
    int raft_out;
    int raft_in;

    fixture_open_http(f, 0, 2, &out, &in);
    fixture_open_http(f, 0, 1, &kept_out, &kept_in);
    raft_out = fixture_connect_raft(f, 2, 1);
    raft_in = fixture_engine_accept(&f->nodes[1]);
    f->n_members = 2;
    fixture_publish(f);
    fixture_expect_eof(out);
    fixture_expect_eof(in);
    fixture_expect_eof(raft_out);
    fixture_expect_eof(raft_in);
    fixture_write(kept_out, "still");
    fixture_expect(kept_in, "still");
    close(out);
    close(in);
    close(raft_out);
    close(raft_in);
    close(kept_out);
    close(kept_in);
}

/* One link connects to the member, and another one waits for it. */
static void test_unfinished_links_to_a_removed_member_end(void **state)
{
    struct fixture *f = *state;
    int listener = fixture_listen(f->members[2].address);
    struct tunnel_metrics metrics;
    int connecting;
    int waiting;
    int silent;
    int other;

    fixture_publish(f);
    other = fixture_connect(f, 0, 2);
    close(fixture_accept(listener));
    fixture_expect_eof(other);
    close(other);
    connecting = fixture_connect(f, 0, 2);
    silent = fixture_accept(listener);
    waiting = fixture_connect(f, 0, 2);
    /* The tunnel has the link that waits when a later one is there. */
    other = fixture_connect(f, 0, 1);
    close(fixture_accepted(&f->nodes[1], NULL));
    f->n_members = 2;
    fixture_publish(f);
    fixture_expect_eof(connecting);
    fixture_expect_eof(waiting);
    tunnel_get_metrics(f->nodes[0].tunnel, &metrics);
    assert_int_equal(metrics.failures, 1); /* The first link, and no timeout. */
    close(connecting);
    close(waiting);
    close(silent);
    close(other);
    close(listener);
}

/* A node was removed, and has joined again with the same key. */
static void test_links_to_the_former_id_end(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;

    fixture_open_http(f, 0, 2, &out, &in);
    f->members[2].id++;
    fixture_publish(f);
    fixture_expect_eof(out);
    fixture_expect_eof(in);
    close(out);
    close(in);
}

static void test_key_is_replaced(void **state)
{
    struct fixture *f = *state;
    struct certificate *next;
    struct tunnel_peer peer;
    struct error error;
    int old_out;
    int old_in;
    int out;
    int in;

    fixture_open_http(f, 0, 1, &old_out, &old_in);
    assert_int_equal(certificate_new("member1", &next, &error), ERROR_NONE);
    certificate_pin(next, f->members[0].next_pin);
    f->members[0].has_next_pin = true;
    fixture_publish(f);
    tunnel_set_certificate(f->nodes[0].tunnel, next);
    certificate_free(next);

    /* Both keys are known; what is open stays. */
    out = fixture_connect(f, 0, 1);
    in = fixture_accepted(&f->nodes[1], &peer);
    assert_memory_equal(peer.pin, f->members[0].next_pin, PIN_SIZE);
    assert_int_equal(peer.member_id, 1);
    fixture_write(old_out, "old");
    fixture_expect(old_in, "old");

    /* And it answers with the new one, too. */
    close(fixture_connect(f, 2, 0));
    close(fixture_accepted(&f->nodes[0], NULL));

    memcpy(f->members[0].pin, f->members[0].next_pin, PIN_SIZE);
    f->members[0].has_next_pin = false;
    fixture_publish(f);
    fixture_expect_eof(old_in);
    fixture_expect_eof(old_out);
    fixture_write(out, "new");
    fixture_expect(in, "new");
    close(old_out);
    close(old_in);
    close(out);
    close(in);
}

/* A known key isn't enough: it must be that of the member that was asked for. */
static void test_another_member_answers(void **state)
{
    struct fixture *f = *state;
    struct tunnel_status status;
    int out;

    memcpy(f->members[1].address, f->members[2].address, sizeof f->members[1].address);
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    fixture_expect_eof(out);
    close(out);
    tunnel_get_status(f->nodes[0].tunnel, 2, &status);
    assert_non_null(strstr(status.failure, "not that of the member"));
    assert_int_equal(fixture_n_accepted(&f->nodes[2]), 0);
}

/* --- Where members are --- */

static void test_dead_port(void **state)
{
    struct fixture *f = *state;
    struct tunnel_status status;
    struct tunnel_metrics metrics;
    int out;

    close(fixture_listen(f->members[1].address));
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    fixture_expect_eof(out);
    close(out);
    tunnel_get_status(f->nodes[0].tunnel, 2, &status);
    assert_non_null(strstr(status.failure, "refused"));
    assert_false(status.refused); /* That would mean that it doesn't know the key. */
    assert_int_equal(status.n_links, 0);
    tunnel_get_metrics(f->nodes[0].tunnel, &metrics);
    assert_int_equal(metrics.failures, 1);
    assert_int_equal(metrics.connects, 0);

    /* The failure says nothing about another address. The tunnel has the address when a link that was
     * asked for later is there. */
    memcpy(f->members[1].address, f->nodes[1].address, sizeof f->members[1].address);
    fixture_publish(f);
    out = fixture_connect(f, 0, 2);
    close(fixture_accepted(&f->nodes[2], NULL));
    close(out);
    tunnel_get_status(f->nodes[0].tunnel, 2, &status);
    assert_string_equal(status.failure, "");
}

/* The shortest that the waits can be: half of 20, 40, 80, 160 and eleven times 250 ms. If they went on
 * doubling, the last one would exceed the timeout. */
static void test_back_off(void **state)
{
    struct fixture *f = *state;
    uint64_t before_us;
    uint64_t took_us;
    int out;
    int again;

    close(fixture_listen(f->members[1].address));
    fixture_publish(f);
    before_us = clock_monotonic_us();
    for (unsigned i = 0; i < 16; i++) {
        out = fixture_connect(f, 0, 1);
        fixture_expect_eof(out);
        close(out);
    }
    took_us = clock_monotonic_us() - before_us;
    assert_true(took_us >= 1520 * UINT64_C(1000));

    /* Members that can be reached aren't waited for. */
    before_us = clock_monotonic_us();
    close(fixture_connect(f, 0, 2));
    close(fixture_accepted(&f->nodes[2], NULL));

    /* It is back at another address: at once, as if it had never failed. */
    memcpy(f->members[1].address, f->nodes[1].address, sizeof f->members[1].address);
    out = fixture_connect(f, 0, 1);
    fixture_publish(f);
    again = fixture_connect(f, 0, 1); /* On a busy machine the first may have failed by now. */
    close(fixture_accepted(&f->nodes[1], NULL));
    close(out);
    close(again);
}

/* While a member is down, one link tries and those that wait share its fate. */
static void test_one_tries_for_all(void **state)
{
    struct fixture *f = *state;
    int waiting[10];
    int listener = fixture_listen(f->members[1].address);
    int out;
    int probe;

    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    close(fixture_accept(listener));
    fixture_expect_eof(out);
    close(out);
    for (size_t i = 0; i < 10; i++) {
        waiting[i] = fixture_connect(f, 0, 1);
    }
    probe = fixture_accept(listener);
    assert_true(probe >= 0);
    close(probe);
    for (size_t i = 0; i < 10; i++) {
        fixture_expect_eof(waiting[i]);
        close(waiting[i]);
    }
    assert_int_equal(fcntl(listener, F_SETFL, O_NONBLOCK), 0);
    assert_int_equal(fixture_accept(listener), -1);
    assert_int_equal(errno, EAGAIN);
    close(listener);
}

/* The same, when it comes back at the same address: all of them get through. Its thread is held
 * until one has begun its handshake and the others wait for it. */
static void test_all_follow_the_one_that_got_through(void **state)
{
    struct fixture *f = *state;
    int hold = fixture_hold(f, 2, 1);
    int listener = fixture_listen(f->members[1].address);
    struct error error;
    int waiting[5];
    int out;

    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    close(fixture_accept(listener));
    fixture_expect_eof(out);
    close(out);
    close(listener);
    assert_int_equal(tunnel_listen(f->nodes[1].tunnel, f->members[1].address, NULL, &error),
                     ERROR_NONE);
    for (size_t i = 0; i < 5; i++) {
        waiting[i] = fixture_connect(f, 0, 1);
    }
    /* Links begin in their order: when this one is there, all have. */
    out = fixture_connect(f, 0, 2);
    close(fixture_accepted(&f->nodes[2], NULL));
    close(out);
    fixture_release(&f->nodes[1]);
    for (size_t n = 0; n < 5;) {
        struct tunnel_peer peer;

        /* The link that held the thread may come twice: it follows the new address, too. */
        close(fixture_accepted(&f->nodes[1], &peer));
        n += peer.member_id == 1;
    }
    close(hold);
    for (size_t i = 0; i < 5; i++) {
        fixture_expect_eof(waiting[i]);
        close(waiting[i]);
    }
}

/* Returns the links of node 0 once it has handled all that were asked for. */
static uint64_t count_links(struct fixture *f, uint64_t at_most)
{
    const uint64_t until_us = clock_monotonic_us() + FIXTURE_TIMEOUT_S * UINT64_C(1000000);
    struct tunnel_metrics metrics;
    int out;
    int in;

    fixture_open_http(f, 0, 2, &out, &in);
    close(out);
    close(in);
    do {
        usleep(1000);
        tunnel_get_metrics(f->nodes[0].tunnel, &metrics);
    } while (metrics.links > at_most && clock_monotonic_us() < until_us);
    return metrics.links;
}

/* No link ends by its timeout. */
static int set_up_patient(void **state)
{
    *state = fixture_new(&(struct tunnel_options){.handshake_timeout_ms = 3600 * 1000});
    return 0;
}

static void test_abandoned_links_to_a_silent_member_are_dropped(void **state)
{
    struct fixture *f = *state;
    int listener = fixture_listen(f->members[1].address);

    fixture_publish(f);
    for (size_t i = 0; i < 200; i++) {
        close(i % 2 == 0 ? fixture_connect(f, 0, 1) : fixture_connect_raft(f, 0, 1));
    }
    assert_in_range(count_links(f, 2 * TUNNEL_CONNECTING_MAX), 1, 2 * TUNNEL_CONNECTING_MAX);
    close(listener);
}

static void test_links_to_a_silent_member_are_limited(void **state)
{
    enum { N = TUNNEL_CONNECTING_MAX + TUNNEL_WAITING_MAX };
    struct fixture *f = *state;
    int listener = fixture_listen(f->members[1].address);
    int silent[TUNNEL_CONNECTING_MAX + 1];
    int out[N + 1];
    int raft;

    fixture_publish(f);
    for (size_t i = 0; i <= N; i++) {
        out[i] = fixture_connect(f, 0, 1);
    }
    fixture_expect_eof(out[N]);
    assert_int_equal(count_links(f, N), N);
    raft = fixture_connect_raft(f, 0, 1); /* It waits for none of them. */
    for (size_t i = 0; i <= TUNNEL_CONNECTING_MAX; i++) {
        silent[i] = fixture_accept(listener);
        assert_true(silent[i] >= 0);
    }
    assert_int_equal(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 0), 0);
    for (size_t i = 0; i <= TUNNEL_CONNECTING_MAX; i++) {
        close(silent[i]);
    }
    for (size_t i = 0; i <= N; i++) {
        fixture_expect_eof(out[i]);
        close(out[i]);
    }
    close(raft);
    close(listener);
}

/* After a cut, connects that began before it fail one by one, while others get through. */
static void test_old_connect_fails_after_a_new_one_got_through(void **state)
{
    struct fixture *f = *state;
    int listener = fixture_listen(f->members[1].address);
    struct tunnel_status status;
    struct error error;
    int old_out;
    int old_in;
    int out;
    int in;

    /* The accepted socket inherits it, and leaves the port to the next listener. */
    assert_int_equal(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    fixture_publish(f);
    old_out = fixture_connect(f, 0, 1);
    old_in = fixture_accept(listener);
    assert_true(old_in >= 0);
    close(listener);
    assert_int_equal(tunnel_listen(f->nodes[1].tunnel, f->members[1].address, NULL, &error),
                     ERROR_NONE);
    fixture_open_http(f, 0, 1, &out, &in);
    close(old_in);
    fixture_expect_eof(old_out);
    tunnel_get_status(f->nodes[0].tunnel, 2, &status);
    assert_string_equal(status.failure, "");
    close(old_out);
    close(out);
    close(in);
}

/* A member said that it moved, and went back. */
static void test_recorded_address_is_tried_as_well(void **state)
{
    struct fixture *f = *state;
    char nowhere[MEMBER_ADDRESS_MAX + 1];
    struct error error;
    bool changed = false;
    int out;
    int in = -1;

    close(fixture_listen(nowhere));
    assert_int_equal(directory_holder_move(f->nodes[0].holder, 2, nowhere, &changed, &error),
                     ERROR_NONE);
    assert_true(changed);
    tunnel_directory_changed(f->nodes[0].tunnel);
    out = fixture_connect(f, 0, 1);
    fixture_expect_eof(out);
    close(out);
    out = fixture_connect(f, 0, 1);
    in = fixture_accepted(&f->nodes[1], NULL);
    fixture_write(out, "there");
    fixture_expect(in, "there");
    close(in);
    close(out);
}

/* The old address takes connections and says nothing: the new one is turned to at once. */
static void test_member_moves_while_it_is_connected_to(void **state)
{
    struct fixture *f = *state;
    int listener = fixture_listen(f->members[1].address);
    int out;
    int in;
    int silent;

    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    silent = fixture_accept(listener);
    assert_true(silent >= 0);
    memcpy(f->members[1].address, f->nodes[1].address, sizeof f->members[1].address);
    fixture_publish(f);
    in = fixture_accepted(&f->nodes[1], NULL);
    fixture_write(out, "moved");
    fixture_expect(in, "moved");
    close(silent);
    close(listener);
    close(out);
    close(in);
}

static void listen_on(struct fixture *f, size_t i, const char *address)
{
    struct fixture_node *node = &f->nodes[i];
    struct error error;

    assert_int_equal(tunnel_listen(node->tunnel, address, node->address, &error), ERROR_NONE);
    memcpy(f->members[i].address, node->address, sizeof f->members[i].address);
}

static void test_ipv6(void **state)
{
    struct fixture *f = *state;
    struct tunnel_peer peer;
    int out;
    int in;

    listen_on(f, 1, "[::1]:0");
    assert_memory_equal(f->nodes[1].address, "[::1]:", 6);
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    in = fixture_accepted(&f->nodes[1], &peer);
    assert_memory_equal(peer.address, "[::1]:", 6);
    fixture_write(out, "six");
    fixture_expect(in, "six");
    close(out);
    close(in);
}

/* A link to node 1, whose listener has just moved. TCP resets who connects between the last accept
 * of the old one and its close; after that there is only the new one. */
static void expect_reachable(struct fixture *f)
{
    struct fixture_node *node = &f->nodes[1];
    unsigned n_before = fixture_n_accepted(node);
    struct pollfd end = {.fd = fixture_connect(f, 0, 1), .events = POLLIN};

    while (fixture_n_accepted(node) == n_before && poll(&end, 1, 10) == 0) {
    }
    if (fixture_n_accepted(node) == n_before) {
        close(end.fd);
        end.fd = fixture_connect(f, 0, 1);
    }
    close(fixture_accepted(node, NULL));
    close(end.fd);
}

/* Returns the value of SO_REUSEPORT on this process' only listener with the port of ADDRESS. */
static int get_reuse_port(const char *address)
{
    const uint16_t port = htons((uint16_t)atoi(strrchr(address, ':') + 1));
    unsigned n_listeners = 0;
    int reuses = -1;

    for (int fd = 3; fd < 256; fd++) {
        struct sockaddr_in6 bound = {0}; /* An IPv4 address has its port at the same offset. */
        socklen_t bound_size = sizeof bound;
        int listens = 0;
        socklen_t size = sizeof listens;

        if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 && listens &&
            getsockname(fd, (struct sockaddr *)&bound, &bound_size) == 0 &&
            bound.sin6_family != AF_UNIX && bound.sin6_port == port) {
            assert_int_equal(getsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &reuses, &size), 0);
            n_listeners++;
        }
    }
    assert_int_equal(n_listeners, 1);
    return reuses;
}

static void test_listener_moves(void **state)
{
    struct fixture *f = *state;
    struct fixture_node *node = &f->nodes[1];
    char taken[MEMBER_ADDRESS_MAX + 1];
    char address[MEMBER_ADDRESS_MAX + 1] = "untouched";
    char all[MEMBER_ADDRESS_MAX + 1];
    struct error error;
    int listener = fixture_listen(taken);
    int out;
    int in;

    fixture_open_http(f, 0, 1, &out, &in);

    /* What can't be is refused, and all stays as it was. */
    assert_int_equal(tunnel_listen(node->tunnel, taken, address, &error), ERROR_CONFLICT);
    assert_int_equal(tunnel_listen(node->tunnel, "192.0.2.1:0", address, &error), ERROR_INVALID);
    assert_int_equal(tunnel_listen(node->tunnel, "127.0.0.1", address, &error), ERROR_INVALID);
    assert_string_equal(address, "untouched");
    close(fixture_connect(f, 0, 1));
    close(fixture_accepted(node, NULL));

    /* From one address to all of them, with the same port, IPv4 as well. */
    snprintf(all, sizeof all, "[::]%s", strrchr(node->address, ':'));
    assert_int_equal(tunnel_listen(node->tunnel, all, address, &error), ERROR_NONE);
    assert_string_equal(address, all);
    expect_reachable(f);

    /* To where it is already. */
    assert_int_equal(tunnel_listen(node->tunnel, all, address, &error), ERROR_NONE);
    expect_reachable(f);

    /* Elsewhere; what is open stays. */
    listen_on(f, 1, "127.0.0.1:0");
    fixture_publish(f);
    expect_reachable(f);
    fixture_write(out, "open");
    fixture_expect(in, "open");
    close(listener);
    close(out);
    close(in);
}

/* The old and the new listener share the port only for a moment. A bind() with SO_REUSEPORT wouldn't
 * tell: Linux 6.1 and 6.12 go on permitting it to the same user after the option was removed. */
static void test_moved_listener_stops_sharing_its_port(void **state)
{
    struct fixture *f = *state;
    struct fixture_node *node = &f->nodes[1];
    char all[MEMBER_ADDRESS_MAX + 1];
    struct error error;
    int link;

    snprintf(all, sizeof all, "[::]%s", strrchr(node->address, ':'));
    assert_int_equal(tunnel_listen(node->tunnel, all, NULL, &error), ERROR_NONE);
    /* The tunnel has closed the old listener when a link that was asked for later is there. */
    link = fixture_connect(f, 1, 0);
    close(fixture_accepted(&f->nodes[0], NULL));
    close(link);
    assert_int_equal(get_reuse_port(all), 0);
}

/* More than are accepted at once wait where the thread doesn't listen any more. */
static void test_who_waits_is_taken_along(void **state)
{
    struct fixture *f = *state;
    struct fixture_node *node = &f->nodes[1];
    int link = fixture_hold(f, 0, 1);
    int waiting[50];
    char byte;

    for (size_t i = 0; i < 50; i++) {
        waiting[i] = fixture_tcp(node->address);
    }
    listen_on(f, 1, "127.0.0.1:0");
    fixture_release(node);
    for (size_t i = 0; i < 50; i++) {
        /* Who leaves without a word gets an alert or the end; who wasn't accepted, a reset. */
        assert_int_equal(shutdown(waiting[i], SHUT_WR), 0);
        assert_true(fixture_receive(waiting[i], &byte, 1) >= 0);
        close(waiting[i]);
    }
    close(link);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_removed_member_is_cut_off),
        TEST(test_unfinished_links_to_a_removed_member_end),
        TEST(test_links_to_the_former_id_end),
        TEST(test_key_is_replaced),
        TEST(test_another_member_answers),
        TEST(test_dead_port),
        TEST(test_back_off),
        TEST(test_one_tries_for_all),
        cmocka_unit_test_setup_teardown(test_abandoned_links_to_a_silent_member_are_dropped,
                                        set_up_patient, tear_down),
        cmocka_unit_test_setup_teardown(test_links_to_a_silent_member_are_limited, set_up_patient,
                                        tear_down),
        TEST(test_all_follow_the_one_that_got_through),
        TEST(test_old_connect_fails_after_a_new_one_got_through),
        TEST(test_recorded_address_is_tried_as_well),
        TEST(test_member_moves_while_it_is_connected_to),
        TEST(test_ipv6),
        TEST(test_listener_moves),
        TEST(test_moved_listener_stops_sharing_its_port),
        TEST(test_who_waits_is_taken_along),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
