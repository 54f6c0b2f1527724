#include "traffic/diagnosis/selftest/trials.h"

#include "base/free_on_close.h"
#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/net/trial_mark.h"
#include "traffic/probes/exchange.h"

#include <assert.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

/* The socket is read only once a tick, so that a flood of packets can't keep the loop busy. */
#define TICK_MS   50
#define READS_MAX 2048

#define REPEAT_MS 1000

/* The open socket slows all packets, so it is closed after this long without a trial. It isn't
 * closed after each trial, because closing takes milliseconds. */
#define IDLE_MS 30000

struct trial {
    struct queue link;
    struct trials *trials;
    struct trial_ends ends;
    struct trial_way way;
    struct trial_result result;
    bool is_passed_on;
    bool is_decided;
    unsigned waited_ms;
    struct buffer payload;
    void *data;
    void (*done)(void *data, const struct trial_result *result);
};

struct trials {
    uv_timer_t timer;
    int fd; /* -1 while the socket is closed. */
    struct queue open;
    bool is_ticking;
};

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

/* Opens the packet socket. Its packets bypass this node's routes and firewall, which real clients
 * don't meet either. A packet arrives before the rules of direct return see it, and once more for
 * each bond, VLAN and bridge that it passes.
 *
 * It binds to ETH_P_ALL, which gets a packet before the IP stack does. On newer kernels a socket
 * for IP alone gets it afterwards, so the kernel must copy each packet that it forwards. */
static int open_socket(int *ret_fd, struct error *error)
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

/* Ignores errors: a packet that can't be sent counts as lost on the link. */
static void send_packet(const struct trial *trial, const uint8_t *packet, size_t size)
{
    struct sockaddr_ll address = {.sll_family = AF_PACKET,
                                  .sll_protocol =
                                      htons(packet[0] >> 4 == 4 ? ETH_P_IP : ETH_P_IPV6),
                                  .sll_ifindex = (int)trial->way.interface,
                                  .sll_halen = MAC_SIZE};

    memcpy(address.sll_addr, trial->way.receiver.bytes, MAC_SIZE);
    (void)sendto(trial->trials->fd, packet, size, 0, (struct sockaddr *)&address, sizeof address);
}

static void send_request(const struct trial *trial)
{
    uint8_t packet[TRIAL_PACKET_SIZE_MAX];
    size_t size =
        trial_packet_write_request(&trial->ends, trial->payload.data, trial->payload.size, packet);

    send_packet(trial, packet, size);
}

/* Frees TRIAL. For TCP it first sends a reset, to free the state on the holder and the backend. */
static void end(struct trial *trial)
{
    uint8_t packet[TRIAL_PACKET_SIZE_MAX];

    if (trial->ends.protocol == IPPROTO_TCP && trial->result.outcome != TRIAL_REFUSED) {
        send_packet(trial, packet, trial_packet_write_reset(&trial->ends, packet));
    }
    queue_remove(&trial->link);
    buffer_close(&trial->payload);
    free(trial);
}

/* Stores in its trial the result that a received PACKET means. A UDP datagram from an unexpected
 * address may be unrelated. It only sets TRIAL_WRONG_SOURCE in the trials at its port, which stay
 * open for a proper answer. */
static void take_packet(struct trials *trials, const struct ip_packet *packet)
{
    QUEUE_FOR_EACH(struct trial, trial, &trials->open, link) {
        struct trial_result result = trial_packet_judge(&trial->ends, packet);

        if (result.outcome == TRIAL_RETURNED && trial->is_passed_on) {
            return;
        }
        if (result.outcome != TRIAL_SILENT &&
            (result.outcome != TRIAL_WRONG_SOURCE || trial->ends.protocol == IPPROTO_TCP)) {
            trial->result = trial->is_decided ? trial->result : result;
            trial->is_decided = true;
            return;
        }
    }
    QUEUE_FOR_EACH(struct trial, trial, &trials->open, link) {
        struct trial_result result = trial_packet_judge(&trial->ends, packet);

        if (result.outcome == TRIAL_WRONG_SOURCE && !trial->is_decided) {
            trial->result = result;
        }
    }
}

static void read_packets(struct trials *trials)
{
    for (unsigned i = 0; i < READS_MAX && trials->fd >= 0; i++) {
        uint8_t data[TRIAL_PACKET_READ_SIZE];
        ssize_t size = recv(trials->fd, data, sizeof data, 0);
        struct ip_packet packet;

        if (size < 0) {
            break;
        }
        if (ip_packet_parse(data, (size_t)size, &packet)) {
            take_packet(trials, &packet);
        }
    }
}

static void close_socket(uv_timer_t *timer)
{
    struct trials *trials = timer->data;

    if (trials->fd >= 0) {
        close(trials->fd);
        trials->fd = -1;
    }
}

