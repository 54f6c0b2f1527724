#include "traffic/diagnosis/host/obstacles.h"

#include <assert.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <stdio.h>

/* A firewall that has passed a port's clients may ban others on purpose, by a rule that we can't
 * evaluate. So it is blamed only once all clients have failed in this many readings in a row. */
#define DISTRUST_SAMPLES 8

/* A port that hardly any rule names. It shows what the firewall does to any port. */
#define UNUSED_PORT 4

#define CLIENT_LOOKUPS_MAX   32
#define PORT_INDEX_TEXT_SIZE 40

/* An iterator over the targets of one port, with the interfaces and routes on the way to each. */
struct path {
    const struct obstacle_scene *scene;
    struct firewall_way way;
    struct hop front;
    struct hop back;
    unsigned n_lookups;
    size_t port_index;
    struct service_port port; /* The port at PORT_INDEX, with only the targets in use. */
    size_t next_target;
    size_t step;
};

static size_t count_port_indexes(const struct service *service)
{
    return service->n_ports + service->has_default;
}

static struct hop find_front(const struct obstacle_scene *scene)
{
    return route_lookup_find_interface(scene->route_lookup, scene->front);
}

static struct path begin_paths(const struct obstacle_scene *scene, struct hop front,
                               size_t port_index, size_t n_targets)
{
    const struct service *service = scene->plan->service;
    struct path path = {.scene = scene, .front = front, .port_index = port_index, .step = 1};

    path.way.family = service->address.family;
    path.way.listen = service->address;
    path.way.front = front.interface;
    /* Direct return has no DNAT, so the firewall sees it like a floating address. */
    path.way.is_floating = service->is_floating || service->is_direct;
    path.way.protocol = IPPROTO_TCP;
    if (port_index < service->n_ports) {
        path.port = plan_port_in_use(scene->plan, &service->ports[port_index]);
        path.way.protocol = path.port.protocol;
        path.way.listen_port = path.port.first == path.port.last ? path.port.first : 0;
        path.step = (path.port.n_targets + n_targets - 1) / n_targets;
    }
    return path;
}

static bool next_target(struct path *path)
{
    const struct service *service = path->scene->plan->service;
    const struct service_port *port = &path->port;

    if (path->port_index == service->n_ports) {
        path->way.target = service->default_target;
        return path->next_target++ == 0;
    }
    for (size_t i = path->next_target; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (plan_gets_clients(path->scene->plan, target)) {
            path->way.target = target->address;
            path->way.target_port = target->port != 0 ? target->port : path->way.listen_port;
            path->next_target = i + path->step;
            return true;
        }
    }
    return false;
}

static void find_way_to_target(struct path *path)
{
    /* A floating address counts as local, even while another node holds it. */
    path->back = path->way.is_floating
                     ? (struct hop){.kind = HOP_LOCAL}
                     : route_lookup_find_forwarded(path->scene->route_lookup, &path->way.target,
                                                   &path->way.listen, path->front.interface.index);
    path->way.back = path->back.interface;
    path->way.is_local = path->back.kind == HOP_LOCAL;
    path->way.may_answer_at_front = path->scene->plan->service->source == SOURCE_LISTEN &&
                                    path->back.interface.index != path->front.interface.index;
}

/* Advances to the next target. With direct return, skips the targets on other hosts, since their
 * packets bypass this node's firewall. */
static bool next_path(struct path *path)
{
    const struct service *service = path->scene->plan->service;

    do {
        if (!next_target(path)) {
            return false;
        }
    } while (service->is_direct &&
             route_lookup_find(path->scene->route_lookup, &path->way.target).kind != HOP_LOCAL);
    if (service->is_direct) {
        path->way.target = service->address;
    }
    find_way_to_target(path);
    return true;
}

static void name_port_index(const struct path *path, char out[PORT_INDEX_TEXT_SIZE])
{
    const struct service *service = path->scene->plan->service;
    const struct service_port *port;
    const char *protocol = path->way.protocol == IPPROTO_TCP ? "TCP" : "UDP";

    if (path->port_index == service->n_ports) {
        snprintf(out, PORT_INDEX_TEXT_SIZE, "the default target");
        return;
    }
    port = &service->ports[path->port_index];
    if (port->first == port->last) {
        snprintf(out, PORT_INDEX_TEXT_SIZE, "%s port %u", protocol, port->first);
    } else {
        snprintf(out, PORT_INDEX_TEXT_SIZE, "%s ports %u-%u", protocol, port->first, port->last);
    }
}

