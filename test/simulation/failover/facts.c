#include "test/simulation/failover/facts.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/watch.h"

static bool attracting[ADDRESSES_MAX][NODES_MAX];

void facts_refresh(void)
{
    FOR_ADDRESSES(address) {
        FOR_NODES(node) {
            attracting[address->index][node->index] = node_attracts(node, address);
        }
    }
}

bool facts_attracts(const struct node *node, const struct address *address)
{
    return attracting[address->index][node->index];
}

bool facts_is_reached(const struct node *node, const struct host *host)
{
    return wire_connects(wire_port(node, host->port.link), &host->port);
}

const struct node *facts_find_answerer(const struct host *host, const struct address *address)
{
    FOR_NODES(node) {
        if (facts_attracts(node, address) && facts_is_reached(node, host)) {
            return node;
        }
    }
    return NULL;
}

/* The nodes know of the gateway on the first link, and of backends. */
bool facts_lacks_known_neighbours(const struct address *address)
{
    bool lacks = address->link != 0;

    FOR_ADDRESSES(i) {
        lacks &= i->link != address->link || i->is_floating || !store_record(i)->exists;
    }
    return lacks;
}

bool facts_lacks_backends(const struct address *address)
{
    return backends.is_down[0] && (backends.is_down[1] || store_record(address)->has_wrong_backend);
}

bool facts_has_dead_port(const struct address *address)
{
    return address->is_checked && !address->is_floating &&
           (backends.is_down[0] || backends.is_down[1] || store_record(address)->has_wrong_backend);
}

bool facts_passes(const struct node *node, const struct address *address)
{
    if (!address->is_checked) {
        return true;
    }
    if (address->is_floating) {
        return !backends.has_failed_service[node->index];
    }
    return backends_are_reached(node, address) || facts_lacks_backends(address);
}

/* Behind BGP the backends may be on another link than the clients. */
bool facts_reaches_backends(const struct node *node, const struct address *address)
{
    return address->is_checked ? backends_are_reached(node, address)
                               : facts_is_reached(node, &wires[address->link].hosts[1]);
}

bool facts_can_announce(const struct node *node)
{
    bool can = false;

    for (unsigned link = 0; link < world.n_uplinks; link++) {
        can |= bgp_can_talk(node, link) && routes_connect_clients(node, link);
    }
    return can && !exports_are_blocked(node);
}

bool facts_can_serve(const struct node *node, const struct address *address)
{
    if (!process_is_awake(&node->lbtrafficd)) {
        return false;
    }
    /* Behind BGP, an address without any backend may be withdrawn. */
    return address->network == NETWORK_BGP
               ? facts_can_announce(node) && facts_reaches_backends(node, address) &&
                     !(address->is_checked && facts_lacks_backends(address))
               : facts_passes(node, address) && routes_connect_clients(node, address->link);
}

const struct node *facts_find_failing_hop(const struct address *address, const struct node *peer)
{
    for (unsigned link = 0; link < world.n_uplinks; link++) {
        unsigned hops =
            peer == NULL || bgp_can_talk(peer, link) ? bgp_get_next_hops(link, address) : 0;

        FOR_NODES(node) {
            if ((hops & 1U << node->index) != 0 &&
                (!kernel_serves(node, address) || node->is_stalled ||
                 !routes_connect_clients(node, link) || !facts_reaches_backends(node, address))) {
                return node;
            }
        }
    }
    return NULL;
}

bool facts_has_missed_move(const struct node *node, const struct state *known,
                           const struct address *address)
{
    return node != NULL && watch_revision(node) > 0 &&
           known->records[address->index].holder.member_id != node->id &&
           store_at(watch_revision(node))->records[address->index].holder.member_id == node->id;
}
