/* backends.h - transactions on one backend of a load balancer. */
#ifndef LBSTATE_RECORDS_BACKENDS_H
#define LBSTATE_RECORDS_BACKENDS_H

#include "records/frontends/frontends.h"
#include "rules/records/backend.h"

struct store_backend_request {
    struct store_frontend_request frontend; /* Names the load balancer; it has no body. */

    /* Inputs; borrowed until DONE. */
    const char *name;
    struct backend_write write; /* Put. */
    bool must_exist;            /* Put: it has a precondition, so it creates nothing. */
    const char *fingerprint;    /* Of the client. Needed only with RIGHTS_REGISTRATION. */
    int64_t now_s;              /* Wall clock. */

    /* Outputs of get and put, in the transaction's arena. */
    struct backend_resource *found;
    int64_t load_balancer_id;
    bool is_new;
};

/* For store_request.run. A change is logged as an update of the load balancer, and sets the result as that
 * does. Errors in addition to those of store_frontend_get():
 *   get     ERROR_NOT_FOUND (backend)
 *   put     ERROR_NOT_FOUND (the backend of a patch), ERROR_PRECONDITION (MUST_EXIST), ERROR_FORBIDDEN,
 *           and those of store_frontend_update(), with the fields of the backend. It doesn't renew the
 *           lease: the caller does that when its whole request has succeeded.
 *   delete  as get, and ERROR_FORBIDDEN */
MUST_CHECK int store_backend_get(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
MUST_CHECK int store_backend_put(struct store_request *request, struct store_tx *tx,
                                 struct error *error);
MUST_CHECK int store_backend_delete(struct store_request *request, struct store_tx *tx,
                                    struct error *error);

#endif
