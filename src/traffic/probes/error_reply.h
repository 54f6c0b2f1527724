/* error_reply.h - recognizes the replies by which common servers decline a new client or its request.
 * Such a reply says nothing of the server's role, or of its open connections. A pure function. */
#ifndef LBSTATE_TRAFFIC_ERROR_REPLY_H
#define LBSTATE_TRAFFIC_ERROR_REPLY_H

#include <stdbool.h>
#include <stddef.h>

/* True: DATA, which is all that the server has sent on a TCP connection, is such a reply. */
bool error_reply_is_known(const char *data, size_t size);

#endif
