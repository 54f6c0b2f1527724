/* sweep_need.h - decides whether a change of an address needs a sweep of its flows, and how soon. */
#ifndef LBSTATE_TRAFFIC_SWEEP_NEED_H
#define LBSTATE_TRAFFIC_SWEEP_NEED_H

#include "traffic/flows/sweeper.h"
#include "traffic/kernel/address_state.h"

/* For the sweeper that has JOB. LOADING replaces LOADED. IS_REBUILT: a rebuild of the table does that. */
enum sweep_need sweep_need_get(enum sweeper_job job, const struct address_state *loaded,
                               const struct address_state *loading, bool is_rebuilt);

#endif
