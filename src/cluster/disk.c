/* Checks whether this member's disk has room for further changes. The answer to a heartbeat
 * tells the leader, which then moves this member's vote to another one. */
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "node/state_dir.h"

#include <errno.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The engine allocates the segments of its log in advance, 8 MiB each, and soon fails if there
 * is no room for another one. The disk counts as full until there is room for two, so that the
 * state doesn't flap. */
#define SEGMENT_SIZE  (UINT64_C(8) << 20)
#define FULL_BELOW    SEGMENT_SIZE
#define NOT_FULL_FROM (2 * SEGMENT_SIZE)

#define EXT4_OWN_BLOCKS_MAX 4096

/* Root may use the blocks that a file system reserves for it. But f_bfree also counts blocks that
 * ext4 keeps for its own metadata and gives to nobody: 2% of all, and 4096 at most. */
static uint64_t count_usable_blocks(const struct statvfs *status)
{
    if (geteuid() == 0 && status->f_bfree > status->f_bavail + EXT4_OWN_BLOCKS_MAX) {
        return status->f_bfree - EXT4_OWN_BLOCKS_MAX;
    }
    return status->f_bavail;
}

static int measure(void *data, struct error *error)
{
    struct cluster *c = data;
    struct statvfs status;

    if (fstatvfs(c->options.state_dir->fd, &status) != 0) {
        return error_errno(error, ERROR_IO, errno, "fstatvfs");
    }
    c->disk_space.free_size = count_usable_blocks(&status) * status.f_frsize;
    return ERROR_NONE;
}

static void on_measured(void *data, const struct error *error)
{
    struct cluster *c = data;
    struct member_state *own = cluster_find(c, c->options.own_id);
    uint64_t free_size = c->disk_space.free_size;
    bool full;

    if (error->code != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "cluster", "Failed measuring the free space",
                  LOG_TEXT("reason", error->message));
        return; /* The last result stays. */
    }
    full = free_size < (c->disk_full ? NOT_FULL_FROM : FULL_BELOW);
    if (full && !c->disk_full) {
        log_event(LOG_LEVEL_ERROR, "cluster",
                  "The disk of the state directory is full: this member can't store changes until "
                  "there is space again",
                  LOG_TEXT("state_dir", c->options.state_dir->path),
                  LOG_INTEGER("free_bytes", free_size), LOG_INTEGER("needed_bytes", NOT_FULL_FROM));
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
    struct file_job *job = &c->disk_space.job;

    if (!job->running) {
        *job = (struct file_job){.data = c, .run = measure, .done = on_measured};
        file_job_start(c, job);
    }
}
