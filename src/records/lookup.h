/* lookup.h - finds the project and the network that a request names. */
#ifndef LBSTATE_RECORDS_LOOKUP_H
#define LBSTATE_RECORDS_LOOKUP_H

#include "entity/network.h"
#include "entity/project.h"
#include "store/store.h"

/* A project without features.networks uses the networks of "default". */
struct store_projects {
    struct project requested;
    struct project effective; /* The project whose networks are used. */
};

/* Returns RV. If it refuses the request, and ERROR has no field yet, names FIELD as the cause. */
int store_blame(int rv, const char *field, struct error *error);

/* Each transaction on networks and frontends begins here, so this checks the client's rights.
 * ERROR_FORBIDDEN: tx->rights lack one of the two projects. ERROR_NOT_FOUND: `Failed to load project
 * "x": Project not found`. Both are in the field "project". */
MUST_CHECK int store_find_projects(struct store_tx *tx, const char *project,
                                   struct store_projects *ret_projects, struct error *error);

/* Finds a network of the effective project, or else one of "default" that the requested project
 * shares and tx->rights reach. ERROR_NOT_FOUND: `Network not found`. */
MUST_CHECK int store_find_network(struct store_tx *tx, const struct store_projects *projects,
                                  const char *network, struct network *ret_network,
                                  struct error *error);

/* Finds a network of "default" for the daemon's own checks, whatever the client's rights.
 * ERROR_NOT_FOUND. */
MUST_CHECK int store_find_in_default(struct store_tx *tx, const char *network,
                                     struct network *ret_network, struct error *error);

/* Checks that a network of PROJECT with this name hides none that PROJECT shares with "default".
 * ERROR_INVALID. */
MUST_CHECK int store_check_not_shared(struct store_tx *tx, const struct project *project,
                                      const char *network, struct error *error);

/* Checks that the requested project may use NETWORK. ERROR_NOT_FOUND: it may not; the error is the
 * same as for a network that doesn't exist. */
MUST_CHECK int store_check_network_allowed(const struct store_projects *projects,
                                           const char *network, struct error *error);

/* Finds the network that a request changes, or whose load balancers it reads or changes. It must
 * belong to the effective project, and the requested project must be allowed to use it.
 * ERROR_NOT_FOUND: `Failed loading network: Network not found`. */
MUST_CHECK int store_load_network(struct store_tx *tx, const struct store_projects *projects,
                                  const char *network, struct network *ret_network,
                                  struct error *error);

/* Reads the network with ID, to which another record refers, into ARENA, whatever the client's rights.
 * ERROR_CORRUPT: there is none. */
MUST_CHECK int store_follow_network(struct store_tx *tx, int64_t id, struct arena *arena,
                                    struct network *ret_network, struct error *error);

#endif
