/* uplink.h - the addresses and subnets of a network on its uplink: its own addresses, and the
 * subnets that it routes without translation. */
#ifndef LBSTATE_RECORDS_UPLINK_H
#define LBSTATE_RECORDS_UPLINK_H

#include "entity/network.h"
#include "entity/network_external_subnet.h"
#include "entity/project.h"
#include "rules/ip.h"
#include "store/store.h"

/* If the config of an ovn network names no uplink, sets it to the only one that PROJECT allows. If
 * PROJECT allows several, none is chosen. ERROR_INVALID: it allows none. */
MUST_CHECK int store_uplink_choose(struct store_tx *tx, struct network *network,
                                   const struct project *project, struct error *error);

/* In the next functions, CURRENT is the network before the change, or NULL for a new one. PROJECT
 * is that of NETWORK. */

/* Finds the uplink that NETWORK's config names among the networks of the default project. Sets
 * RET_UPLINK and NETWORK's uplink_id. For "none", and for a type without an uplink, uplink_id is
 * unset and RET_UPLINK isn't written. ERROR_INVALID: there is no such network; or its type is no
 * uplink's or it isn't allowed in PROJECT, and CURRENT has another uplink. */
MUST_CHECK int store_uplink_find(struct store_tx *tx, const struct network *current,
                                 struct network *network, const struct project *project,
                                 struct network *ret_uplink, struct error *error);

/* Checks that UPLINK and the restrictions of PROJECT allow the subnets that NETWORK routes without
 * translation, and its addresses for translation, and that a host can have its own addresses. Those
 * that CURRENT has are allowed. ERROR_INVALID. */
MUST_CHECK int store_uplink_check_subnets(const struct network *current,
                                          const struct network *network,
                                          const struct network *uplink,
                                          const struct project *project, struct error *error);

/* A network's own addresses on the uplink are in its config. If a change omits them, this function
 * copies those of CURRENT that UPLINK still offers. On another uplink it removes those of CURRENT,
 * which are of no use there. UPLINK is read only if NETWORK has one. */
MUST_CHECK int store_uplink_inherit_addresses(const struct network *current,
                                              struct network *network, const struct network *uplink,
                                              struct arena *arena, struct error *error);

/* If the config lacks own addresses on the uplink, chooses free ones and adds them. SEED makes the
 * hardware address from which an IPv6 address can be derived. */
MUST_CHECK int store_uplink_choose_addresses(struct store_tx *tx, const struct network *current,
                                             struct network *network, const struct network *uplink,
                                             uint64_t seed, struct error *error);

/* Checks that store_uplink_choose_addresses() would have nothing to choose. ERROR_INVALID. */
MUST_CHECK int store_uplink_check_addresses(const struct network *network,
                                            const struct network *uplink, struct error *error);

/* Checks that NETWORK's own addresses are in no subnet of another network, and that its subnets
 * overlap with nothing of another network. What it holds already is allowed; the id of a new network
 * is 0. ERROR_CONFLICT. */
MUST_CHECK int store_uplink_check_overlaps(struct store_tx *tx, const struct network *network,
                                           struct error *error);

/* Finds the subnet that contains IP and that another network routes on NETWORK's uplink. .subnet is
 * NULL if there is none. */
MUST_CHECK int store_uplink_find_subnet(struct store_tx *tx, const struct network *network,
                                        const struct ip *ip,
                                        struct network_external_subnet *ret_subnet,
                                        struct error *error);

/* Updates the stored addresses and subnets of NETWORK, whose id must be set, to match its config.
 * If a frontend of the network listens on an own address, the frontend keeps it. ERROR_CONFLICT:
 * another network holds the same address or the same subnet. */
MUST_CHECK int store_uplink_hold(struct store_tx *tx, const struct network *network,
                                 struct error *error);

/* To be called after a frontend on ADDRESS was deleted: if it is one of the network's own
 * addresses, the network holds it again. */
MUST_CHECK int store_uplink_take_back(struct store_tx *tx, const struct network *network,
                                      const char *address, struct error *error);

#endif
