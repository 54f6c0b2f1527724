/* backends.h - the operations on one backend, beyond what api_backends (collection.h) describes. */
#ifndef LBSTATE_API_BACKENDS_H
#define LBSTATE_API_BACKENDS_H

#include "api/records/record_op.h"
#include "records/backends/backends.h"

/* OP is a prepared operation of api_backends. */
static inline struct store_backend_request *backend_op_request(const struct record_op *op)
{
    return (struct store_backend_request *)op->request;
}

/* True: the prepared OP, of any collection, renews or grants a lease. */
bool backend_op_renews(const struct record_op *op);

/* Does that, if it does. The restore of a load balancer gives all its leases their whole time. To be called in the transaction, once all operations of the request have
 * succeeded. LEASES may be NULL. ERROR_NO_MEMORY. */
MUST_CHECK int backend_op_renew(const struct record_op *op, struct lease_table *leases,
                                struct error *error);

#endif
