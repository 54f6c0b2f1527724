#include "test/torture/nodes.h"

#include "test/lib/daemon.h"
#include "test/lib/http_client.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SURVEY_CALL_MS 2000
#define FULL_AFTER_US  (15 * INT64_C(1000000))
#define CLUSTER        TOP_DIR "/contrib/cluster"
#define KILL           TOP_DIR "/contrib/kill"

/* Small enough that a slow watcher falls behind it within a window. See CHECK_LOG_CHANGES. */
#define CHANGE_LOG "--change-log-size", "4"

int64_t nodes_now_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

void nodes_pause_ms(int64_t ms)
{
    const struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

    nanosleep(&pause, NULL);
}

int nodes_run(const char *const argv[])
{
    char *output = NULL;
    int status = daemon_run_program(argv, &output);
    int code = status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    if (code != 0) {
        fprintf(stderr, "nodes: %s %s: code %d: %s", argv[0], argv[1], code,
                output == NULL ? "\n" : output);
    }
    free(output);
    return code;
}

static int set_dir(struct nodes *nodes, const char *dir)
{
    char *whole = realpath(dir, NULL);
    int size;

    memset(nodes, 0, sizeof *nodes);
    if (whole == NULL) {
        fprintf(stderr, "nodes: %s: %s\n", dir, strerror(errno));
        return -1;
    }
    size = snprintf(nodes->dir, sizeof nodes->dir, "%s", whole);
    free(whole);
    for (unsigned k = 1; k <= NODES_MAX; k++) {
        if (size < 0 ||
            snprintf(nodes->sockets[k], sizeof nodes->sockets[k], "%.80s/node%u/unix.socket",
                     nodes->dir, k) != size + (int)strlen("/node1/unix.socket")) {
            fprintf(stderr, "nodes: the path %s is too long\n", dir);
            return -1;
        }
    }
    return 0;
}

/* A socket may be missing just now, the directory of a node never is. */
static bool has_node(const struct nodes *nodes, unsigned k)
{
    char path[NODES_PATH_SIZE + 16];

    snprintf(path, sizeof path, "%s/node%u", nodes->dir, k);
    return access(path, F_OK) == 0;
}

int nodes_open(struct nodes *nodes, const char *dir)
{
    if (set_dir(nodes, dir) != 0) {
        return -1;
    }
    while (nodes->n_nodes < NODES_MAX && has_node(nodes, nodes->n_nodes + 1)) {
        nodes->n_nodes++;
    }
    if (nodes->n_nodes == 0) {
        fprintf(stderr, "nodes: there is no cluster in %s\n", dir);
        return -1;
    }
    return 0;
}

int nodes_start(struct nodes *nodes, const char *dir, unsigned n_nodes, unsigned disk_mb,
                bool names)
{
    char number[16];
    char size[16];
    const char *argv[12] = {CLUSTER, "start", CHANGE_LOG, "-n", number};
    size_t n = 6;
    int code;

    snprintf(number, sizeof number, "%u", n_nodes);
    snprintf(size, sizeof size, "%u", disk_mb);
    if (disk_mb > 0) {
        argv[n++] = "--disk";
        argv[n++] = size;
    }
    if (names) {
        argv[n++] = "--names";
    }
    argv[n] = dir;
    code = nodes_run(argv);
    if (code != 0) {
        return code == NODES_CANNOT ? NODES_CANNOT : -1;
    }
    return nodes_open(nodes, dir);
}

int nodes_stop(struct nodes *nodes)
{
    const char *const argv[] = {CLUSTER, "stop", nodes->dir, NULL};

    return nodes_run(argv) == 0 ? 0 : -1;
}

int nodes_verify(const struct nodes *nodes)
{
    const char *const argv[] = {CLUSTER, "verify", nodes->dir, NULL};

    return nodes_run(argv) == 0 ? 0 : -1;
}

/* Returns a bit for each node that contrib/kill has taken down. */
static unsigned find_down(const struct nodes *nodes)
{
    char path[NODES_PATH_SIZE + 16];
    unsigned down = 0;

    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        snprintf(path, sizeof path, "%s/node%u/down", nodes->dir, k);
        down |= access(path, F_OK) == 0 ? 1U << k : 0;
    }
    return down;
}

