#include "traffic/link/frame.h"

#include "traffic/net/checksum.h"
#include "traffic/net/icmp_echo.h"
#include "traffic/net/ip_packet.h"

#include <assert.h>
#include <endian.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <string.h>

enum {
    AT_RECEIVER = 0,
    AT_SENDER = 6,
    AT_TYPE = 12,
    AT_PAYLOAD = 14,

    AT_ARP_OPERATION = 20, /* RFC 826. */
    AT_ARP_SENDER_MAC = 22,
    AT_ARP_SENDER_IP = 28,
    AT_ARP_TARGET_MAC = 32,
    AT_ARP_TARGET_IP = 38,
    AT_ARP_END = 42,

    AT_IP_LENGTH = 18, /* RFC 8200. */
    AT_IP_PROTOCOL = 20,
    AT_IP_HOP_LIMIT = 21,
    AT_IP_SOURCE = 22,
    AT_IP_DESTINATION = 38,

    AT_ND_TYPE = 54, /* RFC 4861. */
    AT_ND_CODE = 55,
    AT_ND_CHECKSUM = 56,
    AT_ND_FLAGS = 58,
    AT_ND_TARGET = 62,
    AT_ND_OPTIONS = 78,

    AT_IPV4_LENGTH = 16, /* RFC 791. */
    AT_IPV4_FLAGS = 20,
    AT_IPV4_TTL = 22,
    AT_IPV4_PROTOCOL = 23,
    AT_IPV4_CHECKSUM = 24,
    AT_IPV4_SOURCE = 26,
    AT_IPV4_DESTINATION = 30,
    AT_IPV4_END = 34,

    AT_PRIVATE_KIND = 18,
    AT_PRIVATE_FAMILY = 19,
    AT_PRIVATE_SENDER = 20, /* The sender's MAC again: a bond may rewrite the Ethernet header. */
    AT_PRIVATE_ADDRESS = 26,
    AT_PRIVATE_FLAGS = 42,
    AT_PRIVATE_PRIORITY = 43,
    AT_PRIVATE_MEMBER = 44,
    AT_PRIVATE_REVISION = 52,
    AT_PRIVATE_HISTORY = 60,
    AT_PRIVATE_WHOLE_REVISION = 68,
    AT_PRIVATE_END = 76,

    AT_REPORT_PORT = 76,
    AT_REPORT_PROTOCOL = 78,
    AT_FAILURE_REPORT_END = 79,
    AT_ROUTER_REPORT_MINUTES = 79,
    AT_ROUTER_REPORT_END = 81,

    AT_MOVE_FORMER = 81, /* A move report begins like a router report. */
    AT_MOVE_FLAGS = 89,
    AT_MOVE_END = 90,

    AT_CHOICE_TARGET_PORT = 79, /* This and the next three are for FRAME_SINGLE_TARGET. */
    AT_CHOICE_TARGET = 81,
    AT_CHOICE_GENERATION = 97,
    AT_CHOICE_END = 101,
};

enum {
    FLAG_FAILING = 1,
    FLAG_WILLING = 2,
    FLAG_STOPPING = 4,
    FLAG_CONFIRMED = 8,
    FLAG_GATEWAY_IPV4 = 16,
    FLAG_GATEWAY_IPV6 = 32,
    FLAG_NEEDS_GATEWAY = 64,
    FLAG_HAS_BACKENDS = 128,
};

#define ND_HOP_LIMIT    255 /* No router has forwarded the packet. */
#define ND_ROUTER       0x80
#define ND_SOLICITED    0x40
#define ND_OVERRIDE     0x20
#define ND_OPTION_NONCE 14
#define ND_OPTION_UNIT  8

#define IP_DF 0x4000 /* As in <netinet/ip.h>, whose struct ip clashes with ours. */

#define ECHO_SIZE 12

/* Begins each private frame, because other protocols may use the same EtherType. */
static const uint8_t private_header[] = {'l', 'b', 's', 't'};

