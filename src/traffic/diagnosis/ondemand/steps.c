#include "traffic/diagnosis/ondemand/steps.h"

#include "base/traffic_rpc.h"
#include "entity/rpc_body.mapper.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/selftest/failure_level.h"
#include "traffic/diagnosis/selftest/trial_excuse.h"

#include <netinet/in.h>
#include <stdarg.h>
#include <stdio.h>

#define OK      "ok"
#define WARNING "warning"
#define FAILED  "failed"
#define UNKNOWN "unknown"

/* If a probe gets "unreachable" sooner than this, a firewall has rejected it. If later, the host
 * hasn't answered ARP. */
#define REJECTION_MS 2500

#define SUBJECT_SIZE 240
#define MACS_SIZE    (LOOKUP_MACS_MAX * (MAC_TEXT_SIZE + 2))

struct step {
    struct json_writer *w;
    const char *name;
    const char *subject; /* What the step is about, such as a backend, or NULL. */
    const char *code;    /* A code of base/traffic_rpc.h. NULL stands for RPC_STEP_OTHER. */
    const char *port;    /* Such as "tcp/80" if CODE is RPC_STEP_TRIED_PORT; else NULL. */
};

__attribute__((format(printf, 4, 5))) static void say(const struct step *step, const char *result,
                                                      const char *remedy, const char *format, ...)
{
    char detail[ERROR_MESSAGE_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(detail, sizeof detail, format, arguments);
    va_end(arguments);
    rpc_step_to_json(step->w,
                     &(struct rpc_step){.name = step->name,
                                        .code = step->code != NULL ? step->code : RPC_STEP_OTHER,
                                        .port = step->port,
                                        .subject = step->subject,
                                        .result = result,
                                        .detail = detail,
                                        .remedy = remedy});
}

static bool say_finding(const struct step *step, const struct finding *finding)
{
    if (finding != NULL) {
        say(step, finding->severity == FINDING_WARNING ? WARNING : FAILED, finding->remedy, "%s",
            finding->cause);
    }
    return finding != NULL;
}

/* Writes the findings of TOPIC for VIP and for the whole node. Returns false if there is none. */
static bool say_topic(const struct step *step, const struct vip *vip, enum finding_topic topic)
{
    bool has_own = say_finding(step, findings_get(vip->findings, topic));

    return say_finding(step, findings_get(vip->vips->findings, topic)) || has_own;
}

static void format_macs(const struct lookup *lookup, char out[MACS_SIZE])
{
    size_t size = 0;

    out[0] = '\0';
    for (size_t i = 0; i < lookup->n_macs; i++) {
        size += (size_t)snprintf(out + size, MACS_SIZE - size, "%s%s", i == 0 ? "" : ", ",
                                 lookup->macs[i]);
    }
}

/* -- The holder ------------------------------------------------------------ */

static void write_offer(const struct step *step, const struct vip *vip)
{
    const char *remedy;
    const char *obstacle = advertisement_get_obstacle(vip, &remedy);
    enum offer_sessions sessions =
        obstacle != NULL ? SESSIONS_OWN
                         : uplinks_get_sessions(vip->vips->routes.uplinks, vip->address.family);

    if (obstacle != NULL) {
        say(step, vip->vips->is_evacuated && !vip->is_assigned ? WARNING : FAILED, remedy,
            "It doesn't announce the address: %s", obstacle);
    } else if (sessions == SESSIONS_OTHER || sessions == SESSIONS_LOST) {
        say(&(struct step){step->w, step->name, RPC_SESSION_SUBJECT, RPC_STEP_NO_SESSION, NULL},
            sessions == SESSIONS_LOST ? FAILED : WARNING,
            "Unless the other session carries both families, repair this one",
            "It offers the address, but has no BGP session over IPv%d", vip->address.family);
    } else {
        say(step, OK, NULL, "It offers the address as %s, and has a BGP session",
            offer_rank_name(advertisement_get_rank(vip)));
    }
    say_topic(step, vip, FINDING_OFFER);
}

/* True: this node has the address of VIP, and is in its subnet only by that address. No program
 * would let go of a machine's own address. And if one did, the VIP would have no interface. */
static bool seems_own_address(const struct vip *vip)
{
    const struct route *route = NULL;

    catalog_find(&vip->vips->catalog, &vip->address, &route);
    return vip->conflict_check.terms.is_local && route != NULL && route->parent[0] == '\0' &&
           !interfaces_have_other_around(link_get_interfaces(vip->vips->link), &vip->address);
}

/* Says who has the staged address of VIP, for which this node doesn't answer. */
static void write_other_owner(const struct step *step, const struct vip *vip,
                              const struct lookup *lookup)
{
    char macs[MACS_SIZE];

    format_macs(lookup, macs);
    if (seems_own_address(vip)) {
        say(step, FAILED,
            "Keep the service running. Add a VIP: give the record a free address, and point the "
            "clients to that. If keepalived does add this address, set the network's parent",
            "It seems to be this node's own address, which stays when a service such as HAProxy "
            "stops");
    } else if (vip->conflict_check.terms.is_local) {
        say(step, OK, NULL, "The address is staged, and another program of this node has it");
    } else if (lookup->n_macs > 0) {
        say(step, OK, NULL, "The address is staged, and another machine has it: %s", macs);
    } else {
        say(step, WARNING, "Start the other program, or run `lbctl take-over`",
            "The address is staged, and no machine answers for it on %s", lookup->interface);
    }
}

/* Writes the holder's step `link`. FAULT says why the VIP's interface is unusable, or is NULL. */
static void write_link(struct json_writer *w, const struct vip *vip, const struct lookup *lookup,
                       const char *fault)
{
    const struct step step = {w, .name = "link"};
    bool has_conflict = say_topic(&step, vip, FINDING_CONFLICT);
    char macs[MACS_SIZE];

    if (!lookup_has_link(lookup) && fault != NULL) {
        say(&step, FAILED, "Repair the interface, or correct the network's routes or parent", "%s",
            fault);
    } else if (vip->is_bgp) {
        write_offer(&step, vip);
    } else if (vip_is_held_back(vip)) {
        write_other_owner(&step, vip, lookup);
    } else if (!vip_is_answered(vip) && !has_conflict) {
        say(&step, FAILED, "Correct what the other steps name",
            "It doesn't answer for the address");
    } else if (vip_is_answered(vip)) {
        say(&step, OK, NULL, "It answers for the address on %s, with %s", lookup->interface,
            lookup->own_mac);
    }
    if (vip_needs_notify(vip) && findings_get(vip->vips->findings, FINDING_NOTIFY) != NULL) {
        say(&step, FAILED, "The log of lbtrafficd has the reason",
            "The last call of the program of --notify has failed, so the address may be routed "
            "elsewhere");
    }
    say_topic(&step, vip, FINDING_LINK);
    say_topic(&step, vip, FINDING_ROUTER);
    /* Warn if another machine answers ARP for the address, unless another step already says so. */
    if (!has_conflict && !vip_is_held_back(vip) && lookup->n_macs > 0 &&
        vip->reach.arp_backend.family == 0) {
        format_macs(lookup, macs);
        say(&step, WARNING, "Unless that is a router with proxy ARP, take the address from it",
            "Another machine answers for the address: %s", macs);
    }
}

static void write_rules(struct json_writer *w, const struct vip *vip, bool has_interface)
{
    const struct step step = {w, .name = "rules"};
    const struct vips *vips = vip->vips;

    if (node_rules_have_failed(vips->rules)) {
        say(&step, FAILED, "Run `lbtrafficd --check` there", "The kernel refuses the rules: %s",
            vips->rules->failure);
    } else if (vip->refusal != NULL && (has_interface || vip->health == NULL)) {
        say(&step, FAILED, "Change the record", "It can't serve the address: %s", vip->refusal);
    } else if (vip_is_held_back(vip)) {
        say(&step, OK, NULL, "The kernel has the rules, which pass over a staged address");
    } else if (!vip->is_held || !vip_rules_are_loaded(vip)) {
        say(&step, UNKNOWN, NULL, "The kernel %s nothing until the holder uses the address",
            vip->is_direct ? "balances" : "translates");
    } else {
        say(&step, OK, NULL, "The kernel has the rules, and %s%s",
            vip->is_direct ? "passes the packets on unchanged" : "translates the address",
            vip->health->service->allowed.n_subnets > 0 ? " for the clients in " ALLOW_KEY : "");
    }
    say_topic(&step, vip, FINDING_TRANSLATION);
    say_topic(&step, vip, FINDING_SOURCE_POOL);
    say_topic(&step, vip, FINDING_RECORD);
}

/* Warns if a backend's interface has a smaller MTU than the clients' one, and then returns true.
 * This is no finding, because backends may advertise a small MSS. */
static bool say_small_mtu(const struct step *step, const struct vip *vip, const char *front_name)
{
    const struct link *link = vip->vips->link;
    const struct interface *front = link_find_place(link, &vip->address, front_name);
    const struct service *service = vip->health == NULL ? NULL : vip->health->service;

    for (size_t i = 0; front != NULL && service != NULL && i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];
            const struct target_place place = plan_place(vip->plan, target);
            const struct interface *back = link_get_interface(link, (int)place.interface);

            if (!place.is_own && back != NULL && back->mtu < front->mtu) {
                say(step, WARNING,
                    "Raise that MTU, or give the backends' routes to the clients an advmss that "
                    "fits",
                    "Large packets of clients are lost: %s has the MTU %u, but %s has %u",
                    back->name, back->mtu, front->name, front->mtu);
                return true;
            }
        }
    }
    return false;
}

