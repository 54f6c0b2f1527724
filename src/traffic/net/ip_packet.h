/* ip_packet.h - the header of IPv4 or IPv6 in the packets that lbtrafficd makes and reads itself. Pure
 * functions. */
#ifndef LBSTATE_TRAFFIC_IP_PACKET_H
#define LBSTATE_TRAFFIC_IP_PACKET_H

#include "rules/ip.h"

#define IP_PACKET_HEADER_MAX 40 /* Of those that are written. */

struct ip_packet {
    struct ip from;
    struct ip to; /* Of the same family. */
    uint8_t protocol;
    uint8_t hops;
    uint16_t mark; /* The identification, or the low bits of the flow label. */
    size_t size;   /* Of the payload. */

    /* Only parsed. */
    const uint8_t *payload; /* Borrowed. */
    bool is_cut;            /* SIZE is only the beginning: of a quote, or a first fragment. */
};

static inline size_t ip_packet_header_size(int family)
{
    return family == 4 ? 20 : IP_PACKET_HEADER_MAX;
}

/* OUT has the payload of TCP or UDP behind the room for the header, and a zero after it. Writes the
 * header, and the payload's checksum at its byte CHECKSUM_AT. Returns the size of the packet. */
size_t ip_packet_finish(const struct ip_packet *packet, size_t checksum_at, uint8_t *out);

/* False: DATA lacks a whole header, or is a later fragment of IPv4. Extension headers of IPv6 count as
 * the payload. No checksum is verified, because a packet from a virtual machine has none yet. */
bool ip_packet_parse(const uint8_t *data, size_t size, struct ip_packet *ret_packet);

/* Numbers in network order. */

static inline void ip_packet_put_16(uint8_t *out, size_t value)
{
    out[0] = (uint8_t)(value >> 8);
    out[1] = (uint8_t)value;
}

static inline void ip_packet_put_32(uint8_t *out, uint32_t value)
{
    ip_packet_put_16(out, value >> 16);
    ip_packet_put_16(out + 2, value);
}

static inline uint32_t ip_packet_get_16(const uint8_t *data)
{
    return (uint32_t)data[0] << 8 | data[1];
}

static inline uint32_t ip_packet_get_32(const uint8_t *data)
{
    return ip_packet_get_16(data) << 16 | ip_packet_get_16(data + 2);
}

#endif
