#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "traffic/clients/backend_loss.h"
#include "traffic/clients/losses.h"
#include "traffic/clients/reply_loss.h"
#include "traffic/clients/shared_ports.h"

#include <netinet/in.h>

#define ARRIVED   (1U << TRACE_ARRIVED)
#define UNROUTED  (1U << TRACE_UNROUTED)
#define PASSED    (ARRIVED | 1U << TRACE_PASSED)
#define ANSWERED  (PASSED | 1U << TRACE_ANSWERED)
#define DELIVERED (ANSWERED | 1U << TRACE_DELIVERED)
#define REFUSED   (PASSED | 1U << TRACE_REFUSED)

#define SECOND_US UINT64_C(1000000)
#define MINUTE_US (60 * SECOND_US)

/* SAMPLES end with 0, and are a second apart. */
static void expect(uint8_t protocol, const unsigned *samples, enum loss_kind kind, unsigned n)
{
    struct loss loss = {0};

    for (uint64_t i = 0; samples[i] != 0; i++) {
        loss_add_sample(&loss, protocol, samples[i], MINUTE_US + i * SECOND_US);
    }
    assert_int_equal(loss.kind, kind);
    assert_int_equal(loss.n_samples, n);
}

#define SAMPLES(...) ((const unsigned[]){__VA_ARGS__, 0})

static void the_last_stage_names_the_loss(void **state)
{
    (void)state;
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED), LOSS_REQUESTS, 2);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ANSWERED), LOSS_ANSWERS, 1);
    expect(IPPROTO_TCP, SAMPLES(PASSED, PASSED), LOSS_SILENCE, 2);
    expect(IPPROTO_TCP, SAMPLES(PASSED, REFUSED, PASSED), LOSS_REFUSAL, 3);
    expect(IPPROTO_TCP, SAMPLES(ARRIVED, ARRIVED, DELIVERED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(ANSWERED & ~ARRIVED), LOSS_NONE, 0);
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, UNROUTED), LOSS_UNROUTED, 2);
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, UNROUTED | DELIVERED), LOSS_NONE, 0);
    /* A flood with forged sources doesn't hide the loss of real clients. */
    expect(IPPROTO_TCP, SAMPLES(UNROUTED, PASSED, UNROUTED, PASSED), LOSS_SILENCE, 2);
}

static void udp_needs_no_answer(void **state)
{
    (void)state;
    expect(IPPROTO_UDP, SAMPLES(ARRIVED, PASSED), LOSS_NONE, 0);
    expect(IPPROTO_UDP, SAMPLES(UNROUTED | 1U << TRACE_PASSED), LOSS_NONE, 0);
    expect(IPPROTO_UDP, SAMPLES(REFUSED, PASSED, PASSED, REFUSED), LOSS_REFUSAL, 2);
    expect(IPPROTO_UDP, SAMPLES(REFUSED, PASSED, PASSED, PASSED), LOSS_NONE, 0);
}

/* SAMPLES end with 0, and are a second apart. */
static bool are_stranded(const unsigned *samples, uint64_t later_us)
{
    struct unrouted_clients unrouted = {0};
    uint64_t now_us = MINUTE_US;

    for (size_t i = 0; samples[i] != 0; i++) {
        now_us += SECOND_US;
        unrouted_clients_add_sample(&unrouted, samples[i], now_us);
        unrouted_clients_add_sample(&unrouted, samples[i], now_us); /* A second port. */
    }
    return unrouted_clients_is_certain(&unrouted, now_us + later_us);
}

static void served_clients_dont_hide_those_without_a_route(void **state)
{
    const unsigned both = UNROUTED | DELIVERED;

    (void)state;
    assert_false(are_stranded(SAMPLES(both, both, DELIVERED), 0));
    assert_true(are_stranded(SAMPLES(both, both, DELIVERED, both), UNROUTED_MEMORY_US));
    assert_false(are_stranded(SAMPLES(both, both, both), UNROUTED_MEMORY_US + 1));
    /* Policy routing serves them. */
    assert_false(are_stranded(SAMPLES(both & ~ARRIVED, both & ~ARRIVED, both, both, both), 0));
    assert_true(are_stranded(SAMPLES(both & ~ARRIVED, both, both, both), 0));
}

