/* connection.h - a stream of bytes to the daemon of a client, for the proxy of `lbctl ui`. The caller
 * writes HTTP/1.1, and nothing is repeated. */
#ifndef LBSTATE_CLIENT_CONNECTION_H
#define LBSTATE_CLIENT_CONNECTION_H

#include "lbstate/lbstate.h"

#include <stddef.h>

struct client_connection;

/* Waits up to the client's timeout. Of several members it tries each in turn, for the remote's
 * patience. CLIENT must outlive the connection. LBSTATE_UNREACHABLE, LBSTATE_NO_MEMORY. */
int client_connection_open(struct lbstate_client *client, struct client_connection **ret_connection,
                           struct lbstate_error *error);

/* Makes the next connection of a remote begin at another member than that of CONNECTION. That
 * happens by itself if the member ends the connection without an answer, or has been silent for the
 * remote's patience when the caller closes it. */
void client_connection_avoid_member(const struct client_connection *connection);

/* CONNECTION may be NULL. */
void client_connection_close(struct client_connection *connection);

/* Returns the socket, only for poll(2). TLS keeps bytes that poll(2) doesn't see, so wait for POLLIN
 * only after client_connection_receive() has found none. */
int client_connection_fd(const struct client_connection *connection);

/* Sends all of BYTES, and waits up to the client's timeout for room. LBSTATE_UNREACHABLE,
 * LBSTATE_TIMEOUT. The process must ignore SIGPIPE. */
int client_connection_send(struct client_connection *connection, const char *bytes, size_t size,
                           struct lbstate_error *error);

/* Reads up to SIZE bytes, and never waits: *RET_SIZE is 0 if there are none yet.
 * LBSTATE_UNREACHABLE: the daemon has closed the connection, or it broke. */
int client_connection_receive(struct client_connection *connection, char *bytes, size_t size,
                              size_t *ret_size, struct lbstate_error *error);

#endif
