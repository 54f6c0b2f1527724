#include "client/fail.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int client_fail(struct lbstate_error *error, enum lbstate_code code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (vsnprintf(error->message, sizeof error->message, format, args) < 0) {
        error->message[0] = '\0';
    }
    va_end(args);
    error->code = code;
    error->http_status = 0;
    return (int)code;
}

int client_no_memory(struct lbstate_error *error)
{
    return client_fail(error, LBSTATE_NO_MEMORY, "Out of memory");
}

int client_unknown_outcome(struct lbstate_error *error, const char *reason)
{
    return client_fail(error, LBSTATE_UNKNOWN_OUTCOME, "Whether the change was made is unknown: %s",
                       reason);
}

void problem_clear(struct lbstate_problem *problem)
{
    problem->error.code = LBSTATE_OK;
    problem->error.http_status = 0;
    problem->error.message[0] = '\0';
    problem->field[0] = '\0';
    problem->operation = -1;
}

int problem_in_field(struct lbstate_problem *problem, const char *format, ...)
{
    bool needs_dot = problem->field[0] != '\0' && problem->field[0] != '[';
    char outer[LBSTATE_FIELD_SIZE];
    char path[2 * LBSTATE_FIELD_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(outer, sizeof outer, format, args);
    va_end(args);
    snprintf(path, sizeof path, "%s%s%s", outer, needs_dot ? "." : "", problem->field);
    client_copy_text(problem->field, sizeof problem->field, path);
    return (int)problem->error.code;
}

void client_copy_text(char *out, size_t out_size, const char *text)
{
    size_t size = text != NULL ? strlen(text) : 0;

    if (size >= out_size) {
        size = out_size - 1;
        while (size > 0 && ((unsigned char)text[size] & 0xc0) == 0x80) {
            size--;
        }
    }
    if (size > 0) {
        memcpy(out, text, size);
    }
    out[size] = '\0';
}
