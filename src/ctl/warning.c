#include "ctl/warning.h"

#include "ctl/io/text.h"

void warning_note(struct warning_parts *parts, const char *name)
{
    if (parts->n_parts++ == 0) {
        parts->first = name;
    }
}

bool warning_add(json_t *warnings, const char *kind, const struct warning_parts *parts,
                 const char *fault, const char *cure)
{
    struct buffer text = {0};

    if (parts->n_parts == 0) {
        return true;
    }
    buffer_printf(&text, "%s \"%s\"", kind, parts->first);
    if (parts->n_parts > 1) {
        buffer_printf(&text, " (and %zu more)", parts->n_parts - 1);
    }
    buffer_printf(&text, " %s. %s", fault, cure);
    return warning_add_text(warnings, &text);
}

bool warning_add_text(json_t *warnings, struct buffer *text)
{
    struct buffer escaped = {0};
    bool ok = !buffer_failed(text);

    if (ok && text->size > 0) {
        text_escape(&escaped, text->data, text->size);
        ok = json_array_append_new(warnings, json_string(buffer_string(&escaped))) == 0;
    }
    buffer_close(&escaped);
    buffer_close(text);
    return ok;
}
