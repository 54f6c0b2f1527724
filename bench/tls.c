#include "bench/tls.h"

#include "bench/program.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static _Noreturn void fail(const char *what)
{
    fprintf(stderr, "%s: %s failed\n", program_invocation_short_name, what);
    ERR_print_errors_fp(stderr);
    exit(1);
}

SSL_CTX *tls_open(const char *file)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());

    if (context == NULL || SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_use_certificate_chain_file(context, file) != 1 ||
        SSL_CTX_use_PrivateKey_file(context, file, SSL_FILETYPE_PEM) != 1) {
        fail("reading the certificate");
    }
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_read_ahead(context, 1);
    signal(SIGPIPE, SIG_IGN);
    return context;
}

SSL *tls_connect(SSL_CTX *context, int fd, bool http_2)
{
    static const unsigned char h2[] = {2, 'h', '2'};
    SSL *ssl = SSL_new(context);

    if (ssl == NULL || SSL_set_fd(ssl, fd) != 1 ||
        (http_2 && SSL_set_alpn_protos(ssl, h2, sizeof h2) != 0) || SSL_connect(ssl) != 1) {
        fail("a handshake");
    }
    if (fcntl(fd, F_SETFL, O_NONBLOCK) == -1) {
        program_fail("a socket");
    }
    return ssl;
}

/* RETURNED is the result of a read or write that has moved no bytes. */
static ssize_t explain(const SSL *ssl, int returned)
{
    const int reason = SSL_get_error(ssl, returned);

    ERR_clear_error();
    errno = reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
    return -1;
}

ssize_t tls_send(SSL *ssl, const char *data, size_t size)
{
    size_t n;
    const int returned = SSL_write_ex(ssl, data, size, &n);

    return returned == 1 ? (ssize_t)n : explain(ssl, returned);
}

ssize_t tls_receive(SSL *ssl, char *data, size_t size)
{
    size_t n_all = 0;
    int returned = 1;
    size_t n;

    while (n_all < size && (returned = SSL_read_ex(ssl, data + n_all, size - n_all, &n)) == 1) {
        n_all += n;
    }
    return n_all > 0 ? (ssize_t)n_all : explain(ssl, returned);
}
