#include "records/owners.h"

#include "store/schema.h"

#include <assert.h>
#include <string.h>

int owner_get(struct store_tx *tx, enum record_kind kind, int64_t id, struct arena *arena,
              const char **ret_owner, struct error *error)
{
    if (tx->db->schema < SCHEMA_WITH_OWNERS) {
        *ret_owner = "";
        return ERROR_NONE;
    }
    return mapper_kind_get_owner(tx->db, record_entity(kind), id, arena, ret_owner, error);
}

int owner_get_record(struct store_tx *tx, enum record_kind kind, int64_t id, struct arena *arena,
                     void *ret_object, struct error *error)
{
    int rv = record_load(tx, kind, id, arena, ret_object, error);

    if (rv != ERROR_NONE || record_entity(kind)->owner_offset == 0) {
        return rv;
    }
    return owner_get(tx, kind, id, arena, record_owner(kind, ret_object), error);
}

bool owner_equal(const char *a, const char *b)
{
    return strcmp(a == NULL ? "" : a, b == NULL ? "" : b) == 0;
}

int owner_set(struct store_tx *tx, enum record_kind kind, int64_t id, const char *before,
              const char *owner, struct error *error)
{
    if (owner_equal(before, owner)) {
        return ERROR_NONE;
    }
    assert(tx->db->schema >= SCHEMA_WITH_OWNERS);
    return mapper_kind_set_owner(tx->db, record_entity(kind), id, owner == NULL ? "" : owner,
                                 error);
}

int owner_adopt(struct store_tx *tx, enum record_kind kind, int64_t id, const char *owner,
                bool *ret_is_adopted, struct error *error)
{
    const char *before;
    int rv = owner_get(tx, kind, id, tx->arena, &before, error);

    assert(owner != NULL);
    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_is_adopted = before[0] == '\0';
    return *ret_is_adopted ? owner_set(tx, kind, id, before, owner, error) : ERROR_NONE;
}

/* Adds the records of KIND after the one with AFTER_ID, as far as the page has room. */
static int add_records(struct store_owned_request *r, struct store_tx *tx, enum record_kind kind,
                       int64_t after_id, struct error *error)
{
    const size_t room = r->limit - r->n_records;
    struct kind_key_list keys;
    int rv = mapper_kind_page_of_owner(tx->db, record_entity(kind), r->owner, after_id, room + 1,
                                       tx->arena, &keys, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    r->has_more = keys.n_objects > room;
    for (size_t i = 0; i < keys.n_objects && i < room; i++) {
        const struct kind_key *key = &keys.objects[i];

        r->records[r->n_records++] = (struct owned_record){.kind = kind,
                                                           .id = key->id,
                                                           .project = key->project,
                                                           .network = key->network,
                                                           .name = key->name,
                                                           .revision = key->revision};
    }
    return store_tx_count(tx, keys.n_objects, error);
}

int store_owned_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_owned_request *r = (struct store_owned_request *)request;
    int rv = ERROR_NONE;

    r->records = arena_calloc(tx->arena, r->limit, sizeof *r->records);
    r->n_records = 0;
    r->has_more = false;
    if (r->records == NULL) {
        return error_no_memory(error);
    }
    for (enum record_kind kind = r->after_kind;
         rv == ERROR_NONE && !r->has_more && kind < RECORD_N_KINDS; kind++) {
        if (record_kind_is_stored(tx, kind) && record_entity(kind)->owner_offset != 0) {
            rv = add_records(r, tx, kind, kind == r->after_kind ? r->after_id : INT64_MIN, error);
        }
    }
    return rv;
}
