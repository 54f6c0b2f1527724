/* The TCP of direct return's probes, on simulated time. The backends follow RFC 9293, and a seed decides
 * which segments the link loses, doubles and delays. */
#include "base/random.h"
#include "traffic/probes/streams.h"
#include "traffic/probes/wire.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#define N_BACKENDS    3
#define FIRST_PORT    40000
#define REQUEST_SIZE  1300 /* Three segments. */
#define RESPONSE_SIZE 2000 /* Four. */
#define FLIGHTS_MAX   1024
#define REPEAT_MS     200 /* Of a backend. */
#define LIMIT_MS      120000

static const struct probe_target listen_end = {{4, {192, 0, 2, 80}}, 80};
static const struct ip node = {4, {192, 0, 2, 11}};

enum phase { CLOSED, SYN_RECEIVED, ESTABLISHED };

/* A backend's end. It answers the request with the response and a FIN. */
struct connection {
    enum phase phase;
    uint32_t start;
    uint32_t unacknowledged;
    uint32_t expected;
    size_t n_received;
};

struct flight {
    uint64_t due_ms;
    int backend; /* The receiver. -1: the node. */
    uint8_t packet[TCP_SEGMENT_SIZE_MAX];
    size_t size;
};

/* The node probes each backend again and again. */
struct probe {
    struct stream *stream;
    uv_timer_t *timer;
    uv_timer_cb on_timer; /* NULL: the timer isn't running. */
    uint64_t due_ms;
    uint64_t opened_ms;
    bool only_connects;
    bool has_sent;
    size_t n_received;
    unsigned n_passed;
    unsigned n_news;
};

static struct world {
    uint64_t random;
    uint64_t now_ms;
    unsigned trouble; /* So many of 100 segments are lost, as many doubled, and as many late. */
    struct flight flights[FLIGHTS_MAX];
    size_t n_flights;
    struct connection connections[N_BACKENDS][WIRE_PORTS];
    unsigned n_former; /* SYNs that met an earlier connection. */
    struct streams streams;
    struct probe probes[N_BACKENDS];
    struct probe *opening;
    wire_receiver *receive;
} world;

static uint32_t draw(void)
{
    world.random = world.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(world.random >> 32);
}

static bool is_troubled(void)
{
    return draw() % 100 < world.trouble;
}

/* Each backend has its own request and response. */
static char byte_at(int backend, size_t offset)
{
    return (char)((offset + 50 * (size_t)backend) % 127);
}

static void fill(char *out, int backend, size_t offset, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        out[i] = byte_at(backend, offset + i);
    }
}

static void assert_bytes(const char *data, int backend, size_t offset, size_t size)
{
    char expected[RESPONSE_SIZE];

    assert_in_range(size, 0, sizeof expected);
    fill(expected, backend, offset, size);
    assert_memory_equal(data, expected, size);
}

static void launch(int backend, const struct tcp_segment *segment)
{
    for (int n = is_troubled() ? 0 : 1 + is_troubled(); n > 0; n--) {
        struct flight *flight = &world.flights[world.n_flights++];

        assert_true(world.n_flights < FLIGHTS_MAX);
        flight->due_ms = world.now_ms + 1 + (is_troubled() ? draw() % 700 : 0);
        flight->backend = backend;
        flight->size = tcp_segment_write(segment, flight->packet);
    }
}

/* -- Stand-ins ---------------------------------------------------------------- */

__typeof__(random_bytes) __wrap_random_bytes;
__typeof__(uv_now) __wrap_uv_now;
__typeof__(uv_timer_init) __wrap_uv_timer_init;
__typeof__(uv_timer_start) __wrap_uv_timer_start;
__typeof__(uv_close) __wrap_uv_close;
__typeof__(route_lookup_find_neighbour) __wrap_route_lookup_find_neighbour;
__typeof__(wire_open) __wrap_wire_open;
__typeof__(wire_close) __wrap_wire_close;
__typeof__(wire_get_port) __wrap_wire_get_port;
__typeof__(wire_send) __wrap_wire_send;

