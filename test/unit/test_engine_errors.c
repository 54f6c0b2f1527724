/* The engine's reaction to errors of the disk and to lack of memory: it tries again, or ends the
 * process with a message. */
#include "base/crc32.h"
#include "engine/extensions/entry_index.h"
#include "engine/extensions/flushed.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/raft_rig.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

static const char *_Atomic unopenable; /* Files with this text in their path; NULL: none. */
static atomic_bool folders_are_full;   /* No file gets a new name. */
static atomic_bool lacks_memory;
static atomic_bool counts_gaps;
static atomic_uint n_gaps;

WRAPPED(int, uv_fs_open, uv_loop_t *loop, uv_fs_t *request, const char *path, int flags, int mode,
        uv_fs_cb done);
WRAPPED(int, uv_fs_rename, uv_loop_t *loop, uv_fs_t *request, const char *from, const char *to,
        uv_fs_cb done);
WRAPPED(int, linkat, int from_fd, const char *from, int to_fd, const char *to, int flags);
WRAPPED(void *, aligned_alloc, size_t alignment, size_t size);
WRAPPED(int, unlinkat, int folder_fd, const char *name, int flags);
WRAPPED(int, uv_fs_unlink, uv_loop_t *loop, uv_fs_t *request, const char *path, uv_fs_cb done);

int __wrap_uv_fs_open(uv_loop_t *loop, uv_fs_t *request, const char *path, int flags, int mode,
                      uv_fs_cb done)
{
    const char *text = unopenable;

    if (text != NULL && strstr(path + strlen(rig.folder), text) != NULL) {
        return UV_EMFILE;
    }
    if (folders_are_full && (flags & O_CREAT) != 0) {
        return UV_ENOSPC;
    }
    return __real_uv_fs_open(loop, request, path, flags, mode, done);
}

int __wrap_uv_fs_rename(uv_loop_t *loop, uv_fs_t *request, const char *from, const char *to,
                        uv_fs_cb done)
{
    return folders_are_full ? UV_ENOSPC : __real_uv_fs_rename(loop, request, from, to, done);
}

int __wrap_linkat(int from_fd, const char *from, int to_fd, const char *to, int flags)
{
    if (folders_are_full) {
        errno = ENOSPC;
        return -1;
    }
    return __real_linkat(from_fd, from, to_fd, to, flags);
}

void *__wrap_aligned_alloc(size_t alignment, size_t size)
{
    return lacks_memory ? NULL : __real_aligned_alloc(alignment, size);
}

/* Counts the gaps between closed segments that a crash at this moment would leave. */
static void count_gaps(void)
{
    unsigned long long last = 0;
    char pattern[256];
    glob_t found;

    if (!counts_gaps) {
        return;
    }
    assert_true(snprintf(pattern, sizeof pattern, "%s/0*", rig.folder) < (int)sizeof pattern);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char *dash;

        n_gaps += strtoull(strrchr(found.gl_pathv[i], '/') + 1, &dash, 10) > last + 1;
        last = strtoull(dash + 1, NULL, 10);
    }
    globfree(&found);
}

int __wrap_unlinkat(int folder_fd, const char *name, int flags)
{
    count_gaps();
    return __real_unlinkat(folder_fd, name, flags);
}

int __wrap_uv_fs_unlink(uv_loop_t *loop, uv_fs_t *request, const char *path, uv_fs_cb done)
{
    count_gaps();
    return __real_uv_fs_unlink(loop, request, path, done);
}

/* Renames the files that begin with FROM, so that they begin with TO. */
static void rename_files(const char *from, const char *to)
{
    char text[256];
    glob_t found;

    assert_int_equal(chdir(rig.folder), 0);
    (void)snprintf(text, sizeof text, "%s*", from);
    assert_int_equal(glob(text, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        (void)snprintf(text, sizeof text, "%s%s", to, found.gl_pathv[i] + strlen(from));
        assert_int_equal(rename(found.gl_pathv[i], text), 0);
    }
    globfree(&found);
}

/* -- Term and vote -------------------------------------------------------------- */

static void first_election_needs_no_new_file(void)
{
    rig_start("123");
    folders_are_full = true;
    rig_request_vote(2, 2, 1, 1);
    assert_true(rig.sent[2].vote_granted);
    folders_are_full = false;
    rig_stop();
    rig_start(NULL);
    assert_int_equal(rig.raft->current_term, 2);
    assert_int_equal(rig.raft->voted_for, 2);
}

static void term_cant_be_stored(void)
{
    rig_start("123");
    unopenable = "metadata";
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1);
}

