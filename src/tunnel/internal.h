/* internal.h - shared by the files of src/tunnel only.
 *
 *   tunnel.c    starts and stops the thread; functions for other threads
 *   watch.c     a file descriptor on the loop
 *   tls.c       settings of TLS; checks the peer's key
 *   listener.c  accepts connections
 *   remote.c    another member: its addresses, back-off and state
 *   connect.c   resolves an address and connects to it
 *   link.c      a link from its handshake to its end
 *   reuse.c     gives the link of a caller that has given up to the next one
 *   clones.c    notices two processes with the key of one member
 *   clients.c   names clients of HTTPS, and closes their links
 *   flow.c      copies the bytes of an open link
 *
 * All functions are for the tunnel's thread, unless their comment says otherwise. */
#ifndef LBSTATE_TUNNEL_INTERNAL_H
#define LBSTATE_TUNNEL_INTERNAL_H

#include "base/queue.h"
#include "tunnel/certificate_tls.h"
#include "tunnel/resolver.h"
#include "tunnel/tunnel.h"

#include <netdb.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <uv.h>

/* Interval of measuring round trips and checking half-closed sockets. */
#define TUNNEL_TICK_MS 1000

/* Buffer of one direction of a link: one TLS record. It is refilled only when it is empty, so
 * that otherwise only the sockets buffer bytes. */
#define FLOW_SIZE (16 * 1024)

/* Reads and writes per direction before other links have their turn. */
#define FLOW_ROUNDS 8

/* The first byte from the accepting side: it has accepted the peer's key. A TLS 1.3 client needs
 * this, because its handshake ends before the server has checked the key. */
#define TUNNEL_GREETING 0x06

/* The name of one run of a tunnel: this prefix and 16 random hexadecimal digits. */
#define TUNNEL_INSTANCE_PREFIX "lbstate-instance/"
#define TUNNEL_INSTANCE_SIZE   (sizeof TUNNEL_INSTANCE_PREFIX + 16)

enum tunnel_protocol { TUNNEL_NO_PROTOCOL, TUNNEL_RAFT, TUNNEL_HTTP };

/* --- watch.c --- */

/* A file descriptor that the loop watches. The struct owns FD. READY is also called after an error,
 * which the next read or write of FD reports. */
struct watch {
    uv_poll_t poll;
    int fd;
    int events; /* UV_READABLE, UV_WRITABLE or both; 0: not watched. */
    void (*ready)(void *owner);
    void *owner;
};

/* Takes over FD and makes it non-blocking. NULL: out of memory, here or in the kernel; the
 * caller still owns FD. */
struct watch *watch_new(uv_loop_t *loop, int fd, void (*ready)(void *owner), void *owner);
/* Chooses the events that READY is called for: UV_READABLE, UV_WRITABLE, both, or 0 for none. */
void watch_set(struct watch *watch, int events);
/* Closes FD. READY isn't called any more. WATCH may be NULL. */
void watch_free(struct watch *watch);

/* --- link.c --- */

enum link_state {
    LINK_WAITING,    /* Waits for the back-off of its remote, or for other links. */
    LINK_RESOLVING,  /* Resolves the host name. */
    LINK_CONNECTING, /* Connects by TCP. */
    LINK_HANDSHAKE,  /* TLS handshake. */
    LINK_GREETING,   /* Outgoing: the other side checks our key. */
    LINK_UNUSED,     /* Outgoing: it could open, but its caller has given up (reuse.c). */
    LINK_OPEN,
    LINK_CLOSED, /* Will be freed when libuv has closed its timer. */
};

/* The events that a flow waits for on each socket: UV_READABLE, UV_WRITABLE or 0. */
struct wants {
    int tcp;
    int plain;
};

/* One direction of a link. */
struct flow {
    char data[FLOW_SIZE];
    size_t start; /* The bytes from START to END still have to be written. */
    size_t end;
    bool ended; /* The source has ended. */
    bool done;  /* All bytes and the end have been passed on. */
    struct wants wants;
};

/* The result of a link of tunnel_connect_unknown(), for the thread that waits for it. Shared by
 * the link and that thread; the last one frees it. */
struct link_answer {
    pthread_mutex_t lock;
    unsigned n_owners;
    pthread_cond_t ready;
    bool is_ready;
    struct error error;
    uint8_t pin[PIN_SIZE];
};

