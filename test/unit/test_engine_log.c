/* The engine's files, read without it: how far a log goes, each kind of damage, and the way back. The
 * log is a real one: more than 1,024 changes, so that there is a snapshot, copied while the engine
 * runs, as a crash would leave it. */
#include "base/clock.h"
#include "base/crc32.h"
#include "db/tx.h"
#include "engine/extensions/flushed.h"
#include "node/engine_log.h"
#include "node/engine_segment.h"
#include "node/node.h"
#include "node/recovery.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"
#include "test/lib/temp_dir.h"

#include <dirent.h>
#include <endian.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Changes: the first ones, until there is a snapshot; then as many that only a closed segment has, and as
 * many that only the open one has. */
#define N_MAX    4000
#define N_BEHIND 20

/* LeakSanitizer asks for this. The engine doesn't free all of a node that is made and never started,
 * as for a recovery. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:libcowsql.so\nleak:libdqlite.so\nleak:libuv.so\n";
}

static char *parent;
static char origin[512]; /* The state directory that the others are copies of. */
static int64_t n_changes;
static struct engine_log whole;

static const struct db_context background = DB_CONTEXT_BACKGROUND;

/* -- A database ---------------------------------------------------------------- */

static struct node *start(const char *dir)
{
    const struct node_options options = {.state_dir = dir, .latency_ms = NODE_LATENCY_MS_MIN};
    struct error error = ERROR_INIT;
    struct node *node;

    if (node_start(&options, &node, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    return node;
}

/* Once the node leads. */
static struct db_conn *connect_to(const struct node *node)
{
    const struct db_conn_options options = {.address = node_address(node)};
    struct error error;
    struct db_conn *conn;

    for (;;) {
        int code = db_conn_open(&options, &background, &conn, &error);

        if (code == ERROR_NONE) {
            return conn;
        }
        assert_true(error_may_retry((enum error_code)code));
    }
}

static void run_sql(struct db_conn *conn, const char *sql)
{
    struct error error = ERROR_INIT;

    if (db_conn_exec_sql(conn, &background, sql, NULL, &error) != ERROR_NONE) {
        fail_msg("%s: %s", sql, error.message);
    }
}

/* The number of the last change that DIR has, which must start. */
static int64_t last_change(const char *dir)
{
    struct node *node = start(dir);
    struct db_conn *conn = connect_to(node);
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct db_rows rows;
    int64_t last;

    if (db_conn_query_sql(conn, &background, "SELECT n FROM t", 1, &arena, &rows, &error) !=
        ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    last = rows.values[0].integer;
    arena_close(&arena);
    db_conn_close(conn);
    node_stop(node, ENGINE_STOP_MS);
    return last;
}

/* -- Files ------------------------------------------------------------------------ */

/* The last file of the engine's folder, by name, that begins with PREFIX and ends in SUFFIX. */
static void find_file(const char *dir, const char *prefix, const char *suffix, char out[1024])
{
    char folder[600];
    char best[256] = "";
    struct dirent *entry;
    DIR *files;

    snprintf(folder, sizeof folder, "%s/engine", dir);
    files = opendir(folder);
    assert_non_null(files);
    while ((entry = readdir(files)) != NULL) {
        size_t size = strlen(entry->d_name);

        if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 && size >= strlen(suffix) &&
            strcmp(entry->d_name + size - strlen(suffix), suffix) == 0 &&
            strcmp(entry->d_name, best) > 0) {
            snprintf(best, sizeof best, "%s", entry->d_name);
        }
    }
    closedir(files);
    snprintf(out, 1024, "%s/%s", folder, best);
    if (best[0] == '\0') {
        out[0] = '\0';
    }
}

static void copy(const char *from, const char *to)
{
    char command[2200];

    snprintf(command, sizeof command, "cp -r --sparse=always '%s' '%s'", from, to);
    assert_int_equal(system(command), 0);
}

static void change_bytes(const char *path, off_t offset, size_t size)
{
    unsigned char *bytes = malloc(size);
    int fd = open(path, O_RDWR | O_CLOEXEC);

    assert_non_null(bytes);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, bytes, size, offset), size);
    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= (unsigned char)(0xa5 + i);
    }
    assert_int_equal(pwrite(fd, bytes, size, offset), size);
    close(fd);
    free(bytes);
}