/* The wire code of each kind in a private frame. 0: the kind is never sent as a private frame. */
static const uint8_t private_kinds[] = {
    [FRAME_PING] = 1,           [FRAME_CHALLENGE] = 2,      [FRAME_CLAIM] = 3,
    [FRAME_BLOCKED] = 4,        [FRAME_HELLO] = 5,          [FRAME_HELLO_REPLY] = 6,
    [FRAME_HANDOVER] = 7,       [FRAME_FAILURE_REPORT] = 8, [FRAME_ROUTER_REPORT] = 9,
    [FRAME_SINGLE_TARGET] = 10, [FRAME_MOVE_REPORT] = 11,
};

enum { MOVE_FLAG_IN_VAIN = 1, MOVE_FLAG_UNCONFIRMED = 2 };

/* An echo's identifier, sequence number and data. They never change, so that all echoes between two
 * addresses are one conntrack entry. */
static const uint8_t echo_end[] = {'l', 'b', 0, 0, 'l', 'b', 's', 't'};

/* The start of ARP for IPv4 on Ethernet: the two address types, and their sizes. */
static const uint8_t arp_header[] = {0, ARPHRD_ETHER, 0x08, 0x00, MAC_SIZE, 4};

static const struct ip all_nodes = {.family = 6, .bytes = {0xff, 0x02, [15] = 1}};

/* Locally administered MACs that tell pings, challenges and probes from ordinary ARP or ND. */
static const struct mac marks[] = {
    [FRAME_REQUEST] = {{0}},
    [FRAME_PING] = {{0x02, 'l', 'b', 's', 't', 1}},
    [FRAME_CHALLENGE] = {{0x02, 'l', 'b', 's', 't', 2}},
    [FRAME_PROBE] = {{0x02, 'l', 'b', 's', 't', 3}},
};

static uint64_t get_64(const uint8_t *at)
{
    uint64_t value;

    memcpy(&value, at, sizeof value);
    return be64toh(value);
}

static void put_64(uint8_t *at, uint64_t value)
{
    value = htobe64(value);
    memcpy(at, &value, sizeof value);
}

static struct ip get_ip(const uint8_t *at, int family)
{
    struct ip ip = {.family = family};

    memcpy(ip.bytes, at, family == 4 ? 4 : 16);
    return ip;
}

static bool is_zero(const uint8_t *bytes, size_t size)
{
    return bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0;
}

static bool is_unspecified(const struct ip *ip)
{
    return is_zero(ip->bytes, sizeof ip->bytes);
}

static bool is_station(const struct mac *mac)
{
    return (mac->bytes[0] & 1) == 0 && !is_zero(mac->bytes, MAC_SIZE);
}

static enum frame_kind kind_of_request(const uint8_t *mark)
{
    for (size_t kind = 0; kind < sizeof marks / sizeof *marks; kind++) {
        if (memcmp(mark, &marks[kind], MAC_SIZE) == 0) {
            return (enum frame_kind)kind;
        }
    }
    return FRAME_REQUEST;
}

/* Returns the ICMPv6 checksum, or 0 if the frame has the right one already. SIZE is even. */
static unsigned nd_checksum(const uint8_t *data, size_t size)
{
    return checksum_fold(checksum_add((uint32_t)size - AT_ND_TYPE + IPPROTO_ICMPV6,
                                      data + AT_IP_SOURCE, size - AT_IP_SOURCE));
}

static bool parse_arp(const uint8_t *data, size_t size, struct frame *frame)
{
    struct ip sender;
    struct ip target;
    unsigned operation;

    if (size < AT_ARP_END || memcmp(data + AT_PAYLOAD, arp_header, sizeof arp_header) != 0) {
        return false;
    }
    operation = ip_packet_get_16(data + AT_ARP_OPERATION);
    sender = get_ip(data + AT_ARP_SENDER_IP, 4);
    target = get_ip(data + AT_ARP_TARGET_IP, 4);
    memcpy(&frame->sender, data + AT_ARP_SENDER_MAC, MAC_SIZE);
    if (operation == ARPOP_REPLY || ip_compare(&sender, &target) == 0) {
        frame->kind = FRAME_CLAIM;
        frame->address = sender;
        frame->asker = frame->is_unicast ? target : (struct ip){.family = 4};
    } else {
        frame->kind = kind_of_request(data + AT_ARP_TARGET_MAC);
        frame->address = target;
        frame->asker = sender;
    }
    return operation == ARPOP_REQUEST || operation == ARPOP_REPLY;
}

