#include "test/torture/remedy.h"

#include "test/lib/http_client.h"
#include "test/torture/fault_kinds.h"
#include "test/torture/files.h"

#include <string.h>

#define INTACT_US   (120 * INT64_C(1000000))
#define VERIFY_MS   40000
#define READY_MS    100
#define AGAIN_MS    1000 /* Each verify reads all files. */
#define REPAIRS_MAX 2
#define TEXT_SIZE   2048
#define MEMBERS     "state/cluster.json"
#define SET_ASIDE   "damaged-*"

/* Exits while the node is waited for. After one, the supervisor's next start may succeed. */
#define REFUSALS_MIN 2

void remedy_init(struct remedy *remedy, struct faults *faults, unsigned k, bool has_damaged_files)
{
    deaths_look(&faults->deaths, stdout);
    *remedy = (struct remedy){.faults = faults,
                              .node = k,
                              .has_damaged_files = has_damaged_files,
                              .seen = faults->deaths};
}

/* -- A node that refuses to start --------------------------------------------- */

static void forget_refusals(struct remedy *remedy)
{
    deaths_look(&remedy->faults->deaths, stdout);
    remedy->seen.n_refusals[remedy->node] = remedy->faults->deaths.n_refusals[remedy->node];
}

/* FROM is a file or folder beside the log of node K, and TO is one of the damaged node. */
static int copy(const struct remedy *remedy, unsigned k, const char *from, const char *to)
{
    const char *dir = remedy->faults->nodes->dir;
    char paths[2][FILES_PATH_SIZE];
    const char *const argv[] = {"cp", "-aT", paths[0], paths[1], NULL};

    snprintf(paths[0], FILES_PATH_SIZE, "%s/node%u/%s", dir, k, from);
    snprintf(paths[1], FILES_PATH_SIZE, "%s/node%u/%s", dir, remedy->node, to);
    return nodes_run(argv) == 0 ? 0 : -1;
}

int remedy_back_up(struct remedy *remedy)
{
    remedy->has_backup = true;
    return copy(remedy, remedy->node, "state", "backup");
}

static int start(struct nodes *nodes, unsigned k)
{
    char target[16];

    snprintf(target, sizeof target, "%u", k);
    return nodes_kill(nodes, "start", target) == 0 ? 0 : -1;
}

/* Of two members, one can't remove the other. It has all acknowledged writes. */
static int recover_other(struct remedy *remedy)
{
    struct nodes *nodes = remedy->faults->nodes;
    unsigned other = 3 - remedy->node;
    int rv;

    remedy->faults->n_effects[EFFECT_RECOVERY]++;
    atomic_store(&nodes->excused[other], true);
    /* It has no majority, so it couldn't tell the clients the outcome of their writes. */
    pthread_rwlock_wrlock(&remedy->faults->plan->working);
    rv = nodes_stop_node(nodes, other);
    pthread_rwlock_unlock(&remedy->faults->plan->working);
    if (rv != 0) {
        return -1;
    }
    atomic_fetch_add(&nodes->n_recoveries, 1);
    if (nodes_repair(nodes, other, "--recover") != 0 || start(nodes, other) != 0) {
        return -1;
    }
    return nodes_wait_ready(nodes, other);
}

/* Returns the file that MESSAGE wants moved away, or NULL. */
static const char *find_file(const char *message)
{
    static const char *const names[] = {"node.json", "cluster.json", "member.pem"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strstr(message, "Move the file away") != NULL && strstr(message, names[i]) != NULL) {
            return names[i];
        }
    }
    return NULL;
}

