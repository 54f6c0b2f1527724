/* reader.h - a thread that reads the records of others.h from all nodes while one is damaged. */
#ifndef LBSTATE_TEST_TORTURE_READER_H
#define LBSTATE_TEST_TORTURE_READER_H

#include "test/torture/faults.h"

#include <pthread.h>

struct reader {
    struct faults *faults;
    unsigned suspect; /* The record that may be wrong in the damaged node's answers. */
    pthread_t thread;
    atomic_bool finished;

    /* The first finding of each node that has no excuse: in linearizable and in local reads. */
    enum others_finding findings[NODES_MAX + 1][2];
};

/* SUSPECT: see others_read(). -1: there is no thread. */
int reader_start(struct reader *reader, struct faults *faults, unsigned suspect);

/* Ends the thread, and tells of its findings. False: it had some. */
bool reader_stop(struct reader *reader);

#endif
