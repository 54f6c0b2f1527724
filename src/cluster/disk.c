/* Checks whether this member's disk has room for further changes. The answer to a heartbeat
 * tells the leader, which then moves this member's vote to another one. */
#include "base/log.h"
#include "cluster/cluster_internal.h"

static int measure(void *data, struct error *error)
{
    struct cluster *c = data;

    return disk_space_measure(c->options.state_dir, &c->disk.space, error);
}

static enum disk_fault judge(const struct disk_space *space, bool is_full)
{
    if (is_full) {
        return space->is_read_only ? DISK_FAULT_READ_ONLY : DISK_FAULT_FULL;
    }
    return disk_space_is_low(space) ? DISK_FAULT_LOW : DISK_FAULT_NONE;
}

static void on_measured(void *data, const struct error *error)
{
    struct cluster *c = data;
    struct member_state *own = cluster_find(c, c->options.own_id);
    uint64_t free_size = c->disk.space.free_size;
    bool full;

    if (error->code != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "cluster", "Failed measuring the free space",
                  LOG_TEXT("reason", error->message));
        return; /* The last result stays. */
    }
    full = disk_space_is_full(&c->disk.space, c->disk_full);
    c->disk.fault = judge(&c->disk.space, full);
    if (c->disk.fault == DISK_FAULT_FULL && !c->disk_full) {
        log_event(LOG_LEVEL_ERROR, "cluster",
                  "The disk of the state directory is full: this member can't store changes until "
                  "there is space again",
                  LOG_TEXT("state_dir", c->options.state_dir->path),
                  LOG_INTEGER("free_bytes", free_size));
    } else if (!full && c->disk_full) {
        log_event(LOG_LEVEL_INFO, "cluster", "The disk of the state directory has space again",
                  LOG_TEXT("state_dir", c->options.state_dir->path),
                  LOG_INTEGER("free_bytes", free_size));
    }
    c->disk_full = full;
    if (own != NULL) {
        own->disk_full = full;
    }
}

void disk_check(struct cluster *c)
{
    struct file_job *job = &c->disk.job;

    if (!job->running) {
        *job = (struct file_job){.data = c, .run = measure, .done = on_measured};
        file_job_start(c, job);
    }
}
