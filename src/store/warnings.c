#include "store/warnings.h"

#include <string.h>

void warnings_add(struct warnings *warnings, const char *text)
{
    if (warnings != NULL) {
        buffer_append(&warnings->texts, text, strlen(text) + 1);
    }
}

int warnings_tolerate(struct warnings *warnings, int rv, struct error *error)
{
    if (rv != ERROR_INVALID && rv != ERROR_FORBIDDEN && rv != ERROR_CONFLICT &&
        rv != ERROR_TOO_LARGE) {
        return rv;
    }
    warnings_add(warnings, error->message);
    error_clear(error);
    return ERROR_NONE;
}
