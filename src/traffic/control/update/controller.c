#include "traffic/control/update/controller.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/balance/single_target_sync.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/bonds.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/floating/vip_subnets.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/reactions/second_try.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/tenants/tenants.h"
#include "traffic/control/update/events.h"
#include "traffic/control/update/vip_update.h"
#include "traffic/control/vip/flow_sync.h"
#include "traffic/control/vip/report_lists.h"
#include "traffic/control/vip/vip_rules.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static void note_bgp(void *data, const struct route *route)
{
    *(bool *)data |= route->is_bgp != 0;
}

static int follow_uplinks(struct vips *vips, struct error *error)
{
    struct uplinks **uplinks = &vips->routes.uplinks;
    bool has_bgp = false;

    catalog_visit_routes(&vips->catalog, note_bgp, &has_bgp);
    if (!has_bgp) {
        uplinks_close(*uplinks);
        *uplinks = NULL;
    }
    return has_bgp && *uplinks == NULL ? uplinks_open(vips->loop, link_get_interfaces(vips->link),
                                                      events_on_neighbours, vips, uplinks, error)
                                       : ERROR_NONE;
}

static void follow_own_forwarding(struct vips *vips)
{
    struct own_forwarding_terms terms = vips->options.own_forwarding;

    terms.has_ipv4 &= vips->rules->n_of_kind[KIND_IPV4_NAT] > 0;
    if (vips->rules->n_of_kind[KIND_IPV6_NAT] == 0 || !vips_forward_themselves(vips, 6)) {
        terms.ipv6 = OWN_IPV6_NONE;
    }
    forwarding_follow_interfaces(vips->forwarding, link_get_interfaces(vips->link), &terms);
}

