/* allow.h - the key traffic.allow of a frontend: the subnets of the clients that are served. Pure
 * functions. */
#ifndef LBSTATE_RULES_ALLOW_H
#define LBSTATE_RULES_ALLOW_H

#include "base/error.h"
#include "base/string_map.h"
#include "rules/ip.h"

#define ALLOW_KEY         "traffic.allow"
#define ALLOW_SUBNETS_MAX 1024

/* Subnets of one family. They are ordered, and don't overlap. A zeroed list allows all clients. */
struct allow_list {
    struct ip_subnet *subnets;
    size_t n_subnets;
};

/* Reads the subnets and addresses of FAMILY from VALUE, a list with commas or "", into ARENA.
 * ERROR_INVALID, whose message names the key: also if VALUE has only the other family.
 * ERROR_NO_MEMORY. */
MUST_CHECK int allow_parse(const char *value, int family, struct arena *arena,
                           struct allow_list *ret_list, struct error *error);

/* Checks the key in the CONFIG of a frontend with the address LISTEN. Errors of allow_parse(). */
MUST_CHECK int allow_check(const struct string_map *config, const struct ip *listen,
                           struct error *error);

bool allow_has(const struct allow_list *list, const struct ip *client);
bool allow_equal(const struct allow_list *a, const struct allow_list *b);

#endif
