/* error_reply.h - recognizes the replies by which common servers decline a new client or request.
 * Such a server may still be the primary, and serve its open connections. A pure function. */
#ifndef LBSTATE_TRAFFIC_ERROR_REPLY_H
#define LBSTATE_TRAFFIC_ERROR_REPLY_H

#include <stdbool.h>
#include <stddef.h>

/* True: DATA, all that a server has sent on a TCP connection, declines the client or request. */
bool error_reply_is_known(const char *data, size_t size);

#endif