static void blame(struct obstacle *obstacle, enum finding_code code,
                  const struct finding_fields *fields)
{
    obstacle->is_firewall = false;
    obstacle->is_at_backends = false;
    obstacle->blames_listen = false;
    finding_describe(code, fields, &obstacle->finding);
}

static enum finding_code choose_firewall_code(const struct path *path,
                                              const struct firewall_verdict *verdict,
                                              bool is_answer)
{
    if (path->scene->is_port_unused) {
        return CODE_FIREWALL_CLOSES_CHECKED_PORT;
    }
    if (path->way.is_floating && is_answer) {
        return CODE_FIREWALL_DROPS_SERVICE_ANSWERS;
    }
    if (path->scene->plan->service->is_direct) {
        return CODE_FIREWALL_DROPS_OWN_BACKEND;
    }
    if (path->way.is_floating) {
        return CODE_FIREWALL_DROPS_SERVICE_REQUESTS;
    }
    if (verdict->is_before_translation) {
        return is_answer ? CODE_FIREWALL_DROPS_UNTRACKED_ANSWERS
                         : CODE_FIREWALL_DROPS_UNTRACKED_REQUESTS;
    }
    return CODE_FIREWALL_DROPS_FORWARDED;
}

/* Writes advice with MANAGER's command that opens the port, or "" for an unknown manager. The command
 * names the listen address, so that the port stays closed at the node's own addresses. */
static void name_command(const struct path *path, enum firewall_manager manager, char *out,
                         size_t size)
{
    const char *protocol = ip_protocol_name(path->way.protocol);

    out[0] = '\0';
    if (manager == MANAGER_UFW) {
        snprintf(out, size, ", as by \"ufw allow to %s port %u proto %s\"",
                 IP_TEXT(&path->way.listen), path->way.listen_port, protocol);
    } else if (manager == MANAGER_FIREWALLD) {
        snprintf(
            out, size,
            ", as by \"firewall-cmd --permanent --add-rich-rule='rule family=ipv%d destination "
            "address=%s port port=%u protocol=%s accept' && firewall-cmd --reload\"",
            path->way.family, IP_TEXT(&path->way.listen), path->way.listen_port, protocol);
    }
}

static bool blame_firewall(const struct path *path, const struct firewall_verdict *verdict,
                           bool is_answer, struct obstacle *obstacle)
{
    char port_index[PORT_INDEX_TEXT_SIZE];
    char command[256];
    /* The finding names the address and port that the chain sees, before or after DNAT. */
    const bool sees_target = is_answer || !verdict->is_before_translation;
    const struct finding_fields fields = {
        .effect = path->scene->firewall->has_untracking
                      ? "drops, or exempts from connection tracking,"
                      : "drops",
        .packets = is_answer ? "answers of" : "clients' packets to",
        .backend = sees_target ? &path->way.target : &path->way.listen,
        .port = port_index,
        .certainty = verdict->effect == FIREWALL_BLOCKS ? "in" : "probably in",
        .chain = verdict->chain,
        .further_advice = command,
    };

    name_command(path, verdict->manager, command, sizeof command);
    if (sees_target && path->way.target_port != 0) {
        snprintf(port_index, sizeof port_index, "%s port %u",
                 path->way.protocol == IPPROTO_TCP ? "TCP" : "UDP", path->way.target_port);
    } else {
        name_port_index(path, port_index);
    }
    blame(obstacle, choose_firewall_code(path, verdict, is_answer), &fields);
    obstacle->is_firewall = true;
    return true;
}

static bool blame_forwarding(const struct path *path, struct obstacle *obstacle)
{
    if (path->way.family != 4 || !path->back.refuses_forwarding) {
        return false;
    }
    blame(obstacle, CODE_FORWARDING_OFF, FIELDS(.interface = path->back.interface.name));
    return true;
}

static bool blame_filter(const struct path *path, const struct hop *hop, bool is_answer,
                         struct obstacle *obstacle)
{
    static const enum finding_code codes[2][2] = {
        {CODE_RP_FILTER_DROPS_REQUESTS, CODE_RP_FILTER_DROPS_REQUESTS_UNNUMBERED},
        {CODE_RP_FILTER_DROPS_ANSWERS, CODE_RP_FILTER_DROPS_ANSWERS_UNNUMBERED},
    };

