#include "generate/named.h"

#include "generate/emit_text.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

/* How the function of each kind runs its statement. */
static const struct {
    const char *runtime;
    const char *comment;
} kinds[NAMED_N_KINDS] = {
    [NAMED_ONE] = {"mapper_query_one", "Returns the first row. ERROR_NOT_FOUND: there is none."},
    [NAMED_OPTIONAL] = {"mapper_query_optional",
                        "Returns the first row; without one, the output stays as it is. RET_FOUND "
                        "may be NULL."},
    [NAMED_MANY] = {"mapper_query_many", "Returns all rows."},
    [NAMED_EACH] = {"mapper_query_each", "Passes each row to TAKE, as mapper_query_each() does."},
    [NAMED_EXEC] = {"db_exec", "Runs as db_exec() does."},
    [NAMED_DEFERRED] = {"db_exec_deferred", "Runs as db_exec_deferred() does."},
    [NAMED_UNREAD] = {"db_exec_unread", "Runs as db_exec_unread() does."},
    [NAMED_ALONE] = {"db_exec_alone", "Runs as db_exec_alone() does."},
};

struct named_emitter {
    struct arena *arena;
    struct buffer *out;
    struct emit_list list; /* The arguments that are being collected. */
};

static void add(struct named_emitter *e, const char *item)
{
    *MEMORY_APPEND(e->arena, e->list.items, e->list.n_items) = item;
}

/* Returns the C type of VALUE, with its blank or star at the end. */
static const char *c_type(struct arena *arena, const struct named_value *value)
{
    return value->is_optional ? memory_printf(arena, "struct %s ", value->type->optional)
                              : value->type->c_type;
}

static const char *row_type(struct arena *arena, const struct named_row *row)
{
    return row->name != NULL ? memory_printf(arena, "struct %s ", row->name)
                             : c_type(arena, row->columns);
}

static bool takes_arena(const struct named_query *query)
{
    bool needs = query->kind == NAMED_MANY;

    for (size_t i = 0; query->kind < NAMED_MANY && i < query->row->n_columns; i++) {
        needs |= query->row->columns[i].type->needs_arena;
    }
    return needs;
}

/* True: no earlier query of FILE has the row of QUERY. */
static bool introduces_row(const struct named_file *file, const struct named_query *query)
{
    const struct named_query *first = file->queries;

    while (first->row != query->row) {
        first++;
    }
    return query->row != NULL && first == query;
}

/* Returns the name of the output for a single row. */
static const char *output_name(struct arena *arena, const struct named_row *row)
{
    return memory_printf(arena, "ret_%s", row->name != NULL ? "row" : row->columns->name);
}

static void add_outputs(struct named_emitter *e, const struct named_query *query)
{
    const struct named_row *row = query->row;

    if (takes_arena(query)) {
        add(e, "struct arena *arena");
    }
    if (query->kind == NAMED_ONE || query->kind == NAMED_OPTIONAL) {
        add(e,
            memory_printf(e->arena, "%s*%s", row_type(e->arena, row), output_name(e->arena, row)));
    } else if (query->kind == NAMED_MANY && row->name != NULL) {
        add(e, memory_printf(e->arena, "struct %s_list *ret_list", row->name));
    } else if (query->kind == NAMED_MANY) {
        add(e, memory_printf(e->arena, "%s**ret_values", row_type(e->arena, row)));
        add(e, "size_t *ret_n_values");
    } else if (query->kind == NAMED_EACH) {
        add(e, "mapper_take_fn take");
        add(e, "void *data");
    } else if (query->kind == NAMED_EXEC || query->kind == NAMED_ALONE) {
        add(e, "struct db_exec_result *ret_result");
    }
    if (query->kind == NAMED_OPTIONAL) {
        add(e, "bool *ret_found");
    } else if (query->kind == NAMED_ALONE) {
        add(e, "enum db_outcome *ret_outcome");
    }
}

