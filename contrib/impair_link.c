/* impair_link.c - delays or drops Ethernet frames.
 *
 *     impair-link [--delay-ms MS] [--loss-percent PERCENT] FROM TO
 *
 * Forwards frames between two interfaces of this network namespace, which nothing else may use.
 * Frames that arrive on FROM are delayed or dropped; frames that arrive on TO are forwarded at
 * once. Prints "ready" when it begins, and runs until a signal ends it or an interface disappears.
 * Needs CAP_NET_RAW and CAP_NET_ADMIN. contrib/kill uses it, because not every kernel has netem of
 * tc.
 *
 * The kernel passes frames on before it splits them (up to some 64 KiB, which is 45 frames on a
 * wire) and before it computes their checksums. Packet sockets with PACKET_VNET_HDR transfer what
 * is left to do together with the frame. See packet(7). */
#include "base/clock.h"
#include "base/queue.h"

#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <linux/if_packet.h>
#include <linux/virtio_net.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#define DELAY_MS_MAX 10000
#define FRAME_MAX    (sizeof(struct virtio_net_hdr) + 128 * 1024)
/* Bytes of delayed frames; further frames are dropped, as in a real queue. */
#define WAITING_MAX (64 * 1024 * 1024)
/* Maximum number of frames from one interface before the other one has its turn. */
#define FRAMES_A_TURN 64
#define SOCKET_BUFFER (8 * 1024 * 1024)

/* A delayed frame. */
struct frame {
    struct queue link;
    uint64_t due_us;
    size_t size;
    unsigned char bytes[];
};

struct relay {
    int from;
    int to;
    uint64_t delay_us;
    unsigned loss_percent;
    /* Delayed frames. The delay is constant, so their order is that of arrival. */
    struct queue waiting;
    size_t n_waiting; /* Bytes in WAITING. */
    unsigned char buffer[FRAME_MAX];
};

/* Opens a packet socket for all frames that arrive on interface NAME. Returns -1 after an error,
 * which was printed. */
static int open_end(const char *name)
{
    struct sockaddr_ll address = {
        .sll_family = AF_PACKET,
        .sll_protocol = htons(ETH_P_ALL),
        .sll_ifindex = (int)if_nametoindex(name),
    };
    const int on = 1;
    const int size = SOCKET_BUFFER;
    int fd;

    if (address.sll_ifindex == 0) {
        fprintf(stderr, "impair-link: interface %s: %s\n", name, strerror(errno));
        return -1;
    }
    /* Without a protocol, the socket receives nothing until it is bound to the interface. */
    fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd == -1 || setsockopt(fd, SOL_PACKET, PACKET_VNET_HDR, &on, sizeof on) == -1 ||
        setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) == -1 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) == -1 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) == -1 ||
        bind(fd, (const struct sockaddr *)&address, sizeof address) == -1) {
        fprintf(stderr, "impair-link: a packet socket on %s: %s\n", name, strerror(errno));
        return -1;
    }
    return fd;
}

/* Returns false if the interface is gone. A frame that the interface can't accept at the moment is
 * dropped, as on a wire. */
static bool send_frame(int fd, const unsigned char *bytes, size_t size)
{
    return write(fd, bytes, size) != -1 || (errno != ENXIO && errno != ENODEV && errno != ENETDOWN);
}

static bool is_lost(const struct relay *relay)
{
    uint32_t chance = 0;

    return relay->loss_percent != 0 && getrandom(&chance, sizeof chance, 0) == sizeof chance &&
           chance % 100 < relay->loss_percent;
}

/* Queues the frame in relay->buffer. Drops it if too many bytes are waiting, or without memory. */
static void let_wait(struct relay *relay, size_t size)
{
    struct frame *frame;

    if (relay->n_waiting + size > WAITING_MAX) {
        return;
    }
    frame = malloc(sizeof *frame + size);
    if (frame == NULL) {
        return;
    }
    frame->due_us = clock_monotonic_us() + relay->delay_us;
    frame->size = size;
    memcpy(frame->bytes, relay->buffer, size);
    queue_push(&relay->waiting, &frame->link);
    relay->n_waiting += size;
}

