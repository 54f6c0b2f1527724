#include "traffic/link/frame_socket.h"

#include "traffic/net/icmp_echo.h"
#include "traffic/net/probe_target.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RECEIVED_SIZE_MAX 256
#define QUEUE_SIZE        (2 * 1024 * 1024) /* In bytes; enough for about 5,000 frames. */

#define LOAD_BYTE(AT)    BPF_STMT(BPF_LD | BPF_B | BPF_ABS, (uint32_t)(AT))
#define LOAD_FACT(FACT)  BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + (FACT)))
#define LOAD_PACKET_TYPE LOAD_FACT(SKF_AD_PKTTYPE)
#define DROP             BPF_STMT(BPF_RET | BPF_K, 0)
#define ACCEPT           BPF_STMT(BPF_RET | BPF_K, RECEIVED_SIZE_MAX)
#define DROP_IF(OP, K)   BPF_JUMP(BPF_JMP | (OP) | BPF_K, (K), 0, 1), DROP
#define REQUIRE(OP, K)   BPF_JUMP(BPF_JMP | (OP) | BPF_K, (K), 1, 0), DROP

#define VLAN_ID_MASK 0xfff

/* SOCKET_ND uses ETH_P_ALL, which gets a packet before the IPv6 stack does. An ETH_P_IPV6 socket
 * would get it afterwards on newer kernels, which must then copy each packet that they forward. */
static const uint16_t protocols[N_PACKET_SOCKETS] = {
    [SOCKET_ARP] = ETH_P_ARP, [SOCKET_ND] = ETH_P_ALL, [SOCKET_PRIVATE] = FRAME_PRIVATE_TYPE};

union source {
    struct sockaddr_ll link;
    union socket_address ip;
};

/* Attaches a BPF filter that drops frames for other hosts, and for VLANs without an interface here.
 * The kernel marks both as PACKET_OTHERHOST. An ETH_P_ALL socket gets a frame earlier, with its
 * VLAN tag, so the filter for ND checks the tag itself. The VLAN id 0 only carries a priority. */
static int attach_filter(int fd, enum socket_kind kind)
{
    struct sock_filter all[] = {LOAD_PACKET_TYPE, DROP_IF(BPF_JGE, PACKET_OTHERHOST), ACCEPT};
    struct sock_filter nd[] = {
        LOAD_FACT(SKF_AD_PROTOCOL),
        REQUIRE(BPF_JEQ, ETH_P_IPV6),
        LOAD_BYTE(ETH_HLEN + 6), /* The next header. */
        REQUIRE(BPF_JEQ, IPPROTO_ICMPV6),
        LOAD_BYTE(ETH_HLEN + 40), /* The ICMPv6 type. */
        REQUIRE(BPF_JGE, ND_NEIGHBOR_SOLICIT),
        DROP_IF(BPF_JGT, ND_NEIGHBOR_ADVERT),
        LOAD_PACKET_TYPE,
        DROP_IF(BPF_JGE, PACKET_OTHERHOST),
        LOAD_FACT(SKF_AD_VLAN_TAG_PRESENT),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
        ACCEPT,
        LOAD_FACT(SKF_AD_VLAN_TAG),
        DROP_IF(BPF_JSET, VLAN_ID_MASK),
        ACCEPT,
    };
    struct sock_fprog program = {
        .len = (kind == SOCKET_ND ? sizeof nd : sizeof all) / sizeof(struct sock_filter),
        .filter = kind == SOCKET_ND ? nd : all,
    };

    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

/* Enlarges the receive buffer. In a user namespace SO_RCVBUFFORCE fails, and rmem_max applies. */
static int enlarge_queue(int fd)
{
    int size = QUEUE_SIZE;

    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) == 0) {
        return 0;
    }
    return setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
}

