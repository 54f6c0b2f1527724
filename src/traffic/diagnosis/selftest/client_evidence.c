#include "traffic/diagnosis/selftest/client_evidence.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/selftest/trial_plan.h"
#include "traffic/net/route_lookup.h"

#include <inttypes.h>
#include <stdio.h>

#define TIMEOUT_MS 1000

/* The JSON keys of a member's answer; see client_evidence_write(). */
static const char *const keys[] = {[CLIENTS_SERVED] = "served", [CLIENTS_FAILING] = "failing"};
#define GUARDED_KEY "guarded"
#define UNUSED_KEY  "unused"

struct served_ports {
    struct trial_plan plan;
    char texts[TRIAL_PLAN_PORTS_MAX][TRIAL_PORT_TEXT_SIZE];
    enum clients clients[TRIAL_PLAN_PORTS_MAX];
};

static struct served_ports read_served(const struct client_evidence *client_evidence,
                                       const struct ip *address)
{
    const struct catalog_record *record =
        catalog_find(&client_evidence->vips->catalog, address, NULL);
    const struct vip *vip = vips_find(client_evidence->vips, address);
    struct served_ports served = {.plan.n_ports = 0};

    if (record != NULL && vip != NULL) {
        trial_plan_of_vip(vip, record, false, &served.plan);
    }
    for (size_t i = 0; i < served.plan.n_ports; i++) {
        const struct trial_port *port = &served.plan.ports[i];
        struct error error;

        trial_port_format(port->protocol, port->number, served.texts[i]);
        if (served_find(client_evidence->socket, vip->is_direct, address, port->protocol,
                        port->number, &served.clients[i], &error) != ERROR_NONE) {
            log_event(LOG_LEVEL_DEBUG, "traffic", "Can't find out whether clients are served",
                      LOG_TEXT("error", error.message));
        }
    }
    return served;
}

static bool matches(const struct client_evidence_question *question, const char *port)
{
    return port != NULL && (question->port == NULL || strcmp(question->port, port) == 0);
}

/* Ends all queued questions unanswered, after one has failed: they'd probably time out, too. */
static void give_up(struct client_evidence *client_evidence)
{
    QUEUE_FOR_EACH_POP(struct client_evidence_question, question, &client_evidence->waiting, link) {
        question->done(question->data, CLIENTS_UNKNOWN);
    }
}

static void send_next(struct client_evidence *client_evidence)
{
    struct client_evidence_question *question;

    if (client_evidence->caller.is_busy || queue_empty(&client_evidence->waiting)) {
        return;
    }
    question = queue_object(client_evidence->waiting.next, struct client_evidence_question, link);
    snprintf(client_evidence->path, sizeof client_evidence->path,
             "/internal/traffic/partners/%" PRIu64 "/served/%s", question->member_id,
             IP_TEXT(&question->address));
    caller_send(&client_evidence->caller);
    queue_remove(&question->link);
    client_evidence->asked = question;
}

static bool lists(const json_t *answer, const char *key,
                  const struct client_evidence_question *question)
{
    const json_t *ports = json_object_get(answer, key);

    for (size_t i = 0; i < json_array_size(ports); i++) {
        if (matches(question, json_string_value(json_array_get(ports, i)))) {
            return true;
        }
    }
    return false;
}

static void on_answer(void *data, const json_t *metadata)
{
    struct client_evidence *client_evidence = data;
    struct client_evidence_question *question = client_evidence->asked;

    client_evidence->asked = NULL;
    if (question != NULL) {
        const char *gateway = json_string_value(json_object_get(metadata, "gateway"));

        if (gateway == NULL || !ip_parse(gateway, &question->gateway)) {
            question->gateway = (struct ip){0};
        }
        question->is_answered = json_object_get(metadata, keys[CLIENTS_SERVED]) != NULL;
        question->is_guarded = question->port != NULL && lists(metadata, GUARDED_KEY, question);
        question->is_unused =
            question->port != NULL && json_is_true(json_object_get(metadata, UNUSED_KEY));
        question->done(question->data,
                       lists(metadata, keys[CLIENTS_SERVED], question)    ? CLIENTS_SERVED
                       : lists(metadata, keys[CLIENTS_FAILING], question) ? CLIENTS_FAILING
                                                                          : CLIENTS_UNKNOWN);
    }
    if (metadata == NULL) {
        give_up(client_evidence);
    }
    send_next(client_evidence);
}

int client_evidence_open(struct client_evidence *client_evidence, uv_loop_t *loop,
                         const char *socket, const struct vips *vips, struct error *error)
{
    /* Failures aren't logged, because the lease already logs that lbstated is unreachable. */
    const struct caller_options options = {.loop = loop,
                                           .socket = socket,
                                           .method = "GET",
                                           .path = client_evidence->path,
                                           .timeout_ms = TIMEOUT_MS,
                                           .quiet_until_us = CLOCK_NEVER_US,
                                           .data = client_evidence,
                                           .done = on_answer};
    int rv;

    *client_evidence = (struct client_evidence){.vips = vips};
    queue_init(&client_evidence->waiting);
    rv = nfnetlink_open(&client_evidence->socket, error);
    return rv != ERROR_NONE ? rv : caller_open(&client_evidence->caller, &options, error);
}