static off_t size_of(const char *path)
{
    struct stat status;

    assert_int_equal(stat(path, &status), 0);
    return status.st_size;
}

/* -- The origin --------------------------------------------------------------------- */

static void read_log(const char *dir, enum engine_log_depth depth, struct engine_log *ret_log)
{
    struct error error = ERROR_INIT;
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    assert_true(fd >= 0);
    if (engine_log_read(fd, "engine", depth, ret_log, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    close(fd);
}

static void change(struct db_conn *conn)
{
    char sql[64];

    n_changes++;
    snprintf(sql, sizeof sql, "UPDATE t SET n = %" PRId64, n_changes);
    run_sql(conn, sql);
}

static int make_origin(void **state)
{
    char running[512];
    char meta[1024] = "";
    struct db_conn *conn;
    struct node *node;

    (void)state;
    parent = temp_dir_new();
    snprintf(running, sizeof running, "%s/running", parent);
    snprintf(origin, sizeof origin, "%s/origin", parent);
    node = start(running);
    db_replica_allow_deltas(node_replica(node)); /* So small a log is kept from its first entry. */
    conn = connect_to(node);
    run_sql(conn, "CREATE TABLE t (n INTEGER, filler BLOB)");
    run_sql(conn, "INSERT INTO t VALUES (0, zeroblob(20000))");
    while (meta[0] == '\0' && n_changes < N_MAX) {
        change(conn);
        find_file(running, "snapshot-", ".meta", meta);
    }
    assert_true(meta[0] != '\0');
    for (int i = 0; i < N_BEHIND; i++) {
        change(conn);
    }
    /* A start closes the open segment. */
    db_conn_close(conn);
    node_stop(node, ENGINE_STOP_MS);
    node = start(running);
    conn = connect_to(node);
    for (int i = 0; i < N_BEHIND; i++) {
        change(conn);
    }
    copy(running, origin);
    db_conn_close(conn);
    node_stop(node, ENGINE_STOP_MS);
    read_log(origin, ENGINE_LOG_ALL, &whole);
    return 0;
}

static int remove_origin(void **state)
{
    (void)state;
    engine_log_close(&whole);
    temp_dir_remove(parent);
    return 0;
}

/* -- Tests ---------------------------------------------------------------------------- */

static void checksum_is_that_of_the_engine(void **state)
{
    static const char digits[] = "123456789";

    (void)state;
    /* CRC-32/MPEG-2 with 0 for a start. */
    assert_int_equal(crc32_add(0, digits, 9), 0x89a1897f);
    assert_int_equal(crc32_add(crc32_add(0, digits, 4), digits + 4, 5), 0x89a1897f);
}

/* Long data takes another way than single bytes. */
static void checksum_is_the_same_for_any_size_and_alignment(void **state)
{
    unsigned char data[700];

    (void)state;
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (unsigned char)(i * i * 31 + i / 3);
    }
    for (size_t start = 0; start < 17; start++) {
        uint32_t crc = 0xdeadbeef;

        for (size_t size = 0; start + size < sizeof data; size++) {
            assert_int_equal(crc32_add(0xdeadbeef, data + start, size), crc);
            crc = crc32_add(crc, data + start + size, 1);
        }
    }
}

static void whole_log_is_read_to_its_end(void **state)
{
    struct engine_log log;

    (void)state;
    assert_false(whole.damaged);
    assert_false(whole.lost);
    assert_int_equal(whole.n_findings, 0);
    assert_true(whole.snapshot_index > 0);
    assert_true(whole.last_index > whole.snapshot_index);
    assert_true(whole.last_index > (uint64_t)n_changes);
    assert_true(whole.last_term > 0);
    read_log(origin, ENGINE_LOG_POSITION, &log);
    assert_int_equal(log.last_index, whole.last_index);
    assert_int_equal(log.last_term, whole.last_term);
    engine_log_close(&log);
}

static void missing_folder_is_an_empty_log(void **state)
{
    struct error error = ERROR_INIT;
    struct engine_log log;

    (void)state;
    assert_int_equal(engine_log_read(AT_FDCWD, "/nonexistent", ENGINE_LOG_ALL, &log, &error),
                     ERROR_NONE);
    assert_int_equal(log.last_index, 0);
    assert_false(log.damaged);
    engine_log_close(&log);
}

/* Where the entries of an open segment end. */
static off_t end_of_entries(const char *path)
{
    off_t size = size_of(path);
    char *bytes = malloc((size_t)size);
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    assert_non_null(bytes);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, bytes, (size_t)size, 0), size);
    while (size > 0 && bytes[size - 1] == '\0') {
        size--;
    }
    close(fd);
    free(bytes);
    return size;
}

