#include "traffic/diagnosis/host/near_targets.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/direct/barriers.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/net/sockets.h"
#include "traffic/net/sysctl.h"

#include <sys/param.h>

#define PAUSE_MS     1000
#define PAUSE_FACTOR 500 /* The pause between rounds is this many times a round's CPU time. */

struct examined {
    struct probe_target target;
    uint8_t protocol;
    bool fails;
};

struct round {
    struct near_targets *near;
    enum { FOLLOWER_UNKNOWN, FOLLOWER_ABSENT, FOLLOWER_RUNS } follower;
    struct examined examined[NEAR_PORTS_MAX];
    size_t n_examined;
    bool has_node_source[2]; /* By family: some record has traffic.source=node. */
    struct error error;      /* The first error ends the round. */
};

static int set_apart(struct round *round, const struct examined *port, bool has_detour)
{
    bool is_found = false;

    if (round->follower == FOLLOWER_UNKNOWN) {
        if (sockets_find_flow_follower(&is_found, &round->error) != ERROR_NONE) {
            return (int)round->error.code;
        }
        round->follower = is_found ? FOLLOWER_RUNS : FOLLOWER_ABSENT;
    }
    /* While conntrackd runs, give the target its own conntrack zone (detours.h), unless a NAT rule
     * matches the target. Keep the zone when conntrackd ends, since its copied flows remain. */
    return has_detour || round->follower == FOLLOWER_RUNS
               ? detours_set_apart(port->protocol, &port->target, !has_detour, &round->error)
               : ERROR_NONE;
}

/* Sets PORT->fails if its clients would need a second DNAT (a detour; see detours.h). They don't if
 * a proxy, such as Docker's, listens at the port. */
static int examine(struct round *round, struct examined *port, bool is_own)
{
    bool has_detour = false;
    bool has_server = false;
    int rv = detours_find(&round->near->detours, port->protocol, &port->target, &has_detour,
                          &round->error);

    if (rv == ERROR_NONE && is_own) {
        rv = set_apart(round, port, has_detour);
    }
    if (rv == ERROR_NONE && is_own && has_detour) {
        rv = sockets_find_server(port->protocol, &port->target, &has_server, &round->error);
    }
    port->fails = has_detour && !has_server;
    return rv;
}

/* Examines the port WANTED, or returns this round's result for it. NULL: no room, or an error. */
static const struct examined *find(struct round *round, struct examined wanted, bool is_own)
{
    for (size_t i = 0; i < round->n_examined; i++) {
        const struct examined *port = &round->examined[i];

        if (port->protocol == wanted.protocol && port->target.port == wanted.target.port &&
            ip_compare(&port->target.address, &wanted.target.address) == 0) {
            return port;
        }
    }
    if (round->n_examined == NEAR_PORTS_MAX || round->error.code != ERROR_NONE ||
        examine(round, &wanted, is_own) != ERROR_NONE) {
        return NULL;
    }
    round->examined[round->n_examined] = wanted;
    return &round->examined[round->n_examined++];
}

/* Examines TARGET if it is this node or a listen address. Returns a failing port of it, or NULL. */
static const struct examined *visit_target(struct round *round, const struct service_port *port,
                                           const struct target *target)
{
    const struct vips *vips = round->near->vips;
    bool is_own = link_is_own_address(vips->link, &target->address);
    unsigned first = target->port != 0 ? target->port : port->first;
    unsigned last = target->port != 0 ? first : MIN(port->last, first + NEAR_RANGE_PORTS_MAX - 1);
    const struct examined *failing = NULL;

    if (!is_own && catalog_find(&vips->catalog, &target->address, NULL) == NULL) {
        return NULL;
    }
    for (unsigned number = first; number <= last; number++) {
        const struct examined *result = find(
            round, (struct examined){{target->address, number}, port->protocol, false}, is_own);

        failing = failing == NULL && result != NULL && result->fails ? result : failing;
    }
    return target->state == TARGET_ACTIVE ? failing : NULL;
}

