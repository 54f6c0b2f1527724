#include "test/fuzz/convert_text.h"

#include "convert/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(CONDITION)                                                                           \
    do {                                                                                           \
        if (!(CONDITION)) {                                                                        \
            fprintf(stderr, "%s:%d: %s does not hold\n", __FILE__, __LINE__, #CONDITION);          \
            abort();                                                                               \
        }                                                                                          \
    } while (0)

static int read_text(void *data, const char *path, struct buffer *bytes, struct buffer *identity,
                     struct error *error)
{
    const struct buffer *text = data;

    (void)error;
    buffer_append_string(identity, path);
    if (strcmp(path, "main") == 0) {
        buffer_append(bytes, text->data, text->size);
    } else {
        buffer_append_string(bytes, "real_server 192.0.2.9 80 {\n}\n");
    }
    return ERROR_NONE;
}

static void match_itself(void *data, const char *pattern, struct buffer *paths)
{
    (void)data;
    if (strchr(pattern, '*') == NULL) {
        buffer_append(paths, pattern, strlen(pattern) + 1);
    }
}

static int resolve_name(void *data, const char *name, struct buffer *addresses, struct error *error)
{
    (void)data;
    if (name[0] == 'x') {
        return error_set(error, ERROR_NOT_FOUND, "No such name");
    }
    buffer_append_string(addresses, "192.0.2.7,2001:db8::7");
    return ERROR_NONE;
}

/* Returns new records, or NULL. */
static json_t *convert(const struct convert_options *options, struct buffer *text)
{
    const struct convert_io io = {text, read_text, match_itself, resolve_name};
    struct error error = ERROR_INIT;
    struct convert_result result;
    bool is_refused = false;
    json_t *records;

    CHECK(convert_check_options(options, &error) == ERROR_NONE);
    if (convert_files(options, &io, &result, &error) != ERROR_NONE) {
        CHECK(error.code == ERROR_INVALID && error.message[0] != '\0');
        return NULL;
    }
    for (const struct convert_note *note = result.notes; note != NULL; note = note->next) {
        CHECK(note->line > 0 && note->last_line >= note->line && note->text[0] != '\0');
        CHECK(note->verdict != CONVERT_UNSAFE || options->accepted.n_items == 0);
        is_refused |= note->verdict >= CONVERT_UNSAFE;
    }
    CHECK(result.n_statements[CONVERT_UNJUDGED] == 0);
    CHECK(is_refused ? result.records == NULL : json_array_size(result.records) >= 2);
    records = json_incref(result.records);
    convert_result_close(&result);
    return records;
}

void convert_text(const char *head, const char *vip, const uint8_t *data, size_t size)
{
    const char *file = "main";
    struct convert_options options = {.files = {&file, 1},
                                      .vips = {&vip, vip != NULL},
                                      .source = "node",
                                      .config_id = "a",
                                      .prefix = "/usr"};
    struct buffer text = {0};
    json_t *lenient;
    json_t *strict;

    options.local_files = size % 2 == 0 ? "local" : NULL;
    buffer_append_string(&text, head);
    buffer_append(&text, data, size);
    strict = convert(&options, &text);
    options.accepted = (struct convert_list){convert_losses + 1, LOSS_MAX - 1};
    lenient = convert(&options, &text);
    CHECK(strict == NULL || json_equal(strict, lenient));
    json_decref(strict);
    json_decref(lenient);
    buffer_close(&text);
}
