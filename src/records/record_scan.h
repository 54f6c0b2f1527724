/* record_scan.h - goes through the records of all kinds, parents first, in any number of steps. */
#ifndef LBSTATE_RECORDS_RECORD_SCAN_H
#define LBSTATE_RECORDS_RECORD_SCAN_H

#include "records/kind.h"
#include "rules/ip.h"
#include "rules/records/rights.h"

struct record_filter {
    unsigned kinds;      /* A bit for each enum record_kind that passes. */
    const char *project; /* NULL: any, as for the next. */
    const char *network;
    const struct rights *rights; /* Only records of their projects pass. May be NULL. */
    /* Only for record_scan(). Of the records in networks, only the load balancers and forwards with this
     * target pass, each followed by its holder and health. Zeroed: all pass. */
    struct ip target;
};

#define RECORD_KINDS_ALL ((1U << RECORD_N_KINDS) - 1)

/* True: CHANGE, which is about a record, passes FILTER. */
bool record_filter_passes(const struct record_filter *filter, const struct change *change);

/* The last record that a scan has seen. It is valid for one image. A zeroed cursor is before the
 * first record; KIND is RECORD_N_KINDS after the last. */
struct record_cursor {
    unsigned kind;
    bool has_id;
    int64_t id;
};

/* One search for a target ends after so many records, so that it takes a bounded time. */
#define RECORD_SEARCH_MAX 4096

/* Passes the records after CURSOR to TAKE, each as a CHANGE_CREATE that is valid during the call,
 * until TAKE returns false or a search ends. A holder and a health that follow their record are passed all
 * the same. Moves CURSOR. A record that doesn't decode is logged and left out: an
 * administrator's SQL has damaged it, and must not hide all others. Errors of db/tx.h. */
MUST_CHECK int record_scan(struct store_tx *tx, const struct record_filter *filter,
                           struct record_cursor *cursor,
                           bool (*take)(const struct change *change, void *data), void *data,
                           struct error *error);

#endif
