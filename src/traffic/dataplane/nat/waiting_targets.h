/* waiting_targets.h - reads the kernel's part of the second try. The rules note the targets whose
 * clients wait, and hide their resets, so that the clients repeat their SYNs.
 *
 * A target that has just accepted a connection is *proven* for 0.1 s, and its connections skip
 * these rules and trace.nft meanwhile. Any other SYN makes its target *waiting* until a connection
 * is accepted. So there is little to read while all is well. A target may block one address of a
 * source pool, so it is proven or waiting separately for each such address.
 *
 * The sets doubted_* list the waiting targets. Those sets and the chains doubts_* keep their
 * released names, because a new lbtrafficd adopts the rules of an old one. */
#ifndef LBSTATE_TRAFFIC_WAITING_TARGETS_H
#define LBSTATE_TRAFFIC_WAITING_TARGETS_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define WAITING_TARGETS_MEMORY_MS 2000

/* The sizes of the sets in each address family: those of waiting targets, and the others. */
#define WAITING_TARGETS_MAX     8192
#define WAITING_TARGETS_SET_MAX 65536

/* The sets that clients fill. While one is full, no address gets a second try. */
enum waiting_set {
    WAITING_SET_TARGETS,
    WAITING_SET_DIRECT_TARGETS,
    WAITING_SET_UNANSWERED,
    WAITING_SET_HIDDEN,
    WAITING_SET_OPEN_PORTS,
    WAITING_SETS
};

struct waiting_target {
    struct ip address; /* The listen address, or the pool address that was the SYNs' source. */
    uint16_t port;
    bool is_direct;
    uint32_t target_id; /* With IS_DIRECT: the result of direct_target_id() for the target. */
    struct ip target;
    uint16_t target_port;
    uint32_t waited_ms; /* The time since the first unanswered SYN; at most 2 s. */
};

/* Calls VISIT for each target whose clients wait for a SYN-ACK. IS_DIRECT selects the services with
 * direct return instead of those with NAT. The call takes a few milliseconds at worst, so it may
 * run on the loop. It has the errors of nfnetlink.h, but a missing set is empty. */
MUST_CHECK int waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                                    void (*visit)(void *data, const struct waiting_target *waiting),
                                    void *data, struct error *error);

/* Appends a struct flow to OUT for each SYN in the kernel's set of unanswered SYNs, which spans 5
 * s. A flow has only the protocol, the client and the destination, and may have been answered
 * since. The call blocks, and has the errors of nfnetlink.h. */
MUST_CHECK int waiting_targets_list_unanswered(struct buffer *out, struct error *error);

size_t waiting_targets_get_size(enum waiting_set set);

/* Calls VISIT for each element of SET in FAMILY, with its listen address or pool address. The call
 * blocks, and has the errors of nfnetlink.h; a missing set is empty. */
MUST_CHECK int waiting_targets_visit_set(enum waiting_set set, int family,
                                         void (*visit)(void *data, const struct ip *address),
                                         void *data, struct error *error);

#endif
