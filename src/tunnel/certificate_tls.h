/* certificate_tls.h - the functions for certificates that need OpenSSL's types. */
#ifndef LBSTATE_TUNNEL_CERTIFICATE_TLS_H
#define LBSTATE_TUNNEL_CERTIFICATE_TLS_H

#include "tunnel/certificate.h"

#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdbool.h>

struct certificate {
    EVP_PKEY *key;
    X509 *x509;
    STACK_OF(X509) * issuers; /* Are shown after X509; may be NULL. */
    uint8_t pin[PIN_SIZE];
    atomic_uint refs;
};

/* Always takes over KEY and X509. ERROR_NO_MEMORY, ERROR_INTERNAL. */
MUST_CHECK int certificate_wrap(EVP_PKEY *key, X509 *x509, struct certificate **ret_certificate,
                                struct error *error);

/* Replaces OpenSSL's default, which asks for a password at the terminal. */
int certificate_no_password(char *buffer, int size, int writing, void *data);

/* Makes SSL show CERTIFICATE. SSL holds its own references. False: out of memory. */
bool certificate_use(const struct certificate *certificate, SSL *ssl);

/* Returns the pin of the key in X509. False: the key can't be encoded. */
bool certificate_x509_pin(X509 *x509, uint8_t ret_pin[PIN_SIZE]);

/* Returns the SHA-256 of the whole certificate. False: it can't be encoded. */
bool certificate_x509_fingerprint(const X509 *x509, char ret_fingerprint[PIN_TEXT_SIZE]);

#endif