/* The open segment that has entries. */
static void find_open(const char *dir, char out[1024])
{
    char name[16];

    for (int i = 1; i < 100; i++) {
        snprintf(name, sizeof name, "open-%d", i);
        find_file(dir, name, "", out);
        if (out[0] != '\0' && end_of_entries(out) > 0) {
            return;
        }
    }
    fail_msg("no open segment has entries");
}

static void write_half_a_batch(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    /* As of a write that didn't end: words, and no batch. */
    change_bytes(path, (end_of_entries(path) / 4096 + 1) * 4096, 600);
}

static void damage_open_middle(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    change_bytes(path, end_of_entries(path) / 2, 1);
}

static void truncate_open(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    assert_int_equal(truncate(path, end_of_entries(path) / 2), 0);
}

static void truncate_closed(const char *dir)
{
    char path[1024];

    find_file(dir, "0", "", path);
    assert_int_equal(truncate(path, size_of(path) / 2), 0);
}

static void empty_closed(const char *dir)
{
    char path[1024];

    find_file(dir, "0", "", path);
    assert_int_equal(truncate(path, 0), 0);
}

/* The last closed one has an entry more than its name says. */
static void rename_closed(const char *dir)
{
    char path[1024];
    char name[1100];
    uint64_t first;
    uint64_t last;

    find_file(dir, "0", "", path);
    assert_int_equal(sscanf(strrchr(path, '/'), "/%" SCNu64 "-%" SCNu64, &first, &last), 2);
    snprintf(name, sizeof name, "%.*s/%016" PRIu64 "-%016" PRIu64, (int)(strrchr(path, '/') - path),
             path, first, last - 1);
    assert_int_equal(rename(path, name), 0);
}

static void damage_closed(const char *dir)
{
    char path[1024];

    find_file(dir, "0", "", path);
    change_bytes(path, size_of(path) / 2, 64);
}

/* The snapshot has what the first segment did. */
static void damage_first(const char *dir)
{
    char path[1024];

    find_file(dir, "0000000000000001-", "", path);
    change_bytes(path, 20, 8);
}

static void remove_snapshots_and_first(const char *dir)
{
    char path[1024];

    for (;;) {
        find_file(dir, "snapshot-", "", path);
        if (path[0] == '\0') {
            break;
        }
        assert_int_equal(unlink(path), 0);
    }
    find_file(dir, "0000000000000001-", "", path);
    assert_int_equal(unlink(path), 0);
}

static void damage_snapshot(const char *dir)
{
    char path[1024];

    find_file(dir, "snapshot-", ".meta", path);
    path[strlen(path) - strlen(".meta")] = '\0';
    change_bytes(path, size_of(path) / 2, 64);
}

