/* Tunnels that run for long: many links one after the other, members that come and go, listeners that
 * are taken back. */
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include <netinet/in.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* By any thread: that a listener can't be reached from elsewhere. */
static atomic_uint n_warnings;

/* Counts the log messages about connections that the tunnel can't accept. */
static atomic_uint n_failures;

void __wrap_log_write(enum log_level level, const char *component, const char *message,
                      const struct log_field *fields);
void __wrap_log_write(enum log_level level, const char *component, const char *message,
                      const struct log_field *fields)
{
    (void)component;
    (void)fields;
    if (level == LOG_LEVEL_WARNING && strstr(message, "listens on a loopback address") != NULL) {
        atomic_fetch_add(&n_warnings, 1);
    }
    if (strcmp(message, "Failed accepting a connection") == 0) {
        atomic_fetch_add(&n_failures, 1);
    }
}

static int set_up(void **state)
{
    *state = fixture_new(NULL);
    return 0;
}

static int set_up_few_links(void **state)
{
    const struct tunnel_options options = {.links_max = 2};

    *state = fixture_new(&options);
    return 0;
}

static int set_up_impatient(void **state)
{
    const struct tunnel_options options = {.handshake_timeout_ms = 2000};

    *state = fixture_new(&options);
    return 0;
}

static int tear_down(void **state)
{
    fixture_free(*state);
    return 0;
}

/* A link counts until its end has been seen. */
static void await_no_links(const struct fixture_node *node)
{
    struct tunnel_metrics metrics;

    for (unsigned ms = 0; ms < FIXTURE_TIMEOUT_S * 1000; ms++) {
        tunnel_get_metrics(node->tunnel, &metrics);
        if (metrics.links == 0) {
            return;
        }
        usleep(1000);
    }
    fail_msg("%u links stay", (unsigned)metrics.links);
}

/* More of them than may be open, or shake hands, at once. */
static void test_links_that_ended_make_room(void **state)
{
    struct fixture *f = *state;
    struct tunnel_status status;

    for (unsigned i = 0; i < TUNNEL_HANDSHAKES_MAX + 2; i++) {
        int out;
        int in;

        fixture_open_http(f, 0, 1, &out, &in);
        close(out);
        close(in);
        await_no_links(&f->nodes[0]);
        await_no_links(&f->nodes[1]);
    }
    /* Elections don't wait for a member that can't be reached. */
    tunnel_get_status(f->nodes[0].tunnel, 2, &status);
    assert_int_equal(status.n_links, 0);
    assert_int_equal(status.rtt_us, 0);
}

/* The one behind it is dropped for its silence, and the open one isn't. */
static void test_an_open_link_may_be_silent(void **state)
{
    struct fixture *f = *state;
    int silent;
    int out;
    int in;

    fixture_open_http(f, 0, 1, &out, &in);
    silent = fixture_tcp(f->nodes[1].address);
    fixture_expect_eof(silent);
    fixture_write(out, "still there");
    fixture_expect(in, "still there");
    close(silent);
    close(out);
    close(in);
}

/* The reader ends its own direction first. The other member stays silent, so that no write shows that
 * the reader is gone. */
static void test_a_reader_that_left_makes_room(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;

    fixture_open_http(f, 0, 1, &out, &in);
    assert_int_equal(shutdown(out, SHUT_WR), 0);
    fixture_expect_eof(in);
    close(out);
    await_no_links(&f->nodes[0]);
    close(in);
}

/* The node's members, and others up to the limit with ids from FIRST on. */
static void publish_full(struct fixture *f, size_t node, int64_t revision, uint64_t first)
{
    struct directory *directory;
    struct error error;

    assert_int_equal(directory_new(MEMBERS_MAX, 0, &directory, &error), ERROR_NONE);
    directory->revision = revision;
    memcpy(directory->members, f->members, f->n_members * sizeof f->members[0]);
    for (size_t i = f->n_members; i < MEMBERS_MAX; i++) {
        struct directory_member *member = &directory->members[i];

        member->id = first + i;
        snprintf(member->name, sizeof member->name, "m%zu", (size_t)member->id);
        snprintf(member->address, sizeof member->address, "127.0.0.1:1");
        snprintf(member->raft_address, sizeof member->raft_address, "@m%zu", (size_t)member->id);
        memset(member->pin, (int)i, PIN_SIZE);
    }
    assert_int_equal(directory_holder_set(f->nodes[node].holder, directory, NULL, &error),
                     ERROR_NONE);
    tunnel_directory_changed(f->nodes[node].tunnel);
}

