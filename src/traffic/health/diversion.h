/* diversion.h - which targets with a symptom of a service get no new connections, and where a client gets
 * a second try (doc/reference/health-checks.md). Pure functions.
 *
 * A diverted target is still usable: it keeps its connections, and no backup or other node takes
 * its place. */
#ifndef LBSTATE_TRAFFIC_DIVERSION_H
#define LBSTATE_TRAFFIC_DIVERSION_H

#include "traffic/catalog/service.h"

/* Sets IS_DIVERTED of all targets, by the statuses and symptoms of their checks. A target is diverted
 * only while a better one stays that accepts connections. An overload makes targets silent or slow,
 * so those symptoms divert at most half of a port's usable targets. */
void diversion_apply(struct service *service);

/* True: a target of SERVICE is diverted. */
bool diversion_is_active(const struct service *service);

/* True: AFTER diverts a target that BEFORE doesn't, judged by their places. False if one is NULL. */
bool diversion_grows(const struct service *before, const struct service *after);

/* IN_USE is a result of service_port_in_use(). True: a client that one of its targets fails may be
 * served by another. */
bool diversion_helps(const struct service *service, const struct service_port *in_use);

/* True: TARGET of PORT is silent, but isn't diverted, because half of the port is already. It gets
 * only a client's first SYN. */
bool diversion_leaves(const struct service *service, const struct service_port *port,
                      const struct target *target);

/* True: that holds for a target of IN_USE, or for one of SERVICE. */
bool diversion_leaves_some(const struct service *service, const struct service_port *in_use);
bool diversion_leaves_any(const struct service *service);

#endif
