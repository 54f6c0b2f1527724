/* record_warnings.h - warns of odd records that are served anyway: the findings of the topic
 * `record`. The API refuses such records, but a restore or direct SQL can store them. */
#ifndef LBSTATE_TRAFFIC_RECORD_WARNINGS_H
#define LBSTATE_TRAFFIC_RECORD_WARNINGS_H

#include "traffic/core/findings.h"
#include "traffic/health/target_routes.h"
#include "traffic/net/protected_addresses.h"

struct record_facts {
    const struct service
        *service; /* The record's service; NULL unless this node holds and balances it. */
    const struct service_check *own_check; /* The check of a floating address, or NULL. */
    bool is_stray;                         /* The address is outside its network's routes. */
    const uint8_t *ways;                   /* Each target's kind of route (enum way), or NULL. */
    const struct protected_addresses *members;
};

/* Sets or clears the finding of OWNER_RECORD_WARNINGS in FINDINGS. */
void record_warnings_check(struct findings *findings, const struct record_facts *facts);

#endif
