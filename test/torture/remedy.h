/* remedy.h - what an administrator does about a damaged node: verify, and what its messages say. */
#ifndef LBSTATE_TEST_TORTURE_REMEDY_H
#define LBSTATE_TEST_TORTURE_REMEDY_H

#include "test/torture/faults.h"

/* For one fault. */
struct remedy {
    struct faults *faults;
    unsigned node;          /* The damaged one; 0: none. */
    bool has_damaged_files; /* Otherwise it has no reason to refuse a start. */
    bool has_backup;
    bool is_reported; /* By verify. */
    unsigned n_repairs;
    struct deaths seen; /* Those that were dealt with. */
};

/* To be called before the damage. */
void remedy_init(struct remedy *remedy, struct faults *faults, unsigned k, bool has_damaged_files);

/* Copies the state directory of the node, which is stopped. */
int remedy_back_up(struct remedy *remedy);

/* Waits until all nodes serve and have passed verify. -1: they don't, or a node that isn't damaged
 * refuses to start, which is told. */
int remedy_await_intact(struct remedy *remedy);

/* Counts the copies that the nodes have set aside, and deletes them and the backup. -1: a node has
 * set aside more than MAX, which is told. */
int remedy_clean_up(struct remedy *remedy, unsigned max);

#endif