int __wrap_random_bytes(void *out, size_t size, struct error *error)
{
    uint32_t value = draw();

    (void)error;
    assert_int_equal(size, sizeof value);
    memcpy(out, &value, size);
    return ERROR_NONE;
}

uint64_t __wrap_uv_now(const uv_loop_t *loop)
{
    (void)loop;
    return world.now_ms;
}

static struct probe *probe_of(const void *timer)
{
    struct probe *probe = world.probes;

    while (probe->timer != timer) {
        probe++;
    }
    return probe;
}

int __wrap_uv_timer_init(uv_loop_t *loop, uv_timer_t *timer)
{
    (void)loop;
    world.opening->timer = timer;
    return 0;
}

int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb callback, uint64_t ms, uint64_t repeat_ms)
{
    assert_int_equal(repeat_ms, 0);
    probe_of(timer)->on_timer = callback;
    probe_of(timer)->due_ms = world.now_ms + ms;
    return 0;
}

void __wrap_uv_close(uv_handle_t *handle, uv_close_cb callback)
{
    probe_of(handle)->on_timer = NULL;
    probe_of(handle)->timer = NULL;
    callback(handle);
}

bool __wrap_route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                        const struct ip *address, uint8_t ret_mac[ETH_ALEN])
{
    (void)route_lookup;
    (void)index;
    ret_mac[5] = address->bytes[3];
    return true;
}

int __wrap_wire_open(uv_loop_t *loop, int family, wire_receiver *receive, void *data,
                     struct wire **ret_wire)
{
    (void)loop;
    (void)family;
    world.receive = receive;
    *ret_wire = data;
    return 0;
}

void __wrap_wire_close(struct wire *wire)
{
    (void)wire;
}

uint16_t __wrap_wire_get_port(const struct wire *wire, unsigned index)
{
    (void)wire;
    return (uint16_t)(FIRST_PORT + index);
}

void __wrap_wire_send(const struct wire *wire, uint32_t interface, const struct mac *receiver,
                      const struct tcp_segment *segment)
{
    (void)wire;
    (void)interface;
    launch(receiver->bytes[5], segment);
}

/* -- The backends ------------------------------------------------------------- */

static struct tcp_segment make_answer(uint32_t port, uint8_t flags, uint32_t sequence,
                                      uint32_t acknowledged)
{
    return (struct tcp_segment){.from = listen_end,
                                .to = {node, port},
                                .sequence = sequence,
                                .acknowledged = acknowledged,
                                .flags = flags};
}

static void answer(uint32_t port, uint8_t flags, uint32_t sequence, uint32_t acknowledged)
{
    const struct tcp_segment segment = make_answer(port, flags, sequence, acknowledged);

    launch(-1, &segment);
}

static uint32_t next_of(const struct connection *c)
{
    return c->start + 1 + (c->n_received == REQUEST_SIZE ? RESPONSE_SIZE + 1 : 0);
}

/* Sends all that the node hasn't acknowledged. */
static void transmit(int backend, uint32_t port)
{
    const struct connection *c = &world.connections[backend][port - FIRST_PORT];

    if (c->phase == SYN_RECEIVED) {
        answer(port, TH_SYN | TH_ACK, c->start, c->expected);
    }
    for (uint32_t at = c->unacknowledged; c->phase == ESTABLISHED && at != next_of(c);) {
        struct tcp_segment segment = make_answer(port, TH_ACK, at, c->expected);
        size_t offset = at - c->start - 1;
        char data[TCP_SEGMENT_DATA_MAX];

        segment.data = data;
        segment.size = MIN(RESPONSE_SIZE - offset, sizeof data);
        fill(data, backend, offset, segment.size);
        at += (uint32_t)segment.size;
        if (offset + segment.size == RESPONSE_SIZE) {
            segment.flags |= TH_FIN;
            at++;
        }
        launch(-1, &segment);
    }
}

