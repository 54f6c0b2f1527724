/* emit_text.h - text for both files of a mapper: lines that are broken like clang-format does it,
 * and signatures of functions. */
#ifndef LBSTATE_GENERATE_EMIT_TEXT_H
#define LBSTATE_GENERATE_EMIT_TEXT_H

#include "base/buffer.h"
#include "generate/model.h"

/* HEAD, the items separated by ", ", and TAIL. A line with more than 100 characters is broken
 * before an item, which is aligned with the first item. */
struct emit_list {
    const char *head;
    const char **items;
    size_t n_items;
    const char *tail;
};

void emit_list(const struct emit_list *list, struct buffer *out);

/* Writes TEXT as a block comment of up to 80 columns. */
void emit_comment(const char *text, struct buffer *out);

/* Writes the struct db_stmt of QUERY. LABEL is its name in the metrics. */
void emit_statement(const char *variable, const char *label, const struct query *query,
                    struct buffer *out);

/* Returns the declaration of an argument, such as `int64_t network_id`. */
const char *emit_argument(struct arena *arena, const struct member *member);

/* These functions write a signature and TAIL, which is ";\n" or "\n". */
void emit_constructor_signature(struct arena *arena, const struct entity *entity,
                                const struct statement *statement, const char *tail,
                                struct buffer *out);
void emit_method_signature(struct arena *arena, const struct entity *entity,
                           const struct method *method, const char *tail, struct buffer *out);
void emit_to_json_signature(struct arena *arena, const char *name, const struct entity *entity,
                            const char *tail, struct buffer *out);

/* Returns the name of a struct's JSON in a version of the API: "shape_v2_0", or "shape" if VERSION
 * is NULL or the struct has no versions. */
const char *emit_json_name(struct arena *arena, const struct entity *entity, const char *version);

/* True: the method has an argument `now`. */
bool emit_takes_time(const struct entity *entity, enum method_kind kind);

/* True: this column is the first in SOURCE with its struct and marshal=yes, so the codec is written
 * for it. */
bool emit_needs_codec(const struct source *source, size_t entity, size_t column);

/* True: the statement gets a function that makes a selector. */
bool emit_is_selection(const struct statement *statement);

#endif
