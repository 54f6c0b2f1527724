/* Damage does its harm together with something else: a write to the same page, a snapshot, a member
 * that catches up, a restart. So chance adds these to each fault, before any check is asked for. */
#include "test/torture/damage.h"

#include "test/torture/files.h"
#include "test/torture/flip.h"
#include "test/torture/flood.h"
#include "test/torture/reader.h"
#include "test/torture/record.h"
#include "test/torture/remedy.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define NEW_COPIES_MAX 2
#define SPREAD_MS_MAX  3000 /* From the damage to the check. */
#define HASTY_MS       3000 /* For a write while there may be no majority. */
#define PATIENT_MS     120000
#define STEP_MS        100
#define N_TRIES        1000 /* To find a file of some kind. */
#define RNG_STREAM     2000 /* Above those of the clients and the watchers. */

enum damage_kind { DAMAGE_MEMORY, DAMAGE_FLIP, DAMAGE_DELETE };

/* How another node catches up after the damage. */
enum damage_lag { LAG_NONE, LAG_LOG, LAG_SNAPSHOT };

struct damage {
    struct faults *faults;
    struct nodes *nodes;
    struct rng rng; /* Its own, so that the number of its choices doesn't change the next fault. */
    enum damage_kind kind;
    unsigned node;
    unsigned leader;   /* Before the fault. */
    const char *files; /* A pattern; NULL for memory. */
    bool is_stopped;   /* During the damage. */
    bool restarts;     /* After the damage, before the check. */
    bool floods;
    enum damage_lag lag;
    unsigned other;    /* The node that lags. In a pair it is restarted instead. */
    bool hits_clients; /* One of their records, if there is any. */
    unsigned record;   /* Otherwise this one of others.h. */
    uint64_t lacked;   /* The first entry that OTHER lacks. */
    struct flip_row row;
    struct remedy remedy;
};

/* Most bits of a state directory are in snapshots and segments. The last two patterns find the files
 * that have none of their own, except "stamp": its damage only begins a new history, as a backup does. */
static const char *const flipped_files[] = {
    FILES_SNAPSHOTS,
    FILES_SNAPSHOTS,
    FILES_SNAPSHOTS,
    FILES_SNAPSHOTS,
    FILES_CLOSED,
    FILES_CLOSED,
    FILES_CLOSED,
    FILES_OPEN,
    FILES_OPEN,
    FILES_OPEN,
    "engine/snapshot-*.meta",
    "engine/metadata[12]",
    "*.json",
    "engine/[!0-9osm]*",
    "[!s]*",
};

/* One file of the first three; all that matches the others. */
static const char *const deleted_files[] = {
    FILES_SNAPSHOTS, FILES_CLOSED, FILES_OPEN, "engine/*", "engine", "",
};

#define CHOOSE(rng, array) (array)[rng_below(rng, sizeof(array) / sizeof *(array))]

static bool one_in(struct damage *d, unsigned n)
{
    return rng_below(&d->rng, n) == 0;
}

/* -- The choices -------------------------------------------------------------- */

static const char *choose_files(struct damage *d)
{
    return d->kind == DAMAGE_FLIP ? CHOOSE(&d->rng, flipped_files) : CHOOSE(&d->rng, deleted_files);
}

static void choose(struct damage *d, const struct fault_order *order)
{
    unsigned n_nodes = d->nodes->n_nodes;

    d->node = order->target;
    d->leader = order->leader;
    d->files = d->kind == DAMAGE_MEMORY ? NULL : choose_files(d);
    d->is_stopped = d->files != NULL && one_in(d, 2);
    d->restarts = !d->is_stopped && one_in(d, 3);
    d->hits_clients = one_in(d, 3);
    d->record = rng_below(&d->rng, d->faults->others.n_judged);
    d->floods = !d->is_stopped && one_in(d, 8);
    if (n_nodes == 1 && d->files != NULL) {
        /* Without the directory itself, a single server can only be exported. It would lose writes
         * if it were killed before it has stored its state anew. */
        if (d->files[0] == '\0') {
            d->files = "*";
            d->is_stopped = false;
        }
        d->restarts = false;
    }
    /* Only a leader sends entries and snapshots. */
    if (n_nodes > 1 && one_in(d, d->node == d->leader ? 2 : 4)) {
        d->lag = n_nodes > 2 && d->node == d->leader && one_in(d, 2) ? LAG_SNAPSHOT : LAG_LOG;
        d->other = (d->node + rng_below(&d->rng, n_nodes - 1)) % n_nodes + 1;
    }
    /* A client would overwrite its record long before the snapshot. */
    if (d->kind == DAMAGE_MEMORY && (d->floods || d->lag == LAG_SNAPSHOT)) {
        d->floods = true;
        d->hits_clients = false;
    }
}

