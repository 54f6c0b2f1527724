#include "ctl/io/field_changes.h"

#include "base/xalloc.h"
#include "ctl/io/format.h"
#include "ctl/io/json_text.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

static void append_json(struct buffer *out, const json_t *value)
{
    char *text = value != NULL ? xalloc_check(json_text(value, JSON_ENCODE_ANY)) : NULL;

    text_escape_string(out, text != NULL ? text : "");
    free(text);
}

static void append_field(struct buffer *out, const json_t *change)
{
    const char *field = member_text(change, "field");
    const json_t *before = json_object_get(change, "before");
    const json_t *after = json_object_get(change, "after");
    const bool is_by_daemon = json_object_get(change, "set_by_daemon") != NULL;
    const bool stays = after != NULL || is_by_daemon;

    buffer_append_string(out, before == NULL ? "    + " : stays ? "    ~ " : "    - ");
    text_escape_string(out, field);
    buffer_append_string(out, ": ");
    append_json(out, before);
    buffer_append_string(out, before != NULL && stays ? " -> " : "");
    append_json(out, after);
    buffer_append_string(out, is_by_daemon ? "(set by the daemon)\n" : "\n");
}

void field_changes_append(struct buffer *out, const json_t *changes)
{
    for (size_t i = 0; i < json_array_size(changes); i++) {
        append_field(out, json_array_get(changes, i));
    }
}
