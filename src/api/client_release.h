/* client_release.h - which release of liblbstate or lbctl has sent a request.
 *
 * Such a client reads a record into the fields that it knows, and writes all of them back. So the
 * daemon must keep the fields that came later. */
#ifndef LBSTATE_API_CLIENT_RELEASE_H
#define LBSTATE_API_CLIENT_RELEASE_H

#include "http/http.h"

#define CLIENT_RELEASE_HEADER "Lbstate-Library"

/* Returns a release, such as "0.2.0", that tells the leader the same as the client's; NULL: the client
 * knows all fields. The result is static. */
const char *client_release_to_forward(const struct http_request *http);

/* True: the client doesn't know the field backup of a backend. */
bool client_release_lacks_backups(const struct http_request *http);

/* Returns the version of the schema whose fields the client knows, if it is of an earlier release;
 * else 0. */
int64_t client_release_schema(const struct http_request *http);

#endif
