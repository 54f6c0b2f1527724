/* confusable.h - finds the characters that word processors and web pages put in place of ASCII. */
#ifndef LBSTATE_BASE_CONFUSABLE_H
#define LBSTATE_BASE_CONFUSABLE_H

#include <stddef.h>

/* Names the first such character of TEXT and its cure, for a sentence that begins "The line has".
 * The result is static; NULL if there is none. */
const char *confusable_find(const char *text, size_t size);

/* The same for the first character of TEXT only. */
const char *confusable_at(const char *text, size_t size);

#endif
