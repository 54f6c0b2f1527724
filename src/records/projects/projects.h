/* projects.h - transactions on projects. */
#ifndef LBSTATE_RECORDS_PROJECTS_H
#define LBSTATE_RECORDS_PROJECTS_H

#include "entity/project.h"
#include "records/users.h"
#include "rules/records/body.h"
#include "store/store.h"

struct store_project {
    struct project project;
    struct store_user *used_by; /* The project's networks. */
    size_t n_used_by;
};

struct store_project_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const char *name;                /* Unused by create and list. */
    const struct project_body *body; /* Create, update, rename (its name). */
    bool patch;                      /* Update: keep fields that the body doesn't name. */
    const char *owner;               /* Create and restore; NULL: none. */
    bool adopts;                     /* Apply: a record without an owner gets OWNER. */
    bool checks_empty_keys; /* Create and apply: refuse unknown keys also if their values are "". */
    bool without_users;     /* Get: leave USED_BY empty. */

    /* Outputs, in base.arena. */
    struct store_project *projects; /* Ordered by name; get: one. */
    size_t n_projects;
};

/* For store_request.run. The messages and their prefixes are those of Incus. Errors in addition to
 * those of the store: ERROR_NOT_FOUND, ERROR_INVALID, ERROR_CONFLICT (create
 * and rename: the name), ERROR_FORBIDDEN (delete and rename: "default"). Only projects without
 * networks can be renamed or deleted. */
MUST_CHECK int store_project_list(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
MUST_CHECK int store_project_get(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
MUST_CHECK int store_project_create(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_project_update(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
/* An update that keeps the config keys that the daemon fills in. */
MUST_CHECK int store_project_apply(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_project_rename(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_project_delete(struct store_request *request, struct store_tx *tx,
                                    struct error *error);

/* Gets the revision that gave a project its NAME; INT64_MAX if there is no such project. Older changes
 * with that name may be another tenant's. Needs SCHEMA_WITH_FORMERS. Errors of db/tx.h. */
MUST_CHECK int store_project_start(struct store_tx *tx, const char *name, int64_t *ret_revision,
                                   struct error *error);

/* -- Shared with the restore -- */

/* Checks that those uplinks in restricted.networks.subnets that exist route their subnets.
 * ERROR_INVALID. */
MUST_CHECK int store_project_check_subnets(struct store_tx *tx, const struct project *project,
                                           struct error *error);

/* store_tx_log() for the change from FORMER to PROJECT, both with their owners. One may be NULL. */
MUST_CHECK int store_project_log(struct store_tx *tx, const struct project *former,
                                 const struct project *project, struct error *error);

/* Checks a change of a project's features. The default project's can't be changed. On a project in
 * use, a feature that isn't set can be set, features.networks.zones can be enabled, and all other
 * changes are rejected: ERROR_INVALID. */
MUST_CHECK int store_project_check_features(const struct store_project *current,
                                            const struct project *changed, struct error *error);

#endif
