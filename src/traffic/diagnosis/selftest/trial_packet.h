/* trial_packet.h - builds the packets of one trial, and interprets received packets. Pure. */
#ifndef LBSTATE_TRAFFIC_TRIAL_PACKET_H
#define LBSTATE_TRAFFIC_TRIAL_PACKET_H

#include "rules/keys/check_value.h"
#include "traffic/net/ip_packet.h"
#include "traffic/net/probe_target.h"

#define TRIAL_PAYLOAD_MAX     CHECK_BYTES_MAX
#define TRIAL_PACKET_SIZE_MAX (IP_PACKET_HEADER_MAX + 8 + TRIAL_PAYLOAD_MAX + 1)

/* This many bytes of a received packet are enough to interpret it. */
#define TRIAL_PACKET_READ_SIZE 160

/* ICMPv4 constants. The system's header can't be included, because it defines its own struct ip. */
enum { ICMP_DEST_UNREACH = 3, ICMP_PORT_UNREACH = 3, ICMP_TIME_EXCEEDED = 11 };

struct trial_ends {
    struct probe_target from; /* This node, with a source port from trial_mark.h. */
    struct probe_target to;
    uint8_t protocol;  /* IPPROTO_TCP or IPPROTO_UDP. */
    uint32_t sequence; /* The sequence number of the SYN. */
};

enum trial_outcome {
    TRIAL_SILENT, /* No packet for the trial has arrived. */
    TRIAL_ANSWERED,
    /* The trial's own request has come back, from a router or on its way to a local backend. No
     * answer follows, as the kernel drops packets from its own address. That is no failure. */
    TRIAL_RETURNED,
    TRIAL_REFUSED,      /* A reset or an ICMP "port unreachable" has arrived. */
    TRIAL_UNREACHABLE,  /* An ICMP error other than "port unreachable" has arrived. */
    TRIAL_WRONG_SOURCE, /* The answer comes from another address, so a client would drop it. */
};

struct trial_result {
    enum trial_outcome outcome;
    struct ip sender; /* The source of the deciding packet. Its family is 0 if none has come. */
    bool
        is_for_vip; /* That packet is addressed to the listen address, so no holder has translated it. */
};

/* These write a trial's request or its TCP reset into OUT, and return the packet's size. A TCP
 * request is a SYN, and ignores PAYLOAD. SIZE is at most TRIAL_PAYLOAD_MAX. */
size_t trial_packet_write_request(const struct trial_ends *ends, const char *payload, size_t size,
                                  uint8_t out[TRIAL_PACKET_SIZE_MAX]);
size_t trial_packet_write_reset(const struct trial_ends *ends, uint8_t out[TRIAL_PACKET_SIZE_MAX]);

/* Returns what the received PACKET, which may be truncated, means for the trial with ENDS. */
struct trial_result trial_packet_judge(const struct trial_ends *ends,
                                       const struct ip_packet *packet);

#endif
