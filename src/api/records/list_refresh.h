/* list_refresh.h - makes the list of a network's load balancers or forwards from an outdated one.
 *
 * The change log names the records that were updated since. Only those are read; the text between
 * them is copied. Runs on a thread of the store. */
#ifndef LBSTATE_API_LIST_REFRESH_H
#define LBSTATE_API_LIST_REFRESH_H

#include "api/api.h"
#include "api/relay/answer_cache.h"
#include "records/frontends/frontend_index.h"
#include "records/kind.h"

/* Longer lists aren't refreshed: with usual records they don't fit into the cache. */
#define LIST_REFRESH_RECORDS_MAX 16384

struct list_source {
    enum record_kind kind;
    int64_t network_id;
    void *data;
    /* Writes a record as one value. */
    int (*write)(void *data, struct json_writer *w, struct store_tx *tx,
                 const struct frontend_version *version, struct error *error);
};

/* For the WRITE of a list without a filter. Writes the list as it is in TX, and sets call->items.
 * If *RET_IS_DONE is false, nothing was written: there is no call->outdated, or the log doesn't show
 * that the list still has the same records. Errors are those of frontend_index.h and of SOURCE. */
MUST_CHECK int list_refresh(struct api_call *call, const struct list_source *source,
                            struct store_tx *tx, bool *ret_is_done, struct error *error);

#endif
