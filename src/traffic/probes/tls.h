/* tls.h - TLS for probes, on a thread of its own, because a handshake takes about a millisecond.
 *
 * A session encrypts and decrypts in steps, and its owner has the socket. The thread serves begun sessions
 * before new ones. All functions and callbacks run on the loop.
 *
 * A resumed handshake takes a third of the time, because it skips the certificate. It shows that the
 * target has the secret of a full handshake that passed with the same name and CAs. That handshake
 * is at most TLS_RESUMPTION_MS old, so a replaced or expired certificate is found within that time. */
#ifndef LBSTATE_TRAFFIC_TLS_H
#define LBSTATE_TRAFFIC_TLS_H

#include "base/buffer.h"
#include "traffic/model/catalog/probe_rules.h"

#include <uv.h>

#define TLS_RESUMPTION_MS 10000

struct tls_thread;
struct tls_trust;
struct tls_session;

/* Lets a session resume an earlier one with the same target, name and trusted CAs. It begins
 * zeroed, and its members are private. */
struct tls_ticket {
    struct ssl_session_st *state; /* NULL: the next handshake is a full one. */
    uint64_t expires_us;
    uint64_t paused_until_us;
};

/* What the steps of a session have produced. */
struct tls_output {
    struct buffer to_send;  /* Bytes for the target. The owner consumes them. */
    struct buffer response; /* Decrypted; at most EXCHANGE_RESPONSE_MAX bytes. */
    bool has_shaken_hands;
    bool is_closed;              /* The target has closed the session. */
    struct probe_result failure; /* Its decision is PROBE_PENDING unless TLS has failed. */
};

struct tls_options {
    struct tls_trust *trust;   /* NULL: any certificate passes. */
    struct tls_ticket *ticket; /* The session to resume is moved out of this ticket. May be NULL. */
    const char *name;          /* The host name or address that the certificate must have. */
    struct buffer *request;    /* Sent after the handshake. The session takes its content. */
    void (*on_step)(void *data);
    void *data;
};

/* NULL: the system refuses another thread or descriptor. */
struct tls_thread *tls_thread_start(uv_loop_t *loop);

/* Ends THREAD, which may be NULL, after its current step. All sessions must be closed. */
void tls_thread_stop(struct tls_thread *thread);

/* Makes a set of trusted CAs. PEM is copied, and parsed when a step first needs it. */
struct tls_trust *tls_trust_new(const char *pem);

/* Drops the caller's reference; sessions have their own. TRUST may be NULL. */
void tls_trust_release(struct tls_trust *trust);

void tls_ticket_close(struct tls_ticket *ticket);

/* Returns a new client session. The NAME of OPTIONS is copied. */
struct tls_session *tls_session_new(struct tls_thread *thread, const struct tls_options *options);

/* Frees SESSION, which may be NULL. Its ON_STEP isn't called again. */
void tls_session_close(struct tls_session *session);

/* Starts a step with bytes from the target, which are copied. The first step has none. ON_STEP
 * follows, but not before this returns. */
void tls_session_step(struct tls_session *session, const void *data, size_t size);

/* Returns what the steps have produced. NULL: a step is under way. */
struct tls_output *tls_session_output(struct tls_session *session);

/* The next two functions update the ticket after the probe's result. No step may be under way. */
void tls_session_note_success(struct tls_session *session);

/* True: offering the ticket may have caused the failure, because some servers abort such a
 * handshake. The next sessions then offer no ticket. */
bool tls_session_note_failure(struct tls_session *session);

/* Returns the time that the session's steps have taken so far, including their wait for the thread. */
uint64_t tls_session_own_ms(const struct tls_session *session);

#endif