static void serve_closed(int backend, struct connection *c, const struct tcp_segment *segment)
{
    if (segment->flags == TH_SYN) {
        *c = (struct connection){.phase = SYN_RECEIVED, .start = draw()};
        c->unacknowledged = c->start + 1;
        c->expected = segment->sequence + 1;
        transmit(backend, segment->from.port);
    } else if ((segment->flags & TH_RST) == 0) {
        answer(segment->from.port, TH_RST, segment->acknowledged, 0);
    }
}

static void serve(int backend, const struct tcp_segment *segment)
{
    uint32_t port = segment->from.port;
    struct connection *c = &world.connections[backend][port - FIRST_PORT];
    bool is_next = segment->sequence == c->expected;
    bool acknowledges = (segment->flags & TH_ACK) != 0 &&
                        segment->acknowledged - c->unacknowledged <= next_of(c) - c->unacknowledged;

    if (c->phase == CLOSED) {
        serve_closed(backend, c, segment);
    } else if ((segment->flags & TH_RST) != 0) {
        c->phase = is_next ? CLOSED : c->phase;
    } else if (segment->flags == TH_SYN || !is_next) {
        world.n_former += segment->flags == TH_SYN && segment->sequence + 1 != c->expected;
        answer(port, TH_ACK, next_of(c), c->expected);
    } else if (acknowledges) {
        assert_bytes(segment->data, backend, c->n_received, segment->size);
        c->phase = ESTABLISHED;
        c->unacknowledged = segment->acknowledged;
        c->n_received += segment->size;
        c->expected += (uint32_t)segment->size + ((segment->flags & TH_FIN) != 0);
        if (segment->size > 0) {
            answer(port, TH_ACK, c->unacknowledged, c->expected);
            transmit(backend, port);
        }
    }
}

/* -- The node ----------------------------------------------------------------- */

static void open_probe(int backend, void (*on_ready)(void *data))
{
    struct probe *probe = &world.probes[backend];
    const struct stream_options options = {
        .listen = listen_end.address,
        .backend = {{4, {192, 0, 2, (uint8_t)backend}}, listen_end.port},
        .hop = {.kind = HOP_INTERFACE, .source = node},
        .on_ready = on_ready,
        .data = probe};

    *probe = (struct probe){
        .opened_ms = world.now_ms, .only_connects = draw() % 2 == 0, .n_passed = probe->n_passed};
    world.opening = probe;
    assert_int_equal(stream_open(&world.streams, &options, &probe->stream), 0);
}

static void close_probe(struct probe *probe)
{
    stream_close(probe->stream);
    probe->stream = NULL;
}

/* True: the probe has the whole response. */
static bool exchange(struct probe *probe)
{
    int backend = (int)(probe - world.probes);
    char data[REQUEST_SIZE];
    ssize_t size;

    if (!probe->has_sent) {
        fill(data, backend, 0, sizeof data);
        assert_int_equal(stream_send(probe->stream, data, sizeof data), sizeof data);
        probe->has_sent = true;
    }
    while ((size = stream_receive(probe->stream, data, sizeof data)) > 0) {
        assert_bytes(data, backend, probe->n_received, (size_t)size);
        probe->n_received += (size_t)size;
    }
    assert_true(size == 0 ? probe->n_received == RESPONSE_SIZE : errno == EAGAIN);
    return probe->n_received == RESPONSE_SIZE;
}

static void advance(void *data)
{
    struct probe *probe = data;

    assert_int_equal(stream_get_result(probe->stream), 0);
    if (probe->only_connects || exchange(probe)) {
        probe->n_passed++;
        close_probe(probe);
    }
}

/* Takes a segment off the link. Its data is valid until the next call. */
static struct tcp_segment take_flight(size_t index)
{
    static struct flight taken;
    struct tcp_segment segment;

