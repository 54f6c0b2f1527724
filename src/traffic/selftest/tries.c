#include "traffic/selftest/tries.h"

#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/net/try_mark.h"
#include "traffic/probes/exchange.h"
#include "traffic/selftest/try_socket.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

/* The socket is read with each tick, so a flood of its packets can't keep the loop busy. */
#define TICK_MS   50
#define READS_MAX 2048

#define REPEAT_MS 1000

/* The socket costs each packet of the node a little time, and its closing takes milliseconds. */
#define IDLE_MS 30000

struct trial {
    struct queue link;
    struct tries *tries;
    struct try_ends ends;
    struct try_way way;
    struct try_result result;
    bool is_passed_on;
    bool is_decided;
    unsigned waited_ms;
    struct buffer payload;
    void *data;
    void (*done)(void *data, const struct try_result *result);
};

struct tries {
    uv_timer_t timer;
    int fd; /* -1: it isn't open. */
    struct queue open;
    bool is_ticking;
};

static void send_request(const struct trial *trial)
{
    uint8_t packet[TRY_PACKET_SIZE_MAX];
    size_t size =
        try_packet_write_request(&trial->ends, trial->payload.data, trial->payload.size, packet);

    try_socket_send(trial->tries->fd, trial->way.interface, &trial->way.receiver, packet, size);
}

/* Without an answer, too, a reset ends what the holder and the backend keep of the SYN. */
static void end(struct trial *trial)
{
    uint8_t packet[TRY_PACKET_SIZE_MAX];

    if (trial->ends.protocol == IPPROTO_TCP && trial->result.outcome != TRY_REFUSED) {
        size_t size = try_packet_write_reset(&trial->ends, packet);

        try_socket_send(trial->tries->fd, trial->way.interface, &trial->way.receiver, packet, size);
    }
    queue_remove(&trial->link);
    buffer_close(&trial->payload);
    free(trial);
}

/* A datagram from another address may be a stray one, or the answer to another try from the same
 * port. So it counts only if no try expects it, and only if nothing better follows. */
static void take_packet(struct tries *tries, const struct ip_packet *packet)
{
    for (struct queue *i = tries->open.next; i != &tries->open; i = i->next) {
        struct trial *trial = queue_object(i, struct trial, link);
        struct try_result result = try_packet_judge(&trial->ends, packet);

        if (result.outcome == TRY_RETURNED && trial->is_passed_on) {
            return;
        }
        if (result.outcome != TRY_SILENT &&
            (result.outcome != TRY_WRONG_SOURCE || trial->ends.protocol == IPPROTO_TCP)) {
            trial->result = trial->is_decided ? trial->result : result;
            trial->is_decided = true;
            return;
        }
    }
    for (struct queue *i = tries->open.next; i != &tries->open; i = i->next) {
        struct trial *trial = queue_object(i, struct trial, link);
        struct try_result result = try_packet_judge(&trial->ends, packet);

        if (result.outcome == TRY_WRONG_SOURCE && !trial->is_decided) {
            trial->result = result;
        }
    }
}

static void read_packets(struct tries *tries)
{
    for (unsigned i = 0; i < READS_MAX && tries->fd >= 0; i++) {
        uint8_t data[TRY_PACKET_READ_SIZE];
        ssize_t size = recv(tries->fd, data, sizeof data, 0);
        struct ip_packet packet;

        if (size < 0) {
            break;
        }
        if (ip_packet_parse(data, (size_t)size, &packet)) {
            take_packet(tries, &packet);
        }
    }
}

static void close_socket(uv_timer_t *timer)
{
    struct tries *tries = timer->data;

    if (tries->fd >= 0) {
        close(tries->fd);
        tries->fd = -1;
    }
}