/* The node is stopped. */
static int repair(struct remedy *remedy, enum faults_effect effect, const char *file)
{
    struct nodes *nodes = remedy->faults->nodes;
    unsigned k = remedy->node;

    remedy->faults->n_effects[effect]++;
    switch (effect) {
    case EFFECT_COMMAND:
        printf("running lbstated --replace-copy for node%u\n", k);
        return nodes_repair(nodes, k, "--replace-copy") == 0 ? start(nodes, k) : -1;
    case EFFECT_MOVE:
        printf("deleting %s of node%u\n", file, k);
        files_delete(nodes, k, file);
        return start(nodes, k);
    case EFFECT_FETCH:
        printf("copying " MEMBERS " to node%u\n", k);
        return copy(remedy, k % nodes->n_nodes + 1, MEMBERS, MEMBERS) == 0 ? start(nodes, k) : -1;
    case EFFECT_BACKUP:
        printf("restoring the backup of node%u\n", k);
        files_delete(nodes, k, "*");
        atomic_fetch_add(&nodes->n_recoveries, 1);
        return copy(remedy, k, "backup", "state") == 0 ? start(nodes, k) : -1;
    default:
        printf("letting node%u join anew\n", k);
        return nodes->n_nodes > 2 || recover_other(remedy) == 0 ? nodes_replace(nodes, k) : -1;
    }
}

/* Returns FAULTS_EFFECTS if MESSAGE names nothing that can be done here. */
static enum faults_effect choose_repair(const struct remedy *remedy, const char *message)
{
    bool names_manual = strstr(message, "doc/how-to/recovery.md") != NULL;

    if (find_file(message) != NULL) {
        return EFFECT_MOVE;
    }
    if (remedy->faults->nodes->n_nodes == 1) {
        return remedy->has_backup && (names_manual || strstr(message, "backup") != NULL)
                   ? EFFECT_BACKUP
                   : FAULTS_EFFECTS;
    }
    if (strstr(message, "Copy the file from another member") != NULL) {
        return EFFECT_FETCH;
    }
    if (strstr(message, "--replace-copy") != NULL) {
        return EFFECT_COMMAND;
    }
    return names_manual || strstr(message, "join") != NULL ? EFFECT_JOIN : FAULTS_EFFECTS;
}

static int answer_refusal(struct remedy *remedy)
{
    struct faults *faults = remedy->faults;
    unsigned k = remedy->node;
    const char *message = faults->deaths.refusals[k];
    enum faults_effect effect = choose_repair(remedy, message);
    const char *file = find_file(message);

    if (!remedy->has_damaged_files || effect == FAULTS_EFFECTS ||
        remedy->n_repairs++ == REPAIRS_MAX) {
        fault_wrong(faults, "node%u refuses to start, and %s: %s", k,
                    !remedy->has_damaged_files ? "its files weren't damaged, or have passed verify"
                    : effect == FAULTS_EFFECTS ? "its message names no remedy that is at hand"
                                               : "the remedy doesn't help",
                    message);
        return -1;
    }
    if (nodes_stop_node(faults->nodes, k) != 0) {
        return -1;
    }
    forget_refusals(remedy);
    return repair(remedy, effect, file);
}

static int answer_deaths(struct remedy *remedy)
{
    struct deaths *deaths = &remedy->faults->deaths;

    deaths_look(deaths, stdout);
    if (deaths->n_died > remedy->seen.n_died) {
        return -1;
    }
    for (unsigned k = 1; k <= remedy->faults->nodes->n_nodes; k++) {
        unsigned n_new = deaths->n_refusals[k] - remedy->seen.n_refusals[k];

        if (k != remedy->node && n_new > 0) {
            fault_wrong(remedy->faults, "node%u has passed verify, but exits: %s", k,
                        deaths->refusals[k]);
            return -1;
        }
        if (n_new >= REFUSALS_MIN) {
            return answer_refusal(remedy);
        }
    }
    return 0;
}

/* -- Verify ------------------------------------------------------------------- */

