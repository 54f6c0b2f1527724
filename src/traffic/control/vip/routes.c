#include "traffic/control/vip/routes.h"

#include "base/log.h"
#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct checked_route {
    struct hash_entry entry;
    struct route route;
    struct route resolved;
    bool lacks_network;
    char fault[]; /* Why the route doesn't work, or "". */
};

struct check {
    const struct routes *before;
    struct routes after;
    struct link *link;
    const struct uplinks *uplinks;
    const struct protected_addresses *protected_addresses;
    bool has_changed;
};

static const struct checked_route *find(const struct routes *routes, const struct route *route)
{
    return hash_table_object(hash_table_find(&routes->checked, route, sizeof *route),
                             struct checked_route, entry);
}

void routes_close(struct routes *routes)
{
    HASH_TABLE_FOR_EACH_SAFE(struct checked_route, i, &routes->checked, entry) {
        free(i);
    }
    hash_table_close(&routes->checked);
    routes->n_working = 0;
}

static void log_route(const struct checked_route *checked)
{
    const char *text = IP_SUBNET_TEXT(&checked->route.subnet);

    if (checked->fault[0] == '\0') {
        log_event(LOG_LEVEL_INFO, "traffic", "Can serve a route", LOG_TEXT("route", text));
    } else {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't serve a route", LOG_TEXT("route", text),
                  LOG_TEXT("reason", checked->fault));
    }
}

/* Lists the interfaces on which clients of a BGP ROUTE may arrive: the parent, and then the uplinks
 * to routers. Returns the name at the index NUMBER, or NULL after the last name. */
static const char *get_uplink(const struct uplinks *uplinks, const struct route *route,
                              size_t number)
{
    int family = route->subnet.address.family;
    const char *name;

    if (route->parent[0] != '\0') {
        return number == 0 ? route->parent
                           : uplinks_get_name(uplinks, family, route->parent, number - 1);
    }
    name = uplinks_get_name(uplinks, family, "", number);
    if (name == NULL && number == 0) {
        name = uplinks_guess_name(uplinks, family);
    }
    return name == NULL || name[0] == '\0' ? NULL : name;
}

/* Checks that a BGP ROUTE has an uplink, and that each uplink that may get clients forwards them.
 * Sets RESOLVED's parent, the interface that findings name, to the first failing uplink. If none
 * fails, it prefers the route's parent (if unset, the default route's interface) to other
 * uplinks. */
static int check_bgp_route(const struct check *check, const struct route *route,
                           struct route *resolved, struct error *error)
{
    const char *parent = get_uplink(check->uplinks, route, 0);
    const char *usual = route->parent[0] != '\0'
                            ? route->parent
                            : uplinks_guess_name(check->uplinks, route->subnet.address.family);
    bool has_working = false;
    const char *name;

    if (parent == NULL) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "Neither a BGP session nor a default route of IPv%d shows the interface "
                         "towards the router: start BIRD or FRR, or set the network's parent",
                         route->subnet.address.family);
    }
    for (size_t i = 0; (name = get_uplink(check->uplinks, route, i)) != NULL; i++) {
        const struct interface *interface =
            interfaces_find(link_get_interfaces(check->link), &route->subnet, name);

        if (interface == NULL) {
            continue;
        }
        /* Exchange hello frames with the other daemons on this uplink. From them, a node that is
         * cut off from the store learns that other nodes have newer records. */
        if (route->is_whole || check->after.needs_hellos) {
            segments_add_address(link_get_segments(check->link), interface);
        }
        parent = has_working && strcmp(name, usual) != 0 ? parent : name;
        has_working = true;
        if (link_check_interface(check->link, &route->subnet, name, error) != ERROR_NONE) {
            parent = name;
            break;
        }
    }
    snprintf(resolved->parent, sizeof resolved->parent, "%s", parent);
    return link_check_interface(check->link, &route->subnet, parent, error);
}

/* Checks that ROUTE contains no address that the node needs to reach. With bgp-routes, the node and
 * the router send all packets for ROUTE to the export interface. */
static int check_whole_route(const struct check *check, const struct ip_subnet *route,
                             struct error *error)
{
    const struct interface *interface =
        interfaces_find_covered(link_get_interfaces(check->link), route);
    const struct {
        const char *role;
        const struct ip *address;
    } protected_addresses[] = {
        {"the member at", protected_addresses_find_member(check->protected_addresses, route)},
        {"the gateway", protected_addresses_find_gateway(check->protected_addresses, route)},
        {"the BGP neighbour", uplinks_find_neighbour(check->uplinks, route)},
    };
    const char *text = IP_SUBNET_TEXT(route);

    if (route->prefix == 0) {
        return error_set(error, ERROR_CONFLICT, "With bgp-routes, %s would be a default route",
                         text);
    }
    for (size_t i = 0; i < sizeof protected_addresses / sizeof protected_addresses[0]; i++) {
        if (protected_addresses[i].address != NULL) {
            return error_set(error, ERROR_CONFLICT,
                             "With bgp-routes, the route %s would cut the node off from %s %s",
                             text, protected_addresses[i].role,
                             IP_TEXT(protected_addresses[i].address));
        }
    }
    if (interface != NULL) {
        return error_set(error, ERROR_CONFLICT,
                         "With bgp-routes, the route %s would cover the subnet of the interface %s",
                         text, interface->name);
    }
    return ERROR_NONE;
}

/* Without a shared link the node sends no hellos, so the leader finds no split link there. */
int routes_check_link(struct link *link, const struct route *route, struct error *error)
{
    return route->is_notify ? link_check_interface(link, &route->subnet, route->parent, error)
                            : link_check_route(link, &route->subnet, route->parent, error);
}

