/* Linked into slow-lbtrafficd: loads of rules wait while the file $LBSTATE_NO_LOADS exists. */
#include "traffic/dataplane/ruleset/ruleset_job.h"

#include <stdlib.h>
#include <unistd.h>

void __real_ruleset_job_run(struct ruleset_job *job, struct loader *loader,
                            struct barriers *barriers);
void __wrap_ruleset_job_run(struct ruleset_job *job, struct loader *loader,
                            struct barriers *barriers);

void __wrap_ruleset_job_run(struct ruleset_job *job, struct loader *loader,
                            struct barriers *barriers)
{
    const char *file = getenv("LBSTATE_NO_LOADS");

    while (file != NULL && access(file, F_OK) == 0) {
        uv_sleep(10);
    }
    __real_ruleset_job_run(job, loader, barriers);
}
