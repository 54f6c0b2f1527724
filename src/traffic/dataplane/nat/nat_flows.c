/* The part of nat.h that judges flows. */
#include "traffic/dataplane/nat/nat.h"

#include "traffic/model/plan/diversion.h"
#include "traffic/net/export_routes.h"

#include <netinet/in.h>

bool nat_flow_goes_to(const struct flow *flow, const struct target *target)
{
    return flow->target_port == (target->port == 0 ? flow->port : target->port) &&
           ip_compare(&flow->target, &target->address) == 0;
}

/* Returns PORT's first target that FLOW goes to, or NULL. PORT may be NULL. */
static const struct target *find_target(const struct service_port *port, const struct flow *flow)
{
    for (size_t i = 0; port != NULL && i < port->n_targets; i++) {
        if (nat_flow_goes_to(flow, &port->targets[i])) {
            return &port->targets[i];
        }
    }
    return NULL;
}

bool nat_has_target_of(const struct service *service, const struct flow *flow)
{
    const struct service_port *port = service_find_port(service, flow->protocol, flow->port);

    if (port == NULL) {
        return service->has_default && flow->target_port == flow->port &&
               ip_compare(&flow->target, &service->default_target) == 0;
    }
    return find_target(port, flow) != NULL;
}

/* True: FLOW is TCP, and its SYN was answered. Only such flows outlast the removal of their target;
 * a client that repeats an unanswered SYN must get another target. */
static bool is_established(const struct flow *flow)
{
    return flow->protocol == IPPROTO_TCP && !flow->is_opening;
}

/* True: TARGET is a backup of PORT that isn't in use. */
static bool is_waiting(const struct plan *plan, const struct service_port *port,
                       const struct target *target)
{
    return target->is_backup && plan_choice(plan, port)->target != target &&
           !plan_uses_backups(plan, port);
}

static bool is_superseded(const struct port_choice *choice, const struct flow *flow)
{
    return choice->target != NULL ? !nat_flow_goes_to(flow, choice->target) : choice->is_switching;
}

/* True: FLOW, whose listen port the record no longer has, must end. That is so if some port with
 * traffic.balance=single is switching to a host that isn't FLOW's target. */
static bool is_superseded_without_port(const struct plan *plan, const struct flow *flow)
{
    for (size_t i = 0; plan->node.switch_number != 0 && i < plan->service->n_ports; i++) {
        const struct service_port *port = &plan->service->ports[i];
        const struct target *chosen =
            plan_choice(plan, port)->is_switching ? plan_choice(plan, port)->target : NULL;

        if (chosen != NULL && port->protocol == flow->protocol &&
            ip_compare(&chosen->address, &flow->target) != 0) {
            return true;
        }
    }
    return false;
}

bool nat_supersedes_flow(const struct plan *plan, const struct flow *flow)
{
    const struct service_port *port = service_find_port(plan->service, flow->protocol, flow->port);

    return port != NULL ? is_superseded(plan_choice(plan, port), flow)
                        : is_superseded_without_port(plan, flow);
}

static bool goes_to_backend(const struct flow *flow, const struct service_backend *backend)
{
    return (backend->first == 0
                ? flow->target_port == flow->port
                : flow->target_port >= backend->first && flow->target_port <= backend->last) &&
           ip_compare(&flow->target, &backend->address) == 0;
}

/* True: no backend has the target port of FLOW, as after a change of a backend's port. FLOW then
 * belongs to the backends on its host, unless it may be Docker's. */
static bool is_of_host(const struct service *service, const struct flow *flow)
{
    for (size_t i = 0; i < service->n_backends; i++) {
        if (goes_to_backend(flow, &service->backends[i])) {
            return false;
        }
    }
    return !service->has_other_ports ||
           service_find_port(service, flow->protocol, flow->port) != NULL;
}

static bool belongs_to(const struct flow *flow, const struct service_backend *backend,
                       bool is_by_host)
{
    return is_by_host ? ip_compare(&flow->target, &backend->address) == 0
                      : goes_to_backend(flow, backend);
}

const struct service_backend *nat_find_backend(const struct service *service,
                                               const struct flow *flow)
{
    const bool is_by_host = is_of_host(service, flow);
    const struct service_backend *found = NULL;

    for (size_t i = 0; i < service->n_backends; i++) {
        const struct service_backend *backend = &service->backends[i];

        if (belongs_to(flow, backend, is_by_host) &&
            (found == NULL || backend->state < found->state)) {
            found = backend;
        }
    }
    return found;
}

static enum target_state find_backend_state(const struct service *service, const struct flow *flow)
{
    const struct service_backend *backend = nat_find_backend(service, flow);

    return backend != NULL ? backend->state : TARGET_ACTIVE;
}

