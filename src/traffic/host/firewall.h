/* firewall.h - the filter rules of other programs, and what they do to a client's connection.
 *
 * A rule is understood as far as its tests are. A test that isn't may match or not, so a packet is
 * called blocked only if no way through the chains accepts it. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_H
#define LBSTATE_TRAFFIC_FIREWALL_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"
#include "traffic/net/probe_target.h"
#include "traffic/net/route_lookup.h"

/* A zeroed one has no rules. */
struct firewall {
    uint32_t generation; /* Of nftables, before it was read. */
    bool has_legacy;     /* iptables-legacy has tables. Their changes have no generation. */
    bool has_untracking; /* Some rule exempts packets from tracking. */
    bool has_nat[2];     /* For IPv4 and IPv6: nftables has a chain of the type nat. */
    bool has_docker;     /* nftables has Docker's chain of published ports. */

    /* Arrays of the structs in firewall_rules.h. */
    struct buffer chains;
    struct buffer rules;
    struct buffer tests;
    struct buffer ranges;
    size_t n_ended_tests;            /* The others belong to the rule that is being added. */
    struct probe_target destination; /* Of that rule. */
};

/* The way of a new connection through this host. */
struct firewall_way {
    int family;
    uint8_t protocol;
    struct ip listen; /* Family 0: unknown, as for TARGET. */
    struct ip target;
    uint16_t listen_port; /* 0: any of several, as for TARGET_PORT. */
    uint16_t target_port;
    uint8_t icmp_type;        /* For IPPROTO_ICMPV6, in place of the ports. */
    bool is_local;            /* The target is this host. */
    bool is_floating;         /* It is, too, and nothing is translated. */
    bool may_answer_at_front; /* A router may bring the answers to the clients' link. */
    struct hop_interface front;
    struct hop_interface back;

    /* May be NULL. False: no client has an address from FIRST to LAST. */
    bool (*may_be_client)(void *data, const struct ip *first, const struct ip *last);
    void *data;
};

/* From the mildest to the worst. */
enum firewall_effect {
    FIREWALL_PASSES,
    FIREWALL_DENIES_SOME, /* It drops the packets of certain clients. */
    FIREWALL_ADMITS_SOME, /* It passes only those of certain clients. */
    FIREWALL_MAY_BLOCK,   /* It depends on tests that aren't understood. */
    FIREWALL_BLOCKS,
};

#define FIREWALL_LABEL_SIZE 128

/* The program that has made a chain, and whose commands change it. */
enum firewall_manager { MANAGER_UNKNOWN, MANAGER_UFW, MANAGER_FIREWALLD };

struct firewall_verdict {
    enum firewall_effect effect;
    bool is_selective; /* Some chain treats clients differently. */

    /* Unless it passes: the base chain that has the effect, such as "ip filter FORWARD". */
    char chain[FIREWALL_LABEL_SIZE];
    bool is_before_translation;
    enum firewall_manager manager;
};

/* Reads nftables, which includes iptables-nft, and iptables-legacy into the zeroed FIREWALL, which
 * must be closed after an error, too. Blocks, and has the errors of nfnetlink.h. ERROR_NOT_FOUND:
 * the rules have changed meanwhile.
 *
 * Only root may list the tables of iptables-legacy, and asking for one creates it. So other users
 * ask only for those whose module is loaded. If INSISTS and the kernel has no such modules, they
 * ask for the table `filter`. */
MUST_CHECK int firewall_read(struct firewall *firewall, bool insists, struct error *error);

/* False: firewall_read() would give what FIREWALL has. Blocks. */
bool firewall_may_differ(const struct firewall *firewall, bool insists);

void firewall_close(struct firewall *firewall);

/* The rest is pure. */

bool firewall_is_empty(const struct firewall *firewall);
bool firewall_equals(const struct firewall *a, const struct firewall *b);

/* Judges the client's first packet, or the backend's first answer. */
void firewall_judge(const struct firewall *firewall, const struct firewall_way *way, bool is_answer,
                    struct firewall_verdict *ret_verdict);

/* Finds the container's port that Docker publishes at PUBLISHED, even if the host lacks that address. */
bool firewall_find_container(const struct firewall *firewall, uint8_t protocol,
                             const struct probe_target *published,
                             struct probe_target *ret_container);

/* Whether a chain of the type nat takes a client's first packet before lbstate's chain can. */
enum foreign_nat {
    FOREIGN_NAT_NONE,
    FOREIGN_NAT_POSSIBLE, /* It takes certain clients, or has tests that aren't understood. */
    FOREIGN_NAT_PROBABLE, /* It takes all, but has the same priority, so the later loaded chain wins. */
    FOREIGN_NAT_CERTAIN,
};

/* Writes the label of that base chain to CHAIN, unless there is none. */
enum foreign_nat firewall_find_foreign_nat(const struct firewall *firewall,
                                           const struct firewall_way *way,
                                           char chain[FIREWALL_LABEL_SIZE]);

#endif