static bool parse_nd_options(const uint8_t *data, size_t size, struct frame *frame)
{
    bool is_claim = frame->kind == FRAME_CLAIM;
    size_t length;

    for (size_t at = AT_ND_OPTIONS; at < size; at += length) {
        length = (size_t)data[at + 1] * ND_OPTION_UNIT;
        if (length == 0 || length > size - at) {
            return false;
        }
        if (data[at] == (is_claim ? ND_OPT_TARGET_LINKADDR : ND_OPT_SOURCE_LINKADDR)) {
            if (length != ND_OPTION_UNIT || (!is_claim && is_unspecified(&frame->asker))) {
                return false;
            }
            memcpy(&frame->sender, data + at + 2, MAC_SIZE);
        } else if (data[at] == ND_OPTION_NONCE && !is_claim) {
            frame->kind = kind_of_request(data + at + 2);
        }
    }
    return true;
}

/* Validates a neighbour solicitation or advertisement as RFC 4861, 7.1 demands. */
static bool parse_nd(const uint8_t *data, size_t size, struct frame *frame)
{
    struct ip destination;
    struct ip group;
    size_t end;

    if (size < AT_ND_OPTIONS || data[AT_PAYLOAD] >> 4 != 6 ||
        data[AT_IP_PROTOCOL] != IPPROTO_ICMPV6 || data[AT_IP_HOP_LIMIT] != ND_HOP_LIMIT ||
        data[AT_ND_CODE] != 0 || data[AT_IP_SOURCE] == 0xff || data[AT_ND_TARGET] == 0xff) {
        return false;
    }
    end = AT_ND_TYPE + ip_packet_get_16(data + AT_IP_LENGTH);
    if (end < AT_ND_OPTIONS || end > size || (end - AT_ND_OPTIONS) % ND_OPTION_UNIT != 0 ||
        nd_checksum(data, end) != 0) {
        return false;
    }
    frame->address = get_ip(data + AT_ND_TARGET, 6);
    destination = get_ip(data + AT_IP_DESTINATION, 6);
    group = frame_group_of(&frame->address);
    if (data[AT_ND_TYPE] == ND_NEIGHBOR_SOLICIT) {
        frame->kind = FRAME_REQUEST;
        frame->asker = get_ip(data + AT_IP_SOURCE, 6);
        if (is_unspecified(&frame->asker) && ip_compare(&destination, &group) != 0) {
            return false;
        }
    } else if (data[AT_ND_TYPE] == ND_NEIGHBOR_ADVERT) {
        frame->kind = FRAME_CLAIM;
        frame->asker = frame->is_unicast ? destination : (struct ip){.family = 6};
        /* A proxy leaves the flag Override unset (RFC 4861, 7.2.8). */
        frame->is_by_proxy = (data[AT_ND_FLAGS] & ND_OVERRIDE) == 0;
        if (destination.bytes[0] == 0xff && (data[AT_ND_FLAGS] & ND_SOLICITED) != 0) {
            return false;
        }
    } else {
        return false;
    }
    return parse_nd_options(data, end, frame);
}

static bool parse_choice(const uint8_t *data, size_t size, struct frame *frame)
{
    if (size < AT_CHOICE_END) {
        return false;
    }
    frame->choice = (struct single_target){
        .target = get_ip(data + AT_CHOICE_TARGET, frame->address.family),
        .target_port = (uint16_t)ip_packet_get_16(data + AT_CHOICE_TARGET_PORT),
        .listen_port = (uint16_t)ip_packet_get_16(data + AT_REPORT_PORT),
        .protocol = data[AT_REPORT_PROTOCOL],
        .generation = ip_packet_get_32(data + AT_CHOICE_GENERATION),
    };
    return true;
}