static void vote_cant_be_stored(void)
{
    rig_start("123");
    unopenable = "metadata";
    rig_request_vote(2, 1, 1, 1);
}

static void term_that_wasnt_stored_is_taken_from_the_log(void)
{
    rig_start("123");
    rename_files("metadata", "old");
    RIG_APPEND(.term = 3, .previous = 1, .previous_term = 1, .commit = 1, .entries = {{3, NULL}});
    rig_stop();
    rename_files("metadata", "new");
    rename_files("old", "metadata");
    rig_start(NULL);
    assert_int_equal(rig.raft->current_term, 3);
    rig_request_vote(3, 3, 2, 3);
    assert_false(rig.sent[3].vote_granted);
}

/* -- The log and the database --------------------------------------------------- */

static void replaced_entries_cant_be_removed(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, NULL}, {2, NULL}});
    unopenable = "tmp-";
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2, .commit = 1, .entries = {{3, NULL}});
}

/* The segments are 1-1, 2-3, 4-5 and so on. */
static void truncation_never_leaves_a_gap(void)
{
    static const raft_index kept[] = {7, 2}; /* The end of a segment, and the middle of one. */

    rig_start("123");
    for (raft_index last = 1; last < 13; last += 2) {
        RIG_APPEND(.term = 2, .previous = last, .previous_term = last == 1 ? 1 : 2, .commit = 1,
                   .entries = {{2, NULL}, {2, NULL}});
        rig_stop();
        rig_start(NULL);
    }
    for (unsigned i = 0; i < 2; i++) {
        counts_gaps = true;
        RIG_APPEND(.term = 3 + i, .previous = kept[i], .previous_term = 2, .commit = 1,
                   .entries = {{3 + i, NULL}});
        counts_gaps = false;
        assert_int_equal(n_gaps, 0);
        rig_stop();
        rig_start(NULL);
        assert_int_equal(rig.raft->last_stored, kept[i] + 1);
    }
}

/* The daemon's reader would refuse the file, but the rig starts the engine without it. */
static void entry_is_loaded_under_another_index(void)
{
    struct {
        uint64_t format;
        uint32_t sums[2];
        uint64_t header[3];
        struct engine_entry_start entry;
    } segment = {
        .format = htole64(1),
        .header = {htole64(1), htole64(1), htole64((uint64_t)sizeof segment.entry << 32 | 1)},
        .entry = {.type = ENGINE_ENTRY_FRAMES, .filename = ENGINE_DATABASE, .index = htole64(3)},
    };
    int fd;

    segment.sums[0] = htole32(crc32_add(0, segment.header, sizeof segment.header));
    segment.sums[1] = htole32(crc32_add(0, &segment.entry, sizeof segment.entry));
    rig_start("123");
    rig_stop();
    assert_int_equal(chdir(rig.folder), 0);
    fd = open("open-9", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, &segment, sizeof segment), sizeof segment);
    close(fd);
    rig_start(NULL);
}

static void end_of_closed_segments_is_recorded(void)
{
    int fd;

    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1, .entries = {{2, NULL}});
    assert_int_equal(chdir(rig.folder), 0);
    fd = open(ENGINE_COMMITTED_FILE, O_RDONLY | O_CLOEXEC);
    assert_int_equal(engine_read_flushed(fd, ENGINE_CLOSED_OFFSET), 1);
    rig_stop();
    assert_int_equal(engine_read_flushed(fd, ENGINE_CLOSED_OFFSET), 2);
    close(fd);
}

static void segment_cant_be_closed(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1, .entries = {{2, NULL}});
    unopenable = "open-1";
    rig_take_snapshots();
    RIG_APPEND(.term = 2, .previous = 2, .previous_term = 2, .commit = 2);
    rig_tick(1);
}

/* Writing to the segment after a snapshot takes a new descriptor. */
static void descriptors_run_out(void)
{
    rig_start("123");
    rig_take_snapshots();
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 2, .entries = {{2, NULL}});
    rig_tick(1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0}), 0);
    RIG_APPEND(.term = 2, .previous = 2, .previous_term = 2, .commit = 2, .entries = {{2, NULL}});
}

