/* collector.h - makes the events of a watch from the lines of its streams. It does no I/O.
 *
 * A revision is whole when a progress line or a line with a higher revision follows it. The position
 * moves only when an event is delivered, so a stream may end anywhere. */
#ifndef LBSTATE_CLIENT_COLLECTOR_H
#define LBSTATE_CLIENT_COLLECTOR_H

#include "base/buffer.h"
#include "lbstate/watch.h"

#include <jansson.h>

#define WATCH_REVISION_UNKNOWN LBSTATE_WATCH_NOW

/* Zeroed, with the first group of members set, it is ready for collector_begin(). */
struct collector {
    /* The position: all up to it was delivered. The owner sets them once. */
    int64_t revision; /* May be WATCH_REVISION_UNKNOWN. */
    char history[LBSTATE_WATCH_HISTORY_SIZE];
    bool needs_all; /* The position is of no use: the next stream must begin with all records. */
    bool with_json;
    size_t size_max; /* Of the lines of one event. */

    /* The stream. The owner sets the history, and appends to the input. */
    char stream_history[LBSTATE_WATCH_HISTORY_SIZE];
    struct buffer input;
    size_t n_used;    /* Bytes of INPUT that are done with. */
    size_t n_scanned; /* The bytes from N_USED to here have no line feed. */
    json_t *line;     /* The line at N_USED, if it was parsed already. */

    /* The event that is being collected. */
    bool is_all;
    int64_t open_revision; /* WATCH_REVISION_UNKNOWN until it has a line. */
    size_t open_size;      /* Bytes of its lines. */
    struct buffer changes; /* Pointers to struct lbstate_change. */
    bool is_delivered;     /* The caller has CHANGES until the next call. */
};

void collector_close(struct collector *collector);

/* Drops what is left of the last stream. Returns the `since` for the next one, which may be
 * WATCH_REVISION_UNKNOWN. */
int64_t collector_begin(struct collector *collector);

/* Uses lines of the input until an event is whole. Sets the type and the changes of EVENT, or the
 * type to 0 if more input is needed. After an error the stream must be given up. LBSTATE_PROTOCOL,
 * LBSTATE_TOO_LARGE, LBSTATE_NO_MEMORY. */
int collector_next(struct collector *collector, struct lbstate_watch_event *event,
                   struct lbstate_error *error);

#endif
