/* The controller of least connections, with its real schedule and slots, against three simulated servers.
 * Each case has fixed seeds, and runs with random choice, too. The argument --verbose prints the figures. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/model/balance/share_schedule.h"
#include "traffic/model/plan/shares.h"
#include "traffic/model/balance/slots.h"

#include <math.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define N_TARGETS     3
#define N_WORKERS_MAX 16
#define TICK_MS       50
#define TICK_S        (TICK_MS / 1000.0)
#define N_TICKS_MAX   80000
#define PATIENCE_S    5 /* Of a client that waits for a worker. */
#define REFUSAL_S     0.0005

/* A closed connection keeps its flow so long, and reading a flow takes so long. */
#define TIME_WAIT_S  63
#define FLOW_COST_MS 0.003

#define N_OF(ARRAY) (sizeof(ARRAY) / sizeof((ARRAY)[0]))

struct scenario {
    double rate;        /* New connections a second. */
    double length_s;    /* Their mean length, without the wait for a worker. */
    bool is_constant;   /* All have that length. Otherwise the lengths are exponential. */
    unsigned burst_s;   /* Not 0: the connections of so many seconds come at once. */
    unsigned n_workers; /* Of each server. 0: no client waits. */
    bool has_slow;      /* The last server takes three times as long, once readings are rarest. */
    bool has_broken;    /* From then on, the last server closes each connection at once. */
};

/* Of the last two thirds of a run. */
struct result {
    double
        imbalance; /* The root mean square of each target's distance from the mean open connections. */
    double swing; /* The standard deviation of the last target's share. */
    double share; /* Its mean. */
    double wait_s;
    unsigned n_failed;
};

struct server {
    struct target_count count;
    double free_s[N_WORKERS_MAX];
    uint32_t n_ending[N_TICKS_MAX];
};

static struct {
    struct scenario scenario;
    unsigned short seed[3];
    struct target targets[N_TARGETS];
    struct service_port port;
    struct service service;
    struct server servers[N_TARGETS];
    uint32_t slots[SLOTS_MAX];
    uint32_t n_slots;

    struct plan *plan;
    struct shares *shares;
    struct share_schedule schedule;
    uint64_t due_ms;
    bool is_reading;
    bool awaits_burst;
    unsigned n_events; /* That wait in the socket. */
    struct target_count read[N_TARGETS];
    struct result sums;
} world;

static const double rates[] = {1, 5, 20, 100, 1000, 5000};
static bool is_verbose;

static double draw_exponential(double mean)
{
    return -mean * log(1 - erand48(world.seed));
}

static void load_slots(void)
{
    const struct spread spread = slots_spread(world.plan, &world.port);
    const struct picker picker = picker_get(slots_choose_picker(&spread));

    slots_fill(&spread, picker, world.slots);
    world.n_slots = picker.n_slots;
}

static void begin(struct scenario scenario, enum balance balance, unsigned short seed)
{
    memset(&world, 0, sizeof world);
    world.scenario = scenario;
    world.seed[1] = seed;
    for (uint8_t i = 0; i < N_TARGETS; i++) {
        world.targets[i] = (struct target){.address = {4, {10, 0, 0, i}}, .weight = 1};
    }
    world.port = (struct service_port){.protocol = IPPROTO_TCP,
                                       .balance = (uint8_t)balance,
                                       .targets = world.targets,
                                       .n_targets = N_TARGETS};
    world.service = (struct service){.ports = &world.port, .n_ports = 1};
    world.plan = PLAN_OF(&world.service);
    world.shares = shares_follow(NULL, world.plan, NULL, true, 0);
    load_slots();
}

/* Returns when the client leaves. */
static double wait_for_worker(struct server *server, double now_s, double length_s)
{
    double *first = server->free_s;

    for (size_t i = 1; i < world.scenario.n_workers; i++) {
        first = server->free_s[i] < *first ? &server->free_s[i] : first;
    }
    world.sums.wait_s += fmax(*first - now_s, 0);
    if (*first > now_s + fmax(PATIENCE_S, 10 * world.scenario.length_s)) {
        world.sums.n_failed++;
        return *first;
    }
    *first = fmax(*first, now_s) + length_s;
    return *first;
}

