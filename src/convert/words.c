#include "convert/words.h"

#include <stdint.h>
#include <string.h>

size_t words_next(const char **list)
{
    size_t size = strcspn(*list, ",");

    *list += size + strspn(*list + size, ", ");
    return size;
}

bool word_in(const char *word, const char *list)
{
    while (*list != '\0') {
        const char *rest = word;

        while (*list == *rest && *list != '\0' && *list != ',' && *list != '*') {
            list++;
            rest++;
        }
        if (*list == '*' || (*rest == '\0' && (*list == '\0' || *list == ','))) {
            return true;
        }
        while (*list != '\0' && *list != ',') {
            list++;
        }
        while (*list == ',' || *list == ' ') {
            list++;
        }
    }
    return false;
}

bool word_number(const char *word, unsigned max, unsigned *ret_number)
{
    uint64_t number = 0;

    do {
        if (*word < '0' || *word > '9') {
            return false;
        }
        number = number * 10 + (unsigned)(*word - '0');
        if (number > max) {
            return false;
        }
    } while (*++word != '\0');
    *ret_number = (unsigned)number;
    return true;
}

int word_hex_digit(char digit)
{
    return digit >= '0' && digit <= '9'   ? digit - '0'
           : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10
           : digit >= 'A' && digit <= 'F' ? digit - 'A' + 10
                                          : -1;
}

size_t word_name_size(const char *text)
{
    return strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");
}
