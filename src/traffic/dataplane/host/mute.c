#include "traffic/dataplane/host/mute.h"

#include "traffic/net/interfaces.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <string.h>
#include <unistd.h>

#define DISCARD_PORT 9

/* Sends the vouching packet for ADDRESS: ARP without an operation, which the kernel ignores. */
static bool send_ipv4(int fd, const struct ip *address)
{
    const struct sockaddr_ll to = {.sll_family = AF_PACKET,
                                   .sll_protocol = htons(ETH_P_ARP),
                                   .sll_ifindex = INTERFACE_LOOPBACK_INDEX,
                                   .sll_halen = ETH_ALEN};
    struct ether_arp message = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                           .ar_pro = htons(ETH_P_IP),
                                           .ar_hln = ETH_ALEN,
                                           .ar_pln = sizeof message.arp_tpa}};

    memcpy(message.arp_tpa, address->bytes, sizeof message.arp_tpa);
    return sendto(fd, &message, sizeof message, 0, (const struct sockaddr *)&to, sizeof to) >= 0;
}

/* Sends the vouching packet for ADDRESS: a datagram that mute.nft drops, so EPERM means success. */
static bool send_ipv6(int fd, const struct ip *address)
{
    struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_port = htons(DISCARD_PORT)};

    memcpy(&to.sin6_addr, address->bytes, sizeof to.sin6_addr);
    return sendto(fd, "", 0, 0, (const struct sockaddr *)&to, sizeof to) < 0 && errno == EPERM;
}

/* The sockets stay open, because closing a packet socket takes milliseconds. */
bool mute_vouch(struct mute *mute, const struct ip *address, unsigned vouch_s)
{
    const uint32_t priority = MUTE_VOUCH_PRIORITY | vouch_s;
    bool is_ipv6 = address->family == 6;
    int *fd = &mute->fds[is_ipv6];

    assert(vouch_s == 0 || (vouch_s >= MUTE_VOUCH_MIN_S && vouch_s <= MUTE_VOUCH_MAX_S));
    if (!mute->is_open[is_ipv6]) {
        *fd = socket(is_ipv6 ? AF_INET6 : AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        mute->is_open[is_ipv6] = *fd >= 0;
    }
    return mute->is_open[is_ipv6] &&
           setsockopt(*fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority) == 0 &&
           (is_ipv6 ? send_ipv6 : send_ipv4)(*fd, address);
}

void mute_close(struct mute *mute)
{
    for (size_t i = 0; i < 2; i++) {
        if (mute->is_open[i]) {
            close(mute->fds[i]);
        }
    }
    *mute = (struct mute){0};
}
