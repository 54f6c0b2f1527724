/* members.h - transactions on cluster members and join tokens.
 *
 * A member's id is also its id in Raft, so no id is used twice (AUTOINCREMENT). */
#ifndef LBSTATE_RECORDS_MEMBERS_H
#define LBSTATE_RECORDS_MEMBERS_H

#include "entity/cluster_member.h"
#include "entity/cluster_token.h"
#include "store/store.h"

/* Validity of a token if cluster.join_token_expiry isn't set. */
#define STORE_TOKEN_EXPIRY "3H"

/* Seconds for which a used or expired token is kept after its expiry, if there is room. */
#define STORE_TOKEN_KEPT_S (24 * 3600)

/* The address that a member has asked for. */
struct store_member_claim {
    int64_t id;
    const char *address;
};

/* An update. Texts that are NULL, and lists whose has_ member is false, stay as they are. */
struct store_member_change {
    const char *address;
    const struct store_member_claim *claims; /* With ADDRESS: for members that exchange theirs. */
    size_t n_claims;
    const char *key_pin;
    const char *next_key_pin;
    const char *state;
    const char *description;
    const char *failure_domain;
    const char **roles; /* As clients see them: including the roles that Raft gives. */
    size_t n_roles;
    bool has_roles;
    const char **groups;
    size_t n_groups;
    bool has_groups;
    const struct string_map *config; /* NULL: stays. */
    bool merge_config;               /* Keep the keys that CONFIG doesn't have. */
    /* The roles that Raft currently gives the member. They are part of the ETag; an update can't
     * change them. */
    const char *const *raft_roles;
    size_t n_raft_roles;
};

struct store_member_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const char *name;
    int64_t id;                               /* Update: the member's id, used if NAME is NULL. */
    const char *new_name;                     /* Rename. Validated by the caller. */
    const struct cluster_member *member;      /* Enable, join: the new member. */
    const struct store_member_change *change; /* Update. */
    const char *fingerprint;           /* Enable: of the new cluster; join: from the token. */
    const struct cluster_token *token; /* Token create; join: only its pin; token delete: only its
                                        * operation, used if NAME is NULL. */
    int64_t now_s;                     /* Join, tokens: the caller's wall clock. */

    /* Outputs, in base.arena. */
    struct cluster_member *members; /* Ordered by id; join: the new member. */
    size_t n_members;
    struct cluster_token *tokens; /* Ordered by time of creation, including used and expired ones
                                   * (see store_token_is_live()); join, token create: one. */
    size_t n_tokens;
    struct string_map config;        /* get_all: the server's configuration. */
    const char *cluster_fingerprint; /* get_all, join, token create; "": there is no cluster. */
};

/* For store_request.run. Errors are in addition to those of the store.
 *
 *   get_all        Reads members, tokens, server configuration and fingerprint, from which the
 *                  member directory is made.
 *   enable         Creates the cluster: its fingerprint and its first member (id 1), in the group
 *                  "default". ERROR_CONFLICT: there is a cluster already.
 *   token_create   Creates a join token. It replaces a live token for the same name. Old used and
 *                  expired tokens are deleted. If expires_at is 0, the configuration determines the
 *                  expiry. Outputs: the token, all members, the fingerprint.
 *                  ERROR_CONFLICT: a member has the name.
 *                  ERROR_TOO_LARGE: there are JOIN_TOKENS_MAX live tokens or MEMBERS_MAX members.
 *                  ERROR_INVALID: there is no cluster.
 *   token_delete   Revokes a live token. ERROR_NOT_FOUND.
 *   join           Adds a member, chooses its id, and marks the token as used. If the same node
 *                  repeats the request (same key pin and Raft address), the answer is the same and
 *                  nothing changes.
 *                  ERROR_FORBIDDEN: the token is used, expired, revoked, or for another cluster or
 *                  name; or the member that joined with it was removed.
 *                  ERROR_CONFLICT: another member has the name, an address or the key.
 *                  ERROR_TOO_LARGE: there are MEMBERS_MAX members.
 *   update         Changes nothing if there is no difference. ERROR_NOT_FOUND,
 *                  ERROR_INVALID. ERROR_CONFLICT: another member has the address or key.
 *   rename         ERROR_NOT_FOUND, ERROR_CONFLICT.
 *   delete         ERROR_NOT_FOUND. ERROR_FORBIDDEN: it is the last member. */
MUST_CHECK int store_member_get_all(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_member_enable(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_member_token_create(struct store_request *request, struct store_tx *tx,
                                         struct error *error);
MUST_CHECK int store_member_token_delete(struct store_request *request, struct store_tx *tx,
                                         struct error *error);
MUST_CHECK int store_member_join(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
MUST_CHECK int store_member_update(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_member_rename(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_member_delete(struct store_request *request, struct store_tx *tx,
                                   struct error *error);

/* True: the token is neither used nor expired. */
bool store_token_is_live(const struct cluster_token *token, int64_t now_s);

#endif
