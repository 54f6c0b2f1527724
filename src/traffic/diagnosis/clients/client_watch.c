#include "traffic/diagnosis/clients/client_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/floating/floats.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/samples/attempts.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/ports/router_reports.h"
#include "traffic/net/route_lookup.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define SAVE_PAUSE_US UINT64_C(10000000)

/* The kernel tells ages in ticks, so readings overlap by this time. */
#define OVERLAP_MS 20

/* While the table of ports is full, a port is removed this long after it last served. */
#define SHORT_HISTORY_US UINT64_C(300000000)

/* The code of a fault by its most frequent failure: of a whole port, and of one backend. */
static const struct {
    enum finding_code of_port;
    enum finding_code of_backend;
} codes[OUTCOME_KINDS] = {
    [OUTCOME_NOT_ACCEPTED] = {CODE_TCP_ANSWERS_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_UNFINISHED] = {CODE_HANDSHAKES_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_PASSED_ON] = {CODE_DSR_HANDSHAKES_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_NO_DATAGRAM] = {CODE_UDP_ANSWERS_ENDED, CODE_BACKEND_ANSWERS_ENDED},
    [OUTCOME_REPLY_LOST] = {CODE_REPLIES_UNACKNOWLEDGED, CODE_REPLIES_UNACKNOWLEDGED},
    [OUTCOME_LARGE_REPLY_LOST] = {CODE_LARGE_REPLIES_UNACKNOWLEDGED,
                                  CODE_LARGE_REPLIES_UNACKNOWLEDGED},
    [OUTCOME_REQUEST_LOST] = {CODE_REQUESTS_UNACKNOWLEDGED, CODE_REQUESTS_UNACKNOWLEDGED},
    [OUTCOME_ABANDONED] = {CODE_REQUESTS_UNANSWERED, CODE_REQUESTS_UNANSWERED},
    [OUTCOME_WAITING] = {CODE_REQUESTS_UNANSWERED, CODE_REQUESTS_UNANSWERED},
    [OUTCOME_CLOSED] = {CODE_CONNECTIONS_CLOSED_UNANSWERED, CODE_CONNECTIONS_CLOSED_UNANSWERED},
    [OUTCOME_RESET] = {CODE_CONNECTIONS_INTERRUPTED, CODE_CONNECTIONS_INTERRUPTED},
    [OUTCOME_SILENT] = {CODE_CONNECTIONS_INTERRUPTED, CODE_CONNECTIONS_INTERRUPTED},
};

/* A port that this node watches at present. */
struct watched {
    const struct vip *vip;
    const struct catalog_record *record;
    const struct service_port *entry; /* NULL for a floating address and a default target. */
};

static bool find_watched(const struct client_watch *watch, const struct answered_port_key *key,
                         struct watched *ret_watched)
{
    const struct vip *vip = vips_find(watch->vips, &key->address);
    const struct catalog_record *record = catalog_find(&watch->vips->catalog, &key->address, NULL);

    if (vip == NULL || record == NULL || !record->watches_clients || !vip_attracts(vip)) {
        return false;
    }
    *ret_watched = (struct watched){.vip = vip, .record = record};
    if (record->is_floating) {
        return record->client_ports == NULL ||
               client_ports_have(record->client_ports, (uint8_t)key->protocol, key->number);
    }
    if (vip->health == NULL) {
        return false;
    }
    ret_watched->entry = service_find_port(vip->plan->service, (uint8_t)key->protocol, key->number);
    return ret_watched->entry != NULL || !vip->plan->service->has_other_ports;
}

/* True for the port of a range or of a default target, which may be closed on purpose. */
static bool is_one_of_many(const struct watched *watched)
{
    return !watched->record->is_floating &&
           (watched->entry == NULL || watched->entry->first != watched->entry->last);
}

/* Returns OUTCOME's port with a history, or NULL. Scans and ranges get only half of the room. */
static struct answered_port *get_port(struct client_watch *watch,
                                      const struct answered_port_key *key,
                                      const struct watched *watched, const struct outcome *outcome)
{
    size_t n_max = outcome->is_live ? ANSWERED_PORTS_HEARD_MAX : 0;

    if (outcome->is_known) {
        n_max = ANSWERED_PORTS_MAX + ANSWERED_PORTS_FAILING_MAX;
    } else if (outcome_is_success(outcome->kind) || outcome->kind == OUTCOME_LARGE_REPLY_LOST) {
        n_max = is_one_of_many(watched) ? ANSWERED_PORTS_HEARD_MAX : ANSWERED_PORTS_MAX;
    }
    return answered_ports_get_history(watch->ports, key, watched->record->version, n_max);
}

