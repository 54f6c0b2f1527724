/* floating.h - the rules of a floating address. frontend.h has those that it shares with load
 * balancers and forwards. */
#ifndef LBSTATE_RULES_FLOATING_H
#define LBSTATE_RULES_FLOATING_H

#include "base/error.h"
#include "entity/network_frontend.h"
#include "rules/ip.h"

/* In a cluster. A node may have to refuse each in its lease, and renews each that it holds in the
 * kernel. */
#define FLOATING_ADDRESSES_MAX 256

/* Checks the config of the normalised ADDRESS, whose listen address is LISTEN. CURRENT is the record
 * that it replaces, or NULL. ERROR_INVALID, whose message names the key. ERROR_TOO_LARGE: see
 * record_size.h. ERROR_NO_MEMORY. */
MUST_CHECK int floating_validate(const struct network_address *current,
                                 const struct network_address *address, const struct ip *listen,
                                 struct error *error);

/* True: KEY is a config key of floating addresses, other than those of users. */
bool floating_knows_key(const char *key);

#endif
