/* notifier.h - tells the program of --notify which addresses this node has
 * (doc/reference/notify.md).
 *
 * The notifier keeps what the node has and what the program was told, and each call tells a difference. So
 * a slow program causes no backlog, and 10,000 addresses need no more calls than one. One call runs at a
 * time. All functions are for the loop's thread, and only notifier_close() blocks. */
#ifndef LBSTATE_TRAFFIC_NOTIFIER_H
#define LBSTATE_TRAFFIC_NOTIFIER_H

#include "base/error.h"
#include "base/hash_table.h"
#include "base/queue.h"
#include "rules/ip.h"

#define NOTIFIER_LIMIT_MS 10000 /* Of one call. */
#define NOTIFIER_GAP_MS   100   /* At least, between the starts of two calls. */

struct program;

struct notifier_options {
    const char *path;  /* It must last as long as the daemon. NULL: nobody is told. */
    unsigned repeat_s; /* Between two calls `held`. 0: there is only the first. */
    unsigned limit_ms;
    /* A call has ended. Not called by notifier_close(). May be NULL. */
    void (*on_result)(void *data, bool has_failed);
    void *data;
};

/* All members are private. */
struct notifier {
    struct notifier_options options;
    struct hash_table addresses; /* Those that the node has, or of which the program thinks so. */
    struct queue gained;
    struct queue lost;

    struct program *running; /* NULL: none. */
    const char *event;       /* Of the last call. */
    bool has_begun;          /* The first call was made. */
    uint64_t next_call_us;
    uint64_t held_due_us;
    uint64_t wait_end_us; /* A due call `held` waits no longer than this. 0: none waits. */
    uint64_t next_warning_us;
};

void notifier_init(struct notifier *notifier, struct notifier_options options);

/* Notes whether the node HAS the ADDRESS now, which need not be news. */
void notifier_note(struct notifier *notifier, const struct ip *address, bool has);

/* Makes the next call if one is due. Call it ten times a second, when the kernel has what was noted.
 * IS_UNVERIFIED: another node may have an address that this one had before its start or a pause. A failed
 * call is logged, and isn't repeated. */
void notifier_advance(struct notifier *notifier, bool is_unverified, uint64_t now_us);

/* Tells the remaining losses, and then that the daemon stops. Blocks for about two seconds at most.
 * NOTIFIER may be zeroed. */
void notifier_close(struct notifier *notifier);

#endif
