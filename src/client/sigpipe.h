/* sigpipe.h - keeps TLS from raising SIGPIPE.
 *
 * Before 7.87, curl lets OpenSSL call write(2) on its socket. So the death of a member would end the
 * program. A library may not ignore the signal for its process. */
#ifndef LBSTATE_CLIENT_SIGPIPE_H
#define LBSTATE_CLIENT_SIGPIPE_H

#include <openssl/ssl.h>

/* The connections of CONTEXT will send with MSG_NOSIGNAL, unless memory runs out at their handshake.
 * It takes the context's info callback. Any thread may call it. */
void sigpipe_prevent(SSL_CTX *context);

#endif
