#include "rules/records/etag.h"

#include "base/etag_list.h"
#include "base/json_writer.h"
#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "rules/records/record_json.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#define SHA256_SIZE 32

_Static_assert(ETAG_SIZE == 2 * SHA256_SIZE + 1, "two digits a byte and a NUL");

static void begin(struct json_writer *w, struct buffer *buffer)
{
    buffer_init(buffer);
    json_writer_init(w, buffer, true);
}

int etag_text(struct buffer *buffer, char out[ETAG_SIZE], struct error *error)
{
    static const char digits[] = "0123456789abcdef";
    unsigned char hash[EVP_MAX_MD_SIZE];

    /* Go's encoder ends each value with a line feed. */
    buffer_append_char(buffer, '\n');
    if (buffer_failed(buffer)) {
        return error_no_memory(error);
    }
    if (EVP_Digest(buffer->data, buffer->size, hash, NULL, EVP_sha256(), NULL) != 1) {
        return error_set(error, ERROR_INTERNAL, "libcrypto can't compute a SHA-256");
    }
    for (size_t i = 0; i < SHA256_SIZE; i++) {
        out[2 * i] = digits[hash[i] >> 4];
        out[2 * i + 1] = digits[hash[i] & 15];
    }
    out[ETAG_SIZE - 1] = '\0';
    return ERROR_NONE;
}

/* Computes the ETag of the finished JSON, and closes the buffer. */
static int finish(struct json_writer *w, char out[ETAG_SIZE], struct error *error)
{
    int rv = etag_text(w->buffer, out, error);

    buffer_close(w->buffer);
    return rv;
}

int etag_record(const struct json_type *type, const void *record, char out[ETAG_SIZE],
                struct error *error)
{
    struct buffer buffer;
    struct json_writer w;

    begin(&w, &buffer);
    record_write_values(&w, type, record);
    return finish(&w, out, error);
}

int etag_network(const struct network *network, char out[ETAG_SIZE], struct error *error)
{
    return etag_record(&network_v1_0_json, network, out, error);
}

int etag_project(const struct project *project, char out[ETAG_SIZE], struct error *error)
{
    return etag_record(&project_v1_0_json, project, out, error);
}

int etag_config(const struct string_map *config, char out[ETAG_SIZE], struct error *error)
{
    struct buffer buffer;
    struct json_writer w;

    begin(&w, &buffer);
    json_write_map(&w, config);
    return finish(&w, out, error);
}

int etag_check(const char *etag, const char *if_match, struct error *error)
{
    const char *start = if_match;
    size_t size;

    if (if_match == NULL || *if_match == '\0') {
        return ERROR_NONE;
    }
    start += strspn(start, "\"");
    size = strlen(start);
    while (size > 0 && start[size - 1] == '"') {
        size--;
    }
    if (etag_list_has(if_match, etag, false)) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_PRECONDITION, "ETag doesn't match: %s vs %.*s", etag,
                     (int)(size < ERROR_MESSAGE_SIZE ? size : ERROR_MESSAGE_SIZE), start);
}
