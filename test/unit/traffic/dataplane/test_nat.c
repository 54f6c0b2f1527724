/* The elements and flows that a service should have in the kernel. */
#include "rules/keys/idle_timeout.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/balance/slots.h"
#include "traffic/dataplane/forwarding/drain_probes.h"
#include "traffic/dataplane/forwarding/sweep_need.h"
#include "traffic/dataplane/nat/timeouts.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/ruleset/tables.h"
#include "traffic/dataplane/ruleset/service_elements.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define N_TARGETS_MAX 1024

static struct target targets[N_TARGETS_MAX];
static struct service_check checks[N_TARGETS_MAX];
static uint8_t conditions[N_TARGETS_MAX];
static uint8_t responses[N_TARGETS_MAX];
static struct service_port ports[2];
static struct service service;
static struct elements elements;

static struct ip address(size_t number)
{
    return (struct ip){4, {10, 0, (uint8_t)(number >> 8), (uint8_t)number}};
}

/* TCP port 80, to port 8080 of checked targets of weight 1. */
static void make_service(size_t n_targets)
{
    for (uint32_t i = 0; i < n_targets; i++) {
        targets[i] = (struct target){address(i), 8080, 1, TARGET_ACTIVE, i, i, .is_backup = false};
        conditions[i] = CONDITION_UNKNOWN;
        responses[i] = RESPONSE_OTHER;
    }
    ports[0] = (struct service_port){.protocol = IPPROTO_TCP,
                                     .first = 80,
                                     .last = 80,
                                     .targets = targets,
                                     .n_targets = n_targets};
    service = (struct service){.address = address(5000),
                               .ports = ports,
                               .n_ports = 1,
                               .checks = checks,
                               .n_checks = n_targets};
}

static const struct plan *plan(void)
{
    return PLAN_OF(&service, .conditions = conditions, .responses = responses);
}

static size_t count(enum set_id set)
{
    size_t n = 0;

    service_elements(plan(), true, &elements);
    for (size_t i = 0; i < elements_count(&elements); i++) {
        n += elements_at(&elements, i)->set == set;
    }
    return n;
}

/* Returns the number of slots of the first port. */
static uint32_t fill(uint32_t *out_targets)
{
    struct spread spread = slots_spread(plan(), ports);
    struct picker picker;

    spread.max_slots = SLOTS_MAX;
    picker = picker_get(slots_choose_picker(&spread));
    slots_fill(&spread, picker, out_targets);
    return picker.n_slots;
}

static uint32_t count_shares(uint32_t *out_shares)
{
    static uint32_t slots[SLOTS_MAX];
    uint32_t n_slots = fill(slots);

    memset(out_shares, 0, ports[0].n_targets * sizeof(*out_shares));
    for (uint32_t i = 0; i < n_slots; i++) {
        out_shares[slots[i]]++;
    }
    return n_slots;
}

static void a_plain_service_has_few_elements(void **state)
{
    const struct ip own = address(5000);
    const uint32_t table = 0x02060050;
    const uint32_t listen_port = htonl(80 << 16); /* As the first two bytes. */
    const struct element expected[] = {
        {own, .set = SET_HELD},
        {own, .set = SET_FORWARDED},
        {own, .set = SET_CONNECTIONS},
        {own, .set = SET_REFUSED},
        {own, .set = SET_SECOND_TRIES},
        {own, .set = SET_PORTS, .protocol = IPPROTO_TCP, .port = 80, .classid = table},
        {own, address(0), .port = 8080, IPPROTO_TCP, SET_SENT_PORTS},
        {own, address(0), 0, listen_port, 8080, .set = SET_USABLE_PORTS},
        {own, address(0), table, 0, 8080, .set = SET_TCP_TARGETS},
        {own, address(1), .port = 8080, IPPROTO_TCP, SET_SENT_PORTS},
        {own, address(2), .port = 80, IPPROTO_TCP, SET_SENT_PORTS},
        {own, address(2), 0, listen_port, 80, .set = SET_USABLE_PORTS},
        {own, address(2), table, 1, .set = SET_HOSTS},
    };

    (void)state;
    make_service(3);
    conditions[1] = CONDITION_OFFLINE;
    targets[2].port = 0;
    service_elements(plan(), true, &elements);
    assert_int_equal(elements.buffer.size, sizeof(expected));
    assert_memory_equal(elements.buffer.data, expected, sizeof(expected));
    service_elements(plan(), false, &elements);
    assert_int_equal(elements_count(&elements), 12);
    service_elements(NULL, true, &elements);
    assert_int_equal(elements_count(&elements), 0);
}

static bool is_unchecked(bool is_held)
{
    bool is_found = false;

    service_elements(plan(), is_held, &elements);
    for (size_t i = 0; i < elements_count(&elements); i++) {
        is_found |= elements_at(&elements, i)->set == SET_UNCHECKED;
    }
    return is_found;
}

