/* icmp_echo.h - what the senders of ICMP echo requests share. */
#ifndef LBSTATE_TRAFFIC_ICMP_ECHO_H
#define LBSTATE_TRAFFIC_ICMP_ECHO_H

#include <netinet/icmp6.h>
#include <stdbool.h>

/* <netinet/ip_icmp.h> and <linux/icmp.h> have these, but clash with struct ip and the C library. */
#define ICMP_ECHOREPLY 0
#define ICMP_ECHO      8
#define ICMP_FILTER    1

/* Makes the raw ICMP socket FD receive only echo replies. False: see errno. */
static inline bool icmp_echo_filter(int fd, bool is_ipv6)
{
    const uint32_t blocked = ~(UINT32_C(1) << ICMP_ECHOREPLY);
    struct icmp6_filter filter;

    if (!is_ipv6) {
        return setsockopt(fd, SOL_RAW, ICMP_FILTER, &blocked, sizeof blocked) == 0;
    }
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
    return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) == 0;
}

#endif