static void truncate_snapshot(const char *dir)
{
    char path[1024];

    find_file(dir, "snapshot-", ".meta", path);
    path[strlen(path) - strlen(".meta")] = '\0';
    assert_int_equal(truncate(path, size_of(path) / 2), 0);
}

static void damage_snapshot_meta(const char *dir)
{
    char path[1024];

    find_file(dir, "snapshot-", ".meta", path);
    change_bytes(path, 40, 1);
}

static void damage_metadata(const char *dir)
{
    char path[1024];

    find_file(dir, "metadata", "", path);
    change_bytes(path, 0, 24);
}

/* A term that no elections have led to. */
static void raise_term(const char *dir)
{
    const uint64_t term = htole64(UINT64_C(1) << 40);

    for (unsigned i = 1; i <= 2; i++) {
        char path[1024];
        int fd;

        snprintf(path, sizeof path, "%s/engine/metadata%u", dir, i);
        fd = open(path, O_WRONLY | O_CLOEXEC);
        if (fd >= 0) {
            assert_int_equal(pwrite(fd, &term, sizeof term, 16), sizeof term);
            close(fd);
        }
    }
}

static void remove_metadata(const char *dir)
{
    char path[1024];

    for (;;) {
        find_file(dir, "metadata", "", path);
        if (path[0] == '\0') {
            break;
        }
        assert_int_equal(unlink(path), 0);
    }
}

static void remove_open(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    assert_int_equal(unlink(path), 0);
}

static void empty_open(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    assert_int_equal(truncate(path, 0), 0);
}

static void remove_closed(const char *dir)
{
    char path[1024];

    find_file(dir, "0", "", path);
    assert_int_equal(unlink(path), 0);
}

/* The file isn't flushed, so a power failure can leave it empty. */
static void empty_committed(const char *dir)
{
    char path[1024];

    find_file(dir, "committed", "", path);
    assert_int_equal(truncate(path, 0), 0);
}

/* Only the indexes in the later entries show it. */
static void remove_closed_unrecorded(const char *dir)
{
    remove_closed(dir);
    empty_committed(dir);
}

/* It looks like an incomplete write, but was acknowledged. */
static void damage_last_entry(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    change_bytes(path, end_of_entries(path) - 1, 1);
}

static void clear_block(const char *path, off_t block)
{
    static const char zeros[4096];
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    assert_int_equal(pwrite(fd, zeros, sizeof zeros, block * 4096), sizeof zeros);
    close(fd);
}

static void lose_first_block(const char *dir)
{
    char path[1024];

    find_open(dir, path);
    clear_block(path, 0);
}

/* The first write to a new segment had SIZE bytes, and its first block didn't reach the disk. */
static void tear_new_segment(const char *dir, off_t size)
{
    char used[1024];
    char path[1024];

    find_open(dir, used);
    snprintf(path, sizeof path, "%s/engine/open-99", dir);
    copy(used, path);
    clear_block(path, 0);
    assert_int_equal(truncate(path, size), 0);
    assert_int_equal(truncate(path, size_of(used)), 0);
}

static void tear_first_batch(const char *dir)
{
    tear_new_segment(dir, 8192);
}

static void tear_first_batches(const char *dir)
{
    tear_new_segment(dir, 65536);
}

/* The entries were acknowledged, but a power failure has left an old record of that. A torn write of
 * several batches leaves the same files. */
static void lose_middle_block(const char *dir)
{
    const struct engine_flushed old = {.index = 1, .inverted = ~UINT64_C(1)};
    char path[1024];
    int fd;

    find_open(dir, path);
    clear_block(path, 5);
    find_file(dir, "committed", "", path);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, &old, sizeof old, ENGINE_FLUSHED_OFFSET), sizeof old);
    close(fd);
}

/* What is behind the damage is lost, or nothing: the snapshot has it, or the log behind an older
 * one. */
enum loss { LOSS_NONE, LOSS_SOME, LOSS_ALL };

