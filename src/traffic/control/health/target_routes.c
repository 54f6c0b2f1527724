#include "traffic/control/health/target_routes.h"

#include "base/fnv.h"
#include "base/xalloc.h"
#include "traffic/link/link.h"
#include "traffic/net/route_lookup.h"
#include "traffic/probes/prober.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The pace of route lookups. With these values they take about 5% of a CPU while they run. */
#define START_DELAY_MS 50
#define SLICE_LOOKUPS  128
#define SLICE_PAUSE_MS 10

#define MEMO_SIZE 256

/* A cached lookup of the kernel's route to one address. */
struct memo {
    struct ip address;  /* The family is 0 in an empty entry. */
    uint32_t front;     /* The packets' incoming interface. 0: they are this node's own. */
    struct ip next_hop; /* ADDRESS itself, or the router that leads to it. */
    enum way way;
    uint32_t interface; /* The outgoing interface. 0: unknown, or the address is local. */
    bool is_checked;    /* link/ was asked whether INTERFACE is cut off; see IS_CUT_OFF. */
    bool is_cut_off;
    struct ip lent_source; /* The route's IPv6 source, if the interface has no global one. */
};

struct target_routes {
    struct route_lookup *route_lookup;
    struct link *link;
    struct prober *prober;
    uv_poll_t poll;
    uv_timer_t timer;
    unsigned n_handles;

    struct queue due;
    struct queue done;
    bool is_outdated; /* Routes have changed: look up all services again once DUE is empty. */

    struct memo memos[MEMO_SIZE]; /* A cache: many ports and services have the same targets. */
    unsigned n_lookups;           /* The lookups in this call of on_slice(), for SLICE_LOOKUPS. */
};

/* True: the interface of HOP has no global IPv6 address, so interfaces_find_own() returns ::1. */
static bool is_unnumbered(const struct target_routes *target_routes, const struct hop *hop)
{
    static const struct ip loopback = {6, {[15] = 1}};
    const struct interfaces *interfaces = link_get_interfaces(target_routes->link);
    struct ip own;

    if (hop->source.family != 6 || !ip_is_link_local6(&hop->gateway)) {
        return false;
    }
    own = interfaces_find_own(interfaces, interfaces_get(interfaces, (int)hop->interface.index),
                              &hop->source);
    return ip_compare(&own, &loopback) == 0;
}

static struct memo *look_up(struct target_routes *target_routes, const struct ip *address,
                            const struct ip *listen, uint32_t front)
{
    struct memo *memo =
        &target_routes->memos[address->bytes[address->family == 4 ? 3 : 15] % MEMO_SIZE];
    struct hop hop;

    if (ip_compare(&memo->address, address) == 0 && memo->front == front) {
        return memo;
    }
    target_routes->n_lookups++;
    hop = route_lookup_find_forwarded(target_routes->route_lookup, address, listen, front);
    *memo = (struct memo){.address = *address,
                          .front = front,
                          .next_hop = hop.gateway.family != 0 ? hop.gateway : *address,
                          .way = WAY_USUAL,
                          .interface = hop.interface.index};
    if (is_unnumbered(target_routes, &hop)) {
        memo->lent_source = hop.source;
    }
    if (hop.kind == HOP_NONE) {
        memo->way = WAY_NO_ROUTE;
    } else if (hop.is_broadcast) {
        memo->way = WAY_BROADCAST;
    } else if (hop.kind == HOP_INTERFACE && !hop.has_carrier) {
        memo->way = WAY_NO_CARRIER;
    }
    return memo;
}

static uint32_t find_listen_interface(struct target_routes *target_routes,
                                      const struct service_routes *service_routes)
{
    const struct interface *interface = link_find_place(
        target_routes->link, &service_routes->service->address, service_routes->parent);

    return interface == NULL ? 0 : (uint32_t)interface->index;
}

void target_routes_expect_gateway(struct target_routes *target_routes, int family, uint32_t index)
{
    struct hop hop = route_lookup_find_default(target_routes->route_lookup, family);

    if (hop.gateway.family != 0 && hop.interface.index == index) {
        segments_expect(link_get_segments(target_routes->link), (int)index, &hop.gateway);
    }
}

/* Classifies the route to TARGET as an enum way. If TARGET has a health check (IS_CHECKED), this
 * looks up the route of the probes, which notice a dead link themselves.
 * Otherwise it looks up the route of forwarded packets, and has link/ test the link. */
static uint8_t find_way(struct target_routes *target_routes, const struct service *service,
                        const struct ip *target, bool is_checked, uint32_t listen_interface)
{
    struct memo *memo =
        look_up(target_routes, target, &service->address, is_checked ? 0 : listen_interface);

    if (memo->way == WAY_USUAL && memo->interface == listen_interface) {
        segments_expect(link_get_segments(target_routes->link), (int)listen_interface,
                        &memo->next_hop);
    }
    if (service->is_direct && memo->way == WAY_USUAL && ip_compare(&memo->next_hop, target) != 0) {
        return WAY_ROUTED;
    }
    if (memo->way != WAY_USUAL || memo->interface == 0 || listen_interface == 0 ||
        memo->interface == listen_interface) {
        return (uint8_t)memo->way;
    }
    if (is_checked) {
        return WAY_OTHER_LINK;
    }
    if (!memo->is_checked) {
        memo->is_checked = true;
        memo->is_cut_off = link_check_backends(target_routes->link, (int)memo->interface);
    }
    return memo->is_cut_off ? WAY_CUT_OFF : WAY_OTHER_LINK;
}