static bool parse_private(const uint8_t *data, size_t size, struct frame *frame)
{
    const uint8_t *kind;

    if (size < AT_PRIVATE_END ||
        memcmp(data + AT_PAYLOAD, private_header, sizeof private_header) != 0 ||
        (data[AT_PRIVATE_FAMILY] != 4 && data[AT_PRIVATE_FAMILY] != 6)) {
        return false;
    }
    kind = memchr(private_kinds, data[AT_PRIVATE_KIND], sizeof private_kinds);
    if (kind == NULL || *kind == 0 || data[AT_PRIVATE_PRIORITY] > PRIORITY_CONFIRMED ||
        get_64(data + AT_PRIVATE_MEMBER) > INT64_MAX) {
        return false;
    }
    frame->is_private = true;
    frame->speaker = (struct speaker){
        .history = get_64(data + AT_PRIVATE_HISTORY),
        .member_id = get_64(data + AT_PRIVATE_MEMBER),
        .revision = get_64(data + AT_PRIVATE_REVISION),
        .whole_revision = get_64(data + AT_PRIVATE_WHOLE_REVISION),
        .is_failing = (data[AT_PRIVATE_FLAGS] & FLAG_FAILING) != 0,
        .is_willing = (data[AT_PRIVATE_FLAGS] & FLAG_WILLING) != 0,
        .is_stopping = (data[AT_PRIVATE_FLAGS] & FLAG_STOPPING) != 0,
        .is_confirmed = (data[AT_PRIVATE_FLAGS] & FLAG_CONFIRMED) != 0,
        .has_backends = (data[AT_PRIVATE_FLAGS] & FLAG_HAS_BACKENDS) != 0,
        .reaches_gateway = {(data[AT_PRIVATE_FLAGS] & FLAG_GATEWAY_IPV4) != 0,
                            (data[AT_PRIVATE_FLAGS] & FLAG_GATEWAY_IPV6) != 0},
    };
    frame->needs_gateway = (data[AT_PRIVATE_FLAGS] & FLAG_NEEDS_GATEWAY) != 0;
    frame->priority = (enum claim_priority)data[AT_PRIVATE_PRIORITY];
    frame->kind = (enum frame_kind)(kind - private_kinds);
    frame->address = get_ip(data + AT_PRIVATE_ADDRESS, data[AT_PRIVATE_FAMILY]);
    frame->asker.family = frame->address.family;
    memcpy(&frame->sender, data + AT_PRIVATE_SENDER, MAC_SIZE);
    if ((frame->kind == FRAME_FAILURE_REPORT || frame->kind == FRAME_ROUTER_REPORT) &&
        size >= AT_FAILURE_REPORT_END) {
        frame->port = (uint16_t)ip_packet_get_16(data + AT_REPORT_PORT);
        frame->protocol = data[AT_REPORT_PROTOCOL];
    }
    if (frame->kind == FRAME_ROUTER_REPORT && size >= AT_ROUTER_REPORT_END) {
        frame->minutes = (uint16_t)ip_packet_get_16(data + AT_ROUTER_REPORT_MINUTES);
    }
    if (frame->kind == FRAME_MOVE_REPORT && size >= AT_MOVE_END) {
        frame->minutes = (uint16_t)ip_packet_get_16(data + AT_ROUTER_REPORT_MINUTES);
        frame->former_id = get_64(data + AT_MOVE_FORMER);
        frame->port = (uint16_t)ip_packet_get_16(data + AT_REPORT_PORT);
        frame->protocol = data[AT_REPORT_PROTOCOL];
        frame->is_in_vain = (data[AT_MOVE_FLAGS] & MOVE_FLAG_IN_VAIN) != 0;
        frame->is_unconfirmed = (data[AT_MOVE_FLAGS] & MOVE_FLAG_UNCONFIRMED) != 0;
    }
    return frame->kind != FRAME_SINGLE_TARGET || parse_choice(data, size, frame);
}

