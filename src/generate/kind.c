#include "generate/kind.h"

#include "generate/judge.h"
#include "generate/memory.h"
#include "generate/naming.h"
#include "generate/sql_clause.h"

#include <string.h>

/* What a kind needs for a statement. */
enum {
    IN_NOTHING = 1,
    IN_PROJECT = 2,
    IN_NETWORK = 4,
    HAS_CALLS = 8,
    HAS_NO_CALLS = 16,
    HAS_OWNERS = 32,
};

/* In SQL, `r` is the record, `n` its network and `p` its project. These marks are replaced:
 *   $T  the table                       $J  the joins from `r` to its parents
 *   $N  the column of the name          $P  the name of the project
 *   $C  the columns of a version        $W  the name of the network
 * CROSS JOIN fixes the order of the loops. */
struct template
{
    const char *name;
    unsigned needs;
    unsigned n_params;
    const char *sql;
};

#define MARKS    "TNCJPW"
#define LOWEST   "-9223372036854775807"
#define FILTERED "\nAND (?2 IS NULL OR $P = ?2) AND (?3 IS NULL OR $W = ?3)"
#define NAMES    "r.id, CAST(r.$N AS TEXT), CAST($P AS TEXT), CAST($W AS TEXT)"
#define SCAN_BY_ID                                                                                 \
    "SELECT " NAMES " FROM $T AS r$J\nWHERE r.id > coalesce(?1, " LOWEST ")" FILTERED              \
    "\nORDER BY r.id LIMIT 64"
#define PAGE_IN_NETWORK                                                                            \
    "SELECT id, $N FROM $T\nWHERE network_id = ?3 AND $N > ?1 ORDER BY $N LIMIT ?2"

/* mapper/kind.c runs them. ENTITY.NAME is a label of the metrics, so a released name stays. */
static const struct template templates[] = {
    {"scan", IN_NOTHING, 3, SCAN_BY_ID},
    {"scan", IN_PROJECT, 3, SCAN_BY_ID},
    /* In the order of the table's index, so that other networks' records aren't read. */
    {"scan", IN_NETWORK, 3,
     "SELECT " NAMES "\nFROM networks AS n CROSS JOIN projects AS p ON p.id = n.project_id"
     "\nCROSS JOIN $T AS r ON r.network_id = n.id"
     "\nAND r.$N > coalesce((SELECT $N FROM $T WHERE id = ?1 AND network_id = n.id), '')"
     "\nWHERE n.id >= coalesce((SELECT network_id FROM $T WHERE id = ?1), " LOWEST ")" FILTERED
     "\nORDER BY n.id, r.$N LIMIT 64"},
    {"page", IN_NOTHING | HAS_CALLS, 2,
     "SELECT id, $N FROM $T\nWHERE $N > ?1 ORDER BY $N LIMIT ?2"},
    {"page", IN_NETWORK | HAS_CALLS, 3, PAGE_IN_NETWORK},
    {"export", IN_NETWORK | HAS_CALLS, 3, PAGE_IN_NETWORK},
    {"exists", IN_NETWORK | HAS_NO_CALLS, 2, "SELECT 1 FROM $T WHERE network_id = ? AND $N = ?"},
    {"owner", HAS_OWNERS, 1, "SELECT owner FROM $T_owners WHERE id = ? AND typeof(owner) = 'text'"},
    {"set_owner", HAS_OWNERS, 2, "INSERT OR REPLACE INTO $T_owners VALUES (?, ?)"},
    {"unset_owner", HAS_OWNERS, 1, "DELETE FROM $T_owners WHERE id = ?"},
    {"page_of_owner", HAS_OWNERS, 3,
     "SELECT r.id, r.$N, $P, $W, r.revision\nFROM $T_owners AS o\nCROSS JOIN $T AS r ON r.id = o.id"
     "$J\nWHERE o.owner = ? AND o.id > ? ORDER BY o.id LIMIT ?"},
    {"count", IN_NETWORK | HAS_CALLS, 2,
     "SELECT count(*) FROM (SELECT 1 FROM $T WHERE network_id = ? LIMIT ?)"},
    {"versions", IN_NETWORK | HAS_CALLS, 1, "SELECT $C\nFROM $T WHERE network_id = ?"},
    {"version", IN_NETWORK | HAS_CALLS, 2, "SELECT $C\nFROM $T WHERE network_id = ? AND $N = ?"},
    {"version_by_id", IN_NETWORK | HAS_CALLS, 1,
     "SELECT $C, owner\nFROM $T LEFT JOIN $T_owners USING (id) WHERE id = ?"},
};

struct builder {
    struct generator *generator;
    const struct client_type *type;
    struct entity *entity;
    const struct member *key; /* The name of a record. */
    struct buffer out;        /* The definition in C. */
};

static const char *version_columns(struct builder *b)
{
    struct buffer columns = {0};

    buffer_printf(&columns, "id, revision, %s", member_column(b->key));
    for (size_t i = b->entity->first_stored; i < entity_first_joined(b->entity); i++) {
        const struct member *member = b->entity->columns[i];

        if (!member->is_primary && strcmp(member->name, "revision") != 0) {
            buffer_printf(&columns, ", %s",
                          member->is_missing ? member->default_sql : member_column(member));
        }
    }
    return memory_from_buffer(&b->generator->arena, &columns);
}

