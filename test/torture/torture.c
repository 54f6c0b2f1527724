/* torture: breaks a cluster under load, and checks that its clients noticed nothing but
 * pauses. README.md says how to read what it tells. */
#include "test/torture/check.h"
#include "test/torture/client.h"
#include "test/torture/damage.h"
#include "test/torture/fault_kinds.h"
#include "test/torture/options.h"
#include "test/torture/others.h"
#include "test/torture/report.h"
#include "test/torture/services.h"
#include "test/torture/watcher.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CONVERGE_MS   300000
#define OTHERS_MIN    50 /* For the faults that need some. */
#define DISK_MB       1024
#define WINDOW_OPS    300000 /* A window ends early then: each takes some 300 bytes. */
#define OBSERVER      OPTIONS_CLIENTS_MAX
#define NO_TIME_LIMIT (INT64_MAX / 2)

struct run {
    const struct options *options;
    struct nodes nodes;
    struct client_plan plan;
    struct client clients[OPTIONS_CLIENTS_MAX + 1]; /* The last one is the observer. */
    struct watcher watchers[HISTORY_WATCHERS_MAX];
    struct history history; /* Of one window. */
    struct services services;
    struct report report;
    struct lease_report leases;
    struct check_report violations;
};

static struct faults faults;

static void on_signal(int number)
{
    (void)number;
    atomic_store(&faults.ended, true);
}

/* A long run that is asked to end is judged by what it did. */
static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
}

/* -- One window --------------------------------------------------------------- */

/* The records as all nodes have them, judged with all that happened before. */
static void note_final_state(struct run *run)
{
    struct client *observer = &run->clients[OBSERVER];

    client_close(observer);
    if (!client_wait_converged(&run->plan, CONVERGE_MS)) {
        fault_wrong(&faults, "the nodes still differ after %d ms without a fault", CONVERGE_MS);
    }
    client_note_state(observer, 1, HISTORY_LIST);
    for (unsigned k = 1; k <= run->nodes.n_nodes; k++) {
        client_note_state(observer, k, HISTORY_FINAL);
    }
}

/* All clients and services under faults, until END_US. */
static int run_clients(struct run *run, int64_t end_us)
{
    unsigned n_started = 0;
    int rv = services_start(&run->services);

    atomic_store(&run->plan.finished, false);
    atomic_store(&run->plan.n_operations, 0);
    while (rv == 0 && n_started < run->options->clients) {
        rv = client_start(&run->clients[n_started]);
        n_started += rv == 0;
    }
    if (rv == 0) {
        rv = faults_run(&faults, end_us, WINDOW_OPS);
    }
    atomic_store(&run->plan.finished, true);
    services_stop(&run->services);
    for (unsigned i = 0; i < n_started; i++) {
        client_join(&run->clients[i]);
    }
    if (rv == 0) {
        note_final_state(run);
    }
    for (unsigned i = 0; i <= OBSERVER; i++) {
        history_move(&run->history, &run->clients[i].history);
    }
    return rv;
}

/* The same while the watchers follow the records. */
static int run_watched(struct run *run, int64_t end_us)
{
    unsigned n_started = 0;
    int64_t last_revision;
    int rv = 0;

    while (rv == 0 && n_started < run->options->watchers) {
        rv = watcher_start(&run->watchers[n_started]);
        n_started += rv == 0;
    }
    if (rv == 0) {
        rv = run_clients(run, end_us);
    }
    last_revision = rv == 0 ? history_last_revision(&run->history) : 0;
    for (unsigned i = 0; i < n_started; i++) {
        watcher_stop(&run->watchers[i], last_revision);
        history_move(&run->history, &run->watchers[i].history);
    }
    return rv;
}

static int write_history(const struct run *run)
{
    char path[NODES_PATH_SIZE + 16];
    FILE *file;
    int rv;

    snprintf(path, sizeof path, "%s/history.jsonl", run->nodes.dir);
    file = fopen(path, "we");
    rv = file == NULL ? -1 : history_write(file, &run->history);
    if (file == NULL || fclose(file) != 0) {
        fprintf(stderr, "torture: can't write %s: %s\n", path, strerror(errno));
        rv = -1;
    }
    return rv;
}

/* Begins with records that aren't there, and a history of nothing but what may still come. What was
 * noted is judged even if the run breaks off: it may say why. Returns an exit code. */