static bool is_lagging(const struct damage *d)
{
    return d->lag != LAG_NONE && d->nodes->n_nodes > 2;
}

static void announce(const struct damage *d, const char *name)
{
    static const char *const lags[] = {[LAG_LOG] = "log", [LAG_SNAPSHOT] = "snapshot"};

    printf("%s: node%u, a %s %s", name, d->node, d->is_stopped ? "stopped" : "running",
           d->node == d->leader ? "leader" : "follower");
    if (is_lagging(d)) {
        printf("; node%u catches up by %s", d->other, lags[d->lag]);
    } else if (d->lag != LAG_NONE) {
        printf("; node%u is killed and started", d->other);
    }
    printf("%s\n", d->restarts ? "; with a restart" : "");
    nodes_note(d->nodes, name, d->node, d->leader);
}

/* The clients wait meanwhile, so that their record stays as it is. */
static unsigned choose_row(struct damage *d)
{
    const struct client_plan *plan = d->faults->plan;
    uint64_t values[CLIENT_KEYS_MAX] = {0};
    unsigned first = rng_below(&d->rng, plan->n_keys);
    char name[RECORD_NAME_SIZE];
    const char *address = others_address(&d->faults->others, d->record);

    if (d->hits_clients) {
        client_read_values(plan, d->node, false, values);
    }
    for (unsigned i = 0; i < plan->n_keys; i++) {
        unsigned key = (first + i) % plan->n_keys;

        if (values[key] != HISTORY_ABSENT) {
            record_name(key, name);
            d->row = (struct flip_row){.address_size = strlen(name), .target = RECORD_TARGET};
            snprintf(d->row.start, sizeof d->row.start, "%s%" PRIu64, name, values[key]);
            return key;
        }
    }
    d->row = (struct flip_row){.address_size = strlen(address), .target = OTHERS_TARGET};
    snprintf(d->row.start, sizeof d->row.start, "%s" OTHERS_DESCRIPTION, address);
    return NODES_NO_KEY;
}

/* -- Steps -------------------------------------------------------------------- */

static int kill_node(struct nodes *nodes, const char *fault, unsigned k)
{
    char target[16];

    atomic_store(&nodes->excused[k], true);
    snprintf(target, sizeof target, "%u", k);
    return nodes_kill(nodes, fault, target) == 0 ? 0 : -1;
}

/* Only kill -9 leaves open segments. It fails for a daemon that has just exited by itself. */
static int stop_node(struct damage *d, unsigned k, bool kills)
{
    atomic_store(&d->nodes->excused[k], true);
    return kills && kill_node(d->nodes, "kill9", k) == 0 ? 0 : nodes_stop_node(d->nodes, k);
}

static int restart_node(struct damage *d, unsigned k, bool kills)
{
    return stop_node(d, k, kills) == 0 ? kill_node(d->nodes, "start", k) : -1;
}

/* Writes to the damaged record, or to the one after it, which is mostly on the same page. */
static bool write_record(struct damage *d, bool is_next, int timeout_ms)
{
    struct others *others = &d->faults->others;
    unsigned i = (d->record + is_next) % others->n_judged;
    int64_t end_us = nodes_now_us() + timeout_ms * INT64_C(1000);
    unsigned k = rng_below(&d->rng, d->nodes->n_nodes);

    while (!others_write(others, i, k++ % d->nodes->n_nodes + 1, timeout_ms)) {
        if (nodes_now_us() > end_us) {
            return false;
        }
        nodes_pause_ms(STEP_MS);
    }
    return true;
}