void client_evidence_close(struct client_evidence *client_evidence)
{
    caller_close(&client_evidence->caller);
    nfnetlink_close(client_evidence->socket);
    client_evidence->socket = NULL;
}

uint64_t client_evidence_choose_member(const struct vip *vip, const struct catalog_record *record)
{
    const struct liveness_group *group = vip->failover->monitored.group;

    return group != NULL && liveness_is_member(group->key.member_id) ? group->key.member_id
                                                                     : record->holder;
}

/* Answers at once if this node itself has just served a client of the question's port, as it may
 * with BGP, where several nodes serve an address. Otherwise asks the question's member. */
void client_evidence_ask(struct client_evidence *client_evidence,
                         struct client_evidence_question *question)
{
    const struct served_ports own = read_served(client_evidence, &question->address);

    question->gateway = (struct ip){0};
    question->is_answered = false;
    question->is_guarded = false;
    question->is_unused = false;
    queue_init(&question->link);
    for (size_t i = 0; i < own.plan.n_ports; i++) {
        if (own.clients[i] == CLIENTS_SERVED && matches(question, own.texts[i])) {
            question->done(question->data, CLIENTS_SERVED);
            return;
        }
    }
    queue_push(&client_evidence->waiting, &question->link);
    send_next(client_evidence);
}

void client_evidence_cancel(struct client_evidence *client_evidence,
                            struct client_evidence_question *question)
{
    queue_remove(&question->link);
    if (client_evidence->asked == question) {
        client_evidence->asked = NULL;
    }
}

bool client_evidence_lacks_excuse(const struct client_evidence *client_evidence,
                                  const struct vip *vip, uint8_t protocol, uint16_t port)
{
    const struct served_ports own = read_served(client_evidence, &vip->address);
    bool is_tested = false;

    for (size_t i = 0; i < own.plan.n_ports; i++) {
        if (port == 0 ||
            (own.plan.ports[i].protocol == protocol && own.plan.ports[i].number == port)) {
            if (own.clients[i] == CLIENTS_SERVED) {
                return false;
            }
            is_tested = true;
        }
    }
    return is_tested && (port == 0 || !(host_path_shuts_members_out(vip, protocol, port) ||
                                        host_path_is_port_unused(vip)));
}

bool client_evidence_is_served(const struct client_evidence *client_evidence, const struct vip *vip,
                               uint8_t protocol, uint16_t port, bool is_routed)
{
    struct error error;
    bool is_served = false;

    if (served_find_way_back(client_evidence->socket, vip->is_direct, &vip->address, protocol, port,
                             is_routed, &is_served, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't find out whether clients are served",
                  LOG_TEXT("error", error.message));
    }
    return is_served;
}

struct search {
    const struct vips *vips;
    bool is_found;
};

static void note_bgp(void *data, const struct ip *address)
{
    struct search *search = data;
    const struct vip *vip = vips_find(search->vips, address);

    search->is_found |= vip != NULL && vip->is_bgp;
}

static void note_family(void *data, const struct route *route, const char *fault)
{
    bool *has_routes = data;

    has_routes[route->subnet.address.family == 6] |= fault == NULL;
}

bool client_evidence_has_bgp_client(const struct client_evidence *client_evidence, int family,
                                    unsigned age_ms)
{
    struct search search = {.vips = client_evidence->vips};
    bool has_routes[2] = {false};
    struct error error;

    routes_visit_bgp(&client_evidence->vips->routes, note_family, has_routes);
    if (has_routes[family == 6] && served_visit(client_evidence->socket, family, age_ms, note_bgp,
                                                &search, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't find out whether clients are served",
                  LOG_TEXT("error", error.message));
    }
    return search.is_found;
}

void client_evidence_write(const struct client_evidence *client_evidence, const struct ip *address,
                           struct json_writer *w)
{
    const struct vip *vip = vips_find(client_evidence->vips, address);
    const struct served_ports served = read_served(client_evidence, address);
    const struct hop way_out =
        route_lookup_find_default(client_evidence->vips->host.routes, address->family);

    if (!client_evidence->vips->rules->has_committed) {
        return;
    }
    if (way_out.gateway.family != 0) {
        const bool names_source = ip_is_link_local6(&way_out.gateway) && way_out.source.family != 0;

        json_write_member(w, "gateway", IP_TEXT(names_source ? &way_out.source : &way_out.gateway));
    }
    for (enum clients clients = CLIENTS_SERVED; clients <= CLIENTS_FAILING; clients++) {
        json_write_key(w, keys[clients]);
        json_write_array_begin(w);
        for (size_t i = 0; i < served.plan.n_ports; i++) {
            if (served.clients[i] == clients) {
                json_write_string(w, served.texts[i]);
            }
        }
        json_write_array_end(w);
    }
    if (served.plan.n_ports > 0 && host_path_is_port_unused(vip)) {
        json_write_bool_member(w, UNUSED_KEY, true);
    }
    json_write_key(w, GUARDED_KEY);
    json_write_array_begin(w);
    for (size_t i = 0; i < served.plan.n_ports; i++) {
        if (host_path_shuts_members_out(vip, served.plan.ports[i].protocol,
                                        served.plan.ports[i].number)) {
            json_write_string(w, served.texts[i]);
        }
    }
    json_write_array_end(w);
}
