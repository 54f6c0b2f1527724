#include "traffic/core/vip_update.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/balance/shares.h"
#include "traffic/core/record_warnings.h"
#include "traffic/core/vip_facts.h"
#include "traffic/direct/barriers.h"
#include "traffic/direct/dsr_backends.h"
#include "traffic/direct/target_places.h"
#include "traffic/health/health_report.h"
#include "traffic/health/open_ports.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* How long a former holder goes on balancing. The new holder takes the clients over sooner. */
#define BALANCE_AFTER_MOVE_US UINT64_C(3000000)

/* Puts LINK into QUEUE if IS_WANTED, and otherwise takes it out. A queued LINK keeps its place. */
static void enqueue(struct queue *queue, struct queue *link, bool is_wanted)
{
    if (!is_wanted) {
        queue_remove(link);
    } else if (queue_empty(link)) {
        queue_push(queue, link);
    }
}

static void on_vip_changed(void *data)
{
    vips_mark(data);
}

struct vip *vip_add(struct vips *vips, const struct ip *address)
{
    struct vip *vip = xcalloc(1, sizeof *vip);

    vip->address = *address;
    vip->findings = findings_add(vips->findings, address);
    vip->notes = xcalloc(1, sizeof *vip->notes);
    vip->vips = vips;
    vip->reach.service_routes.data = vip;
    vip->reach.service_routes.on_changed = on_vip_changed;
    queue_init(&vip->in_marked);
    queue_init(&vip->in_commit);
    queue_init(&vip->in_yielded);
    queue_init(&vip->in_refused);
    queue_init(&vip->in_staged);
    queue_init(&vip->in_reports);
    queue_init(&vip->in_waiting);
    queue_init(&vip->in_after_move);
    queue_init(&vip->in_adapted);
    queue_init(&vip->handover.link);
    queue_init(&vip->advertisement.in_exceptions);
    queue_init(&vip->advertisement.in_grace_periods);
    queue_init(&vip->advertisement.outage.link);
    queue_init(&vip->advertisement.missing_backends.link);
    hash_table_add(&vips->table, &vip->entry, &vip->address, sizeof *address);
    return vip;
}

static void forget_shares(struct vip *vip)
{
    queue_remove(&vip->in_adapted);
    shares_free(vip->shares);
    vip->shares = NULL;
}

void vip_remove(struct vip *vip)
{
    queue_remove(&vip->in_commit);
    queue_remove(&vip->in_yielded);
    queue_remove(&vip->in_refused);
    queue_remove(&vip->in_staged);
    queue_remove(&vip->in_reports);
    queue_remove(&vip->in_waiting);
    queue_remove(&vip->in_after_move);
    forget_shares(vip);
    copies_forget(vip);
    handover_forget(vip);
    reactions_forget(vip);
    reach_stop(&vip->reach);
    gateway_reach_forget(vip);
    liveness_remove(&vip->vips->liveness, &vip->monitored);
    host_path_forget(vip);
    second_try_forget(vip);
    single_target_sync_forget(vip);
    floats_forget(vip);
    vip_subnets_follow(vip, 0, NULL);
    source_pools_forget(vip);
    advertisement_forget(vip);
    findings_free(vip->findings);
    queue_remove(&vip->in_marked); /* Must come last: the calls above may mark VIP again. */
    hash_table_remove(&vip->vips->table, &vip->entry);
    health_free(vip->health);
    plan_unref(vip->plan);
    free(vip->kernel_refusal);
    free(vip->refusal);
    free(vip->notes->router_test);
    free(vip->notes);
    free(vip);
}

/* Replaces *TEXT by a copy of VALUE; either may be NULL. True: the text has changed. */
static bool set_text(char **text, const char *value)
{
    if (*text == NULL || value == NULL ? *text == value : strcmp(*text, value) == 0) {
        return false;
    }
    free(*text);
    *text = value == NULL ? NULL : xstrdup(value);
    return true;
}

static void log_vip(enum log_level level, const char *message, const struct vip *vip,
                    const char *reason)
{
    log_event(level, "traffic", message, LOG_TEXT("address", IP_TEXT(&vip->address)),
              LOG_TEXT(reason == NULL ? NULL : "reason", reason));
}