uint32_t target_routes_find_link(struct target_routes *target_routes, const struct ip *target)
{
    const struct memo *memo = look_up(target_routes, target, NULL, 0);

    return ip_compare(&memo->next_hop, target) == 0 ? memo->interface : 0;
}

static struct ip find_lent_source(struct target_routes *target_routes,
                                  const struct service *service)
{
    struct ip source = {0};

    if (service->address.family != 6 || service->is_direct || service->source != SOURCE_NODE) {
        return source;
    }
    if (service->has_default) {
        source = look_up(target_routes, &service->default_target, NULL, 0)->lent_source;
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; source.family == 0 && k < service->ports[i].n_targets; k++) {
            source =
                look_up(target_routes, &service->ports[i].targets[k].address, NULL, 0)->lent_source;
        }
    }
    return source;
}

/* Updates service_routes.lent_source from the kernel's routes. True: it has changed. */
static bool note_lent_source(struct target_routes *target_routes,
                             struct service_routes *service_routes)
{
    const struct ip before = service_routes->lent_source;

    service_routes->lent_source = find_lent_source(target_routes, service_routes->service);
    return ip_compare(&before, &service_routes->lent_source) != 0;
}

static uint64_t hash_odd_links(struct target_routes *target_routes, const struct service *service)
{
    uint64_t hash = FNV_START;

    for (size_t i = 0; service->is_direct && i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;
            const struct ip_subnet host = ip_host_subnet(target);
            const struct interface *usual = link_locate(target_routes->link, &host, "");
            uint32_t index = target_routes_find_link(target_routes, target);

            if (index != 0 && (usual == NULL || (uint32_t)usual->index != index)) {
                hash = fnv_add(fnv_add(hash, target, sizeof *target), &index, sizeof index);
            }
        }
    }
    return hash - FNV_START;
}

/* Looks up the ways to all targets of a service. True: they have changed. */
static bool find_ways(struct target_routes *target_routes, struct service_routes *service_routes)
{
    const struct service *service = service_routes->service;
    uint32_t interface = find_listen_interface(target_routes, service_routes);
    uint64_t odd_links = hash_odd_links(target_routes, service);
    const size_t n = service->n_targets + 1; /* The last is the default target. */
    uint8_t *ways = xcalloc(n, 1);
    bool is_usual = true;
    bool has_changed;

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t k = 0; k < port->n_targets; k++) {
            ways[port->targets[k].index] =
                find_way(target_routes, service, &port->targets[k].address,
                         service_port_is_checked(service, port), interface);
        }
    }
    if (service->has_default) {
        ways[n - 1] = find_way(target_routes, service, &service->default_target, false, interface);
    }
    /* Add the gateway last: link/ keeps only the last four neighbours added for a link's test. */
    target_routes_expect_gateway(target_routes, service->address.family, interface);
    for (size_t i = 0; i < n; i++) {
        is_usual &= ways[i] == WAY_USUAL;
    }
    has_changed =
        service_routes->ways == NULL ? !is_usual : memcmp(ways, service_routes->ways, n) != 0;
    has_changed |= odd_links != service_routes->odd_links;
    has_changed |= note_lent_source(target_routes, service_routes);
    service_routes->odd_links = odd_links;
    free(service_routes->ways);
    service_routes->ways = is_usual ? NULL : ways;
    if (is_usual) {
        free(ways);
    }
    return has_changed;
}

static void on_slice(uv_timer_t *timer)
{
    struct target_routes *target_routes = timer->data;

    target_routes->n_lookups = 0;
    if (target_routes->is_outdated && queue_empty(&target_routes->due)) {
        target_routes->is_outdated = false;
        queue_move(&target_routes->due, &target_routes->done);
    }
    for (; target_routes->n_lookups < SLICE_LOOKUPS && !queue_empty(&target_routes->due);
         target_routes->n_lookups++) {
        struct service_routes *service_routes =
            queue_object(target_routes->due.next, struct service_routes, link);
        const bool has_changed = find_ways(target_routes, service_routes);

        queue_push(&target_routes->done, queue_pop(&target_routes->due));
        if (has_changed) {
            service_routes->on_changed(service_routes->data);
        }
    }
    if (target_routes->is_outdated || !queue_empty(&target_routes->due)) {
        uv_timer_start(timer, on_slice, SLICE_PAUSE_MS, 0);
    }
}

