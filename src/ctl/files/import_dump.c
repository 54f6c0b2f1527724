/* Converts the rows of a dump to the records that the API would return. The tables of lbstate are
 * those of Incus, less a column. Load balancers and forwards have their config in a column, where
 * Incus has a table. */
#include "ctl/files/import_dump.h"

#include "base/utf8.h"
#include "ctl/files/import_report.h"
#include "ctl/io/xjson.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

/* The state of reading a dump. */
struct dump_reader {
    struct import_walk *walk;
    const char *file;
    struct import_dump *dump;
    /* Prepared once for each table: they get the config and the owner of a row's id. */
    sqlite3_stmt *config;
    sqlite3_stmt *owner; /* NULL: the dump has no owners. */
    sqlite3_stmt *added; /* The added fields, as one object. NULL: the dump has none. */
    struct lbstate_error *error;
};

/* A row that is converted to a record. Names are borrowed from its statement. */
struct dump_row {
    sqlite3_int64 id;
    const char *name; /* The name of the record. */
    char path[64];    /* "TABLE, id N". */
    struct import_source source;
    json_t *object;
};

static int wrong(struct dump_reader *reader, const struct dump_row *row, const char *what)
{
    return client_fail(reader->error, LBSTATE_REFUSED, "%s: %s: %s", reader->file, row->path, what);
}

static int fail_sql(struct dump_reader *reader)
{
    if (sqlite3_errcode(reader->dump->db) == SQLITE_NOMEM) {
        xalloc_die();
    }
    return client_fail(reader->error, LBSTATE_REFUSED,
                       "%s isn't a dump of an Incus or lbstate database: %s", reader->file,
                       sqlite3_errmsg(reader->dump->db));
}

static int prepare(struct dump_reader *reader, const char *sql, sqlite3_stmt **ret_stmt)
{
    return sqlite3_prepare_v2(reader->dump->db, sql, -1, ret_stmt, NULL) == SQLITE_OK
               ? LBSTATE_OK
               : fail_sql(reader);
}

/* COLUMN may be NULL, to ask for the table. */
static bool has_column(const struct dump_reader *reader, const char *table, const char *column)
{
    return sqlite3_table_column_metadata(reader->dump->db, NULL, table, column, NULL, NULL, NULL,
                                         NULL, NULL) == SQLITE_OK;
}

/* Notes that MEMBER of the record may differ from the original, for the reason WHAT. */
static void note_inexact(struct dump_reader *reader, const struct dump_row *row, const char *member,
                         const char *what)
{
    struct buffer place = {0};
    struct buffer problem = {0};

    if (reader->walk->report == NULL) {
        return;
    }
    buffer_printf(&place, "%s: %s", reader->file, row->path);
    buffer_printf(&problem, "%s may not be exact: %s", member, what);
    import_report_note(reader->walk->report, NOTE_INEXACT, xalloc_string(&place), row->name,
                       xalloc_string(&problem));
    buffer_close(&place);
    buffer_close(&problem);
}

/* Reads a column as a JSON string; NULL becomes "". MEMBER is its name in the record. */
static int read_text(struct dump_reader *reader, const struct dump_row *row, sqlite3_stmt *stmt,
                     int column, const char *member, json_t **ret_text)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);
    size_t size = (size_t)sqlite3_column_bytes(stmt, column);

    if (text == NULL && sqlite3_column_type(stmt, column) != SQLITE_NULL) {
        xalloc_die();
    }
    if (text != NULL && !utf8_valid(text, size)) {
        return wrong(reader, row, "a text in it isn't UTF-8");
    }
    if (text != NULL && import_dump_is_ambiguous(reader->dump, text, size)) {
        note_inexact(reader, row, member,
                     "the text has line ends and maybe also the characters \\n"
                     " or \\r, which a dump writes in the same way. All of them were imported as "
                     "line ends");
    }
    *ret_text = xalloc_check(json_stringn(text != NULL ? text : "", size));
    return LBSTATE_OK;
}

/* Reads a column that must have a name. RET_NAME is borrowed from STMT. */
static int read_name(struct dump_reader *reader, const struct dump_row *row, sqlite3_stmt *stmt,
                     int column, const char *what, const char **ret_name)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);
    size_t size = (size_t)sqlite3_column_bytes(stmt, column);

    if (text == NULL || size == 0 || strlen(text) != size || !utf8_valid(text, size)) {
        return wrong(reader, row, what);
    }
    *ret_name = text;
    return LBSTATE_OK;
}