/* A callback may start and cancel tries, so those that end wait in a queue of their own. */
static void on_tick(uv_timer_t *timer)
{
    struct tries *tries = timer->data;
    struct queue ended;
    struct queue *link;

    queue_init(&ended);
    read_packets(tries);
    for (struct queue *i = tries->open.next, *next = i->next; i != &tries->open;
         i = next, next = i->next) {
        struct trial *trial = queue_object(i, struct trial, link);

        trial->waited_ms += TICK_MS;
        if (trial->is_decided || trial->waited_ms >= TRY_LIMIT_MS) {
            queue_remove(i);
            queue_push(&ended, i);
        } else if (trial->waited_ms % REPEAT_MS == 0) {
            send_request(trial);
        }
    }
    while ((link = queue_pop(&ended)) != NULL) {
        struct trial *trial = queue_object(link, struct trial, link);
        const struct trial copy = *trial;

        end(trial);
        copy.done(copy.data, &copy.result);
    }
    if (queue_empty(&tries->open)) {
        tries->is_ticking = false;
        uv_timer_start(timer, close_socket, IDLE_MS, 0);
    }
}

struct tries *tries_open(uv_loop_t *loop)
{
    struct tries *tries = xcalloc(1, sizeof *tries);

    tries->fd = -1;
    queue_init(&tries->open);
    uv_timer_init(loop, &tries->timer);
    tries->timer.data = tries;
    return tries;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void tries_close(struct tries *tries)
{
    if (tries != NULL) {
        assert(queue_empty(&tries->open));
        close_socket(&tries->timer);
        uv_close((uv_handle_t *)&tries->timer, on_closed);
    }
}

/* Only its port tells to which try a datagram from another address belongs. And a holder changes a port
 * that two tries have towards one backend. So a port is shared only if it must be. Returns 0 if all are in
 * use for that destination. */
static uint32_t choose_port(const struct tries *tries, const struct try_options *options)
{
    bool is_taken[TRY_PORTS] = {false};
    bool is_shared[TRY_PORTS] = {false};
    uint32_t shared = 0;

    for (const struct queue *i = tries->open.next; i != &tries->open; i = i->next) {
        const struct try_ends *ends = &queue_object(i, struct trial, link)->ends;
        uint32_t index = ends->from.port - TRY_PORT_FIRST;

        if (ends->protocol == options->protocol) {
            is_taken[index] |= memcmp(&ends->to, &options->to, sizeof ends->to) == 0;
            is_shared[index] = true;
        }
    }
    for (unsigned i = 0; i < TRY_PORTS; i++) {
        uint32_t index = (options->turn + i) % TRY_PORTS;

        if (!is_taken[index] && !is_shared[index]) {
            return TRY_PORT_FIRST + index;
        }
        if (!is_taken[index] && shared == 0) {
            shared = TRY_PORT_FIRST + index;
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
        trial->payload.size > TRY_PAYLOAD_MAX) {
        return error_set(error, ERROR_INVALID, PROBE_INVALID_KEY);
    }
    return buffer_failed(&trial->payload) ? error_no_memory(error) : ERROR_NONE;
}

static int prepare(struct trial *trial, const struct try_options *options, struct error *error)
{
    int *fd = &trial->tries->fd;
    int rv = random_bytes(&trial->ends.sequence, sizeof trial->ends.sequence, error);

    if (rv == ERROR_NONE && trial->ends.from.port == 0) {
        rv = error_set(error, ERROR_UNAVAILABLE, "Too many tries are open for that port");
    }
    if (rv == ERROR_NONE && options->protocol == IPPROTO_UDP && options->check != NULL) {
        rv = write_payload(trial, options->check, error);
    }
    return rv == ERROR_NONE && *fd < 0 ? try_socket_open(fd, error) : rv;
}

int tries_start(struct tries *tries, const struct try_options *options, struct trial **ret_trial,
                struct error *error)
{
    struct trial *trial = calloc(1, sizeof *trial);

    assert(options->way.source.family == options->to.address.family);
    if (trial == NULL) {
        return error_no_memory(error);
    }
    *trial = (struct trial){.tries = tries,
                            .ends = {.from = {options->way.source, choose_port(tries, options)},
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
    if (!tries->is_ticking) {
        read_packets(tries); /* These have come for earlier tries. */
        tries->is_ticking = true;
        uv_timer_start(&tries->timer, on_tick, TICK_MS, TICK_MS);
    }
    queue_push(&tries->open, &trial->link);
    send_request(trial);
    *ret_trial = trial;
    return ERROR_NONE;
}

void tries_cancel(struct trial *trial)
{
    if (trial != NULL) {
        end(trial);
    }
}
