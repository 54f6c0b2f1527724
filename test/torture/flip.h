/* flip.h - flips bits in a file of a node, or in the memory of its daemon. Each flip is printed. */
#ifndef LBSTATE_TEST_TORTURE_FLIP_H
#define LBSTATE_TEST_TORTURE_FLIP_H

#include "test/torture/nodes.h"
#include "test/torture/rng.h"

/* A record. Only a row of the database has its description directly after its listen address, so no
 * request, response or row of the change log is taken for it. */
struct flip_row {
    char start[64];      /* Those two. */
    size_t address_size; /* Of the first. */
    const char *target;  /* The address of its backend. */
};

/* Flips one bit: in the description or the target of ROW, or in any byte if ROW is NULL or isn't in
 * the file. -1: the file is gone, or can't be changed. */
int flip_in_file(struct rng *rng, const char *path, const struct flip_row *row);

/* Flips a bit of the description or the target in one copy of ROW in the memory of node K, or in
 * several. Returns 0, -1, or NODES_CANNOT if this process may not change that memory. */
int flip_in_memory(struct rng *rng, const struct nodes *nodes, unsigned k,
                   const struct flip_row *row);

#endif
