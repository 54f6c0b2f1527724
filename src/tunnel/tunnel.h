/* tunnel.h - the cluster endpoint: one TCP port, mutual TLS 1.3, two protocols.
 *
 * The tunnel has a thread with its own loop. It copies bytes between TLS connections to other
 * members and plain stream sockets of this process. So the rest of the program never sees TLS, and
 * Raft's messages never wait for the API. The protocols, chosen by ALPN:
 *
 *   raft  ("lbstate-raft/1") The engine's protocol. Outgoing: tunnel_raft_connect(). Incoming: the
 *         tunnel connects to the engine's abstract socket.
 *   http  ("lbstate-http/1") Requests between members. Outgoing: tunnel_connect(). Incoming:
 *         on_accept().
 *
 * Each side must show a key that is in the other's member directory; else the handshake fails. The
 * key of a join token may use http only. When a key is removed from the directory, its links are
 * closed at once.
 *
 * The two directions of an http link end separately. A raft link ends as a whole with the first
 * direction, because its sender never reads. All bytes written before an orderly end arrive. Each
 * direction buffers one TLS record, and reads the next one when the buffer is written.
 *
 * A handshake between members fails when it has made no progress for handshake_timeout_ms. Only a
 * further message of TLS is progress, and there are few, so a stranger can't prolong it for ever.
 *
 * All links use TCP_NODELAY: raft links are one-way streams, on which Nagle's algorithm waits
 * some 40 ms for delayed acknowledgements. TCP_USER_TIMEOUT and keep-alive end the links of a
 * peer that has vanished, or that accepts no bytes for that long. A raft link ends sooner if its
 * packets are lost, because a new connection finds the end of the outage first.
 *
 * A tunnel without a member directory is for clients of HTTPS. It only accepts links, which are http
 * without ALPN, and takes any certificate or none. It listens on numeric addresses only. */
#ifndef LBSTATE_TUNNEL_TUNNEL_H
#define LBSTATE_TUNNEL_TUNNEL_H

#include "base/error.h"
#include "tunnel/address.h"
#include "tunnel/directory.h"

#include <stdint.h>

#define TUNNEL_LINKS_MAX            1024 /* Links, also unfinished ones. More are refused. */
#define TUNNEL_HANDSHAKES_MAX       64   /* Accepted connections whose handshake isn't complete. */
#define TUNNEL_CONNECTING_MAX       4   /* Links that try to reach one member, for each protocol. */
#define TUNNEL_WAITING_MAX          128 /* Links that wait for them. More read EOF. */
#define TUNNEL_HANDSHAKE_TIMEOUT_MS 5000
#define TUNNEL_UNUSED_MS            5000 /* A finished link without a caller waits for the next. */
#define TUNNEL_USER_TIMEOUT_MS      5000
#define TUNNEL_LOOK_UP_MS           15000 /* How long tunnel_listen() waits for a name at most. */
/* Back-off after a failed connection to a member: doubled from MIN to MAX, with jitter. So an
 * offline member causes little work, and is soon reached when it returns. */
#define TUNNEL_RETRY_MIN_MS 20
#define TUNNEL_RETRY_MAX_MS 250

/* For clients. A further handshake ends the oldest one, so that silent connections keep nobody out. */
#define TUNNEL_CLIENT_HANDSHAKES_MAX  256
#define TUNNEL_CLIENT_USER_TIMEOUT_MS (120 * 1000)

struct tunnel;

/* The other end of a link. */
struct tunnel_peer {
    uint64_t member_id; /* 0: the key belongs to a join token. */
    char name[MEMBER_NAME_MAX + 1];
    uint8_t pin[PIN_SIZE];
    char address[MEMBER_ADDRESS_MAX + 1]; /* The numeric address of the peer's TCP socket. */
    /* A client has only its address and these. CERTIFICATE is the first one that it has shown, as
     * DER, and is valid during on_accept(). NULL and "": it has shown none. */
    bool is_client;
    const unsigned char *certificate;
    size_t certificate_size;
    char fingerprint[PIN_TEXT_SIZE];
};