int nodes_kill(struct nodes *nodes, const char *fault, const char *targets)
{
    const char *const with_targets[] = {KILL, "--quiet", fault, targets, nodes->dir, NULL};
    const char *const without[] = {KILL, "--quiet", fault, nodes->dir, NULL};
    bool is_power = strcmp(fault, "power") == 0;
    unsigned was_down = find_down(nodes);
    int code;

    for (unsigned k = 1; is_power && k <= nodes->n_nodes; k++) {
        if (strchr(targets, (int)('0' + k)) != NULL) {
            atomic_fetch_or(&nodes->rewound, 1U << k);
        }
    }
    if (strcmp(fault, "fill") == 0) {
        atomic_store(&nodes->full_until_us, INT64_MAX);
    }
    code = nodes_run(targets == NULL ? without : with_targets);
    if (strcmp(fault, "heal") == 0 && atomic_load(&nodes->full_until_us) == INT64_MAX) {
        atomic_store(&nodes->full_until_us, nodes_now_us() + FULL_AFTER_US);
    }
    if (is_power || strcmp(fault, "kill9") == 0 || strcmp(fault, "crash") == 0) {
        /* The command fails at a node that has just exited, and has killed those before it. */
        unsigned killed = code == 0 ? UINT_MAX : find_down(nodes) & ~was_down;

        for (unsigned k = 1; k <= nodes->n_nodes; k++) {
            nodes->n_kills[k] += strchr(targets, (int)('0' + k)) != NULL && (killed >> k & 1) != 0;
        }
    }
    return code == 0 || code == NODES_CANNOT || code == NODES_REFUSED ? code : -1;
}

pid_t nodes_pid(const struct nodes *nodes, unsigned k)
{
    char path[NODES_PATH_SIZE + 16];
    char line[16] = "";
    FILE *file;
    long pid;

    snprintf(path, sizeof path, "%s/node%u/pid", nodes->dir, k);
    file = fopen(path, "re");
    pid = file != NULL && fgets(line, sizeof line, file) != NULL ? strtol(line, NULL, 10) : 0;
    if (file != NULL) {
        fclose(file);
    }
    return pid <= 1 ? 0 : (pid_t)pid;
}

int nodes_stall(const struct nodes *nodes, unsigned k, bool stalls)
{
    pid_t pid = nodes_pid(nodes, k);

    nodes_note(nodes, stalls ? "stop" : "cont", k, k);
    if (pid == 0 || kill(pid, stalls ? SIGSTOP : SIGCONT) != 0) {
        fprintf(stderr, "nodes: node%u doesn't run\n", k);
        return -1;
    }
    return 0;
}

/* Runs a COMMAND of contrib/cluster for node K. */
static int run_for_node(struct nodes *nodes, const char *command, unsigned k)
{
    char number[16];
    const char *const argv[] = {CLUSTER, command, number, nodes->dir, NULL};

    snprintf(number, sizeof number, "%u", k);
    return nodes_run(argv) == 0 ? 0 : -1;
}

int nodes_stop_node(struct nodes *nodes, unsigned k)
{
    return run_for_node(nodes, "stop-node", k);
}

int nodes_replace(struct nodes *nodes, unsigned k)
{
    int rv;

    atomic_store(&nodes->replaced, k);
    rv = run_for_node(nodes, "replace-node", k);
    atomic_store(&nodes->replaced, 0);
    return rv;
}

int nodes_repair(struct nodes *nodes, unsigned k, const char *option)
{
    char number[16];
    const char *const argv[] = {CLUSTER, "repair-node", number, option, nodes->dir, NULL};

    snprintf(number, sizeof number, "%u", k);
    return nodes_run(argv) == 0 ? 0 : -1;
}

bool nodes_excuse_damage(struct nodes *nodes, unsigned k, bool is_local, int64_t invoked_us)
{
    const struct nodes_damage *damage = &nodes->damage;
    bool is_own = k == atomic_load(&damage->node);

    if (invoked_us > atomic_load(&damage->end_us) ||
        (!is_own && (is_local || !atomic_load(&damage->has_led)))) {
        return false;
    }
    atomic_fetch_add(&nodes->n_excuses[is_own ? EXCUSE_DAMAGED : EXCUSE_RELAYED], 1);
    return true;
}