/* Reads packets, repeats requests, and ends trials. Callbacks run last, as they may add trials. */
static void on_tick(uv_timer_t *timer)
{
    struct trials *trials = timer->data;
    struct queue ended;

    queue_init(&ended);
    read_packets(trials);
    QUEUE_FOR_EACH_SAFE(struct trial, trial, &trials->open, link) {
        trial->waited_ms += TICK_MS;
        if (trial->is_decided || trial->waited_ms >= TRIAL_LIMIT_MS) {
            queue_remove(&trial->link);
            queue_push(&ended, &trial->link);
        } else if (trial->waited_ms % REPEAT_MS == 0) {
            send_request(trial);
        }
    }
    QUEUE_FOR_EACH_POP(struct trial, trial, &ended, link) {
        const struct trial copy = *trial;

        end(trial);
        copy.done(copy.data, &copy.result);
    }
    if (queue_empty(&trials->open)) {
        trials->is_ticking = false;
        uv_timer_start(timer, close_socket, IDLE_MS, 0);
    }
}

struct trials *trials_open(uv_loop_t *loop)
{
    struct trials *trials = xcalloc(1, sizeof *trials);

    trials->fd = -1;
    queue_init(&trials->open);
    uv_timer_init(loop, &trials->timer);
    trials->timer.data = trials;
    return trials;
}

void trials_close(struct trials *trials)
{
    assert(queue_empty(&trials->open));
    close_socket(&trials->timer);
    uv_close((uv_handle_t *)&trials->timer, free_on_close);
}

/* Returns a source port for a trial, or 0 if all are in use for its destination. Prefers a port
 * that no other trial uses, for two reasons. An answer from a wrong address is recognized only by
 * its port. And the holder's NAT changes the port if two trials with it reach the same backend. */
static uint32_t choose_port(const struct trials *trials, const struct trial_options *options)
{
    bool is_taken[TRIAL_PORTS] = {false};
    bool is_shared[TRIAL_PORTS] = {false};
    uint32_t shared = 0;

    QUEUE_FOR_EACH(const struct trial, i, &trials->open, link) {
        const struct trial_ends *ends = &i->ends;
        uint32_t index = ends->from.port - TRIAL_PORT_FIRST;

        if (ends->protocol == options->protocol) {
            is_taken[index] |= memcmp(&ends->to, &options->to, sizeof ends->to) == 0;
            is_shared[index] = true;
        }
    }
    for (unsigned i = 0; i < TRIAL_PORTS; i++) {
        uint32_t index = (options->turn + i) % TRIAL_PORTS;

        if (!is_shared[index]) {
            return TRIAL_PORT_FIRST + index;
        }
        if (!is_taken[index] && shared == 0) {
            shared = TRIAL_PORT_FIRST + index;
        }
    }
    return shared;
}

static int write_payload(struct trial *trial, const struct check_settings *check,
                         struct error *error)
{
    const struct exchange exchange = {
        .settings = check, .is_datagram = true, .id = (uint16_t)trial->ends.sequence};

    if (!exchange_write_request(&exchange, &trial->ends.to, &trial->payload) ||
        trial->payload.size > TRIAL_PAYLOAD_MAX) {
        return error_set(error, ERROR_INVALID, PROBE_INVALID_KEY);
    }
    xalloc_check_buffer(&trial->payload);
    return ERROR_NONE;
}

static int prepare(struct trial *trial, const struct trial_options *options, struct error *error)
{
    int *fd = &trial->trials->fd;
    int rv = random_bytes(&trial->ends.sequence, sizeof trial->ends.sequence, error);

    if (rv == ERROR_NONE && trial->ends.from.port == 0) {
        rv = error_set(error, ERROR_UNAVAILABLE, "Too many trials are open for that port");
    }
    if (rv == ERROR_NONE && options->protocol == IPPROTO_UDP && options->check != NULL) {
        rv = write_payload(trial, options->check, error);
    }
    return rv == ERROR_NONE && *fd < 0 ? open_socket(fd, error) : rv;
}

int trials_start(struct trials *trials, const struct trial_options *options,
                 struct trial **ret_trial, struct error *error)
{
    struct trial *trial = xcalloc(1, sizeof *trial);

    assert(options->way.source.family == options->to.address.family);
    *trial = (struct trial){.trials = trials,
                            .ends = {.from = {options->way.source, choose_port(trials, options)},
                                     .to = options->to,
                                     .protocol = options->protocol},
                            .way = options->way,
                            .is_passed_on = options->is_passed_on,
                            .data = options->data,
                            .done = options->done};
    if (prepare(trial, options, error) != ERROR_NONE) {
        buffer_close(&trial->payload);
        free(trial);
        return (int)error->code;
    }
    if (!trials->is_ticking) {
        read_packets(trials); /* Discards late packets of earlier trials. */
        trials->is_ticking = true;
        uv_timer_start(&trials->timer, on_tick, TICK_MS, TICK_MS);
    }
    queue_push(&trials->open, &trial->link);
    send_request(trial);
    *ret_trial = trial;
    return ERROR_NONE;
}

void trials_cancel(struct trial *trial)
{
    if (trial != NULL) {
        end(trial);
    }
}
