/* frontend_record.h - the record of a frontend of any kind, such as a load balancer or a forward.
 * Returns the errors of rules/ and of the generated functions. */
#ifndef LBSTATE_RECORDS_FRONTEND_RECORD_H
#define LBSTATE_RECORDS_FRONTEND_RECORD_H

#include "entity/network_frontend.h"
#include "records/kind.h"
#include "rules/records/body.h"
#include "rules/records/frontend.h"
#include "store/store.h"

struct frontend_record {
    enum record_kind kind;
    union {
        struct network_load_balancer lb;
        struct network_forward forward;
        struct network_frontend frontend; /* Each kind begins with this struct, and fits here. */
    };
};

/* Returns the field `owner` of RECORD. */
const char **frontend_record_owner(struct frontend_record *record);

/* The record is found by its network and its canonical address. No function reads its owner. */
MUST_CHECK int frontend_record_get(struct store_tx *tx, int64_t network_id, const char *address,
                                   struct frontend_record *record, struct error *error);
MUST_CHECK int frontend_record_exists(struct store_tx *tx, enum record_kind kind,
                                      int64_t network_id, const char *address, bool *ret_exists,
                                      struct error *error);
MUST_CHECK int frontend_record_delete(struct store_tx *tx, const struct frontend_record *record,
                                      struct error *error);

/* Both functions set the record's revision to that of the request. A create also stores its owner,
 * and sets its id. Further errors are those of lease_index_update(). */
MUST_CHECK int frontend_record_create(struct store_tx *tx, struct frontend_record *record,
                                      int64_t *ret_id, struct error *error);
MUST_CHECK int frontend_record_update(struct store_tx *tx, const struct frontend_record *former,
                                      struct frontend_record *record, struct error *error);

/* Applies BODY to RECORD, which is as it was read, or new and empty, and normalises the result.
 * PATCH: fields that BODY doesn't name stay. The address always stays, and so do fields that
 * the body's version of the API doesn't have. */
MUST_CHECK int frontend_record_merge(const struct frontend_body *body, bool patch,
                                     struct arena *arena, struct frontend_record *record,
                                     struct error *error);

/* CURRENT is NULL for a new record. */
MUST_CHECK int frontend_record_validate(const struct frontend_record *current,
                                        const struct frontend_record *record,
                                        const struct ip *listen, const struct network *network,
                                        struct error *error);

bool frontend_record_equal(const struct frontend_record *a, const struct frontend_record *b);

#endif