void vip_set_kernel_refusal(struct vip *vip, const char *reason)
{
    if (set_text(&vip->kernel_refusal, reason)) {
        vips_mark(vip);
    }
}

static void enter_answering(struct vip *vip, bool is_unverified)
{
    if (is_unverified) {
        vip_enter(vip, VIP_UNVERIFIED, (struct vip_cause){.reason = "Another node may have it"});
    } else if (vip->is_assigned) {
        vip_enter(vip, VIP_HOLDER, (struct vip_cause){.reason = "The store names this node"});
    } else {
        vip_enter(vip, VIP_STAND_IN, (struct vip_cause){.reason = "No other node has it"});
    }
}

void vip_follow_link(struct vip *vip, bool is_unverified)
{
    if (vip_is_answered(vip)) {
        enter_answering(vip, is_unverified);
    }
    if (vip->single_ports != NULL) {
        vips_mark(vip); /* Only a verified holder's choice for traffic.balance=single prevails. */
    }
}

/* Includes a VIP in the total *N if COUNTS, and else takes it out. *IS_COUNTED remembers whether
 * the VIP is included. If *N changes to or from 0, the routes are checked again. */
static void count(struct vips *vips, size_t *n, bool *is_counted, bool counts)
{
    bool had_none = *n == 0;

    *n = *n - *is_counted + counts;
    *is_counted = counts;
    vips->catalog.routes_changed |= had_none != (*n == 0);
}

static void count_kinds(struct vip *vip, const struct catalog_record *record)
{
    struct vips *vips = vip->vips;
    bool is_floating = record != NULL && record->is_floating;
    bool is_nat = record != NULL && !is_floating && !catalog_record_is_direct(record);

    count(vips, &vips->n_direct, &vip->is_direct, catalog_record_is_direct(record));
    count(vips, &vips->n_floating, &vip->counts_as_floating, is_floating);
    count(vips, &vips->n_ipv4_nat, &vip->is_ipv4_nat, is_nat && vip->address.family == 4);
    count(vips, &vips->n_ipv6_nat, &vip->is_ipv6_nat, is_nat && vip->address.family == 6);
}

static void count_bgp_nat(struct vip *vip, const struct vip_facts *facts)
{
    vip->vips->n_bgp_nat -= vip->is_bgp_nat;
    vip->is_bgp_nat = facts->is_bgp && facts->has_rules && !vip->is_direct;
    vip->vips->n_bgp_nat += vip->is_bgp_nat;
}

/* Makes VIP's struct health for a new version of RECORD. Runs the probes only if IS_PROBED. */
static void update_health(struct vip *vip, const struct catalog_record *record, bool is_probed)
{
    struct health *before = vip->health;
    bool was_probed = before != NULL && before->prober != NULL;

    if (before == NULL || before->version != record->version) {
        struct health *health = health_new(record, before);

        health->data = vip;
        health->on_changed = on_vip_changed;
        vip->health = health;
    }
    if (was_probed && record->is_bgp && !vip->is_assigned) {
        advertisement_follow_holder(vip, record);
    }
    if (!is_probed || !was_probed) {
        health_stop_probes(vip->health);
        health_follow_store(vip->health, record);
    }
    if (is_probed && !was_probed && vip->vips->rechecks_health) {
        health_recheck_all(vip->health);
    }
    health_set_staged(vip->health, vip_is_held_back(vip));
    if (is_probed && vip->health->prober == NULL) {
        health_start_probes(vip->health, vip->vips->prober);
    }
    /* Free the old health last, so that the prober keeps the targets of both versions. */
    if (vip->health != before) {
        health_free(before);
    }
}

/* Makes PLAN, which may be NULL, the plan of VIP, and takes over the caller's reference. */
static void replace_plan(struct vip *vip, const struct plan *plan)
{
    plan_unref(vip->plan);
    vip->plan = plan;
    vip->vips->needs_commit = true;
}

