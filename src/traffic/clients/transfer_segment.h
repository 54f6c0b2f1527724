/* transfer_segment.h - what the header of a TCP segment tells about the progress of its connection. Pure
 * functions. */
#ifndef LBSTATE_TRAFFIC_TRANSFER_SEGMENT_H
#define LBSTATE_TRAFFIC_TRANSFER_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The kernel shows at least so many segments of a followed connection. Then its outcome must be final. */
#define TRANSFER_SEGMENTS_MAX 48

struct transfer_segment {
    bool is_from_client;
    uint8_t flags; /* Of TH_FIN and so on. */
    uint16_t window;
    uint32_t sequence;
    uint32_t acknowledgement;
    uint32_t size;     /* Of its data. */
    uint32_t sack_end; /* Of its first SACK block. Without one it equals ACKNOWLEDGEMENT. */
};

/* HEADER has SIZE bytes of a TCP segment of WHOLE_SIZE bytes. False: it lacks a whole header. Sets
 * all but IS_FROM_CLIENT. */
bool transfer_segment_parse(const uint8_t *header, size_t size, size_t whole_size,
                            struct transfer_segment *ret_segment);

#endif