static int run_window(struct run *run, int64_t end_us)
{
    size_t n_spans = faults.n_spans;
    int64_t start_us;
    int status;

    check_begin_window(&run->history, nodes_now_us());
    if (client_prepare(&run->plan) != 0) {
        return EXIT_CANT_RUN;
    }
    start_us = nodes_now_us();
    status = run_watched(run, end_us) == 0 ? EXIT_SUCCESS : EXIT_CANT_RUN;
    report_add(&run->report, &run->history, start_us, nodes_now_us(),
               n_spans < faults.n_spans ? &faults.spans[n_spans] : NULL, faults.n_spans - n_spans);
    if (write_history(run) != 0 || services_write_history(&run->services) != 0) {
        status = EXIT_CANT_RUN;
    }
    if (!check_history(&run->history, &run->violations)) {
        check_print(stdout, &run->violations);
        status = EXIT_FAILURE;
    }
    if (!check_leases(&run->services.history, &run->leases, stdout)) {
        status = EXIT_FAILURE;
    }
    report_add_counts(&run->report, run->violations.counts);
    return status;
}

/* -- The run ------------------------------------------------------------------ */

/* One window after the other, until one is wrong. */
static int run_windows(struct run *run)
{
    const struct options *o = run->options;
    bool kills_leaders = o->leader_kills > 0;
    unsigned n_others =
        faults_have(&faults, FAULT_WITH_OTHERS) && o->others == 0 ? OTHERS_MIN : o->others;
    int status = EXIT_SUCCESS;
    int64_t end_us;

    for (unsigned i = 0; i < o->clients; i++) {
        client_init(&run->clients[i], &run->plan, i);
    }
    client_init(&run->clients[OBSERVER], &run->plan, OBSERVER);
    services_init(&run->services, &run->plan, o->ttl_s);
    for (unsigned i = 0; i < o->watchers; i++) {
        watcher_init(&run->watchers[i], &run->plan, i);
    }
    if (n_others > 0 && (client_prepare(&run->plan) != 0 ||
                         others_create(&faults.others, &run->nodes, n_others) != 0)) {
        return EXIT_CANT_RUN;
    }
    end_us = kills_leaders ? NO_TIME_LIMIT : nodes_now_us() + o->time_s * INT64_C(1000000);
    while (status == EXIT_SUCCESS && nodes_now_us() < end_us && !atomic_load(&faults.ended) &&
           (!kills_leaders || faults.leader_kills > 0)) {
        int64_t window_end_us = nodes_now_us() + o->window_s * INT64_C(1000000);

        status = run_window(run, window_end_us < end_us ? window_end_us : end_us);
    }
    if (status == EXIT_SUCCESS && nodes_verify(&run->nodes) != 0) {
        fault_wrong(&faults, "lbctl cluster verify fails at the end of the run");
    } else if (status == EXIT_SUCCESS && faults_have(&faults, FAULT_OF_DAMAGE)) {
        damage_restart_all(&faults);
    }
    return status;
}

static void print_excuses(const struct nodes *nodes)
{
    static const char *const names[NODES_EXCUSES] = {
        [EXCUSE_RESTART] = "503 of a node that was stopped or started",
        [EXCUSE_REMOVED] = "unknown outcomes of a node that was removed",
        [EXCUSE_FULL_DISK] = "507 while a disk was full",
        [EXCUSE_REWOUND] = "local reads of a node that was replaced, was damaged or lost its power",
        [EXCUSE_WATCHER] = "503 to a watcher",
        [EXCUSE_DAMAGED] = "answers of a node with damaged memory, before it passed its check",
        [EXCUSE_RELAYED] = "answers that a follower may have relayed from such a leader",
        [EXCUSE_FLOOD] = "410 or reset for a watcher that was behind large writes",
    };

    for (size_t i = 0; i < NODES_EXCUSES; i++) {
        printf("excused: %s: %u\n", names[i], atomic_load(&nodes->n_excuses[i]));
    }
}