static void remove_rules(struct vip *vip)
{
    vip->is_held = false;
    vip->is_balanced = false;
    queue_remove(&vip->in_commit);
    queue_remove(&vip->in_after_move);
    if (vip->health == NULL) {
        return;
    }
    forget_shares(vip);
    copies_forget(vip);
    second_try_forget(vip);
    single_target_sync_forget(vip);
    findings_clear(vip->findings, OWNER_TENANTS);
    health_free(vip->health);
    vip->health = NULL;
    set_text(&vip->kernel_refusal, NULL);
    replace_plan(vip, NULL);
    forwarding_remove(vip->vips->forwarding, &vip->address);
}

/* Checks whether another machine has a BGP address that lies in one of this node's subnets. A lost
 * carrier resets neither the check nor its result. With bgp-routes there is no such check. */
static void update_bgp_conflict_check(struct vip *vip, const struct vip_facts *facts)
{
    static const struct route by_subnet;
    const struct ip_subnet host = ip_host_subnet(&vip->address);
    struct conflict_check *check = &vip->conflict_check;
    struct vips *vips = vip->vips;
    bool is_wanted =
        facts->is_valid && !facts->record->is_whole && link_locate(vips->link, &host, "") != NULL;

    if (!is_wanted) {
        check->usage = USAGE_UNKNOWN;
    } else if (!check->has_acd) {
        check->usage = vip_attracts(vip) ? USAGE_SERVED : USAGE_BLOCKED;
    }
    conflict_check_update(check, vips->link, &vip->address, is_wanted ? &by_subnet : NULL,
                          vip->findings);
}

/* ACD also runs for an address that another program has on this node, and tells that to the link. */
static void update_conflict_check(struct vip *vip, const struct vip_facts *facts)
{
    bool is_wanted = facts->is_mine && (facts->is_valid || facts->is_local) && facts->has_interface;
    const struct acd_terms before = vip->conflict_check.terms;
    struct acd_terms terms = {.gives_way = facts->stage != STAGE_NONE, .is_local = facts->is_local};

    terms.was_contested = terms.is_local && terms.gives_way &&
                          (before.was_contested || (before.is_local && !before.gives_way));
    vip->conflict_check.terms = terms;
    if (facts->is_bgp) {
        update_bgp_conflict_check(vip, facts);
        return;
    }
    if (!facts->is_assigned) {
        conflict_check_follow(&vip->conflict_check, facts->record);
    }
    conflict_check_update(&vip->conflict_check, vip->vips->link, &vip->address,
                          is_wanted ? facts->route : NULL, vip->findings);
}

/* True: the conflict check keeps this node from using the BGP address of VIP, and the address lies
 * on a working link of this node. So a neighbour on that link possibly has the address. */
static bool may_be_neighbour(const struct vip *vip)
{
    return vip->conflict_check.usage == USAGE_BLOCKED &&
           link_find_place(vip->vips->link, &vip->address, "") != NULL;
}

/* True: traffic.allow overlaps ROUTE (IPv4, with bgp-routes), which admits clients on the nodes
 * too. Records written for release 0.3.0 rely on that: there such clients had a source in ROUTE. */
static bool allows_route(const struct service *service, const struct route *route)
{
    bool is_allowed = false;

    for (size_t i = 0;
         route->is_whole && service->address.family == 4 && i < service->allowed.n_subnets; i++) {
        is_allowed |= ip_subnet_overlaps(&service->allowed.subnets[i], &route->subnet);
    }
    return is_allowed;
}

/* With traffic.other_ports=node, the kernel gives the holder's own clients the VIP as their source.
 * They are judged by the address that they would have on any other node. */
static bool allows_own_clients(const struct vip *vip, const struct route *route)
{
    const struct service *service = vip->health->service;
    struct ip own;

    if (route == NULL || service->allowed.n_subnets == 0) {
        return false;
    }
    if (!service->has_other_ports) {
        return allows_route(service, route);
    }
    own = link_find_own_address(vip->vips->link, &vip->address, route->parent);
    return allow_has(&service->allowed, &own);
}

