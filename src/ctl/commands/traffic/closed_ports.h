/* closed_ports.h - warns of the ports that a drain or a disable has left without a usable backend. */
#ifndef LBSTATE_CTL_CLOSED_PORTS_H
#define LBSTATE_CTL_CLOSED_PORTS_H

#include "ctl/commands/mention.h"
#include "ctl/commands/traffic/inventory.h"

/* Adds the ports of ENTRY's load balancer that have no usable backend, and that lead to a backend which
 * IS_CHANGED accepts. */
void closed_ports_find(struct mention *ports, const struct inventory_entry *entry,
                       bool (*is_changed)(const void *data, const struct lbstate_backend *backend),
                       const void *data);

/* Prints the warning, unless PORTS is empty, and closes PORTS. */
void closed_ports_warn(const struct ctl *ctl, struct mention *ports);

/* Both for the load balancer and the backends that the first three words name. The change has been
 * made, so a failure to read is only another warning. */
void closed_ports_warn_of_backend(struct ctl *ctl);

/* The same for all backends of that load balancer. */
void closed_ports_warn_of_record(struct ctl *ctl);

#endif
