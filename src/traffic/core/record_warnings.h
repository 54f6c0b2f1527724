/* record_warnings.h - what is odd about a record that is served all the same: the findings of the topic
 * `record`. A restore or SQL can store such a record. */
#ifndef LBSTATE_TRAFFIC_RECORD_WARNINGS_H
#define LBSTATE_TRAFFIC_RECORD_WARNINGS_H

#include "traffic/core/findings.h"
#include "traffic/health/target_routes.h"
#include "traffic/net/protected_addresses.h"

struct record_facts {
    const struct service
        *service; /* NULL unless this node holds the address, and has rules for it. */
    const struct service_check *own_check; /* NULL unless the address floats. */
    bool is_stray;                         /* The address is outside the routes of its network. */
    const uint8_t *ways;                   /* As in struct service_routes. */
    const struct protected_addresses *members;
};

/* Sets or clears its finding in FINDINGS. */
void record_warnings_check(struct findings *findings, const struct record_facts *facts);

#endif
