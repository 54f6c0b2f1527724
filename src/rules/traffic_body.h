/* traffic_body.h - reads and checks what lbtrafficd sends (doc/traffic-protocol.md). Results are in
 * ARENA. ERROR_INVALID names the field. ERROR_NO_MEMORY. */
#ifndef LBSTATE_RULES_TRAFFIC_BODY_H
#define LBSTATE_RULES_TRAFFIC_BODY_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/traffic.h"
#include "entity/traffic_body.h"
#include "rules/ip.h"

#define HEALTH_REPORTS_MAX 1000

struct lease {
    struct lease_body body;
    struct ip_subnet *routes; /* Those of BODY, parsed. */
    struct ip *refused;       /* The same. */
};

struct health_report {
    const char *project;
    const char *network;
    struct traffic_health health; /* With its canonical listen address. */
};

MUST_CHECK int traffic_body_lease(const char *text, size_t size, struct arena *arena,
                                  struct lease *ret_lease, struct error *error);

MUST_CHECK int traffic_body_reports(const char *text, size_t size, struct arena *arena,
                                    struct health_report **ret_reports, size_t *ret_n_reports,
                                    struct error *error);

const char *lease_phase_name(enum lease_phase phase);

#endif
