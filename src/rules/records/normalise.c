#include "rules/records/normalise.h"

#include "rules/ip.h"
#include "rules/text.h"

#include <string.h>

bool normalise_text(const char **text, struct arena *arena)
{
    const char *start;
    size_t size;

    if (*text == NULL) {
        *text = "";
        return true;
    }
    start = text_trim(*text, &size);
    if (size != strlen(*text)) {
        *text = arena_memdup(arena, start, size);
    }
    return *text != NULL;
}

bool normalise_address(const char **text, struct arena *arena)
{
    char canonical[IP_TEXT_SIZE];
    struct ip ip;

    if (!normalise_text(text, arena)) {
        return false;
    }
    if (ip_parse(*text, &ip)) {
        ip_format(&ip, canonical);
        if (strcmp(canonical, *text) != 0) {
            *text = arena_strdup(arena, canonical);
        }
    }
    return *text != NULL;
}

/* Removes white space around the elements of a list with commas. */
static bool normalise_list(const char **text, struct arena *arena)
{
    struct text_list list;
    const char *element;
    char *joined;
    size_t used = 0;
    bool first = true;

    if (*text == NULL) {
        *text = "";
        return true;
    }
    if (!text_has_space(*text)) {
        return true;
    }
    if (!text_list_init(&list, *text)) {
        return false;
    }
    joined = arena_alloc(arena, strlen(*text) + 1);
    if (joined != NULL) {
        while ((element = text_list_next(&list)) != NULL) {
            size_t size = strlen(element);

            if (!first) {
                joined[used++] = ',';
            }
            first = false;
            memcpy(joined + used, element, size);
            used += size;
        }
        joined[used] = '\0';
    }
    text_list_close(&list);
    *text = joined;
    return joined != NULL;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Returns the number at TEXT without its sign and leading zeros; TEXT if it isn't a number. */
static const char *skip_padding(const char *text)
{
    const char *p = text + (*text == '+');

    while (*p == '0' && is_digit(p[1])) {
        p++;
    }
    return is_digit(*p) ? p : text;
}

bool normalise_ports(const char **text, const struct string_map *stored, struct arena *arena)
{
    char *copy = NULL; /* Allocated when the first number changes. */
    const char *p;
    size_t used = 0;

    if (*text != NULL && string_map_get(stored, *text) != NULL) {
        return true;
    }
    if (!normalise_list(text, arena)) {
        return false;
    }
    for (p = *text; *p != '\0';) {
        const char *number = skip_padding(p);
        size_t size = strcspn(number, ",-");

        size += number[size] != '\0';
        if (number != p && copy == NULL) {
            copy = arena_strdup(arena, *text);
            if (copy == NULL) {
                return false;
            }
            used = (size_t)(p - *text);
        }
        if (copy != NULL) {
            memcpy(copy + used, number, size);
            used += size;
        }
        p = number + size;
    }
    if (copy != NULL) {
        copy[used] = '\0';
        *text = copy;
    }
    return true;
}

bool normalise_note_stored_ports(struct string_map *stored, const char *text, struct arena *arena)
{
    const char *canonical = text;

    return text == NULL || (normalise_ports(&canonical, stored, arena) &&
                            (canonical == text || string_map_set(stored, arena, text, "")));
}

void normalise_or_empty(const char **text)
{
    if (*text == NULL) {
        *text = "";
    }
}
