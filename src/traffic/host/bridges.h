/* bridges.h - the Linux bridges that need the rules of bridges.nft. Pure functions.
 *
 * With br_netfilter, translation happens while a frame is still in the bridge. If the new destination
 * is on the same link, the bridge doesn't route the packet but switches it, and drops it because it
 * would leave by the port on which it came. So those rules hide the translation from the bridge: they
 * put the old destination back, and set the new one again when the packet has reached the bridge's own
 * interface. Each packet shows whether br_netfilter is on, so it may be switched at any time. */
#ifndef LBSTATE_TRAFFIC_BRIDGES_H
#define LBSTATE_TRAFFIC_BRIDGES_H

#include "traffic/net/interfaces.h"

#define BRIDGES_MAX 256 /* The kernel allows 1,024 base chains for a hook. */

/* Zeroed lists are empty. They have no padding. */
struct bridges {
    struct bridge {
        int index;
        char name[INTERFACE_NAME_SIZE];
    } all[BRIDGES_MAX]; /* Ordered by index. */
    size_t n;

    /* Through these, other nodes send packets of direct return to backends. The node has no hook there,
     * because it translates for its guests. */
    struct crossing {
        int index;
        char name[INTERFACE_NAME_SIZE];
        char mac[MAC_TEXT_SIZE + 2];
    } crossings[BRIDGES_MAX]; /* Ordered by index. */
    size_t n_crossings;
};

/* Adds INTERFACE if it is a bridge, the list has room, and nft can quote its name. It may be NULL. */
void bridges_add(struct bridges *bridges, const struct interface *interface);

/* Adds BRIDGE to the crossings, unless the other list has it already, there is no room, or nft can't
 * quote its name. */
void bridges_add_crossing(struct bridges *bridges, const struct interface *bridge);

bool bridges_have(const struct bridges *bridges, int index);
bool bridges_have_crossing(const struct bridges *bridges, int index);

#endif