static void targets_are_traced_unless_checks_judge_them(void **state)
{
    (void)state;
    make_service(3);
    assert_false(is_unchecked(true));
    service.source = SOURCE_CLIENT;
    assert_true(is_unchecked(true));
    service.source = SOURCE_NODE;
    assert_false(is_unchecked(true));
    service.n_checks = 0;
    assert_true(is_unchecked(true));
    assert_false(is_unchecked(false));
}

static void a_range_is_split_into_intervals(void **state)
{
    static const uint16_t cases[][4] = {
        {1, 65535, 255, 255}, {1, 65534, 510, 254}, {256, 511, 0, 1},
        {256, 510, 255, 0},   {255, 512, 2, 1},     {65535, 65535, 1, 0},
    };

    (void)state;
    make_service(3);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ports[0].first = cases[i][0];
        ports[0].last = cases[i][1];
        assert_int_equal(count(SET_PORTS), cases[i][2]);
        assert_int_equal(count(SET_INTERVALS), cases[i][3]);
        assert_int_equal(count(SET_TCP_TARGETS), 3);
    }
}

static void weights_become_slots(void **state)
{
    static uint32_t shares[N_TARGETS_MAX];

    (void)state;
    make_service(2);
    targets[0].weight = 300;
    targets[1].weight = 100;
    assert_int_equal(count_shares(shares), 4);
    assert_int_equal(shares[0], 3);
    targets[0].weight = 1;
    targets[1].weight = 1000;
    assert_int_equal(count_shares(shares), 1024);
    assert_int_equal(shares[0], 1);

    make_service(1000);
    assert_int_equal(count_shares(shares), SLOTS_MAX);
    for (size_t i = 0; i < 1000; i++) {
        assert_in_range(shares[i], 16, 17);
    }

    make_service(N_TARGETS_MAX);
    for (size_t i = 0; i < N_TARGETS_MAX; i++) {
        targets[i].weight = (uint16_t)(i % 2 == 0 ? 1000 : 1);
    }
    assert_int_equal(count_shares(shares), SLOTS_MAX);
    for (size_t i = 0; i < N_TARGETS_MAX; i++) {
        assert_int_equal(shares[i], i % 2 == 0 ? 31 : 1);
    }
}

static void the_slots_of_a_service_are_limited(void **state)
{
    static struct service_port many[SERVICE_TARGETS_MAX / 2];

    (void)state;
    make_service(2);
    targets[1].weight = 1000;
    for (size_t i = 0; i < SERVICE_TARGETS_MAX / 2; i++) {
        many[i] = (struct service_port){.protocol = IPPROTO_TCP,
                                        .first = (uint16_t)(i + 1),
                                        .last = (uint16_t)(i + 1),
                                        .targets = targets,
                                        .n_targets = 2};
    }
    service.ports = many;
    service.n_ports = SERVICE_TARGETS_MAX / 2;
    assert_int_equal(count(SET_TCP_TARGETS), 4 * SERVICE_TARGETS_MAX);
}

static void affinity_moves_only_the_clients_of_a_failed_target(void **state)
{
    static uint32_t before[SLOTS_MAX];
    static uint32_t after[SLOTS_MAX];
    uint32_t checksum = 0;

    (void)state;
    make_service(9);
    service.has_affinity = true;
    targets[8].weight = 8;
    for (uint32_t failed = 3; failed < 7; failed++) {
        assert_int_equal(fill(before), 1024);
        conditions[failed] = CONDITION_OFFLINE;
        assert_int_equal(fill(after), 1024);
        for (size_t i = 0; i < 1024; i++) {
            assert_true(before[i] == failed ? after[i] != failed : after[i] == before[i]);
            checksum = checksum * 31 + before[i];
        }
    }
    /* Nodes of a later version must make this choice. */
    assert_int_equal(checksum, 0x240a13ad);
}

static void assert_fair_shares(void)
{
    uint32_t shares[N_TARGETS_MAX];
    uint64_t n_slots = count_shares(shares);
    uint64_t sum = 0;

    for (size_t i = 0; i < ports[0].n_targets; i++) {
        sum += targets[i].weight;
    }
    for (size_t i = 0; i < ports[0].n_targets; i++) {
        uint64_t fair = n_slots * targets[i].weight;

        assert_in_range(100 * sum * shares[i], 80 * fair, 120 * fair);
    }
}

static void affinity_gives_each_target_its_share(void **state)
{
    uint32_t shares[N_TARGETS_MAX];

    (void)state;
    for (size_t n = 2; n <= N_TARGETS_MAX; n += 1 + n / 16) {
        make_service(n);
        service.has_affinity = true;
        assert_fair_shares();
        for (size_t i = 0; i < n; i++) {
            targets[i].weight = (uint16_t)(i == 0 ? 1000 : 1 + i % 2);
        }
        assert_fair_shares();
    }

    /* A share below one slot. */
    make_service(100);
    service.has_affinity = true;
    for (size_t i = 0; i < 50; i++) {
        targets[i].weight = 1000;
    }
    count_shares(shares);
    for (size_t i = 50; i < 100; i++) {
        assert_int_equal(shares[i], 1);
    }
}

