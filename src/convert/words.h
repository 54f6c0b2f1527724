/* words.h - lists of names, and numbers. A list is a text such as "log, option tcp*", in which a
 * star at the end of a name stands for any rest. */
#ifndef LBSTATE_CONVERT_WORDS_H
#define LBSTATE_CONVERT_WORDS_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the size of the name at *LIST, and advances *LIST to the next one. */
size_t words_next(const char **list);

bool word_in(const char *word, const char *list);

/* Parses decimal digits. False: WORD has other characters, or is above MAX. */
bool word_number(const char *word, unsigned max, unsigned *ret_number);

/* Returns the value of a hexadecimal digit, or -1. */
int word_hex_digit(char digit);

/* Returns the size of the variable's name with which TEXT begins. */
size_t word_name_size(const char *text);

#endif
