/* health.h - the health of a load balancer's backends. */
#ifndef LBSTATE_RULES_HEALTH_H
#define LBSTATE_RULES_HEALTH_H

#include "base/error.h"
#include "base/json_writer.h"
#include "entity/network_frontend.h"
#include "entity/traffic.h"
#include "rules/port_backends.h"

struct check_config;

/* Maximum number of ports in one answer, of all backends together. One backend with all ports of
 * both protocols has as many. */
#define HEALTH_PORTS_MAX 131072

/* True: TARGET is offline, and not merely in another role. */
static inline bool health_target_has_failed(const struct traffic_target *target)
{
    return target->status == HEALTH_OFFLINE && !target->other_role;
}

/* The checked targets of one backend. The rest of N_ALL is unknown. */
struct backend_health {
    size_t n_all;
    size_t n_online;
    size_t n_offline;
    size_t n_other_role; /* They are neither online nor offline. */
};

/* Returns "unchecked", "unknown", "online", "offline", or "degraded" if only some targets are
 * offline. Another role counts as online. */
const char *backend_health_word(const struct backend_health *health);

/* True: WORD, a result of backend_health_word(), says that some target is offline. */
bool backend_health_has_failed(const char *word);

/* True: the backend is checked, and all its targets have another role. */
bool backend_health_is_other_role(const struct backend_health *health);

/* Writes {"backend_health": ...}, as in Incus' state of a load balancer. Without checks the value is
 * null. Otherwise it has the address of each backend, and once each target port that a checked listen
 * port leads to. A port entry with keys of its own has further items, with its "listen_port". A port
 * that HEALTH doesn't list is "unknown". One with another role is "offline", and has
 * "other_role". Incus' format has no ranges of ports. ERROR_TOO_LARGE: more than HEALTH_PORTS_MAX
 * ports; W then has a part of the answer. ERROR_NO_MEMORY. */
MUST_CHECK int load_balancer_health_to_json(struct json_writer *w,
                                            const struct network_load_balancer *lb,
                                            const struct traffic_health *health,
                                            struct error *error);

/* Counts the checked targets of BACKEND of LB by their state in HEALTH. CHECKS are those of LB. */
struct backend_health backend_health_count(const struct network_load_balancer *lb,
                                           const struct check_config *checks,
                                           const struct network_load_balancer_backend *backend,
                                           const struct traffic_health *health);

/* True: BACKEND of LB has checked targets, and HEALTH says that each of them has failed. */
bool backend_fails_all_checks(const struct network_load_balancer *lb,
                              const struct network_load_balancer_backend *backend,
                              const struct traffic_health *health);

#endif
