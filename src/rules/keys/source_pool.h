/* source_pool.h - the key traffic.source_pool of a load balancer: further source addresses for its
 * connections to the backends. Each has source ports of its own. Pure functions. */
#ifndef LBSTATE_RULES_SOURCE_POOL_H
#define LBSTATE_RULES_SOURCE_POOL_H

#include "base/error.h"
#include "base/string_map.h"
#include "rules/ip.h"

#define SOURCE_POOL_KEY "traffic.source_pool"
#define SOURCE_POOL_MAX 16

/* Ordered, each once. */
struct source_pool {
    struct ip addresses[SOURCE_POOL_MAX];
    size_t n;
};

/* Reads "", or a list of addresses with commas. They must have the family of LISTEN, and differ from it.
 * LISTEN may be NULL. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int source_pool_parse(const char *value, const struct ip *listen,
                                 struct source_pool *ret_pool, struct error *error);

bool source_pool_has(const struct source_pool *pool, const struct ip *address);

/* Checks the key in a record's CONFIG, also against the keys that switch SNAT off. ERROR_INVALID,
 * ERROR_NO_MEMORY. */
MUST_CHECK int source_pool_check(const struct string_map *config, const struct ip *listen,
                                 struct error *error);

#endif