static void want_slice(struct target_routes *target_routes)
{
    if (!uv_is_active((uv_handle_t *)&target_routes->timer)) {
        uv_timer_start(&target_routes->timer, on_slice, START_DELAY_MS, 0);
    }
}

void target_routes_repeat(struct target_routes *target_routes)
{
    memset(target_routes->memos, 0, sizeof target_routes->memos);
    target_routes->is_outdated = true;
    want_slice(target_routes);
}

static void on_notified(uv_poll_t *poll, int status, int events)
{
    struct target_routes *target_routes = poll->data;
    unsigned changes = route_lookup_refresh(target_routes->route_lookup);

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_notified); /* libuv stops polling after an overflow. */
    }
    if (changes != 0) {
        target_routes_repeat(target_routes);
    }
    if ((changes & ROUTE_LOOKUP_CHANGED_POLICY) != 0) {
        prober_hurry(target_routes->prober);
    }
}

void target_routes_set(struct target_routes *target_routes, struct service_routes *service_routes,
                       const struct service *service, const char *parent)
{
    bool was_usual = service_routes->ways == NULL;
    uint64_t odd_links = service_routes->odd_links;

    target_routes_remove(service_routes);
    service_routes->service = service;
    snprintf(service_routes->parent, sizeof service_routes->parent, "%s", parent);
    if (note_lent_source(target_routes, service_routes)) {
        service_routes->on_changed(service_routes->data);
    }
    if (was_usual) {
        queue_push(&target_routes->due, &service_routes->link);
        want_slice(target_routes);
        return;
    }
    /* The record's previous version had a route other than WAY_USUAL, which may have caused a
     * finding. Look the routes up now, not from the timer, or that finding would vanish briefly. */
    queue_push(&target_routes->done, &service_routes->link);
    find_ways(target_routes, service_routes);
    if (service_routes->odd_links != odd_links) {
        service_routes->on_changed(service_routes->data);
    }
}

static bool is_behind_dead_link(struct target_routes *target_routes, const struct service *service,
                                const struct ip *target, uint32_t front)
{
    const struct memo *memo = look_up(target_routes, target, &service->address, front);

    return segments_is_isolated(link_get_segments(target_routes->link), (int)memo->interface);
}

bool target_routes_cross_dead_link(struct target_routes *target_routes,
                                   const struct service_routes *service_routes)
{
    const struct service *service = service_routes->service;
    uint32_t front;

    if (service == NULL) {
        return false;
    }
    front = find_listen_interface(target_routes, service_routes);
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];

            if (target->state == TARGET_ACTIVE &&
                is_behind_dead_link(target_routes, service, &target->address, front)) {
                return true;
            }
        }
    }
    return service->has_default &&
           is_behind_dead_link(target_routes, service, &service->default_target, front);
}

bool target_routes_has_mac(struct target_routes *target_routes, const struct ip *target,
                           const struct mac *macs, size_t n)
{
    const struct memo *memo = look_up(target_routes, target, NULL, 0);
    struct mac mac;

    if (memo->interface == 0 || ip_compare(&memo->next_hop, target) != 0 ||
        !route_lookup_find_neighbour(target_routes->route_lookup, memo->interface, target,
                                     mac.bytes)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (mac_equal(&mac, &macs[i])) {
            return true;
        }
    }
    return false;
}

void target_routes_remove(struct service_routes *service_routes)
{
    if (service_routes->service != NULL) {
        queue_remove(&service_routes->link);
        free(service_routes->ways);
        service_routes->ways = NULL;
        service_routes->service = NULL;
    }
}

static void destroy(struct target_routes *target_routes)
{
    route_lookup_close(target_routes->route_lookup);
    free(target_routes);
}

int target_routes_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                       struct target_routes **ret_target_routes, struct error *error)
{
    struct target_routes *target_routes = xcalloc(1, sizeof *target_routes);
    int status;

    if (route_lookup_open(&target_routes->route_lookup, error) != ERROR_NONE) {
        destroy(target_routes);
        return (int)error->code;
    }
    status =
        uv_poll_init(loop, &target_routes->poll, route_lookup_get_fd(target_routes->route_lookup));
    if (status != 0) {
        destroy(target_routes);
        return error_errno(error, ERROR_IO, -status, "Can't follow the host's routes");
    }
    target_routes->link = link;
    target_routes->prober = prober;
    queue_init(&target_routes->due);
    queue_init(&target_routes->done);
    uv_timer_init(loop, &target_routes->timer);
    target_routes->timer.data = target_routes;
    target_routes->poll.data = target_routes;
    target_routes->n_handles = 2;
    uv_poll_start(&target_routes->poll, UV_READABLE, on_notified);
    *ret_target_routes = target_routes;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    struct target_routes *target_routes = handle->data;

    if (--target_routes->n_handles == 0) {
        destroy(target_routes);
    }
}

void target_routes_close(struct target_routes *target_routes)
{
    if (target_routes != NULL) {
        uv_close((uv_handle_t *)&target_routes->poll, on_closed);
        uv_close((uv_handle_t *)&target_routes->timer, on_closed);
    }
}
