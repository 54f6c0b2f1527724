/* probe_connection.h - a socket for one exchange with a target: a TCP connection, with or without
 * TLS, or a datagram that must get an answer.
 *
 * A connection ends with a reset, which leaves no TIME_WAIT here, and frees its conntrack entry
 * soon. If the probe only connects, the reset replaces the handshake's last ACK, so the server
 * program sees no connection. Otherwise a FIN precedes the reset, so the server sees a normal
 * end. */
#ifndef LBSTATE_TRAFFIC_PROBE_CONNECTION_H
#define LBSTATE_TRAFFIC_PROBE_CONNECTION_H

#include "traffic/probes/probe_source.h"
#include "traffic/probes/streams.h"
#include "traffic/probes/tls.h"

struct probe_connection;

/* The connection borrows all objects that these members point to, until it is closed. */
struct probe_connection_options {
    uv_loop_t *loop;
    struct probe_target target;
    uint8_t protocol;
    const struct probe_source *source; /* NULL: the node's own address. */
    /* Only for direct return: TCP packets have the destination LISTEN, but go to TARGET's MAC. */
    struct streams *streams;
    struct ip listen;
    const struct check_settings *settings; /* Must have gone through check_settings_resolve(). */
    struct tls_thread *tls_thread;         /* Only for CHECK_HTTPS. */
    struct tls_trust *trust;               /* The CAs for HTTPS. NULL: any certificate passes. */
    struct tls_ticket *ticket;             /* The TLS session to resume. NULL: a full handshake. */
    /* True: other programs' NAT rules apply to the probe. SOURCE must be NULL. */
    bool takes_detour;

    void (*on_ready)(void *data); /* The owner should call probe_connection_advance(). */
    void *data;
};

/* Returns PROBE_PENDING and sets RET_CONNECTION, or returns the result at once. */
struct probe_result probe_connection_start(const struct probe_connection_options *options,
                                           struct probe_connection **ret_connection);

/* Sends and receives what the socket allows now. Don't call it again after a result other than
 * PROBE_PENDING. */
struct probe_result probe_connection_advance(struct probe_connection *c);

/* Updates the TLS ticket by the final RESULT of probe_connection_advance(). True: the probe must be
 * repeated, because the ticket may have caused the failure. The repetition offers no ticket. */
bool probe_connection_conclude(struct probe_connection *c, const struct probe_result *result);

/* Returns the failure for a connection whose time has run out. */
struct probe_result probe_connection_time_out(struct probe_connection *c);

/* True: the TCP connection was established, and the check exchanges data on it. */
bool probe_connection_is_established(const struct probe_connection *c);

/* True: the connection waits for the TLS thread, and not for the target. ON_READY will follow. */
bool probe_connection_is_busy(const struct probe_connection *c);

/* Returns the total time that the connection has waited for the TLS thread. */
uint64_t probe_connection_own_ms(const struct probe_connection *c);

/* The next two functions need an established connection that has its result. */

/* Discards the received data. True: the server has closed, or its response is too long. Otherwise
 * ON_READY follows when more arrives. */
bool probe_connection_drain(struct probe_connection *c);

/* Hands C to a new owner for draining, and replaces its ON_READY and DATA. C stops borrowing the
 * settings and the TLS objects. Returns the ms that the server gets to finish its response. */
uint32_t probe_connection_retire(struct probe_connection *c, void (*on_ready)(void *data),
                                 void *data);

/* Frees C. Its file descriptor is closed when this returns. */
void probe_connection_close(struct probe_connection *c);

#endif