bool frame_parse(const uint8_t *data, size_t size, struct frame *ret_frame)
{
    struct frame frame = {0};
    bool is_valid = false;

    if (size < AT_PAYLOAD) {
        return false;
    }
    memcpy(&frame.receiver, data + AT_RECEIVER, MAC_SIZE);
    memcpy(&frame.sender, data + AT_SENDER, MAC_SIZE);
    frame.is_unicast = is_station(&frame.receiver);
    if (ip_packet_get_16(data + AT_TYPE) == ETHERTYPE_ARP) {
        is_valid = parse_arp(data, size, &frame);
    } else if (ip_packet_get_16(data + AT_TYPE) == ETHERTYPE_IPV6) {
        is_valid = parse_nd(data, size, &frame);
    } else if (ip_packet_get_16(data + AT_TYPE) == FRAME_PRIVATE_TYPE) {
        is_valid = parse_private(data, size, &frame);
    }
    if (!is_valid || !is_station(&frame.sender) ||
        is_unspecified(&frame.address) !=
            (frame.kind == FRAME_HELLO || frame.kind == FRAME_HELLO_REPLY)) {
        return false;
    }
    *ret_frame = frame;
    return true;
}

bool frame_parse_echo(const uint8_t *data, size_t size, const struct ip *source,
                      struct frame *ret_frame)
{
    size_t at = source->family == 4 && size > 0 ? (size_t)(data[0] & 0x0f) * 4 : 0;

    if (size != at + ECHO_SIZE ||
        data[at] != (source->family == 4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY) ||
        memcmp(data + size - sizeof echo_end, echo_end, sizeof echo_end) != 0) {
        return false;
    }
    *ret_frame = (struct frame){.kind = FRAME_ECHO_REPLY, .address = *source};
    return true;
}

/* An announcement is a gratuitous ARP: a request for the sender's own address (RFC 5227). */
static size_t write_arp(const struct frame *frame, uint8_t *out)
{
    bool is_claim = frame->kind == FRAME_CLAIM;
    bool is_answer = is_claim && frame->is_unicast;

    memset(out + AT_RECEIVER, 0xff, MAC_SIZE);
    ip_packet_put_16(out + AT_TYPE, ETHERTYPE_ARP);
    memcpy(out + AT_PAYLOAD, arp_header, sizeof arp_header);
    ip_packet_put_16(out + AT_ARP_OPERATION, is_answer ? ARPOP_REPLY : ARPOP_REQUEST);
    memcpy(out + AT_ARP_SENDER_MAC, &frame->sender, MAC_SIZE);
    memcpy(out + AT_ARP_SENDER_IP, is_claim ? frame->address.bytes : frame->asker.bytes, 4);
    memcpy(out + AT_ARP_TARGET_IP, is_answer ? frame->asker.bytes : frame->address.bytes, 4);
    if (is_answer) {
        memcpy(out + AT_ARP_TARGET_MAC, &frame->receiver, MAC_SIZE);
    } else if (!is_claim) {
        memcpy(out + AT_ARP_TARGET_MAC, &marks[frame->kind], MAC_SIZE);
    }
    return ETH_ZLEN;
}

static size_t write_nd_option(uint8_t *out, uint8_t type, const struct mac *value)
{
    out[0] = type;
    out[1] = 1;
    memcpy(out + 2, value, MAC_SIZE);
    return ND_OPTION_UNIT;
}

static void finish_icmpv6(uint8_t *out, size_t size, const struct ip *source,
                          const struct ip *destination, uint8_t hop_limit)
{
    ip_packet_put_16(out + AT_TYPE, ETHERTYPE_IPV6);
    out[AT_PAYLOAD] = 6 << 4;
    ip_packet_put_16(out + AT_IP_LENGTH, size - AT_ND_TYPE);
    out[AT_IP_PROTOCOL] = IPPROTO_ICMPV6;
    out[AT_IP_HOP_LIMIT] = hop_limit;
    memcpy(out + AT_IP_SOURCE, source->bytes, 16);
    memcpy(out + AT_IP_DESTINATION, destination->bytes, 16);
    ip_packet_put_16(out + AT_ND_CHECKSUM, nd_checksum(out, size));
}

/* A solicitation goes to the solicited-node group even in a unicast frame (RFC 6085). The
 * receiver's kernel would try to forward one that is sent to the address itself. */
