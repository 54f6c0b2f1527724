#include "traffic/control/session/syn_relay.h"

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/thread.h"
#include "base/xalloc.h"
#include "traffic/dataplane/host/syn_pause.h"
#include "traffic/dataplane/netlink/nflog.h"
#include "traffic/link/frame_socket.h"
#include "traffic/net/ip_packet.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/netfilter/nfnetlink_log.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

#define MS UINT64_C(1000)

#define TURN_MS     10
#define LINGER_MS   150  /* The relay runs on so long after the last move, for late SYNs. */
#define REPEATED_MS 1000 /* A SYN is kept so long. By then its client has repeated it. */
#define BATCHES_MAX 64   /* The most batches of frames that one turn reads from a socket. */

/* A kept SYN is cut to the longest TCP header. A client of TCP Fast Open sends its data again. */
#define SEGMENT_SIZE_MAX 60

static const enum socket_kind announcement_kinds[] = {SOCKET_ARP, SOCKET_ND};
#define N_KINDS (sizeof announcement_kinds / sizeof announcement_kinds[0])

struct destination {
    struct hash_entry entry;
    struct paused_address address;
    bool has_moved;
    struct mac holder; /* With HAS_MOVED: the machine that has announced the address. */
};

struct syn {
    const struct destination *destination;
    uint64_t expires_us;
    size_t size;
    uint8_t packet[IP_PACKET_HEADER_MAX + SEGMENT_SIZE_MAX + 1];
};

struct syn_relay {
    pthread_t thread;
    struct mnl_socket *listener;
    int announcement_fds[N_KINDS];
    int send_fd;
    uint64_t ends_us;
    size_t n_received;
    size_t n_sent;
    struct syn kept[SYN_RELAY_KEPT_MAX]; /* Oldest first. */
    size_t n_kept;
    struct hash_table table; /* DESTINATIONS by address. */
    size_t n_moved;
    struct destination destinations[];
};

/* Returns the destination with the address IP, or NULL if there is none on INTERFACE. A SYN from
 * another interface isn't relayed, because it would evade the next holder's firewall. */
static struct destination *find(const struct syn_relay *relay, const struct ip *ip, int interface)
{
    struct destination *found = hash_table_object(hash_table_find(&relay->table, ip, sizeof *ip),
                                                  struct destination, entry);

    return found != NULL && found->address.interface == interface ? found : NULL;
}

/* Stores PACKET in SYN with a new checksum, because one from a virtual machine has none yet. */
static void copy_packet(struct syn *syn, struct ip_packet packet)
{
    uint8_t *segment = syn->packet + ip_packet_header_size(packet.to.family);

    packet.size = MIN(packet.size, SEGMENT_SIZE_MAX);
    memcpy(segment, packet.payload, packet.size);
    ip_packet_put_16(segment + offsetof(struct tcphdr, check), 0);
    syn->size = ip_packet_finish(&packet, offsetof(struct tcphdr, check), syn->packet);
}

static void keep_syn(void *data, const struct nlmsghdr *message)
{
    struct syn_relay *relay = data;
    const struct nlattr *payload = nfnetlink_find(message, NFULA_PAYLOAD);
    const struct nlattr *interface = nfnetlink_find(message, NFULA_IFINDEX_INDEV);
    struct syn syn = {.expires_us = clock_monotonic_us() + REPEATED_MS * MS};
    struct ip_packet packet;

    relay->n_received++;
    if (relay->n_kept == SYN_RELAY_KEPT_MAX || payload == NULL || interface == NULL ||
        !ip_packet_parse(mnl_attr_get_payload(payload), mnl_attr_get_payload_len(payload),
                         &packet) ||
        packet.protocol != IPPROTO_TCP || packet.size < sizeof(struct tcphdr)) {
        return;
    }
    syn.destination = find(relay, &packet.to, (int)ntohl(mnl_attr_get_u32(interface)));
    if (syn.destination != NULL) {
        copy_packet(&syn, packet);
        relay->kept[relay->n_kept++] = syn;
    }
}

static bool send_syn(int fd, const struct syn *syn)
{
    const struct destination *destination = syn->destination;
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol =
                                 htons(destination->address.ip.family == 4 ? ETH_P_IP : ETH_P_IPV6),
                             .sll_ifindex = destination->address.interface,
                             .sll_halen = ETH_ALEN};

    memcpy(to.sll_addr, &destination->holder, ETH_ALEN);
    return sendto(fd, syn->packet, syn->size, 0, (const struct sockaddr *)&to, sizeof to) >= 0;
}

/* Sends the kept SYNs whose address has moved. One that the interface refuses stays for later. */
static void send_syns(struct syn_relay *relay)
{
    const uint64_t now_us = clock_monotonic_us();
    size_t n_left = 0;

    for (size_t i = 0; i < relay->n_kept; i++) {
        const struct syn *syn = &relay->kept[i];

        if (now_us >= syn->expires_us) {
            continue;
        }
        if (syn->destination->has_moved && send_syn(relay->send_fd, syn)) {
            relay->n_sent++;
        } else {
            relay->kept[n_left++] = *syn;
        }
    }
    relay->n_kept = n_left;
}

