/* port_learning.h - keeps the open ports of each VIP of host_path.c, and learns those of floating
 * addresses from their clients. shared_ports.h has the rules. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_PORT_LEARNING_H
#define LBSTATE_TRAFFIC_PORT_LEARNING_H

#include "base/buffer.h"
#include "traffic/clients/shared_ports.h"
#include "traffic/host/host_path_vip.h"

/* Returns the ports of ENTRY. The first call allocates them; port_learning_forget() frees them. */
struct address_ports *port_learning_get_ports(struct host_path_vip *entry);

/* PORTS is a result of port_learning_get_ports(). */
struct host_path_vip *port_learning_get_entry(struct address_ports *ports);

/* To be called after each change of the VIP. IS_EDITED: its service has another version. */
void port_learning_follow(struct shared_ports *shared, struct host_path_vip *entry, bool is_edited);

/* To be called before ENTRY is freed. */
void port_learning_forget(struct shared_ports *shared, struct host_path_vip *entry);

/* See shared_ports_is_guess_unused(). */
bool port_learning_is_guess_unused(const struct host_path_vip *entry);

/* Finds the ports of floating addresses that have served a client, under whatever firewall. BUFFER has
 * the traces of the reading at NOW_US. Calls ON_CHANGE whenever port_learning_is_guess_unused() gets
 * another result. */
void port_learning_take_traces(const struct shared_ports *shared, const struct vips *vips,
                               const struct buffer *buffer, uint64_t now_us,
                               void (*on_change)(struct host_path_vip *entry));

#endif
