/* events.h - opens the modules that report events, and passes each event to its subject. A part of
 * controller.h. */
#ifndef LBSTATE_TRAFFIC_EVENTS_H
#define LBSTATE_TRAFFIC_EVENTS_H

#include "traffic/control/vip/vips.h"

/* Opens the kernel's rules, the link and the BGP offers, and adopts what the previous daemon has left
 * in them. The subjects must exist. The errors are those of controller_open(). */
MUST_CHECK int events_open(struct vips *vips, struct error *error);

/* Call it when the members, the gateways or the BGP neighbours have changed. DATA is the VIPS. */
void events_on_neighbours(void *data);

/* Marks each VIP behind BGP. */
void events_mark_bgp(struct vips *vips);

#endif
