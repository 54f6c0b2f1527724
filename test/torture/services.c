#include "test/torture/services.h"

#include "test/lib/http_client.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define NETWORK   "torture-leases"
#define BALANCERS "/2.0/networks/" NETWORK "/load-balancers"
#define ADDRESS   "198.18.0.5%u" /* Between those of late.c and of the clients' records. */
#define PATH_SIZE 128

#define STEP_MS       20 /* Between two looks at the clock, and before another node is asked. */
#define LOOK_PAUSE_MS 150
#define ERA_PAUSE_MS  1000

/* A service renews in a part of each cycle. Times are in percent of the ttl. */
static const struct habit {
    unsigned balancer;
    int64_t begin;
    int64_t end;
    int64_t cycle;
} habits[] = {
    /* Two always renew. One dies, and one returns just when its lease ends. */
    {0, 0, 100, 100},
    {0, 0, 100, 100},
    {0, 0, 50, 350},
    {0, 0, 50, 140},
    /* These fall silent together, and return one after the other. */
    {1, 0, 90, 270},
    {1, 12, 90, 270},
    {1, 25, 90, 270},
};

#define N_SERVICES (sizeof habits / sizeof habits[0])

_Static_assert(N_SERVICES <= LEASE_BACKENDS_MAX, "Each service has a backend");

void services_init(struct services *services, struct client_plan *plan, unsigned ttl_s)
{
    *services = (struct services){.history.ttl_us = ttl_s * INT64_C(1000000),
                                  .plan = plan,
                                  .ttl_s = ttl_s,
                                  .noting = PTHREAD_MUTEX_INITIALIZER};
}

void services_close(struct services *services)
{
    free(services->history.events);
    services->history = (struct lease_history){0};
}

/* EVENT returns now. The time is taken under the lock, so that the history is in its order. */
static void note(struct services *services, struct lease_event event)
{
    struct lease_history *history = &services->history;

    pthread_mutex_lock(&services->noting);
    if (history->n_events == services->capacity) {
        services->capacity = 2 * services->capacity + 1024;
        history->events = reallocarray(history->events, services->capacity, sizeof event);
        if (history->events == NULL) {
            abort();
        }
    }
    event.returned_us = nodes_now_us();
    history->events[history->n_events++] = event;
    pthread_mutex_unlock(&services->noting);
}

/* False: the threads must end. */
static bool pause_ms(struct services *services, int64_t ms)
{
    for (; ms > 0 && !atomic_load(&services->finished); ms -= STEP_MS) {
        nodes_pause_ms(STEP_MS);
    }
    return !atomic_load(&services->finished);
}

/* Returns the status, or 0. The caller closes RET_ANSWER. The timeout leaves the time to try each node
 * within a ttl. */
static int ask(const struct services *services, unsigned node, const char *method, const char *path,
               const char *body, struct http_answer *ret_answer)
{
    const struct http_request request = {
        .method = method, .path = path, .body = body, .body_size = body != NULL ? strlen(body) : 0};
    const int timeout_ms = (int)(services->history.ttl_us / 6000);

    *ret_answer = (struct http_answer){0};
    return http_send(services->plan->nodes->sockets[node], &request, timeout_ms, ret_answer) ==
                   HTTP_ANSWERED
               ? ret_answer->status
               : 0;
}

static void change_node(struct services_thread *t)
{
    t->node = t->node % t->services->plan->nodes->n_nodes + 1;
}

/* -- A service ----------------------------------------------------------------- */

/* False: the PUT isn't acknowledged. */
static bool renew(struct services_thread *t, struct lease_event event)
{
    struct http_answer answer;
    char path[PATH_SIZE];
    char body[64];
    int status;

    snprintf(path, sizeof path, BALANCERS "/" ADDRESS "/backends/%u", event.balancer,
             event.backend);
    snprintf(body, sizeof body, "{\"target_address\": \"10.10.30.%u\", \"ttl\": %u}",
             event.backend + 2, t->services->ttl_s);
    status = ask(t->services, t->node, "PUT", path, body, &answer);
    http_answer_close(&answer);
    event.type = status == 201 ? LEASE_CREATED : status == 200 ? LEASE_RENEWED : LEASE_UNANSWERED;
    note(t->services, event);
    return event.type != LEASE_UNANSWERED;
}

