/* client_address.h - from the setting core.https_address to the addresses that clients connect to.
 * An ADDRESS is "host:port" or "[ip]:port". All functions are thread-safe. */
#ifndef LBSTATE_TUNNEL_CLIENT_ADDRESS_H
#define LBSTATE_TUNNEL_CLIENT_ADDRESS_H

#include "tunnel/address.h"

#define CLIENT_ADDRESS_SIZE (ADDRESS_HOST_SIZE + ADDRESS_PORT_SIZE + 3)

/* Adds what SETTING leaves out: the port 8443, the host [::], or brackets. False: it is no address. */
bool client_address_complete(const char *setting, char ret_address[CLIENT_ADDRESS_SIZE]);

/* True: both are addresses, and have the same port. */
bool client_address_has_port_of(const char *address, const char *other);

/* True: ADDRESS needs the port on which the member listens at CLUSTER_ADDRESS, which may be "".
 * Resolves no names. */
bool client_address_overlaps(const char *address, const char *cluster_address);

struct client_addresses {
    char items[ADDRESS_LIST_MAX][CLIENT_ADDRESS_SIZE];
    size_t n_items;
};

/* Returns ADDRESS. For a wildcard it takes the host of CLUSTER_ADDRESS instead, or if that is "", the
 * addresses of this machine. Loopback counts only if the machine has nothing else. */
void client_address_expand(const char *address, const char *cluster_address,
                           struct client_addresses *ret_addresses);

#endif
