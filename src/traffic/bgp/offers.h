/* offers.h - keeps the addresses that this node offers on the bridges of export_interface.h.
 *
 * The kernel and the routing daemon search all addresses for each change and each renewal. So both
 * are paced, and suit about a thousand addresses. Without an offer there is no bridge
 * and no timer. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_OFFERS_H
#define LBSTATE_TRAFFIC_OFFERS_H

#include "traffic/net/export_interface.h"

#include <uv.h>

struct offers;

/* Calls ADOPTS for each offer of an earlier run. If that returns true, the offer is renewed until it is
 * set otherwise. The others end. Sets *RET_OFFERS first, so that the daemon can close the offers if it
 * ends for lack of memory meanwhile. */
void offers_open(uv_loop_t *loop, bool (*adopts)(void *data, const struct exported_address *shown),
                 void *data, struct offers **ret_offers);

/* With WITHDRAWS all offers end now. Otherwise they last long enough for a restart. OFFERS may be
 * NULL. The loop must run afterwards. */
void offers_close(struct offers *offers, bool withdraws);

/* Notes a change of the offer that has the address of WANTED. */
void offers_set(struct offers *offers, const struct exported_address *wanted);

/* Makes each preferred offer of a whole route a standby, and applies that. */
void offers_lower_routes(struct offers *offers);

/* Applies the first changes at once, and the others soon. Cheap if there are none. */
void offers_apply(struct offers *offers);

/* Returns why the kernel refuses the offers of FAMILY, which is 4 or 6. NULL: it doesn't. The text is
 * valid until the loop goes on. */
const char *offers_get_failure(const struct offers *offers, int family);

#endif
