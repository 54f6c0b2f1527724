/* firewall.h - reads the filter rules of other programs, and predicts what they do to a client's
 * connection. A test (one match of a rule) that this code can't evaluate may match or not. So a
 * packet counts as blocked only if no path through the chains accepts it. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_H
#define LBSTATE_TRAFFIC_FIREWALL_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"
#include "traffic/net/probe_target.h"
#include "traffic/net/route_lookup.h"

/* Starts zeroed, without rules. */
struct firewall {
    uint32_t generation; /* The nftables generation from just before the rules were read. */
    bool has_legacy;     /* iptables-legacy has tables, whose changes GENERATION doesn't show. */
    bool has_untracking; /* Some rule exempts packets from conntrack. */
    bool has_nat[2];     /* For IPv4 and IPv6: nftables has a chain of the type nat. */
    bool has_docker;     /* nftables has Docker's chain of published ports. */

    /* Arrays of the structs in firewall_rules.h. */
    struct buffer chains;
    struct buffer rules;
    struct buffer tests;
    struct buffer ranges;
    /* During a read: how many of TESTS belong to finished rules, and not to the one being added. */
    size_t n_ended_tests;
    struct probe_target destination; /* The DNAT destination of the rule being added. */
};

/* Describes a new connection and its path through this host. */
struct firewall_way {
    int family;
    uint8_t protocol;
    struct ip listen; /* The family of LISTEN or TARGET is 0 if that address is unknown. */
    struct ip target;
    uint16_t listen_port; /* 0 stands for several ports, here and in TARGET_PORT. */
    uint16_t target_port;
    uint8_t icmp_type;        /* For IPPROTO_ICMPV6, in place of the ports. */
    bool is_local;            /* The target is this host. */
    bool is_routed;           /* The host routes it for a neighbour, and nothing is translated. */
    bool is_floating;         /* The target is this host, and nothing is translated. */
    bool may_answer_at_front; /* The target's answers may come in on FRONT, the clients' side. */
    struct hop_interface front;
    struct hop_interface back;

    /* Returns false if no client has an address from FIRST to LAST. May be NULL. */
    bool (*may_be_client)(void *data, const struct ip *first, const struct ip *last);
    void *data;
};

/* What a firewall does to a connection, from the mildest to the worst. */
enum firewall_effect {
    FIREWALL_PASSES,
    FIREWALL_DENIES_SOME, /* The packets of certain clients are dropped. */
    FIREWALL_ADMITS_SOME, /* Only the packets of certain clients pass. */
    FIREWALL_MAY_BLOCK,   /* The result depends on tests that can't be evaluated. */
    FIREWALL_BLOCKS,
};

#define FIREWALL_LABEL_SIZE 128

/* The program that has made a chain, so that advice can name its commands. */
enum firewall_manager { MANAGER_UNKNOWN, MANAGER_UFW, MANAGER_FIREWALLD };

struct firewall_verdict {
    enum firewall_effect effect;
    bool is_selective; /* Some chain treats clients differently. */

    /* The base chain that has EFFECT, such as "ip filter FORWARD"; unset for FIREWALL_PASSES. */
    char chain[FIREWALL_LABEL_SIZE];
    bool is_before_translation;
    enum firewall_manager manager;
};

/* Reads nftables, including iptables-nft, and iptables-legacy into the zeroed FIREWALL, which must
 * be closed even after an error. Blocks. Returns errors of nfnetlink.h; ERROR_NOT_FOUND means that
 * the rules have changed meanwhile.
 *
 * Only root may list the legacy tables, and reading a missing one creates it. So a process without
 * root reads only the tables whose kernel module is loaded. If x_tables is built in, no module
 * shows them; INSISTS then reads the table `filter` anyway. */
MUST_CHECK int firewall_read(struct firewall *firewall, bool insists, struct error *error);

/* False if firewall_read() would surely return FIREWALL's rules again; INSISTS as there. Blocks. */
bool firewall_may_differ(const struct firewall *firewall, bool insists);

void firewall_close(struct firewall *firewall);

/* The functions below are pure. */

bool firewall_is_empty(const struct firewall *firewall);
bool firewall_equals(const struct firewall *a, const struct firewall *b);

/* True if a chain of the hook prerouting may drop packets before the chain trace_tracked sees them. */
bool firewall_filters_early(const struct firewall *firewall);

/* Evaluates the rules for the client's first packet, or if IS_ANSWER the backend's first answer. */
void firewall_judge(const struct firewall *firewall, const struct firewall_way *way, bool is_answer,
                    struct firewall_verdict *ret_verdict);

/* Finds the container's address and port behind PUBLISHED, a port that Docker publishes. */
bool firewall_find_container(const struct firewall *firewall, uint8_t protocol,
                             const struct probe_target *published,
                             struct probe_target *ret_container);

/* Whether another program's nat chain translates a client's first packet before lbstate can. */
enum foreign_nat {
    FOREIGN_NAT_NONE,
    FOREIGN_NAT_POSSIBLE, /* The chain translates only some clients, or can't be evaluated. */
    /* The chain translates all clients at lbstate's priority: it wins if it was loaded later. */
    FOREIGN_NAT_PROBABLE,
    FOREIGN_NAT_CERTAIN,
};

/* Looks for another program's DNAT of WAY. If one is found, CHAIN gets its base chain's name. */
enum foreign_nat firewall_find_foreign_nat(const struct firewall *firewall,
                                           const struct firewall_way *way,
                                           char chain[FIREWALL_LABEL_SIZE]);

#endif
