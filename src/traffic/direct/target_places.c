#include "traffic/direct/target_places.h"

#include "base/xalloc.h"

static const struct interface *locate(const struct link *link, const struct target *target)
{
    const struct ip_subnet host = {target->address, target->address.family == 4 ? 32 : 128};

    return link_locate(link, &host, "");
}

/* The rules know the other nodes by their answers to this node's hellos. So the link of a target on
 * this node needs hellos. True: the target's place has changed. */
static bool place(struct target *target, bool is_own, struct link *link,
                  struct target_routes *target_routes, bool has_odd_links)
{
    const struct interface *interface = locate(link, target);
    uint32_t index = interface != NULL && !has_odd_links
                         ? 0
                         : target_routes_find_link(target_routes, &target->address);
    bool is_cut_off;
    bool has_moved;

    if (index == 0 && interface != NULL) {
        index = (uint32_t)interface->index;
    }
    has_moved = target->is_own != is_own || target->interface != index;
    target->is_own = is_own;
    target->interface = index;
    if (is_own && interface != NULL && !link_check_backends(link, interface->index, &is_cut_off)) {
        xalloc_die();
    }
    return has_moved;
}

/* Returns the bridge of a TARGET of direct return if other nodes send it packets there, or NULL. */
static const struct interface *find_bridge(const struct service *service,
                                           const struct target *target, const struct link *link)
{
    const struct interface *interface =
        target->is_own || service->is_bgp ? link_get_interface(link, (int)target->interface) : NULL;

    return interface != NULL && interface->is_bridge ? interface : NULL;
}

static bool lacks_bridge(const struct bridges *known, const struct service *service,
                         const struct target *target, const struct link *link)
{
    const struct interface *bridge = find_bridge(service, target, link);

    return bridge != NULL && !bridges_have(known, bridge->index) &&
           (target->is_own || !bridges_have_crossing(known, bridge->index));
}

bool target_places_note(struct service *service, struct link *link,
                        struct target_routes *target_routes, const struct service_routes *routes,
                        const struct bridges *known, bool *is_stale)
{
    bool is_local = service->is_direct && link_is_own_address(link, &service->address);
    bool has_own_target = false;
    bool has_new_bridge = false;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            struct target *target = &service->ports[i].targets[j];
            bool is_own = link_is_own_address(link, &target->address);

            has_own_target |= is_own;
            if (service->is_direct &&
                place(target, is_own, link, target_routes, routes->odd_links != 0)) {
                *is_stale = true;
                has_new_bridge |= lacks_bridge(known, service, target, link);
            }
        }
    }
    *is_stale |= service->has_own_target != has_own_target || service->is_local != is_local;
    *is_stale |= ip_compare(&service->lent_source, &routes->lent_source) != 0;
    service->lent_source = routes->lent_source;
    service->is_local = is_local;
    service->has_own_target = has_own_target;
    return has_new_bridge;
}

void target_places_find_bridges(const struct service *service, const struct link *link,
                                struct entrances *entrances, struct bridges *bridges)
{
    for (size_t i = 0; service->is_direct && i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            const struct target *target = &service->ports[i].targets[j];
            const struct interface *bridge = find_bridge(service, target, link);

            if (bridge != NULL && target->is_own) {
                entrances_add(entrances, bridge);
                bridges_add(bridges, bridge);
            } else if (bridge != NULL) {
                bridges_add_crossing(bridges, bridge);
            }
        }
    }
}
