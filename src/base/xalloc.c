#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void (*end_process)(void *data);
static void *end_data;

void xalloc_set_end(void (*end)(void *data), void *data)
{
    end_process = end;
    end_data = data;
}

void xalloc_die(void)
{
    static const char message[] = "Out of memory\n";

    /* The main thread still uses all that END_PROCESS and the exit handlers would touch. It may
     * also hold the lock of stderr. */
    if (gettid() != getpid()) {
        (void)!write(STDERR_FILENO, message, sizeof message - 1);
        _exit(1);
    }
    if (end_process != NULL) {
        end_process(end_data);
        abort();
    }
    fputs(message, stderr);
    exit(1);
}

void *xalloc_check(void *result)
{
    if (result == NULL) {
        xalloc_die();
    }
    return result;
}

/* For the size 0, the C library may return NULL. */
void *xmalloc(size_t size)
{
    return xalloc_check(malloc(size > 0 ? size : 1));
}

void *xcalloc(size_t count, size_t size)
{
    return xalloc_check(count > 0 && size > 0 ? calloc(count, size) : malloc(1));
}

char *xstrdup(const char *text)
{
    return xalloc_check(strdup(text));
}

bool xtext_set(char **text, const char *value)
{
    if (*text == NULL || value == NULL ? *text == value : strcmp(*text, value) == 0) {
        return false;
    }
    free(*text);
    *text = value == NULL ? NULL : xstrdup(value);
    return true;
}

void xalloc_check_buffer(const struct buffer *buffer)
{
    if (buffer_failed(buffer)) {
        xalloc_die();
    }
}

void xbuffer_append(struct buffer *buffer, const void *data, size_t size)
{
    buffer_append(buffer, data, size);
    xalloc_check_buffer(buffer);
}

const char *xalloc_string(struct buffer *buffer)
{
    const char *text = buffer_string(buffer);

    if (text == NULL) {
        xalloc_die();
    }
    return text;
}
