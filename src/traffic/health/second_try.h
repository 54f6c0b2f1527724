/* second_try.h - probes at once the targets whose clients wait, and gives their checks a symptom until
 * a probe passes. diversion.h says what follows from that. A part of vips.h.
 *
 * If those clients have an address of a source pool, the target is also probed from there. A failure from
 * that address alone takes it out of use (source_probes.h), and the target keeps its clients.
 *
 * Clients' packets may be forged, so they only start probes, and the probes have a limited rate. */
#ifndef LBSTATE_TRAFFIC_SECOND_TRY_H
#define LBSTATE_TRAFFIC_SECOND_TRY_H

#include "base/error.h"

/* Targets of one address that are probed at a time. Further ones are left to their checks. As many
 * are probed from its source pool. */
#define SECOND_TRY_SUSPECTS_MAX 256

struct second_try;
struct vip;
struct vips;

/* VIPS must have its prober. ERROR_IO. */
MUST_CHECK int second_try_open(struct vips *vips, struct second_try **ret_second_try,
                               struct error *error);

/* All VIPs must be forgotten. SECOND_TRY may be NULL. The loop must run afterwards, to free the
 * memory. */
void second_try_close(struct second_try *second_try);

/* To be called after each update of the health of VIP, which must have one. The verdicts on
 * targets outlive an edit of the record. They end when their target goes offline, or when the node stops its checks. */
void second_try_follow(struct vip *vip);

/* To be called when VIP loses its health. */
void second_try_forget(struct vip *vip);

#endif