/* True: this node has just given VIP up, but still balances it. Only a node that is a backend of
 * direct return does so. Clients come here until the next holder announces the address, and without
 * the rules this node would reset their connections to the other backends. */
static bool update_after_move(struct vip *vip, const struct vip_facts *facts,
                              const struct node_facts *node, bool is_held)
{
    if (vip->is_held && !is_held && !facts->is_bgp && vip->health->service->is_direct &&
        barriers_are_needed(vip->health->service, node)) {
        vip->balances_until_us = clock_monotonic_us() + BALANCE_AFTER_MOVE_US;
        queue_push(&vip->vips->after_move, &vip->in_after_move);
    } else if (is_held) {
        queue_remove(&vip->in_after_move);
    }
    return !queue_empty(&vip->in_after_move);
}

static struct plan *make_plan(struct vip *vip, const struct vip_facts *facts, bool is_held)
{
    struct health *health = vip->health;
    const struct service_routes *routes = &vip->reach.service_routes;
    struct plan_inputs inputs = {
        .service = health->service,
        .version = health->version,
        .conditions = health->conditions,
        .responses = health->responses,
        .parent = facts->route != NULL ? facts->route->parent : NULL,
        .node = {.lent_source = routes->lent_source,
                 .source_pool = source_pools_get_use(vip),
                 .allows_own_clients = allows_own_clients(vip, facts->route),
                 .closes_missed = advertisement_closes_missed(vip, facts->record),
                 .gives_way = vip_facts_give_way(vip, facts),
                 .is_over_flow_limit = tenants_follow(vip, is_held),
                 .is_over_retry_limit = tenants_is_over(vip, BOUND_SECOND_TRY)},
        .is_unwatched = !facts->record->watches_clients,
        .lacks_self_test = !facts->record->has_self_test,
    };
    struct target_place *places = target_places_find(
        health->service, vip->vips->link, vip->vips->target_routes, routes, &inputs.node);
    struct plan *plan;

    inputs.places = places;
    inputs.node.balances_after_move = update_after_move(vip, facts, &inputs.node, is_held);
    dsr_backends_update(vip, places);
    single_target_sync_update(vip, facts->record,
                              facts->has_interface ? facts->route->parent : NULL, &inputs);
    second_try_follow(vip);
    health_give_up_unresponsive(health);
    plan = plan_make(&inputs);
    free(places);
    return plan;
}

/* Makes a new plan for the kernel. A change of the weights alone is left to vip_adapt_weights(). */
static void update_plan(struct vip *vip, const struct vip_facts *facts, bool is_held)
{
    struct vips *vips = vip->vips;
    struct plan *plan = make_plan(vip, facts, is_held);
    const bool has_other_slow = health_follow_plan(vip->health, plan);
    const uint64_t now_ms = clock_monotonic_us() / 1000;

    if (plan_compare(vip->plan, plan) != PLAN_OTHER && is_held == vip->is_held && !has_other_slow) {
        plan_unref(plan);
        return;
    }
    vip->shares = shares_follow(vip->shares, plan, vip->health->is_too_slow, is_held, now_ms);
    enqueue(&vips->adapted, &vip->in_adapted, vip->shares != NULL);
    if (vip->shares != NULL) {
        shares_set_weights(vip->shares, plan, now_ms);
    }
    if (plan_compare(vip->plan, plan) == PLAN_SAME) {
        plan_unref(plan);
        return;
    }
    vips->catalog.routes_changed |=
        target_places_have_new_bridge(vip->plan, plan, vips->link, &vips->bridges);
    replace_plan(vip, plan);
    forwarding_set(vips->forwarding, plan);
}

bool vip_adapt_weights(struct vip *vip, uint64_t now_ms)
{
    struct plan *plan = plan_copy(vip->plan);

    shares_set_weights(vip->shares, plan, now_ms);
    if (plan_compare(vip->plan, plan) == PLAN_SAME) {
        plan_unref(plan);
        return false;
    }
    replace_plan(vip, plan);
    forwarding_set_weights(vip->vips->forwarding, plan);
    return true;
}

