/* source_probes.h - whether the backends answer the addresses of a source pool. A backend's firewall may
 * admit only the listen address, and a router may lack the route of another one.
 *
 * Each target is probed from each address. A failure speaks against the address only while the target
 * passes from the record's usual source. A checked target gets its health check from each address, again
 * and again. An unchecked TCP target gets a connection, until one succeeds. The quick probes of
 * second_try.h count, too. On the loop. */
#ifndef LBSTATE_TRAFFIC_SOURCE_PROBES_H
#define LBSTATE_TRAFFIC_SOURCE_PROBES_H

#include "traffic/health/health.h"

#define SOURCE_PROBES_TARGETS_MAX 256 /* Of one record. Further ones aren't probed. */

struct source_probes;

enum source_verdict {
    SOURCE_UNDECIDED, /* A result is missing, or all targets are down. */
    SOURCE_ADMITTED,  /* No target speaks against the address. */
    SOURCE_REFUSED,
};

struct source_judgement {
    enum source_verdict verdict;
    /* The target that refuses. With SOURCE_ADMITTED, one whose probes prove nothing, or NULL. Valid
     * as long as the probes. */
    const struct service_check *target;
    const char *gap; /* Why they prove nothing. */
};

/* For one version of a record, whose SERVICE has a source pool. ON_CHANGED follows each new result. */
struct source_probes *source_probes_new(const struct service *service, struct prober *prober,
                                        void (*on_changed)(void *data), void *data);

/* PROBES may be NULL. */
void source_probes_free(struct source_probes *probes);

/* Below, HEALTH has that version. */

/* Starts and stops probes, for the addresses that the service's pool has as held. To be called after
 * each change of those, of HEALTH, and of a result. */
void source_probes_update(struct source_probes *probes, const struct health *health, uint16_t held);

/* INDEX is that of a held address in the pool. */
struct source_judgement source_probes_judge(const struct source_probes *probes,
                                            const struct health *health, size_t index);

#endif
