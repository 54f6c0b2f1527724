#include "node/state_stamp.h"

#include "base/buffer.h"
#include "base/log.h"
#include "node/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Has one line: the name, inode and ctime of an empty file; or COPY_RECORD. */
#define RECORD_FILE "stamp"
#define RECORD_SIZE STATE_STAMP_SIZE
#define COPY_RECORD "copy\n"

/* The names of the empty file. They alternate, so that the recorded file stays intact until the
 * record of the next one is on disk. */
static const char *const names[] = {"stamp.0", "stamp.1"};

/* Makes the record for the file NAME. Returns false with errno set. */
static bool describe(const struct state_dir *dir, const char *name, char ret_record[RECORD_SIZE])
{
    struct stat status;

    if (fstatat(dir->fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        return false;
    }
    snprintf(ret_record, RECORD_SIZE, "%s %ju %jd.%09ld\n", name, (uintmax_t)status.st_ino,
             (intmax_t)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    return true;
}

/* Sets *RET_NAME to the file that matches the record; NULL: none does. ERROR_NOT_FOUND: there is no
 * record. */
static int find_recorded(const struct state_dir *dir, const char **ret_name, struct error *error)
{
    struct buffer stored = {0};
    char record[RECORD_SIZE];
    int rv = state_file_read(dir, RECORD_FILE, RECORD_SIZE, &stored, error);

    *ret_name = NULL;
    for (size_t i = 0; rv == ERROR_NONE && i < 2; i++) {
        if (describe(dir, names[i], record) && stored.size == strlen(record) &&
            memcmp(stored.data, record, stored.size) == 0) {
            *ret_name = names[i];
        }
    }
    buffer_close(&stored);
    return rv == ERROR_CORRUPT ? ERROR_NONE : rv;
}

/* Judges a directory without a record: a new one, or one of release 0.1.0. The engine writes this
 * file in place, so its two times are equal, unless a copy has preserved the first. */
static bool has_restored_times(const struct state_dir *dir)
{
    struct stat status;

    return fstatat(dir->fd, ENGINE_FOLDER "/metadata1", &status, 0) == 0 &&
           (status.st_mtim.tv_sec != status.st_ctim.tv_sec ||
            status.st_mtim.tv_nsec != status.st_ctim.tv_nsec);
}

static void log_failure(const struct error *error)
{
    log_event(LOG_LEVEL_WARNING, "node", "Failed stamping the state directory",
              LOG_TEXT("reason", error->message));
}

/* Doesn't rename the file into place, which would change its ctime after it was flushed. */
static int make_empty_file(const struct state_dir *dir, const char *name,
                           char ret_record[RECORD_SIZE], struct error *error)
{
    int rv = ERROR_NONE;
    int fd;

    unlinkat(dir->fd, name, 0); /* If that fails, so does O_EXCL. */
    fd = openat(dir->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed making %s/%s", dir->path, name);
    }
    if (fsync(fd) != 0 || fsync(dir->fd) != 0 || !describe(dir, name, ret_record)) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing %s/%s", dir->path, name);
    }
    close(fd);
    return rv;
}

/* RECORDED is the name in the valid record; NULL: there is none. */
static void stamp(const struct state_dir *dir, const char *recorded)
{
    size_t next = recorded == names[0] ? 1 : 0;
    char record[RECORD_SIZE];
    struct error error;

    if (make_empty_file(dir, names[next], record, &error) != ERROR_NONE ||
        state_file_replace(dir, RECORD_FILE, record, strlen(record), &error) != ERROR_NONE) {
        log_failure(&error);
        return;
    }
    unlinkat(dir->fd, names[1 - next], 0); /* If it stays, the next start replaces it. */
}

int state_stamp_check(const struct state_dir *dir, bool *ret_is_copy, struct error *error)
{
    const char *recorded;
    struct error failure;
    int rv = find_recorded(dir, &recorded, error);

    if (rv != ERROR_NONE && rv != ERROR_NOT_FOUND) {
        return rv;
    }
    *ret_is_copy = rv == ERROR_NOT_FOUND ? has_restored_times(dir) : recorded == NULL;
    error_clear(error);
    if (!*ret_is_copy) {
        stamp(dir, recorded);
    } else if (state_file_replace(dir, RECORD_FILE, COPY_RECORD, strlen(COPY_RECORD), &failure) !=
               ERROR_NONE) {
        log_failure(&failure);
    }
    return ERROR_NONE;
}

bool state_stamp_get(const struct state_dir *dir, char ret_stamp[STATE_STAMP_SIZE])
{
    const char *recorded;
    struct error error;

    return find_recorded(dir, &recorded, &error) == ERROR_NONE && recorded != NULL &&
           describe(dir, recorded, ret_stamp);
}

void state_stamp_renew(const struct state_dir *dir)
{
    stamp(dir, NULL);
}