/* True: nobody answers this node on the link of VIP, although the interface works. A change of that
 * marks all VIPs. Behind BGP the router stops sending clients, so none wait for this node. */
static bool is_cut_off(const struct vip *vip, const struct vip_facts *facts)
{
    struct link *link = vip->vips->link;
    const struct interface *interface =
        facts->is_bgp ? NULL : link_find_place(link, &vip->address, facts->route->parent);

    return interface != NULL &&
           segments_fault(link_get_segments(link), interface->index) == SEGMENT_DESERTED;
}

/* True: neither a conflict nor traffic.staged keeps this node from using the address. */
static bool may_use(const struct vip *vip)
{
    return vip->conflict_check.usage == USAGE_SERVED && vip->stage != STAGE_TRUE;
}

/* True: the checks of VIP run here as on a node that serves it. They do so for a staged record. */
static bool is_checked_here(const struct vip *vip, const struct vip_facts *facts)
{
    return facts->is_mine && facts->has_rules && (vip->is_held || facts->stage != STAGE_NONE);
}

/* Updates the rules and the health probes of VIP. While its interface is down, the rules stay, so
 * that flows survive, but the probes stop, or their failures would count against the targets.
 * Without BGP, the probes start only once this node answers ARP for the address, unless it is
 * staged. */
static void update_rules(struct vip *vip, const struct vip_facts *facts)
{
    struct vips *vips = vip->vips;
    bool wants_hold = facts->is_bgp ? facts->route != NULL && !may_be_neighbour(vip)
                                    : facts->is_mine && may_use(vip);
    bool is_held = !copies_follow(vip, facts, wants_hold) && wants_hold;
    bool is_probed =
        facts->has_interface &&
        (facts->stage != STAGE_NONE ? facts->is_mine
                                    : is_held && (vip_is_answered(vip) || facts->is_bgp ||
                                                  facts->record->service->n_checks == 0));

    update_health(vip, facts->record, is_probed);
    if (is_probed && vip->health->service->n_checks > 0) {
        health_follow_link(vip->health, is_cut_off(vip, facts));
    }
    update_plan(vip, facts, is_held);
    if (is_held != vip->is_held) {
        /* Delay ARP answers and BGP offers until the rules are loaded. An adopted VIP that is
         * answered or offered already needn't wait: the kernel has the previous daemon's rules. */
        bool must_wait = is_held && !vip_attracts(vip);

        vip->is_held = is_held;
        vip->commit = must_wait ? UINT64_MAX : 0;
        enqueue(&vips->uncommitted, &vip->in_commit, must_wait);
        vips->needs_commit = true;
    }
    if (vip->is_balanced != (is_held || vip->plan->node.balances_after_move)) {
        vip->is_balanced = !vip->is_balanced;
        vips->needs_commit = true;
        forwarding_hold(vips->forwarding, &vip->address, vip->is_balanced);
    }
}

/* A record may take the two keys from its network, so they can change without its version. */
static bool is_made_from(const struct plan *plan, const struct catalog_record *record)
{
    return plan->version == record->version && plan->is_unwatched == !record->watches_clients &&
           plan->lacks_self_test == !record->has_self_test;
}

/* Adds or removes the elements by which the kernel watches a floating address' clients. Call it
 * between remove_rules() and update_rules(): an address may change between floating and
 * balanced. */
static void update_traced(struct vip *vip, const struct vip_facts *facts)
{
    const struct catalog_record *record = facts->record;
    const bool was_traced = vip->plan != NULL && vip->plan->service->is_floating;
    const struct service *service;
    struct client_ports ports;

    if (was_traced && !facts->is_floating) {
        replace_plan(vip, NULL);
        set_text(&vip->kernel_refusal, NULL);
        if (!facts->has_rules) {
            forwarding_remove(vip->vips->forwarding, &vip->address);
        }
    }
    if (!facts->is_floating || (was_traced && is_made_from(vip->plan, record))) {
        return;
    }
    ports = own_service_list_ports(record);
    service =
        service_from_floating(&vip->address, &ports, record->client_ports == NULL && ports.n > 0);
    replace_plan(vip, plan_make(&(struct plan_inputs){.service = service,
                                                      .version = record->version,
                                                      .is_unwatched = !record->watches_clients,
                                                      .lacks_self_test = !record->has_self_test}));
    service_unref(service);
    forwarding_set(vip->vips->forwarding, vip->plan);
}

