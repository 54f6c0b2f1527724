#include "rules/records/record_size.h"

#include "rules/records/record_json.h"

/* Maximum number of bytes that the names of a record's members take. */
#define NAMES_SIZE 100

/* TYPE is NULL if RECORD is a config. */
static int measure(const struct json_type *type, const void *record, size_t *ret_size,
                   struct error *error)
{
    struct buffer buffer = {0};
    struct json_writer w;
    int rv = ERROR_NONE;

    json_writer_init(&w, &buffer, false);
    if (type == NULL) {
        json_write_map(&w, record);
    } else {
        record_write_values(&w, type, record);
    }
    if (buffer_failed(&buffer)) {
        rv = error_no_memory(error);
    } else {
        *ret_size = buffer.size + NAMES_SIZE;
    }
    buffer_close(&buffer);
    return rv;
}

int record_check_size(const struct json_type *type, const void *current, const void *changed,
                      struct error *error)
{
    size_t size_before = 0;
    size_t size = 0;
    int rv = measure(type, changed, &size, error);

    if (rv != ERROR_NONE || size <= RECORD_SIZE_MAX) {
        return rv;
    }
    if (current != NULL) {
        rv = measure(type, current, &size_before, error);
    }
    if (rv == ERROR_NONE && size > size_before) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The record would have %zu bytes as JSON, but at most %d are possible",
                         size, RECORD_SIZE_MAX);
    }
    return rv;
}

int record_check_config(const struct string_map *current, const struct string_map *changed,
                        struct error *error)
{
    return record_check_size(NULL, current, changed, error);
}