    if (path->way.family != 4 || !hop->has_strict_filter) {
        return false;
    }
    blame(obstacle, codes[is_answer][hop->lacks_loose_mode],
          FIELDS(.interface = hop->interface.name));
    return true;
}

static bool blame_route(const struct path *path, struct obstacle *obstacle)
{
    if (path->back.kind != HOP_NONE) {
        return false;
    }
    blame(obstacle, CODE_FORWARDING_LACKS_ROUTE, FIELDS(.backend = &path->way.target));
    return true;
}

static bool foresee_path(const struct path *path, struct obstacle *obstacle)
{
    for (int is_answer = 0; is_answer <= 1; is_answer++) {
        struct firewall_verdict verdict;

        firewall_judge(path->scene->firewall, &path->way, is_answer, &verdict);
        /* Blocked answers count only for TCP, because a UDP flow may need none. */
        if (verdict.effect == FIREWALL_BLOCKS &&
            (!is_answer || path->way.protocol == IPPROTO_TCP)) {
            return blame_firewall(path, &verdict, is_answer, obstacle);
        }
    }
    /* With --forwarding=own, forwarding is off until the rules are loaded. That is no obstacle. */
    if (path->scene->has_own_forwarding && !path->back.host_forwards) {
        return false;
    }
    return !path->way.may_answer_at_front && path->way.protocol == IPPROTO_TCP &&
           blame_forwarding(path, obstacle);
}

bool obstacles_foresee(const struct obstacle_scene *scene, const struct loss *losses,
                       struct obstacle *ret_obstacle)
{
    const struct service *service = scene->plan->service;
    size_t n_port_indexes = count_port_indexes(service);
    size_t step = (n_port_indexes + OBSTACLES_TARGETS_MAX - 1) / OBSTACLES_TARGETS_MAX;
    size_t n_targets = 1; /* The targets examined for each port. */
    struct hop front;

    /* Without a firewall, only one obstacle can be predicted: forwarding is off on the interface to
     * the target. With traffic.source=listen that may be harmless: answers may use another one. */
    if (firewall_is_empty(scene->firewall) && service->source == SOURCE_LISTEN) {
        return false;
    }
    if (service->is_direct && !scene->plan->node.has_own_target) {
        return false;
    }
    if (n_port_indexes > 0 && n_port_indexes < OBSTACLES_TARGETS_MAX) {
        n_targets = OBSTACLES_TARGETS_MAX / n_port_indexes;
    }
    front = find_front(scene);
    for (size_t port_index = 0; port_index < n_port_indexes; port_index += step) {
        struct path path = begin_paths(scene, front, port_index, n_targets);
        bool has_open = false;
        bool has_blocked = false;

        while (next_path(&path)) {
            struct obstacle further;
            bool is_blocked = foresee_path(&path, has_blocked ? &further : ret_obstacle);

            has_blocked |= is_blocked;
            has_open |= !is_blocked;
        }
        if (has_blocked && (has_open || losses == NULL || !losses[port_index].has_served)) {
            return true;
        }
    }
    return false;
}

/* Returns an offline target of a port that has no usable target, or NULL. */
static const struct target *find_offline(const struct plan *plan)
{
    for (size_t i = 0; i < plan->service->n_ports && plan->service->n_checks > 0; i++) {
        const struct service_port *port = &plan->service->ports[i];
        size_t n = plan_count_usable(plan, port) == 0 ? port->n_targets : 0;

        for (size_t k = 0; k < n; k++) {
            if (port->targets[k].state == TARGET_ACTIVE &&
                target_is_offline(plan->conditions, &port->targets[k])) {
                return &port->targets[k];
            }
        }
    }
    return NULL;
}

