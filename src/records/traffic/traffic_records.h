/* traffic_records.h - writes holders and health, each with its change in the log. Errors are those
 * of the generated functions and of store_tx_log(). */
#ifndef LBSTATE_RECORDS_TRAFFIC_RECORDS_H
#define LBSTATE_RECORDS_TRAFFIC_RECORDS_H

#include "entity/network.h"
#include "entity/traffic.h"
#include "store/store.h"

/* Both functions create the record or replace FORMER, which may be NULL, and set its revision. */
MUST_CHECK int traffic_records_put_holder(struct store_tx *tx, const struct network *network,
                                          const struct traffic_holder *former,
                                          struct traffic_holder *holder, struct error *error);
MUST_CHECK int traffic_records_put_health(struct store_tx *tx, const struct network *network,
                                          const struct traffic_health *former,
                                          struct traffic_health *health, struct error *error);

/* Delete the health of the canonical ADDRESS, its holder, or both, if there are any.
 * NETWORK has no name if an administrator's SQL has deleted it. */
MUST_CHECK int traffic_records_delete_health(struct store_tx *tx, const struct network *network,
                                             const char *address, struct error *error);
MUST_CHECK int traffic_records_delete_holder(struct store_tx *tx, const struct network *network,
                                             const char *address, struct error *error);
MUST_CHECK int traffic_records_delete(struct store_tx *tx, const struct network *network,
                                      const char *address, struct error *error);

/* Reads the network with ID into the transaction's arena. If there is none, RET_NETWORK has only
 * the id. */
MUST_CHECK int traffic_records_get_network(struct store_tx *tx, int64_t id,
                                           struct network *ret_network, struct error *error);

/* Gets the id of the network NAME that PROJECT owns. ERROR_NOT_FOUND. */
MUST_CHECK int traffic_records_find_network(struct store_tx *tx, const char *project,
                                            const char *name, int64_t *ret_id, struct error *error);

/* Finds what an older lbtrafficd would misread in the record with the canonical ADDRESS.
 * *RET_NAME is as additions_find_misread() has it, and NULL if the record is missing or damaged. */
MUST_CHECK int traffic_records_find_misread(const struct store_tx *tx,
                                            const struct network *network, const char *address,
                                            const char **ret_name, struct error *error);

#endif
