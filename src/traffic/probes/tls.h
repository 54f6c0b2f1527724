/* tls.h - TLS for probes, on a thread of its own, because a handshake takes about a millisecond.
 *
 * A session only turns bytes into bytes, in steps; its owner has the socket. Begun sessions go before
 * new ones. All functions and callbacks run on the loop.
 *
 * A resumed handshake takes a third of the time, because it skips the certificate. It shows that the
 * target has the secret of a full handshake that passed with the same name and trust. That one is at
 * most TLS_RESUMPTION_MS old, so a replaced or expired certificate is found at most that much later. */
#ifndef LBSTATE_TRAFFIC_TLS_H
#define LBSTATE_TRAFFIC_TLS_H

#include "base/buffer.h"
#include "traffic/probes/probe_rules.h"

#include <uv.h>

#define TLS_RESUMPTION_MS 10000

struct tls_thread;
struct tls_trust;
struct tls_session;

/* What lets a session resume an earlier one with the same target, name and trust. It begins as all
 * zeros, and its members are private. */
struct tls_ticket {
    struct ssl_session_st *state; /* NULL: the next handshake is a full one. */
    uint64_t expires_us;
    uint64_t paused_until_us;
};

/* What the steps of a session have made. */
struct tls_output {
    struct buffer to_send;  /* The owner consumes it. */
    struct buffer response; /* Decrypted; at most EXCHANGE_RESPONSE_MAX bytes. */
    bool has_shaken_hands;
    bool is_closed;              /* By the target. */
    struct probe_result failure; /* PROBE_PENDING: there is none. */
};

struct tls_options {
    struct tls_trust *trust;   /* NULL: any certificate passes. */
    struct tls_ticket *ticket; /* The session takes its content. NULL: it resumes nothing. */
    const char *name;          /* The host name or address that the certificate must have. */
    struct buffer *request;    /* It is sent after the handshake. The session takes its content. */
    void (*on_step)(void *data);
    void *data;
};

/* NULL: the system lacks memory or threads. */
struct tls_thread *tls_thread_start(uv_loop_t *loop);

/* All sessions must be closed. It waits for at most one step. THREAD may be NULL. */
void tls_thread_stop(struct tls_thread *thread);

/* PEM is copied, and parsed by the first step that needs it. NULL: out of memory. */
struct tls_trust *tls_trust_new(const char *pem);

/* Sessions keep it as long as they need it. TRUST may be NULL. */
void tls_trust_release(struct tls_trust *trust);

void tls_ticket_close(struct tls_ticket *ticket);

/* The name is copied. NULL: out of memory. */
struct tls_session *tls_session_new(struct tls_thread *thread, const struct tls_options *options);

/* No ON_STEP follows. SESSION may be NULL. */
void tls_session_close(struct tls_session *session);

/* Starts a step with bytes from the target, which are copied. The first step has none. ON_STEP
 * follows, but not before this returns. */
void tls_session_step(struct tls_session *session, const void *data, size_t size);

/* NULL: a step is under way. */
struct tls_output *tls_session_output(struct tls_session *session);

/* These two tell the ticket how the probe has ended. No step may be under way. */
void tls_session_note_success(struct tls_session *session);

/* True: the ticket may be the cause, because some servers end a handshake that offers one. The next
 * sessions then offer none. */
bool tls_session_note_failure(struct tls_session *session);

/* Returns the time that steps have taken so far, with their waiting for the thread. */
uint64_t tls_session_own_ms(const struct tls_session *session);

#endif
