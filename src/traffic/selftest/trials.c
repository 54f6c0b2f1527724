#include "traffic/selftest/trials.h"

#include "base/free_on_close.h"
#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/net/trial_mark.h"
#include "traffic/probes/exchange.h"
#include "traffic/selftest/trial_socket.h"

#include <assert.h>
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

static void send_request(const struct trial *trial)
{
    uint8_t packet[TRIAL_PACKET_SIZE_MAX];
    size_t size =
        trial_packet_write_request(&trial->ends, trial->payload.data, trial->payload.size, packet);

    trial_socket_send(trial->trials->fd, trial->way.interface, &trial->way.receiver, packet, size);
}

/* Frees TRIAL. For TCP it first sends a reset, to free the state on the holder and the backend. */
static void end(struct trial *trial)
{
    uint8_t packet[TRIAL_PACKET_SIZE_MAX];

    if (trial->ends.protocol == IPPROTO_TCP && trial->result.outcome != TRIAL_REFUSED) {
        size_t size = trial_packet_write_reset(&trial->ends, packet);

        trial_socket_send(trial->trials->fd, trial->way.interface, &trial->way.receiver, packet,
                          size);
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
    if (trials != NULL) {
        assert(queue_empty(&trials->open));
        close_socket(&trials->timer);
        uv_close((uv_handle_t *)&trials->timer, free_on_close);
    }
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

        if (!is_taken[index] && !is_shared[index]) {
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
    return buffer_failed(&trial->payload) ? error_no_memory(error) : ERROR_NONE;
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
    return rv == ERROR_NONE && *fd < 0 ? trial_socket_open(fd, error) : rv;
}

int trials_start(struct trials *trials, const struct trial_options *options,
                 struct trial **ret_trial, struct error *error)
{
    struct trial *trial = calloc(1, sizeof *trial);

    assert(options->way.source.family == options->to.address.family);
    if (trial == NULL) {
        return error_no_memory(error);
    }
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
