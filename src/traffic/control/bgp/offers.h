/* offers.h - keeps the addresses that this node offers on the bridges of net/export_interface.h.
 *
 * The kernel and the routing daemon search all addresses at each change and renewal. So both are
 * paced, which suits about a thousand addresses. Without an offer there is no bridge and no timer.
 * All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_OFFERS_H
#define LBSTATE_TRAFFIC_OFFERS_H

#include "traffic/net/export_interface.h"

#include <uv.h>

struct offers;

/* Calls ADOPTS for each offer that an earlier run has left. The offer ends unless ADOPTS returns
 * true; then it is renewed until offers_set() changes it. *RET_OFFERS is set first, so that the
 * daemon can close the offers if it runs out of memory meanwhile. */
void offers_open(uv_loop_t *loop, bool (*adopts)(void *data, const struct exported_address *shown),
                 void *data, struct offers **ret_offers);

/* With WITHDRAWS all offers end now. Otherwise they last long enough for a restart. OFFERS may be
 * NULL. The loop must run afterwards. */
void offers_close(struct offers *offers, bool withdraws);

/* Sets the rank and prefix for WANTED's address; OFFER_NONE ends its offer. See offers_apply(). */
void offers_set(struct offers *offers, const struct exported_address *wanted);

/* Lowers the offer of each whole route to a standby, and applies the change. */
void offers_lower_routes(struct offers *offers);

/* Applies the changes of offers_set(): the first at once, the others soon. Cheap without any. */
void offers_apply(struct offers *offers);

/* Returns why the kernel refuses the offers of FAMILY, which is 4 or 6, and sets *RET_REMEDY to a
 * literal. Returns NULL if it doesn't refuse. The result is valid until the loop goes on. */
const char *offers_get_failure(const struct offers *offers, int family, const char **ret_remedy);

#endif
