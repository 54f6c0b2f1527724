/* open_ports.h - the finding that a listen port has no usable backend, or only backups. The holder
 * sends the finding in its lease, so the status shows it also while no health can be stored. */
#ifndef LBSTATE_TRAFFIC_OPEN_PORTS_H
#define LBSTATE_TRAFFIC_OPEN_PORTS_H

#include "traffic/core/findings.h"
#include "traffic/health/health.h"

/* Sets or clears its finding in FINDINGS. PLAN is NULL unless this node holds the address.
 * NEEDS_PORTS: a PLAN without any gets a warning. */
void open_ports_check(struct findings *findings, const struct plan *plan,
                      const struct health *health, bool needs_ports);

/* True: no port of SERVICE has a usable backend. */
bool open_ports_are_none(const struct plan *plan);

#endif