static void write_forwarding(struct json_writer *w, const struct vip *vip,
                             const struct lookup *lookup, const char *fault)
{
    const struct step step = {w, .name = "forwarding"};

    if (!lookup_has_link(lookup)) {
        say(&step, UNKNOWN, NULL, "It has no working interface for the address");
    } else if (fault != NULL) {
        say(&step, FAILED, "Run `lbtrafficd --check` there", "%s", fault);
    } else if (!say_finding(&step, host_path_get_finding(vip)) &&
               !(vip->is_direct && say_small_mtu(&step, vip, lookup->interface))) {
        say(&step, OK, NULL, "%s",
            vip->is_direct ? "Direct return passes by its routes and its forward rules"
                           : "It forwards, and no firewall is known to drop the packets");
    }
}

/* Returns the VIP of ADDRESS. If the node doesn't hold it, writes a failed step and returns NULL.
 * *RET_FAULT says why its interface is unusable, or is NULL; it may point into ERROR. */
static const struct vip *find_held(struct json_writer *w, const struct vips *vips,
                                   const struct ip *address, const char **ret_fault,
                                   struct error *error)
{
    const struct vip *vip = vips_find(vips, address);
    const struct route *route;
    const struct catalog_record *record = catalog_find(&vips->catalog, address, &route);

