/* From paths to handlers, and from objects to URLs. */
#include "api/route.h"
#include "api/url.h"
#include "test/lib/cmocka_all.h"
#include "api/dispatch.h"

#include <regex.h>
#include <string.h>

static void get_one(struct api_call *call)
{
    (void)call;
}

static void get_two(struct api_call *call)
{
    (void)call;
}

static const struct route routes[] = {
    {.pattern = "/", .get = get_one},
    {.pattern = "/1.0/things", .get = get_one, .post = get_two},
    {.pattern = "/1.0/things/{}", .get = get_two},
    {.pattern = "/1.0/things/{}/parts/{}", .get = get_one},
};

#define N_ROUTES (sizeof routes / sizeof routes[0])

static void paths_find_their_handlers(void **state)
{
    static const struct {
        const char *method;
        const char *path;
        enum route_result result;
        api_handler handler;
        const char *params[2];
    } cases[] = {
        {"GET", "/", ROUTE_FOUND, get_one, {NULL, NULL}},
        {"GET", "/1.0/things", ROUTE_FOUND, get_one, {NULL, NULL}},
        {"POST", "/1.0/things", ROUTE_FOUND, get_two, {NULL, NULL}},
        {"GET", "/1.0/things/a", ROUTE_FOUND, get_two, {"a", NULL}},
        {"GET", "/1.0/things/2001:db8::1", ROUTE_FOUND, get_two, {"2001:db8::1", NULL}},
        {"GET", "/1.0/things/2001%3adb8%3A%3a1", ROUTE_FOUND, get_two, {"2001:db8::1", NULL}},
        {"GET", "/1.0/things/a%2Fb/parts/c+d", ROUTE_FOUND, get_one, {"a/b", "c+d"}},
        {"PUT", "/1.0/things", ROUTE_NOT_IMPLEMENTED, NULL, {NULL, NULL}},
        {"HEAD", "/1.0/things", ROUTE_NOT_IMPLEMENTED, NULL, {NULL, NULL}},
        {"GET", "/1.0/things/", ROUTE_NOT_FOUND, NULL, {NULL, NULL}},
        {"GET", "/1.0/thing", ROUTE_NOT_FOUND, NULL, {NULL, NULL}},
        {"GET", "/1.0/things/a/parts", ROUTE_NOT_FOUND, NULL, {NULL, NULL}},
        {"GET", "/1.0/things/a/parts/b/c", ROUTE_NOT_FOUND, NULL, {NULL, NULL}},
        {"GET", "/1.0/things/%zz", ROUTE_BAD_PATH, NULL, {NULL, NULL}},
        {"GET", "/1.0/things/%00", ROUTE_BAD_PATH, NULL, {NULL, NULL}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *params[API_PARAMS_MAX] = {NULL};
        struct arena arena = {0};
        const struct route *route;
        api_handler handler = NULL;

        assert_int_equal(route_find(routes, N_ROUTES, cases[i].method, cases[i].path, &arena,
                                    params, &handler, &route),
                         cases[i].result);
        assert_true(handler == cases[i].handler);
        for (size_t j = 0; j < 2 && cases[i].result == ROUTE_FOUND; j++) {
            if (cases[i].params[j] == NULL) {
                assert_null(params[j]);
            } else {
                assert_string_equal(params[j], cases[i].params[j]);
            }
        }
        arena_close(&arena);
    }
}

/* Two routes that one path fits would make the order of the table matter. */
static void no_two_routes_fit_one_path(void **state)
{
    (void)state;
    for (size_t i = 0; i < api_n_routes; i++) {
        for (size_t j = i + 1; j < api_n_routes; j++) {
            assert_string_not_equal(api_routes[i].pattern, api_routes[j].pattern);
        }
    }
}

/* A new route is closed to readers until it is added here. */
static bool is_for_readers(const char *pattern)
{
    regex_t regex;
    bool matches;

    assert_int_equal(
        regcomp(&regex,
                "^/internal/traffic/networks/[{][}]/(load-balancers|addresses)/[{][}]$|"
                "^/internal/traffic/members/[{][}]/addresses/[{][}]/backends$|"
                "^/internal/traffic/members/[{][}]/connections/[{][}]$|"
                "^/2\\.0/networks/[{][}]/load-balancers/[{][}]/backends/[{][}]$|"
                "^/2\\.0/networks/[{][}]/load-balancers/[{][}]/health$|"
                "^/ui(/|/ports|/[{][}])?$|"
                "^/1\\.0/network-allocations$|"
                "^/$|^/internal/ready$|^/2\\.0/(watch|openapi\\.json|owners/[{][}])$|"
                "^/[12]\\.0("
                "|/projects(/[{][}](/state)?)?"
                "|/networks(/[{][}](/state|/leases)?)?"
                "|/networks/[{][}]/(load-balancers|forwards|addresses)"
                "(/[{][}](/state)?)?)$",
                REG_EXTENDED | REG_NOSUB),
        0);
    matches = regexec(&regex, pattern, 0, NULL, 0) == 0;
    regfree(&regex);
    return matches;
}

static void each_route_names_its_callers(void **state)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};
    const struct route unnamed = {.pattern = "/", .get = get_one};

    (void)state;
    for (size_t i = 0; i < api_n_routes; i++) {
        const struct route *route = &api_routes[i];
        bool is_join = strcmp(route->pattern, "/internal/cluster/join") == 0;
        bool is_public = strncmp(route->pattern, "/internal/cluster/", 18) != 0;

        for (size_t j = 0; j < sizeof methods / sizeof methods[0]; j++) {
            const char *method = methods[j];

            if (route_allows(route, CALLER_READER, method) !=
                    (j == 0 && is_for_readers(route->pattern)) ||
                route_allows(route, CALLER_TOKEN, method) != is_join ||
                route_allows(route, CALLER_MEMBER, method) == is_join ||
                (is_public && !route_allows(route, CALLER_ADMIN, method))) {
                fail_msg("%s %s has the wrong callers", method, route->pattern);
            }
        }
    }
    for (unsigned caller = CALLER_ADMIN; caller <= CALLER_TOKEN; caller <<= 1) {
        assert_false(route_allows(&unnamed, (enum api_caller)caller, "GET"));
    }
    for (enum rights_type type = RIGHTS_NONE; type <= RIGHTS_CLIENT; type++) {
        for (unsigned bits = 0; bits < 4; bits++) {
            const struct rights rights = {.type = type, .is_restricted = (bits & 1) != 0};
            struct error error = ERROR_INIT;

            assert_int_equal(route_check(&unnamed, &rights, (bits & 2) != 0, &error),
                             ERROR_FORBIDDEN);
        }
    }
}