static void emit_signature(struct named_emitter *e, const struct named_query *query,
                           const char *head, const char *tail)
{
    e->list = (struct emit_list){.head = memory_printf(e->arena, "%s%s(", head, query->function),
                                 .tail = tail};
    if (query->kind == NAMED_ALONE) {
        add(e, "struct db_conn *conn");
        add(e, "const struct db_context *context");
    } else {
        add(e, "struct db_tx *tx");
    }
    for (size_t i = 0; i < query->n_params; i++) {
        const struct named_value *param = &query->params[i];

        /* Text has NULL for that. */
        add(e,
            memory_printf(e->arena, "%s%s",
                          param->type->needs_arena ? param->type->c_type : c_type(e->arena, param),
                          param->name));
    }
    add_outputs(e, query);
    add(e, "struct error *error");
    emit_list(&e->list, e->out);
}

/* -- The header ------------------------------------------------------------ */

static void emit_row_struct(struct named_emitter *e, const struct named_row *row)
{
    buffer_printf(e->out, "\nstruct %s {\n", row->name);
    for (size_t i = 0; i < row->n_columns; i++) {
        buffer_printf(e->out, "    %s%s;\n", c_type(e->arena, &row->columns[i]),
                      row->columns[i].name);
    }
    buffer_printf(e->out,
                  "};\n\nstruct %s_list {\n    struct %s *objects;\n    size_t n_objects;\n};\n",
                  row->name, row->name);
}

/* Returns TEXT with a blank between each star and slash, which would end or nest the comment. */
static const char *comment_of(struct arena *arena, const char *text)
{
    struct buffer safe = {0};

    for (const char *c = text; *c != '\0'; c++) {
        buffer_append_char(&safe, *c);
        if (strncmp(c, "*/", 2) == 0 || strncmp(c, "/*", 2) == 0) {
            buffer_append_char(&safe, ' ');
        }
    }
    buffer_append_string(&safe, safe.size > 0 ? " " : "");
    return memory_from_buffer(arena, &safe);
}

void emit_named_header(struct arena *arena, const struct named_file *file, const char *prefix,
                       struct buffer *out)
{
    const char *base = file->source.base;
    const char *guard = naming_macro(arena, memory_printf(arena, "%s%s_h", prefix, file->target));
    struct named_emitter e = {.arena = arena, .out = out};
    bool needs_connection = false;

    for (size_t i = 0; i < file->n_queries; i++) {
        needs_connection |= file->queries[i].kind == NAMED_ALONE;
    }
    buffer_printf(out,
                  "/* Written by generate-database from %s: don't edit. */\n"
                  "#ifndef LBSTATE_%s\n#define LBSTATE_%s\n\n%s#include \"mapper/query.h\"\n",
                  base, guard, guard, needs_connection ? "#include \"db/tx.h\"\n" : "");
    for (size_t i = 0; i < file->n_queries; i++) {
        const struct named_query *query = &file->queries[i];

        if (introduces_row(file, query) && query->row->name != NULL) {
            emit_row_struct(&e, query->row);
        }
        buffer_append_char(out, '\n');
        emit_comment(memory_printf(arena, "%s%s", comment_of(arena, query->comment),
                                   kinds[query->kind].comment),
                     out);
        emit_signature(&e, query, "MUST_CHECK int ", ");\n");
    }
    buffer_append_string(out, "\n#endif\n");
}

/* -- The source ------------------------------------------------------------ */

/* Returns the name of the struct mapper_row of QUERY. */
static const char *row_table(struct arena *arena, const struct named_query *query)
{
    return memory_printf(arena, "%s_row",
                         query->row->name != NULL ? query->row->name : query->function);
}

static void emit_row_table(struct named_emitter *e, const struct named_query *query)
{
    const struct named_row *row = query->row;
    const char *table = row_table(e->arena, query);
    const char *type = row_type(e->arena, row);

    buffer_printf(e->out, "\nstatic const struct field %s_columns[] = {\n", table);
    for (size_t i = 0; i < row->n_columns; i++) {
        const struct named_value *column = &row->columns[i];

        buffer_printf(e->out, "    {.name = \"%s\", .kind = FIELD_%s%s", column->name,
                      column->type->field_kind, column->is_optional ? ", .optional = true" : "");
        if (row->name != NULL) {
            buffer_printf(e->out, ",\n     .offset = offsetof(struct %s, %s)", row->name,
                          column->name);
        }
        buffer_append_string(e->out, "},\n");
    }
    buffer_printf(e->out,
                  "};\nstatic const struct mapper_row %s = {\n"
                  "    .columns = %s_columns,\n    .size = sizeof(%.*s),\n};\n",
                  table, table, (int)strlen(type) - (type[strlen(type) - 1] == ' '), type);
}