struct link {
    struct tunnel *tunnel;
    struct queue queue;   /* In tunnel->links or tunnel->new_links. */
    struct queue waiting; /* In remote->waiting or tunnel->handshake_steps. */
    enum link_state state;
    enum tunnel_protocol protocol;
    bool outgoing;
    struct tunnel_peer peer;
    bool peer_known;       /* The peer showed a key that is in the member directory. */
    struct remote *remote; /* The member at the other end; NULL: a join token, or unknown. */
    unsigned n_reached;    /* remote->n_reached when this link began to connect. */
    const char *refusal;   /* Why this side rejected the peer; NULL: it didn't. */
    SSL *ssl;
    struct watch *tcp;
    struct watch *plain;
    uv_timer_t deadline; /* For connecting and the handshake, later for closing. */
    bool is_overdue;     /* DEADLINE has passed: the handshake's next step must make progress. */
    OSSL_HANDSHAKE_STATE tls_state; /* After the last step. */

    /* Incoming links only: the peer's instance name; "": it has sent none. */
    char instance[TUNNEL_INSTANCE_SIZE];

    /* Outgoing links only. */
    uint64_t member_id;                  /* 0: connects to an address and accepts any server. */
    char target[MEMBER_ADDRESS_MAX + 1]; /* The address to connect to. */
    struct certificate *certificate;     /* The certificate to show; NULL: the tunnel's. */
    struct link_answer *answer;          /* NULL: no thread waits, or the result was set. */
    unsigned timeout_ms;
    /* Not 0: the link only checks whether the member's process lives, with so many more attempts. */
    unsigned n_checks;
    bool has_met_stranger; /* The server has answered, but not as the member. */
    int connect_errno;     /* Why TCP couldn't connect; 0: it could, or hasn't failed yet. */
    int plain_fd;          /* -1 once PLAIN watches it. */
    uint64_t look_up;      /* The resolver's, for TARGET. */
    struct address_list addresses; /* Of TARGET. */
    size_t n_tried;                /* Of ADDRESSES. */

    /* Open links only. */
    uint64_t opened_ms; /* The loop's time. */
    struct flow in;     /* From TLS to the plain socket. */
    struct flow out;    /* From the plain socket to TLS. */
    bool plain_closed;  /* The plain socket's reader has closed it: received bytes are dropped. */
    bool is_closing;    /* tunnel_close_clients() has set DEADLINE. */
};

/* Any thread. Drops one reference. */
void link_answer_release(struct link_answer *answer);

/* Any thread. Creates a link that isn't started yet. ERROR_UNAVAILABLE: there are too many links.
 * ERROR_NO_MEMORY. */
MUST_CHECK int link_new(struct tunnel *tunnel, bool outgoing, struct link **ret_link,
                        struct error *error);
void link_discard(struct link *link); /* Any thread. Frees a link that was never started. */

/* Adds the link to the tunnel. From now on link_close() ends it. */
void link_start(struct link *link);

/* Starts TLS on the TCP connection. */
void link_handshake(struct link *link);

/* Opens an outgoing link whose key the other side has accepted. */
void link_open_outgoing(struct link *link);

/* The callback of link->tcp. */
void link_ready(void *owner);

