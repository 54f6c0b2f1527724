#include "test/simulation/failover/relay.h"

#include "traffic/control/session/syn_relay.h"
#include "traffic/dataplane/host/syn_pause.h"

#define LINGER_MS 150 /* After the last move. */

static struct syn_relay {
    size_t n_addresses;
    unsigned awaited; /* A bit for each address that hasn't moved. */
    uint64_t ends_ms;
} relays[NODES_MAX];

void relay_note_claim(const struct node *node, const struct address *address)
{
    struct syn_relay *relay = &relays[node->index];

    if (relay_runs(node) && (relay->awaited & 1U << address->index) != 0) {
        relay->awaited &= ~(1U << address->index);
        relay->ends_ms = relay->awaited == 0 ? world.now_ms + LINGER_MS : relay->ends_ms;
    }
}

bool relay_runs(const struct node *node)
{
    return world.now_ms < relays[node->index].ends_ms;
}

int syn_relay_start(const struct paused_address *addresses, size_t n_addresses,
                    struct syn_relay **ret_relay, struct error *error)
{
    struct syn_relay *relay = &relays[running->node->index];

    (void)error;
    *relay = (struct syn_relay){n_addresses, 0, world.now_ms + SYN_PAUSE_MS};
    for (size_t i = 0; i < n_addresses; i++) {
        relay->awaited |= 1U << world_find_address(&addresses[i].ip)->index;
    }
    *ret_relay = relay;
    return ERROR_NONE;
}

/* Only a daemon that is killed doesn't wait for the relay. It has no effects then. */
void syn_relay_finish(struct syn_relay *relay, struct paused_address *addresses)
{
    if (relay == NULL) {
        return;
    }
    for (size_t i = 0; i < relay->n_addresses && !relay_runs(running->node); i++) {
        addresses[i].has_moved =
            (relay->awaited & 1U << world_find_address(&addresses[i].ip)->index) == 0;
    }
    *relay = (struct syn_relay){0};
}
