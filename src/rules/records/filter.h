/* filter.h - filters of lists, as in Incus.
 *
 *     [not] FIELD OPERATOR VALUE { (and|or) [not] FIELD OPERATOR VALUE }
 *
 * Clauses are evaluated from left to right, without precedence. `not` may have any case; `and`,
 * `or` and the operators `eq` and `ne` must be in lower case. A value with blanks must be in double
 * quotes. A field is a path of names with dots:
 *
 *   config.user.foo   a key of a map. If the map doesn't have it, the part before the first dot
 *                     may be abbreviated (config.u.foo), and the first matching key is used. The
 *                     value is "" if no key matches.
 *   backends.name     leads through a list: a clause holds if it does for any element. `not`
 *                     negates the whole clause.
 *
 * The type of the field decides how VALUE is compared. For a string, VALUE is a regular expression
 * that ignores case and must match the whole string, unless it has a ^ or a $; with a comma, VALUE
 * is a list, one of whose elements must be equal. Booleans and numbers are compared by value, lists
 * of strings with a JSON array.
 *
 * Regular expressions are POSIX extended ones in the C locale, with common additions of Go: \d, \D,
 * (?:, and *? +? ??. Bracket expressions have no escapes, and . is one byte. If VALUE isn't a
 * regular expression, it is compared as it is. So are regular expressions that could use too much
 * memory: those with references, and those whose repetitions expand to more than
 * FILTER_EXPANDED_MAX bytes. Strings of more than FILTER_TEXT_MAX bytes never match.
 *
 * A filter is checked against the fields of the type of record, so errors don't depend on the
 * records of the list. */
#ifndef LBSTATE_RULES_FILTER_H
#define LBSTATE_RULES_FILTER_H

#include "base/error.h"
#include "mapper/json_type.h"
#include "rules/ip.h"

#include <stdbool.h>
#include <stddef.h>

#define FILTER_CLAUSES_MAX  128
#define FILTER_REGEXP_MAX   256 /* Bytes of a value with special characters. */
#define FILTER_EXPANDED_MAX 2048
#define FILTER_TEXT_MAX     4096

enum filter_type {
    FILTER_STRING,
    FILTER_BOOL,
    FILTER_INTEGER,
    FILTER_STRINGS, /* A list of strings. */
    FILTER_MAP,     /* A map from strings to strings. */
    FILTER_OBJECTS, /* A list of records. */
};

/* A member of a record's JSON. A table ends with a zeroed entry. */
struct filter_field {
    const char *name; /* NULL: the entry stands for all of MEMBERS. */
    enum filter_type type;
    const struct json_type *members; /* With a name: those of the items of FILTER_OBJECTS. */
};

struct filter;

/* Parses TEXT. FIELDS are borrowed. *RET_FILTER is NULL if TEXT is NULL or has no clause.
 * ERROR_INVALID in Incus' words: `Invalid filter: clause has no operator`, `Invalid type "invalid"
 * for field "foo"`, ... */
MUST_CHECK int filter_parse(const char *text, const struct filter_field *fields,
                            struct filter **ret_filter, struct error *error);
void filter_close(struct filter *filter);

/* True: the string FIELD of a matching record can have only the address RET_IP, given that it has
 * an address in canonical form. The record must still be checked with filter_match(). FILTER may be
 * NULL. */
bool filter_requires_address(const struct filter *filter, const char *field, struct ip *ret_ip);

/* Decides whether the filter matches the record whose JSON is TEXT. */
MUST_CHECK int filter_match(const struct filter *filter, const char *text, size_t size,
                            bool *ret_matches, struct error *error);

#endif
