/* The engine's folder with files that no engine wrote. */
#include "base/buffer.h"
#include "base/crc32.h"
#include "engine/extensions/entry_index.h"
#include "node/engine_log.h"
#include "node/engine_log_internal.h"
#include "node/state_dir.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool has_hard_links = true; /* As most file systems. */

int __real_linkat(int from_fd, const char *from, int to_fd, const char *to, int flags);
int __wrap_linkat(int from_fd, const char *from, int to_fd, const char *to, int flags);
int __wrap_linkat(int from_fd, const char *from, int to_fd, const char *to, int flags)
{
    if (!has_hard_links) {
        errno = EPERM;
        return -1;
    }
    return __real_linkat(from_fd, from, to_fd, to, flags);
}

struct fixture {
    char *path;
    int fd;
};

static void make_file(const struct fixture *f, const char *name)
{
    int fd = openat(f->fd, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, "x", 1), 1);
    close(fd);
}

static int truncate_at(const struct fixture *f, const char *name, off_t size)
{
    int fd = openat(f->fd, name, O_WRONLY | O_CLOEXEC);
    int rv = ftruncate(fd, size);

    close(fd);
    return rv;
}

static int set_up(void **state)
{
    static struct fixture f;

    f.path = temp_dir_new();
    f.fd = open(f.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdirat(f.fd, "engine", 0700), 0);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    close(f->fd);
    temp_dir_remove(f->path);
    return 0;
}

/* The engine removes it, and starts. */
static void a_snapshot_that_was_cut_off_is_none(void **state)
{
    struct fixture *f = *state;
    struct engine_log log;
    struct error error;

    make_file(f, "engine/snapshot-1-1024-77");
    assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_ALL, &log, &error), ERROR_NONE);
    assert_int_equal(log.n_files, 0);
    assert_int_equal(log.n_findings, 0);
    assert_false(log.damaged);
    engine_log_close(&log);
}

static void much_damage_is_told_in_part(void **state)
{
    struct fixture *f = *state;
    struct engine_log log;
    struct error error;

    for (unsigned i = 0; i < 2 * ENGINE_LOG_FINDINGS_MAX; i++) {
        char name[64];

        snprintf(name, sizeof name, "engine/snapshot-1-%u-77", 1000 + i);
        make_file(f, name);
        snprintf(name, sizeof name, "engine/snapshot-1-%u-77.meta", 1000 + i);
        make_file(f, name);
    }
    assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_ALL, &log, &error), ERROR_NONE);
    assert_int_equal(log.n_findings, ENGINE_LOG_FINDINGS_MAX);
    assert_true(log.damaged);
    assert_int_equal(log.findings[0].entry, 1000 + 2 * ENGINE_LOG_FINDINGS_MAX - 1);
    assert_string_equal(log.findings[0].text, "the snapshot is damaged: the file is incomplete");
    engine_log_close(&log);
}

static void make_metadata(const struct fixture *f, const char *name, uint64_t version,
                          uint64_t term)
{
    const uint64_t words[ENGINE_METADATA_WORDS] = {htole64(ENGINE_FORMAT), htole64(version),
                                                   htole64(term)};
    int fd = openat(f->fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, words, sizeof words), sizeof words);
    close(fd);
}

/* They are written in turn. An older term would have a node vote twice in one. */
static void the_newer_one_of_two_terms_counts(void **state)
{
    struct fixture *f = *state;
    struct engine_log log;
    struct error error;

    for (unsigned i = 1; i <= 2; i++) {
        make_metadata(f, i == 1 ? "engine/metadata1" : "engine/metadata2", 7, 30);
        make_metadata(f, i == 1 ? "engine/metadata2" : "engine/metadata1", 8, 31);
        assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_ALL, &log, &error),
                         ERROR_NONE);
        assert_int_equal(log.term, 31);
        assert_false(log.damaged);
        engine_log_close(&log);
    }
}

/* -- Logs that a crash or damage left -------------------------------------------- */

static void add_word(struct buffer *out, uint64_t word)
{
    word = htole64(word);
    buffer_append(out, &word, sizeof word);
}

