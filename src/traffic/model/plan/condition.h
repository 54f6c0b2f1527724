/* condition.h - a target's *condition*: the results of its health check, its quick probes and its
 * clients, as one value. Only health.c writes conditions. Pure functions. */
#ifndef LBSTATE_TRAFFIC_CONDITION_H
#define LBSTATE_TRAFFIC_CONDITION_H

#include "traffic/model/catalog/service.h"

/* Sorted from better to worse. The functions below rely on the order. */
enum target_condition {
    CONDITION_UNKNOWN, /* The target has no health check, or the check has no result yet. */
    CONDITION_ONLINE,
    CONDITION_SLOW, /* The target answers its check later than the default timeout. */
    /* The target passes its probes, but its real clients have just failed (reactions.h). */
    CONDITION_FAILS_CLIENTS,

    /* The target fails its quick probes (second_try.h), but isn't offline yet. */
    CONDITION_SILENT,         /* The quick probes get no answer. */
    CONDITION_STILL_SILENT,   /* The quick probes have got no answer for two seconds. */
    CONDITION_IGNORES_LISTEN, /* Only probes from the listen address get no answer. */
    CONDITION_REFUSING,       /* The probes get a reset or an ICMP error. */
    CONDITION_REFUSES_LISTEN, /* Only probes from the listen address are refused. */

    /* In the remaining conditions, the target isn't usable. */
    CONDITION_AWAITED,    /* healthcheck.initial=offline, and the target has no result yet. */
    CONDITION_OTHER_ROLE, /* Offline: the server answers, but in another role, such as replica. */
    /* Offline: the server answers with an error, but may still serve its open connections. */
    CONDITION_ERROR,
    CONDITION_OFFLINE,
};

/* What the last probe of a target says beyond the condition, which changes only after
 * several probes. */
enum target_response {
    RESPONSE_OTHER, /* No result is known, or neither value below applies. */
    RESPONSE_PASSED,
    /* The target is offline for a timeout, a refusal or an unreachable host, and has failed again. */
    RESPONSE_NONE,
};

/* True: new connections succeed, as far as the probes can tell. */
static inline bool condition_accepts(enum target_condition condition)
{
    return condition <= CONDITION_FAILS_CLIENTS;
}

static inline bool condition_is_silent(enum target_condition condition)
{
    return condition >= CONDITION_SILENT && condition < CONDITION_REFUSING;
}

static inline bool condition_is_refusing(enum target_condition condition)
{
    return condition >= CONDITION_REFUSING && condition < CONDITION_AWAITED;
}

/* True: the target gets no new connections because of its health check. */
static inline bool condition_has_failed(enum target_condition condition)
{
    return condition >= CONDITION_AWAITED;
}

static inline bool condition_is_offline(enum target_condition condition)
{
    return condition > CONDITION_AWAITED;
}

/* Returns the condition of TARGET. CONDITIONS has one for each check of the target's service. */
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
