#include "ctl/warning.h"

#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

void warning_note(struct warning_parts *parts, const char *name)
{
    if (parts->n_parts++ == 0) {
        parts->first = name;
    }
}

void warning_add(json_t *warnings, const char *kind, const struct warning_parts *parts,
                 const char *fault, const char *cure)
{
    struct buffer text = {0};

    if (parts->n_parts == 0) {
        return;
    }
    buffer_printf(&text, "%s \"%s\"", kind, parts->first);
    if (parts->n_parts > 1) {
        buffer_printf(&text, " (and %zu more)", parts->n_parts - 1);
    }
    buffer_printf(&text, " %s. %s", fault, cure);
    warning_add_text(warnings, &text);
}

void warning_add_text(json_t *warnings, struct buffer *text)
{
    struct buffer escaped = {0};

    xalloc_check_buffer(text);
    if (text->size > 0) {
        text_escape(&escaped, text->data, text->size);
        xjson_append(warnings, json_string(xalloc_string(&escaped)));
    }
    buffer_close(&escaped);
    buffer_close(text);
}
