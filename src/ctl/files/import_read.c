/* Finds the records in a file of JSON or YAML: an export, the output of Incus' API, a preseed of
 * Incus, or a user's file of the same form. */
#include "base/guess.h"
#include "base/xalloc.h"
#include "ctl/files/import_record.h"
#include "ctl/files/import_report.h"
#include "ctl/io/format.h"

#include <stdlib.h>
#include <string.h>

/* Bytes of a JSON path. A longer one is truncated. */
#define PATH_SIZE 640

#define USE_APPLY "a file with this field is for `lbctl apply`"

/* The members of a preseed that describe what lbstate lacks. */
static const char *const preseed_members[] = {"certificates",   "cluster",  "cluster_groups",
                                              "config",         "profiles", "storage_pools",
                                              "storage_volumes"};

static int wrong(const struct import_walk *walk, size_t line, const char *path, const char *what,
                 struct lbstate_error *error)
{
    return client_fail(error, LBSTATE_REFUSED, "%s:%zu: %s: %s", walk->file->name, line, path,
                       what);
}

/* Enters ITEM if it has TYPE. *RET_IS_IN is false if ITEM is null. */
static int enter(const struct import_walk *walk, const struct reader_item *item,
                 enum reader_type type, const char *path, bool *ret_is_in,
                 struct lbstate_error *error)
{
    struct input input = {0};
    int rv;

    *ret_is_in = item->type == type;
    if (*ret_is_in) {
        reader_enter(walk->file->reader);
        return LBSTATE_OK;
    }
    rv = item->type == READER_SCALAR ? reader_take(walk->file->reader, &input, error) : LBSTATE_OK;
    if (rv == LBSTATE_OK && !json_is_null(input.json)) {
        rv = wrong(walk, item->line, path,
                   type == READER_LIST ? "expected an array" : "expected an object", error);
    }
    input_close(&input);
    return rv;
}

/* For loops: moves to the next item, unless *RV is an error or the walk has all its records. */
static bool next(const struct import_walk *walk, struct reader_item *ret_item, int *rv,
                 struct lbstate_error *error)
{
    if (*rv != LBSTATE_OK || walk->n_left == 0) {
        return false;
    }
    *rv = reader_next(walk->file->reader, ret_item, error);
    return *rv == LBSTATE_OK && ret_item->type != READER_END;
}

/* Offers JSON, which is the part FIELD of PROJECT. */
static int offer_part(struct import_walk *walk, struct import_source *source,
                      const struct input *project, const char *field, json_t *json,
                      struct lbstate_error *error)
{
    struct input input = {.file = project->file, .line = input_line(project, field)};

    if (!json_is_object(json)) {
        return input_fail(project, field, error, "expected an object");
    }
    input.json = json_incref(json);
    return import_offer(walk, source, &input, error);
}

/* Offers the records of KIND in the member "server" of PROJECT, and removes them from it. */
static int offer_parts(struct import_walk *walk, enum file_kind_id kind, const char *path,
                       const struct input *project, struct lbstate_error *error)
{
    json_t *server = json_object_get(project->json, "server");
    const char *member = file_kinds[kind].member;
    const json_t *records = json_object_get(server, member);
    char field[64];
    int rv = LBSTATE_OK;

    if (records != NULL && !json_is_array(records) && !json_is_null(records)) {
        snprintf(field, sizeof field, "server.%s", member);
        return input_fail(project, field, error, "expected an array");
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(records); i++) {
        char record_path[PATH_SIZE + sizeof field];
        struct import_source source = {.kind = kind, .path = record_path};

        snprintf(field, sizeof field, "server.%s[%zu]", member, i);
        snprintf(record_path, sizeof record_path, "%s.%s", path, field);
        rv = offer_part(walk, &source, project, field, json_array_get(records, i), error);
    }
    json_object_del(server, member);
    return rv;
}

/* An export has the server's settings, the cluster groups and the certificates in the project
 * "default". */
static int offer_server(struct import_walk *walk, const char *path, const struct input *project,
                        struct lbstate_error *error)
{
    json_t *server = json_object_get(project->json, "server");
    struct import_source source = {.kind = FILE_KIND_SERVER, .path = path};
    int rv = offer_parts(walk, FILE_KIND_CLUSTER_GROUP, path, project, error);

    if (rv == LBSTATE_OK) {
        rv = offer_parts(walk, FILE_KIND_CERTIFICATE, path, project, error);
    }
    if (rv == LBSTATE_OK && !json_is_object(json_object_get(server, "config"))) {
        rv = input_fail(project, "server", error, "expected an object with a config");
    }
    return rv != LBSTATE_OK ? rv : offer_part(walk, &source, project, "server", server, error);
}

