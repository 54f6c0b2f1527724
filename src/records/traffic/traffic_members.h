/* traffic_members.h - the members that may hold addresses. A single server has no record of a
 * member, so it stands for itself, with the name "none" as in Incus. Errors are those of db/tx.h. */
#ifndef LBSTATE_RECORDS_TRAFFIC_MEMBERS_H
#define LBSTATE_RECORDS_TRAFFIC_MEMBERS_H

#include "store/store.h"
#include "tunnel/directory.h"

struct traffic_member {
    int64_t id;
    char name[MEMBER_NAME_MAX + 1];
    bool is_evacuated;
    int64_t n_held;
};

/* Ordered by id. */
struct traffic_members {
    struct traffic_member all[MEMBERS_MAX];
    size_t n;
};

/* OWN_ID is this node's. Leaves each n_held 0. */
MUST_CHECK int traffic_members_read(struct store_tx *tx, int64_t own_id,
                                    struct traffic_members *ret_members, struct error *error);

/* Sets each n_held. Reads all holders. */
MUST_CHECK int traffic_members_count(struct store_tx *tx, bool with_stranded,
                                     struct traffic_members *members, struct error *error);

/* NULL: there is no such member. */
const struct traffic_member *traffic_members_find(const struct traffic_members *members,
                                                  int64_t id);
const struct traffic_member *traffic_members_find_name(const struct traffic_members *members,
                                                       const char *name);

/* True: A and B differ at most in n_held. */
bool traffic_members_equal(const struct traffic_members *a, const struct traffic_members *b);

#endif