static void *run_service(void *data)
{
    struct services_thread *t = data;
    struct services *services = t->services;
    const struct habit *habit = &habits[t->number];
    const int64_t ttl_us = services->history.ttl_us;
    int64_t due_us = 0;

    do {
        const int64_t now_us = nodes_now_us();
        const int64_t phase = (now_us - services->start_us) * 100 / ttl_us % habit->cycle;
        struct lease_event event = {.balancer = habit->balancer, .backend = t->number};

        if (now_us < due_us || phase < habit->begin || phase >= habit->end) {
            continue;
        }
        pthread_rwlock_rdlock(&services->plan->working);
        event.sent_us = nodes_now_us();
        if (renew(t, event)) {
            due_us = event.sent_us + ttl_us / 3;
        } else {
            change_node(t);
        }
        pthread_rwlock_unlock(&services->plan->working);
    } while (pause_ms(services, STEP_MS));
    return NULL;
}

/* -- The observers ------------------------------------------------------------- */

/* False: TEXT is no load balancer of the services. */
static bool read_record(const char *text, struct lease_event *look)
{
    json_t *record = json_loads(text, 0, NULL);
    json_t *backends = json_object_get(record, "backends");
    bool is_valid = json_is_array(backends);

    for (size_t i = 0; is_valid && i < json_array_size(backends); i++) {
        const char *name = json_string_value(json_object_get(json_array_get(backends, i), "name"));
        const unsigned long backend = name != NULL ? strtoul(name, NULL, 10) : N_SERVICES;

        is_valid = backend < N_SERVICES;
        look->present |= is_valid ? 1U << backend : 0;
    }
    look->number = json_integer_value(json_object_get(record, "revision"));
    json_decref(record);
    return is_valid;
}

static void *run_looks(void *data)
{
    struct services_thread *t = data;
    char path[PATH_SIZE];

    snprintf(path, sizeof path, BALANCERS "/" ADDRESS, t->number);
    do {
        struct lease_event look = {
            .type = LEASE_LOOK, .sent_us = nodes_now_us(), .balancer = t->number};
        struct http_answer answer;

        if (ask(t->services, t->node, "GET", path, NULL, &answer) == 200 &&
            read_record(answer.body, &look)) {
            note(t->services, look);
        } else {
            change_node(t);
        }
        http_answer_close(&answer);
    } while (pause_ms(t->services, LOOK_PAUSE_MS));
    return NULL;
}

/* Returns 0 if NODE doesn't tell it. */
static int64_t read_term(const struct services *services, unsigned node)
{
    static const char metric[] = "\nlbstate_raft_term ";
    struct http_answer answer;
    const char *line = ask(services, node, "GET", "/1.0/metrics", NULL, &answer) == 200
                           ? strstr(answer.body, metric)
                           : NULL;
    const int64_t term = line != NULL ? strtoll(line + strlen(metric), NULL, 10) : 0;

    http_answer_close(&answer);
    return term;
}

static void *run_eras(void *data)
{
    struct services *services = ((struct services_thread *)data)->services;
    struct nodes *nodes = services->plan->nodes;
    int64_t terms[NODES_MAX + 1] = {0};
    pid_t pids[NODES_MAX + 1] = {0};
    int64_t era = 0;

    do {
        const int64_t sent_us = nodes_now_us();
        /* A leader with a full disk renews, but can't remove. */
        bool is_calm = sent_us >= atomic_load(&nodes->full_until_us);

        for (unsigned k = 1; k <= nodes->n_nodes; k++) {
            const int64_t term = read_term(services, k);
            const pid_t pid = nodes_pid(nodes, k); /* A single server keeps its term at a start. */

            is_calm &= term != 0 && term == terms[k] && pid == pids[k];
            terms[k] = term;
            pids[k] = pid;
        }
        era += !is_calm;
        note(services, (struct lease_event){.type = LEASE_ERA, .sent_us = sent_us, .number = era});
    } while (pause_ms(services, ERA_PAUSE_MS));
    return NULL;
}

/* -- Before and after ---------------------------------------------------------- */

