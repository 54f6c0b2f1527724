/* x509.h - certificates of clients: lbctl makes its own, and reads those of others. */
#ifndef LBSTATE_CTL_X509_H
#define LBSTATE_CTL_X509_H

#include "base/buffer.h"
#include "client/remote.h"
#include "lbstate/lbstate.h"

/* Creates the certificate and the key in lbctl's folder, unless it has one of them.
 * *RET_IS_NEW: it did. LBSTATE_INVALID: the other one is missing, or the certificate has expired.
 * The other errors are those of folder.h. */
int x509_make_own(bool *ret_is_new, struct lbstate_error *error);

/* False also if lbctl's certificate can't be read. */
bool x509_own_has_expired(void);

/* Writes the fingerprint of the key in the first certificate of PEM. False: there is none. */
bool x509_format_key(const char *pem, char out[REMOTE_FINGERPRINT_SIZE]);

/* Appends the first certificate of the PEM text as PEM, and so leaves out a key beside it. Returns
 * false if there is none. */
bool x509_append_certificate(struct buffer *out, const char *pem);

/* Appends when the certificate expires, as "2036/12/23 06:57 UTC"; nothing if PEM has none. */
void x509_append_expiry(struct buffer *out, const char *pem);

#endif
