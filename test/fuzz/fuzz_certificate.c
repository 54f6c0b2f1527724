/* Reads the input as all that a client without rights can send: the certificate of its connection,
 * the body of POST /1.0/certificates, and the certificate and the token in such a body. */
#include "rules/records/certificate.h"

#include "entity/client_certificate.mapper.h"
#include "rules/records/body.h"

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

/* What is stored must be the same certificate when it is read again, as from a backup. */
static void check_result(int rv, const struct certificate *certificate, const struct error *refusal,
                         struct arena *arena)
{
    struct error error = ERROR_INIT;
    struct certificate again;

    if (rv != ERROR_NONE) {
        CHECK(rv == ERROR_INVALID && strcmp(refusal->field, "certificate") == 0);
        return;
    }
    CHECK(certificate_is_fingerprint(certificate->fingerprint) && certificate->expires_at > 0);
    CHECK(certificate_read_text(certificate->pem, arena, &again, &error) == ERROR_NONE);
    CHECK(strcmp(again.fingerprint, certificate->fingerprint) == 0);
    CHECK(strcmp(again.pem, certificate->pem) == 0 && again.expires_at == certificate->expires_at);
}

static void read_certificate(const char *text, struct arena *arena)
{
    struct error error = ERROR_INIT;
    struct certificate certificate;

    check_result(certificate_read_text(text, arena, &certificate, &error), &certificate, &error,
                 arena);
}

static void read_token(const char *text)
{
    char hash[CERTIFICATE_FINGERPRINT_SIZE];
    struct error error = ERROR_INIT;
    int rv = certificate_read_token(text, hash, &error);

    CHECK(rv == ERROR_NONE ? certificate_is_fingerprint(hash) : rv == ERROR_FORBIDDEN);
}

static void read_body(const char *text, size_t size, struct arena *arena)
{
    struct certificate_record record;
    struct certificate_wish wish;
    struct error error = ERROR_INIT;

    if (body_read(&certificate_wish_json, text, size, arena, &wish, NULL, &error) == ERROR_NONE) {
        read_token(wish.trust_token);
    }
    error_clear(&error);
    if (body_read(&certificate_record_json, text, size, arena, &record, NULL, &error) !=
        ERROR_NONE) {
        return;
    }
    read_certificate(record.certificate, arena);
    if (certificate_validate(&record, &error) == ERROR_NONE) {
        CHECK(record.restricted || record.n_projects == 0);
    } else {
        CHECK(error.code == ERROR_INVALID && error.field[0] != '\0');
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error error = ERROR_INIT;
    struct certificate certificate;
    struct arena arena = {0};
    const char *text = arena_memdup(&arena, data, size);

    CHECK(text != NULL);
    check_result(certificate_read_der(data, size, &arena, &certificate, &error), &certificate,
                 &error, &arena);
    read_certificate(text, &arena);
    read_token(text);
    read_body(text, size, &arena);
    arena_close(&arena);
    return 0;
}
