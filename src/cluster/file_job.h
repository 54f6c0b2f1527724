/* file_job.h - runs file work of the cluster on a thread of libuv's pool.
 *
 * The loop does no file work, because a hung disk would stop all requests of this member. Unlike a
 * call of blocking.h, a job can't be canceled: the cluster closes only after its jobs have ended.
 * The engine shares the pool, so each user of this file runs one job at a time. */
#ifndef LBSTATE_CLUSTER_FILE_JOB_H
#define LBSTATE_CLUSTER_FILE_JOB_H

#include "base/error.h"

#include <stdbool.h>
#include <uv.h>

struct cluster;

/* The caller owns the job. It must stay valid until DONE is called. */
struct file_job {
    /* Set by the caller. */
    void *data;
    /* Runs on the thread, and sets ERROR if it fails. Must not use what the loop changes. */
    int (*run)(void *data, struct error *error);
    /* Called on the loop. May start the job again, or free it. */
    void (*done)(void *data, const struct error *error);

    bool running; /* Read-only: started, and DONE wasn't called yet. */

    /* Private. */
    struct cluster *cluster;
    uv_work_t work;
    struct error error;
};

/* Starts JOB, which must not be running. The tasks are advanced after DONE. */
void file_job_start(struct cluster *cluster, struct file_job *job);

#endif