static void old_failures_dont_count(void **state)
{
    struct loss loss = {0};

    (void)state;
    loss_add_sample(&loss, IPPROTO_TCP, ARRIVED, MINUTE_US);
    loss_add_sample(&loss, IPPROTO_TCP, ARRIVED, MINUTE_US + LOSS_MEMORY_US + 1);
    assert_int_equal(loss.n_samples, 1);
}

static void few_targets_are_suspected_at_a_time(void **state)
{
    struct suspect suspects[SUSPECTS_MAX] = {0};
    struct trace key = {.target = {4, {10, 0, 0, 1}}, .protocol = IPPROTO_TCP};

    (void)state;
    for (unsigned sample = 1; sample <= LOSS_SAMPLES; sample++) {
        for (key.port = 0; key.port <= SUSPECTS_MAX; key.port++) {
            assert_int_equal(suspects_add_sample(suspects, &key, PASSED, MINUTE_US),
                             sample == LOSS_SAMPLES && key.port < SUSPECTS_MAX);
        }
    }
    key.port = 0;
    assert_true(suspects_add_sample(suspects, &key, DELIVERED, MINUTE_US));
    assert_int_equal(suspects[0].target.family, 0);
}

static void only_lately_served_ports_are_known(void **state)
{
    struct known_ports known = {0};
    struct trace key = {.protocol = IPPROTO_TCP};

    (void)state;
    for (key.port = 1; key.port <= KNOWN_PORTS_MAX + 1; key.port++) {
        assert_int_equal(known_ports_update(&known, &key, REFUSED, key.port), key.port == 1);
        assert_true(known_ports_update(&known, &key, DELIVERED, key.port));
        assert_true(known_ports_update(&known, &key, REFUSED, key.port));
    }
    key.port = 1;
    assert_false(known_ports_update(&known, &key, REFUSED, KNOWN_PORTS_MAX + 1));
}

static void ports_of_other_nodes_are_known_for_a_day(void **state)
{
    const struct trace told = {.protocol = IPPROTO_TCP, .port = 443};
    const struct trace served = {.protocol = IPPROTO_UDP, .port = 443};
    const int32_t then_s = -100; /* Before this node's boot. */
    const int32_t end_s = then_s + KNOWN_PORT_MEMORY_S;
    struct known_ports known = {0};

    (void)state;
    assert_true(known_ports_update(&known, &served, DELIVERED, 0));
    assert_false(known_ports_update(&known, &told, REFUSED, 0));
    known_ports_merge(&known, (struct known_port){IPPROTO_TCP, 443, then_s});
    assert_true(known_ports_update(&known, &served, DELIVERED, end_s - 1));
    assert_true(known_ports_update(&known, &told, REFUSED, end_s));
    assert_true(known_ports_update(&known, &served, DELIVERED, end_s));
    assert_false(known_ports_update(&known, &told, REFUSED, end_s));

    /* The same time comes back with a delay, and then a later one comes. */
    known_ports_merge(&known,
                      (struct known_port){IPPROTO_TCP, 443, then_s + KNOWN_PORT_NEWS_S - 1});
    assert_false(known_ports_update(&known, &told, REFUSED, end_s));
    known_ports_merge(&known, (struct known_port){IPPROTO_TCP, 443, then_s + KNOWN_PORT_NEWS_S});
    assert_true(known_ports_update(&known, &told, REFUSED, end_s));
}

static void an_edit_retires_the_ports_that_dont_serve_again(void **state)
{
    const struct trace ended = {.protocol = IPPROTO_TCP, .port = 80};
    const struct trace served = {.protocol = IPPROTO_TCP, .port = 443};
    struct known_ports known = {0};

    (void)state;
    assert_true(known_ports_update(&known, &ended, DELIVERED, 100));
    assert_true(known_ports_update(&known, &served, DELIVERED, 110));
    known_ports_note_edit(&known, 120);
    assert_true(known_ports_update(&known, &ended, REFUSED, 120));
    assert_true(known_ports_update(&known, &served, DELIVERED, 120));
    assert_false(known_ports_update(&known, &ended, REFUSED, 121));

    /* A node without the edit tells the former time, and then a later one. */
    known_ports_merge(&known, (struct known_port){IPPROTO_TCP, 80, 100});
    assert_false(known_ports_update(&known, &ended, REFUSED, 122));
    known_ports_merge(&known, (struct known_port){IPPROTO_TCP, 80, 121});
    assert_true(known_ports_update(&known, &ended, REFUSED, 122));
}