/* A batch with an entry of 8 bytes for each digit of TERMS. */
static void add_batch(struct buffer *out, const char *terms)
{
    static const char data[16 * 8] = "data of entries";
    struct buffer header = {0};
    size_t n = strlen(terms);

    assert_true(8 * n <= sizeof data);
    add_word(&header, n);
    for (size_t i = 0; i < n; i++) {
        add_word(&header, (uint64_t)(terms[i] - '0'));
        add_word(&header, UINT64_C(8) << 32 | 1);
    }
    add_word(out,
             (uint64_t)crc32_add(0, data, 8 * n) << 32 | crc32_add(0, header.data, header.size));
    buffer_append(out, header.data, header.size);
    buffer_append(out, data, 8 * n);
    buffer_close(&header);
}

/* Writes CONTENT to the file NAME, and closes CONTENT. */
static void write_file(const struct fixture *f, const char *name, struct buffer *content)
{
    int fd = openat(f->fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, content->data, content->size), content->size);
    close(fd);
    buffer_close(content);
}

/* A segment with one batch, and GARBAGE behind it. */
static void make_segment(const struct fixture *f, const char *name, const char *terms,
                         const char *garbage)
{
    struct buffer content = {0};

    add_word(&content, ENGINE_FORMAT);
    add_batch(&content, terms);
    buffer_append_string(&content, garbage);
    write_file(f, name, &content);
}

/* A snapshot without a database. FORMAT is the first word of its file. */
static void make_snapshot(const struct fixture *f, const char *name, uint64_t format)
{
    struct buffer checked = {0};
    struct buffer content = {0};
    char meta[64];

    add_word(&checked, 1); /* The configuration: its index, its size, and itself. */
    add_word(&checked, 8);
    add_word(&checked, 0);
    add_word(&content, ENGINE_FORMAT);
    add_word(&content, crc32_add(0, checked.data, checked.size));
    buffer_append(&content, checked.data, checked.size);
    snprintf(meta, sizeof meta, "%s.meta", name);
    write_file(f, meta, &content);
    add_word(&content, format);
    add_word(&content, 0);
    write_file(f, name, &content);
    buffer_close(&checked);
}

enum state { USABLE, DAMAGED, LOSES_ENTRIES };

/* The log goes to entry LAST_INDEX of LAST_TERM. */
static void assert_log(const struct fixture *f, uint64_t last_index, uint64_t last_term,
                       enum state state)
{
    struct engine_log log;
    struct error error;

    assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_START, &log, &error), ERROR_NONE);
    if (log.last_index != last_index || log.last_term != last_term ||
        log.damaged != (state != USABLE) || log.lost != (state == LOSES_ENTRIES)) {
        fail_msg("entry %" PRIu64 " of term %" PRIu64 ", damaged %d, lost %d: %s", log.last_index,
                 log.last_term, log.damaged, log.lost, log.findings[0].text);
    }
    engine_log_close(&log);
}

/* The member got a snapshot from the leader, because it was away for too long. */
static void a_gap_before_the_snapshot_is_no_damage(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    /* The engine was killed before it removed the old segments. */
    make_segment(f, "engine/1-3", "111", "damage");
    assert_log(f, 100, 2, USABLE);
    make_segment(f, "engine/1-3", "111", "");
    /* It went on from the snapshot. */
    make_segment(f, "engine/99-102", "1222", "");
    make_segment(f, "engine/open-1", "22", "");
    assert_log(f, 104, 2, USABLE);
}

static void check_for_start(const struct fixture *f, int expected)
{
    const struct state_dir dir = {.path = f->path, .fd = f->fd};
    struct error error;

    assert_int_equal(engine_log_check(&dir, "engine", ENGINE_LOG_START, &error), expected);
}

static bool has_file(const struct fixture *f, const char *name)
{
    return faccessat(f->fd, name, F_OK, 0) == 0;
}

