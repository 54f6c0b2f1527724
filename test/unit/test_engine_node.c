/* What the corrections of the engine give a node that runs: counted and measured from outside. */
#include "db/copy.h"
#include "engine/control.h"
#include "engine/extensions/flushed.h"
#include "node/raft_conn.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"
#include "test/lib/nodes.h"

#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#define TIMEOUT_MS 120000
#define PAGE_SIZE  4096

/* -- Connections that the engine opens ------------------------------------------- */

static atomic_uint n_opened;

int __real_sqlite3_open_v2(const char *filename, sqlite3 **db, int flags, const char *vfs);
int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **db, int flags, const char *vfs);
int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **db, int flags, const char *vfs)
{
    atomic_fetch_add(&n_opened, 1);
    return __real_sqlite3_open_v2(filename, db, flags, vfs);
}

/* The checkpoints of the database's own log that it made through them. */
static atomic_uint n_checkpoints;

int __real_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __wrap_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed);
int __wrap_sqlite3_wal_checkpoint_v2(sqlite3 *db, const char *name, int mode, int *ret_log,
                                     int *ret_checkpointed)
{
    int code = __real_sqlite3_wal_checkpoint_v2(db, name, mode, ret_log, ret_checkpointed);

    atomic_fetch_add(&n_checkpoints, code == SQLITE_OK);
    return code;
}

/* The engine by itself opens one for every entry. And the database's own log, which it looks at
 * through them, is cut nevertheless. */
static void few_connections_are_opened(void **state)
{
    struct db_conn *conn;

    (void)state;
    engine_start();
    conn = engine_connect(NULL);
    engine_exec(conn, "CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT)", NULL);
    atomic_store(&n_opened, 0);
    atomic_store(&n_checkpoints, 0);
    for (unsigned i = 0; i < 3000; i++) {
        engine_exec(conn, "INSERT INTO t (a) VALUES (hex(randomblob(1000)))", NULL);
    }
    assert_in_range(atomic_load(&n_opened), 1, 150);
    /* Two pages or more each, and a checkpoint for every two thousand. */
    assert_in_range(atomic_load(&n_checkpoints), 2, 150);
    assert_int_equal(engine_integer(conn, "SELECT count(*) FROM t"), 3000);
    db_conn_close(conn);
    engine_stop();
}

/* -- Raft's log -------------------------------------------------------------------- */

static size_t size_of_folder(const char *path)
{
    struct dirent *entry;
    DIR *dir = opendir(path);
    size_t size = 0;

    assert_non_null(dir);
    while ((entry = readdir(dir)) != NULL) {
        struct stat status;

        if (fstatat(dirfd(dir), entry->d_name, &status, 0) == 0 && S_ISREG(status.st_mode)) {
            size += (size_t)status.st_size;
        }
    }
    closedir(dir);
    return size;
}

static struct db_conn *connect_to(struct nodes *nodes, unsigned i)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    const struct db_conn_options options = {.address = nodes->nodes[i].address};
    struct error error = ERROR_INIT;
    struct db_conn *conn;
    int code;

    do { /* It doesn't lead at once. */
        code = db_conn_open(&options, &context, &conn, &error);
    } while (code == ERROR_NOT_LEADER);
    if (code != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    return conn;
}

/* 170 changes of 900 kB are over 150 MB; the engine by itself keeps all of them. */
static void log_is_cut_by_its_size(void **state)
{
    struct nodes nodes;
    struct db_conn *conn;
    char folder[600];

    (void)state;
    nodes_open(&nodes, NODE_LATENCY_MS_MIN);
    nodes_start(&nodes, 0);
    conn = connect_to(&nodes, 0);
    engine_exec(conn, "CREATE TABLE t (id INTEGER PRIMARY KEY, a BLOB)",
                "INSERT INTO t VALUES (1, zeroblob(900000))", NULL);
    for (unsigned i = 0; i < 170; i++) {
        engine_exec(conn, "UPDATE t SET a = randomblob(900000)", NULL);
    }
    db_conn_close(conn);
    snprintf(folder, sizeof folder, "%s/engine", nodes.nodes[0].dir);
    assert_in_range(size_of_folder(folder), 1, 125 << 20);

    /* It starts from what is left. */
    nodes_stop(&nodes, 0);
    nodes_start(&nodes, 0);
    conn = connect_to(&nodes, 0);
    assert_int_equal(engine_integer(conn, "SELECT length(a) FROM t"), 900000);
    db_conn_close(conn);
    nodes_close(&nodes);
}

