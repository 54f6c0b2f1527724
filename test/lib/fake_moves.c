/* The part of the stand-in for a cluster that src/cluster/moves.h and enter.h declare. */
#include "cluster/enter.h"
#include "cluster/moves.h"
#include "test/lib/fake_cluster.h"

#include <stdio.h>

void cluster_meet(struct cluster *c, struct cluster_task *task)
{
    cluster_move(c, task);
    c->last.what = "meet";
}

void cluster_enter(struct cluster *c, struct cluster_task *task, const struct join_token *token)
{
    (void)token;
    cluster_move(c, task);
    c->last.what = "enter";
}

int cluster_receive_address(struct cluster *c, uint64_t id, const char *address,
                            struct error *error)
{
    struct directory_member *member = (struct directory_member *)directory_by_id(c->directory, id);

    (void)error;
    snprintf(member->record_address, sizeof member->record_address, "%s", member->address);
    snprintf(member->address, sizeof member->address, "%s", address);
    return ERROR_NONE;
}

int cluster_claim_address(struct cluster *c, uint64_t id, struct arena *arena,
                          struct store_member_change *change, struct error *error)
{
    (void)c;
    (void)id;
    (void)arena;
    (void)error;
    change->n_claims = 0;
    return ERROR_NONE;
}

void cluster_encode_not_leader(struct cluster *c, struct buffer *out)
{
    buffer_append_string(out, "{\"directory\":");
    directory_encode(c->directory, out);
    buffer_append_char(out, '}');
}
