/* protected_addresses.h - the addresses through which this node reaches the other members: theirs, and those of
 * its gateways. A node that took one would cut itself off, and the change couldn't be taken back. It
 * follows the kernel's routes once a second. On the loop. */
#ifndef LBSTATE_TRAFFIC_PROTECTED_ADDRESSES_H
#define LBSTATE_TRAFFIC_PROTECTED_ADDRESSES_H

#include "base/error.h"
#include "rules/ip.h"

#include <jansson.h>
#include <uv.h>

#define PROTECTED_ADDRESSES_MEMBERS_MAX                                                            \
    256 /* Addresses: four for each member of the largest cluster. */

struct protected_addresses;

/* ON_CHANGED: one of the searches may have another result. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int protected_addresses_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                                        struct protected_addresses **ret_protected_addresses,
                                        struct error *error);

/* PROTECTED_ADDRESSES may be NULL. The loop must run afterwards. */
void protected_addresses_close(struct protected_addresses *protected_addresses);

/* Takes the addresses of the members from the METADATA of a response of lbstated. One without them
 * changes nothing. Cheap if they are the same as before. Otherwise it calls ON_CHANGED. */
void protected_addresses_read_members(struct protected_addresses *protected_addresses,
                                      const json_t *metadata);

/* Returns the members' addresses, at most PROTECTED_ADDRESSES_MEMBERS_MAX. They are valid until the loop goes on. */
const struct ip *
protected_addresses_get_members(const struct protected_addresses *protected_addresses,
                                size_t *ret_n);

/* True: ADDRESS and PORT are a member's cluster port. */
bool protected_addresses_has_port(const struct protected_addresses *protected_addresses,
                                  const struct ip *address, uint16_t port);

/* These return an address in SUBNET, or NULL. It is valid until the loop goes on. The gateways are those
 * of the default routes, and of the routes to the members. */
const struct ip *
protected_addresses_find_member(const struct protected_addresses *protected_addresses,
                                const struct ip_subnet *subnet);
const struct ip *
protected_addresses_find_gateway(const struct protected_addresses *protected_addresses,
                                 const struct ip_subnet *subnet);

#endif
