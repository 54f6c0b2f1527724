/* listening.h - tries whether the server of a backend listens. */
#ifndef LBSTATE_CTL_LISTENING_H
#define LBSTATE_CTL_LISTENING_H

#include "lbstate/lbstate.h"

#include <jansson.h>
#include <stdbool.h>

/* BACKEND is a response of .../backends/NAME. For each of its first 16 ports, tries the first target
 * port: TCP must accept a connection, and UDP must not refuse an empty datagram. That takes at most
 * half a second. If the result is false, REASON has a message. */
bool listening_test(const json_t *backend, struct lbstate_error *reason);

#endif
