/* served.h - the listen addresses of served networks (rules/records/network.h), which lbtrafficd answers
 * for, and the addresses of their source pools. Such an address belongs to one record of all served
 * networks, and to no member.
 *
 * A lookup in networks_served_addresses costs the same for any number of networks. */
#ifndef LBSTATE_RECORDS_SERVED_H
#define LBSTATE_RECORDS_SERVED_H

#include "base/buffer.h"
#include "entity/cluster_member.h"
#include "entity/network.h"
#include "rules/ip.h"
#include "store/store.h"

/* Checks that ADDRESS, which is canonical, is no member's, and that no served network
 * has a record for it. ERROR_CONFLICT: the message names the owner. */
MUST_CHECK int served_check_address(struct store_tx *tx, const char *address, struct error *error);

/* As served_check_address() for all records of NETWORK, which isn't served yet. */
MUST_CHECK int served_check_network(struct store_tx *tx, const struct network *network,
                                    struct error *error);

/* Checks that ADDRESS, which is canonical, is that of a served record that tx->rights reach.
 * ERROR_FORBIDDEN, whether another project has it or none. */
MUST_CHECK int served_check_rights(struct store_tx *tx, const char *address, struct error *error);

/* Appends a struct ip to IPS for each such address, in no order; none if the database is older than
 * the table. IPS records a lack of memory. Errors of db/tx.h. */
MUST_CHECK int served_list_addresses(struct store_tx *tx, struct buffer *ips, struct error *error);

/* Reads the host of a member's ENDPOINT. False: it is a name. */
bool served_parse_host(const char *endpoint, struct ip *ret_ip);

/* *RET_NAME gets the name of a member whose address is in SUBNET, in tx->arena, or NULL. Errors of
 * db/tx.h. */
MUST_CHECK int served_find_member(struct store_tx *tx, const struct ip_subnet *subnet,
                                  const char **ret_name, struct error *error);

/* Checks that no served record listens on the address of MEMBER. ERROR_CONFLICT. */
MUST_CHECK int served_check_member(struct store_tx *tx, const struct cluster_member *member,
                                   struct error *error);

#endif