static void answer(struct vip *vip, const struct route *route)
{
    struct vips *vips = vip->vips;
    struct claim_terms terms = {.is_stand_in = !vip->is_assigned,
                                .is_announced = !vips->catalog.is_loaded,
                                .is_urgent = vip->failover.is_urgent,
                                .is_pulled = vip->failover.is_pulled};

    if (vip->failover.is_handed_over) {
        terms.predecessor = vip->handover.requester;
    }
    link_hold(vips->link, &vip->address, route_parent(route), terms);
    enter_answering(vip, link_is_unverified(vips->link, &vip->address));
}

static bool is_ready(const struct vip *vip, const struct vip_facts *facts)
{
    if (facts->is_floating) {
        return may_use(vip) && floats_is_ready(vip);
    }
    return vip->is_held && vip->commit == 0 && (vip_is_answered(vip) || !vip->awaits_flows) &&
           (vip->floating == NULL || floats_is_ready(vip));
}

/* Chooses the state of a VIP that this node should have: fault, staged, probing, or an answering
 * state. */
static void update_wanted(struct vip *vip, const struct vip_facts *facts)
{
    const char *failure = vip->vips->failure;

    if (facts->refusal != NULL || failure[0] != '\0') {
        vip_enter(vip, VIP_FAULT,
                  (struct vip_cause){.reason = facts->refusal != NULL ? facts->refusal : failure});
        return;
    }
    if (facts->stage != STAGE_NONE && facts->is_assigned && !may_use(vip)) {
        vip_enter(vip, VIP_STAGED, (struct vip_cause){.reason = "It is left to another program"});
        return;
    }
    if (vip->state < VIP_PROBING || !is_ready(vip, facts)) {
        vip_enter(vip, VIP_PROBING, (struct vip_cause){.reason = "This node can serve it"});
    }
    if (is_ready(vip, facts)) {
        answer(vip, facts->route);
    }
}

static void update_refusal(struct vip *vip, const struct vip_facts *facts)
{
    struct vips *vips = vip->vips;

    vips->n_refused -= vip->refusal != NULL && vip->refusal_code != REFUSAL_CHECK;
    vip->refusal_code = facts->refusal_code;
    if (set_text(&vip->refusal, facts->refusal)) {
        vips->has_news = true;
        /* Log the refusal, except for two that are logged elsewhere: a route's fault (once for all
         * its addresses), and a floating address' failed check (as a finding). */
        if (facts->refusal != NULL &&
            (facts->is_floating ? vip->floating->is_refused
                                : facts->refusal_code != REFUSAL_CHECK) &&
            (facts->has_interface || !facts->is_valid || facts->route == NULL)) {
            log_vip(LOG_LEVEL_WARNING, "Can't serve an address", vip, facts->refusal);
        }
    }
    vips->n_refused += vip->refusal != NULL && vip->refusal_code != REFUSAL_CHECK;
    enqueue(&vips->refused, &vip->in_refused, vip->refusal != NULL);
}

static void update_fault(struct vip *vip, const struct vip_facts *facts)
{
    const struct vips *vips = vip->vips;
    const bool is_faulty = (facts->record != NULL && vips->failure[0] != '\0') ||
                           (vip->refusal != NULL && vip->refusal_code != REFUSAL_CHECK) ||
                           (vip->floating != NULL && floats_has_fault(vip));

    ties_set_fault(vip, is_faulty && !facts->is_bgp);
}

