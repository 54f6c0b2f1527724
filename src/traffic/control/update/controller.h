/* controller.h - opens the subjects, passes the events of the link and the kernel to them, and
 * updates the VIPs that they mark. All functions run on the loop.
 *
 * controller_settle() derives the wanted state of each marked VIP, and changes what differs. So the
 * order of events is irrelevant, and a reload of all records disturbs nothing. */
#ifndef LBSTATE_TRAFFIC_CONTROLLER_H
#define LBSTATE_TRAFFIC_CONTROLLER_H

#include "traffic/control/vip/vips.h"

/* Opens VIPS, and answers at once for the addresses that the previous lbtrafficd held. HOST is
 * copied. The caller applies the watch's events to VIPS->catalog. Close VIPS after an error, too.
 * The errors are those of forwarding_open(), link_open(), floats_adopt(),
 * protected_addresses_open(), target_routes_open() and second_try_open(). */
MUST_CHECK int controller_open(struct vips *vips, uv_loop_t *loop, const struct host_view *host,
                               struct error *error);

/* Call it at exit. Ends the floating addresses and BGP offers if the node is leaving, and otherwise
 * leaves them for a restart. xalloc_die() may call this function in the middle of any other.
 * controller_close() calls it, too; no other function may follow. */
void controller_part(struct vips *vips);

/* Leaves the rules in the kernel. The loop must run afterwards, and controller_free() follows. */
void controller_close(struct vips *vips);

/* Frees the subjects' state, which the last callbacks of the loop may have read. */
void controller_free(struct vips *vips);

/* Updates all marked VIPs; cheap if there are none. The rules aren't changed before the catalog is
 * loaded. The errors are those of uplinks_open(); VIPS can then only be closed. */
MUST_CHECK int controller_settle(struct vips *vips, struct error *error);

/* Call it before loading records that no leader has confirmed, as their stored health may be
 * outdated. Until controller_confirm(), each target's first probe then overrides the stored health.
 * The previous daemon's rules stay until those probes have results, but for at most 3.5 s. */
void controller_recheck_health(struct vips *vips);

void controller_set_member(struct vips *vips, uint64_t member_id);
void controller_set_evacuated(struct vips *vips, bool is_evacuated);

/* Call it when the daemon is about to stop, and doesn't expect to be back. */
void controller_leave(struct vips *vips);

/* Call it when the leader has confirmed that the holders in the catalog are valid until UNTIL_US
 * (monotonic). Call controller_settle() before and after. */
void controller_confirm(struct vips *vips, uint64_t until_us);

#endif
