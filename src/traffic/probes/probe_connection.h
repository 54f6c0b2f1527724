/* probe_connection.h - a socket for one exchange with a target: a TCP connection, with or without
 * TLS, or a datagram that must get an answer.
 *
 * A connection ends with a reset, which leaves no TIME_WAIT here, and frees its conntrack entry soon.
 * Without an exchange the reset replaces the last step of the handshake, so the server accepts
 * nothing. After an exchange it follows the server's FIN or else our own, so the server reads an
 * orderly end. */
#ifndef LBSTATE_TRAFFIC_PROBE_CONNECTION_H
#define LBSTATE_TRAFFIC_PROBE_CONNECTION_H

#include "traffic/probes/probe_source.h"
#include "traffic/probes/streams.h"
#include "traffic/probes/tls.h"

struct probe_connection;

/* What the pointers point to is borrowed until the connection is closed. */
struct probe_connection_options {
    uv_loop_t *loop;
    struct probe_target target;
    uint8_t protocol;
    const struct probe_source *source;     /* NULL: the node's own address. */
    struct streams *streams;               /* Not NULL: a TCP connection goes to the target, */
    struct ip listen;                      /* but has this destination. */
    const struct check_settings *settings; /* After check_settings_resolve(). */
    struct tls_thread *tls_thread;         /* Only for CHECK_HTTPS, */
    struct tls_trust *trust;               /* which takes any certificate if this is NULL. */
    struct tls_ticket *ticket;             /* NULL: the handshake is a full one. */
    bool takes_detour; /* Other tables may translate it (detours.h). It has no SOURCE then. */

    void (*on_ready)(void *data); /* probe_connection_advance() has work. */
    void *data;
};

/* Returns PROBE_PENDING and sets RET_CONNECTION, or returns the result at once. */
struct probe_result probe_connection_start(const struct probe_connection_options *options,
                                           struct probe_connection **ret_connection);

/* Does what the socket allows now. After another result than PROBE_PENDING, it must not be
 * called again. */
struct probe_result probe_connection_advance(struct probe_connection *c);

/* RESULT is the last one of probe_connection_advance(). True: it doesn't count, because the ticket may
 * have caused it. That won't happen to the next connection. */
bool probe_connection_conclude(struct probe_connection *c, const struct probe_result *result);

/* Returns the failure of a connection that gets no more time. */
struct probe_result probe_connection_time_out(struct probe_connection *c);

/* True: its TCP connection was established, and has an exchange. */
bool probe_connection_is_established(const struct probe_connection *c);

/* True: it waits for the thread of TLS, and not for the target. ON_READY will follow. */
bool probe_connection_is_busy(const struct probe_connection *c);

/* Returns for how long it has been busy in all. */
uint64_t probe_connection_own_ms(const struct probe_connection *c);

/* These two are for an established connection that has its result. */

/* Drops what has come. True: the server has closed, or its response is too long. Otherwise ON_READY
 * follows when there is more. */
bool probe_connection_drain(struct probe_connection *c);

/* From now on C has this ON_READY and DATA, and borrows only the loop, the translator and the streams.
 * Returns how long its server may need to finish. */
uint32_t probe_connection_retire(struct probe_connection *c, void (*on_ready)(void *data),
                                 void *data);

/* The descriptor is closed when this returns. */
void probe_connection_close(struct probe_connection *c);

#endif
