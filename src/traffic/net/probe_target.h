/* probe_target.h - an address with a port, and helpers for the sockets of probes. */
#ifndef LBSTATE_TRAFFIC_PROBE_TARGET_H
#define LBSTATE_TRAFFIC_PROBE_TARGET_H

#include "rules/ip.h"
#include "traffic/net/socket_marks.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

/* An IP address and a port. The struct has no padding, so it can be the key of a hash table. */
struct probe_target {
    struct ip address;
    uint32_t port;
};

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static inline union socket_address probe_target_to_socket(const struct probe_target *probe_target)
{
    union socket_address address = {.v6 = {0}};

    if (probe_target->address.family == 4) {
        address.v4.sin_family = AF_INET;
        address.v4.sin_port = htons((uint16_t)probe_target->port);
        memcpy(&address.v4.sin_addr, probe_target->address.bytes, 4);
    } else {
        address.v6.sin6_family = AF_INET6;
        address.v6.sin6_port = htons((uint16_t)probe_target->port);
        memcpy(&address.v6.sin6_addr, probe_target->address.bytes, 16);
    }
    return address;
}

/* Converts ADDRESS. The result is all zeros unless ADDRESS is AF_INET or AF_INET6. */
static inline struct probe_target probe_target_from_socket(const union socket_address *address)
{
    struct probe_target probe_target = {0};

    if (address->any.sa_family == AF_INET) {
        probe_target.address.family = 4;
        probe_target.port = ntohs(address->v4.sin_port);
        memcpy(probe_target.address.bytes, &address->v4.sin_addr, 4);
    } else if (address->any.sa_family == AF_INET6) {
        probe_target.address.family = 6;
        probe_target.port = ntohs(address->v6.sin6_port);
        memcpy(probe_target.address.bytes, &address->v6.sin6_addr, 16);
    }
    return probe_target;
}

/* Gives FD's packets the priority RULESET_PROBE, so that no other table's NAT changes them. EPERM
 * is ignored, because without CAP_NET_ADMIN the daemon has no rules. False: see errno. */
static inline bool probe_socket_mark(int fd)
{
    const uint32_t priority = RULESET_PROBE;

    return setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority) == 0 ||
           errno == EPERM;
}

/* Enlarges the buffers of FD, because packets that wait for ARP still count as unsent. Without
 * CAP_NET_ADMIN the system's limit applies. False: see errno. */
static inline bool probe_socket_enlarge(int fd)
{
    const int size = 2 * 1024 * 1024;

    return (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) == 0 ||
            setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size) == 0) &&
           (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) == 0 ||
            setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size) == 0);
}

#endif
