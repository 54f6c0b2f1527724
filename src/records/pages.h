/* pages.h - finds the records of one page of a list, in the byte order of their names.
 *
 * Each statement reads a range of an index, so a page costs the same in a table of any size. */
#ifndef LBSTATE_RECORDS_PAGES_H
#define LBSTATE_RECORDS_PAGES_H

#include "entity/page.queries.h"
#include "records/kind.h"
#include "store/store.h"

struct store_page_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    enum record_kind kind;
    const char *project;   /* Unused for a kind that isn't in projects. */
    const char *network;   /* For frontends. */
    bool all_projects;     /* For networks. They are then ordered by project first. */
    struct page_key after; /* The last record of the previous page; the texts are "" at first. */
    size_t limit;

    /* Outputs, in base.arena. */
    struct page_key *keys;
    size_t n_keys;
    bool has_more; /* Records follow after KEYS. */
};

/* For store_request.run. Calls store_tx_count() and returns its error. Other errors are those of the
 * lists in networks.h and frontends.h. */
MUST_CHECK int store_page_find(struct store_request *request, struct store_tx *tx,
                               struct error *error);

/* mapper_kind_page() with the rows of entity/page.sql. */
MUST_CHECK int store_page_of_kind(struct db_tx *tx, enum record_kind kind,
                                  const struct kind_page *page, struct arena *arena,
                                  struct page_key_list *ret_list, struct error *error);

#endif
