#include "traffic/probes/probe_udp.h"

#include "base/free_on_close.h"
#include "base/queue.h"
#include "base/hash_table.h"
#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <linux/errqueue.h>
#include <stdlib.h>
#include <unistd.h>

#define ERROR_PAUSE_MS  1100
#define DATAGRAM_GAP_MS 1 /* Between two datagrams to one host. */
#define LATE_ERRORS_MAX 4
#define REFUSAL_MS      3000 /* How long unanswered probes fail after a client was refused. */
#define READS_MAX       256  /* The most answers, and the most errors, read in one callback. */

struct udp_socket {
    uv_poll_t poll;
    int fd;
    struct udp_prober *prober;
};

struct udp_prober {
    uv_loop_t *loop;
    struct probe_source source;
    struct udp_socket *sockets[2]; /* For IPv4 and IPv6; NULL until it is needed. */
    struct hash_table hosts;       /* By address. */
    struct hash_table probes; /* By target: one probe each, which links the others as SIBLINGS. */
};

struct host {
    struct hash_entry entry;
    struct ip address;
    struct udp_prober *prober;
    size_t n_probes;
    struct queue waiting;
    struct queue sent; /* The probes that await a reply, in the order of sending. */
    uv_timer_t timer;  /* Runs during the pause before the next datagram to this host. */
};

struct udp_probe {
    struct hash_entry entry;
    struct probe_target target;
    const char *payload;
    struct queue siblings; /* A ring of the probes with the same target. */
    struct host *host;
    void (*on_result)(void *data, const struct probe_result *result);
    void *data;

    enum { UDP_IDLE, UDP_WAITING, UDP_SENT } state;
    struct queue link; /* In the host's queue WAITING or SENT, as STATE says. */
    uint32_t silence_ms;
    uv_timer_t timer;

    /* The number of ICMP errors that came after their probe had stopped waiting. "Host unreachable"
     * can be that late. Each such error fails one later probe that gets no reply. */
    unsigned n_late_errors;
    int late_errno;

    uint64_t refuses_until_ms;
};

static struct udp_probe *find_probe(const struct udp_prober *prober,
                                    const struct probe_target *target)
{
    return hash_table_object(hash_table_find(&prober->probes, target, sizeof *target),
                             struct udp_probe, entry);
}

static struct udp_probe *next_sibling(const struct udp_probe *probe)
{
    return queue_object(probe->siblings.next, struct udp_probe, siblings);
}

void udp_probe_stop(struct udp_probe *probe)
{
    if (probe != NULL) {
        probe->state = UDP_IDLE;
        queue_remove(&probe->link);
        uv_timer_stop(&probe->timer);
    }
}

static void finish(struct udp_probe *probe, struct probe_result result)
{
    udp_probe_stop(probe);
    probe->on_result(probe->data, &result);
}

static void on_host_ready(uv_timer_t *timer);

/* Pauses sending to the host that has just sent an ICMP error for PROBE. The datagrams sent after
 * PROBE's are queued again, because the host's rate limit may have dropped their errors. */
static void pause_host(struct udp_probe *probe)
{
    struct host *host = probe->host;

    while (probe->state == UDP_SENT && host->sent.previous != &probe->link) {
        struct udp_probe *last = queue_object(host->sent.previous, struct udp_probe, link);

        last->state = UDP_WAITING;
        uv_timer_stop(&last->timer);
        queue_remove(&last->link);
        queue_push(host->waiting.next, &last->link); /* Inserts at the front. */
    }
    uv_update_time(host->prober->loop);
    uv_timer_start(&host->timer, on_host_ready, ERROR_PAUSE_MS, 0);
}

