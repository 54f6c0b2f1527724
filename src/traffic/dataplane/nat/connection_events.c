#include "traffic/dataplane/nat/connection_events.h"

#include "traffic/net/ip_packet.h"

#include <linux/netfilter/nfnetlink_log.h>

void connection_events_add_elements(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;

    for (size_t i = 0; i < service->n_ports; i++) {
        if (plan->is_long_lived[i]) {
            elements_add(out, &(struct element){.address = service->address,
                                                .set = SET_LONG_LIVED,
                                                .port = service->ports[i].first});
        }
    }
}

bool connection_events_parse(const struct nlmsghdr *message, struct ip *ret_address,
                             uint16_t *ret_port)
{
    const struct nlattr *payload = nfnetlink_find(message, NFULA_PAYLOAD);
    struct ip_packet packet;

    if (payload == NULL ||
        !ip_packet_parse(mnl_attr_get_payload(payload), mnl_attr_get_payload_len(payload),
                         &packet) ||
        packet.size < sizeof *ret_port) {
        return false;
    }
    *ret_address = packet.from;
    *ret_port = (uint16_t)ip_packet_get_16(packet.payload);
    return true;
}
