/* target_search.h - the target addresses of load balancers and forwards, read without decoding the records.
 *
 * No index has the targets, because it would cost each write further pages. So a search reads each row
 * of its networks, but only looks at the text. It would miss a letter or digit that is written as an
 * escape sequence, which only an administrator's SQL can store. Errors are those of db/tx.h. */
#ifndef LBSTATE_RECORDS_TARGET_SEARCH_H
#define LBSTATE_RECORDS_TARGET_SEARCH_H

#include "base/hash_table.h"
#include "entity/network_frontend.h"
#include "entity/network_frontend.queries.h"
#include "records/kind.h"
#include "rules/ip.h"

/* Goes through the records of one kind, by the ids of their networks and then by their addresses. */
struct target_scan {
    enum record_kind kind; /* RECORD_LOAD_BALANCER or RECORD_FORWARD. */
    const char *project;   /* NULL: any, as for the next. */
    const char *network;
    struct opt_i64 network_id;
    struct opt_i64 after; /* The id of the last record that was read. */

    /* The last page; valid until the next one. */
    struct target_row *rows;
    size_t n_rows;
    struct arena arena;
};

/* Reads the next page. It is empty after the last record, and after an error. Such a scan owns no
 * memory; any other needs target_scan_close(). */
MUST_CHECK int target_scan_next(struct target_scan *scan, struct store_tx *tx, struct error *error);
void target_scan_close(struct target_scan *scan);

/* Reads the next target of *JSON, which begins as that of a row, and moves past it. False: there is
 * none. */
bool target_text_next(const char **json, struct ip *ret_ip);

bool target_row_has(const struct target_row *row, const struct ip *ip);

/* Returns target number I, from 0, of RECORD, the struct of KIND. It may be "". NULL: it has only I. */
const char *target_of_record(enum record_kind kind, const struct network_frontend *record,
                             size_t i);

/* The targets of some networks, for one run of a request, which thus reads each network once. It
 * learns of new targets, but keeps those that are removed. A zeroed struct is empty. All members are
 * private. */
struct target_cache {
    struct hash_table entries;
    struct arena arena;
};

void target_cache_close(struct target_cache *cache);

/* *RET_MAY_HAVE is false if no record of the network has the target IP. */
MUST_CHECK int target_cache_find(struct target_cache *cache, struct store_tx *tx,
                                 int64_t network_id, const struct ip *ip, bool *ret_may_have,
                                 struct error *error);

/* To be called for each RECORD of KIND that the request stores. CACHE may be NULL. */
void target_cache_add(struct target_cache *cache, enum record_kind kind,
                      const struct network_frontend *record);

#endif
