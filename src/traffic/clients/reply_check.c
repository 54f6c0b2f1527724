#include "traffic/clients/reply_check.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/clients/backend_reply_check.h"
#include "traffic/clients/replies.h"
#include "traffic/clients/reply_loss.h"
#include "traffic/clients/served.h"
#include "traffic/host/obstacles.h"
#include "traffic/kernel/nfnetlink.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define PAUSE_MS 1000

/* How often the known UDP clients are read. Other nodes ask for them about as often. */
#define SAMPLE_PAUSE_US UINT64_C(4000000)

/* Limits on what the check tracks. They bound the requests to the kernel in a large outage. */
#define PORTS_MAX        FINDINGS_SENT_MAX
#define CLIENTS_PER_PORT 4 /* The most failing clients kept of a port in one reading. */

/* A port that has served at least this many clients (served.h) is taken to be open to all. */
#define PUBLIC_GROUPS 6

_Static_assert(REPLY_LOSS_CLIENTS >= SERVED_GROUPS, "As many clients can fail as were served");

/* Replies may reach clients on the link, but not those behind a router. So failures are counted
 * twice: for all clients (BACK_ANY), and for routed clients alone (BACK_ROUTED). */
enum way_back { BACK_ANY, BACK_ROUTED, N_WAYS_BACK };

/* Hashed byte by byte, so it must have no padding. */
struct port_key {
    struct ip address;
    uint16_t protocol;
    uint16_t number;
};

struct failing_way {
    struct reply_loss loss;
    uint64_t failed_us; /* When the newest failed attempt began, or 0 without one. */
    /* The failed attempt whose client the finding names. During a certain loss only a known client
     * replaces an unknown one, so that the finding's text is stable. */
    struct open_attempt example;
    bool is_example_known;
    struct failing_clients clients;
};

struct failing_port {
    struct hash_entry entry;
    struct queue link;
    struct port_key key;
    int64_t version; /* The record's version. A change resets the port's failures. */
    struct open_attempt attempts[CLIENTS_PER_PORT]; /* The failed attempts of this reading. */
    unsigned n_attempts;
    struct failing_way ways[N_WAYS_BACK];
    /* This node's firewall may drop some of the port's clients on purpose, and admit others. */
    bool node_may_ban;
    bool has_groups;
    struct served_groups groups; /* How many clients the port has served, if HAS_GROUPS. */
};

static struct failing_port *next_port(const struct reply_check *check,
                                      const struct failing_port *port)
{
    struct queue *link = port == NULL ? check->ports.next : port->link.next;

    return link == &check->ports ? NULL : queue_object(link, struct failing_port, link);
}

static void end_port(struct reply_check *check, struct failing_port *port)
{
    hash_table_remove(&check->table, &port->entry);
    queue_remove(&port->link);
    free(port);
}

/* Finds ADDRESS's VIP and record. NULL if this node doesn't serve it, or its self-test is off. */
static const struct vip *find_vip(const struct reply_check *check, const struct ip *address,
                                  const struct catalog_record **ret_record)
{
    const struct vip *vip = vips_find(check->vips, address);

    *ret_record = catalog_find(&check->vips->catalog, address, NULL);
    return vip != NULL && *ret_record != NULL && (*ret_record)->has_self_test && vip_attracts(vip)
               ? vip
               : NULL;
}

/* True if the service should answer ATTEMPT. It needn't if the client isn't allowed, if the tenant
 * is over its limit of flows, or at a port of a range, which may be closed on purpose. */
static bool should_be_answered(const struct plan *plan, const struct open_attempt *attempt)
{
    size_t index;

    return !plan->node.is_over_flow_limit && allow_has(&plan->service->allowed, &attempt->client) &&
           obstacles_find_port_index(plan, attempt->protocol, attempt->port, &index) &&
           index < plan->service->n_ports &&
           plan->service->ports[index].first == plan->service->ports[index].last;
}

static bool counts(const struct vip *vip, const struct catalog_record *record,
                   const struct open_attempt *attempt)
{
    if (record->is_floating) {
        return record->client_ports == NULL ||
               client_ports_have(record->client_ports, attempt->protocol, attempt->port);
    }
    return vip->health != NULL &&
           (attempt->stage != ATTEMPT_ARRIVED || should_be_answered(vip->plan, attempt));
}

static struct hop find_route(const struct vip *vip, const struct ip *client)
{
    return route_lookup_find(host_path_get_routes(vip->vips->host_path), client);
}

