/* ruleset.h - loads the chains and rules of the .nft files (tables.h) through libnftables.
 *
 * All records share the rules, and only add set elements (element.h) and idle timeouts
 * (timeouts.h). The functions block. Errors: ERROR_IO with nft's message, ERROR_NO_MEMORY. */
#ifndef LBSTATE_TRAFFIC_RULESET_H
#define LBSTATE_TRAFFIC_RULESET_H

#include "base/error.h"
#include "traffic/direct/entrances.h"
#include "traffic/flows/timeouts.h"
#include "traffic/host/bridges.h"
#include "traffic/net/socket_marks.h"

/* The name of three tables: the main table of the family inet, the netdev table for direct return,
 * and the arp table of mute.h. */
#define RULESET_TABLE "lbstate"

/* The priority of the chain trace_tracked, the first after conntrack. */
#define RULESET_TRACKED_PRIORITY (-199)

/* The priority of the chain translate_prerouting. The first chain that translates a flow wins. */
#define RULESET_TRANSLATION_PRIORITY (-110)

/* Clients on this node are translated only while this set has their protocol family. The elements
 * expire unless the daemon renews them, so after its death those clients reach the new holder. The
 * table for direct return has a set of the same name, with IP protocols. */
#define RULESET_ALIVE_SET "alive"
#define RULESET_ALIVE_S   15

/* The set to which the rules add the test packets of host/detours.h, for the daemon to read. */
#define RULESET_DETOURS_SET "detours"

struct own_forwarding;

/* The optional rules. They cost packets some time, so a node that doesn't need them omits them. */
struct ruleset_extras {
    /* The families of the inet table's rules and sets. With neither flag, it has those for IPv4. */
    bool has_ipv4;
    bool has_ipv6;

    bool has_udp;           /* The rules that balance and trace UDP. */
    bool has_direct;        /* The inet table's rules for the packets of direct return. */
    bool has_allow;         /* The rules for traffic.allow. */
    bool has_hashing;       /* The pickers that hash the client's address. */
    bool has_client_source; /* The rules for traffic.source=client. */
    bool has_node_source;   /* The rules for traffic.source=node, which source pools need, too. */
    bool has_second_try;    /* The rules that note waiting targets, and hide their resets. */
    bool has_served;        /* The rules of served.nft in the inet table. */
    bool has_watch;         /* The rules that sample real clients. They need HAS_SERVED. */
    bool has_unwatched;     /* Those rules skip the addresses in SET_UNWATCHED. */
    bool has_unchecked;     /* The rules that trace the TCP of SET_UNCHECKED by target. */
    bool has_own_targets;   /* The rules for targets on this node (SET_VISITORS). */
    bool has_floating;      /* The rules that trace the clients of floating addresses. */
    bool has_other_ports;   /* The rules for traffic.other_ports=node. */
    bool has_bgp;           /* The chains for addresses behind BGP, and too_big.h's rules. */
    bool has_mute;          /* The rules that drop floating addresses' ARP if the daemon dies. */
    bool has_barriers;      /* The rules that let packets pass the IPsec policies (barriers.h). */
    bool has_source_pools;  /* The rules that take SNAT addresses from a pool. */
    bool has_port_reuse;    /* The rules of port_reuse.nft. */
    bool has_kept_ports;    /* Those rules spare the addresses in SET_KEPT_PORTS. */
    bool has_affinity;      /* The rules of affinity.nft. */
    bool has_early_filter;  /* The chain that sees SYNs before a firewall's table `raw` does. */
    bool has_connection_events; /* The rules that log opened and closed connections. */

    const struct own_forwarding *own_forwarding; /* Borrowed for a load. May be NULL. */

    const struct timeouts *timeouts; /* Borrowed for a load. NULL: flows get the host's timeouts. */
    const char *timeout_objects;     /* Borrowed. The names of the kernel's `ct timeout` objects. */
};

struct mnl_socket;
struct ruleset;

/* Call it, and ruleset_check(), while the process has few descriptors: libnftables passes its
 * socket to select(), which aborts above 1,023. ERROR_CONFLICT, also from ruleset_check():
 * libnftables is too old. ERROR_IO: no netlink socket can be opened. ERROR_NO_MEMORY. */
MUST_CHECK int ruleset_open(struct ruleset **ret_ruleset, struct error *error);

/* RULESET may be NULL. */
void ruleset_close(struct ruleset *ruleset);

/* What the kernel lacked at ruleset_open(). The rules do without it. */
struct kernel_gaps {
    bool lacks_log; /* The statements `log` and `limit`. */
    bool lacks_labels;
};

struct kernel_gaps ruleset_get_gaps(const struct ruleset *ruleset);

/* Creates the inet table, or replaces its rules in one transaction. Sets and chains that the new
 * rules don't declare are deleted; the other sets keep their elements. BRIDGES may be NULL. */
MUST_CHECK int ruleset_load(struct ruleset *ruleset, const struct bridges *bridges,
                            struct ruleset_extras extras, struct error *error);

/* Replaces the whole inet table by a new one without elements. */
MUST_CHECK int ruleset_replace(struct ruleset *ruleset, const struct bridges *bridges,
                               struct ruleset_extras extras, struct error *error);

/* Loads the table for direct return. Its maps of flows keep their elements, unless REPLACES. It has
 * both families, and only the flags of EXTRAS matter. */
MUST_CHECK int ruleset_load_direct(struct ruleset *ruleset, const struct entrances *entrances,
                                   struct ruleset_extras extras, bool replaces,
                                   struct error *error);

/* Creates the table of the family arp, or replaces its rules. The elements stay. */
MUST_CHECK int ruleset_load_arp(struct ruleset *ruleset, struct error *error);

/* Asks the kernel whether it would accept the inet table, or with IS_DIRECT the netdev table. */
MUST_CHECK int ruleset_check(bool is_direct, struct error *error);

/* As ruleset_check() for the inet table, but including the rules of timeouts.h. */
MUST_CHECK int ruleset_check_timeouts(struct error *error);

/* Delete all of lbstate's tables, or only the table for direct return. A missing table is no error.
 * The errors are those of nfnetlink.h. */
MUST_CHECK int ruleset_delete(struct mnl_socket *socket, struct error *error);
MUST_CHECK int ruleset_delete_direct(struct mnl_socket *socket, struct error *error);

#endif