static void connect_client(double now_s)
{
    const struct scenario *scenario = &world.scenario;
    const uint32_t index = world.slots[(size_t)(erand48(world.seed) * world.n_slots)];
    const bool differs = index == N_TARGETS - 1 && now_s > TIME_WAIT_S;
    const double mean_s = differs && scenario->has_broken
                              ? REFUSAL_S
                              : scenario->length_s * (differs && scenario->has_slow ? 3 : 1);
    const double length_s = scenario->is_constant ? mean_s : draw_exponential(mean_s);
    struct server *server = &world.servers[index];
    const double end_s =
        scenario->n_workers == 0 ? now_s + length_s : wait_for_worker(server, now_s, length_s);

    server->count.n_total++;
    server->count.n_open++;
    world.n_events += world.plan->is_long_lived[0];
    if (end_s / TICK_S < N_TICKS_MAX) {
        server->n_ending[(size_t)(end_s / TICK_S)]++;
    }
}

static void close_connections(struct server *server, uint32_t n)
{
    server->count.n_open -= n;
    world.n_events += world.plan->is_long_lived[0] ? n : 0;
}

static struct target_count count_target(const void *data, const struct service *service,
                                        const struct service_port *port,
                                        const struct target *target)
{
    (void)data;
    (void)service;
    return world.read[target - port->targets];
}

static void read_counts(void)
{
    for (size_t i = 0; i < N_TARGETS; i++) {
        world.read[i] = world.servers[i].count;
    }
}

static bool has_burst(void)
{
    bool has = false;

    for (; world.n_events > 0; world.n_events--) {
        has |= shares_note_event(world.shares, world.port.first);
    }
    return has;
}

/* True: the weights have changed. */
static bool set_weights(uint64_t now_ms)
{
    struct plan *before = plan_copy(world.plan);
    bool has_changed;

    shares_set_weights(world.shares, world.plan, now_ms);
    has_changed = plan_compare(before, world.plan) != PLAN_SAME;
    plan_unref(before);
    return has_changed;
}

static bool is_due(uint64_t now_ms)
{
    if (world.is_reading) {
        return now_ms >= world.due_ms;
    }
    read_counts();
    return (now_ms >= world.due_ms && now_ms >= world.schedule.next_reading_ms) ||
           (world.awaits_burst && has_burst());
}

/* The counts are those of a reading's start, and the weights change at least a tick later. */
static void run_controller(uint64_t now_ms)
{
    const double n_flows = world.scenario.rate * fmin((double)now_ms / 1000, TIME_WAIT_S);
    const uint64_t cost_ms = (uint64_t)(n_flows * FLOW_COST_MS);
    struct shares_reading reading = {.time_ms = now_ms - cost_ms, .count = count_target};
    size_t n_slots = 0;

    if (world.shares == NULL || !is_due(now_ms)) {
        return;
    }
    world.is_reading = !world.is_reading;
    if (world.is_reading) {
        world.due_ms = now_ms + cost_ms;
        return;
    }
    reading.period_ms = share_schedule_note_reading(&world.schedule, cost_ms, now_ms);
    shares_observe(world.shares, &reading);
    if (set_weights(now_ms)) {
        load_slots();
        n_slots = world.n_slots;
    }
    world.due_ms = now_ms + share_schedule_end_round(&world.schedule, n_slots, now_ms);
    world.awaits_burst = share_schedule_allows_burst(&world.schedule, now_ms);
}

static double get_squared_imbalance(void)
{
    double mean = 0;
    double sum = 0;

    for (size_t i = 0; i < N_TARGETS; i++) {
        mean += (double)world.servers[i].count.n_open / N_TARGETS;
    }
    for (size_t i = 0; i < N_TARGETS; i++) {
        sum += pow((double)world.servers[i].count.n_open - mean, 2);
    }
    return sum / N_TARGETS;
}

static double get_last_share(void)
{
    double sum = 0;

    for (size_t i = 0; i < N_TARGETS; i++) {
        sum += plan_weight(world.plan, &world.plan->service->ports->targets[i]);
    }
    return plan_weight(world.plan, &world.plan->service->ports->targets[N_TARGETS - 1]) / sum;
}