static bool is_full(struct conntrack_pressure *conntrack_pressure, long n_flows, uint32_t n_dropped,
                    uint32_t n_evicted)
{
    conntrack_pressure_add_sample(conntrack_pressure,
                                  &(struct tracking_sample){n_flows, 1000, n_dropped, n_evicted});
    return conntrack_pressure->is_full;
}

static void a_table_is_full_while_it_drops(void **state)
{
    struct conntrack_pressure conntrack_pressure = {0};

    (void)state;
    for (uint32_t i = 1; i < 5; i++) {
        assert_false(is_full(&conntrack_pressure, 1000, i, 1000 * i));
    }
    assert_false(is_full(&conntrack_pressure, 1000, 10, 4000));
    assert_true(is_full(&conntrack_pressure, 1000, 20, 4000));
    assert_true(is_full(&conntrack_pressure, 950, 20, 4000));
    assert_false(is_full(&conntrack_pressure, 949, 0, 0));
}

static void tries_become_rare(void **state)
{
    static const uint64_t pauses_min[] = {10, 20, 40, 80, 160, 160};
    struct backoff backoff = {0};
    uint64_t now_us = MINUTE_US;

    (void)state;
    for (size_t i = 0; i < sizeof(pauses_min) / sizeof(pauses_min[0]); i++) {
        backoff_add_fault(&backoff, now_us);
        assert_int_equal(backoff_has_ended(&backoff, true, now_us), i < 3);
        now_us += pauses_min[i] * MINUTE_US;
        assert_false(backoff_has_ended(&backoff, false, now_us - 1));
        assert_true(backoff_has_ended(&backoff, false, now_us));
    }
    now_us += 161 * MINUTE_US;
    backoff_add_fault(&backoff, now_us);
    assert_true(backoff_has_ended(&backoff, false, now_us + 10 * MINUTE_US));
}

static unsigned n_firsts;

static void count_first(struct address_ports *ports)
{
    (void)ports;
    n_firsts++;
}

static void tell(struct shared_ports *from, const struct shared_ports *to)
{
    struct buffer text = {0};
    struct json_writer w;
    json_t *told;

    json_writer_init(&w, &text, false);
    shared_ports_write(from, &w);
    told = json_loadb(text.data, text.size, 0, NULL);
    assert_non_null(told);
    shared_ports_read(to, told);
    json_decref(told);
    buffer_close(&text);
}

static void another_node_learns_an_open_port(void **state)
{
    const struct trace open = {.protocol = IPPROTO_TCP, .port = 80};
    const struct trace closed = {.protocol = IPPROTO_TCP, .port = 81};
    const uint64_t now_us = clock_monotonic_us();
    struct service service = {.has_default = true};
    struct address_ports ports[2] = {0};
    struct shared_ports nodes[2];

    (void)state;
    assert_true(ip_parse("192.0.2.80", &service.address));
    for (size_t i = 0; i < 2; i++) {
        shared_ports_init(&nodes[i], count_first);
        shared_ports_follow(&nodes[i], &ports[i], &service);
        assert_true(shared_ports_are_needed(&nodes[i]));
    }
    assert_true(shared_ports_add_sample(&nodes[0], &ports[0], &open, DELIVERED, now_us));
    assert_int_equal(n_firsts, 1);
    assert_true(shared_ports_add_sample(&nodes[1], &ports[1], &closed, REFUSED, now_us));

    tell(&nodes[0], &nodes[1]);
    tell(&nodes[0], &nodes[1]);
    assert_int_equal(n_firsts, 2);
    assert_true(shared_ports_add_sample(&nodes[1], &ports[1], &open, REFUSED, now_us));
    assert_false(shared_ports_add_sample(&nodes[1], &ports[1], &closed, REFUSED, now_us));

    service.has_default = false;
    for (size_t i = 0; i < 2; i++) {
        shared_ports_follow(&nodes[i], &ports[i], &service);
        assert_false(shared_ports_are_needed(&nodes[i]));
        shared_ports_close(&nodes[i]);
    }
}

