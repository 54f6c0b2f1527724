/* Seeded runs of several daemons on a simulated link: who is next in line, and who keeps an address
 * after a partition. Frames take up to 5 ms, and the sockets for public and private ones are read in
 * any order. */
#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "traffic/link/claims.h"
#include "traffic/link/segments.h"

#include <assert.h>

#define N_RUNS      400
#define N_NODES_MAX 5
#define N_FLIGHTS   1024
#define MS          UINT64_C(1000)

struct node {
    struct claims claims;
    struct claim claim;
    struct contest contest;
    bool holds;
    uint64_t free_us[2]; /* When its last public and private frame arrive. */
};

struct flight {
    struct frame frame;
    struct node *to;
    uint64_t due_us;
};

static struct node nodes[N_NODES_MAX];
static unsigned n_nodes;
static struct flight flights[N_FLIGHTS];
static size_t n_flights;
static uint64_t now_us;
static bool is_healed;
static const struct node *announced; /* What a neighbour believes. */
static uint64_t seed = 0x9e3779b97f4a7c15;

static unsigned draw(unsigned n)
{
    assert(n > 0);
    seed ^= seed << 13;
    seed ^= seed >> 7;
    seed ^= seed << 17;
    return (unsigned)(seed >> 33) % n;
}

static enum claim_priority priority_of(const struct node *node)
{
    return claims_get_priority(&node->claims, &node->claim, node->contest.is_isolated, now_us);
}

static bool broadcast(void *data, struct claim *claim, enum frame_kind kind, bool is_private)
{
    const struct node *from = data;
    const struct frame frame = {.kind = kind,
                                .sender = from->contest.own,
                                .is_private = is_private,
                                .priority = priority_of(from)};

    (void)claim;
    if (is_healed && kind == FRAME_CLAIM && !is_private) {
        announced = from;
    }
    for (struct node *to = nodes; is_healed && to < nodes + n_nodes; to++) {
        uint64_t due_us = now_us + (1 + draw(5)) * MS;

        if (to != from) {
            assert_true(n_flights < N_FLIGHTS);
            to->free_us[is_private] =
                due_us > to->free_us[is_private] ? due_us : to->free_us[is_private];
            flights[n_flights++] = (struct flight){frame, to, to->free_us[is_private]};
        }
    }
    return true;
}

static void deliver(const struct flight *flight)
{
    struct node *node = flight->to;

    if (node->holds && flight->frame.is_private) {
        claims_compare(&node->claims);
    }
    if (node->holds &&
        !claims_contest(&node->claims, &node->claim, &flight->frame, &node->contest, now_us)) {
        claims_remove(&node->claims, &node->claim);
        node->holds = false;
    }
}

static void run_for(unsigned ms)
{
    for (uint64_t end_us = now_us + ms * MS; now_us < end_us; now_us += MS) {
        size_t n_left = 0;

        /* A delivery appends further frames. */
        for (size_t i = 0; i < n_flights; i++) {
            if (flights[i].due_us <= now_us) {
                deliver(&flights[i]);
            } else {
                flights[n_left++] = flights[i];
            }
        }
        n_flights = n_left;
        for (struct node *node = nodes; node < nodes + n_nodes; node++) {
            if (claims_due_us(&node->claims) <= now_us) {
                claims_run(&node->claims, now_us);
            }
        }
    }
}

/* Only the first one may be confirmed. */
static void start(struct node *node)
{
    uint8_t index = (uint8_t)(node - nodes);
    const struct claim_terms terms = {.is_stand_in = draw(3) > 0, .is_urgent = draw(2) > 0};

    *node = (struct node){.claims = {.data = node, .send = broadcast, .is_paced = draw(2) > 0},
                          .contest = {.own = {{2, 0, 0, 0, (uint8_t)draw(256), index}},
                                      .is_isolated = draw(2) > 0,
                                      .tells_priority = true},
                          .holds = true};
    claims_init(&node->claims);
    claims_confirm(&node->claims, index == 0 && draw(2) > 0 ? CLOCK_NEVER_US : 0, now_us);
    claims_add(&node->claims, &node->claim, terms, now_us);
}

