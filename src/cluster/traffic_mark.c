#include "cluster/traffic_mark.h"

#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "node/state_file.h"

static int write_file(void *data, struct error *error)
{
    const struct cluster *c = data;

    return state_file_replace(c->options.state_dir, TRAFFIC_MARK_FILE, "", 0, error);
}

/* The first lease after the next start tries again. */
static void on_written(void *data, const struct error *error)
{
    (void)data;
    if (error->code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed storing that lbtrafficd runs on this node",
                  LOG_TEXT("reason", error->message));
    }
}

void cluster_set_traffic_mark(struct cluster *c)
{
    struct traffic_mark *mark = &c->traffic_mark;

    if (!mark->is_set && !c->closing) {
        mark->is_set = true;
        mark->job = (struct file_job){.data = c, .run = write_file, .done = on_written};
        file_job_start(c, &mark->job);
    }
}

bool cluster_has_traffic_mark(const struct cluster *c)
{
    return c->traffic_mark.is_set;
}
