/* checksum.h - the Internet checksum (RFC 1071). */
#ifndef LBSTATE_TRAFFIC_CHECKSUM_H
#define LBSTATE_TRAFFIC_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/* Returns SUM with the 16-bit words of DATA added. SIZE is even. */
static inline uint32_t checksum_add(uint32_t sum, const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i += 2) {
        sum += (uint32_t)data[i] << 8 | data[i + 1];
    }
    return sum;
}

/* Returns the checksum for SUM, a result of checksum_add(); 0 if the data has the right one. */
static inline uint16_t checksum_fold(uint32_t sum)
{
    while (sum > UINT16_MAX) {
        sum = (sum & UINT16_MAX) + (sum >> 16);
    }
    return (uint16_t)~sum;
}

/* Writes the checksum for SUM in network order. */
static inline void checksum_put(uint32_t sum, uint8_t out[2])
{
    out[0] = (uint8_t)(checksum_fold(sum) >> 8);
    out[1] = (uint8_t)checksum_fold(sum);
}

#endif
