/* steps.h - turns the results of `lbctl lb check` into steps with sentences. No I/O. Each function
 * appends steps to the open JSON array of W, in any order, because lbctl sorts them:
 *
 *     {"step": "backend", "code": "other", "port": "", "subject": "b1 at 192.0.2.4 tcp/8080",
 *      "result": "failed", "detail": "...", "remedy": "..."}
 *
 * The result is ok, warning, failed or unknown. base/traffic_rpc.h has the codes. */
#ifndef LBSTATE_TRAFFIC_STEPS_H
#define LBSTATE_TRAFFIC_STEPS_H

#include "traffic/control/vip/vips.h"
#include "traffic/diagnosis/ondemand/ondemand_probes.h"
#include "traffic/diagnosis/ondemand/visit.h"

/* Writes the holder's steps for its link, rules and forwarding, and its findings about ADDRESS. */
void steps_write_holder(struct json_writer *w, const struct vips *vips, const struct ip *address,
                        const struct lookup *lookup);

/* Writes a step for each of the holder's probes, and one if a port has no usable target. */
void steps_write_targets(struct json_writer *w, const struct ondemand_probes *probes);

/* Write the steps of a visit (visit.h): who answers ARP for ADDRESS, and the test connections. */
void steps_write_heard(struct json_writer *w, const struct vips *vips, const struct ip *address,
                       const struct lookup *lookup, const struct visit *visit);
void steps_write_connections(struct json_writer *w, const struct vips *vips,
                             const struct ip *address, const struct visit *visit);

/* For a floating address: _holder() writes all steps of the holder, and _standby() writes another
 * member's step for its own local service. PROBES may be zeroed. */
void steps_write_floating_holder(struct json_writer *w, const struct vips *vips,
                                 const struct ip *address, const struct lookup *lookup,
                                 const struct ondemand_probes *probes);
void steps_write_floating_standby(struct json_writer *w, const struct vips *vips,
                                  const struct ip *address, const struct ondemand_probes *probes);

/* Writes a failed self-test of ADDRESS that another member has reported (failure_reports.h). */
void steps_write_failure_report(struct json_writer *w, const struct vips *vips,
                                const struct ip *address);

/* True if the regular self-test reports an error for ADDRESS, and not just a warning. */
bool steps_have_self_test_error(const struct vips *vips, const struct ip *address);

#endif
