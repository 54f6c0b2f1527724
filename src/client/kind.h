/* kind.h - the calls of API 2.0 for any kind of record. generate-database writes a table for each
 * kind, and the typed functions of lbstate/records.h, which only call these. */
#ifndef LBSTATE_CLIENT_KIND_H
#define LBSTATE_CLIENT_KIND_H

#include "client/shape.h"
#include "lbstate/records.h"

/* What the records of a kind are in. Each is in the one before it. */
enum kind_parent { KIND_IN_NOTHING, KIND_IN_PROJECT, KIND_IN_NETWORK, KIND_IN_LOAD_BALANCER };

struct kind {
    enum lbstate_kind id;
    const char *collection; /* In paths: "load-balancers". NULL: the kind is only watched. */
    enum kind_parent parent;
    const struct shape *shape;
    size_t name_offset;
    size_t revision_offset;
};

/* Generated. The index of both is the enum lbstate_kind minus 1; NULL ends them. */
extern const struct kind *const kind_table[];
extern const char *const kind_words[];

/* A collection of records. */
struct place {
    const struct kind *kind;
    const char *project; /* NULL: that of the client. */
    const char *network;
    const char *load_balancer;
};

/* Returns NULL if ID is unknown. */
const struct kind *kind_find(enum lbstate_kind id);

/* False: ID is unknown, or a watch has its changes as those of a load balancer. */
bool kind_is_watched(enum lbstate_kind id);

const char *kind_record_name(const struct kind *kind, const void *record);
int64_t kind_record_revision(const struct kind *kind, const void *record);

/* lbstate/records.h describes the results. RET_RECORD and RET_RECORDS are the addresses of typed
 * pointers. */
int kind_get(struct lbstate_client *client, const struct place *place, const char *name,
             void *ret_record, struct lbstate_problem *problem);
int kind_list(struct lbstate_client *client, const struct place *place, void *ret_records,
              size_t *ret_n_records, struct lbstate_problem *problem);
int kind_create(struct lbstate_client *client, const struct place *place, const char *owner,
                const void *record, void *ret_record, struct lbstate_problem *problem);
int kind_update(struct lbstate_client *client, const struct place *place, const void *record,
                void *ret_record, struct lbstate_problem *problem);
int kind_put(struct lbstate_client *client, const struct place *place, const void *record,
             int64_t if_revision, void *ret_record, struct lbstate_problem *problem);
int kind_patch(struct lbstate_client *client, const struct place *place, const void *record,
               int64_t if_revision, void *ret_record, struct lbstate_problem *problem);
int kind_delete(struct lbstate_client *client, const struct place *place, const char *name,
                int64_t if_revision, struct lbstate_problem *problem);
void kind_list_free(void *records, size_t n_records);

/* Add an operation to a transaction; in transaction.c. */
void kind_add_create(struct lbstate_transaction *transaction, const struct place *place,
                     const char *owner, const void *record);
void kind_add_update(struct lbstate_transaction *transaction, const struct place *place,
                     const void *record);
void kind_add_put(struct lbstate_transaction *transaction, const struct place *place,
                  const void *record, int64_t if_revision);
void kind_add_patch(struct lbstate_transaction *transaction, const struct place *place,
                    const void *record, int64_t if_revision);
void kind_add_delete(struct lbstate_transaction *transaction, const struct place *place,
                     const char *name, int64_t if_revision);
void kind_add_check(struct lbstate_transaction *transaction, const struct place *place,
                    const char *name, int64_t if_revision);

#endif
