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

/* FORMER is the record before CHANGE; "" if there was none, or if it isn't known. Writes nothing if
 * only times or revisions in a holder or a health have changed. */
MUST_CHECK int history_item_write_change(struct json_writer *w, const struct history_author *author,
                                         const struct change *change, const char *former,
                                         bool with_records, struct error *error);

/* Writes nothing if the event in LINE is about a record of the watch, whose change is an item. The
 * same goes for a certificate, and an update of settings or of a group, if HAS_DESCRIBED. */
MUST_CHECK int history_item_write_event(struct json_writer *w, const struct history_author *author,
                                        const char *line, size_t size, bool has_described,
                                        struct error *error);

/* For a CHANGE_RESET without an event. */
void history_item_write_reset(struct json_writer *w, const struct history_author *author);

#endif