static const struct damage_case {
    const char *name;
    void (*damage)(const char *dir);
    bool starts;      /* The engine may start on it. */
    const char *file; /* What the message names. */
    const char *text;
    enum loss loss;
} damage_cases[] = {
    {"half a batch", write_half_a_batch, true, "open-",
     "the last write is incomplete after a crash", LOSS_NONE},
    {"new segment, one batch", tear_first_batch, true, "open-99", "never acknowledged", LOSS_NONE},
    {"new segment, batches", tear_first_batches, true, "open-99", "never acknowledged", LOSS_NONE},
    {"open segment, first block", lose_first_block, false, "open-", "first block", LOSS_SOME},
    {"open segment, middle block", lose_middle_block, false, "open-", "checksum", LOSS_SOME},
    {"open segment, last entry", damage_last_entry, false, "open-", "checksum", LOSS_SOME},
    {"open segment gone", remove_open, false, "committed", "are missing", LOSS_SOME},
    {"open segment, empty", empty_open, false, "committed", "are missing", LOSS_SOME},
    {"closed segment gone", remove_closed, false, "open-", "are missing", LOSS_SOME},
    {"closed segment and record gone", remove_closed_unrecorded, false, "open-", "are missing",
     LOSS_SOME},
    {"open segment, middle", damage_open_middle, false, "open-", "checksum", LOSS_SOME},
    {"open segment, cut", truncate_open, false, "open-", "incomplete", LOSS_SOME},
    {"closed segment, cut", truncate_closed, false, "0", "incomplete", LOSS_SOME},
    {"closed segment, empty", empty_closed, false, "0", "empty", LOSS_SOME},
    {"closed segment, name", rename_closed, false, "0", "number of entries differs", LOSS_SOME},
    {"closed segment, entries", damage_closed, false, "0", "checksum", LOSS_SOME},
    {"segment before the snapshot", damage_first, false, "0", "header", LOSS_NONE},
    {"first segment gone", remove_snapshots_and_first, false, "0", "missing", LOSS_ALL},
    {"snapshot, database", damage_snapshot, false, "snapshot-", "damaged", LOSS_NONE},
    {"snapshot, cut", truncate_snapshot, false, "snapshot-", "incomplete", LOSS_NONE},
    {"snapshot, configuration", damage_snapshot_meta, false, "snapshot-", "checksum", LOSS_NONE},
    {"metadata", damage_metadata, false, "metadata", "damaged", LOSS_NONE},
    {"metadata with a wrong term", raise_term, false, "metadata", "Raft's term there is",
     LOSS_NONE},
    {"metadata gone", remove_metadata, false, "metadata", "missing", LOSS_NONE},
};

static void assert_finding(const struct damage_case *c, const struct engine_log *log)
{
    for (size_t i = 0; i < log->n_findings; i++) {
        if (strncmp(log->findings[i].file, c->file, strlen(c->file)) == 0 &&
            strstr(log->findings[i].text, c->text) != NULL) {
            return;
        }
    }
    fail_msg("%s: %zu findings, the first is %s: %s", c->name, log->n_findings,
             log->findings[0].file, log->findings[0].text);
}

/* The way back: a cluster of one of what can be used. */
static void assert_recovers(const struct damage_case *c, const char *dir,
                            const struct engine_log *log)
{
    char backup[RECOVERY_BACKUP_SIZE];
    struct error error = ERROR_INIT;
    struct identity identity;
    struct state_dir state;
    int64_t last;

    assert_int_equal(state_dir_open(dir, &state, &error), ERROR_NONE);
    assert_int_equal(identity_load(&state, &identity, &error), ERROR_NONE);
    /* The second copy replaces the first. */
    if (recovery_prepare(&state, &identity, log, &error) != ERROR_NONE ||
        recovery_prepare(&state, &identity, log, &error) != ERROR_NONE ||
        recovery_commit(&state, backup, &error) != ERROR_NONE) {
        fail_msg("%s: %s", c->name, error.message);
    }
    state_dir_close(&state);
    last = last_change(dir);
    if (c->loss == LOSS_NONE) {
        assert_int_equal(last, n_changes);
    } else {
        assert_true(last > 0 && last < n_changes);
    }
}

