/* problem_offers.h - the problems of the addresses that are announced through BGP. Their clients
 * depend on the members that offer them, and not on their holders. */
#ifndef LBSTATE_STATUS_PROBLEM_OFFERS_H
#define LBSTATE_STATUS_PROBLEM_OFFERS_H

#include "status/problem_search.h"

/* Also fills LISTED_RANKS of the result. */
void problem_offers_check(struct problem_search *search);

/* Adds FINDING of NODE, which concerns BGP. */
void problem_offers_add_finding(struct problem_search *search, const struct search_node *node,
                                const struct lease_finding *finding, const struct bgp_address *bgp);

#endif
