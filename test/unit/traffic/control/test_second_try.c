/* When the second try starts its quick probes, on simulated time. Each address has one port. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/vip/vips.h"
#include "traffic/control/reactions/second_try.h"
#include "traffic/dataplane/nat/waiting_targets.h"
#include "traffic/probes/probe_once.h"

#include <netinet/in.h>
#include <string.h>

#define N_BALANCERS   20
#define N_TARGETS_MAX 300
#define TICK_MS       100
#define INTERVAL_MS   30000

enum conduct { ACCEPTS, REFUSES, DROPS };

/* A target, and its probe while that runs. */
struct probe_once {
    enum conduct conduct;
    bool is_waiting; /* Its clients wait. */
    enum target_condition verdict;
    unsigned n_probes;

    struct probe_once_options options; /* DONE is NULL while none runs. */
    enum conduct met;
    uint64_t end_ms;
};

struct balancer {
    struct vip vip;
    struct health health;
    uint64_t tenant; /* For make_balancer(). */
    struct service service;
    struct service_port port;
    struct target targets[N_TARGETS_MAX];
    struct service_check checks[N_TARGETS_MAX];
    struct probe_once backends[N_TARGETS_MAX];
};

static struct balancer balancers[N_BALANCERS];
static struct vips vips;
static uv_loop_t loop;
static uint64_t now_ms;
static uint32_t connect_ms;

uint64_t __wrap_uv_now(const uv_loop_t *of);
int __wrap_nfnetlink_open(struct mnl_socket **ret_socket, struct error *error);
int __wrap_waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                                void (*visit)(void *data, const struct waiting_target *waiting),
                                void *data, struct error *error);
struct probe_once *__wrap_probe_once_start(struct prober *prober,
                                           const struct probe_once_options *options);
void __wrap_probe_once_cancel(struct probe_once *probe);
void __wrap_health_set_verdict(struct health *health, size_t check, enum quick_probe_state verdict,
                               bool blames_listen);
uint32_t __wrap_health_get_connect_ms(const struct health *health, size_t check);

uint64_t __wrap_uv_now(const uv_loop_t *of)
{
    (void)of;
    return now_ms;
}

int __wrap_nfnetlink_open(struct mnl_socket **ret_socket, struct error *error)
{
    (void)error;
    *ret_socket = NULL;
    return ERROR_NONE;
}

int __wrap_waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                                void (*visit)(void *data, const struct waiting_target *waiting),
                                void *data, struct error *error)
{
    (void)socket;
    (void)is_direct;
    (void)error;
    for (struct balancer *each = balancers; each < balancers + N_BALANCERS; each++) {
        for (size_t i = 0; i < each->port.n_targets; i++) {
            if (each->backends[i].is_waiting) {
                visit(data, &(struct waiting_target){.address = each->service.address,
                                                     .port = 80,
                                                     .target = each->targets[i].address,
                                                     .target_port = 80,
                                                     .waited_ms = 2000});
            }
        }
    }
    return ERROR_NONE;
}

struct probe_once *__wrap_probe_once_start(struct prober *prober,
                                           const struct probe_once_options *options)
{
    const uint8_t *bytes = options->address.bytes;
    struct probe_once *backend = &balancers[bytes[1]].backends[bytes[2] << 8 | bytes[3]];

    (void)prober;
    assert_true(backend->options.done == NULL);
    backend->options = *options;
    backend->met = backend->conduct;
    backend->end_ms = now_ms + (backend->conduct == DROPS ? options->timeout_ms : connect_ms);
    backend->n_probes++;
    return backend;
}

void __wrap_probe_once_cancel(struct probe_once *probe)
{
    assert_true(probe->options.done != NULL);
    probe->options.done = NULL;
}

void __wrap_health_set_verdict(struct health *health, size_t check, enum quick_probe_state verdict,
                               bool blames_listen)
{
    assert_false(blames_listen);
    ((struct balancer *)health->data)->backends[check].verdict = quick_probe_condition(verdict);
}

uint32_t __wrap_health_get_connect_ms(const struct health *health, size_t check)
{
    (void)health;
    (void)check;
    return connect_ms;
}

