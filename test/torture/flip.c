/* A daemon has many copies of a row: in the engine's pages and its write-ahead log, in the replica, in
 * SQLite's caches, in Raft's entries, and in memory that is free. They can't be told apart from
 * outside, so chance chooses among them. */
#include "test/torture/flip.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define ROW_SIZE     256 /* From the start of a row, this includes its target. */
#define CHUNK_SIZE   (1024 * 1024)
#define PLACES_MAX   4096
#define MAPPING_MAX  (INT64_C(1) << 32) /* A larger one is a sanitizer's shadow. */
#define SEVERAL_PART 3                  /* Of the copies, if several are hit. */

/* Offsets of a row's copies in a file. /proc/PID/mem is one. */
struct places {
    off_t offsets[PLACES_MAX];
    unsigned n_offsets;
};

/* Adds the copies of ROW from START to END, as far as that can be read. Returns the end of the last
 * byte that isn't zero. */
static off_t search(int fd, off_t start, off_t end, const struct flip_row *row,
                    struct places *places)
{
    static const char zeros[CHUNK_SIZE + ROW_SIZE];
    static char chunk[CHUNK_SIZE + ROW_SIZE];
    off_t used = start;

    for (; start < end; start += CHUNK_SIZE) {
        ssize_t size = pread(fd, chunk, (size_t)MIN((off_t)sizeof chunk, end - start), start);
        const char *at = chunk;

        if (size <= 0 || memcmp(chunk, zeros, (size_t)size) == 0) {
            continue;
        }
        while (chunk[size - 1] == 0) {
            size--;
        }
        used = start + size;
        while (row != NULL && places->n_offsets < PLACES_MAX &&
               (at = memmem(at, (size_t)(chunk + size - at), row->start, strlen(row->start))) !=
                   NULL &&
               at < chunk + CHUNK_SIZE) {
            places->offsets[places->n_offsets++] = start + (at++ - chunk);
        }
    }
    return used;
}

static int flip_byte(struct rng *rng, int fd, off_t offset, const char *path)
{
    unsigned bit = rng_below(rng, 8);
    unsigned char byte;

    if (pread(fd, &byte, 1, offset) != 1) {
        return -1;
    }
    printf("flipping bit %u of byte %jd in %s\n", bit, (intmax_t)offset, path);
    byte ^= (unsigned char)(1U << bit);
    return pwrite(fd, &byte, 1, offset) == 1 ? 0 : -1;
}

/* The place is read again, because the daemon may have used it for something else by now: -1. */
static int flip_row(struct rng *rng, int fd, off_t offset, const struct flip_row *row,
                    const char *path)
{
    char text[ROW_SIZE] = "";
    size_t start_size = strlen(row->start);
    size_t first = row->address_size;
    size_t size = start_size - first;
    const char *target;

    if (pread(fd, text, sizeof text - 1, offset) < 0 || memcmp(text, row->start, start_size) != 0) {
        return -1;
    }
    target = strstr(text, row->target); /* A zero byte ends the search: it isn't in this row. */
    if (rng_below(rng, 2) == 0 && target != NULL &&
        memchr(text, ']', (size_t)(target - text)) == NULL) {
        first = (size_t)(target - text);
        size = strlen(row->target);
    }
    return flip_byte(rng, fd, offset + (off_t)(first + rng_below(rng, (unsigned)size)), path);
}

int flip_in_file(struct rng *rng, const char *path, const struct flip_row *row)
{
    struct places places = {0};
    int fd = open(path, O_RDWR | O_CLOEXEC);
    off_t used;
    int rv = -1;

    if (fd < 0) {
        return -1;
    }
    used = search(fd, 0, lseek(fd, 0, SEEK_END), row, &places);
    if (places.n_offsets > 0) {
        rv = flip_row(rng, fd, places.offsets[rng_below(rng, places.n_offsets)], row, path);
    } else if (used > 0) {
        rv = flip_byte(rng, fd, rng_below(rng, (unsigned)used), path);
    }
    /* The engine's direct writes would otherwise meet a page that isn't written yet. */
    rv = fdatasync(fd) == 0 ? rv : -1;
    close(fd);
    return rv;
}

