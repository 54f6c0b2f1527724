#include "traffic/decisions/routes.h"

#include "base/log.h"
#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct checked_route {
    struct hash_entry entry;
    struct route route;
    struct route resolved;
    char fault[]; /* "": the route works. */
};

struct check {
    const struct routes *before;
    struct routes after;
    struct link *link;
    const struct uplinks *uplinks;
    bool has_changed;
};

static const struct checked_route *find(const struct routes *routes, const struct route *route)
{
    return hash_table_object(hash_table_find(&routes->checked, route, sizeof *route),
                             struct checked_route, entry);
}

static struct checked_route *next(const struct routes *routes, const struct checked_route *checked)
{
    return hash_table_object(
        hash_table_next(&routes->checked, checked == NULL ? NULL : &checked->entry),
        struct checked_route, entry);
}

void routes_close(struct routes *routes)
{
    struct checked_route *following;

    for (struct checked_route *i = next(routes, NULL); i != NULL; i = following) {
        following = next(routes, i);
        free(i);
    }
    hash_table_close(&routes->checked);
    routes->n_working = 0;
}

static void log_route(const struct checked_route *checked)
{
    char text[IP_TEXT_SIZE];

    ip_subnet_format(&checked->route.subnet, text);
    if (checked->fault[0] == '\0') {
        log_event(LOG_LEVEL_INFO, "traffic", "Can serve a route", LOG_TEXT("route", text));
    } else {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't serve a route", LOG_TEXT("route", text),
                  LOG_TEXT("reason", checked->fault));
    }
}

/* A route with BGP is in no subnet of an interface, and the nodes needn't share a link. Sets the
 * parent of ROUTE if it has none. */
static int check_bgp_route(const struct check *check, struct route *route, struct error *error)
{
    int family = route->subnet.address.family;
    const char *name = uplinks_get_name(check->uplinks, family);

    if (route->parent[0] == '\0') {
        snprintf(route->parent, sizeof route->parent, "%s",
                 name[0] != '\0' ? name : link_name_only_interface(check->link, family));
    }
    if (route->parent[0] == '\0') {
        return error_set(error, ERROR_UNAVAILABLE,
                         "No default route of IPv%d shows the interface towards the router: add "
                         "one, or set the network's parent",
                         family);
    }
    return link_check_interface(check->link, &route->subnet, route->parent, error);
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
    rv = route->is_bgp ? check_bgp_route(check, &resolved, &error)
                       : link_check_route(check->link, &route->subnet, route_parent(route), &error);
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
                  const struct uplinks *uplinks)
{
    struct check check = {.before = routes, .link = link, .uplinks = uplinks};

    link_forget_routes(link);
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

const struct route *routes_resolve(const struct routes *routes, const struct route *route)
{
    const struct checked_route *checked = route->is_bgp ? find(routes, route) : NULL;

    return checked != NULL ? &checked->resolved : route;
}

void routes_visit_bgp(const struct routes *routes,
                      void (*visit)(void *data, const struct route *route, const char *fault),
                      void *data)
{
    for (const struct checked_route *i = next(routes, NULL); i != NULL; i = next(routes, i)) {
        if (i->route.is_bgp) {
            visit(data, &i->route, i->fault[0] == '\0' ? NULL : i->fault);
        }
    }
}

const char *routes_failure(const struct routes *routes)
{
    const struct checked_route *first = next(routes, NULL);

    return first == NULL || routes->n_working > 0 ? NULL : first->fault;
}

void routes_find_bridges(const struct routes *routes, const struct link *link, struct bridges *out)
{
    for (const struct checked_route *i = next(routes, NULL); i != NULL; i = next(routes, i)) {
        bridges_add(out, link_find_interface(link, &i->route.subnet, route_parent(&i->resolved)));
    }
}

/* An interface without a carrier keeps its hook, so that no packet misses the hook later. */
void routes_find_entrances(const struct routes *routes, const struct link *link,
                           struct entrances *out)
{
    const struct interface *interface = NULL;

    for (const struct checked_route *i = next(routes, NULL); i != NULL; i = next(routes, i)) {
        entrances_add(out, link_locate(link, &i->route.subnet, i->resolved.parent));
    }
    while ((interface = link_next_interface(link, interface)) != NULL) {
        if (entrances_may_be_uplink(interface)) {
            entrances_add(out, interface);
        }
    }
}

void routes_write(const struct routes *routes, struct json_writer *w)
{
    json_write_array_begin(w);
    for (const struct checked_route *i = next(routes, NULL); i != NULL; i = next(routes, i)) {
        char text[IP_TEXT_SIZE];

        if (i->fault[0] == '\0') {
            ip_subnet_format(&i->route.subnet, text);
            json_write_string(w, text);
        }
    }
    json_write_array_end(w);
}