/* The engine would number the next entries from their end. */
static void segments_of_a_replaced_log_are_removed(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/1-3", "111", "");
    check_for_start(f, ERROR_NONE);
    assert_false(has_file(f, "engine/1-3"));
    /* A former leader has written beyond the snapshot. */
    make_segment(f, "engine/98-101", "1111", "");
    make_segment(f, "engine/102-103", "11", "");
    assert_log(f, 100, 2, USABLE);
    check_for_start(f, ERROR_NONE);
    assert_false(has_file(f, "engine/98-101") || has_file(f, "engine/102-103"));
    /* An earlier release went on from the snapshot, and closed a segment. */
    make_segment(f, "engine/1-3", "111", "");
    make_segment(f, "engine/101-102", "22", "");
    check_for_start(f, ERROR_NONE);
    assert_false(has_file(f, "engine/1-3"));
    assert_log(f, 102, 2, USABLE);
    /* The snapshot is the node's own. */
    make_segment(f, "engine/98-100", "112", "");
    check_for_start(f, ERROR_NONE);
    assert_true(has_file(f, "engine/98-100"));
    assert_log(f, 102, 2, USABLE);
}

static void record_closed(const struct fixture *f, uint64_t index)
{
    int fd = openat(f->fd, "engine/" ENGINE_COMMITTED_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_true(engine_write_flushed(fd, ENGINE_CLOSED_OFFSET, index));
    close(fd);
}

/* An earlier release has started beside the replaced log. Its entries have no index. */
static void entries_beside_a_replaced_log_are_placed_or_refused(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/96-98", "111", "");
    make_segment(f, "engine/open-1", "222", "");
    assert_log(f, 100, 2, LOSES_ENTRIES);
    record_closed(f, 98); /* A power failure has undone the record of that start. */
    assert_log(f, 100, 2, LOSES_ENTRIES);
    record_closed(f, 110); /* The segment before the open one is lost. */
    check_for_start(f, ERROR_CORRUPT);
    assert_true(has_file(f, "engine/96-98"));
    record_closed(f, 100);
    assert_log(f, 103, 2, USABLE);
    check_for_start(f, ERROR_NONE);
    assert_false(has_file(f, "engine/96-98"));
    assert_log(f, 103, 2, USABLE);
}

/* A segment with an empty entry, and then a transaction that has INDEX. Both have term 2. */
static void make_indexed_segment(const struct fixture *f, const char *name, uint64_t index)
{
    const struct engine_entry_start entry = {.format = 1,
                                             .type = ENGINE_ENTRY_FRAMES,
                                             .filename = ENGINE_DATABASE,
                                             .index = htole64(index)};
    const uint64_t header[] = {htole64(1), htole64(2), htole64((uint64_t)sizeof entry << 32 | 1)};
    struct buffer content = {0};

    add_word(&content, ENGINE_FORMAT);
    add_batch(&content, "2");
    add_word(&content, (uint64_t)crc32_add(0, &entry, sizeof entry) << 32 |
                           crc32_add(0, header, sizeof header));
    buffer_append(&content, header, sizeof header);
    buffer_append(&content, &entry, sizeof entry);
    write_file(f, name, &content);
}

static void entries_are_read_only_under_their_own_indexes(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/96-98", "111", "");
    for (uint64_t index = 101; index <= 103; index++) {
        make_indexed_segment(f, "engine/open-1", index);
        assert_log(f, index == 102 ? 102 : 100, 2, index == 102 ? USABLE : LOSES_ENTRIES);
    }
    make_indexed_segment(f, "engine/open-1", 104);
    for (uint64_t index = 101; index <= 103; index++) {
        make_indexed_segment(f, "engine/101-102", index);
        assert_log(f, index == 102 ? 104 : 100, 2, index == 102 ? USABLE : LOSES_ENTRIES);
    }
}

/* An earlier release has numbered the entries after the snapshot from the end of the replaced log. */
static void misnumbered_segments_are_not_removed(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 3);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/94-96", "111", "");
    make_indexed_segment(f, "engine/97-98", 102);
    assert_log(f, 100, 2, LOSES_ENTRIES);
    make_segment(f, "engine/97-98", "33", "");
    assert_log(f, 100, 2, LOSES_ENTRIES);
    make_segment(f, "engine/99-101", "333", "");
    assert_log(f, 100, 2, LOSES_ENTRIES);
    check_for_start(f, ERROR_CORRUPT);
    assert_true(has_file(f, "engine/97-98") && has_file(f, "engine/99-101"));
}

