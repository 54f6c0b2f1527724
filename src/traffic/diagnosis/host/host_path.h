/* host_path.h - diagnoses whether this host passes the clients' packets and the backends' answers,
 * and sets the findings of the topic `passage`. All functions run on the loop.
 *
 * Once a second, libuv's thread pool reads the firewall and the traces (trace.h). Each node
 * evaluates the rules for each address, so a node with a blocking firewall is unfit before it holds
 * any address. The holder also uses the traces of real packets. From those it finds its own losses
 * (losses.h), and has judge.h find the backends that accept nobody. */
#ifndef LBSTATE_TRAFFIC_HOST_PATH_H
#define LBSTATE_TRAFFIC_HOST_PATH_H

#include "base/error.h"
#include "traffic/model/findings/findings.h"

#include <uv.h>

struct answered_ports;
struct host_path;
struct host_view;
struct interface;
struct vip;
struct vips;

/* VIPS is borrowed. The errors are those of route_lookup_open(). */
MUST_CHECK int host_path_open(uv_loop_t *loop, const struct vips *vips,
                              struct host_path **ret_host_path, struct error *error);

/* Call it before the first VIP is diagnosed. HOST_PATH notes the open ports and the streaks in
 * PORTS, which is borrowed. */
void host_path_use_answered_ports(struct host_path *host_path, struct answered_ports *ports);

/* Close the controller first. The loop must run afterwards, to free the memory. */
void host_path_close(struct host_path *host_path);

/* Returns the view for controller_open(), through which HOST_PATH learns of each VIP's changes.
 * HOST_PATH owns the routes and the readings in it. */
struct host_view host_path_get_view(struct host_path *host_path);

/* Returns what stops the packets of VIP on this host, holder or not, or NULL if nothing is known.
 * The finding is about a second old, and valid until control returns to the loop. A finding that
 * blames the backends gives NULL, since `lbctl lb check` probes them itself. But it is returned
 * with traffic.source=client, because no probe can have a client's source address. */
const struct finding *host_path_get_finding(const struct vip *vip);

/* True if the firewall admits only some clients to PORT of VIP, and no member on VIP's link is
 * among them. Members' test connections then fail, although the port may work. But it is false if
 * all real clients are dropped, too, and the admitting rules name no port: those rules are then
 * probably for administrators, and the port was never opened. */
bool host_path_shuts_members_out(const struct vip *vip, uint8_t protocol, uint16_t port);

/* True if the firewall may drop some clients' packets to PORT of VIP, and pass those of others. */
bool host_path_singles_clients_out(const struct vip *vip, uint8_t protocol, uint16_t port);

/* Returns the interface on VIP's link, or NULL. It is valid until control returns to the loop. */
const struct interface *host_path_get_front(const struct vip *vip);

/* True if VIP is a floating address without traffic.ports, and no client uses its checked port. */
bool host_path_is_port_unused(const struct vip *vip);

/* True if VIP's finding rests on a reading from SINCE_US or later. Without such a reading, this
 * starts one early. A firewall that has just begun to block takes up to 3 s to get its finding. */
bool host_path_catch_up(const struct vip *vip, uint64_t since_us);

#endif
