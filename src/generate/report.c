#include "generate/report.h"

#include "generate/judge.h"
#include "generate/memory.h"
#include "generate/named.h"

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

void report_queries(struct generator *generator, struct buffer *out)
{
    buffer_printf(
        out,
        "Steps of SQLite's virtual machine, with %d and with %d unrelated rows in each table.\n\n"
        "%-64s %9s %9s  %s\n",
        JUDGE_ROWS_FEW, JUDGE_ROWS_MANY, "Statement", "few", "many", "Verdict");
    for_each(generator, append_line, out);
    for_each(generator, append_details, out);
}