/* True if CLIENT is a neighbour on VIP's link. The route alone may mislead, by a wrong netmask. */
static bool is_on_link(const struct vip *vip, const struct ip *client)
{
    const struct interface *front = host_path_get_front(vip);
    const struct hop hop = find_route(vip, client);

    return front != NULL && hop.interface.index == (uint32_t)front->index &&
           hop.gateway.family == 0 &&
           !route_lookup_lacks_neighbour(host_path_get_routes(vip->vips->host_path), client);
}

static struct failing_port *get_port(struct reply_check *check, const struct open_attempt *attempt,
                                     int64_t version)
{
    const struct port_key key = {attempt->address, attempt->protocol, attempt->port};
    struct failing_port *port = hash_table_object(hash_table_find(&check->table, &key, sizeof key),
                                                  struct failing_port, entry);

    if (port == NULL && check->table.n_entries < PORTS_MAX) {
        port = xcalloc(1, sizeof *port);
        port->key = key;
        port->version = version;
        hash_table_add(&check->table, &port->entry, &port->key, sizeof port->key);
        queue_push(&check->ports, &port->link);
    }
    return port;
}

/* Adds ATTEMPT to PORT. Keeps only each client's newest, so that a busy one crowds out no other. */
static void add_attempt(struct failing_port *port, const struct open_attempt *attempt)
{
    for (struct open_attempt *i = port->attempts; i < port->attempts + port->n_attempts; i++) {
        if (ip_compare(&i->client, &attempt->client) == 0) {
            *i = attempt->age_ms < i->age_ms ? *attempt : *i;
            return;
        }
    }
    if (port->n_attempts < CLIENTS_PER_PORT) {
        port->attempts[port->n_attempts++] = *attempt;
    }
}

static void take_attempt(void *data, const struct open_attempt *attempt)
{
    struct reply_check *check = data;
    const struct catalog_record *record;
    const struct vip *vip = find_vip(check, &attempt->address, &record);
    struct failing_port *port;

    /* The backend may be at fault, unless its SYN-ACK has left this node, which shows it works. */
    if (attempt->protocol == IPPROTO_TCP && attempt->stage != ATTEMPT_REPLIED) {
        backend_reply_check_take(check->backends, attempt, check->now_us);
    }
    if (attempt->age_ms < REPLY_LOSS_WAIT_MS || vip == NULL || !counts(vip, record, attempt)) {
        return;
    }
    port = get_port(check, attempt, record->version);
    if (port != NULL) {
        add_attempt(port, attempt);
    }
}

/* Passes each unanswered UDP flow to backend_reply_check.h, whether its client is known or not. */
static void take_question(void *data, const struct open_attempt *attempt)
{
    struct reply_check *check = data;

    backend_reply_check_take(check->backends, attempt, check->now_us);
}

/* Takes a flow at a UDP port that sends no answers. It is a failed attempt only if another node has
 * seen the port answer this client. */
static void take_attempt_at_silent_port(void *data, const struct open_attempt *attempt)
{
    const struct reply_check *check = data;

    if (udp_clients_have(&check->answered_ports->heard_udp, &attempt->address, attempt->port,
                         &attempt->client, check->now_us)) {
        take_attempt(data, attempt);
    }
}

static void take_udp_client(void *data, const struct known_udp_client *known)
{
    struct reply_check *check = data;

    udp_clients_add(&check->answered_ports->own_udp, known, check->now_us);
}

static int sample_udp_clients(struct reply_check *check, struct error *error)
{
    struct udp_clients *own = &check->answered_ports->own_udp;
    int rv;

    check->sampled_us = check->now_us;
    udp_clients_expire_all(own);
    rv = replies_read_udp_clients(check->socket, take_udp_client, check, error);
    udp_clients_prune(own, check->now_us);
    return rv;
}

/* Returns the clients that any node has served at PORT, or NULL if no node has seen it answer. The
 * kernel's sets have more clients, but only those of this node. */
static const struct transfer_history *find_history(const struct reply_check *check,
                                                   const struct failing_port *port)
{
    const struct answered_port *answered =
        answered_ports_find(check->answered_ports, &port->key.address, port->key.number);

    return answered != NULL && port->key.protocol == IPPROTO_TCP ? &answered->history : NULL;
}

static int read_groups(struct reply_check *check, const struct vip *vip, struct failing_port *port,
                       struct error *error)
{
    int rv = ERROR_NONE;

