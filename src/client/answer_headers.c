#include "client/answer_headers.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

static const char *const starts[N_ANSWER_HEADERS] = {
    [ANSWER_HEADER_ETAG] = "ETag:",
    [ANSWER_HEADER_LOCATION] = "Location:",
    [ANSWER_HEADER_OUTCOME] = "Lbstate-Outcome:",
    [ANSWER_HEADER_HISTORY] = "Lbstate-History:",
};

/* Unlike strncasecmp(), curl's comparison doesn't depend on the program's locale. */
static bool starts_with(const char *line, size_t size, const char *start)
{
    return size >= strlen(start) && curl_strnequal(line, start, strlen(start));
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static char *copy_trimmed(const char *start, const char *end)
{
    while (start < end && is_space(*start)) {
        start++;
    }
    while (start < end && is_space(end[-1])) {
        end--;
    }
    return strndup(start, (size_t)(end - start));
}

bool answer_headers_read(struct answer_headers *headers, const char *line, size_t size)
{
    if (starts_with(line, size, "HTTP/")) {
        answer_headers_clear(headers);
    }
    for (size_t i = 0; i < N_ANSWER_HEADERS; i++) {
        if (headers->values[i] == NULL && starts_with(line, size, starts[i])) {
            headers->values[i] = copy_trimmed(line + strlen(starts[i]), line + size);
            headers->lacks_memory |= headers->values[i] == NULL;
        }
    }
    return !headers->lacks_memory;
}

void answer_headers_clear(struct answer_headers *headers)
{
    for (size_t i = 0; i < N_ANSWER_HEADERS; i++) {
        free(headers->values[i]);
    }
    *headers = (struct answer_headers){0};
}
