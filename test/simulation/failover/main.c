/* Runs the simulation of the failover for a range of seeds. See README.md. */
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/clients.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/half_dead.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/orders.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/status.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/verdicts.h"
#include "test/simulation/failover/watch.h"
#include "test/simulation/failover/wire.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define TICK_MS       25 /* For the store, the faults and the rules. */
#define START_MS      2500
#define STATUS_MS     1000 /* Between two looks at a status that is still wrong. */
#define RESTLESS_MS   150000
#define LONG_QUIET_MS 35000 /* Longer than each timer of the protocol. */

struct options {
    uint64_t first_seed;
    uint64_t n_seeds;
    bool keeps_going;
};

static char crash_message[64];
static uint64_t tick_ms;
static uint64_t broken_ms; /* When a rule was last broken, within its time. */

static void on_fatal_signal(int number)
{
    ssize_t size = write(STDOUT_FILENO, crash_message, strlen(crash_message));

    (void)size;
    signal(number, SIG_DFL);
    raise(number);
}

static void on_commit(void)
{
    leader_note_commit();
    watch_note_commit();
}

static void tick(void)
{
    tick_ms += TICK_MS;
    lbtrafficd_tick();
    faults_tick();
    staging_tick();
    store_tick();
    bgp_tick();
    half_dead_tick();
    if (world.now_ms % 1000 == 0) {
        wire_ask();
    }
    if (!rules_check() || faults_are_changing()) {
        broken_ms = world.now_ms;
    }
}

static void run_for(unsigned ms)
{
    const uint64_t end_ms = world.now_ms + ms;

    while (!world.has_failed) {
        uint64_t due_ms = MIN(tick_ms, MIN(wire_due_ms(), clients_due_ms()));

        FOR_NODES(node) {
            uint64_t traffic_ms = process_due_ms(&node->lbtrafficd);
            uint64_t store_ms = process_due_ms(&node->lbstated);

            due_ms = MIN(due_ms, MIN(traffic_ms, store_ms));
        }
        if (due_ms > end_ms) {
            world.now_ms = end_ms;
            return;
        }
        world.now_ms = MAX(world.now_ms, due_ms);
        wire_deliver();
        clients_run();
        if (world.now_ms == tick_ms) {
            tick();
        }
        FOR_NODES(node) {
            process_run(&node->lbstated);
            process_run(&node->lbtrafficd);
        }
    }
}

/* Runs until the rules have held for some seconds, and the status is true. Each rule fails the run if that
 * takes too long. */
static void run_quietly(void)
{
    unsigned quiet_ms = random_percent(8) ? LONG_QUIET_MS : 1500 + random_below(5000);
    uint64_t start_ms = world.now_ms;

    broken_ms = world.now_ms;
    while (!world.has_failed) {
        bool is_quiet = world.now_ms >= broken_ms + quiet_ms;

        if (is_quiet && verdicts_check() && staging_check_status()) {
            return;
        }
        run_for(is_quiet ? STATUS_MS : 100);
        if (broken_ms > start_ms + RESTLESS_MS) {
            world_fail("no rest: rules are broken for a moment again and again");
        }
    }
}

static void pause_briefly(void)
{
    unsigned limit_ms = RANDOM_OF(50, 600, 600, 3000, 3000, 8000);

    run_for(random_below(limit_ms));
}

static void run_episode(void)
{
    for (unsigned n = 1 + random_below(5); n > 0 && !world.has_failed; n--) {
        unsigned choice = random_below(20);

        if (choice < 5) {
            orders_give_one();
        } else if (choice < 8 && rules_are_calm()) {
            faults_begin_harmless();
            break;
        } else if (choice < 14 || !faults_end_one()) {
            faults_begin_one();
        }
        if (n > 1) {
            pause_briefly();
        }
    }
    run_quietly();
}

static void pass_back_and_forth(void)
{
    for (unsigned n = 2 + random_below(6); n > 0 && !world.has_failed; n--) {
        const unsigned choice = random_below(10);

        staging_give_order();
        if (choice < 2) {
            run_episode();
        } else if (choice < 4) {
            pause_briefly();
        } else {
            run_quietly();
        }
    }
}