    *ret_fault = NULL;
    if (record == NULL || vip == NULL || !(vip->is_assigned || vip_stands_in(vip) || vip->is_bgp)) {
        say(&(struct step){w, .name = "holder"}, FAILED, "See `lbctl status`",
            "Its lbtrafficd doesn't know that it holds the address");
        return NULL;
    }
    if (route != NULL && route->is_bgp) {
        *ret_fault = routes_fault(&vips->routes, route);
    } else if (route != NULL && routes_check_link(vips->link, route, error) != ERROR_NONE) {
        *ret_fault = error->message;
    } else if (route != NULL && vip_needs_host_forwarding(vip, record)) {
        *ret_fault = link_find_excused_fault(vips->link, address, route->parent);
    }
    return vip;
}

/* Writes a step for each local check, from its last result. Running it again could disturb it. */
static void write_local_checks(struct json_writer *w, const struct vip *vip, bool is_holder)
{
    const struct own_service *service = &vip->floating->service;

    for (size_t i = 0; i < service->n_local_checks; i++) {
        const struct local_check *check = service->local_checks[i];
        const struct step step = {w, "service", .subject = check->name};
        struct finding_text text;

        if (check->has_failed && check->kind == REPORT_ROLE && !is_holder) {
            say(&step, OK, NULL, "It has another role, so this member doesn't take the address: %s",
                check->reason);
        } else if (check->has_failed) {
            local_check_describe(check, &text);
            say(&step, is_holder ? FAILED : WARNING, text.remedy, "%s", text.cause);
        } else if (check->status == CHECK_UNKNOWN) {
            say(&step, is_holder ? UNKNOWN : WARNING, "Try again",
                "The local check has no result yet");
        } else if (check->status == CHECK_OFFLINE) {
            say(&step, WARNING, "Wait for the RISE of its file",
                "It passes the local check now, but not for long enough");
        } else {
            say(&step, OK, NULL, "It passes the local check");
        }
    }
}

