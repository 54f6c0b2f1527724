#include "traffic/net/ip_packet.h"

#include "traffic/net/checksum.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>

#define DONT_FRAGMENT   0x4000
#define MORE_FRAGMENTS  0x2000
#define FRAGMENT_OFFSET 0x1fff

size_t ip_packet_finish(const struct ip_packet *packet, size_t checksum_at, uint8_t *out)
{
    size_t header_size = ip_packet_header_size(packet->to.family);
    size_t address_size = packet->to.family == 4 ? 4 : 16;
    uint8_t *checksum = out + header_size + checksum_at;
    /* In both families the addresses come just before the payload. */
    uint8_t *addresses = out + header_size - 2 * address_size;

    memset(out, 0, header_size);
    memcpy(addresses, packet->from.bytes, address_size);
    memcpy(addresses + address_size, packet->to.bytes, address_size);
    if (packet->to.family == 4) {
        out[0] = 0x45;
        ip_packet_put_16(out + 2, header_size + packet->size);
        ip_packet_put_16(out + 4, packet->mark);
        ip_packet_put_16(out + 6, DONT_FRAGMENT);
        out[8] = packet->hops;
        out[9] = packet->protocol;
        checksum_put(checksum_add(0, out, header_size), out + 10);
    } else {
        out[0] = 0x60;
        ip_packet_put_16(out + 2, packet->mark);
        ip_packet_put_16(out + 4, packet->size);
        out[6] = packet->protocol;
        out[7] = packet->hops;
    }
    checksum_put(checksum_add(packet->protocol + (uint32_t)packet->size, addresses,
                              2 * address_size + packet->size + packet->size % 2),
                 checksum);
    /* In UDP, 0 stands for a missing checksum. */
    if (packet->protocol == IPPROTO_UDP && ip_packet_get_16(checksum) == 0) {
        ip_packet_put_16(checksum, UINT16_MAX);
    }
    return header_size + packet->size;
}

bool ip_packet_parse(const uint8_t *data, size_t size, struct ip_packet *ret_packet)
{
    int family = size == 0 ? 0 : data[0] >> 4;
    struct ip_packet packet = {.from.family = family, .to.family = family};
    size_t start = ip_packet_header_size(family);
    size_t end;

    if ((family != 4 && family != 6) || size < start) {
        return false;
    }
    if (family == 4) {
        start = (size_t)(data[0] & 0xf) * 4;
        end = ip_packet_get_16(data + 2);
        if (start < ip_packet_header_size(4) || start > MIN(size, end) ||
            (ip_packet_get_16(data + 6) & FRAGMENT_OFFSET) != 0) {
            return false;
        }
        packet.mark = (uint16_t)ip_packet_get_16(data + 4);
        packet.is_cut = (ip_packet_get_16(data + 6) & MORE_FRAGMENTS) != 0;
        packet.hops = data[8];
        packet.protocol = data[9];
        memcpy(packet.from.bytes, data + 12, 4);
        memcpy(packet.to.bytes, data + 16, 4);
    } else {
        end = start + ip_packet_get_16(data + 4);
        packet.mark = (uint16_t)ip_packet_get_16(data + 2);
        packet.protocol = data[6];
        packet.hops = data[7];
        memcpy(packet.from.bytes, data + 8, 16);
        memcpy(packet.to.bytes, data + 24, 16);
    }
    packet.payload = data + start;
    packet.size = MIN(size, end) - start;
    packet.is_cut |= end > size;
    *ret_packet = packet;
    return true;
}
