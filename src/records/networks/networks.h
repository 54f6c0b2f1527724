/* networks.h - transactions on networks. */
#ifndef LBSTATE_RECORDS_NETWORKS_H
#define LBSTATE_RECORDS_NETWORKS_H

#include "entity/network.h"
#include "records/users.h"
#include "rules/records/body.h"
#include "store/store.h"

struct store_network {
    struct network network;
    struct store_user *used_by;
    size_t n_used_by;
};

/* Orders them by project and name; for qsort(). */
int store_network_compare(const void *a, const void *b);

struct store_network_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const char *project;
    bool all_projects;               /* List only. */
    bool with_users;                 /* Reads: find USED_BY, which can be long. */
    const char *network;             /* Unused by create and list. */
    const char *target;              /* Create: the member named by ?target=, or NULL. */
    const struct network_body *body; /* Create, update, rename (its name). */
    bool patch;                      /* Update: keep fields that the body doesn't name. */
    const char *owner;               /* Create and restore; NULL: none. */
    bool adopts;                     /* Apply: a record without an owner gets OWNER. */
    bool is_checked; /* Restore, in a dry run: don't look for conflicts of its listen addresses. */
    bool checks_empty_keys; /* Create and apply: refuse unknown keys also if their values are "". */
    bool checks_type;       /* Update: refuse a body with another type. Incus ignores it. */
    bool is_exact; /* Get: find what a restore replaces, whatever the project allows or shares. */
    uint64_t seed; /* Create, update: seed for addresses chosen at random. */

    /* Outputs, in base.arena. */
    struct store_network *networks; /* Ordered by project and name; get: one. */
    size_t n_networks;
    /* Changes: base.result is the project that owns the network. */
};

/* For store_request.run. The messages and their prefixes are those of Incus. Errors in addition to
 * those of the store: ERROR_NOT_FOUND (project, network), ERROR_INVALID, and
 *   create  ERROR_CONFLICT (name, or its address on the uplink)
 *   rename  ERROR_CONFLICT (name), ERROR_INVALID (in use)
 *   delete  ERROR_INVALID (in use) */
MUST_CHECK int store_network_list(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
MUST_CHECK int store_network_get(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
/* Like get, but `Network not found` has the prefix `Failed loading network: `. */
MUST_CHECK int store_network_leases(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_network_create(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_network_update(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
/* An update that keeps the config keys that the daemon fills in. */
MUST_CHECK int store_network_apply(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_network_rename(struct store_request *request, struct store_tx *tx,
                                    struct error *error);
MUST_CHECK int store_network_delete(struct store_request *request, struct store_tx *tx,
                                    struct error *error);

/* -- Shared with the restore -- */

/* Checks that limits.networks of PROJECT allows one more network. ERROR_INVALID. */
MUST_CHECK int store_network_check_limit(struct store_tx *tx, const struct project *project,
                                         struct error *error);

/* store_tx_log() for the change from FORMER to NETWORK, both with their owners. One may be NULL. */
MUST_CHECK int store_network_log(struct store_tx *tx, const struct network *former,
                                 const struct network *network, struct error *error);

#endif
