/* affinity_table.h - reads and changes the kernel's affinity table (affinity_rules.h). The
 * functions block, may run on any thread, and have the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_TABLE_H
#define LBSTATE_TRAFFIC_AFFINITY_TABLE_H

#include "traffic/dataplane/affinity/affinity_sweep.h"
#include "traffic/dataplane/ruleset/loader.h"

/* Appends a struct affinity_entry to OUT for each of the kernel's entries. A table that doesn't
 * exist counts as empty. */
MUST_CHECK int affinity_table_read(struct buffer *out, struct error *error);

/* Carries out the decisions of SWEEP. If packets have changed an entry since the reading, some
 * changes are left to the next sweep, without an error. */
MUST_CHECK int affinity_table_write(const struct affinity_sweep *sweep, struct loader *loader,
                                    struct error *error);

/* Carries out the actions of ENTRIES. *RET_HAS_SKIPPED: packets have changed an entry since the
 * reading, so some changes weren't made. */
MUST_CHECK int affinity_table_change(const struct buffer *entries, struct loader *loader,
                                     bool *ret_has_skipped, struct error *error);

#endif
