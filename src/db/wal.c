#include "db/wal.h"

#include <endian.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Indexes of the 32-bit big-endian words in the log's header. */
enum { LOG_MAGIC, LOG_VERSION, LOG_PAGE_SIZE, LOG_SEQUENCE, LOG_SALT, LOG_CHECKSUM = 6 };
#define LOG_HEADER_SIZE 32

/* Indexes of the words in the header of a frame. The frame's page follows the header. */
enum { FRAME_PAGE, FRAME_COMMIT_SIZE, FRAME_SALT, FRAME_CHECKSUM = 4 };
#define FRAME_HEADER_SIZE 24

/* Bytes that the checksums cover in the log's header, and in a frame's header before its page. */
#define LOG_SUMMED_SIZE   24
#define FRAME_SUMMED_SIZE 8

/* The lowest bit is set if the checksums use big-endian words. */
#define MAGIC             UINT32_C(0x377f0682)
#define LOG_VERSION_KNOWN UINT32_C(3007000)

/* The header of a database. */
#define DATABASE_MAGIC       "SQLite format 3"
#define DATABASE_PAGE_SIZE   16 /* Position of 16 bits, big-endian; 1 means 65536. */
#define DATABASE_HEADER_SIZE 100

#define PAGE_SIZE_MIN 512
#define PAGE_SIZE_MAX 65536

struct log {
    const uint8_t *frames;
    size_t n_frames;
    size_t frame_size;
    uint32_t page_size;
    bool big_endian;
    const uint8_t *header;
    uint32_t sums[2]; /* Checksums up to the current position. */
};

static int corrupt(struct error *error, const char *what)
{
    return error_set(error, ERROR_CORRUPT, "The copy of the database is damaged: %s", what);
}

static uint32_t word_at(const uint8_t *header, unsigned i)
{
    uint32_t word;

    memcpy(&word, header + i * sizeof word, sizeof word);
    return be32toh(word);
}

/* Adds DATA to the checksums, which may overflow. SIZE is a multiple of 8. */
static void add_to_sums(struct log *log, const uint8_t *data, size_t size)
{
    uint32_t words[2];

    for (size_t i = 0; i < size; i += sizeof words) {
        memcpy(words, data + i, sizeof words);
        log->sums[0] += (log->big_endian ? be32toh(words[0]) : le32toh(words[0])) + log->sums[1];
        log->sums[1] += (log->big_endian ? be32toh(words[1]) : le32toh(words[1])) + log->sums[0];
    }
}

static bool sums_are(const struct log *log, const uint8_t *header, unsigned first)
{
    return word_at(header, first) == log->sums[0] && word_at(header, first + 1) == log->sums[1];
}

static int check_database(const struct db_file *database, uint32_t *ret_page_size,
                          struct error *error)
{
    uint32_t page_size;

    if (database->size < DATABASE_HEADER_SIZE ||
        memcmp(database->data, DATABASE_MAGIC, sizeof DATABASE_MAGIC) != 0) {
        return corrupt(error, "it isn't a database");
    }
    page_size = (uint32_t)(uint8_t)database->data[DATABASE_PAGE_SIZE] << 8 |
                (uint8_t)database->data[DATABASE_PAGE_SIZE + 1];
    if (page_size == 1) {
        page_size = PAGE_SIZE_MAX;
    }
    if (page_size < PAGE_SIZE_MIN || (page_size & (page_size - 1)) != 0 ||
        database->size % page_size != 0) {
        return corrupt(error, "its size isn't a number of pages");
    }
    *ret_page_size = page_size;
    return ERROR_NONE;
}

static int open_log(struct log *log, const uint8_t *data, size_t size, uint32_t page_size,
                    struct error *error)
{
    *log = (struct log){.header = data, .page_size = page_size};
    log->frame_size = FRAME_HEADER_SIZE + page_size;
    if (size < LOG_HEADER_SIZE || (size - LOG_HEADER_SIZE) % log->frame_size != 0) {
        return corrupt(error, "its log is cut");
    }
    log->big_endian = (word_at(data, LOG_MAGIC) & 1) != 0;
    add_to_sums(log, data, LOG_SUMMED_SIZE);
    if ((word_at(data, LOG_MAGIC) & ~UINT32_C(1)) != MAGIC ||
        word_at(data, LOG_VERSION) != LOG_VERSION_KNOWN ||
        word_at(data, LOG_PAGE_SIZE) != page_size || !sums_are(log, data, LOG_CHECKSUM)) {
        return corrupt(error, "its log has an invalid header");
    }
    log->frames = data + LOG_HEADER_SIZE;
    log->n_frames = (size - LOG_HEADER_SIZE) / log->frame_size;
    return ERROR_NONE;
}

