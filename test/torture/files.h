/* files.h - finds and deletes files in the state directory of a node. */
#ifndef LBSTATE_TEST_TORTURE_FILES_H
#define LBSTATE_TEST_TORTURE_FILES_H

#include "test/torture/nodes.h"
#include "test/torture/rng.h"

#define FILES_PATH_SIZE (NODES_PATH_SIZE + 128)

/* Patterns for glob(), within the state directory. */
#define FILES_SNAPSHOTS "engine/snapshot-*[0-9]"
#define FILES_CLOSED    "engine/[0-9]*"
#define FILES_OPEN      "engine/open-*"

/* Finds a file of node K that matches PATTERN and isn't empty or unused: any by RNG, or the newest if
 * that is NULL. False: there is none. */
bool files_find(const struct nodes *nodes, unsigned k, const char *pattern, struct rng *rng,
                char ret_path[FILES_PATH_SIZE]);

/* The number of files and folders that match. */
size_t files_count(const struct nodes *nodes, unsigned k, const char *pattern);

/* Deletes the files and folders that match; "" is the state directory. What a running daemon makes
 * meanwhile may stay, and so does a mount point. */
void files_delete(const struct nodes *nodes, unsigned k, const char *pattern);

#endif
