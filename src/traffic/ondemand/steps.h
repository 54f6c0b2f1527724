/* steps.h - judges what an examination has found, and words it as the steps of `lbctl lb check`. Each
 * function writes items of an array (doc/development/traffic-protocol.md). No I/O. */
#ifndef LBSTATE_TRAFFIC_STEPS_H
#define LBSTATE_TRAFFIC_STEPS_H

#include "traffic/decisions/vips.h"
#include "traffic/ondemand/trials.h"

/* The holder's link, rules and forwarding. */
void steps_write_holder(struct json_writer *w, const struct vips *vips, const struct ip *address,
                        const struct lookup *lookup);

/* The way from the holder to each target. */
void steps_write_targets(struct json_writer *w, const struct trials *trials);

/* The link and the listen ports, as another member finds them. */
void steps_write_visit(struct json_writer *w, const struct lookup *lookup,
                       const struct trials *trials, bool lacks_route);

/* All steps of a floating address, for its holder and for another member. TRIALS may be zeroed. */
void steps_write_floating_holder(struct json_writer *w, const struct vips *vips,
                                 const struct ip *address, const struct lookup *lookup,
                                 const struct trials *trials);
void steps_write_floating_visit(struct json_writer *w, const struct vips *vips,
                                const struct ip *address, const struct lookup *lookup,
                                const struct trials *trials);

#endif
