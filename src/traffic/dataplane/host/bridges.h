/* bridges.h - lists the Linux bridges that need the rules of bridges.nft. Pure functions.
 *
 * With br_netfilter, DNAT happens while a frame is still in the bridge. If the new destination is
 * on the same link, the bridge switches the frame instead of routing it, and drops it because it
 * would leave by the port on which it came. So the rules hide the translation from the bridge: they
 * restore the old destination, and set the new one again at the bridge's own interface. The rules
 * detect br_netfilter for each packet, so it may be switched on or off at any time. */
#ifndef LBSTATE_TRAFFIC_BRIDGES_H
#define LBSTATE_TRAFFIC_BRIDGES_H

#include "traffic/net/interfaces.h"

#define BRIDGES_MAX 256 /* Each needs a base chain, and a hook can have only 1,024. */

/* The bridges that get a chain. Starts zeroed. Has no padding, so it can be compared as bytes. */
struct bridges {
    struct bridge {
        int index;
        char name[INTERFACE_NAME_SIZE];
    } all[BRIDGES_MAX]; /* Ordered by index. */
    size_t n;

    /* A *crossing* is a bridge that carries other nodes' direct return packets to backends on other
     * machines. The rules accept those packets, which they recognize by a foreign destination MAC.
     * A crossing isn't in ALL, so it gets no ingress chain. */
    struct crossing {
        int index;
        char name[INTERFACE_NAME_SIZE];
        char mac[MAC_TEXT_SIZE + 2];
    } crossings[BRIDGES_MAX]; /* Ordered by index. */
    size_t n_crossings;
};

/* Adds INTERFACE to ALL if it is a bridge, fits, and nft can quote its name. Ignores NULL. */
void bridges_add(struct bridges *bridges, const struct interface *interface);

/* Adds BRIDGE to CROSSINGS, unless it is in either list, there's no room, or nft can't name it. */
void bridges_add_crossing(struct bridges *bridges, const struct interface *bridge);

bool bridges_have(const struct bridges *bridges, int index);
bool bridges_have_crossing(const struct bridges *bridges, int index);

#endif
