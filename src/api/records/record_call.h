/* record_call.h - a request that is one operation on records. call_v1.c and call_v2.c decode it and
 * encode its result, each for its version. */
#ifndef LBSTATE_API_RECORD_CALL_H
#define LBSTATE_API_RECORD_CALL_H

#include "api/records/record_op.h"

/* Lives in the memory of its call. */
struct record_call {
    /* The result of a write differs between the versions. It is stored with the request's id, so
     * members of the previous release read and write it, too. */
    struct store_request base;
    struct record_op op;
    struct lifecycle_origin origin; /* Of a write. */
    struct record_view view;        /* Set by record_call_find(). */
    const char *unchanged; /* /2.0: the record as JSON if a write changed nothing; in base.arena. */
};

/* Complete r->op, which has its type, its collection and the names in the path, and submit it. They
 * run on the loop, and answer CALL. */
void call_v1_submit(struct api_call *call, struct record_call *r);
void call_v2_submit(struct api_call *call, struct record_call *r);

/* The next two also serve the requests for a backend. */

void call_v2_format_etag(int64_t revision, char out[ETAG_SIZE]);

/* Reads the note of OP in the result of DONE, and returns the text after it. NULL: CALL is answered,
 * because OP is a delete, or the result is that of another request. */
const char *call_v2_read_result(struct api_call *call, const struct record_op *op,
                                const struct store_request *done, struct record_result *ret_result);

/* A store_run that reads the record of a struct record_call. */
static inline int record_call_find(struct store_request *request, struct store_tx *tx,
                                   struct error *error)
{
    struct record_call *r = (struct record_call *)request;

    return record_op_find(&r->op, tx, &r->view, error);
}

#endif
