/* waiting_targets.h - the kernel's part of the second try: it notes the targets whose clients wait, and hides
 * their refusals. The clients then repeat their SYN.
 *
 * A target that has just accepted a connection is *proven* for a tenth of a second. Its next
 * connections skip these rules and the traces, which that one has passed. Any other SYN makes its
 * target *waiting* until a connection is accepted. So a reading costs little while all is well.
 * A target may drop one address of a source pool, so it is proven or waiting for each of those apart.
 *
 * The sets doubted_* have the waiting targets. They and the chains doubts_* keep their released names,
 * because a new lbtrafficd adopts the rules of an old one. */
#ifndef LBSTATE_TRAFFIC_WAITING_TARGETS_H
#define LBSTATE_TRAFFIC_WAITING_TARGETS_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define WAITING_TARGETS_MEMORY_MS 2000

struct waiting_target {
    struct ip
        address; /* The listen address, or the one of its source pool that the clients have. */
    uint16_t port;
    bool is_direct;
    uint32_t target_id; /* Under direct return; see direct_target_id(). Otherwise the next two. */
    struct ip target;
    uint16_t target_port;
    uint32_t waited_ms; /* Since the first client that wasn't accepted; at most 2 s. */
};

/* Calls VISIT for each waiting target of the table inet, or of that for direct return. This waits for
 * no transaction, and takes some milliseconds at worst, so it may run on the loop. It has the errors
 * of nfnetlink.h. */
MUST_CHECK int waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                                    void (*visit)(void *data, const struct waiting_target *waiting),
                                    void *data, struct error *error);

/* Appends a struct flow to OUT for each SYN of the last 5 s whose target wasn't proven. It has only the
 * protocol, the client and the destination, and may have got an answer since. This blocks, and has the
 * errors of nfnetlink.h. */
MUST_CHECK int waiting_targets_list_unanswered(struct buffer *out, struct error *error);

#endif