static size_t write_nd(const struct frame *frame, uint8_t *out)
{
    const struct ip *source = &frame->asker;
    struct ip destination = frame_group_of(&frame->address);
    size_t size = AT_ND_OPTIONS;

    if (frame->kind == FRAME_CLAIM) {
        bool is_solicited = frame->is_unicast && frame->asker.bytes[0] != 0xff;

        source = &frame->address;
        destination = is_solicited ? frame->asker : all_nodes;
        out[AT_ND_TYPE] = ND_NEIGHBOR_ADVERT;
        out[AT_ND_FLAGS] = is_solicited ? ND_OVERRIDE | ND_SOLICITED : ND_OVERRIDE;
        out[AT_ND_FLAGS] |= frame->is_router ? ND_ROUTER : 0;
        size += write_nd_option(out + size, ND_OPT_TARGET_LINKADDR, &frame->sender);
    } else {
        out[AT_ND_TYPE] = ND_NEIGHBOR_SOLICIT;
        if (!is_unspecified(source)) {
            size += write_nd_option(out + size, ND_OPT_SOURCE_LINKADDR, &frame->sender);
        }
        if (frame->kind != FRAME_REQUEST) {
            size += write_nd_option(out + size, ND_OPTION_NONCE, &marks[frame->kind]);
        }
    }
    memset(out + AT_RECEIVER, 0x33, 2); /* An IPv6 group's MAC begins with 33:33 (RFC 2464, 7). */
    memcpy(out + AT_RECEIVER + 2, destination.bytes + 12, 4);
    memcpy(out + AT_ND_TARGET, frame->address.bytes, 16);
    finish_icmpv6(out, size, source, &destination, ND_HOP_LIMIT);
    return size;
}

/* With its TTL of 1, the request isn't forwarded by a receiver that doesn't hold the address. */
static size_t write_echo(const struct frame *frame, uint8_t *out)
{
    size_t at = frame->address.family == 4 ? AT_IPV4_END : AT_ND_TYPE;
    size_t size = at + ECHO_SIZE;

    out[at] = frame->address.family == 4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
    memcpy(out + size - sizeof echo_end, echo_end, sizeof echo_end);
    if (frame->address.family == 6) {
        finish_icmpv6(out, size, &frame->asker, &frame->address, 1);
        return size;
    }
    checksum_put(checksum_add(0, out + at, ECHO_SIZE), out + at + 2);
    ip_packet_put_16(out + AT_TYPE, ETHERTYPE_IP);
    out[AT_PAYLOAD] = 4 << 4 | (AT_IPV4_END - AT_PAYLOAD) / 4;
    ip_packet_put_16(out + AT_IPV4_LENGTH, size - AT_PAYLOAD);
    ip_packet_put_16(out + AT_IPV4_FLAGS, IP_DF);
    out[AT_IPV4_TTL] = 1;
    out[AT_IPV4_PROTOCOL] = IPPROTO_ICMP;
    memcpy(out + AT_IPV4_SOURCE, frame->asker.bytes, 4);
    memcpy(out + AT_IPV4_DESTINATION, frame->address.bytes, 4);
    checksum_put(checksum_add(0, out + AT_PAYLOAD, AT_IPV4_END - AT_PAYLOAD),
                 out + AT_IPV4_CHECKSUM);
    return ETH_ZLEN;
}

static size_t write_choice(const struct single_target *choice, uint8_t *out)
{
    static_assert(AT_CHOICE_END <= FRAME_SIZE_MAX, "it is the longest frame");
    ip_packet_put_16(out + AT_REPORT_PORT, choice->listen_port);
    out[AT_REPORT_PROTOCOL] = choice->protocol;
    ip_packet_put_16(out + AT_CHOICE_TARGET_PORT, choice->target_port);
    memcpy(out + AT_CHOICE_TARGET, choice->target.bytes, 16);
    ip_packet_put_32(out + AT_CHOICE_GENERATION, choice->generation);
    return AT_CHOICE_END;
}