static void update_failover(struct vip *vip, struct vip_facts *facts)
{
    struct vips *vips = vip->vips;
    bool can_serve = facts->is_valid && facts->refusal == NULL && vips->failure[0] == '\0' &&
                     !vip_facts_give_way(vip, facts);

    vip->stage = facts->stage;
    enqueue(&vips->staged, &vip->in_staged, facts->stage != STAGE_NONE);
    ties_set(vip, facts->record == NULL ? NULL : &facts->record->with);
    vip_failover_follow(vip, facts->is_bgp ? NULL : facts->record,
                        facts->is_assigned && !facts->is_bgp, can_serve);
    vips->n_assigned -= vip->is_assigned;
    vips->n_assigned += facts->is_assigned;
    vip->is_assigned = facts->is_assigned;
    facts->is_mine = facts->is_bgp ? facts->is_assigned : vip_is_wanted(vip);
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
        .is_confirmed = link_is_confirmed(vips->link),
        .stands_in = vip_stands_in(vip),
        .handover = vip->handover.state,
        .now_us = clock_monotonic_us(),
        .target_routes = vips->target_routes,
        .prober = vips->prober,
    };

    reach_update(&vip->reach, facts->has_rules && facts->has_interface ? &known : NULL,
                 vip->findings);
    enqueue(&vips->waiting, &vip->in_waiting, vip->reach.is_waiting);
}

static void update_record_warnings(struct vip *vip, const struct vip_facts *facts)
{
    const struct record_facts known = {
        .service = is_checked_here(vip, facts) ? vip->health->service : NULL,
        .own_check = vip->floating != NULL ? &vip->floating->service.check : NULL,
        .is_stray = facts->route != NULL && facts->route->is_stray,
        .ways = vip->reach.service_routes.ways,
        .members = vip->vips->protected_addresses,
    };

    record_warnings_check(vip->findings, &known);
}

static void update_floating(struct vip *vip, struct vip_facts *facts)
{
    if (!facts->is_valid || !catalog_record_is_on_interface(facts->record)) {
        floats_forget(vip);
        findings_clear(vip->findings, OWNER_FLOATS);
        return;
    }
    floats_follow(vip, facts->record, facts->has_interface ? facts->route : NULL);
    /* A floating address works even if the kernel refuses its rules, which only watch it. */
    if (facts->has_interface && (facts->is_floating || facts->refusal == NULL)) {
        facts->refusal = floats_get_refusal(vip, facts->record->holder != 0 && !facts->is_assigned);
        facts->refusal_code = vip->floating->is_refused ? REFUSAL_KERNEL : REFUSAL_CHECK;
    }
}

/* Asks another node to take VIP over if this node is unfit for it. The gateway's state is updated
 * first, because a lost gateway is one of the reasons. */
static void update_handover(struct vip *vip, const struct vip_facts *facts)
{
    const struct interface *interface =
        facts->is_valid && facts->has_interface && !facts->is_bgp
            ? link_find_place(vip->vips->link, &vip->address, facts->route->parent)
            : NULL;
    enum handover_need need;

    gateway_reach_update(vip, facts->record, facts->route, interface);
    need = vip_failover_get_need(vip);
    handover_want(vip, interface == NULL || need == NEED_NONE ? 0 : interface->index,
                  need == NEED_GATEWAY);
}

static void update_awaited_flows(struct vip *vip, const struct vip_facts *facts)
{
    bool is_direct = facts->has_rules && facts->record->service->is_direct;

    if (is_direct && vip->was_cut_off && facts->has_interface) {
        vips_resync_flows(vip->vips);
    }
    vip->was_cut_off = is_direct && !facts->has_interface;
    vip->awaits_flows = is_direct && vip->vips->lacks_flows;
}

static void update_source_pool(struct vip *vip, const struct vip_facts *facts)
{
    const struct service *service = vip->health == NULL ? NULL : vip->health->service;
    struct source_pool_facts known = {.route = facts->route};

    for (size_t i = 0; service != NULL && i < service->source_pool.n; i++) {
        known.bans[i] =
            vip_facts_find_owner(vip->vips, &service->source_pool.addresses[i], facts->record);
    }
    source_pools_update(vip, &known);
}