/* The last entry that a snapshot includes. */
static uint64_t last_snapshot(const char *path)
{
    struct dirent *entry;
    DIR *dir = opendir(path);
    uint64_t last = 0;

    assert_non_null(dir);
    while ((entry = readdir(dir)) != NULL) {
        uint64_t index;

        if (sscanf(entry->d_name, "snapshot-%*u-%" SCNu64, &index) == 1 && index > last) {
            last = index;
        }
    }
    closedir(dir);
    return last;
}

/* A snapshot is written in the background, and a node that stops discards an unfinished one. */
static void await_snapshot(const char *path)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;

    while (last_snapshot(path) == 0) {
        assert_int_equal(db_context_check(&context, &error), ERROR_NONE);
        uv_sleep(1);
    }
}

/* After the first 32 MiB the log since the last snapshot is never larger than the database. With a
 * fixed limit, a large one would be written again for every 32 MiB. */
static void large_database_is_written_seldom(void **state)
{
    struct nodes nodes;
    struct db_conn *conn;
    char folder[600];

    (void)state;
    nodes_open(&nodes, NODE_LATENCY_MS_MIN);
    nodes_start(&nodes, 0);
    conn = connect_to(&nodes, 0);
    engine_exec(conn, "CREATE TABLE t (a BLOB)", NULL);
    snprintf(folder, sizeof folder, "%s/engine", nodes.nodes[0].dir);
    for (unsigned i = 0; i < 170; i++) {
        engine_exec(conn, "INSERT INTO t VALUES (zeroblob(900000))", NULL);
        if (i == 55) {
            await_snapshot(folder);
        }
    }
    db_conn_close(conn);
    nodes_stop(&nodes, 0);
    assert_in_range(last_snapshot(folder), 35, 65);
    nodes_close(&nodes);
}

static atomic_uint n_contexts;

long __real_syscall(long number, long a, long b, long c, long d, long e);
long __wrap_syscall(long number, long a, long b, long c, long d, long e);
long __wrap_syscall(long number, long a, long b, long c, long d, long e)
{
    atomic_fetch_add(&n_contexts, number == SYS_io_setup);
    return __real_syscall(number, a, b, c, d, e);
}

/* 18 MB fill two segments and begin a third. The engine would make a context for asynchronous writes
 * for each, and one at its start. */
static void log_is_written_without_asynchronous_io(void **state)
{
    struct db_conn *conn;

    (void)state;
    engine_start();
    conn = engine_connect(NULL);
    engine_exec(conn, "CREATE TABLE t (a BLOB)", NULL);
    for (unsigned i = 0; i < 20; i++) {
        engine_exec(conn, "INSERT INTO t VALUES (zeroblob(900000))", NULL);
    }
    db_conn_close(conn);
    engine_stop();
    assert_int_equal(atomic_load(&n_contexts), 0);
}

/* -- Timing ------------------------------------------------------------------------------ */

/* The interval of Raft's clock, in milliseconds, and how often it became short. */
static atomic_uint interval_ms;
static atomic_uint n_hurries;

int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb tick, uint64_t timeout, uint64_t repeat)
{
    if (repeat > 0) {
        atomic_fetch_add(&n_hurries, repeat < 50);
        atomic_store(&interval_ms, (unsigned)repeat);
    }
    return __real_uv_timer_start(timer, tick, timeout, repeat);
}

static void await_interval(unsigned ms)
{
    const struct timespec pause = {.tv_nsec = 1000000};
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;

    while (atomic_load(&interval_ms) != ms) {
        assert_int_equal(db_context_check(&context, &error), ERROR_NONE);
        nanosleep(&pause, NULL);
    }
}

/* The followers learn at the next tick what was committed. */
static void an_idle_node_hurries_when_there_is_work(void **state)
{
    struct nodes nodes;
    struct db_conn *conn;
    struct pollfd leader = {.events = POLLIN};

    (void)state;
    nodes_open(&nodes, 50);
    nodes_start(&nodes, 0);
    /* Whoever watches the leader is told of the first one, too. */
    leader.fd = node_leader(nodes.nodes[0].node)->changed_fd;
    assert_int_equal(poll(&leader, 1, TIMEOUT_MS), 1);
    conn = connect_to(&nodes, 0);
    engine_exec(conn, "CREATE TABLE t (a)", NULL);
    atomic_store(&n_hurries, 0);
    await_interval(NODE_HEARTBEAT_MS(50));
    engine_exec(conn, "INSERT INTO t VALUES (1)", NULL);
    assert_true(atomic_load(&n_hurries) > 0);
    node_set_heartbeat(nodes.nodes[0].node, 77);
    await_interval(77);
    db_conn_close(conn);
    nodes_close(&nodes);
}

