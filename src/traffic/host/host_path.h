/* host_path.h - host path diagnosis: finds out whether this host passes the clients' packets and
 * the backends' answers. Sets the findings of the topic `passage`. All functions run on the loop.
 *
 * Once a second, libuv's thread pool reads the firewall and the traces. Each node judges the rules
 * for each address, so a node with a blocking firewall is unfit before it holds any address. The
 * holder also judges by what happens to packets. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_H
#define LBSTATE_TRAFFIC_HOST_PATH_H

#include "base/error.h"
#include "traffic/clients/shared_ports.h"
#include "traffic/core/findings.h"

#include <uv.h>

struct host_path;
struct host_readings;
struct interface;
struct route_lookup;
struct vip;
struct vips;

/* ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int host_path_open(uv_loop_t *loop, const struct vips *vips,
                              struct host_path **ret_host_path, struct error *error);

/* All VIPs must be forgotten. The loop must run afterwards, to free the memory. */
void host_path_close(struct host_path *host_path);

/* To be called after each change of VIP, which must have rules or a floating address. PARENT is that of
 * its route. */
void host_path_follow(struct host_path *host_path, const struct vip *vip, const char *parent);

/* Ends the finding of VIP, too. VIP needn't have been followed. */
void host_path_forget(const struct vip *vip);

/* Returns what stops the packets of VIP on this host, whether the host holds the address or not.
 * NULL: no obstacle is known. The finding is about a second old, and is valid until the loop goes
 * on.
 *
 * What clients have lately met at the backends is left out, because a probe knows the present.
 * Their failures count only for the source `client`, which no probe can have. */
const struct finding *host_path_get_finding(const struct vip *vip);

/* True: the firewall admits certain clients to that port of VIP, but none of the members' cluster
 * addresses on its link. This node's own address there stands for their other ones. False if
 * the admitted ones may be just administrators, while the node drops clients and has served none. */
bool host_path_shuts_members_out(const struct vip *vip, uint8_t protocol, uint16_t port);

/* True: the firewall may drop the packets of certain clients to that port of VIP, and pass others. */
bool host_path_singles_clients_out(const struct vip *vip, uint8_t protocol, uint16_t port);

/* Returns the interface on the link of the address of VIP, or NULL. It is valid until the loop goes on. */
const struct interface *host_path_get_front(const struct vip *vip);

/* True: VIP floats, its record names no ports, and no client is known to use the checked one. */
bool host_path_is_port_unused(const struct vip *vip);

/* True: the finding on VIP reflects the host at SINCE_US or later. Otherwise this brings the next
 * reading forward. A firewall that has just begun to block takes up to 3 s. */
bool host_path_catch_up(const struct vip *vip, uint64_t since_us);

/* Returns the open ports that the diagnosis learns and uses. HOST_PATH owns them. */
struct shared_ports *host_path_get_ports(struct host_path *host_path);

/* Returns the readings of the other programs' rules, which are about a second old. HOST_PATH owns them. */
const struct host_readings *host_path_get_readings(const struct host_path *host_path);

/* Returns the routes, which are about a second old. HOST_PATH owns them. */
struct route_lookup *host_path_get_routes(const struct host_path *host_path);

#endif
