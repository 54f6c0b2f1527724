/* The probes of new addresses, with a real interface, and with the test's own frames and clock. */
#include "base/clock.h"
#include "test/unit/traffic/wire_fixture.h"
#include "traffic/link/conflicts.h"
#include "traffic/link/holdings.h"
#include "traffic/link/pace.h"

#include <net/if.h>

#define IPV4      "198.18.0.128"
#define IPV6      "2001:db8::80"
#define TURN_US   100000
#define N_MANY    3000
#define RETURN_MS 1200 /* A whole round of requests, and the next ones. */

static const bool has_heard_all[N_FRAME_SOCKETS] = {true, true, true};

static struct machine machine;
static struct interfaces *interfaces;
static struct segments segments;
static struct conflicts conflicts;
static uint64_t now_us;

static void ignore_change(void *data, const struct acd *changed)
{
    (void)data;
    (void)changed;
}

static int set_up(void **state)
{
    struct error error;

    (void)state;
    wire_start(&machine);
    wire_do(&machine, "ip link add eth0 type veth peer peer0; ip link set peer0 up;"
                      "ip link set eth0 up; ip address add 198.18.0.10/16 dev eth0;"
                      "ip address add 2001:db8::a/64 dev eth0 nodad");
    WIRE_WAIT(wire_holds(&machine, "ip link show eth0 | grep -q 'state UP'"));
    assert_int_equal(interfaces_open(&interfaces, &error), 0);
    segments_init(&segments);
    conflicts = (struct conflicts){.segments = &segments, .on_changed = ignore_change};
    conflicts_init(&conflicts);
    now_us = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    conflicts_close(&conflicts);
    segments_close(&segments);
    interfaces_close(interfaces);
    wire_stop_all();
    return 0;
}

static void run_until(uint64_t end_us)
{
    for (; now_us < end_us; now_us += TURN_US) {
        conflicts_run(&conflicts, 1, now_us);
        conflicts_turn(&conflicts, now_us);
    }
}

/* The way to the link of IPV6 refuses all frames. */
static bool send_only_ipv4(void *data, const struct interface *interface, const struct frame *frame,
                           bool is_paced)
{
    (void)data;
    (void)interface;
    (void)is_paced;
    return frame->address.family == 4;
}

static void probes_cope_with_a_dead_link(void **state)
{
    const struct ip both[] = {wire_ip(IPV4), wire_ip(IPV6)};
    struct received_frame answer = {
        .frame = {.kind = FRAME_CLAIM, .address = both[0], .is_unicast = true}};
    const struct acd *blocked;

    (void)state;
    conflicts.outlet.send = send_only_ipv4;
    conflicts_add(&conflicts, interfaces, &both[1], "", true, now_us);
    conflicts_add(&conflicts, interfaces, &both[0], "", true, now_us);
    blocked = conflicts_find(&conflicts, &both[0]);
    answer.interface = blocked->place.interface->index;
    answer.frame.sender = (struct mac){{2, 0, 0, 0, 0, 1}};
    conflicts_hear(&conflicts, &answer, false, now_us);
    run_until(1000000);
    assert_true(blocked->conflict.is_named); /* The other address hasn't held it up. */

    /* Nobody answers, so the node may have lost the link, and not the conflicting host. */
    segments_add_route(&segments, blocked->place.interface, &(struct ip_subnet){both[0], 32}, "");
    for (unsigned turn = 0; turn < 30; turn++) {
        segments_turn(&segments, has_heard_all, &conflicts.outlet);
    }
    run_until(20000000);
    assert_false(blocked->is_free);
    conflicts.confirmed_until_us = CLOCK_NEVER_US;
    run_until(21000000);
    assert_false(blocked->is_free);
    run_until(24000000);
    assert_true(blocked->is_free);
    assert_false(conflicts_find(&conflicts, &both[1])->is_free);
}

