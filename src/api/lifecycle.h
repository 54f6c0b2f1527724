/* lifecycle.h - events about changed records, as Incus sends them. */
#ifndef LBSTATE_API_LIFECYCLE_H
#define LBSTATE_API_LIFECYCLE_H

#include "api/api.h"
#include "api/requestor.h"

/* The action of each change of a backend. */
#define LOAD_BALANCER_UPDATED "network-load-balancer-updated"

/* What a write did. */
struct lifecycle_change {
    const char *action; /* "network-created"; NULL: the write has no event. */
    const char *project;
    struct buffer source; /* The record's URL. */
    const char *old_name; /* NULL unless the record was renamed. */
};

/* Who sent a write, and to which member. */
struct lifecycle_origin {
    struct requestor requestor;
    char location[MEMBER_NAME_MAX + 1];
};

/* On the loop. The result is valid as long as CALL. */
void lifecycle_get_origin(const struct api_call *call, struct lifecycle_origin *ret_origin);

/* Adds the event of CHANGE to the change log, in the transaction that made the change. Errors of
 * store_tx_log_event(). */
MUST_CHECK int lifecycle_log(const struct lifecycle_origin *origin,
                             const struct lifecycle_change *change, struct store_tx *tx,
                             struct error *error);

/* Sends the committed events to the subscribers of this member, and counts N_LOGGED of them as
 * published. To be called after a write, before it is answered. */
void lifecycle_flush(struct api *api, size_t n_logged);

#endif
