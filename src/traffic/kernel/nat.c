#include "traffic/kernel/nat.h"

#include "traffic/balance/affinity_groups.h"
#include "traffic/balance/slots.h"
#include "traffic/plan/diversion.h"
#include "traffic/net/export_routes.h"
#include "traffic/sources/source_slots.h"

#include <assert.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>

#define INTERVAL_SIZE 256

void nat_add_range(const struct service *service, const struct service_port *port,
                   uint32_t slot_table, bool is_direct, struct elements *out)
{
    uint8_t intervals = is_direct ? SET_DIRECT_INTERVALS : SET_INTERVALS;
    uint8_t ports = is_direct ? SET_DIRECT_PORTS : SET_PORTS;

    for (uint32_t first = port->first; first <= port->last;) {
        bool is_interval = first % INTERVAL_SIZE == 0 && first + INTERVAL_SIZE - 1 <= port->last;
        struct element element = {
            .address = service->address,
            .set = is_interval ? intervals : ports,
            .protocol = is_direct ? 0 : port->protocol,
            .port = (uint16_t)first,
            .classid = slot_table,
        };

        elements_add(out, &element);
        first += is_interval ? INTERVAL_SIZE : 1;
    }
}

static uint32_t make_slot_table(const struct service *service, unsigned picker, uint8_t protocol,
                                uint16_t port)
{
    static_assert(PICKER_LAST < NAT_REMEMBERS, "the picker and the flags must fit one byte");
    picker += service->allowed.n_subnets > 0 ? NAT_GUARDED : 0;
    return picker << NAT_PICKER_SHIFT | (uint32_t)protocol << 16 | port;
}

/* Appends a slot table for SPREAD's targets. Returns its number, which has PROTOCOL as one byte. */
static uint32_t add_slot_table(const struct spread *spread, uint8_t protocol, struct elements *out)
{
    const struct service *service = spread->plan->service;
    const struct service_port *port = &spread->port;
    unsigned number = slots_choose_picker(spread);
    unsigned flag = affinity_is_remembered(service, port) ? NAT_REMEMBERS : 0;
    uint32_t slot_table = make_slot_table(service, number + flag, protocol, port->first);
    uint8_t set = port->protocol == IPPROTO_TCP ? SET_TCP_TARGETS : SET_UDP_TARGETS;
    uint32_t targets[SLOTS_MAX];
    struct picker picker;

    if (number == PICKER_NONE) {
        return slot_table;
    }
    picker = picker_get(number);
    slots_fill(spread, picker, targets);
    for (uint32_t slot = 0; slot < picker.n_slots; slot++) {
        const struct target *target = &port->targets[targets[slot]];
        struct element element = {
            .address = service->address,
            .set = target->port == 0 ? SET_HOSTS : set,
            .classid = slot_table,
            .slot = slot,
            .target = target->address,
            .port = target->port,
        };

        elements_add(out, &element);
    }
    return slot_table;
}

static void add_address(const struct service *service, enum set_id set, const struct ip *target,
                        struct elements *out)
{
    struct element element = {.address = service->address, .set = (uint8_t)set};

    if (target != NULL) {
        element.target = *target;
    }
    elements_add(out, &element);
}

/* Adds a second slot table for PORT, without the targets that answer no probes. The rules use it
 * instead of SLOT_TABLE when a client repeats its SYN. */
static void add_spare(const struct plan *plan, const struct service_port *port, uint32_t slot_table,
                      struct elements *out)
{
    struct element element = {
        .address = plan->service->address, .set = SET_SPARES, .classid = slot_table};
    struct spread spare = slots_spread(plan, port);
    uint32_t spare_table;

    spare.takers = TAKERS_NOT_SILENT;
    spare_table = add_slot_table(&spare, NAT_SPARE_PROTOCOL, out);
    memcpy(element.target.bytes, &spare_table, sizeof spare_table);
    elements_add(out, &element);
    add_address(plan->service, SET_SPARED, NULL, out);
}

static void add_port(const struct plan *plan, const struct service_port *port, struct elements *out)
{
    const struct service *service = plan->service;
    const struct spread spread = slots_spread(plan, port);
    uint32_t slot_table = add_slot_table(&spread, port->protocol, out);
    const bool refuses = plan->node.is_over_flow_limit && !service->is_direct;

    /* Over the quota of flows, lead the port to a slot table without slots, which refuses new
     * clients. The real slot table stays in the kernel, so that few elements change. */
    nat_add_range(service, port,
                  refuses ? make_slot_table(service, PICKER_NONE, port->protocol, port->first)
                          : slot_table,
                  false, out);
    if (port->protocol == IPPROTO_UDP && !port->continues &&
        service_port_is_checked(service, &spread.port)) {
        elements_add(out, &(struct element){.address = service->address,
                                            .set = SET_TRIAL_PORTS,
                                            .protocol = port->protocol,
                                            .port = port->first});
    }
    if (diversion_leaves_some(plan, port)) {
        add_spare(plan, port, slot_table, out);
    }
}

