/* barriers.h - keeps a node that is a backend of direct return silent while its rules are missing.
 *
 * Such a node has the listen address configured. Without the rules it would reset the connections
 * of the other backends, and its own ports would answer at that address. A *barrier* is an inbound
 * IPsec (XFRM) policy, which survives `nft flush ruleset`. It drops the packets for one address
 * whose mark lacks BARRIERS_MARK. The rules set that bit in the packets that they accept.
 *
 * The holder of a load balancer with traffic.other_ports=node needs a barrier for the same reasons.
 *
 * A barrier expires after RULESET_ALIVE_S, because only a running daemon restores the rules. The
 * functions block. One thread at a time may use a struct barriers. */
#ifndef LBSTATE_TRAFFIC_BARRIERS_H
#define LBSTATE_TRAFFIC_BARRIERS_H

#include "base/error.h"
#include "base/hash_table.h"

/* The most barriers. Each renewal of an IPv6 barrier makes the kernel scan its routes. */
#define BARRIERS_MAX 256

#define BARRIERS_MARK 0x08000000U /* Packets with this mark bit pass the IPsec policies. */

struct entrances;
struct load_change;
struct node_facts;
struct service;

/* A zeroed struct is empty. All members are private. */
struct barriers {
    struct hash_table wanted; /* The addresses that need a barrier. */
    size_t n_chosen;          /* How many of WANTED get a barrier; at most BARRIERS_MAX. */
    bool has_seen_local;
    bool has_strays; /* The kernel may have barriers that aren't wanted. */
    bool needs_plain_marks;
    bool are_bypassed;
    int failure; /* The errno of the last update of the kernel; 0: success. */
};

/* Why some address lacks a working barrier. */
enum barriers_gap {
    BARRIERS_COMPLETE,
    BARRIERS_REFUSED,  /* The kernel has refused an XFRM request. */
    BARRIERS_UNMARKED, /* The mark bit is unused, as it would disturb routing or IPsec. */
    BARRIERS_BYPASSED, /* An interface has disable_policy=1. */
    BARRIERS_TOO_MANY,
};

/* True: SERVICE has traffic.other_ports=node; or it has direct return, and this node is one of its
 * targets or has the listen address as a local address. The node then needs a barrier while it holds the address. */
bool barriers_are_needed(const struct service *service, const struct node_facts *node);

/* Updates the barriers after the kernel has accepted CHANGES. RENEWS: also restart their lifetimes,
 * and reread the host's settings. HAS_RULES: the kernel has the chain barriers_input. Clients are
 * served without barriers, so a failure is only logged, and shown by barriers_get_gap(). */
void barriers_follow(struct barriers *barriers, const struct load_change *changes, size_t n_changes,
                     const struct entrances *entrances, bool has_rules, bool renews);

/* Reads the sysctls for barriers_need_plain_marks(); fast enough for the loop. Call it before
 * loading the rules: with tcp_fwmark_accept, a socket keeps the mark of its SYN for life. */
void barriers_prepare(struct barriers *barriers);

/* True: BARRIERS_MARK would disturb this host's routing or IPsec. No barriers are installed then,
 * and the caller must remove the rules that set the bit. */
bool barriers_need_plain_marks(const struct barriers *barriers);

enum barriers_gap barriers_get_gap(const struct barriers *barriers);

/* Removes the barriers. A failure is logged. */
void barriers_close(struct barriers *barriers);

/* Removes the barriers of any run of lbtrafficd, if the kernel has XFRM. ERROR_IO: it refuses. */
MUST_CHECK int barriers_clean_up(struct error *error);

#endif
