/* own_forwarding.h - lets a host that doesn't route forward only lbstate's connections.
 *
 * The host's two switches, net.ipv4.ip_forward and net.ipv6.conf.all.forwarding, stay 0. Docker sets
 * its forward filter only if it finds that value, and the second switch also ends the router
 * advertisements. Forwarding is switched on for single interfaces instead, behind a filter in
 * lbstate's table. The sysctl `tag` of such an interface says for which families, so that a later
 * process recognizes it. For each family:
 *
 *     host  interface  tag    the interface is
 *     0     0          0/own  filtered, and then tagged and switched on, once it is up
 *     0     1          own    filtered
 *     0     1          0      the administrator's, and left alone, as with any other tag
 *     1     any        any    the host's: it loses the tag and the filter
 *
 * Before Linux 6.17, IPv6 has only the host's switch. If the administrator allows it, the loopback
 * interface stands for that switch in the table above, and its filter covers all interfaces.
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

#define OWN_FORWARDING_ROUTED_MAX 16

enum own_ipv6 {
    OWN_IPV6_NONE,
    OWN_IPV6_INTERFACES, /* By force_forwarding. */
    OWN_IPV6_HOST,       /* By the host's switch. */
};

/* What lbtrafficd may do, or has to do now. */
struct own_forwarding_terms {
    bool has_ipv4;
    enum own_ipv6 ipv6;
    bool is_ipv6_read_only; /* What an earlier process has switched on stays on, and filtered. */

    /* The filter passes all packets from and to these interfaces. The names are plain. */
    char routed[OWN_FORWARDING_ROUTED_MAX][INTERFACE_NAME_SIZE];
    unsigned n_routed;
};

/* The interfaces that the filter covers. Starts zeroed. */
struct own_forwarding {
    struct filtered_interface {
        char name[INTERFACE_NAME_SIZE];
        bool is_bridge;
        bool has_ipv4;
        bool has_ipv6;
    } all[OWN_FORWARDING_MAX];
    size_t n;
    bool has_host_ipv6; /* The filter covers the IPv6 of all interfaces. */
    struct own_forwarding_terms terms;
};

/* Returns how this process can forward IPv6. MAY_SWITCH_HOST: the administrator allows
 * OWN_IPV6_HOST. */
enum own_ipv6 own_forwarding_choose_ipv6(bool may_switch_host);

/* Fills the zeroed LIST with those INTERFACES that need the filter under TERMS (see the top of this
 * file). Returns true if some forwarding or tag must change. Pure. */
bool own_forwarding_plan(struct own_forwarding *list, const struct interfaces *interfaces,
                         const struct own_forwarding_terms *terms);

bool own_forwarding_equals(const struct own_forwarding *a, const struct own_forwarding *b);

/* True: lbtrafficd has set net.ipv6.conf.all.forwarding. Pure. */
bool own_forwarding_has_host_ipv6(const struct interfaces *interfaces);

/* The following functions block, on any thread. They need CAP_NET_ADMIN, and only for IPv6 a
 * writable /proc/sys/net/ipv6/conf. ERROR_UNAVAILABLE: the interfaces keep changing. ERROR_IO: netlink
 * or a sysctl fails. ERROR_NO_MEMORY. */

/* Switches forwarding on for the interfaces of LIST. The kernel must have their filter already. */
MUST_CHECK int own_forwarding_switch_on(const struct own_forwarding *list, struct error *error);

/* Restores the host's setting on the tagged interfaces, except those in KEPT, which may be NULL.
 * After an error it still restores the other settings. */
MUST_CHECK int own_forwarding_restore(const struct own_forwarding *kept, struct error *error);

/* The interfaces of a connection that the filter has dropped. Empty names: there is none. */
struct unforwarded {
    char from[INTERFACE_NAME_SIZE];
    char to[INTERFACE_NAME_SIZE];
};

/* Finds such a connection of the last minute between two different interfaces. Of several, it always
 * finds the same. It skips those that TERMS route: the kernel remembers the drops from before a restart.
 * The errors are those of nfnetlink.h. */
MUST_CHECK int own_forwarding_read_drops(const struct own_forwarding_terms *terms,
                                         struct unforwarded *ret_unforwarded, struct error *error);

/* True if the kernel has the filter. If not, switches own forwarding off. Logs errors. */
bool own_forwarding_check_filter(void);

/* Switches forwarding off where lbtrafficd has switched it on. Deletes the filter, which would
 * block a host that routes later. Fails with ERROR_FORBIDDEN, or like own_forwarding_restore(). */
MUST_CHECK int own_forwarding_end(struct error *error);

/* True if an interface has a tag of lbtrafficd, or if the interfaces can't be read. */
bool own_forwarding_is_on(void);

#endif
