/* certificate.h - reads the certificates and tokens of clients, and checks their records. Pure
 * functions. Their input may come from a client that isn't trusted. */
#ifndef LBSTATE_RULES_CERTIFICATE_H
#define LBSTATE_RULES_CERTIFICATE_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/client_certificate.h"

#define CERTIFICATE_FINGERPRINT_SIZE 65 /* Lower-case hexadecimal digits of a SHA-256, and a NUL. */
#define CERTIFICATE_SECRET_SIZE      65 /* A token's secret has the same form. */

#define CERTIFICATE_DER_SIZE_MAX         8192 /* Bytes, as for the next three. */
#define CERTIFICATE_TOKEN_SIZE_MAX       16384
#define CERTIFICATE_NAME_SIZE_MAX        255
#define CERTIFICATE_DESCRIPTION_SIZE_MAX 1024
#define CERTIFICATE_PROJECTS_MAX         128

struct certificate {
    const char *pem;
    char fingerprint[CERTIFICATE_FINGERPRINT_SIZE];
    int64_t expires_at; /* Wall clock, seconds; above 0. */
};

/* Read one certificate, as DER, or as PEM or base64 of DER. The result is in ARENA. ERROR_INVALID, in
 * the field "certificate": also if its key is weaker than RSA with 2,048 bits. ERROR_NO_MEMORY. */
MUST_CHECK int certificate_read_der(const unsigned char *der, size_t size, struct arena *arena,
                                    struct certificate *ret_certificate, struct error *error);
MUST_CHECK int certificate_read_text(const char *text, struct arena *arena,
                                     struct certificate *ret_certificate, struct error *error);

/* True: TEXT has the form of a fingerprint. */
bool certificate_is_fingerprint(const char *text);

/* Makes the secret of a new token, and the hash under which the token is stored. ERROR_INTERNAL. */
MUST_CHECK int certificate_make_secret(char ret_secret[CERTIFICATE_SECRET_SIZE],
                                       char ret_hash[CERTIFICATE_FINGERPRINT_SIZE],
                                       struct error *error);

/* Gets that hash from TOKEN, which is Incus': base64 of a JSON object with the member "secret".
 * ERROR_FORBIDDEN: it is no token. ERROR_NO_MEMORY, ERROR_INTERNAL. */
MUST_CHECK int certificate_read_token(const char *token,
                                      char ret_hash[CERTIFICATE_FINGERPRINT_SIZE],
                                      struct error *error);

/* True: the previous release doesn't know the type of RECORD. */
bool certificate_has_additions(const struct certificate_record *record);

/* Checks all of RECORD except the certificate and the fingerprint. ERROR_INVALID, with the field. */
MUST_CHECK int certificate_validate(const struct certificate_record *record, struct error *error);

#endif
