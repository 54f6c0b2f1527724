/* ui_ports.c - GET /ui/ports: tells the web page which ports of some load balancers aren't served
 * (src/ui/README.md). */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "entity/network_frontend.mapper.h"
#include "records/frontends/frontends.h"
#include "records/lookup.h"
#include "records/traffic/traffic_health.h"
#include "rules/records/network.h"
#include "rules/traffic/closed_ports.h"

#include <string.h>

#define ADDRESSES_MAX 200

/* Pairs of a port entry and a backend. The load balancer that reaches this is the last of an answer. */
#define PAIRS_MAX 65536

struct ports_request {
    struct store_frontend_request frontend; /* First. It has the project and the network. */
    struct ip addresses[ADDRESSES_MAX];
    size_t n_addresses;

    /* If one is set, the answer has what a drain of these backends would close. */
    const char *drained_name; /* NULL: none. */
    struct ip drained_host;   /* The family 0: none. */

    struct network network; /* Output of the run. */
};

static int find_network(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct ports_request *r = (struct ports_request *)request;
    struct store_projects projects;

    return store_frontend_find_network(&r->frontend, tx, &projects, &r->network, error);
}

static void drain(const struct ports_request *r, struct network_load_balancer *lb)
{
    for (size_t i = 0; i < lb->n_backends; i++) {
        struct network_load_balancer_backend *backend = &lb->backends[i];
        struct ip host;

        if ((r->drained_name != NULL && strcmp(backend->name, r->drained_name) == 0) ||
            (ip_parse(backend->target_address, &host) &&
             ip_compare(&host, &r->drained_host) == 0)) {
            backend->state = BACKEND_DRAIN;
        }
    }
}

static int write_closed(struct json_writer *w, const struct ports_request *r,
                        struct network_load_balancer *lb, const struct traffic_health *health,
                        struct arena *arena, struct error *error)
{
    const bool is_served = network_is_served(&r->network);
    struct port_verdict *before = arena_calloc(arena, lb->n_ports + 1, sizeof *before);
    struct port_verdict *after = arena_calloc(arena, lb->n_ports + 1, sizeof *after);
    int rv = ERROR_NONE;

    if (before == NULL || after == NULL) {
        return error_no_memory(error);
    }
    if (r->drained_name != NULL || r->drained_host.family != 0) {
        rv = load_balancer_judge_ports(lb, health, is_served, before, error);
        drain(r, lb);
    }
    rv = rv != ERROR_NONE ? rv : load_balancer_judge_ports(lb, health, is_served, after, error);
    for (size_t i = 0; rv == ERROR_NONE && i < lb->n_ports; i++) {
        if (after[i].n_closed > before[i].n_closed) {
            json_write_object_begin(w);
            json_write_member(w, "protocol", lb->ports[i].protocol);
            json_write_member(w, "listen_port", lb->ports[i].listen_port);
            json_write_bool_member(w, "by_health",
                                   after[i].first.has_offline || after[i].first.has_other_role);
            json_write_object_end(w);
        }
    }
    return rv;
}

/* A load balancer that was deleted has no closed port. A damaged one has none either: its holder refuses
 * it, and the status says so. */
static int write_one(struct json_writer *w, const struct ports_request *r,
                     const struct store_tx *outer, const struct ip *ip, size_t *n_pairs,
                     struct error *error)
{
    struct arena arena = {0}; /* Large records would fill that of the request. */
    struct store_tx tx = *outer;
    struct network_load_balancer lb;
    struct traffic_health health;
    char address[IP_TEXT_SIZE];
    int rv;

    tx.arena = &arena;
    ip_format(ip, address);
    rv = network_load_balancer_get_one(tx.db, r->network.id, address, &arena, &lb, error);
    rv = rv != ERROR_NONE ? rv : store_health_get(&tx, r->network.id, address, &health, error);
    json_write_array_begin(w);
    if (rv == ERROR_NONE) {
        *n_pairs += lb.n_ports * lb.n_backends;
        rv = write_closed(w, r, &lb, &health, &arena, error);
    }
    json_write_array_end(w);
    arena_close(&arena);
    if (rv == ERROR_NOT_FOUND || rv == ERROR_CORRUPT) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

static int write_all(struct api_call *call, struct store_request *done, struct store_tx *tx,
                     struct error *error)
{
    const struct ports_request *r = (const struct ports_request *)done;
    struct json_writer *w = &call->response.json;
    size_t n_pairs = 0;
    int rv = ERROR_NONE;

    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < r->n_addresses && n_pairs < PAIRS_MAX; i++) {
        rv = write_one(w, r, tx, &r->addresses[i], &n_pairs, error);
    }
    json_write_array_end(w);
    return rv;
}

/* LIST has commas between its addresses. */
static bool parse_addresses(struct ports_request *r, const char *list)
{
    for (;; list++) {
        char text[IP_TEXT_SIZE] = "";
        size_t size = strcspn(list, ",");

        if (size >= sizeof text || r->n_addresses == ADDRESSES_MAX ||
            !ip_parse(memcpy(text, list, size), &r->addresses[r->n_addresses++])) {
            return false;
        }
        list += size;
        if (*list == '\0') {
            return true;
        }
    }
}

void handle_ui_ports_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = find_network,
                                             .write = write_all,
                                             .finish = response_send_written};
    const char *addresses = http_query_get(call->http, "addresses");
    const char *host = http_query_get(call->http, "drain_host");
    struct ports_request *r = api_alloc(call, sizeof *r);

    if (r == NULL) {
        return;
    }
    r->frontend.kind = RECORD_LOAD_BALANCER;
    r->frontend.project = call->project;
    r->frontend.network = http_query_get(call->http, "network");
    r->drained_name = http_query_get(call->http, "drain_backend");
    if (r->frontend.network == NULL || addresses == NULL || !parse_addresses(r, addresses)) {
        api_fail(call, ERROR_INVALID, "Name a network, and 1 to %d listen addresses",
                 ADDRESSES_MAX);
    } else if (host != NULL && !ip_parse(host, &r->drained_host)) {
        api_fail(call, ERROR_INVALID, "The parameter drain_host must be an IP address");
    } else {
        api_submit(call, &r->frontend.base, "ui_ports", &type);
    }
}
