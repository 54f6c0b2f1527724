/* endpoint.h - passes the connections of members or remote clients from a tunnel's thread to an HTTP
 * server, and a revocation of this member's key to the loop. */
#ifndef LBSTATE_API_ENDPOINT_H
#define LBSTATE_API_ENDPOINT_H

#include "base/error.h"
#include "http/http.h"
#include "tunnel/tunnel.h"

#include <uv.h>

#define ENDPOINT_WAITING_MAX 256 /* Connections that wait for the loop. Further ones are closed. */

/* A connection that has waited longer for a loop that hung is closed. Its client may have repeated a
 * write at another member, and the cluster may have forgotten that write's id by now. */
#define ENDPOINT_WAITING_S_MAX 120

struct endpoint;

/* ON_REVOKED is called on the loop after endpoint_revoked(), while a server is set; it may be NULL
 * if that is never called. ERROR_NO_MEMORY, ERROR_IO. */
MUST_CHECK int endpoint_open(uv_loop_t *loop, void (*on_revoked)(void *data, uint64_t member_id),
                             void *data, struct endpoint **ret_endpoint, struct error *error);

/* For tunnel_options.on_accept, with the endpoint as data. Thread-safe. */
void endpoint_accept(int fd, const struct tunnel_peer *peer, void *data);

/* For tunnel_options.on_revoked, with the endpoint as data. Thread-safe. */
void endpoint_revoked(uint64_t member_id, void *data);

/* The server for further connections; NULL: they are closed, as before the first call. */
void endpoint_set_server(struct endpoint *endpoint, struct http_server *server);

/* The tunnel must have stopped. ENDPOINT is freed in the loop's next iterations. */
void endpoint_close(struct endpoint *endpoint);

#endif
