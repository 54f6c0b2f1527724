/* Fetches all records of the daemon with one request, so that a repeated import needn't ask for
 * each record. */
#include "ctl/files/export.h"
#include "ctl/io/format.h"
#include "ctl/files/import.h"

#include <string.h>

/* A project without its own networks uses those of "default". */
static const char *owner_of(const struct import_index *index, const char *project)
{
    const json_t *record = json_object_get(index->projects, project);
    const json_t *config = json_object_get(record, "config");

    return record == NULL || import_is_true(member_text(config, "features.networks")) ? project
                                                                                      : "default";
}

/* Appends the key for RECORD. */
static bool make_key(const struct import_index *index, const struct import_record *record,
                     struct buffer *key)
{
    const char *project = record->project != NULL ? record->project : index->project;
    json_t *address = NULL;

    switch (record->kind) {
    case IMPORT_PROJECT:
    case IMPORT_SERVER:
        buffer_printf(key, "%d/%s", record->kind, record->name);
        break;
    case IMPORT_UPLINK:
    case IMPORT_NETWORK:
        buffer_printf(key, "%d/%s/%s", IMPORT_NETWORK, owner_of(index, project), record->name);
        break;
    default:
        address = import_address(record->name);
        if (address == NULL) {
            return false;
        }
        buffer_printf(key, "%d/%s/%s/%s", record->kind, owner_of(index, project), record->network,
                      json_string_value(address));
        json_decref(address);
        break;
    }
    return buffer_string(key) != NULL;
}

/* The document has projects first, so that owner_of() finds them. */
static bool add_records(struct import_index *index)
{
    struct buffer key = {0};
    bool ok = true;

    for (size_t i = 0; ok && i < index->data.n_records; i++) {
        const struct import_record *record = &index->data.records[i];

        buffer_reset(&key);
        ok = make_key(index, record, &key) &&
             json_object_set(index->records, key.data, (json_t *)record->record) == 0;
        if (ok && record->kind == IMPORT_PROJECT) {
            ok = json_object_set(index->projects, record->name, (json_t *)record->record) == 0;
        }
    }
    buffer_close(&key);
    return ok;
}

int import_index_open(struct import_index *index, struct ctl *ctl, const char *project,
                      struct lbstate_error *error)
{
    struct lbstate_response response;
    int rv = export_get(ctl, false, &response, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    index->project = project;
    rv = import_read_json(&index->data, "the daemon's answer", response.metadata,
                          response.metadata_size, error);
    lbstate_response_close(&response);
    if (rv == LBSTATE_OK) {
        index->records = json_object();
        index->projects = json_object();
        rv = index->records != NULL && index->projects != NULL && add_records(index)
                 ? LBSTATE_OK
                 : ctl_no_memory(error);
    }
    return rv;
}

void import_index_close(struct import_index *index)
{
    json_decref(index->records);
    json_decref(index->projects);
    import_data_close(&index->data);
    memset(index, 0, sizeof *index);
}

bool import_index_find(const struct import_index *index, const struct import_record *record,
                       const json_t **ret_existing)
{
    struct buffer key = {0};
    bool ok = true;

    *ret_existing = NULL;
    if (index->records != NULL) {
        ok = make_key(index, record, &key);
        if (ok) {
            *ret_existing = json_object_get(index->records, key.data);
        }
    }
    buffer_close(&key);
    return ok;
}
