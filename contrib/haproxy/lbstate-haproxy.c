/* lbstate-haproxy FILE COMMAND... - keeps an HAProxy configuration in step with the load balancers.
 * An example for liblbstate; see README.md.
 *
 * Only numbers and parsed addresses reach FILE, so no record can add a directive to it. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include <lbstate/remote.h>
#include <lbstate/watch.h>

#include <arpa/inet.h>
#include <err.h>
#include <search.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define HAPROXY_WEIGHT_MAX 256

struct balancer {
    char *key;
    struct lbstate_load_balancer *record;
};

struct output {
    FILE *file;
    unsigned n_sections;
};

static int compare_balancers(const void *a, const void *b)
{
    return strcmp(((const struct balancer *)a)->key, ((const struct balancer *)b)->key);
}

static void free_balancer(void *data)
{
    struct balancer *balancer = data;

    lbstate_v2_load_balancer_free(balancer->record);
    free(balancer->key);
    free(balancer);
}

static void apply(void **tree, struct lbstate_change *change)
{
    struct balancer *balancer = calloc(1, sizeof *balancer);
    struct balancer **found;

    if (balancer == NULL ||
        asprintf(&balancer->key, "%s/%s/%s", change->project, change->network, change->name) < 0) {
        errx(1, "out of memory");
    }
    found = tfind(balancer, tree, compare_balancers);
    if (found != NULL) {
        struct balancer *old = *found;

        tdelete(old, tree, compare_balancers);
        free_balancer(old);
    }
    balancer->record = change->record.load_balancer;
    change->record.load_balancer = NULL; /* Keeps the record beyond this event. */
    if (balancer->record == NULL) {
        free_balancer(balancer);
    } else if (tsearch(balancer, tree, compare_balancers) == NULL) {
        errx(1, "out of memory");
    }
}

/* Reads the next range of a list such as "80,8000-8010". False: there is none. */
static bool next_range(const char **list, unsigned long *first, unsigned long *last)
{
    char *end;

    *first = strtoul(*list, &end, 10);
    *last = *end == '-' ? strtoul(end + 1, &end, 10) : *first;
    *list = end + strspn(end, ", ");
    return *first >= 1 && *first <= *last && *last <= UINT16_MAX;
}

/* Returns the port with this index in LIST; 0 if LIST is shorter. */
static unsigned long port_at(const char *list, unsigned long index)
{
    unsigned long first;
    unsigned long last;

    while (next_range(&list, &first, &last)) {
        if (index <= last - first) {
            return first + index;
        }
        index -= last - first + 1;
    }
    return 0;
}

/* Writes TEXT in HAProxy's form. False: it isn't an address. */
static bool format_address(const char *text, char *out, size_t size)
{
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    char parsed[INET6_ADDRSTRLEN];
    struct in6_addr address;

    return inet_pton(family, text, &address) == 1 &&
           inet_ntop(family, &address, parsed, sizeof parsed) != NULL &&
           snprintf(out, size, "%s@%s", family == AF_INET6 ? "ipv6" : "ipv4", parsed) > 0;
}

