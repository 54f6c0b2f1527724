/* host_warnings.h - warns of what lbstate costs its host, or lacks there, although clients are served.
 * Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_HOST_WARNINGS_H
#define LBSTATE_TRAFFIC_HOST_WARNINGS_H

#include "rules/traffic/finding.h"
#include "traffic/dataplane/firewall/host_readings.h"

struct vips;

/* Begins zeroed. All members are private. */
struct host_warnings {
    bool lacked_timeouts;

    /* The result of host_routing_find_open_ipv6(), which is slow with a large firewall. */
    uint64_t judged_us;
    struct finding_text open_way; /* CODE_NONE: it has found none. */
};

/* Call it with each READING, which is the newest of READINGS. */
void host_warnings_check(struct host_warnings *warnings, const struct vips *vips,
                         const struct host_readings *readings, const struct host_reading *reading);

#endif
