/* generate-database: see README.md of this folder. */
#include "generate/added.h"
#include "generate/client.h"
#include "generate/directive.h"
#include "generate/emit.h"
#include "generate/entity.h"
#include "generate/judge.h"
#include "generate/kind.h"
#include "generate/lexer.h"
#include "generate/memory.h"
#include "generate/named.h"
#include "generate/naming.h"
#include "generate/openapi.h"
#include "generate/output.h"
#include "generate/reader.h"
#include "generate/sql.h"
#include "generate/statement.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>

/* -- The report of the statements ------------------------------------------ */

typedef void (*query_fn)(const char *name, const struct query *query, struct buffer *out);

static void for_each_form(struct arena *arena, const char *name, const struct query *query,
                          query_fn act, struct buffer *out)
{
    act(name, query, out);
    for (; query->older != NULL; query = query->older) {
        act(memory_printf(arena, "%s until=%u", name, query->since), query->older, out);
    }
}

static void for_each(struct generator *generator, query_fn act, struct buffer *out)
{
    struct arena *arena = &generator->arena;

    for (size_t i = 0; i < generator->n_sources; i++) {
        for (size_t j = 0; j < generator->sources[i].n_entities; j++) {
            const struct entity *entity = &generator->sources[i].entities[j];

            for (size_t k = 0; k < entity->n_queries; k++) {
                for_each_form(arena,
                              memory_printf(arena, "%s.%s", entity->name, entity->queries[k].name),
                              &entity->queries[k], act, out);
            }
        }
    }
    for (size_t i = 0; i < generator->n_named_files; i++) {
        const struct named_file *file = &generator->named_files[i];

        for (size_t j = 0; j < file->n_queries; j++) {
            for_each_form(arena, file->queries[j].name, file->queries[j].statement, act, out);
        }
    }
}

static const char *verdict_of(const struct query *query)
{
    const struct statement *statement = query->statement;
    const struct exception *sort = statement != NULL ? &statement->sort : query->sort;

    if (query->grows) {
        return "grows, scan=allowed";
    }
    if (query->n_scans > 0 ||
        (statement != NULL && statement->scan.is_allowed && query->selects_columns)) {
        return "constant here, scan=allowed";
    }
    return sort != NULL && sort->is_allowed ? "constant, sort=allowed" : "constant";
}

static void append_line(const char *name, const struct query *query, struct buffer *out)
{
    if (query->steps_many == 0) { /* A statement of kind.h, of which only the plan is judged. */
        return;
    }
    buffer_printf(out, "%-64s %9d %9d  %s\n", name, query->steps_few, query->steps_many,
                  verdict_of(query));
}

static void append_details(const char *name, const struct query *query, struct buffer *out)
{
    buffer_printf(out, "\n%s\n    ", name);
    for (const char *c = query->sql; *c != '\0'; c++) {
        buffer_append_char(out, *c);
        if (*c == '\n') {
            buffer_append_string(out, "    ");
        }
    }
    buffer_printf(out, "\n    Plan: %s\n", query->plan[0] == '\0' ? "-" : query->plan);
}

/* Writes a table of all statements with their costs, then the SQL and plan of each. The statements
 * must have been checked. */
static void report_queries(struct generator *generator, struct buffer *out)
{
    buffer_printf(
        out,
        "Steps of SQLite's virtual machine, with %d and with %d unrelated rows in each table.\n\n"
        "%-64s %9s %9s  %s\n",
        JUDGE_ROWS_FEW, JUDGE_ROWS_MANY, "Statement", "few", "many", "Verdict");
    for_each(generator, append_line, out);
    for_each(generator, append_details, out);
}

/* -- The program ----------------------------------------------------------- */

struct options {
    const char *schema;
    const char *released; /* This and PREVIOUS are both NULL, or neither. */
    const char *previous;
    const char *output_dir; /* Either this or UPDATE is NULL. */
    const char *update;
    const char *source_prefix;
    const char *report;        /* NULL: no report. */
    const char *client_header; /* NULL: not wanted. */
    const char *client_source;
    const char *kinds;
    const char *openapi_template; /* This and OPENAPI are both NULL, or neither. */
    const char *openapi;
};

