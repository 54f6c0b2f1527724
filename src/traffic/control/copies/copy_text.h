/* copy_text.h - encodes flows for other nodes (doc/development/copies.md). Pure functions. */
#ifndef LBSTATE_TRAFFIC_COPY_TEXT_H
#define LBSTATE_TRAFFIC_COPY_TEXT_H

#include "base/buffer.h"
#include "base/error.h"
#include "traffic/dataplane/flows/flow_table.h"

/* The most bytes in one answer, before base64. That is 8,700 flows of IPv4, or 3,100 of IPv6. */
#define COPY_TEXT_PAGE_SIZE (230 * 1024)

/* Appends RECORD to PAGE, which starts empty. False: PAGE is full, and unchanged. */
bool copy_text_add(struct buffer *page, const struct flow_record *record);

/* Returns PAGE in base64, for free(). */
char *copy_text_finish(const struct buffer *page);

/* Appends a struct flow_record to RECORDS for each flow in TEXT. After an error, RECORDS means
 * nothing. ERROR_INVALID: TEXT is malformed or too long. */
MUST_CHECK int copy_text_read(const char *text, size_t size, struct buffer *records,
                              struct error *error);

#endif