struct tunnel_options {
    struct directory_holder *directory; /* Must outlive the tunnel. NULL: it is for clients. */
    /* Where the addresses of members' names are remembered (resolver.h); NULL: in memory only. */
    const struct state_dir *state_dir;
    const char *kept_name;           /* A further "host:port" to remember; may be NULL. */
    struct certificate *certificate; /* This member's certificate. The tunnel takes a reference. */
    const char *engine_address;      /* The engine's abstract socket, "@...". */
    /* Called on the tunnel's thread for each incoming http link, with a non-blocking,
     * close-on-exec stream socket that the callee owns. It carries the decrypted bytes. It reads
     * EOF when the link ends; closing it ends the link. May be NULL. */
    void (*on_accept)(int fd, const struct tunnel_peer *peer, void *data);
    /* Called on the tunnel's thread when member MEMBER_ID refuses a connection because it has
     * revoked our key. May be NULL. */
    void (*on_revoked)(uint64_t member_id, void *data);
    void *data;
    /* Called on the tunnel's thread, maybe repeatedly, when the process of member MEMBER_ID seems to
     * have ended: it has no raft link any more, and its address refuses a connection. The tunnel
     * tries one whenever a member's last raft link ends. May be NULL. */
    void (*on_gone)(uint64_t member_id, void *gone_data);
    void *gone_data;
    /* Unknown keys that get the TLS alert certificate_revoked: PIN_SIZE bytes for each. Must outlive
     * the tunnel. */
    const uint8_t *revoked_pins;
    size_t n_revoked_pins;
    unsigned handshake_timeout_ms; /* 0: TUNNEL_HANDSHAKE_TIMEOUT_MS. Also for connecting. */
    unsigned links_max;            /* 0: TUNNEL_LINKS_MAX. */
};

/* Starts the thread. The tunnel doesn't listen yet. */
MUST_CHECK int tunnel_start(const struct tunnel_options *options, struct tunnel **ret_tunnel,
                            struct error *error);

/* Closes all links, ends the thread and frees TUNNEL, which may be NULL. No other call may be
 * running. */
void tunnel_stop(struct tunnel *tunnel);

/* Listens on ADDRESS instead of the previous address; open links stay. ADDRESS is "host:port" or
 * "[ip]:port"; the host may be a name; port 0 chooses a free one. Blocks while it resolves a name;
 * if that fails, it uses the remembered address. A
 * connection made at the moment when the old socket closes may be reset; the client has to try
 * again. RET_ADDRESS, which may be NULL, gets the numeric address with the port. ERROR_INVALID:
 * this machine doesn't have the address, or it can't be resolved. ERROR_CONFLICT: it is in use.
 * After an error the tunnel still listens on the previous address. */
MUST_CHECK int tunnel_listen(struct tunnel *tunnel, const char *address,
                             char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error);

/* Tells what tunnel_listen() would return, and changes nothing. For a tunnel that doesn't listen. */
MUST_CHECK int tunnel_try_listen(struct tunnel *tunnel, const char *address,
                                 char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error);

/* Opens a socket for another server of this process, like listen_open(). If ADDRESS is
 * options.kept_name and doesn't resolve, the remembered address is used. */
MUST_CHECK int tunnel_open_listener(struct tunnel *tunnel, const char *address, int *ret_fd,
                                    char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error);

/* Stops listening. Open links stay. A tunnel for clients has freed its port when this returns. */
void tunnel_unlisten(struct tunnel *tunnel);

/* The address last given to tunnel_listen(); "": not listening. Thread-safe. */
void tunnel_get_address(struct tunnel *tunnel, char ret_address[MEMBER_ADDRESS_MAX + 1]);

/* New handshakes show CERTIFICATE; takes a reference. Open links stay. */
void tunnel_set_certificate(struct tunnel *tunnel, struct certificate *certificate);

/* Returns a reference to that certificate. Thread-safe. */
struct certificate *tunnel_get_certificate(struct tunnel *tunnel);

/* Closes the links of the clients with FINGERPRINT; NULL: of all clients. They pass no more bytes to
 * this process, and send its bytes for GRACE_MS at most. Thread-safe; doesn't wait. */
void tunnel_close_clients(struct tunnel *tunnel, const char *fingerprint, unsigned grace_ms);

/* To be called after a change of the member directory. Closes the links of removed keys.
 * Connection attempts to a member that moved continue with its new address at once; open links
 * stay. */
void tunnel_directory_changed(struct tunnel *tunnel);

