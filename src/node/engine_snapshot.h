/* engine_snapshot.h - checks one snapshot of the engine without the engine.
 *
 * A snapshot has two files: "snapshot-TERM-INDEX-TIME" holds the databases, and the same name
 * with ".meta" holds Raft's configuration. The databases have no checksum, and the engine would
 * start with any content. A compressed snapshot, from an earlier lbstate with dqlite, is
 * accepted unchecked. */
#ifndef LBSTATE_NODE_ENGINE_SNAPSHOT_H
#define LBSTATE_NODE_ENGINE_SNAPSHOT_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>

#define ENGINE_SNAPSHOT_SUFFIX               ".meta"
#define ENGINE_SNAPSHOT_CONFIGURATION_OFFSET 32 /* In the ".meta" file. */

/* NAME is without ".meta". REASON gets a description of the damage, or "". With CONTENT, SQLite
 * checks the database, which takes as much memory as the database has bytes; else only sizes are
 * checked. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int engine_snapshot_check(int folder_fd, const char *name, bool content, char *reason,
                                     size_t reason_size, struct error *error);

#endif