static void each_damage_is_found_and_can_be_left(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof damage_cases / sizeof damage_cases[0]; i++) {
        const struct damage_case *c = &damage_cases[i];
        const struct node_options options = {.latency_ms = NODE_LATENCY_MS_MIN};
        struct node_options with_dir = options;
        struct error error = ERROR_INIT;
        struct engine_log log;
        struct node *node;
        char dir[600];

        snprintf(dir, sizeof dir, "%s/case", parent);
        copy(origin, dir);
        c->damage(dir);
        read_log(dir, ENGINE_LOG_ALL, &log);
        assert_finding(c, &log);
        if (log.damaged != !c->starts || log.lost != (c->loss != LOSS_NONE)) {
            fail_msg("%s: damaged %d, lost %d, the log goes to %" PRIu64 " of %" PRIu64 "; %s: %s",
                     c->name, log.damaged, log.lost, log.last_index, whole.last_index,
                     log.findings[0].file, log.findings[0].text);
        }
        if (c->starts) {
            assert_int_equal(last_change(dir), n_changes);
        } else {
            with_dir.state_dir = dir;
            assert_int_equal(node_start(&with_dir, &node, &error), ERROR_CORRUPT);
            assert_non_null(strstr(error.message, c->file));
            assert_non_null(strstr(error.message, "lbstated --recover"));
            if (c->loss == LOSS_ALL) {
                assert_int_equal(log.last_index, 0);
            } else {
                assert_recovers(c, dir, &log);
            }
        }
        engine_log_close(&log);
        snprintf(dir, sizeof dir, "rm -rf '%s/case'", parent);
        assert_int_equal(system(dir), 0);
    }
}

static uint64_t last_usable(void (*first)(const char *dir), void (*second)(const char *dir))
{
    struct engine_log log;
    char dir[600];

    snprintf(dir, sizeof dir, "%s/twice", parent);
    copy(origin, dir);
    first(dir);
    second(dir);
    read_log(dir, ENGINE_LOG_ALL, &log);
    engine_log_close(&log);
    temp_dir_remove(strdup(dir));
    assert_true(log.lost);
    return log.last_index;
}

static void open_entries_are_kept_only_at_their_indexes(void **state)
{
    uint64_t before_gap = last_usable(remove_closed, remove_open);

    (void)state;
    assert_int_equal(last_usable(remove_closed, write_half_a_batch), before_gap);
    assert_int_equal(last_usable(remove_closed, tear_first_batches), before_gap);
    assert_int_equal(last_usable(remove_closed, damage_open_middle), before_gap);
    assert_int_equal(last_usable(damage_last_entry, write_half_a_batch), whole.last_index - 1);
}

/* As if the snapshot included N_MORE entries. */
static void advance_snapshot(const char *dir, uint64_t n_more)
{
    char meta[1024];
    char path[1024];
    char name[1200];
    int folder_size;
    unsigned term;
    uint64_t index;
    uint64_t time;

    find_file(dir, "snapshot-", ".meta", meta);
    folder_size = (int)(strrchr(meta, '/') - meta);
    assert_int_equal(
        sscanf(meta + folder_size, "/snapshot-%u-%" SCNu64 "-%" SCNu64, &term, &index, &time), 3);
    snprintf(name, sizeof name, "%.*s/snapshot-%u-%" PRIu64 "-%" PRIu64 ".meta", folder_size, meta,
             term, index + n_more, time);
    assert_int_equal(rename(meta, name), 0);
    snprintf(path, sizeof path, "%.*s", (int)(strlen(meta) - strlen(".meta")), meta);
    name[strlen(name) - strlen(".meta")] = '\0';
    assert_int_equal(rename(path, name), 0);
}