void steps_write_holder(struct json_writer *w, const struct vips *vips, const struct ip *address,
                        const struct lookup *lookup)
{
    const struct local_check *failed = NULL;
    const struct finding *of_backends;
    const struct finding *of_ports;
    const char *fault;
    struct error error;
    const struct vip *vip = find_held(w, vips, address, &fault, &error);

    if (vip == NULL) {
        return;
    }
    of_backends = findings_get(vip->findings, FINDING_BACKENDS);
    of_ports = findings_get(vip->findings, FINDING_PORT);
    write_link(w, vip, lookup, fault);
    write_rules(w, vip, fault == NULL);
    write_forwarding(w, vip, lookup, fault);
    if (vip->floating != NULL) {
        write_local_checks(w, vip, true);
        failed = own_service_find_failed(&vip->floating->service);
    }
    if (of_backends != NULL && (failed == NULL || failed->code != of_backends->code)) {
        say_finding(&(struct step){w, .name = "backend"}, of_backends);
    }
    say_topic(&(struct step){w, .name = "backend"}, vip, FINDING_DIVERSION);
    say_topic(&(struct step){w, .name = "connection"}, vip, FINDING_REPLIES);
    say_topic(&(struct step){w, .name = "connection"}, vip, FINDING_TRANSFERS);
    /* Write the finding about ports only if it is a warning; write_ports() reports the errors. */
    if (of_ports != NULL && of_ports->severity == FINDING_WARNING) {
        say_finding(&(struct step){w, .name = "port"}, of_ports);
    }
}

/* -- The targets ----------------------------------------------------------- */

static void write_failure(const struct step *step, const struct ondemand_probe *probe)
{
    static const char way_back[] = "Set traffic.source=node, or give the backend a way back to the "
                                   "listen address. With NAT it must not have that address on lo. "
                                   "If it bans that address or limits the rate of connections, "
                                   "raise healthcheck.interval instead";
    static const char *const remedies[N_CAUSES] = {
        [CAUSE_LINK] = "Put the backend into a subnet of the nodes, or set traffic.mode=nat",
        [CAUSE_SOURCE] = way_back,
        [CAUSE_ADDRESS] = "Run on the backend what `lbctl lb setup` prints, and see its firewall",
        [CAUSE_SERVER] = "Let its server listen on the listen address, or on all addresses",
    };
    const char *remedy = remedies[probe->cause];

    if (remedy == NULL) {
        remedy =
            probe->is_checked || probe->name[0] == '\0'
                ? "Repair the backend or the way to it"
                : "Repair or drain the backend. With healthcheck=true it is taken out by itself";
    }
    if (probe->is_offline) {
        say(step, WARNING, remedy, "It is offline, and gets no connections: %s", probe->reason);
    } else if (probe->is_waiting) {
        say(step, WARNING, remedy, "It gets no connections now, and would fail them: %s",
            probe->reason);
    } else {
        say(step, FAILED, remedy, "It gets connections, but fails: %s", probe->reason);
    }
}

/* Writes the step for a forward's default target. Even a refusal shows that the host is reached. */
static void write_default(const struct step *step, const struct ondemand_probe *probe)
{
    if (probe->outcome == PROBE_ANSWERED || probe->cause == CAUSE_REFUSED) {
        say(step, OK, NULL, "The host answers; which of its ports are open isn't tested");
    } else if (probe->cause == CAUSE_NO_ROUTE ||
               (probe->cause == CAUSE_UNREACHABLE && probe->duration_ms > REJECTION_MS)) {
        say(step, FAILED, "Repair the host or the way to it", "It gets connections, but fails: %s",
            probe->reason);
    } else {
        say(step, WARNING, "Unless its firewall blocks that port, check the host and its way back",
            "The host gets all ports, and doesn't answer on this one: %s", probe->reason);
    }
}

