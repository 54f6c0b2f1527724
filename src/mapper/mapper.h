/* mapper.h - the runtime for the functions that generate-database writes.
 *
 * A generated function converts its typed arguments to values, and calls a function of this header
 * with the tables of its entity. So the code that binds parameters, decodes rows and maps errors
 * exists only once.
 *
 * Errors, besides those of db/statement.h:
 *   ERROR_NOT_FOUND  `Network load balancer not found`
 *   ERROR_CONFLICT   `This "Network load balancer" entry already exists`
 *   ERROR_CORRUPT    `networks_load_balancers row 7: ports: expected text, found NULL`
 *   ERROR_UNAVAILABLE  a write has a value for a column that this version of the schema lacks
 *
 * Several selectors in one call are joined by OR. No SQL is written at run time for this: all
 * selectors of one kind are passed as a JSON array to one statement, and the rows of several kinds
 * are merged here. */
#ifndef LBSTATE_MAPPER_MAPPER_H
#define LBSTATE_MAPPER_MAPPER_H

#include "base/arena.h"
#include "base/error.h"
#include "db/statement.h"
#include "mapper/entity.h"
#include "mapper/field.h"
#include "mapper/json_type.h"
#include "mapper/row.h"

/* Maximum number of fields in a selector and in a natural key. */
#define MAPPER_KEY_MAX 4

/* A table whose rows belong to a parent: the pairs of a map, or the structs of an array. A
 * statement without a directive is NULL. Each statement takes the map or the array as one
 * parameter, in JSON. */
struct mapper_reference {
    const char *table;
    struct field field; /* FIELD_MAP or FIELD_OBJECTS, in the parent's struct. */
    /* Parameter: ids of parents as JSON. Result: id, key, value, or id and members; ordered. */
    const struct db_stmt *get;
    const struct db_stmt *insert; /* Parameters: the parent's id, the map. */
    /* Parameters: the natural key, the map. Deletes keys that the map lacks. */
    const struct db_stmt *prune;
    /* Parameters: the natural key, the map. Writes pairs that differ. */
    const struct db_stmt *merge;
};

/* The description of an entity. */
struct mapper {
    const char *table;
    const char *title;  /* The name in messages: "Network load balancer". */
    size_t object_size; /* Bytes of its struct. */
    /* In the order of a selected row: id, stored columns, joined columns. Stored columns that
     * aren't selected come last among the stored ones. */
    const struct field *columns;
    size_t n_columns;
    /* Number of columns that create and update write; the first one follows the id. */
    size_t n_stored;
    /* Indexes of the columns of the natural key. If the key has joined columns, create and update
     * look up the row that these identify. */
    const unsigned *keys;
    unsigned n_keys;
    bool has_no_id;        /* The first column is a stored one. */
    const unsigned *order; /* Indexes of the values that order the rows; NULL: the natural key. */
    unsigned n_order;
    const struct mapper_reference *references;
    size_t n_references;
    /* A statement is NULL if no directive declares it. */
    const struct db_stmt *objects;
    const struct db_stmt *id;
    /* For an association it has one parameter, [[value, ...], ...]. */
    const struct db_stmt *create;
    const struct db_stmt *create_or_replace;
    const struct db_stmt *update;
    const struct db_stmt *rename;
};

/* The statements for one directive objects-by: one for a single selector, and one for several (a
 * JSON array of arrays, in any order). */
struct mapper_selection {
    const struct db_stmt *one;
    const struct db_stmt *any;
};

/* Borrows text until the function that gets the selector has returned. */
struct mapper_selector {
    const struct mapper_selection *selection;
    struct db_value values[MAPPER_KEY_MAX];
};

/* Returns the rows that match any of the selectors, each row once, in the mapper's order. Without
 * selectors it returns all rows, if the entity has a statement for that. */
MUST_CHECK int mapper_get_many(struct db_tx *tx, const struct mapper *mapper,
                               const struct mapper_selector *selectors, size_t n_selectors,
                               struct arena *arena, void **ret_objects, size_t *ret_n_objects,
                               struct error *error);

/* Returns the row that SELECTOR, which has the natural key, matches. */
MUST_CHECK int mapper_get_one(struct db_tx *tx, const struct mapper *mapper,
                              const struct mapper_selector *selector, struct arena *arena,
                              void *ret_object, struct error *error);

/* Returns the names that STMT selects. STMT is a statement of the entity; VALUES are its
 * parameters. */
MUST_CHECK int mapper_get_names(struct db_tx *tx, const struct mapper *mapper,
                                const struct db_stmt *stmt, const struct db_value *values,
                                struct arena *arena, const char ***ret_names, size_t *ret_n_names,
                                struct error *error);

/* Here and below, KEY has mapper->n_keys values. */
MUST_CHECK int mapper_id(struct db_tx *tx, const struct mapper *mapper, const struct db_value *key,
                         int64_t *ret_id, struct error *error);
MUST_CHECK int mapper_exists(struct db_tx *tx, const struct mapper *mapper,
                             const struct db_value *key, bool *ret_exists, struct error *error);

/* Maps are written by deferred statements (see db/tx.h), here and in mapper_update().
 * ERROR_INVALID: a row that the natural key refers to doesn't exist. Without an id, RET_ID is unused. */
MUST_CHECK int mapper_create(struct db_tx *tx, const struct mapper *mapper, const void *object,
                             int64_t *ret_id, struct error *error);
/* Updates the row with the same natural key, if there is one. Doesn't write maps. */
MUST_CHECK int mapper_create_or_replace(struct db_tx *tx, const struct mapper *mapper,
                                        const void *object, struct error *error);
MUST_CHECK int mapper_update(struct db_tx *tx, const struct mapper *mapper,
                             const struct db_value *key, const void *object, struct error *error);
MUST_CHECK int mapper_rename(struct db_tx *tx, const struct mapper *mapper,
                             const struct db_value *key, const char *new_name, struct error *error);

/* As mapper_rename(), for a statement that also stores the time NOW. */
MUST_CHECK int mapper_rename_at(struct db_tx *tx, const struct mapper *mapper,
                                const struct db_value *key, const char *new_name, int64_t now,
                                struct error *error);

/* These functions are for associations. All objects are passed to one statement, as JSON. More than
 * a megabyte is split into several statements, so after an error some of the objects may have been
 * created. mapper_update_many() first deletes, by REMOVE, the rows whose column PARENT is VALUE;
 * ERROR_INTERNAL: an object has another value there. ERROR_INVALID: text isn't UTF-8, or a number
 * isn't finite. */
MUST_CHECK int mapper_create_many(struct db_tx *tx, const struct mapper *mapper,
                                  const void *objects, size_t n_objects, struct error *error);
MUST_CHECK int mapper_update_many(struct db_tx *tx, const struct mapper *mapper,
                                  const struct db_stmt *remove, const struct field *parent,
                                  const struct db_value *value, const void *objects,
                                  size_t n_objects, struct error *error);

/* Deletes one row. STMT is a delete-by statement of the entity; VALUES are its parameters. */
MUST_CHECK int mapper_delete_one(struct db_tx *tx, const struct mapper *mapper,
                                 const struct db_stmt *stmt, const struct db_value *values,
                                 struct error *error);

/* Deletes all rows that STMT selects. If RET_DELETED is NULL, the statement is deferred. */
MUST_CHECK int mapper_delete_many(struct db_tx *tx, const struct db_stmt *stmt,
                                  const struct db_value *values, uint64_t *ret_deleted,
                                  struct error *error);

#endif
