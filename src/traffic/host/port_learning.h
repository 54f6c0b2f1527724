/* port_learning.h - keeps the open ports (shared_ports.h) of each VIP of host_path.c, and learns
 * those of floating addresses from their clients. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_PORT_LEARNING_H
#define LBSTATE_TRAFFIC_PORT_LEARNING_H

#include "base/buffer.h"
#include "traffic/clients/shared_ports.h"
#include "traffic/host/host_path_vip.h"

/* Returns the ports of ENTRY. The first call allocates them; port_learning_forget() frees them. */
struct address_ports *port_learning_get_ports(struct host_path_vip *entry);

struct host_path_vip *port_learning_get_entry(struct address_ports *ports);

/* Call after ENTRY's VIP has changed. Starts or stops exchanging its open ports with the other
 * nodes, as its service needs. IS_EDITED: the VIP's record was edited. */
void port_learning_follow(struct shared_ports *shared, struct host_path_vip *entry, bool is_edited);

/* Stops exchanging ENTRY's open ports with other nodes, and frees them. Call before freeing it. */
void port_learning_forget(struct shared_ports *shared, struct host_path_vip *entry);

/* True if ENTRY is a floating address without traffic.ports, and no client is known to use the port
 * of its health check. */
bool port_learning_is_guess_unused(const struct host_path_vip *entry);

/* Marks the ports at which floating addresses have served a client as open. BUFFER has the traces
 * read at NOW_US. Calls ON_CHANGE if port_learning_is_guess_unused() changes for an entry. */
void port_learning_take_traces(const struct shared_ports *shared, const struct vips *vips,
                               const struct buffer *buffer, uint64_t now_us,
                               void (*on_change)(struct host_path_vip *entry));

#endif
