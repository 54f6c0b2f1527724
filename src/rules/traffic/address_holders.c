#include "rules/traffic/address_holders.h"

#include <stdlib.h>
#include <string.h>

/* A struct bgp_address begins with a holding, too. */
static int compare_to_holding(const void *address, const void *holding)
{
    return strcmp(address, ((const struct traffic_holding *)holding)->place.address);
}

const struct traffic_holding *traffic_holdings_find(const struct traffic_holdings *holdings,
                                                    const char *address)
{
    return holdings->n == 0 ? NULL
                            : bsearch(address, holdings->all, holdings->n, sizeof *holdings->all,
                                      compare_to_holding);
}

const struct bgp_address *traffic_bgp_find(const struct bgp_addresses *bgp, const char *address)
{
    return bgp->n == 0 ? NULL
                       : bsearch(address, bgp->all, bgp->n, sizeof *bgp->all, compare_to_holding);
}
