/* watch.h - follows the records. A watch delivers each revision whole, once and in order, or it
 * delivers all records anew. It reconnects by itself.
 *
 *     while (lbstate_watch_next(watch, -1, &event, &problem) == LBSTATE_OK) {
 *         if (event->type == LBSTATE_WATCH_ALL) {
 *             forget_all();
 *         }
 *         for (size_t i = 0; i < event->n_changes; i++) {
 *             apply(event->changes[i]);
 *         }
 *     }
 *
 * A watch has no thread: it works only during lbstate_watch_next(). It holds one revision in memory,
 * or the records of one moment. It belongs to one thread at a time, which needn't be the client's. */
#ifndef LBSTATE_WATCH_H
#define LBSTATE_WATCH_H

#include "lbstate/records.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LBSTATE_WATCH_NOW                ((int64_t)-1)
#define LBSTATE_WATCH_SILENCE_DEFAULT_MS 5000
#define LBSTATE_WATCH_SOCKETS_MAX        64
#define LBSTATE_WATCH_HISTORY_SIZE       128 /* With the NUL. */

/* All zero: all records, and then all changes. Strings are copied. */
struct lbstate_watch_options {
    /* Delivers the changes after this revision. 0 begins with LBSTATE_WATCH_ALL. LBSTATE_WATCH_NOW
     * begins at the revision of the first event. */
    LBSTATE_SLOT int64_t since;
    LBSTATE_SLOT const char *history; /* Of the event that SINCE is from. NULL: not checked. */

    LBSTATE_SLOT unsigned kinds;      /* Bits 1 << enum lbstate_kind, except BACKEND. 0: all. */
    LBSTATE_SLOT const char *project; /* NULL: all, whichever project the client has. */
    LBSTATE_SLOT const char *network; /* NULL: all. */

    /* Sockets of further members of the same cluster. They are tried in turn after the client's.
     * The watch of a remote has none: it tries the remote's members. */
    LBSTATE_SLOT const char *const *sockets;
    LBSTATE_SLOT size_t n_sockets;

    /* A connection that is silent for this time is given up. The daemon sends a line each second.
     * 0: LBSTATE_WATCH_SILENCE_DEFAULT_MS. */
    LBSTATE_SLOT unsigned silence_ms;
    LBSTATE_SLOT bool with_json; /* Changes have their lines, too. */
    LBSTATE_SLOT bool is_local;  /* Follows the member's own copy, also without a leader. */
    LBSTATE_SLOT uint64_t reserved[LBSTATE_SLOTS - 10];
};

enum lbstate_change_type {
    LBSTATE_CHANGE_CREATE = 1,
    LBSTATE_CHANGE_UPDATE,
    LBSTATE_CHANGE_DELETE
};

/* Records of kinds that this library doesn't know are left out. */
struct lbstate_change {
    enum lbstate_change_type type;
    enum lbstate_kind kind;
    const char *project; /* Of a project: its own name. */
    const char *network; /* Of a project: "". Of a network: its own name. */
    const char *name;

    /* The member for KIND; NULL for a delete. To keep the record, set the member to NULL, and later
     * free the record with the function of its kind. */
    union lbstate_record record;
    const char *json; /* The stream's line, without its line feed; NULL unless with_json is set. */
    /* Why the daemon has made the change by itself, such as the expiry of a lease; for people. Else "". */
    const char *reason;
};

enum lbstate_watch_event_type {
    /* All changes of one revision that pass the filters; at least one. */
    LBSTATE_WATCH_CHANGES = 1,
    /* Forget all records: the changes create all records of one moment, parents first. There may
     * be none. This event comes first for since=0. It comes again if the daemon can't tell what has
     * changed, which includes changes that a watch at the revision 0 has missed while it was
     * disconnected. With a new history, its revision may be lower than the one before. */
    LBSTATE_WATCH_ALL,
    /* All changes up to the revision were delivered. It follows each burst of changes, and comes at
     * least once a second while the watch is connected. */
    LBSTATE_WATCH_PROGRESS,
    /* The connection has ended, or an attempt to connect has failed. The records may be out of date
     * until an event of another type comes. The watch tries again within a second. */
    LBSTATE_WATCH_DISCONNECTED
};

struct lbstate_watch_event {
    enum lbstate_watch_event_type type;

    /* The point from which another watch can go on after this event. Until the first contact these
     * are the options, with "" for no history. */
    int64_t revision;
    const char *history;

    struct lbstate_change *const *changes;
    size_t n_changes;

    const char *socket;                 /* Or address; of the member that the event is from. */
    const struct lbstate_error *reason; /* LBSTATE_WATCH_DISCONNECTED; else NULL. */
};

struct lbstate_watch;

/* Creates a watch with the socket or remote, user_agent and answer_size of CLIENT, which may be closed
 * afterwards. OPTIONS may be NULL. Nothing is sent. LBSTATE_INVALID; LBSTATE_NO_MEMORY, also if the
 * process has too many descriptors. */
LBSTATE_PUBLIC int lbstate_watch_open(const struct lbstate_client *client,
                                      const struct lbstate_watch_options *options,
                                      struct lbstate_watch **ret_watch,
                                      struct lbstate_problem *problem);

/* WATCH may be NULL. Remove its descriptor from the event loop first. */
LBSTATE_PUBLIC void lbstate_watch_close(struct lbstate_watch *watch);

/* Returns a descriptor for a level-triggered event loop, such as poll(2) or uv_poll_t. Whenever it is
 * readable, call lbstate_watch_next() with the timeout 0. It stays the same until the watch is
 * closed, and the loop needs no timer. Don't read or close it. */
LBSTATE_PUBLIC int lbstate_watch_fd(const struct lbstate_watch *watch);

/* Waits up to TIMEOUT_MS for the next event; -1: without a limit. The event is valid until the next
 * call with this watch. With the timeout 0, a call reads only a small part of a long stream.
 *
 * No error ends the watch or loses a change: the next call goes on after the last event.
 * LBSTATE_TIMEOUT: there is no event yet, or a signal handler has run.
 * LBSTATE_REFUSED: the daemon finds the options invalid (400), or the client lacks the right (403).
 * LBSTATE_TOO_LARGE: the lines of one event have more bytes than the client's answer_size.
 * LBSTATE_NO_MEMORY. */
LBSTATE_PUBLIC int lbstate_watch_next(struct lbstate_watch *watch, int timeout_ms,
                                      const struct lbstate_watch_event **ret_event,
                                      struct lbstate_problem *problem);

#ifdef __cplusplus
}
#endif

#endif
