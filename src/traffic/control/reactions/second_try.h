/* second_try.h - sends *quick probes* to targets whose clients wait for a SYN-ACK. A target that
 * fails them gets a *verdict*, which sets its condition until a probe passes. diversion.h says
 * what follows from the condition. Runs on the loop.
 *
 * If the clients got their source from a source pool, the target is also probed from that address.
 * If only that address fails, it goes out of use (source_probes.h), and the target keeps its
 * clients.
 *
 * Clients' packets may be forged, so they only start probes, and the probes have a limited rate. */
#ifndef LBSTATE_TRAFFIC_SECOND_TRY_H
#define LBSTATE_TRAFFIC_SECOND_TRY_H

#include "base/error.h"

/* The most targets of one address that get quick probes at a time; further targets have only their
 * health checks. The probes from the source pool have a separate limit of the same size. */
#define SECOND_TRY_SUSPECTS_MAX 256

struct second_try;
struct vip;
struct vips;

/* Starts to watch for waiting clients. VIPS must have its prober. ERROR_IO: no netlink socket. */
MUST_CHECK int second_try_open(struct vips *vips, struct second_try **ret_second_try,
                               struct error *error);

/* Call second_try_forget() for all VIPs first. SECOND_TRY may be NULL. The loop must run
 * afterwards, to free the memory. */
void second_try_close(struct second_try *second_try);

/* Copies the verdicts into VIP's health, which must not be NULL; an edit of the record keeps them.
 * Drops them if the target is offline or the probes have stopped. Call it before each plan. */
void second_try_follow(struct vip *vip);

/* Ends the quick probes of VIP. Call it before the health of VIP is freed for good. */
void second_try_forget(struct vip *vip);

#endif
