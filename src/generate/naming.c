#include "generate/naming.h"

#include "generate/memory.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static bool ends_with(const char *text, size_t size, const char *suffix)
{
    size_t suffix_size = strlen(suffix);

    return size >= suffix_size && memcmp(text + size - suffix_size, suffix, suffix_size) == 0;
}

const char *naming_snake(struct arena *arena, const char *text, size_t size)
{
    struct buffer buffer = {0};

    if (size == 0 || !isupper((unsigned char)text[0])) {
        return NULL;
    }
    for (size_t i = 0; i < size; i++) {
        bool next_is_lower = i + 1 < size && islower((unsigned char)text[i + 1]);

        if (!isalnum((unsigned char)text[i])) {
            buffer_close(&buffer);
            return NULL;
        }
        /* Several capitals are one word, but the last one starts the next word if a small letter
         * follows. */
        if (i > 0 && isupper((unsigned char)text[i]) &&
            (!isupper((unsigned char)text[i - 1]) || next_is_lower)) {
            buffer_append_char(&buffer, '_');
        }
        buffer_append_char(&buffer, (char)tolower((unsigned char)text[i]));
    }
    return memory_from_buffer(arena, &buffer);
}

const char *naming_pascal(struct arena *arena, const char *name)
{
    struct buffer buffer = {0};

    while (*name != '\0') {
        size_t size = strcspn(name, "_");

        if (size == 2 && memcmp(name, "id", 2) == 0) {
            buffer_append_string(&buffer, "ID");
        } else if (size > 0) {
            buffer_append_char(&buffer, (char)toupper((unsigned char)name[0]));
            buffer_append(&buffer, name + 1, size - 1);
        }
        name += size;
        name += *name == '_';
    }
    return memory_from_buffer(arena, &buffer);
}

static void append_plural(struct buffer *buffer, const char *part, size_t size)
{
    char before_last = size > 1 ? part[size - 2] : '\0';

    if (ends_with(part, size, "ty") || ends_with(part, size, "ly") ||
        ends_with(part, size, "config")) {
        buffer_append(buffer, part, size);
    } else if (ends_with(part, size, "ch") || ends_with(part, size, "sh") ||
               ends_with(part, size, "ss")) {
        buffer_append(buffer, part, size);
        buffer_append_string(buffer, "es");
    } else if (ends_with(part, size, "y") && before_last != '\0' &&
               strchr("aeiou", before_last) == NULL) {
        buffer_append(buffer, part, size - 1);
        buffer_append_string(buffer, "ies");
    } else {
        buffer_append(buffer, part, size);
        buffer_append_char(buffer, 's');
    }
}

const char *naming_plural(struct arena *arena, const char *name)
{
    struct buffer buffer = {0};

    for (;;) {
        size_t size = strcspn(name, "_");

        append_plural(&buffer, name, size);
        if (name[size] == '\0') {
            return memory_from_buffer(arena, &buffer);
        }
        buffer_append_char(&buffer, '_');
        name += size + 1;
    }
}

const char *naming_replace(struct arena *arena, const char *text, char from, const char *to)
{
    struct buffer result = {0};

    for (const char *c = text; *c != '\0'; c++) {
        buffer_append(&result, *c == from ? to : c, *c == from ? strlen(to) : 1);
    }
    return memory_from_buffer(arena, &result);
}

const char *naming_singular(struct arena *arena, const char *name)
{
    size_t size = strlen(name);

    if (ends_with(name, size, "ies")) {
        return memory_printf(arena, "%.*sy", (int)(size - strlen("ies")), name);
    }
    if (ends_with(name, size, "ches") || ends_with(name, size, "shes") ||
        ends_with(name, size, "sses")) {
        return memory_copy(arena, name, size - strlen("es"));
    }
    return memory_copy(arena, name, size - (ends_with(name, size, "s") ? 1 : 0));
}

const char *naming_title(struct arena *arena, const char *name)
{
    return memory_printf(arena, "%c%s", (char)toupper((unsigned char)name[0]),
                         naming_replace(arena, name + 1, '_', " "));
}

const char *naming_macro(struct arena *arena, const char *text)
{
    char *macro = memory_copy(arena, text, strlen(text));

    for (char *c = macro; *c != '\0'; c++) {
        *c = (char)(isalnum((unsigned char)*c) ? toupper((unsigned char)*c) : '_');
    }
    return macro;
}

bool naming_is_snake(const char *name)
{
    if (!islower((unsigned char)name[0])) {
        return false;
    }
    for (const char *c = name; *c != '\0'; c++) {
        if (!islower((unsigned char)*c) && !isdigit((unsigned char)*c) && *c != '_') {
            return false;
        }
    }
    return true;
}

unsigned naming_number(const char *text)
{
    const size_t size = strspn(text, "0123456789");

    return size <= 3 && text[0] != '0' && text[size] == '\0' ? (unsigned)strtoul(text, NULL, 10)
                                                             : 0;
}
