/* connection_events.h - tells the daemon at once when a target opens or closes a connection of a long-lived port
 * (balance/shares.h). The rules log those segments to an NFLOG group.
 *
 * Events of connection tracking would cost each flow of the host some time, not only those of long-lived ports. */
#ifndef LBSTATE_TRAFFIC_CONNECTION_EVENTS_H
#define LBSTATE_TRAFFIC_CONNECTION_EVENTS_H

#include "traffic/kernel/element.h"
#include "traffic/kernel/nflog.h"
#include "traffic/plan/plan.h"

#define CONNECTION_EVENTS_GROUP 27747

/* Appends the elements to OUT, unsorted. Check elements_failed(). Pure. */
void connection_events_add_elements(const struct plan *plan, struct elements *out);

/* Gets the listen address and port from a MESSAGE of that group. False: it has none. Pure. */
bool connection_events_parse(const struct nlmsghdr *message, struct ip *ret_address,
                             uint16_t *ret_port);

#endif
