#include "ctl/commands/mention.h"

#include "base/xalloc.h"
#include "ctl/advice.h"
#include "ctl/io/text.h"

#define NAMES_MAX 8

bool mention_add(struct mention *mention)
{
    if (++mention->n > NAMES_MAX) {
        return false;
    }
    buffer_append_string(&mention->text, mention->n > 1 ? ", " : "");
    return true;
}

void mention_append(struct buffer *out, struct mention *mention)
{
    buffer_append_string(out, xalloc_string(&mention->text));
    if (mention->n > NAMES_MAX) {
        buffer_printf(out, " and %zu more", mention->n - NAMES_MAX);
    }
}

void mention_warn(const struct ctl *ctl, struct mention *mention, const char *before,
                  const char *after)
{
    if (mention->n > 0 && advice_is_wanted(ctl)) {
        struct buffer line = {0};

        buffer_append_string(&line, before);
        mention_append(&line, mention);
        buffer_append_string(&line, after);
        text_print_line(ctl->err, "Warning", xalloc_string(&line));
        buffer_close(&line);
    }
    buffer_close(&mention->text);
    mention->n = 0;
}
