#include "traffic/selftest/trial_socket.h"

#include "traffic/net/trial_mark.h"
#include "traffic/selftest/trial_packet.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/tcp.h>
#include <unistd.h>

/* The jump targets within the BPF code for one family. */
enum { ERROR = 12, SEGMENT = 15, PORT = 17, MARK = 20, PASS = 22, DROP = 23, NEXT_PART = 24 };

/* The instruction at index AT: compares with VALUE, and jumps to the index YES or NO. */
#define JUMP(AT, TEST, VALUE, YES, NO)                                                             \
    [AT] = BPF_JUMP(BPF_JMP | (TEST) | BPF_K, VALUE, (YES) - (AT)-1, (NO) - (AT)-1)

#define LOAD_FACT(FACT) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + (FACT)))

/* Writes the BPF code for one family. Of TCP it passes only SYNs and resets, so that the data of a
 * real connection with a trial's port isn't copied. Register X: the transport header's offset. */
static void write_part(struct sock_filter out[NEXT_PART], bool is_ipv4)
{
    const struct sock_filter code[NEXT_PART] = {
        LOAD_FACT(SKF_AD_PROTOCOL),
        JUMP(1, BPF_JEQ, is_ipv4 ? ETH_P_IP : ETH_P_IPV6, 2, is_ipv4 ? NEXT_PART : DROP),
        BPF_STMT(is_ipv4 ? BPF_LDX | BPF_B | BPF_MSH : BPF_LDX | BPF_IMM, is_ipv4 ? 0 : 40),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, is_ipv4 ? 9 : 6),
        JUMP(4, BPF_JEQ, IPPROTO_TCP, SEGMENT, 5),
        JUMP(5, BPF_JEQ, IPPROTO_UDP, PORT, 6),
        JUMP(6, BPF_JEQ, is_ipv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6, ERROR, 7),
        JUMP(7, BPF_JEQ, IPPROTO_FRAGMENT, 8, DROP),
        BPF_STMT(BPF_LDX | BPF_IMM, 48),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 42),
        JUMP(10, BPF_JSET, 0xfff8, DROP, 11), /* Drops later fragments. */
        BPF_STMT(BPF_JMP | BPF_JA, PORT - 12),
        [ERROR] = BPF_STMT(BPF_LD | BPF_B | BPF_IND, 0),
        JUMP(13, BPF_JEQ, is_ipv4 ? ICMP_DEST_UNREACH : ICMP6_DST_UNREACH, PASS, 14),
        JUMP(14, BPF_JEQ, is_ipv4 ? ICMP_TIME_EXCEEDED : ICMP6_TIME_EXCEEDED, PASS, DROP),
        [SEGMENT] = BPF_STMT(BPF_LD | BPF_B | BPF_IND, 13),
        JUMP(16, BPF_JSET, TH_SYN | TH_RST, PORT, DROP),
        [PORT] = BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),
        JUMP(18, BPF_JGE, TRIAL_PORT_FIRST, 19, MARK),
        JUMP(19, BPF_JGE, TRIAL_PORT_FIRST + TRIAL_PORTS, MARK, PASS),
        [MARK] = BPF_STMT(BPF_LD | BPF_H | BPF_ABS, is_ipv4 ? 4 : 2),
        JUMP(21, BPF_JEQ, TRIAL_MARK, PASS, DROP),
        [PASS] = BPF_STMT(BPF_RET | BPF_K, TRIAL_PACKET_READ_SIZE),
        [DROP] = BPF_STMT(BPF_RET | BPF_K, 0),
    };

    memcpy(out, code, sizeof code);
}

/* Makes the socket FD receive only packets for trials. Returns false and sets errno on an error. */
static bool attach_filter(int fd)
{
    struct sock_filter code[2 + 2 * NEXT_PART] = {LOAD_FACT(SKF_AD_PKTTYPE),
                                                  JUMP(1, BPF_JEQ, PACKET_HOST, 2, 2 + DROP)};
    const struct sock_fprog program = {.len = sizeof code / sizeof *code, .filter = code};

    write_part(code + 2, true);
    write_part(code + 2 + NEXT_PART, false);
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

/* Binds to ETH_P_ALL, which gets a packet before the IP stack does. On newer kernels a socket for
 * IP alone gets it afterwards, so the kernel must copy each packet that it forwards. */
int trial_socket_open(int *ret_fd, struct error *error)
{
    const struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
    const int on = 1;
    /* With protocol 0 the socket receives nothing until it has its filter and is bound. */
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || !attach_filter(fd) || !probe_socket_enlarge(fd) ||
        setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) != 0 ||
        bind(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        int rv = error_errno(error, ERROR_IO, errno, "Failed opening a packet socket");

        if (fd >= 0) {
            close(fd);
        }
        return rv;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

void trial_socket_send(int fd, uint32_t interface, const struct mac *receiver,
                       const uint8_t *packet, size_t size)
{
    struct sockaddr_ll address = {.sll_family = AF_PACKET,
                                  .sll_protocol =
                                      htons(packet[0] >> 4 == 4 ? ETH_P_IP : ETH_P_IPV6),
                                  .sll_ifindex = (int)interface,
                                  .sll_halen = MAC_SIZE};

    memcpy(address.sll_addr, receiver->bytes, MAC_SIZE);
    (void)sendto(fd, packet, size, 0, (struct sockaddr *)&address, sizeof address);
}
