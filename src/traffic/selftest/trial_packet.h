/* trial_packet.h - the packets of one trial, and what each received packet means for it. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_PACKET_H
#define LBSTATE_TRAFFIC_TRIAL_PACKET_H

#include "rules/keys/check_value.h"
#include "traffic/net/ip_packet.h"
#include "traffic/net/probe_target.h"

#define TRIAL_PAYLOAD_MAX     CHECK_BYTES_MAX
#define TRIAL_PACKET_SIZE_MAX (IP_PACKET_HEADER_MAX + 8 + TRIAL_PAYLOAD_MAX + 1)

/* So many bytes of a received packet are enough. */
#define TRIAL_PACKET_READ_SIZE 160

/* Of ICMP for IPv4. The system's header has a struct ip of its own. */
enum { ICMP_DEST_UNREACH = 3, ICMP_PORT_UNREACH = 3, ICMP_TIME_EXCEEDED = 11 };

struct trial_ends {
    struct probe_target from; /* This node, with a port of trial_mark.h. */
    struct probe_target to;
    uint8_t protocol;  /* IPPROTO_TCP or IPPROTO_UDP. */
    uint32_t sequence; /* Of the SYN. */
};

enum trial_outcome {
    TRIAL_SILENT, /* Nothing has come that concerns the trial. */
    TRIAL_ANSWERED,
    /* The request has come back to this node, as a router's choice or for a backend here. The kernel
     * drops a packet that has its own address as the source, so the rest of the way is unknown. */
    TRIAL_RETURNED,
    TRIAL_REFUSED,      /* By a reset, or by "port unreachable". */
    TRIAL_UNREACHABLE,  /* By another ICMP error. */
    TRIAL_WRONG_SOURCE, /* The answer comes from another address, so a client would drop it. */
};

#define TRIAL_OUTCOMES (TRIAL_WRONG_SOURCE + 1)

struct trial_result {
    enum trial_outcome outcome;
    struct ip sender; /* Of the packet that has decided. The family 0: there was none. */
};

/* These return the size of the packet. A request of TCP is a SYN, and ignores PAYLOAD, which has at
 * most TRIAL_PAYLOAD_MAX bytes. Only TCP has a reset. */
size_t trial_packet_write_request(const struct trial_ends *ends, const char *payload, size_t size,
                                  uint8_t out[TRIAL_PACKET_SIZE_MAX]);
size_t trial_packet_write_reset(const struct trial_ends *ends, uint8_t out[TRIAL_PACKET_SIZE_MAX]);

/* PACKET may be cut. */
struct trial_result trial_packet_judge(const struct trial_ends *ends,
                                       const struct ip_packet *packet);

#endif