/* The number of slots doubles several times on the way. */
static void affinity_moves_few_clients_for_a_new_target(void **state)
{
    static uint32_t before[SLOTS_MAX];
    static uint32_t after[SLOTS_MAX];

    (void)state;
    for (size_t n = 2; n < 140; n++) {
        uint32_t n_before;
        uint32_t n_after;
        size_t n_moved = 0;

        make_service(n);
        service.has_affinity = true;
        n_before = fill(before);
        make_service(n + 1);
        service.has_affinity = true;
        n_after = fill(after);
        for (uint32_t i = 0; i < n_after; i++) {
            n_moved += after[i] != n && after[i] != before[i * n_before / n_after];
        }
        assert_in_range(100 * n_moved, 0, (n <= 16 ? 1 : 4) * n_after);
    }
}

static void affinity_ignores_the_target_port(void **state)
{
    static uint32_t before[SLOTS_MAX];
    static uint32_t after[SLOTS_MAX];
    uint32_t n_slots;

    (void)state;
    make_service(5);
    service.has_affinity = true;
    n_slots = fill(before);
    for (size_t i = 0; i < 5; i++) {
        targets[i].port = 8443;
    }
    assert_int_equal(fill(after), n_slots);
    assert_memory_equal(before, after, n_slots * sizeof *before);

    /* Two ports of one host are two targets. */
    targets[1].address = targets[0].address;
    targets[1].port++;
    assert_fair_shares();
}

static struct flow make_flow(uint8_t protocol, size_t target, uint16_t target_port)
{
    return (struct flow){.protocol = protocol,
                         .client = address(9),
                         .address = service.address,
                         .port = 80,
                         .is_translated = true,
                         .target = address(target),
                         .target_port = target_port,
                         .is_open = true};
}

static bool keeps(uint8_t protocol, size_t target, uint16_t target_port, bool *busy)
{
    struct flow flow = make_flow(protocol, target, target_port);

    return nat_keeps_flow(plan(), &flow, busy);
}

static void flows_go_on_or_end(void **state)
{
    bool busy[3] = {false};
    struct flow flow;

    (void)state;
    make_service(4);
    ports[1] = (struct service_port){
        .protocol = IPPROTO_UDP, .first = 70, .last = 90, .targets = targets, .n_targets = 4};
    service.n_ports = 2;
    targets[1].state = TARGET_DRAIN;
    targets[2].state = TARGET_OFF;
    conditions[3] = CONDITION_OFFLINE;
    assert_int_equal(nat_count_backends(plan()->service), 3);
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(keeps(IPPROTO_TCP, i, 8080, busy), i != 2);
        assert_int_equal(keeps(IPPROTO_UDP, i, 8080, busy), i < 2);
        flow = make_flow(IPPROTO_TCP, i, 8080);
        flow.is_opening = true;
        assert_int_equal(nat_keeps_flow(plan(), &flow, busy), i < 2);
    }
    assert_memory_equal(busy, ((bool[]){false, true, false}), sizeof(busy));
    assert_false(keeps(IPPROTO_UDP, 0, 8081, busy));

    /* Another backend has the same target as the one that is off. */
    targets[3] = (struct target){address(2), 8080, 1, TARGET_ACTIVE, 3, 2, .is_backup = false};
    assert_true(keeps(IPPROTO_TCP, 2, 8080, busy));

    busy[1] = false;
    flow = make_flow(IPPROTO_TCP, 1, 8080);
    flow.is_open = false;
    assert_true(nat_keeps_flow(plan(), &flow, busy));
    assert_false(busy[1]);
    assert_true(nat_keeps_flow(NULL, &flow, busy));
    flow.protocol = IPPROTO_UDP;
    assert_false(nat_keeps_flow(NULL, &flow, busy));
    flow.is_translated = false;
    assert_false(nat_keeps_flow(plan(), &flow, busy));
    assert_true(nat_keeps_flow(NULL, &flow, busy));

    service.n_ports = 0;
    service.has_default = true;
    service.default_target = address(1);
    assert_true(keeps(IPPROTO_UDP, 1, 80, busy));
    assert_false(keeps(IPPROTO_UDP, 0, 80, busy));
}

