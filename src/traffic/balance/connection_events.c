#include "traffic/balance/connection_events.h"

#include "traffic/kernel/rule_text.h"
#include "traffic/net/ip_packet.h"
#include "traffic/net/trial_mark.h"

#include <assert.h>
#include <linux/netfilter/nfnetlink_log.h>

static_assert(CONNECTION_EVENTS_GROUP == 27747, "the rules have this number");

// clang-format off

#define OPENS_OR_CLOSES "tcp flags & (fin | syn | rst) != 0 ct direction reply"

/* The limit bounds the cost of a flood, until a reading finds that the pool isn't idle. */
static const char family_rules[] =
    "chain pool_event {\n"
    "    $ saddr . tcp sport @idle_pools_$ tcp dport != " TRIAL_PORTS_TEXT
    " limit rate 1000/second burst 1000 packets log group 27747 queue-threshold 1\n"
    "}\n";

/* Here a reply has the listen address again. The second hook is for the node's own clients. */
static const char hooks[] =
    "chain pool_events_postrouting {\n"
    "    type filter hook postrouting priority 1001; policy accept;\n"
    "    " OPENS_OR_CLOSES " goto pool_event\n"
    "}\n"

    "chain pool_events_input {\n"
    "    type filter hook input priority 1001; policy accept;\n"
    "    " OPENS_OR_CLOSES " goto pool_event\n"
    "}\n";

// clang-format on

void connection_events_write_rules(struct buffer *text)
{
    rule_text_expand(text, &rule_families[0], family_rules);
    rule_text_expand(text, &rule_families[1], family_rules);
    buffer_append_string(text, hooks);
}

void connection_events_add_elements(const struct service *service, struct elements *out)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        if (service->ports[i].is_long_lived) {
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