static void the_highest_priority_is_left_after_a_partition(void **state)
{
    (void)state;
    for (unsigned run = 0; run < N_RUNS; run++) {
        enum claim_priority highest = PRIORITY_UNVERIFIED_STAND_IN;
        const struct node *left = NULL;
        unsigned n_left = 0;

        is_healed = false;
        n_flights = 0;
        n_nodes = 2 + draw(N_NODES_MAX - 1);
        for (unsigned i = 0; i < n_nodes; i++) {
            start(&nodes[i]);
        }
        run_for(260 + draw(3000));

        /* The neighbour was on any side. Each daemon notices the others with its next hello. */
        is_healed = true;
        announced = &nodes[draw(n_nodes)];
        for (unsigned i = 0; i < n_nodes; i++) {
            highest = priority_of(&nodes[i]) > highest ? priority_of(&nodes[i]) : highest;
        }
        for (unsigned i = 0; i < n_nodes; i++) {
            claims_compare(&nodes[i].claims);
            run_for(draw(2) * draw(400 / n_nodes));
        }
        run_for(600);
        for (unsigned i = 0; i < n_nodes; i++) {
            n_left += nodes[i].holds;
            left = nodes[i].holds ? &nodes[i] : left;
        }
        if (n_left != 1 || priority_of(left) != highest || announced != left) {
            fail_msg("run %u leaves %u of %u holders, or the wrong one", run, n_left, n_nodes);
        }
    }
}

static bool send_anything(void *data, struct claim *claim, enum frame_kind kind, bool is_private)
{
    (void)data;
    (void)claim;
    (void)kind;
    (void)is_private;
    return true;
}

static const struct mac predecessor = {{2, 0, 0, 0, 0, 1}};

/* Lets the only node take an address over, and run for MS. */
static void succeed(unsigned ms)
{
    const struct claim_terms terms = {
        .is_stand_in = true, .is_urgent = true, .predecessor = predecessor};

    nodes[0] =
        (struct node){.claims = {.send = send_anything}, .contest = {.tells_priority = true}};
    n_nodes = 1;
    n_flights = 0;
    claims_init(&nodes[0].claims);
    claims_add(&nodes[0].claims, &nodes[0].claim, terms, now_us);
    run_for(ms);
}

static bool keeps_address(struct frame frame)
{
    return claims_contest(&nodes[0].claims, &nodes[0].claim, &frame, &nodes[0].contest, now_us);
}

static struct frame challenge_of(struct mac sender, enum claim_priority priority)
{
    return (struct frame){
        .kind = FRAME_CHALLENGE, .sender = sender, .is_private = true, .priority = priority};
}

/* The predecessor yields when it reads the announcement. If both yielded, nobody would serve. */
static void a_successor_ignores_what_its_predecessor_has_sent_meanwhile(void **state)
{
    (void)state;
    succeed(20);
    assert_true(keeps_address(challenge_of(predecessor, PRIORITY_HOLDER)));
    assert_false(keeps_address(challenge_of(predecessor, PRIORITY_CONFIRMED)));
    succeed(20);
    assert_false(keeps_address(challenge_of((struct mac){{2, 0, 0, 0, 0, 3}}, PRIORITY_HOLDER)));

    /* A predecessor that goes on announcing the address wins. */
    succeed(300);
    assert_true(keeps_address((struct frame){.kind = FRAME_CLAIM, .sender = predecessor}));
    assert_false(keeps_address(challenge_of(predecessor, PRIORITY_HOLDER)));
}

static bool send_nothing(void *data, const struct interface *interface, const struct frame *frame,
                         bool is_paced)
{
    (void)data;
    (void)interface;
    (void)frame;
    (void)is_paced;
    return true;
}

static const struct interface interface = {.index = 2};
static const struct outlet outlet = {NULL, send_nothing};

static bool hear_answer(struct segments *segments, const struct speaker *speaker, uint8_t index)
{
    const struct frame frame = {.kind = FRAME_HELLO_REPLY,
                                .sender = {{2, 0, 0, 0, 0, index}},
                                .is_private = true,
                                .speaker = *speaker};

    return segments_hear(segments, &interface, &frame, &outlet);
}

static void each_willing_daemon_has_its_own_place_in_line(void **state)
{
    const struct speaker stranger = {.history = 1, .revision = 9, .is_willing = true};

    (void)state;
    for (unsigned run = 0; run < N_RUNS; run++) {
        struct speaker all[9];
        uint64_t newest = 0;
        unsigned n_willing = 0;
        unsigned places = 0;

        /* The first is the holder. */
        for (uint8_t i = 0; i < 9; i++) {
            all[i] = (struct speaker){.member_id = ((uint64_t)draw(1U << 30) << 33) + i + 1,
                                      .revision = draw(3),
                                      .is_willing = draw(3) > 0};
            n_willing += i > 0 && all[i].is_willing;
            newest = (i == 0 || all[i].is_willing) && all[i].revision > newest ? all[i].revision
                                                                               : newest;
        }
        for (uint8_t own = 1; own < 9; own++) {
            struct segments segments = {0};
            struct line line;

            segments_init(&segments);
            for (uint8_t i = 0; i < 9; i++) {
                assert_true(i == own || hear_answer(&segments, &all[i], i));
            }
            assert_true(hear_answer(&segments, &stranger, 9));
            /* One node, which may be this one, has a second interface on the link. */
            assert_true(hear_answer(&segments, &all[run % 9], 10));
            line = segments_get_line(&segments, interface.index, all[0].member_id, &all[own]);
            segments_close(&segments);
            if (all[own].is_willing) {
                assert_int_equal(line.n_others, n_willing - 1);
                assert_int_equal(line.is_behind, all[own].revision < newest);
                places |= 1U << line.n_before;
            }
        }
        assert_int_equal(places, (1U << n_willing) - 1);
    }
}

