/* tables.h - expands the .nft files to the text of a table, with this node's values. Pure. */
#ifndef LBSTATE_TRAFFIC_TABLES_H
#define LBSTATE_TRAFFIC_TABLES_H

#include "base/error.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/host/bridges.h"
#include "traffic/dataplane/nat/timeouts.h"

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
    bool has_own_targets;   /* The rules for targets on this node (SET_VISITORS). */
    bool has_floating;      /* The rules that trace the clients of floating addresses. */
    bool has_other_ports;   /* The rules for traffic.other_ports=node. */
    bool has_bgp;           /* The chains for addresses behind BGP, and too_big.h's rules. */
    bool has_mute;          /* The rules that drop floating addresses' ARP if the daemon dies. */
    bool has_barriers;      /* The rules that let packets pass the IPsec policies (barriers.h). */
    bool has_source_pools;  /* The rules that take SNAT addresses from a pool. */
    bool has_port_reuse;    /* The rules of port_reuse.nft. */
    bool has_kept_ports;    /* Those rules spare the addresses in SET_KEPT_PORTS. */
    bool has_unchecked;     /* The rules that trace the TCP of SET_UNCHECKED by target. */
    bool has_affinity;      /* The rules of affinity.nft. */
    bool has_early_filter;  /* The chain that sees SYNs before a firewall's table `raw` does. */
    bool has_connection_events; /* The rules that log opened and closed connections. */

    const struct own_forwarding *own_forwarding; /* Borrowed for a load. May be NULL. */

    const struct timeouts *timeouts; /* Borrowed for a load. NULL: flows get the host's timeouts. */
    const char *timeout_objects;     /* Borrowed. The names of the kernel's `ct timeout` objects. */
};

enum table_kind { TABLE_INET, TABLE_NETDEV, TABLE_ARP, TABLE_FEATURES /* See features.nft. */ };

/* Everything that the rules' text depends on. The pointers are borrowed, and may be NULL. */
struct table_variant {
    struct ruleset_extras extras;
    const struct bridges *bridges;
    const struct entrances *entrances;
    bool has_log;      /* The kernel accepts the statements `log group` and `limit`. */
    bool has_labels;   /* The kernel has conntrack labels. */
    bool has_mangling; /* Rules may set an address. Newer kernels forbid that in user namespaces. */
    bool has_option_reset; /* Rules may remove a TCP option, as from Linux 5.18 on. */
    bool has_plain_key; /* The test set of features.nft gets a key that any libnftables accepts. */
};

/* Appends the body of TABLE to OUT. The errors are those of rule_text_expand(). */
MUST_CHECK int tables_write(enum table_kind table, const struct table_variant *variant,
                            struct buffer *out, struct error *error);

#endif