static void write_target(const struct step *step, const struct ondemand_probes *probes,
                         const struct ondemand_probe *probe)
{
    if (probe->is_default) {
        write_default(step, probe);
    } else if (probe->state != TARGET_ACTIVE) {
        say(step, OK, NULL, "It is drained or disabled, and gets no new connections");
    } else if (probe->asks_role && probe->cause == CAUSE_ANSWER && probe->is_offline) {
        say(step, OK, NULL, "It has another role, and gets no connections: %s", probe->reason);
    } else if (probe->outcome == PROBE_DOWN || probe->outcome == PROBE_NO_WAY_BACK) {
        write_failure(step, probe);
    } else if (probe->is_offline) {
        say(step, WARNING, "See `lbctl lb info` for the reason",
            "It is offline, and gets no connections until its health checks pass");
    } else if (probe->is_diverted) {
        say(step, WARNING, NULL,
            "It is diverted, and gets no new connections: it has been slow, or has failed clients "
            "or probes");
    } else if (probe->outcome == PROBE_UNKNOWN) {
        say(step, UNKNOWN, "Try again", "It couldn't be probed: %s", probe->reason);
    } else if (probe->outcome == PROBE_SILENT) {
        say(step, UNKNOWN, NULL, "%s datagram got neither an answer nor an error",
            probe->has_payload ? "The" : "An empty");
    } else {
        say(step, OK, NULL, "It answers %s%s",
            probes->is_staged                 ? "the holder's own address"
            : probes->is_direct               ? "at the listen address"
            : probes->source == SOURCE_LISTEN ? "the listen address"
                                              : "the holder's own address",
            !probe->is_waiting ? ""
            : probe->is_single ? ", and gets no connections while another backend is chosen"
                               : ", and gets connections when no other backend is usable");
    }
}

static void write_ports(struct json_writer *w, const struct ondemand_probes *probes)
{
    const struct service_port *port = &probes->closed_port;
    char subject[SUBJECT_SIZE];
    const struct step step = {w, "port", .subject = subject};

    snprintf(subject, sizeof subject, "%s/%u", ip_protocol_name(port->protocol), port->first);
    if (probes->lacks_role) {
        say(&step, FAILED,
            "Repair the offline backends, or else give one the role that the port's check asks for",
            "No backend has the role of this port, so clients are refused%s",
            probes->n_closed_ports > 1 ? ". Further ports have no backend either" : "");
    } else if (probes->n_closed_ports > 0) {
        say(&step, FAILED, "Add, enable or repair a backend",
            "No backend is active and online, so clients are refused%s",
            probes->n_closed_ports > 1 ? ". Further ports have none either" : "");
    } else if (probes->n == 0) {
        say(&(struct step){w, .name = "port"}, FAILED, "Add one with `port add`", "It has no port");
    }
}

void steps_write_targets(struct json_writer *w, const struct ondemand_probes *probes)
{
    const struct step all = {w, .name = "backend"};

    if (probes->all == NULL) {
        say(&all, UNKNOWN, NULL, "It probes only while it answers for the address");
        return;
    }
    for (size_t i = 0; i < probes->n; i++) {
        const struct ondemand_probe *probe = &probes->all[i];
        char subject[SUBJECT_SIZE];
        char check[32] = "";

        if (probe->keys_port != 0) {
            snprintf(check, sizeof check, ", check for port %u", probe->keys_port);
        } else if (probe->is_elsewhere) {
            snprintf(check, sizeof check, ", check");
        }
        snprintf(subject, sizeof subject, "%s%s%s%s %s/%u%s", probe->name,
                 probe->is_backup ? ", a backup," : "", probe->name[0] != '\0' ? " at " : "",
                 IP_TEXT(&probe->address), ip_protocol_name(probe->protocol), probe->port, check);
        write_target(&(struct step){w, "backend", .subject = subject}, probes, probe);
    }
    if (probes->has_more) {
        say(&all, UNKNOWN, NULL, "Only the first %d targets are probed", ONDEMAND_PROBES_MAX);
    }
    if (probes->is_staged && probes->is_direct) {
        say(&all, UNKNOWN, "Compare each backend with what `lbctl lb setup` prints",
            "Whether the backends accept the listen address shows only after the take-over");
    } else if (probes->is_staged && probes->source == SOURCE_LISTEN) {
        say(&all, UNKNOWN,
            "If a backend admits only the nodes' addresses, or has no route to the "
            "listen address, set traffic.source=node",
            "The backends' way back to the listen address shows only after the take-over");
    } else if (probes->is_direct) {
        say(&all, UNKNOWN, "Connect from a client in another subnet",
            "Backends answer clients directly, so only a client can test their way back");
    } else if (probes->source == SOURCE_CLIENT) {
        say(&all, UNKNOWN, "Route the backends' answers through the holder",
            "Backends see the client's address, so only a client can test their way back");
    }
    write_ports(w, probes);
}