/* True if TARGET's health check needs a second DNAT, too. The check would then fail on this node,
 * and keep clients away. This is predicted, because a standby knows only the holder's results. */
static bool fails_check(struct round *round, const struct service *service,
                        const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);
    struct examined checked = {.target.address = target->address};
    struct check_settings settings;
    const struct examined *result;

    if (check == NULL || !check->is_elsewhere) {
        return check != NULL;
    }
    settings = service->settings[check->settings];
    checked.protocol = check_settings_resolve(&settings, check->protocol);
    checked.target.port = settings.port != 0 ? settings.port : check->first;
    result = find(round, checked, link_is_own_address(round->near->vips->link, &target->address));
    return result != NULL && result->fails;
}

/* A target that fails because its clients need a second DNAT here, and a flow gets only one. */
struct near_target {
    const struct ip *target;
    const char *further_advice;
    bool is_avoided; /* A client that it fails gets another target, so the finding is a warning. */
};

static void report(const struct vips *vips, const struct vip *vip, const struct near_target *near)
{
    struct finding_text text;

    finding_describe(link_is_own_address(vips->link, near->target) ? CODE_BACKEND_IS_PUBLISHED_PORT
                                                                   : CODE_BACKEND_IS_LISTEN_ADDRESS,
                     FIELDS(.backend = near->target, .further_advice = near->further_advice,
                            .details = near->is_avoided ? ". Its clients get another backend" : ""),
                     &text);
    text.severity = near->is_avoided ? FINDING_WARNING : text.severity;
    findings_put(vip->findings, OWNER_NEAR_TARGETS, &text);
}

static struct near_target describe(const struct vip *vip, const struct service_port *port,
                                   const struct target *target)
{
    const struct service *service = vip->health->service;
    const struct service_check *check = service_check_of(service, target);
    const struct catalog_record *record = catalog_find(&vip->vips->catalog, &vip->address, NULL);
    struct near_target near = {.target = &target->address, .further_advice = ""};

    if (check != NULL) {
        near.further_advice =
            ", or let the health check use that very port, so that the holder leaves it out";
        near.is_avoided = port->protocol == IPPROTO_TCP && port->first == port->last &&
                          check->has_second_try && plan_count_usable(vip->plan, port) > 1;
    } else if (record != NULL && record->n_backends > 0) { /* Advise no checks for a forward. */
        near.further_advice =
            ", or check that port with healthcheck=true so that the holder leaves it out";
    }
    return near;
}

static void visit_vip(struct round *round, const struct vip *vip)
{
    const struct service *service = vip->health == NULL ? NULL : vip->health->service;
    const struct vips *vips = round->near->vips;
    struct near_target worst = {.target = NULL, .is_avoided = true};

    round->has_node_source[vip->address.family == 6] |=
        service != NULL && service->source == SOURCE_NODE;
    for (size_t i = 0; service != NULL && !service->is_direct && i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            const struct examined *result = visit_target(round, port, &port->targets[j]);

            if (worst.is_avoided && result != NULL &&
                !fails_check(round, service, &port->targets[j]) &&
                !condition_has_failed(plan_condition(vip->plan, &port->targets[j])) &&
                plan_is_in_use(vip->plan, port, &port->targets[j])) {
                worst = describe(vip, port, &port->targets[j]);
            }
        }
    }
    if (worst.is_avoided && service != NULL && service->has_default) {
        const struct vip *other = vips_find(vips, &service->default_target);

        if (other != NULL && other->is_held) {
            worst = (struct near_target){.target = &other->address, .further_advice = ""};
        }
    }
    /* Report lost rules, except for a floating address (SERVICE is NULL), which needs none. */
    if (service != NULL && forwarding_keeps_losing_rules(vips->forwarding)) {
        findings_set(vip->findings, OWNER_NEAR_TARGETS, CODE_RULES_KEEP_CHANGING, NULL);
    } else if (worst.target != NULL) {
        report(vips, vip, &worst);
    } else if (round->error.code == ERROR_NONE) {
        findings_clear(vip->findings, OWNER_NEAR_TARGETS);
    }
}