/* Before the damage. A snapshot that is to be sent with a damaged file must exist by then. */
static int prepare(struct damage *d)
{
    bool needs_snapshot = d->files != NULL && strstr(d->files, "snapshot") != NULL &&
                          nodes_read_log(d->nodes, d->node).snapshot == 0;

    if (is_lagging(d)) {
        struct nodes_log log;

        if (stop_node(d, d->other, false) != 0 || !fault_wait_acknowledged(d->faults)) {
            return -1;
        }
        log = nodes_read_log(d->nodes, d->other);
        d->lacked = d->lag == LAG_SNAPSHOT ? MAX(log.last, log.snapshot) + 1 : 0;
    }
    if (needs_snapshot || (d->files != NULL && d->lag == LAG_SNAPSHOT)) {
        flood_run(d->nodes, d->node, d->lacked);
    }
    /* The row is then in the newest entries, and in the write-ahead log. */
    if (one_in(d, 2)) {
        write_record(d, false, HASTY_MS);
    }
    return 0;
}

/* The excuse begins before the flip. No request is under way, because a flip in a page that is being
 * made can't be told from a write. */
static int damage_row_in_memory(struct damage *d)
{
    struct nodes_damage *excuse = &d->nodes->damage;
    struct nodes_survey survey;
    int rv;

    pthread_rwlock_wrlock(&d->faults->plan->working);
    atomic_store(&excuse->key, choose_row(d));
    atomic_store(&excuse->node, d->node);
    atomic_store(&excuse->lagging, d->other);
    atomic_store(&excuse->has_led,
                 nodes_survey(d->nodes, &survey) == 0 && survey.leader == d->node);
    atomic_store(&excuse->end_us, INT64_MAX);
    rv = flip_in_memory(&d->rng, d->nodes, d->node, &d->row);
    pthread_rwlock_unlock(&d->faults->plan->working);
    if (rv != 0) {
        atomic_store(&excuse->end_us, 0);
    }
    return rv;
}

/* -1: there is no such file, or no longer. */
static int damage_file(struct damage *d)
{
    char path[FILES_PATH_SIZE];
    bool is_one =
        strncmp(d->files, "engine/", strlen("engine/")) == 0 && strcmp(d->files, "engine/*") != 0;

    if (d->kind == DAMAGE_DELETE && !is_one) {
        printf("deleting state/%s of node%u\n", d->files, d->node);
        files_delete(d->nodes, d->node, d->files);
        return 0;
    }
    /* A start needs only the newest snapshot and the segments after it. */
    if (!files_find(d->nodes, d->node, d->files, one_in(d, 3) ? &d->rng : NULL, path)) {
        return -1;
    }
    if (d->kind == DAMAGE_FLIP) {
        return flip_in_file(&d->rng, path, one_in(d, 3) ? NULL : &d->row);
    }
    printf("deleting %s\n", path);
    return unlink(path);
}

static int damage_files(struct damage *d)
{
    choose_row(d);
    if (d->is_stopped &&
        (stop_node(d, d->node, strcmp(d->files, FILES_OPEN) == 0 || one_in(d, 2)) != 0 ||
         (d->nodes->n_nodes == 1 && remedy_back_up(&d->remedy) != 0))) {
        return -1;
    }
    for (unsigned i = 0; i < N_TRIES; i++) {
        if (damage_file(d) == 0) {
            return d->is_stopped ? kill_node(d->nodes, "start", d->node) : 0;
        }
        do {
            d->files = choose_files(d);
        } while (d->files[0] == '\0');
    }
    fprintf(stderr, "damage: node%u has no file to damage\n", d->node);
    return -1;
}

/* A damaged follower may win an election. */
static void watch_leader(struct damage *d)
{
    struct nodes_survey survey;

    if (d->kind == DAMAGE_MEMORY && nodes_survey(d->nodes, &survey) == 0 &&
        survey.leader == d->node) {
        atomic_store(&d->nodes->damage.has_led, true);
    }
}

