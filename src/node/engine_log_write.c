/* Makes new folders for the engine: an empty one, and one from a node's memory. The formats are in
 * engine_segment.c and engine_snapshot.c. */
#include "base/crc32.h"
#include "engine/extensions/snapshot_sum.h"
#include "engine/extensions/source.h"
#include "node/engine_log.h"
#include "node/engine_log_internal.h"
#include "node/engine_snapshot.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int engine_file_write(int fd, const void *bytes, size_t size, const char *name, struct error *error)
{
    const char *data = bytes;

    while (size > 0) {
        ssize_t n = write(fd, data, size);

        if (n < 0 && errno != EINTR) {
            return error_errno(error, ERROR_IO, errno, "Failed writing %s", name);
        }
        if (n > 0) {
            data += n;
            size -= (size_t)n;
        }
    }
    return ERROR_NONE;
}

int engine_file_create(int folder_fd, const char *name, int *ret_fd, struct error *error)
{
    *ret_fd = openat(folder_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return *ret_fd >= 0 ? ERROR_NONE
                        : error_errno(error, ERROR_IO, errno, "Failed making %s", name);
}

int engine_file_finish(int fd, int rv, const char *name, struct error *error)
{
    if (rv == ERROR_NONE && fsync(fd) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing %s", name);
    }
    close(fd);
    return rv;
}

static int write_file(int folder_fd, const char *name, const struct iovec *parts, size_t n_parts,
                      struct error *error)
{
    int fd;
    int rv = engine_file_create(folder_fd, name, &fd, error);

    if (fd < 0) {
        return rv;
    }
    for (size_t i = 0; i < n_parts && rv == ERROR_NONE; i++) {
        rv = engine_file_write(fd, parts[i].iov_base, parts[i].iov_len, name, error);
    }
    return engine_file_finish(fd, rv, name, error);
}

int engine_file_write_metadata(uint64_t term, uint64_t vote, int folder_fd, struct error *error)
{
    uint64_t words[ENGINE_METADATA_WORDS] = {htole64(ENGINE_FORMAT), htole64(1), htole64(term),
                                             htole64(vote)};

    return write_file(folder_fd, "metadata1", &(struct iovec){words, sizeof words}, 1, error);
}

/* The records of ENGINE_COMMITTED_FILE. */
struct records {
    struct engine_floor floor;
    uint64_t flushed_index;
    uint64_t source_id;
};

static int write_records(int folder_fd, struct records records, struct error *error)
{
    int fd;
    int rv = engine_file_create(folder_fd, ENGINE_COMMITTED_FILE, &fd, error);

    if (fd < 0) {
        return rv;
    }
    if (!engine_write_floor(fd, records.floor) ||
        !engine_write_flushed(fd, ENGINE_FLUSHED_OFFSET, records.flushed_index) ||
        !engine_write_flushed(fd, ENGINE_SOURCE_OFFSET, records.source_id)) {
        rv = error_errno(error, ERROR_IO, errno, "Failed writing " ENGINE_COMMITTED_FILE);
    }
    return engine_file_finish(fd, rv, ENGINE_COMMITTED_FILE, error);
}

/* Opens the folder TO, and writes the files that each one has. The caller closes *RET_FD unless it is
 * -1, also after an error. */
static int begin_folder(int state_dir_fd, const char *to, uint64_t term, struct records records,
                        int *ret_fd, struct error *error)
{
    int rv;

    *ret_fd = openat(state_dir_fd, to, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (*ret_fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening %s", to);
    }
    /* The engine asserts that there is no vote without a term. */
    rv = engine_file_write_metadata(term, term == 0 ? 0 : ENGINE_NOBODY, *ret_fd, error);
    return rv == ERROR_NONE ? write_records(*ret_fd, records, error) : rv;
}

int engine_log_make_empty(const struct engine_log *log, struct engine_floor floor, int state_dir_fd,
                          const char *to, struct error *error)
{
    const uint64_t own_term = log->term > log->last_term ? log->term : log->last_term;
    int fd;
    int rv = begin_folder(state_dir_fd, to, own_term > floor.term ? own_term : floor.term,
                          (struct records){.floor = floor}, &fd, error);

    return fd < 0 ? rv : engine_file_finish(fd, rv, to, error);
}

static int write_pages(int fd, const char *name, const struct db_image *image, uint32_t *crc,
                       struct error *error)
{
    const size_t page_size = db_image_page_size(image);
    char *page = malloc(page_size);
    int rv = page == NULL ? error_no_memory(error) : ERROR_NONE;

    for (size_t number = 1; rv == ERROR_NONE && number * page_size <= db_image_size(image);
         number++) {
        db_image_copy_page(image, number, page);
        *crc = crc32_add(*crc, page, page_size);
        rv = db_image_has_page(image, number, page)
                 ? engine_file_write(fd, page, page_size, name, error)
                 : error_set(error, ERROR_CORRUPT, "Page %zu has changed in memory", number);
    }
    free(page);
    return rv;
}

static int write_database(int folder_fd, const char *name, const struct db_image *image,
                          struct error *error)
{
    const struct {
        uint64_t format;
        uint64_t n_databases;
        char name[8];
        uint64_t size;
        uint64_t wal_size;
    } head = {htole64(ENGINE_FORMAT), htole64(1), ENGINE_DATABASE, htole64(db_image_size(image)),
              0};
    uint32_t crc = crc32_add(0, &head, sizeof head);
    int fd;
    int rv = engine_file_create(folder_fd, name, &fd, error);

    if (fd < 0) {
        return rv;
    }
    rv = engine_file_write(fd, &head, sizeof head, name, error);
    if (rv == ERROR_NONE) {
        rv = write_pages(fd, name, image, &crc, error);
    }
    if (rv == ERROR_NONE) {
        const struct snapshot_sum sum = {.mark = SNAPSHOT_SUM_MARK, .crc = htole64(crc)};

        rv = engine_file_write(fd, &sum, sizeof sum, name, error);
    }
    return engine_file_finish(fd, rv, name, error);
}

static int write_snapshot(int folder_fd, const struct engine_contents *contents,
                          const struct db_image *image, struct error *error)
{
    const struct iovec configuration = contents->configuration;
    uint64_t head[] = {htole64(ENGINE_FORMAT), 0, htole64(contents->configuration_index),
                       htole64(configuration.iov_len)};
    char name[80];
    char meta[sizeof name + sizeof ENGINE_SNAPSHOT_SUFFIX];
    int rv;

    head[1] = htole64(crc32_add(crc32_add(0, &head[2], 2 * sizeof head[0]), configuration.iov_base,
                                configuration.iov_len));
    snprintf(name, sizeof name, "snapshot-%" PRIu64 "-%" PRIu64 "-0", contents->index_term,
             contents->index);
    snprintf(meta, sizeof meta, "%s" ENGINE_SNAPSHOT_SUFFIX, name);
    rv =
        write_file(folder_fd, meta, (struct iovec[]){{head, sizeof head}, configuration}, 2, error);
    return rv == ERROR_NONE ? write_database(folder_fd, name, image, error) : rv;
}

static int write_batch(int fd, const char *name, const struct engine_entry *entry,
                       struct error *error)
{
    uint64_t head[] = {0, htole64(1), htole64(entry->term),
                       htole64((uint64_t)entry->data.iov_len << 32 | entry->type)};
    int rv;

    head[0] = htole64((uint64_t)crc32_add(0, entry->data.iov_base, entry->data.iov_len) << 32 |
                      crc32_add(0, &head[1], sizeof head - sizeof head[0]));
    rv = engine_file_write(fd, head, sizeof head, name, error);
    return rv == ERROR_NONE
               ? engine_file_write(fd, entry->data.iov_base, entry->data.iov_len, name, error)
               : rv;
}

static int write_segment(int folder_fd, const struct engine_contents *contents, struct error *error)
{
    const uint64_t format = htole64(ENGINE_FORMAT);
    char name[NAME_MAX + 1];
    int fd;
    int rv;

    snprintf(name, sizeof name, "%016" PRIu64 "-%016" PRIu64, contents->index + 1,
             contents->index + contents->n_entries);
    rv = engine_file_create(folder_fd, name, &fd, error);
    if (fd < 0) {
        return rv;
    }
    rv = engine_file_write(fd, &format, sizeof format, name, error);
    for (size_t i = 0; i < contents->n_entries && rv == ERROR_NONE; i++) {
        rv = write_batch(fd, name, &contents->entries[i], error);
    }
    return engine_file_finish(fd, rv, name, error);
}

int engine_log_write(const struct engine_contents *contents, const struct db_image *image,
                     int state_dir_fd, const char *to, struct error *error)
{
    const struct records records = {.flushed_index = contents->index,
                                    .source_id = contents->source_id};
    int fd;
    int rv = begin_folder(state_dir_fd, to, contents->term, records, &fd, error);

    if (fd < 0) {
        return rv;
    }
    if (rv == ERROR_NONE) {
        rv = write_snapshot(fd, contents, image, error);
    }
    if (rv == ERROR_NONE && contents->n_entries > 0) {
        rv = write_segment(fd, contents, error);
    }
    return engine_file_finish(fd, rv, to, error);
}
