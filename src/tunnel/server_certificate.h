/* server_certificate.h - the certificate that all members show to clients of HTTPS.
 *
 * Clients pin it by its fingerprint, the SHA-256 of its DER. The client of Incus also verifies its
 * dates and its first DNS name. All functions are thread-safe. */
#ifndef LBSTATE_TUNNEL_SERVER_CERTIFICATE_H
#define LBSTATE_TUNNEL_SERVER_CERTIFICATE_H

#include "base/arena.h"
#include "tunnel/certificate.h"

#define SERVER_CERTIFICATE_NAME     "lbstate" /* The DNS name in a certificate that is made here. */
#define SERVER_CERTIFICATE_SIZE_MAX (16 * 1024) /* Bytes of each of the two texts. */

struct server_pem {
    const char *certificate; /* PEM. Certificates of its issuers may follow. */
    const char *key;         /* PEM. */
    const char *fingerprint; /* Hexadecimal. */
};

/* Makes a key (P-256) and a certificate that never expires, in ARENA. ERROR_NO_MEMORY,
 * ERROR_INTERNAL. */
MUST_CHECK int server_certificate_make(struct arena *arena, struct server_pem *ret_pem,
                                       struct error *error);

/* Checks that clients could connect with an administrator's CERTIFICATE and KEY at the time NOW_S.
 * RET_PEM, in ARENA, is encoded anew, so its certificate has nothing that stood around it, such as
 * the key. ERROR_INVALID, with the reason. ERROR_NO_MEMORY. */
MUST_CHECK int server_certificate_check(const char *certificate, const char *key, int64_t now_s,
                                        struct arena *arena, struct server_pem *ret_pem,
                                        struct error *error);

/* Reads the end date of the first certificate in TEXT, in seconds since 1970. ERROR_INVALID,
 * ERROR_NO_MEMORY. */
MUST_CHECK int server_certificate_read_end(const char *text, int64_t *ret_end_s,
                                           struct error *error);

/* Decodes PEM, for the tunnel. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int server_certificate_decode(const struct server_pem *pem,
                                         struct certificate **ret_certificate, struct error *error);

#endif
