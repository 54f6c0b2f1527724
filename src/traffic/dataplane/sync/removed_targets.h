/* removed_targets.h - the targets that were removed from a record, but still have DSR connections.
 * A note names its target only by an id, so a node that never had the target must learn its address
 * from the other nodes. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_REMOVED_TARGETS_H
#define LBSTATE_TRAFFIC_REMOVED_TARGETS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "traffic/dataplane/netlink/element.h"
#include "traffic/dataplane/sync/audit.h"
#include "traffic/link/link.h"

#include <jansson.h>

#define REMOVED_TARGETS_MAX 4096 /* The most targets in one answer to another node. */

/* A zeroed struct is empty. */
struct removed_targets {
    size_t n_new; /* Read-only: how many targets still lack their set elements in the kernel. */
    struct hash_table table;
};

void removed_targets_close(struct removed_targets *removed_targets);

/* Adds the targets of BEFORE that AFTER lacks. The loader has already added their set elements, so
 * they don't count in N_NEW. */
void removed_targets_note_change(struct removed_targets *removed_targets,
                                 const struct service *before, const struct service *after,
                                 int64_t now_s);

/* ORPHANS (of struct orphan) lists the removed targets that still have connections. Forgets each
 * target that no call has listed for a minute. */
void removed_targets_note_use(struct removed_targets *removed_targets, const struct buffer *orphans,
                              int64_t now_s);

/* Returns the address of the removed target with ID of the listen ADDRESS, or NULL. Borrowed. */
const struct ip *removed_targets_find(const struct removed_targets *removed_targets,
                                      const struct ip *address, uint32_t id);

/* Writes a JSON array of the removed targets that have connections. */
void removed_targets_write(const struct removed_targets *removed_targets, struct json_writer *w);

/* Adds a peer's LIST from removed_targets_write(), or NULL. ERROR_INVALID: malformed. */
MUST_CHECK int removed_targets_read(struct removed_targets *removed_targets, const json_t *list,
                                    int64_t now_s, struct error *error);

/* Makes the next removed_targets_take_due() return all targets, as after a loss of the rules. */
void removed_targets_mark_due(struct removed_targets *removed_targets);

/* Appends to OUT the set elements of the targets that are new, or that need a renewal. */
void removed_targets_take_due(struct removed_targets *removed_targets, const struct link *link,
                              int64_t now_s, struct elements *out);

#endif