static void a_backend_keeps_its_connections_when_no_port_names_it(void **state)
{
    struct service_backend backends[] = {{address(0), 8080, 8080, 0, TARGET_ACTIVE, false},
                                         {address(1), 8080, 8090, 1, TARGET_ACTIVE, true},
                                         {address(1), 0, 0, 2, TARGET_OFF, true}};
    struct flow flow = make_flow(IPPROTO_TCP, 1, 8085);

    (void)state;
    make_service(1);
    service.backends = backends;
    service.n_backends = 3;
    flow.address = service.address;
    flow.is_assured = true;
    for (size_t i = 0; i < 3; i++) {
        service.n_ports = i == 0;
        service.has_other_ports = i == 1;
        for (enum target_state each = TARGET_ACTIVE; each <= TARGET_OFF; each++) {
            bool busy[3] = {false};

            backends[1].state = each;
            assert_int_equal(nat_keeps_flow(plan(), &flow, busy), each != TARGET_OFF);
            assert_memory_equal(busy, ((bool[]){false, each == TARGET_DRAIN, false}), sizeof busy);
            assert_int_equal(nat_drains_flow(&service, &flow), each == TARGET_DRAIN);
        }
        assert_false(keeps(IPPROTO_TCP, 1, 80, NULL));
        assert_int_equal(keeps(IPPROTO_TCP, 1, 9000, NULL), service.has_other_ports);
        assert_true(keeps(IPPROTO_TCP, 2, 9000, NULL));
    }
    service.n_ports = 1;
    assert_int_equal(count(SET_SENT_HOSTS), 1);
}

static void flows_to_other_ports_stay_unless_they_are_replies(void **state)
{
    struct flow flow;

    (void)state;
    make_service(2);
    flow = make_flow(IPPROTO_TCP, 1, 8080);
    flow.is_translated = false;
    flow.port = 22;
    assert_false(nat_keeps_flow(plan(), &flow, NULL));
    service.has_other_ports = true;
    assert_true(nat_keeps_flow(plan(), &flow, NULL));

    flow.client = targets[1].address;
    flow.client_port = 40000;
    assert_true(nat_keeps_flow(plan(), &flow, NULL));
    flow.client_port = targets[1].port;
    assert_false(nat_keeps_flow(plan(), &flow, NULL));

    flow.client_port = 40000;
    flow.port = service.ports[0].first;
    assert_false(nat_keeps_flow(plan(), &flow, NULL));
}

/* One connection of a drain, which is swept once a second. */
static struct {
    struct drain_probes probes;
    struct flow flow;
    uint32_t timeout_s;
    uint64_t now_ms;
    unsigned n_client_probes;
    unsigned n_backend_probes;
} drain;

static void begin_drain(uint32_t timeout_s, uint32_t idle_s)
{
    make_service(2);
    targets[1].state = TARGET_DRAIN;
    service.idle_timeout_s = idle_s;
    drain_probes_close(&drain.probes);
    memset(&drain, 0, sizeof drain);
    drain.flow = make_flow(IPPROTO_TCP, 1, 8080);
    drain.flow.is_assured = true;
    drain.flow.left_s = drain.timeout_s = timeout_s;
}

/* Returns the seconds until the client has vanished, the flow has expired, or LIMIT_S have passed. The
 * backend always answers. */
static unsigned run_drain(unsigned limit_s, bool client_answers)
{
    unsigned seconds = 0;

    for (; seconds < limit_s && drain.flow.left_s > 0; seconds++) {
        struct buffer out[N_RESET_ENDS] = {{0}};
        /* The kernel's rounding varies. */
        const bool has_vanished = drain_probes_visit(&drain.probes, plan()->service, &drain.flow,
                                                     drain.now_ms + (seconds % 4 == 1 ? 999 : 0),
                                                     DRAIN_PROBES_PERIOD_S, out);
        const bool asks_client = out[RESET_PROBE].size > 0;
        const bool asks_backend = out[RESET_PROBE_TARGET].size > 0;

        buffer_close(&out[RESET_PROBE]);
        buffer_close(&out[RESET_PROBE_TARGET]);
        drain_probes_finish(&drain.probes, true);
        drain.n_client_probes += asks_client;
        drain.n_backend_probes += asks_backend;
        if (asks_backend || (asks_client && client_answers)) {
            drain.flow.left_s = drain.timeout_s;
        }
        drain.now_ms += 1000;
        drain.flow.left_s--;
        if (has_vanished) {
            break;
        }
    }
    return seconds;
}

static void a_drain_stops_waiting_for_a_silent_client(void **state)
{
    static const uint32_t times_s[][2] = {{432000, 0}, {432000, 60}, {600, 0}, {600, 600}};

    (void)state;
    for (size_t i = 0; i < sizeof times_s / sizeof *times_s; i++) {
        begin_drain(times_s[i][0], times_s[i][1]);
        assert_int_equal(run_drain(1000, false), 206);
        assert_int_equal(drain.n_client_probes, 12);
        assert_int_equal(drain.n_backend_probes, 1);
    }

    /* An interrupted sweep forgets no connection, but a complete one does. */
    drain_probes_finish(&drain.probes, false);
    assert_int_equal(run_drain(1000, false), 0);
    drain_probes_finish(&drain.probes, true);
    assert_int_equal(run_drain(1000, false), 206);

    /* Any packet counts, also one that shortens the timeout. */
    drain.flow.left_s = 300;
    assert_in_range(run_drain(1000, false), 290, 300);

    begin_drain(432000, 0);
    drain.flow.is_offloaded = true;
    assert_int_equal(run_drain(1000, false), 1000);

    begin_drain(432000, 0);
    targets[1].state = TARGET_ACTIVE;
    assert_int_equal(run_drain(1000, false), 1000);
    assert_int_equal(drain.n_client_probes, 0);
    drain_probes_close(&drain.probes);
}

