#include "node/disk_space.h"

#include <errno.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define SEGMENT_SIZE (UINT64_C(8) << 20)
#define LOW_SIZE_MIN (4 * SEGMENT_SIZE)
#define LOW_SIZE_MAX (UINT64_C(1) << 30)

#define FILES_MIN           8 /* A start makes three segments and some temporary files. */
#define EXT4_OWN_BLOCKS_MAX 4096

/* Root may use the blocks that a file system reserves for it. But f_bfree also counts blocks that
 * ext4 keeps for its own metadata and gives to nobody: 2% of all, and 4096 at most. */
static uint64_t count_usable_blocks(const struct statvfs *status)
{
    /* Btrfs has no limit of inodes, and reports 0 for both. */
    if (status->f_files > 0 && status->f_favail < FILES_MIN) {
        return 0;
    }
    if (geteuid() == 0 && status->f_bfree > status->f_bavail + EXT4_OWN_BLOCKS_MAX) {
        return status->f_bfree - EXT4_OWN_BLOCKS_MAX;
    }
    return status->f_bavail;
}

int disk_space_measure(const struct state_dir *dir, struct disk_space *ret_space,
                       struct error *error)
{
    struct statvfs status;

    if (fstatvfs(dir->fd, &status) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed measuring the disk of %s", dir->path);
    }
    *ret_space = (struct disk_space){.size = (uint64_t)status.f_blocks * status.f_frsize,
                                     .free_size = count_usable_blocks(&status) * status.f_frsize,
                                     .is_read_only = (status.f_flag & ST_RDONLY) != 0};
    return ERROR_NONE;
}

bool disk_space_is_full(const struct disk_space *space, bool was_full)
{
    return space->is_read_only || space->free_size < (was_full ? 2 : 1) * SEGMENT_SIZE;
}

bool disk_space_is_low(const struct disk_space *space)
{
    return space->free_size < MAX(LOW_SIZE_MIN, MIN(space->size / 20, LOW_SIZE_MAX));
}
