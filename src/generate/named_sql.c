#include "generate/named.h"

#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

struct maker {
    struct arena *arena;
    const struct named_query *query;
    struct named_sql sql;
    size_t n_offsets;
    struct buffer text;
};

struct named_value *named_find_param(const struct named_query *query, const struct sql_token *token)
{
    for (size_t i = 0; token->kind == SQL_PARAM && i < query->n_params; i++) {
        if (strcmp(query->params[i].name, token->text + 1) == 0) {
            return &query->params[i];
        }
    }
    return NULL;
}

/* Returns TEXT with the words of KIND in place of $T, $K, $N and $P. */
static const char *replace_marks(struct arena *arena, const char *text,
                                 const struct client_type *kind)
{
    static const char marks[] = "TKNP";
    const char *const values[] = {kind->entity->table, kind->api_name,
                                  naming_replace(arena, kind->noun, '_', " "),
                                  naming_replace(arena, kind->nouns, '_', " ")};
    struct buffer out = {0};

    for (const char *c = text; *c != '\0'; c++) {
        if (c[0] == '$' && c[1] != '\0' && strchr(marks, c[1]) != NULL) {
            buffer_append_string(&out, values[strchr(marks, *++c) - marks]);
        } else {
            buffer_append_char(&out, *c);
        }
    }
    return memory_from_buffer(arena, &out);
}

/* KIND is NULL outside of braces. */
static void add(struct maker *m, struct sql_token token, const struct client_type *kind)
{
    const struct named_value *param = named_find_param(m->query, &token);

    if (kind != NULL) {
        token.text = replace_marks(m->arena, token.text, kind);
    }
    buffer_append_string(&m->text, m->text.size == 0 ? "" : token.gap);
    *MEMORY_APPEND(m->arena, m->sql.tokens, m->sql.n_tokens) = token;
    *MEMORY_APPEND(m->arena, m->sql.offsets, m->n_offsets) = m->text.size;
    if (param != NULL) {
        const unsigned number = (unsigned)(param - m->query->params) + 1;

        buffer_printf(&m->text, "?%u", number);
        m->sql.n_params = number > m->sql.n_params ? number : m->sql.n_params;
    } else {
        buffer_append_string(&m->text, token.text);
    }
}

/* Adds the tokens after OPENING, which is a brace or the semicolon, up to the mark END. Returns that. */
static const struct sql_token *add_part(struct maker *m, const struct sql_token *opening,
                                        const char *end, const struct client_type *kind)
{
    const struct sql_token *token = opening + 1;

    for (; !sql_token_is(token, end); token++) {
        struct sql_token copy = *token;

        if (token == opening + 1) {
            copy.gap = "\n";
        }
        add(m, copy, kind);
    }
    return token;
}

struct named_sql named_make_sql(struct arena *arena, const struct named_query *query,
                                const struct named_variant *variant,
                                const struct client_type *const *kinds, size_t n_kinds)
{
    const struct sql_token *end = variant->tokens + variant->n_tokens;
    struct maker m = {.arena = arena, .query = query};

    for (const struct sql_token *token = variant->tokens; token < end; token++) {
        if (!sql_token_is(token, "{")) {
            add(&m, *token, NULL);
            continue;
        }
        for (size_t i = 0; i < n_kinds; i++) {
            const struct sql_token *semicolon = add_part(&m, token, ";", kinds[i]);

            if (i + 1 < n_kinds) {
                add_part(&m, semicolon, "}", NULL);
            }
        }
        while (!sql_token_is(token, "}")) {
            token++;
        }
    }
    m.sql.text = memory_from_buffer(arena, &m.text);
    return m.sql;
}
