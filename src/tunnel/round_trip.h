/* round_trip.h - the round-trip time of a TCP connection, without the traces of an outage. */
#ifndef LBSTATE_TUNNEL_ROUND_TRIP_H
#define LBSTATE_TUNNEL_ROUND_TRIP_H

#include <stdbool.h>
#include <stdint.h>

/* False: the kernel doesn't tell it. */
bool round_trip_measure(int fd, uint64_t *ret_rtt_us);

/* Returns how often in a row the kernel has repeated a packet of FD without an answer. */
unsigned round_trip_count_repeats(int fd);

/* A packet that has waited for the end of an outage raises the kernel's smoothed time for long, and
 * its mean deviation even more. So this returns the least recent time, unless the samples agree.
 * After a lasting change they do so within a dozen samples. */
uint64_t round_trip_choose(uint32_t smoothed_us, uint32_t deviation_us, uint32_t least_us);

#endif