static void add_subnet(const struct service *service, const struct ip_subnet *subnet,
                       enum set_id set, struct elements *out)
{
    unsigned prefix = MAX(roundup(subnet->prefix, NAT_PREFIX_STEP), NAT_PREFIX_STEP);

    static_assert(8 % NAT_PREFIX_STEP == 0, "the added bits are in one byte");
    for (unsigned i = 0; i < 1U << (prefix - subnet->prefix); i++) {
        struct element element = {.address = service->address,
                                  .set = (uint8_t)set,
                                  .target = subnet->address,
                                  .slot = prefix};

        element.target.bytes[(prefix - 1) / 8] |= (uint8_t)(i << (roundup(prefix, 8U) - prefix));
        elements_add(out, &element);
    }
}

void nat_add_allowed(const struct service *service, enum set_id set, struct elements *out)
{
    for (size_t i = 0; i < service->allowed.n_subnets; i++) {
        add_subnet(service, &service->allowed.subnets[i], set, out);
    }
}

enum service_source nat_get_source(const struct service *service)
{
    return service->is_direct ? SOURCE_NODE : service->source;
}

/* Adds the default target of a forward with traffic.allow. The target gets a slot table with one
 * slot, because the rules check the client only on the way through a slot table. */
static void add_guarded_default(const struct service *service, struct elements *out)
{
    struct element element = {.address = service->address,
                              .set = SET_GUARDED_DEFAULTS,
                              .classid = make_slot_table(service, PICKER_SINGLE, 0, 0)};

    elements_add(out, &element);
    element.set = SET_HOSTS;
    element.target = service->default_target;
    elements_add(out, &element);
}

bool nat_admits_own_clients(const struct plan *plan)
{
    const struct service *service = plan->service;

    return service->allowed.n_subnets > 0 &&
           (plan->node.allows_own_clients ||
            (service->lends_address && allow_has(&service->allowed, &service->address)));
}

static void add_guard(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;

    add_address(service, SET_DENIED, NULL, out);
    nat_add_allowed(service, SET_ALLOWED, out);
    if (nat_admits_own_clients(plan)) {
        add_address(service, SET_ALLOWED, &service->address, out);
    }
    if (service->has_default && !plan->node.is_over_flow_limit) {
        add_guarded_default(service, out);
    }
}

static void add_kept_source(const struct service *service, struct elements *out)
{
    add_address(service, SET_KEEPS_SOURCE, NULL, out);
    if (service->lends_address && service->address.family == 4) {
        add_address(service, SET_HAIRPINS, &export_routes_source, out);
    }
    if (service->has_default) {
        add_address(service, SET_HAIRPINS, &service->default_target, out);
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            add_address(service, SET_HAIRPINS, &service->ports[i].targets[j].address, out);
        }
    }
}

struct element nat_counter(const struct service *service, const struct service_port *port,
                           const struct target *target)
{
    struct element element = {
        .address = service->address, .set = SET_SENT_HOSTS, .target = target->address};

    if (target->port != 0 || port->first == port->last) {
        element.set = SET_SENT_PORTS;
        element.protocol = port->protocol;
        element.port = target->port != 0 ? target->port : port->first;
    }
    return element;
}

static void add_counters(const struct service *service, struct elements *out)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; j < port->n_targets; j++) {
            struct element element = nat_counter(service, port, &port->targets[j]);

            elements_add(out, &element);
        }
    }
}

/* True: PORT is a range of ports, or a target's check covers a range. PORT must have checks. */
static bool is_range(const struct service *service, const struct service_port *port)
{
    bool is_found = port->first != port->last;

    for (size_t i = 0; i < port->n_targets && !is_found; i++) {
        const struct service_check *check = service_check_of(service, &port->targets[i]);

        is_found = check->first != check->last;
    }
    return is_found;
}

struct element nat_reset_counter(const struct service *service, const struct service_check *check)
{
    const bool has_one_port = check->first == check->last;

    return (struct element){.address = service->address,
                            .set = has_one_port ? SET_RESET_PORTS : SET_RESET_HOSTS,
                            .target = check->address,
                            .port = has_one_port ? check->first : 0};
}