/* Returns a socket for http requests to member MEMBER_ID, which the caller owns. The connection is
 * made in the background. If it fails or ends, the socket reads EOF. A few links at a time try
 * to connect, and only one after a failure and its back-off; the others wait, and share the result.
 * If the socket is closed before the link is open, its bytes may be dropped, and the link serves the
 * next call.
 * Thread-safe. ERROR_NOT_FOUND: the member directory has no such member. ERROR_UNAVAILABLE:
 * there are TUNNEL_LINKS_MAX links. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int tunnel_connect(struct tunnel *tunnel, uint64_t member_id, int *ret_fd,
                              struct error *error);

/* Timeout and cancellation of a blocking call. The calling thread calls CANCELED, which may be
 * NULL, at least every TUNNEL_CANCEL_MS. If it returns true, the call ends with ERROR_CANCELED. */
struct tunnel_patience {
    unsigned timeout_ms;
    bool (*canceled)(void *data);
    void *data;
};
#define TUNNEL_CANCEL_MS 100

/* Connects to ADDRESS and shows CERTIFICATE, such as that of a join token. Accepts any server
 * and returns the pin of its key in RET_PIN. Blocks until the server has accepted CERTIFICATE.
 * ERROR_INVALID: ADDRESS is malformed. ERROR_UNAVAILABLE: no answer. ERROR_FORBIDDEN: the server
 * doesn't know the key. ERROR_CANCELED. */
MUST_CHECK int tunnel_connect_unknown(struct tunnel *tunnel, const char *address,
                                      struct certificate *certificate,
                                      const struct tunnel_patience *patience,
                                      uint8_t ret_pin[PIN_SIZE], int *ret_fd, struct error *error);

/* Returns the numeric addresses of ADDRESS, which may be one itself; at least one. Blocks.
 * ERROR_UNAVAILABLE: the name doesn't resolve in time. ERROR_CANCELED, ERROR_NO_MEMORY. */
MUST_CHECK int tunnel_resolve(struct tunnel *tunnel, const char *address,
                              const struct tunnel_patience *patience,
                              struct address_list *ret_addresses, struct error *error);

/* As tunnel_resolve() for the address of a member, with what is known now; that may be none. Doesn't
 * block. */
void tunnel_recall(struct tunnel *tunnel, const char *address, struct address_list *ret_addresses);

/* The engine's connect function. ARG is the tunnel. Doesn't block. Returns 0 or an errno value. */
int tunnel_raft_connect(void *arg, const char *raft_address, int *ret_fd);

/* What the last attempt to connect has met at a member's port. */
enum tunnel_port {
    TUNNEL_PORT_OPEN,     /* Also before any attempt. */
    TUNNEL_PORT_REFUSES,  /* Nothing listens there, or a firewall pretends so. */
    TUNNEL_PORT_FILTERED, /* Silence or an ICMP error. */
    TUNNEL_PORT_FOREIGN,  /* The server there has failed the handshake. */
};

/* The state of the connections to a member. */
struct tunnel_status {
    unsigned n_links;         /* Open links, incoming and outgoing. */
    uint64_t rtt_us;          /* See round_trip.h; 0: not measured yet. */
    char failure[256];        /* Why the last attempt to connect failed; "": it didn't. */
    bool refused;             /* The last attempt failed because the member doesn't know our key. */
    uint64_t cloned_until_us; /* Until then two processes count as using its key; monotonic. */
    enum tunnel_port port;
    bool
        is_port_blocked; /* PORT hasn't been open for some seconds, while other links have lasted. */
};
void tunnel_get_status(struct tunnel *tunnel, uint64_t member_id, struct tunnel_status *ret_status);

struct tunnel_metrics {
    uint64_t links;    /* Current links, also unfinished ones. */
    uint64_t accepted; /* Completed incoming handshakes. */
    uint64_t refused;  /* Incoming connections rejected because of their key or a limit. */
    uint64_t connects; /* Successful outgoing connections. */
    uint64_t failures; /* Failed outgoing connections. */
    uint64_t bytes_in; /* Decrypted bytes. */
    uint64_t bytes_out;
};
void tunnel_get_metrics(struct tunnel *tunnel, struct tunnel_metrics *ret_metrics);

#endif
