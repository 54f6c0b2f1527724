/* The third phase of an update: the kernel gets the plan, and then the clients. */
#include "traffic/control/update/vip_update.h"

#include "base/clock.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/floating/vip_subnets.h"
#include "traffic/control/health/health_report.h"
#include "traffic/control/health/open_ports.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/net/protected_addresses.h"

#include <assert.h>
#include <netinet/in.h>

static void load_rules(struct vip *vip, const struct vip_facts *facts, struct plan *plan)
{
    struct vips *vips = vip->vips;

    /* An lbstated that has lost its state has no network, but the other nodes still have the record. */
    if (facts->record == NULL && vip->is_held && vips->catalog.has_had_network) {
        forwarding_note_loss(vips->forwarding, &vip->address);
    }
    vips->catalog.routes_changed |= vip_rules_set_plan(vip, plan, facts->is_held);
    vip_rules_hold(vip, facts->is_held, vip_attracts(vip));
    assert(!vip->is_held || vip->health != NULL);
}

static bool is_ready(const struct vip *vip, const struct vip_facts *facts)
{
    if (facts->is_floating) {
        return vip_may_be_used(vip) && floats_is_ready(vip);
    }
    return vip->is_held && vip_rules_are_loaded(vip) &&
           (vip_is_answered(vip) || !facts->awaits_flows) &&
           (vip->floating == NULL || floats_is_ready(vip));
}

/* Answers ARP or NDP for VIP, or pings the machine that should. Adds its address and route. */
static void update_link(struct vip *vip, const struct vip_facts *facts)
{
    const struct route *route = facts->has_interface ? facts->route : NULL;
    const bool is_on_link = facts->is_valid && !facts->is_bgp;

    if (vip_is_wanted(vip)) {
        answers_update(vip, facts->route, is_ready(vip, facts));
    }
    vip_failover_watch(vip, facts->record,
                       is_on_link && (vip_stands_in(vip) || !vip_is_held_back(vip)) ? route : NULL);
    if (vip->floating != NULL) {
        floats_update(vip, facts->is_mine ? route : NULL);
    }
    vip_subnets_follow(vip->vips->subnets, &vip->address,
                       is_on_link && vip_is_answered(vip) ? facts->record->prefix_length : 0, route,
                       vip->floating != NULL);
}

/* True: the checks of VIP run here as on a node that serves it. They do so for a staged record. */
static bool is_checked_here(const struct vip *vip, const struct vip_facts *facts)
{
    return facts->is_mine && facts->has_rules && (vip->is_held || facts->stage != STAGE_NONE);
}

static void update_reach(struct vip *vip, const struct vip_facts *facts)
{
    struct vips *vips = vip->vips;
    const struct reach_facts known = {
        .record = facts->record,
        .health = vip->health,
        .plan = vip->plan,
        .parent = facts->has_interface ? facts->route->parent : "",
        .is_held = is_checked_here(vip, facts),
        .is_arriving = vip->is_assigned && copies_are_taking(vip),
        .is_confirmed = link_is_confirmed(vips->link),
        .stands_in = vip_stands_in(vip),
        .has_requested_handover = vip->failover->handover.state == HANDOVER_REQUESTED,
        .is_asked_to_take_over = vip->failover->handover.state == HANDOVER_ASKED,
        .now_us = clock_monotonic_us(),
        .target_routes = vips->target_routes,
        .prober = vips->prober,
    };

    reach_update(&vip->reach, facts->has_rules && facts->has_interface ? &known : NULL,
                 vip->findings);
    queue_keep(&vips->reports->waiting, &vip->report->in_waiting, vip->reach.is_waiting);
}

/* Returns what is odd about TARGET, such as "is a broadcast address", or NULL. WAYS may be NULL;
 * otherwise WAYS[AT] is the kind of the kernel's route to TARGET (enum way). */
static const char *target_fault(const struct ip *target, const uint8_t *ways, size_t at)
{
    const char *fault = ip_host_fault(target);

    if (fault == NULL && ip_is_link_local(target)) {
        return "is a link-local address";
    }
    if (fault == NULL && ways != NULL && ways[at] == WAY_BROADCAST) {
        return "is a broadcast address";
    }
    return fault;
}

/* Returns the first target of SERVICE that is no ordinary host address, or NULL. */
static const struct ip *find_odd_target(const struct service *service, const uint8_t *ways,
                                        const char **ret_fault)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];

            *ret_fault = target_fault(&target->address, ways, target->index);
            if (*ret_fault != NULL) {
                return &target->address;
            }
        }
    }
    *ret_fault = service->has_default
                     ? target_fault(&service->default_target, ways, service->n_targets)
                     : NULL;
    return *ret_fault == NULL ? NULL : &service->default_target;
}

/* Returns the address of a member if the record uses that member's cluster port, *RET_PORT; or
 * NULL. A plain TCP check passes on that port, so nothing else would show the conflict. */
