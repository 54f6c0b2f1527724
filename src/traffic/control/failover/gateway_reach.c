#include "traffic/control/failover/gateway_reach.h"

#include "base/clock.h"
#include "base/log.h"
#include "rules/traffic/failover.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/dataplane/samples/served.h"
#include "traffic/net/route_lookup.h"

#include <netinet/in.h>
#include <string.h>

static struct default_route find_route(void *data, const struct interface *interface, int family)
{
    const struct vips *vips = ((const struct gateway_reach *)data)->vips;
    struct route_lookup *routes = vips->host.routes;
    struct hop hop = route_lookup_find_default(routes, family);
    struct default_route route = {.exists = hop.kind != HOP_NONE};

    if (interface != NULL && hop.interface.index != (uint32_t)interface->index) {
        const struct ip own = interfaces_find_own(link_get_interfaces(vips->link), interface,
                                                  &(struct ip){.family = family});
        const struct hop chosen = route_lookup_find_default_from(routes, &own);

        route.is_backup =
            hop.kind == HOP_INTERFACE && chosen.interface.index != (uint32_t)interface->index;
        hop = route_lookup_find_default_through(routes, (uint32_t)interface->index, &own);
        route.exists |= hop.gateway.family != 0;
    }
    /* A gateway that is itself a listen address isn't checked. It has its own failover, and the
     * node that holds it would get no answer to its own request. */
    if (hop.gateway.family != 0 && vips_find(vips, &hop.gateway) == NULL) {
        route.interface = (int)hop.interface.index;
        route.gateway = hop.gateway;
        route.is_unresolved = route_lookup_lacks_neighbour(routes, &hop.gateway);
    }
    return route;
}

struct client_search {
    const struct vips *vips;
    const struct gateway *gateway;
    unsigned age_ms;
    bool is_found;
};

/* Sets IS_FOUND if ELEMENT shows that a VIP has served a client through the gateway within AGE_MS.
 * UDP is skipped, because the set served_routed also lists a UDP port for clients on the link. */
static void note_port(void *data, const struct raw_element *element)
{
    struct client_search *search = data;
    size_t size = element->family == 4 ? 4 : 16;
    struct ip address = {.family = element->family};
    const struct vip *vip;

    if (element->key_size == size + 8 && element->key[size] == IPPROTO_TCP &&
        element->left_ms + search->age_ms >= SERVED_MEMORY_MS) {
        memcpy(address.bytes, element->key, size);
        vip = vips_find(search->vips, &address);
        search->is_found |= vip != NULL && vip_get_gateway(vip) == search->gateway;
    }
}

static bool has_served(void *data, const struct gateway *gateway, unsigned age_ms)
{
    struct gateway_reach *reach = data;
    struct client_search search = {reach->vips, gateway, age_ms, false};
    struct error error;
    int rv = reach->socket != NULL ? ERROR_NONE : nfnetlink_open(&reach->socket, &error);

    for (int is_direct = 0; is_direct < 2 && rv == ERROR_NONE && !search.is_found; is_direct++) {
        rv = sets_read_raw(reach->socket, is_direct, "served_routed", note_port, &search, &error);
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't find out whether clients are served",
                  LOG_TEXT("error", error.message));
    }
    return search.is_found;
}

void gateway_reach_init(struct gateway_reach *reach, const struct vips *vips)
{
    *reach = (struct gateway_reach){
        .gateways = {.data = reach, .find_route = find_route, .has_served = has_served},
        .vips = vips};
}

void gateway_reach_close(struct gateway_reach *reach)
{
    gateways_close(&reach->gateways);
    nfnetlink_close(reach->socket);
}

void gateway_reach_forget(const struct vip *vip)
{
    gateways_use(&vip->vips->failovers->gateway_reach.gateways, vip->failover->gateway_user.gateway,
                 0, vip->address.family);
}

/* True: the fault of VIP's gateway may harm nobody. A missing default route may be intended if the
 * node never had a gateway, or if the --notify program adds the route only with the address. */
static bool may_be_harmless(const struct vip *vip)
{
    const struct gateway *gateway = vip_get_gateway(vip);

    if (gateway->state == GATEWAY_UNROUTED) {
        return !gateway->has_worked || (vip->vips->options.has_notify &&
                                        !vip->failover->gateway_user.was_wanted_with_route);
    }
    return gateway->is_backup || gateway->has_clients;
}

