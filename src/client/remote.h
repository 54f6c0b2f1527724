/* remote.h - the members of a remote, and TLS with them: the pinned certificate and the client's. */
#ifndef LBSTATE_CLIENT_REMOTE_H
#define LBSTATE_CLIENT_REMOTE_H

#include "lbstate/remote.h"

#include <curl/curl.h>

/* A host's name, a port and a NUL. */
#define REMOTE_ADDRESS_SIZE (253 + sizeof ":65535")

#define REMOTE_DIGEST_SIZE 32

/* The reason in the message of a request to a server with another certificate. */
#define REMOTE_OTHER_CERTIFICATE "its certificate isn't the pinned one"
/* The same if OpenSSL refuses to use the client's certificate. */
#define REMOTE_WEAK_CERTIFICATE "the client's own certificate is too weak for TLS"

#define REMOTE_FINGERPRINT_SIZE (2 * REMOTE_DIGEST_SIZE + 1)

/* Only the pin changes, in a handshake on the thread of the owner. */
struct remote {
    char addresses[LBSTATE_REMOTE_ADDRESSES_MAX][REMOTE_ADDRESS_SIZE]; /* Each with its port. */
    size_t n_addresses;                                                /* At least 1. */
    unsigned patience_ms;

    /* Private. */
    unsigned char digest[REMOTE_DIGEST_SIZE]; /* Of the server's certificate or of its key. */
    bool pins_key;                            /* A handshake has made it that of the key. */
    struct x509_st *certificate;
    struct evp_pkey_st *key;
};

/* Checks and copies GIVEN. LBSTATE_INVALID, LBSTATE_NO_MEMORY. */
int remote_new(const struct lbstate_remote *given, struct remote **ret_remote,
               struct lbstate_error *error);

/* NULL: out of memory. */
struct remote *remote_copy(const struct remote *remote);

/* REMOTE may be NULL. */
void remote_free(struct remote *remote);

/* Writes TEXT as "HOST:PORT". LBSTATE_INVALID. */
int remote_parse_address(const char *text, char ret_address[REMOTE_ADDRESS_SIZE],
                         struct lbstate_error *error);

/* LBSTATE_INVALID: TEXT, which may be NULL, isn't 64 hexadecimal digits. */
int remote_check_fingerprint(const char *text, struct lbstate_error *error);

/* Writes the fingerprint of the key in CERTIFICATE. False: out of memory. */
bool remote_format_key(const struct x509_st *certificate, char out[REMOTE_FINGERPRINT_SIZE]);

/* Writes the fingerprint of the server's key. False: no server has passed the check yet. */
bool remote_format_pinned_key(const struct remote *remote, char out[REMOTE_FINGERPRINT_SIZE]);

/* Makes EASY connect to the member at index MEMBER. REMOTE must outlive the connections. Returns
 * false if there is no memory. */
bool remote_set_options(struct remote *remote, size_t member, CURL *easy);

#endif