static const struct ip *find_cluster_port(const struct vip *vip, const struct service *service,
                                          uint16_t *ret_port)
{
    const struct protected_addresses *members = vip->vips->protected_addresses;
    const struct service_check *check =
        vip->floating != NULL ? &vip->floating->service.check : NULL;

    if (check != NULL && check->protocol == IPPROTO_TCP &&
        protected_addresses_has_port(members, &check->address, check->first)) {
        *ret_port = check->first;
        return &check->address;
    }
    for (size_t i = 0; service != NULL && i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t k = 0; port->protocol == IPPROTO_TCP && k < port->n_targets; k++) {
            const struct target *target = &port->targets[k];
            uint16_t number = target->port != 0 ? target->port : port->first;

            if (protected_addresses_has_port(members, &target->address, number)) {
                *ret_port = number;
                return &target->address;
            }
        }
    }
    return NULL;
}

/* Warns of odd records that are served anyway. The API refuses such records, but a restore or
 * direct SQL can store them. */
static void update_record_warnings(struct vip *vip, const struct vip_facts *facts)
{
    struct findings *findings = vip->findings;
    const struct service *service = is_checked_here(vip, facts) ? vip->health->service : NULL;
    const char *fault = NULL;
    const struct ip *target =
        service == NULL ? NULL : find_odd_target(service, vip->reach.service_routes.ways, &fault);
    uint16_t port = 0;
    const struct ip *member = find_cluster_port(vip, service, &port);

    if (target != NULL) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_BACKEND_IS_NO_HOST,
                     FIELDS(.backend = target, .reason = fault));
    } else if (member != NULL) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_RECORD_USES_CLUSTER_PORT,
                     FIELDS(.backend = member, .port_number = port));
    } else if (service != NULL && facts->route != NULL && facts->route->is_stray) {
        findings_set(findings, OWNER_RECORD_WARNINGS, CODE_ADDRESS_OUTSIDE_ROUTES,
                     FIELDS(.family = service->address.family));
    } else {
        findings_clear(findings, OWNER_RECORD_WARNINGS);
    }
}

static void update_fault(struct vip *vip, const struct vip_facts *facts)
{
    const bool is_faulty = (facts->record != NULL && node_rules_have_failed(vip->vips->rules)) ||
                           (facts->refusal != NULL && facts->refusal_code != REFUSAL_CHECK) ||
                           (vip->floating != NULL && floats_has_fault(vip));

    ties_set_fault(vip, is_faulty && !facts->is_bgp);
}

/* Sets the findings that follow from the plan, and asks for a hand-over if the node is unfit. */
static void judge(struct vip *vip, const struct vip_facts *facts)
{
    const bool is_on_link = facts->is_valid && facts->has_interface && !facts->is_bgp;

    update_reach(vip, facts);
    reactions_follow(vip, facts->record);
    update_record_warnings(vip, facts);
    update_fault(vip, facts);
    vip_failover_judge_fitness(vip, facts->record, is_on_link ? facts->route : NULL);
    open_ports_check(vip->findings, vip->is_held || is_checked_here(vip, facts) ? vip->plan : NULL,
                     vip->health, facts->record != NULL && facts->record->needs_ports);
    findings_set_role(vip->findings, (struct findings_role){.is_assigned = facts->is_mine,
                                                            .is_yielded = vip->state == VIP_YIELDED,
                                                            .stands_in = vip_stands_in(vip)});
}

static void update_advertisement(struct vip *vip, const struct vip_facts *facts)
{
    const struct advertisement_facts known = {
        .record = facts->is_bgp ? facts->record : NULL,
        .route = facts->route,
        .can_serve =
            vip->is_held && facts->refusal == NULL && !node_rules_have_failed(vip->vips->rules),
        .is_ready = vip_rules_are_loaded(vip) && !facts->awaits_flows,
        .has_interface = facts->has_interface,
    };

    advertisement_update(vip, &known);
}

static void update_source_pool(struct vip *vip, const struct vip_facts *facts)
{
    const struct service *service = vip->health == NULL ? NULL : vip->health->service;
    struct source_pool_facts known = {.route = facts->route,
                                      .rank = advertisement_get_own_rank(vip),
                                      .is_pulled = vip->failover->is_pulled};

    for (size_t i = 0; service != NULL && i < service->source_pool.n; i++) {
        known.bans[i] =
            vip_facts_find_owner(vip->vips, &service->source_pool.addresses[i], facts->record);
    }
    source_pools_update(vip, &known);
}

/* Moves VIP to the end of the queue, because a report that is under way may have its old health. */
static void queue_health_report(struct vip *vip, const struct vip_facts *facts)
{
    queue_remove(&vip->report->in_health);
    if (vip->vips->member_id != 0 && facts->is_assigned && vip->health != NULL &&
        vip->health->prober != NULL &&
        health_report_differs(vip->health, vip->plan, facts->record)) {
        queue_push(&vip->vips->reports->health, &vip->report->in_health);
    }
}

void vip_apply(struct vip *vip, const struct vip_facts *facts, struct plan *plan)
{
    load_rules(vip, facts, plan);
    update_link(vip, facts);
    judge(vip, facts);
    update_advertisement(vip, facts); /* The findings decide the rank. */
    update_source_pool(vip, facts);   /* A pool follows the state and the rank of its VIP. */
    queue_health_report(vip, facts);
}
