#include "ctl/io/text.h"

#include "base/utf8.h"

#include <string.h>
#include <strings.h>
#include <wchar.h>

bool text_acts(uint32_t c)
{
    return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x061c || c == 0x200e || c == 0x200f ||
           (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069) || c == 0xfeff ||
           (c & 0xfffe) == 0xfffe || (c >= 0xfdd0 && c <= 0xfdef);
}

size_t text_columns(uint32_t character)
{
    int columns = wcwidth((wchar_t)character);

    /* The C library may not know a new character. */
    return columns >= 0 ? (size_t)columns : 1;
}

size_t text_escape_string(struct buffer *out, const char *text)
{
    return text_escape(out, text, strlen(text));
}

void text_print_line(FILE *file, const char *lead, const char *text)
{
    struct buffer line = {0};

    text_escape(&line, text, strlen(text));
    fprintf(file, "%s: %s\n", lead, buffer_string(&line) != NULL ? line.data : "Out of memory");
    buffer_close(&line);
}

bool text_is_true(const char *text)
{
    return strcasecmp(text, "true") == 0 || strcasecmp(text, "yes") == 0 ||
           strcasecmp(text, "on") == 0 || strcmp(text, "1") == 0;
}

const char *text_full_stop(const char *sentence)
{
    return sentence[0] != '\0' && strchr(".?", sentence[strlen(sentence) - 1]) != NULL ? "" : ".";
}

size_t text_mark_size(const char *text, size_t size)
{
    static const char mark[] = "\xef\xbb\xbf";

    return size >= strlen(mark) && memcmp(text, mark, strlen(mark)) == 0 ? strlen(mark) : 0;
}

static size_t append_escaped(struct buffer *out, uint32_t c)
{
    size_t before = out->size;

    switch (c) {
    case '\n':
        buffer_append_string(out, "\\n");
        break;
    case '\r':
        buffer_append_string(out, "\\r");
        break;
    case '\t':
        buffer_append_string(out, "\\t");
        break;
    default:
        buffer_printf(out, c < 0x100 ? "\\x%02x" : c < 0x10000 ? "\\u%04x" : "\\U%08x", c);
        break;
    }
    return out->size - before;
}

size_t text_escape(struct buffer *out, const char *text, size_t size)
{
    size_t width = 0;

    while (size > 0) {
        uint32_t character;
        size_t n = utf8_decode(text, size, &character);

        if (n == 0) {
            n = 1;
            width += append_escaped(out, (unsigned char)*text);
        } else if (text_acts(character)) {
            width += append_escaped(out, character);
        } else {
            width += text_columns(character);
            buffer_append(out, text, n);
        }
        text += n;
        size -= n;
    }
    return width;
}

void text_strip(char *text)
{
    static const char blanks[] = " \t\r\n";
    const char *start = text + text_mark_size(text, strlen(text));
    size_t size;

    start += strspn(start, blanks);
    size = strlen(start);
    while (size > 0 && strchr(blanks, start[size - 1]) != NULL) {
        size--;
    }
    memmove(text, start, size);
    text[size] = '\0';
}
