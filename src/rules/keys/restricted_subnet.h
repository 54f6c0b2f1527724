/* restricted_subnet.h - parses an element of a project's restricted.networks.subnets,
 * "UPLINK:SUBNET". The project's load balancers and forwards may listen only in these subnets. */
#ifndef LBSTATE_RULES_RESTRICTED_SUBNET_H
#define LBSTATE_RULES_RESTRICTED_SUBNET_H

#include "base/error.h"
#include "rules/ip.h"
#include "rules/keys/config_key.h"

#include <stdbool.h>
#include <stddef.h>

struct restricted_subnet {
    const char *uplink; /* Borrowed from the element; without a NUL. */
    size_t uplink_size;
    const char *text; /* The text after the colon; borrowed. */
    struct ip_subnet subnet;
    bool has_host_bits; /* For example 192.0.2.1/24 instead of 192.0.2.0/24. */
};

/* Parses ELEMENT. ERROR_INVALID. */
MUST_CHECK int restricted_subnet_parse(const char *element, struct restricted_subnet *ret_subnet,
                                       struct error *error);

/* The config_check of the key. Its messages don't name the element, unlike those of other lists. */
MUST_CHECK int restricted_subnet_check_list(const struct config_rule *rule, const char *value,
                                            struct error *error);

#endif
