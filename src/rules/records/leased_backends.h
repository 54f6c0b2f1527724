/* leased_backends.h - the backends with a lease in writes of a whole load balancer. Pure functions.
 *
 * Such backends come and go by themselves, so a file or an older client doesn't know which there are. */
#ifndef LBSTATE_RULES_LEASED_BACKENDS_H
#define LBSTATE_RULES_LEASED_BACKENDS_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network_frontend.h"

size_t leased_backends_count(const struct network_load_balancer *lb);

/* Removes the backends from LB, a record of a file, that have a ttl or the name of a leased backend of
 * CURRENT. CURRENT is the stored record, or NULL. *RET_FIRST is the name of the first one that LB had;
 * NULL: it had none. LB gets new lists in ARENA. ERROR_NO_MEMORY. */
MUST_CHECK int leased_backends_pass_over(const struct network_load_balancer *current,
                                         struct network_load_balancer *lb, struct arena *arena,
                                         const char **ret_first, struct error *error);

/* Puts the leased backends of CURRENT into LB, which replaces it, at their places and in their ports. One
 * that LB has keeps its fields from there. LB gets new lists in ARENA. *RET_UNSERVED is a new port entry
 * that has no backend, although there are leased ones; or NULL. ERROR_NO_MEMORY. */
MUST_CHECK int leased_backends_keep(const struct network_load_balancer *current,
                                    struct network_load_balancer *lb, struct arena *arena,
                                    const struct network_load_balancer_port **ret_unserved,
                                    struct error *error);

/* *RET_ARE_EQUAL: A and B differ at most in their leased backends. ERROR_NO_MEMORY. */
MUST_CHECK int leased_backends_compare_rest(const struct network_load_balancer *a,
                                            const struct network_load_balancer *b,
                                            struct arena *arena, bool *ret_are_equal,
                                            struct error *error);

#endif
