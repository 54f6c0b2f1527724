/* field_rules.h - what the JSON Schema says about each field, besides its type.
 *
 * The daemon doesn't read these rows. test/integration/apply_schema.py compares them with its checks. */
#ifndef LBSTATE_DESCRIBE_FIELD_RULES_H
#define LBSTATE_DESCRIBE_FIELD_RULES_H

#include <stdbool.h>

struct field_form {
    const char *pattern;  /* For a string. */
    const char *expected; /* The same for people. */
    int high;             /* A number is 1 to HIGH; 0: it is invalid. */
};

struct field_rule {
    const char *parent; /* A kind or a list; NULL: any. */
    const char *name;
    const char *meaning;
    bool is_required;
    const char *words;             /* The only values, with blanks between them; may be NULL. */
    const struct field_form *form; /* May be NULL. */
    int n_items_max;               /* Of a list; 0: no limit. */
};

/* NULL: the field has no row. */
const struct field_rule *field_rule_find(const char *parent, const char *name);

#endif