/* True: clients probably fail because VIP's gateway does. A gateway that has never answered may be
 * unused. It gives true only with NAT, if its predecessor or another node's gateway answered. */
static bool loses_clients(const struct vip *vip, const struct catalog_record *record)
{
    const struct gateway *gateway = vip_get_gateway(vip);

    if (!routed_clients_are_expected(&vip->notes->router_report, record->watches_clients,
                                     clock_monotonic_us())) {
        return false;
    }
    if (vip->is_direct) {
        return gateway->has_answered;
    }
    return gateway->has_worked ||
           (gateway->state == GATEWAY_SILENT && gateway->peers != PEERS_NO_BETTER);
}

/* Returns the severity of the fault of VIP's gateway. The holder becomes unfit later than the other
 * nodes, so that the address doesn't move to a node that is about to report the same fault. */
static enum finding_severity judge(const struct vip *vip, const struct catalog_record *record)
{
    enum gateway_peers needed = vip_is_wanted(vip) ? PEERS_BETTER_FOR_LONG : PEERS_BETTER;

    if (may_be_harmless(vip)) {
        return FINDING_WARNING;
    }
    if (record->has_gateway_failover && vip_get_gateway(vip)->peers >= needed) {
        return FINDING_UNFIT;
    }
    return loses_clients(vip, record) ? FINDING_UNSERVED : FINDING_WARNING;
}

/* True: GATEWAY gets a finding, as it is silent or the default route is missing. With direct
 * return, the replies bypass this node, so it needs no route. With NAT, an `ip rule` may route
 * them, so a missing route counts only if another node has a gateway that answers. */
static bool has_fault(const struct gateway *gateway, bool is_direct)
{
    return gateway->state == GATEWAY_SILENT ||
           (gateway->state == GATEWAY_UNROUTED && gateway->peers != PEERS_NO_BETTER && !is_direct);
}

static const char *advise_on_key(const struct gateway *gateway, const struct catalog_record *record)
{
    if (!record->has_gateway_failover) {
        return ". No address moves for this while its network has " GATEWAY_FAILOVER_KEY "=false";
    }
    return gateway->state == GATEWAY_SILENT ? ""
                                            : ". If the node needs none, set " GATEWAY_FAILOVER_KEY
                                              "=false on the network";
}

void gateway_reach_update(const struct vip *vip, const struct catalog_record *record,
                          const struct route *route, const struct interface *interface)
{
    struct gateway_user *user = &vip->failover->gateway_user;
    struct finding_text finding;

    user->gateway = gateways_use(&vip->vips->failovers->gateway_reach.gateways, user->gateway,
                                 interface == NULL ? 0 : interface->index, vip->address.family);
    if (user->gateway == NULL || user->gateway->state != GATEWAY_UNROUTED) {
        user->was_wanted_with_route = vip_is_wanted(vip);
    }
    if (interface == NULL || user->gateway == NULL || !has_fault(user->gateway, vip->is_direct)) {
        findings_clear(vip->findings, OWNER_GATEWAY_REACH);
        return;
    }
    finding_describe(user->gateway->state == GATEWAY_SILENT ? CODE_GATEWAY_SILENT
                                                            : CODE_GATEWAY_ROUTE_MISSING,
                     FIELDS(.gateway = &user->gateway->address, .interface = interface->name,
                            .family = vip->address.family,
                            .further_advice = advise_on_key(user->gateway, record)),
                     &finding);
    finding.severity = judge(vip, record);
    findings_set_route(vip->findings, &route->subnet);
    findings_put(vip->findings, OWNER_GATEWAY_REACH, &finding);
}

bool gateway_reach_is_worse(const struct vip *vip)
{
    const struct finding *finding = findings_get(vip->findings, FINDING_ROUTER);

    return finding != NULL && finding->severity == FINDING_UNFIT;
}

void gateway_reach_check_host(const struct gateway_reach *reach)
{
    const struct vips *vips = reach->vips;

    for (const struct gateway *i = reach->gateways.all; i != NULL; i = i->next) {
        const struct interface *interface = link_get_interface(vips->link, i->interface);

        if (i->state == GATEWAY_SILENT && i->n_users == 0 && interface != NULL) {
            findings_set(vips->findings, OWNER_HOST_GATEWAY, CODE_HOST_GATEWAY_SILENT,
                         FIELDS(.gateway = &i->address, .interface = interface->name));
            return;
        }
    }
    findings_clear(vips->findings, OWNER_HOST_GATEWAY);
}