/* Adds the elements that give a failing target's clients a second try at another target. One
 * element switches that on for all port ranges, so it is added only if every TCP port has another
 * target. */
static void add_second_try(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    bool has_range = false;
    bool helps_all = true;

    add_address(service, SET_SECOND_TRIES, NULL, out);
    for (size_t i = 0; i < service->n_checks; i++) {
        if (service->checks[i].protocol == IPPROTO_TCP && service->checks[i].has_second_try) {
            const struct element counter = nat_reset_counter(service, &service->checks[i]);

            elements_add(out, &counter);
        }
    }
    for (size_t i = 0; i < service->n_ports && service->ports[i].protocol == IPPROTO_TCP; i++) {
        const struct service_port in_use = plan_port_in_use(plan, &service->ports[i]);

        if (plan->node.is_over_retry_limit || !diversion_helps(plan, &in_use)) {
            helps_all = false;
        } else if (is_range(service, &in_use)) {
            has_range = true;
        } else {
            elements_add(out, &(struct element){.address = service->address,
                                                .set = SET_RETRIED,
                                                .port = in_use.first});
        }
    }
    if (has_range && helps_all) {
        add_address(service, SET_RETRIED_RANGES, NULL, out);
    }
}

/* SET_OWN_SENDERS has one address for each port, so it gets only this node's first address that is a
 * UDP target. A range of target ports is left out: it would need an element for each port. */
static void add_other_ports(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    const struct ip *own = NULL;

    add_address(service, SET_OTHER_PORTS, NULL, out);
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; port->protocol == IPPROTO_UDP && j < port->n_targets; j++) {
            const struct target *target = &port->targets[j];

            if (plan_place(plan, target).is_own &&
                (target->port != 0 || port->first == port->last) &&
                (own == NULL || ip_compare(own, &target->address) == 0)) {
                own = &target->address;
                elements_add(
                    out, &(struct element){.address = service->address,
                                           .set = SET_OWN_SENDERS,
                                           .port = target->port != 0 ? target->port : port->first,
                                           .target = *own});
            }
        }
    }
}

void nat_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    const struct service *service = plan->service;

    if (service->is_floating) {
        return;
    }
    if (is_held) {
        add_address(service, SET_HELD, NULL, out);
    } else if (plan->node.has_own_target && !service->is_direct) {
        add_address(service, SET_VISITORS, NULL, out);
    }
    if (plan->node.has_own_target && (!is_held || plan->node.source_pool.is_elsewhere)) {
        for (size_t i = 0; i < service->source_pool.n; i++) {
            elements_add(out, &(struct element){.address = service->source_pool.addresses[i],
                                                .set = SET_VISITORS});
        }
    }
    if (is_held && service->has_other_ports) {
        add_other_ports(plan, out);
    }
    if (is_held && !service_trusts_checks(service)) {
        add_address(service, SET_UNCHECKED, NULL, out);
    }
    if (is_held && (service->is_bgp || plan->parent[0] != '\0')) {
        struct ip name = {0};

        static_assert(sizeof name.bytes == sizeof plan->parent, "FIELD_PARENT");
        memcpy(name.bytes, service->is_bgp ? PLAN_PARENT_BGP : plan->parent,
               service->is_bgp ? sizeof PLAN_PARENT_BGP : sizeof name.bytes);
        add_address(service, SET_PARENTS, &name, out);
    }
}

static void add_floating(const struct service *service, struct elements *out)
{
    add_address(service, SET_FLOATING, NULL, out);
    for (size_t i = 0; i < service->n_ports; i++) {
        if (service->ports[i].protocol == IPPROTO_UDP) {
            elements_add(out, &(struct element){.address = service->address,
                                                .set = SET_TRIAL_PORTS,
                                                .protocol = IPPROTO_UDP,
                                                .port = service->ports[i].first});
        }
    }
}

static void add_forwarded(const struct service *service, struct elements *out)
{
    add_address(service, SET_FORWARDED, NULL, out);
    for (size_t i = 0; i < service->source_pool.n; i++) {
        elements_add(out, &(struct element){.address = service->source_pool.addresses[i],
                                            .set = SET_FORWARDED});
    }
}

