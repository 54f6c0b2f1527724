#include "api/url.h"

#include "rules/records/project.h"

#include <stdarg.h>
#include <stdbool.h>
#include <string.h>

static void append_escaped(struct buffer *url, const char *text, const char *also_plain)
{
    static const char plain[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";

    for (const char *p = text; *p != '\0'; p++) {
        if (strchr(plain, *p) != NULL || strchr(also_plain, *p) != NULL) {
            buffer_append_char(url, *p);
        } else {
            buffer_printf(url, "%%%02X", (unsigned)(unsigned char)*p);
        }
    }
}

void url_append(struct buffer *url, const char *project, const char *path, ...)
{
    const char *next;
    va_list names;

    va_start(names, path);
    while ((next = strstr(path, "{}")) != NULL) {
        buffer_append(url, path, (size_t)(next - path));
        append_escaped(url, va_arg(names, const char *), "$&+,:;=@");
        path = next + 2;
    }
    va_end(names);
    buffer_append_string(url, path);
    if (project != NULL && strcmp(project, PROJECT_DEFAULT) != 0) {
        buffer_append_string(url, "?project=");
        append_escaped(url, project, "");
    }
}

void url_append_parameter(struct buffer *url, const char *name, const char *value)
{
    if (value != NULL) {
        buffer_printf(url, "&%s=", name);
        append_escaped(url, value, "");
    }
}

void url_append_record(struct buffer *url, const char *root, enum record_kind kind,
                       const char *project, const char *network, const char *name)
{
    const struct mapper_kind *entity = record_entity(kind);

    buffer_append_string(url, root);
    if (entity->n_parents == 2) {
        url_append(url, NULL, "/networks/{}", network);
    }
    if (entity->collection != NULL) {
        buffer_printf(url, "/%s", entity->collection);
        url_append(url, entity->n_parents > 0 ? project : NULL, "/{}", name);
    }
}

bool url_is_within(const char *path, const char *root)
{
    size_t size = strlen(root);

    return strncmp(path, root, size) == 0 && (path[size] == '\0' || path[size] == '/');
}

char *url_clean_path(struct arena *arena, const char *path)
{
    size_t left = strlen(path);
    char *clean = arena_alloc(arena, left + 2);
    bool slash_ends = left > 0 && path[left - 1] == '/';
    size_t size = 0;

    if (clean == NULL) {
        return NULL;
    }
    while (*path != '\0') {
        size_t n;

        path += strspn(path, "/");
        n = strcspn(path, "/");
        if (n == 2 && path[0] == '.' && path[1] == '.') {
            while (size > 0 && clean[--size] != '/') {
            }
        } else if (n > 0 && !(n == 1 && path[0] == '.')) {
            clean[size++] = '/';
            memcpy(clean + size, path, n);
            size += n;
        }
        path += n;
    }
    if (size == 0 || slash_ends) {
        clean[size++] = '/';
    }
    clean[size] = '\0';
    return clean;
}
