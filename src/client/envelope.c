#include "client/envelope.h"

#include "base/json_skip.h"
#include "client/fail.h"

#include <jansson.h>
#include <string.h>

/* The position of the scan; NEXT is END when all was read. */
struct scan {
    char *next;
    char *end;
};

struct slice {
    char *data; /* NULL: absent. */
    size_t size;
};

static void skip_blanks(struct scan *scan)
{
    while (scan->next < scan->end && memchr(" \t\r\n", *scan->next, 4) != NULL) {
        scan->next++;
    }
}

static bool skip_char(struct scan *scan, char c)
{
    skip_blanks(scan);
    if (scan->next == scan->end || *scan->next != c) {
        return false;
    }
    scan->next++;
    return true;
}

/* The next character must open a string, an object or an array. */
static bool skip_enclosed(struct scan *scan)
{
    struct json_skip skip = {0};
    char *next = scan->next;

    do {
        json_skip_byte(&skip, *next++);
    } while (next < scan->end && json_skip_is_inside(&skip));
    scan->next = next;
    return !json_skip_is_inside(&skip);
}

static bool skip_word(struct scan *scan)
{
    char *start = scan->next;

    while (scan->next < scan->end && memchr(",}] \t\r\n", *scan->next, 7) == NULL) {
        scan->next++;
    }
    return scan->next > start;
}

static bool scan_value(struct scan *scan, struct slice *ret_slice)
{
    char *start;
    bool ok;

    skip_blanks(scan);
    if (scan->next == scan->end) {
        return false;
    }
    start = scan->next;
    ok = *start == '"' || *start == '{' || *start == '[' ? skip_enclosed(scan) : skip_word(scan);
    if (!ok) {
        return false;
    }
    *ret_slice = (struct slice){start, (size_t)(scan->next - start)};
    return true;
}

static bool slice_is(const struct slice *slice, const char *text)
{
    return slice->data != NULL && slice->size == strlen(text) &&
           memcmp(slice->data, text, slice->size) == 0;
}

/* Decodes a JSON string into OUT. Any other value gives "". */
static void copy_string(const struct slice *slice, char *out, size_t out_size)
{
    json_t *value = NULL;

    if (slice->data != NULL) {
        value = json_loadb(slice->data, slice->size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    client_copy_text(out, out_size, json_string_value(value));
    json_decref(value);
}

bool envelope_parse(char *text, size_t size, struct envelope *ret_envelope)
{
    struct scan scan = {text, text + size};
    struct slice type = {NULL, 0};
    struct slice error = {NULL, 0};
    struct slice metadata = {NULL, 0};
    struct slice key;
    struct slice value;

    if (!skip_char(&scan, '{')) {
        return false;
    }
    do {
        if (!scan_value(&scan, &key) || key.data[0] != '"' || !skip_char(&scan, ':') ||
            !scan_value(&scan, &value)) {
            return false;
        }
        if (slice_is(&key, "\"type\"")) {
            type = value;
        } else if (slice_is(&key, "\"error\"")) {
            error = value;
        } else if (slice_is(&key, "\"metadata\"")) {
            metadata = value;
        }
    } while (skip_char(&scan, ','));
    if (!skip_char(&scan, '}')) {
        return false;
    }
    skip_blanks(&scan);
    if (scan.next != scan.end || type.data == NULL || type.data[0] != '"') {
        return false;
    }
    ret_envelope->is_error = slice_is(&type, "\"error\"");
    copy_string(&error, ret_envelope->error, sizeof ret_envelope->error);
    ret_envelope->metadata = metadata.data;
    ret_envelope->metadata_size = metadata.size;
    if (metadata.data != NULL) {
        metadata.data[metadata.size] = '\0';
    }
    return true;
}
