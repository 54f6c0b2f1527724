#include "tunnel/round_trip.h"

/* Only the kernel's header has tcpi_min_rtt. It conflicts with netinet/tcp.h, which uv.h includes. */
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

bool round_trip_measure(int fd, uint64_t *ret_rtt_us)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
        return false;
    }
    *ret_rtt_us = round_trip_choose(info.tcpi_rtt, info.tcpi_rttvar, info.tcpi_min_rtt);
    return true;
}

unsigned round_trip_count_repeats(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;

    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_retransmits : 0;
}

uint64_t round_trip_choose(uint32_t smoothed_us, uint32_t deviation_us, uint32_t least_us)
{
    return deviation_us > smoothed_us / 2 && least_us < smoothed_us ? least_us : smoothed_us;
}