/* True if MEMBER, an element of verify's answer, has passed. Ends the excuse for its wrong answers. */
static bool take_verdict(struct remedy *remedy, json_t *member)
{
    struct nodes *nodes = remedy->faults->nodes;
    const char *name = "";
    const char *verdict = "";
    const char *damage = "";
    unsigned k = 1; /* A single server has no name. */
    bool has_passed;

    json_unpack(member, "{s:s, s:s, s:s}", "server_name", &name, "verdict", &verdict, "damage",
                &damage);
    sscanf(name, "node%u", &k);
    has_passed = *damage == '\0' && (strcmp(verdict, "equal") == 0 || strcmp(verdict, "none") == 0);
    if (k != remedy->node) {
        return has_passed;
    }
    if (!remedy->is_reported && (*damage != '\0' || strcmp(verdict, "differs") == 0)) {
        printf("verify says of node%u: %s\n", k, *damage != '\0' ? damage : verdict);
        remedy->is_reported = true;
        remedy->faults->n_effects[EFFECT_REPORTED]++;
    }
    if (has_passed && atomic_load(&nodes->damage.end_us) == INT64_MAX) {
        atomic_store(&nodes->damage.end_us, nodes_now_us());
    }
    remedy->has_damaged_files = remedy->has_damaged_files && !has_passed;
    return has_passed;
}

/* The request of lbctl cluster verify. True: all nodes have passed. */
static bool verify(struct remedy *remedy, char ret_text[TEXT_SIZE])
{
    const struct nodes *nodes = remedy->faults->nodes;
    const struct http_request request = {.method = "GET", .path = "/internal/cluster/verify"};
    struct http_answer answer = {0};
    unsigned n_passed = 0;
    json_t *envelope;
    json_t *member;
    size_t i;

    if (http_send(nodes->sockets[remedy->node % nodes->n_nodes + 1], &request, VERIFY_MS,
                  &answer) != HTTP_ANSWERED) {
        snprintf(ret_text, TEXT_SIZE, "verify has no answer");
        return false;
    }
    snprintf(ret_text, TEXT_SIZE, "verify says %s", answer.body);
    envelope = json_loads(answer.body, 0, NULL);
    json_array_foreach(json_object_get(json_object_get(envelope, "metadata"), "members"), i, member)
    {
        n_passed += take_verdict(remedy, member);
    }
    json_decref(envelope);
    http_answer_close(&answer);
    return n_passed == nodes->n_nodes;
}

static bool are_ready(const struct nodes *nodes, char ret_text[TEXT_SIZE])
{
    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        if (!nodes_is_ready(nodes, k)) {
            snprintf(ret_text, TEXT_SIZE, "node%u doesn't serve", k);
            return false;
        }
    }
    return true;
}

int remedy_await_intact(struct remedy *remedy)
{
    int64_t start_us = nodes_now_us();
    char text[TEXT_SIZE] = "";

    forget_refusals(remedy);
    while (answer_deaths(remedy) == 0) {
        bool is_ready = are_ready(remedy->faults->nodes, text);

        if (is_ready && verify(remedy, text)) {
            return 0;
        }
        if (is_ready) {
            forget_refusals(remedy);
        }
        if (nodes_now_us() > start_us + INTACT_US * (1 + remedy->n_repairs)) {
            fault_wrong(remedy->faults, "the damage isn't repaired: %s", text);
            break;
        }
        nodes_pause_ms(is_ready ? AGAIN_MS : READY_MS);
    }
    return -1;
}

int remedy_clean_up(struct remedy *remedy, unsigned max)
{
    struct faults *faults = remedy->faults;

    for (unsigned k = 1; k <= faults->nodes->n_nodes; k++) {
        size_t n = files_count(faults->nodes, k, SET_ASIDE);

        faults->n_effects[EFFECT_NEW_COPY] += (unsigned)n;
        if (n > max) {
            fault_wrong(faults, "node%u has set %zu copies aside%s", k, n,
                        max == 0 ? " after it passed verify" : " for one fault, or more");
            return -1;
        }
        files_delete(faults->nodes, k, SET_ASIDE);
        files_delete(faults->nodes, k, "before-recovery-*");
        files_delete(faults->nodes, k, "../backup");
    }
    return 0;
}
