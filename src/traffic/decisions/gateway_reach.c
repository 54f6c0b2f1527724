#include "traffic/decisions/gateway_reach.h"

#include "traffic/decisions/vips.h"
#include "traffic/net/route_lookup.h"

struct default_route gateway_reach_find_route(void *data, const struct interface *interface,
                                              int family)
{
    const struct vips *vips = data;
    struct route_lookup *routes = host_path_get_routes(vips->host_path);
    struct hop hop = route_lookup_find_default(routes, family);
    struct default_route route = {.exists = hop.kind != HOP_NONE};

    if (interface != NULL && hop.interface.index != (uint32_t)interface->index) {
        const struct ip own = interfaces_find_own(link_get_interfaces(vips->link), interface,
                                                  &(struct ip){.family = family});

        hop = route_lookup_find_default_through(routes, (uint32_t)interface->index, &own);
        route.exists |= hop.gateway.family != 0;
    }
    /* A listen address has its own failover, and its holder can't ask for it. */
    if (hop.gateway.family != 0 && vips_find(vips, &hop.gateway) == NULL) {
        route.interface = (int)hop.interface.index;
        route.gateway = hop.gateway;
    }
    return route;
}

/* A gateway that has never answered any node may have no clients behind it. The replies of direct return
 * pass no node, so only the way of the requests counts for it. */
static bool loses_clients(const struct gateway *gateway, bool is_direct)
{
    if (is_direct) {
        return gateway->has_answered;
    }
    return gateway->has_worked ||
           (gateway->state == GATEWAY_SILENT && gateway->peers != PEERS_NO_BETTER);
}

/* The other nodes are unfit before the one that has the address, so that it goes to none of them. */
static enum finding_severity judge(const struct vip *vip, const struct catalog_record *record)
{
    enum gateway_peers needed = vip_is_wanted(vip) ? PEERS_BETTER_FOR_LONG : PEERS_BETTER;

    if (record->has_gateway_failover && vip->gateway->peers >= needed) {
        return FINDING_UNFIT;
    }
    return loses_clients(vip->gateway, vip->is_direct) ? FINDING_UNSERVED : FINDING_WARNING;
}

/* A rule may route the replies without a default route. So unless another node has one, only the clients
 * can show a fault (host_path.h). */
static bool has_fault(const struct gateway *gateway, bool is_direct)
{
    return gateway->state == GATEWAY_SILENT ||
           (gateway->state == GATEWAY_UNROUTED && gateway->peers != PEERS_NO_BETTER && !is_direct);
}

void gateway_reach_update(struct vip *vip, const struct catalog_record *record,
                          const struct interface *interface)
{
    struct vips *vips = vip->vips;
    struct finding_text finding;

    vip->gateway = gateways_use(&vips->gateways, vip->gateway,
                                interface == NULL ? 0 : interface->index, vip->address.family);
    if (interface == NULL || vip->gateway == NULL || !has_fault(vip->gateway, vip->is_direct)) {
        findings_clear(&vips->findings, &vip->findings, FINDING_ROUTER);
        return;
    }
    finding_describe(vip->gateway->state == GATEWAY_SILENT ? CODE_GATEWAY_SILENT
                                                           : CODE_GATEWAY_ROUTE_MISSING,
                     FIELDS(.gateway = &vip->gateway->address, .interface = interface->name,
                            .family = vip->address.family),
                     &finding);
    finding.severity = judge(vip, record);
    findings_put(&vips->findings, &vip->findings, &finding);
}

void gateway_reach_forget(struct vip *vip)
{
    vip->gateway = gateways_use(&vip->vips->gateways, vip->gateway, 0, vip->address.family);
}

bool gateway_reach_is_worse(const struct vip *vip)
{
    const struct finding *finding = vip->findings.topics[FINDING_ROUTER];

    return finding != NULL && finding->severity == FINDING_UNFIT;
}

void gateway_reach_check_host(struct vips *vips)
{
    for (const struct gateway *i = vips->gateways.all; i != NULL; i = i->next) {
        const struct interface *interface = link_get_interface(vips->link, i->interface);

        if (i->state == GATEWAY_SILENT && i->n_users == 0 && interface != NULL) {
            findings_set(&vips->findings, &vips->host_findings, CODE_HOST_GATEWAY_SILENT,
                         FIELDS(.gateway = &i->address, .interface = interface->name));
            return;
        }
    }
    findings_clear(&vips->findings, &vips->host_findings, FINDING_ROUTER);
}