/* -- A visit --------------------------------------------------------------- */

bool steps_have_self_test_error(const struct vips *vips, const struct ip *address)
{
    const struct vip *vip = vips_find(vips, address);
    const struct finding *finding =
        vip == NULL ? NULL : findings_get(vip->findings, FINDING_SELF_TEST);

    return finding != NULL && finding->severity != FINDING_WARNING;
}

/* Returns why real clients may work although the test connections failed. It finds no excuse if the
 * regular self-test of ADDRESS reports an error, too. TALLY is NULL for the step `link`. */
static enum trial_excuse find_excuse(const struct vips *vips, const struct ip *address,
                                     const struct real_clients *real,
                                     const struct trial_tally *tally)
{
    return trial_excuse_find(&(struct trial_evidence){
        .clients = real->clients,
        .is_guarded = real->question.is_guarded,
        .is_unused = real->question.is_unused,
        .has_wrong_source = tally != NULL && tally->result.outcome == TRIAL_WRONG_SOURCE,
        .has_other_way = tally != NULL && trial_tally_has_other_way(tally),
        .hits_clients = steps_have_self_test_error(vips, address)});
}

static const char *advise(enum trial_excuse excuse, const char *usual)
{
    return trial_excuse_advise(excuse) != NULL ? trial_excuse_advise(excuse) : usual;
}

void steps_write_heard(struct json_writer *w, const struct vips *vips, const struct ip *address,
                       const struct lookup *lookup, const struct visit *visit)
{
    const struct step step = {w, .name = "link"};
    enum trial_excuse excuse = find_excuse(vips, address, &visit->at_any_port, NULL);
    char macs[MACS_SIZE];

    format_macs(lookup, macs);
    if (lookup->n_macs == 1) {
        say(&step, OK, NULL, "It hears the address at %s", macs);
    } else if (lookup->n_macs > 1) {
        say(&step, WARNING,
            "Unless they are routers with proxy ARP, take the address from the others",
            "It hears the address at several machines: %s", macs);
    } else {
        say(&step, excuse == EXCUSE_NONE ? FAILED : WARNING,
            advise(excuse, "Check the holder's lbtrafficd, the cables and the switch"),
            "It hears no answer for the address on %s", lookup->interface);
    }
}

/* Writes the step for one visited port. SERVICE is NULL for a floating address. Failures are only a
 * warning with an EXCUSE, or if IS_UNUSUAL: real clients may succeed where this member fails. */
static void write_connection(const struct step *step, const struct visited_port *visited,
                             const struct service *service, enum trial_excuse excuse,
                             bool is_unusual)
{
    const struct trial_tally *tally = &visited->series.tally;
    enum trial_outcome outcome = tally->result.outcome;
    char what[160];

    if (visited->error.code != ERROR_NONE) {
        say(step, UNKNOWN, "Try again", "It couldn't connect: %s", visited->error.message);
    } else if (tally->n_failed > 0 && (visited->needs_answer || outcome != TRIAL_SILENT)) {
        failure_level_describe(tally, what, sizeof what);
        say(step, excuse != EXCUSE_NONE || is_unusual ? WARNING : FAILED,
            advise(excuse, failure_level_advise(tally, service)),
            "%u of %u connections to the listen address failed: %s", tally->n_failed,
            tally->n_trials, what);
    } else if (outcome == TRIAL_REFUSED) {
        say(step, WARNING, "If clients use that port, see the service and its firewall", "%s",
            service == NULL ? "The holder refuses the port of the health check"
                            : "The first port of the range is refused");
    } else if (visited->series.has_shortcut && tally->n_answered < tally->n_trials &&
               outcome != TRIAL_RETURNED && (visited->needs_answer || outcome != TRIAL_SILENT)) {
        say(step, WARNING,
            "If this subnet has clients, route the backends' answers to them through the holder, "
            "or change traffic.source",
            "It gets no answer from the listen address. A backend in its subnet may answer it "
            "directly");
    } else if (tally->n_answered > 0 && service == NULL) {
        say(step, OK, NULL, "The service answers at the floating address");
    } else if (tally->n_answered > 0) {
        say(step, OK, NULL, "%u of %u connections to the listen address were answered%s",
            tally->n_answered, tally->n_trials,
            outcome == TRIAL_RETURNED ? ", and the others came back to this member" : "");
    } else if (outcome == TRIAL_RETURNED) {
        say(step, OK, NULL, "Its connections to the listen address come back to this member");
    } else {
        say(step, UNKNOWN, NULL, "An empty datagram got neither an answer nor an error");
    }
}

