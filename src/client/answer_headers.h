/* answer_headers.h - the header fields of an answer that the client reads.
 *
 * curl keeps them itself only since 7.83. */
#ifndef LBSTATE_CLIENT_ANSWER_HEADERS_H
#define LBSTATE_CLIENT_ANSWER_HEADERS_H

#include <stdbool.h>
#include <stddef.h>

enum answer_header {
    ANSWER_HEADER_ETAG,
    ANSWER_HEADER_LOCATION,
    ANSWER_HEADER_OUTCOME,
    ANSWER_HEADER_HISTORY,
    N_ANSWER_HEADERS
};

/* All zero is empty. */
struct answer_headers {
    char *values[N_ANSWER_HEADERS]; /* Owned; NULL: absent. Of a repeated field the first counts. */
    bool lacks_memory;              /* A value is missing for that reason. */
};

/* Reads one LINE of an answer's head, which needn't end with NUL. A status line begins a new answer.
 * Returns false if there is no memory. */
bool answer_headers_read(struct answer_headers *headers, const char *line, size_t size);

/* Frees the values. HEADERS is empty afterwards. */
void answer_headers_clear(struct answer_headers *headers);

#endif