/* Forwards or queues the frames that arrived on FD. Returns false if the interface is gone. */
static bool take(struct relay *relay, int fd)
{
    for (int i = 0; i < FRAMES_A_TURN; i++) {
        ssize_t size = read(fd, relay->buffer, sizeof relay->buffer);

        if (size == -1) {
            return errno == EAGAIN || errno == EINTR || errno == ENOBUFS;
        }
        if (fd == relay->to) {
            if (!send_frame(relay->from, relay->buffer, (size_t)size)) {
                return false;
            }
        } else if (!is_lost(relay)) {
            let_wait(relay, (size_t)size);
        }
    }
    return true;
}

static struct frame *first_waiting(const struct relay *relay)
{
    return queue_empty(&relay->waiting) ? NULL
                                        : queue_object(relay->waiting.next, struct frame, link);
}

/* Sends the frames that are due. Returns false if the interface is gone. */
static bool deliver(struct relay *relay)
{
    struct frame *frame;
    bool there = true;

    while (there && (frame = first_waiting(relay)) != NULL &&
           frame->due_us <= clock_monotonic_us()) {
        there = send_frame(relay->to, frame->bytes, frame->size);
        queue_remove(&frame->link);
        relay->n_waiting -= frame->size;
        free(frame);
    }
    return there;
}

/* Waits until a frame arrives or is due. Returns false after an error of poll(). */
static bool await(struct relay *relay, struct pollfd ends[2])
{
    const struct frame *frame = first_waiting(relay);
    uint64_t due_us = frame == NULL ? CLOCK_NEVER_US : frame->due_us;

    return poll(ends, 2, clock_poll_timeout_ms(due_us)) != -1 || errno == EINTR;
}

static void run(struct relay *relay)
{
    struct pollfd ends[2] = {
        {.fd = relay->from, .events = POLLIN},
        {.fd = relay->to, .events = POLLIN},
    };
    bool there = true;

    while (there && await(relay, ends)) {
        there = (ends[0].revents == 0 || take(relay, relay->from)) &&
                (ends[1].revents == 0 || take(relay, relay->to)) && deliver(relay);
    }
    fprintf(stderr, "impair-link: an interface is gone: %s\n", strerror(errno));
}

/* Returns a number from 0 to MAX, or -1 if TEXT is anything else. */
static long read_number(const char *text, long max)
{
    char *end;
    long number;

    errno = 0;
    number = strtol(text, &end, 10);
    return end == text || *end != '\0' || errno != 0 || number < 0 || number > max ? -1 : number;
}

static int usage(void)
{
    fprintf(stderr, "usage: impair-link [--delay-ms 0..%d] [--loss-percent 0..100] FROM TO\n",
            DELAY_MS_MAX);
    return 2;
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"delay-ms", required_argument, NULL, 'd'},
        {"loss-percent", required_argument, NULL, 'l'},
        {0},
    };
    static struct relay relay;
    long delay_ms = 0;
    long loss_percent = 0;
    int c;

    while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
        switch (c) {
        case 'd':
            delay_ms = read_number(optarg, DELAY_MS_MAX);
            break;
        case 'l':
            loss_percent = read_number(optarg, 100);
            break;
        default:
            return usage();
        }
    }
    if (delay_ms < 0 || loss_percent < 0 || argc - optind != 2) {
        return usage();
    }
    queue_init(&relay.waiting);
    relay.delay_us = (uint64_t)delay_ms * 1000;
    relay.loss_percent = (unsigned)loss_percent;
    relay.from = open_end(argv[optind]);
    relay.to = open_end(argv[optind + 1]);
    if (relay.from == -1 || relay.to == -1) {
        return 1;
    }
    puts("ready");
    fflush(stdout);
    run(&relay);
    return 1;
}
