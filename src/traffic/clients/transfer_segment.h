/* transfer_segment.h - parses the TCP header fields that show a connection's progress. Pure. */
#ifndef LBSTATE_TRAFFIC_TRANSFER_SEGMENT_H
#define LBSTATE_TRAFFIC_TRANSFER_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A connection's outcome is final after this many segments. The rules log at least as many. */
#define TRANSFER_SEGMENTS_MAX 48

struct transfer_segment {
    bool is_from_client;
    uint8_t flags; /* TH_FIN, TH_SYN and so on. */
    uint16_t window;
    uint32_t sequence;
    uint32_t acknowledgement;
    uint32_t size;     /* The bytes of payload. */
    uint32_t sack_end; /* The end of the first SACK block, or ACKNOWLEDGEMENT without one. */
};

/* Parses HEADER, the first SIZE bytes of a TCP segment of WHOLE_SIZE bytes. Sets all members but
 * IS_FROM_CLIENT. Returns false if the header is incomplete. */
bool transfer_segment_parse(const uint8_t *header, size_t size, size_t whole_size,
                            struct transfer_segment *ret_segment);

#endif
