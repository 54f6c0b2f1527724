/* removed_targets.h - the targets that a record has lost, while they have direct connections. A note names its
 * target only by an id. So a node that has never had the target needs its address from the others. All
 * functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_REMOVED_TARGETS_H
#define LBSTATE_TRAFFIC_REMOVED_TARGETS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "traffic/direct/audit.h"
#include "traffic/kernel/element.h"
#include "traffic/link/link.h"

#include <jansson.h>

#define REMOVED_TARGETS_MAX 4096 /* In one list. */

/* A zeroed one is empty. */
struct removed_targets {
    size_t
        n_new; /* Read-only: received or marked ones that removed_targets_take_due() hasn't returned. */
    struct hash_table table;
};

void removed_targets_close(struct removed_targets *removed_targets);

/* Adds the targets of BEFORE that AFTER lacks. False: out of memory. */
bool removed_targets_note_change(struct removed_targets *removed_targets,
                                 const struct service *before, const struct service *after,
                                 int64_t now_s);

/* ORPHANS are those of an audit. Targets that have had no connection for a while are forgotten. */
void removed_targets_note_use(struct removed_targets *removed_targets, const struct buffer *orphans,
                              int64_t now_s);

/* Writes an array of those that have connections. */
void removed_targets_write(const struct removed_targets *removed_targets, struct json_writer *w);

/* Takes such an array, or NULL. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int removed_targets_read(struct removed_targets *removed_targets, const json_t *list,
                                    int64_t now_s, struct error *error);

/* The kernel may have lost them. All are due. */
void removed_targets_mark_due(struct removed_targets *removed_targets);

/* Appends the elements that the kernel should get, or get again because they expire. */
void removed_targets_take_due(struct removed_targets *removed_targets, const struct link *link,
                              int64_t now_s, struct elements *out);

#endif