static struct result run(struct scenario scenario, enum balance balance)
{
    const size_t n_ticks = (size_t)(fmax(300, 3600 / sqrt(scenario.rate)) / TICK_S);
    const size_t first_tick = n_ticks / 3;
    const double n_measured = (double)(n_ticks - first_tick);
    double mean_share = 0;
    double next_s = 0;

    begin(scenario, balance, 1);
    for (size_t tick = 0; tick < n_ticks; tick++) {
        const bool has_clients =
            scenario.burst_s == 0 || tick * TICK_MS % (scenario.burst_s * (size_t)1000) == 0;

        if (tick == first_tick) {
            world.sums = (struct result){0};
            mean_share = 0;
        }
        while (has_clients && next_s < (double)(tick + 1) * TICK_S) {
            connect_client(fmax(next_s, (double)tick * TICK_S));
            next_s += draw_exponential(1 / scenario.rate);
        }
        for (size_t i = 0; i < N_TARGETS; i++) {
            close_connections(&world.servers[i], world.servers[i].n_ending[tick]);
        }
        run_controller((tick + 1) * TICK_MS);
        world.sums.imbalance += get_squared_imbalance() / n_measured;
        world.sums.swing += pow(get_last_share(), 2) / n_measured;
        mean_share += get_last_share() / n_measured;
    }
    shares_free(world.shares);
    return (struct result){.imbalance = sqrt(world.sums.imbalance),
                           .swing = sqrt(fmax(world.sums.swing - mean_share * mean_share, 0)),
                           .share = mean_share,
                           .wait_s = world.sums.wait_s / (n_measured * TICK_S * scenario.rate),
                           .n_failed = world.sums.n_failed};
}

static struct result compare(struct scenario scenario, struct result *ret_random)
{
    const struct result ours = run(scenario, BALANCE_LEAST_CONNECTIONS);

    *ret_random = run(scenario, BALANCE_RANDOM);
    if (is_verbose) {
        print_message(
            "%4.0f/s of %6.3f s: share %.2f, swing %.3f; beside random: imbalance %.1f, %.1f; "
            "wait %.4f s, %.4f s; failed %u, %u\n",
            scenario.rate, scenario.length_s, ours.share, ours.swing, ours.imbalance,
            ret_random->imbalance, ours.wait_s, ret_random->wait_s, ours.n_failed,
            ret_random->n_failed);
    }
    return ours;
}

/* Random choice has no feedback, so its imbalance is pure chance. An oscillation would add to it, and
 * shares that go from none to all would swing by 0.47. Constant lengths are the hardest case, because each
 * correction comes back when its connections end. */
static void equal_servers_do_not_oscillate(void **state)
{
    static const double lengths_s[] = {0.02, 0.5, 5, 40};
    struct result random;

    (void)state;
    for (size_t i = 0; i < N_OF(rates); i++) {
        for (size_t k = 0; k < N_OF(lengths_s); k++) {
            const struct result ours = compare(
                (struct scenario){.rate = rates[i], .length_s = lengths_s[k], .is_constant = true},
                &random);
            const double slot = rates[i] * lengths_s[k] / 64;

            assert_true(ours.imbalance < 1.25 * random.imbalance + slot);
            assert_true(ours.swing < 0.2);
        }
    }
}

static void bursts_do_not_oscillate(void **state)
{
    struct result random;

    (void)state;
    for (size_t i = 0; i < N_OF(rates); i++) {
        const struct result ours =
            compare((struct scenario){.rate = rates[i], .length_s = 20, .burst_s = 10}, &random);
        const double slot = rates[i] * 20 / 64;

        assert_true(ours.imbalance < 1.25 * random.imbalance + slot);
    }
}

/* LOAD is a part of what three servers of full speed can do. */
static struct scenario with_workers(double rate, double load, bool has_slow)
{
    const unsigned n_workers = rate < 1000 ? 4 : N_WORKERS_MAX;

    return (struct scenario){.rate = rate,
                             .length_s = load * N_TARGETS * n_workers / rate,
                             .n_workers = n_workers,
                             .has_slow = has_slow};
}

