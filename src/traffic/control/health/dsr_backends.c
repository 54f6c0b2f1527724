#include "traffic/control/health/dsr_backends.h"

/* The most targets of a record that are searched for a MAC address. Port ranges repeat targets. */
#define TARGETS_MAX 1024

/* Returns the address of a target that has one of the N MACS, or an address of family 0 if none. */
static struct ip find_target(const struct service *service, struct target_routes *routes,
                             const struct mac *macs, size_t n)
{
    size_t n_seen = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets && n_seen++ < TARGETS_MAX; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;

            if (target_routes_has_mac(routes, target, macs, n)) {
                return *target;
            }
        }
    }
    return (struct ip){0};
}

bool dsr_backends_have_mac(const struct service *service, struct target_routes *routes,
                           const struct mac *mac)
{
    return service->is_direct && find_target(service, routes, mac, 1).family != 0;
}

/* Takes out of service each target that is on no link of this node, or has one of the N MACS. MACS
 * belong to the backends that answer ARP or neighbour discovery for the listen address. */
static void bar_targets(struct health *health, struct target_routes *routes,
                        const struct target_place *places, const struct mac *macs, size_t n)
{
    const struct service *service = health->service;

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
                       target_routes_has_mac(routes, &target->address, macs, n)) {
                bar = CAUSE_ARP;
            }
            health_bar(health, target->check, bar);
        }
    }
}

struct ip dsr_backends_update(struct health *health, const struct target_place *places,
                              bool has_acd, struct link *link, struct target_routes *routes)
{
    const struct service *service = health->service;
    struct mac macs[ARP_BACKENDS_MAX];
    const size_t n = has_acd ? link_get_arp_backends(link, &service->address, macs) : 0;

    if (service->is_direct && health->prober != NULL) {
        bar_targets(health, routes, places, macs, n);
    }
    return n == 0 ? (struct ip){0} : find_target(service, routes, macs, n);
}
