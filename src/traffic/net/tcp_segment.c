#include "traffic/net/tcp_segment.h"

#include "traffic/net/ip_packet.h"

#include <assert.h>
#include <netinet/tcp.h>

#define TCP_SIZE    20
#define CHECKSUM_AT 16

#define CLIENT_HOPS 64

#define RECEIVED_DATA_MAX 1220 /* The announced MSS: it fits into the least MTU of IPv6. */

size_t tcp_segment_write(const struct tcp_segment *segment, uint8_t out[TCP_SEGMENT_SIZE_MAX])
{
    const bool has_mss = (segment->flags & TH_SYN) != 0 && !segment->is_stray;
    size_t header_size = TCP_SIZE + (has_mss ? TCPOLEN_MAXSEG : 0);
    const struct ip_packet packet = {.from = segment->from.address,
                                     .to = segment->to.address,
                                     .protocol = IPPROTO_TCP,
                                     .hops = segment->hops != 0 ? segment->hops : CLIENT_HOPS,
                                     .mark = segment->mark,
                                     .size = header_size + segment->size};
    uint8_t *tcp = out + ip_packet_header_size(packet.to.family);

    assert(segment->size <= TCP_SEGMENT_DATA_MAX);
    memset(out, 0, TCP_SEGMENT_SIZE_MAX);
    ip_packet_put_16(tcp, segment->from.port);
    ip_packet_put_16(tcp + 2, segment->to.port);
    ip_packet_put_32(tcp + 4, segment->sequence);
    ip_packet_put_32(tcp + 8, segment->acknowledged);
    tcp[12] = (uint8_t)(header_size / 4 << 4);
    tcp[13] = segment->flags;
    ip_packet_put_16(tcp + 14, segment->is_stray ? 0 : TCP_SEGMENT_WINDOW);
    if (has_mss) {
        tcp[TCP_SIZE] = TCPOPT_MAXSEG;
        tcp[TCP_SIZE + 1] = TCPOLEN_MAXSEG;
        ip_packet_put_16(tcp + TCP_SIZE + 2, RECEIVED_DATA_MAX);
    }
    if (segment->size > 0) {
        memcpy(tcp + header_size, segment->data, segment->size);
    }
    return ip_packet_finish(&packet, CHECKSUM_AT, out);
}

bool tcp_segment_parse(const uint8_t *data, size_t size, struct tcp_segment *ret_segment)
{
    struct ip_packet packet;
    const uint8_t *tcp;
    size_t header_size;

    if (!ip_packet_parse(data, size, &packet) || packet.protocol != IPPROTO_TCP || packet.is_cut ||
        packet.size < TCP_SIZE) {
        return false;
    }
    tcp = packet.payload;
    header_size = (size_t)(tcp[12] >> 4) * 4;
    if (header_size < TCP_SIZE || header_size > packet.size) {
        return false;
    }
    *ret_segment = (struct tcp_segment){.from = {packet.from, ip_packet_get_16(tcp)},
                                        .to = {packet.to, ip_packet_get_16(tcp + 2)},
                                        .sequence = ip_packet_get_32(tcp + 4),
                                        .acknowledged = ip_packet_get_32(tcp + 8),
                                        .flags = tcp[13],
                                        .data = (const char *)tcp + header_size,
                                        .size = packet.size - header_size,
                                        .hops = packet.hops};
    return true;
}
