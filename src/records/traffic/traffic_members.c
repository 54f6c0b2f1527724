#include "records/traffic/traffic_members.h"

#include "rules/records/cluster_member.h"

#include <stdio.h>

static const struct db_stmt read_members = {
    "traffic_member.objects",
    "SELECT id, CAST(name AS TEXT), state = '" CLUSTER_MEMBER_EVACUATED
    "' FROM cluster_members ORDER BY id",
    0, 3};

static const struct db_stmt count_held = {
    "traffic_member.count",
    "SELECT CAST(member_id AS INTEGER), count(*) FROM traffic_holders WHERE ? OR NOT stranded"
    " GROUP BY member_id",
    1, 2};

int traffic_members_read(struct store_tx *tx, int64_t own_id, struct traffic_members *ret_members,
                         struct error *error)
{
    struct db_rows rows;
    int rv = db_query(tx->db, &read_members, NULL, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    ret_members->all[0] = (struct traffic_member){.id = own_id, .name = "none"};
    ret_members->n = 1;
    for (size_t i = 0; i < rows.n_rows && i < MEMBERS_MAX; i++) {
        const struct db_value *row = &rows.values[i * read_members.n_columns];
        struct traffic_member *member = &ret_members->all[i];

        *member = (struct traffic_member){.id = row[0].integer, .is_evacuated = row[2].integer};
        snprintf(member->name, sizeof member->name, "%s", row[1].bytes.data);
        ret_members->n = i + 1;
    }
    return ERROR_NONE;
}

int traffic_members_count(struct store_tx *tx, bool with_stranded, struct traffic_members *members,
                          struct error *error)
{
    const struct db_value param = db_integer(with_stranded);
    struct db_rows rows;
    int rv = db_query(tx->db, &count_held, &param, tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < members->n; i++) {
        members->all[i].n_held = 0;
        for (size_t j = 0; j < rows.n_rows; j++) {
            const struct db_value *row = &rows.values[j * count_held.n_columns];

            if (row[0].integer == members->all[i].id) {
                members->all[i].n_held = row[1].integer;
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
