/* moments.h - all records of one moment, as lines of a watch, page by page.
 *
 * A moment is an image of the replica. It keeps old pages of the database in memory, so there are
 * only a few, and readers share them. A member without a fresh replica reads one of the leader:
 *
 *     GET /internal/cluster/records?history=H&min=REVISION&kinds=BITS&project=&network=&target_address=
 *
 * The response has the lines, and the header Lbstate-Cursor. Its value is the parameter "cursor" for the next page. All functions run on the loop. */
#ifndef LBSTATE_API_WATCH_MOMENTS_H
#define LBSTATE_API_WATCH_MOMENTS_H

#include "api/api.h"
#include "http/peers.h"
#include "records/record_scan.h"

#define MOMENTS_MAX 8

/* A moment ends if nobody reads it for this time. At this age it may also have to make room. */
#define MOMENT_PATIENCE_MS 30000

/* Bytes. A page ends with the record that fills it. */
#define MOMENT_PAGE_SIZE ((size_t)128 * 1024)

/* Embedded in its owner. To create it, zero everything except API. */
struct moments {
    struct api *api;
    struct moment {
        struct db_image *image; /* NULL: the slot is free. */
        int64_t revision;
        char history[STORE_HISTORY_SIZE];
        unsigned n_readers;
        uint64_t taken_us;
        uint64_t used_us;
    } slots[MOMENTS_MAX];
};

/* Zeroed by the caller before it sets the first group. */
struct moment_reader {
    /* Set by the caller; the texts are borrowed. */
    void *data;
    struct moments *moments;
    struct record_filter filter;
    const char *history;
    int64_t min_revision; /* The moment is at least this new. */
    void (*done)(struct moment_reader *reader);

    /* Valid in DONE. ERROR_BUSY: try again later. ERROR_GONE: the moment has ended; begin anew. */
    struct error error;
    struct buffer lines; /* DONE must take or close them. */
    int64_t revision;
    struct record_cursor cursor; /* Its kind is RECORD_N_KINDS after the last page. */

    /* Private. */
    bool has_begun;
    uint64_t member_id; /* Who has the moment; 0: this member. */
    struct record_cursor next;
    struct store_request request;
    struct peer_request peer;
    struct buffer target;
};

/* Starts to read the next page. Calls DONE once, but not before it returns. After an error DONE
 * isn't called; the errors are those above. */
MUST_CHECK int moment_read(struct moment_reader *reader, struct error *error);

/* Cancels the read of a page. DONE is still called. */
void moment_cancel(struct moment_reader *reader);

/* Gives up the reader's moment. No page may be being read. */
void moment_leave(struct moment_reader *reader);

/* Ends the moments that were last read before BEFORE_US. Returns false if none is left. */
bool moments_expire(struct moments *moments, uint64_t before_us);

/* Answers the request above, and ends CALL. */
void moments_serve(struct moments *moments, struct api_call *call);

#endif
