#include "traffic/direct/dsr_backends.h"

/* The most targets of a record that are searched for a MAC address. Port ranges repeat targets. */
#define TARGETS_MAX 1024

/* Returns the address of a target that has one of the N MACS, or an address of family 0 if none. */
static struct ip find_target(const struct vip *vip, const struct service *service,
                             const struct mac *macs, size_t n)
{
    size_t n_seen = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets && n_seen++ < TARGETS_MAX; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;

            if (target_routes_has_mac(vip->vips->target_routes, target, macs, n)) {
                return *target;
            }
        }
    }
    return (struct ip){0};
}

bool dsr_backends_have_mac(const struct vip *vip, const struct mac *mac)
{
    return vip != NULL && vip->health != NULL && vip->health->service->is_direct &&
           find_target(vip, vip->health->service, mac, 1).family != 0;
}

/* Takes out of service each target that is on no link of this node, or has one of the N MACS. MACS
 * belong to the backends that answer ARP or neighbour discovery for the listen address. */
static void bar_targets(const struct vip *vip, const struct target_place *places,
                        const struct mac *macs, size_t n)
{
    const struct service *service = vip->health->service;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];
            enum probe_cause bar = CAUSE_NONE;

            if (service_check_of(service, target) == NULL) {
                continue;
            }
            if (target_place_is_away(places[target->index])) {
                bar = CAUSE_LINK;
            } else if (n > 0 && target->check < TARGETS_MAX &&
                       target_routes_has_mac(vip->vips->target_routes, &target->address, macs, n)) {
                bar = CAUSE_ARP;
            }
            health_bar(vip->health, target->check, bar);
        }
    }
}

void dsr_backends_update(struct vip *vip, const struct target_place *places)
{
    struct health *health = vip->health;
    const struct service *service = health->service;
    /* Behind BGP, don't look for backends that answer ARP: nobody asks for the listen address. */
    bool has_acd = service->is_direct && !service->is_bgp && vip->conflict_check.has_acd;
    struct mac macs[ARP_BACKENDS_MAX];
    size_t n = has_acd ? link_get_arp_backends(vip->vips->link, &vip->address, macs) : 0;

    /* For a new record version or holder, send an ARP probe soon, to find backends that answer. */
    if (has_acd && vip->probed_version != health->version) {
        link_probe_soon(vip->vips->link, &vip->address);
    }
    vip->probed_version = has_acd ? health->version : 0;
    vip->reach.arp_backend = n == 0 ? (struct ip){0} : find_target(vip, service, macs, n);
    if (service->is_direct && health->prober != NULL) {
        bar_targets(vip, places, macs, n);
    }
}
