/* write.h - converts objects to parameters; private to the mapper. */
#ifndef LBSTATE_MAPPER_WRITE_H
#define LBSTATE_MAPPER_WRITE_H

#include "mapper/mapper.h"

struct json_writer;

/* Replaces the engine's message about a conflict, which names columns, by one that names the entry.
 * Returns RV. */
MUST_CHECK int mapper_map_conflict(const struct mapper *mapper, int rv, struct error *error);

/* Returns the parameters of a statement for OBJECT: its stored columns without the id and without
 * columns that have OMIT, then the fields of the natural key that belong to other tables. The array
 * has room for a key after them. It lacks the columns that the schema of TX lacks; ERROR_UNAVAILABLE:
 * such a one hasn't its default. */
MUST_CHECK int mapper_encode(const struct db_tx *tx, const struct mapper *mapper,
                             const void *object, enum field_omission omit, struct arena *arena,
                             struct db_value **ret_values, size_t *ret_n_values,
                             struct error *error);

/* Returns NULL, or the reason why JSON can't hold the value. */
const char *mapper_write_value(struct json_writer *w, const struct db_value *value);

#endif
