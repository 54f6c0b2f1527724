/* groups.h - transactions on cluster groups. A group has no list of its members: each member's
 * record names the member's groups. A server that isn't clustered has groups, but no members. */
#ifndef LBSTATE_RECORDS_GROUPS_H
#define LBSTATE_RECORDS_GROUPS_H

#include "entity/cluster_group.h"
#include "entity/request_body.h"
#include "store/store.h"
#include "store/warnings.h"

struct store_group {
    struct cluster_group group;
    struct cluster_group_body record; /* GROUP with its members, in the order of their ids. */
};

struct store_group_request {
    struct store_request base;

    /* Inputs. */
    const char *name;
    struct cluster_object_body body;
    bool patch;             /* For an update: members that the body omits keep their values. */
    bool checks_empty_keys; /* Create and apply: refuse unknown keys also if their values are "". */

    /* Outputs, in base.arena. */
    struct store_group *groups; /* Ordered by name. A get returns one group. */
    size_t n_groups;
};

/* ERROR_INVALID. */
MUST_CHECK int store_group_check_name(const char *name, struct error *error);

/* For store_request.run. Errors in addition to those of the store: ERROR_NOT_FOUND, ERROR_INVALID,
 * ERROR_CONFLICT (create and rename: the name), ERROR_FORBIDDEN (delete and rename: "default"). */
MUST_CHECK int store_group_list(struct store_request *request, struct store_tx *tx,
                                struct error *error);
MUST_CHECK int store_group_get(struct store_request *request, struct store_tx *tx,
                               struct error *error);
MUST_CHECK int store_group_create(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
MUST_CHECK int store_group_update(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
/* An update that keeps the members if the body names none. */
MUST_CHECK int store_group_apply(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
MUST_CHECK int store_group_rename(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
MUST_CHECK int store_group_delete(struct store_request *request, struct store_tx *tx,
                                  struct error *error);

/* As the functions of restore.h. Members that don't exist here are left out. A member that would be
 * in no group is in "default". Both are warnings. */
MUST_CHECK int store_group_restore(struct store_request *request, struct store_tx *tx,
                                   struct warnings *warnings, struct error *error);

#endif
