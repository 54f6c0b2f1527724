#include "traffic/sources/port_reuse.h"

#include "traffic/flows/timeouts.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/sources/source_ports.h"

#include <assert.h>
#include <linux/netfilter/nf_conntrack_tcp.h>

#define BLOCK_PORTS (SOURCE_PORTS / PORT_BLOCKS)

static_assert(SOURCE_PORTS % PORT_BLOCKS == 0, "all blocks have the same size");

uint64_t port_reuse_get_tick(uint64_t unix_s)
{
    return unix_s / PORT_TICK_S;
}

uint32_t port_reuse_get_block(uint32_t sequence, uint64_t tick)
{
    return (uint32_t)((sequence / PORT_BLOCK_SEQUENCES - tick) % PORT_BLOCKS);
}

void port_reuse_define(struct buffer *values)
{
    rule_text_define(values, "port_order_set", PORT_ORDER_SET);
    rule_text_define(values, "sequence_block_mask", "");
    buffer_printf(values, "%#x", ~(PORT_BLOCK_SEQUENCES - 1));
    rule_text_define(values, "port_blocks", "");
    for (unsigned i = 0; i < PORT_BLOCKS; i++) {
        const unsigned first = UINT16_MAX + 1 - SOURCE_PORTS + i * BLOCK_PORTS;

        buffer_printf(values, "%u %u-%u ", PORT_BLOCKS + i, first, first + BLOCK_PORTS - 1);
    }
}

bool port_reuse_is_too_early(const struct flow *flow, uint32_t age_s)
{
    return flow->tcp_state == TCP_CONNTRACK_TIME_WAIT && flow->left_s <= PORT_REUSE_WAIT_S &&
           (flow->has_unacknowledged ||
            (flow->is_closed_by_target && age_s + TIMEOUTS_TIME_WAIT_S >= PORT_ORDER_S));
}