    assert_true(index < world.n_flights);
    taken = world.flights[index];
    memmove(&world.flights[index], &world.flights[index + 1],
            (--world.n_flights - index) * sizeof taken);
    assert_true(tcp_segment_parse(taken.packet, taken.size, &segment));
    return segment;
}

static void pass_millisecond(void)
{
    world.now_ms++;
    for (size_t i = 0; i < world.n_flights;) {
        int backend = world.flights[i].backend;
        struct tcp_segment segment;

        if (world.flights[i].due_ms > world.now_ms) {
            i++;
            continue;
        }
        segment = take_flight(i);
        if (backend < 0) {
            world.receive(&world.streams, &segment);
        } else {
            serve(backend, &segment);
        }
    }
    for (int backend = 0; backend < N_BACKENDS; backend++) {
        struct probe *probe = &world.probes[backend];
        uv_timer_cb on_timer = probe->on_timer;

        if (on_timer != NULL && probe->due_ms <= world.now_ms) {
            probe->on_timer = NULL;
            on_timer(probe->timer);
        }
        for (uint32_t i = 0; world.now_ms % REPEAT_MS == 0 && i < WIRE_PORTS; i++) {
            transmit(backend, FIRST_PORT + i);
        }
    }
}

static void begin(uint64_t seed, unsigned trouble)
{
    memset(&world, 0, sizeof world);
    world.random = seed;
    world.trouble = trouble;
    streams_take(&world.streams);
}

static void end(void)
{
    for (int backend = 0; backend < N_BACKENDS; backend++) {
        if (world.probes[backend].stream != NULL) {
            close_probe(&world.probes[backend]);
        }
    }
    streams_release(&world.streams);
}

/* -- The tests ---------------------------------------------------------------- */

static void each_probe_passes_on_a_bad_link(void **state)
{
    unsigned n_former = 0;

    (void)state;
    for (unsigned seed = 0; seed < 40; seed++) {
        begin(seed, 5 + seed % 4 * 5);
        while (world.probes[0].n_passed < 40) {
            for (int backend = 0; backend < N_BACKENDS; backend++) {
                if (world.probes[backend].stream == NULL) {
                    open_probe(backend, advance);
                } else if (world.now_ms - world.probes[backend].opened_ms > LIMIT_MS) {
                    fail_msg("a probe hangs with the seed %u", seed);
                }
            }
            pass_millisecond();
        }
        n_former += world.n_former;
        end();
    }
    assert_true(n_former > 100);
}

/* A quick probe has less time than a SYN waits for its repetition. */
static void an_earlier_connection_costs_only_a_round_trip(void **state)
{
    (void)state;
    begin(1, 0);
    for (size_t i = 0; i < WIRE_PORTS; i++) {
        world.connections[0][i] = (struct connection){ESTABLISHED, 6, 7, draw(), 0};
    }
    open_probe(0, advance);
    world.probes[0].only_connects = true;
    while (world.now_ms < 4) {
        pass_millisecond();
    }
    assert_int_equal(world.n_former, 1);
    assert_int_equal(world.probes[0].n_passed, 1);
    end();
}

static void count_news(void *data)
{
    ((struct probe *)data)->n_news++;
}

/* Returns the SYN of a stream, whose backend the test plays itself. */
static struct tcp_segment begin_script(void)
{
    begin(1, 0);
    open_probe(0, count_news);
    return take_flight(0);
}

static void play(const struct tcp_segment *syn, uint8_t flags, uint32_t sequence,
                 uint32_t n_acknowledged, const char *text)
{
    struct tcp_segment segment =
        make_answer(syn->from.port, flags, sequence,
                    (flags & TH_ACK) != 0 ? syn->sequence + n_acknowledged : 0);

    segment.data = text;
    segment.size = strlen(text);
    world.receive(&world.streams, &segment);
}

