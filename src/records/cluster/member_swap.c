#include "records/cluster/member_swap.h"

#include "entity/cluster_member.mapper.h"

#include <string.h>

/* Returns the member whose record has ADDRESS, which may be NULL. NULL: there is none. */
static struct cluster_member *find_holder(struct cluster_member *members, size_t n_members,
                                          const char *address)
{
    for (size_t i = 0; address != NULL && i < n_members; i++) {
        if (strcmp(members[i].address, address) == 0) {
            return &members[i];
        }
    }
    return NULL;
}

static const char *find_claim(const struct store_member_change *change, int64_t id)
{
    for (size_t i = 0; i < change->n_claims; i++) {
        if (change->claims[i].id == id) {
            return change->claims[i].address;
        }
    }
    return NULL;
}

static int set_address(struct store_tx *tx, struct cluster_member *member, const char *address,
                       struct error *error)
{
    int rv = store_tx_unwatched(tx, &member->revision, error);

    member->address = address;
    return rv == ERROR_NONE ? cluster_member_update(tx->db, member->name, member, error) : rv;
}

int member_swap_make_way(struct store_tx *tx, struct cluster_member *members, size_t n_members,
                         const struct cluster_member *mover,
                         const struct store_member_change *change, struct error *error)
{
    struct cluster_member *holder = find_holder(members, n_members, change->address);
    struct cluster_member parked = *mover;
    size_t *chain; /* Indexes of members. Each wants the address of the next. */
    size_t n_chain = 0;
    int rv;

    if (holder == NULL || holder == mover) {
        return ERROR_NONE;
    }
    chain = arena_calloc(tx->arena, n_members, sizeof *chain);
    if (chain == NULL) {
        return error_no_memory(error);
    }
    while (holder != NULL && holder != mover && n_chain < n_members) {
        chain[n_chain++] = (size_t)(holder - members);
        holder = find_holder(members, n_members, find_claim(change, holder->id));
    }
    if (holder != mover) {
        return ERROR_NONE;
    }
    /* SQLite checks UNIQUE for each row. The address in Raft is a placeholder that nobody has. */
    rv = set_address(tx, &parked, mover->raft_address, error);
    while (rv == ERROR_NONE && n_chain > 0) {
        holder = &members[chain[--n_chain]];
        rv = set_address(tx, holder, find_claim(change, holder->id), error);
    }
    return rv;
}