/* Ends the probes of the target at ADDRESS with an answer (ERRNO_VALUE is 0) or an ICMP error. */
static void handle_reply(struct udp_prober *prober, const union socket_address *address,
                         int errno_value, bool is_from_host)
{
    const struct probe_target target = probe_target_from_socket(address);
    struct udp_probe *first = find_probe(prober, &target);
    struct udp_probe *probe = first;

    if (first == NULL) {
        return;
    }
    do {
        if (errno_value == 0) {
            probe->n_late_errors = 0;
        } else if (is_from_host) {
            pause_host(probe);
        } else if (probe->state == UDP_IDLE && probe->n_late_errors < LATE_ERRORS_MAX) {
            probe->n_late_errors++;
            probe->late_errno = errno_value;
        }
        if (probe->state != UDP_IDLE) {
            finish(probe, (struct probe_result){
                              .decision = errno_value == 0 ? PROBE_PASSED : PROBE_FAILED,
                              .errno_value = errno_value,
                          });
        }
        probe = next_sibling(probe);
    } while (probe != first);
}

void udp_prober_note_refusal(struct udp_prober *prober, const struct probe_target *target)
{
    struct udp_probe *first = find_probe(prober, target);
    struct udp_probe *probe = first;

    if (first == NULL) {
        return;
    }
    do {
        probe->refuses_until_ms = uv_now(prober->loop) + REFUSAL_MS;
        probe = next_sibling(probe);
    } while (probe != first);
}

/* Handles one ICMP error from the socket's error queue. False: the queue is empty. */
static bool read_error(struct udp_socket *socket)
{
    struct report {
        struct sock_extended_err error;
        union socket_address sender;
    } report = {0};
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct report))];
    } control;
    union socket_address target = {0};
    struct msghdr message = {
        .msg_name = &target,
        .msg_namelen = sizeof target,
        .msg_control = &control,
        .msg_controllen = sizeof control,
    };

    if (recvmsg(socket->fd, &message, MSG_ERRQUEUE) < 0) {
        return false;
    }
    if (CMSG_FIRSTHDR(&message) != NULL) {
        memcpy(&report, CMSG_DATA(&control.header), control.header.cmsg_len - CMSG_LEN(0));
    }
    if ((report.error.ee_origin == SO_EE_ORIGIN_ICMP ||
         report.error.ee_origin == SO_EE_ORIGIN_ICMP6) &&
        report.error.ee_errno != 0 && report.error.ee_errno != EMSGSIZE) {
        const struct probe_target sender = probe_target_from_socket(&report.sender);
        const struct probe_target probed = probe_target_from_socket(&target);

        /* The last argument says if the target's host, not a router, has sent the error. Only the
         * host sends "port unreachable", though perhaps from another of its addresses. */
        handle_reply(socket->prober, &target, (int)report.error.ee_errno,
                     report.error.ee_errno == ECONNREFUSED ||
                         ip_compare(&sender.address, &probed.address) == 0);
    }
    return true;
}

/* Handles one answer. False: none is waiting. Other errors of recvfrom() are skipped, because
 * read_error() gets the same ICMP errors from the socket's error queue. */
static bool read_answer(struct udp_socket *socket)
{
    union socket_address sender = {0};
    socklen_t size = sizeof sender;
    char byte;

    if (recvfrom(socket->fd, &byte, 1, 0, &sender.any, &size) < 0) {
        return errno != EAGAIN;
    }
    handle_reply(socket->prober, &sender, 0, true);
    return true;
}

/* Handles up to READS_MAX ICMP errors. True: the socket's error queue is empty now. */
static bool read_errors(struct udp_socket *socket)
{
    unsigned n = 0;

    while (n < READS_MAX && read_error(socket)) {
        n++;
    }
    return n < READS_MAX;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct udp_socket *socket = poll->data;
    unsigned n = 0;

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_readable); /* libuv stops polling after an error. */
    }
    read_errors(socket);
    while (n < READS_MAX && read_answer(socket)) {
        n++;
    }
}