static int check_routes(struct vips *vips, struct error *error)
{
    const bool has_unforwarded =
        vips->rules->n_of_kind[KIND_DIRECT] + vips->rules->n_of_kind[KIND_FLOATING] > 0;
    struct entrances parents = {0};
    bool has_changed;
    int rv = follow_uplinks(vips, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    vips->failovers->liveness.extra_failover_ms = catalog_get_extra_failover_ms(&vips->catalog);
    link_set_extra_failover_ms(vips->link, vips->failovers->liveness.extra_failover_ms);
    link_excuse_forwarding(vips->link, has_unforwarded || vips_forward_themselves(vips, 4),
                           has_unforwarded || vips_forward_themselves(vips, 6));
    vips->routes.needs_hellos = advertisements_need_hellos(vips->advertisements);
    has_changed =
        routes_check(&vips->routes, &vips->catalog, vips->link, vips->protected_addresses);
    routes_find_parents(&vips->routes, vips->link, &parents);
    bonds_check(vips->findings, vips->link, &parents);
    advertisement_check_uplinks(vips);
    /* The search is slow, so make it only if a route or an interface has changed. */
    if (vips->catalog.routes_changed || has_changed) {
        node_rules_find_interfaces(vips);
        follow_own_forwarding(vips);
    }
    vips->catalog.routes_changed = false;
    vips->has_news = true;
    if (has_changed) {
        vips_mark_all(vips);
    }
    return ERROR_NONE;
}

static void update_marked(struct vips *vips)
{
    QUEUE_FOR_EACH_POP(struct vip, vip, &vips->marked, in_marked) {
        vip_update(vip);
    }
}

static void update_speaker(const struct vips *vips)
{
    const size_t *counts = vips->n_in_state;
    const struct speaker speaker = {
        /* HISTORY is the database's id. Send 0 if the database never had a network. Other daemons
         * would otherwise take it for a restored one, and believe their addresses deleted. */
        .history = vips->catalog.has_had_network ? vips->catalog.history : 0,
        .member_id = vips->member_id,
        .revision = (uint64_t)vips->catalog.revision,
        .whole_revision = (uint64_t)vips->catalog.whole_revision,
        .is_failing =
            counts[VIP_FAULT] + counts[VIP_PROBING] > 0 || findings_fail_clients(vips->findings),
        .is_willing = vips_is_willing(vips),
        .is_stopping = vips->is_stopping,
        .has_backends = advertisement_has_backends(vips),
    };

    link_set_speaker(vips->link, &speaker);
}

static void log_answered(struct vips *vips)
{
    const size_t n = vips_count_answered(vips);

    if (n != vips->reports->n_logged) {
        vips->has_news = true;
        log_event(LOG_LEVEL_INFO, "traffic", "Holding addresses", LOG_INTEGER("addresses", n),
                  LOG_INTEGER("before", vips->reports->n_logged));
        vips->reports->n_logged = n;
    }
}

/* Lets the subjects take the decisions that concern several VIPs. Each needs all VIPs up to date. */
static void review(struct vips *vips)
{
    struct gateway_reach *gateway_reach = &vips->failovers->gateway_reach;

    if (gateway_reach->gateways.has_changed) {
        gateway_reach->gateways.has_changed = false;
        gateway_reach_check_host(gateway_reach);
        vips_mark_all(vips);
    }
    ties_follow_records(vips);
    update_marked(vips);
    if (advertisement_review(vips)) {
        events_mark_bgp(vips);
    }
    update_marked(vips);
    vip_failover_grant(vips);
    update_marked(vips);
    vip_failover_take(vips);
    update_marked(vips);
    floats_settle(vips);
    update_marked(vips);
    vip_subnets_settle(vips->subnets);
    reactions_settle(vips);
    handovers_settle(&vips->failovers->handovers);
}

int controller_settle(struct vips *vips, struct error *error)
{
    if (!vips->catalog.is_loaded) {
        floats_settle(vips);
        advertisement_review_adopted(vips);
        update_speaker(vips);
        return ERROR_NONE;
    }
    if (vips->catalog.routes_changed && check_routes(vips, error) != ERROR_NONE) {
        return (int)error->code;
    }
    review(vips);
    /* If the updated VIPs need rules or hellos on further interfaces, find those before the commit. */
    if ((vips->catalog.routes_changed ||
         vips->routes.needs_hellos != advertisements_need_hellos(vips->advertisements)) &&
        check_routes(vips, error) != ERROR_NONE) {
        return (int)error->code;
    }
    update_marked(vips);
    node_rules_end_moves(vips);
    update_marked(vips);
    ties_tell_faults(vips);
    offers_apply(vips->advertisements->offers);
    node_rules_commit(vips);
    log_answered(vips);
    update_speaker(vips);
    single_target_sync_settle(vips);
    liveness_settle(&vips->failovers->liveness, vips->link);
    return ERROR_NONE;
}

void controller_recheck_health(struct vips *vips)
{
    vips->rechecks_health = true;
    node_rules_hesitate(vips->rules);
}

void controller_set_member(struct vips *vips, uint64_t member_id)
{
    if (member_id != vips->member_id) {
        vips->member_id = member_id;
        vips_mark_all(vips);
    }
}

void controller_set_evacuated(struct vips *vips, bool is_evacuated)
{
    if (is_evacuated != vips->is_evacuated) {
        vips->is_evacuated = is_evacuated;
        events_mark_bgp(vips);
    }
}

void controller_leave(struct vips *vips)
{
    vips->is_leaving = true;
    vips->has_news = true;
    events_mark_bgp(vips);
}

void controller_confirm(struct vips *vips, uint64_t until_us)
{
    bool was_confirmed = link_is_confirmed(vips->link);

    assert(vips->catalog.is_loaded && vips->member_id != 0 && queue_empty(&vips->marked));
    vips->rechecks_health = false;
    if (!was_confirmed && link_get_confirmed_until_us(vips->link) != 0) {
        copies_note_doubt(vips);
        vip_failover_note_gap(vips);
    }
    link_confirm(vips->link, until_us);
    vip_failover_confirm(vips, until_us, was_confirmed);
    QUEUE_FOR_EACH_POP(struct report_entry, entry, &vips->reports->waiting, in_waiting) {
        vips_mark(entry->vip);
    }
}

int controller_open(struct vips *vips, uv_loop_t *loop, const struct host_view *host,
                    struct error *error)
{
    int rv;

    memset(vips, 0, sizeof *vips);
    vips->loop = loop;
    vips->host = *host;
    queue_init(&vips->marked);
    vips->rules = node_rules_new();
    vips->reports = report_lists_new();
    vips->tenants = tenants_new(vips);
    vips->flow_sync = xcalloc(1, sizeof *vips->flow_sync);
    vips->advertisements = advertisements_new();
    vips->source_pools = source_pools_new();
    vips->floats = floats_new();
    vips->subnets = vip_subnets_new();
    vips->failovers = vip_failovers_new(vips);
    vips->single_targets = single_target_sync_new();
    vips->reactions = reactions_new();
    rv = events_open(vips, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    vips->prober = prober_open(loop);
    rv = target_routes_open(loop, vips->link, vips->prober, &vips->target_routes, error);
    rv = rv != ERROR_NONE ? rv : second_try_open(vips, &vips->second_try, error);
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (rv == ERROR_NONE && !vip->is_bgp) {
            vip->is_assigned = true;
            vips->reports->n_assigned++;
            answers_resume(vip);
        }
    }
    vips->reports->n_logged = vips_count_answered(vips);
    return rv;
}

void controller_part(struct vips *vips)
{
    if (vips->link == NULL) {
        return; /* The subjects may be missing, and have nothing in the kernel. */
    }
    floats_part(vips);
    vip_subnets_part(vips->subnets, vips->is_leaving);
    offers_close(vips->advertisements->offers, vips->is_leaving);
    vips->advertisements->offers = NULL;
}

void controller_close(struct vips *vips)
{
    controller_part(vips);
    uplinks_close(vips->routes.uplinks);
    protected_addresses_close(vips->protected_addresses);
    HASH_TABLE_FOR_EACH_SAFE(struct vip, vip, &vips->table, entry) {
        vip_remove(vip);
    }
    hash_table_close(&vips->table);
    findings_free(vips->findings);
    routes_close(&vips->routes);
    catalog_close(&vips->catalog);
    target_routes_close(vips->target_routes);
    second_try_close(vips->second_try);
    if (vips->prober != NULL) {
        prober_close(vips->prober);
    }
    if (vips->link != NULL) {
        link_close(vips->link);
    }
    if (vips->forwarding != NULL) {
        forwarding_close(vips->forwarding);
    }
}

void controller_free(struct vips *vips)
{
    free(vips->reactions);
    single_target_sync_free(vips->single_targets);
    vip_failovers_free(vips->failovers);
    vip_subnets_free(vips->subnets);
    free(vips->floats);
    source_pools_free(vips->source_pools);
    advertisements_free(vips->advertisements);
    free(vips->flow_sync);
    tenants_free(vips->tenants);
    free(vips->reports);
    free(vips->rules);
}
