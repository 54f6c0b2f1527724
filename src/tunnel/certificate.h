/* certificate.h - a member's key and certificate.
 *
 * There is no certificate authority. A peer is identified by the SHA-256 of its public key (its
 * pin, as in RFC 7469), which the cluster stores for each member; the certificate is only the form
 * in which TLS transmits the key. Its names and dates are ignored, so a wrong clock excludes no
 * member.
 *
 * A key can also be derived from the secret of a join token (HKDF, RFC 5869). So a node that has
 * the secret can show a certificate whose pin the cluster knows. The cluster doesn't store the
 * secret. */
#ifndef LBSTATE_TUNNEL_CERTIFICATE_H
#define LBSTATE_TUNNEL_CERTIFICATE_H

#include "base/error.h"
#include "node/state_dir.h"

#include <stdbool.h>
#include <stdint.h>

#define PIN_SIZE         32 /* SHA-256 of the DER of the SubjectPublicKeyInfo. */
#define PIN_TEXT_SIZE    65 /* Lower-case hexadecimal digits and a NUL. */
#define JOIN_SECRET_SIZE 32 /* Random bytes. */
#define JOIN_PROOF_SIZE  32

struct certificate; /* A private key and its certificate. Immutable. */

/* Creates an ECDSA key (P-256) and a certificate with the common name NAME. ERROR_INVALID: NAME
 * has more than 64 bytes. */
MUST_CHECK int certificate_new(const char *name, struct certificate **ret_certificate,
                               struct error *error);

/* Derives an Ed25519 key. The same secret always gives the same key. */
MUST_CHECK int certificate_from_secret(const uint8_t secret[JOIN_SECRET_SIZE],
                                       struct certificate **ret_certificate, struct error *error);

/* Read or replace the PEM file NAME in DIR, mode 0600. Saving is atomic and returns when the
 * file is on disk. Loading: ERROR_NOT_FOUND, ERROR_CORRUPT (names the file), ERROR_IO. */
MUST_CHECK int certificate_load(const struct state_dir *dir, const char *name,
                                struct certificate **ret_certificate, struct error *error);
MUST_CHECK int certificate_save(const struct state_dir *dir, const char *name,
                                const struct certificate *certificate, struct error *error);

/* Thread-safe reference counting: both the loop and the tunnel's thread hold certificates.
 * CERTIFICATE may be NULL for certificate_free(). */
struct certificate *certificate_ref(struct certificate *certificate);
void certificate_free(struct certificate *certificate);

/* True: NAME is the common name, as given to certificate_new(). */
bool certificate_has_name(const struct certificate *certificate, const char *name);

/* Returns the pin of the certificate's key. */
void certificate_pin(const struct certificate *certificate, uint8_t ret_pin[PIN_SIZE]);

/* Returns the pin of the key that certificate_from_secret() derives from SECRET. */
MUST_CHECK int join_secret_pin(const uint8_t secret[JOIN_SECRET_SIZE], uint8_t ret_pin[PIN_SIZE],
                               struct error *error);

/* The proof that a cluster sends to a joining node, to show that it issued the node's token. It is
 * an HMAC over the cluster's fingerprint and the pin of the answering server, so a man in the
 * middle can't reuse it. The HMAC's key is derived from the secret. The cluster stores only that
 * key. */
MUST_CHECK int join_proof_key(const uint8_t secret[JOIN_SECRET_SIZE],
                              uint8_t ret_key[JOIN_PROOF_SIZE], struct error *error);
MUST_CHECK int join_proof(const uint8_t key[JOIN_PROOF_SIZE], const char *fingerprint,
                          const uint8_t server_pin[PIN_SIZE], uint8_t ret_proof[JOIN_PROOF_SIZE],
                          struct error *error);

/* Makes a random text in the format of a pin, for a cluster's fingerprint. ERROR_IO. */
MUST_CHECK int pin_make(char out[PIN_TEXT_SIZE], struct error *error);
void pin_format(const uint8_t pin[PIN_SIZE], char out[PIN_TEXT_SIZE]);
/* False: TEXT isn't 64 hexadecimal digits. */
bool pin_parse(const char *text, uint8_t ret_pin[PIN_SIZE]);

#endif
