/* listen_ports.h - the set of a frontend's listen ports. A frontend can use each port of a protocol
 * only once. */
#ifndef LBSTATE_RULES_LISTEN_PORTS_H
#define LBSTATE_RULES_LISTEN_PORTS_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Has a bit for each port. A zeroed set is empty. */
struct listen_ports {
    uint8_t tcp[65536 / 8];
    uint8_t udp[65536 / 8];
};

/* Checks the name of a protocol. INDEX is the number of the port specification, for messages.
 * ERROR_INVALID: `Invalid port protocol in port specification 0, protocol must be one of: tcp,
 * udp`. */
MUST_CHECK int listen_ports_check_protocol(const char *protocol, size_t index, struct error *error);

/* Adds the list LISTEN_PORT ("80,8000-8010"), and returns its number of ports. PROTOCOL must be
 * valid. ERROR_INVALID: `Missing listen port in port specification 0`, `Invalid listen port in port
 * specification 0: ...`, `Duplicate listen port 80 for protocol "tcp" in port specification 1`;
 * ERROR_NO_MEMORY. After an error some ports may have been added. */
MUST_CHECK int listen_ports_add(struct listen_ports *taken, const char *protocol,
                                const char *listen_port, size_t index, size_t *ret_n,
                                struct error *error);

#endif
