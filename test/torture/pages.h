/* pages.h - a client reads all records through /2.0, in pages of a random size. */
#ifndef LBSTATE_TEST_TORTURE_PAGES_H
#define LBSTATE_TEST_TORTURE_PAGES_H

#include "test/torture/client.h"

/* By key. Both are 0 for a record that isn't there. */
struct pages {
    uint64_t values[CLIENT_KEYS_MAX];
    int64_t revisions[CLIENT_KEYS_MAX];
};

/* Asks NODE for the first page, and call_next_node() for each further one. Notes a page as a list of the
 * keys that it spans. False: a page is missing, and RET_PAGES is incomplete. */
bool pages_read(struct client *client, unsigned node, struct pages *ret_pages);

#endif
