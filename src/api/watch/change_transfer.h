/* change_transfer.h - pages of the change log between members.
 *
 *     GET /internal/cluster/changes?after=REVISION
 *
 * The response has the page after that revision, and the sender's position in Lbstate-Revision and
 * Lbstate-History. If there is no newer entry, the sender first waits up to half a second for one.
 * An entry is a line "REVISION EVENTS_SIZE CHANGES_SIZE", followed by those bytes. */
#ifndef LBSTATE_API_WATCH_CHANGE_TRANSFER_H
#define LBSTATE_API_WATCH_CHANGE_TRANSFER_H

#include "http/peers.h"
#include "store/change_reader.h"

#define CHANGE_TRANSFER_PATH "/internal/cluster/changes"

/* Appends PAGE to OUT, which records a lack of memory. */
void change_transfer_encode(struct buffer *out, const struct change_page *page);

/* Decodes the page after revision AFTER from the finished REQUEST. The page is in its arena.
 * The request's own error; ERROR_UNAVAILABLE: the member refused; ERROR_PROTOCOL;
 * ERROR_NO_MEMORY. */
MUST_CHECK int change_transfer_decode(struct peer_request *request, int64_t after,
                                      struct change_position *ret_position,
                                      struct change_page *ret_page, struct error *error);

/* Parses a revision: decimal digits only. TEXT may be NULL. */
bool change_parse_revision(const char *text, int64_t *ret_revision);

#endif