static void add_outcome(const struct client_watch *watch, struct answered_port *port,
                        const struct watched *watched, const struct outcome *outcome)
{
    if (outcome->kind == OUTCOME_SERVED) {
        answered_port_note_target(port,
                                  answered_target_find(watched->record, (uint8_t)port->key.protocol,
                                                       port->key.number, &outcome->backend));
    }
    port_history_add(port->history, outcome, watch->now_us);
    if (outcome->is_routed && outcome_is_success(outcome->kind)) {
        router_reports_note_client(watched->vip, &outcome->client, watch->now_us);
    }
}

static void take_transfer(void *data, const struct transfer_key *flow,
                          const struct outcome *outcome)
{
    const struct answered_port_key key = {flow->address, IPPROTO_TCP, flow->port};
    struct answered_port *port;
    struct watched watched;

    port = find_watched(data, &key, &watched) ? get_port(data, &key, &watched, outcome) : NULL;
    if (port != NULL) {
        add_outcome(data, port, &watched, outcome);
    }
}

static bool is_unanswered(enum outcome_kind kind)
{
    return kind == OUTCOME_NOT_ACCEPTED || kind == OUTCOME_NO_DATAGRAM;
}

/* True if lbstate itself refuses ATTEMPT: the client isn't allowed, the tenant is over its limit of
 * flows, or the port has no usable target. */
static bool is_refused_here(const struct watched *watched, const struct attempt *attempt)
{
    const struct plan *plan = watched->vip->plan;
    size_t index;

    return !watched->record->is_floating &&
           (plan->node.is_over_flow_limit ||
            !allow_has(&plan->service->allowed, &attempt->outcome.client) ||
            !plan_find_port_index(plan, attempt->protocol, attempt->port, &index));
}

static void take_attempt(void *data, const struct attempt *attempt)
{
    struct client_watch *watch = data;
    const struct answered_port_key key = {attempt->address, attempt->protocol, attempt->port};
    struct outcome outcome = attempt->outcome;
    struct answered_port *port;
    struct watched watched;

    /* With direct return, the table inet samples the SYNs for a backend on this node, too, but it
     * never sees their handshakes end. Only the node that has balanced them knows their outcome. */
    if (!find_watched(watch, &key, &watched) || attempt->is_direct != watched.vip->is_direct ||
        (is_unanswered(outcome.kind) && is_refused_here(&watched, attempt))) {
        return;
    }
    port = get_port(watch, &key, &watched, &outcome);
    if (port == NULL) {
        return;
    }
    outcome.begun_us = watch->now_us - attempt->age_ms * UINT64_C(1000);
    if (watched.record->is_floating) {
        outcome.backend = (struct ip){0}; /* Another program has translated the flow. */
    } else if (attempt->target_id != 0) {
        outcome.backend =
            answered_target_find_direct(watched.record, key.number, attempt->target_id);
    }
    if (is_unanswered(outcome.kind) && outcome.backend.family == 0) {
        if (port->may_ban_us != watch->now_us) { /* The evaluation of the firewall is costly. */
            port->may_ban =
                host_path_singles_clients_out(watched.vip, attempt->protocol, key.number);
            port->may_ban_us = watch->now_us;
        }
        outcome.may_be_banned = port->may_ban;
    }
    add_outcome(watch, port, &watched, &outcome);
}

/* Adds the attempts that have become ATTEMPTS_WAIT_MS old since the reading at LAST_US. */
static void read_attempts(struct client_watch *watch, uint64_t last_us)
{
    const uint64_t max_age_ms = ATTEMPTS_WAIT_MS + (watch->now_us - last_us) / 1000 + OVERLAP_MS;
    struct error error = ERROR_INIT;
    int rv = watch->socket != NULL ? ERROR_NONE : nfnetlink_open(&watch->socket, &error);

    if (rv == ERROR_NONE) {
        rv = attempts_read(watch->socket, ATTEMPTS_WAIT_MS,
                           (uint32_t)MIN(max_age_ms, ATTEMPTS_MEMORY_MS), take_attempt, watch,
                           &error);
    }
    if (rv != ERROR_NONE) {
        nfnetlink_close(watch->socket); /* The socket may hold the rest of a dump. */
        watch->socket = NULL;
        if (!watch->has_failed) {
            log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out whether clients are served",
                      LOG_TEXT("error", error.message));
        }
    }
    watch->has_failed = rv != ERROR_NONE;
}

