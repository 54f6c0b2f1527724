/* tls.h - TLS 1.3 with a client certificate, for the load generator. The server isn't verified. */
#ifndef LBSTATE_BENCH_TLS_H
#define LBSTATE_BENCH_TLS_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <sys/types.h>

/* FILE has a key and its certificate, as PEM. This and tls_connect() end the program on errors. */
SSL_CTX *tls_open(const char *file);

/* Makes the handshake on the blocking socket FD, which is non-blocking afterwards. HTTP_2 asks for
 * that protocol. */
SSL *tls_connect(SSL_CTX *context, int fd, bool http_2);

/* As send() and recv() without waiting. tls_receive() returns less than SIZE only if no more has
 * arrived. */
ssize_t tls_send(SSL *ssl, const char *data, size_t size);
ssize_t tls_receive(SSL *ssl, char *data, size_t size);

#endif