    if (!port->has_groups) {
        rv = served_count_groups(check->socket, vip->is_direct, &port->key.address,
                                 (uint8_t)port->key.protocol, port->key.number, &port->groups,
                                 error);
        port->has_groups = rv == ERROR_NONE;
    }
    return rv;
}

static unsigned count_served(const struct reply_check *check, const struct failing_port *port,
                             enum way_back back)
{
    const struct transfer_history *history = find_history(check, port);
    const unsigned n_groups = back == BACK_ROUTED ? port->groups.n_routed : port->groups.n_all;
    unsigned n_answered = 0;

    if (history != NULL) {
        n_answered = transfer_history_count_clients(history, back == BACK_ROUTED, check->now_us);
    } else if (port->key.protocol == IPPROTO_UDP && back == BACK_ANY) {
        n_answered = udp_clients_count(&check->answered_ports->heard_udp, &port->key.address,
                                       port->key.number, check->now_us);
    }
    return MAX(n_answered, n_groups);
}

static void add_failure(struct failing_way *way, const struct open_attempt *attempt, bool is_known,
                        uint64_t now_us)
{
    uint64_t begun_us = now_us - attempt->age_ms * UINT64_C(1000);

    failing_clients_add(&way->clients,
                        &(struct client_failure){.client = attempt->client,
                                                 .client_port = attempt->client_port,
                                                 .kind = attempt->stage == ATTEMPT_ARRIVED
                                                             ? FAILURE_OF_IGNORED
                                                         : is_known ? FAILURE_OF_KNOWN
                                                                    : FAILURE_OF_STRANGER,
                                                 .begun_us = begun_us});
    if (way->loss.state == REPLIES_LOST ? is_known && !way->is_example_known
                                        : begun_us > way->failed_us) {
        way->example = *attempt;
        way->is_example_known = is_known;
    }
    way->failed_us = MAX(way->failed_us, begun_us);
}

static bool is_unanswered_syn(const struct vip *vip, const struct open_attempt *attempt)
{
    return vip->floating == NULL && attempt->protocol == IPPROTO_TCP &&
           attempt->stage == ATTEMPT_ARRIVED;
}

/* Adds a failed ATTEMPT to PORT's losses. The TTL decides whether the client is routed, as it does
 * for served clients, so that both can be compared. The route to the client might disagree: a
 * second link, a tunnel or a firewall may leave the TTL unchanged. */
