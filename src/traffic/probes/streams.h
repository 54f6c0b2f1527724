/* streams.h - TCP connections to a listen address that go to one chosen backend: the probes of direct
 * return.
 *
 * The kernel's sockets can't do that. They choose the next hop by the destination, which is the same
 * for all backends. A rule that rewrites the address isn't allowed in a user namespace on new
 * kernels. So a *stream* implements as much of TCP as one short exchange on a link needs. It takes
 * segments only in order, and ends with a reset. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_STREAMS_H
#define LBSTATE_TRAFFIC_STREAMS_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/net/probe_target.h"
#include "traffic/net/route_lookup.h"

#include <uv.h>

#define STREAMS_PORT_QUEUES 64

struct stream;

/* What all streams share. The owner zeroes it and sets LOOP. Without users it has no sockets. */
struct streams {
    uv_loop_t *loop;

    /* Private. */
    size_t n_users;
    struct route_lookup *route_lookup;
    struct wire *wires[2]; /* By family. */
    struct hash_table by_number;
    struct hash_table by_ends;
    struct queue by_port[STREAMS_PORT_QUEUES];
};

void streams_take(struct streams *streams);

/* Ends a use that streams_take() began. The user's streams must be closed. */
void streams_release(struct streams *streams);

/* The functions below need a preceding streams_take(). */

/* Returns the route to ADDRESS. Its kind is HOP_UNKNOWN after a failure. */
struct hop streams_find_hop(struct streams *streams, const struct ip *address);

struct stream_options {
    struct ip listen;
    struct probe_target backend;
    struct hop hop; /* The route to the backend: HOP_INTERFACE, without a router. */

    /* Called when the handshake ends, or data, FIN or RST arrives. It may close the stream. */
    void (*on_ready)(void *data);
    void *data;
};

/* Begins the handshake. Returns 0 or an errno value. */
int stream_open(struct streams *streams, const struct stream_options *options,
                struct stream **ret_stream);

/* Sends a reset. After an exchange, a FIN precedes it unless the backend has sent one. The memory
 * is freed later, by the loop. */
void stream_close(struct stream *stream);

/* Returns the result of the handshake: 0, EINPROGRESS, ECONNREFUSED or EHOSTUNREACH. */
int stream_get_result(const struct stream *stream);

/* As send() and recv() on a socket that doesn't block, after a handshake that has succeeded. A stream
 * takes all data at once, and at most 32 KiB in all. */
ssize_t stream_send(struct stream *stream, const char *data, size_t size);
ssize_t stream_receive(struct stream *stream, char *out, size_t size);

/* Calls ON_READY soon, if stream_receive() has more to return. */
void stream_remind(struct stream *stream);

#endif
