/* query.c - reads headers and query parameters of a request. */
#include "http/http.h"

#include <string.h>
#include <strings.h>

const char *http_header_get(const struct http_request *request, const char *name)
{
    for (size_t i = 0; i < request->n_headers; i++) {
        if (strcasecmp(request->headers[i].name, name) == 0) {
            return request->headers[i].value;
        }
    }
    return NULL;
}

/* Returns the value of C, or -1 if C isn't a hexadecimal digit. */
static int hex_digit(char c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    if (c >= 'a' && c <= 'f') {
        return c - 'a' + 10;
    }
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

bool http_percent_decode(const char *text, size_t size, bool plus_is_blank, char *out)
{
    for (size_t i = 0; i < size; i++) {
        char c = text[i];

        if (c == '%') {
            int high = i + 1 < size ? hex_digit(text[i + 1]) : -1;
            int low = i + 2 < size ? hex_digit(text[i + 2]) : -1;

            if (high < 0 || low < 0) {
                return false;
            }
            c = (char)(high * 16 + low);
            i += 2;
        } else if (c == '+' && plus_is_blank) {
            c = ' ';
        }
        if (c == '\0') {
            return false;
        }
        *out++ = c;
    }
    *out = '\0';
    return true;
}

/* Decodes the SIZE bytes "NAME[=VALUE]" of PAIR to OUT. Returns the bytes that it has used there,
 * SIZE + 2 at most; 0 if PAIR is empty or can't be decoded. */
static size_t decode_pair(const char *pair, size_t size, char *out)
{
    size_t name_size = strcspn(pair, "=&");
    size_t value_start = name_size < size ? name_size + 1 : size;
    size_t used;

    if (size == 0 || !http_percent_decode(pair, name_size, true, out)) {
        return 0;
    }
    used = strlen(out) + 1;
    if (!http_percent_decode(pair + value_start, size - value_start, true, out + used)) {
        return 0;
    }
    return used + strlen(out + used) + 1;
}

bool http_query_decode(struct http_request *request)
{
    const char *pair = request->query;
    char *out = arena_alloc(&request->arena, 2 * strlen(pair) + 1);

    request->parameters = out;
    request->n_parameters = 0;
    while (out != NULL && *pair != '\0') {
        size_t size = strcspn(pair, "&");
        size_t used = decode_pair(pair, size, out);

        out += used;
        request->n_parameters += used > 0;
        pair += size + (pair[size] == '&');
    }
    return out != NULL;
}

const char *http_query_get(const struct http_request *request, const char *name)
{
    const char *key = request->parameters;

    for (size_t i = 0; i < request->n_parameters; i++) {
        const char *value = key + strlen(key) + 1;

        if (strcmp(key, name) == 0) {
            return value;
        }
        key = value + strlen(value) + 1;
    }
    return NULL;
}
