/* export_scan.h - finds the document in the response to an export, whose bytes come in pieces. It
 * holds none of them. */
#ifndef LBSTATE_CTL_EXPORT_SCAN_H
#define LBSTATE_CTL_EXPORT_SCAN_H

#include <stdbool.h>
#include <stddef.h>

#define EXPORT_SCAN_TEXT_SIZE 32

/* A zeroed struct is at the beginning of the response. */
struct export_scan {
    bool is_complete; /* The document has ended. */
    bool has_server;  /* The document has "changed_at", a member of "server". */
    char changed_at[EXPORT_SCAN_TEXT_SIZE];

    /* Private. */
    size_t depth; /* Open objects and arrays, with the envelope. */
    bool in_document;
    bool in_string;
    bool in_escape;
    char text[EXPORT_SCAN_TEXT_SIZE]; /* The beginning of the last string. */
    size_t text_size;
    char key[EXPORT_SCAN_TEXT_SIZE]; /* Of the value that comes next; else "". */
};

/* Scans the next SIZE BYTES. Returns how many of them belong to the document, and sets *RET_START to
 * the first of these. */
size_t export_scan_feed(struct export_scan *scan, const char *bytes, size_t size,
                        const char **ret_start);

#endif
