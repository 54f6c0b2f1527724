#include "rules/traffic/address_holders.h"

#include <stdlib.h>
#include <string.h>

/* A struct routed_address begins with a holding, too. */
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

const struct routed_address *traffic_routed_find(const struct routed_addresses *routed,
                                                 const char *address)
{
    return routed->n == 0
               ? NULL
               : bsearch(address, routed->all, routed->n, sizeof *routed->all, compare_to_holding);
}