/* The status TOLERATED is no error. */
static int prepare_call(const struct services *services, const char *method, const char *path,
                        const char *body, int tolerated)
{
    struct http_answer answer = {0};
    const bool is_done = http_call(services->plan->nodes->sockets[1], method, path, body,
                                   &answer) == HTTP_ANSWERED &&
                         (answer.status < 300 || answer.status == tolerated);

    if (!is_done) {
        fprintf(stderr, "services: %s %s: %s\n", method, path,
                answer.body != NULL ? answer.body : "no answer");
    }
    http_answer_close(&answer);
    return is_done ? 0 : -1;
}

static int make_balancers(const struct services *services)
{
    int rv = prepare_call(services, "POST", "/2.0/networks",
                          "{\"name\": \"" NETWORK "\", \"type\": \"ovn\", \"config\": {"
                          "\"network\": \"torture-uplink\", \"ipv4.address\": \"10.10.30.1/24\","
                          "\"ipv4.nat\": \"true\", \"ipv6.address\": \"none\"}}",
                          409);

    for (unsigned i = 0; rv == 0 && i < LEASE_BALANCERS_MAX; i++) {
        char path[PATH_SIZE];
        char body[128];

        snprintf(path, sizeof path, BALANCERS "/" ADDRESS, i);
        snprintf(body, sizeof body,
                 "{\"listen_address\": \"" ADDRESS "\","
                 "\"ports\": [{\"protocol\": \"tcp\", \"listen_port\": \"80\"}]}",
                 i);
        rv = prepare_call(services, "DELETE", path, NULL, 404);
        rv = rv != 0 ? rv : prepare_call(services, "POST", BALANCERS, body, 0);
    }
    return rv;
}

static int start_threads(struct services *services, void *(*run)(void *data), unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct services_thread *t = &services->threads[services->n_threads];

        *t = (struct services_thread){
            .services = services, .number = i, .node = i % services->plan->nodes->n_nodes + 1};
        if (pthread_create(&t->thread, NULL, run, t) != 0) {
            fprintf(stderr, "services: can't start a thread\n");
            return -1;
        }
        services->n_threads++;
    }
    return 0;
}

int services_start(struct services *services)
{
    int rv;

    if (services->ttl_s == 0) {
        return 0;
    }
    services->history.n_events = 0;
    atomic_store(&services->finished, false);
    rv = make_balancers(services);
    services->start_us = nodes_now_us();
    rv = rv != 0 ? rv : start_threads(services, run_eras, 1);
    rv = rv != 0 ? rv : start_threads(services, run_looks, LEASE_BALANCERS_MAX);
    return rv != 0 ? rv : start_threads(services, run_service, N_SERVICES);
}

void services_stop(struct services *services)
{
    atomic_store(&services->finished, true);
    while (services->n_threads > 0) {
        pthread_join(services->threads[--services->n_threads].thread, NULL);
    }
}

static void write_event(FILE *file, const struct lease_event *e)
{
    static const char *const outcomes[] = {[LEASE_CREATED] = "created",
                                           [LEASE_RENEWED] = "renewed",
                                           [LEASE_UNANSWERED] = "unanswered"};

    fprintf(file, "%" PRId64 " %" PRId64 " ", e->sent_us, e->returned_us);
    if (e->type == LEASE_ERA) {
        fprintf(file, "era %" PRId64 "\n", e->number);
    } else if (e->type == LEASE_LOOK) {
        fprintf(file, "balancer %u has backends 0x%02x at revision %" PRId64 "\n", e->balancer,
                e->present, e->number);
    } else {
        fprintf(file, "balancer %u backend %u %s\n", e->balancer, e->backend, outcomes[e->type]);
    }
}

int services_write_history(const struct services *services)
{
    char path[NODES_PATH_SIZE + 16];
    FILE *file;

    snprintf(path, sizeof path, "%s/leases", services->plan->nodes->dir);
    file = fopen(path, "we");
    for (size_t i = 0; file != NULL && i < services->history.n_events; i++) {
        write_event(file, &services->history.events[i]);
    }
    if (file == NULL || fclose(file) != 0) {
        fprintf(stderr, "services: can't write %s: %s\n", path, strerror(errno));
        return -1;
    }
    return 0;
}
