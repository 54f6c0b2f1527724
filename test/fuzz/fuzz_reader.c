/* Reads the input as lbctl reads a file. What json_read() accepts must give the same values. */
#include "base/json_read.h"
#include "ctl/files/kinds.h"
#include "ctl/io/reader.h"

#include <stdint.h>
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The reader leaves most numbers as text. */
static bool is_same(json_t *expected, const json_t *value)
{
    const char *key;
    json_t *item;
    size_t i;

    if (json_is_number(expected) && json_is_string(value)) {
        return true;
    }
    if (!json_is_object(expected) && !json_is_array(expected)) {
        return json_equal(expected, value);
    }
    json_object_foreach(expected, key, item)
    {
        CHECK(is_same(item, json_object_get(value, key)));
    }
    json_array_foreach(expected, i, item)
    {
        CHECK(is_same(item, json_array_get(value, i)));
    }
    return value != NULL && json_typeof(expected) == json_typeof(value) &&
           json_object_size(expected) == json_object_size(value) &&
           json_array_size(expected) == json_array_size(value);
}

/* EXPECTED is the only document; NULL: the text isn't JSON. */
static int take_all(struct reader *reader, json_t *expected, struct lbstate_error *error)
{
    struct reader_item item;
    int rv;

    while ((rv = reader_next(reader, &item, error)) == LBSTATE_OK && item.type != READER_END) {
        json_t *warnings;
        struct input input;

        rv = reader_take(reader, &input, error);
        if (rv != LBSTATE_OK) {
            break;
        }
        CHECK(expected == NULL || is_same(expected, input.json));
        CHECK(input_line(&input, "backends[1].name") >= item.line);
        warnings = json_array();
        rv = fields_check(&input, file_kinds[FILE_KIND_LOAD_BALANCER].fields, warnings, error);
        CHECK(rv == LBSTATE_OK || rv == LBSTATE_INVALID);
        json_decref(warnings);
        input_close(&input);
    }
    return rv;
}

static int enter_all(struct reader *reader, struct lbstate_error *error)
{
    struct reader_item item;
    int rv;

    while ((rv = reader_next(reader, &item, error)) == LBSTATE_OK && item.type != READER_END) {
        if (item.type != READER_SCALAR) {
            reader_enter(reader);
            rv = enter_all(reader, error);
        }
        if (rv != LBSTATE_OK) {
            break;
        }
    }
    return rv;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct lbstate_error error;
    struct ctl ctl = {0};
    struct reader *reader;
    json_t *expected;
    int rv;

    if (size == 0) {
        return 0;
    }
    expected = json_read((const char *)data, size, JSON_REJECT_DUPLICATES, NULL);
    ctl.in = fmemopen((void *)(size_t)data, size, "r");
    CHECK(ctl.in != NULL && reader_new(&ctl, "-", &reader, &error) == LBSTATE_OK);
    rv = take_all(reader, expected, &error);
    if (rv == LBSTATE_OK) {
        CHECK(reader_rewind(reader, &error) == LBSTATE_OK);
        CHECK(enter_all(reader, &error) == LBSTATE_OK);
    } else {
        CHECK(rv == LBSTATE_INVALID && strstr(error.message, "standard input:") == error.message);
        CHECK(expected == NULL || strstr(error.message, "nested") != NULL);
    }
    reader_free(reader);
    fclose(ctl.in);
    json_decref(expected);
    return 0;
}
