#include "ctl/io/field_changes.h"

#include "ctl/io/format.h"
#include "ctl/io/json_text.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

/* Appends VALUE as JSON. Returns false if there is no memory. */
static bool append_value(struct buffer *out, const json_t *value)
{
    char *text = json_text(value, JSON_ENCODE_ANY);

    if (text == NULL) {
        return false;
    }
    text_escape_string(out, text);
    free(text);
    return true;
}

static bool append_field(struct buffer *out, const json_t *change)
{
    const char *field = member_text(change, "field");
    const json_t *before = json_object_get(change, "before");
    const json_t *after = json_object_get(change, "after");
    const bool is_by_daemon = json_object_get(change, "set_by_daemon") != NULL;
    const bool stays = after != NULL || is_by_daemon;
    bool ok;

    buffer_append_string(out, before == NULL ? "    + " : stays ? "    ~ " : "    - ");
    text_escape_string(out, field);
    buffer_append_string(out, ": ");
    ok = before == NULL || append_value(out, before);
    buffer_append_string(out, before != NULL && stays ? " -> " : "");
    ok = ok && (after == NULL || append_value(out, after));
    buffer_append_string(out, is_by_daemon ? "(set by the daemon)\n" : "\n");
    return ok;
}

bool field_changes_append(struct buffer *out, const json_t *changes)
{
    bool ok = true;

    for (size_t i = 0; ok && i < json_array_size(changes); i++) {
        ok = append_field(out, json_array_get(changes, i));
    }
    return ok;
}
