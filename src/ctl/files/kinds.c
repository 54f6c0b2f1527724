#include "ctl/files/kinds.h"

#include <assert.h>
#include <string.h>

/* The other kinds come from the headers of src/entity. The order of the stored fields is that of a
 * record in a request. */

static const struct field server_fields[] = {
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "changed_at", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field cluster_group_fields[] = {
    {.name = "name", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "members", .type = FIELD_TEXT_LIST},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "used_by", .type = FIELD_IGNORED},
    {.name = "revision", .type = FIELD_IGNORED},
    {.name = "exact", .type = FIELD_IGNORED},
    {0},
};

static const struct field certificate_fields[] = {
    {.name = "fingerprint", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "name", .type = FIELD_TEXT},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "type", .type = FIELD_TEXT},
    {.name = "restricted", .type = FIELD_FLAG},
    {.name = "projects", .type = FIELD_TEXT_LIST},
    {.name = "certificate", .type = FIELD_TEXT},
    {0},
};

const struct file_kind file_kinds[N_FILE_KINDS] = {
    [FILE_KIND_SERVER] = {.name = "server", .member = "server", .fields = server_fields},
    [FILE_KIND_CLUSTER_GROUP] = {.name = "cluster-group",
                                 .member = "cluster_groups",
                                 .name_field = "name",
                                 .fields = cluster_group_fields},
    [FILE_KIND_CERTIFICATE] = {.name = "certificate",
                               .member = "certificates",
                               .name_field = "fingerprint",
                               .fields = certificate_fields},
    GENERATED_FILE_KINDS};

void file_kind_list_fields(const struct file_kind *kind, struct field fields[FILE_FIELDS_MAX])
{
    size_t n = 0;

    fields[n++] = (struct field){.name = "$schema", .type = FIELD_IGNORED}; /* For editors. */
    fields[n++] = (struct field){.name = "kind", .type = FIELD_IGNORED};
    fields[n++] = (struct field){.name = "owner", .type = FIELD_IGNORED};
    if (kind->is_in_project) {
        fields[n++] = (struct field){.name = "project", .type = FIELD_TEXT};
    }
    if (kind->is_in_network) {
        fields[n++] = (struct field){.name = "network", .type = FIELD_TEXT};
    }
    for (const struct field *field = kind->fields; field->name != NULL; field++) {
        if (strcmp(field->name, "owner") != 0 && strcmp(field->name, "project") != 0) {
            assert(n + 1 < FILE_FIELDS_MAX);
            fields[n++] = *field;
        }
    }
    fields[n] = (struct field){.name = NULL};
}
