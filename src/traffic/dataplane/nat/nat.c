#include "traffic/dataplane/nat/nat.h"

#include "traffic/dataplane/nat/source_slots.h"
#include "traffic/model/balance/affinity_groups.h"
#include "traffic/model/balance/slots.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/net/export_routes.h"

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

/* Adds each address of SERVICE's source pool to SET. */
static void add_source_pool(const struct service *service, enum set_id set, struct elements *out)
{
    for (size_t i = 0; i < service->source_pool.n; i++) {
        elements_add(out, &(struct element){.address = service->source_pool.addresses[i],
                                            .set = (uint8_t)set});
    }
}

static void add_trial_port(const struct service *service, uint16_t port, struct elements *out)
{
    elements_add(out, &(struct element){.address = service->address,
                                        .set = SET_TRIAL_PORTS,
                                        .protocol = IPPROTO_UDP,
                                        .port = port});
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
        add_trial_port(service, port->first, out);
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

struct element nat_backend_counter(const struct service *service,
                                   const struct service_backend *backend)
{
    const struct service_port all_ports = {.protocol = IPPROTO_TCP, .first = 1, .last = UINT16_MAX};
    const struct target target = {.address = backend->address,
                                  .port = backend->first == backend->last ? backend->first : 0};

    return nat_counter(service, &all_ports, &target);
}

static void add_counters(const struct service *service, struct elements *out)
{
    for (size_t i = 0; i < service->n_backends; i++) {
        if (service->backends[i].is_left_out) {
            const struct element element = nat_backend_counter(service, &service->backends[i]);

            elements_add(out, &element);
        }
    }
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
        add_source_pool(service, SET_VISITORS, out);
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
            add_trial_port(service, service->ports[i].first, out);
        }
    }
}

void nat_add_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    const struct service *service = plan->service;

    add_address(service, SET_FORWARDED, NULL, out);
    add_source_pool(service, SET_FORWARDED, out);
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
