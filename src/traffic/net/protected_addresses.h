/* protected_addresses.h - the addresses of the other members, and of this node's gateways. A node
 * that took one as a listen address would cut itself off, and the change couldn't be undone. The
 * module checks the kernel's routes once a second. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_PROTECTED_ADDRESSES_H
#define LBSTATE_TRAFFIC_PROTECTED_ADDRESSES_H

#include "base/error.h"
#include "rules/ip.h"

#include <jansson.h>
#include <uv.h>

#define PROTECTED_ADDRESSES_MEMBERS_MAX 256 /* Four for each member of the largest cluster. */

struct protected_addresses;

/* Starts to look up the gateways each second. ON_CHANGED is called when a member's or gateway's
 * address, or a member's port, has changed. The errors are those of route_lookup_open(). */
MUST_CHECK int protected_addresses_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                                        struct protected_addresses **ret_protected_addresses,
                                        struct error *error);

/* Frees PROTECTED_ADDRESSES, which may be NULL. The loop must run afterwards to finish that. */
void protected_addresses_close(struct protected_addresses *protected_addresses);

/* Takes the members' addresses from the METADATA of a response of lbstated, if it has any. Calls
 * ON_CHANGED if they have changed, and is cheap otherwise. */
void protected_addresses_read_members(struct protected_addresses *protected_addresses,
                                      const json_t *metadata);

/* Returns the members' addresses, and their number in RET_N. Valid until the loop goes on. */
const struct ip *
protected_addresses_get_members(const struct protected_addresses *protected_addresses,
                                size_t *ret_n);

/* True: ADDRESS and PORT are a member's cluster port. */
bool protected_addresses_has_port(const struct protected_addresses *protected_addresses,
                                  const struct ip *address, uint16_t port);

/* These return a protected address in SUBNET, or NULL. The result is valid until the loop goes on.
 * The gateways are those of the default routes, and of the routes to the members. */
const struct ip *
protected_addresses_find_member(const struct protected_addresses *protected_addresses,
                                const struct ip_subnet *subnet);
const struct ip *
protected_addresses_find_gateway(const struct protected_addresses *protected_addresses,
                                 const struct ip_subnet *subnet);

#endif