static void expect_segment(uint8_t flags, uint32_t sequence)
{
    struct tcp_segment segment = take_flight(0);

    assert_int_equal(segment.flags, flags);
    assert_int_equal(segment.sequence, sequence);
}

static void expect_text(const char *expected, int errno_value)
{
    char text[16] = "";

    assert_int_equal(stream_receive(world.probes[0].stream, text, sizeof text - 1),
                     strlen(expected));
    assert_string_equal(text, expected);
    assert_int_equal(stream_receive(world.probes[0].stream, text, sizeof text), -1);
    assert_int_equal(errno, errno_value);
}

static void a_handshake_resets_only_what_has_its_ends(void **state)
{
    const struct tcp_segment syn = begin_script();
    struct tcp_segment forwarded = make_answer(syn.from.port, TH_ACK, 1, 2);

    (void)state;
    forwarded.to.address.bytes[3]++;
    world.receive(&world.streams, &forwarded);
    play(&syn, TH_RST | TH_ACK, 0, 2, "");
    play(&syn, TH_RST, 0, 0, "");
    assert_int_equal(world.n_flights, 0);

    play(&syn, TH_SYN | TH_ACK, 99, 2, "");
    expect_segment(TH_RST, syn.sequence + 2);
    expect_segment(TH_SYN, syn.sequence);
    play(&syn, TH_ACK, 99, 0, "");
    expect_segment(TH_RST, syn.sequence);
    assert_int_equal(world.n_flights, 0); /* Another SYN could cause answers without an end. */
    assert_int_equal(world.probes[0].n_news, 0);

    play(&syn, TH_RST | TH_ACK, 0, 1, "");
    assert_int_equal(stream_get_result(world.probes[0].stream), ECONNREFUSED);
    end();
}

static void a_refusal_ends_the_handshake_at_once(void **state)
{
    const struct tcp_segment syn = begin_script();

    (void)state;
    assert_int_equal(syn.hops, RULESET_PROBE_HOPS);
    play(&syn, TH_RST | TH_ACK, 0, 1, "");
    assert_int_equal(world.n_flights, 0);
    assert_int_equal(world.probes[0].n_news, 1);
    assert_int_equal(stream_get_result(world.probes[0].stream), ECONNREFUSED);
    end();
}

static void a_reset_waits_for_the_data_that_it_has_overtaken(void **state)
{
    const struct tcp_segment syn = begin_script();

    (void)state;
    play(&syn, TH_SYN | TH_ACK, 99, 1, "");
    play(&syn, TH_RST | TH_ACK, 105, 1, "");
    expect_segment(TH_ACK, syn.sequence + 1);
    play(&syn, TH_ACK, 100, 1, "ready");
    play(&syn, TH_RST, 100, 0, "");
    assert_int_equal(world.probes[0].n_news, 2);
    play(&syn, TH_RST, 105, 0, "");
    assert_int_equal(world.probes[0].n_news, 3);
    expect_text("ready", ECONNRESET);
    end();
}

static void a_greeting_may_come_after_a_later_acknowledgement(void **state)
{
    const struct tcp_segment syn = begin_script();

    (void)state;
    play(&syn, TH_SYN | TH_ACK, 99, 1, "");
    assert_int_equal(stream_send(world.probes[0].stream, "quit", 4), 4);
    play(&syn, TH_ACK, 105, 5, "");
    play(&syn, TH_ACK, 100, 1, "ready");
    expect_text("ready", EAGAIN);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_probe_passes_on_a_bad_link),
        cmocka_unit_test(an_earlier_connection_costs_only_a_round_trip),
        cmocka_unit_test(a_handshake_resets_only_what_has_its_ends),
        cmocka_unit_test(a_refusal_ends_the_handshake_at_once),
        cmocka_unit_test(a_reset_waits_for_the_data_that_it_has_overtaken),
        cmocka_unit_test(a_greeting_may_come_after_a_later_acknowledgement),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
