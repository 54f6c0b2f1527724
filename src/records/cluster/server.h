/* server.h - transactions on the server's configuration. */
#ifndef LBSTATE_RECORDS_SERVER_H
#define LBSTATE_RECORDS_SERVER_H

#include "base/string_map.h"
#include "entity/request_body.h"
#include "store/store.h"

struct store_server_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const struct string_map *changes; /* Update. An empty value removes a key. */
    bool patch;                       /* Update: keep the keys that aren't named. */
    /* The member whose own core.https_address is read and written. 0: that key is shared like the
     * others, and opens no port. A member without an own value shows the shared one. */
    uint64_t member_id;

    /* Outputs, in base.arena. */
    struct config_body stored;
};

/* For store_request.run. Errors in addition to those of the store: ERROR_INVALID (an unknown key,
 * or a wrong value). */
MUST_CHECK int store_server_get(struct store_request *request, struct store_tx *tx,
                                struct error *error);
MUST_CHECK int store_server_update(struct store_request *request, struct store_tx *tx,
                                   struct error *error);

/* Reads the shared configuration within another transaction. */
MUST_CHECK int store_server_load(struct store_tx *tx, struct string_map *ret_config,
                                 struct error *error);

#endif
