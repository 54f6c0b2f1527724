/* ip_packet.h - writes and parses the IPv4 or IPv6 header of the packets that lbtrafficd handles
 * itself. Pure functions. */
#ifndef LBSTATE_TRAFFIC_IP_PACKET_H
#define LBSTATE_TRAFFIC_IP_PACKET_H

#include "rules/ip.h"

#define IP_PACKET_HEADER_MAX 40 /* The largest header that ip_packet_finish() writes. */

struct ip_packet {
    struct ip from;
    struct ip to; /* In the same family as FROM. */
    uint8_t protocol;
    uint8_t hops;
    uint16_t mark; /* Put into IPv4's identification, or the low 16 bits of IPv6's flow label. */
    size_t size;   /* The size of the payload. */

    /* Set only by ip_packet_parse(). */
    const uint8_t *payload; /* Points into the parsed data. */
    bool is_cut;            /* The payload is truncated, as in an ICMP error or a first fragment. */
};

static inline size_t ip_packet_header_size(int family)
{
    return family == 4 ? 20 : IP_PACKET_HEADER_MAX;
}

/* Writes the IP header at OUT, and the TCP or UDP checksum at byte CHECKSUM_AT of the payload. OUT
 * must hold room for the header, the payload, and one zero byte. Returns the total size. */
size_t ip_packet_finish(const struct ip_packet *packet, size_t checksum_at, uint8_t *out);

/* Parses an IP packet. False: DATA lacks a whole header, or is a later IPv4 fragment. IPv6
 * extension headers count as payload. No checksum is verified: a VM's packet may have none yet. */
bool ip_packet_parse(const uint8_t *data, size_t size, struct ip_packet *ret_packet);

/* These write and read numbers in network order. */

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