/* Gives the damage its chances to reach other nodes, or the node's own files. */
static int let_spread(struct damage *d)
{
    if (!d->is_stopped && one_in(d, 3)) {
        write_record(d, true, HASTY_MS);
    }
    if (!d->is_stopped && one_in(d, 3)) {
        write_record(d, false, HASTY_MS);
    }
    if (d->floods) {
        flood_run(d->nodes, d->node, d->lacked);
    }
    if (is_lagging(d) && kill_node(d->nodes, "start", d->other) != 0) {
        return -1;
    }
    if (d->lag != LAG_NONE && !is_lagging(d)) {
        atomic_store(&d->nodes->damage.has_led, true); /* Either of the two wins. */
        /* It may lack a majority. At a clean stop it would then fail the writes that wait. */
        if (restart_node(d, d->other, true) != 0) {
            return -1;
        }
    }
    fault_pass_time(rng_below(&d->rng, SPREAD_MS_MAX), INT64_MAX);
    watch_leader(d);
    return d->restarts ? restart_node(d, d->node, one_in(d, 2)) : 0;
}

/* -- After the repair --------------------------------------------------------- */

/* No excuse is left. */
static int compare(struct faults *faults, unsigned k, bool is_local, const char *when)
{
    int64_t end_us = nodes_now_us() + PATIENT_MS * INT64_C(1000);
    enum others_finding finding;

    while ((finding = others_read(&faults->others, k, is_local, OTHERS_JUDGED_MAX, PATIENT_MS)) ==
               OTHERS_UNAVAILABLE &&
           nodes_now_us() < end_us) {
        nodes_pause_ms(STEP_MS);
    }
    if (finding != OTHERS_RIGHT) {
        fault_wrong(faults, "%s, node%u %s", when, k, others_describe(finding));
        return -1;
    }
    return 0;
}

static int compare_all(struct faults *faults, const char *when)
{
    int rv = compare(faults, 1, false, when);

    if (rv == 0 && !client_wait_caught_up(faults->plan, CLIENT_CATCH_UP_MS)) {
        fault_wrong(faults, "%s, some node doesn't catch up", when);
        return -1;
    }
    for (unsigned k = 1; rv == 0 && k <= faults->nodes->n_nodes; k++) {
        rv = compare(faults, k, true, when);
    }
    return rv;
}

/* Unless it kills, the clients wait: the last node couldn't tell them the outcome of their writes. A damaged node may
 * exit before its signal, if it first uses the damaged page as the next leader. */
static int stop_all(struct faults *faults, const char *targets, bool kills)
{
    int rv = 0;

    if (kills && nodes_kill(faults->nodes, "kill9", targets) == 0) {
        return 0;
    }
    pthread_rwlock_wrlock(&faults->plan->working);
    if (kills || nodes_kill(faults->nodes, "term", targets) != 0) {
        for (unsigned k = 1; rv == 0 && k <= faults->nodes->n_nodes; k++) {
            rv = nodes_stop_node(faults->nodes, k);
        }
    }
    pthread_rwlock_unlock(&faults->plan->working);
    return rv;
}

/* All nodes have passed verify. They stop together, so that each has only its own files. Verify
 * doesn't read the engine's own memory, so node FLIPPED may exit until it has stopped; 0: none may. */
static int restart_all(struct faults *faults, bool kills, unsigned flipped)
{
    struct nodes *nodes = faults->nodes;
    char targets[] = "1,2,3,4,5,6,7,8,9";
    struct remedy remedy;
    int rv;

    targets[2 * nodes->n_nodes - 1] = '\0';
    remedy_init(&remedy, faults, 0, false);
    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        atomic_store(&nodes->excused[k], true);
    }
    rv = stop_all(faults, targets, kills);
    deaths_look(&faults->deaths, stdout);
    remedy.seen.n_refusals[flipped] = faults->deaths.n_refusals[flipped];
    if (rv != 0 || nodes_kill(nodes, "start", targets) != 0 || remedy_await_intact(&remedy) != 0 ||
        remedy_clean_up(&remedy, 0) != 0) {
        return -1;
    }
    return compare_all(faults, "after a restart of all nodes");
}

