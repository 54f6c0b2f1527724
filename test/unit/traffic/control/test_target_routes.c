/* The ways to a service's targets follow the kernel's routes. The kernel and the link are stand-ins. */
#include "test/lib/cmocka_all.h"
#include "traffic/control/health/target_routes.h"
#include "traffic/link/link.h"
#include "traffic/net/route_lookup.h"
#include "traffic/probes/prober.h"

#include <netinet/in.h>
#include <sys/eventfd.h>
#include <unistd.h>

static struct hop route; /* To each address. */
static int notices;      /* The kernel's; none comes. */
static unsigned n_changes;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"

int route_lookup_open(struct route_lookup **ret_route_lookup, struct error *error)
{
    notices = eventfd(0, EFD_CLOEXEC);
    *ret_route_lookup = NULL;
    return ERROR_NONE;
}

void route_lookup_close(struct route_lookup *route_lookup)
{
    close(notices);
}

int route_lookup_get_fd(const struct route_lookup *route_lookup)
{
    return notices;
}

unsigned route_lookup_refresh(struct route_lookup *route_lookup)
{
    return 0;
}

struct hop route_lookup_find_forwarded(struct route_lookup *route_lookup, const struct ip *address,
                                       const struct ip *listen, uint32_t front)
{
    return route;
}

struct hop route_lookup_find(struct route_lookup *route_lookup, const struct ip *address)
{
    return route_lookup_find_forwarded(route_lookup, address, NULL, 0);
}

struct hop route_lookup_find_default(struct route_lookup *route_lookup, int family)
{
    return route;
}

bool route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                 const struct ip *address, uint8_t ret_mac[ETH_ALEN])
{
    return false;
}

const struct interface *link_find_place(const struct link *link, const struct ip *address,
                                        const char *parent)
{
    return NULL;
}

const struct interface *link_locate(const struct link *link, const struct ip_subnet *subnet,
                                    const char *parent)
{
    return NULL;
}

const struct interfaces *link_get_interfaces(const struct link *link)
{
    return NULL;
}

bool link_check_backends(struct link *link, int index)
{
    return false;
}

struct segments *link_get_segments(struct link *link)
{
    return NULL;
}

bool segments_is_isolated(const struct segments *segments, int interface)
{
    return false;
}

void segments_expect(struct segments *segments, int index, const struct ip *address)
{
}

void prober_hurry(struct prober *prober)
{
}

static void on_changed(void *data)
{
    n_changes++;
}

/* The loop then ends when no route is left to look up. */
static void wait_only_for_timers(uv_handle_t *handle, void *data)
{
    if (handle->type != UV_TIMER) {
        uv_unref(handle);
    }
}

#pragma GCC diagnostic pop

static void repeat(struct target_routes *target_routes, uv_loop_t *loop, enum hop_kind kind,
                   bool has_carrier)
{
    route = (struct hop){.kind = kind, .interface.index = 2, .has_carrier = has_carrier};
    target_routes_repeat(target_routes);
    uv_run(loop, UV_RUN_DEFAULT);
}

static void a_service_follows_the_routes(void **state)
{
    struct target target = {.port = 80, .weight = 1, .check = SERVICE_NO_CHECK};
    struct service_port port = {
        .protocol = IPPROTO_TCP, .first = 80, .last = 80, .targets = &target, .n_targets = 1};
    const struct service service = {.ports = &port, .n_ports = 1};
    struct service_routes service_routes = {.on_changed = on_changed};
    struct target_routes *target_routes;
    struct error error;
    uv_loop_t loop;

    (void)state;
    assert_true(ip_parse("10.0.0.1", &target.address));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(target_routes_open(&loop, NULL, NULL, &target_routes, &error), ERROR_NONE);
    uv_walk(&loop, wait_only_for_timers, NULL);
    target_routes_set(target_routes, &service_routes, &service, "");
    repeat(target_routes, &loop, HOP_INTERFACE, true);
    assert_int_equal(n_changes, 0);

    repeat(target_routes, &loop, HOP_INTERFACE, false);
    assert_int_equal(n_changes, 1);
    assert_int_equal(service_routes.ways[0], WAY_NO_CARRIER);
    repeat(target_routes, &loop, HOP_NONE, false);
    assert_int_equal(n_changes, 2);
    assert_int_equal(service_routes.ways[0], WAY_NO_ROUTE);
    repeat(target_routes, &loop, HOP_INTERFACE, true);
    assert_int_equal(n_changes, 3);
    assert_null(service_routes.ways);

    target_routes_remove(&service_routes);
    target_routes_close(target_routes);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_service_follows_the_routes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