static void a_drain_waits_for_a_client_that_is_idle_or_briefly_away(void **state)
{
    (void)state;
    begin_drain(432000, 60); /* The connection is older than the key. */
    assert_int_equal(run_drain(1000, true), 1000);
    assert_int_equal(drain.n_backend_probes, 0);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(run_drain(1000, true), 1000);
        assert_int_equal(run_drain(160, false), 160);
    }
    assert_int_equal(run_drain(1000, true), 1000);
    assert_in_range(run_drain(1000, false), 220, 260);
    drain_probes_close(&drain.probes);
}

static void the_probes_of_a_drain_let_idle_flows_expire(void **state)
{
    (void)state;
    begin_drain(7200, 7000);
    assert_int_equal(run_drain(20000, true), 7203);
    begin_drain(3600, 0);
    assert_int_equal(run_drain(20000, true), 3603);
    drain_probes_close(&drain.probes);
}

static void idle_timeouts_are_rounded_up_to_few_values(void **state)
{
    static const uint32_t usual_s[] = {30, 50, 60, 300, 3600};
    struct timeouts timeouts = {0};
    unsigned n_values = 0;

    (void)state;
    for (uint32_t idle_s = 1; idle_s <= IDLE_TIMEOUT_MAX_S; idle_s++) {
        assert_in_range(idle_timeout_round(idle_s), idle_s, 5 * idle_s);
        n_values += timeouts_add_service(&timeouts, &(struct service){.idle_timeout_s = idle_s});
    }
    assert_int_equal(n_values, 20);
    for (size_t i = 0; i < sizeof usual_s / sizeof *usual_s; i++) {
        assert_int_equal(idle_timeout_round(usual_s[i]), usual_s[i]);
    }
}

/* Returns how many objects the rules declare beside those in NAMES, and appends them. */
static unsigned declare_objects(const struct timeouts *timeouts, struct buffer *names)
{
    static const char declaration[] = "ct timeout ";
    const struct table_variant variant = {
        .extras = {.timeouts = timeouts, .timeout_objects = buffer_string(names)}};
    struct error error = ERROR_INIT;
    struct buffer text = {0};
    unsigned n = 0;

    assert_int_equal(tables_write(TABLE_INET, &variant, &text, &error), ERROR_NONE);
    for (const char *line = buffer_string(&text); *line != '\0'; line = strchr(line, '\n') + 1) {
        if (strncmp(line, declaration, strlen(declaration)) == 0 &&
            strncmp(line + strlen(declaration), "set ", 4) != 0) {
            const char *name = line + strlen(declaration);

            buffer_append(names, name, strcspn(name, " ") + 1);
            n++;
        }
    }
    buffer_close(&text);
    return n;
}

static void each_timeout_object_is_declared_once(void **state)
{
    struct timeouts timeouts = {0};
    struct buffer names = {0};

    (void)state;
    (void)timeouts_read_host(&timeouts);
    assert_int_equal(declare_objects(&timeouts, &names), 3);
    assert_int_equal(declare_objects(&timeouts, &names), 0);
    assert_true(timeouts_add_service(&timeouts, &(struct service){.idle_timeout_s = 60}));
    assert_int_equal(declare_objects(&timeouts, &names), 3);
    assert_true(timeouts_add_service(&timeouts, &(struct service){.udp_timeout_s = 60}));
    assert_false(timeouts_add_service(&timeouts, &(struct service){.udp_timeout_s = 55}));
    assert_int_equal(declare_objects(&timeouts, &names), 1);
    assert_int_equal(declare_objects(&timeouts, &names), 0);
    buffer_close(&names);
}

static void only_a_lost_target_needs_a_sweep(void **state)
{
    const struct plan *before;

    (void)state;
    make_service(3);
    conditions[2] = CONDITION_OFFLINE;
    before = plan();
    make_service(4);
    targets[0].weight = 5;
    assert_false(nat_loses_target(before, plan()));
    ports[0].n_targets = 2;
    assert_false(nat_loses_target(before, plan()));
    conditions[1] = CONDITION_OFFLINE;
    assert_true(nat_loses_target(before, plan()));
    make_service(1);
    assert_true(nat_loses_target(before, plan()));
    service.n_ports = 0;
    assert_true(nat_loses_target(before, plan()));
}

