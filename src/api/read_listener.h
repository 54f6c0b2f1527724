/* read_listener.h - the read-only socket, for agents.
 *
 * It has an HTTP server of its own, so its clients take neither the connections nor the memory of
 * the first socket. routes.c says what they may call. */
#ifndef LBSTATE_API_READ_LISTENER_H
#define LBSTATE_API_READ_LISTENER_H

#include "api/api.h"

/* Listens on PATH; GROUP may be NULL. API must outlive the server. For errors see
 * http_server_start(). */
MUST_CHECK int read_listener_start(struct api *api, const char *path, const char *group,
                                   struct http_server **ret_server, struct error *error);

#endif
