#include "ctl/commands/port_list.h"

#include <ctype.h>

struct cursor {
    const char *next;
    bool in_number;
};

static bool is_padding(const struct cursor *cursor)
{
    const char *p = cursor->next;

    return isspace((unsigned char)*p) ||
           (!cursor->in_number && (*p == '+' || (*p == '0' && isdigit((unsigned char)p[1]))));
}

/* Returns the next character of the canonical spelling; NUL at the end. */
static char take(struct cursor *cursor)
{
    char c;

    while (is_padding(cursor)) {
        cursor->next++;
    }
    c = *cursor->next;
    cursor->next += c != '\0';
    cursor->in_number = c != ',' && c != '-';
    return c;
}

void port_list_append(struct buffer *out, const char *list)
{
    struct cursor cursor = {.next = list};

    for (char c = take(&cursor); c != '\0'; c = take(&cursor)) {
        buffer_append_char(out, c);
    }
}

bool port_list_equal(const char *a, const char *b)
{
    struct cursor first = {.next = a};
    struct cursor second = {.next = b};

    for (char c = take(&first); c == take(&second); c = take(&first)) {
        if (c == '\0') {
            return true;
        }
    }
    return false;
}