/* The limit is less than a block of the log, and leaves room for the message. */
static void configuration_cant_be_written(void)
{
    rig_start("123");
    rig_elect();
    rig_respond(2, 0, 2);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){500, 500}), 0);
    assert_int_equal(rig_remove(3), 0);
    assert_string_equal(rig_voters(), "123");
}

static void replaced_entry_returns_while_it_is_written(void)
{
    rig_start("123");
    rig.is_paused = true;
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .entries = {{2, NULL}});
    RIG_APPEND(.term = 3, .previous = 1, .previous_term = 1, .entries = {{3, NULL}});
    rig.is_paused = false;
    RIG_APPEND(.term = 4, .previous = 1, .previous_term = 1, .commit = 2, .entries = {{2, NULL}});
}

/* The stop cancels the writes of an applied entry and of a configuration. */
static void leader_stops_ahead_of_its_disk(void)
{
    rig_start("123");
    rig.is_paused = true;
    rig_elect();
    rig_respond(2, 0, 2);
    rig_respond(3, 0, 2);
    assert_int_equal(rig.raft->last_applied, 2);
    assert_int_equal(rig_remove(4), 0);
    rig_stop();
}

static void memory_for_a_write_runs_out(void)
{
    rig_start("123");
    lacks_memory = true;
    rig_elect();
}

static void entry_cant_be_applied(void)
{
    rig_start("123");
    rig.database_fails = true;
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 2, .entries = {{2, NULL}});
}

/* -- Snapshots ------------------------------------------------------------------ */

static void leaders_snapshot_cant_be_stored(void)
{
    rig_start("123");
    folders_are_full = true;
    rig_install_snapshot(1, 20);
}

#if !defined(LBSTATE_ENGINE_COWSQL)

static void leaders_snapshot_is_stored_once_there_is_space(void)
{
    leaders_snapshot_cant_be_stored();
    rig_tick(5000);
    RIG_APPEND(.term = 1, .previous = 20, .previous_term = 1, .commit = 20);
    assert_int_equal(rig.sent[2].acknowledged, 0);
    folders_are_full = false;
    rig_tick(5000);
    assert_int_equal(rig.sent[2].acknowledged, 20);
    RIG_APPEND(.term = 1, .previous = 20, .previous_term = 1, .commit = 21, .entries = {{1, NULL}});
    assert_int_equal(rig.raft->last_applied, 21);
    rig_stop();
    rig_start(NULL);
    assert_int_equal(rig.raft->last_stored, 21);
}

static void node_stops_during_an_attempt_to_store_the_snapshot(void)
{
    leaders_snapshot_cant_be_stored();
    rig.is_paused = true;
    rig_tick(5000);
    rig_stop();
    folders_are_full = false;
    rig_start(NULL);
    assert_int_equal(rig.raft->last_stored, 1);
}

#endif

static void leaders_snapshot_cant_be_loaded(void)
{
    rig_start("123");
    rig.database_fails = true;
    rig_install_snapshot(2, 20);
}

/* The node leads in term 3, with a snapshot up to entry 20 and the committed entry 21. */
static void lead_with_snapshot(void)
{
    rig_start("123");
    rig_install_snapshot(2, 20);
    rig_elect();
    rig_respond(2, 0, 21);
}

/* Member 3 has only entry 1. */
static void reject_heartbeat(void)
{
    rig_respond(2, 0, 21);
    rig_tick(RIG_ELECTION_MS / 4);
    rig_respond(3, rig.sent[3].previous, 1);
}

static void assert_snapshot_is_sent(raft_index index, raft_term term)
{
    for (unsigned i = 0; i < 10 && rig.sent[3].n_snapshots == 0; i++) {
        reject_heartbeat();
    }
    assert_int_equal(rig.sent[3].snapshot_index, index);
    assert_int_equal(rig.sent[3].snapshot_term, term);
}

/* The disk has a snapshot a moment before Raft knows of it. */
static void newer_snapshot_is_sent_with_its_own_term(void)
{
    lead_with_snapshot();
    rename_files("snapshot-2-20", "snapshot-3-21");
    assert_snapshot_is_sent(21, 3);
}

