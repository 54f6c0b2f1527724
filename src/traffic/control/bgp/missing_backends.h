/* missing_backends.h - finds out whether another node reaches more backends of an address with
 * direct return behind BGP. A part of advertisement.h.
 *
 * The router may send an open connection to any preferred node, and it hangs at a node that can't
 * reach its backend. So the nodes compare how many targets they miss. A node that misses more than
 * another is *behind*, and lowers its rank. A backend that all nodes miss puts none behind. */
#ifndef LBSTATE_TRAFFIC_MISSING_BACKENDS_H
#define LBSTATE_TRAFFIC_MISSING_BACKENDS_H

#include "base/json_writer.h"
#include "base/queue.h"

#include <jansson.h>

struct vip;
struct vips;

/* The owner zeroes it, and initializes LINK. */
struct missing_backends {
    bool is_behind; /* Another node reaches more of the targets. Read-only. */

    /* Private. The counts leave out disabled targets. */
    bool is_weak;
    uint32_t n_uncertain; /* Targets that aren't online, or whose last probe hasn't passed. */
    uint32_t n_offline;   /* The targets that are offline. */
    uint32_t n_failing;   /* The offline targets that aren't passing probes again yet. */
    uint32_t confirm_ms;  /* How long another node must miss fewer before this one gives way. */
    uint64_t first_us;    /* Since when another node has missed fewer targets. 0: none does. */
    uint64_t last_us;     /* When another node last reported that it misses fewer targets. */
    struct queue link;
};

/* Counts the targets of VIP that this node misses. VIP's health must be up to date. IS_WEAK: the
 * node has another reason to lower VIP's rank, so other nodes must not give way to it. */
void missing_backends_update(const struct vip *vip, bool is_weak);

/* Writes the counts of missed targets as "shortfalls" into a JSON answer for another node. Writes
 * nothing if this node has no offer or BGP session, and so can't be the better one. */
void missing_backends_write(const struct vips *vips, struct json_writer *w);

/* Compares this node's missed targets with TOLD, the "shortfalls" of another node's answer.
 * Schedules an update of each VIP that begins or ceases to give way. While no node answers, pass
 * NULL every few seconds. NOW_US is monotonic. */
void missing_backends_compare(struct vips *vips, const json_t *told, uint64_t now_us);

#endif