int udp_probe_take_late_error(struct udp_probe *probe)
{
    if (probe == NULL || probe->n_late_errors == 0) {
        return 0;
    }
    probe->n_late_errors--;
    return probe->late_errno;
}

static void on_silence(uv_timer_t *timer)
{
    struct udp_probe *probe = timer->data;
    bool is_drained = read_errors(probe->host->prober->sockets[probe->target.address.family == 6]);

    if (probe->state != UDP_SENT) {
        return;
    }
    if (!is_drained) {
        uv_timer_start(timer, on_silence, 1, 0);
    } else if (probe->n_late_errors > 0) {
        finish(probe, probe_result_of_errno(udp_probe_take_late_error(probe)));
    } else if (uv_now(timer->loop) < probe->refuses_until_ms) {
        finish(probe, (struct probe_result){.decision = PROBE_FAILED,
                                            .cause = CAUSE_REFUSED,
                                            .text = "No answer, and its clients get ICMP errors"});
    } else {
        finish(probe, (struct probe_result){.decision = PROBE_PASSED, .is_silent = true});
    }
}

static int open_socket(struct udp_prober *prober, bool is_ipv6)
{
    struct udp_socket *opened = xmalloc(sizeof *opened);
    int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const int on = 1;
    int errno_value;

    if (fd < 0 ||
        setsockopt(fd, is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP, is_ipv6 ? IPV6_RECVERR : IP_RECVERR,
                   &on, sizeof on) != 0 ||
        !probe_socket_enlarge(fd) || !probe_socket_mark(fd)) {
        errno_value = errno;
    } else {
        errno_value = -uv_poll_init(prober->loop, &opened->poll, fd);
    }
    if (errno_value != 0) {
        if (fd >= 0) {
            close(fd);
        }
        free(opened);
        return errno_value;
    }
    opened->fd = fd;
    opened->prober = prober;
    opened->poll.data = opened;
    uv_poll_start(&opened->poll, UV_READABLE, on_readable);
    prober->sockets[is_ipv6] = opened;
    return 0;
}

static struct probe_result send_datagram(struct udp_prober *prober,
                                         const struct probe_target *target, const char *payload)
{
    const union socket_address address = probe_target_to_socket(target);
    bool is_ipv6 = target->address.family == 6;
    int errno_value = prober->sockets[is_ipv6] == NULL ? open_socket(prober, is_ipv6) : 0;
    char bytes[CHECK_BYTES_MAX];
    size_t size;

    if (!check_bytes_decode(payload, bytes, &size)) {
        return (struct probe_result){.decision = PROBE_VOID, .text = PROBE_INVALID_KEY};
    }
    if (errno_value != 0) {
        return probe_result_of_errno(errno_value);
    }
    if (prober->source.address.family == 0) {
        probe_source_forget_own(prober->source.translator, prober->sockets[is_ipv6]->fd, target);
    } else {
        struct probe_flow flow = {.protocol = IPPROTO_UDP, .target = *target};
        struct probe_result result =
            probe_source_begin(&prober->source, prober->sockets[is_ipv6]->fd, &flow);

        if (result.decision != PROBE_PENDING) {
            return result;
        }
    }
    /* Retry, as sendto() can fail with an ICMP error for an earlier datagram to another target. */
    for (unsigned n_attempts = 0; n_attempts < 4; n_attempts++) {
        if (sendto(prober->sockets[is_ipv6]->fd, bytes, size, 0, &address.any, sizeof address) >=
            0) {
            return (struct probe_result){.decision = PROBE_PENDING};
        }
    }
    return probe_result_of_errno(errno);
}

static void on_host_ready(uv_timer_t *timer)
{
    struct host *host = timer->data;
    struct udp_probe *probe = queue_pop_object(&host->waiting, offsetof(struct udp_probe, link));
    struct probe_result result;

    if (probe == NULL) {
        return;
    }
    uv_timer_start(timer, on_host_ready, DATAGRAM_GAP_MS, 0);
    result = send_datagram(host->prober, &probe->target, probe->payload);
    if (result.decision != PROBE_PENDING) {
        finish(probe, result);
        return;
    }
    probe->state = UDP_SENT;
    queue_push(&host->sent, &probe->link);
    uv_timer_start(&probe->timer, on_silence, probe->silence_ms, 0);
}