/* At the lowest rate, a few very long requests can keep the next one waiting too long. */
static void a_slow_server_is_relieved(void **state)
{
    struct result random;

    (void)state;
    for (size_t i = 0; i < N_OF(rates); i++) {
        const struct result ours = compare(with_workers(rates[i], 0.6, true), &random);

        assert_true(random.n_failed > 100);
        assert_true(ours.n_failed <= (i == 0 ? random.n_failed / 50 : 0));
        assert_true(ours.wait_s < random.wait_s / 5);
        assert_true(ours.swing < 0.2);
    }
}

static void a_broken_server_does_not_attract_the_clients(void **state)
{
    struct result random;

    (void)state;
    for (size_t i = 0; i < N_OF(rates); i++) {
        const struct result ours = compare(
            (struct scenario){.rate = rates[i], .length_s = 5, .has_broken = true}, &random);

        assert_true(ours.share < 0.45);
    }
}

/* At high rates the readings are too rare to help, and three targets can't share 64 slots evenly. */
static void busy_servers_do_not_oscillate(void **state)
{
    struct result random;

    (void)state;
    for (size_t i = 0; i < N_OF(rates); i++) {
        const struct result ours = compare(with_workers(rates[i], 0.85, false), &random);

        assert_true(ours.wait_s < (rates[i] <= 100 ? 1 : 1.2) * random.wait_s);
    }
}

/* The last server loses its 100 connections, and they come again from DELAY_MS later. SEED also chooses the
 * moment between two readings. Returns how many that server gets. */
static uint64_t reconnect_pool(double rate, unsigned delay_ms, unsigned short seed)
{
    const unsigned step_ms = 5;
    const unsigned loss_ms = 1000 + step_ms * seed;
    unsigned n_opened = 0;

    begin((struct scenario){.length_s = INFINITY, .is_constant = true}, BALANCE_LEAST_CONNECTIONS,
          seed);
    for (size_t i = 0; i < N_TARGETS; i++) {
        world.servers[i].count.n_open = 100;
    }
    for (unsigned now_ms = 0; n_opened < 100; now_ms += step_ms) {
        run_controller(now_ms);
        if (now_ms == loss_ms) {
            close_connections(&world.servers[N_TARGETS - 1], 100);
        }
        for (; n_opened < fmin(100, ((double)now_ms - loss_ms - delay_ms) / 1000 * rate);
             n_opened++) {
            connect_client(0);
        }
    }
    shares_free(world.shares);
    return world.servers[N_TARGETS - 1].count.n_open;
}

static void check_pool(double rate, unsigned delay_ms)
{
    const unsigned n_runs = 50;
    uint64_t least = UINT64_MAX;
    uint64_t sum = 0;

    for (unsigned short seed = 1; seed <= n_runs; seed++) {
        const uint64_t n = reconnect_pool(rate, delay_ms, seed);

        least = n < least ? n : least;
        sum += n;
    }
    if (is_verbose) {
        print_message("%4.0f/s after %4u ms: at least %u, %u on average\n", rate, delay_ms,
                      (unsigned)least, (unsigned)(sum / n_runs));
    }
    assert_in_range(least, 85, 100);
}

/* Without a delay, the connections of the first 5 to 10 ms are spread as before the loss. */
static void a_pool_becomes_even(void **state)
{
    static const double pool_rates[] = {1, 20, 50, 100, 200, 300, 500, 1000, 2000, 5000};

    (void)state;
    for (size_t i = 0; i < N_OF(pool_rates); i++) {
        check_pool(pool_rates[i], 2000);
        if (pool_rates[i] <= 2000) {
            check_pool(pool_rates[i], 0);
        }
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_servers_do_not_oscillate),
        cmocka_unit_test(bursts_do_not_oscillate),
        cmocka_unit_test(a_slow_server_is_relieved),
        cmocka_unit_test(a_broken_server_does_not_attract_the_clients),
        cmocka_unit_test(busy_servers_do_not_oscillate),
        cmocka_unit_test(a_pool_becomes_even),
    };

    is_verbose = argc == 2 && strcmp(argv[1], "--verbose") == 0;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
