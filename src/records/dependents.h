/* dependents.h - rejects changes of a project, uplink or network that would break records that
 * depend on it.
 *
 * A change is rejected if it makes a valid dependent record invalid, because such a record could
 * not be created again. Records that were invalid before don't count.
 * The message names the first records concerned. Errors are ERROR_INVALID and those of the
 * store. */
#ifndef LBSTATE_RECORDS_DEPENDENTS_H
#define LBSTATE_RECORDS_DEPENDENTS_H

#include "entity/network.h"
#include "records/projects/projects.h"
#include "store/store.h"

/* Checks a change of a network of any type, whose uplink_id is set. A message: `Network load
 * balancer for "198.18.0.1" has a backend target address "10.10.10.9" that is not within the
 * network subnet`. */
MUST_CHECK int store_dependents_check_network(struct store_tx *tx, const struct network *current,
                                              const struct network *changed, struct error *error);

/* To be called before a network is deleted or renamed. IN_USE is the message if the network is in
 * use: Incus has two. */
MUST_CHECK int store_dependents_check_removal(struct store_tx *tx, const struct network *network,
                                              const char *in_use, struct error *error);

/* Checks a change of a project's config, except its features. */
MUST_CHECK int store_dependents_check_project(struct store_tx *tx,
                                              const struct store_project *current,
                                              const struct project *changed, struct error *error);

#endif
