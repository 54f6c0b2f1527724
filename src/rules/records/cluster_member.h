/* cluster_member.h - the rules of cluster members, and their JSON.
 *
 * A member's record has only the roles that clients gave it. Raft gives it further roles. Clients
 * see the record's roles, then Raft's, and send both back. */
#ifndef LBSTATE_RULES_CLUSTER_MEMBER_H
#define LBSTATE_RULES_CLUSTER_MEMBER_H

#include "base/arena.h"
#include "base/error.h"
#include "base/json_writer.h"
#include "entity/cluster_member.h"
#include "rules/records/etag.h"

#include <stdbool.h>
#include <stddef.h>

#define CLUSTER_ROLE_LEADER  "database-leader"
#define CLUSTER_ROLE_VOTER   "database"
#define CLUSTER_ROLE_STANDBY "database-standby"
#define CLUSTER_ROLE_CLIENT  "database-client" /* The member never votes. */

#define CLUSTER_GROUP_DEFAULT          "default"
#define CLUSTER_FAILURE_DOMAIN_DEFAULT "default"
#define CLUSTER_FAILURE_DOMAIN_MAX     63 /* Bytes. */
#define CLUSTER_MEMBER_GROUPS_MAX      64
#define CLUSTER_MEMBER_EVACUATED       "evacuated" /* A state. */

/* A list of strings. */
struct cluster_names {
    const char **names;
    size_t n_names;
};

bool cluster_names_have(const char *const *names, size_t n_names, const char *name);

/* Returns the roles of REQUESTED that are stored in the record, each once. ERROR_INVALID, in Incus'
 * words: a role is unknown, or "database" is added or removed contrary to RAFT_ROLES.
 * ERROR_NO_MEMORY. */
MUST_CHECK int cluster_member_own_roles(const struct cluster_names *requested,
                                        const char *const *raft_roles, size_t n_raft_roles,
                                        struct arena *arena, struct cluster_names *ret_own,
                                        struct error *error);

/* Checks groups, failure domain and config. ERROR_INVALID. */
MUST_CHECK int cluster_member_validate(const struct cluster_member *member, struct error *error);

/* Writes the keys that a client may change into the current object: roles, failure_domain,
 * description, config, groups. */
void cluster_member_write_changeable(struct json_writer *w, const struct cluster_member *member,
                                     const char *const *raft_roles, size_t n_raft_roles);

/* Computes the ETag of these keys. */
MUST_CHECK int cluster_member_etag(const struct cluster_member *member,
                                   const char *const *raft_roles, size_t n_raft_roles,
                                   char out[ETAG_SIZE], struct error *error);

#endif
