/* steps.h - judges what an on-demand check has found, and words it as the steps of `lbctl lb
 * check`. No I/O. Each function writes items of an array:
 *
 *     {"step": "backend", "subject": "b1 at 192.0.2.4 tcp/8080", "result": "failed", "detail": "...",
 *      "remedy": "..."}
 *
 * The result is ok, warning, failed or unknown. ctl/commands/traffic/traffic_check.c orders the steps. */
#ifndef LBSTATE_TRAFFIC_STEPS_H
#define LBSTATE_TRAFFIC_STEPS_H

#include "traffic/core/vips.h"
#include "traffic/ondemand/ondemand_probes.h"
#include "traffic/ondemand/visit.h"

/* The holder's link, rules and forwarding. */
void steps_write_holder(struct json_writer *w, const struct vips *vips, const struct ip *address,
                        const struct lookup *lookup);

/* The way from the holder to each target. */
void steps_write_targets(struct json_writer *w, const struct ondemand_probes *probes);

/* The link, and the listen ports, as another member finds them. */
void steps_write_heard(struct json_writer *w, const struct vips *vips, const struct ip *address,
                       const struct lookup *lookup, const struct visit *visit);
void steps_write_connections(struct json_writer *w, const struct vips *vips,
                             const struct ip *address, const struct visit *visit);

/* All steps of the holder of a floating address, and the service of another member. PROBES may be
 * zeroed. */
void steps_write_floating_holder(struct json_writer *w, const struct vips *vips,
                                 const struct ip *address, const struct lookup *lookup,
                                 const struct ondemand_probes *probes);
void steps_write_floating_standby(struct json_writer *w, const struct vips *vips,
                                  const struct ip *address, const struct ondemand_probes *probes);

/* By the holder: the failed tries of a member that only its link reaches (selftest/failure_reports.h). */
void steps_write_failure_report(struct json_writer *w, const struct vips *vips,
                                const struct ip *address);

#endif
