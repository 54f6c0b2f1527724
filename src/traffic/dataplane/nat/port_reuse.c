#include "traffic/dataplane/nat/port_reuse.h"

#include "traffic/dataplane/nat/source_ports.h"
#include "traffic/dataplane/netlink/rule_text.h"

#include <assert.h>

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