static const char *param_value(struct arena *arena, const struct named_value *param)
{
    const char *name = param->name;

    if (!param->is_optional) {
        return memory_printf(arena, "%s(%s)", param->type->make, name);
    }
    return param->type->needs_arena
               ? memory_printf(arena, "%s != NULL ? db_text(%s) : db_null()", name, name)
               : memory_printf(arena, "%s.set ? %s(%s.value) : db_null()", name, param->type->make,
                               name);
}

static void emit_params(struct named_emitter *e, const struct named_query *query)
{
    if (query->n_params > 0) {
        e->list =
            (struct emit_list){.head = "    const struct db_value params[] = {", .tail = "};\n"};
        for (size_t i = 0; i < query->n_params; i++) {
            add(e, param_value(e->arena, &query->params[i]));
        }
        emit_list(&e->list, e->out);
    }
}

/* Writes the call of the runtime after HEAD. */
static void emit_call(struct named_emitter *e, const struct named_query *query, const char *head)
{
    const enum named_kind kind = query->kind;

    e->list = (struct emit_list){
        .head = memory_printf(e->arena, "    %s %s(", head, kinds[kind].runtime), .tail = ");\n"};
    add(e, kind == NAMED_ALONE ? "conn, context" : "tx");
    add(e, memory_printf(e->arena, "&stmt_%s", query->function));
    add(e, query->n_params > 0 ? "params" : "NULL");
    if (named_returns_rows(query)) {
        add(e, memory_printf(e->arena, "&%s", row_table(e->arena, query)));
    }
    if (kind == NAMED_ONE || kind == NAMED_OPTIONAL) {
        add(e, takes_arena(query) ? "arena" : "NULL");
        add(e, output_name(e->arena, query->row));
    } else if (kind == NAMED_MANY) {
        add(e, "arena, &objects");
        add(e, query->row->name != NULL ? "&ret_list->n_objects" : "ret_n_values");
    } else if (kind == NAMED_EACH) {
        add(e, "take, data");
    } else if (kind == NAMED_EXEC || kind == NAMED_ALONE) {
        add(e, "ret_result");
    }
    if (kind == NAMED_OPTIONAL || kind == NAMED_ALONE) {
        add(e, kind == NAMED_OPTIONAL ? "ret_found" : "ret_outcome");
    }
    add(e, "error");
    emit_list(&e->list, e->out);
}

static void emit_function(struct named_emitter *e, const struct named_query *query)
{
    buffer_append_char(e->out, '\n');
    emit_signature(e, query, "int ", ")\n{\n");
    emit_params(e, query);
    if (query->kind == NAMED_MANY) {
        buffer_append_string(e->out, "    void *objects;\n");
        emit_call(e, query, "int rv =");
    }
    if (query->n_params > 0 || query->kind == NAMED_MANY) {
        buffer_append_char(e->out, '\n');
    }
    if (query->kind == NAMED_MANY) {
        buffer_printf(e->out,
                      "    if (rv == ERROR_NONE) {\n        %s = objects;\n    }\n    return rv;\n",
                      query->row->name != NULL ? "ret_list->objects" : "*ret_values");
    } else {
        emit_call(e, query, "return");
    }
    buffer_append_string(e->out, "}\n");
}

void emit_named_source(struct arena *arena, const struct named_file *file, const char *prefix,
                       struct buffer *out)
{
    struct named_emitter e = {.arena = arena, .out = out};

    buffer_printf(out,
                  "/* Written by generate-database from %s: don't edit. */\n#include \"%s%s.h\"\n",
                  file->source.base, prefix, file->target);
    for (size_t i = 0; i < file->n_queries; i++) {
        const struct named_query *query = &file->queries[i];

        if (introduces_row(file, query)) {
            emit_row_table(&e, query);
        }
        emit_statement(memory_printf(arena, "stmt_%s", query->function), query->name,
                       query->statement, out);
        emit_function(&e, query);
    }
}
