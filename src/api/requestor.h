/* requestor.h - the user who sent a request, for events and logs.
 *
 * For a local client that is the user of the Unix socket, for a client of HTTPS its certificate. A
 * member that relays a request names its user in the header Lbstate-Requestor; a client's header of
 * that name is ignored. */
#ifndef LBSTATE_API_REQUESTOR_H
#define LBSTATE_API_REQUESTOR_H

#include "api/user.h"
#include "http/http.h"

/* The protocol of a change that the leader makes by itself. */
#define REQUESTOR_DAEMON "daemon"

struct requestor {
    char username[USER_NAME_SIZE]; /* With "tls" the fingerprint; "": there is no certificate. */
    const char *protocol; /* As in Incus: "unix", "tls", or "cluster" for a member's own request. */
    /* "@", which Go prints for the client of a Unix socket, or the address of the client or member.
     * Borrowed from HTTP. */
    const char *address;
    int64_t uid; /* The UID on the member that the user is connected to; -1: not a user. */
};

/* A request of a member without a valid header is attributed to that member. */
void requestor_get(const struct http_request *http, struct requestor *ret_requestor);

/* True: a client of HTTPS has sent HTTP, to this member or through another one. */
bool requestor_is_remote(const struct http_request *http);

/* True: the user's name is still being looked up (user_is_pending()). */
bool requestor_is_pending(const struct http_request *http);

/* The header's value: "tls FINGERPRINT ADDRESS", or "unix UID NAME". The name identifies the user, because UIDs may differ
 * between members. */
#define REQUESTOR_TEXT_SIZE (sizeof "unix 4294967295 " + USER_NAME_SIZE)

/* Writes the header's value; returns false if there is no user. */
bool requestor_format(const struct http_request *http, char out[REQUESTOR_TEXT_SIZE]);

#endif