static void a_node_stays_isolated_for_a_moment_after_a_repair(void **state)
{
    const bool has_heard_all[N_FRAME_SOCKETS] = {true, true, true};
    const struct speaker other = {.member_id = 2};
    struct segments segments = {0};

    (void)state;
    segments_init(&segments);
    hear_answer(&segments, &other, 2);
    for (unsigned turn = 1; turn <= 40; turn++) {
        segments_turn(&segments, has_heard_all, &outlet);
        if (turn >= 30) {
            hear_answer(&segments, &other, 2);
        }
        assert_int_equal(segments_is_isolated(&segments, interface.index), turn >= 25 && turn < 35);
    }
    segments_close(&segments);
}

/* A hello is sent in every other turn. */
static void a_daemon_is_deaf_while_it_speaks_and_ignores_hellos(void **state)
{
    const bool has_heard_all[N_FRAME_SOCKETS] = {true, true, true};
    const struct ip_subnet route = {{4, {192, 0, 2}}, 24};
    const struct frame call = {
        .kind = FRAME_HELLO, .sender = {{2, 0, 0, 0, 0, 2}}, .is_private = true};
    struct segments segments = {0};

    (void)state;
    segments_init(&segments);
    segments_add_route(&segments, &interface, &route, "");
    hear_answer(&segments, &call.speaker, 2);
    for (unsigned turn = 0; turn < 30; turn++) {
        if (turn > 10 && turn <= 20) {
            segments_hear(&segments, &interface, &call, &outlet);
        }
        segments_turn(&segments, has_heard_all, &outlet);
        assert_int_equal(segments_is_deaf(&segments, interface.index, &call.sender),
                         turn >= 14 && turn < 26);
    }
    segments_close(&segments);
}

/* Two daemons that took each other for deaf would announce an address against each other for ever. */
static void a_daemon_is_not_deaf_when_the_link_begins_to_drop_private_frames(void **state)
{
    const bool has_heard_all[N_FRAME_SOCKETS] = {true, true, true};
    const struct ip_subnet route = {{4, {192, 0, 2}}, 24};
    const struct frame ping = {
        .kind = FRAME_PING, .address = {4, {192, 0, 2, 80}}, .sender = {{2, 0, 0, 0, 0, 2}}};
    struct segments segments = {0};

    (void)state;
    segments_init(&segments);
    segments_add_route(&segments, &interface, &route, "");
    hear_answer(&segments, &ping.speaker, 2);
    for (unsigned turn = 0; turn < 30; turn++) {
        segments_hear(&segments, &interface, &ping, &outlet);
        segments_turn(&segments, has_heard_all, &outlet);
        assert_false(segments_is_deaf(&segments, interface.index, &ping.sender));
    }
    segments_close(&segments);
}

/* Behind BGP, a route is on the default route's interface until a session shows the uplink. */
static void a_link_without_hellos_tells_nothing_of_other_daemons(void **state)
{
    const struct ip_subnet route = {{.family = 4, .bytes = {192, 0, 2, 128}}, 25};
    const struct speaker confirmed = {.history = 7, .member_id = 2, .is_confirmed = true};
    struct segments segments;

    (void)state;
    segments_init(&segments);
    segments_add_route(&segments, &interface, &route, "");
    hear_answer(&segments, &confirmed, 2);
    assert_true(segments_survey(&segments, 7).has_confirmed);
    segments_clear_routes(&segments);
    assert_false(segments_survey(&segments, 7).has_confirmed);
    segments_close(&segments);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_highest_priority_is_left_after_a_partition),
        cmocka_unit_test(a_successor_ignores_what_its_predecessor_has_sent_meanwhile),
        cmocka_unit_test(each_willing_daemon_has_its_own_place_in_line),
        cmocka_unit_test(a_daemon_is_deaf_while_it_speaks_and_ignores_hellos),
        cmocka_unit_test(a_daemon_is_not_deaf_when_the_link_begins_to_drop_private_frames),
        cmocka_unit_test(a_node_stays_isolated_for_a_moment_after_a_repair),
        cmocka_unit_test(a_link_without_hellos_tells_nothing_of_other_daemons),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
