#include "test/lib/token_text.h"

#include "base/json_writer.h"

#include <openssl/evp.h>

void join_token_encode(const struct join_token *token, struct buffer *out)
{
    char secret[PIN_TEXT_SIZE];
    struct buffer json = {0};
    struct json_writer w;
    unsigned char *text;

    pin_format(token->secret, secret);
    json_writer_init(&w, &json, false);
    json_write_object_begin(&w);
    json_write_member(&w, "server_name", token->name);
    json_write_member(&w, "fingerprint", token->fingerprint);
    json_write_key(&w, "addresses");
    json_write_array_begin(&w);
    for (size_t i = 0; i < token->n_addresses; i++) {
        json_write_string(&w, token->addresses[i]);
    }
    json_write_array_end(&w);
    json_write_member(&w, "secret", secret);
    json_write_member(&w, "expires_at", token->expires_at);
    json_write_object_end(&w);
    text = buffer_string(&json) == NULL
               ? NULL
               : (unsigned char *)buffer_reserve(out, (json.size + 2) / 3 * 4 + 1);
    if (text != NULL) {
        out->size +=
            (size_t)EVP_EncodeBlock(text, (const unsigned char *)json.data, (int)json.size);
    }
    buffer_close(&json);
}
