/* own_forwarding.h - lets a host that doesn't route forward only lbstate's IPv4 connections.
 *
 * net.ipv4.ip_forward stays 0, because Docker sets its forward filter only if it finds that value.
 * Forwarding is switched on for single interfaces instead, behind a filter in lbstate's table. Such
 * an interface has INTERFACE_OWN_TAG in its sysctl `tag`, so that a later process recognizes it.
 *
 *     ip_forward  forwarding  tag    the interface is
 *     0           0           0/own  filtered, and then switched on and tagged, once it is up
 *     0           1           own    filtered
 *     0           1           0      the administrator's, and left alone, as with any other tag
 *     1           any         any    the host's: it loses the tag and the filter
 *
 * The filter is loaded before an interface is switched on, and removed after it is switched off.
 * `flush ruleset` deletes the filter, so the host routes until own_forwarding_check_filter() runs.
 * A table with the flag `owner` would survive a flush, but a saved ruleset then fails to load while
 * the daemon runs, and nft 1.0.6 prints broken JSON. Policy routing rules can't replace the filter,
 * because they would also apply to the lookups of rp_filter. */
#ifndef LBSTATE_TRAFFIC_OWN_FORWARDING_H
#define LBSTATE_TRAFFIC_OWN_FORWARDING_H

#include "traffic/net/interfaces.h"

#define OWN_FORWARDING_MAX 1024 /* Forwarding stays off on any further interface. */

/* The interfaces that the filter covers. Starts zeroed, and has no padding. */
struct own_forwarding {
    struct filtered_interface {
        char name[INTERFACE_NAME_SIZE];
        bool is_bridge;
    } all[OWN_FORWARDING_MAX];
    size_t n;
};

/* Adds INTERFACE to LIST if forwarding IS_WANTED and the interface needs the filter (see the top of
 * this file). Returns true if its forwarding or its tag must change. Pure. */
bool own_forwarding_plan(struct own_forwarding *list, const struct interface *interface,
                         bool is_wanted);

/* The following functions block, on any thread. They need CAP_NET_ADMIN, but no writable /proc/sys.
 * ERROR_UNAVAILABLE: the interfaces keep changing. ERROR_IO: netlink fails. ERROR_NO_MEMORY. */

/* Switches forwarding on for the interfaces of LIST. The kernel must have their filter already. */
MUST_CHECK int own_forwarding_switch_on(const struct own_forwarding *list, struct error *error);

/* Restores the host's setting on the tagged interfaces, except those in KEPT, which may be NULL. */
MUST_CHECK int own_forwarding_restore(const struct own_forwarding *kept, struct error *error);

/* True if the kernel has the filter. If not, switches own forwarding off. Logs errors. */
bool own_forwarding_check_filter(void);

/* Switches forwarding off where lbtrafficd has switched it on. Deletes the filter, which would
 * block a host that routes later. Fails with ERROR_FORBIDDEN, or like own_forwarding_restore(). */
MUST_CHECK int own_forwarding_end(struct error *error);

/* True if an interface has INTERFACE_OWN_TAG, or if the interfaces can't be read. */
bool own_forwarding_is_on(void);

#endif