/* In the course of its life a cluster has more members than at once. */
static void test_members_that_left_make_room(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 1; i <= 3; i++) {
        int out;
        int in;

        publish_full(f, 0, f->revision + i, i * 1000);
        fixture_open_http(f, 0, 1, &out, &in);
        close(out);
        close(in);
    }
}

/* As when a server that was to become a cluster stays alone. */
static void test_a_listener_is_taken_back(void **state)
{
    struct fixture *f = *state;
    char address[MEMBER_ADDRESS_MAX + 1];
    struct error error;
    int out;
    int in;
    int fd;

    fixture_open_http(f, 0, 1, &out, &in);
    tunnel_unlisten(f->nodes[1].tunnel);
    tunnel_get_address(f->nodes[1].tunnel, address);
    assert_string_equal(address, "");
    /* Its thread has closed it when a link that was asked for later is there. */
    fd = fixture_connect(f, 1, 0);
    close(fixture_accepted(&f->nodes[0], NULL));
    close(fd);
    fd = fixture_connect(f, 2, 1);
    fixture_expect_eof(fd);
    close(fd);
    fixture_write(out, "links stay");
    fixture_expect(in, "links stay");
    close(out);
    close(in);

    assert_int_equal(tunnel_listen(f->nodes[1].tunnel, f->nodes[1].address, NULL, &error),
                     ERROR_NONE);
    tunnel_get_address(f->nodes[1].tunnel, address);
    assert_string_equal(address, f->nodes[1].address);
    fixture_open_http(f, 0, 1, &out, &in);
    close(out);
    close(in);
}

/* As where the name of the machine stands for 127.0.1.1. */
static void test_a_listener_that_nobody_reaches_is_told_of(void **state)
{
    static const struct {
        const char *address;
        unsigned n_warnings;
    } examples[] = {{"127.0.1.1:0", 1}, {"localhost:0", 1}, {"[::1]:0", 1}, {"[::]:0", 0}};
    struct fixture *f = *state;
    char address[MEMBER_ADDRESS_MAX + 1];
    struct error error;

    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        atomic_store(&n_warnings, 0);
        assert_int_equal(tunnel_listen(f->nodes[1].tunnel, examples[i].address, NULL, &error),
                         ERROR_NONE);
        assert_int_equal(n_warnings, examples[i].n_warnings);
        /* As it was given: a member with a host name would else seem to have moved. */
        tunnel_get_address(f->nodes[1].tunnel, address);
        assert_string_equal(address, examples[i].address);
    }
}

/* For a moment the process has too many open files. */
static void test_a_lack_of_descriptors_passes(void **state)
{
    struct fixture *f = *state;
    struct sockaddr_in address = {.sin_family = AF_INET};
    struct rlimit before;
    struct rlimit full;
    int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int out;
    int in;

    assert_true(client >= 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons((uint16_t)atoi(strrchr(f->nodes[1].address, ':') + 1));
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    /* New descriptors must be below the limit, and 0 is in use. */
    full = (struct rlimit){.rlim_cur = 1, .rlim_max = before.rlim_max};
    atomic_store(&n_failures, 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &full), 0);
    assert_int_equal(connect(client, (struct sockaddr *)&address, sizeof address), 0);
    for (unsigned ms = 0; atomic_load(&n_failures) == 0 && ms < FIXTURE_TIMEOUT_S * 1000; ms++) {
        usleep(1000);
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_not_equal(atomic_load(&n_failures), 0);
    fixture_open_http(f, 0, 1, &out, &in);
    close(client);
    close(out);
    close(in);
}

#define TEST(NAME, SET_UP) cmocka_unit_test_setup_teardown(NAME, SET_UP, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_links_that_ended_make_room, set_up_few_links),
        TEST(test_an_open_link_may_be_silent, set_up_impatient),
        TEST(test_a_reader_that_left_makes_room, set_up_impatient),
        TEST(test_members_that_left_make_room, set_up),
        TEST(test_a_listener_is_taken_back, set_up),
        TEST(test_a_listener_that_nobody_reaches_is_told_of, set_up),
        TEST(test_a_lack_of_descriptors_passes, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
