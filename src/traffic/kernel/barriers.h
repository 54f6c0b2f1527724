/* barriers.h - keeps a node that is a backend of direct return silent while its rules are gone.
 *
 * Such a node has the listen address. Without the rules it would reset the connections of the other
 * backends, and its own ports would answer there. A *barrier* is an inbound policy of the kernel's IPsec
 * framework (XFRM), which `flush ruleset` leaves alone. It drops the packets for one address that have no
 * mark, and the rules mark those that they have let in.
 *
 * A barrier expires after RULESET_ALIVE_S, because only a living daemon brings the rules back. The
 * functions block. One thread at a time may use a struct. */
#ifndef LBSTATE_TRAFFIC_BARRIERS_H
#define LBSTATE_TRAFFIC_BARRIERS_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

/* Each renewal of an IPv6 barrier makes the kernel visit all IPv6 routes. */
#define BARRIERS_MAX 256

struct load_change;

/* Zeroed at first; all members are private. */
struct barriers {
    struct ip addresses[BARRIERS_MAX];
    size_t n;
    bool has_seen_direct;
    bool has_strays; /* The kernel may have barriers for other addresses. */
    int failure;     /* The errno of the last try. */
};

/* Appends the chains that mark packets to the body of the table of the family inet. */
void barriers_write_rules(struct buffer *text);

/* Call it after the kernel has taken CHANGES. RENEWS restarts the lifetimes. Clients are served without
 * barriers, so a failure is only logged. */
void barriers_follow(struct barriers *barriers, const struct load_change *changes, size_t n_changes,
                     bool renews);

/* Removes the barriers. A failure is logged. */
void barriers_close(struct barriers *barriers);

/* Removes those of any run. It succeeds on a kernel without XFRM. ERROR_IO. */
MUST_CHECK int barriers_clean_up(struct error *error);

#endif