/* Writes a step that says why this member can't test the VIP as a client. False: it can. */
static bool say_obstacle(const struct step *step, const struct visit *visit)
{
    if (!visit->has_begun || visit->obstacle == TRIAL_NO_LINK) {
        say(step, UNKNOWN, "See `lbctl status`",
            "It can't be a client: it lacks the record or a working link, hasn't heard the holder, "
            "or has the address");
    } else if (visit->obstacle == TRIAL_NO_ROUTER) {
        say(step, UNKNOWN, "See `lbctl status`", "It can't be a client: it reaches no router");
    } else if (visit->obstacle == TRIAL_NO_SOURCE) {
        say(step, UNKNOWN, NULL, "It can't be a client: it has no address of that family there");
    } else if (visit->obstacle == TRIAL_DENIED) {
        say(step, UNKNOWN, NULL, "It can't be a client: " ALLOW_KEY " doesn't have its address %s",
            IP_TEXT(&visit->source));
    }
    return !visit->has_begun || visit->obstacle != TRIAL_POSSIBLE;
}

void steps_write_connections(struct json_writer *w, const struct vips *vips,
                             const struct ip *address, const struct visit *visit)
{
    const struct catalog_record *record = catalog_find(&vips->catalog, address, NULL);
    const struct service *service = record == NULL ? NULL : record->service;
    const struct step all = {w, .name = "connection"};
    const struct vip *vip = vips_find(vips, address);
    const struct finding *finding =
        vip == NULL ? NULL : findings_get(vip->findings, FINDING_SELF_TEST);
    /* Make failures warnings if the record switches the self-test off, or that test only warns. */
    bool is_unusual = (record != NULL && !record->has_self_test) ||
                      (finding != NULL && finding->severity == FINDING_WARNING);
    char prefix[IP_TEXT_SIZE] = "";

    if (say_obstacle(&all, visit)) {
        return;
    }
    if (service == NULL) {
        ip_format(address, prefix);
    }
    for (size_t i = 0; i < visit->n_ports; i++) {
        const struct visited_port *visited = &visit->ports[i];
        char subject[SUBJECT_SIZE];

        snprintf(subject, sizeof subject, "%s%s%s", prefix, service == NULL ? " " : "",
                 visited->text);
        if (visited->series.tally.result.is_for_vip && vip != NULL && vip_needs_notify(vip)) {
            say(&(struct step){w, "connection", .subject = subject}, FAILED,
                "Check the holder's notify program, and the route at the provider",
                "The router sends the address to this member, and not to its holder");
            continue;
        }
        write_connection(
            &(struct step){w, "connection", subject, RPC_STEP_TRIED_PORT, visited->text}, visited,
            service, find_excuse(vips, address, &visited->real, &visited->series.tally),
            is_unusual);
    }
    if (visit->has_more) {
        say(&all, UNKNOWN, NULL, "Only the first %d ports are tried", TRIAL_PLAN_PORTS_MAX);
    } else if (visit->n_ports == 0 && service == NULL) {
        say(&all, UNKNOWN, NULL,
            "It tries no port: that takes a health check, or " CLIENT_PORTS_KEY);
    } else if (record != NULL && record->is_floating && record->client_ports == NULL) {
        say(&all, UNKNOWN, "Name the clients' ports in " CLIENT_PORTS_KEY,
            "Only the port of the health check is tried");
    }
}

/* -- A floating address ---------------------------------------------------- */