static int open_packet_socket(enum socket_kind kind, int *ret_fd, struct error *error)
{
    struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_protocol = htons(protocols[kind])};
    const int on = 1;
    /* With the protocol 0 the socket receives nothing until bind(), which follows the filter. */
    int fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 && errno == EPERM) {
        return error_set(error, ERROR_FORBIDDEN,
                         "Cannot open a packet socket: the process needs CAP_NET_RAW");
    }
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Cannot open a packet socket");
    }
    if (attach_filter(fd, kind) != 0 || enlarge_queue(fd) != 0 ||
        setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        int code = error_errno(error, ERROR_IO, errno, "Cannot set up a packet socket");

        close(fd);
        return code;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

static int open_echo_socket(bool is_ipv4, int *ret_fd, struct error *error)
{
    int fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                    is_ipv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);

    if (fd < 0 && (is_ipv4 || errno != EAFNOSUPPORT)) {
        return error_errno(error, errno == EPERM ? ERROR_FORBIDDEN : ERROR_IO, errno,
                           "Cannot open a socket for ICMP");
    }
    if (fd >= 0 && (!icmp_echo_filter(fd, !is_ipv4) || enlarge_queue(fd) != 0)) {
        int code = error_errno(error, ERROR_IO, errno, "Cannot set up a socket for ICMP");

        close(fd);
        return code;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

int frame_socket_open(enum socket_kind kind, int *ret_fd, struct error *error)
{
    return kind < N_PACKET_SOCKETS ? open_packet_socket(kind, ret_fd, error)
                                   : open_echo_socket(kind == SOCKET_ECHO_IPV4, ret_fd, error);
}

static bool parse(const uint8_t *data, size_t size, const union source *source,
                  struct received_frame *ret_received)
{
    const struct ip ip = probe_target_from_socket(&source->ip).address;

    if (source->link.sll_family == AF_PACKET) {
        ret_received->interface = source->link.sll_ifindex;
        return frame_parse(data, size, &ret_received->frame);
    }
    ret_received->interface = 0;
    return frame_parse_echo(data, size, &ip, &ret_received->frame);
}

int frame_socket_receive(int fd, struct frame_batch *ret_batch, struct error *error)
{
    uint8_t data[FRAME_SOCKET_BATCH][RECEIVED_SIZE_MAX];
    union source sources[FRAME_SOCKET_BATCH];
    struct mmsghdr messages[FRAME_SOCKET_BATCH];
    struct iovec pieces[FRAME_SOCKET_BATCH];
    int n;

    for (size_t i = 0; i < FRAME_SOCKET_BATCH; i++) {
        pieces[i] = (struct iovec){.iov_base = data[i], .iov_len = sizeof data[i]};
        messages[i].msg_hdr = (struct msghdr){
            .msg_name = &sources[i],
            .msg_namelen = sizeof sources[i],
            .msg_iov = &pieces[i],
            .msg_iovlen = 1,
        };
    }
    n = recvmmsg(fd, messages, FRAME_SOCKET_BATCH, 0, NULL);
    if (n < 0 && errno != EAGAIN) {
        return error_errno(error, ERROR_IO, errno, "Cannot read frames");
    }
    ret_batch->n_frames = 0;
    ret_batch->is_last = n < FRAME_SOCKET_BATCH;
    for (int i = 0; i < n; i++) {
        struct received_frame *received = &ret_batch->frames[ret_batch->n_frames];

        if (parse(data[i], messages[i].msg_len, &sources[i], received)) {
            ret_batch->n_frames++;
        }
    }
    return ERROR_NONE;
}

bool frame_socket_has_dropped(int fd)
{
    struct tpacket_stats counts;
    socklen_t size = sizeof counts;

    return getsockopt(fd, SOL_PACKET, PACKET_STATISTICS, &counts, &size) != 0 ||
           counts.tp_drops > 0;
}

int frame_socket_send(int fd, int interface, const struct frame *frame, struct error *error)
{
    struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_ifindex = interface};
    uint8_t data[FRAME_SIZE_MAX];
    size_t size = frame_write(frame, data);
    bool is_passing;

    memcpy(&address.sll_protocol, data + offsetof(struct ethhdr, h_proto), sizeof(uint16_t));
    if (sendto(fd, data, size, 0, (struct sockaddr *)&address, sizeof address) >= 0) {
        return ERROR_NONE;
    }
    is_passing = errno == EAGAIN || errno == ENOBUFS || errno == ENETDOWN || errno == ENXIO;
    return error_errno(error, is_passing ? ERROR_UNAVAILABLE : ERROR_IO, errno,
                       "Cannot send a frame");
}