/* Returns how long a new address stays blocked after the conflicting host's last answer. */
static uint64_t measure_release_ms(bool has_daemon, unsigned n_answers)
{
    const struct ip_subnet route = {wire_ip(IPV4), 32};
    const struct mac host = {{2, 0, 0, 0, 0, 1}};
    const struct frame hello = {
        .kind = FRAME_HELLO_REPLY, .sender = host, .is_unicast = true, .is_private = true};
    struct received_frame answer = {
        .frame = {
            .kind = FRAME_CLAIM, .address = route.address, .sender = host, .is_unicast = true}};
    const struct acd *blocked;
    uint64_t released_us;

    conflicts.outlet.send = send_only_ipv4;
    conflicts.confirmed_until_us = CLOCK_NEVER_US;
    conflicts_add(&conflicts, interfaces, &route.address, "", true, now_us);
    blocked = conflicts_find(&conflicts, &route.address);
    answer.interface = blocked->place.interface->index;
    segments_add_route(&segments, blocked->place.interface, &route, "");
    segments_hear(&segments, blocked->place.interface, has_daemon ? &hello : &answer.frame,
                  &conflicts.outlet);
    while (blocked->conflict.n_answered < n_answers) {
        run_until(now_us + TURN_US);
        conflicts_hear(&conflicts, &answer, has_daemon, now_us);
    }
    released_us = now_us;
    while (!blocked->is_free && now_us < released_us + 10000000) {
        run_until(now_us + TURN_US);
    }
    return (now_us - released_us) / 1000;
}

/* Returns the ACD of IPV4, which gives way and is free. */
static const struct acd *add_giving_way(void)
{
    const struct ip address = wire_ip(IPV4);

    conflicts.outlet.send = send_only_ipv4;
    conflicts.confirmed_until_us = CLOCK_NEVER_US;
    conflicts_add(&conflicts, interfaces, &address, "", true, now_us);
    conflicts_set_terms(&conflicts, &address, (struct acd_terms){.gives_way = true}, now_us);
    run_until(now_us + 3 * TURN_US);
    assert_true(conflicts_find(&conflicts, &address)->is_free);
    return conflicts_find(&conflicts, &address);
}

static void an_address_gives_way_to_an_announcement_from_a_node(void **state)
{
    const struct acd *acd = add_giving_way();
    struct received_frame claim = {
        .interface = acd->place.interface->index,
        .frame = {.kind = FRAME_CLAIM, .address = acd->place.address, .sender = {{2}}}};

    (void)state;
    conflicts_hear(&conflicts, &claim, true, now_us);
    assert_false(acd->is_free);
    claim.frame.is_unicast = true;
    for (unsigned turn = 0; turn < 100; turn++) {
        run_until(now_us + TURN_US);
        assert_false(acd->is_free);
        if (acd->step == ACD_RECHECK_SOON) { /* It has just been probed. */
            conflicts_hear(&conflicts, &claim, false, now_us);
        }
    }
    assert_in_range(acd->conflict.n_answered, 8, 10);
    run_until(now_us + 15 * TURN_US);
    assert_true(acd->is_free);
}

static void an_address_of_this_node_is_probed_when_it_vanishes(void **state)
{
    const struct acd *acd = add_giving_way();

    (void)state;
    conflicts_set_terms(&conflicts, &acd->place.address,
                        (struct acd_terms){.gives_way = true, .is_local = true}, now_us);
    run_until(now_us + 100 * TURN_US);
    assert_false(acd->is_free);
    conflicts_set_terms(&conflicts, &acd->place.address,
                        (struct acd_terms){.gives_way = true, .is_local = false}, now_us);
    run_until(now_us + 2 * TURN_US);
    assert_false(acd->is_free);
    run_until(now_us + TURN_US);
    assert_true(acd->is_free);
}

static void a_silent_host_keeps_its_address_for_4_s(void **state)
{
    (void)state;
    assert_int_equal(measure_release_ms(false, 4), 4000);
}

static void an_address_that_a_node_releases_is_free_before_arp_gives_up(void **state)
{
    (void)state;
    assert_int_equal(measure_release_ms(true, 4), 2200);
}

/* A node that has just started takes each address for new, and may probe before its holder lets go. */
static void one_answer_of_the_former_holder_hardly_delays_a_move(void **state)
{
    (void)state;
    assert_int_equal(measure_release_ms(true, 1), 300);
}

static bool refuse_paced_probes(void *data, const struct interface *interface,
                                const struct frame *frame, bool is_paced)
{
    (void)data;
    (void)interface;
    return !is_paced || frame->kind != FRAME_PROBE;
}

/* At the pace of ARP, a thousand addresses would need minutes. */
static void addresses_that_awaited_the_link_dont_await_the_pace(void **state)
{
    const struct ip_subnet route = {wire_ip(IPV4), 32};
    struct frame heard = {
        .kind = FRAME_CLAIM, .address = wire_ip("192.0.2.1"), .sender = {{2, 0, 0, 0, 0, 1}}};
    const struct acd *waiting;

    (void)state;
    conflicts.outlet.send = refuse_paced_probes;
    conflicts_add(&conflicts, interfaces, &route.address, "", true, now_us);
    waiting = conflicts_find(&conflicts, &route.address);
    segments_add_route(&segments, waiting->place.interface, &route, "");
    segments_hear(&segments, waiting->place.interface, &heard, &conflicts.outlet);
    for (unsigned i = 0; i < 20; i++) {
        segments_turn(&segments, has_heard_all, &conflicts.outlet);
    }
    run_until(5000000);
    assert_false(waiting->is_free);

    heard.is_unicast = true;
    segments_hear(&segments, waiting->place.interface, &heard, &conflicts.outlet);
    run_until(6500000);
    assert_true(waiting->is_free);
}