static void urls_are_escaped(void **state)
{
    struct buffer url = {0};

    (void)state;
    url_append(&url, "default", "/1.0/networks/{}", "ovn0");
    assert_string_equal(buffer_string(&url), "/1.0/networks/ovn0");
    buffer_reset(&url);
    url_append(&url, "p 1&", "/1.0/networks/{}", "a/b?c%");
    assert_string_equal(buffer_string(&url), "/1.0/networks/a%2Fb%3Fc%25?project=p%201%26");
    buffer_reset(&url);
    url_append_record(&url, "/1.0", RECORD_LOAD_BALANCER, "web", "ovn0", "2001:db8::1");
    assert_string_equal(buffer_string(&url),
                        "/1.0/networks/ovn0/load-balancers/2001:db8::1?project=web");
    buffer_reset(&url);
    url_append(&url, NULL, "/1.0/projects/{}", "S\xc3\xb6hne");
    assert_string_equal(buffer_string(&url), "/1.0/projects/S%C3%B6hne");
    buffer_close(&url);
}

static void paths_are_cleaned_as_go_does(void **state)
{
    static const struct {
        const char *path;
        const char *clean;
    } cases[] = {
        {"/", "/"},
        {"//", "/"},
        {"/1.0", "/1.0"},
        {"/1.0/", "/1.0/"},
        {"//1.0///networks", "/1.0/networks"},
        {"/1.0/./networks/.", "/1.0/networks"},
        {"/1.0/a/../networks", "/1.0/networks"},
        {"/1.0/..", "/"},
        {"/../../1.0/../..", "/"},
        {"/1.0/a/../", "/1.0/"},
        {"/1.0/.a/..b/...", "/1.0/.a/..b/..."},
        {"/1.0/%2e%2e/a", "/1.0/%2e%2e/a"},
        {"", "/"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct arena arena = {0};

        assert_string_equal(url_clean_path(&arena, cases[i].path), cases[i].clean);
        arena_close(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(paths_find_their_handlers),
        cmocka_unit_test(no_two_routes_fit_one_path),
        cmocka_unit_test(each_route_names_its_callers),
        cmocka_unit_test(urls_are_escaped),
        cmocka_unit_test(paths_are_cleaned_as_go_does),
    };

    return cmocka_run_group_tests_name("api_route", tests, NULL, NULL);
}