static const char usage[] =
    "Usage: generate-database --schema FILE --output-dir DIR [--source-prefix PREFIX]\n"
    "                         [--released DIR --previous VERSION]\n"
    "                         [--openapi-template FILE --openapi FILE]\n"
    "                         [--report FILE] [--client-header FILE]\n"
    "                         [--client-source FILE] [--kinds FILE] INPUT...\n"
    "       generate-database --schema FILE --released DIR --previous VERSION\n"
    "                         --update DIR INPUT...\n"
    "\n"
    "Writes a mapper pair (.h and .c) for each annotated header and for each file\n"
    "*.sql with named queries, after it has checked every statement against the schema.\n"
    "\n"
    "  --schema FILE          SQL that creates the tables\n"
    "  --released DIR         folder with the earlier schemas: schema-1.sql and so on\n"
    "  --previous VERSION     the one of them on which all statements must run, too\n"
    "  --output-dir DIR       folder for the mappers\n"
    "  --update DIR           only add the columns of new fields (tag schema=N) to the\n"
    "                         schema's file, and to update-N.sql in this folder\n"
    "  --openapi FILE         file for the OpenAPI document\n"
    "  --openapi-template FILE\n"
    "                         that document without the schemas of the structs\n"
    "  --source-prefix PREFIX text before the names in #include, such as entity/\n"
    "  --report FILE          file for a report with the cost and plan of each statement\n"
    "  --client-header FILE   file for the types and functions of liblbstate\n"
    "  --client-source FILE   file for their tables and definitions\n"
    "  --kinds FILE           file for the lists of the kinds, and their fields for lbctl\n"
    "  --help                 print this text\n";

/* Returns 0 to continue, else the exit status plus 1. */
static int read_options(int argc, char **argv, struct options *options)
{
    const struct {
        const char *name;
        const char **value;
    } files[] = {
        {"schema", &options->schema},
        {"released", &options->released},
        {"previous", &options->previous},
        {"output-dir", &options->output_dir},
        {"update", &options->update},
        {"openapi", &options->openapi},
        {"openapi-template", &options->openapi_template},
        {"source-prefix", &options->source_prefix},
        {"report", &options->report},
        {"client-header", &options->client_header},
        {"client-source", &options->client_source},
        {"kinds", &options->kinds},
    };
    struct option known[sizeof files / sizeof files[0] + 2] = {{"help", no_argument, NULL, 'h'}};
    int c;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        known[i + 1] = (struct option){files[i].name, required_argument, NULL, (int)i};
    }
    while ((c = getopt_long(argc, argv, "", known, NULL)) != -1) {
        if (c == 'h' || c == '?') {
            fputs(usage, c == 'h' ? stdout : stderr);
            return c == 'h' ? 1 : 2;
        }
        *files[c].value = optarg;
    }
    if (options->schema == NULL || (options->output_dir == NULL) == (options->update == NULL) ||
        optind == argc || (options->openapi == NULL) != (options->openapi_template == NULL) ||
        (options->released == NULL) != (options->previous == NULL) ||
        (options->previous != NULL && naming_number(options->previous) == 0)) {
        fputs(usage, stderr);
        return 2;
    }
    return 0;
}

static void load_source(struct generator *generator, struct source *source)
{
    struct buffer text = {0};
    const char *slash = strrchr(source->path, '/');
    struct location whole = {.file = source->path, .file_index = source->index};

    source->base = slash == NULL ? source->path : slash + 1;
    if (!output_read(source->path, &text)) {
        report(&generator->diagnostics, whole, "%s", strerror(errno));
    } else if (memchr(text.data == NULL ? "" : text.data, '\0', text.size) != NULL) {
        report(&generator->diagnostics, whole, "not a text file");
        buffer_reset(&text);
    }
    source->size = text.size;
    source->text = memory_copy(&generator->arena, text.data, text.size);
    buffer_close(&text);
}

