#include "traffic/clients/backend_reply_check.h"

#include "base/xalloc.h"
#include "traffic/clients/backend_loss.h"
#include "traffic/clients/reply_loss.h"
#include "traffic/clients/served.h"
#include "traffic/clients/served_backends.h"
#include "traffic/clients/transfers.h"
#include "traffic/direct/direct.h"
#include "traffic/host/obstacles.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* Limits on what the check tracks. They bound the requests to the kernel in a large outage. */
#define PORTS_MAX         64
#define LOSSES_PER_PORT   8
#define ATTEMPTS_PER_PORT 8  /* The most failed attempts kept of a port in one reading. */
#define REFUSERS_MAX      16 /* The most targets searched for the one that refused an attempt. */

/* The failed attempts at a backend: of all clients, or with IS_ROUTED of routed clients only. */
struct failing_backend {
    struct ip backend;
    bool is_routed;
    struct backend_loss loss;
};

struct port {
    struct port_backend key; /* Names the port. KEY.backend is unused. */
    int64_t version;         /* The record's version. A change resets the port's failures. */
    struct open_attempt attempts[ATTEMPTS_PER_PORT];
    unsigned n_attempts;
    struct usual_failures usual;
    struct failing_backend ways[LOSSES_PER_PORT];
};

struct backend_reply_check {
    const struct vips *vips;
    const struct answered_ports *answered_ports;
    uint64_t read_us; /* When the attempts were last read. */
    struct port *ports[PORTS_MAX];
    unsigned n_ports;
};

struct backend_reply_check *backend_reply_check_new(const struct vips *vips,
                                                    const struct answered_ports *answered_ports)
{
    struct backend_reply_check *check = xcalloc(1, sizeof *check);

    check->vips = vips;
    check->answered_ports = answered_ports;
    return check;
}

void backend_reply_check_free(struct backend_reply_check *check)
{
    for (unsigned i = 0; i < check->n_ports; i++) {
        free(check->ports[i]);
    }
    free(check);
}

bool backend_reply_check_is_idle(const struct backend_reply_check *check)
{
    return check->n_ports == 0;
}

/* A port that this check covers at present, with its service and VIP. */
struct judged_port {
    const struct plan *plan;
    const struct service_port *port;
    const struct vip *vip;
};

static bool find_judged(const struct vips *vips, const struct port_backend *key,
                        struct judged_port *ret_judged)
{
    const struct vip *vip = vips_find(vips, &key->address);
    const struct catalog_record *record = catalog_find(&vips->catalog, &key->address, NULL);
    const struct service *service;
    size_t index;

    if (vip == NULL || record == NULL || !record->has_self_test || record->is_floating ||
        vip->health == NULL || !vip_attracts(vip) ||
        findings_explain(vip->findings, OWNER_BACKEND_REPLY_CHECK)) {
        return false;
    }
    service = vip->health->service;
    if (vip->plan->node.is_over_flow_limit ||
        !obstacles_find_port_index(vip->plan, key->protocol, key->port, &index) ||
        index >= service->n_ports || service->ports[index].n_targets < 2) {
        return false;
    }
    *ret_judged = (struct judged_port){vip->plan, &service->ports[index], vip};
    return true;
}

static bool has_failed_probe(const struct judged_port *judged, const struct target *target)
{
    const enum probe_outcome outcome = service_check_of(judged->plan->service, target) == NULL
                                           ? PROBE_UNKNOWN
                                           : health_get_outcome(judged->vip->health, target->check);

    return outcome == PROBE_DOWN || outcome == PROBE_NO_WAY_BACK;
}

/* True if BACKEND gets clients, and isn't already known to be slow or to fail its probes. */
static bool is_trusted(const struct judged_port *judged, const struct ip *backend)
{
    const struct service_port in_use = plan_port_in_use(judged->plan, judged->port);

    for (const struct target *i = in_use.targets; i < in_use.targets + in_use.n_targets; i++) {
        if (ip_compare(&i->address, backend) == 0 && plan_gets_clients(judged->plan, i) &&
            plan_condition(judged->plan, i) < CONDITION_SLOW && !has_failed_probe(judged, i)) {
            return true;
        }
    }
    return false;
}

