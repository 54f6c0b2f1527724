/* channel.h - the server's side of a channel (frames.h). Its requests go to the server's handler like
 * all others. GET and HEAD are refused, because only their responses are large, or streams.
 *
 * The limits of capacity.h don't count a channel. Only members can open one, and its slots limit
 * its requests. */
#ifndef LBSTATE_HTTP_CHANNEL_H
#define LBSTATE_HTTP_CHANNEL_H

#include "http/server.h"

/* True: a member asks to turn its connection into a channel. */
bool http_channel_is_requested(const struct http_request *request);

/* Answers such a request, and takes its connection. Closes the member's earlier channel. */
void http_channel_open(struct http_server *server, struct http_request *request);

/* http_respond() for a request that came through a channel. */
void http_channel_respond(struct http_request *http, unsigned status,
                          const struct http_header *headers, size_t n_headers, const char *body,
                          size_t body_size);

/* Makes each channel end once its requests are answered. The server must be stopping. */
void http_channels_stop(struct http_server *server);

/* Closes all channels at once, and calls on_gone() of their requests. */
void http_channels_cut(struct http_server *server);

#endif
