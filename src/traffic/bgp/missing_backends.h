/* missing_backends.h - whether another node reaches more backends of a direct address behind BGP.
 *
 * The router sends an open connection to any preferred node, and it hangs at one that has lost its
 * backend. So the nodes tell each other how many targets they miss, and one that misses more than
 * another is *behind*. The node that misses the fewest never is, so a dead backend changes no offer.
 * A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_MISSING_BACKENDS_H
#define LBSTATE_TRAFFIC_MISSING_BACKENDS_H

#include "base/json_writer.h"
#include "base/queue.h"

#include <jansson.h>

struct vip;
struct vips;

/* Embedded in struct vip. The owner zeroes it, and initializes LINK. */
struct missing_backends {
    bool is_behind; /* Read-only. */

    /* Private. The counts leave out disabled targets. */
    bool is_weak;
    uint32_t n_uncertain; /* Targets that aren't online, or whose last probe hasn't passed. */
    uint32_t n_offline;   /* A part of those. */
    uint32_t n_failing;   /* A part of those, whose last probe has failed, too. */
    uint32_t confirm_ms;  /* For so long another node must be better. */
    uint64_t first_us;    /* Since then another node has been better. 0: none is. */
    uint64_t last_us;     /* When one last said so. */
    struct queue link;
};

/* Counts the targets of VIP, whose health must be up to date. IS_WEAK: the address is behind BGP,
 * and the node lacks the best rank of its role for another reason than IS_BEHIND. */
void missing_backends_update(struct vip *vip, bool is_weak);

/* For a VIP that is about to be freed. */
void missing_backends_forget(struct vip *vip);

/* Writes the counts into an answer to another node, unless this node can be no better. Their member keeps
 * its released name, "shortfalls". */
void missing_backends_write(const struct vips *vips, struct json_writer *w);

/* Takes that member of another node's answer, and marks each VIP whose IS_BEHIND changes. NULL only
 * lets time pass, and must come every few seconds while no node answers. NOW_US is monotonic. */
void missing_backends_compare(struct vips *vips, const json_t *told, uint64_t now_us);

#endif