static bool has_loss(const struct port *port)
{
    for (const struct failing_backend *way = port->ways; way < port->ways + LOSSES_PER_PORT;
         way++) {
        if (way->loss.first_us != 0) {
            return true;
        }
    }
    return false;
}

/* Frees one entry of CHECK->ports. Among the ports that don't fail now, it takes the one with the
 * lowest count of past failures (USUAL). Returns false if all ports fail now. */
static bool make_room(struct backend_reply_check *check)
{
    struct port **least = NULL;

    for (struct port **i = check->ports; i < check->ports + check->n_ports; i++) {
        if ((*i)->n_attempts == 0 && !has_loss(*i) &&
            (least == NULL || (*i)->usual.n < (*least)->usual.n)) {
            least = i;
        }
    }
    if (least != NULL) {
        free(*least);
        *least = check->ports[--check->n_ports];
    }
    return least != NULL;
}

static struct port *get_port(struct backend_reply_check *check, const struct port_backend *key,
                             const struct judged_port *judged)
{
    struct port *port;

    for (unsigned i = 0; i < check->n_ports; i++) {
        port = check->ports[i];
        if (port->key.port == key->port && port->key.protocol == key->protocol &&
            ip_compare(&port->key.address, &key->address) == 0) {
            return port;
        }
    }
    if (check->n_ports == PORTS_MAX && !make_room(check)) {
        return NULL;
    }
    port = check->ports[check->n_ports++] = xcalloc(1, sizeof *port);
    port->key = *key;
    port->key.is_direct = judged->plan->service->is_direct;
    port->version = judged->vip->health->version;
    return port;
}

void backend_reply_check_take(struct backend_reply_check *check, const struct open_attempt *attempt,
                              uint64_t now_us)
{
    const struct port_backend key = {
        .address = attempt->address, .protocol = attempt->protocol, .port = attempt->port};
    struct judged_port judged;
    struct port *port;

    /* Count each attempt once: in the first reading after it has timed out. */
    if (attempt->age_ms < REPLY_LOSS_WAIT_MS ||
        attempt->age_ms - REPLY_LOSS_WAIT_MS >= (now_us - check->read_us) / 1000 ||
        !find_judged(check->vips, &key, &judged)) {
        return;
    }
    port = get_port(check, &key, &judged);
    if (port != NULL && port->n_attempts < ATTEMPTS_PER_PORT) {
        port->attempts[port->n_attempts++] = *attempt;
    }
}

static int find_refuser(struct mnl_socket *socket, const struct judged_port *judged,
                        const struct open_attempt *attempt, struct ip *ret_backend,
                        struct error *error)
{
    struct port_backend of = {
        .address = attempt->address, .protocol = IPPROTO_TCP, .port = attempt->port};
    bool is_refused = false;
    int rv = ERROR_NONE;

    for (size_t i = 0;
         i < judged->port->n_targets && i < REFUSERS_MAX && !is_refused && rv == ERROR_NONE; i++) {
        of.backend = judged->port->targets[i].address;
        rv = served_backends_find_refusal(socket, &of, &attempt->client, &is_refused, error);
    }
    if (is_refused) {
        *ret_backend = of.backend;
    }
    return rv;
}

/* Finds the backend that got ATTEMPT. Leaves RET_BACKEND unchanged if no backend did. */
static int find_backend(struct mnl_socket *socket, const struct judged_port *judged,
                        const struct open_attempt *attempt, struct ip *ret_backend,
                        struct error *error)
{
    const struct transfer_key key = {attempt->address, attempt->client, attempt->port,
                                     attempt->client_port};
    uint32_t id = 0;
    int rv = judged->plan->service->is_direct
                 ? transfers_find_opening_id(socket, &key, &id, error)
                 : transfers_find_backend(socket, attempt->protocol, &key, ret_backend, error);

    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return judged->plan->service->is_direct || attempt->protocol != IPPROTO_TCP
                   ? ERROR_NONE
                   : find_refuser(socket, judged, attempt, ret_backend, error);
    }
    for (size_t i = 0; id != 0 && i < judged->port->n_targets; i++) {
        if (direct_target_id(&judged->port->targets[i].address) == id) {
            *ret_backend = judged->port->targets[i].address;
        }
    }
    return rv;
}

