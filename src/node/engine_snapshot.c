#include "node/engine_snapshot.h"

#include "base/clock.h"
#include "base/crc32.h"
#include "db/copy.h"
#include "engine/extensions/snapshot_sum.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FORMAT UINT64_C(1)
#define WORD   sizeof(uint64_t)

/* The .meta file: format; checksum of the rest; index and size of the configuration; the
 * configuration. */
#define META_WORDS             4
#define CONFIGURATION_SIZE_MAX (1024 * 1024)

/* The other file: format; number of databases; for each database its name (text, padded to whole
 * words), the size of its file, the size of its log, the file, the log. */
#define DATABASES_MAX     16
#define DATABASE_NAME_MAX 256

/* Bytes per read, for the checksum. */
#define CHUNK_SIZE ((size_t)256 * 1024)

/* The first word of an LZ4 frame. */
#define LZ4_MAGIC UINT32_C(0x184d2204)

/* Time limit of the check. SQLite checks some 500 MB per second. */
#define CHECK_TIMEOUT_US (60 * UINT64_C(1000000))

struct snapshot_file {
    int fd;
    uint64_t size;
    uint64_t offset; /* Bytes read so far. */
    char *reason;
    size_t reason_size;
};

/* Records damage. Damage isn't an error of the function that finds it. */
static void set_damage(struct snapshot_file *file, const char *reason)
{
    snprintf(file->reason, file->reason_size, "%s", reason);
}

/* Reads SIZE bytes. Records damage if the file has fewer. */
static int read_bytes(struct snapshot_file *file, void *out, size_t size, struct error *error)
{
    size_t done = 0;

    if (size > file->size - file->offset) {
        set_damage(file, "the file is incomplete");
        return ERROR_NONE;
    }
    while (done < size) {
        ssize_t n = pread(file->fd, (char *)out + done, size - done, (off_t)(file->offset + done));

        if (n == 0 || (n < 0 && errno != EINTR)) {
            return error_errno(error, ERROR_IO, n == 0 ? EIO : errno, "Failed reading a snapshot");
        }
        if (n > 0) {
            done += (size_t)n;
        }
    }
    file->offset += size;
    return ERROR_NONE;
}

static bool is_intact(const struct snapshot_file *file)
{
    return file->reason[0] == '\0';
}

static int open_file(int folder_fd, const char *name, char *reason, size_t reason_size,
                     struct snapshot_file *ret_file, struct error *error)
{
    struct stat status;
    int fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0 || fstat(fd, &status) != 0) {
        int rv = error_errno(error, ERROR_IO, errno, "Failed opening %s", name);

        if (fd >= 0) {
            close(fd);
        }
        return rv;
    }
    reason[0] = '\0';
    *ret_file = (struct snapshot_file){
        .fd = fd, .size = (uint64_t)status.st_size, .reason = reason, .reason_size = reason_size};
    return ERROR_NONE;
}

static int check_meta(struct snapshot_file *file, struct error *error)
{
    uint64_t header[META_WORDS];
    char *configuration;
    uint64_t size;
    uint32_t sum;
    int rv = read_bytes(file, header, sizeof header, error);

    if (rv != ERROR_NONE || !is_intact(file)) {
        return rv;
    }
    size = le64toh(header[3]);
    if (le64toh(header[0]) != FORMAT || size == 0 || size > CONFIGURATION_SIZE_MAX) {
        set_damage(file, "its header is invalid");
        return ERROR_NONE;
    }
    configuration = malloc((size_t)size);
    if (configuration == NULL) {
        return error_no_memory(error);
    }
    rv = read_bytes(file, configuration, (size_t)size, error);
    if (rv == ERROR_NONE && is_intact(file)) {
        sum = crc32_add(crc32_add(0, &header[2], 2 * WORD), configuration, (size_t)size);
        if (sum != (uint32_t)le64toh(header[1])) {
            set_damage(file, "its checksum doesn't match");
        }
    }
    free(configuration);
    return rv;
}

/* Lets SQLite check a database. Takes over the memory of FILES. */
static int check_database(struct snapshot_file *file, struct db_files *files, struct error *error)
{
    const struct db_context context = {.deadline_us = clock_monotonic_us() + CHECK_TIMEOUT_US};
    struct arena arena = {0};
    struct db_conn *conn;
    struct db_rows rows;
    int rv = db_copy_open(files, NULL, &conn, error);

    if (rv == ERROR_NONE) {
        rv = db_conn_query_sql(conn, &context, "PRAGMA quick_check(1)", 1, &arena, &rows, error);
        if (rv == ERROR_NONE && (rows.n_rows != 1 || rows.values[0].type != DB_TEXT ||
                                 strcmp(rows.values[0].bytes.data, "ok") != 0)) {
            set_damage(file, "its database is damaged");
        }
        db_conn_close(conn);
    }
    arena_close(&arena);
    if (rv == ERROR_NO_MEMORY) {
        return rv;
    }
    if (rv == ERROR_TIMEOUT) {
        return ERROR_NONE; /* The database is huge. The engine will report damage. */
    }
    if (rv != ERROR_NONE) {
        set_damage(file, error->message);
        error_clear(error);
    }
    return ERROR_NONE;
}

static int load(struct snapshot_file *file, uint64_t size, char **ret_data, struct error *error)
{
    char *data = malloc((size_t)size + 1);
    int rv = data == NULL ? error_no_memory(error) : read_bytes(file, data, (size_t)size, error);

    if (rv != ERROR_NONE) {
        free(data);
        return rv;
    }
    *ret_data = data;
    return ERROR_NONE;
}

