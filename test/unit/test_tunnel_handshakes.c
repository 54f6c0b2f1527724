/* Many links open at once, as after an election, beside a link that is in use. */
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include <linux/sockios.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define N_LINKS 48

enum { CLIENT, SERVER, OTHER }; /* Nodes of the fixture. */

/* Each step of a handshake on CLIENT or SERVER writes a byte to an open link from that node. */
static struct side {
    int fd;
    int far_fd;
    atomic_uint n_written;
    atomic_uint n_overtaking; /* Steps that began before the tunnel had read the previous byte. */
} sides[2];
static atomic_bool is_watching;

int __real_SSL_do_handshake(SSL *ssl);
int __wrap_SSL_do_handshake(SSL *ssl);

int __wrap_SSL_do_handshake(SSL *ssl)
{
    struct side *side = &sides[SSL_is_server(ssl) ? SERVER : CLIENT];
    int unread;

    if (is_watching) {
        side->n_overtaking += ioctl(side->fd, SIOCOUTQ, &unread) != 0 || unread > 0;
        side->n_written += write(side->fd, "x", 1) == 1;
    }
    return __real_SSL_do_handshake(ssl);
}

static void test_open_link_waits_for_one_step_at_most(void **state)
{
    struct fixture *f = *state;
    int fds[N_LINKS];
    int held;

    fixture_open_http(f, CLIENT, SERVER, &sides[CLIENT].fd, &sides[CLIENT].far_fd);
    fixture_open_http(f, SERVER, CLIENT, &sides[SERVER].fd, &sides[SERVER].far_fd);
    held = fixture_hold(f, OTHER, CLIENT); /* So that all links start together. */
    for (size_t i = 0; i < N_LINKS; i++) {
        fds[i] = fixture_connect(f, CLIENT, SERVER);
        fixture_write(fds[i], "hello");
    }
    is_watching = true;
    fixture_release(&f->nodes[CLIENT]);
    for (size_t i = 0; i < N_LINKS; i++) {
        int fd = fixture_accepted(&f->nodes[SERVER], NULL);

        fixture_expect(fd, "hello");
        close(fd);
    }
    is_watching = false;

    for (size_t i = CLIENT; i <= SERVER; i++) {
        assert_true(sides[i].n_written >= N_LINKS);
        assert_int_equal(sides[i].n_overtaking, 0);
        close(sides[i].fd);
        close(sides[i].far_fd);
    }
    for (size_t i = 0; i < N_LINKS; i++) {
        close(fds[i]);
    }
    close(held);
}

static int set_up(void **state)
{
    *state =
        fixture_new(&(struct tunnel_options){.handshake_timeout_ms = FIXTURE_TIMEOUT_S * 1000});
    return 0;
}

static int tear_down(void **state)
{
    fixture_free(*state);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_open_link_waits_for_one_step_at_most, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests_name("tunnel_handshakes", tests, NULL, NULL);
}