/* Returns the backends. */
static struct probe_once *make_balancer(uint8_t number, size_t n_targets)
{
    static struct check_settings settings = {.interval_ms = INTERVAL_MS};
    struct balancer *lb = &balancers[number];
    const struct plan *plan;

    for (uint32_t i = 0; i < n_targets; i++) {
        const struct ip address = {4, {10, number, (uint8_t)(i >> 8), (uint8_t)i}};

        lb->targets[i] =
            (struct target){.state = TARGET_ACTIVE, .address = address, .weight = 1, .check = i};
        lb->checks[i] = (struct service_check){.address = address, .has_second_try = true};
    }
    lb->port = (struct service_port){.protocol = IPPROTO_TCP,
                                     .first = 80,
                                     .last = 80,
                                     .targets = lb->targets,
                                     .n_targets = n_targets};
    lb->service = (struct service){.address = {4, {192, 0, 2, number}},
                                   .ports = &lb->port,
                                   .n_ports = 1,
                                   .checks = lb->checks,
                                   .n_checks = n_targets,
                                   .settings = &settings,
                                   .n_settings = 1,
                                   .tenant = lb->tenant};
    plan = plan_ref(PLAN_OF(&lb->service));
    lb->health = (struct health){.service = plan->service,
                                 .conditions = plan->conditions,
                                 .prober = (void *)&loop,
                                 .data = lb};
    lb->vip = (struct vip){.vips = &vips, .health = &lb->health, .plan = plan};
    hash_table_add(&vips.table, &lb->vip.entry, &lb->service.address, sizeof(struct ip));
    return lb->backends;
}

static void end_probe(struct probe_once *backend)
{
    static const enum probe_cause causes[] = {CAUSE_NONE, CAUSE_REFUSED, CAUSE_TIMEOUT};
    const struct probe_once_options options = backend->options;

    backend->options.done = NULL;
    options.done(options.data, backend->met == ACCEPTS ? PROBE_ANSWERED : PROBE_DOWN,
                 (struct probe_reason){.cause = causes[backend->met]});
}

static void fire(uv_handle_t *timer, void *data)
{
    (void)data;
    ((uv_timer_t *)timer)->timer_cb((uv_timer_t *)timer);
}

/* Lets 10 ms pass. */
static void step(void)
{
    now_ms += 10;
    for (struct balancer *each = balancers; each < balancers + N_BALANCERS; each++) {
        for (size_t i = 0; i < each->port.n_targets; i++) {
            if (each->backends[i].options.done != NULL && each->backends[i].end_ms <= now_ms) {
                end_probe(&each->backends[i]);
            }
        }
    }
    if (now_ms % TICK_MS == 0) {
        uv_walk(&loop, fire, NULL);
    }
}

static void run_for(uint64_t duration_ms)
{
    for (const uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms;) {
        step();
    }
}

static void behave(struct probe_once *backend, enum conduct conduct)
{
    backend->conduct = conduct;
    backend->is_waiting = conduct != ACCEPTS;
}

/* Returns the time until BACKEND has VERDICT. */
static uint64_t await_verdict(const struct probe_once *backend, enum target_condition verdict)
{
    const uint64_t start_ms = now_ms;

    while (backend->verdict != verdict) {
        assert_true(now_ms - start_ms < 60000);
        step();
    }
    return now_ms - start_ms;
}

static int set_up(void **state)
{
    static struct node_rules rules;
    struct error error;

    (void)state;
    memset(balancers, 0, sizeof balancers);
    now_ms = 0;
    connect_ms = 10;
    assert_int_equal(uv_loop_init(&loop), 0);
    vips = (struct vips){.loop = &loop, .rules = &rules, .n_in_state[VIP_HOLDER] = 1};
    return second_try_open(&vips, &vips.second_try, &error);
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_BALANCERS; i++) {
        second_try_forget(&balancers[i].vip);
        plan_unref(balancers[i].vip.plan);
    }
    second_try_close(vips.second_try);
    hash_table_close(&vips.table);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

static struct probe_once *make_silent_many_targets(uint8_t number, size_t n_targets)
{
    struct probe_once *many_targets = make_balancer(number, n_targets);

    for (size_t i = 0; i < n_targets; i++) {
        behave(&many_targets[i], DROPS);
    }
    return many_targets;
}

