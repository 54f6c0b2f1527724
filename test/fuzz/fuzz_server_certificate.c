/* Reads the input as both files of PUT /1.0/cluster/certificate. */
#include "tunnel/server_certificate.h"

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

#define NOW_S INT64_C(2000000000) /* The certificate in the corpus is valid then. */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    const char *text = arena_memdup(&arena, data, size);
    struct certificate *decoded;
    struct server_pem pem;

    CHECK(text != NULL);
    if (server_certificate_check(text, text, NOW_S, &arena, &pem, &error) != ERROR_NONE) {
        CHECK(error.message[0] != '\0');
    } else {
        CHECK(strstr(pem.certificate, "PRIVATE KEY") == NULL);
        CHECK(strlen(pem.fingerprint) == PIN_TEXT_SIZE - 1);
        CHECK(server_certificate_decode(&pem, &decoded, &error) == ERROR_NONE);
        certificate_free(decoded);
    }
    arena_close(&arena);
    return 0;
}
