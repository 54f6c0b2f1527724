/* certificates.h - transactions on the certificates of clients, and on their tokens.
 *
 * A token is a row without a certificate. A client that uses it puts its certificate into that row,
 * so a token serves once. The row names its projects by id: a renamed project stays, and a new one
 * with the name of a deleted one isn't granted. All need SCHEMA_WITH_RIGHTS, unless they say
 * otherwise. */
#ifndef LBSTATE_RECORDS_CERTIFICATES_H
#define LBSTATE_RECORDS_CERTIFICATES_H

#include "rules/records/certificate.h"
#include "rules/records/rights.h"
#include "store/store.h"

#define CERTIFICATES_MAX       1024
#define CERTIFICATE_TOKENS_MAX 256

struct store_certificate {
    struct client_certificate row;
    struct certificate_record record; /* Its projects are in the order of their names. */
};

struct store_certificate_request {
    struct store_request base; /* The result of a change of a certificate is its fingerprint. */

    /* Inputs; borrowed until DONE. */
    const char *prefix; /* Of the fingerprint, for a get, an update and a delete. */
    int64_t now_s;
    struct certificate_record body;
    uint64_t given;                 /* The members that BODY has; see json_type_has(). */
    bool patch;                     /* Update: keep the other members. */
    struct certificate certificate; /* Of the body; PEM is NULL if it has none. */
    const char *token_hash;         /* Create: the token that replaces BODY; may be NULL. */
    const char *operation_id;       /* Of the token to create or delete. */

    /* Outputs, in base.arena. */
    struct store_certificate *found; /* In the order of the fingerprints; get: one. */
    size_t n_found;
};

/* For store_request.run. The list works with any schema. Errors in addition to those of the store:
 *   ERROR_NOT_FOUND  No fingerprint has the prefix, or a project doesn't exist.
 *   ERROR_INVALID    Several have the prefix; the record is wrong; the certificate has expired; it is
 *                    trusted already, and comes with a token; the limit is reached.
 *   ERROR_CONFLICT   It is trusted already.
 *   ERROR_FORBIDDEN  A create has no valid token, and isn't an administrator's. */
MUST_CHECK int store_certificate_list(struct store_request *request, struct store_tx *tx,
                                      struct error *error);
MUST_CHECK int store_certificate_get(struct store_request *request, struct store_tx *tx,
                                     struct error *error);
MUST_CHECK int store_certificate_create(struct store_request *request, struct store_tx *tx,
                                        struct error *error);
MUST_CHECK int store_certificate_update(struct store_request *request, struct store_tx *tx,
                                        struct error *error);
MUST_CHECK int store_certificate_delete(struct store_request *request, struct store_tx *tx,
                                        struct error *error);
/* A create or an update that also takes an expired certificate. */
MUST_CHECK int store_certificate_restore(struct store_request *request, struct store_tx *tx,
                                         struct error *error);

/* Stores BODY as a token with TOKEN_HASH and OPERATION_ID, and sets FOUND to it. */
MUST_CHECK int store_certificate_token_create(struct store_request *request, struct store_tx *tx,
                                              struct error *error);
/* These two leave out expired tokens, and work with any schema. ERROR_NOT_FOUND. */
MUST_CHECK int store_certificate_token_list(struct store_request *request, struct store_tx *tx,
                                            struct error *error);
MUST_CHECK int store_certificate_token_delete(struct store_request *request, struct store_tx *tx,
                                              struct error *error);

/* Makes OPERATION_ID, the UUID of a new token for a client or for a member, name its issuer: the last
 * digits become the first ones of FINGERPRINT. Such a token is revoked when that certificate ceases to
 * be an administrator's. FINGERPRINT is NULL for a client of a socket. */
void store_certificate_mark_token(char *operation_id, const char *fingerprint);

/* Reads the rights of the client with FINGERPRINT at the time NOW_S into ARENA. They are rights_none
 * if its certificate is unknown or has expired. Errors of db/tx.h. */
MUST_CHECK int store_rights_read(struct db_tx *tx, const char *fingerprint, int64_t now_s,
                                 struct arena *arena, const struct rights **ret_rights,
                                 struct error *error);

#endif
