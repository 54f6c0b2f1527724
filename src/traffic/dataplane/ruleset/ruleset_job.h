/* ruleset_job.h - takes one commit of forwarding.h to the kernel, in libuv's thread pool. */
#ifndef LBSTATE_TRAFFIC_RULESET_JOB_H
#define LBSTATE_TRAFFIC_RULESET_JOB_H

#include "traffic/dataplane/direct/barriers.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/dataplane/nat/timeouts.h"
#include "traffic/dataplane/ruleset/loader.h"

#include <uv.h>

/* While a job runs, its thread owns this struct. */
struct ruleset_job {
    uv_work_t work;
    uint64_t number;
    bool rebuilds;
    bool keeps_alive;
    bool sets_clamp;
    bool clamps;
    bool configures_interfaces;
    struct own_forwarding own_forwarding;
    struct bridges bridges;
    struct entrances entrances;
    struct timeouts timeouts;
    struct ruleset_extras extras;
    struct load_change *changes; /* The caller frees the array. */
    size_t n_changes;
    struct error error;
};

/* Runs JOB, and blocks. job->error gets the result: a code of loader.h or own_forwarding.h. */
void ruleset_job_run(struct ruleset_job *job, struct loader *loader, struct barriers *barriers);

#endif