/* Returns the target at BACKEND if it gets clients, and isn't already known to be slow or to fail
 * its probes. Otherwise returns NULL. A target that fails its clients but can't be diverted still
 * gets clients, so its error stays. */
static const struct target *find_trusted(const struct watched *watched, const struct ip *backend)
{
    const struct plan *plan = watched->vip->plan;
    const struct service_port in_use =
        watched->entry != NULL ? plan_port_in_use(plan, watched->entry) : (struct service_port){0};

    for (size_t i = 0; i < in_use.n_targets; i++) {
        const struct target *target = &in_use.targets[i];
        const enum probe_outcome probe =
            service_check_of(plan->service, target) == NULL
                ? PROBE_UNKNOWN
                : health_get_outcome(watched->vip->health, target->check);

        if (ip_compare(&target->address, backend) == 0 && plan_gets_clients(plan, target) &&
            condition_accepts(plan_condition(plan, target)) &&
            plan_condition(plan, target) != CONDITION_SLOW && probe != PROBE_DOWN &&
            probe != PROBE_NO_WAY_BACK) {
            return target;
        }
    }
    return NULL;
}

/* True if most targets of the port have ignored a probe within JUDGE_LOSS_WINDOW_US. */
static bool were_most_silent(const struct watched *watched, uint64_t now_us)
{
    const struct plan *plan = watched->vip->plan;
    struct service_port in_use;
    size_t n = 0;

    if (watched->entry == NULL || !service_port_is_checked(plan->service, watched->entry)) {
        return false;
    }
    in_use = plan_port_in_use(plan, watched->entry);
    for (size_t i = 0; i < in_use.n_targets; i++) {
        n += health_was_silent(watched->vip->health, in_use.targets[i].check,
                               now_us - MIN(now_us, JUDGE_LOSS_WINDOW_US));
    }
    return 2 * n > in_use.n_targets;
}

/* Returns the verdict to report. RET_BACKEND gets the target that it blames, or NULL. */
static struct verdict judge(const struct client_watch *watch, struct answered_port *port,
                            enum phase phase, const struct watched *watched,
                            const struct target **ret_backend)
{
    struct verdict verdict;

    port->history->were_most_silent = were_most_silent(watched, watch->now_us);
    verdict = judge_port(port->history, phase, watch->now_us);
    *ret_backend = verdict.backend.family != 0 ? find_trusted(watched, &verdict.backend) : NULL;
    if (verdict.backend.family != 0 && *ret_backend == NULL) {
        port_history_forgive_backend(port->history, &verdict.backend);
        return (struct verdict){.level = VERDICT_NONE};
    }
    /* One port of many may be closed on purpose, but that doesn't silence the probes. */
    return *ret_backend == NULL && is_unanswered(verdict.kind) && is_one_of_many(watched) &&
                   !port->history->were_most_silent
               ? (struct verdict){.level = VERDICT_NONE}
               : verdict;
}

static enum finding_owner get_owner(const struct answered_port_key *port, enum phase phase)
{
    return phase == PHASE_ANSWER && port->protocol == IPPROTO_TCP ? OWNER_CLIENT_TRANSFERS
                                                                  : OWNER_CLIENT_REPLIES;
}

static const struct finding *get_finding(const struct vip *vip, enum finding_owner owner)
{
    return findings_get(vip->findings,
                        owner == OWNER_CLIENT_REPLIES ? FINDING_REPLIES : FINDING_TRANSFERS);
}

static enum finding_code choose_code(const struct vip *vip, enum finding_owner owner,
                                     const struct verdict *verdict)
{
    if (verdict->level == VERDICT_DOUBT) {
        return owner == OWNER_CLIENT_REPLIES ? CODE_FEW_CLIENTS_FAIL
                                             : CODE_CONNECTIONS_WITHOUT_ANSWER;
    }
    if (vip_is_floating(vip) && is_unanswered(verdict->kind)) {
        return CODE_SERVICE_ANSWERS_ENDED;
    }
    return verdict->backend.family != 0 ? codes[verdict->kind].of_backend
                                        : codes[verdict->kind].of_port;
}

