/* The table at the end of doc/reference/convert.md. Losses and needless settings aren't in it: the
 * converter explains those where it meets them. */
#include "describe/describe.h"

#include "convert/settings.h"
#include "convert/name_list.h"

/* Leaves out the keywords in PRINTED. Returns the separator for a further list in the same cell. */
static const char *print_keywords(FILE *out, const char *list, const char *printed,
                                  const char *separator)
{
    while (*list != '\0') {
        const char *start = list;
        char keyword[64];

        snprintf(keyword, sizeof keyword, "%.*s", (int)name_list_next(&list), start);
        if (!name_in_list(keyword, printed)) {
            fprintf(out, "%s`%s`", separator, keyword);
            separator = ", ";
        }
    }
    return separator;
}

void describe_settings(FILE *out)
{
    fputs("| keepalived | HAProxy | lbstate |\n|---|---|---|\n", out);
    for (const struct convert_setting *row = convert_settings; row->verdict != CONVERT_UNJUDGED;
         row++) {
        const char *separator;

        if (row->verdict != CONVERT_CARRIED && row->verdict != CONVERT_STAYS) {
            continue;
        }
        fputs("|", out);
        print_keywords(out, row->keywords[DIALECT_KEEPALIVED], "", " ");
        fputs(" |", out);
        separator = print_keywords(out, row->keywords[DIALECT_HAPROXY], "", " ");
        print_keywords(out, row->keywords[DIALECT_OPTION], row->keywords[DIALECT_HAPROXY],
                       separator);
        fprintf(out, " | %s |\n", row->text);
    }
}