/* Writes the step for this node's own service, whose failure affects clients only on the holder. */
static void write_service(struct json_writer *w, const struct vip *vip,
                          const struct ondemand_probes *probes, bool is_holder)
{
    const struct own_service *service = &vip->floating->service;
    char subject[SUBJECT_SIZE];
    const struct ondemand_probe *probe = probes->n == 0 ? NULL : probes->all;
    const struct step step = {w, "service", .subject = probe == NULL ? NULL : subject};

    write_local_checks(w, vip, is_holder);
    if (probe != NULL) {
        snprintf(subject, sizeof subject, "%s %s/%u", IP_TEXT(&probe->address),
                 ip_protocol_name(probe->protocol), probe->port);
    }
    if (probe == NULL && service->has_socket) {
        say(&step, OK, NULL, "It listens at the floating address");
    } else if (probe == NULL && is_holder && service->n_local_checks == 0) {
        say(&step, UNKNOWN, "Set healthcheck=true and healthcheck.port", "No service is checked");
    } else if (probe == NULL) {
        return;
    } else if (service->asks_role && probe->cause == CAUSE_ANSWER) {
        say(&step, is_holder ? FAILED : OK,
            is_holder ? finding_type_of(own_service_code(service, probe->cause))->remedy : NULL,
            "It has another role%s: %s",
            is_holder ? "" : ", so this member doesn't take the address", probe->reason);
    } else if (probe->outcome == PROBE_DOWN) {
        say(&step, is_holder ? FAILED : WARNING,
            finding_type_of(own_service_code(service, probe->cause))->remedy,
            "It fails the health check%s: %s",
            is_holder ? "" : ", so this member can't take the address", probe->reason);
    } else if (probe->outcome == PROBE_UNKNOWN) {
        say(&step, UNKNOWN, "Try again", "It couldn't be probed: %s", probe->reason);
    } else if (own_service_probed_status(service) != CHECK_ONLINE) {
        say(&step, WARNING, "Wait for healthcheck.success_count",
            "It passes the health check now, but not for long enough");
    } else if (!service->is_deaf ||
               !say_finding(&step, findings_get(vip->findings, FINDING_BACKENDS))) {
        say(&step, OK, NULL, "It passes the health check");
    }
}

void steps_write_floating_holder(struct json_writer *w, const struct vips *vips,
                                 const struct ip *address, const struct lookup *lookup,
                                 const struct ondemand_probes *probes)
{
    const struct step step = {w, .name = "address"};
    const char *fault;
    struct error error;
    const struct vip *vip = find_held(w, vips, address, &fault, &error);

    if (vip == NULL) {
        return;
    }
    write_link(w, vip, lookup, fault);
    if (vip->floating != NULL && vip->floating->is_added) {
        say(&step, OK, NULL, "It has the address on %s", lookup->interface);
    } else if (node_rules_have_failed(vips->rules)) {
        say(&step, FAILED, "Run `lbtrafficd --check` there", "The kernel refuses the rules: %s",
            vips->rules->failure);
    } else if (vip_is_held_back(vip) && vip->refusal == NULL) {
        say(&step, OK, NULL, "It can put the address on %s", lookup->interface);
    } else {
        say(&step, FAILED, "Correct what this and the other steps name", "It %s the address%s%s",
            vip_is_held_back(vip) ? "would refuse" : "lacks", vip->refusal == NULL ? "" : ": ",
            vip->refusal == NULL ? "" : vip->refusal);
    }
    if (vip->floating != NULL && fault == NULL) {
        write_service(w, vip, probes, true);
        say_finding(&(struct step){w, .name = "firewall"}, host_path_get_finding(vip));
    }
    say_topic(&(struct step){w, .name = "connection"}, vip, FINDING_REPLIES);
    say_topic(&(struct step){w, .name = "connection"}, vip, FINDING_TRANSFERS);
}

void steps_write_floating_standby(struct json_writer *w, const struct vips *vips,
                                  const struct ip *address, const struct ondemand_probes *probes)
{
    const struct vip *vip = vips_find(vips, address);

    if (vip != NULL && vip->floating != NULL) {
        write_service(w, vip, probes, false);
    }
}

void steps_write_failure_report(struct json_writer *w, const struct vips *vips,
                                const struct ip *address)
{
    const struct vip *vip = vips_find(vips, address);

    if (vip != NULL) {
        say_topic(&(struct step){w, .name = "connection"}, vip, FINDING_SELF_TEST);
    }
}
