/* stored_health.h - judges the backends and ports of a load balancer by what its holder has stored.
 * Pure functions. Each ENTRY has a load balancer. */
#ifndef LBSTATE_CTL_STORED_HEALTH_H
#define LBSTATE_CTL_STORED_HEALTH_H

#include "ctl/commands/traffic/inventory.h"
#include "rules/traffic/closed_ports.h"

/* Returns the word of `lb info`, such as "online" or "degraded"; or "other role" if all its
 * targets have one. */
const char *stored_health_of(const struct inventory_entry *entry,
                             const struct lbstate_backend *backend);

/* Returns how many checked targets of BACKEND are offline or unknown. Another role is neither, and a
 * range of ports is one target. Where online targets aren't stored, only the offline ones count. */
size_t stored_health_count_awaited(const struct inventory_entry *entry,
                                   const struct lbstate_backend *backend);

/* True: the holder has reported that BACKEND, which isn't active, has no connection left. */
bool stored_health_is_drained(const struct inventory_entry *entry,
                              const struct lbstate_backend *backend);

/* Returns "active", "draining", "drained" or "disabled". Without a holder nothing is draining.
 * On a network that isn't served, nothing is known of a drain, and the word is the record's "drain". */
const char *stored_health_state(const struct inventory_entry *entry,
                                const struct lbstate_backend *backend);

bool stored_health_leads_to(const struct lbstate_load_balancer_port *port,
                            const struct lbstate_backend *backend);

/* Returns one verdict for each port entry, for free(). */
struct port_verdict *stored_health_judge_ports(const struct inventory_entry *entry);

#endif