static int assign_attempt(struct reply_check *check, const struct vip *vip,
                          struct failing_port *port, const struct open_attempt *attempt,
                          struct error *error)
{
    const struct transfer_history *history = find_history(check, port);
    struct served_client client = {.is_known = true};
    bool is_counted = true;
    enum way_back back;
    int rv = attempt->protocol != IPPROTO_TCP
                 ? ERROR_NONE
                 : served_find_client(check->socket, vip->is_direct, &attempt->address,
                                      attempt->port, &attempt->client, &client, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    client.is_known |=
        history != NULL && transfer_history_knows_client(history, &attempt->client, check->now_us);
    back = client.is_routed && !is_on_link(vip, &attempt->client) ? BACK_ROUTED : BACK_ANY;
    if (is_unanswered_syn(vip, attempt) && !port->node_may_ban) {
        /* Count an unanswered SYN as a failure only if the port serves other clients. A port that
         * serves nobody already gets a finding from host_path.h. */
        rv = served_find_way_back(check->socket, false, &attempt->address, attempt->protocol,
                                  attempt->port, false, &is_counted, error);
    } else if (attempt->stage == ATTEMPT_PASSED_ON && !client.is_known) {
        /* With direct return, a backend that bans this unknown client looks like a fault. So count
         * the failure only if the port has served so many clients that it is open to all. */
        rv = read_groups(check, vip, port, error);
        is_counted =
            (back == BACK_ROUTED ? port->groups.n_routed : port->groups.n_all) >= PUBLIC_GROUPS;
    }
    if (rv == ERROR_NONE && is_counted) {
        add_failure(&port->ways[BACK_ANY], attempt, client.is_known, check->now_us);
        if (back == BACK_ROUTED) {
            add_failure(&port->ways[BACK_ROUTED], attempt, client.is_known, check->now_us);
        }
    }
    return rv;
}

/* Finds out if this node's firewall may drop some of PORT's clients on purpose. That is costly, so
 * it is done only if an attempt has got no reply. */
static void note_bans(const struct vip *vip, struct failing_port *port)
{
    for (const struct open_attempt *i = port->attempts; i < port->attempts + port->n_attempts;
         i++) {
        if (i->stage == ATTEMPT_ARRIVED) {
            port->node_may_ban = host_path_singles_clients_out(vip, i->protocol, i->port);
            return;
        }
    }
}

static int advance(struct reply_check *check, struct failing_port *port, struct error *error)
{
    const struct catalog_record *record;
    const struct vip *vip = find_vip(check, &port->key.address, &record);
    bool is_void = vip == NULL || record->version != port->version ||
                   findings_explain(vip->findings, OWNER_REPLY_CHECK);
    int rv = ERROR_NONE;

    if (!is_void) {
        note_bans(vip, port);
    }
    for (unsigned i = 0; i < port->n_attempts && !is_void && rv == ERROR_NONE; i++) {
        rv = assign_attempt(check, vip, port, &port->attempts[i], error);
    }
    for (enum way_back back = 0; back < N_WAYS_BACK && rv == ERROR_NONE; back++) {
        struct failing_way *way = &port->ways[back];
        struct reply_sample sample = {.now_us = check->now_us, .failed_us = way->failed_us};

        if (is_void) {
            way->loss = (struct reply_loss){.state = REPLIES_ARRIVE};
        } else if (way->failed_us != 0 || way->loss.state != REPLIES_ARRIVE) {
            rv = served_find_way_back(check->socket, vip->is_direct, &port->key.address,
                                      (uint8_t)port->key.protocol, port->key.number,
                                      back == BACK_ROUTED, &sample.is_served, error);
            way->loss = rv == ERROR_NONE ? reply_loss_advance(way->loss, &sample) : way->loss;
        }
        if (way->loss.state == REPLIES_ARRIVE) {
            way->clients = (struct failing_clients){0};
        } else if (way->loss.state == REPLIES_LOST && rv == ERROR_NONE) {
            rv = read_groups(check, vip, port, error);
        }
        way->failed_us = 0;
    }
    port->n_attempts = 0;
    return rv;
}

static enum reply_verdict judge(const struct reply_check *check, const struct vip *vip,
                                const struct failing_port *port, enum way_back back)
{
    const struct failing_way *way = &port->ways[back];

    if (way->loss.state != REPLIES_LOST) {
        return REPLY_NO_FAULT;
    }
    return reply_loss_judge(&(struct reply_extent){
        .failing = failing_clients_count(&way->clients, check->now_us),
        .n_served = count_served(check, port, back),
        .n_served_any = count_served(check, port, BACK_ANY),
        .n_known_any = failing_clients_count(&port->ways[BACK_ANY].clients, check->now_us).n_known,
        .node_may_ban = port->node_may_ban,
        .is_direct = vip->is_direct});
}

static enum finding_code choose_code(const struct vip *vip, const struct open_attempt *attempt,
                                     enum reply_verdict verdict)
{
    if (verdict == REPLY_FEW_CLIENTS_FAIL) {
        return CODE_FEW_CLIENTS_FAIL;
    }
    if (is_unanswered_syn(vip, attempt)) {
        return CODE_TCP_ANSWERS_ENDED;
    }
    if (attempt->stage == ATTEMPT_ARRIVED) {
        return vip->floating != NULL ? CODE_SERVICE_ANSWERS_ENDED : CODE_UDP_ANSWERS_ENDED;
    }
    return attempt->stage == ATTEMPT_REPLIED ? CODE_HANDSHAKES_ENDED : CODE_DSR_HANDSHAKES_ENDED;
}

static void report(const struct vip *vip, const struct open_attempt *attempt,
                   enum reply_verdict verdict)
{
    const struct hop hop = find_route(vip, &attempt->client);
    char port[sizeof "TCP port 65535"];