bool obstacles_explain_offline(const struct obstacle_scene *scene, struct obstacle *ret_obstacle)
{
    static const uint8_t types[] = {ND_NEIGHBOR_ADVERT, ND_NEIGHBOR_SOLICIT};
    const struct target *target =
        scene->plan->service->address.family == 6 && !firewall_is_empty(scene->firewall)
            ? find_offline(scene->plan)
            : NULL;
    const struct hop back =
        target == NULL ? (struct hop){0} : route_lookup_find(scene->route_lookup, &target->address);

    for (size_t i = 0; back.kind == HOP_INTERFACE && i < sizeof types; i++) {
        const struct firewall_way way = {.family = 6,
                                         .protocol = IPPROTO_ICMPV6,
                                         .icmp_type = types[i],
                                         .is_local = true,
                                         /* No DNAT: ND isn't translated. */
                                         .is_floating = true,
                                         .front = back.interface};
        struct firewall_verdict verdict;

        firewall_judge(scene->firewall, &way, false, &verdict);
        if (verdict.effect == FIREWALL_BLOCKS) {
            blame(ret_obstacle, CODE_FIREWALL_DROPS_NEIGHBOUR_DISCOVERY,
                  FIELDS(.interface = back.interface.name, .chain = verdict.chain));
            return true;
        }
    }
    return false;
}

/* False if the addresses FIRST to LAST can't be clients, because they are routed to another
 * interface, as a container subnet is. A rule that accepts only such a range admits no client. */
static bool may_be_client(void *data, const struct ip *first, const struct ip *last)
{
    struct path *path = data;
    uint32_t index;

    if (++path->n_lookups > CLIENT_LOOKUPS_MAX) {
        return true;
    }
    index = route_lookup_find(path->scene->route_lookup, first).interface.index;
    return index == 0 || index == path->front.interface.index || path->front.interface.index == 0 ||
           index != route_lookup_find(path->scene->route_lookup, last).interface.index;
}

struct sources {
    const struct ip *all;
    size_t n;
};

static bool has_source(void *data, const struct ip *first, const struct ip *last)
{
    const struct sources *sources = data;

    for (size_t i = 0; i < sources->n; i++) {
        if (ip_range_contains(&(struct ip_range){*first, *last}, &sources->all[i])) {
            return true;
        }
    }
    return false;
}

static bool blocks_sources(const struct path *path, struct firewall_way way, struct sources sources)
{
    struct firewall_verdict verdict;

    way.may_be_client = has_source;
    way.data = &sources;
    firewall_judge(path->scene->firewall, &way, false, &verdict);
    return verdict.effect == FIREWALL_BLOCKS;
}

/* True if the firewall admits some clients on WAY, but not all. A rule for an address range counts
 * as admitting clients only if IS_CLIENT returns true for the range. */
static bool admits_some(struct path *path, struct firewall_way way,
                        bool (*is_client)(void *, const struct ip *, const struct ip *))
{
    struct firewall_verdict verdict;

    path->n_lookups = 0;
    way.may_be_client = is_client;
    way.data = path;
    firewall_judge(path->scene->firewall, &way, false, &verdict);
    return verdict.effect == FIREWALL_ADMITS_SOME;
}

bool obstacles_shut_out(const struct obstacle_scene *scene, size_t port_index,
                        const struct ip *sources, size_t n_sources)
{
    struct path path = begin_paths(scene, find_front(scene), port_index, 1);

    return next_path(&path) && admits_some(&path, path.way, may_be_client) &&
           blocks_sources(&path, path.way, (struct sources){sources, n_sources});
}

bool obstacles_single_clients_out(const struct obstacle_scene *scene, uint8_t protocol,
                                  uint16_t port)
{
    const struct service *service = scene->plan->service;
    struct firewall_verdict verdict;
    struct path path;
    size_t port_index;

    if (!plan_find_port_index(scene->plan, protocol, port, &port_index) && !service->is_floating) {
        return false;
    }
    path = begin_paths(scene, find_front(scene), port_index, 1);
    if (service->is_floating) {
        path.way.protocol = protocol;
        path.way.listen_port = path.way.target_port = port;
        path.way.target = service->address;
        path.way.is_local = true;
    } else if (!next_path(&path)) {
        return false;
    }
    firewall_judge(scene->firewall, &path.way, false, &verdict);
    return verdict.is_selective && verdict.effect != FIREWALL_BLOCKS;
}

static struct firewall_way to_unused_port(struct firewall_way way)
{
    way.listen_port = UNUSED_PORT;
    way.target_port = UNUSED_PORT;
    return way;
}

/* True if FIRST to LAST may be clients, and the firewall drops FIRST or LAST at UNUSED_PORT. Each
 * call evaluates all rules, so after CLIENT_LOOKUPS_MAX calls it just returns false. */
