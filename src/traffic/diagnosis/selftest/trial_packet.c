#include "traffic/diagnosis/selftest/trial_packet.h"

#include "traffic/net/tcp_segment.h"
#include "traffic/net/trial_mark.h"

#include <assert.h>
#include <netinet/icmp6.h>
#include <netinet/tcp.h>

#define UDP_SIZE        8 /* Also the size of an ICMP header, and the least that ICMP quotes. */
#define UDP_CHECKSUM_AT 6
#define TCP_FLAGS_AT    13
#define FRAGMENT_SIZE   8 /* The size of IPv6's fragment header. */

static_assert(TRIAL_PACKET_SIZE_MAX >= TCP_SEGMENT_SIZE_MAX, "a segment is written in place");

static size_t write_segment(const struct trial_ends *ends, uint8_t flags, uint32_t sequence,
                            uint8_t *out)
{
    const struct tcp_segment segment = {.from = ends->from,
                                        .to = ends->to,
                                        .sequence = sequence,
                                        .flags = flags,
                                        .hops = TRIAL_HOPS,
                                        .mark = TRIAL_MARK};

    return tcp_segment_write(&segment, out);
}

size_t trial_packet_write_request(const struct trial_ends *ends, const char *payload, size_t size,
                                  uint8_t out[TRIAL_PACKET_SIZE_MAX])
{
    const struct ip_packet packet = {.from = ends->from.address,
                                     .to = ends->to.address,
                                     .protocol = IPPROTO_UDP,
                                     .hops = TRIAL_HOPS,
                                     .mark = TRIAL_MARK,
                                     .size = UDP_SIZE + size};
    uint8_t *udp = out + ip_packet_header_size(packet.to.family);

    if (ends->protocol == IPPROTO_TCP) {
        return write_segment(ends, TH_SYN, ends->sequence, out);
    }
    assert(size <= TRIAL_PAYLOAD_MAX);
    memset(udp, 0, packet.size + 1);
    ip_packet_put_16(udp, ends->from.port);
    ip_packet_put_16(udp + 2, ends->to.port);
    ip_packet_put_16(udp + 4, packet.size);
    if (size > 0) {
        memcpy(udp + UDP_SIZE, payload, size);
    }
    return ip_packet_finish(&packet, UDP_CHECKSUM_AT, out);
}

size_t trial_packet_write_reset(const struct trial_ends *ends, uint8_t out[TRIAL_PACKET_SIZE_MAX])
{
    assert(ends->protocol == IPPROTO_TCP);
    return write_segment(ends, TH_RST, ends->sequence + 1, out);
}

static bool is_end(const struct probe_target *end, const struct ip *address, const uint8_t *port)
{
    return ip_packet_get_16(port) == end->port && ip_compare(address, &end->address) == 0;
}

/* True if PACKET is the trial's own request. For TCP, NAT may have changed its destination. */
static bool is_request(const struct trial_ends *ends, const struct ip_packet *packet)
{
    if (packet->protocol != ends->protocol || packet->size < UDP_SIZE ||
        !is_end(&ends->from, &packet->from, packet->payload)) {
        return false;
    }
    return ends->protocol == IPPROTO_TCP ? ip_packet_get_32(packet->payload + 4) == ends->sequence
                                         : is_end(&ends->to, &packet->to, packet->payload + 2);
}

static bool is_translated_datagram(const struct trial_ends *ends, const struct ip_packet *packet)
{
    return ends->protocol == IPPROTO_UDP && packet->protocol == IPPROTO_UDP &&
           packet->mark == TRIAL_MARK && is_end(&ends->from, &packet->from, packet->payload);
}

static enum trial_outcome judge_error(const struct trial_ends *ends, const struct ip_packet *packet)
{
    bool is_ipv4 = packet->to.family == 4;
    uint8_t type = packet->payload[0];
    uint8_t code = packet->payload[1];
    struct ip_packet quote;

    if (!ip_packet_parse(packet->payload + UDP_SIZE, packet->size - UDP_SIZE, &quote) ||
        !is_request(ends, &quote)) {
        return TRIAL_SILENT;
    }
    if (type == (is_ipv4 ? ICMP_DEST_UNREACH : ICMP6_DST_UNREACH)) {
        return code == (is_ipv4 ? ICMP_PORT_UNREACH : ICMP6_DST_UNREACH_NOPORT) ? TRIAL_REFUSED
                                                                                : TRIAL_UNREACHABLE;
    }
    return type == (is_ipv4 ? ICMP_TIME_EXCEEDED : ICMP6_TIME_EXCEEDED) ? TRIAL_UNREACHABLE
                                                                        : TRIAL_SILENT;
}

static enum trial_outcome judge_segment(const struct trial_ends *ends,
                                        const struct ip_packet *packet)
{
    uint8_t flags = packet->size > TCP_FLAGS_AT ? packet->payload[TCP_FLAGS_AT] : 0;

    if ((flags & TH_ACK) == 0 || (flags & (TH_SYN | TH_RST)) == 0 ||
        ip_packet_get_32(packet->payload + 8) != ends->sequence + 1) {
        return TRIAL_SILENT;
    }
    if ((flags & TH_RST) != 0) {
        return TRIAL_REFUSED;
    }
    return is_end(&ends->to, &packet->from, packet->payload) ? TRIAL_ANSWERED : TRIAL_WRONG_SOURCE;
}

static enum trial_outcome judge(const struct trial_ends *ends, const struct ip_packet *packet)
{
    if (packet->size < UDP_SIZE) {
        return TRIAL_SILENT;
    }
    if (packet->protocol == (packet->to.family == 4 ? IPPROTO_ICMP : IPPROTO_ICMPV6)) {
        return judge_error(ends, packet);
    }
    if (is_request(ends, packet) || is_translated_datagram(ends, packet)) {
        return TRIAL_RETURNED;
    }
    if (packet->protocol != ends->protocol ||
        !is_end(&ends->from, &packet->to, packet->payload + 2)) {
        return TRIAL_SILENT;
    }
    if (ends->protocol == IPPROTO_TCP) {
        return judge_segment(ends, packet);
    }
    return is_end(&ends->to, &packet->from, packet->payload) ? TRIAL_ANSWERED : TRIAL_WRONG_SOURCE;
}

struct trial_result trial_packet_judge(const struct trial_ends *ends,
                                       const struct ip_packet *packet)
{
    struct ip_packet inner = *packet;
    enum trial_outcome outcome;

    /* Skip IPv6's fragment header: the first fragment of a large answer is enough. */
    if (inner.to.family == 6 && inner.protocol == IPPROTO_FRAGMENT && inner.size >= FRAGMENT_SIZE &&
        ip_packet_get_16(inner.payload + 2) >> 3 == 0) {
        inner.protocol = inner.payload[0];
        inner.payload += FRAGMENT_SIZE;
        inner.size -= FRAGMENT_SIZE;
    }
    outcome = judge(ends, &inner);
    return (struct trial_result){.outcome = outcome,
                                 .sender = outcome == TRIAL_SILENT ? (struct ip){0} : packet->from,
                                 .is_for_vip = outcome == TRIAL_RETURNED &&
                                               ip_compare(&packet->to, &ends->to.address) == 0};
}
