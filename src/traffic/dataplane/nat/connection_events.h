/* connection_events.h - tells the daemon at once when a target opens or closes a connection of a
 * long-lived port (shares.h). The rules log those TCP segments to an NFLOG group.
 *
 * Conntrack's events would slow down every flow of the host, not only those of long-lived ports. */
#ifndef LBSTATE_TRAFFIC_CONNECTION_EVENTS_H
#define LBSTATE_TRAFFIC_CONNECTION_EVENTS_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/dataplane/netlink/nflog.h"
#include "traffic/model/plan/plan.h"

#define CONNECTION_EVENTS_GROUP 27747

/* Appends an element for each long-lived port to OUT. Pure. */
void connection_events_add_elements(const struct plan *plan, struct elements *out);

/* Gets the listen address and port from a MESSAGE of the NFLOG group. False: malformed. Pure. */
bool connection_events_parse(const struct nlmsghdr *message, struct ip *ret_address,
                             uint16_t *ret_port);

#endif