static bool needs_rule_for_port(void *data, const struct ip *first, const struct ip *last)
{
    struct path *path = data;
    const struct firewall_way other = to_unused_port(path->way);

    return path->n_lookups < CLIENT_LOOKUPS_MAX && may_be_client(path, first, last) &&
           (blocks_sources(path, other, (struct sources){first, 1}) ||
            blocks_sources(path, other, (struct sources){last, 1}));
}

bool obstacles_admit_without_port(const struct obstacle_scene *scene, size_t port_index)
{
    struct path path = begin_paths(scene, find_front(scene), port_index, 1);

    return next_path(&path) && admits_some(&path, to_unused_port(path.way), may_be_client) &&
           !admits_some(&path, path.way, needs_rule_for_port);
}

static bool is_lasting(const struct loss *loss)
{
    return !loss->has_served || loss->n_samples >= DISTRUST_SAMPLES;
}

/* Reports a loss without a known cause. It causes no failover: another node may be no better. */
static bool name_loss(const struct path *path, bool is_answer, enum finding_severity severity,
                      struct obstacle *obstacle)
{
    char port_index[PORT_INDEX_TEXT_SIZE];

    name_port_index(path, port_index);
    blame(obstacle, is_answer ? CODE_ANSWERS_LOST : CODE_REQUESTS_LOST, FIELDS(.port = port_index));
    obstacle->finding.severity = path->scene->is_port_unused ? FINDING_WARNING : severity;
    return true;
}

static bool explain_requests(struct path *path, const struct loss *loss, struct obstacle *obstacle)
{
    struct firewall_verdict verdict;

    if (blame_route(path, obstacle) ||
        (loss->is_astray && blame_filter(path, &path->front, false, obstacle))) {
        return true;
    }
    firewall_judge(path->scene->firewall, &path->way, false, &verdict);
    if (verdict.effect == FIREWALL_ADMITS_SOME && !loss->is_astray) {
        path->way.may_be_client = may_be_client;
        path->way.data = path;
        firewall_judge(path->scene->firewall, &path->way, false, &verdict);
    }
    if (verdict.effect == FIREWALL_BLOCKS ||
        (verdict.effect == FIREWALL_MAY_BLOCK && !verdict.is_selective && is_lasting(loss))) {
        return blame_firewall(path, &verdict, false, obstacle);
    }
    if (verdict.effect == FIREWALL_PASSES) {
        return is_lasting(loss) && name_loss(path, false, FINDING_UNSERVED, obstacle);
    }
    return verdict.effect != FIREWALL_DENIES_SOME && !loss->has_served &&
           name_loss(path, false, FINDING_WARNING, obstacle);
}

/* Looks for what drops a target's answers. A firewall is blamed even if it drops only some clients'
 * answers, because a deliberate ban would drop their requests instead. */
static bool explain_answers(const struct path *path, const struct loss *loss,
                            struct obstacle *obstacle)
{
    struct firewall_verdict verdict;

    firewall_judge(path->scene->firewall, &path->way, true, &verdict);
    if (blame_forwarding(path, obstacle)) {
        return true;
    }
    if (verdict.effect >= FIREWALL_ADMITS_SOME) {
        return blame_firewall(path, &verdict, true, obstacle);
    }
    /* Blame a strict rp_filter on the clients' or the target's interface. One without an IPv4
     * address is always strict, so blame the clients' one for that only if answers may use it. */
    if (((path->way.may_answer_at_front || !path->front.lacks_loose_mode) &&
         blame_filter(path, &path->front, true, obstacle)) ||
        blame_filter(path, &path->back, true, obstacle)) {
        return true;
    }
    return verdict.effect == FIREWALL_PASSES && is_lasting(loss) &&
           name_loss(path, true, FINDING_UNSERVED, obstacle);
}

/* True if another program's DNAT rule takes the port before lbstate's does; OBSTACLE then names it.
 * Always false for a floating address, because other programs may rightly translate that. */
static bool blame_foreign_nat(const struct path *path, struct obstacle *obstacle)
{
    char port_index[PORT_INDEX_TEXT_SIZE];
    char chain[FIREWALL_LABEL_SIZE];
    enum foreign_nat found =
        path->way.is_floating ? FOREIGN_NAT_NONE
                              : firewall_find_foreign_nat(path->scene->firewall, &path->way, chain);

    if (found < FOREIGN_NAT_PROBABLE) {
        return false;
    }
    name_port_index(path, port_index);
    blame(obstacle, CODE_FOREIGN_NAT_TAKES_PORT,
          FIELDS(.port = port_index, .chain = chain,
                 .certainty = found == FOREIGN_NAT_CERTAIN ? "in" : "probably in"));
    obstacle->finding.severity = found == FOREIGN_NAT_CERTAIN ? FINDING_UNFIT : FINDING_UNSERVED;
    obstacle->is_firewall = true;
    return true;
}