static void expand(struct builder *b, const char *sql, struct buffer *out)
{
    static const char *const joins[] = {
        "",
        "\nCROSS JOIN projects AS p ON p.id = r.project_id",
        ("\nCROSS JOIN networks AS n ON n.id = r.network_id"
         "\nCROSS JOIN projects AS p ON p.id = n.project_id"),
    };
    const char *table = b->entity->table;
    const unsigned n_parents = b->type->n_parents;
    /* A project counts as being in itself, and so does a network. */
    const char *project = strcmp(table, "projects") == 0 ? "r.name" : "''";
    const char *network = strcmp(table, "networks") == 0 ? "r.name" : "''";
    const char *const values[] = {table,
                                  member_column(b->key),
                                  version_columns(b),
                                  joins[n_parents],
                                  n_parents > 0 ? "p.name" : project,
                                  n_parents > 1 ? "n.name" : network};

    for (const char *c = sql; *c != '\0'; c++) {
        if (*c == '$') {
            buffer_append_string(out, values[strcspn(MARKS, (const char[]){*++c, '\0'})]);
        } else {
            buffer_append_char(out, *c);
        }
    }
}

static void add_query(struct builder *b, struct sqlite3 *db, const struct template *template)
{
    struct buffer sql = {0};
    struct query *query;

    expand(b, template->sql, &sql);
    query = clause_finish(b->generator, b->entity, template->name, &sql);
    query->at = b->type->at;
    query->n_params = template->n_params;
    query->is_write = strncmp(template->sql, "SELECT", strlen("SELECT")) != 0;
    if (strcmp(template->name, "count") == 0) {
        query->label = "store.count_frontends";
    } else if (strcmp(template->name, "page_of_owner") == 0) {
        /* Without its index, the plan would still be a search: of all rows after the id. */
        *MEMORY_APPEND(&b->generator->arena, query->constraints, query->n_constraints) =
            (struct constraint){.table = "o", .column = "owner"};
    }
    judge_query(b->generator, db, b->entity, query);
    buffer_printf(&b->out, "    .%s = &stmt_%s_%s,\n", template->name, b->entity->name,
                  template->name);
}

/* Sets MEMBER to a statement that the header declares: VERB by the fields BY. */
static void add_declared(struct builder *b, const char *member, const char *verb, const char *by)
{
    const char *name = memory_printf(&b->generator->arena, "%s_by_%s", verb, by);

    if (entity_find_statement(b->entity, name) == NULL) {
        report(&b->generator->diagnostics, b->type->at, "the kind `%s` lacks the statement `%s`",
               b->type->name, name);
        report_note(&b->generator->diagnostics, "add a stmt directive for it, and its method");
    } else if (strcmp(verb, "objects") == 0) {
        buffer_printf(&b->out, "    .%s = &%s_selection_by_%s,\n", member, b->entity->name, by);
    } else {
        buffer_printf(&b->out, "    .%s = &stmt_%s_%s,\n", member, b->entity->name, name);
    }
}

static void add_words(struct builder *b)
{
    struct arena *arena = &b->generator->arena;
    const char *noun = naming_replace(arena, b->type->noun, '_', " ");

    buffer_printf(&b->out, "    .name = \"%s\",\n    .noun = \"%s\",\n    .title = \"%s\",\n",
                  b->type->api_name, noun, naming_title(arena, b->type->noun));
    if (b->type->is_only_watched) {
        buffer_append_string(&b->out, "    .is_only_watched = true,\n");
    } else {
        buffer_printf(
            &b->out, "    .collection = \"%s\",\n    .section = \"%s\",\n    .plural = \"%s\",\n",
            b->type->collection, b->type->plural, naming_replace(arena, b->type->nouns, '_', " "));
    }
    buffer_printf(&b->out, "    .name_field = \"%s\",\n    .n_parents = %u,\n",
                  member_json_name(b->key), b->type->n_parents);
}

static void add_layout(struct builder *b, bool has_owners)
{
    const char *name = b->entity->name;

    buffer_printf(&b->out, "    .stored = &%s_json,\n    .v2 = &%s_v2_0_json,\n", name, name);
    if (entity_find_version(b->entity, "1.0") < b->entity->n_versions) {
        buffer_printf(&b->out, "    .v1 = &%s_v1_0_json,\n", name);
    }
    buffer_printf(&b->out, "    .revision_offset = offsetof(struct %s, revision),\n", name);
    if (has_owners) {
        buffer_printf(&b->out, "    .owner_offset = offsetof(struct %s, owner),\n", name);
    }
    buffer_printf(&b->out, "    .mapper = &%s_mapper,\n", name);
}

void kind_build(struct generator *generator, struct sqlite3 *db, const struct client_type *type)
{
    struct entity *entity = type->entity;
    struct builder b = {generator, type, entity, entity->keys[entity->n_keys - 1], {0}};
    const unsigned has = 1U << type->n_parents |
                         (type->is_only_watched ? HAS_NO_CALLS : HAS_CALLS) |
                         (record_find_member(entity->record, "owner") != NULL ? HAS_OWNERS : 0U);

    buffer_printf(&b.out, "\nconst struct mapper_kind %s_kind = {\n", entity->name);
    add_words(&b);
    add_layout(&b, (has & HAS_OWNERS) != 0);
    add_declared(&b, "by_id", "objects", "id");
    if ((has & IN_NETWORK) != 0) {
        const char *key = memory_printf(&generator->arena, "network_id_and_%s", b.key->name);

        add_declared(&b, "by_key", "objects", key);
        add_declared(&b, "delete_by_key", "delete", key);
        if ((has & HAS_CALLS) != 0) {
            add_declared(&b, "names", "names", "network_id");
        }
    }
    for (size_t i = 0; i < sizeof templates / sizeof templates[0]; i++) {
        if ((templates[i].needs & ~has) == 0) {
            add_query(&b, db, &templates[i]);
        }
    }
    buffer_append_string(&b.out, "};\n");
    entity->kind = memory_from_buffer(&generator->arena, &b.out);
}
