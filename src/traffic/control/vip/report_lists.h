/* report_lists.h - the VIPs that the next lease or health report is about, so that session/ needn't
 * visit all. Each update of a VIP keeps its entry current. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_REPORT_LISTS_H
#define LBSTATE_TRAFFIC_REPORT_LISTS_H

#include "base/queue.h"
#include "base/xalloc.h"
#include "rules/traffic/refusal.h"

#include <stdlib.h>

struct report_entry {
    struct vip *vip;
    enum refusal_code refusal_code; /* Valid only if the VIP has a refusal. */
    struct queue in_refused;
    struct queue in_staged;
    struct queue in_health;
    struct queue in_waiting;
};

/* The queues have struct report_entry. */
struct report_lists {
    struct queue refused; /* The VIPs that have a refusal. */
    struct queue staged;  /* The VIPs whose records are staged. */
    struct queue health;  /* The VIPs whose health differs from the stored health. */
    struct queue waiting; /* The VIPs with reach.is_waiting. Each answered lease updates them. */
    size_t n_assigned;
    size_t n_refused; /* Except floating addresses that only fail their check. */
    size_t n_logged;  /* The number of answered addresses that was logged last. */
};

/* The caller frees the result with free(), after its last entry. */
static inline struct report_lists *report_lists_new(void)
{
    struct report_lists *lists = xcalloc(1, sizeof *lists);

    queue_init(&lists->refused);
    queue_init(&lists->staged);
    queue_init(&lists->health);
    queue_init(&lists->waiting);
    return lists;
}

static inline struct report_entry *report_entry_new(struct vip *vip)
{
    struct report_entry *entry = xcalloc(1, sizeof *entry);

    entry->vip = vip;
    queue_init(&entry->in_refused);
    queue_init(&entry->in_staged);
    queue_init(&entry->in_health);
    queue_init(&entry->in_waiting);
    return entry;
}

static inline void report_entry_free(struct report_entry *entry)
{
    queue_remove(&entry->in_refused);
    queue_remove(&entry->in_staged);
    queue_remove(&entry->in_health);
    queue_remove(&entry->in_waiting);
    free(entry);
}

#endif