/* EVENTS has a letter for each second: a new attempt has failed (f), the last one is read again (a), a client
 * is served beside a failed attempt (s), or nothing happens. STATES has the first letter of each result. */
static void assert_reply_states(const char *events, const char *states)
{
    struct reply_loss loss = {0};
    char seen[64] = "";

    for (size_t i = 0; events[i] != '\0'; i++) {
        struct reply_sample sample = {.now_us = (i + 10) * UINT64_C(1000000),
                                      .is_served = events[i] == 's'};

        if (events[i] == 'a') {
            sample.failed_us = loss.last_us + 10000;
        } else if (events[i] != ' ') {
            sample.failed_us = sample.now_us - UINT64_C(1000000);
        }
        loss = reply_loss_advance(loss, &sample);
        seen[i] = "AML"[loss.state];
    }
    assert_string_equal(seen, states);
}

static void replies_are_lost_after_three_attempts_over_four_seconds(void **state)
{
    (void)state;
    assert_reply_states("   ", "AAA");
    assert_reply_states("ffffff", "MMMMLL");
    assert_reply_states("fa fa  fa", "MMMMMMMLL");
    assert_reply_states("faaaaa  faa", "MMMMMMMMMMM");
    assert_reply_states("fffaaaa", "MMMMMMM");
}

static void a_served_client_or_time_ends_a_loss_of_replies(void **state)
{
    (void)state;
    assert_reply_states("ffffsffffs", "MMMMAMMMMA");
    assert_reply_states("fffffs f", "MMMMLAAM");
    assert_reply_states("fffff                              f",
                        "MMMMLLLLLLLLLLLLLLLLLLLLLLLLLLLLLLAM");
    assert_reply_states("ff                              ff", "MMMMMMMMMMMMMMMMMMMMMMMMMMMMMMMAMM");
}

static void failing_clients_are_told_apart_for_a_while(void **state)
{
    struct failing_clients clients = {0};
    struct client_failure failure = {.client = {4, {10, 0, 0, 0}}, .kind = FAILURE_OF_KNOWN};
    struct failing_counts counts;

    (void)state;
    assert_int_equal(failing_clients_count(&clients, SECOND_US).n_strangers, 0);
    for (uint8_t i = 0; i < 2 * REPLY_LOSS_CLIENTS; i++) {
        failure.client.bytes[3] = i;
        failure.begun_us = MINUTE_US + i;
        failing_clients_add(&clients, &failure);
        failing_clients_add(&clients, &failure);
        assert_int_equal(failing_clients_count(&clients, MINUTE_US + i).n_known,
                         i < REPLY_LOSS_CLIENTS ? i + 1 : REPLY_LOSS_CLIENTS);
    }
    failure.begun_us = 2 * MINUTE_US;
    failure.kind = FAILURE_OF_IGNORED;
    failing_clients_add(&clients, &failure);
    counts = failing_clients_count(&clients, 2 * MINUTE_US);
    assert_true(counts.n_known == 0 && counts.n_ignored == 1);
}

static void a_stranger_with_many_connections_is_persistent(void **state)
{
    struct failing_clients clients = {0};
    struct client_failure failure = {.client = {4, {10, 0, 0, 1}}, .begun_us = MINUTE_US};

    (void)state;
    for (unsigned i = 0; i < 20; i++) {
        failure.client_port = (uint16_t)(1 + i % (REPLY_LOSS_CONNECTIONS - 1));
        failing_clients_add(&clients, &failure);
    }
    assert_int_equal(failing_clients_count(&clients, MINUTE_US).n_strangers, 1);
    failure.client_port = 1000;
    failing_clients_add(&clients, &failure);
    assert_int_equal(failing_clients_count(&clients, MINUTE_US).n_persistent, 1);
    failure.begun_us = 2 * MINUTE_US;
    failing_clients_add(&clients, &failure);
    assert_int_equal(failing_clients_count(&clients, 2 * MINUTE_US).n_strangers, 1);
}

