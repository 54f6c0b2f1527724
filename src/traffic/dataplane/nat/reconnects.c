#include "traffic/dataplane/nat/reconnects.h"

#include <netinet/in.h>
#include <string.h>

static void add_host(const struct service *service, const struct ip *host, struct elements *out)
{
    elements_add(out, &(struct element){
                          .address = service->address, .set = SET_USABLE_HOSTS, .target = *host});
}

static void add_target(const struct service *service, uint16_t listen_port,
                       const struct target *target, struct elements *out)
{
    const uint16_t in_network_order = htons(listen_port);
    struct element element = {.address = service->address,
                              .set = SET_USABLE_PORTS,
                              .target = target->address,
                              .port = target->port != 0 ? target->port : listen_port};

    memcpy(&element.slot, &in_network_order, sizeof in_network_order);
    elements_add(out, &element);
}

/* An element of SET_USABLE_HOSTS covers all ports, so a host with an unusable target gets none. */
void reconnects_add_elements(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    struct elements usable = {0};
    struct elements unusable = {0};

    if (service->has_default) {
        add_host(service, &service->default_target, &usable);
    }
    for (size_t i = 0; i < service->n_ports && service->ports[i].protocol == IPPROTO_TCP; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            const struct target *target = &port->targets[j];

            if (!plan_is_in_use(plan, port, target) || !plan_gets_clients(plan, target)) {
                add_host(service, &target->address, &unusable);
            } else if (port->first == port->last) {
                add_target(service, port->first, target, out);
            } else {
                add_host(service, &target->address, &usable);
            }
        }
    }
    elements_sort(&usable);
    elements_sort(&unusable);
    elements_subtract(&usable, &unusable, out);
    elements_close(&usable);
    elements_close(&unusable);
}