/* A page is rewritten as a whole, so damage that verify has missed would spread now. */
static int check(struct damage *d)
{
    if (compare_all(d->faults, "after verify") != 0) {
        return -1;
    }
    if (!write_record(d, true, PATIENT_MS) || !write_record(d, false, PATIENT_MS)) {
        fault_wrong(d->faults, "after verify, the damaged record or the next one takes no write");
        return -1;
    }
    if (remedy_await_intact(&d->remedy) != 0 ||
        compare_all(d->faults, "after a write to the damaged record") != 0 ||
        remedy_clean_up(&d->remedy, NEW_COPIES_MAX) != 0) {
        return -1;
    }
    return restart_all(d->faults, one_in(d, 2), d->kind == DAMAGE_MEMORY ? d->node : 0);
}

/* Returns as nodes_kill(). */
static int damage_and_repair(struct damage *d)
{
    int rv = d->kind == DAMAGE_MEMORY ? damage_row_in_memory(d) : damage_files(d);

    if (rv == 0) {
        rv = let_spread(d) == 0 ? remedy_await_intact(&d->remedy) : -1;
    }
    return rv;
}

static int run(struct faults *faults, const struct fault *fault, const struct fault_order *order,
               enum damage_kind kind)
{
    struct damage d = {.faults = faults, .nodes = faults->nodes, .kind = kind};
    struct reader reader;
    int rv;

    rng_init(&d.rng, rng_below(&faults->rng, INT32_MAX), RNG_STREAM);
    choose(&d, order);
    announce(&d, fault->name);
    remedy_init(&d.remedy, faults, d.node, kind != DAMAGE_MEMORY);
    if (prepare(&d) != 0 || reader_start(&reader, faults, d.record) != 0) {
        return -1;
    }
    /* It may restart at any time, and get a new copy. */
    atomic_store(&d.nodes->excused[d.node], true);
    atomic_fetch_or(&d.nodes->rewound, 1U << d.node);
    rv = damage_and_repair(&d);
    if (rv == 0) {
        rv = check(&d);
    }
    return reader_stop(&reader) ? rv : -1;
}

int damage_memory(struct faults *faults, const struct fault *fault, const struct fault_order *order)
{
    return run(faults, fault, order, DAMAGE_MEMORY);
}

int damage_flip(struct faults *faults, const struct fault *fault, const struct fault_order *order)
{
    return run(faults, fault, order, DAMAGE_FLIP);
}

int damage_delete(struct faults *faults, const struct fault *fault, const struct fault_order *order)
{
    return run(faults, fault, order, DAMAGE_DELETE);
}

void damage_restart_all(struct faults *faults)
{
    uint64_t before[CLIENT_KEYS_MAX] = {0};
    uint64_t after[CLIENT_KEYS_MAX] = {0};

    if (client_read_values(faults->plan, 1, false, before) != 0 ||
        restart_all(faults, false, 0) != 0 || !client_wait_converged(faults->plan, PATIENT_MS) ||
        client_read_values(faults->plan, 1, false, after) != 0 ||
        memcmp(before, after, sizeof before) != 0) {
        fault_wrong(faults, "at the end of the run, the nodes don't return with their records");
    }
}

void damage_print(const struct faults *faults)
{
    static const char *const names[FAULTS_EFFECTS] = {
        [EFFECT_REPORTED] = "reported by verify",
        [EFFECT_NEW_COPY] = "copies set aside",
        [EFFECT_COMMAND] = "uses of --replace-copy",
        [EFFECT_MOVE] = "files moved away",
        [EFFECT_FETCH] = "files copied from another member",
        [EFFECT_JOIN] = "members that joined anew",
        [EFFECT_RECOVERY] = "recoveries of a pair",
        [EFFECT_BACKUP] = "backups restored",
    };

    for (size_t i = 0; i < FAULTS_EFFECTS; i++) {
        printf("damage: %s: %u\n", names[i], faults->n_effects[i]);
    }
}
