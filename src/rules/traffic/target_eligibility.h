/* target_eligibility.h - whether a target may get new connections, and whether a port is served. lbtrafficd
 * applies this rule to its probes, and closed_ports.h to the stored health. Pure functions. */
#ifndef LBSTATE_RULES_TARGET_ELIGIBILITY_H
#define LBSTATE_RULES_TARGET_ELIGIBILITY_H

#include <stdbool.h>
#include <stdint.h>

/* With more checks than this, a holder stores only the offline targets. */
#define HEALTH_STORED_CHECKS_MAX 1024

enum check_status { CHECK_UNKNOWN, CHECK_ONLINE, CHECK_OFFLINE };

enum target_eligibility {
    ELIGIBILITY_USABLE,
    ELIGIBILITY_INACTIVE,   /* Its backend is drained or disabled. */
    ELIGIBILITY_OTHER_ROLE, /* It answers, but hasn't the role of the port. */
    ELIGIBILITY_FAILED,     /* It is offline, or must pass a probe first. */
};

/* A target without a check has only IS_ACTIVE. A slow one is online. */
struct target_facts {
    bool is_active;
    enum check_status status;
    bool starts_offline;
    bool has_other_role; /* With CHECK_OFFLINE. */
};

static inline enum target_eligibility target_eligibility_of(struct target_facts facts)
{
    if (!facts.is_active) {
        return ELIGIBILITY_INACTIVE;
    }
    if (facts.status == CHECK_OFFLINE) {
        return facts.has_other_role ? ELIGIBILITY_OTHER_ROLE : ELIGIBILITY_FAILED;
    }
    return facts.status == CHECK_UNKNOWN && facts.starts_offline ? ELIGIBILITY_FAILED
                                                                 : ELIGIBILITY_USABLE;
}

/* A listen port without a usable backend. If all three flags are false, it has no backend at all. */
struct closed_port {
    bool is_udp;
    uint16_t number;
    bool has_offline;    /* An active backend fails its check. */
    bool has_other_role; /* An active backend answers, but hasn't the role of the port. */
    bool has_inactive;   /* A backend is drained or disabled. */
};

/* Notes a target of PORT. True: the port is served, whatever its other targets are. */
static inline bool closed_port_add_target(struct closed_port *port, enum target_eligibility use)
{
    port->has_inactive |= use == ELIGIBILITY_INACTIVE;
    port->has_other_role |= use == ELIGIBILITY_OTHER_ROLE;
    port->has_offline |= use == ELIGIBILITY_FAILED;
    return use == ELIGIBILITY_USABLE;
}

#endif