static void read_source(struct generator *generator, struct source *source)
{
    size_t n_errors = generator->diagnostics.n_items;

    load_source(generator, source);
    lexer_run(generator, source);
    directive_read_all(generator, source);
    if (source->n_directives == 0 && generator->diagnostics.n_items == n_errors) {
        report(&generator->diagnostics,
               (struct location){.file = source->path, .file_index = source->index},
               "there are no directives");
        report_note(
            &generator->diagnostics,
            "add lines that begin with `//generate-database:mapper `, or don't pass this file");
    }
    reader_run(generator, source);
    entity_resolve_all(generator, source);
    statement_resolve_all(generator, source, n_errors);
}

/* Reads the N files at PATHS. */
static void read_inputs(struct generator *generator, char *const *paths, size_t n)
{
    generator->sources = memory_calloc(&generator->arena, n, sizeof *generator->sources);
    generator->named_files = memory_calloc(&generator->arena, n, sizeof *generator->named_files);
    for (size_t i = 0; i < n; i++) {
        const struct source source = {.path = paths[i], .index = (unsigned)i};
        const char *ending = strrchr(paths[i], '.');

        if (ending != NULL && strcmp(ending, ".sql") == 0) {
            struct named_file *file = &generator->named_files[generator->n_named_files++];

            file->source = source;
            load_source(generator, &file->source);
            named_read(generator, file);
        } else {
            generator->sources[generator->n_sources] = source;
            read_source(generator, &generator->sources[generator->n_sources++]);
        }
    }
}

/* Checks that no two headers have the same names, because the mappers would define them twice. */
static void check_across_sources(struct generator *generator)
{
    for (size_t i = 0; i < generator->n_sources; i++) {
        struct source *source = &generator->sources[i];

        for (size_t j = 0; j < i; j++) {
            struct source *other = &generator->sources[j];

            if (source->target.text != NULL && other->target.text != NULL &&
                strcmp(source->target.text, other->target.text) == 0) {
                report(&generator->diagnostics, source->target.at,
                       "duplicate target `%s`: %s has the same", source->target.text, other->path);
                report_note(&generator->diagnostics,
                            "choose another name, because both would write the same files");
            }
            for (size_t k = 0; k < source->n_entities; k++) {
                const struct entity *entity = &source->entities[k];

                if (source_find_entity(other, entity->name) != NULL) {
                    report(&generator->diagnostics, entity->at,
                           "duplicate entity `%s`: %s has the same", entity->name, other->path);
                    report_note(&generator->diagnostics,
                                "rename one, because both would define the same functions");
                }
            }
        }
    }
}

/* Checks the statements only if the table has no errors: theirs would have the same causes. */
static void judge_entity(struct generator *generator, struct sqlite3 *db, const char *schema,
                         struct entity *entity)
{
    size_t n_errors = generator->diagnostics.n_items;

    judge_table(generator, db, entity);
    if (generator->diagnostics.n_items > n_errors) {
        return;
    }
    sql_build(generator, entity);
    judge_queries(generator, db, schema, entity);
    judge_exceptions(generator, entity);
}

/* Checks all entities against the schema, and then adds what kinds of records have. The headers
 * must have no errors. */
static void judge_all(struct generator *generator, const char *schema, struct client *ret_client)
{
    struct sqlite3 *db = judge_open(generator, schema);

    if (db == NULL) {
        return;
    }
    for (size_t i = 0; i < generator->n_sources; i++) {
        for (size_t j = 0; j < generator->sources[i].n_entities; j++) {
            struct entity *entity = &generator->sources[i].entities[j];

            if (entity->table == NULL) {
                continue;
            }
            judge_entity(generator, db, schema, entity);
        }
    }
    client_resolve(generator, ret_client);
    for (size_t i = 0; i < ret_client->n_kinds && generator->diagnostics.n_items == 0; i++) {
        if (ret_client->kinds[i]->entity->table != NULL) {
            kind_build(generator, db, ret_client->kinds[i]);
        }
    }
    judge_close(db);
}

