#include "traffic/control/floating/vip_subnets.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/net/subnet_routes.h"

#include <stdlib.h>

#define RENEWAL_US UINT64_C(500000)

/* The route that one VIP needs. */
struct vip_subnet {
    struct hash_entry entry;
    struct queue link;
    struct ip address;
    struct subnet_route route;
};

struct vip_subnets {
    struct link *link;
    struct hash_table table; /* Of struct vip_subnet, by ADDRESS. */
    struct queue wanted;     /* The same, the oldest first. */
    struct buffer placed;    /* Of struct subnet_route: what the kernel has. */
    bool has_changed;        /* WANTED has changed. */
    uint64_t renewal_us;     /* When the routes are next renewed, and put back if they are gone. */
    bool has_failed;         /* The last attempt has failed, which is logged. */
};

struct vip_subnets *vip_subnets_new(void)
{
    struct vip_subnets *subnets = xcalloc(1, sizeof *subnets);

    queue_init(&subnets->wanted);
    return subnets;
}

int vip_subnets_adopt(struct vip_subnets *subnets, struct link *link, struct error *error)
{
    subnets->link = link;
    return subnet_routes_list(&subnets->placed, error);
}

/* False: ADDRESS needs no route. */
static bool choose_route(struct link *link, const struct ip *address, unsigned length,
                         const struct route *route, struct subnet_route *ret_route)
{
    struct ip_subnet subnet = {*address, length};
    const struct interface *interface;

    if (length == 0 || length == 8 * ip_size(address) || route == NULL) {
        return false;
    }
    subnet.address = ip_subnet_first(&subnet);
    interface = link_find_place(link, address, route->parent);
    if (interface == NULL || link_locate(link, &subnet, "") != NULL) {
        return false;
    }
    *ret_route = (struct subnet_route){subnet, interface->index,
                                       interfaces_find_within(link_get_interfaces(link), &subnet)};
    return true;
}

static bool is_same_subnet(const struct ip_subnet *a, const struct ip_subnet *b)
{
    return a->prefix == b->prefix && ip_compare(&a->address, &b->address) == 0;
}

static bool is_same_route(const struct subnet_route *a, const struct subnet_route *b)
{
    return is_same_subnet(&a->subnet, &b->subnet) && a->interface == b->interface &&
           ip_compare(&a->source, &b->source) == 0;
}

void vip_subnets_follow(struct vip_subnets *subnets, const struct ip *address, unsigned length,
                        const struct route *route, bool is_on_interface)
{
    struct vip_subnet *own = hash_table_object(
        hash_table_find(&subnets->table, address, sizeof *address), struct vip_subnet, entry);
    struct subnet_route wanted;

    if (choose_route(subnets->link, address, length, route, &wanted)) {
        if (wanted.source.family == 0 && is_on_interface) {
            wanted.source = *address;
        }
        if (own == NULL) {
            own = xcalloc(1, sizeof *own);
            own->address = *address;
            hash_table_add(&subnets->table, &own->entry, &own->address, sizeof *address);
            queue_push(&subnets->wanted, &own->link);
        }
        subnets->has_changed |= !is_same_route(&own->route, &wanted);
        own->route = wanted;
    } else if (own != NULL) {
        hash_table_remove(&subnets->table, &own->entry);
        queue_remove(&own->link);
        free(own);
        subnets->has_changed = true;
    }
}

/* ROUTES has struct subnet_route. Returns the one to SUBNET, or NULL. */
static struct subnet_route *find(const struct buffer *routes, const struct ip_subnet *subnet)
{
    struct subnet_route *all = (void *)routes->data;

    for (size_t i = 0; i < routes->size / sizeof *all; i++) {
        if (is_same_subnet(&all[i].subnet, subnet)) {
            return &all[i];
        }
    }
    return NULL;
}

/* Appends one route for each wanted subnet to ROUTES: that of its first VIP with a source. */
static void merge_wanted(const struct vip_subnets *subnets, struct buffer *routes)
{
    QUEUE_FOR_EACH(const struct vip_subnet, i, &subnets->wanted, link) {
        struct subnet_route *found = find(routes, &i->route.subnet);

        if (found == NULL) {
            xbuffer_append(routes, &i->route, sizeof i->route);
        } else if (found->source.family == 0 && i->route.source.family != 0) {
            *found = i->route;
        }
    }
}

static int put(const struct buffer *placed, const struct subnet_route *route, struct error *error)
{
    const struct subnet_route *former = find(placed, &route->subnet);

    return subnet_routes_put(route, former == NULL || !is_same_route(former, route), error);
}

/* Makes ROUTES the kernel's routes, and takes the buffer over. Returns the last error. */
static int place(struct vip_subnets *subnets, struct buffer *routes, struct error *error)
{
    const struct subnet_route *former = (const void *)subnets->placed.data;
    struct subnet_route *wanted = (void *)routes->data;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < routes->size / sizeof *wanted; i++) {
        struct error refusal;

        /* A VIP can be the source only once it is on the interface. Its clients can't wait for that. */
        if (put(&subnets->placed, &wanted[i], &refusal) != ERROR_NONE) {
            wanted[i].source = (struct ip){0};
            if (put(&subnets->placed, &wanted[i], error) != ERROR_NONE) {
                wanted[i].interface = 0; /* The next attempt replaces whatever the kernel has. */
                rv = (int)error->code;
            }
        }
    }
    for (size_t i = 0; i < subnets->placed.size / sizeof *former; i++) {
        if (find(routes, &former[i].subnet) == NULL &&
            subnet_routes_remove(&former[i].subnet, error) != ERROR_NONE) {
            rv = (int)error->code;
        }
    }
    buffer_close(&subnets->placed);
    subnets->placed = *routes;
    return rv;
}

static void place_or_warn(struct vip_subnets *subnets, struct buffer *routes)
{
    struct error error;
    const bool has_failed = place(subnets, routes, &error) != ERROR_NONE;

    if (has_failed && !subnets->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Could not maintain the routes to the VIPs' subnets",
                  LOG_TEXT("error", error.message));
    }
    subnets->has_failed = has_failed;
}

void vip_subnets_settle(struct vip_subnets *subnets)
{
    struct buffer routes = {0};

    if (!subnets->has_changed &&
        (subnets->placed.size == 0 || clock_monotonic_us() < subnets->renewal_us)) {
        return;
    }
    subnets->has_changed = false;
    subnets->renewal_us = clock_monotonic_us() + RENEWAL_US;
    merge_wanted(subnets, &routes);
    place_or_warn(subnets, &routes);
}

void vip_subnets_part(struct vip_subnets *subnets, bool is_leaving)
{
    if (is_leaving) {
        place_or_warn(subnets, &(struct buffer){0});
    }
    buffer_close(&subnets->placed);
}

void vip_subnets_free(struct vip_subnets *subnets)
{
    if (subnets != NULL) {
        hash_table_close(&subnets->table);
        free(subnets);
    }
}
