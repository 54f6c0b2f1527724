/* filter_pattern.h - compares strings with the value of a filter. */
#ifndef LBSTATE_RULES_FILTER_PATTERN_H
#define LBSTATE_RULES_FILTER_PATTERN_H

#include "base/error.h"

#include <regex.h>
#include <stdbool.h>

struct filter_pattern {
    const char *text; /* The value; borrowed. */
    bool is_regexp;
    regex_t regexp; /* Set if is_regexp. */
};

/* Prepares the comparison with TEXT. ERROR_INVALID: TEXT is longer than FILTER_REGEXP_MAX. */
MUST_CHECK int filter_pattern_init(struct filter_pattern *pattern, const char *text,
                                   struct error *error);
void filter_pattern_close(struct filter_pattern *pattern);

/* Returns whether VALUE matches. Without memory sets *NO_MEMORY and returns false. */
bool filter_pattern_matches(const struct filter_pattern *pattern, const char *value,
                            bool *no_memory);

#endif