/* Sets VIP's finding to VERDICT about PORT. BACKEND is the target that VERDICT blames, or NULL.
 *
 * Each new text is logged and sent. So the finding keeps the numbers in TALLY, which are replaced
 * by VERDICT's only if they are zero, or if the code or the backend changes. */
static void set_finding(const struct vip *vip, const struct answered_port_key *port,
                        const struct verdict *verdict, const struct target *backend,
                        struct outcome_count *tally)
{
    const enum finding_owner owner = get_owner(port, outcome_get_phase(verdict->kind));
    const enum finding_code code = choose_code(vip, owner, verdict);
    const struct finding *shown = get_finding(vip, owner);
    const bool names_backend = backend != NULL && (owner == OWNER_CLIENT_TRANSFERS ||
                                                   code == CODE_BACKEND_HANDSHAKES_ENDED ||
                                                   code == CODE_BACKEND_ANSWERS_ENDED);
    const uint16_t target_port =
        backend != NULL && backend->port != 0 ? backend->port : port->number;
    const struct hop hop = route_lookup_find(vip->vips->host.routes, &verdict->client);
    char words[sizeof "TCP port 65535 at the backend  port 65535" + IP_TEXT_SIZE];
    const int size = snprintf(words, sizeof words, "%s port %u",
                              port->protocol == IPPROTO_TCP ? "TCP" : "UDP", port->number);

    /* The other topic has codes of its own for one backend. */
    if (backend != NULL && owner == OWNER_CLIENT_TRANSFERS) {
        snprintf(words + size, sizeof words - (size_t)size, " at the backend %s port %u",
                 IP_TEXT(&backend->address), target_port);
    }
    if (tally->n_failed == 0 || shown == NULL || shown->code != code ||
        ip_compare(&shown->backend, names_backend ? &backend->address : &(struct ip){0}) != 0) {
        *tally = verdict->tally;
    }
    findings_set(
        vip->findings, owner, code,
        FIELDS(.port = words, .client = &verdict->client,
               .backend = names_backend ? &backend->address : NULL, .port_number = target_port,
               .interface = hop.kind == HOP_INTERFACE ? hop.interface.name : "no interface",
               .count = tally->n_failed, .total = tally->n_failed + tally->n_served,
               .details = verdict->is_routed ? ". That concerns routed clients" : ""));
}

static void clear_finding(const struct client_watch *watch, struct answered_port *port,
                          enum phase phase)
{
    const struct vip *vip = vips_find(watch->vips, &port->key.address);

    if (port->has_finding[phase] && vip != NULL) {
        findings_clear(vip->findings, get_owner(&port->key, phase));
    }
    port->has_finding[phase] = false;
}

/* Lets PORT have its address' finding for PHASE, unless another port has one that is as bad. */
static void claim_finding(const struct client_watch *watch, struct answered_port *port,
                          enum phase phase, const struct vip *vip, enum verdict_level level)
{
    const enum finding_owner owner = get_owner(&port->key, phase);
    const struct finding *shown = get_finding(vip, owner);

    if (shown != NULL && (level != VERDICT_FAULT || shown->severity != FINDING_WARNING)) {
        return;
    }
    QUEUE_FOR_EACH(struct answered_port, other, &watch->ports->turns, link) {
        for (enum phase i = 0; i < PHASES && shown != NULL; i++) {
            other->has_finding[i] &= ip_compare(&other->key.address, &port->key.address) != 0 ||
                                     get_owner(&other->key, i) != owner;
        }
    }
    port->has_finding[phase] = true;
    port->tallies[phase] = (struct outcome_count){0};
}

static void judge_phase(const struct client_watch *watch, struct answered_port *port,
                        enum phase phase, bool is_excused)
{
    struct verdict verdict = {.level = VERDICT_NONE};
    const struct target *backend = NULL;
    struct watched watched;

    if (is_excused || !find_watched(watch, &port->key, &watched) ||
        findings_explain(watched.vip->findings, get_owner(&port->key, phase))) {
        port_history_forgive(port->history, phase, watch->now_us);
    } else {
        verdict = judge(watch, port, phase, &watched, &backend);
        if (watch->on_verdict(watch->data, watched.vip, port, &verdict)) {
            return;
        }
    }
    if (verdict.level == VERDICT_NONE) {
        clear_finding(watch, port, phase);
        return;
    }
    claim_finding(watch, port, phase, watched.vip, verdict.level);
    if (port->has_finding[phase]) {
        set_finding(watched.vip, &port->key, &verdict, backend, &port->tallies[phase]);
    }
}

