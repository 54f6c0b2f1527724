/* closed_ports.h - the listen ports of a load balancer that have no usable backend. The status, lbctl and
 * the web page all show this result. Pure functions. */
#ifndef LBSTATE_RULES_CLOSED_PORTS_H
#define LBSTATE_RULES_CLOSED_PORTS_H

#include "rules/traffic/finding.h"
#include "rules/traffic/health.h"
#include "rules/traffic/target_eligibility.h"

/* Of one port entry. */
struct port_verdict {
    size_t n_closed;          /* Listen ports without a usable backend. 0: the entry is served. */
    struct closed_port first; /* The first of them. */
};

/* True: a holder stores the online targets of LB, too. Ports may share checks, so this counts too many
 * rather than too few. */
bool load_balancer_stores_online(const struct network_load_balancer *lb);

/* Fills one verdict for each port entry of LB. IS_REPORTED: HEALTH is all that a holder has stored, so a
 * target that it lacks has passed no probe. Otherwise only its offline targets count. ERROR_NO_MEMORY. */
MUST_CHECK int load_balancer_judge_ports(const struct network_load_balancer *lb,
                                         const struct traffic_health *health, bool is_reported,
                                         struct port_verdict *verdicts, struct error *error);

/* Returns the finding of PORT. The texts of the fields are string literals. */
enum finding_code closed_port_describe(const struct closed_port *port,
                                       struct finding_fields *ret_fields);

#endif
