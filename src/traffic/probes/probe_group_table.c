#include "traffic/probes/probe_group_table.h"

#include "base/xalloc.h"

#include <stdlib.h>

void probe_group_table_join(struct hash_table *table, struct probe_group_place *place,
                            struct probe_key key, enum check_status status)
{
    struct probe_group_members *members;

    key.listen = (struct ip){0};
    members = hash_table_object(hash_table_find(table, &key, sizeof key),
                                struct probe_group_members, entry);
    if (members == NULL) {
        members = xcalloc(1, sizeof *members);
        members->key = key;
        queue_init(&members->probes);
        hash_table_add(table, &members->entry, &members->key, sizeof key);
    }
    place->members = members;
    members->probe_group.n_members[status]++;
    queue_push(&members->probes, &place->link);
}

void probe_group_table_leave(struct hash_table *table, struct probe_group_place *place,
                             enum check_status status)
{
    struct probe_group_members *members = place->members;

    members->probe_group.n_members[status]--;
    queue_remove(&place->link);
    if (queue_empty(&members->probes)) {
        hash_table_remove(table, &members->entry);
        free(members);
    }
}
