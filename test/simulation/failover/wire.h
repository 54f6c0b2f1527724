/* wire.h - the Ethernet links, with their switches and the other hosts on them. It takes the place of
 * link/frame_socket.c.
 *
 * A host asks for an address until it has an entry. It never asks again, so only an announcement
 * corrects the entry. */
#ifndef LBSTATE_TEST_FAILOVER_WIRE_H
#define LBSTATE_TEST_FAILOVER_WIRE_H

#include "test/simulation/failover/world.h"
#include "traffic/link/frame.h"

#define HOSTS_MAX 3

/* Where a machine is plugged in. */
struct port {
    unsigned link;
    unsigned at_switch; /* 0 or 1. */
    struct mac mac;

    /* Set by faults. */
    bool is_unplugged;
    bool drops_received;
    bool drops_sent;

    uint64_t heard_ms[NODES_MAX];         /* When a private frame of that node has last arrived. */
    uint64_t contested_ms[ADDRESSES_MAX]; /* When a node's claim or challenge has last arrived. */
};

struct host {
    const char *name;
    unsigned number; /* The last byte of its addresses. */
    struct port port;
    const struct node *entries[ADDRESSES_MAX]; /* NULL: it has none. */

    /* Set by faults. It answers no ARP and no neighbour discovery of that node. */
    bool ignores[NODES_MAX];
};

struct wire {
    struct port ports[NODES_MAX];
    struct host hosts[HOSTS_MAX]; /* The router, the machine of the backends, and a client. */
    unsigned n_hosts;

    /* Set by faults. */
    bool is_cut_from[2]; /* No frame passes from that switch to the other one. */
    unsigned lost_percent;
    unsigned late_percent;
    unsigned repeated_percent;
};
extern struct wire wires[LINKS_MAX];

void wire_reset(void);

/* True: frames between the switches of LINK are lost, in at least one direction. */
static inline bool wire_is_split(unsigned link)
{
    return wires[link].is_cut_from[0] || wires[link].is_cut_from[1];
}

static inline struct port *wire_port(const struct node *node, unsigned link)
{
    return &wires[link].ports[node->index];
}

/* Interfaces count from 2, after the loopback. */
static inline int wire_interface(unsigned link)
{
    return (int)link + 2;
}

static inline unsigned wire_link(int interface)
{
    return (unsigned)(interface - wire_interface(0));
}

static inline struct host *wire_router(unsigned link)
{
    return &wires[link].hosts[0];
}

/* NULL: no host on LINK has IP. */
const struct host *wire_find_host(unsigned link, const struct ip *ip);

/* True: frames pass in this direction. */
bool wire_carries(const struct port *from, const struct port *to);

/* True: frames pass between A and B in both directions. */
bool wire_connects(const struct port *a, const struct port *b);

/* The same for NODE and HOST, and NODE can learn the host's MAC address. */
bool wire_resolves(const struct node *node, const struct host *host);

/* Sends the announcement of the other program of staging.h. */
void wire_announce(const struct node *machine, const struct address *address);

/* Returns when the next frame arrives, or NEVER. */
uint64_t wire_due_ms(void);

/* Passes on the frames that are due. */
void wire_deliver(void);

/* Lets the hosts ask for the addresses that they lack. Call it once a second. */
void wire_ask(void);

#endif
