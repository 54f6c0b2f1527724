/* world.h - the set-up of one run, and its time, chance, trace and counts. The simulation has one
 * thread. */
#ifndef LBSTATE_TEST_FAILOVER_WORLD_H
#define LBSTATE_TEST_FAILOVER_WORLD_H

#include "rules/ip.h"
#include "rules/traffic/failover.h"
#include "test/simulation/failover/process.h"

#define NODES_MAX     9
#define LINKS_MAX     2
#define ADDRESSES_MAX 6

#define NEVER UINT64_MAX

/* The last byte of an address on a link. */
enum {
    HOST_ROUTER = 1,
    HOST_CLIENT = 2,
    HOST_BACKEND = 4, /* And the next one. */
    HOST_NOBODY = 6,
    HOST_NODE = 11,   /* Plus the node's index. */
    HOST_LISTEN = 80, /* Plus the address' index. */
};

/* The first two are on the link with that number. */
enum network_id { NETWORK_FRONT, NETWORK_SIDE, NETWORK_BGP, N_NETWORKS };

/* A listen address. The store says whether it has a record now. */
struct address {
    unsigned index;
    struct ip ip;
    char text[IP_TEXT_SIZE];
    enum network_id network;
    unsigned link; /* Of its backends, and without BGP of its clients. */
    bool is_floating;
    bool is_checked;
    bool withdraws; /* The key traffic.withdraw. */

    /* Set by clients_reset(). */
    bool has_node_source; /* traffic.source=node. */
    bool has_no_copies;   /* traffic.keep_connections=false. */
};

struct node {
    unsigned index;
    int64_t id;
    char name[4];
    bool only_votes; /* It never runs lbtrafficd. */
    bool has_power;
    bool is_stalled;
    struct process lbtrafficd;
    struct process lbstated;
};

struct world {
    /* Of the current run. */
    uint64_t seed;
    uint64_t now_ms;
    struct node nodes[NODES_MAX];
    unsigned n_nodes;
    unsigned n_links;
    struct address addresses[ADDRESSES_MAX];
    unsigned n_addresses;
    bool has_two_switches;
    bool has_cluster_link; /* Otherwise the members talk over the first link. */
    unsigned failover_ms;  /* Of the first network. The others have the default. */
    bool has_bonds;        /* Each interface is a bond of two links. */
    unsigned n_uplinks; /* The first links, whose routers speak BGP. 0: no address is behind BGP. */
    unsigned hold_ms;   /* A silent session ends after this time, with or without BFD. */
    bool has_whole_routes; /* traffic.announce=bgp-routes. */
    bool has_one_group;    /* All addresses are tied, and the faults begin without a leader. */
    bool has_gateway_faults;
    bool has_failed;

    /* Of all runs. */
    bool has_single;      /* See single.h. */
    bool loses_records;   /* See faults_lose_records(). */
    bool has_half_dead;   /* See half_dead_run(). */
    bool has_tied_links;  /* One group of tied addresses spans two links. */
    bool has_moves;       /* Half of the orders move an address. */
    bool has_staging;     /* See staging.h. */
    bool has_connections; /* Otherwise the daemons have no copies either. */
    bool is_traced;
    bool traces_frames;
};
extern struct world world;

#define FOR_NODES(NODE)                                                                            \
    for (struct node *NODE = world.nodes; NODE < world.nodes + world.n_nodes; NODE++)
#define FOR_ADDRESSES(ADDRESS)                                                                     \
    for (const struct address *ADDRESS = world.addresses;                                          \
         ADDRESS < world.addresses + world.n_addresses; ADDRESS++)

/* Chooses the set-up of SEED. All nodes are off. */
void world_reset(uint64_t seed);

/* Returns the address with the last byte HOST in the subnet of NETWORK. FAMILY is 4 or 6. */
struct ip world_ip(enum network_id network, int family, unsigned host);

static inline unsigned world_host_of(const struct ip *ip)
{
    return ip->bytes[ip->family == 4 ? 3 : 15];
}

static inline unsigned world_failover_ms(enum network_id network)
{
    return network == NETWORK_FRONT ? world.failover_ms : FAILOVER_SILENT_MS;
}

/* What a long traffic.failover_ms adds to the times of the rules. */
static inline uint64_t world_extra_ms(void)
{
    return world.failover_ms > FAILOVER_SILENT_MS ? world.failover_ms - FAILOVER_SILENT_MS : 0;
}

/* NULL: there is none. */
const struct address *world_find_address(const struct ip *ip);
struct node *world_find_node(int64_t id);

/* Prints the first failure of a run. The run ends after the current millisecond. */
void world_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Counts an event for the report of all runs. NAME is a string literal. */
void world_count(const char *name);
void world_print_counts(void);

/* Prints a line of the trace. The arguments must have no side effects. */
#define TRACE(...) (world.is_traced ? world_print(__VA_ARGS__) : (void)0)
void world_print(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Ends the program unless the product's function has succeeded. */
void must(int code, const struct error *error);

/* Ends the program without memory. */
void *allocate(size_t size);

/* True: the daemons know no neighbour on LINK. It has no backend and no gateway, and its hosts have
 * asked for the addresses before the run. */
bool world_is_quiet(unsigned link);

/* The only source of chance. C leaves the order of operands open, so an expression may draw only
 * one number: a seed must mean the same with every compiler. */
unsigned random_below(unsigned n);
bool random_percent(unsigned percent);
#define RANDOM_OF(...)                                                                             \
    ((const unsigned[]){                                                                           \
        __VA_ARGS__}[random_below(sizeof(const unsigned[]){__VA_ARGS__} / sizeof(unsigned))])

#endif
