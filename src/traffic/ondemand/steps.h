/* steps.h - judges what an on-demand check has found, and words it as the steps of `lbctl lb
 * check`. Each function writes items of an array (doc/development/traffic-protocol.md). No I/O. */
#ifndef LBSTATE_TRAFFIC_STEPS_H
#define LBSTATE_TRAFFIC_STEPS_H

#include "traffic/decisions/vips.h"
#include "traffic/ondemand/ondemand_probes.h"

/* The holder's link, rules and forwarding. */
void steps_write_holder(struct json_writer *w, const struct vips *vips, const struct ip *address,
                        const struct lookup *lookup);

/* The way from the holder to each target. */
void steps_write_targets(struct json_writer *w, const struct ondemand_probes *probes);

/* The link and the listen ports, as another member finds them. */
void steps_write_visit(struct json_writer *w, const struct lookup *lookup,
                       const struct ondemand_probes *probes, bool lacks_route);

/* All steps of a floating address, for its holder and for another member. PROBES may be zeroed. */
void steps_write_floating_holder(struct json_writer *w, const struct vips *vips,
                                 const struct ip *address, const struct lookup *lookup,
                                 const struct ondemand_probes *probes);
void steps_write_floating_visit(struct json_writer *w, const struct vips *vips,
                                const struct ip *address, const struct lookup *lookup,
                                const struct ondemand_probes *probes);

#endif
