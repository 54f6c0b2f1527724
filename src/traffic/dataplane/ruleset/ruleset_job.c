#include "traffic/dataplane/ruleset/ruleset_job.h"

#include "base/log.h"

#include <assert.h>

/* Loads the rules. With --forwarding=own, an interface may forward only while the chain
 * own_forwarding filters it. So an interface's forwarding is switched on only after the load. */
static int load(struct loader *loader, struct ruleset_job *job)
{
    struct error error = ERROR_INIT;
    int code;

    if (job->configures_interfaces &&
        own_forwarding_restore(&job->own_forwarding, &job->error) != ERROR_NONE) {
        return (int)job->error.code;
    }
    code = job->rebuilds ? loader_rebuild(loader, &job->bridges, job->extras, job->changes,
                                          job->n_changes, &job->error)
                         : loader_change(loader, job->changes, job->n_changes, &job->error);
    if (code == ERROR_NONE && job->configures_interfaces) {
        return own_forwarding_switch_on(&job->own_forwarding, &job->error);
    }
    if (code != ERROR_NONE && job->rebuilds && job->own_forwarding.n > 0 &&
        own_forwarding_restore(NULL, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "forwarding", "The node may route for its neighbours",
                  LOG_TEXT("error", error.message));
    }
    return code;
}

void ruleset_job_run(struct ruleset_job *job, struct loader *loader, struct barriers *barriers)
{
    int code;

    loader_set_entrances(loader, &job->entrances);
    code = load(loader, job);
    if (code == ERROR_NONE && job->keeps_alive) {
        code = loader_keep_alive(loader, &job->error);
    }
    if (code == ERROR_NONE && job->sets_clamp) {
        code = loader_clamp(loader, job->clamps, &job->error);
    }
    if (code == ERROR_NONE) {
        barriers_follow(barriers, job->changes, job->n_changes, &job->entrances,
                        job->extras.has_barriers, job->rebuilds || job->keeps_alive);
    }
    assert(code == (int)job->error.code);
}
