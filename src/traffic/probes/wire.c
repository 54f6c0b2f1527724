#include "traffic/probes/wire.h"

#include "base/free_on_close.h"
#include "base/xalloc.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <stdlib.h>
#include <unistd.h>

#define PACKET_SIZE_MAX (TCP_SEGMENT_WINDOW + 120) /* GRO may merge a whole TCP window. */
#define READS_MAX       256                        /* The most packets read in one callback. */

#define N_RECENT 64

#define DROP BPF_STMT(BPF_RET | BPF_K, 0)

struct arrival {
    uint32_t sequence;
    uint32_t acknowledged;
    uint8_t flags;
    size_t size;
    int interface; /* 0: the entry is free. */
};

struct wire {
    uv_poll_t poll;
    int fd;
    uint16_t protocol; /* The EtherType, in network order. */
    int sinks[WIRE_PORTS];
    uint16_t ports[WIRE_PORTS];
    unsigned n_sinks;
    struct arrival recent[N_RECENT]; /* The last segments, by a hash of their sequence numbers. */
    wire_receiver *receive;
    void *data;
};

static bool attach(int fd, struct sock_filter *code, size_t n)
{
    const struct sock_fprog program = {.len = (unsigned short)n, .filter = code};

    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

/* Reserves a source port with a listening socket that drops every packet. False: see errno. */
static bool add_sink(struct wire *wire, int family)
{
    union socket_address address =
        probe_target_to_socket(&(struct probe_target){.address.family = family});
    struct sock_filter nothing[] = {DROP};
    socklen_t size = sizeof address;
    int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return false;
    }
    wire->sinks[wire->n_sinks++] = fd;
    if (!attach(fd, nothing, 1) || listen(fd, 0) != 0 ||
        getsockname(fd, &address.any, &size) != 0) {
        return false;
    }
    wire->ports[wire->n_sinks - 1] = (uint16_t)probe_target_from_socket(&address).port;
    return true;
}

/* Attaches a BPF filter that passes only TCP to this host's source ports. False: see errno. */
static bool attach_ports(const struct wire *wire, bool is_ipv4)
{
    enum { N_FIRST = 11 };
    struct sock_filter code[N_FIRST + WIRE_PORTS + 2] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohs(wire->protocol), 1, 0),
        DROP,
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 1, 0),
        DROP,
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, is_ipv4 ? 9 : 6),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_TCP, 1, 0),
        DROP,
        /* Loads the size of the IP header, and then the TCP destination port. */
        BPF_STMT(is_ipv4 ? BPF_LDX | BPF_B | BPF_MSH : BPF_LDX | BPF_IMM, is_ipv4 ? 0 : 40),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),
        [N_FIRST + WIRE_PORTS] = DROP,
        BPF_STMT(BPF_RET | BPF_K, PACKET_SIZE_MAX),
    };

    for (unsigned i = 0; i < WIRE_PORTS; i++) {
        code[N_FIRST + i] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, wire->ports[i],
                                                         (uint8_t)(WIRE_PORTS - i), 0);
    }
    return attach(wire->fd, code, sizeof code / sizeof *code);
}

/* Opens the sockets. False: see errno. The packet socket is bound to all protocols: if it took only
 * IP, newer kernels would serve it after the IP stack, and so copy each forwarded packet. */
static bool open_sockets(struct wire *wire, int family)
{
    const struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
    const int on = 1;

    while (wire->n_sinks < WIRE_PORTS) {
        if (!add_sink(wire, family)) {
            return false;
        }
    }
    /* With the protocol 0 the socket receives nothing before it has its filter and is bound. */
    wire->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return wire->fd >= 0 && attach_ports(wire, family == 4) && probe_socket_enlarge(wire->fd) &&
           setsockopt(wire->fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) == 0 &&
           bind(wire->fd, (const struct sockaddr *)&address, sizeof address) == 0;
}

static void close_sockets(const struct wire *wire)
{
    for (unsigned i = 0; i < wire->n_sinks; i++) {
        close(wire->sinks[i]);
    }
    if (wire->fd >= 0) {
        close(wire->fd);
    }
}

/* True: SEGMENT has just arrived on another interface. The socket gets a frame from the physical
 * interface, and again from its bond, bridge or VLAN. A retransmission has the same interface. */
static bool is_duplicate(struct wire *wire, const struct tcp_segment *segment, int interface)
{
    struct arrival *last = &wire->recent[(segment->sequence ^ segment->acknowledged) % N_RECENT];

    if (last->interface != 0 && last->interface != interface &&
        last->sequence == segment->sequence && last->acknowledged == segment->acknowledged &&
        last->flags == segment->flags && last->size == segment->size) {
        return true;
    }
    *last = (struct arrival){segment->sequence, segment->acknowledged, segment->flags,
                             segment->size, interface};
    return false;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct wire *wire = poll->data;
    uint8_t packet[PACKET_SIZE_MAX];

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_readable); /* libuv stops polling after an error. */
    }
    for (unsigned i = 0; i < READS_MAX; i++) {
        struct sockaddr_ll from = {0};
        socklen_t from_size = sizeof from;
        ssize_t size =
            recvfrom(wire->fd, packet, sizeof packet, 0, (struct sockaddr *)&from, &from_size);
        struct tcp_segment segment;

        if (size < 0) {
            return;
        }
        if (tcp_segment_parse(packet, (size_t)size, &segment) &&
            !is_duplicate(wire, &segment, from.sll_ifindex)) {
            wire->receive(wire->data, &segment);
        }
    }
}

int wire_open(uv_loop_t *loop, int family, wire_receiver *receive, void *data,
              struct wire **ret_wire)
{
    struct wire *wire = xmalloc(sizeof *wire);
    int errno_value;

    *wire = (struct wire){.fd = -1,
                          .protocol = htons(family == 4 ? ETH_P_IP : ETH_P_IPV6),
                          .receive = receive,
                          .data = data};
    errno_value = open_sockets(wire, family) ? -uv_poll_init(loop, &wire->poll, wire->fd) : errno;
    if (errno_value != 0) {
        close_sockets(wire);
        free(wire);
        return errno_value;
    }
    wire->poll.data = wire;
    uv_poll_start(&wire->poll, UV_READABLE, on_readable);
    *ret_wire = wire;
    return 0;
}

void wire_close(struct wire *wire)
{
    if (wire != NULL) {
        uv_close((uv_handle_t *)&wire->poll, free_on_close);
        close_sockets(wire);
    }
}

uint16_t wire_get_port(const struct wire *wire, unsigned index)
{
    return wire->ports[index];
}

void wire_send(const struct wire *wire, uint32_t interface, const struct mac *receiver,
               const struct tcp_segment *segment)
{
    struct sockaddr_ll address = {.sll_family = AF_PACKET,
                                  .sll_protocol = wire->protocol,
                                  .sll_ifindex = (int)interface,
                                  .sll_halen = MAC_SIZE};
    uint8_t packet[TCP_SEGMENT_SIZE_MAX];
    size_t size = tcp_segment_write(segment, packet);

    memcpy(address.sll_addr, receiver->bytes, MAC_SIZE);
    (void)sendto(wire->fd, packet, size, 0, (struct sockaddr *)&address, sizeof address);
}
