/* gateways.h - checks this node's default gateways by ARP and neighbour discovery, because routers
 * drop pings. It compares the result with what the other daemons on the link say of their gateways
 * (doc/development/traffic-protocol.md). The module has no socket and no clock.
 *
 * Some routers limit ARP and neighbour discovery instead. So a missed request is repeated together
 * with a ping. If only the ping is answered, pings replace most requests, which leaves the router's
 * limit to the kernel and the other machines.
 *
 * Silence is measured in unanswered requests, so a freeze of this process adds none. */
#ifndef LBSTATE_TRAFFIC_GATEWAYS_H
#define LBSTATE_TRAFFIC_GATEWAYS_H

#include "traffic/link/segments.h"

/* A gateway gets a request each second. It is silent after 4 unanswered ones, which outlasts a VRRP
 * failover. An address moves only after 6, so that other nodes can first report the same fault. */
#define GATEWAY_SILENT_AFTER 4
#define GATEWAY_MOVE_AFTER   6

/* After a client is served through a silent gateway, has_clients is set for so many requests. */
#define GATEWAY_CLIENT_COUNTS_FOR 10

/* After a gateway has answered only the ping, so many pings replace its next requests. */
#define GATEWAY_PINGS 30

enum gateway_state {
    GATEWAY_WORKS, /* No fault is known, or the link has no gateway. */
    GATEWAY_SILENT,
    GATEWAY_UNROUTED, /* The node has no default route of the family at all. */
};

/* Whether another willing daemon on the link reaches its gateway, while this node doesn't. */
enum gateway_peers {
    PEERS_NO_BETTER,
    PEERS_BETTER,
    PEERS_BETTER_FOR_LONG, /* The other gateway has worked for GATEWAY_MOVE_AFTER requests. */
};

struct default_route {
    bool exists;        /* The family has a default route, through any interface. */
    bool is_backup;     /* The node prefers a route through another interface. */
    bool is_unresolved; /* The kernel's own requests for GATEWAY's MAC address are unanswered. */
    int interface;      /* The index of the interface that leads to GATEWAY. */
    struct ip gateway;  /* Its family is 0 if there is none. It may be IPv6 for an IPv4 route. */
};

/* The state of the default gateway of one address family on one interface. */
struct gateway {
    /* Read-only. */
    struct gateway *next;
    int interface;
    int family;
    struct ip address; /* Its family is 0 if the interface has no gateway. */
    enum gateway_state state;
    enum gateway_peers peers;
    bool has_worked;   /* This gateway or an earlier one has answered on the interface. */
    bool has_answered; /* The gateway at ADDRESS has answered at least once. */
    bool is_backup;    /* The node prefers a route through another interface. */
    bool has_clients;  /* The gateway doesn't answer, but clients behind it are served. */
    size_t n_users;

    /* Private. */
    bool is_default; /* The node's own packets go through this gateway. */
    bool lacks_route;
    bool awaits_answer;
    bool awaits_echo; /* The last request was a ping, or came with one. */
    bool answers;     /* The gateway answers from MAC; it has missed at most the last request. */
    struct mac mac;
    uint64_t epoch;       /* interface->epoch, to notice an outage. 0: no requests are sent. */
    unsigned n_turns;     /* Turns since the last request. */
    unsigned n_missed;    /* Unanswered requests in a row. */
    unsigned n_worse;     /* Misses in a row while another daemon's gateway has answered. */
    unsigned n_excused;   /* Unanswered requests left until HAS_CLIENTS is cleared. */
    unsigned n_pings;     /* Pings left until the next request by ARP or ND. */
    unsigned n_lingering; /* Turns left in which another node's gateway counts as working. */
};

/* All gateways of the node. The owner zeroes the struct, and sets the first three members. */
struct gateways {
    void *data;
    /* Returns the default route of FAMILY through INTERFACE, or the preferred one for NULL. */
    struct default_route (*find_route)(void *data, const struct interface *interface, int family);
    /* True: within the last AGE_MS, a VIP that uses GATEWAY has served a client behind a router. */
    bool (*has_served)(void *data, const struct gateway *gateway, unsigned age_ms);

    struct gateway *all; /* A linked list, or NULL. Read-only. */
    bool has_changed;    /* The findings about gateways need an update. The owner clears it. */

    /* Private. */
    unsigned n_turns;
    bool has_return;
    unsigned arp_pause; /* Turns until the next ARP request to any gateway. */
};

struct gateways_turn {
    const struct interfaces *interfaces;
    const struct segments *segments;
    const struct speaker *own;
    const struct outlet *outlet;
    bool has_heard_all; /* No ARP or ND frame was dropped since the last turn. */
};

/* Frees all gateways, also those that are in use. */
void gateways_close(struct gateways *gateways);

/* Makes the module check the gateway of FAMILY on the interface INDEX, and releases BEFORE, the
 * caller's last result or NULL. Returns the gateway, valid until released; NULL for INDEX 0. */
struct gateway *gateways_use(struct gateways *gateways, struct gateway *before, int index,
                             int family);

/* True: this node's gateway of FAMILY answers on the interface with INDEX. */
bool gateways_answer(const struct gateways *gateways, int index, int family);

void gateways_hear(struct gateways *gateways, const struct received_frame *received);

/* Sends the requests that are due, and updates the gateways' states. Call it in each turn. True: a
 * gateway answers again, and may have missed announcements. */
bool gateways_turn(struct gateways *gateways, const struct gateways_turn *turn);

#endif