static void a_host_is_usable_only_with_all_its_ports(void **state)
{
    struct target drained;

    (void)state;
    make_service(3);
    targets[2].is_backup = true;
    assert_int_equal(count(SET_USABLE_PORTS), 2);
    ports[0].last = 90;
    assert_int_equal(count(SET_USABLE_PORTS), 0);
    assert_int_equal(count(SET_USABLE_HOSTS), 2);
    drained = targets[0];
    drained.state = TARGET_DRAIN;
    ports[1] = (struct service_port){
        .protocol = IPPROTO_TCP, .first = 443, .last = 443, .targets = &drained, .n_targets = 1};
    service.n_ports = 2;
    assert_int_equal(count(SET_USABLE_HOSTS), 1);
    service.n_ports = 1;
}

static void backups_change_nothing_until_they_are_used(void **state)
{
    struct elements without = {0};
    struct elements lacking = {0};
    const struct plan *before;

    (void)state;
    make_service(2);
    service.has_affinity = true;
    service_elements(plan(), true, &without);
    make_service(4);
    service.has_affinity = true;
    targets[2].is_backup = true;
    targets[3].is_backup = true;
    service_elements(plan(), true, &elements);
    elements_subtract(&without, &elements, &lacking);
    assert_int_equal(elements_count(&lacking), 0);
    elements_close(&without);
    elements_close(&lacking);

    service.has_affinity = false;
    conditions[0] = CONDITION_OFFLINE;
    assert_int_equal(count(SET_TCP_TARGETS), 1);
    targets[1].state = TARGET_DRAIN;
    assert_int_equal(count(SET_TCP_TARGETS), 2);
    before = plan();
    conditions[0] = CONDITION_ONLINE;
    assert_true(nat_loses_target(before, plan()));
}

static void close_offline_ends_more_flows(void **state)
{
    bool busy[3] = {false};

    (void)state;
    make_service(3);
    conditions[0] = CONDITION_OFFLINE;
    targets[2].is_backup = true;
    for (size_t i = 0; i < 3; i++) {
        service.closes_offline = false;
        assert_true(keeps(IPPROTO_TCP, i, 8080, busy));
        service.closes_offline = true;
        assert_int_equal(keeps(IPPROTO_TCP, i, 8080, busy), i == 1);
    }
    targets[1].state = TARGET_DRAIN;
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(keeps(IPPROTO_TCP, i, 8080, busy), i != 0);
    }
}

static void a_dead_target_loses_its_flows_only_to_a_passing_one(void **state)
{
    static const struct {
        enum target_response own;
        enum target_condition other;
        enum target_response other_response;
        enum target_state other_state;
        bool is_kept;
    } cases[] = {
        {RESPONSE_NONE, CONDITION_ONLINE, RESPONSE_PASSED, TARGET_ACTIVE, false},
        {RESPONSE_OTHER, CONDITION_ONLINE, RESPONSE_PASSED, TARGET_ACTIVE, true},
        {RESPONSE_PASSED, CONDITION_ONLINE, RESPONSE_PASSED, TARGET_ACTIVE, true},
        {RESPONSE_NONE, CONDITION_ONLINE, RESPONSE_OTHER, TARGET_ACTIVE, true},
        {RESPONSE_NONE, CONDITION_SILENT, RESPONSE_PASSED, TARGET_ACTIVE, true},
        {RESPONSE_NONE, CONDITION_OFFLINE, RESPONSE_PASSED, TARGET_ACTIVE, true},
        {RESPONSE_NONE, CONDITION_ONLINE, RESPONSE_PASSED, TARGET_DRAIN, true},
    };
    bool busy[2] = {false};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        make_service(2);
        conditions[0] = CONDITION_OFFLINE;
        responses[0] = (uint8_t)cases[i].own;
        conditions[1] = (uint8_t)cases[i].other;
        responses[1] = (uint8_t)cases[i].other_response;
        targets[1].state = cases[i].other_state;
        assert_true(keeps(IPPROTO_TCP, 0, 8080, busy));
        service.closes_dead = true;
        assert_int_equal(keeps(IPPROTO_TCP, 0, 8080, busy), cases[i].is_kept);
        assert_true(keeps(IPPROTO_TCP, 1, 8080, busy));
    }
}

static void the_return_of_another_target_needs_a_sweep_for_a_dead_one(void **state)
{
    struct address_state before;
    struct address_state after;

    (void)state;
    make_service(2);
    service.closes_dead = true;
    conditions[0] = conditions[1] = CONDITION_OFFLINE;
    responses[0] = RESPONSE_NONE;
    before = (struct address_state){plan(), true};
    conditions[1] = CONDITION_ONLINE;
    responses[1] = RESPONSE_PASSED;
    after = (struct address_state){plan(), true};
    assert_int_equal(sweep_need_get(SWEEPER_CLOSING, &before, &after, false), SWEEP_URGENT);
    assert_int_equal(sweep_need_get(SWEEPER_CLOSING, &after, &after, false), SWEEP_NONE);
}