    snprintf(port, sizeof port, "%s port %u", attempt->protocol == IPPROTO_TCP ? "TCP" : "UDP",
             attempt->port);
    findings_set(
        vip->findings, OWNER_REPLY_CHECK, choose_code(vip, attempt, verdict),
        FIELDS(.port = port, .client = &attempt->client,
               .interface = hop.kind == HOP_INTERFACE ? hop.interface.name : "no interface"));
}

/* Sets an address's finding for the worst of its failing ports, or clears the finding. FIRST is the
 * address's first port in CHECK->ports. */
static void publish(struct reply_check *check, const struct failing_port *first)
{
    const struct vip *vip = vips_find(check->vips, &first->key.address);
    const struct open_attempt *example = NULL;
    enum reply_verdict worst = REPLY_NO_FAULT;

    if (vip == NULL) {
        return;
    }
    for (const struct failing_port *port = first; port != NULL && worst != REPLY_CLIENTS_FAIL;
         port = next_port(check, port)) {
        for (enum way_back back = 0;
             back < N_WAYS_BACK && ip_compare(&port->key.address, &vip->address) == 0; back++) {
            enum reply_verdict verdict = judge(check, vip, port, back);

            if (verdict > worst) {
                worst = verdict;
                example = &port->ways[back].example;
            }
        }
    }
    if (example != NULL) {
        report(vip, example, worst);
    } else {
        findings_clear(vip->findings, OWNER_REPLY_CHECK);
    }
}

static bool is_first_of_address(const struct reply_check *check, const struct failing_port *port)
{
    const struct failing_port *first = next_port(check, NULL);

    while (ip_compare(&first->key.address, &port->key.address) != 0) {
        first = next_port(check, first);
    }
    return first == port;
}

static int read_and_judge(struct reply_check *check, struct error *error)
{
    int rv = check->socket != NULL ? ERROR_NONE : nfnetlink_open(&check->socket, error);

    check->now_us = clock_monotonic_us();
    rv = rv != ERROR_NONE ? rv : replies_read(check->socket, take_attempt, check, error);
    rv = rv != ERROR_NONE ? rv : replies_read_questions(check->socket, take_question, check, error);
    if (rv == ERROR_NONE && !udp_clients_are_empty(&check->answered_ports->heard_udp)) {
        rv = replies_read_silent_ports(check->socket, take_attempt_at_silent_port, check, error);
    }
    if (rv == ERROR_NONE && check->now_us - check->sampled_us >= SAMPLE_PAUSE_US) {
        rv = sample_udp_clients(check, error);
    }
    if (rv == ERROR_NONE) {
        rv = backend_reply_check_judge(check->backends, check->socket, check->now_us, error);
    }
    for (struct failing_port *port = next_port(check, NULL); port != NULL && rv == ERROR_NONE;
         port = next_port(check, port)) {
        rv = advance(check, port, error);
    }
    if (rv != ERROR_NONE) {
        nfnetlink_close(check->socket); /* The socket may hold the rest of a dump. */
        check->socket = NULL;
    }
    return rv;
}

static void on_timer(uv_timer_t *timer)
{
    struct reply_check *check = timer->data;
    struct error error = ERROR_INIT;
    bool has_failed = (vips_attract(check->vips) || !queue_empty(&check->ports) ||
                       !backend_reply_check_is_idle(check->backends)) &&
                      read_and_judge(check, &error) != ERROR_NONE;

    if (has_failed && !check->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out whether replies reach the clients",
                  LOG_TEXT("error", error.message));
    }
    check->has_failed = has_failed;
    udp_clients_prune(&check->answered_ports->heard_udp, clock_monotonic_us());
    QUEUE_FOR_EACH(const struct failing_port, port, &check->ports, link) {
        if (is_first_of_address(check, port)) {
            publish(check, port);
        }
    }
    QUEUE_FOR_EACH_SAFE(struct failing_port, port, &check->ports, link) {
        if (port->ways[BACK_ANY].loss.state == REPLIES_ARRIVE &&
            port->ways[BACK_ROUTED].loss.state == REPLIES_ARRIVE) {
            end_port(check, port);
        }
    }
}

void reply_check_start(struct reply_check *check, uv_loop_t *loop, const struct vips *vips,
                       struct answered_ports *answered_ports)
{
    *check = (struct reply_check){.vips = vips,
                                  .answered_ports = answered_ports,
                                  .backends = backend_reply_check_new(vips, answered_ports)};
    queue_init(&check->ports);
    uv_timer_init(loop, &check->timer);
    check->timer.data = check;
    uv_timer_start(&check->timer, on_timer, PAUSE_MS, PAUSE_MS);
}

void reply_check_stop(struct reply_check *check)
{
    if (check->vips == NULL) {
        return;
    }
    QUEUE_FOR_EACH_SAFE(struct failing_port, port, &check->ports, link) {
        end_port(check, port);
    }
    hash_table_close(&check->table);
    backend_reply_check_free(check->backends);
    check->vips = NULL;
    uv_close((uv_handle_t *)&check->timer, NULL);
    nfnetlink_close(check->socket);
}