/* Records why connecting or the handshake failed, and closes the link. */
void link_fail(struct link *link, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Closes the link at once. Both sides read EOF. */
void link_close(struct link *link);

/* Calls EACH for all links. EACH may close any link. */
void link_for_each(struct tunnel *tunnel, void (*each)(struct link *link, const void *arg),
                   const void *arg);

/* Closes the link if its key or member isn't in DIRECTORY any more. */
void link_check(struct link *link, const struct directory *directory);

/* Closes the link after TIMEOUT_MS. */
void link_set_deadline(struct link *link, unsigned timeout_ms);

/* --- flow.c --- */

/* Copies all bytes that are ready, then watches for more. Closes the link when both sides are
 * done. */
void flow_pump(struct link *link);

/* The same after an event of READY, one of the link's sockets. Skips a direction that waits for the
 * other socket. */
void flow_resume(struct link *link, const struct watch *ready);

/* True: the other end of the socket FD was closed. */
bool flow_is_hung_up(int fd);

/* Checks whether the plain socket's other end was closed. To be called every TUNNEL_TICK_MS,
 * because the loop doesn't report this after one direction has ended. */
void flow_tick(struct link *link);

/* --- reuse.c --- */

/* True: the caller of LINK has given up, and the link's handshake may serve another one. */
bool reuse_is_possible(const struct link *link);

/* Gives the caller of LINK, which hasn't begun to connect, such a link, and closes LINK. False: there
 * is none, and nothing has changed. */
bool reuse_for(struct link *link);

/* --- clones.c --- */

/* Logs a warning for each member that runs twice. To be called every TUNNEL_TICK_MS. */
void clones_check(struct tunnel *tunnel);

/* --- clients.c --- */

/* Completes link->peer after the handshake. The caller frees RET_DER, the peer's certificate, with
 * OPENSSL_free(). False: out of memory. */
bool clients_identify(struct link *link, unsigned char **ret_der);
/* Ends the oldest unfinished handshake. */
void clients_drop_handshake(struct tunnel *tunnel);
/* Carries out the calls of tunnel_close_clients(). */
void clients_close_ordered(struct tunnel *tunnel);
/* Sends what can be sent at once, and closes all links. */
void clients_close_all(struct tunnel *tunnel);

/* --- connect.c --- */

/* Resolves link->target and connects to it. */
void connect_begin(struct link *link);
/* Connects a link in LINK_RESOLVING if the name has been resolved, or has been waited for long
 * enough. */
void connect_continue(struct link *link);
/* Stops connecting and frees what it used. connect_begin() may follow. */
void connect_abandon(struct link *link);
/* Resolves and connects again, after link->target has changed. */
void connect_restart(struct link *link);
/* To be called when the TCP connection was made or has failed. */
void connect_ready(struct link *link);
/* Keeps TCP's back-off from outlasting a cut of the network by seconds. A link that connects gets a new
 * socket, and a raft link is closed, so that the engine opens another. To be called every TUNNEL_TICK_MS. */
void connect_tick(struct link *link);
/* Sets the options of a TCP socket. False: see errno. */
bool connect_set_options(const struct tunnel *tunnel, int fd);

/* --- remote.c --- */

/* Another member, and the links to it. */
struct remote {
    struct tunnel *tunnel;
    uint64_t member_id; /* 0: unused. */
    /* The member's address in the member directory, and the address in its record if that differs.
     * They are tried in turn. */
    char addresses[2][MEMBER_ADDRESS_MAX + 1];
    unsigned current; /* Index of the address in use. */
    uv_timer_t retry;
    unsigned n_reached;    /* Successful connections. */
    unsigned n_raft_links; /* Open ones, incoming and outgoing. */
    bool needs_check;      /* The last of them has ended. */
    bool failing;          /* The last connection failed: one link tries again, the others wait. */
    unsigned retry_ms;     /* The last back-off. */
    struct link *probe;    /* The link that tries again while FAILING. */
    struct queue waiting;  /* Links. */
    unsigned n_unchecked_ticks; /* These two are for port_check.c. */
    unsigned n_suspect_ticks;
    uint64_t next_clone_warning_ms; /* The loop's time. */

    /* Written under tunnel->lock; so is member_id. */
    struct tunnel_status status;
};

void remote_init(struct tunnel *tunnel, struct remote *remote);
void remote_close(struct remote *remote);
/* Adds, updates and removes remotes according to DIRECTORY. The links of a removed member must
 * be closed before. */
void remote_sync(struct tunnel *tunnel, const struct directory *directory);
/* Returns the remote of a member. NULL: the member directory has no such member. */
struct remote *remote_find(struct tunnel *tunnel, uint64_t member_id);
/* Connects LINK now, after the back-off, or after other links. Closes it if too many wait. */
void remote_admit(struct remote *remote, struct link *link);
/* Connects waiting links if those before them ended without a result. To be called every
 * TUNNEL_TICK_MS. */
void remote_tick(struct remote *remote);
/* Makes a link that only completes its handshake, with up to N_ATTEMPTS. It waits for no back-off. */
void remote_check(struct remote *remote, unsigned n_attempts);
/* port_check.c. To be called every TUNNEL_TICK_MS. */
void port_check_tick(struct remote *remote);
/* To be called when the member has accepted an outgoing link. The waiting links connect, too. */
void remote_reached(struct remote *remote);
/* To be called when LINK has opened. Includes remote_reached(). */
void remote_opened(struct remote *remote, const struct link *link);
/* To be called when LINK, an outgoing one, has failed to open. Starts the back-off, and closes the
 * waiting links. REFUSED: the member doesn't know our key. */
void remote_failed(struct remote *remote, const struct link *link, const char *why, bool refused);
/* To be called before LINK is closed. */
void remote_forget(struct remote *remote, const struct link *link);
/* Connects to each member whose last raft link has ended, to find out whether its process lives. */
void remote_check_all(struct tunnel *tunnel);
/* Reads the round trip of the TCP socket FD from the kernel. */
void remote_measure(struct remote *remote, int fd);

/* --- tls.c --- */

/* After TLS_WANT_READ and TLS_WANT_WRITE, call the function again when the TCP socket is readable
 * or writable. */
enum tls_result { TLS_DONE, TLS_WANT_READ, TLS_WANT_WRITE, TLS_CLOSED, TLS_FAILED };

/* Any thread. NULL: out of memory. */
SSL_CTX *tls_context_new(struct tunnel *tunnel, struct error *error);

/* Sets up link->ssl on FD. False: out of memory. */
bool tls_start(struct link *link, int fd);

enum tls_result tls_handshake(struct link *link);
enum tls_result tls_read(struct link *link, char *data, size_t size, size_t *ret_size);
enum tls_result tls_write(struct link *link, const char *data, size_t size, size_t *ret_size);
enum tls_result tls_close(struct link *link);

/* True: bytes were taken from the TCP socket that tls_read() hasn't returned yet. */
bool tls_has_input(const struct link *link);

/* After TLS_FAILED, before tls_failure(). True: the other side has revoked our key. */
bool tls_was_revoked(void);

/* After TLS_FAILED: describes the failure. RET_REFUSED: the other side doesn't know our key. */
void tls_failure(const struct link *link, char *out, size_t out_size, bool *ret_refused);

/* --- listener.c --- */

/* Accepts connections from the listening socket FD instead of the previous one. Takes over FD. -1:
 * stops accepting. False: out of memory; the caller still owns FD, and nothing has changed. */
bool listener_set(struct tunnel *tunnel, int fd);
/* A member's listener needs tunnel->listen_lock, and is to replace tunnel->listen_fd. One on trial gets the same address, and replaces nothing. */
enum listener_use { LISTENER_OF_MEMBER, LISTENER_ON_TRIAL, LISTENER_OF_OTHER };
/* Any thread. Like listen_open(), but falls back on the remembered addresses of a name, and waits
 * for its look-up for TUNNEL_LOOK_UP_MS at most. */
MUST_CHECK int listener_open(struct tunnel *tunnel, const char *address, enum listener_use use,
                             int *ret_fd, char ret_address[MEMBER_ADDRESS_MAX + 1],
                             struct error *error);
/* Counts and logs an incoming connection that didn't open. */
void listener_note_refusal(struct tunnel *tunnel, const char *address, const char *reason);
/* Accepts again after a lack of memory or descriptors. */
void listener_tick(struct tunnel *tunnel);

/* --- tunnel.c --- */

struct tunnel {
    struct directory_holder *directory;
    char *engine_address;
    void (*on_accept)(int fd, const struct tunnel_peer *peer, void *data);
    void (*on_revoked)(uint64_t member_id, void *data);
    void (*on_gone)(uint64_t member_id, void *gone_data);
    void *gone_data;
    const uint8_t *revoked_pins;
    size_t n_revoked_pins;
    void *data;
    unsigned handshake_timeout_ms;
    unsigned links_max;
    char instance[TUNNEL_INSTANCE_SIZE];
    SSL_CTX *tls;
    struct resolver *resolver; /* Used by any thread. */
    uv_loop_t loop;
    pthread_t thread;
    uv_async_t wake;
    uv_timer_t tick;
    struct watch *listener;
    bool has_refused; /* Since the last tick. */
    struct queue links;
    unsigned n_handshakes;        /* Incoming links whose handshake isn't complete. */
    struct queue handshake_steps; /* Links whose handshake can continue. */
    uv_idle_t turn;               /* Continues the first of them. */
    struct remote remotes[MEMBERS_MAX];

    /* Used by any thread. */
    atomic_bool has_answers; /* A look-up has ended. */
    atomic_bool closes_all;  /* There was no memory for an entry of CLOSINGS. */
    atomic_uint n_links;
    atomic_uint_fast64_t accepted;
    atomic_uint_fast64_t refused;
    atomic_uint_fast64_t connects;
    atomic_uint_fast64_t failures;
    atomic_uint_fast64_t bytes_in;
    atomic_uint_fast64_t bytes_out;

    /* Held by tunnel_listen(), one call at a time. Taken before LOCK. */
    pthread_mutex_t listen_lock;
    int listen_fd; /* The current listening socket, which the tunnel's thread owns; -1: none. */
    char listen_address[MEMBER_ADDRESS_MAX + 1]; /* As given to tunnel_listen(); "": none. */

    /* Protects the members below, which other threads set for the tunnel's thread, and the status
     * of each remote. */
    pthread_mutex_t lock;
    struct certificate *certificate;
    struct queue new_links;
    struct queue closings; /* Of clients.c. */
    bool has_new_listener;
    int new_listener;
    bool directory_changed;
    bool stopping;
};

static inline bool tunnel_is_for_clients(const struct tunnel *tunnel)
{
    return tunnel->directory == NULL;
}

#endif
