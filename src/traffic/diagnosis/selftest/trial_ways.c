#include "traffic/diagnosis/selftest/trial_ways.h"

#include "traffic/control/failover/vip_failover.h"
#include "traffic/net/route_lookup.h"

#include <string.h>

#define TARGETS_MAX 32 /* The most targets whose routes are looked up. */

static const struct service *get_service(const struct vip *vip)
{
    return vip->health == NULL ? NULL : vip->health->service;
}

static bool is_loopback(const struct ip *ip)
{
    static const uint8_t ipv6[16] = {[15] = 1};

    return ip->family == 4 ? ip->bytes[0] == 127 : memcmp(ip->bytes, ipv6, sizeof ipv6) == 0;
}

static enum trial_obstacle check_source(const struct vip *vip, const struct ip *source)
{
    const struct service *service = get_service(vip);

    if (source->family != vip->address.family || is_loopback(source)) {
        return TRIAL_NO_SOURCE;
    }
    return service == NULL || allow_has(&service->allowed, source) ? TRIAL_POSSIBLE : TRIAL_DENIED;
}

static size_t list_routers(const struct vip *vip, struct uplink_router out[UPLINK_ROUTERS_MAX])
{
    const struct uplinks *uplinks = vip->vips->routes.uplinks;
    const struct route *route = NULL;

    if (uplinks == NULL || uplinks_lack_peering(uplinks) ||
        catalog_find(&vip->vips->catalog, &vip->address, &route) == NULL || route == NULL) {
        return 0;
    }
    return uplinks_get_routers(uplinks, vip->address.family, route->parent, out);
}

static enum trial_obstacle find_router(const struct vip *vip, unsigned turn, struct trial_way *way)
{
    struct uplink_router routers[UPLINK_ROUTERS_MAX];
    enum trial_obstacle obstacle = TRIAL_NO_ROUTER;
    size_t n = list_routers(vip, routers);

    for (size_t i = 0; i < n && obstacle != TRIAL_POSSIBLE; i++) {
        const struct uplink_router *router = &routers[(turn + i) % n];

        *way = (struct trial_way){
            .interface = router->interface, .source = router->source, .router = router->next_hop};
        obstacle = route_lookup_find_neighbour(vip->vips->host.routes, way->interface, &way->router,
                                               way->receiver.bytes)
                       ? check_source(vip, &way->source)
                       : TRIAL_NO_ROUTER;
    }
    return obstacle;
}

static bool find_gateway(const struct vip *vip, struct trial_way *way)
{
    struct route_lookup *routes = vip->vips->host.routes;
    struct hop hop = route_lookup_find_default(routes, vip->address.family);

    way->router = hop.gateway;
    return hop.gateway.family != 0 && hop.interface.index == way->interface &&
           route_lookup_find_neighbour(routes, way->interface, &hop.gateway, way->receiver.bytes);
}

static enum trial_obstacle find_holder(const struct vip *vip, struct trial_way *way)
{
    const struct liveness_group *group = vip->failover->monitored.group;
    const struct link *link = vip->vips->link;
    struct silence silence;

    if (group == NULL) {
        return TRIAL_NO_LINK;
    }
    way->interface = (uint32_t)group->key.interface;
    if (group->key.is_unlinked) {
        if (!find_gateway(vip, way)) {
            return TRIAL_NO_ROUTER;
        }
    } else if (link_get_silence(link, group->pinged, &silence) && silence.has_mac) {
        way->receiver = silence.mac;
    } else {
        return TRIAL_NO_LINK;
    }
    way->source =
        link_find_own_address(link, &vip->address, vip->failover->monitored.facts.route.parent);
    return check_source(vip, &way->source);
}

enum trial_obstacle trial_ways_find(const struct vip *vip, unsigned turn, struct trial_way *ret_way)
{
    *ret_way = (struct trial_way){0};
    return vip->is_bgp ? find_router(vip, turn, ret_way) : find_holder(vip, ret_way);
}

void trial_ways_report_failure(const struct vip *vip, uint8_t protocol, uint16_t port)
{
    const struct frame report = {
        .kind = FRAME_FAILURE_REPORT, .address = vip->address, .protocol = protocol, .port = port};
    struct uplink_router routers[UPLINK_ROUTERS_MAX];
    struct link *link = vip->vips->link;
    size_t n = vip->is_bgp ? list_routers(vip, routers) : 0;

    if (vip->failover->monitored.group != NULL) {
        link_send_report(link, vip->failover->monitored.group->key.interface, &report);
    }
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || routers[i].interface != routers[i - 1].interface) {
            link_send_report(link, (int)routers[i].interface, &report);
        }
    }
}

static bool find_other_source(const struct vip *vip, struct trial_way *way)
{
    struct uplink_router routers[UPLINK_ROUTERS_MAX];
    size_t n = list_routers(vip, routers);

    for (size_t i = 0; i < n; i++) {
        if (ip_compare(&routers[i].source, &way->source) != 0 &&
            check_source(vip, &routers[i].source) == TRIAL_POSSIBLE) {
            way->source = routers[i].source;
            return true;
        }
    }
    return false;
}

bool trial_ways_find_other_way(const struct vip *vip, const struct trial_way *way,
                               struct trial_way *ret_other_way)
{
    *ret_other_way = *way;
    return way->router.family == 0 ? find_gateway(vip, ret_other_way)
                                   : find_other_source(vip, ret_other_way);
}

static bool is_beside(const struct vip *vip, const struct trial_way *way, const struct ip *target)
{
    struct hop hop = route_lookup_find(vip->vips->host.routes, target);

    return hop.kind == HOP_LOCAL || (hop.kind == HOP_INTERFACE && hop.gateway.family == 0 &&
                                     hop.interface.index == way->interface);
}

bool trial_ways_share_link(const struct vip *vip, const struct trial_way *way,
                           const struct ip *address)
{
    return ip_compare(address, &way->router) == 0 || is_beside(vip, way, address);
}

bool trial_ways_have_shortcut(const struct vip *vip, const struct trial_way *way)
{
    const struct service *service = get_service(vip);

    if (service == NULL || service->is_direct || service->source != SOURCE_CLIENT) {
        return false;
    }
    for (size_t i = 0, n = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets && n < TARGETS_MAX; k++, n++) {
            if (is_beside(vip, way, &service->ports[i].targets[k].address)) {
                return true;
            }
        }
    }
    return false;
}