static void check_bridges(const struct vips *vips)
{
    const bool drops = forwarding_get_gaps(vips->forwarding).lacks_bridges &&
                       (sysctl_read("bridge/bridge-nf-call-iptables") > 0 ||
                        sysctl_read("bridge/bridge-nf-call-ip6tables") > 0);

    findings_set(vips->findings, OWNER_BRIDGES, drops ? CODE_BR_NETFILTER_DROPS : CODE_NONE, NULL);
}

static void check_barriers(const struct vips *vips)
{
    static const enum finding_code codes[] = {
        [BARRIERS_COMPLETE] = CODE_NONE,
        [BARRIERS_REFUSED] = CODE_DSR_FLUSH_WITHOUT_XFRM,
        [BARRIERS_UNMARKED] = CODE_DSR_FLUSH_WITH_MARKS,
        [BARRIERS_BYPASSED] = CODE_DSR_FLUSH_POLICY_DISABLED,
        [BARRIERS_TOO_MANY] = CODE_DSR_FLUSH_TOO_MANY_ADDRESSES,
    };
    enum barriers_gap gap = forwarding_get_barriers_gap(vips->forwarding);

    findings_set(vips->findings, OWNER_BARRIERS, codes[gap], FIELDS(.limit = BARRIERS_MAX));
}

/* Warns if a firewall reload has flushed all rules, and no other program has a nat chain. Without
 * any nat chain, the kernel stops translating open flows. With traffic.source=node it then takes a
 * backend's packet for its own, and resets the connection. */
static void check_reloads(const struct round *round)
{
    struct near_targets *near = round->near;
    const struct vips *vips = near->vips;
    const bool *has_nat = vips->host.readings->firewall.has_nat;
    const bool *needs_nat = round->has_node_source;
    const bool lacks_nat = (needs_nat[0] && !has_nat[0]) || (needs_nat[1] && !has_nat[1]);

    near->was_flushed |= near->n_flushes != forwarding_count_flushes(vips->forwarding);
    near->n_flushes = forwarding_count_flushes(vips->forwarding);
    near->was_flushed &= needs_nat[0] || needs_nat[1];
    findings_set(vips->findings, OWNER_RELOADS,
                 near->was_flushed && lacks_nat ? CODE_RELOAD_RESETS_CONNECTIONS : CODE_NONE, NULL);
}

static void on_timer(uv_timer_t *timer)
{
    struct near_targets *near = timer->data;
    const struct vips *vips = near->vips;
    struct round round = {.near = near};
    uint64_t start_us = clock_thread_cpu_us();

    /* Examining a target sends a packet that lbstate's rules must drop, so they must be loaded. */
    if (vips->rules->has_committed && !node_rules_have_failed(vips->rules)) {
        HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
            visit_vip(&round, vip);
        }
    }
    check_bridges(vips);
    check_barriers(vips);
    check_reloads(&round);
    if (round.error.code != ERROR_NONE && !near->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't examine the backends on this node",
                  LOG_TEXT("error", round.error.message));
    }
    near->has_failed = round.error.code != ERROR_NONE;
    uv_timer_start(timer, on_timer,
                   MAX(PAUSE_MS, (clock_thread_cpu_us() - start_us) * PAUSE_FACTOR / 1000), 0);
}

void near_targets_start(struct near_targets *near, uv_loop_t *loop, const struct vips *vips)
{
    *near = (struct near_targets){.vips = vips};
    uv_timer_init(loop, &near->timer);
    near->timer.data = near;
    uv_timer_start(&near->timer, on_timer, PAUSE_MS, 0);
}

void near_targets_stop(struct near_targets *near)
{
    if (near->vips != NULL) {
        uv_close((uv_handle_t *)&near->timer, NULL);
        detours_close(&near->detours);
    }
}
