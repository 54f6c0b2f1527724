/* The check of the routes when memory runs out. */
#include "base/log.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic_watch.h"

static bool lacks_memory;

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_malloc(size_t size)
{
    return lacks_memory ? NULL : __real_malloc(size);
}

/* Otherwise the node would go on, and silently serve no address of the route. */
static void a_route_that_was_lost_is_an_error(void **state)
{
    struct routes routes = {0};
    struct error error;
    bool has_changed;
    int rv;

    (void)state;
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28'}");
    deliver(NULL);
    lacks_memory = true;
    rv = routes_check(&routes, &vips.catalog, vips.link, NULL, &has_changed, &error);
    lacks_memory = false;
    assert_int_equal(rv, ERROR_NO_MEMORY);
    assert_int_equal(routes.n_working, 0);

    rv = routes_check(&routes, &vips.catalog, vips.link, NULL, &has_changed, &error);
    assert_int_equal(rv, ERROR_NONE);
    assert_int_equal(routes.n_working, 1);
    routes_close(&routes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_route_that_was_lost_is_an_error, set_up, tear_down),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
