#include "traffic/dataplane/direct/too_big.h"

#include "traffic/dataplane/netlink/sets.h"
#include "traffic/net/checksum.h"
#include "traffic/net/probe_target.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <string.h>
#include <unistd.h>

#define HEADER_SIZE 4

/* Not from netinet/ip_icmp.h, whose struct ip conflicts with ours. */
#define ICMP_DEST_UNREACH 3
#define ICMP_FRAG_NEEDED  4

struct reader {
    void (*visit)(void *data, const struct too_big *too_big);
    void *data;
};

static void read_element(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct too_big too_big = {.size = element->family == 4 ? TOO_BIG_SIZE_4 : TOO_BIG_SIZE_6};

    if (element->key_size == too_big.size) {
        memcpy(too_big.bytes, element->key, too_big.size);
        reader->visit(reader->data, &too_big);
    }
}

int too_big_read(struct mnl_socket *socket,
                 void (*visit)(void *data, const struct too_big *too_big), void *data,
                 struct error *error)
{
    return sets_read_raw(socket, false, "too_big", read_element, &(struct reader){visit, data},
                         error);
}

struct ip too_big_get_address(const struct too_big *too_big)
{
    const uint8_t *quoted = too_big->bytes + 4;
    bool is_ipv4 = too_big->size == TOO_BIG_SIZE_4;
    struct ip address = {.family = is_ipv4 ? 4 : 6};

    memcpy(address.bytes, quoted + (is_ipv4 ? 12 : 8), is_ipv4 ? 4 : 16);
    return address;
}

/* Sends TOO_BIG to its listen address. The kernel computes the checksum only for ICMPv6. */
static void send_one(int fd, const struct too_big *too_big)
{
    const struct probe_target host = {.address = too_big_get_address(too_big)};
    const union socket_address to = probe_target_to_socket(&host);
    uint8_t message[HEADER_SIZE + TOO_BIG_SIZE_6] = {ICMP6_PACKET_TOO_BIG};
    size_t size = HEADER_SIZE + too_big->size;

    memcpy(message + HEADER_SIZE, too_big->bytes, too_big->size);
    if (host.address.family == 4) {
        message[0] = ICMP_DEST_UNREACH;
        message[1] = ICMP_FRAG_NEEDED;
        checksum_put(checksum_add(0, message, size), message + 2);
    }
    (void)sendto(fd, message, size, MSG_DONTWAIT, &to.any, sizeof to);
}

static int send_family(int family, const struct too_big *all, size_t n, struct error *error)
{
    int fd = -1;

    for (size_t i = 0; i < n; i++) {
        if (too_big_get_address(&all[i]).family != family) {
            continue;
        }
        if (fd < 0) {
            fd = family == 4 ? socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP)
                             : socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
        }
        if (fd < 0) {
            return error_errno(error, ERROR_IO, errno, "Can't open a socket for ICMP");
        }
        send_one(fd, &all[i]);
    }
    if (fd >= 0) {
        close(fd);
    }
    return ERROR_NONE;
}

int too_big_send(const struct too_big *all, size_t n, struct error *error)
{
    int rv = send_family(4, all, n, error);

    return rv != ERROR_NONE ? rv : send_family(6, all, n, error);
}
