/* Dumps on the real engine: that they come in pieces of bounded size, the same each time, and end
 * when nobody takes them. That a dump is exact is tested with the daemon:
 * test/integration/test_dump.c. */
#include "store/dump.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <string.h>

#define N_ROWS     3000
#define TIMEOUT_MS 120000

struct dump_call {
    struct store_dump_request request;
    struct buffer text;
    size_t n_pieces;
    size_t largest;
    size_t pieces_max; /* 0: all are taken. */
    bool done;
};

static int take(void *data, const struct db_context *context, const char *json, size_t size,
                struct error *error)
{
    struct dump_call *call = data;

    (void)context;
    if (call->pieces_max != 0 && call->n_pieces == call->pieces_max) {
        return error_set(error, ERROR_IO, "Nobody takes it");
    }
    call->n_pieces++;
    call->largest = size > call->largest ? size : call->largest;
    buffer_append(&call->text, json, size);
    return ERROR_NONE;
}

static void on_done(struct store_request *request)
{
    ((struct dump_call *)request->data)->done = true;
}

static void dump(struct store_fixture *f, struct dump_call *call, size_t pieces_max)
{
    struct store_request *base = &call->request.document.base;

    memset(call, 0, sizeof *call);
    call->pieces_max = pieces_max;
    call->request.kind = STORE_DUMP_ALL;
    call->request.document.take = take;
    call->request.document.data = call;
    store_request_init(base);
    base->data = call;
    base->kind = STORE_READ_LOCAL;
    base->name = "sql_dump";
    base->run = store_dump;
    base->done = on_done;
    base->deadline_us = clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000);
    store_submit(f->store, base);
    store_fixture_run_until(f, &call->done);
    arena_close(&base->arena);
}

static int insert_many(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt stmt = {
        .name = "load.config",
        .sql = "INSERT INTO config (key, value) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT "
               "i + 1 FROM n WHERE i < ?) SELECT 'user.' || i, hex(zeroblob(100)) || '\"' || "
               "char(10) FROM n",
        .n_params = 1};
    const struct db_value params[] = {db_integer(N_ROWS)};
    int64_t revision;
    int code = store_tx_unwatched(tx, &revision, error);

    (void)request;
    return code == ERROR_NONE ? db_exec(tx->db, &stmt, params, NULL, error) : code;
}

static size_t count(const char *text, const char *what)
{
    size_t n = 0;

    for (const char *p = strstr(text, what); p != NULL; p = strstr(p + 1, what)) {
        n++;
    }
    return n;
}

static void a_dump_comes_in_pieces(void **state)
{
    struct store_fixture *f = *state;
    struct task task;
    struct dump_call first;
    struct dump_call second;

    store_fixture_open(f);
    task_init(&task, f, STORE_WRITE, insert_many);
    task_perform(&task, ERROR_NONE);
    task_close(&task);
    dump(f, &first, 0);
    if (first.request.document.base.error.code != ERROR_NONE) {
        fail_msg("%s", first.request.document.base.error.message);
    }
    assert_non_null(buffer_string(&first.text));
    assert_int_equal(count(first.text.data, "INSERT INTO \\\"config\\\""), N_ROWS);
    assert_non_null(strstr(first.text.data, "COMMIT;\\n\"}"));
    assert_true(first.n_pieces > 8);
    assert_true(first.largest < 128 * 1024);

    dump(f, &second, 0);
    assert_int_equal(second.text.size, first.text.size);
    assert_memory_equal(second.text.data, first.text.data, first.text.size);
    buffer_close(&second.text);
    buffer_close(&first.text);

    dump(f, &second, 3);
    assert_int_equal(second.request.document.base.error.code, ERROR_IO);
    assert_int_equal(second.n_pieces, 3);
    buffer_close(&second.text);
    store_fixture_close(f, 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_dump_comes_in_pieces, store_fixture_set_up,
                                        store_fixture_tear_down),
    };

    return cmocka_run_group_tests_name("store dump", tests, NULL, NULL);
}
