/* tcp_segment.h - writes and parses a TCP segment in an IP packet. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TCP_SEGMENT_H
#define LBSTATE_TRAFFIC_TCP_SEGMENT_H

#include "traffic/net/probe_target.h"
#include "traffic/net/socket_marks.h"

#define TCP_SEGMENT_DATA_MAX 536 /* Bytes of data in a sent segment. Every host accepts so many. */
#define TCP_SEGMENT_SIZE_MAX (64 + TCP_SEGMENT_DATA_MAX)
#define TCP_SEGMENT_WINDOW   RULESET_PROBE_WINDOW

struct tcp_segment {
    struct probe_target from;
    struct probe_target to; /* Of the same family. */
    uint32_t sequence;
    uint32_t acknowledged;
    uint8_t flags;    /* TH_SYN and so on. */
    const char *data; /* Borrowed. */
    size_t size;
    uint16_t mark; /* For writing: the IPv4 id or IPv6 flow label; marks the self-test's packets. */
    uint8_t hops;  /* The TTL. For writing, 0 stands for a client's usual TTL. */
    bool is_stray; /* For writing: it opens no connection, so it offers no window and no MSS. */
};

/* Writes the IP packet with SEGMENT to OUT, and returns its size. */
size_t tcp_segment_write(const struct tcp_segment *segment, uint8_t out[TCP_SEGMENT_SIZE_MAX]);

/* False: the IP packet DATA isn't TCP, is a fragment, or is truncated. The checksum isn't verified. */
bool tcp_segment_parse(const uint8_t *data, size_t size, struct tcp_segment *ret_segment);

#endif
