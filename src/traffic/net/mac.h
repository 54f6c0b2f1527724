/* mac.h - the address of an Ethernet interface, and the EtherType of lbtrafficd. Pure functions. */
#ifndef LBSTATE_TRAFFIC_MAC_H
#define LBSTATE_TRAFFIC_MAC_H

#include <stdbool.h>
#include <stdint.h>

#define MAC_SIZE      6
#define MAC_TEXT_SIZE 18

/* The EtherType of link/frame.h's private frames: IEEE 802's first one for local experiments. */
#define FRAME_PRIVATE_TYPE 0x88b5

struct mac {
    uint8_t bytes[MAC_SIZE];
};

void mac_format(const struct mac *mac, char out[MAC_TEXT_SIZE]);

bool mac_equal(const struct mac *a, const struct mac *b);

#endif
