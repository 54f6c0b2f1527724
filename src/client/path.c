#include "client/path.h"

#include "client/fail.h"

#include <stdarg.h>
#include <string.h>

/* The characters that RFC 3986 allows everywhere. A path segment may also have colons, for IPv6
 * addresses. The sub-delimiters are encoded, because some servers treat them specially. */
#define UNRESERVED "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"

/* Percent-encodes the characters of TEXT that aren't in ALLOWED. */
static void append_encoded(struct buffer *out, const char *text, const char *allowed)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (strchr(allowed, *p) != NULL) {
            buffer_append_char(out, *p);
        } else {
            buffer_printf(out, "%%%02X", (unsigned)(unsigned char)*p);
        }
    }
}

static void append_part(struct buffer *path, const char *part)
{
    /* "." and ".." are names here, so they are encoded. */
    bool dots = strcmp(part, ".") == 0 || strcmp(part, "..") == 0;

    buffer_append_char(path, '/');
    append_encoded(path, part, dots ? "" : UNRESERVED ":");
}

void path_add_query(struct buffer *target, const char *name, const char *value)
{
    bool has_query = target->size > 0 && memchr(target->data, '?', target->size) != NULL;

    if (value != NULL) {
        buffer_printf(target, "%c%s=", has_query ? '&' : '?', name);
        append_encoded(target, value, UNRESERVED);
    }
}

int lbstate_path(char **ret_path, struct lbstate_error *error, const char *part, ...)
{
    struct buffer path = {0};
    va_list parts;
    size_t size;
    int rv = LBSTATE_OK;

    va_start(parts, part);
    for (; part != NULL; part = va_arg(parts, const char *)) {
        if (part[0] == '\0') {
            rv = client_fail(error, LBSTATE_INVALID, "A name is empty");
            break;
        }
        if (strlen(part) > LBSTATE_PATH_SIZE_MAX || path.size > LBSTATE_PATH_SIZE_MAX) {
            break;
        }
        append_part(&path, part);
    }
    va_end(parts);
    if (rv == LBSTATE_OK && (part != NULL || path.size > LBSTATE_PATH_SIZE_MAX)) {
        rv = client_fail(error, LBSTATE_INVALID, "The path is longer than %d bytes",
                         LBSTATE_PATH_SIZE_MAX);
    }
    if (rv == LBSTATE_OK && buffer_string(&path) == NULL) {
        rv = client_no_memory(error);
    }
    if (rv != LBSTATE_OK) {
        buffer_close(&path);
        return rv;
    }
    *ret_path = buffer_detach(&path, &size);
    return LBSTATE_OK;
}