static void hear(struct syn_relay *relay, const struct received_frame *received)
{
    const struct frame *frame = &received->frame;
    struct destination *destination = find(relay, &frame->address, received->interface);

    /* A switch may bring this node's own announcements back. */
    if (destination == NULL || frame->kind != FRAME_CLAIM || frame->is_unicast ||
        mac_equal(&frame->sender, &destination->address.own_mac)) {
        return;
    }
    if (!destination->has_moved && ++relay->n_moved == relay->table.n_entries) {
        relay->ends_us = clock_monotonic_us() + LINGER_MS * MS;
    }
    destination->has_moved = true;
    destination->holder = frame->sender;
}

static int read_announcements(struct syn_relay *relay, int fd, struct error *error)
{
    struct frame_batch batch = {0};
    int rv = ERROR_NONE;

    for (unsigned n = 0; n < BATCHES_MAX && !batch.is_last && rv == ERROR_NONE; n++) {
        rv = frame_socket_receive(fd, &batch, error);
        for (size_t i = 0; rv == ERROR_NONE && i < batch.n_frames; i++) {
            hear(relay, &batch.frames[i]);
        }
    }
    return rv;
}

/* The relay's thread. It sleeps between reading announcements and sending SYNs, so that routers and
 * backends have also seen the announcement, and send the replies to the next holder. */
static void *run(void *data)
{
    struct syn_relay *relay = data;
    struct error error;
    bool is_last = false;

    while (!is_last) {
        for (size_t i = 0; i < N_KINDS; i++) {
            if (read_announcements(relay, relay->announcement_fds[i], &error) != ERROR_NONE) {
                log_event(LOG_LEVEL_WARNING, "traffic", "Can't learn the next holders",
                          LOG_TEXT("reason", error.message));
                return NULL;
            }
        }
        uv_sleep(TURN_MS);
        is_last = clock_monotonic_us() >= relay->ends_us;
        (void)nflog_receive(relay->listener, keep_syn, relay); /* Clients repeat lost SYNs. */
        send_syns(relay);
    }
    return NULL;
}

static int open_sockets(struct syn_relay *relay, struct error *error)
{
    int rv = ERROR_NONE;

    relay->send_fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (relay->send_fd < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Cannot open a packet socket");
    }
    for (size_t i = 0; i < N_KINDS; i++) {
        relay->announcement_fds[i] = -1;
        if (rv == ERROR_NONE) {
            rv = frame_socket_open(announcement_kinds[i], &relay->announcement_fds[i], error);
        }
    }
    return rv != ERROR_NONE ? rv : nflog_listen(SYN_PAUSE_GROUP, &relay->listener, error);
}

static void free_relay(struct syn_relay *relay)
{
    nfnetlink_close(relay->listener);
    for (size_t i = 0; i < N_KINDS; i++) {
        if (relay->announcement_fds[i] >= 0) {
            close(relay->announcement_fds[i]);
        }
    }
    if (relay->send_fd >= 0) {
        close(relay->send_fd);
    }
    hash_table_close(&relay->table);
    free(relay);
}

int syn_relay_start(const struct paused_address *addresses, size_t n_addresses,
                    struct syn_relay **ret_relay, struct error *error)
{
    struct syn_relay *relay = xcalloc(1, sizeof *relay + n_addresses * sizeof(struct destination));
    int rv;

    for (size_t i = 0; i < n_addresses; i++) {
        struct destination *destination = &relay->destinations[i];

        destination->address = addresses[i];
        hash_table_add(&relay->table, &destination->entry, &destination->address.ip,
                       sizeof(struct ip));
    }
    rv = open_sockets(relay, error);
    relay->ends_us = clock_monotonic_us() + SYN_PAUSE_MS * MS;
    rv = rv != ERROR_NONE ? rv : thread_start(&relay->thread, "lb-syn", run, relay, error);
    if (rv != ERROR_NONE) {
        free_relay(relay);
        return rv;
    }
    *ret_relay = relay;
    return ERROR_NONE;
}

void syn_relay_finish(struct syn_relay *relay, struct paused_address *addresses)
{
    if (relay != NULL) {
        pthread_join(relay->thread, NULL);
        for (size_t i = 0; i < relay->table.n_entries; i++) {
            addresses[i].has_moved = relay->destinations[i].has_moved;
        }
        log_event(LOG_LEVEL_INFO, "traffic", "Passed new connections to the next holders",
                  LOG_INTEGER("paused", relay->n_received), LOG_INTEGER("passed", relay->n_sent));
        free_relay(relay);
    }
}
