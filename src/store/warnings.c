#include "store/warnings.h"

#include <string.h>

void warnings_add(struct warnings *warnings, const char *text)
{
    if (warnings != NULL) {
        buffer_append(&warnings->texts, text, strlen(text) + 1);
    }
}