/* -- A node without a leader --------------------------------------------------------- */

static void add_voter(struct nodes *nodes, unsigned i)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;
    struct raft_conn *conn;

    assert_int_equal(raft_conn_open(nodes->nodes[0].address, &context, &conn, &error), ERROR_NONE);
    assert_int_equal(raft_conn_add(conn, &context, i + 1, nodes->nodes[i].raft_address, &error),
                     ERROR_NONE);
    while (raft_conn_assign(conn, &context, i + 1, RAFT_VOTER, &error) == ERROR_BUSY) {
    }
    assert_int_equal(error.code, ERROR_NONE);
    raft_conn_close(conn);
}

/* The number of rows in the copy of node I; -1: it has none. */
static int64_t count_rows(struct nodes *nodes, unsigned i)
{
    struct db_conn *copy = engine_copy(node_replica(nodes->nodes[i].node));
    int64_t n = copy == NULL ? -1 : engine_integer(copy, "SELECT count(*) FROM t");

    db_conn_close(copy);
    return n;
}

/* One of two is started again: it has no majority, and shows what was committed. */
static void node_without_a_leader_has_its_records(void **state)
{
    struct nodes nodes;
    struct db_conn *conn;

    (void)state;
    nodes_open(&nodes, 50);
    nodes_start(&nodes, 0);
    conn = connect_to(&nodes, 0);
    engine_exec(conn, "CREATE TABLE t (a)", "INSERT INTO t VALUES (1)", NULL);
    nodes_start(&nodes, 1);
    add_voter(&nodes, 1);
    for (unsigned i = 0; i < 20; i++) {
        engine_exec(conn, "INSERT INTO t VALUES (2)", NULL);
    }
    db_conn_close(conn);
    for (unsigned i = 0; i < 2; i++) {
        nodes_stop(&nodes, i);
    }
    nodes_start(&nodes, 0);
    assert_int_equal(count_rows(&nodes, 0), 21);
    nodes_close(&nodes);
}

/* The end of the log didn't reach the disk. The node starts with its snapshot, which has one row
 * less. */
static void node_never_shows_less_than_before(void **state)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;
    char pattern[600];
    struct nodes nodes;
    struct db_conn *conn;
    glob_t segments;
    int64_t n_rows;

    (void)state;
    nodes_open(&nodes, 50);
    nodes_start(&nodes, 0);
    node_set_latency(nodes.nodes[0].node, TIMEOUT_MS / 10); /* It stays the leader. */
    conn = connect_to(&nodes, 0);
    engine_exec(conn, "CREATE TABLE t (a BLOB)", "INSERT INTO t VALUES (0)", NULL);
    nodes_start(&nodes, 1);
    add_voter(&nodes, 1);
    for (unsigned i = 0; i < 60; i++) {
        engine_exec(conn, "UPDATE t SET a = randomblob(900000)", NULL);
    }
    engine_exec(conn, "INSERT INTO t VALUES (1)", NULL);
    db_conn_close(conn);
    for (unsigned i = 0; i < 2; i++) {
        nodes_stop(&nodes, i);
    }
    snprintf(pattern, sizeof pattern, "%s/engine/0*", nodes.nodes[0].dir);
    assert_int_equal(glob(pattern, 0, NULL, &segments), 0);
    assert_int_equal(unlink(segments.gl_pathv[segments.gl_pathc - 1]), 0);
    globfree(&segments);
    /* Entries that never reached the disk aren't recorded as flushed. */
    snprintf(pattern, sizeof pattern, "%s/engine/" ENGINE_COMMITTED_FILE, nodes.nodes[0].dir);
    assert_int_equal(truncate(pattern, ENGINE_FLUSHED_OFFSET), 0);

    nodes_start(&nodes, 0);
    assert_int_equal(count_rows(&nodes, 0), -1);
    nodes_start(&nodes, 1);
    do {
        assert_int_equal(db_context_check(&context, &error), ERROR_NONE);
        n_rows = count_rows(&nodes, 0);
    } while (n_rows != 2);
    nodes_close(&nodes);
}

