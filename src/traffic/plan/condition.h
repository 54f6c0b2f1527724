/* condition.h - what the health checks and the quick probes say about a target, as one value.
 * health/health.c derives the condition, and everything else only reads it. Pure functions. */
#ifndef LBSTATE_TRAFFIC_CONDITION_H
#define LBSTATE_TRAFFIC_CONDITION_H

#include "traffic/catalog/service.h"

/* From better to worse. The functions below rely on the order. */
enum target_condition {
    CONDITION_UNKNOWN, /* The target has no health check, or the check has no result yet. */
    CONDITION_ONLINE,
    CONDITION_SLOW, /* The check misses the default timeout. */

    /* The target fails its quick probes (health/second_try.h), but isn't offline yet. */
    CONDITION_SILENT,         /* The probes get no answer. */
    CONDITION_STILL_SILENT,   /* The silence is too long for a pause of the server. */
    CONDITION_IGNORES_LISTEN, /* Only probes with the listen address get no answer. */
    CONDITION_REFUSING,       /* The probes get a reset or an ICMP error. */
    CONDITION_REFUSES_LISTEN, /* Only probes with the listen address get such an error. */

    /* The target isn't usable. */
    CONDITION_AWAITED,    /* healthcheck.initial demands a first probe, which hasn't passed yet. */
    CONDITION_OTHER_ROLE, /* Offline: the server answers, but hasn't the role of the port. */
    /* Offline: the server answers with an error. A full one still serves its open connections. */
    CONDITION_ERROR,
    CONDITION_OFFLINE, /* Offline for any other cause. */
};

/* True: new connections succeed, as far as the probes can tell. */
static inline bool condition_accepts(enum target_condition condition)
{
    return condition <= CONDITION_SLOW;
}

static inline bool condition_is_silent(enum target_condition condition)
{
    return condition >= CONDITION_SILENT && condition < CONDITION_REFUSING;
}

static inline bool condition_is_refusing(enum target_condition condition)
{
    return condition >= CONDITION_REFUSING && condition < CONDITION_AWAITED;
}

/* True: the health check keeps new connections from the target. */
static inline bool condition_has_failed(enum target_condition condition)
{
    return condition >= CONDITION_AWAITED;
}

static inline bool condition_is_offline(enum target_condition condition)
{
    return condition > CONDITION_AWAITED;
}

/* CONDITIONS has an enum target_condition for each check of the service of TARGET. */
static inline enum target_condition target_condition(const uint8_t *conditions,
                                                     const struct target *target)
{
    return target->check == SERVICE_NO_CHECK ? CONDITION_UNKNOWN
                                             : (enum target_condition)conditions[target->check];
}

static inline enum target_eligibility target_eligibility(const uint8_t *conditions,
                                                         const struct target *target)
{
    const enum target_condition condition = target_condition(conditions, target);

    return target_eligibility_of((struct target_facts){
        .is_active = target->state == TARGET_ACTIVE,
        .status = condition_is_offline(condition) ? CHECK_OFFLINE : CHECK_UNKNOWN,
        .starts_offline = condition == CONDITION_AWAITED,
        .has_other_role = condition == CONDITION_OTHER_ROLE});
}

static inline bool target_is_usable(const uint8_t *conditions, const struct target *target)
{
    return target_eligibility(conditions, target) == ELIGIBILITY_USABLE;
}

static inline bool target_is_offline(const uint8_t *conditions, const struct target *target)
{
    return condition_is_offline(target_condition(conditions, target));
}

#endif