static void a_loss_is_judged_by_whom_it_concerns(void **state)
{
    static const struct {
        struct reply_extent extent;
        enum reply_verdict verdict;
    } cases[] = {
        {{{.n_strangers = 1}, .n_served = 0}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_strangers = 2}, .n_served = 1}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_strangers = 3}, .n_served = 0}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_strangers = 8}, .n_served = 0}, REPLY_CLIENTS_FAIL},
        {{{.n_strangers = 7}, .n_served = 8}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_strangers = 8}, .n_served = 8}, REPLY_CLIENTS_FAIL},
        {{{.n_persistent = 1}, .n_served = 0}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_persistent = 3}, .n_served = 0}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_persistent = 4}, .n_served = 3}, REPLY_CLIENTS_FAIL},
        {{{.n_persistent = 4}, .n_served = 4}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 1}, .n_served = 1, .n_served_any = 1}, REPLY_CLIENTS_FAIL},
        {{{.n_known = 1}, .n_served = 1, .n_served_any = 2}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 1}, .n_served = 1, .n_served_any = 3, .n_known_any = 2, .is_direct = true},
         REPLY_CLIENTS_FAIL},
        {{{.n_known = 1}, .n_served = 2, .n_served_any = 4, .n_known_any = 2, .is_direct = true},
         REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 1}, .n_served = 2, .n_served_any = 2}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 1, .n_strangers = 3}, .n_served = 2, .n_served_any = 2},
         REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 2}, .n_served = 8}, REPLY_CLIENTS_FAIL},
        {{{.n_ignored = 2}, .n_served = 8}, REPLY_CLIENTS_FAIL},
        {{{.n_known = 2}, .n_served = 3, .is_direct = true}, REPLY_FEW_CLIENTS_FAIL},
        {{{.n_known = 2}, .n_served = 2, .is_direct = true}, REPLY_CLIENTS_FAIL},
        {{{.n_known = 2}, .n_served = 8, .node_may_ban = true}, REPLY_CLIENTS_FAIL},
        {{{.n_ignored = 1}, .n_served = 1, .node_may_ban = true}, REPLY_NO_FAULT},
        {{{.n_ignored = 2}, .n_served = 2, .node_may_ban = true}, REPLY_NO_FAULT},
        {{{.n_ignored = 3}, .n_served = 4, .node_may_ban = true}, REPLY_NO_FAULT},
        {{{.n_ignored = 3}, .n_served = 3, .node_may_ban = true}, REPLY_CLIENTS_FAIL},
        {{{.n_ignored = 2, .n_strangers = 1}, .n_served = 8, .node_may_ban = true},
         REPLY_FEW_CLIENTS_FAIL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(reply_loss_judge(&cases[i].extent), cases[i].verdict);
    }
}

struct backend_story {
    struct backend_loss loss;
    struct usual_failures usual;
    struct backend_sample sample;
    bool has_strangers;
};

static struct backend_story begin_story(unsigned n_served)
{
    return (struct backend_story){.sample = {.now_us = MINUTE_US,
                                             .served_us = MINUTE_US,
                                             .is_port_served = true,
                                             .n_served = n_served}};
}

static void pass_time(struct backend_story *story, uint64_t time_us)
{
    story->sample.now_us += time_us;
    usual_failures_age(&story->usual, story->sample.now_us);
    backend_loss_advance(&story->loss, &story->usual, &story->sample);
}

/* N_CLIENTS fail in turn, one a second. True: the loss is certain then. */
static bool fail_for(struct backend_story *story, unsigned seconds, unsigned n_clients)
{
    for (unsigned i = 0; i < seconds; i++) {
        backend_loss_add(&story->loss,
                         &(struct backend_failure){
                             .client = {.family = 4, .bytes = {10, 0, 0, (uint8_t)(i % n_clients)}},
                             .is_known = !story->has_strangers,
                             .is_own = true,
                             .begun_us = story->sample.now_us + SECOND_US});
        pass_time(story, SECOND_US);
    }
    return story->loss.is_certain;
}

static void serve_one(struct backend_story *story)
{
    story->sample.served_us = story->sample.now_us + SECOND_US;
    pass_time(story, SECOND_US);
}