static bool count_unpaced_probes(void *data, const struct interface *interface,
                                 const struct frame *frame, bool is_paced)
{
    unsigned *n_probes = data;

    *n_probes += !is_paced && frame->kind == FRAME_PROBE;
    return refuse_paced_probes(NULL, interface, frame, is_paced);
}

/* The test of another link, which is dead, takes each free place of the pace. */
static void conflicts_end_although_the_pace_is_used_up(void **state)
{
    struct received_frame answer = {.frame = {.kind = FRAME_CLAIM,
                                              .address = wire_ip(IPV4),
                                              .sender = {{2, 0, 0, 0, 0, 1}},
                                              .is_unicast = true}};
    const struct acd *blocked[3];
    unsigned n_probes = 0;

    (void)state;
    conflicts.outlet = (struct outlet){.send = count_unpaced_probes, .data = &n_probes};
    conflicts.confirmed_until_us = CLOCK_NEVER_US;
    for (size_t i = 0; i < 3; i++) {
        assert_true(ip_next(&answer.frame.address, &answer.frame.address));
        conflicts_add(&conflicts, interfaces, &answer.frame.address, "", true, now_us);
        blocked[i] = conflicts_find(&conflicts, &answer.frame.address);
        answer.interface = blocked[i]->place.interface->index;
        conflicts_hear(&conflicts, &answer, false, now_us);
    }
    run_until(1000000);
    assert_true(blocked[2]->conflict.is_named);
    for (uint64_t second = 2; second <= 15; second++) {
        n_probes = 0;
        run_until(second * 1000000);
        assert_in_range(n_probes, 0, 1);
    }
    for (size_t i = 0; i < 3; i++) {
        assert_true(blocked[i]->is_free);
    }
}

struct paced_link {
    struct pace pace;
    struct frame neighbours[2]; /* Their answers. Only the first one is still there. */
    bool was_asked;
};

static bool send_with_pace(void *data, const struct interface *interface, const struct frame *frame,
                           bool is_paced)
{
    struct paced_link *link = data;

    (void)interface;
    if (is_paced) {
        if (now_us < pace_due_us(&link->pace, 2)) {
            return false;
        }
        pace_count(&link->pace, now_us);
    }
    link->was_asked |= frame->kind == FRAME_REQUEST &&
                       ip_compare(&frame->address, &link->neighbours[0].address) == 0;
    return true;
}

/* What the node knows of a link before it gets its addresses. */
enum knowledge {
    HAS_HEARD_NEIGHBOURS,
    EXPECTS_A_MACHINE /* It has heard nobody, and has asked for its gateway in vain. */
};

/* The second probes come more often than the turns, so they would get each free place of the pace. No
 * neighbour answers for DEAD_MS. */
static void probe_many_beside_requests_on(const char *name, enum knowledge knowledge,
                                          unsigned dead_ms)
{
    const struct interface *asking = interfaces_get(interfaces, (int)if_nametoindex(name));
    struct paced_link link = {
        .neighbours = {
            {.kind = FRAME_CLAIM, .address = wire_ip("198.18.0.1"), .sender = {{2, 1}}},
            {.kind = FRAME_CLAIM, .address = wire_ip("198.18.0.2"), .sender = {{2, 2}}}}};
    const struct ip_subnet route = {wire_ip("198.18.16.0"), 20};
    struct ip address = route.address;
    const struct acd *last = NULL;

    assert_non_null(asking);
    conflicts.outlet = (struct outlet){.send = send_with_pace, .data = &link};
    segments_add_route(&segments, asking, &route, "");
    if (knowledge == HAS_HEARD_NEIGHBOURS) {
        segments_hear(&segments, asking, &link.neighbours[0], &conflicts.outlet);
        segments_hear(&segments, asking, &link.neighbours[1], &conflicts.outlet);
    } else {
        segments_expect(&segments, asking->index, &link.neighbours[0].address);
        for (unsigned turn = 0; turn < 25; turn++, now_us += TURN_US) {
            segments_turn(&segments, has_heard_all, &conflicts.outlet);
        }
    }
    for (unsigned i = 0; i < N_MANY; i++) {
        conflicts_add(&conflicts, interfaces, &address, "", true, now_us);
        last = conflicts_find(&conflicts, &address);
        assert_true(ip_next(&address, &address));
    }
    link.neighbours[0].is_unicast = true;

    for (unsigned ms = 1; ms <= N_MANY + 200; ms++, now_us += 1000) {
        conflicts_run(&conflicts, 1, now_us);
        if (ms % (TURN_US / 1000) == 20) {
            segments_turn(&segments, has_heard_all, &conflicts.outlet);
            conflicts_turn(&conflicts, now_us);
        }
        if (link.was_asked && ms > dead_ms) {
            segments_hear(&segments, asking, &link.neighbours[0], &conflicts.outlet);
        }
        link.was_asked = false;
        if (ms == dead_ms) {
            assert_true(segments_are_silent(&segments, asking->index));
        } else if (dead_ms == 0 || ms > dead_ms + RETURN_MS) {
            assert_false(segments_are_silent(&segments, asking->index));
        }
    }
    assert_true(last->is_free);
}

