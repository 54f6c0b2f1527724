/* address_set.h - immutable sets of IPv4 and IPv6 addresses.
 *
 * NULL is an unknown set. Each operation returns it for such an operand, and after
 * CONVERT_SET_STEPS_MAX steps in a conversion. */
#ifndef LBSTATE_CONVERT_ADDRESS_SET_H
#define LBSTATE_CONVERT_ADDRESS_SET_H

#include "convert/conversion.h"
#include "rules/ip.h"

/* A binary trie. The root divides by family, and each further level by one bit. */
struct address_set {
    const struct address_set *halves[2];
};

/* The leaves. No other set is empty or full, so pointers can be compared with these. */
extern const struct address_set address_set_none;
extern const struct address_set address_set_all;

const struct address_set *address_set_of(struct conversion *c, const struct ip_subnet *subnet);
const struct address_set *address_set_not(struct conversion *c, const struct address_set *a);
const struct address_set *address_set_and(struct conversion *c, const struct address_set *a,
                                          const struct address_set *b);
const struct address_set *address_set_or(struct conversion *c, const struct address_set *a,
                                         const struct address_set *b);

/* Returns the fewest subnets that make up SET, with commas. NULL: they are more than N_MAX. */
const char *address_set_format(struct conversion *c, const struct address_set *set, size_t n_max);

#endif
