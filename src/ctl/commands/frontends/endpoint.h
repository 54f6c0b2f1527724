/* endpoint.h - the short forms of a backend, "192.0.2.4:8080", and of a port, "tcp:80". The daemon
 * checks the numbers in lists of ports. */
#ifndef LBSTATE_CTL_ENDPOINT_H
#define LBSTATE_CTL_ENDPOINT_H

#include "lbstate/lbstate.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdbool.h>

/* Parses an address without ports. One of IPv4 becomes ::ffff:A.B.C.D, so all spellings of an address
 * have the same bytes. */
bool endpoint_parse_address(const char *text, struct in6_addr *ret_address);

void endpoint_format_address(const struct in6_addr *address, char out[INET6_ADDRSTRLEN]);

/* True: A and B differ in spelling at most. */
bool endpoint_is_same_address(const char *a, const char *b);

/* Makes a backend from ADDRESS[:PORTS]. An IPv6 address with ports is in brackets. The backend's
 * name is the canonical form of TEXT, with "+" for commas, which separate names. For json_decref().
 * LBSTATE_INVALID: TEXT has another form. */
int endpoint_new_backend(const char *text, json_t **ret_backend, struct lbstate_error *error);

/* Returns the name that endpoint_new_backend() gives to the target of BACKEND, for json_decref(). */
json_t *endpoint_new_name(const json_t *backend);

/* Sets the target address of PART from ADDRESS[:PORTS], and the target ports if TEXT has them. Any other
 * TEXT counts as an address, which the daemon refuses. */
void endpoint_set_target(json_t *part, const char *text);

/* Makes a port without backends from PROTOCOL:PORTS, or from PROTOCOL/PORTS, as the status writes it.
 * For json_decref(). LBSTATE_INVALID. */
int endpoint_new_port(const char *text, json_t **ret_port, struct lbstate_error *error);

/* True: TEXT is the address of BACKEND, alone or with its target ports. */
bool endpoint_is_backend(const char *text, const json_t *backend);

/* True: TEXT has the protocol and the listen ports of PORT. */
bool endpoint_is_port(const char *text, const json_t *port);

#endif