/* A member got a snapshot with much later entries, and was killed before the engine had removed
 * its old ones. It then stores an entry, and is killed again. */
static void snapshot_that_was_just_installed_is_used(void **state)
{
    struct db_conn *conn;
    struct node *node;
    char killed[600];
    char dir[600];
    int64_t last;

    (void)state;
    snprintf(dir, sizeof dir, "%s/case", parent);
    snprintf(killed, sizeof killed, "%s/killed", parent);
    copy(origin, dir);
    empty_open(dir); /* The engine has closed the segment in use. */
    advance_snapshot(dir, 5000);
    last = last_change(dir);
    assert_true(last > 0 && last < n_changes);
    temp_dir_remove(strdup(dir));

    copy(origin, dir);
    empty_open(dir);
    advance_snapshot(dir, 5000);
    node = start(dir);
    conn = connect_to(node);
    run_sql(conn, "UPDATE t SET n = -1");
    copy(dir, killed);
    db_conn_close(conn);
    node_stop(node, ENGINE_STOP_MS);
    assert_int_equal(last_change(killed), -1);
    snprintf(dir, sizeof dir, "rm -rf '%s/case'", parent);
    assert_int_equal(system(dir), 0);
}

/* The engine has written the shortened copy of a segment, and not yet deleted the original. */
static void interrupt_truncation(const char *dir)
{
    char path[1024];
    char shortened[1100];

    find_file(dir, "0", "", path);
    snprintf(shortened, sizeof shortened, "%.*s%.16s", (int)strlen(path) - 16, path,
             strrchr(path, '/') + 1);
    copy(path, shortened);
}

static void leave_one_word(const char *dir)
{
    struct error error = ERROR_INIT;
    struct engine_segment segment;
    char path[1024];

    find_open(dir, path);
    assert_int_equal(engine_segment_read(AT_FDCWD, path, true, true, &segment, &error), ERROR_NONE);
    assert_int_equal(truncate(path, (off_t)segment.size + 8), 0);
}

static void remains_of_a_crash_are_no_damage(void **state)
{
    static void (*const crashes[])(const char *dir) = {interrupt_truncation, leave_one_word,
                                                       empty_committed};

    (void)state;
    for (size_t i = 0; i < sizeof crashes / sizeof crashes[0]; i++) {
        char dir[600];

        snprintf(dir, sizeof dir, "%s/crashed", parent);
        copy(origin, dir);
        crashes[i](dir);
        assert_int_equal(last_change(dir), n_changes);
        temp_dir_remove(strdup(dir));
    }
}

static void members_are_read_from_the_snapshot(void **state)
{
    struct error error = ERROR_INIT;
    struct identity identity;
    struct engine_log log;
    struct state_dir dir;

    (void)state;
    assert_int_equal(state_dir_open(origin, &dir, &error), ERROR_NONE);
    assert_int_equal(identity_load(&dir, &identity, &error), ERROR_NONE);
    state_dir_close(&dir);
    read_log(origin, ENGINE_LOG_MEMBERS, &log);
    assert_int_equal(log.n_members, 1);
    assert_int_equal(log.first_member.id, identity.id);
    assert_string_equal(log.first_member.address, identity.address);
    engine_log_close(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(checksum_is_that_of_the_engine),
        cmocka_unit_test(checksum_is_the_same_for_any_size_and_alignment),
        cmocka_unit_test(whole_log_is_read_to_its_end),
        cmocka_unit_test(missing_folder_is_an_empty_log),
        cmocka_unit_test(snapshot_that_was_just_installed_is_used),
        cmocka_unit_test(remains_of_a_crash_are_no_damage),
        cmocka_unit_test(members_are_read_from_the_snapshot),
        cmocka_unit_test(open_entries_are_kept_only_at_their_indexes),
        cmocka_unit_test(each_damage_is_found_and_can_be_left),
    };

    return cmocka_run_group_tests_name("engine_log", tests, make_origin, remove_origin);
}
