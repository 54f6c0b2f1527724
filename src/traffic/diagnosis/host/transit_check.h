/* transit_check.h - sets a finding when this node is the gateway of backends with direct return,
 * and drops their replies (transit.h). All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_CHECK_H
#define LBSTATE_TRAFFIC_TRANSIT_CHECK_H

#include "traffic/control/vip/vips.h"

/* Begins zeroed. All members are private. */
struct transit_check {
    struct mnl_socket *socket;
    struct buffer losses; /* Of struct dropped: the result of the last reading. */
    bool has_failed;
};

/* Reads the lost replies if a record has direct return. Call it once a second. */
void transit_check_run(struct transit_check *check, const struct vips *vips);

void transit_check_close(struct transit_check *check);

#endif
