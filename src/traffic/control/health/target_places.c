#include "traffic/control/health/target_places.h"

#include "base/xalloc.h"

static const struct interface *locate(const struct link *link, const struct target *target)
{
    const struct ip_subnet host = ip_host_subnet(&target->address);

    return link_locate(link, &host, "");
}

/* Returns the place of TARGET. If TARGET is this node, also starts hello frames on its link. The
 * other nodes answer those frames, from which the rules learn the nodes' MAC addresses. */
static struct target_place place(const struct target *target, bool is_own, struct link *link,
                                 struct target_routes *target_routes, bool has_odd_links)
{
    const struct interface *interface = locate(link, target);
    uint32_t index = interface != NULL && !has_odd_links
                         ? 0
                         : target_routes_find_link(target_routes, &target->address);

    if (index == 0 && interface != NULL) {
        index = (uint32_t)interface->index;
    }
    if (is_own && interface != NULL) {
        link_check_backends(link, interface->index);
    }
    return (struct target_place){index, is_own};
}

struct target_place *target_places_find(const struct service *service, struct link *link,
                                        struct target_routes *target_routes,
                                        const struct service_routes *routes,
                                        struct node_facts *node)
{
    struct target_place *places = service->is_direct || service->has_other_ports
                                      ? xcalloc(service->n_targets + 1, sizeof *places)
                                      : NULL;

    node->is_local = service->is_direct && link_is_own_address(link, &service->address);
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            const struct target *target = &service->ports[i].targets[j];
            bool is_own = link_is_own_address(link, &target->address);

            node->has_own_target |= is_own;
            if (places != NULL) {
                places[target->index] =
                    service->is_direct
                        ? place(target, is_own, link, target_routes, routes->odd_links != 0)
                        : (struct target_place){0, is_own};
            }
        }
    }
    return places;
}

/* Returns the interface of AT if it is a bridge that other nodes' packets may cross, else NULL. */
static const struct interface *find_bridge(const struct plan *plan, struct target_place at,
                                           const struct link *link)
{
    const struct interface *interface =
        at.is_own || plan->service->is_bgp ? link_get_interface(link, (int)at.interface) : NULL;

    return interface != NULL && interface->is_bridge ? interface : NULL;
}

bool target_places_have_new_bridge(const struct plan *before, const struct plan *plan,
                                   const struct link *link, const struct bridges *known)
{
    const bool is_same_service = before != NULL && before->service == plan->service;

    for (size_t i = 0; plan->service->is_direct && i < plan->service->n_targets; i++) {
        const struct target_place at = plan->targets[i].place;
        const bool has_moved = !is_same_service || before->targets[i].place.is_own != at.is_own ||
                               before->targets[i].place.interface != at.interface;
        const struct interface *bridge = has_moved ? find_bridge(plan, at, link) : NULL;

        if (bridge != NULL && !bridges_have(known, bridge->index) &&
            (at.is_own || !bridges_have_crossing(known, bridge->index))) {
            return true;
        }
    }
    return false;
}

void target_places_find_bridges(const struct plan *plan, const struct link *link,
                                struct entrances *entrances, struct bridges *bridges)
{
    for (size_t i = 0; plan->service->is_direct && i < plan->service->n_targets; i++) {
        const struct interface *bridge = find_bridge(plan, plan->targets[i].place, link);

        if (bridge != NULL && plan->targets[i].place.is_own) {
            entrances_add(entrances, bridge);
            bridges_add(bridges, bridge);
        } else if (bridge != NULL) {
            bridges_add_crossing(bridges, bridge);
        }
    }
}