/* The kind N_FILE_KINDS stands for a project or a network. */
static int read_record(struct import_walk *walk, struct import_source source,
                       const struct reader_item *item, struct lbstate_error *error)
{
    struct input input = {0};
    int rv = item->type == READER_MAPPING
                 ? reader_take(walk->file->reader, &input, error)
                 : wrong(walk, item->line, source.path, "expected an object", error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (source.kind == N_FILE_KINDS) {
        source.kind =
            json_object_get(input.json, "type") != NULL ? FILE_KIND_NETWORK : FILE_KIND_PROJECT;
    }
    if (source.network == NULL && json_object_get(input.json, "listen_address") != NULL) {
        rv = wrong(walk, item->line, source.path,
                   "load balancers and forwards must be in an object with keys of the form "
                   "PROJECT/NETWORK",
                   error);
    } else if (source.kind == FILE_KIND_PROJECT && json_object_get(input.json, "server") != NULL) {
        rv = offer_server(walk, source.path, &input, error);
        json_object_del(input.json, "server");
    }
    if (rv == LBSTATE_OK) {
        rv = import_offer(walk, &source, &input, error);
    }
    input_close(&input);
    return rv;
}

static int read_list(struct import_walk *walk, const struct import_source *list,
                     const struct reader_item *list_item, struct lbstate_error *error)
{
    char path[PATH_SIZE];
    struct import_source source = *list;
    struct reader_item item;
    bool is_in;
    int rv = enter(walk, list_item, READER_LIST, list->path, &is_in, error);

    source.path = path;
    for (size_t i = 0; is_in && next(walk, &item, &rv, error); i++) {
        snprintf(path, sizeof path, "%.600s[%zu]", list->path, i);
        rv = read_record(walk, source, &item, error);
    }
    return rv;
}

/* Reads the load balancers or forwards of ITEM, whose key is PROJECT/NETWORK. */
static int read_frontends(struct import_walk *walk, enum file_kind_id kind, const char *map_path,
                          const struct reader_item *item, struct lbstate_error *error)
{
    const char *slash = strchr(item->key, '/');
    char path[PATH_SIZE];
    struct import_source source = {.kind = kind, .path = path};
    char *names;
    int rv;

    snprintf(path, sizeof path, "%s[\"%s\"]", map_path, item->key);
    if (slash == NULL || slash == item->key || slash[1] == '\0' || strchr(slash + 1, '/') != NULL) {
        return wrong(walk, item->line, path, "expected a key of the form PROJECT/NETWORK", error);
    }
    if (!import_wants(walk, kind)) {
        return LBSTATE_OK;
    }
    names = xstrdup(item->key);
    names[slash - item->key] = '\0';
    source.project = names;
    source.network = names + (slash - item->key) + 1;
    rv = read_list(walk, &source, item, error);
    free(names);
    return rv;
}

/* Reads a member such as "networks". */
static int read_kind(struct import_walk *walk, enum file_kind_id kind,
                     const struct reader_item *member, struct lbstate_error *error)
{
    char path[32];
    struct reader_item item;
    bool is_in;
    int rv;

    snprintf(path, sizeof path, "$.%s", file_kinds[kind].member);
    if (!file_kinds[kind].is_in_network) {
        return read_list(walk, &(struct import_source){.kind = kind, .path = path}, member, error);
    }
    rv = enter(walk, member, READER_MAPPING, path, &is_in, error);
    while (is_in && next(walk, &item, &rv, error)) {
        rv = read_frontends(walk, kind, path, &item, error);
    }
    return rv;
}

static int skip_preseed_member(struct import_walk *walk, const char *key,
                               struct lbstate_error *error)
{
    struct input input = {0};
    struct buffer place = {0};
    int rv;

    if (walk->report == NULL) {
        return LBSTATE_OK;
    }
    rv = reader_take(walk->file->reader, &input, error);
    if (rv == LBSTATE_OK && json_array_size(input.json) + json_object_size(input.json) > 0) {
        buffer_printf(&place, "%s: $.%s", walk->file->name, key);
        import_report_note(walk->report, NOTE_SKIPPED, xalloc_string(&place), key,
                           "Only the networks and projects of a preseed are imported");
    }
    buffer_close(&place);
    input_close(&input);
    return rv;
}

static int refuse_member(const struct import_walk *walk, const struct reader_item *item,
                         struct lbstate_error *error)
{
    struct guess guess = {.word = item->key, .size = strlen(item->key)};
    char what[256];

    for (size_t kind = FILE_KIND_PROJECT; kind < N_FILE_KINDS; kind++) {
        guess_try(&guess, file_kinds[kind].member, strlen(file_kinds[kind].member));
    }
    if (guess.best[0] != '\0') {
        snprintf(what, sizeof what, "unknown field; did you mean \"%s\"?", guess.best);
    } else {
        snprintf(what, sizeof what, "%s",
                 strcmp(item->key, "kind") == 0
                     ? USE_APPLY
                     : "expected projects, networks, load_balancers, forwards, addresses, or a key "
                       "of the form PROJECT/NETWORK");
    }
    return wrong(walk, item->line, item->key, what, error);
}

static int read_member(struct import_walk *walk, const struct reader_item *item,
                       struct lbstate_error *error)
{
    if (strchr(item->key, '/') != NULL) {
        return read_frontends(walk, FILE_KIND_LOAD_BALANCER, "$", item, error);
    }
    for (enum file_kind_id kind = FILE_KIND_PROJECT; kind < N_FILE_KINDS; kind++) {
        if (strcmp(item->key, file_kinds[kind].member) == 0) {
            /* A project may contain records of other kinds. */
            return kind == FILE_KIND_PROJECT || import_wants(walk, kind)
                       ? read_kind(walk, kind, item, error)
                       : LBSTATE_OK;
        }
    }
    for (size_t i = 0; i < sizeof preseed_members / sizeof preseed_members[0]; i++) {
        if (strcmp(item->key, preseed_members[i]) == 0) {
            return skip_preseed_member(walk, preseed_members[i], error);
        }
    }
    return refuse_member(walk, item, error);
}

static int read_document(struct import_walk *walk, const struct reader_item *document,
                         struct lbstate_error *error)
{
    struct reader_item item;
    int rv;

    if (document->type == READER_LIST) {
        return read_list(walk, &(struct import_source){.kind = N_FILE_KINDS, .path = "$"}, document,
                         error);
    }
    if (document->type != READER_MAPPING) {
        return wrong(walk, document->line, "$",
                     "expected an object or an array. A dump of a database needs --incus-dump",
                     error);
    }
    reader_enter(walk->file->reader);
    rv = LBSTATE_OK;
    while (next(walk, &item, &rv, error)) {
        rv = read_member(walk, &item, error);
    }
    return rv;
}

/* Offers INPUT, a document of a backup in YAML, without the fields that say where its record is. */
static int offer_document(struct import_walk *walk, struct input *input,
                          struct lbstate_error *error)
{
    char path[32];
    struct import_source source = {.path = path};
    json_t *network = json_object_get(input->json, "network");
    json_t *project = json_object_get(input->json, "project");
    int rv;

    while (source.kind < N_FILE_KINDS &&
           !member_is(input->json, "kind", file_kinds[source.kind].name)) {
        source.kind++;
    }
    if (!walk->file->is_backup && !member_is(input->json, "exact", "true")) {
        return wrong(walk, input->line, "kind", USE_APPLY, error);
    }
    if (source.kind == N_FILE_KINDS) {
        return wrong(walk, input->line, "kind", "expected the kind of a record", error);
    }
    if (file_kinds[source.kind].is_in_network != json_is_string(network)) {
        return wrong(walk, input->line, "network", "expected with a listen address, and only there",
                     error);
    }
    if (file_kinds[source.kind].is_in_project != json_is_string(project)) {
        return wrong(walk, input->line, "project",
                     "expected for a network and its records, and only there", error);
    }
    snprintf(path, sizeof path, "line %zu", input->line);
    source.project = json_string_value(json_incref(project));
    source.network = json_string_value(json_incref(network));
    json_object_del(input->json, "kind");
    json_object_del(input->json, "project");
    json_object_del(input->json, "network");
    rv = import_offer(walk, &source, input, error);
    json_decref(project);
    json_decref(network);
    return rv;
}

static int read_record_document(struct import_walk *walk, struct lbstate_error *error)
{
    struct input input = {0};
    int rv = reader_take(walk->file->reader, &input, error);

    rv = rv != LBSTATE_OK ? rv : offer_document(walk, &input, error);
    input_close(&input);
    return rv;
}

/* Opens walk->file, and looks at its first key. */
static int open_file(struct import_walk *walk, struct lbstate_error *error)
{
    struct import_file *file = walk->file;
    struct reader_item item;
    int rv = reader_new(walk->ctl, file->path, &file->reader, error);

    if (next(walk, &item, &rv, error) && item.type == READER_MAPPING) {
        reader_enter(file->reader);
        file->has_kinds = next(walk, &item, &rv, error) && strcmp(item.key, "kind") == 0;
    }
    return rv;
}

int import_read(struct import_walk *walk, struct lbstate_error *error)
{
    struct import_file *file = walk->file;
    struct reader_item document;
    bool is_empty = true;
    int rv = file->reader != NULL ? LBSTATE_OK : open_file(walk, error);

    rv = rv != LBSTATE_OK ? rv : reader_rewind(file->reader, error);
    while (next(walk, &document, &rv, error)) {
        is_empty = false;
        rv = file->has_kinds ? read_record_document(walk, error)
                             : read_document(walk, &document, error);
    }
    if (rv == LBSTATE_OK && is_empty) {
        return client_fail(error, LBSTATE_REFUSED, "%s is empty", file->name);
    }
    return rv;
}
