#include "base/confusable.h"

#include "base/utf8.h"

const char *confusable_at(const char *text, size_t size)
{
    uint32_t c;

    if (utf8_decode(text, size, &c) < 2) {
        return NULL;
    }
    if (c == 0xa0 || (c >= 0x2000 && c <= 0x200a) || c == 0x202f || c == 0x3000) {
        return "a no-break space or another special space. Replace it with a plain space";
    }
    if (c == 0xad || (c >= 0x200b && c <= 0x200f) || (c >= 0x2028 && c <= 0x202e) || c == 0x2060 ||
        c == 0xfeff) {
        return "an invisible character. Remove it";
    }
    if (c >= 0x2018 && c <= 0x201f) {
        return "typographic quotes. Replace them with \" or '";
    }
    if ((c >= 0x2010 && c <= 0x2015) || c == 0x2212) {
        return "a typographic dash. Replace it with -";
    }
    return NULL;
}

const char *confusable_find(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        const char *found =
            (unsigned char)text[i] >= 0x80 ? confusable_at(text + i, size - i) : NULL;

        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}