/* Reads of a snapshot's file, in libuv's thread pool. */
static atomic_bool reads_are_slow;
static atomic_uint n_slow_reads;

int __real_uv_fs_open(uv_loop_t *loop, uv_fs_t *request, const char *path, int flags, int mode,
                      uv_fs_cb done);
int __wrap_uv_fs_open(uv_loop_t *loop, uv_fs_t *request, const char *path, int flags, int mode,
                      uv_fs_cb done);
int __wrap_uv_fs_open(uv_loop_t *loop, uv_fs_t *request, const char *path, int flags, int mode,
                      uv_fs_cb done)
{
    if (atomic_load(&reads_are_slow) && (flags & O_ACCMODE) == O_RDONLY &&
        strstr(path, "/snapshot-") != NULL && strstr(path, ".meta") == NULL) {
        atomic_fetch_add(&n_slow_reads, 1);
        uv_sleep(500);
    }
    return __real_uv_fs_open(loop, request, path, flags, mode, done);
}

/* Many heartbeats overtake the snapshot. The election timeout is longer than the test's limit, so a
 * slow machine gives no reason for a second copy. */
static void snapshot_is_sent_once(void **state)
{
    struct nodes nodes;
    struct db_conn *conn;

    (void)state;
    nodes_open(&nodes, NODE_LATENCY_MS_MIN);
    nodes_start(&nodes, 0);
    conn = connect_to(&nodes, 0);
    node_set_latency(nodes.nodes[0].node, TIMEOUT_MS / 10);
    engine_exec(conn, "CREATE TABLE t (a BLOB)", "INSERT INTO t VALUES (0)", NULL);
    for (unsigned i = 0; i < 100; i++) {
        engine_exec(conn, "UPDATE t SET a = randomblob(900000)", NULL);
    }
    db_conn_close(conn);
    nodes_start(&nodes, 1);
    atomic_store(&reads_are_slow, true);
    add_voter(&nodes, 1);
    atomic_store(&reads_are_slow, false);
    assert_int_equal(atomic_load(&n_slow_reads), 1);
    assert_int_equal(count_rows(&nodes, 1), 1);
    nodes_close(&nodes);
}

/* The latency that determines the election timeout: given at the start, or set later. */
#define SLOW_MS 60

/* The time from the end of the only follower to the end of the leadership. */
static uint64_t last_as_leader_us(bool set_later)
{
    const struct db_context context = engine_deadline(TIMEOUT_MS);
    struct error error = ERROR_INIT;
    struct raft_conn *conn;
    struct nodes nodes;
    uint64_t leader_id = 1;
    uint64_t start_us;
    uint64_t end_us;

    nodes_open(&nodes, set_later ? NODE_LATENCY_MS_MIN : SLOW_MS);
    nodes_start(&nodes, 0);
    db_conn_close(connect_to(&nodes, 0));
    nodes_start(&nodes, 1);
    add_voter(&nodes, 1);
    if (set_later) {
        node_set_latency(nodes.nodes[0].node, SLOW_MS);
    }
    assert_int_equal(raft_conn_open(nodes.nodes[0].address, &context, &conn, &error), ERROR_NONE);
    start_us = clock_monotonic_us();
    nodes_stop(&nodes, 1);
    while (leader_id == 1) {
        assert_int_equal(raft_conn_leader(conn, &context, &leader_id, &error), ERROR_NONE);
    }
    end_us = clock_monotonic_us();
    raft_conn_close(conn);
    nodes_close(&nodes);
    return end_us - start_us;
}

/* A leader steps down when it has heard nobody for an election timeout: 15 times the latency, less
 * a heartbeat. A timeout that is too short for the network would end each leadership early. */
static void leadership_ends_with_the_timeout_of_the_latency(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        assert_in_range(last_as_leader_us(i > 0), 8 * SLOW_MS * UINT64_C(1000), UINT64_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_connections_are_opened),
        cmocka_unit_test(log_is_cut_by_its_size),
        cmocka_unit_test(large_database_is_written_seldom),
        cmocka_unit_test(log_is_written_without_asynchronous_io),
        cmocka_unit_test(an_idle_node_hurries_when_there_is_work),
        cmocka_unit_test(node_without_a_leader_has_its_records),
        cmocka_unit_test(node_never_shows_less_than_before),
        cmocka_unit_test(snapshot_is_sent_once),
        cmocka_unit_test(leadership_ends_with_the_timeout_of_the_latency),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
