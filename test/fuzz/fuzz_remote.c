/* Reads the input as an address, and as the JSON of a client's token, which `lbctl remote add` gets
 * from somebody else. */
#include "client/remote.h"
#include "client/saved.h"
#include "ctl/commands/token.h"

#include <openssl/evp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(CONDITION)                                                                           \
    do {                                                                                           \
        if (!(CONDITION)) {                                                                        \
            fprintf(stderr, "%s:%d: %s does not hold\n", __FILE__, __LINE__, #CONDITION);          \
            abort();                                                                               \
        }                                                                                          \
    } while (0)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* An address becomes a URL, in which it must name nothing but a host and a port. */
static void trial_address(const char *text)
{
    char address[REMOTE_ADDRESS_SIZE];
    char again[REMOTE_ADDRESS_SIZE];
    struct lbstate_error error;

    if (remote_parse_address(text, address, &error) == LBSTATE_OK) {
        CHECK(strpbrk(address, "/@?#%\\ \r\n") == NULL);
        CHECK(remote_parse_address(address, again, &error) == LBSTATE_OK);
        CHECK(strcmp(address, again) == 0);
    }
}

static void try_token(const char *text)
{
    struct lbstate_error error;
    json_t *remote = NULL;
    int rv = token_to_remote(text, &remote, &error);

    if (rv == LBSTATE_OK) {
        rv = saved_check(remote, &error);
    }
    CHECK(rv == LBSTATE_OK || (rv == LBSTATE_INVALID && error.message[0] != '\0'));
    if (rv == LBSTATE_OK) {
        const json_t *addresses = json_object_get(remote, "addresses");

        CHECK(json_string_length(json_object_get(remote, "fingerprint")) == 64);
        CHECK(json_array_size(addresses) <= LBSTATE_REMOTE_ADDRESSES_MAX);
        trial_address(json_string_value(json_array_get(addresses, 0)));
    }
    json_decref(remote);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(2 * size + 4);

    CHECK(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    trial_address(text);
    try_token(text);
    EVP_EncodeBlock((unsigned char *)text, data, (int)size);
    try_token(text);
    free(text);
    return 0;
}
