/* barriers.h - keeps a node that is a backend of direct return silent while its rules are gone.
 *
 * Such a node has the listen address. Without the rules it would reset the connections of the other
 * backends, and its own ports would answer there. A *barrier* is an inbound policy of the kernel's IPsec
 * framework (XFRM), which `flush ruleset` leaves alone. It drops the packets for one address whose mark
 * lacks a bit, and the rules set that bit in those that they have let in.
 *
 * A barrier expires after RULESET_ALIVE_S, because only a living daemon brings the rules back. The
 * functions block. One thread at a time may use a struct. */
#ifndef LBSTATE_TRAFFIC_BARRIERS_H
#define LBSTATE_TRAFFIC_BARRIERS_H

#include "base/error.h"
#include "base/hash_table.h"

/* Each renewal of an IPv6 barrier makes the kernel visit all IPv6 routes. */
#define BARRIERS_MAX 256

#define BARRIERS_MARK 0x08000000U /* The bit. */

struct entrances;
struct load_change;
struct node_facts;
struct service;

/* Zeroed at first; all members are private. */
struct barriers {
    struct hash_table wanted; /* The addresses that need a barrier. */
    size_t n_chosen;          /* Those that get one. */
    bool has_seen_direct;
    bool has_strays; /* The kernel may have barriers for other addresses. */
    bool needs_plain_marks;
    bool are_bypassed;
    int failure; /* The errno of the last attempt. */
};

/* Why some address lacks a barrier that works. */
enum barriers_gap {
    BARRIERS_COMPLETE,
    BARRIERS_REFUSED,  /* By the kernel. */
    BARRIERS_UNMARKED, /* The host needs plain marks. */
    BARRIERS_BYPASSED, /* An interface has disable_policy=1. */
    BARRIERS_TOO_MANY,
};

/* True: this node may have the address of SERVICE, which needs a barrier while it is held. */
bool barriers_are_needed(const struct service *service, const struct node_facts *node);

/* Call it after the kernel has taken CHANGES. RENEWS restarts the lifetimes, and reads the host's
 * settings again. HAS_RULES: the kernel has the chain barriers_input. Clients are served without barriers, so a
 * failure is only a gap. */
void barriers_follow(struct barriers *barriers, const struct load_change *changes, size_t n_changes,
                     const struct entrances *entrances, bool has_rules, bool renews);

/* Call it before the rules are loaded, because a socket may keep the bit for its life. It only reads
 * the host's settings, for the next function, so it may run on the loop. */
void barriers_prepare(struct barriers *barriers);

/* True: the bit would disturb this host's routing or IPsec. There are no barriers then, and the caller
 * must take their rules away. */
bool barriers_need_plain_marks(const struct barriers *barriers);

enum barriers_gap barriers_get_gap(const struct barriers *barriers);

/* Removes the barriers. A failure is logged. */
void barriers_close(struct barriers *barriers);

/* Removes those of any run. It succeeds on a kernel without XFRM. ERROR_IO. */
MUST_CHECK int barriers_clean_up(struct error *error);

#endif
