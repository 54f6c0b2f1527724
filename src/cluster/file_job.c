#include "cluster/file_job.h"

#include "cluster/cluster_internal.h"

#include <assert.h>

static void run(uv_work_t *work)
{
    struct file_job *job = work->data;

    if (job->run(job->data, &job->error) == ERROR_NONE) {
        error_clear(&job->error);
    }
}

static void on_returned(uv_work_t *work, int status)
{
    struct file_job *job = work->data;
    struct cluster *c = job->cluster;
    const struct error error = job->error;

    (void)status; /* Always 0, because nothing calls uv_cancel(). */
    job->running = false;
    job->done(job->data, &error);
    c->n_file_jobs--;
    tasks_advance(c);
}

void file_job_start(struct cluster *cluster, struct file_job *job)
{
    assert(!job->running);
    assert(!cluster->parts_closing);
    job->running = true;
    job->cluster = cluster;
    job->work.data = job;
    cluster->n_file_jobs++;
    /* Fails only without a function to run. */
    (void)uv_queue_work(cluster->options.loop, &job->work, run, on_returned);
}