/* Writes advice about causes on this node that may look like failing backends, or "". */
static void name_own_causes(const struct path *path, bool is_silent, char *out, size_t size)
{
    struct firewall_verdict verdict;
    char chain[FIREWALL_LABEL_SIZE];

    out[0] = '\0';
    firewall_judge(path->scene->firewall, &path->way, true, &verdict);
    if (firewall_find_foreign_nat(path->scene->firewall, &path->way, chain) != FOREIGN_NAT_NONE) {
        snprintf(out, size, ", and that no NAT rule in the node's chain \"%s\" takes the port",
                 chain);
    } else if (is_silent && verdict.effect >= FIREWALL_MAY_BLOCK) {
        snprintf(out, size, ", and that the node's firewall passes their answers");
    }
}

/* Sets OBSTACLE to a finding that the backends ignore or refuse clients, and returns true. For a
 * port range it only returns false, because some of its ports may be closed on purpose. */
static bool explain_backends(const struct path *path, bool is_silent, struct obstacle *obstacle)
{
    static const char *const ways_back[] = {
        [SOURCE_LISTEN] =
            (". The switch must pass packets from the listen address. If the backends "
             "ban it, can't reach it, or have it on lo, set traffic.source=node"),
        [SOURCE_NODE] = "",
        [SOURCE_CLIENT] = ". Their route to the clients must lead through this node",
    };
    char own_causes[FIREWALL_LABEL_SIZE + 80];
    char port_index[PORT_INDEX_TEXT_SIZE];

    if (path->way.listen_port == 0) {
        return false;
    }
    name_own_causes(path, is_silent, own_causes, sizeof own_causes);
    name_port_index(path, port_index);
    blame(obstacle, is_silent ? CODE_BACKENDS_IGNORE_CLIENTS : CODE_BACKENDS_REFUSE_CLIENTS,
          FIELDS(.port = port_index, .condition = own_causes,
                 .further_advice = ways_back[path->scene->plan->service->source]));
    obstacle->is_at_backends = true;
    return true;
}

/* Sets OBSTACLE to a finding that a floating address's local service ignores or refuses clients.
 * Returns false instead if the service refuses them, but its probes aren't failing at present. */
static bool explain_own_service(const struct path *path, bool is_silent, struct obstacle *obstacle)
{
    char port_index[PORT_INDEX_TEXT_SIZE];

    if (!is_silent && !path->scene->has_failed_probe) {
        return false;
    }
    name_port_index(path, port_index);
    blame(obstacle, is_silent ? CODE_SERVICE_IGNORES_CLIENTS : CODE_SERVICE_REFUSES_CLIENTS,
          FIELDS(.port = port_index));
    return true;
}

/* Reports clients without a route back. A flood of forged sources looks the same, so this causes no
 * failover. A port that has served clients gets only a warning for DISTRUST_SAMPLES readings. */
static bool name_unrouted(const struct path *path, const struct loss *loss,
                          struct obstacle *obstacle)
{
    char port_index[PORT_INDEX_TEXT_SIZE];

    name_port_index(path, port_index);
    blame(obstacle, CODE_CLIENTS_UNROUTED, FIELDS(.port = port_index, .family = path->way.family));
    obstacle->finding.severity = is_lasting(loss) ? FINDING_UNSERVED : FINDING_WARNING;
    return true;
}

void obstacles_name_unrouted_clients(int family, bool had_route, struct obstacle *ret_obstacle)
{
    blame(ret_obstacle, had_route ? CODE_DEFAULT_ROUTE_LOST : CODE_DEFAULT_ROUTE_MISSING,
          FIELDS(.family = family));
}

