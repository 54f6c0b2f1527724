#include "traffic/clients/transfer_segment.h"

#include "traffic/net/ip_packet.h"

#include <netinet/tcp.h>

#define HEADER_MIN 20

static uint32_t find_sack_end(const uint8_t *options, size_t size, uint32_t otherwise)
{
    size_t i = 0;

    while (i + 10 <= size && options[i] != TCPOPT_EOL) {
        if (options[i] == TCPOPT_SACK) {
            return ip_packet_get_32(options + i + 6);
        }
        i += options[i] == TCPOPT_NOP || options[i + 1] == 0 ? 1U : options[i + 1];
    }
    return otherwise;
}

bool transfer_segment_parse(const uint8_t *header, size_t size, size_t whole_size,
                            struct transfer_segment *ret_segment)
{
    size_t header_size = size < HEADER_MIN ? 0 : (size_t)(header[12] >> 4) * 4;

    if (header_size < HEADER_MIN || header_size > size || header_size > whole_size) {
        return false;
    }
    *ret_segment = (struct transfer_segment){
        .flags = header[13],
        .window = (uint16_t)ip_packet_get_16(header + 14),
        .sequence = ip_packet_get_32(header + 4),
        .acknowledgement = ip_packet_get_32(header + 8),
        .size = (uint32_t)(whole_size - header_size),
        .sack_end = find_sack_end(header + HEADER_MIN, header_size - HEADER_MIN,
                                  ip_packet_get_32(header + 8)),
    };
    return true;
}