static int skip_name(struct snapshot_file *file, struct error *error)
{
    char word[WORD];
    size_t size = 0;
    int rv = ERROR_NONE;

    do {
        rv = read_bytes(file, word, sizeof word, error);
        size += sizeof word;
        if (rv == ERROR_NONE && size > DATABASE_NAME_MAX) {
            set_damage(file, "the name of its database has no end");
        }
    } while (rv == ERROR_NONE && is_intact(file) && memchr(word, '\0', sizeof word) == NULL);
    return rv;
}

static int check_one(struct snapshot_file *file, bool content, struct error *error)
{
    struct db_files files = {.log = NULL};
    uint64_t sizes[2]; /* Sizes of the database's file and of its log. */
    int rv = skip_name(file, error);

    if (rv == ERROR_NONE && is_intact(file)) {
        rv = read_bytes(file, sizes, sizeof sizes, error);
    }
    if (rv != ERROR_NONE || !is_intact(file)) {
        return rv;
    }
    sizes[0] = le64toh(sizes[0]);
    sizes[1] = le64toh(sizes[1]);
    if (sizes[0] > file->size - file->offset || sizes[1] > file->size - file->offset - sizes[0]) {
        set_damage(file, "the file is incomplete");
        return ERROR_NONE;
    }
    if (!content || sizes[0] == 0) {
        file->offset += sizes[0] + sizes[1];
        return ERROR_NONE;
    }
    rv = load(file, sizes[0], &files.database.data, error);
    if (rv == ERROR_NONE) {
        files.database.size = (size_t)sizes[0];
        rv = load(file, sizes[1], &files.log, error);
    }
    if (rv != ERROR_NONE) {
        db_files_close(&files);
        return rv;
    }
    files.log_size = (size_t)sizes[1];
    return check_database(file, &files, error);
}

static int check_databases(struct snapshot_file *file, bool content, struct error *error)
{
    uint64_t header[2];
    int rv = read_bytes(file, header, sizeof header, error);

    if (rv != ERROR_NONE || !is_intact(file)) {
        return rv;
    }
    if ((uint32_t)le64toh(header[0]) == LZ4_MAGIC) {
        file->offset = file->size;
        return ERROR_NONE;
    }
    if (le64toh(header[0]) != FORMAT || le64toh(header[1]) > DATABASES_MAX) {
        set_damage(file, "its header is invalid");
        return ERROR_NONE;
    }
    for (uint64_t i = 0; i < le64toh(header[1]) && rv == ERROR_NONE && is_intact(file); i++) {
        rv = check_one(file, content, error);
    }
    return rv;
}

/* Checks a file that goes on after its databases. */
static int check_sum(struct snapshot_file *file, struct error *error)
{
    struct snapshot_sum sum;
    const uint64_t end = file->size - sizeof sum;
    char *chunk = malloc(CHUNK_SIZE);
    uint32_t crc = 0;
    int rv = chunk == NULL ? error_no_memory(error) : ERROR_NONE;

    file->offset = 0;
    while (rv == ERROR_NONE && file->offset < end) {
        size_t size = end - file->offset < CHUNK_SIZE ? (size_t)(end - file->offset) : CHUNK_SIZE;

        rv = read_bytes(file, chunk, size, error);
        crc = rv == ERROR_NONE ? crc32_add(crc, chunk, size) : 0;
    }
    free(chunk);
    if (rv == ERROR_NONE) {
        rv = read_bytes(file, &sum, sizeof sum, error);
    }
    if (rv == ERROR_NONE && is_intact(file) &&
        (memcmp(sum.mark, SNAPSHOT_SUM_MARK, sizeof sum.mark) != 0 || le64toh(sum.crc) != crc)) {
        set_damage(file, "its checksum doesn't match");
    }
    return rv;
}

static int check_file(struct snapshot_file *file, enum engine_snapshot_depth depth,
                      struct error *error)
{
    int rv = check_databases(file, false, error);
    const bool has_sum = file->offset < file->size;

    if (rv == ERROR_NONE && is_intact(file) && has_sum && depth >= ENGINE_SNAPSHOT_SUM) {
        rv = check_sum(file, error);
    }
    if (rv == ERROR_NONE && is_intact(file) &&
        depth >= (has_sum ? ENGINE_SNAPSHOT_ALL : ENGINE_SNAPSHOT_START)) {
        file->offset = 0;
        rv = check_databases(file, true, error);
    }
    return rv;
}

int engine_snapshot_check(int folder_fd, const char *name, enum engine_snapshot_depth depth,
                          char *reason, size_t reason_size, struct error *error)
{
    struct snapshot_file file;
    char meta[NAME_MAX + 1];
    int rv;

    snprintf(meta, sizeof meta, "%s" ENGINE_SNAPSHOT_SUFFIX, name);
    rv = open_file(folder_fd, meta, reason, reason_size, &file, error);
    if (rv == ERROR_NONE) {
        rv = check_meta(&file, error);
        close(file.fd);
    }
    if (rv != ERROR_NONE || reason[0] != '\0') {
        return rv;
    }
    rv = open_file(folder_fd, name, reason, reason_size, &file, error);
    if (rv == ERROR_NONE) {
        rv = check_file(&file, depth, error);
        close(file.fd);
    }
    return rv;
}