static void many_new_addresses_dont_make_the_link_seem_silent(void **state)
{
    (void)state;
    probe_many_beside_requests_on("eth0", HAS_HEARD_NEIGHBOURS, 0);
}

static void many_new_addresses_dont_make_another_link_seem_silent(void **state)
{
    (void)state;
    probe_many_beside_requests_on("peer0", HAS_HEARD_NEIGHBOURS, 0);
}

static void many_new_addresses_dont_hide_the_return_of_their_link(void **state)
{
    (void)state;
    probe_many_beside_requests_on("eth0", HAS_HEARD_NEIGHBOURS, 1300);
}

static void many_new_addresses_dont_hide_the_return_of_an_expected_machine(void **state)
{
    (void)state;
    probe_many_beside_requests_on("eth0", EXPECTS_A_MACHINE, 300);
}

static bool count_challenge(void *data, const struct interface *interface,
                            const struct frame *frame, bool is_paced)
{
    (void)interface;
    (void)is_paced;
    *(unsigned *)data += frame->kind == FRAME_CHALLENGE;
    return true;
}

static void ignore_announcement(void *data, const struct ip *address)
{
    (void)data;
    (void)address;
}

/* The next holder has heard only the former one's kernel, which answers for a floating address. */
static void a_holder_without_a_leader_challenges_a_node_that_it_blocks(void **state)
{
    const struct ip address = wire_ip(IPV4);
    const struct received_frame blocked = {
        .frame = {.kind = FRAME_BLOCKED, .address = address, .is_private = true},
        .interface = (int)if_nametoindex("eth0")};
    unsigned n = 0;
    struct holdings holdings = {.outlet = {.data = &n, .send = count_challenge},
                                .segments = &segments,
                                .on_announcing = ignore_announcement};

    (void)state;
    holdings_init(&holdings);
    holdings_add(&holdings, interfaces, &address, "", (struct claim_terms){0}, now_us);
    for (; now_us < 50 * TURN_US; now_us += TURN_US) {
        holdings_run(&holdings, now_us);
    }
    n = 0;
    assert_true(holdings_hear(&holdings, &blocked, SENDER_REACHED, now_us));
    assert_int_equal(n, 1);

    now_us += 50 * TURN_US;
    holdings_confirm(&holdings, CLOCK_NEVER_US, now_us);
    assert_true(holdings_hear(&holdings, &blocked, SENDER_REACHED, now_us));
    assert_int_equal(n, 1);
    holdings_close(&holdings);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(probes_cope_with_a_dead_link),
        TEST(an_address_gives_way_to_an_announcement_from_a_node),
        TEST(an_address_of_this_node_is_probed_when_it_vanishes),
        TEST(a_silent_host_keeps_its_address_for_4_s),
        TEST(an_address_that_a_node_releases_is_free_before_arp_gives_up),
        TEST(one_answer_of_the_former_holder_hardly_delays_a_move),
        TEST(a_holder_without_a_leader_challenges_a_node_that_it_blocks),
        TEST(addresses_that_awaited_the_link_dont_await_the_pace),
        TEST(conflicts_end_although_the_pace_is_used_up),
        TEST(many_new_addresses_dont_make_the_link_seem_silent),
        TEST(many_new_addresses_dont_make_another_link_seem_silent),
        TEST(many_new_addresses_dont_hide_the_return_of_their_link),
        TEST(many_new_addresses_dont_hide_the_return_of_an_expected_machine),
    };

    wire_isolate();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
