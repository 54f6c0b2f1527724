#include "node/engine_segment.h"

#include "base/crc32.h"
#include "engine/extensions/entry_index.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FORMAT UINT64_C(1)
#define WORD   sizeof(uint64_t)

/* A batch: one word with the checksums of header and data; the number of entries; two words for
 * each entry (term; type and size); the data. */
#define PREAMBLE_SIZE (2 * WORD)
#define ENTRY_SIZE    (2 * WORD)

/* The engine's limit of entries in one batch. */
#define BATCH_ENTRIES_MAX (8 * 1024 * 1024 / 32)

/* Types of entries are 1 to 3: a command, a barrier, a configuration. */
#define ENTRY_CONFIGURATION 3
#define ENTRY_TYPE_MAX      3

/* Bytes per read. */
#define CHUNK_SIZE ((size_t)256 * 1024)

struct reader {
    int fd;
    uint64_t size;
    uint64_t n_entries_max;
    uint64_t next_term; /* Of the entry after the first N_ENTRIES_MAX; 0: there is none. */
    uint8_t *chunk;     /* Has CHUNK_SIZE bytes. */
    uint8_t *header;    /* The header of the current batch, from the number of entries on. */
    size_t header_capacity;
};

struct batch {
    bool intact;
    bool cut_off;  /* The batch extends beyond the end of the file. */
    bool is_blank; /* Its first word is zero. */
    uint64_t configuration_offset;
    uint64_t n_entries;
    uint64_t last_term;
    uint64_t end; /* Where the next batch begins. */
    const char *reason;
};

static uint64_t word_at(const uint8_t *data, size_t i)
{
    uint64_t word;

    memcpy(&word, data + i * WORD, sizeof word);
    return le64toh(word);
}

/* Reads SIZE bytes. ERROR_IO if the file ends before: a running engine has closed and truncated it
 * since its size was read. */
static int read_exactly(const struct reader *reader, uint64_t offset, void *out, size_t size,
                        struct error *error)
{
    size_t done = 0;

    while (done < size) {
        ssize_t n = pread(reader->fd, (char *)out + done, size - done, (off_t)(offset + done));

        if (n == 0) {
            return error_set(error, ERROR_IO, "The file became shorter while it was read");
        }
        if (n < 0 && errno != EINTR) {
            return error_errno(error, ERROR_IO, errno, "Failed reading");
        }
        if (n > 0) {
            done += (size_t)n;
        }
    }
    return ERROR_NONE;
}

static int read_header(struct reader *reader, uint64_t offset, size_t size, struct error *error)
{
    if (size > reader->header_capacity) {
        uint8_t *header = realloc(reader->header, size);

        if (header == NULL) {
            return error_no_memory(error);
        }
        reader->header = header;
        reader->header_capacity = size;
    }
    return read_exactly(reader, offset, reader->header, size, error);
}

static int sum_data(const struct reader *reader, uint64_t offset, uint64_t size, uint32_t *ret_sum,
                    struct error *error)
{
    uint32_t sum = 0;
    int rv = ERROR_NONE;

    while (size > 0 && rv == ERROR_NONE) {
        size_t part = size < CHUNK_SIZE ? (size_t)size : CHUNK_SIZE;

        rv = read_exactly(reader, offset, reader->chunk, part, error);
        if (rv == ERROR_NONE) {
            sum = crc32_add(sum, reader->chunk, part);
        }
        offset += part;
        size -= part;
    }
    *ret_sum = sum;
    return rv;
}

/* Reads and checks the batch at OFFSET. RET_BATCH says whether it is intact. An error means that
 * reading failed. */
static int read_batch(struct reader *reader, uint64_t offset, bool sums, struct batch *ret_batch,
                      struct error *error)
{
    struct batch batch = {.end = offset};
    uint8_t preamble[PREAMBLE_SIZE];
    uint64_t data_size = 0;
    uint64_t left = reader->size - offset;
    size_t header_size;
    uint32_t sum;
    int rv;

