/* sweep_need.h - decides whether a change of an address needs a sweep (sweeper.h), and how soon. */
#ifndef LBSTATE_TRAFFIC_SWEEP_NEED_H
#define LBSTATE_TRAFFIC_SWEEP_NEED_H

#include "traffic/dataplane/forwarding/sweeper.h"
#include "traffic/dataplane/nat/address_state.h"

/* Returns how soon JOB must sweep an address whose rules change from LOADED to LOADING. IS_REBUILT:
 * the whole nftables table is loaded anew. Pure. */
enum sweep_need sweep_need_get(enum sweeper_job job, const struct address_state *loaded,
                               const struct address_state *loading, bool is_rebuilt);

#endif
