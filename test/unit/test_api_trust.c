/* What a member knows of the rights of its clients. The test sets the wall clock, and makes the ticks. */
#include "api/trust.h"
#include "base/clock.h"
#include "base/log.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"

#define CLIENT       "c11e"
#define EXPIRES_AT_S 2000

static const struct rights administrator = {.type = RIGHTS_CLIENT};
static const struct rights reader = {.type = RIGHTS_READ_ONLY};

static struct api *api;
static _Atomic int64_t now_s;
static uv_timer_t *ticker;
static uv_timer_cb on_tick;
static unsigned n_closings;

int64_t __wrap_clock_wall_s(void);
int64_t __wrap_clock_wall_s(void)
{
    return now_s;
}

/* The engine's thread starts timers, too. */
static _Thread_local const void *ticker_owner;

int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb run, uint64_t ms, uint64_t repeat_ms);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb run, uint64_t ms, uint64_t repeat_ms);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb run, uint64_t ms, uint64_t repeat_ms)
{
    if (ticker_owner == NULL || timer->data != ticker_owner) {
        return __real_uv_timer_start(timer, run, ms, repeat_ms);
    }
    ticker = timer;
    on_tick = run;
    return 0;
}

static bool has_client(const struct api *of, const char *fingerprint)
{
    (void)of;
    (void)fingerprint;
    return true;
}

static void close_client(struct api *of, const char *fingerprint)
{
    (void)of;
    assert_string_equal(fingerprint, CLIENT);
    n_closings++;
}

static int set_up(void **state)
{
    struct api_cluster *cluster;
    struct error error;

    now_s = EXPIRES_AT_S - 1000;
    n_closings = 0;
    api_cluster_set_up(state);
    cluster = *state;
    api = &cluster->members[1].api;
    api_cluster_execute(cluster, "INSERT INTO client_certificates VALUES"
                                 " (1, '" CLIENT "', 'ann', 'client', 0, '', 0, 2000, '', '')");
    assert_int_equal(trust_open(api, (struct trust_port){has_client, close_client}, &error), 0);
    ticker_owner = api->trust;
    return 0;
}

static int tear_down(void **state)
{
    ticker_owner = NULL;
    trust_close(api);
    return api_cluster_tear_down(state);
}

static enum rights_type known_type(void)
{
    struct arena arena = {0};
    const struct rights *rights = trust_get(api, CLIENT, &arena);
    enum rights_type type;

    assert_non_null(rights);
    type = rights->type;
    arena_close(&arena);
    return type;
}

/* One tick notices a loss, and the next one closes the connections. */
static void tick_twice(void)
{
    on_tick(ticker);
    on_tick(ticker);
}

static void a_known_client_has_no_rights_when_its_certificate_expires(void **state)
{
    (void)state;
    assert_int_equal(known_type(), RIGHTS_CLIENT);
    now_s = EXPIRES_AT_S - 1;
    assert_int_equal(known_type(), RIGHTS_CLIENT);
    now_s = EXPIRES_AT_S;
    assert_int_equal(known_type(), RIGHTS_NONE);
}

static void a_silent_client_is_closed_when_its_certificate_expires(void **state)
{
    (void)state;
    assert_int_equal(known_type(), RIGHTS_CLIENT);
    tick_twice();
    assert_int_equal(n_closings, 0);
    now_s = EXPIRES_AT_S;
    tick_twice();
    assert_int_equal(n_closings, 1);
    tick_twice();
    assert_int_equal(n_closings, 1);
}

static void an_expired_certificate_is_not_admitted(void **state)
{
    (void)state;
    now_s = EXPIRES_AT_S;
    assert_int_equal(known_type(), RIGHTS_NONE);
}

/* The revisions are ahead of this member's database, which still trusts the client fully. */
static void older_news_do_not_bring_a_right_back(void **state)
{
    (void)state;
    assert_int_equal(known_type(), RIGHTS_CLIENT);
    assert_true(trust_note(api, CLIENT, &reader, 100));
    assert_int_equal(known_type(), RIGHTS_READ_ONLY);
    assert_true(trust_note(api, CLIENT, &administrator, 99));
    assert_int_equal(known_type(), RIGHTS_READ_ONLY);
    tick_twice();
    assert_int_equal(n_closings, 1);

    assert_true(trust_note(api, CLIENT, &administrator, 101));
    assert_int_equal(known_type(), RIGHTS_CLIENT);
    tick_twice();
    assert_int_equal(n_closings, 1);
}

/* The daemon also closes it after a start that failed before trust_open(). */
static void without_it_nobody_is_admitted(void **state)
{
    struct arena arena = {0};

    (void)state;
    trust_close(api);
    assert_null(trust_get(api, CLIENT, &arena));
    assert_false(trust_note(api, CLIENT, &administrator, 1));
    trust_close(api);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_known_client_has_no_rights_when_its_certificate_expires),
        TEST(a_silent_client_is_closed_when_its_certificate_expires),
        TEST(an_expired_certificate_is_not_admitted),
        TEST(older_news_do_not_bring_a_right_back),
        TEST(without_it_nobody_is_admitted),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