bool obstacles_explain(const struct obstacle_scene *scene, size_t port_index,
                       const struct loss *loss, struct obstacle *ret_obstacle)
{
    /* All targets of the port fail alike, so examine at most four of them, to save time. */
    struct path path = begin_paths(scene, find_front(scene), port_index, 4);
    bool is_found = false;

    assert(loss->n_samples >= LOSS_SAMPLES);
    if (loss->kind == LOSS_UNROUTED) {
        return name_unrouted(&path, loss, ret_obstacle);
    }
    if (blame_foreign_nat(&path, ret_obstacle)) {
        return true;
    }
    while (next_path(&path)) {
        struct obstacle obstacle;
        bool explains = loss->kind == LOSS_REQUESTS ? explain_requests(&path, loss, &obstacle)
                                                    : explain_answers(&path, loss, &obstacle);

        if (explains && (!is_found || obstacle.finding.severity > ret_obstacle->finding.severity)) {
            *ret_obstacle = obstacle;
            is_found = true;
        }
    }
    return is_found;
}

/* Returns the advice for a failing target at PORT_INDEX, or "" if a health check covers it. */
static const char *get_further_remedy(const struct service *service, size_t port_index)
{
    const struct service_port *port =
        port_index < service->n_ports ? &service->ports[port_index] : NULL;

    if (port != NULL && service_port_is_checked(service, port)) {
        return "";
    }
    if (port != NULL && port->n_targets > 1) {
        return ". With healthcheck=true a dead backend gets no clients";
    }
    return port == NULL || port->first != port->last
               ? ". If the port is closed on purpose, edit the record"
               : "";
}

/* Sets RET_PATH to the way to TARGET. False: the target gets no clients at PORT_INDEX. */
static bool find_target(const struct obstacle_scene *scene, size_t port_index,
                        const struct ip *target, struct path *ret_path)
{
    *ret_path = begin_paths(scene, find_front(scene), port_index, SERVICE_TARGETS_MAX);
    while (next_target(ret_path)) {
        if (ip_compare(&ret_path->way.target, target) == 0) {
            return true;
        }
    }
    return false;
}

bool obstacles_explain_target(const struct obstacle_scene *scene, size_t port_index,
                              const struct ip *target, struct obstacle *ret_obstacle)
{
    struct firewall_verdict verdict;
    struct path path;

    if (!find_target(scene, port_index, target, &path)) {
        return false;
    }
    find_way_to_target(&path);
    firewall_judge(scene->firewall, &path.way, true, &verdict);
    if (blame_forwarding(&path, ret_obstacle) ||
        (verdict.effect == FIREWALL_BLOCKS &&
         blame_firewall(&path, &verdict, true, ret_obstacle)) ||
        (path.way.may_answer_at_front && blame_filter(&path, &path.front, true, ret_obstacle))) {
        ret_obstacle->finding.severity = FINDING_UNSERVED;
        return true;
    }
    return false;
}

bool obstacles_name_foreign_nat(const struct obstacle_scene *scene, size_t port_index,
                                struct obstacle *ret_obstacle)
{
    const struct path path = begin_paths(scene, find_front(scene), port_index, 1);

    return blame_foreign_nat(&path, ret_obstacle);
}

bool obstacles_explain_verdict(const struct obstacle_scene *scene, uint8_t protocol, uint16_t port,
                               const struct verdict *verdict, struct obstacle *ret_obstacle)
{
    const bool is_silent = verdict->kind == OUTCOME_NOT_ACCEPTED;
    struct path path;
    size_t port_index;

    assert(verdict->level == VERDICT_FAULT);
    if (!plan_find_port_index(scene->plan, protocol, port, &port_index)) {
        return false;
    }
    if (verdict->backend.family == 0) {
        path = begin_paths(scene, find_front(scene), port_index, 1);
        return scene->plan->service->is_floating
                   ? explain_own_service(&path, is_silent, ret_obstacle)
                   : blame_foreign_nat(&path, ret_obstacle) ||
                         (next_path(&path) && explain_backends(&path, is_silent, ret_obstacle));
    }
    if (!find_target(scene, port_index, &verdict->backend, &path)) {
        return false;
    }
    blame(ret_obstacle, is_silent ? CODE_BACKEND_IGNORES_CLIENTS : CODE_BACKEND_REFUSES_CLIENTS,
          FIELDS(.backend = &verdict->backend, .protocol = protocol == IPPROTO_TCP ? "TCP" : "UDP",
                 .port_number = path.way.target_port != 0 ? path.way.target_port : port,
                 .further_advice = get_further_remedy(scene->plan->service, port_index)));
    ret_obstacle->is_at_backends = true;
    return true;
}
