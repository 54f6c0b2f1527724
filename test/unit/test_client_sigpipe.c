/* TLS on a plain socket, as an old curl sets it up. */
#include "client/sigpipe.h"
#include "test/lib/cmocka_all.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

static void a_full_socket_waits_and_a_closed_one_fails(void **state)
{
    static const char filler[4096];
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *ssl;
    int fds[2];

    (void)state;
    signal(SIGPIPE, SIG_DFL);
    sigpipe_prevent(context);
    ssl = SSL_new(context);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    assert_int_equal(SSL_set_fd(ssl, fds[0]), 1);

    while (write(fds[0], filler, sizeof filler) > 0) {
    }
    assert_int_equal(SSL_get_error(ssl, SSL_connect(ssl)), SSL_ERROR_WANT_WRITE);

    assert_int_equal(shutdown(fds[1], SHUT_RD), 0);
    assert_int_equal(SSL_get_error(ssl, SSL_connect(ssl)), SSL_ERROR_SYSCALL);
    assert_int_equal(errno, EPIPE);

    SSL_free(ssl);
    SSL_CTX_free(context);
    close(fds[0]);
    close(fds[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_socket_waits_and_a_closed_one_fails),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
