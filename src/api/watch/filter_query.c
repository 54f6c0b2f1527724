#include "api/watch/filter_query.h"

#include "api/query.h"

#include <string.h>

#define PARAMETER_SIZE_MAX 255 /* Bytes. */

/* Adds the kinds in TEXT to the bits at DATA. An empty value adds none. */
static int add_kinds(const char *text, void *data, struct error *error)
{
    unsigned *kinds = data;

    if (text[0] == '\0') {
        return ERROR_NONE;
    }
    for (;;) {
        size_t size = strcspn(text, ",");
        enum record_kind kind;

        if (!record_kind_parse(text, size, &kind)) {
            return query_refuse(error, "kind", "expected " KINDS_TEXT ", or several with commas");
        }
        *kinds |= 1U << kind;
        if (text[size] == '\0') {
            return ERROR_NONE;
        }
        text += size + 1;
    }
}

int filter_query_get(const struct http_request *http, const char *name, const char **ret_value,
                     struct error *error)
{
    const char *value = http_query_get(http, name);

    if (value != NULL && strlen(value) > PARAMETER_SIZE_MAX) {
        return query_refuse(error, name, "expected at most 255 bytes");
    }
    *ret_value = value == NULL || value[0] == '\0' ? NULL : value;
    return ERROR_NONE;
}

int filter_query_read(const struct http_request *http, const char *known,
                      struct record_filter *filter, struct error *error)
{
    unsigned kinds = 0;
    const struct query_list kind_list = {"kind", add_kinds, &kinds};
    int rv = query_check_with_list(http, known, &kind_list, error);

    if (rv == ERROR_NONE) {
        rv = filter_query_get(http, "project", &filter->project, error);
    }
    if (rv == ERROR_NONE) {
        rv = filter_query_get(http, "network", &filter->network, error);
    }
    filter->kinds = kinds != 0 ? kinds : RECORD_KINDS_ALL;
    return rv;
}