/* As nat_keeps_flow(), for a connection whose port no longer has its target, or is gone. */
static bool backend_keeps_connection(const struct service *service, const struct flow *flow,
                                     bool *busy_backends)
{
    const enum target_state state = find_backend_state(service, flow);

    if (busy_backends != NULL && state == TARGET_DRAIN && flow->is_open) {
        const bool is_by_host = is_of_host(service, flow);

        for (size_t i = 0; i < service->n_backends; i++) {
            if (service->backends[i].state == TARGET_DRAIN &&
                belongs_to(flow, &service->backends[i], is_by_host)) {
                busy_backends[service->backends[i].index] = true;
            }
        }
    }
    return state != TARGET_OFF;
}

/* As nat_keeps_flow(), for a flow of PORT. If several backends have FLOW's target and one of them
 * is active, the target counts as active. */
static bool port_keeps_flow(const struct plan *plan, const struct service_port *port,
                            const struct flow *flow, bool *busy_backends)
{
    bool is_connection = is_established(flow);
    bool is_draining = false;
    bool is_known = false;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (!nat_flow_goes_to(flow, target)) {
            continue;
        }
        if (target_is_offline(plan->conditions, target) &&
            (!is_connection || plan_is_dead(plan, target) ||
             ((plan->service->closes_offline || plan->node.closes_missed) &&
              plan_condition(plan, target) != CONDITION_ERROR))) {
            return false;
        }
        is_known = true;
        if (plan->service->closes_offline && is_waiting(plan, port, target)) {
            continue;
        }
        if (target->state == TARGET_ACTIVE) {
            return true;
        }
        is_draining |= target->state == TARGET_DRAIN;
    }
    for (size_t i = 0; busy_backends != NULL && is_draining && flow->is_open && i < port->n_targets;
         i++) {
        if (port->targets[i].state == TARGET_DRAIN && nat_flow_goes_to(flow, &port->targets[i])) {
            busy_backends[port->targets[i].backend] = true;
        }
    }
    return is_known ? is_draining
                    : is_connection && backend_keeps_connection(plan->service, flow, busy_backends);
}

/* True: under PLAN, a new flow would get another source address than FLOW has. Under SOURCE_NODE, a
 * client on this node keeps its address, but gets another UDP port. So a UDP flow with the client's
 * own address and port dates from SOURCE_CLIENT. */
static bool has_former_source(const struct plan *plan, const struct flow *flow)
{
    bool is_listen = ip_compare(&flow->source, &flow->address) == 0;
    bool is_client = ip_compare(&flow->source, &flow->client) == 0;
    const struct ip *of_pool = service_find_source(plan->service, &flow->source);

    if (of_pool != NULL) {
        return (plan->node.source_pool.used &
                1U << (of_pool - plan->service->source_pool.addresses)) == 0;
    }
    switch (nat_get_source(plan->service)) {
    case SOURCE_LISTEN:
        return !is_listen;
    case SOURCE_NODE:
        return is_listen || (is_client && flow->protocol == IPPROTO_UDP &&
                             flow->source_port == flow->client_port);
    default:
        return is_listen && ip_compare(&flow->client, &flow->target) != 0 &&
               !(plan->service->lends_address &&
                 ip_compare(&flow->client, &export_routes_source) == 0);
    }
}

uint32_t nat_find_check(const struct service *service, const struct flow *flow)
{
    const struct service_port *port =
        service->n_checks > 0 ? service_find_port(service, flow->protocol, flow->port) : NULL;
    const struct target *target = find_target(port, flow);

    return target != NULL ? target->check : SERVICE_NO_CHECK;
}

bool nat_diverts_flow(const struct plan *plan, const struct flow *flow)
{
    const struct service_port *port =
        plan != NULL && flow->is_translated && flow->is_opening
            ? service_find_port(plan->service, flow->protocol, flow->port)
            : NULL;

    if (port != NULL && service_find_source(plan->service, &flow->source) != NULL &&
        has_former_source(plan, flow)) {
        return true;
    }
    for (size_t i = 0; port != NULL && i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (nat_flow_goes_to(flow, target) &&
            (plan_is_diverted(plan, target) || diversion_leaves(plan, port, target))) {
            return true;
        }
    }
    return false;
}

/* True: the client of FLOW is a target of SERVICE, at its port. So FLOW has the target's replies. */
static bool comes_from_target(const struct service *service, const struct flow *flow)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];
        const bool is_listed = flow->client_port >= port->first && flow->client_port <= port->last;

        for (size_t j = 0; port->protocol == flow->protocol && j < port->n_targets; j++) {
            const struct target *target = &port->targets[j];

            if ((target->port == 0 ? is_listed : target->port == flow->client_port) &&
                ip_compare(&target->address, &flow->client) == 0) {
                return true;
            }
        }
    }
    return false;
}

