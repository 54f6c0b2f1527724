#include "traffic/decisions/covers.h"

#include <stdlib.h>

void covers_close(struct covers *covers)
{
    hash_table_close(&covers->table);
}

static struct cover *find(const struct covers *covers, const struct ip_subnet *route)
{
    return hash_table_object(hash_table_find(&covers->table, route, sizeof *route), struct cover,
                             entry);
}

const struct cover *covers_find(const struct covers *covers, const struct ip_subnet *route)
{
    return find(covers, route);
}

/* A pending address keeps an offer from beginning, but a new record must not end one. */
static void choose_rank(struct cover *cover)
{
    if (queue_empty(&cover->served) ||
        (cover->rank == OFFER_NONE && cover->counts[SHARE_PENDING] > 0)) {
        cover->rank = OFFER_NONE;
    } else {
        cover->rank = cover->counts[SHARE_NONE] + cover->counts[SHARE_WEAK] == 0 ? OFFER_PREFERRED
                                                                                 : OFFER_STANDBY;
    }
}

bool covers_join(struct covers *covers, struct cover_member *member, const struct ip_subnet *route,
                 enum cover_share share)
{
    struct cover *cover = member->cover != NULL ? member->cover : find(covers, route);

    if (cover == NULL) {
        cover = calloc(1, sizeof *cover);
        if (cover == NULL) {
            return false;
        }
        cover->route = *route;
        queue_init(&cover->served);
        hash_table_add(&covers->table, &cover->entry, &cover->route, sizeof *route);
    }
    if (member->cover == NULL) {
        member->cover = cover;
        queue_init(&member->in_served);
        /* One that never was pending is from an earlier run, whose offer goes on. */
        cover->rank = share >= SHARE_WEAK ? OFFER_STANDBY : cover->rank;
    } else {
        cover->counts[member->share]--;
    }
    member->share = share;
    cover->counts[share]++;
    if (share < SHARE_WEAK) {
        queue_remove(&member->in_served);
    } else if (queue_empty(&member->in_served)) {
        queue_push(&cover->served, &member->in_served);
    }
    choose_rank(cover);
    return true;
}

struct cover *covers_leave(struct covers *covers, struct cover_member *member)
{
    struct cover *cover = member->cover;

    if (cover == NULL) {
        return NULL;
    }
    member->cover = NULL;
    queue_remove(&member->in_served);
    cover->counts[member->share]--;
    if (queue_empty(&cover->served) &&
        cover->counts[SHARE_PENDING] + cover->counts[SHARE_NONE] == 0) {
        hash_table_remove(&covers->table, &cover->entry);
        free(cover);
        return NULL;
    }
    choose_rank(cover);
    return cover;
}

struct cover_member *cover_get_anchor(const struct cover *cover)
{
    return cover == NULL || queue_empty(&cover->served)
               ? NULL
               : queue_object(cover->served.next, struct cover_member, in_served);
}
