#include "ctl/files/export_yaml.h"

#include "ctl/commands/frontends/leased.h"
#include "ctl/commands/projects/project_current.h"
#include "base/record_diff.h"
#include "ctl/files/apply.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"
#include "rules/keys/keys.h"

#include <stdlib.h>
#include <string.h>

struct writer {
    struct reader *reader;
    FILE *out;
    bool names_default; /* Without `project: default`, an apply could choose another project. */
    bool is_backup;
    bool has_written;
};

/* True: the daemon gives a new RECORD this config key with the same value. */
static bool is_filled(enum file_kind_id kind, const json_t *record, const char *key)
{
    const char *value = member_text(json_object_get(record, "config"), key);
    const struct config_rule *rule = keys_find(OF_PROJECT, key);

    if (kind == FILE_KIND_NETWORK) {
        return member_is(record, "type", "ovn") && strcmp(key, "bridge.mtu") == 0 &&
               strcmp(value, "1500") == 0;
    }
    if (kind != FILE_KIND_PROJECT || strcmp(value, "true") != 0) {
        return false;
    }
    if (strcmp(key, "features.networks") == 0 || strcmp(key, "features.networks.zones") == 0) {
        return member_is(record, "name", "default");
    }
    return rule != NULL && rule->is_filled;
}

static void drop_filled(enum file_kind_id kind, json_t *record)
{
    json_t *config = json_object_get(record, "config");
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe(config, next, key, value)
    {
        if (is_filled(kind, record, key)) {
            json_object_del(config, key);
        }
    }
}

/* True: a new server has RECORD, which has no filled keys, as it is. */
static bool is_initial(enum file_kind_id kind, const json_t *record)
{
    const char *description = member_text(record, "description");

    if (json_object_size(json_object_get(record, "config")) > 0 ||
        fields_use_added(record, file_kinds[kind].fields)) {
        return false;
    }
    return kind == FILE_KIND_SERVER ||
           (member_is(record, "name", "default") &&
            ((kind == FILE_KIND_PROJECT && strcmp(description, "Default Incus project") == 0) ||
             (kind == FILE_KIND_CLUSTER_GROUP &&
              strcmp(description, "Default cluster group") == 0)));
}

/* A drain is an operation in progress. Each later apply of the file would begin it again. */
static bool is_drain(const struct field *field, const json_t *record)
{
    return strcmp(field->name, "state") == 0 && member_is(record, "state", "drain");
}

static bool is_needed(const struct writer *w, const struct field *field, const json_t *record)
{
    if (strcmp(field->name, "exact") == 0 || strcmp(field->name, "owner") == 0 ||
        is_drain(field, record)) {
        return w->is_backup;
    }
    return field->type != FIELD_IGNORED;
}

/* Copies the FIELDS of RECORD that a file needs to OUT. */
static void copy_fields(const struct writer *w, const json_t *record, const struct field *fields,
                        json_t *out)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        json_t *value = json_object_get(record, field->name);
        json_t *list;

        if (!is_needed(w, field, record) || record_diff_is_default(field->name, value)) {
            continue;
        }
        if (field->type != FIELD_RECORD_LIST) {
            xjson_set(out, field->name, json_incref(value));
            continue;
        }
        list = json_array();
        xjson_set(out, field->name, list);
        for (size_t i = 0; i < json_array_size(value); i++) {
            xjson_append(list, json_object());
            copy_fields(w, json_array_get(value, i), field->fields, json_array_get(list, i));
        }
    }
}

/* PROJECT and NETWORK are NULL if the kind is in none. */
static int write_record(struct writer *w, enum file_kind_id kind, const char *project,
                        const char *network, json_t *record, struct lbstate_error *error)
{
    json_t *document;
    int rv;

    if (!w->is_backup) {
        drop_filled(kind, record);
        leased_remove(record, NULL);
    }
    if (record == NULL || (!w->is_backup && is_initial(kind, record))) {
        return LBSTATE_OK;
    }
    if (project != NULL && !w->names_default && strcmp(project, "default") == 0) {
        project = NULL;
    }
    document = json_pack("{s:s, s:s*, s:s*}", "kind", file_kinds[kind].name, "project", project,
                         "network", network);
    xalloc_check(document);
    /* An import knows a backup by its first document. */
    if (w->is_backup && !w->has_written) {
        xjson_set(document, "exact", json_true());
    }
    fputs(w->has_written ? "---\n" : "", w->out);
    w->has_written = true;
    copy_fields(w, record, file_kinds[kind].fields, document);
    rv = format_yaml(w->out, document, error);
    json_decref(document);
    return rv;
}

