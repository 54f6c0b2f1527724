/* Transactions on certificates. test/integration/rights.py has them through the API. */
#include "base/clock.h"
#include "records/cluster/certificates.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#define FINGERPRINT "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define NOW_S       2000

static void on_done(struct store_request *request)
{
    *(bool *)request->data = true;
}

/* A replayed request has only its result, so each success must name the certificate there. */
static void expect(struct store_fixture *f, store_run run, int64_t expires_at, enum error_code code)
{
    struct store_certificate_request r = {
        .prefix = FINGERPRINT,
        .now_s = NOW_S,
        .body = {.name = "ann", .type = "client", .description = "", .certificate = "text"},
        .given = UINT64_MAX,
        .certificate = {.fingerprint = FINGERPRINT, .pem = "text", .expires_at = expires_at}};
    bool is_done = false;

    store_request_init(&r.base);
    r.base.kind = STORE_WRITE;
    r.base.name = "certificate";
    r.base.run = run;
    r.base.done = on_done;
    r.base.data = &is_done;
    r.base.deadline_us = clock_monotonic_us() + 120 * UINT64_C(1000000);
    store_submit(f->store, &r.base);
    store_fixture_run_until(f, &is_done);
    assert_int_equal(r.base.error.code, code);
    if (code == ERROR_NONE) {
        assert_non_null(r.base.result);
        assert_string_equal(r.base.result, FINGERPRINT);
    }
    arena_close(&r.base.arena);
}

static void only_a_restore_takes_an_expired_certificate(void **state)
{
    struct store_fixture *f = *state;

    store_fixture_open(f);
    expect(f, store_certificate_create, NOW_S, ERROR_INVALID);
    expect(f, store_certificate_restore, NOW_S, ERROR_NONE);
    assert_int_equal(store_fixture_integer(f, "SELECT expires_at FROM client_certificates"), NOW_S);
}

static void only_a_restore_takes_a_known_certificate(void **state)
{
    struct store_fixture *f = *state;

    store_fixture_open(f);
    expect(f, store_certificate_create, NOW_S + 1, ERROR_NONE);
    expect(f, store_certificate_create, NOW_S + 1, ERROR_CONFLICT);
    expect(f, store_certificate_restore, NOW_S + 1, ERROR_NONE);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM client_certificates"), 1);
}

#define TEST(NAME)                                                                                 \
    cmocka_unit_test_setup_teardown(NAME, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_restore_takes_an_expired_certificate),
        TEST(only_a_restore_takes_a_known_certificate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
