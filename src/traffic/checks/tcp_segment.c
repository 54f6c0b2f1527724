#include "traffic/checks/tcp_segment.h"

#include "traffic/net/checksum.h"

#include <assert.h>
#include <netinet/tcp.h>

#define IPV4_SIZE 20
#define IPV6_SIZE 40
#define TCP_SIZE  20

#define CLIENT_HOPS   64
#define DONT_FRAGMENT 0x4000
#define FRAGMENT_BITS 0x3fff

#define RECEIVED_DATA_MAX 1220 /* It fits into the least MTU of IPv6. */

static void put_16(uint8_t *out, size_t value)
{
    out[0] = (uint8_t)(value >> 8);
    out[1] = (uint8_t)value;
}

static void put_32(uint8_t *out, uint32_t value)
{
    put_16(out, value >> 16);
    put_16(out + 2, value);
}

static uint32_t get_16(const uint8_t *data)
{
    return (uint32_t)data[0] << 8 | data[1];
}

static uint32_t get_32(const uint8_t *data)
{
    return get_16(data) << 16 | get_16(data + 2);
}

static void write_ip(const struct tcp_segment *segment, size_t tcp_size, uint8_t *out)
{
    uint8_t hops = segment->is_probe ? RULESET_PROBE_HOPS : CLIENT_HOPS;

    if (segment->to.address.family == 4) {
        out[0] = 0x45;
        put_16(out + 2, IPV4_SIZE + tcp_size);
        put_16(out + 6, DONT_FRAGMENT);
        out[8] = hops;
        out[9] = IPPROTO_TCP;
        memcpy(out + 12, segment->from.address.bytes, 4);
        memcpy(out + 16, segment->to.address.bytes, 4);
        checksum_put(checksum_add(0, out, IPV4_SIZE), out + 10);
    } else {
        out[0] = 0x60;
        put_16(out + 4, tcp_size);
        out[6] = IPPROTO_TCP;
        out[7] = hops;
        memcpy(out + 8, segment->from.address.bytes, 16);
        memcpy(out + 24, segment->to.address.bytes, 16);
    }
}

size_t tcp_segment_write(const struct tcp_segment *segment, uint8_t out[TCP_SEGMENT_SIZE_MAX])
{
    bool is_ipv4 = segment->to.address.family == 4;
    size_t ip_size = is_ipv4 ? IPV4_SIZE : IPV6_SIZE;
    size_t addresses_size = is_ipv4 ? 8 : 32;
    size_t header_size = TCP_SIZE + ((segment->flags & TH_SYN) != 0 ? TCPOLEN_MAXSEG : 0);
    size_t size = header_size + segment->size;
    uint8_t *tcp = out + ip_size;
    uint32_t sum;

    assert(segment->size <= TCP_SEGMENT_DATA_MAX);
    memset(out, 0, TCP_SEGMENT_SIZE_MAX);
    write_ip(segment, size, out);
    put_16(tcp, segment->from.port);
    put_16(tcp + 2, segment->to.port);
    put_32(tcp + 4, segment->sequence);
    put_32(tcp + 8, segment->acknowledged);
    tcp[12] = (uint8_t)(header_size / 4 << 4);
    tcp[13] = segment->flags;
    put_16(tcp + 14, TCP_SEGMENT_WINDOW);
    if (header_size > TCP_SIZE) {
        tcp[TCP_SIZE] = TCPOPT_MAXSEG;
        tcp[TCP_SIZE + 1] = TCPOLEN_MAXSEG;
        put_16(tcp + TCP_SIZE + 2, RECEIVED_DATA_MAX);
    }
    if (segment->size > 0) {
        memcpy(tcp + header_size, segment->data, segment->size);
    }
    /* In both families the addresses come just before the segment. */
    sum = checksum_add(IPPROTO_TCP + (uint32_t)size, tcp - addresses_size,
                       addresses_size + size + size % 2);
    checksum_put(sum, tcp + 16);
    return ip_size + size;
}

/* Returns where the segment begins; 0: there is none. */
static size_t parse_ip(const uint8_t *packet, struct tcp_segment *segment, size_t *ret_end)
{
    int family = packet[0] >> 4;
    size_t ipv4_size = (size_t)(packet[0] & 0xf) * 4;

    segment->from.address.family = segment->to.address.family = family;
    if (family == 4 && ipv4_size >= IPV4_SIZE && packet[9] == IPPROTO_TCP &&
        (get_16(packet + 6) & FRAGMENT_BITS) == 0) {
        memcpy(segment->from.address.bytes, packet + 12, 4);
        memcpy(segment->to.address.bytes, packet + 16, 4);
        *ret_end = get_16(packet + 2);
        return ipv4_size;
    }
    if (family == 6 && packet[6] == IPPROTO_TCP) {
        memcpy(segment->from.address.bytes, packet + 8, 16);
        memcpy(segment->to.address.bytes, packet + 24, 16);
        *ret_end = IPV6_SIZE + get_16(packet + 4);
        return IPV6_SIZE;
    }
    return 0;
}

bool tcp_segment_parse(const uint8_t *packet, size_t size, struct tcp_segment *ret_segment)
{
    struct tcp_segment segment = {0};
    size_t end = 0;
    size_t start = size < IPV4_SIZE + TCP_SIZE ? 0 : parse_ip(packet, &segment, &end);
    const uint8_t *tcp;
    size_t header_size;

    if (start == 0 || end > size || start + TCP_SIZE > end) {
        return false;
    }
    tcp = packet + start;
    header_size = (size_t)(tcp[12] >> 4) * 4;
    if (header_size < TCP_SIZE || start + header_size > end) {
        return false;
    }
    segment.from.port = get_16(tcp);
    segment.to.port = get_16(tcp + 2);
    segment.sequence = get_32(tcp + 4);
    segment.acknowledged = get_32(tcp + 8);
    segment.flags = tcp[13];
    segment.data = (const char *)tcp + header_size;
    segment.size = end - start - header_size;
    *ret_segment = segment;
    return true;
}