/* Prints the numbers, and what STATUS is after all of them. */
static int conclude(struct run *run, int status)
{
    report_print(stdout, &run->report);
    printf(
        "leases: %zu renewals; %zu removals; %zu backends that stayed for longer than their ttl\n",
        run->leases.n_renewals, run->leases.n_removals, run->leases.n_outlasted);
    print_excuses(&run->nodes);
    if (faults_have(&faults, FAULT_OF_DAMAGE)) {
        damage_print(&faults);
    }
    if (faults.n_refused > 0) {
        printf("evacuations that the cluster refused: %u\n", faults.n_refused);
    }
    if (faults.deaths.n_failed > 0) {
        printf("daemons that ended by themselves, with an error: %u; the reasons are above\n",
               faults.deaths.n_failed);
    }
    if (faults.deaths.n_died > 0 || faults.n_wrong > 0) {
        printf("daemons that died of a signal that nobody sent: %u; other wrong things: %u\n",
               faults.deaths.n_died, faults.n_wrong);
        return EXIT_FAILURE;
    }
    if (status == EXIT_SUCCESS && faults.n_impossible == 0 &&
        !report_has_steps(stdout, &run->report, run->options, faults.n_refused)) {
        return EXIT_FAILURE;
    }
    if (status == EXIT_SUCCESS && !report_is_enough(stdout, &run->report, run->options)) {
        return EXIT_TOO_FEW;
    }
    if (status == EXIT_SUCCESS && run->options->ttl_s > 0 && run->leases.n_renewals == 0) {
        printf("too few leases were checked: no renewal was acknowledged\n");
        return EXIT_TOO_FEW;
    }
    if (status == EXIT_SUCCESS && faults.n_impossible > 0) {
        printf("no rule was broken, but this machine can't do %u of the chosen kinds of faults\n",
               faults.n_impossible);
        return EXIT_TOO_FEW;
    }
    if (status == EXIT_SUCCESS) {
        printf("all rules hold\n");
    }
    return status;
}

/* Does without the names that this machine doesn't allow. */
static int start_with_disks(const struct options *o, struct nodes *nodes, const char *dir,
                            unsigned disk_mb)
{
    bool names = faults_have(&faults, FAULT_OF_NAMES);
    int rv = nodes_start(nodes, dir, o->start, disk_mb, names);

    return rv == NODES_CANNOT && names ? nodes_start(nodes, dir, o->start, disk_mb, false) : rv;
}

/* Without disks of their own if it isn't said that there must be some. */
static int start_nodes(const struct options *o, struct nodes *nodes, const char *dir)
{
    int rv;

    if (o->disk_mb != OPTIONS_DISK_AUTO) {
        return start_with_disks(o, nodes, dir, o->disk_mb) == 0 ? 0 : -1;
    }
    rv = start_with_disks(o, nodes, dir, faults_have(&faults, FAULT_OF_DISK) ? DISK_MB : 0);
    return rv == NODES_CANNOT ? start_with_disks(o, nodes, dir, 0) : rv;
}

static void remove_dir(const char *dir)
{
    const char *const argv[] = {"rm", "-rf", dir, NULL};

    nodes_run(argv);
}

int main(int argc, char **argv)
{
    static struct run run = {.plan.working = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP};
    char made_dir[] = "/tmp/lbstate-torture-XXXXXX";
    struct options o;
    int status;

    options_read(argc, argv, &o);
    run.options = &o;
    run.plan.nodes = &run.nodes;
    run.plan.seed = o.seed;
    run.plan.n_keys = o.keys;
    run.plan.keyed_percent = o.keyed_percent;
    run.plan.transaction_percent = o.transaction_percent;
    run.plan.timeout_ms = (int)o.timeout_ms;
    run.plan.pace_ms = o.pace_ms;
    run.plan.run = (uint64_t)time(NULL) << 20 | ((uint64_t)getpid() & 0xfffff);
    if (faults_init(&faults, &run.plan, o.leader_kills > 0 ? "none" : o.faults) != 0) {
        return EXIT_USAGE;
    }
    faults.leader_kills = o.leader_kills;
    faults.calm_ms = o.calm_ms;
    faults.lag_entries = o.lag_entries;
    catch_signals();
    json_object_seed(0); /* Not from several threads at once. */
    setvbuf(stdout, NULL, _IOLBF, 0);
    printf("seed %" PRIu64 "\n", o.seed);
    if (o.dir == NULL && mkdtemp(made_dir) == NULL) {
        fprintf(stderr, "torture: can't make a directory: %s\n", strerror(errno));
        return EXIT_CANT_RUN;
    }
    if ((o.start > 0 ? start_nodes(&o, &run.nodes, o.dir == NULL ? made_dir : o.dir)
                     : nodes_open(&run.nodes, o.dir)) != 0) {
        return EXIT_CANT_RUN;
    }
    status = nodes_heal(&run.nodes) == 0 && faults_open(&faults) == 0 ? run_windows(&run)
                                                                      : EXIT_CANT_RUN;
    if (o.start > 0 && nodes_stop(&run.nodes) != 0) {
        status = EXIT_CANT_RUN;
    }
    deaths_look(&faults.deaths, stdout);
    status = conclude(&run, status);
    history_close(&run.history);
    services_close(&run.services);
    report_close(&run.report);
    faults_close(&faults);
    if (status == EXIT_SUCCESS && o.dir == NULL) {
        remove_dir(made_dir);
    } else if (status != EXIT_SUCCESS) {
        printf("seed %" PRIu64 "; history, faults and logs: %s\n", o.seed, run.nodes.dir);
    }
    return status;
}
