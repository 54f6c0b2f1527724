#include "traffic/net/mac.h"

#include <stdio.h>
#include <string.h>

void mac_format(const struct mac *mac, char out[MAC_TEXT_SIZE])
{
    const uint8_t *b = mac->bytes;

    snprintf(out, MAC_TEXT_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3], b[4],
             b[5]);
}

bool mac_equal(const struct mac *a, const struct mac *b)
{
    return memcmp(a, b, MAC_SIZE) == 0;
}
