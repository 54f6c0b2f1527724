#include "base/pasted_token.h"

#include "base/utf8.h"

#include <string.h>

#define END_OF_HEADING " token:"

static bool is_blank(uint32_t c)
{
    return c == ' ' || (c >= '\t' && c <= '\r') || c == 0xa0 /* No-break space. */ ||
           c == 0x200b /* Zero width space. */ || c == 0xfeff /* Byte order mark. */;
}

static void remove_blanks(char *to, const char *from)
{
    const char *end = from + strlen(from);

    while (from < end) {
        uint32_t c;
        const size_t size = utf8_decode(from, (size_t)(end - from), &c);

        if (size > 0 && is_blank(c)) {
            from += size;
        } else {
            *to++ = *from++;
        }
    }
    *to = '\0';
}

static int refuse_character(const char *at, struct error *error)
{
    static const char cure[] = "Copy only the token, which has letters, digits and +/=";
    uint32_t c;

    if (utf8_decode(at, strlen(at), &c) == 0) {
        return error_set(error, ERROR_INVALID, "The token has the byte 0x%02X. %s",
                         (unsigned)(unsigned char)*at, cure);
    }
    return c > ' ' && c <= '~'
               ? error_set(error, ERROR_INVALID, "The token has the character %c. %s", *at, cure)
               : error_set(error, ERROR_INVALID, "The token has the character U+%04X. %s",
                           (unsigned)c, cure);
}

int pasted_token_clean(char *text, struct error *error)
{
    const char *heading = strstr(text, END_OF_HEADING);
    const char *stray;

    if (strncmp(text, "\xff\xfe", 2) == 0 || strncmp(text, "\xfe\xff", 2) == 0) {
        return error_set(error, ERROR_INVALID, "The token is in UTF-16. Save it as UTF-8");
    }
    remove_blanks(text, heading != NULL ? heading + strlen(END_OF_HEADING) : text);
    stray = text + strspn(text, PASTED_TOKEN_ALPHABET);
    return *stray != '\0' && strstr(text, PASTED_TOKEN_START) != NULL
               ? refuse_character(stray, error)
               : ERROR_NONE;
}
