/* Decodes the text of a join token: base64 of JSON, as in Incus. */
#include "base/json_read.h"
#include "cluster/join.h"
#include "base/machine.h"
#include "base/pasted_token.h"
#include "cluster/names.h"

#include <jansson.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int invalid(struct error *error, const char *why)
{
    return error_set(error, ERROR_INVALID, "This isn't a join token: %s", why);
}

static int decode_addresses(const json_t *list, struct join_token *token, struct error *error)
{
    size_t n = json_array_size(list);

    if (n == 0 || n > JOIN_TOKEN_ADDRESSES_MAX) {
        return invalid(error, "it has no addresses, or too many");
    }
    for (size_t i = 0; i < n; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        struct error reason;

        if (text == NULL || member_address_complete(text, token->addresses[i], &reason) != 0) {
            return invalid(error, text == NULL ? "an address isn't text" : reason.message);
        }
    }
    token->n_addresses = n;
    return ERROR_NONE;
}

static int choose_name(const char *name, struct join_token *token, struct error *error)
{
    char machine[MACHINE_NAME_SIZE];

    if (machine_is_any_name(name)) {
        if (machine_get_name(machine, error) != ERROR_NONE ||
            member_name_check(machine, error) != ERROR_NONE) {
            return error_prefix(error, "This join token has no name, and the host name can't be "
                                       "used. Make another with `lbctl cluster add NAME`: ");
        }
        name = machine;
    }
    snprintf(token->name, sizeof token->name, "%.*s", (int)sizeof token->name - 1, name);
    return ERROR_NONE;
}

static int decode_object(const json_t *root, struct join_token *token, struct error *error)
{
    uint8_t pin[PIN_SIZE];
    json_error_t reason;
    const json_t *addresses;
    const char *name;
    const char *fingerprint;
    const char *secret;
    const char *expires_at;
    struct error why;

    if (json_unpack_ex((json_t *)root, &reason, 0, "{s:s, s:s, s:o, s:s, s:s}", "server_name",
                       &name, "fingerprint", &fingerprint, "addresses", &addresses, "secret",
                       &secret, "expires_at", &expires_at) != 0) {
        return invalid(error, reason.text);
    }
    if (member_name_check(name, &why) != ERROR_NONE) {
        return invalid(error, why.message);
    }
    if (!pin_parse(fingerprint, pin)) {
        return invalid(error, "its fingerprint doesn't have 64 hexadecimal digits");
    }
    if (!pin_parse(secret, token->secret)) {
        return invalid(error, "its secret doesn't have 64 hexadecimal digits");
    }
    if (strlen(expires_at) >= sizeof token->expires_at) {
        return invalid(error, "its time of expiry is too long");
    }
    if (choose_name(name, token, error) != ERROR_NONE) {
        return ERROR_INVALID;
    }
    pin_format(pin, token->fingerprint);
    snprintf(token->expires_at, sizeof token->expires_at, "%s", expires_at);
    return decode_addresses(addresses, token, error);
}

static int decode_text(const char *text, struct join_token *ret_token, struct error *error)
{
    size_t size = strlen(text);
    struct join_token token = {0};
    json_t *root = NULL;
    unsigned char *bytes;
    int n_bytes;
    int rv;

    if (size == 0 || size > JOIN_TOKEN_SIZE_MAX || size % 4 != 0) {
        return invalid(error, "it isn't base64, or is incomplete");
    }
    bytes = malloc(size);
    if (bytes == NULL) {
        return error_no_memory(error);
    }
    n_bytes = EVP_DecodeBlock(bytes, (const unsigned char *)text, (int)size);
    if (n_bytes > 0) {
        /* The decoder turns padding into NULs, which aren't part of the text. */
        root = json_read((const char *)bytes, strnlen((const char *)bytes, (size_t)n_bytes),
                         JSON_REJECT_DUPLICATES, NULL);
    }
    rv = root == NULL ? invalid(error, "it isn't base64 of a JSON object, or is incomplete")
                      : decode_object(root, &token, error);
    json_decref(root);
    OPENSSL_cleanse(bytes, size);
    free(bytes);
    if (rv == ERROR_NONE) {
        *ret_token = token;
    }
    return rv;
}

int join_token_decode(const char *text, struct join_token *ret_token, struct error *error)
{
    const size_t size = strlen(text);
    char *copy = strdup(text);
    int rv;

    if (copy == NULL) {
        return error_no_memory(error);
    }
    rv = pasted_token_clean(copy, error);
    if (rv == ERROR_NONE) {
        rv = decode_text(copy, ret_token, error);
    }
    OPENSSL_cleanse(copy, size);
    free(copy);
    return rv;
}
