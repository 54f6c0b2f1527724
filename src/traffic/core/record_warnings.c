#include "traffic/core/record_warnings.h"

#include <netinet/in.h>

/* Returns what is odd about TARGET, such as "is a broadcast address", or NULL. WAYS may be NULL;
 * otherwise WAYS[AT] is the kind of the kernel's route to TARGET (enum way). */
static const char *target_fault(const struct ip *target, const uint8_t *ways, size_t at)
{
    const char *fault = ip_host_fault(target);

    if (fault == NULL && ip_is_link_local(target)) {
        return "is a link-local address";
    }
    if (fault == NULL && ways != NULL && ways[at] == WAY_BROADCAST) {
        return "is a broadcast address";
    }
    return fault;
}

/* Returns the first target of SERVICE that is no ordinary host address, or NULL. */
static const struct ip *find_odd_target(const struct service *service, const uint8_t *ways,
                                        const char **ret_fault)
{
    size_t at = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;

            *ret_fault = target_fault(target, ways, at++);
            if (*ret_fault != NULL) {
                return target;
            }
        }
    }
    *ret_fault = service->has_default ? target_fault(&service->default_target, ways, at) : NULL;
    return *ret_fault == NULL ? NULL : &service->default_target;
}

/* Returns the address of a member if the record uses that member's cluster port, *RET_PORT; or
 * NULL. A plain TCP check passes on that port, so nothing else would show the conflict. */
static const struct ip *find_cluster_port(const struct record_facts *facts, uint16_t *ret_port)
{
    const struct service_check *check = facts->own_check;

    if (check != NULL && check->protocol == IPPROTO_TCP &&
        protected_addresses_has_port(facts->members, &check->address, check->first)) {
        *ret_port = check->first;
        return &check->address;
    }
    for (size_t i = 0; facts->service != NULL && i < facts->service->n_ports; i++) {
        const struct service_port *port = &facts->service->ports[i];

        for (size_t k = 0; port->protocol == IPPROTO_TCP && k < port->n_targets; k++) {
            const struct target *target = &port->targets[k];
            uint16_t number = target->port != 0 ? target->port : port->first;

            if (protected_addresses_has_port(facts->members, &target->address, number)) {
                *ret_port = number;
                return &target->address;
            }
        }
    }
    return NULL;
}

void record_warnings_check(struct findings *findings, const struct record_facts *facts)
{
    const struct service *service = facts->service;
    const char *fault = NULL;
    const struct ip *target =
        service == NULL ? NULL : find_odd_target(service, facts->ways, &fault);
    uint16_t port = 0;
    const struct ip *member = find_cluster_port(facts, &port);

    if (target != NULL) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_BACKEND_IS_NO_HOST,
                     FIELDS(.backend = target, .reason = fault));
    } else if (member != NULL) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_RECORD_USES_CLUSTER_PORT,
                     FIELDS(.backend = member, .port_number = port));
    } else if (service != NULL && facts->is_stray) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_ADDRESS_OUTSIDE_ROUTES,
                     FIELDS(.family = service->address.family));
    } else {
        findings_clear(findings, OWNER_RECORD_WARNINGS);
    }
}