static int set_text(struct dump_reader *reader, const struct dump_row *row, sqlite3_stmt *stmt,
                    int column, const char *member)
{
    json_t *text = NULL;
    int rv = read_text(reader, row, stmt, column, member, &text);

    if (rv == LBSTATE_OK) {
        xjson_set(row->object, member, text);
    }
    return rv;
}

/* Reads a column with JSON: backends, ports or members. */
static int set_list(struct dump_reader *reader, const struct dump_row *row, sqlite3_stmt *stmt,
                    int column, const char *member)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);
    size_t size = (size_t)sqlite3_column_bytes(stmt, column);
    json_t *list = json_loadb(text != NULL ? text : "null", text != NULL ? size : 4,
                              JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);

    if (!json_is_array(list) && !json_is_null(list)) {
        json_decref(list);
        return wrong(reader, row, "backends or ports aren't a JSON list");
    }
    xjson_set(row->object, member, list);
    return LBSTATE_OK;
}

/* Adds a key of the row's config. A key with a value for each member has several rows; the API of a
 * single server returns one value. */
static int add_config_pair(struct dump_reader *reader, const struct dump_row *row,
                           sqlite3_stmt *stmt, json_t *config)
{
    const char *key = NULL;
    const json_t *before;
    json_t *value = NULL;
    int rv = read_name(reader, row, stmt, 0, "a config key must have a name", &key);

    if (rv == LBSTATE_OK) {
        rv = read_text(reader, row, stmt, 1, key, &value);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    before = json_object_get(config, key);
    if (before == NULL) {
        xjson_set(config, key, value);
        return LBSTATE_OK;
    }
    if (!json_equal(before, value)) {
        note_inexact(reader, row, key,
                     "it differs between members; the value of the first member was imported");
    }
    json_decref(value);
    return rv;
}

static int bind_id(struct dump_reader *reader, const struct dump_row *row, sqlite3_stmt *stmt)
{
    return sqlite3_reset(stmt) == SQLITE_OK && sqlite3_bind_int64(stmt, 1, row->id) == SQLITE_OK
               ? LBSTATE_OK
               : fail_sql(reader);
}

static int set_config(struct dump_reader *reader, const struct dump_row *row)
{
    json_t *config = json_object();
    int step = SQLITE_ROW;
    int rv = bind_id(reader, row, reader->config);

    xjson_set(row->object, "config", config);
    while (rv == LBSTATE_OK && (step = sqlite3_step(reader->config)) == SQLITE_ROW) {
        rv = add_config_pair(reader, row, reader->config, config);
    }
    return rv == LBSTATE_OK && step != SQLITE_DONE ? fail_sql(reader) : rv;
}

static int set_owner(struct dump_reader *reader, const struct dump_row *row)
{
    int rv = bind_id(reader, row, reader->owner);
    int step = rv == LBSTATE_OK ? sqlite3_step(reader->owner) : SQLITE_DONE;

    if (step == SQLITE_ROW) {
        return set_text(reader, row, reader->owner, 0, "owner");
    }
    return step == SQLITE_DONE ? rv : fail_sql(reader);
}

static int set_added(struct dump_reader *reader, const struct dump_row *row)
{
    json_t *added;
    int rv = bind_id(reader, row, reader->added);

    if (rv != LBSTATE_OK || sqlite3_step(reader->added) != SQLITE_ROW) {
        return rv != LBSTATE_OK ? rv : fail_sql(reader);
    }
    added = json_loads((const char *)sqlite3_column_text(reader->added, 0), JSON_ALLOW_NUL, NULL);
    if (added == NULL) {
        return wrong(reader, row, "a text in it isn't UTF-8");
    }
    xjson_update(row->object, added);
    json_decref(added);
    return LBSTATE_OK;
}

/* -- The kinds ---------------------------------------------------------------
 * The columns begin with id, name and description. Each function reads the further ones. */

typedef int (*read_row)(struct dump_reader *reader, struct dump_row *row, sqlite3_stmt *stmt);

static int read_group(struct dump_reader *reader, struct dump_row *row, sqlite3_stmt *stmt)
{
    return set_list(reader, row, stmt, 3, "members");
}

static int read_certificate(struct dump_reader *reader, struct dump_row *row, sqlite3_stmt *stmt)
{
    static const char *const texts[] = {"name", "type", "certificate"};
    int rv = set_list(reader, row, stmt, 3, "projects");

    xjson_set(row->object, "restricted", json_boolean(sqlite3_column_int(stmt, 4)));
    for (size_t i = 0; rv == LBSTATE_OK && i < sizeof texts / sizeof texts[0]; i++) {
        rv = set_text(reader, row, stmt, 5 + (int)i, texts[i]);
    }
    return rv;
}

static int read_network(struct dump_reader *reader, struct dump_row *row, sqlite3_stmt *stmt)
{
    int rv = read_name(reader, row, stmt, 3, "its project isn't in the dump", &row->source.project);

    if (rv == LBSTATE_OK && sqlite3_column_type(stmt, 4) == SQLITE_NULL) {
        rv = wrong(reader, row, "the type of the network is unknown");
    }
    if (rv == LBSTATE_OK) {
        rv = set_text(reader, row, stmt, 4, "type");
    }
    return rv == LBSTATE_OK ? set_text(reader, row, stmt, 5, "status") : rv;
}

static int read_frontend(struct dump_reader *reader, struct dump_row *row, sqlite3_stmt *stmt)
{
    int rv = read_name(reader, row, stmt, 3, "its network isn't in the dump", &row->source.network);

    if (rv == LBSTATE_OK) {
        rv = read_name(reader, row, stmt, 4, "its project isn't in the dump", &row->source.project);
    }
    for (int i = 5; rv == LBSTATE_OK && i < sqlite3_column_count(stmt); i++) {
        rv = set_list(reader, row, stmt, i, xalloc_check((void *)sqlite3_column_name(stmt, i)));
    }
    return rv;
}

#define SETTINGS "FROM config WHERE key NOT IN ('cluster.https_address', 'core.https_address')"

/* False if there is only the group that each server has. */
#define ARE_GROUPS_USED                                                                            \
    "(EXISTS (SELECT 1 FROM cluster_groups WHERE description != 'Default cluster group')"          \
    " OR (SELECT count(*) FROM cluster_groups) > 1 OR EXISTS (SELECT 1 FROM "                      \
    "cluster_groups_config))"

#define NETWORKS(STATUS)                                                                           \
    "SELECT n.id, n.name, n.description, p.name, CASE n.type WHEN 0 THEN 'bridge'"                 \
    " WHEN 1 THEN 'macvlan' WHEN 2 THEN 'sriov' WHEN 3 THEN 'ovn' WHEN 4 THEN 'physical'"          \
    " WHEN 100 THEN 'lan' END, " STATUS " FROM networks AS n"                                      \
    " LEFT JOIN projects AS p ON p.id = n.project_id ORDER BY n.id"

#define CONFIG_TABLE(TABLE, ID)                                                                    \
    "SELECT key, value FROM " TABLE "_config WHERE " ID " = ? ORDER BY key"

struct table {
    const char *name;
    enum file_kind_id kind;
    const char *rows;
    const char *config;   /* NULL: the kind has none. */
    const char *nameless; /* The message for a row without a name. */
    read_row read;        /* NULL: there are no further columns. */
};

static int add_row(struct dump_reader *reader, const struct table *table, sqlite3_stmt *stmt)
{
    const char *name_field = file_kinds[table->kind].name_field;
    struct dump_row row = {.id = sqlite3_column_int64(stmt, 0), .name = "server"};
    struct input input = {.json = xalloc_check(json_object()), .file = reader->file};
    int rv = LBSTATE_OK;

    snprintf(row.path, sizeof row.path, "%s, id %lld", table->name, (long long)row.id);
    row.source = (struct import_source){.kind = table->kind, .path = row.path};
    row.object = input.json;
    if (name_field != NULL) {
        rv = read_name(reader, &row, stmt, 1, table->nameless, &row.name);
        if (rv == LBSTATE_OK) {
            rv = set_text(reader, &row, stmt, 1, name_field);
        }
        if (rv == LBSTATE_OK) {
            rv = set_text(reader, &row, stmt, 2, "description");
        }
    }
    if (rv == LBSTATE_OK && table->read != NULL) {
        rv = table->read(reader, &row, stmt);
    }
    if (rv == LBSTATE_OK && table->config != NULL) {
        rv = set_config(reader, &row);
    }
    if (rv == LBSTATE_OK && reader->owner != NULL) {
        rv = set_owner(reader, &row);
    }
    if (rv == LBSTATE_OK && reader->added != NULL) {
        rv = set_added(reader, &row);
    }
    if (rv == LBSTATE_OK) {
        rv = import_offer(reader->walk, &row.source, &input, reader->error);
    }
    input_close(&input);
    return rv;
}

/* A dump of an earlier release or of Incus lacks the columns. */
static int prepare_added(struct dump_reader *reader, const struct table *table)
{
    struct buffer sql = {0};
    int rv = LBSTATE_OK;

    for (const struct field *field = file_kinds[table->kind].fields; field->name != NULL; field++) {
        if (field->column != NULL && has_column(reader, table->name, field->column)) {
            /* The patch drops the members that are null. */
            buffer_printf(&sql, "%s'%s', %s",
                          sql.size == 0 ? "SELECT json_patch('{}', json_object(" : ", ",
                          field->name, field->column_sql);
        }
    }
    if (sql.size > 0 || buffer_failed(&sql)) {
        buffer_printf(&sql, ")) FROM %s WHERE id = ?", table->name);
        rv = prepare(reader, xalloc_string(&sql), &reader->added);
    }
    buffer_close(&sql);
    return rv;
}

static int add_table(struct dump_reader *reader, const struct table *table)
{
    char owners[64];
    char sql[128];
    sqlite3_stmt *stmt = NULL;
    int step = SQLITE_DONE;
    int rv = prepare(reader, table->rows, &stmt);

    if (rv == LBSTATE_OK && table->config != NULL) {
        rv = prepare(reader, table->config, &reader->config);
    }
    snprintf(owners, sizeof owners, "%s_owners", table->name);
    snprintf(sql, sizeof sql, "SELECT owner FROM %s WHERE id = ?", owners);
    if (rv == LBSTATE_OK && has_column(reader, owners, NULL)) {
        rv = prepare(reader, sql, &reader->owner);
    }
    if (rv == LBSTATE_OK) {
        rv = prepare_added(reader, table);
    }
    while (rv == LBSTATE_OK && (step = sqlite3_step(stmt)) == SQLITE_ROW) {
        rv = add_row(reader, table, stmt);
    }
    if (rv == LBSTATE_OK && step != SQLITE_DONE) {
        rv = fail_sql(reader);
    }
    sqlite3_finalize(stmt);
    sqlite3_finalize(reader->config);
    sqlite3_finalize(reader->owner);
    sqlite3_finalize(reader->added);
    reader->config = reader->owner = reader->added = NULL;
    return rv;
}

/* Besides the fields that all frontends have and the added ones, only their lists are read. */
static int add_frontends(struct dump_reader *reader, enum file_kind_id kind)
{
    const char *name = file_kinds[kind].table;
    struct buffer rows = {0};
    char config[256];
    int rv;

    buffer_append_string(&rows, "SELECT f.id, f.listen_address, f.description, n.name, p.name");
    for (const struct field *field = file_kinds[kind].fields; field->name != NULL; field++) {
        if (!field->is_added &&
            (field->type == FIELD_RECORD_LIST || field->type == FIELD_TEXT_LIST)) {
            buffer_printf(&rows, ", f.%s AS %s", field->name, field->name);
        }
    }
    buffer_printf(&rows,
                  " FROM %s AS f LEFT JOIN networks AS n ON n.id = f.network_id"
                  " LEFT JOIN projects AS p ON p.id = n.project_id ORDER BY f.id",
                  name);
    if (has_column(reader, name, "config")) {
        snprintf(config, sizeof config,
                 "SELECT key, value FROM json_each((SELECT config FROM %s WHERE id = ?))", name);
    } else { /* Incus: networks_forwards_config has network_forward_id. */
        const char *plural = file_kinds[kind].member;

        snprintf(config, sizeof config, CONFIG_TABLE("%s", "network_%.*s_id"), name,
                 (int)strlen(plural) - 1, plural);
    }
    rv = add_table(reader, &(struct table){name, kind, xalloc_string(&rows), config,
                                           "it must have a listen address", read_frontend});
    buffer_close(&rows);
    return rv;
}

static int add_tables(struct dump_reader *reader)
{
    const bool has_members = has_column(reader, "networks_config", "node_id");
    /* The settings and groups of Incus are about its instances and hosts. */
    const bool is_of_lbstate = has_column(reader, "cluster_members", "groups");
    const struct table tables[] = {
        {"projects", FILE_KIND_PROJECT, "SELECT id, name, description FROM projects ORDER BY id",
         CONFIG_TABLE("projects", "project_id"), "a project must have a name", NULL},
        {"networks", FILE_KIND_NETWORK,
         has_column(reader, "networks", "state")
             ? NETWORKS("CASE n.state WHEN 0 THEN 'Pending' WHEN 2 THEN 'Errored' END")
             : NETWORKS("NULL"),
         has_members ? CONFIG_TABLE("networks", "network_id") ", node_id"
                     : CONFIG_TABLE("networks", "network_id"),
         "a network must have a name", read_network},
        {"cluster_groups", FILE_KIND_CLUSTER_GROUP,
         "SELECT id, name, description, (SELECT json_group_array(name) FROM cluster_members"
         " WHERE g.name IN (SELECT value FROM json_each(\"groups\")))"
         " FROM cluster_groups AS g WHERE " ARE_GROUPS_USED " ORDER BY id",
         CONFIG_TABLE("cluster_groups", "cluster_group_id"), "a group must have a name",
         read_group},
        {"client_certificates", FILE_KIND_CERTIFICATE,
         "SELECT id, fingerprint, description, (SELECT json_group_array(p.name)"
         " FROM client_certificates_projects JOIN projects AS p ON p.id = project_id"
         " WHERE client_certificate_id = c.id), restricted IS NOT 0, name, type, certificate"
         " FROM client_certificates AS c WHERE operation_id = '' ORDER BY id",
         NULL, "a certificate must have a fingerprint", read_certificate},
        {"config", FILE_KIND_SERVER, "SELECT id " SETTINGS " ORDER BY id LIMIT 1",
         "SELECT key, value " SETTINGS " AND id >= ? ORDER BY key", NULL, NULL},
    };
    int rv = LBSTATE_OK;

    reader->walk->file->is_backup = is_of_lbstate;
    for (size_t i = 0; rv == LBSTATE_OK && i < sizeof tables / sizeof tables[0]; i++) {
        if (import_wants(reader->walk, tables[i].kind) &&
            (is_of_lbstate || tables[i].kind >= FILE_KIND_PROJECT) &&
            (tables[i].kind != FILE_KIND_CERTIFICATE || has_column(reader, tables[i].name, NULL))) {
            rv = add_table(reader, &tables[i]);
        }
        /* Frontends follow the networks. A dump may lack the kinds that Incus doesn't have. */
        for (enum file_kind_id kind = 0;
             rv == LBSTATE_OK && tables[i].kind == FILE_KIND_NETWORK && kind < N_FILE_KINDS;
             kind++) {
            if (file_kinds[kind].is_in_network && import_wants(reader->walk, kind) &&
                (kind <= FILE_KIND_FORWARD || has_column(reader, file_kinds[kind].table, NULL))) {
                rv = add_frontends(reader, kind);
            }
        }
    }
    return rv;
}

static int load(struct ctl *ctl, struct import_file *file, struct lbstate_error *error)
{
    FILE *in = strcmp(file->path, "-") == 0 ? ctl->in : fopen(file->path, "re");
    int rv;

    if (in == NULL) {
        return client_fail(error, LBSTATE_REFUSED, "%s: %s", file->name, strerror(errno));
    }
    if (in == ctl->in) {
        ctl_warn_if_waiting(ctl);
    }
    rv = import_dump_new(file->name, in, &file->dump, error);
    if (in != ctl->in) {
        fclose(in);
    }
    return rv;
}

int import_read_dump(struct import_walk *walk, struct lbstate_error *error)
{
    struct import_file *file = walk->file;
    int rv = file->dump == NULL ? load(walk->ctl, file, error) : LBSTATE_OK;
    struct dump_reader reader = {
        .walk = walk, .file = file->name, .dump = file->dump, .error = error};

    assert((rv == LBSTATE_OK) == (file->dump != NULL));
    return rv == LBSTATE_OK ? add_tables(&reader) : rv;
}