static void a_backend_is_lost_after_ten_seconds(void **state)
{
    struct backend_story story = begin_story(8);

    (void)state;
    assert_false(fail_for(&story, 10, 3));
    assert_true(fail_for(&story, 1, 3));

    story = begin_story(8); /* The time alone doesn't suffice. */
    assert_false(fail_for(&story, 3, 3));
    pass_time(&story, 20 * SECOND_US);
    assert_false(fail_for(&story, 2, 3));
    assert_true(fail_for(&story, 1, 3));
}

static void a_backend_may_ban_a_few_clients(void **state)
{
    static const struct {
        unsigned n_failing, n_served;
        bool is_certain;
    } cases[] = {{1, 1, false}, {1, 8, false}, {2, 2, true}, {2, 3, false}, {3, 8, true}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct backend_story story = begin_story(cases[i].n_served);

        assert_int_equal(fail_for(&story, 60, cases[i].n_failing), cases[i].is_certain);
    }
}

static void only_a_change_speaks_against_a_backend(void **state)
{
    struct backend_story story = begin_story(8);

    (void)state;
    story.has_strangers = true;
    assert_false(fail_for(&story, 60, 8));

    story = begin_story(8);
    story.sample.served_us = 0;
    assert_false(fail_for(&story, 60, 8));
}

static void an_outage_of_the_port_blames_no_backend(void **state)
{
    struct backend_story story = begin_story(8);

    (void)state;
    assert_false(fail_for(&story, 8, 3));
    story.sample.is_port_served = false;
    assert_false(fail_for(&story, 60, 3));
    story.sample.is_port_served = true;
    assert_false(fail_for(&story, 10, 3));
    assert_true(fail_for(&story, 1, 3));
}

static void usual_failures_make_a_loss_take_longer(void **state)
{
    struct backend_story story = begin_story(8);

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        assert_false(fail_for(&story, 5, 3));
        serve_one(&story);
    }
    assert_false(fail_for(&story, 6 + 2 * 20 - 1, 3));
    assert_true(fail_for(&story, 1, 3));
    serve_one(&story);
    assert_int_equal(story.usual.n, 20); /* A certain loss isn't usual. */
    pass_time(&story, 2 * MINUTE_US);
    assert_int_equal(story.usual.n, 10);
}

static void a_served_client_or_time_ends_the_loss_of_a_backend(void **state)
{
    struct backend_story story = begin_story(8);

    (void)state;
    assert_true(fail_for(&story, 11, 3));
    serve_one(&story);
    assert_false(story.loss.is_certain);
    assert_true(fail_for(&story, 11, 3));
    pass_time(&story, 30 * SECOND_US);
    assert_true(story.loss.is_certain);
    pass_time(&story, SECOND_US);
    assert_false(story.loss.is_certain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replies_are_lost_after_three_attempts_over_four_seconds),
        cmocka_unit_test(a_served_client_or_time_ends_a_loss_of_replies),
        cmocka_unit_test(failing_clients_are_told_apart_for_a_while),
        cmocka_unit_test(a_stranger_with_many_connections_is_persistent),
        cmocka_unit_test(a_loss_is_judged_by_whom_it_concerns),
        cmocka_unit_test(a_backend_is_lost_after_ten_seconds),
        cmocka_unit_test(a_backend_may_ban_a_few_clients),
        cmocka_unit_test(only_a_change_speaks_against_a_backend),
        cmocka_unit_test(an_outage_of_the_port_blames_no_backend),
        cmocka_unit_test(usual_failures_make_a_loss_take_longer),
        cmocka_unit_test(a_served_client_or_time_ends_the_loss_of_a_backend),
        cmocka_unit_test(the_last_stage_names_the_loss),
        cmocka_unit_test(udp_needs_no_answer),
        cmocka_unit_test(served_clients_dont_hide_those_without_a_route),
        cmocka_unit_test(old_failures_dont_count),
        cmocka_unit_test(few_targets_are_suspected_at_a_time),
        cmocka_unit_test(only_lately_served_ports_are_known),
        cmocka_unit_test(ports_of_other_nodes_are_known_for_a_day),
        cmocka_unit_test(an_edit_retires_the_ports_that_dont_serve_again),
        cmocka_unit_test(a_table_is_full_while_it_drops),
        cmocka_unit_test(tries_become_rare),
        cmocka_unit_test(another_node_learns_an_open_port),
    };

    return cmocka_run_group_tests_name("losses", tests, NULL, NULL);
}
