/* rule_text.h - expands the .nft files of src/traffic to text for nft. Pure functions.
 *
 * An .nft file has nft's syntax, with these additions. A line's *body* is the lines that are
 * indented below it.
 *
 *   $name, ${name}       a placeholder, from `define`, from `for`, or from rule_text_define()
 *   $NAME, ${NAME + 1}   a number, from the macros of the headers in src/traffic
 *   define name = TEXT   defines a placeholder for the rest of the body or file, and for what that
 *                        includes. TEXT is expanded at each use
 *   define name = A || B defines a placeholder as A for IPv4, and as B for IPv6
 *   define name:         gives its body a name
 *   include name         writes a named body, or a "folder/file.nft"
 *   if $name:            writes its body unless the placeholder is empty; `if not` is the opposite
 *   for a b in WORDS:    writes its body for each two words. WORDS may be one placeholder from C
 *   for each family:     writes its body for IPv4, and then for IPv6
 *
 * Any other line that depends on the family is also written twice, with its body, unless an outer
 * line has chosen the family. So `chain count_$ip {` makes two chains. A table may have only one
 * family. Then nothing is written for the other, so `if $is_ipv4:` also asks whether it has IPv4.
 *
 * A body that isn't written is still expanded, so any expansion finds each unknown name. */
#ifndef LBSTATE_TRAFFIC_RULE_TEXT_H
#define LBSTATE_TRAFFIC_RULE_TEXT_H

#include "base/buffer.h"
#include "base/error.h"

/* The lines of all .nft files, from embed_rules.sh: a `define` for each file, then tables.nft. */
extern const struct rule_line {
    int depth; /* The indentation. -1 ends the array. */
    enum { RULE_TEXT, RULE_DEFINE, RULE_INCLUDE, RULE_IF, RULE_IF_NOT, RULE_FOR } kind;
    const char *names; /* The names that a `define` or `for` introduces. */
    const char *text;
    const char *ipv6_text; /* NULL: TEXT is for both families. */
} rule_lines[];

extern const struct rule_number {
    const char *expression; /* NULL ends the array. */
    long long value;
} rule_numbers[];

/* Appends the placeholder NAME with the value TEXT to VALUES. Until the next call, the caller may
 * extend the value with buffer_printf() on VALUES. Placeholders in a value aren't expanded. */
void rule_text_define(struct buffer *values, const char *name, const char *text);

/* Appends the expansion of LINES to OUT. ONLY_FAMILY is 4, 6, or 0 for both.
 * ERROR_NOT_FOUND: a name is unknown. */
MUST_CHECK int rule_text_expand(const struct rule_line *lines, struct buffer *values,
                                int only_family, struct buffer *out, struct error *error);

#endif