static void check_route(void *data, const struct route *route)
{
    struct check *check = data;
    const struct checked_route *before = find(check->before, route);
    struct route resolved = *route;
    struct checked_route *checked;
    struct error error;
    const char *fault;
    size_t size;
    int rv;

    if (find(&check->after, route) != NULL) {
        return;
    }
    check->after.has_notify |= route->is_notify != 0;
    rv = route->is_bgp ? check_bgp_route(check, route, &resolved, &error)
                       : routes_check_link(check->link, route, &error);
    if (rv == ERROR_NONE && route->is_whole) {
        rv = check_whole_route(check, &route->subnet, &error);
    }
    if (rv == ERROR_NO_MEMORY) {
        xalloc_die();
    }
    if (rv == ERROR_NONE && check->after.n_working == ROUTES_MAX) {
        rv = error_set(&error, ERROR_TOO_LARGE, "A node serves at most %d routes", ROUTES_MAX);
    }
    fault = rv == ERROR_NONE ? "" : error.message;
    size = strlen(fault) + 1;
    checked = xmalloc(sizeof *checked + size);
    checked->route = *route;
    checked->resolved = resolved;
    checked->lacks_network = rv == ERROR_NOT_FOUND;
    check->has_changed |= before != NULL && strcmp(before->resolved.parent, resolved.parent) != 0;
    memcpy(checked->fault, fault, size);
    hash_table_add(&check->after.checked, &checked->entry, &checked->route, sizeof *route);
    check->after.n_working += rv == ERROR_NONE;
    if (before == NULL || strcmp(before->fault, fault) != 0) {
        check->has_changed |= before != NULL;
        log_route(checked);
    }
} /* NOLINT(clang-analyzer-unix.Malloc): the table owns CHECKED. */

bool routes_check(struct routes *routes, const struct catalog *catalog, struct link *link,
                  const struct protected_addresses *protected_addresses)
{
    struct check check = {
        .before = routes,
        .after = {.uplinks = routes->uplinks, .needs_hellos = routes->needs_hellos},
        .link = link,
        .uplinks = routes->uplinks,
        .protected_addresses = protected_addresses};

    segments_clear_routes(link_get_segments(link));
    catalog_visit_routes(catalog, check_route, &check);
    routes_close(routes);
    *routes = check.after;
    return check.has_changed;
}

const char *routes_fault(const struct routes *routes, const struct route *route)
{
    const struct checked_route *checked = find(routes, route);

    if (checked == NULL) {
        return "The route is new, and hasn't been checked yet";
    }
    return checked->fault[0] == '\0' ? NULL : checked->fault;
}

bool routes_lack_network(const struct routes *routes, const struct route *route)
{
    const struct checked_route *checked = find(routes, route);

    return checked != NULL && checked->lacks_network;
}

const struct route *routes_resolve(const struct routes *routes, const struct route *route)
{
    const struct checked_route *checked = route->is_bgp ? find(routes, route) : NULL;

    return checked != NULL ? &checked->resolved : route;
}

void routes_visit_bgp(const struct routes *routes,
                      void (*visit)(void *data, const struct route *route, const char *fault),
                      void *data)
{
    HASH_TABLE_FOR_EACH(const struct checked_route, i, &routes->checked, entry) {
        if (i->route.is_bgp) {
            visit(data, &i->route, i->fault[0] == '\0' ? NULL : i->fault);
        }
    }
}

const char *routes_failure(const struct routes *routes)
{
    const struct checked_route *first =
        hash_table_object(hash_table_next(&routes->checked, NULL), struct checked_route, entry);

    return first == NULL || routes->n_working > 0 ? NULL : first->fault;
}

/* As get_uplink(), for any ROUTE. A route without BGP has one interface, whose name may be "". */
static const char *get_parent(const struct uplinks *uplinks, const struct route *route,
                              size_t number)
{
    if (route->is_bgp) {
        return get_uplink(uplinks, route, number);
    }
    return number == 0 ? route->parent : NULL;
}

void routes_find_bridges(const struct routes *routes, const struct link *link, struct bridges *out)
{
    const char *name;

    HASH_TABLE_FOR_EACH(const struct checked_route, i, &routes->checked, entry) {
        for (size_t k = 0; (name = get_parent(routes->uplinks, &i->route, k)) != NULL; k++) {
            bridges_add(out, interfaces_find(link_get_interfaces(link), &i->route.subnet, name));
        }
    }
}

/* Interfaces without a carrier are included, so that their hooks exist when the carrier returns. */
void routes_find_parents(const struct routes *routes, const struct link *link,
                         struct entrances *out)
{
    const char *name;

    HASH_TABLE_FOR_EACH(const struct checked_route, i, &routes->checked, entry) {
        for (size_t k = 0; (name = get_parent(routes->uplinks, &i->route, k)) != NULL; k++) {
            entrances_add(out, link_locate(link, &i->route.subnet, name));
        }
    }
}

void routes_find_entrances(const struct routes *routes, const struct link *link,
                           struct entrances *out)
{
    const struct interface *interface = NULL;

    routes_find_parents(routes, link, out);
    while ((interface = interfaces_next(link_get_interfaces(link), interface)) != NULL) {
        if (entrances_may_be_uplink(interface)) {
            entrances_add(out, interface);
        }
    }
}

void routes_write(const struct routes *routes, struct json_writer *w)
{
    json_write_array_begin(w);
    HASH_TABLE_FOR_EACH(const struct checked_route, i, &routes->checked, entry) {
        if (i->fault[0] == '\0') {
            json_write_string(w, IP_SUBNET_TEXT(&i->route.subnet));
        }
    }
    json_write_array_end(w);
}