static void judge_added(struct generator *generator, const struct schemas *schemas,
                        const struct client *client)
{
    for (size_t i = 0; i < generator->n_sources; i++) {
        for (size_t j = 0; j < generator->sources[i].n_entities; j++) {
            added_judge(generator, schemas, client, &generator->sources[i].entities[j]);
        }
    }
}

/* Writes TEXT to PATH, unless that is NULL, and releases it. */
static bool finish_file(const char *path, struct buffer *text)
{
    bool good;

    if (buffer_failed(text)) {
        memory_exhausted();
    }
    good = path == NULL || output_write(path, text);
    buffer_close(text);
    return good;
}

static bool write_mappers(struct generator *generator, const struct options *options)
{
    bool good = true;

    for (size_t i = 0; i < 2 * generator->n_sources && good; i++) {
        const struct source *source = &generator->sources[i / 2];
        const bool is_header = i % 2 == 0;
        struct buffer text = {0};

        (is_header ? emit_header : emit_source)(generator, source, options->source_prefix, &text);
        good = finish_file(memory_printf(&generator->arena, "%s/%s.%c", options->output_dir,
                                         source->target.text, is_header ? 'h' : 'c'),
                           &text);
    }
    for (size_t i = 0; i < 2 * generator->n_named_files && good; i++) {
        const struct named_file *file = &generator->named_files[i / 2];
        const bool is_header = i % 2 == 0;
        struct buffer text = {0};

        (is_header ? emit_named_header : emit_named_source)(&generator->arena, file,
                                                            options->source_prefix, &text);
        good = finish_file(memory_printf(&generator->arena, "%s/%s.%c", options->output_dir,
                                         file->target, is_header ? 'h' : 'c'),
                           &text);
    }
    return good;
}

static bool write_report(struct generator *generator, const char *path)
{
    struct buffer text = {0};

    report_queries(generator, &text);
    return finish_file(path, &text);
}

/* PATH may be NULL. */
static bool write_client(struct generator *generator, const struct client *client, const char *path,
                         void (*emit)(struct arena *, const struct client *, struct buffer *))
{
    struct buffer text = {0};

    if (path != NULL) {
        emit(&generator->arena, client, &text);
    }
    return finish_file(path, &text);
}

/* Checks the statements and writes all outputs. False: an error was reported or printed. */
static bool generate(struct generator *generator, const struct options *options,
                     const struct schemas *schemas)
{
    struct client client = {0};
    struct buffer openapi = {0};
    bool good;

    judge_all(generator, options->schema, &client);
    if (generator->diagnostics.n_items == 0) {
        judge_added(generator, schemas, &client);
    }
    if (generator->diagnostics.n_items == 0) {
        named_judge_all(generator, schemas, &client);
    }
    if (generator->diagnostics.n_items == 0 && options->openapi != NULL) {
        openapi_make(generator, &client, options->openapi_template, &openapi);
    }
    good = generator->diagnostics.n_items == 0 && write_mappers(generator, options) &&
           write_client(generator, &client, options->client_header, emit_client_header) &&
           write_client(generator, &client, options->client_source, emit_client_source) &&
           write_client(generator, &client, options->kinds, emit_client_kinds) &&
           (options->openapi == NULL || output_write(options->openapi, &openapi)) &&
           (options->report == NULL || write_report(generator, options->report));
    buffer_close(&openapi);
    return good;
}

int main(int argc, char **argv)
{
    struct options options = {.source_prefix = ""};
    struct generator generator = {.diagnostics.arena = &generator.arena};
    struct schemas schemas;
    const int status = read_options(argc, argv, &options);
    bool good;

    if (status != 0) {
        return status - 1;
    }
    schemas = judge_list_schemas(&generator.arena, options.schema, options.released,
                                 options.previous != NULL ? naming_number(options.previous) : 0);
    read_inputs(&generator, argv + optind, (size_t)(argc - optind));
    check_across_sources(&generator);
    good = generator.diagnostics.n_items == 0 &&
           (options.update != NULL ? added_write_update(&generator, &schemas, options.update)
                                   : generate(&generator, &options, &schemas));
    diagnostics_print(&generator.diagnostics, stderr);
    arena_close(&generator.arena);
    return good ? 0 : 1;
}
