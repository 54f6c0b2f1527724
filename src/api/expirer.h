/* expirer.h - on the leader, has the backends removed whose leases have ended
 * (records/backends/expiry.h). All functions and callbacks run on the loop. */
#ifndef LBSTATE_API_EXPIRER_H
#define LBSTATE_API_EXPIRER_H

#include "api/api.h"

/* Sets api->expirer and api->backend_leases. API is borrowed. ERROR_NO_MEMORY. */
MUST_CHECK int expirer_open(struct api *api, struct error *error);

/* Calls CLOSED when the expirer is freed; at once if API has none. No request of a client may be left in the
 * store. The store, the cluster and api->feed must stay open until then. */
void expirer_close(struct api *api, void (*closed)(void *data), void *data);

#endif
