/* problem_offers.h - the problems of the addresses that are announced through BGP. Their clients
 * depend on the members that offer them, and not on their holders. */
#ifndef LBSTATE_API_TRAFFIC_PROBLEM_OFFERS_H
#define LBSTATE_API_TRAFFIC_PROBLEM_OFFERS_H

#include "api/traffic/problem_search.h"

/* Also fills LISTED_RANKS of the request. */
void problem_offers_check(struct problem_search *search);

/* Adds FINDING of NODE, which concerns ROUTED. */
void problem_offers_add_finding(struct problem_search *search, const struct search_node *node,
                                const struct lease_finding *finding,
                                const struct routed_address *routed);

#endif
