/* deaths.h - daemons that died of a signal that nobody sent.
 *
 * contrib/cluster notes how each process of a node ended. */
#ifndef LBSTATE_TEST_TORTURE_DEATHS_H
#define LBSTATE_TEST_TORTURE_DEATHS_H

#include "test/torture/nodes.h"

#include <stdio.h>

#define DEATHS_LINE_SIZE 2048

struct deaths {
    const struct nodes *nodes;
    long offsets[NODES_MAX + 1];                    /* What was read of each node's file. */
    unsigned n_killed[NODES_MAX + 1];               /* Ends by SIGKILL. */
    unsigned n_died;                                /* By a signal that isn't ours. */
    unsigned n_failed;                              /* Ended by themselves, with an error. */
    unsigned n_refusals[NODES_MAX + 1];             /* Those ends, by node. */
    char refusals[NODES_MAX + 1][DEATHS_LINE_SIZE]; /* The log's last line at the latest of them. */
};

/* What happened before doesn't count. */
void deaths_init(struct deaths *deaths, const struct nodes *nodes);

/* Looks for new ones, and for exits with an error. Writes the end of the log, and any backtrace. */
void deaths_look(struct deaths *deaths, FILE *file);

#endif