static void add_failure(struct port *port, const struct ip *backend, bool is_routed,
                        const struct backend_failure *failure)
{
    struct failing_backend *found = NULL;

    for (struct failing_backend *way = port->ways; way < port->ways + LOSSES_PER_PORT; way++) {
        if (way->loss.first_us == 0) {
            found = found == NULL ? way : found;
        } else if (way->is_routed == is_routed && ip_compare(&way->backend, backend) == 0) {
            found = way;
            break;
        }
    }
    if (found != NULL) {
        found->backend = *backend;
        found->is_routed = is_routed;
        backend_loss_add(&found->loss, failure);
    }
}

static int assign_attempt(struct mnl_socket *socket, const struct judged_port *judged,
                          struct port *port, const struct open_attempt *attempt, uint64_t now_us,
                          struct error *error)
{
    struct backend_failure failure = {.client = attempt->client,
                                      .begun_us = now_us - attempt->age_ms * UINT64_C(1000)};
    struct served_client client = {0};
    struct port_backend of = port->key;
    int rv = find_backend(socket, judged, attempt, &of.backend, error);

    if (rv != ERROR_NONE || of.backend.family == 0) {
        return rv;
    }
    rv = served_backends_find_client(socket, &of, &attempt->client, &failure.is_known, error);
    if (rv == ERROR_NONE && of.protocol == IPPROTO_TCP) {
        rv = served_find_client(socket, of.is_direct, &of.address, of.port, &attempt->client,
                                &client, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    failure.is_own = !client.is_routed;
    add_failure(port, &of.backend, false, &failure);
    if (client.is_routed) {
        failure.is_own = true;
        add_failure(port, &of.backend, true, &failure);
    }
    return ERROR_NONE;
}

/* Counts the clients that any node has lately served at a TCP port, from answered_ports.h. With few
 * clients this is better than served_count_groups(), which may count two as one. */
static unsigned count_answered(const struct backend_reply_check *check, const struct port *port,
                               bool only_routed, uint64_t now_us)
{
    const struct answered_port *answered =
        answered_ports_find(check->answered_ports, &port->key.address, port->key.port);

    return answered == NULL || port->key.protocol != IPPROTO_TCP
               ? 0
               : transfer_history_count_clients(&answered->history, only_routed, now_us);
}

static int advance_way(const struct backend_reply_check *check, struct mnl_socket *socket,
                       struct port *port, struct failing_backend *way, uint64_t now_us,
                       struct error *error)
{
    struct backend_sample sample = {.now_us = now_us};
    struct served_groups groups = {0};
    struct port_backend of = port->key;
    uint64_t age_ms;
    int rv;

    of.backend = way->backend;
    rv = served_backends_get_age(socket, &of, way->is_routed, &age_ms, error);
    if (rv == ERROR_NONE) {
        rv = served_find_way_back(socket, of.is_direct, &of.address, of.protocol, of.port,
                                  way->is_routed, &sample.is_port_served, error);
    }
    if (rv == ERROR_NONE && backend_loss_needs_count(&way->loss)) {
        rv = served_count_groups(socket, of.is_direct, &of.address, of.protocol, of.port, &groups,
                                 error);
    }
    if (rv == ERROR_NONE) {
        sample.served_us = age_ms < now_us / 1000 ? now_us - age_ms * 1000 : 0;
        sample.n_served = count_answered(check, port, way->is_routed, now_us);
        sample.n_served = MAX(sample.n_served, way->is_routed ? groups.n_routed : groups.n_all);
        backend_loss_advance(&way->loss, &port->usual, &sample);
    }
    return rv;
}

static int advance(const struct backend_reply_check *check, struct mnl_socket *socket,
                   struct port *port, uint64_t now_us, struct error *error)
{
    struct judged_port judged;
    const bool is_void = !find_judged(check->vips, &port->key, &judged) ||
                         judged.vip->health->version != port->version;
    int rv = ERROR_NONE;

    usual_failures_age(&port->usual, now_us);
    for (unsigned i = 0; i < port->n_attempts && !is_void && rv == ERROR_NONE; i++) {
        rv = assign_attempt(socket, &judged, port, &port->attempts[i], now_us, error);
    }
    for (struct failing_backend *way = port->ways; way < port->ways + LOSSES_PER_PORT; way++) {
        if (way->loss.first_us == 0) {
            continue;
        }
        if (is_void || !is_trusted(&judged, &way->backend)) {
            way->loss = (struct backend_loss){0};
        } else if (rv == ERROR_NONE) {
            rv = advance_way(check, socket, port, way, now_us, error);
        }
    }
    if (is_void) {
        port->usual = (struct usual_failures){0};
    }
    return rv;
}

/* Returns a backend of PORT with a certain loss, or NULL. Prefers one that fails all clients. */
static const struct failing_backend *find_lost(const struct port *port)
{
    const struct failing_backend *found = NULL;

    for (const struct failing_backend *way = port->ways; way < port->ways + LOSSES_PER_PORT;
         way++) {
        if (way->loss.is_certain && (found == NULL || (found->is_routed && !way->is_routed))) {
            found = way;
        }
    }
    return found;
}

static void report(const struct vip *vip, const struct port *port,
                   const struct failing_backend *way)
{
    const bool is_tcp = port->key.protocol == IPPROTO_TCP;
    char words[sizeof "TCP port 65535"];

    snprintf(words, sizeof words, "%s port %u", is_tcp ? "TCP" : "UDP", port->key.port);
    findings_set(vip->findings, OWNER_BACKEND_REPLY_CHECK,
                 is_tcp ? CODE_BACKEND_HANDSHAKES_ENDED : CODE_BACKEND_ANSWERS_ENDED,
                 FIELDS(.port = words, .backend = &way->backend, .client = &way->loss.clients[0],
                        .details = way->is_routed ? ". That concerns routed clients" : ""));
}

/* Reports the first port of ADDRESS with a backend's certain loss, or clears the finding. */
static void publish(const struct backend_reply_check *check, const struct ip *address)
{
    const struct vip *vip = vips_find(check->vips, address);

    if (vip == NULL) {
        return;
    }
    for (unsigned i = 0; i < check->n_ports; i++) {
        const struct port *port = check->ports[i];
        const struct failing_backend *way =
            ip_compare(&port->key.address, address) == 0 ? find_lost(port) : NULL;

        if (way != NULL) {
            report(vip, port, way);
            return;
        }
    }
    findings_clear(vip->findings, OWNER_BACKEND_REPLY_CHECK);
}

int backend_reply_check_judge(struct backend_reply_check *check, struct mnl_socket *socket,
                              uint64_t now_us, struct error *error)
{
    unsigned n_kept = 0;
    int rv = ERROR_NONE;

    check->read_us = now_us;
    for (unsigned i = 0; i < check->n_ports; i++) {
        rv = rv != ERROR_NONE ? rv : advance(check, socket, check->ports[i], now_us, error);
        check->ports[i]->n_attempts = 0;
    }
    for (unsigned i = 0; i < check->n_ports; i++) {
        publish(check, &check->ports[i]->key.address);
    }
    for (unsigned i = 0; i < check->n_ports; i++) {
        if (has_loss(check->ports[i]) || check->ports[i]->usual.n > 0) {
            check->ports[n_kept++] = check->ports[i];
        } else {
            free(check->ports[i]);
        }
    }
    check->n_ports = n_kept;
    return rv;
}
