/* history_item.h - writes the items of the history (doc/reference/history.md). Pure functions. The
 * errors are ERROR_NO_MEMORY, and ERROR_CORRUPT if a text of the change log isn't JSON. */
#ifndef LBSTATE_API_HISTORY_ITEM_H
#define LBSTATE_API_HISTORY_ITEM_H

#include "base/json_writer.h"
#include "store/change_log.h"

#include <jansson.h>

/* Who made a revision, and when. Zero at first. */
struct history_author {
    int64_t revision;
    int64_t logged_at_s;
    json_t *event; /* The first one; NULL: the daemon made the revision. */
};

/* Reads the author of ENTRY, unless AUTHOR has it already. */
MUST_CHECK int history_author_read(struct history_author *author, const struct change_entry *entry,
                                   struct error *error);
void history_author_close(struct history_author *author);

#define HISTORY_TIME_SIZE 48

/* Writes the time of the change as in RFC 3339; "": it is unknown. */
void history_author_format_time(const struct history_author *author, char *out, size_t size);

/* FORMER is the record before CHANGE; "" if there was none, or if it isn't known. REASON may be "".
 * Writes nothing if only times or revisions in a holder or a health have changed. */
MUST_CHECK int history_item_write_change(struct json_writer *w, const struct history_author *author,
                                         const struct change *change, const char *former,
                                         const char *reason, bool with_records,
                                         struct error *error);

/* Writes nothing if the event in LINE is about a record of the watch, whose change is an item. The
 * same goes for a certificate, and an update of settings or of a group, if HAS_DESCRIBED. */
MUST_CHECK int history_item_write_event(struct json_writer *w, const struct history_author *author,
                                        const char *line, size_t size, bool has_described,
                                        struct error *error);

/* The begin or end of a problem, as status/problem_memory.c has described it. */
struct history_problem {
    json_t *record;
    json_t *details; /* In RECORD, as the next. NULL: SQL has damaged the record. */
    struct change
        place;        /* Only its type and names. They are "" for a problem without an address. */
    int64_t revision; /* Of the database, when the problem was found. */
};

/* CHANGE of REVISION must pass change_is_problem(). Close PROBLEM also after an error. */
MUST_CHECK int history_problem_read(struct history_problem *problem, const struct change *change,
                                    int64_t revision, struct error *error);
void history_problem_close(struct history_problem *problem);

/* IS_FOR_TENANT: a cause that may describe the node or other projects is left out. */
void history_item_write_problem(struct json_writer *w, const struct history_author *author,
                                const struct history_problem *problem, bool is_for_tenant);

/* For a CHANGE_RESET without an event. */
void history_item_write_reset(struct json_writer *w, const struct history_author *author);

#endif
