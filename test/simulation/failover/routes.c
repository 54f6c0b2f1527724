#include "test/simulation/failover/routes.h"

#include "test/simulation/failover/wire.h"
#include "traffic/link/frame_socket.h"
#include "traffic/net/route_lookup.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define NOTIFICATIONS_FD (FD_FIRST + N_FRAME_SOCKETS + 1)

struct route_lookup {
    uint64_t n_seen; /* Of the table's changes. */
};

static struct table {
    bool lacks_default;
    uint64_t n_changes;
} tables[NODES_MAX];

static const struct table *own(void)
{
    return &tables[running->node->index];
}

void routes_reset(void)
{
    memset(tables, 0, sizeof tables);
}

void routes_note_change(struct node *node)
{
    tables[node->index].n_changes++;
    process_set_readable(&node->lbtrafficd, NOTIFICATIONS_FD);
}

void routes_set_default(struct node *node, bool has_default)
{
    if (tables[node->index].lacks_default == has_default) {
        tables[node->index].lacks_default = !has_default;
        routes_note_change(node);
    }
}

bool routes_have_default(const struct node *node)
{
    return !tables[node->index].lacks_default;
}

bool routes_connect_clients(const struct node *node, unsigned link)
{
    return (link != 0 || !tables[node->index].lacks_default) &&
           wire_resolves(node, wire_router(link));
}

int route_lookup_open(struct route_lookup **ret_route_lookup, struct error *error)
{
    (void)error;
    *ret_route_lookup = allocate(sizeof **ret_route_lookup);
    (*ret_route_lookup)->n_seen = own()->n_changes;
    return ERROR_NONE;
}

void route_lookup_close(struct route_lookup *route_lookup)
{
    free(route_lookup);
}

int route_lookup_get_fd(const struct route_lookup *route_lookup)
{
    (void)route_lookup;
    return NOTIFICATIONS_FD;
}

unsigned route_lookup_refresh(struct route_lookup *route_lookup)
{
    bool has_changed = route_lookup->n_seen != own()->n_changes;

    route_lookup->n_seen = own()->n_changes;
    return has_changed ? ROUTE_LOOKUP_CHANGED | ROUTE_LOOKUP_CHANGED_IPV4 : 0;
}

static enum network_id network_of(unsigned link)
{
    assert(link < LINKS_MAX);
    return link == 0 ? NETWORK_FRONT : NETWORK_SIDE;
}

/* Linux keeps the routes of an interface without a carrier. */
static struct hop through(unsigned link, int family)
{
    struct hop hop = {.kind = HOP_INTERFACE,
                      .interface = {(uint32_t)wire_interface(link), "eth0"},
                      .has_carrier = !wire_port(running->node, link)->is_unplugged,
                      .source =
                          world_ip(network_of(link), family, HOST_NODE + running->node->index)};

    hop.interface.name[3] = (char)('0' + link);
    return hop;
}

struct hop route_lookup_find_default(struct route_lookup *route_lookup, int family)
{
    struct hop hop = through(0, family);

    (void)route_lookup;
    hop.gateway = world_ip(NETWORK_FRONT, family, HOST_ROUTER);
    return own()->lacks_default ? (struct hop){.kind = HOP_NONE} : hop;
}

struct hop route_lookup_find_default_through(struct route_lookup *route_lookup, uint32_t index,
                                             const struct ip *source)
{
    unsigned link = wire_link((int)index);
    struct hop hop = through(link, source->family);

    if (world_is_quiet(link)) {
        return (struct hop){.kind = HOP_NONE};
    }
    hop.gateway = world_ip(network_of(link), source->family, HOST_ROUTER);
    return link == 0 ? route_lookup_find_default(route_lookup, source->family) : hop;
}

/* A rule chooses the router of each further link by the node's address there. */
struct hop route_lookup_find_default_from(struct route_lookup *route_lookup,
                                          const struct ip *source)
{
    for (unsigned link = 1; link < world.n_links; link++) {
        const struct hop hop = through(link, source->family);

        if (ip_compare(source, &hop.source) == 0) {
            return route_lookup_find_default_through(route_lookup, hop.interface.index, source);
        }
    }
    return route_lookup_find_default(route_lookup, source->family);
}

struct hop route_lookup_find(struct route_lookup *route_lookup, const struct ip *address)
{
    unsigned host = world_host_of(address);

    for (unsigned link = 0; link < world.n_links; link++) {
        const struct ip on_link = world_ip(network_of(link), address->family, host);

        if (ip_compare(address, &on_link) == 0) {
            return host == HOST_NODE + running->node->index ? (struct hop){.kind = HOP_LOCAL}
                                                            : through(link, address->family);
        }
    }
    return route_lookup_find_default(route_lookup, address->family);
}

struct hop route_lookup_find_forwarded(struct route_lookup *route_lookup, const struct ip *address,
                                       const struct ip *listen, uint32_t front)
{
    (void)listen;
    (void)front;
    return route_lookup_find(route_lookup, address);
}

/* The kernel knows a host for exactly as long as that answers. */
bool route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                 const struct ip *address, uint8_t ret_mac[ETH_ALEN])
{
    const struct host *host = wire_find_host(wire_link((int)index), address);

    (void)route_lookup;
    if (host == NULL || !wire_resolves(running->node, host)) {
        return false;
    }
    memcpy(ret_mac, host->port.mac.bytes, ETH_ALEN);
    return true;
}