/* True: an element has the first bits of CLIENT, as the rules would find it. */
static bool is_admitted(const struct ip *client)
{
    bool is_found = false;

    for (size_t i = 0; i < elements_count(&elements); i++) {
        const struct element *element = elements_at(&elements, i);
        const struct ip first = ip_subnet_first(&(struct ip_subnet){*client, element->slot});

        is_found |= element->set == SET_ALLOWED && element->slot > 0 &&
                    element->slot % NAT_PREFIX_STEP == 0 &&
                    ip_compare(&first, &element->target) == 0;
    }
    return is_found;
}

/* A client that differs from the subnet in one bit is in it unless that is a bit of the prefix. */
static void allowed_subnets_become_elements(void **state)
{
    static const char *const texts[] = {"203.0.113.165", "2001:db8:a5c3:1234:fedc:5a5a:9876:e7a5"};

    (void)state;
    for (unsigned family = 0; family < 2; family++) {
        const unsigned n_bits = family == 0 ? 32 : 128;
        struct ip_subnet subnet;
        struct ip base;

        make_service(1);
        service.allowed = (struct allow_list){&subnet, 1};
        assert_true(ip_parse(texts[family], &base));
        for (unsigned prefix = 0; prefix <= n_bits; prefix++) {
            subnet = (struct ip_subnet){ip_subnet_first(&(struct ip_subnet){base, prefix}), prefix};
            assert_in_range(count(SET_ALLOWED), 1, 16);
            for (unsigned bit = 0; bit < n_bits; bit++) {
                struct ip client = base;

                client.bytes[bit / 8] ^= (uint8_t)(0x80 >> bit % 8);
                assert_int_equal(is_admitted(&client), bit >= prefix);
                assert_int_equal(allow_has(&service.allowed, &client), bit >= prefix);
            }
        }
    }
    make_service(1);
}

static void nested_subnets_count_once(void **state)
{
    struct arena arena = {0};
    struct allow_list list;
    struct error error;

    (void)state;
    assert_int_equal(allow_parse("10.0.9.1, 10.0.2.0/24,::/0,10.0.0.0/22,10.0.0.0/24,10.0.9.1/32",
                                 4, &arena, &list, &error),
                     ERROR_NONE);
    assert_int_equal(list.n_subnets, 2);
    for (size_t i = 0; i < 4096; i++) {
        const struct ip client = address(i);

        assert_int_equal(allow_has(&list, &client), i < 1024 || i == 9 * 256 + 1);
    }
    arena_close(&arena);
}

static void an_unanswered_flow_ends_with_its_source(void **state)
{
    static const struct {
        enum service_source wanted;
        size_t source; /* The client is 9; 0: the listen address. */
        uint16_t source_port;
        bool stays;
    } cases[] = {
        {SOURCE_LISTEN, 0, 7, true}, {SOURCE_LISTEN, 8, 7, false}, {SOURCE_LISTEN, 9, 5, false},
        {SOURCE_NODE, 0, 7, false},  {SOURCE_NODE, 8, 7, true},    {SOURCE_NODE, 9, 5, false},
        {SOURCE_NODE, 9, 7, true},   {SOURCE_CLIENT, 0, 7, false}, {SOURCE_CLIENT, 9, 5, true},
    };

    (void)state;
    make_service(2);
    ports[0].protocol = IPPROTO_UDP;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct flow flow = {
            .protocol = IPPROTO_UDP,
            .client = address(9),
            .client_port = 5,
            .address = service.address,
            .port = 80,
            .is_translated = true,
            .target = address(1),
            .target_port = 8080,
            .source = cases[i].source == 0 ? service.address : address(cases[i].source),
            .source_port = cases[i].source_port,
        };

        service.source = cases[i].wanted;
        assert_true(nat_keeps_flow(plan(), &flow, NULL));
        flow.is_unanswered = true;
        assert_int_equal(nat_keeps_flow(plan(), &flow, NULL), cases[i].stays);
    }
}

static uint32_t draw(uint32_t limit)
{
    static uint64_t seed = 20;

    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % limit;
}

static void change_at_random(void)
{
    struct target *target = &targets[draw(6)];
    struct service_port *port = &ports[draw(2)];

    target->weight = (uint16_t)(1 + draw(draw(8) == 0 ? 100 : 3));
    target->state = draw(3) == 0 ? (enum target_state)draw(3) : TARGET_ACTIVE;
    target->port = (uint16_t)draw(2);
    conditions[draw(6)] = (uint8_t)draw(CONDITION_OFFLINE + 1);
    port->n_targets = 1 + draw(6);
    if (draw(4) == 0) {
        port->first = (uint16_t)(250 + draw(10));
        port->last = (uint16_t)(port->first + draw(2) * 260);
        service.has_affinity = draw(4) == 0;
        service.source = (enum service_source)draw(3);
        service.has_default = draw(2) == 0;
        service.default_target = address(draw(8));
    }
}

