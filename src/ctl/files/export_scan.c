#include "ctl/files/export_scan.h"

#include <string.h>

static void scan_string(struct export_scan *scan, char c)
{
    if (c != '"' || scan->in_escape) {
        scan->in_escape = c == '\\' && !scan->in_escape;
        if (scan->text_size < sizeof scan->text - 1) {
            scan->text[scan->text_size++] = c;
        }
        return;
    }
    scan->in_string = false;
    scan->text[scan->text_size] = '\0';
    if (strcmp(scan->key, "changed_at") == 0) {
        scan->has_server = true;
        memcpy(scan->changed_at, scan->text, sizeof scan->changed_at);
    }
}

static void scan_structure(struct export_scan *scan, char c)
{
    if (c == '"') {
        scan->in_string = true;
        scan->text_size = 0;
    } else if (c == ':') {
        memcpy(scan->key, scan->text, sizeof scan->key);
    } else if (c == ',') {
        scan->key[0] = '\0';
    } else if (c == '{' || c == '[') {
        scan->in_document |= c == '{' && scan->depth == 1 && strcmp(scan->key, "metadata") == 0;
        scan->key[0] = '\0';
        scan->depth++;
    } else if ((c == '}' || c == ']') && scan->depth > 0) {
        scan->depth--;
        scan->is_complete = scan->in_document && scan->depth == 1;
    }
}

size_t export_scan_feed(struct export_scan *scan, const char *bytes, size_t size,
                        const char **ret_start)
{
    size_t start = 0;
    size_t end = 0;

    while (end < size && !scan->is_complete) {
        if (scan->in_string) {
            scan_string(scan, bytes[end++]);
        } else {
            scan_structure(scan, bytes[end++]);
        }
        if (!scan->in_document) {
            start = end;
        }
    }
    *ret_start = bytes + start;
    return end - start;
}