/* True if the process has node K's state directory among its arguments: its number may have been
 * given to another one. */
static bool is_daemon(int process_fd, const struct nodes *nodes, unsigned k)
{
    char state[NODES_PATH_SIZE + 32];
    char arguments[4096];
    int fd = openat(process_fd, "cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, arguments, sizeof arguments);

    if (fd >= 0) {
        close(fd);
    }
    /* contrib/cluster doesn't resolve links in the path. */
    for (ssize_t i = 0; i < size && memchr(arguments + i, 0, (size_t)(size - i)) != NULL;
         i += (ssize_t)strlen(arguments + i) + 1) {
        char *whole = arguments[i] == '/' ? realpath(arguments + i, NULL) : NULL;
        bool is_state;

        snprintf(state, sizeof state, "%s/node%u/state", nodes->dir, k);
        is_state = whole != NULL && strcmp(whole, state) == 0;
        free(whole);
        if (is_state) {
            return true;
        }
    }
    return false;
}

/* Searches the heap and the other writable memory that belongs to no file. */
static void search_memory(int process_fd, int fd, const struct flip_row *row, struct places *places)
{
    int maps_fd = openat(process_fd, "maps", O_RDONLY | O_CLOEXEC);
    FILE *maps = maps_fd < 0 ? NULL : fdopen(maps_fd, "r");
    char line[512];

    while (maps != NULL && fgets(line, sizeof line, maps) != NULL) {
        char name[8] = "";
        char mode[5];
        uint64_t start;
        uint64_t end;

        if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %4s %*s %*s %*s %7s", &start, &end, mode, name) >=
                3 &&
            strcmp(mode, "rw-p") == 0 && (name[0] == '\0' || strcmp(name, "[heap]") == 0) &&
            end - start < MAPPING_MAX) {
            search(fd, (off_t)start, (off_t)end, row, places);
        }
    }
    if (maps != NULL) {
        fclose(maps);
    }
}

/* One copy leaves the others to be compared with it. Several are likelier to include one in use. */
static void flip_copies(struct rng *rng, int process_fd, int fd, const struct flip_row *row)
{
    struct places places = {0};
    bool hits_several = rng_below(rng, 3) != 0;
    unsigned chosen;

    assert(row != NULL);
    search_memory(process_fd, fd, row, &places);
    printf("the memory has %u copies of \"%s\"\n", places.n_offsets, row->start);
    chosen = rng_below(rng, MAX(places.n_offsets, 1));
    for (unsigned i = 0; i < places.n_offsets; i++) {
        if (i == chosen || (hits_several && rng_below(rng, SEVERAL_PART) == 0)) {
            flip_row(rng, fd, places.offsets[i], row, "memory");
        }
    }
}

int flip_in_memory(struct rng *rng, const struct nodes *nodes, unsigned k,
                   const struct flip_row *row)
{
    char path[32];
    int process_fd;
    bool runs;
    int fd;
    int rv = -1;

    snprintf(path, sizeof path, "/proc/%d", (int)nodes_pid(nodes, k));
    process_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    runs = process_fd >= 0 && is_daemon(process_fd, nodes, k);
    fd = runs ? openat(process_fd, "mem", O_RDWR | O_CLOEXEC) : -1;
    if (!runs) {
        fprintf(stderr, "flip: node%u doesn't run\n", k);
    } else if (fd < 0) {
        rv = errno == EACCES || errno == EPERM ? NODES_CANNOT : -1;
        fprintf(stderr, "flip: can't open the memory of node%u: %s\n", k, strerror(errno));
    } else {
        flip_copies(rng, process_fd, fd, row);
        close(fd);
        rv = 0;
    }
    if (process_fd >= 0) {
        close(process_fd);
    }
    return rv;
}