static size_t write_private(const struct frame *frame, uint8_t *out)
{
    const struct speaker *speaker = &frame->speaker;

    assert(frame->kind < sizeof private_kinds && private_kinds[frame->kind] != 0);
    memset(out + AT_RECEIVER, 0xff, MAC_SIZE);
    ip_packet_put_16(out + AT_TYPE, FRAME_PRIVATE_TYPE);
    memcpy(out + AT_PAYLOAD, private_header, sizeof private_header);
    out[AT_PRIVATE_KIND] = private_kinds[frame->kind];
    out[AT_PRIVATE_FAMILY] = (uint8_t)frame->address.family;
    memcpy(out + AT_PRIVATE_SENDER, &frame->sender, MAC_SIZE);
    memcpy(out + AT_PRIVATE_ADDRESS, frame->address.bytes, 16);
    out[AT_PRIVATE_FLAGS] = (uint8_t)((speaker->is_failing ? FLAG_FAILING : 0) |
                                      (speaker->is_willing ? FLAG_WILLING : 0) |
                                      (speaker->is_stopping ? FLAG_STOPPING : 0) |
                                      (speaker->is_confirmed ? FLAG_CONFIRMED : 0) |
                                      (speaker->has_backends ? FLAG_HAS_BACKENDS : 0) |
                                      (speaker->reaches_gateway[0] ? FLAG_GATEWAY_IPV4 : 0) |
                                      (speaker->reaches_gateway[1] ? FLAG_GATEWAY_IPV6 : 0) |
                                      (frame->needs_gateway ? FLAG_NEEDS_GATEWAY : 0));
    out[AT_PRIVATE_PRIORITY] = (uint8_t)frame->priority;
    put_64(out + AT_PRIVATE_MEMBER, speaker->member_id);
    put_64(out + AT_PRIVATE_REVISION, speaker->revision);
    put_64(out + AT_PRIVATE_HISTORY, speaker->history);
    put_64(out + AT_PRIVATE_WHOLE_REVISION, speaker->whole_revision);
    if (frame->kind == FRAME_SINGLE_TARGET) {
        return write_choice(&frame->choice, out);
    }
    ip_packet_put_16(out + AT_REPORT_PORT, frame->port);
    out[AT_REPORT_PROTOCOL] = frame->protocol;
    ip_packet_put_16(out + AT_ROUTER_REPORT_MINUTES, frame->minutes);
    if (frame->kind == FRAME_MOVE_REPORT) {
        put_64(out + AT_MOVE_FORMER, frame->former_id);
        out[AT_MOVE_FLAGS] = (uint8_t)((frame->is_in_vain ? MOVE_FLAG_IN_VAIN : 0) |
                                       (frame->is_unconfirmed ? MOVE_FLAG_UNCONFIRMED : 0));
        return AT_MOVE_END;
    }
    return frame->kind == FRAME_ROUTER_REPORT    ? AT_ROUTER_REPORT_END
           : frame->kind == FRAME_FAILURE_REPORT ? AT_FAILURE_REPORT_END
                                                 : AT_PRIVATE_END;
}

size_t frame_write(const struct frame *frame, uint8_t out[FRAME_SIZE_MAX])
{
    size_t size;

    memset(out, 0, FRAME_SIZE_MAX);
    if (frame->is_private) {
        size = write_private(frame, out);
    } else if (frame->kind == FRAME_ECHO_REQUEST) {
        size = write_echo(frame, out);
    } else {
        assert(frame->kind <= FRAME_CLAIM);
        size = frame->address.family == 4 ? write_arp(frame, out) : write_nd(frame, out);
    }
    memcpy(out + AT_SENDER, &frame->sender, MAC_SIZE);
    if (frame->is_unicast) {
        memcpy(out + AT_RECEIVER, &frame->receiver, MAC_SIZE);
    }
    return size;
}

struct frame frame_answer(const struct frame *request, const struct mac *own)
{
    return (struct frame){
        .kind = request->kind == FRAME_HELLO ? FRAME_HELLO_REPLY : FRAME_CLAIM,
        .address = request->address,
        .asker = request->asker,
        .sender = *own,
        /* IPv6's duplicate address detection gets its answer by multicast. */
        .is_unicast =
            request->is_private || request->address.family == 4 || frame_has_asker(request),
        .receiver = request->sender,
        .is_private = request->is_private,
    };
}

bool frame_has_asker(const struct frame *frame)
{
    return frame->kind != FRAME_CLAIM && !is_unspecified(&frame->asker);
}

struct ip frame_group_of(const struct ip *address)
{
    struct ip group = {.family = 6, .bytes = {0xff, 0x02, [11] = 0x01, 0xff}};

    memcpy(group.bytes + 13, address->bytes + 13, 3);
    return group;
}