void udp_probe_start(struct udp_probe *probe)
{
    struct host *host = probe->host;

    assert(probe->state == UDP_IDLE);
    probe->state = UDP_WAITING;
    queue_push(&host->waiting, &probe->link);
    if (!uv_is_active((uv_handle_t *)&host->timer)) {
        uv_timer_start(&host->timer, on_host_ready, 0, 0);
    }
}

static struct host *get_host(struct udp_prober *prober, const struct ip *address)
{
    struct host *host = hash_table_object(hash_table_find(&prober->hosts, address, sizeof *address),
                                          struct host, entry);

    if (host != NULL) {
        return host;
    }
    host = xcalloc(1, sizeof *host);
    host->address = *address;
    host->prober = prober;
    queue_init(&host->waiting);
    queue_init(&host->sent);
    uv_timer_init(prober->loop, &host->timer);
    host->timer.data = host;
    hash_table_add(&prober->hosts, &host->entry, &host->address, sizeof *address);
    return host;
}

struct udp_probe *udp_probe_new(struct udp_prober *prober, const struct probe_target *target,
                                const char *payload, uint32_t silence_ms,
                                void (*on_result)(void *data, const struct probe_result *result),
                                void *data)
{
    struct udp_probe *sibling = find_probe(prober, target);
    struct udp_probe *probe = xcalloc(1, sizeof *probe);

    probe->host = get_host(prober, &target->address);
    probe->host->n_probes++;
    probe->target = *target;
    probe->payload = payload != NULL ? payload : "";
    probe->on_result = on_result;
    probe->data = data;
    probe->silence_ms = silence_ms;
    queue_init(&probe->link);
    uv_timer_init(prober->loop, &probe->timer);
    probe->timer.data = probe;
    if (sibling == NULL) {
        queue_init(&probe->siblings);
        hash_table_add(&prober->probes, &probe->entry, &probe->target, sizeof *target);
    } else {
        queue_push(&sibling->siblings, &probe->siblings);
    }
    return probe;
}

void udp_probe_free(struct udp_probe *probe)
{
    struct udp_prober *prober;
    struct udp_probe *heir;
    struct host *host;

    if (probe == NULL) {
        return;
    }
    heir = next_sibling(probe);
    host = probe->host;
    prober = host->prober;
    if (find_probe(prober, &probe->target) == probe) {
        hash_table_remove(&prober->probes, &probe->entry);
        if (heir != probe) {
            hash_table_add(&prober->probes, &heir->entry, &heir->target, sizeof heir->target);
        }
    }
    queue_remove(&probe->siblings);
    queue_remove(&probe->link);
    uv_close((uv_handle_t *)&probe->timer, free_on_close);
    if (--host->n_probes == 0) {
        hash_table_remove(&prober->hosts, &host->entry);
        uv_close((uv_handle_t *)&host->timer, free_on_close);
    }
}

struct udp_prober *udp_prober_new(uv_loop_t *loop, struct probe_source source)
{
    struct udp_prober *prober = xcalloc(1, sizeof *prober);

    prober->loop = loop;
    prober->source = source;
    return prober;
}

void udp_prober_free(struct udp_prober *prober)
{
    assert(prober->hosts.n_entries == 0);
    for (size_t i = 0; i < 2; i++) {
        if (prober->sockets[i] != NULL) {
            uv_close((uv_handle_t *)&prober->sockets[i]->poll, free_on_close);
            close(prober->sockets[i]->fd);
        }
    }
    hash_table_close(&prober->hosts);
    hash_table_close(&prober->probes);
    free(prober);
}