static void run_seed(uint64_t seed)
{
    snprintf(crash_message, sizeof crash_message, "seed %" PRIu64 ": crash: fatal signal\n", seed);
    world_reset(seed);
    tick_ms = world.now_ms;
    wire_reset();
    clients_reset();
    routes_reset();
    bgp_reset();
    store_reset(on_commit);
    leader_reset();
    status_reset();
    rules_reset();
    single_reset();
    lbtrafficd_delete_files();
    faults_reset();
    staging_reset();
    run_for(START_MS);
    /* A node that forgets the first target would choose it again, which no rule could notice. */
    backends.refuses_single = true;
    orders_create_records();
    run_for(START_MS);
    backends.refuses_single = false;
    if (random_percent(30)) {
        run_for(12000); /* Then the addresses must stay where they are. */
    }
    if (world.has_half_dead) {
        if (random_percent(25)) {
            half_dead_freeze_backend(run_for);
        }
        half_dead_run(run_for);
        run_quietly();
    }
    if (world.has_tied_links && !world.has_staging && random_percent(30)) {
        faults_unplug_without_stores(&world.nodes[0]);
        run_quietly();
    }
    if (world.has_staging) {
        pass_back_and_forth();
    } else if (world.has_moves) {
        orders_move_one();
        run_quietly();
    }
    if (world.loses_records) {
        faults_lose_records(run_for);
        run_quietly();
    }
    for (unsigned n = 1 + random_below(3); n > 0 && !world.has_failed; n--) {
        if (world.has_one_group) {
            faults_kill_stores();
        }
        run_episode();
    }
    while (!world.has_failed && faults_end_one()) {
        pause_briefly();
    }
    run_quietly();
    faults_power_off();
    half_dead_reset();
    staging_close();
}

static bool parse_number(const char *text, uint64_t *ret_number)
{
    char *end;

    errno = 0;
    *ret_number = strtoull(text, &end, 10);
    return text[0] >= '1' && text[0] <= '9' && *end == '\0' && errno == 0;
}

static bool parse_options(int argc, char **argv, struct options *options)
{
    static const struct option known[] = {
        {"seed", required_argument, NULL, 's'},
        {"seeds", required_argument, NULL, 'n'},
        {"trace", no_argument, NULL, 't'},
        {"frames", no_argument, NULL, 'f'},
        {"keep-going", no_argument, NULL, 'k'},
        {"single", no_argument, NULL, '1'},
        {"no-records", no_argument, NULL, 'r'},
        {"half-dead", no_argument, NULL, 'h'},
        {"no-connections", no_argument, NULL, 'c'},
        {"moves", no_argument, NULL, 'm'},
        {"staging", no_argument, NULL, 'g'},
        {"tied", no_argument, NULL, 'w'},
        {NULL, 0, NULL, 0},
    };
    bool is_valid = true;
    int option;

    world.has_connections = true;
    while (is_valid && (option = getopt_long(argc, argv, "", known, NULL)) != -1) {
        if (option == 's' || option == 'n') {
            is_valid =
                parse_number(optarg, option == 's' ? &options->first_seed : &options->n_seeds);
        }
        world.is_traced |= option == 't' || option == 'f';
        world.traces_frames |= option == 'f';
        world.has_single |= option == '1';
        world.loses_records |= option == 'r';
        world.has_half_dead |= option == 'h';
        world.has_moves |= option == 'm';
        world.has_staging |= option == 'g';
        world.has_tied_links |= option == 'w';
        world.has_connections &= option != 'c' && option != 'g';
        options->keeps_going |= option == 'k';
        is_valid &= option != '?';
    }
    return is_valid && optind == argc;
}

int main(int argc, char **argv)
{
    struct options options = {.first_seed = 1, .n_seeds = 1};
    uint64_t n_failed = 0;
    uint64_t n_run = 0;

    if (!parse_options(argc, argv, &options)) {
        fprintf(stderr,
                "Usage: %s [--seed FIRST] [--seeds COUNT] [--single] [--trace] [--frames] "
                "[--no-records] [--half-dead] [--no-connections] [--moves] [--staging] "
                "[--tied] [--keep-going]\n"
                "FIRST and COUNT are numbers from 1.\n",
                argv[0]);
        return 2;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    signal(SIGABRT, on_fatal_signal);
    signal(SIGSEGV, on_fatal_signal);
    for (; n_run < options.n_seeds && (n_failed == 0 || options.keeps_going); n_run++) {
        run_seed(options.first_seed + n_run);
        n_failed += world.has_failed;
    }
    world_print_counts();
    printf("%" PRIu64 " of %" PRIu64 " seeds hold\n", n_run - n_failed, n_run);
    return n_failed == 0 ? 0 : 1;
}
