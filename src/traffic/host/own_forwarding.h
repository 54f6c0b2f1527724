/* own_forwarding.h - lets a host that doesn't route forward lbstate's IPv4 connections, and no others.
 *
 * net.ipv4.ip_forward stays 0, because Docker sets its forward filter only if it finds that value.
 * Forwarding is switched on for single interfaces instead, behind a filter in lbstate's table. Such an
 * interface has INTERFACE_OWN_TAG in its sysctl `tag`, so any later process knows who switched it on.
 *
 *     ip_forward  forwarding  tag    the interface is
 *     0           0           0/own  filtered, and then switched on and tagged, once it is up
 *     0           1           own    filtered
 *     0           1           0      the administrator's, and left alone, as with any other tag
 *     1           any         any    the host's: it loses the tag and the filter
 *
 * The filter is loaded before an interface is switched on, and removed after it is switched off.
 *
 * `flush ruleset` deletes the filter, so the host routes until own_forwarding_check_filter() runs. A
 * table with the flag `owner` would survive that. But a saved ruleset then fails to load while the daemon
 * runs, and nft 1.0.6 prints broken JSON. Routing rules would also judge the lookups of rp_filter. */
#ifndef LBSTATE_TRAFFIC_OWN_FORWARDING_H
#define LBSTATE_TRAFFIC_OWN_FORWARDING_H

#include "traffic/net/interfaces.h"

#define OWN_FORWARDING_MAX 1024 /* Further interfaces stay off. */

/* The interfaces that the filter covers. A zeroed list is empty. It has no padding. */
struct own_forwarding {
    struct filtered_interface {
        char name[INTERFACE_NAME_SIZE];
        bool is_bridge;
    } all[OWN_FORWARDING_MAX];
    size_t n;
};

/* Adds INTERFACE to LIST if forwarding IS_WANTED, and the table above says so. True: its
 * settings must change, by one of the functions that block. Pure. */
bool own_forwarding_plan(struct own_forwarding *list, const struct interface *interface,
                         bool is_wanted);

/* The following functions block, on any thread. They need CAP_NET_ADMIN, but no writable /proc/sys.
 * ERROR_UNAVAILABLE: the interfaces keep changing. ERROR_IO, ERROR_NO_MEMORY. */

/* The kernel must have the filter for LIST. */
MUST_CHECK int own_forwarding_switch_on(const struct own_forwarding *list, struct error *error);

/* Gives the tagged interfaces the host's setting again, except those of KEPT, which may be NULL. */
MUST_CHECK int own_forwarding_restore(const struct own_forwarding *kept, struct error *error);

/* Restores all interfaces unless the kernel shows that it has the filter. False: it had to, so the
 * interfaces are off. Logs a failure. */
bool own_forwarding_check_filter(void);

/* Restores all interfaces, and deletes the filter, which would block a host that routes later. Also
 * ERROR_FORBIDDEN. */
MUST_CHECK int own_forwarding_end(struct error *error);

/* True: an interface has the tag, or the interfaces can't be read. */
bool own_forwarding_is_on(void);

#endif
