#include "test/lib/engine.h"

#include "db/copy.h"
#include "engine/control.h"
#include "node/node.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <sched.h>
#include <stdarg.h>
#include <stddef.h>

/* A test that lasts longer has failed. */
#define PATIENCE_MS 120000

static struct node *node;
static char *dir;

struct db_context engine_deadline(unsigned ms)
{
    return (struct db_context){.deadline_us = clock_monotonic_us() + (uint64_t)ms * 1000};
}

static void wait_for_leader(void)
{
    const uint64_t end_us = engine_deadline(PATIENCE_MS).deadline_us;
    const struct engine_leader *leader = node_leader(node);

    /* dqlite elects a lone node before the start returns, and tells it later or never. */
    while (leader != NULL && atomic_load(&leader->id) != ENGINE_LEADER_UNKNOWN &&
           atomic_load(&leader->id) != node_id(node)) {
        assert_true(clock_monotonic_us() < end_us);
        sched_yield();
    }
}

static void start_node(void)
{
    const struct node_options options = {.state_dir = dir, .latency_ms = NODE_LATENCY_MS_MIN};
    struct error error = ERROR_INIT;

    if (node_start(&options, &node, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    wait_for_leader();
}

void engine_start(void)
{
    assert_null(node);
    dir = temp_dir_new();
    start_node();
}

void engine_restart(void)
{
    node_stop(node, ENGINE_STOP_MS);
    node = NULL;
    start_node();
}

const char *engine_state_dir(void)
{
    return dir;
}

void engine_stop(void)
{
    if (node != NULL) {
        node_stop(node, ENGINE_STOP_MS);
        node = NULL;
    }
    temp_dir_remove(dir);
    dir = NULL;
}

const char *engine_address(void)
{
    return node_address(node);
}

struct db_replica *engine_replica(void)
{
    return node_replica(node);
}

struct db_conn *engine_copy(struct db_replica *replica)
{
    struct db_image *image = db_replica_take(replica);
    struct error error = ERROR_INIT;
    struct db_conn *copy = NULL;

    if (image != NULL && db_copy_open_image(image, NULL, &copy, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    db_image_unref(image);
    return copy;
}

struct db_conn *engine_connect(struct observer *observer)
{
    const struct db_context context = engine_deadline(PATIENCE_MS);
    const struct db_conn_options options = {.address = engine_address(), .observer = observer};
    struct db_conn *conn;
    struct error error = ERROR_INIT;

    if (db_conn_open(&options, &context, &conn, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    return conn;
}

void engine_exec(struct db_conn *conn, const char *sql, ...)
{
    const struct db_context context = engine_deadline(PATIENCE_MS);
    struct error error = ERROR_INIT;
    va_list list;

    va_start(list, sql);
    for (; sql != NULL; sql = va_arg(list, const char *)) {
        if (db_conn_exec_sql(conn, &context, sql, NULL, &error) != ERROR_NONE) {
            fail_msg("%s: %s", sql, error.message);
        }
    }
    va_end(list);
}

int64_t engine_integer(struct db_conn *conn, const char *sql)
{
    const struct db_context context = engine_deadline(PATIENCE_MS);
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct db_rows rows;
    int64_t result;

    if (db_conn_query_sql(conn, &context, sql, 1, &arena, &rows, &error) != ERROR_NONE) {
        fail_msg("%s: %s", sql, error.message);
    }
    assert_int_equal(rows.n_rows, 1);
    assert_int_equal(rows.n_columns, 1);
    assert_int_equal(rows.values[0].type, DB_INTEGER);
    result = rows.values[0].integer;
    arena_close(&arena);
    return result;
}