/* Checks all frames. *RET_N_PAGES is the size of the database after the last transaction. */
static int check_frames(struct log *log, uint32_t *ret_n_pages, struct error *error)
{
    uint32_t commit_size = 0;

    for (size_t i = 0; i < log->n_frames; i++) {
        const uint8_t *frame = log->frames + i * log->frame_size;

        add_to_sums(log, frame, FRAME_SUMMED_SIZE);
        add_to_sums(log, frame + FRAME_HEADER_SIZE, log->page_size);
        if (word_at(frame, FRAME_PAGE) == 0 ||
            word_at(frame, FRAME_SALT) != word_at(log->header, LOG_SALT) ||
            word_at(frame, FRAME_SALT + 1) != word_at(log->header, LOG_SALT + 1) ||
            !sums_are(log, frame, FRAME_CHECKSUM)) {
            return corrupt(error, "its log has an invalid frame");
        }
        commit_size = word_at(frame, FRAME_COMMIT_SIZE);
    }
    if (commit_size == 0) {
        return corrupt(error, "its log ends within a transaction");
    }
    *ret_n_pages = commit_size;
    return ERROR_NONE;
}

/* A new page is in the log, or it is free and a page of the log lists its number in 4 bytes. The
 * only other one is SQLite's unused page at 1 GiB, for which a list's header leaves room. */
static uint64_t count_pages_max(const struct log *log, size_t n_pages_before)
{
    return n_pages_before + (uint64_t)log->n_frames * (log->page_size / 4);
}

/* Opens and checks the log of a database that has *N_PAGES pages, and updates that number. */
static int read_log(struct log *log, const void *data, size_t size, uint32_t page_size,
                    size_t *n_pages, struct error *error)
{
    uint32_t n_after = 0;
    int rv;

    if (size == 0) {
        *log = (struct log){.n_frames = 0};
        return ERROR_NONE;
    }
    rv = open_log(log, data, size, page_size, error);
    if (rv != ERROR_NONE || log->n_frames == 0) {
        return rv;
    }
    rv = check_frames(log, &n_after, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (n_after > count_pages_max(log, *n_pages)) {
        return corrupt(error, "its log is too short for the size that it states");
    }
    *n_pages = n_after;
    return ERROR_NONE;
}

/* Returns the page of frame I. NULL: it is past N_PAGES, because a later transaction truncated the
 * file. */
static const char *find_page(const struct log *log, size_t i, size_t n_pages, size_t *ret_number)
{
    const uint8_t *frame = log->frames + i * log->frame_size;

    *ret_number = word_at(frame, FRAME_PAGE);
    return *ret_number <= n_pages ? (const char *)frame + FRAME_HEADER_SIZE : NULL;
}

void db_files_close(struct db_files *files)
{
    free(files->database.data);
    free(files->log);
    *files = (struct db_files){.log = NULL};
}

int wal_apply(struct db_file *database, const void *log_data, size_t size, struct error *error)
{
    struct log log;
    uint32_t page_size = 0;
    size_t n_pages;
    size_t database_size;
    int rv = check_database(database, &page_size, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    n_pages = database->size / page_size;
    rv = read_log(&log, log_data, size, page_size, &n_pages, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (__builtin_mul_overflow(n_pages, page_size, &database_size)) {
        return error_no_memory(error);
    }
    if (database_size > database->size) {
        char *data = realloc(database->data, database_size);

        if (data == NULL) {
            return error_no_memory(error);
        }
        memset(data + database->size, 0, database_size - database->size);
        database->data = data;
    }
    database->size = database_size;
    for (size_t i = 0; i < log.n_frames; i++) {
        size_t number;
        const char *page = find_page(&log, i, n_pages, &number);

        if (page != NULL) {
            memcpy(database->data + (number - 1) * page_size, page, page_size);
        }
    }
    return ERROR_NONE;
}

int wal_overlay(struct db_pages *pages, const void *log_data, size_t size, struct error *error)
{
    struct log log;
    size_t n_pages = pages->n_pages;
    int rv = read_log(&log, log_data, size, (uint32_t)pages->page_size, &n_pages, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (n_pages > pages->n_pages) {
        const char **more = reallocarray(pages->pages, n_pages, sizeof *more);

        if (more == NULL) {
            return error_no_memory(error);
        }
        memset(more + pages->n_pages, 0, (n_pages - pages->n_pages) * sizeof *more);
        pages->pages = more;
    }
    pages->n_pages = n_pages;
    for (size_t i = 0; i < log.n_frames; i++) {
        size_t number;
        const char *page = find_page(&log, i, n_pages, &number);

        if (page != NULL) {
            pages->pages[number - 1] = page;
        }
    }
    return ERROR_NONE;
}