static void lost_snapshot_is_sent_again(void)
{
    lead_with_snapshot();
    assert_snapshot_is_sent(20, 2);
    rig.sent[3].n_snapshots = 0;
    assert_snapshot_is_sent(20, 2);
    assert_int_equal(rig.sent[3].n_snapshots, 1);
}

static void unreadable_snapshot_is_read_again(void)
{
    lead_with_snapshot();
    unopenable = "snapshot-";
    reject_heartbeat();
    unopenable = NULL;
    assert_snapshot_is_sent(20, 2);
}

static void missing_snapshot_is_replaced(void)
{
    lead_with_snapshot();
    rename_files("snapshot", "away");
    reject_heartbeat();
    rig_tick(1);
    assert_int_equal(rig_remove(4), 0); /* A snapshot needs a further entry. */
    for (unsigned i = 0; i < 20 && rig.sent[3].n_snapshots == 0; i++) {
        rig_respond(2, 0, raft_last_index(rig.raft));
        rig_tick(RIG_ELECTION_MS / 4);
        rig_respond(3, rig.sent[3].previous, 1);
    }
    assert_in_range(rig.sent[3].snapshot_index, 21, 22);
}

static void member_is_removed_while_its_snapshot_is_read(void)
{
    lead_with_snapshot();
    rig.is_paused = true;
    reject_heartbeat();
    rig.is_paused = false;
    assert_int_equal(rig_remove(3), 0);
    assert_int_equal(rig.sent[3].n_snapshots, 0);
}

static void node_stops_while_a_snapshot_is_read(void)
{
    lead_with_snapshot();
    rig.is_paused = true;
    reject_heartbeat();
    rig_stop();
    assert_int_equal(rig.sent[3].n_snapshots, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(first_election_needs_no_new_file, 0, ""),
        RIG_TEST(term_cant_be_stored, EX_TEMPFAIL, "storing the term"),
        RIG_TEST(vote_cant_be_stored, EX_TEMPFAIL, "storing the vote"),
        RIG_TEST(term_that_wasnt_stored_is_taken_from_the_log, 0, "Raising the stored term"),
        RIG_TEST(replaced_entries_cant_be_removed, EX_TEMPFAIL, "removing replaced entries"),
        RIG_TEST(truncation_never_leaves_a_gap, 0, ""),
        RIG_TEST(entry_is_loaded_under_another_index, EX_TEMPFAIL, "belongs at another index"),
        RIG_TEST(end_of_closed_segments_is_recorded, 0, ""),
        RIG_TEST(segment_cant_be_closed, EX_TEMPFAIL, "closing a segment"),
        RIG_TEST(descriptors_run_out, EX_TEMPFAIL, "appending to the log"),
        RIG_TEST(configuration_cant_be_written, EX_TEMPFAIL, "writing the log"),
        RIG_TEST(replaced_entry_returns_while_it_is_written, EX_TEMPFAIL, "still in use"),
        RIG_TEST(memory_for_a_write_runs_out, EX_TEMPFAIL, "allocating memory"),
        RIG_TEST(entry_cant_be_applied, EX_TEMPFAIL, "applying an entry"),
        RIG_TEST(leader_stops_ahead_of_its_disk, 0, ""),
#if defined(LBSTATE_ENGINE_COWSQL)
        RIG_TEST(leaders_snapshot_cant_be_stored, EX_TEMPFAIL, "storing the leader's snapshot"),
#else
        RIG_TEST(leaders_snapshot_cant_be_stored, 0, "Failed storing the leader's snapshot"),
        RIG_TEST(leaders_snapshot_is_stored_once_there_is_space, 0, ""),
        RIG_TEST(node_stops_during_an_attempt_to_store_the_snapshot, 0, ""),
#endif
        RIG_TEST(leaders_snapshot_cant_be_loaded, EX_TEMPFAIL, "loading the leader's snapshot"),
        RIG_TEST(newer_snapshot_is_sent_with_its_own_term, 0, ""),
        RIG_TEST(lost_snapshot_is_sent_again, 0, ""),
        RIG_TEST(unreadable_snapshot_is_read_again, 0, "Failed reading the snapshot"),
        RIG_TEST(missing_snapshot_is_replaced, 0, "Failed reading the snapshot"),
        RIG_TEST(member_is_removed_while_its_snapshot_is_read, 0, ""),
        RIG_TEST(node_stops_while_a_snapshot_is_read, 0, ""),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
