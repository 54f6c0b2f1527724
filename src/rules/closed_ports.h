/* closed_ports.h - the finding of a listen port without a usable backend. lbtrafficd and lbstated use
 * the same. A pure function. */
#ifndef LBSTATE_RULES_CLOSED_PORTS_H
#define LBSTATE_RULES_CLOSED_PORTS_H

#include "rules/finding.h"
#include "rules/health.h"

/* The texts of the fields are string literals. */
enum finding_code closed_port_describe(const struct closed_port *port,
                                       struct finding_fields *ret_fields);

#endif
