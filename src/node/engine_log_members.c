/* Reads the beginning of the newest Raft configuration in the engine's files. */
#include "node/engine_log.h"
#include "node/engine_log_internal.h"
#include "node/engine_snapshot.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Each member has an id, an address with a NUL, and a byte with its role. */
struct configuration_head {
    uint8_t format;
    uint64_t n_members;
    uint64_t id;
    char address[IDENTITY_ADDRESS_SIZE - 1];
} __attribute__((packed));

/* NULL: no usable file has a configuration. */
static const struct engine_log_file *find_file(const struct engine_log *log)
{
    for (size_t i = log->n_files; i > 0; i--) {
        const struct engine_log_file *file = &log->files[i - 1];

        if (file->n_kept > 0 && (file->kind == ENGINE_SNAPSHOT || file->configuration_offset > 0)) {
            return file;
        }
    }
    return NULL;
}

int engine_log_read_members(struct engine_log *log, int folder_fd, struct error *error)
{
    const struct engine_log_file *file = find_file(log);
    struct configuration_head head = {0};
    char name[NAME_MAX + 1];
    off_t offset;
    int rv = ERROR_NONE;
    int fd;

    if (file == NULL) {
        return ERROR_NONE;
    }
    snprintf(name, sizeof name, "%s%s", file->name,
             file->kind == ENGINE_SNAPSHOT ? ENGINE_SNAPSHOT_SUFFIX : "");
    offset = file->kind == ENGINE_SNAPSHOT ? ENGINE_SNAPSHOT_CONFIGURATION_OFFSET
                                           : (off_t)file->configuration_offset;
    fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || pread(fd, &head, sizeof head, offset) < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed reading %s", name);
    } else if (head.format == ENGINE_FORMAT) {
        log->n_members = le64toh(head.n_members);
        log->first_member.id = le64toh(head.id);
        memcpy(log->first_member.address, head.address, strnlen(head.address, sizeof head.address));
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}
