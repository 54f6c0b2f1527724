/* client_release.h - which release of liblbstate or lbctl has sent a request.
 *
 * Such a client reads a record into the fields that it knows, and writes all of them back. So the
 * daemon must keep the fields that came later. */
#ifndef LBSTATE_API_CLIENT_RELEASE_H
#define LBSTATE_API_CLIENT_RELEASE_H

#include "http/http.h"

#define CLIENT_RELEASE_HEADER "Lbstate-Library"

/* Returns the release, such as "0.2.0", if it lacks a field that a client can write; else NULL. The
 * result is static. */
const char *client_release_if_outdated(const struct http_request *http);

#endif