/* The snapshot has the last entry of the damaged segment, too. */
static void damage_up_to_the_snapshot_loses_nothing(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/98-100", "112", "damage");
    make_segment(f, "engine/101-102", "22", "");
    assert_log(f, 102, 2, DAMAGED);
}

static void an_older_snapshot_replaces_a_damaged_one(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-1-90-1", ENGINE_FORMAT);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT + 1);
    assert_log(f, 90, 1, DAMAGED);
    make_segment(f, "engine/91-101", "11111111222", "");
    assert_log(f, 101, 2, DAMAGED);
}

/* dqlite writes it, as an LZ4 frame. It is accepted unchecked. */
static void a_compressed_snapshot_is_accepted(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", 0x184d2204);
    assert_log(f, 100, 2, USABLE);
}

/* An incomplete write is harmless at the end of the log only. */
static void entries_after_an_incomplete_write_are_lost(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_segment(f, "engine/open-1", "12", "an incomplete write, as after a crash");
    assert_log(f, 2, 2, USABLE);
    make_segment(f, "engine/open-2", "2", "");
    assert_log(f, 2, 2, LOSES_ENTRIES);
}

/* Wherever they are: a segment is searched in chunks of 256 kB. */
static void entries_after_damage_are_found(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    for (size_t distance = 256 * 1024 - 48; distance <= 256 * 1024 + 16; distance += 8) {
        struct buffer content = {0};

        add_word(&content, ENGINE_FORMAT);
        add_batch(&content, "1");
        buffer_append_string(&content, "damaged!");
        while (content.size < 48 + distance) {
            add_word(&content, 0);
        }
        add_batch(&content, "2");
        write_file(f, "engine/open-1", &content);
        assert_log(f, 1, 1, LOSES_ENTRIES);
    }
}

static void assert_size(const struct fixture *f, const char *name, off_t expected)
{
    struct stat status;

    assert_int_equal(fstatat(f->fd, name, &status, 0), 0);
    assert_int_equal(status.st_size, expected);
}

/* The engine would take a third of a second to look at them. An incomplete write is left to it. */
static void zeros_are_cut_off_before_a_start(void **state)
{
    enum { ENTRIES_SIZE = 72, SEGMENT_SIZE = 1024 * 1024 };
    struct fixture *f = *state;
    const struct state_dir dir = {.path = f->path, .fd = f->fd};
    struct engine_log log;
    struct error error;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_segment(f, "engine/open-1", "12", "");
    make_segment(f, "engine/open-2", "2", "damaged!");
    assert_size(f, "engine/open-1", ENTRIES_SIZE);
    make_file(f, "engine/open-3");
    assert_int_equal(truncate_at(f, "engine/open-3", 0), 0);
    for (char name[] = "engine/open-1"; name[12] <= '3'; name[12]++) {
        assert_int_equal(truncate_at(f, name, SEGMENT_SIZE), 0);
    }
    assert_int_equal(engine_log_check(&dir, "engine", ENGINE_LOG_START, &error), ERROR_NONE);
    assert_size(f, "engine/open-1", ENTRIES_SIZE);
    assert_size(f, "engine/open-2", SEGMENT_SIZE);
    assert_size(f, "engine/open-3", 0);
    assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_START, &log, &error), ERROR_NONE);
    assert_int_equal(log.last_index, 3);
    assert_false(log.damaged);
    engine_log_close(&log);
}

/* A node that forgot a term or its vote could vote twice. */
static void a_vote_that_is_forgotten_is_damage(void **state)
{
    struct fixture *f = *state;
    struct buffer half = {0};

    make_segment(f, "engine/1-2", "23", "");
    make_metadata(f, "engine/metadata1", 5, 2);
    assert_log(f, 2, 3, DAMAGED);
    /* Term 3 was never stored, so the node hasn't voted in it. */
    make_metadata(f, "engine/metadata2", 4, 2);
    assert_log(f, 2, 3, USABLE);
    make_metadata(f, "engine/metadata2", 5, 3);
    assert_log(f, 2, 3, DAMAGED);
    make_metadata(f, "engine/metadata2", 6, 3);
    assert_log(f, 2, 3, USABLE);
    /* A crash interrupted the next write. */
    buffer_append_string(&half, "half");
    write_file(f, "engine/metadata1", &half);
    assert_log(f, 2, 3, USABLE);
}

