/* inventory.h - reads the interfaces and their addresses from the kernel. */
#ifndef LBSTATE_TRAFFIC_INVENTORY_H
#define LBSTATE_TRAFFIC_INVENTORY_H

#include "base/error.h"
#include "traffic/net/interface.h"

#include <stdlib.h>

struct interface_address {
    struct ip own;
    struct ip_subnet subnet; /* For a point-to-point address, the peer's subnet. */
    int interface;
    uint32_t scope;
    bool is_secondary; /* A further IPv4 address in its subnet, or a temporary IPv6 address. */
};

/* A snapshot of the interfaces. The arrays are zeroed before they are filled, so that two snapshots
 * can be compared as bytes. */
struct inventory {
    struct interface *interfaces; /* Ordered by index. */
    size_t n_interfaces;
    struct interface_address *addresses; /* Ordered by address. */
    size_t n_addresses;
};

/* A subscription to the kernel's notifications about interfaces and addresses. */
struct inventory_watch;

/* Fills INVENTORY, which must be zeroed, and needs inventory_close() after a failure, too.
 * ERROR_UNAVAILABLE: a change has interrupted the dump. ERROR_IO, ERROR_NO_MEMORY: it failed. */
MUST_CHECK int inventory_read(struct inventory *inventory, struct error *error);

/* Subscribes to changes of interfaces. ERROR_IO: netlink fails. */
MUST_CHECK int inventory_watch_open(struct inventory_watch **ret_watch, struct error *error);

/* Ends the subscription, and frees WATCH, which may be NULL. */
void inventory_watch_close(struct inventory_watch *watch);
int inventory_watch_fd(const struct inventory_watch *watch);

/* Reads the notifications, and sets WAS_DOWN in INVENTORY. True: INVENTORY must be read again. */
bool inventory_watch_read(struct inventory_watch *watch, struct inventory *inventory);

static inline void inventory_close(struct inventory *inventory)
{
    free(inventory->interfaces);
    free(inventory->addresses);
    *inventory = (struct inventory){0};
}

static inline int inventory_compare_interfaces(const void *left, const void *right)
{
    const struct interface *a = left;
    const struct interface *b = right;

    return (a->index > b->index) - (a->index < b->index);
}

static inline int inventory_compare_addresses(const void *left, const void *right)
{
    const struct interface_address *a = left;
    const struct interface_address *b = right;

    return ip_compare(&a->own, &b->own);
}

static inline struct interface *inventory_find(const struct inventory *inventory, int index)
{
    const struct interface key = {.index = index};

    return inventory->n_interfaces == 0
               ? NULL
               : bsearch(&key, inventory->interfaces, inventory->n_interfaces, sizeof key,
                         inventory_compare_interfaces);
}

#endif
