/* change_log.h - orders the entries of a table by their last change, so that another node can fetch
 * what has changed since its last request. Each change gets the next *position*. No I/O. */
#ifndef LBSTATE_TRAFFIC_CHANGE_LOG_H
#define LBSTATE_TRAFFIC_CHANGE_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A member of each entry. A zeroed link is in no log. */
struct change_link {
    uint32_t slot; /* Private: the index in SLOTS, plus 1. */
};

struct change_log {
    int64_t last; /* Read-only: the position of the latest change. */

    /* Private. */
    struct change_slot *slots;
    size_t n_slots;
    size_t n_links;
    size_t capacity;
};

/* SEED must be random. It chooses the first position, so that a position from an earlier run of the
 * daemon isn't taken for one of this log. */
void change_log_init(struct change_log *log, uint64_t seed);

/* Forgets all links without touching them, and frees the memory. LOG can be used again. */
void change_log_clear(struct change_log *log);

/* Makes room for one change_log_push(). False: out of memory. */
bool change_log_reserve(struct change_log *log);

/* Gives LINK the next position, whether or not LOG has it. Call change_log_reserve() first. */
void change_log_push(struct change_log *log, struct change_link *link);

/* Uses up a position without a change. */
static inline void change_log_skip(struct change_log *log)
{
    log->last++;
}

/* Does nothing unless LOG has LINK. */
void change_log_remove(struct change_log *log, struct change_link *link);

static inline bool change_log_has(const struct change_link *link)
{
    return link->slot != 0;
}

/* LOG must have LINK. */
int64_t change_log_get_position(const struct change_log *log, const struct change_link *link);

/* Returns the index at which change_log_next() finds the changes after POSITION. A position that
 * LOG hasn't reached means the start. change_log_reserve() makes an index invalid. */
size_t change_log_seek(const struct change_log *log, int64_t position);

/* Returns the link at *INDEX or the next one, and moves *INDEX past it. NULL: there is none. */
struct change_link *change_log_next(const struct change_log *log, size_t *index);

/* Returns the entry of LINK, which must not be NULL. */
#define change_log_object(link, type, member)                                                      \
    ((type *)(void *)((char *)(link)-offsetof(type, member)))

#endif