void nat_add_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    const struct service *service = plan->service;

    add_forwarded(service, out);
    if (service->is_floating) {
        assert(!is_held);
        add_floating(service, out);
        return;
    }
    add_address(service, SET_CONNECTIONS, NULL, out);
    add_address(service, SET_REFUSED, NULL, out);
    add_counters(service, out);
    nat_add_hold_elements(plan, is_held, out);
    if (service->allowed.n_subnets > 0) {
        add_guard(plan, out);
    } else if (service->has_default && !plan->node.is_over_flow_limit) {
        add_address(service, SET_DEFAULTS, &service->default_target, out);
    }
    if (nat_get_source(service) == SOURCE_CLIENT) {
        add_kept_source(service, out);
    } else if (nat_get_source(service) == SOURCE_NODE) {
        add_address(service, SET_NODE_SOURCE, NULL, out);
    }
    if (service->keeps_ports) {
        add_address(service, SET_KEPT_PORTS, NULL, out);
    }
    source_slots_add_elements(plan, out);
    if (plan->node.lent_source.family != 0) {
        add_address(service, SET_LENT_SOURCES, &plan->node.lent_source, out);
    }

    for (size_t i = 0; i < service->n_ports; i++) {
        add_port(plan, &service->ports[i], out);
    }
    if (plan->node.is_over_retry_limit) {
        add_address(service, SET_UNRETRIED, NULL, out);
    }
    if (service->is_direct) {
        add_address(service, SET_PASSED, NULL, out);
    } else if (service->n_checks > 0) {
        add_second_try(plan, out);
    }
}

bool nat_flow_goes_to(const struct flow *flow, const struct target *target)
{
    return flow->target_port == (target->port == 0 ? flow->port : target->port) &&
           ip_compare(&flow->target, &target->address) == 0;
}

bool nat_has_target_of(const struct service *service, const struct flow *flow)
{
    const struct service_port *port = service_find_port(service, flow->protocol, flow->port);

    if (port == NULL) {
        return service->has_default && flow->target_port == flow->port &&
               ip_compare(&flow->target, &service->default_target) == 0;
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        if (nat_flow_goes_to(flow, &port->targets[i])) {
            return true;
        }
    }
    return false;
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
    return is_known ? is_draining : is_connection;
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

    for (size_t i = 0; port != NULL && i < port->n_targets; i++) {
        if (nat_flow_goes_to(flow, &port->targets[i])) {
            return port->targets[i].check;
        }
    }
    return SERVICE_NO_CHECK;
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
    if (plan != NULL && plan->service->has_other_ports &&
        service_find_port(plan->service, flow->protocol, flow->port) == NULL) {
        /* The port is the node's. A translated flow is of a former listen port, or of Docker. */
        return flow->is_translated ? is_established(flow) && !is_superseded_without_port(plan, flow)
                                   : !comes_from_target(plan->service, flow);
    }
    if (!flow->is_translated) {
        /* The flow began before this node held the address. Delete it, or it would never be
         * translated. With direct return keep it: it is a connection to a backend on this node. */
        return plan == NULL || plan->service->is_direct;
    }
    if (plan != NULL && !flow->is_admitted && !allow_has(&plan->service->allowed, &flow->client)) {
        return false;
    }
    if (plan != NULL && flow->is_unanswered && has_former_source(plan, flow)) {
        /* Delete the flow, so that the next packet gets the current SNAT address. The target may be
         * unable to answer the old address, and the flow never expires while the client sends. */
        return false;
    }
    port = plan == NULL ? NULL : service_find_port(plan->service, flow->protocol, flow->port);
    if (port != NULL) {
        return !is_superseded(plan_choice(plan, port), flow) &&
               port_keeps_flow(plan, port, flow, busy_backends);
    }
    if (plan != NULL && is_superseded_without_port(plan, flow)) {
        return false;
    }
    return is_established(flow) || (plan != NULL && nat_has_target_of(plan->service, flow));
}

bool nat_drains_flow(const struct service *service, const struct flow *flow)
{
    const struct service_port *port = service != NULL && flow->is_translated && flow->is_open &&
                                              flow->is_assured && flow->protocol == IPPROTO_TCP
                                          ? service_find_port(service, flow->protocol, flow->port)
                                          : NULL;

    for (size_t i = 0; port != NULL && i < port->n_targets; i++) {
        if (port->targets[i].state == TARGET_DRAIN && nat_flow_goes_to(flow, &port->targets[i])) {
            return true;
        }
    }
    return false;
}

size_t nat_count_backends(const struct service *service)
{
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            const struct target *target = &service->ports[i].targets[j];

            if (target->state != TARGET_ACTIVE && target->backend >= n) {
                n = target->backend + 1;
            }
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
        const struct flow first = {.protocol = IPPROTO_TCP, .port = old_port.first};
        const struct service_port *found =
            service_find_port(after->service, first.protocol, first.port);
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