/* Returns the index of the element with the key of ELEMENT, or the number of elements. */
static size_t find_key(const struct elements *kernel, const struct element *element)
{
    bool is_port = element->set == SET_PORTS || element->set == SET_INTERVALS;
    size_t i = 0;

    for (; i < elements_count(kernel); i++) {
        const struct element *other = elements_at(kernel, i);

        if (other->set == element->set && other->slot == element->slot &&
            (is_port ? other->port == element->port && other->protocol == element->protocol
                     : other->classid == element->classid) &&
            (set_layouts[element->set].value[0] != FIELD_NONE ||
             memcmp(other, element, sizeof(*element)) == 0)) {
            break;
        }
    }
    return i;
}

/* As the kernel does, the model refuses to delete a missing key and to add an existing one. */
static void differences_lead_to_the_wanted_state(void **state)
{
    struct elements kernel = {0};
    struct elements old = {0};
    struct elements difference = {0};

    (void)state;
    make_service(6);
    ports[1] = (struct service_port){
        .protocol = IPPROTO_UDP, .first = 53, .last = 53, .targets = targets, .n_targets = 6};
    service.n_ports = 2;
    for (int round = 0; round < 300; round++) {
        struct elements swapped = old;

        change_at_random();
        service_elements(draw(20) == 0 ? NULL : plan(), draw(2) == 0, &elements);
        elements_subtract(&old, &elements, &difference);
        for (size_t i = 0; i < elements_count(&difference); i++) {
            size_t place = find_key(&kernel, elements_at(&difference, i));

            assert_true(place < elements_count(&kernel));
            kernel.buffer.size -= sizeof(struct element);
            *elements_at(&kernel, place) = *elements_at(&kernel, elements_count(&kernel));
        }
        elements_clear(&difference);
        elements_subtract(&elements, &old, &difference);
        for (size_t i = 0; i < elements_count(&difference); i++) {
            assert_int_equal(find_key(&kernel, elements_at(&difference, i)),
                             elements_count(&kernel));
            elements_add(&kernel, elements_at(&difference, i));
        }
        elements_clear(&difference);
        elements_sort(&kernel);
        assert_int_equal(kernel.buffer.size, elements.buffer.size);
        assert_memory_equal(kernel.buffer.data, elements.buffer.data, kernel.buffer.size);
        old = elements;
        elements = swapped;
    }
    elements_close(&kernel);
    elements_close(&old);
    elements_close(&difference);
}

static int free_elements(void **state)
{
    (void)state;
    elements_close(&elements);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_service_has_few_elements),
        cmocka_unit_test(targets_are_traced_unless_checks_judge_them),
        cmocka_unit_test(a_range_is_split_into_intervals),
        cmocka_unit_test(weights_become_slots),
        cmocka_unit_test(the_slots_of_a_service_are_limited),
        cmocka_unit_test(affinity_moves_only_the_clients_of_a_failed_target),
        cmocka_unit_test(affinity_gives_each_target_its_share),
        cmocka_unit_test(affinity_moves_few_clients_for_a_new_target),
        cmocka_unit_test(affinity_ignores_the_target_port),
        cmocka_unit_test(flows_go_on_or_end),
        cmocka_unit_test(a_backend_keeps_its_connections_when_no_port_names_it),
        cmocka_unit_test(flows_to_other_ports_stay_unless_they_are_replies),
        cmocka_unit_test(a_host_is_usable_only_with_all_its_ports),
        cmocka_unit_test(backups_change_nothing_until_they_are_used),
        cmocka_unit_test(close_offline_ends_more_flows),
        cmocka_unit_test(a_dead_target_loses_its_flows_only_to_a_passing_one),
        cmocka_unit_test(the_return_of_another_target_needs_a_sweep_for_a_dead_one),
        cmocka_unit_test(allowed_subnets_become_elements),
        cmocka_unit_test(nested_subnets_count_once),
        cmocka_unit_test(an_unanswered_flow_ends_with_its_source),
        cmocka_unit_test(a_drain_stops_waiting_for_a_silent_client),
        cmocka_unit_test(a_drain_waits_for_a_client_that_is_idle_or_briefly_away),
        cmocka_unit_test(the_probes_of_a_drain_let_idle_flows_expire),
        cmocka_unit_test(idle_timeouts_are_rounded_up_to_few_values),
        cmocka_unit_test(each_timeout_object_is_declared_once),
        cmocka_unit_test(only_a_lost_target_needs_a_sweep),
        cmocka_unit_test(differences_lead_to_the_wanted_state),
    };

    return cmocka_run_group_tests_name("plan", tests, NULL, free_elements);
}