    *ret_batch = (struct batch){.cut_off = true, .reason = "the file is incomplete"};
    if (left < sizeof preamble) {
        ret_batch->cut_off = false; /* The entries may fill an open segment but for a word. */
        return ERROR_NONE;
    }
    rv = read_exactly(reader, offset, preamble, sizeof preamble, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    batch.n_entries = word_at(preamble, 1);
    batch.is_blank = word_at(preamble, 0) == 0;
    if (batch.is_blank || batch.n_entries == 0 || batch.n_entries > BATCH_ENTRIES_MAX) {
        *ret_batch = (struct batch){.is_blank = batch.is_blank,
                                    .reason = "the header of a batch is unreadable"};
        return ERROR_NONE;
    }
    header_size = WORD + (size_t)batch.n_entries * ENTRY_SIZE;
    if (left - WORD < header_size) {
        return ERROR_NONE;
    }
    rv = read_header(reader, offset + WORD, header_size, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (crc32_add(0, reader->header, header_size) != (uint32_t)word_at(preamble, 0)) {
        *ret_batch = (struct batch){.reason = "the checksum of a batch's header doesn't match"};
        return ERROR_NONE;
    }
    for (size_t i = 0; i < batch.n_entries; i++) {
        if ((word_at(reader->header, 2 + 2 * i) & UINT8_MAX) == ENTRY_CONFIGURATION) {
            batch.configuration_offset = offset + WORD + header_size + data_size;
        }
        data_size += word_at(reader->header, 2 + 2 * i) >> 32;
    }
    batch.last_term = word_at(reader->header, 2 * (size_t)batch.n_entries - 1);
    if (left - WORD - header_size < data_size) {
        return ERROR_NONE;
    }
    if (sums) {
        rv = sum_data(reader, offset + WORD + header_size, data_size, &sum, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        if (sum != (uint32_t)(word_at(preamble, 0) >> 32)) {
            *ret_batch =
                (struct batch){.reason = "the checksum of a batch of entries doesn't match"};
            return ERROR_NONE;
        }
    }
    batch.intact = true;
    batch.end = offset + WORD + header_size + data_size;
    *ret_batch = batch;
    return ERROR_NONE;
}

/* A quick check that DATA may hold a batch's number of entries and its first entry. It saves
 * scan_rest() from computing a checksum at each word. */
static bool may_begin_batch(const uint8_t *data)
{
    uint64_t n_entries = word_at(data, 0);
    uint64_t term = word_at(data, 1);
    uint64_t type_and_size = word_at(data, 2);
    uint64_t type = type_and_size & UINT32_MAX;

    return n_entries > 0 && n_entries <= BATCH_ENTRIES_MAX && term > 0 && type > 0 &&
           type <= ENTRY_TYPE_MAX && (type_and_size >> 32) % WORD == 0;
}

struct rest {
    bool zeros;   /* Only zeros. */
    bool entries; /* Includes an intact batch. */
};

/* Returns an offset from which the file reads as zeros, because nothing was written there. Reading
 * the three preallocated segments to their ends would take a quarter of a start's CPU time. */
static uint64_t find_end_of_data(const struct reader *reader, uint64_t offset)
{
    off_t end = (off_t)offset;
    off_t data;

    while ((data = lseek(reader->fd, end, SEEK_DATA)) >= 0) {
        end = lseek(reader->fd, data, SEEK_HOLE);
        if (end <= data) {
            return reader->size;
        }
    }
    return errno == ENXIO ? (uint64_t)end : reader->size;
}

/* Examines the file from OFFSET, a multiple of a word, to its end. */
static int scan_rest(struct reader *reader, uint64_t offset, struct rest *ret_rest,
                     struct error *error)
{
    const size_t overlap = 3 * WORD; /* Finds a batch that begins at the end of a chunk. */
    const uint64_t end = find_end_of_data(reader, offset);
    uint8_t *chunk = malloc(CHUNK_SIZE);
    struct rest rest = {.zeros = true};
    int rv = chunk == NULL ? error_no_memory(error) : ERROR_NONE;

    while (rv == ERROR_NONE && !rest.entries && offset < end && offset + overlap <= reader->size) {
        uint64_t left = reader->size - offset;
        size_t part = left < CHUNK_SIZE ? (size_t)left : CHUNK_SIZE;

        rv = read_exactly(reader, offset, chunk, part, error);
        for (size_t i = 0; rv == ERROR_NONE && !rest.entries && i + overlap <= part; i += WORD) {
            struct batch batch;

            if (word_at(chunk + i, 0) == 0) {
                continue;
            }
            rest.zeros = false;
            /* The word before holds the checksums. */
            if (may_begin_batch(chunk + i) && offset + i >= WORD) {
                rv = read_batch(reader, offset + i - WORD, true, &batch, error);
                rest.entries = rv == ERROR_NONE && batch.intact;
            }
        }
        offset += part - part % WORD - overlap + WORD;
    }
    free(chunk);
    *ret_rest = rest;
    return rv;
}

/* Determines how an open segment ends after its last intact batch. */
static int classify_rest(struct reader *reader, const struct batch *bad,
                         struct engine_segment *segment, struct error *error)
{
    struct rest rest;
    int rv;

    if (bad->cut_off) {
        segment->end = SEGMENT_DAMAGED;
        return ERROR_NONE;
    }
    rv = scan_rest(reader, segment->size, &rest, error);
    if (rv == ERROR_NONE && rest.entries) {
        segment->end = bad->is_blank ? SEGMENT_HOLE : SEGMENT_DAMAGED;
    } else if (rv == ERROR_NONE) {
        segment->end = rest.zeros ? SEGMENT_WHOLE : SEGMENT_TORN;
    }
    return rv;
}

/* Sets first_index of SEGMENT if an entry of BATCH has an index. BATCH is intact, was read last, and
 * isn't counted in SEGMENT yet. */
static int find_first_index(const struct reader *reader, const struct batch *batch,
                            struct engine_segment *segment, struct error *error)
{
    uint64_t offset = segment->size + PREAMBLE_SIZE + batch->n_entries * ENTRY_SIZE;

    for (size_t i = 0; i < batch->n_entries && segment->first_index == 0; i++) {
        const uint64_t size = word_at(reader->header, 2 + 2 * i) >> 32;
        const uint64_t n_before = segment->n_entries + i;
        struct engine_entry_start start;

        if (size >= sizeof start) {
            int rv = read_exactly(reader, offset, &start, sizeof start, error);
            uint64_t index;

            if (rv != ERROR_NONE) {
                return rv;
            }
            index = engine_entry_index(&start, sizeof start);
            segment->first_index = index > n_before ? index - n_before : 0;
        }
        offset += size;
    }
    return ERROR_NONE;
}

static int read_batches(struct reader *reader, bool is_open, bool sums,
                        struct engine_segment *segment, struct error *error)
{
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && segment->size < reader->size) {
        struct batch batch;

        rv = read_batch(reader, segment->size, sums, &batch, error);
        if (rv == ERROR_NONE && !batch.intact) {
            snprintf(segment->reason, sizeof segment->reason, "%s", batch.reason);
            segment->end = SEGMENT_DAMAGED;
            return is_open ? classify_rest(reader, &batch, segment, error) : ERROR_NONE;
        }
        if (rv == ERROR_NONE && batch.n_entries > reader->n_entries_max - segment->n_entries) {
            reader->next_term = word_at(
                reader->header, 1 + 2 * (size_t)(reader->n_entries_max - segment->n_entries));
            break;
        }
        if (rv == ERROR_NONE) {
            rv = find_first_index(reader, &batch, segment, error);
        }
        if (rv == ERROR_NONE) {
            segment->n_entries += batch.n_entries;
            segment->last_term = batch.last_term;
            segment->size = batch.end;
            if (batch.configuration_offset > 0) {
                segment->configuration_offset = batch.configuration_offset;
            }
        }
    }
    return rv;
}

static int read_segment(struct reader *reader, bool is_open, bool sums,
                        struct engine_segment *segment, struct error *error)
{
    uint8_t format[WORD];
    int rv;

    if (reader->size < sizeof format) {
        /* The engine removes an empty open segment. */
        segment->end = is_open && reader->size == 0 ? SEGMENT_WHOLE : SEGMENT_DAMAGED;
        snprintf(segment->reason, sizeof segment->reason, "the file is %s",
                 reader->size == 0 ? "empty" : "incomplete");
        return ERROR_NONE;
    }
    rv = read_exactly(reader, 0, format, sizeof format, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (word_at(format, 0) == FORMAT) {
        segment->size = sizeof format;
        return read_batches(reader, is_open, sums, segment, error);
    }
    segment->end = SEGMENT_DAMAGED;
    snprintf(segment->reason, sizeof segment->reason, "the format version %llu is unknown",
             (unsigned long long)word_at(format, 0));
    if (is_open && word_at(format, 0) == 0) {
        /* The version is a part of the first write. */
        snprintf(segment->reason, sizeof segment->reason, "the first block is empty");
        rv = classify_rest(reader, &(struct batch){.is_blank = true}, segment, error);
    }
    return rv;
}

static int read_file(int folder_fd, const char *name, bool is_open, bool sums,
                     uint64_t n_entries_max, struct engine_segment *ret_segment,
                     uint64_t *ret_next_term, struct error *error)
{
    struct engine_segment segment = {.end = SEGMENT_WHOLE};
    struct reader reader = {.fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC),
                            .n_entries_max = n_entries_max};
    struct stat status;
    int rv = ERROR_NONE;

    if (reader.fd < 0) {
        return error_errno(error, errno == ENOENT ? ERROR_NOT_FOUND : ERROR_IO, errno,
                           "Failed opening %s", name);
    }
    reader.chunk = malloc(CHUNK_SIZE);
    if (reader.chunk == NULL) {
        rv = error_no_memory(error);
    } else if (fstat(reader.fd, &status) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed reading %s", name);
    } else {
        reader.size = (uint64_t)status.st_size;
        rv = read_segment(&reader, is_open, sums, &segment, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "%s: ", name);
        }
    }
    close(reader.fd);
    free(reader.header);
    free(reader.chunk);
    if (rv == ERROR_NONE) {
        if (segment.end == SEGMENT_WHOLE) {
            segment.reason[0] = '\0';
        }
        *ret_segment = segment;
        *ret_next_term = reader.next_term;
    }
    return rv;
}

int engine_segment_read(int folder_fd, const char *name, bool is_open, bool sums,
                        struct engine_segment *ret_segment, struct error *error)
{
    uint64_t next_term;