/* For a recovery. The term must not go back, or its elections would repeat earlier ones. */
static void the_usable_part_is_copied(void **state)
{
    struct fixture *f = *state;
    struct engine_log log;
    struct error error;

    make_metadata(f, "engine/metadata1", 1, 7);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/99-102", "2223", "");
    make_segment(f, "engine/103-105", "34", "");
    assert_log(f, 104, 4, LOSES_ENTRIES);
    assert_int_equal(engine_log_read(f->fd, "engine", ENGINE_LOG_ALL, &log, &error), ERROR_NONE);
    for (unsigned i = 0; i < 2; i++) {
        const char *folder = i == 0 ? "linked" : "copied";
        struct engine_log copy;

        has_hard_links = i == 0;
        assert_int_equal(mkdirat(f->fd, folder, 0700), 0);
        assert_int_equal(engine_log_copy(&log, f->fd, "engine", folder, &error), ERROR_NONE);
        has_hard_links = true;
        assert_int_equal(engine_log_read(f->fd, folder, ENGINE_LOG_ALL, &copy, &error), ERROR_NONE);
        assert_int_equal(copy.n_findings, 0);
        assert_int_equal(copy.snapshot_index, 100);
        assert_int_equal(copy.last_index, 104);
        assert_int_equal(copy.last_term, 4);
        assert_int_equal(copy.term, 7);
        engine_log_close(&copy);
    }
    engine_log_close(&log);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

/* Version 6 was in metadata2, and may have had a vote. */
static void a_lost_vote_is_not_given_again(void **state)
{
    struct fixture *f = *state;
    const struct state_dir dir = {.path = f->path, .fd = f->fd};
    uint64_t words[ENGINE_METADATA_WORDS];
    struct error error;
    int fd;

    make_metadata(f, "engine/metadata1", 5, 2);
    make_segment(f, "engine/1-2", "12", "");
    assert_int_equal(engine_log_check(&dir, "engine", ENGINE_LOG_START, &error), ERROR_NONE);
    fd = openat(f->fd, "engine/metadata1", O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(fd, words, sizeof words), sizeof words);
    close(fd);
    assert_int_equal(le64toh(words[2]), 2);
    assert_int_equal(words[3], UINT64_MAX);
}

static void entries_before_a_missing_segment_stay(void **state)
{
    struct fixture *f = *state;

    make_metadata(f, "engine/metadata1", 1, 2);
    make_snapshot(f, "engine/snapshot-2-100-1", ENGINE_FORMAT);
    make_segment(f, "engine/100-102", "222", "");
    make_segment(f, "engine/105-106", "22", "");
    assert_log(f, 102, 2, LOSES_ENTRIES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_snapshot_that_was_cut_off_is_none),
        TEST(much_damage_is_told_in_part),
        TEST(the_newer_one_of_two_terms_counts),
        TEST(a_gap_before_the_snapshot_is_no_damage),
        TEST(segments_of_a_replaced_log_are_removed),
        TEST(entries_beside_a_replaced_log_are_placed_or_refused),
        TEST(entries_are_read_only_under_their_own_indexes),
        TEST(misnumbered_segments_are_not_removed),
        TEST(damage_up_to_the_snapshot_loses_nothing),
        TEST(an_older_snapshot_replaces_a_damaged_one),
        TEST(a_compressed_snapshot_is_accepted),
        TEST(entries_after_an_incomplete_write_are_lost),
        TEST(entries_after_damage_are_found),
        TEST(zeros_are_cut_off_before_a_start),
        TEST(a_lost_vote_is_not_given_again),
        TEST(entries_before_a_missing_segment_stay),
        TEST(a_vote_that_is_forgotten_is_damage),
        TEST(the_usable_part_is_copied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