bool nodes_is_ready(const struct nodes *nodes, unsigned k)
{
    return daemon_is_ready(nodes->sockets[k]);
}

void nodes_note(const struct nodes *nodes, const char *fault, unsigned k, unsigned leader)
{
    char path[NODES_PATH_SIZE + 16];
    struct timespec now;
    FILE *file;

    snprintf(path, sizeof path, "%s/faults", nodes->dir);
    file = fopen(path, "ae");
    if (file == NULL) {
        fprintf(stderr, "nodes: %s: %s\n", path, strerror(errno));
        return;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    fprintf(file, "{\"time_us\":%" PRId64 ",\"fault\":\"%s\",\"nodes\":[%u],\"leader\":%s}\n",
            (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000, fault, k,
            k == leader ? "true" : "false");
    fclose(file);
}

int nodes_wait_ready(const struct nodes *nodes, unsigned k)
{
    return daemon_wait_ready(nodes->sockets[k]);
}

int nodes_heal(struct nodes *nodes)
{
    if (nodes_kill(nodes, "heal", NULL) != 0) {
        return -1;
    }
    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        if (nodes_wait_ready(nodes, k) != 0) {
            return -1;
        }
        atomic_store(&nodes->excused[k], false);
    }
    return 0;
}

/* Counts the voters in LIST, and finds the one that leads. */
static void read_members(json_t *list, struct nodes_survey *ret_survey)
{
    json_t *member;
    size_t i;

    memset(ret_survey, 0, sizeof *ret_survey);
    json_array_foreach(list, i, member)
    {
        const char *name = json_string_value(json_object_get(member, "server_name"));
        json_t *role;
        size_t j;

        json_array_foreach(json_object_get(member, "roles"), j, role)
        {
            const char *text = json_string_value(role);

            if (text == NULL || name == NULL) {
                continue;
            }
            if (strcmp(text, "database-leader") == 0) {
                sscanf(name, "node%u", &ret_survey->leader);
            }
            /* The leader may have both roles. */
            if (strcmp(text, "database-leader") == 0 || strcmp(text, "database") == 0) {
                ret_survey->n_voters++;
                break;
            }
        }
    }
}

int nodes_survey(const struct nodes *nodes, struct nodes_survey *ret_survey)
{
    const struct http_request request = {.method = "GET",
                                         .path = "/1.0/cluster/members?recursion=1"};

    if (nodes->n_nodes == 1) {
        *ret_survey = (struct nodes_survey){.leader = 1, .n_voters = 1};
        return 0;
    }
    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        struct http_answer answer = {0};
        json_t *envelope;

        if (http_send(nodes->sockets[k], &request, SURVEY_CALL_MS, &answer) != HTTP_ANSWERED) {
            continue;
        }
        envelope = json_loads(answer.body, 0, NULL);
        read_members(json_object_get(envelope, "metadata"), ret_survey);
        json_decref(envelope);
        http_answer_close(&answer);
        if (ret_survey->leader >= 1 && ret_survey->leader <= nodes->n_nodes) {
            return 0;
        }
    }
    return -1;
}

/* Finished files are named by the first and the last entry in them. */
struct nodes_log nodes_read_log(const struct nodes *nodes, unsigned k)
{
    struct nodes_log log = {0};
    char path[NODES_PATH_SIZE + 32];
    struct dirent *entry;
    DIR *dir;

    snprintf(path, sizeof path, "%s/node%u/state/engine", nodes->dir, k);
    dir = opendir(path);
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        uint64_t first;
        uint64_t last;

        if (sscanf(entry->d_name, "%16" SCNu64 "-%16" SCNu64, &first, &last) == 2 &&
            strlen(entry->d_name) == strlen("0000000000000001-0000000000000002")) {
            log.first = log.first == 0 ? first : MIN(log.first, first);
            log.last = MAX(log.last, last);
        } else if (sscanf(entry->d_name, "snapshot-%*u-%" SCNu64, &last) == 1) {
            log.snapshot = MAX(log.snapshot, last);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return log;
}

uint64_t nodes_last_entry(const struct nodes *nodes)
{
    uint64_t last = 0;

    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        struct nodes_log log = nodes_read_log(nodes, k);

        last = MAX(last, log.last);
    }
    return last;
}