static bool is_target(const struct lbstate_load_balancer_port *port,
                      const struct lbstate_backend *backend)
{
    for (size_t i = 0; i < port->n_target_backend; i++) {
        if (strcmp(port->target_backend[i], backend->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Writes the servers for the listen port with this index. */
static void write_servers(FILE *file, const struct lbstate_load_balancer *record,
                          const struct lbstate_load_balancer_port *port, unsigned long index)
{
    int64_t scale = HAPROXY_WEIGHT_MAX;

    for (size_t i = 0; i < record->n_backends; i++) {
        scale = record->backends[i].weight > scale ? record->backends[i].weight : scale;
    }
    for (size_t i = 0; i < record->n_backends; i++) {
        const struct lbstate_backend *backend = &record->backends[i];
        bool is_active = backend->state == LBSTATE_BACKEND_STATE_ACTIVE;
        int64_t weight = (backend->weight * HAPROXY_WEIGHT_MAX + scale - 1) / scale;
        bool has_many = port_at(backend->target_port, 1) != 0;
        unsigned long target = port_at(backend->target_port, has_many ? index : 0);
        char address[INET6_ADDRSTRLEN + 8];

        if (is_target(port, backend) &&
            format_address(backend->target_address, address, sizeof address)) {
            /* ":+0" means the port that the client has connected to. */
            fprintf(file, "    server s%zu %s:%s%lu weight %d%s%s\n", i, address,
                    target == 0 ? "+" : "", target, is_active ? (int)weight : 0,
                    backend->state == LBSTATE_BACKEND_STATE_OFF ? " disabled" : "",
                    backend->backup ? " backup" : "");
        }
    }
}

/* Writes a section for each range, or for each port if a backend has a target port for each. */
static void write_port(struct output *output, const struct lbstate_load_balancer *record,
                       const struct lbstate_load_balancer_port *port, const char *address)
{
    const char *list = port->listen_port;
    bool is_paired = false;
    bool has_backup = false;
    unsigned long index = 0;
    unsigned long first;
    unsigned long last;

    for (size_t i = 0; i < record->n_backends; i++) {
        is_paired |= is_target(port, &record->backends[i]) &&
                     port_at(record->backends[i].target_port, 1) != 0;
        has_backup |= record->backends[i].backup;
    }
    while (next_range(&list, &first, &last)) {
        for (unsigned long end; first <= last; first = end + 1, index++) {
            end = is_paired ? first : last;
            /* "transparent" lets HAProxy start although the machine lacks the address. */
            fprintf(output->file, "listen lbstate%u\n    mode tcp\n    balance roundrobin\n",
                    output->n_sections++);
            fprintf(output->file, "    bind %s:%lu-%lu transparent\n", address, first, end);
            fputs(has_backup ? "    option allbackups\n" : "", output->file);
            write_servers(output->file, record, port, index);
        }
    }
}

static void write_record(const void *node, VISIT visit, void *output)
{
    const struct lbstate_load_balancer *record = (*(struct balancer *const *)node)->record;
    char address[INET6_ADDRSTRLEN + 8];

    if ((visit != postorder && visit != leaf) ||
        !format_address(record->listen_address, address, sizeof address)) {
        return;
    }
    for (size_t i = 0; i < record->n_ports; i++) {
        if (strcmp(record->ports[i].protocol, "tcp") == 0) {
            write_port(output, record, &record->ports[i], address);
        }
    }
}

/* HAProxy reads either the old file or the new one, even after a crash. */
static void replace_file(const char *path, const void *tree)
{
    struct output output = {0};
    char *draft;

    output.file = asprintf(&draft, "%s.new", path) < 0 ? NULL : fopen(draft, "we");
    if (output.file == NULL) {
        err(1, "can't create %s.new", path);
    }
    fputs("# Written by lbstate-haproxy. Don't edit.\n", output.file);
    twalk_r(tree, write_record, &output);
    if (fflush(output.file) != 0 || ferror(output.file) || fsync(fileno(output.file)) != 0 ||
        fclose(output.file) != 0 || rename(draft, path) != 0) {
        err(1, "can't replace %s", path);
    }
    free(draft);
}

static bool run(char **command)
{
    pid_t pid;
    int status;

    if (posix_spawnp(&pid, command[0], NULL, NULL, command, environ) != 0 ||
        waitpid(pid, &status, 0) != pid || status != 0) {
        warnx("%s has failed; trying again", command[0]);
        return false;
    }
    return true;
}

static int open_client(struct lbstate_client **ret_client, struct lbstate_error *error)
{
    const char *remote = getenv("LBSTATE_REMOTE");

    if (remote != NULL && remote[0] != '\0' && strcmp(remote, "local") != 0) {
        return lbstate_open_saved(NULL, remote, NULL, ret_client, error);
    }
    return lbstate_open(NULL, NULL, ret_client, error);
}

int main(int argc, char **argv)
{
    const struct lbstate_watch_options options = {.kinds = 1U << LBSTATE_KIND_LOAD_BALANCER};
    struct lbstate_problem problem;
    struct lbstate_client *client;
    struct lbstate_watch *watch;
    bool is_stale = false;
    void *tree = NULL;

    if (argc < 3) {
        errx(2, "usage: lbstate-haproxy FILE COMMAND...");
    }
    if (open_client(&client, &problem.error) != LBSTATE_OK ||
        lbstate_watch_open(client, &options, &watch, &problem) != LBSTATE_OK) {
        errx(1, "%s", problem.error.message);
    }
    lbstate_close(client);
    for (;;) {
        const struct lbstate_watch_event *event;
        /* One reload serves all events that wait, such as those during the reload before. */
        int rv = lbstate_watch_next(watch, is_stale ? 0 : -1, &event, &problem);

        if (rv == LBSTATE_TIMEOUT && is_stale) {
            replace_file(argv[1], tree);
            is_stale = !run(argv + 2);
            sleep(is_stale ? 1 : 0);
        } else if (rv != LBSTATE_OK && rv != LBSTATE_TIMEOUT) {
            errx(1, "%s", problem.error.message);
        } else if (rv == LBSTATE_OK && event->type == LBSTATE_WATCH_DISCONNECTED) {
            warnx("%s", event->reason->message); /* HAProxy goes on with the last file. */
        } else if (rv == LBSTATE_OK) {
            if (event->type == LBSTATE_WATCH_ALL) {
                tdestroy(tree, free_balancer);
                tree = NULL;
            }
            for (size_t i = 0; i < event->n_changes; i++) {
                apply(&tree, event->changes[i]);
            }
            is_stale |= event->type == LBSTATE_WATCH_ALL || event->n_changes > 0;
        }
    }
}