static bool is_obsolete(const struct client_watch *watch, const struct answered_port *port,
                        const struct catalog_record *record)
{
    const bool lacks_room = watch->ports->n_histories >= ANSWERED_PORTS_MAX &&
                            !port->has_finding[PHASE_HANDSHAKE] && !port->has_finding[PHASE_ANSWER];

    return record == NULL ||
           (record->version != port->version && port->history->expected_until_us != 0 &&
            !answered_port_fits(port, record)) ||
           port_history_is_idle(port->history, lacks_room ? SHORT_HISTORY_US : HISTORY_US,
                                watch->now_us);
}

static void warn_without_transfers(const struct vips *vips)
{
    bool is_wanted = false;

    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        is_wanted |= vip->plan != NULL && !vip->plan->is_unwatched;
    }
    findings_set(vips->findings, OWNER_NFLOG, is_wanted ? CODE_NFLOG_MISSING : CODE_NONE, NULL);
}

static void load_ports(struct client_watch *watch)
{
    struct error error = ERROR_INIT;

    if (answered_ports_load(watch->ports, watch->folder, watch->now_us, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't read which ports have answered",
                  LOG_TEXT("folder", watch->folder), LOG_TEXT("error", error.message));
    }
    watch->saved_us = watch->now_us;
}

static void save_ports(struct client_watch *watch)
{
    struct error error = ERROR_INIT;
    const bool has_failed =
        answered_ports_save(watch->ports, watch->folder, watch->now_us, &error) != ERROR_NONE;

    if (has_failed && !watch->has_save_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't save which ports have answered",
                  LOG_TEXT("folder", watch->folder), LOG_TEXT("error", error.message));
    }
    watch->has_save_failed = has_failed;
    watch->saved_us = watch->now_us;
}

void client_watch_run(struct client_watch *watch)
{
    const uint64_t last_us = watch->now_us;

    watch->now_us = clock_monotonic_us();
    if (watch->saved_us == 0 && watch->folder != NULL && watch->vips->catalog.is_loaded) {
        load_ports(watch);
    } else if (watch->saved_us != 0 && watch->now_us - watch->saved_us >= SAVE_PAUSE_US) {
        save_ports(watch);
    }
    if (vips_attract(watch->vips)) {
        read_attempts(watch, last_us);
    }
    if (!transfer_watch_is_started(&watch->transfers) ||
        forwarding_get_gaps(watch->vips->forwarding).lacks_log) {
        warn_without_transfers(watch->vips);
    }
    transfer_watch_collect(&watch->transfers, take_transfer, watch);
    QUEUE_FOR_EACH_SAFE(struct answered_port, port, &watch->ports->turns, link) {
        const struct catalog_record *record =
            catalog_find(&watch->vips->catalog, &port->key.address, NULL);
        const bool is_over = is_obsolete(watch, port, record);

        /* An edit excuses earlier failures, unless they are reported. Only the clients can show
         * that the edit has repaired those. */
        for (enum phase phase = 0; phase < PHASES; phase++) {
            judge_phase(watch, port, phase,
                        is_over || (record->version != port->version && !port->has_finding[phase]));
        }
        if (is_over) {
            answered_ports_drop_history(watch->ports, port);
        } else {
            port->version = record->version;
        }
    }
}

void client_watch_start(struct client_watch *watch, uv_loop_t *loop, const struct vips *vips,
                        struct answered_ports *ports, client_watch_cb *on_verdict, void *data)
{
    const char *folder = getenv("RUNTIME_DIRECTORY");

    *watch = (struct client_watch){.vips = vips,
                                   .ports = ports,
                                   .folder = folder != NULL && folder[0] != '\0' ? folder : NULL,
                                   .on_verdict = on_verdict,
                                   .data = data,
                                   .now_us = clock_monotonic_us()};
    transfer_watch_start(&watch->transfers, loop, vips);
}

void client_watch_stop(struct client_watch *watch)
{
    if (watch->vips == NULL) {
        return;
    }
    if (watch->saved_us != 0) {
        watch->now_us = clock_monotonic_us();
        save_ports(watch);
    }
    watch->vips = NULL;
    transfer_watch_stop(&watch->transfers);
    nfnetlink_close(watch->socket);
}
