#include "ctl/commands/frontends/port_list.h"

#include "ctl/io/format.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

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

bool port_list_take(const char **list, struct port_span *ret_span)
{
    char *end;

    ret_span->first = strtol(*list, &end, 10);
    ret_span->last = ret_span->first;
    if (end == *list) {
        return false;
    }
    if (*end == '-') {
        ret_span->last = strtol(end + 1, &end, 10);
    }
    *list = end + strspn(end, " ,");
    return 0 <= ret_span->first && ret_span->first <= ret_span->last && ret_span->last <= 65535;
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

bool port_list_contains(const char *list, long number)
{
    struct port_span span;

    while (port_list_take(&list, &span)) {
        if (span.first <= number && number <= span.last) {
            return true;
        }
    }
    return false;
}

bool port_list_overlap(const char *a, const char *b)
{
    struct port_span x;
    struct port_span y;

    while (port_list_take(&a, &x)) {
        for (const char *rest = b; port_list_take(&rest, &y);) {
            if (x.first <= y.last && y.first <= x.last) {
                return true;
            }
        }
    }
    return false;
}

bool port_list_is_same_entry(const json_t *a, const json_t *b)
{
    return member_is(a, "protocol", member_text(b, "protocol")) &&
           port_list_equal(member_text(a, "listen_port"), member_text(b, "listen_port"));
}

bool port_list_has_same_entries(const json_t *before, const json_t *record)
{
    const json_t *former = json_object_get(before, "ports");
    const json_t *ports = json_object_get(record, "ports");

    for (size_t i = 0; i < json_array_size(former); i++) {
        if (!port_list_is_same_entry(json_array_get(former, i), json_array_get(ports, i))) {
            return false;
        }
    }
    return true;
}
