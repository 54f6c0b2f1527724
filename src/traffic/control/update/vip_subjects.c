/* The first phase of an update: the subjects follow the facts. */
#include "traffic/control/update/vip_update.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/balance/single_target_sync.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/health/dsr_backends.h"
#include "traffic/control/health/target_places.h"
#include "traffic/control/reactions/second_try.h"
#include "traffic/control/tenants/tenants.h"
#include "traffic/control/vip/flow_sync.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"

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

static void update_refusal(struct vip *vip, const struct vip_facts *facts)
{
    struct report_lists *lists = vip->vips->reports;
    struct report_entry *entry = vip->report;

    lists->n_refused -= vip->refusal != NULL && entry->refusal_code != REFUSAL_CHECK;
    entry->refusal_code = facts->refusal_code;
    if (xtext_set(&vip->refusal, facts->refusal)) {
        vip->vips->has_news = true;
        /* Log the refusal, except for two that are logged elsewhere: a route's fault (once for all
         * its addresses), and a floating address' failed check (as a finding). */
        if (facts->refusal != NULL &&
            (facts->is_floating ? vip->floating->is_refused
                                : facts->refusal_code != REFUSAL_CHECK) &&
            (facts->has_interface || !facts->is_valid || facts->route == NULL)) {
            log_event(LOG_LEVEL_WARNING, "traffic", "Can't serve an address",
                      LOG_TEXT("address", IP_TEXT(&vip->address)),
                      LOG_TEXT("reason", facts->refusal));
        }
    }
    lists->n_refused += vip->refusal != NULL && entry->refusal_code != REFUSAL_CHECK;
    queue_keep(&lists->refused, &entry->in_refused, vip->refusal != NULL);
}

static void update_failover(struct vip *vip, struct vip_facts *facts)
{
    struct report_lists *lists = vip->vips->reports;
    const bool can_serve = facts->is_valid && facts->refusal == NULL &&
                           !node_rules_have_failed(vip->vips->rules) &&
                           !vip_facts_give_way(vip, facts);

    vip_failover_follow(vip, facts->is_bgp ? NULL : facts->record,
                        facts->is_assigned && !facts->is_bgp, can_serve);
    lists->n_assigned = lists->n_assigned - vip->is_assigned + facts->is_assigned;
    vip->is_assigned = facts->is_assigned;
    facts->is_mine = facts->is_bgp ? facts->is_assigned : vip_is_wanted(vip);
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

/* True: the kernel should translate the packets for VIP. Its copied flows must be inserted first. */
static bool update_copies(struct vip *vip, const struct vip_facts *facts)
{
    const struct copies_facts known = {
        .record = facts->record,
        .parent = facts->route != NULL ? facts->route->parent : "",
        .successor = vip->failover->successor,
        .is_mine = facts->is_mine,
        .gives_way = vip_facts_give_way(vip, facts),
        .attracts = vip_attracts(vip),
        .wants_hold = facts->is_bgp ? facts->route != NULL && !may_be_neighbour(vip)
                                    : facts->is_mine && vip_may_be_used(vip),
    };

    return !copies_follow(vip, &known) && known.wants_hold;
}

/* Makes VIP's struct health for a new version of RECORD. Runs the probes only if IS_PROBED. */
static void update_health(struct vip *vip, const struct catalog_record *record, bool is_probed)
{
    struct health *before = vip->health;
    bool was_probed = before != NULL && before->prober != NULL;

    if (before == NULL || before->version != record->version) {
        struct health *health = health_new(record, before);

        health->data = vip;
        health->on_changed = vips_on_changed;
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

static void update_direct(struct vip *vip, struct vip_facts *facts)
{
    const struct vips *vips = vip->vips;
    const struct service *service = vip->health->service;
    /* Behind BGP, don't look for backends that answer ARP: nobody asks for the listen address. */
    const bool has_acd = service->is_direct && !service->is_bgp && vip->conflict_check.has_acd;

    facts->places = target_places_find(service, vips->link, vips->target_routes,
                                       &vip->reach.service_routes, &facts->node);
    vip_rules_follow_move(vip, facts->is_held,
                          service->is_direct && barriers_are_needed(service, &facts->node));
    conflict_check_probe_version(&vip->conflict_check, vips->link, &vip->address,
                                 has_acd ? vip->health->version : 0);
    vip->reach.arp_backend =
        dsr_backends_update(vip->health, facts->places, has_acd, vips->link, vips->target_routes);
}

/* While the interface of VIP is down, its rules stay, so that flows survive. */
static void update_balancing(struct vip *vip, struct vip_facts *facts)
{
    const struct service *service = facts->record->service;

    facts->is_held = update_copies(vip, facts);
    facts->is_probed = vip_facts_need_probes(vip, facts);
    update_health(vip, facts->record, facts->is_probed);
    if (facts->is_probed && service->n_checks > 0) {
        health_follow_link(vip->health, is_cut_off(vip, facts));
    }
    tenants_report(vip->vips->tenants, facts->is_held ? service : NULL, vip->findings);
    update_direct(vip, facts);
    single_target_sync_update(vip, facts->record,
                              facts->has_interface ? facts->route->parent : NULL);
    second_try_follow(vip);
    health_give_up_unresponsive(vip->health);
}

void vip_subjects_end_balancing(struct vip *vip)
{
    if (vip->health != NULL) {
        copies_forget(vip);
        second_try_forget(vip);
        single_target_sync_forget(vip);
        health_free(vip->health);
        vip->health = NULL;
    }
}

/* An address with direct return whose route has failed may have missed new flows. Call it while VIP
 * has the plan and the refusal of its last update. */
static void update_flow_sync(struct vip *vip, struct vip_facts *facts)
{
    const enum refusal_code code = vip->report->refusal_code;
    const bool is_direct = facts->has_rules && vip->is_direct;
    const bool was_cut_off = vip->plan != NULL && vip->plan->service->is_direct &&
                             (code == REFUSAL_ROUTE || code == REFUSAL_NO_NETWORK);

    if (is_direct && was_cut_off && facts->has_interface) {
        flow_sync_restart(vip->vips->flow_sync);
    }
    facts->awaits_flows = is_direct && vip->vips->flow_sync->lacks_flows;
}

void vip_subjects_update(struct vip *vip, struct vip_facts *facts)
{
    struct vips *vips = vip->vips;

    vip->stage = facts->stage;
    vip->is_bgp = facts->is_bgp;
    vip->is_direct = catalog_record_is_direct(facts->record);
    queue_keep(&vips->reports->staged, &vip->report->in_staged, facts->stage != STAGE_NONE);
    vips->catalog.routes_changed |= vip_rules_count(vip, facts->record, facts->has_rules);
    update_flow_sync(vip, facts);
    update_floating(vip, facts);
    update_refusal(vip, facts);
    update_failover(vip, facts);
    update_conflict_check(vip, facts);
    if (facts->has_rules) {
        update_balancing(vip, facts);
    } else {
        vip_subjects_end_balancing(vip);
        tenants_report(vips->tenants, NULL, vip->findings);
    }
}
