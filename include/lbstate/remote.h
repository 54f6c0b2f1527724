/* remote.h - a client of a cluster on other machines, over TLS 1.3.
 *
 * Such a client works with all functions of the library, also with the watch. It uses one member
 * until that member refuses connections, closes one, answers 503 or hangs. Then it goes on at the
 * next one. A write of records carries an Idempotency-Key, so it is sent again but applied once. */
#ifndef LBSTATE_REMOTE_H
#define LBSTATE_REMOTE_H

#include "lbstate/types.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LBSTATE_REMOTE_PORT_DEFAULT        8443
#define LBSTATE_REMOTE_ADDRESSES_MAX       64
#define LBSTATE_REMOTE_PATIENCE_DEFAULT_MS 3000

/* Zero it before filling it (types.h). Strings are copied. */
struct lbstate_remote {
    /* Members of one cluster, in the order in which they are tried: "HOST:PORT" or "[IPV6]:PORT".
     * The port may be missing, and "https://" may come first. */
    LBSTATE_SLOT const char *const *addresses;
    LBSTATE_SLOT size_t n_addresses;

    /* The SHA-256 of the server's certificate in DER, or of its SubjectPublicKeyInfo, as 64
     * hexadecimal digits. Only a server with that certificate or key gets a request. Names, dates
     * and the issuer don't matter. After its first connection a client accepts each certificate
     * with the same key. */
    LBSTATE_SLOT const char *fingerprint;

    LBSTATE_SLOT const char *certificate; /* The client's, as PEM text. */
    LBSTATE_SLOT const char *key;         /* Its private key, as PEM text without a password. */

    /* A member is left after this time if it answers neither a request nor a probe. A request that
     * merely takes long isn't affected. 0: LBSTATE_REMOTE_PATIENCE_DEFAULT_MS. */
    LBSTATE_SLOT unsigned patience_ms;
    LBSTATE_SLOT uint64_t reserved[LBSTATE_SLOTS - 6];
};

/* Works as lbstate_open(), for REMOTE. lbstate_socket() then returns the address of the member in
 * use. LBSTATE_INVALID, also if libcurl wasn't built with OpenSSL; LBSTATE_NO_MEMORY. A request to a
 * server with another certificate fails with LBSTATE_UNREACHABLE. */
LBSTATE_PUBLIC int lbstate_open_remote(const struct lbstate_remote *remote,
                                       const struct lbstate_options *options,
                                       struct lbstate_client **ret_client,
                                       struct lbstate_error *error);

/* The same for the remote that `lbctl remote add NAME` has saved in FOLDER, with lbctl's certificate.
 * NULL stands for lbctl's folder: $LBSTATE_CONF, else $XDG_CONFIG_HOME/lbctl, else
 * $HOME/.config/lbctl. The remote's project is the default of options.project. LBSTATE_INVALID also
 * means that there is no such remote, or that a file can't be read. */
LBSTATE_PUBLIC int lbstate_open_saved(const char *folder, const char *name,
                                      const struct lbstate_options *options,
                                      struct lbstate_client **ret_client,
                                      struct lbstate_error *error);

#ifdef __cplusplus
}
#endif

#endif
