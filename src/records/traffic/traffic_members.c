#include "records/traffic/traffic_members.h"

#include "entity/cluster_member.queries.h"
#include "entity/traffic.queries.h"

#include <stdio.h>

int traffic_members_read(struct store_tx *tx, int64_t own_id, struct traffic_members *ret_members,
                         struct error *error)
{
    struct member_state_list rows;
    int rv = query_traffic_member_objects(tx->db, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    ret_members->all[0] = (struct traffic_member){.id = own_id, .name = "none"};
    ret_members->n = 1;
    for (size_t i = 0; i < rows.n_objects && i < MEMBERS_MAX; i++) {
        const struct member_state *row = &rows.objects[i];
        struct traffic_member *member = &ret_members->all[i];

        *member = (struct traffic_member){.id = row->id, .is_evacuated = row->is_evacuated};
        snprintf(member->name, sizeof member->name, "%s", row->name);
        ret_members->n = i + 1;
    }
    return ERROR_NONE;
}

int traffic_members_count(struct store_tx *tx, bool with_stranded, struct traffic_members *members,
                          struct error *error)
{
    struct held_count_list rows;
    int rv = query_traffic_member_count(tx->db, with_stranded, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < members->n; i++) {
        members->all[i].n_held = 0;
        for (size_t j = 0; j < rows.n_objects; j++) {
            if (rows.objects[j].member_id == members->all[i].id) {
                members->all[i].n_held = rows.objects[j].n_held;
            }
        }
    }
    return rv;
}

const struct traffic_member *traffic_members_find(const struct traffic_members *members, int64_t id)
{
    for (size_t i = 0; i < members->n; i++) {
        if (members->all[i].id == id) {
            return &members->all[i];
        }
    }
    return NULL;
}

const struct traffic_member *traffic_members_find_name(const struct traffic_members *members,
                                                       const char *name)
{
    for (size_t i = 0; i < members->n; i++) {
        if (strcmp(members->all[i].name, name) == 0) {
            return &members->all[i];
        }
    }
    return NULL;
}

bool traffic_members_equal(const struct traffic_members *a, const struct traffic_members *b)
{
    for (size_t i = 0; i < a->n && i < b->n; i++) {
        if (a->all[i].id != b->all[i].id || a->all[i].is_evacuated != b->all[i].is_evacuated ||
            strcmp(a->all[i].name, b->all[i].name) != 0) {
            return false;
        }
    }
    return a->n == b->n;
}
