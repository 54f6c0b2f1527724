/* open_ports.h - findings about listen ports, such as a port with no usable backend or only
 * backups. The holder's lease carries them, so the status has them even if no health is stored. */
#ifndef LBSTATE_TRAFFIC_OPEN_PORTS_H
#define LBSTATE_TRAFFIC_OPEN_PORTS_H

#include "traffic/control/health/health.h"
#include "traffic/model/findings/findings.h"

/* Sets or clears the finding of OWNER_OPEN_PORTS. PLAN is NULL unless this node holds the address.
 * NEEDS_PORTS: a service without ports gets a warning. */
void open_ports_check(struct findings *findings, const struct plan *plan,
                      const struct health *health, bool needs_ports);

/* True: no port of PLAN has a usable backend. */
bool open_ports_are_none(const struct plan *plan);

#endif