bool nat_keeps_flow(const struct plan *plan, const struct flow *flow, bool *busy_backends)
{
    const struct service_port *port;

    if (flow->protocol == IPPROTO_ICMP || flow->protocol == IPPROTO_ICMPV6) {
        return flow->is_translated && plan != NULL;
    }
    if (plan == NULL) {
        return !flow->is_translated || is_established(flow);
    }
    port = service_find_port(plan->service, flow->protocol, flow->port);
    if (port == NULL && plan->service->has_other_ports) {
        /* The port is the node's. A translated flow is of a former listen port, or of Docker. */
        return flow->is_translated
                   ? is_established(flow) && !is_superseded_without_port(plan, flow) &&
                         backend_keeps_connection(plan->service, flow, busy_backends)
                   : !comes_from_target(plan->service, flow);
    }
    if (!flow->is_translated) {
        /* The flow began before this node held the address. Delete it, or it would never be
         * translated. With direct return keep it: it is a connection to a backend on this node. */
        return plan->service->is_direct;
    }
    if (!flow->is_admitted && !allow_has(&plan->service->allowed, &flow->client)) {
        return false;
    }
    if (flow->is_unanswered && has_former_source(plan, flow)) {
        /* Delete the flow, so that the next packet gets the current SNAT address. The target may be
         * unable to answer the old address, and the flow never expires while the client sends. */
        return false;
    }
    if (port != NULL) {
        return !is_superseded(plan_choice(plan, port), flow) &&
               port_keeps_flow(plan, port, flow, busy_backends);
    }
    if (is_superseded_without_port(plan, flow)) {
        return false;
    }
    return is_established(flow) ? backend_keeps_connection(plan->service, flow, busy_backends)
                                : nat_has_target_of(plan->service, flow);
}

bool nat_drains_flow(const struct service *service, const struct flow *flow)
{
    return service != NULL && flow->is_translated && flow->is_open && flow->is_assured &&
           flow->protocol == IPPROTO_TCP && find_backend_state(service, flow) == TARGET_DRAIN;
}

size_t nat_count_backends(const struct service *service)
{
    size_t n = 0;

    for (size_t i = 0; i < service->n_backends; i++) {
        if (service->backends[i].state != TARGET_ACTIVE) {
            n = service->backends[i].index + 1;
        }
    }
    return n;
}

/* As nat_loses_target(), for one port. OLD_PORT and NEW_PORT list the targets in use, sorted. */
static bool port_loses_target(const struct plan *before, const struct service_port *old_port,
                              const struct plan *after, const struct service_port *new_port)
{
    const struct target *kept = new_port->targets;
    size_t n_left = new_port->n_targets;

    for (size_t i = 0; i < old_port->n_targets; i++) {
        const struct target *target = &old_port->targets[i];

        if (target_is_offline(before->conditions, target)) {
            continue;
        }
        while (n_left > 0 &&
               (kept->port != target->port || ip_compare(&kept->address, &target->address) != 0)) {
            kept++;
            n_left--;
        }
        if (n_left == 0 || target_is_offline(after->conditions, kept)) {
            return true;
        }
    }
    return false;
}

/* True: a target goes from CONDITION_ERROR in BEFORE to another offline condition in AFTER. It kept
 * its connections under CONDITION_ERROR, so this change may be the one that ends them. */
static bool fails_after_error(const struct plan *before, const struct plan *after)
{
    for (size_t i = 0; i < before->service->n_checks; i++) {
        const struct service_check *check =
            before->conditions[i] == CONDITION_ERROR
                ? service_find_check(after->service, &before->service->checks[i])
                : NULL;
        const enum target_condition now =
            check == NULL ? CONDITION_UNKNOWN : after->conditions[check - after->service->checks];

        if (condition_is_offline(now) && now != CONDITION_ERROR) {
            return true;
        }
    }
    return false;
}

bool nat_loses_target(const struct plan *before, const struct plan *after)
{
    if (fails_after_error(before, after)) {
        return true;
    }
    for (size_t i = 0;
         i < before->service->n_ports && before->service->ports[i].protocol == IPPROTO_TCP; i++) {
        const struct service_port old_port = plan_port_in_use(before, &before->service->ports[i]);
        const struct service_port *found =
            service_find_port(after->service, IPPROTO_TCP, old_port.first);
        struct service_port new_port;

        if (found == NULL || found->last < old_port.last) {
            return true;
        }
        new_port = plan_port_in_use(after, found);
        if (port_loses_target(before, &old_port, after, &new_port)) {
            return true;
        }
    }
    return false;
}

bool nat_has_datagrams(const struct service *service)
{
    /* TCP ports are sorted first, so a service with UDP ports has one at the end. */
    return service->has_default ||
           (service->n_ports > 0 && service->ports[service->n_ports - 1].protocol != IPPROTO_TCP);
}
