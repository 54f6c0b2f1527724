/* watch_lines.h - the lines of a watch (doc/reference/watch.md). Pure functions, which append to a
 * buffer that records a lack of memory. */
#ifndef LBSTATE_API_WATCH_WATCH_LINES_H
#define LBSTATE_API_WATCH_WATCH_LINES_H

#include "records/record_scan.h"
#include "store/change_log.h"

/* TYPE is "progress", "reset" or "searching". */
void watch_lines_mark(struct buffer *out, int64_t revision, const char *type);

/* CHANGE is a create, an update or a delete. Its record is its OBJECT if it has one. */
void watch_lines_change(struct buffer *out, int64_t revision, const struct change *change);

/* Appends the changes of PAGE that pass FILTER. An entry that is a reset, or doesn't decode, ends
 * the page with a line "reset". Returns the revision of that line; 0: there is none. */
int64_t watch_lines_page(struct buffer *out, const struct change_page *page,
                         const struct record_filter *filter);

/* Appends those of the SIZE bytes of LINES of changes that are about the projects of RIGHTS, which are
 * restricted; NULL: all. False: out of memory. */
bool watch_lines_copy(struct buffer *out, const char *lines, size_t size,
                      const struct rights *rights);

#endif
