/* Written by generate-database from input.sql: don't edit. */
#ifndef LBSTATE_TEST_GOLDEN_RIGHT_NAMED_INPUT_QUERIES_H
#define LBSTATE_TEST_GOLDEN_RIGHT_NAMED_INPUT_QUERIES_H

#include "mapper/query.h"

/* Adds a parcel; this * / ends no comment. Runs as db_exec() does. */
MUST_CHECK int query_parcel_add(struct db_tx *tx, const char *name, double weight,
                                struct bytes label, const char *note, bool is_fragile,
                                struct db_exec_result *ret_result, struct error *error);

struct parcel {
    int64_t id;
    const char *name;
    double weight;
    struct bytes label;
    struct opt_str note;
};

struct parcel_list {
    struct parcel *objects;
    size_t n_objects;
};

/* Returns the first row. ERROR_NOT_FOUND: there is none. */
MUST_CHECK int query_parcel_get(struct db_tx *tx, const char *name, struct arena *arena,
                                struct parcel *ret_row, struct error *error);

/* Returns all rows. */
MUST_CHECK int query_parcel_after(struct db_tx *tx, struct opt_i64 id, int64_t n_rows,
                                  struct arena *arena, struct parcel_list *ret_list,
                                  struct error *error);

/* Returns the first row; without one, the output stays as it is. RET_FOUND may
 * be NULL. */
MUST_CHECK int query_parcel_is_fragile(struct db_tx *tx, const char *name, bool *ret_is_fragile,
                                       bool *ret_found, struct error *error);

/* Returns all rows. */
MUST_CHECK int query_parcel_fragile_names(struct db_tx *tx, const char *first, struct arena *arena,
                                          const char ***ret_values, size_t *ret_n_values,
                                          struct error *error);

/* Returns all rows. */
MUST_CHECK int query_parcel_heaviest(struct db_tx *tx, const char *except, struct arena *arena,
                                     const char ***ret_values, size_t *ret_n_values,
                                     struct error *error);

/* Runs as db_exec_deferred() does. */
MUST_CHECK int query_parcel_delete(struct db_tx *tx, const char *name, struct error *error);

#endif
