/* body.h - the body of the response that a connection is sending.
 *
 * Many clients ask for the same large list at the same time. So connections whose large bodies are
 * equal share one, which counts once against the server's limit on memory. */
#ifndef LBSTATE_HTTP_BODY_H
#define LBSTATE_HTTP_BODY_H

#include "http/connection_state.h"

/* Bytes from which a body can be shared. */
#define HTTP_BODY_LARGE HTTP_READ_SIZE

/* Makes BYTES the connection's body. Takes their memory; BYTES is empty afterwards. */
void http_body_take(struct http_connection *connection, struct buffer *bytes);

/* Returns the body, which may be empty or failed. It is valid until the next of these calls. */
const struct buffer *http_body_get(const struct http_connection *connection);

/* Leaves the connection without a body. No write may use it any more. */
void http_body_release(struct http_connection *connection);

#endif