/* An export has the settings, the groups and the certificates within the default project. */
static int write_server(struct writer *w, json_t *server, struct lbstate_error *error)
{
    int rv = write_record(w, FILE_KIND_SERVER, NULL, NULL, server, error);

    for (enum file_kind_id kind = FILE_KIND_CLUSTER_GROUP; kind < FILE_KIND_PROJECT; kind++) {
        const json_t *records = json_object_get(server, file_kinds[kind].member);

        for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(records); i++) {
            rv = write_record(w, kind, NULL, NULL, json_array_get(records, i), error);
        }
    }
    return rv;
}

/* False at the end of the list or mapping, and after an error. */
static bool next_item(struct writer *w, int *rv, struct reader_item *ret_item,
                      struct lbstate_error *error)
{
    if (*rv == LBSTATE_OK) {
        *rv = reader_next(w->reader, ret_item, error);
    }
    return *rv == LBSTATE_OK && ret_item->type != READER_END;
}

/* The reader is at a list of records. Without PROJECT, each names its own, if it is in one. */
static int write_list(struct writer *w, enum file_kind_id kind, const char *project,
                      const char *network, struct lbstate_error *error)
{
    struct reader_item item;
    int rv = LBSTATE_OK;

    reader_enter(w->reader);
    while (next_item(w, &rv, &item, error)) {
        struct input input = {0};
        const char *own_project;

        rv = reader_take(w->reader, &input, error);
        own_project = json_string_value(json_object_get(input.json, "project"));
        if (rv == LBSTATE_OK && kind == FILE_KIND_PROJECT) {
            rv = write_server(w, json_object_get(input.json, file_kinds[FILE_KIND_SERVER].member),
                              error);
        }
        if (rv == LBSTATE_OK) {
            rv = write_record(w, kind, project != NULL ? project : own_project, network, input.json,
                              error);
        }
        input_close(&input);
    }
    return rv;
}

/* The reader is at a mapping from "PROJECT/NETWORK" to lists of records. */
static int write_lists(struct writer *w, enum file_kind_id kind, struct lbstate_error *error)
{
    struct reader_item item;
    int rv = LBSTATE_OK;

    reader_enter(w->reader);
    while (next_item(w, &rv, &item, error)) {
        char *project = xstrdup(item.key);
        char *slash = strchr(project, '/');

        if (slash == NULL || item.type != READER_LIST) {
            rv = client_fail(error, LBSTATE_PROTOCOL, "The export has an unknown form");
        } else {
            *slash = '\0';
            rv = write_list(w, kind, project, slash + 1, error);
        }
        free(project);
    }
    return rv;
}

static int write_export(struct writer *w, struct lbstate_error *error)
{
    struct reader_item item;
    int rv = LBSTATE_OK;

    if (next_item(w, &rv, &item, error) && item.type == READER_MAPPING) {
        reader_enter(w->reader);
    }
    while (next_item(w, &rv, &item, error)) {
        enum file_kind_id kind = 0;

        while (kind < N_FILE_KINDS && strcmp(item.key, file_kinds[kind].member) != 0) {
            kind++;
        }
        if (kind == N_FILE_KINDS ||
            item.type != (file_kinds[kind].is_in_network ? READER_MAPPING : READER_LIST)) {
            return client_fail(error, LBSTATE_PROTOCOL,
                               "This version of lbctl can't write \"%s\" as YAML", item.key);
        }
        rv = file_kinds[kind].is_in_network ? write_lists(w, kind, error)
                                            : write_list(w, kind, NULL, NULL, error);
    }
    return rv;
}

int export_yaml_write(const struct ctl *ctl, FILE *export, FILE *out, struct lbstate_error *error)
{
    struct ctl source = *ctl;
    struct writer w = {.out = out, .is_backup = ctl->arguments->format != FORMAT_YAML};
    const char *project = ctl->arguments->values[OPTION_PROJECT];
    char *current = NULL;
    int rv = project == NULL ? project_current(ctl, &current, error) : LBSTATE_OK;

    project = project != NULL ? project : current;
    w.names_default = w.is_backup || (project != NULL && strcmp(project, "default") != 0);
    free(current);
    source.in = export;
    if (rv == LBSTATE_OK) {
        rv = reader_new(&source, "-", &w.reader, error);
    }
    if (rv == LBSTATE_OK) {
        rv = write_export(&w, error);
    }
    reader_free(w.reader);
    return rv;
}
