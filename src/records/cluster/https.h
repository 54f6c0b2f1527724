/* https.h - transactions on the members' addresses for clients, and on the server's certificate.
 *
 * The key is in the table store_https_key, which dumps leave out and SQL can't name. */
#ifndef LBSTATE_RECORDS_HTTPS_H
#define LBSTATE_RECORDS_HTTPS_H

#include "entity/https.h"
#include "store/store.h"
#include "tunnel/server_certificate.h"

/* Reads the settings of member MEMBER_ID into the arena of TX. Works on every schema. Errors of the
 * store. */
MUST_CHECK int store_https_load(struct store_tx *tx, uint64_t member_id,
                                struct https_settings *ret_settings, struct error *error);

/* Sets the address of MEMBER_ID; "" removes it. The first address makes the certificate. The caller
 * logs the change. Errors of the store. */
MUST_CHECK int store_https_set_address(struct store_tx *tx, uint64_t member_id, const char *address,
                                       struct error *error);

/* Replaces the certificate. The caller logs the change. Errors of the store. */
MUST_CHECK int store_https_set_certificate(struct store_tx *tx, const struct server_pem *pem,
                                           struct error *error);

/* Seconds since 1970; 0: there is no such certificate. */
struct https_ends {
    int64_t server_s;
    int64_t client_s; /* The earliest of the trusted ones. */
};

/* Works on every schema. Errors of the store. */
MUST_CHECK int store_https_read_ends(struct store_tx *tx, struct https_ends *ret_ends,
                                     struct error *error);

/* What a client needs to reach the cluster, in the arena of the transaction. */
struct https_contact {
    const char *fingerprint; /* Of the server's certificate; "": there is none. */
    /* "HOST:PORT" of the members that serve HTTPS. For a wildcard it has the host of the member's
     * address in the cluster; without a cluster, each address of this machine. */
    const char **addresses;
    size_t n_addresses;
};

/* Errors of the store. */
MUST_CHECK int store_https_contact(struct store_tx *tx, struct https_contact *ret_contact,
                                   struct error *error);

#endif
