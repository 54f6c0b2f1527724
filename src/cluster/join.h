/* join.h - a node with a join token becomes a member.
 *
 * The format of join tokens is that of Incus: base64 of a JSON object with server_name,
 * fingerprint, addresses, secret, expires_at. A join that is interrupted after any of these steps
 * can be repeated with the same token:
 *
 *   1. The node stores a key of its own, unless it has one (own_key.h).
 *   2. It connects to a member with a key derived from the token's secret, and sends its own key's
 *      pin, its name, address and Raft address. The leader adds a record for the node, unless there
 *      is one.
 *   3. The answer holds a proof that the cluster issued the token, the node's id, and the member
 *      directory. The node stores the directory, then the id. From now on it is a member and starts
 *      without a token.
 *   4. Its engine starts under that id. The node now answers the leader's heartbeats, so the
 *      leader adds it to Raft. */
#ifndef LBSTATE_CLUSTER_JOIN_H
#define LBSTATE_CLUSTER_JOIN_H

#include "base/buffer.h"
#include "base/error.h"
#include "tunnel/certificate.h"
#include "tunnel/directory.h"
#include "tunnel/tunnel.h"

#include <stdint.h>

#define JOIN_TOKEN_SIZE_MAX      16384 /* Bytes of a token's text. */
#define JOIN_TOKEN_ADDRESSES_MAX MEMBERS_MAX

struct join_token {
    char name[MEMBER_NAME_MAX + 1];
    char fingerprint[PIN_TEXT_SIZE];
    uint8_t secret[JOIN_SECRET_SIZE];
    char addresses[JOIN_TOKEN_ADDRESSES_MAX][MEMBER_ADDRESS_MAX + 1];
    size_t n_addresses;
    char expires_at[40]; /* RFC 3339, as in the token. */
};

/* TEXT may be as it was pasted (base/pasted_token.h). ERROR_INVALID: it is no join token; the message
 * says why. */
MUST_CHECK int join_token_decode(const char *text, struct join_token *ret_token,
                                 struct error *error);

struct join_options {
    struct tunnel *tunnel;
    const struct certificate *certificate; /* This node's certificate. */
    /* This node's address, with a port. NULL: the source address of its connection, with the
     * default port. */
    const char *address;
    const char *raft_address;    /* This node's address in Raft. */
    unsigned timeout_ms;         /* For the whole join. */
    unsigned address_timeout_ms; /* For each address; 0: JOIN_ADDRESS_TIMEOUT_MS. */
    /* If not 0, the join ends after this time unless a member has been reached. */
    unsigned reach_timeout_ms;
    bool (*canceled)(void *data); /* As in struct tunnel_patience. */
    void *data;
};
#define JOIN_ADDRESS_TIMEOUT_MS 5000

struct join_result {
    uint64_t id;
    struct directory *directory; /* To be freed with directory_free(). */
};

/* Derives the node's Raft address from its key, so that it stays the same when the node repeats the
 * join. */
void join_make_raft_address(const struct certificate *certificate,
                            char ret_address[IDENTITY_ADDRESS_SIZE]);

/* Carries out steps 2 and 3, but stores nothing. Blocks. Tries the addresses of the token in turn
 * until the time is up, and logs which member it asks and what it waits for. ERROR_FORBIDDEN: the
 * cluster rejects the token (used, expired, revoked, of another cluster, for another name; the
 * message says which if the cluster tells), or no server could prove that its cluster issued the
 * token. ERROR_CONFLICT: the name or address is taken. ERROR_INVALID: the versions are
 * incompatible, or this node's address is a loopback address and a member is on another machine.
 * ERROR_UNAVAILABLE: this node's name doesn't resolve, or no address answers; the message has the
 * reason for each.
 * ERROR_CANCELED. */
int join(const struct join_token *token, const struct join_options *options,
         struct join_result *ret_result, struct error *error);

/* The bodies of the request and its answer, used by both sides. */
struct join_request {
    char name[MEMBER_NAME_MAX + 1];
    char fingerprint[PIN_TEXT_SIZE];
    char address[MEMBER_ADDRESS_MAX + 1]; /* "": the request's source address. */
    char raft_address[IDENTITY_ADDRESS_SIZE];
    char key_pin[PIN_TEXT_SIZE];
    int64_t schema_version;
    int64_t oldest_schema; /* The node serves the versions from this one to SCHEMA_VERSION. */
};
MUST_CHECK int join_request_decode(const char *body, size_t size, struct join_request *ret_request,
                                   struct error *error);

/* Writes the answer of a member that accepts the node. PROOF covers the pin that this member
 * showed. */
void join_answer_encode(uint64_t id, const struct directory *directory,
                        const uint8_t proof[JOIN_PROOF_SIZE], struct buffer *out);

#endif