static void an_address_has_a_limit_of_suspects(void **state)
{
    const struct probe_once *many_targets = make_silent_many_targets(0, N_TARGETS_MAX);
    size_t n_probed = 0;
    size_t n_silent = 0;

    (void)state;
    run_for(5000);
    for (size_t i = 0; i < N_TARGETS_MAX; i++) {
        n_probed += many_targets[i].n_probes > 0;
        n_silent += condition_is_silent(many_targets[i].verdict);
    }
    assert_int_equal(n_probed, SECOND_TRY_SUSPECTS_MAX);
    assert_int_equal(n_silent, SECOND_TRY_SUSPECTS_MAX);
}

/* The probes of the many targets take 800 ms each, so they reach the limits of starts and of running probes. */
static void expect_no_delay_beside_many_targets(void)
{
    struct probe_once *other = make_balancer(1, 2);

    connect_ms = 200;
    while (now_ms < 10000) {
        behave(other, REFUSES);
        assert_in_range(await_verdict(other, CONDITION_REFUSING), 0, TICK_MS + connect_ms);
        behave(other, ACCEPTS);
        assert_in_range(await_verdict(other, CONDITION_UNKNOWN), 0, 500 + 2 * TICK_MS + connect_ms);
        run_for(500 + TICK_MS);
    }
}

static void many_suspects_delay_no_other_address(void **state)
{
    (void)state;
    make_silent_many_targets(0, N_TARGETS_MAX);
    expect_no_delay_beside_many_targets();
}

/* Each of the tenant's addresses stays within the share of an address. */
static void many_addresses_of_a_tenant_delay_no_other_address(void **state)
{
    (void)state;
    for (uint8_t number = 2; number < N_BALANCERS; number++) {
        balancers[number].tenant = 1;
        make_silent_many_targets(number, 16);
    }
    expect_no_delay_beside_many_targets();
}

/* Each backend stops when the other is back, at any time between that one's probes. */
static void a_rolling_restart_always_leaves_a_target(void **state)
{
    struct probe_once *pair = make_balancer(0, 2);

    (void)state;
    for (unsigned turn = 0; turn < 20; turn++) {
        const uint64_t end_ms = now_ms + 1500 + 50 * turn;
        struct probe_once *stopped = &pair[turn % 2];
        struct probe_once *back = &pair[1 - turn % 2];

        behave(back, ACCEPTS);
        behave(stopped, REFUSES);
        while (now_ms < end_ms) {
            step();
            assert_true(stopped->verdict == CONDITION_UNKNOWN ||
                        back->verdict == CONDITION_UNKNOWN);
        }
        assert_int_equal(stopped->verdict, CONDITION_REFUSING);
    }
}

/* A lone client has met only one of them. */
static void all_dead_targets_are_known_before_the_second_syn(void **state)
{
    struct probe_once *all = make_balancer(0, 3);

    (void)state;
    behave(&all[0], REFUSES);
    all[1].conduct = all[2].conduct = REFUSES;
    run_for(900);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(all[i].verdict, CONDITION_REFUSING);
    }
}

/* The target may refuse because it gets too many connections. */
static void the_probes_of_a_failing_target_back_off_to_the_interval(void **state)
{
    struct probe_once *backend = make_balancer(0, 2);
    unsigned n_before;

    (void)state;
    *backend = (struct probe_once){.conduct = REFUSES, .is_waiting = true};
    run_for(3000);
    assert_in_range(backend->n_probes, 5, 6);
    run_for(2 * INTERVAL_MS);
    n_before = backend->n_probes;
    run_for(10 * INTERVAL_MS);
    assert_in_range(backend->n_probes - n_before, 9, 10);
    backend->conduct = ACCEPTS;
    assert_int_equal(backend->verdict, CONDITION_REFUSING);
    run_for(INTERVAL_MS + 1000);
    assert_int_equal(backend->verdict, CONDITION_UNKNOWN);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_address_has_a_limit_of_suspects),
        TEST(many_suspects_delay_no_other_address),
        TEST(many_addresses_of_a_tenant_delay_no_other_address),
        TEST(the_probes_of_a_failing_target_back_off_to_the_interval),
        TEST(a_rolling_restart_always_leaves_a_target),
        TEST(all_dead_targets_are_known_before_the_second_syn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