void vip_update(struct vip *vip)
{
    struct vips *vips = vip->vips;
    struct vip_facts facts = vip_facts_gather(vip);
    bool was_answered = vip_is_answered(vip);
    const struct plan *held;

    update_floating(vip, &facts);
    count_kinds(vip, facts.record);
    count_bgp_nat(vip, &facts);
    update_failover(vip, &facts);
    update_conflict_check(vip, &facts);
    /* An lbstated that has lost its state has no network, but the other nodes still have the record. */
    if (facts.record == NULL && vip->is_held && vips->catalog.has_had_network) {
        forwarding_note_loss(vips->forwarding, &vip->address);
    }
    if (!facts.has_rules) {
        remove_rules(vip);
    }
    update_traced(vip, &facts);
    if (facts.has_rules) {
        update_rules(vip, &facts);
    }
    update_awaited_flows(vip, &facts);
    if (vip_is_wanted(vip)) {
        update_wanted(vip, &facts);
    }
    update_refusal(vip, &facts);
    vip_failover_watch(vip, facts.record,
                       facts.is_valid && facts.has_interface && !facts.is_bgp &&
                               (vip_stands_in(vip) || !vip_is_held_back(vip))
                           ? facts.route
                           : NULL);
    update_reach(vip, &facts);
    reactions_follow(vip, facts.record);
    update_record_warnings(vip, &facts);
    update_fault(vip, &facts);
    if (vip->floating != NULL) {
        floats_update(vip, facts.is_mine && facts.has_interface ? facts.route : NULL);
    }
    vip_subnets_follow(vip, facts.is_valid && !facts.is_bgp ? facts.record->prefix_length : 0,
                       facts.has_interface ? facts.route : NULL);
    update_handover(vip, &facts);
    assert(!vip->is_held || vip->health != NULL);
    held = vip->is_held ? vip->plan : NULL;
    open_ports_check(vip->findings, is_checked_here(vip, &facts) ? vip->plan : held, vip->health,
                     facts.record != NULL && facts.record->needs_ports);
    findings_set_role(vip->findings, (struct findings_role){.is_assigned = facts.is_mine,
                                                            .is_yielded = vip->state == VIP_YIELDED,
                                                            .stands_in = vip_stands_in(vip)});
    advertisement_update(vip, facts.is_bgp ? facts.record : NULL, facts.route,
                         vip->is_held && facts.refusal == NULL && vips->failure[0] == '\0',
                         facts.has_interface);
    update_source_pool(vip, &facts);
    if (vip->plan != NULL && facts.has_interface) {
        host_path_follow(vips->host_path, vip, facts.route->parent);
    } else {
        host_path_forget(vip);
    }
    /* Move VIP to the end of the report queue: a report now under way may have its old health. */
    queue_remove(&vip->in_reports);
    enqueue(&vips->reports, &vip->in_reports,
            vips->member_id != 0 && facts.is_assigned && vip->health != NULL &&
                vip->health->prober != NULL &&
                health_report_differs(vip->health, vip->plan, facts.record));
    if (facts.record == NULL) {
        source_pools_give_up(vips, &vip->address);
        ties_forget(vip);
        vip_remove(vip);
    } else if (vip_is_answered(vip) != was_answered && held != NULL &&
               held->service->n_checks > 0) {
        vips_mark(vip); /* The next update starts or stops the probes. */
    } else if ((vip->health != NULL && vip->health->is_staged != vip_is_held_back(vip)) ||
               (vip_stands_in(vip) && vip_facts_give_way(vip, &facts))) {
        vips_mark(vip); /* The next update changes the probes' source, or stops standing in. */
    } else if (held != NULL &&
               held->node.closes_missed != advertisement_closes_missed(vip, facts.record)) {
        vips_mark(vip); /* The plan depends on the BGP offer, which has changed: plan again. */
    }
}

void vip_resume(struct vip *vip)
{
    struct vips *vips = vip->vips;
    struct route route = {0};

    memcpy(route.parent, vip->parent, sizeof route.parent);
    vip->is_assigned = true;
    vips->n_assigned++;
    vip_enter(vip, VIP_PROBING, (struct vip_cause){.reason = "An earlier run has held it"});
    conflict_check_update(&vip->conflict_check, vips->link, &vip->address, &route, vip->findings);
    answer(vip, &route);
    source_pools_resume(vip, &route);
}