    return read_file(folder_fd, name, is_open, sums, UINT64_MAX, ret_segment, &next_term, error);
}

int engine_segment_read_first(int folder_fd, const char *name, uint64_t n_entries_max,
                              struct engine_segment *ret_segment, struct error *error)
{
    uint64_t next_term;

    return read_file(folder_fd, name, false, false, n_entries_max, ret_segment, &next_term, error);
}

int engine_segment_read_term(int folder_fd, const char *name, uint64_t n_before, uint64_t *ret_term,
                             struct error *error)
{
    struct engine_segment segment;

    return read_file(folder_fd, name, false, false, n_before, &segment, ret_term, error);
}

static int split_batch(struct reader *reader, uint64_t offset, uint64_t n_entries,
                       struct buffer *out, struct error *error)
{
    const size_t header_size = WORD + (size_t)n_entries * ENTRY_SIZE;
    const uint64_t count = htole64(n_entries);
    size_t data_size = 0;
    struct batch batch;
    uint64_t sums;
    char *data;
    int rv = read_batch(reader, offset, false, &batch, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!batch.intact || batch.n_entries < n_entries) {
        return error_set(error, ERROR_CORRUPT, "A segment has changed while it was read");
    }
    for (size_t i = 0; i < n_entries; i++) {
        data_size += (size_t)(word_at(reader->header, 2 + 2 * i) >> 32);
    }
    data = malloc(data_size + 1);
    if (data == NULL) {
        return error_no_memory(error);
    }
    rv = read_exactly(reader, offset + 2 * WORD + batch.n_entries * ENTRY_SIZE, data, data_size,
                      error);
    if (rv == ERROR_NONE) {
        memcpy(reader->header, &count, sizeof count);
        sums = htole64((uint64_t)crc32_add(0, data, data_size) << 32 |
                       crc32_add(0, reader->header, header_size));
        buffer_append(out, &sums, sizeof sums);
        buffer_append(out, reader->header, header_size);
        buffer_append(out, data, data_size);
        rv = buffer_failed(out) ? error_no_memory(error) : ERROR_NONE;
    }
    free(data);
    return rv;
}

int engine_segment_split(int folder_fd, const char *name, uint64_t offset, uint64_t n_entries,
                         struct buffer *out, struct error *error)
{
    /* The batch is known to be whole, so the size of the file doesn't matter. */
    struct reader reader = {.fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC),
                            .size = UINT64_MAX};
    int rv;

    if (reader.fd < 0) {
        return error_errno(error, errno == ENOENT ? ERROR_NOT_FOUND : ERROR_IO, errno,
                           "Failed opening %s", name);
    }
    rv = split_batch(&reader, offset, n_entries, out, error);
    close(reader.fd);
    free(reader.header);
    return rv;
}
