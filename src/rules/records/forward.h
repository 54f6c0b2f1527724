/* forward.h - the rules of a forward.
 *
 * The checks have the order and the messages of Incus' forwardValidate. The caller adds its prefix
 * ("Failed creating forward: "). All errors are ERROR_INVALID unless stated otherwise. frontend.h
 * has the rules that load balancers share. */
#ifndef LBSTATE_RULES_FORWARD_H
#define LBSTATE_RULES_FORWARD_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "rules/ip.h"

/* Trims description, protocol and the ports' target_address, makes target addresses canonical,
 * removes blanks, signs and leading zeros from port lists, and replaces NULL strings by "". Changes
 * FORWARD and its lists in place, but not the listen address. ERROR_NO_MEMORY only.
 * CURRENT is the stored record, or NULL; its port lists keep their spelling. */
MUST_CHECK int forward_normalise(const struct network_forward *current,
                                 struct network_forward *forward, struct arena *arena,
                                 struct error *error);

/* Checks config and ports of a normalised forward with the listen address LISTEN on NETWORK, whose
 * ipv4.address and ipv6.address limit the targets. ERROR_TOO_LARGE: see record_size.h. CURRENT is
 * the record that FORWARD replaces; NULL: FORWARD is new. Targets outside of the network's subnet,
 * and an excessive size, are accepted if CURRENT has them. */
MUST_CHECK int forward_validate(const struct network_forward *current,
                                const struct network_forward *forward, const struct ip *listen,
                                const struct network *network, struct error *error);

/* True: KEY is a config key of forwards, other than those of users. */
bool forward_knows_key(const char *key);

#endif
