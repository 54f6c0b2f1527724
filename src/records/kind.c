#include "records/kind.h"

#include <assert.h>
#include <string.h>

_Static_assert(RECORD_N_KINDS == CHANGE_N_KINDS, "The change log has each kind of the watch");
_Static_assert(RECORD_N_USED <= RECORD_N_KINDS, "The change log stores a kind as one digit");

bool record_kind_exists(unsigned kind)
{
    return kind < RECORD_N_KINDS && record_descriptors[kind] != NULL;
}

bool record_kind_is_stored(const struct store_tx *tx, unsigned kind)
{
    return record_kind_exists(kind) && tx->db->schema >= record_descriptors[kind]->schema;
}

bool record_kind_is_frontend(unsigned kind)
{
    return record_kind_exists(kind) && record_descriptors[kind]->frontend != NULL;
}

bool record_kind_parse(const char *name, size_t size, enum record_kind *ret_kind)
{
    for (enum record_kind kind = 0; kind < RECORD_N_KINDS; kind++) {
        if (record_kind_exists(kind) && strlen(record_kind_name(kind)) == size &&
            memcmp(record_kind_name(kind), name, size) == 0) {
            *ret_kind = kind;
            return true;
        }
    }
    return false;
}

const struct record_descriptor *record_describe(enum record_kind kind)
{
    assert(kind < RECORD_N_NUMBERS && record_descriptors[kind] != NULL);
    return record_descriptors[kind];
}

int64_t *record_revision(enum record_kind kind, void *object)
{
    assert(record_entity(kind)->revision_offset != 0);
    return (int64_t *)(void *)((char *)object + record_entity(kind)->revision_offset);
}

const char **record_owner(enum record_kind kind, void *object)
{
    assert(record_entity(kind)->owner_offset != 0);
    return (const char **)(void *)((char *)object + record_entity(kind)->owner_offset);
}

int record_load(struct store_tx *tx, enum record_kind kind, int64_t id, struct arena *arena,
                void *ret_object, struct error *error)
{
    const struct mapper_kind *entity = record_entity(kind);
    const struct mapper_selector selector = {entity->by_id, {db_integer(id)}};

    return mapper_get_one(tx->db, entity->mapper, &selector, arena, ret_object, error);
}

int record_log(struct store_tx *tx, struct change change, struct error *error)
{
    const struct mapper_kind *entity = record_entity(change.kind);

    assert(record_kind_is_stored(tx, change.kind));
    change.json = entity->v2;
    change.is_unlimited = entity->is_only_watched;
    return store_tx_log(tx, &change, error);
}
