/* Finds the record and the interface of an address, and whether this node may serve it. */
#include "traffic/control/update/vip_update.h"

#include "rules/keys/mode.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/model/plan/methods.h"

/* As vip_facts_find_owner(), without the addresses of this node. */
static const char *find_other_owner(const struct vips *vips, const struct ip *address,
                                    const struct catalog_record *record)
{
    const struct ip_subnet host = ip_host_subnet(address);
    const struct uplinks *uplinks = vips->routes.uplinks;

    if (protected_addresses_find_member(vips->protected_addresses, &host) != NULL) {
        return "It is the address of a member";
    }
    /* A floating address skips the checks below: it is allowed to be the gateway or a BGP peer. */
    if (record->is_floating) {
        return NULL;
    }
    if (uplinks != NULL && uplinks_find_neighbour(uplinks, &host) != NULL) {
        return "It is the address of a BGP neighbour";
    }
    return protected_addresses_find_gateway(vips->protected_addresses, &host) != NULL
               ? "It is the address of this node's gateway"
               : NULL;
}

const char *vip_facts_find_owner(const struct vips *vips, const struct ip *address,
                                 const struct catalog_record *record)
{
    /* With direct return this node may be a backend, and then has the address on its loopback. */
    if (link_is_own_address(vips->link, address) &&
        !(catalog_record_is_direct(record) && link_is_on_loopback(vips->link, address))) {
        return "It is an address of this node";
    }
    return find_other_owner(vips, address, record);
}

/* Returns a reason to refuse RECORD if its network has traffic.targets and a target is a broadcast
 * or anycast address; else NULL. Only a node on the subnet can tell that, so the API can't. */
static const char *find_trespass(const struct vips *vips, const struct catalog_record *record)
{
    const struct interfaces *interfaces = link_get_interfaces(vips->link);
    const struct service *service = record->service;
    bool is_shared;

    if (service == NULL || !record->has_bounded_targets) {
        return NULL;
    }
    is_shared =
        service->has_default && interfaces_is_broadcast(interfaces, &service->default_target);
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; !is_shared && k < service->ports[i].n_targets; k++) {
            is_shared = interfaces_is_broadcast(interfaces, &service->ports[i].targets[k].address);
        }
    }
    return is_shared ? "A target is the broadcast or anycast address of a subnet of this node"
                     : NULL;
}

struct vip_facts vip_facts_gather(const struct vip *vip)
{
    const struct vips *vips = vip->vips;
    struct vip_facts facts = {.refusal_code = REFUSAL_RECORD};
    enum refusal_code fault_code = REFUSAL_ROUTE;
    const char *fault;
    const char *ban;

    facts.record = catalog_find(&vips->catalog, &vip->address, &facts.route);
    if (facts.record == NULL) {
        return facts;
    }
    fault = facts.route == NULL ? NULL : routes_fault(&vips->routes, facts.route);
    if (facts.route == NULL || (facts.route->is_stray && fault != NULL)) {
        fault = "It isn't in a route of its network";
    } else if (routes_lack_network(&vips->routes, facts.route)) {
        fault_code = REFUSAL_NO_NETWORK;
    }
    if (fault == NULL && facts.route->is_notify && !vips->options.has_notify) {
        fault = "Its network has " ANNOUNCE_KEY "=notify, but lbtrafficd runs without --notify";
    }
    facts.route = facts.route == NULL ? NULL : routes_resolve(&vips->routes, facts.route);
    if (fault == NULL && vip_needs_host_forwarding(vip, facts.record)) {
        fault = link_find_excused_fault(vips->link, &vip->address, facts.route->parent);
    }
    facts.is_bgp = facts.record->is_bgp;
    facts.stage = facts.record->stage;
    facts.is_local = !facts.is_bgp && link_is_own_address(vips->link, &vip->address) &&
                     !link_is_on_loopback(vips->link, &vip->address);
    ban = facts.stage != STAGE_NONE && facts.is_local
              ? find_other_owner(vips, &vip->address, facts.record)
              : vip_facts_find_owner(vips, &vip->address, facts.record);
    ban = ban != NULL ? ban : find_trespass(vips, facts.record);
    if (ban == NULL && facts.record->service != NULL) {
        ban = methods_find_refusal(facts.record->service);
    }
    facts.is_assigned =
        vips->member_id == 0 ? vip->failover->is_adopted : facts.record->holder == vips->member_id;
    facts.has_rules = facts.record->service != NULL && ban == NULL;
    facts.is_floating =
        facts.record->is_floating && facts.record->fault == NULL && ban == NULL && !facts.is_bgp;
    facts.is_valid = facts.has_rules || facts.is_floating;
    facts.has_interface = fault == NULL;
    if (facts.record->is_floating && facts.is_bgp) {
        facts.refusal = ANNOUNCE_NO_FLOATING;
    } else if (!facts.is_valid) {
        facts.refusal = ban != NULL ? ban : facts.record->fault;
        if (facts.is_local && facts.stage == STAGE_NONE &&
            find_other_owner(vips, &vip->address, facts.record) == NULL) {
            facts.refusal_code = REFUSAL_LOCAL;
        }
    } else {
        facts.refusal = fault != NULL ? fault : vip->rules->refusal;
        facts.refusal_code = fault != NULL ? fault_code : REFUSAL_KERNEL;
    }
    return facts;
}

bool vip_facts_need_probes(const struct vip *vip, const struct vip_facts *facts)
{
    if (!facts->has_interface || facts->stage != STAGE_NONE) {
        return facts->has_interface && facts->is_mine;
    }
    return facts->is_held &&
           (vip_is_answered(vip) || facts->is_bgp || facts->record->service->n_checks == 0);
}
