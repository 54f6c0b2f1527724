/* source_probes.h - tests whether the backends answer the addresses of a source pool. A backend's
 * firewall may admit only the listen address, and a router may lack a route to a pool address.
 *
 * Each target is probed from each pool address. A failure counts against the address only while the
 * target passes from the *usual source*, which traffic.source sets. A health check is repeated from
 * each address indefinitely. A TCP target without a check gets connection attempts until one
 * succeeds. The quick probes of second_try.h count, too. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_SOURCE_PROBES_H
#define LBSTATE_TRAFFIC_SOURCE_PROBES_H

#include "traffic/control/health/health.h"

#define SOURCE_PROBES_TARGETS_MAX 256 /* For one record. Further targets aren't probed. */

struct source_probes;

enum source_verdict {
    SOURCE_UNDECIDED, /* A result is missing, or all targets are down. */
    SOURCE_ADMITTED,  /* No target is known to refuse the address. */
    SOURCE_REFUSED,
};

struct source_judgement {
    enum source_verdict verdict;
    /* The target that refuses the pool address. With SOURCE_ADMITTED: a target that may refuse it
     * unnoticed, or NULL. Valid until source_probes_free(). */
    const struct service_check *target;
    const char *gap; /* Text for a finding: why no probe shows if TARGET answers the address. */
};

/* SERVICE must have a source pool. ON_CHANGED is called after each new result of a probe. */
struct source_probes *source_probes_new(const struct service *service, struct prober *prober,
                                        void (*on_changed)(void *data), void *data);

/* Stops all probes, and frees PROBES, which may be NULL. */
void source_probes_free(struct source_probes *probes);

/* In the functions below, HEALTH must belong to the service that PROBES was made for. */

/* Starts and stops probes. HELD has a bit for each pool address that this node holds. Call it after
 * each change of HELD or HEALTH, and after ON_CHANGED. */
void source_probes_update(struct source_probes *probes, const struct health *health, uint16_t held);

/* Judges whether the targets answer the pool's address INDEX, which this node must hold. */
struct source_judgement source_probes_judge(const struct source_probes *probes,
                                            const struct health *health, size_t index);

#endif
