#include "traffic/core/vips.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/core/vip_update.h"
#include "traffic/direct/dsr_backends.h"
#include "traffic/direct/target_places.h"
#include "traffic/failover/bonds.h"
#include "traffic/kernel/nat.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* How long the first commit waits for the first health probes (vips_recheck_health()). A usual
 * healthcheck.timeout of 2 s ends sooner, so a hung backend is found before it gets clients. */
#define HESITATION_US UINT64_C(3500000)

static void mark_all(struct vips *vips)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        vips_mark(vip);
    }
}

static void mark_bgp(struct vips *vips)
{
    if (vips->advertisements.uplinks == NULL) {
        return;
    }
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->advertisement.is_bgp) {
            vips_mark(vip);
        }
    }
}

/* Finds or adds the VIP of ADDRESS, and marks it for an update. */
static struct vip *touch(struct vips *vips, const struct ip *address)
{
    struct vip *vip = vips_find(vips, address);

    if (vip == NULL) {
        source_pools_give_up(vips, address);
        vip = vip_add(vips, address);
    }
    vips_mark(vip);
    return vip;
}

static void on_record_changed(void *data, const struct ip *address)
{
    touch(data, address);
}

static struct vip *adopt(struct vips *vips, const struct ip *address, const char *parent)
{
    struct vip *vip = touch(vips, address);

    vip->is_adopted = true;
    snprintf(vip->parent, sizeof vip->parent, "%s", parent);
    vip->conflict_check.usage = USAGE_SERVED;
    return vip;
}

static void on_adopted(void *data, const struct ip *address, const char *parent)
{
    struct vip *vip = adopt(data, address, parent);

    vip->advertisement.is_bgp = strcmp(parent, PLAN_PARENT_BGP) == 0;
}

static void on_adopted_source(void *data, const struct ip *address, const struct ip *source)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        source_pools_adopt(vip, source);
    }
}

static void adopt_rank(struct vip *vip, enum offer_rank rank)
{
    vip->vips->advertisements.n_offered += vip->advertisement.rank == OFFER_NONE;
    vip->advertisement.rank = rank;
}

/* Adopts the previous daemon's BGP offer of a whole subnet (SHOWN): its VIPs get the offer's rank.
 * ANCHOR, whose address stands for the subnet, is updated first, so that the offer is kept. */
static void adopt_route(struct vips *vips, struct vip *anchor, const struct exported_address *shown)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->advertisement.is_bgp && vip->advertisement.rank == OFFER_NONE &&
            ip_subnet_contains(&shown->subnet, &vip->address)) {
            adopt_rank(vip, shown->rank);
        }
    }
    queue_remove(&anchor->in_marked);
    queue_push(vips->marked.next, &anchor->in_marked);
}

/* True: keep SHOWN, a BGP offer that the previous daemon left, because its address is an adopted
 * BGP VIP or in the source pool of one. Without that daemon's rules, no VIP was adopted. */
static bool adopts_offer(void *data, const struct exported_address *shown)
{
    struct vips *vips = data;
    struct vip *vip = vips_find(vips, &shown->subnet.address);

    if (vip == NULL) {
        return source_pools_adopt_offer(vips, &shown->subnet.address);
    }
    if (!vip->advertisement.is_bgp) {
        return false;
    }
    adopt_rank(vip, shown->rank);
    if (shown->subnet.prefix < (vip->address.family == 4 ? 32 : 128)) {
        adopt_route(vips, vip, shown);
    }
    return true;
}

static void on_unfit(void *data, const struct ip *address)
{
    struct vips *vips = data;
    struct vip *vip = address == NULL ? NULL : vips_find(vips, address);

    if (address == NULL) {
        mark_bgp(vips);
    } else if (vip != NULL && vip->advertisement.is_bgp) {
        vips_mark(vip);
    }
}

static void on_neighbours(void *data)
{
    struct vips *vips = data;

    vips->catalog.routes_changed = true;
    mark_all(vips);
}

static void on_committed(void *data, uint64_t number, const char *failure)
{
    struct vips *vips = data;

    vips->has_news |= !vips->has_committed;
    vips->has_committed = true;
    vips->loaded_commit = number;
    if (number >= vips->after_move_commit) {
        vips->after_move_commit = 0;
    }
    if (strcmp(vips->failure, log_text_or_empty(failure)) != 0) {
        if (failure != NULL) {
            log_event(LOG_LEVEL_ERROR, "traffic", "The kernel refuses the rules",
                      LOG_TEXT("reason", failure));
        } else {
            log_event(LOG_LEVEL_INFO, "traffic", "The kernel has the rules");
        }
        snprintf(vips->failure, sizeof vips->failure, "%s", log_text_or_empty(failure));
        vips->has_news = true;
        mark_all(vips);
    }
    while (failure == NULL && !queue_empty(&vips->committed)) {
        struct vip *vip = queue_object(vips->committed.next, struct vip, in_commit);

        if (vip->commit > number) {
            break;
        }
        vip->commit = 0;
        queue_remove(&vip->in_commit);
        vips_mark(vip);
    }
}

static void on_refused(void *data, const struct ip *address, const char *reason)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        vip_set_kernel_refusal(vip, reason);
    }
}

static void on_drained(void *data, const struct ip *address, int64_t tag, size_t backend)
{
    struct vip *vip = vips_find(data, address);

    if (vip == NULL || vip->health == NULL || vip->health->version != tag ||
        backend >= vip->health->n_backends || copies_are_taking(vip)) {
        return;
    }
    vip->health->is_swept[backend] = true;
    if (!vip->health->service->is_direct) {
        health_set_drained(vip->health, backend);
        vips_mark(vip);
    }
}

static void on_diverted(void *data, const struct flow *flow)
{
    struct vip *vip = vips_find(data, &flow->address);

    if (vip != NULL && vip->health != NULL) {
        vip->n_diverted++;
        health_count_diverted(vip->health, nat_find_check(vip->health->service, flow));
    }
}

static void on_switched(void *data, const struct ip *address, uint32_t number)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        single_target_sync_note_switched(vip, number);
    }
}

static void on_interfaces(void *data)
{
    struct vips *vips = data;

    vips->catalog.routes_changed = true;
    target_routes_repeat(vips->target_routes);
    mark_all(vips);
}

static void on_yielded(void *data, const struct frame *frame)
{
    struct vips *vips = data;
    struct vip *vip = vips_find(vips, &frame->address);

    if (vip == NULL) {
        source_pools_on_yielded(vips, &frame->address);
        return;
    }
    assert(vip_is_answered(vip));
    forwarding_distrust_adopted(vips->forwarding);
    copies_note_rival(vip, 0); /* on_usage() may not get FRAME, as after a restart. */
    vip_failover_on_yielded(vip, frame);
    vips_mark(vip);
}

static void on_verification_changed(void *data, const struct ip *address, bool is_unverified)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL && is_unverified && vip->state >= VIP_HOLDER) {
        copies_note_doubt(data);
        vip->vips->failovers.n_doubts++;
    }
    if (vip != NULL) {
        vip_follow_link(vip, is_unverified);
    }
}

static void on_acd_changed(void *data, const struct ip *address)
{
    struct vip *owner =
        vips_find(data, address) != NULL ? NULL : source_pools_find_owner(data, address);

    touch(data, owner != NULL ? &owner->address : address);
}

static bool is_backend(void *data, const struct ip *address, const struct mac *mac)
{
    return dsr_backends_have_mac(vips_find(data, address), mac);
}

static bool is_listen_address(void *data, const struct ip *address)
{
    return vips_find(data, address) != NULL || source_pools_find_owner(data, address) != NULL;
}

static void on_announcing(void *data, const struct ip *address)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        floats_on_announcing(vip);
        source_pools_on_announcing(vip);
    }
}

static void on_usage(void *data, const struct frame *frame)
{
    struct vips *vips = data;
    struct vip *vip = vips_find(vips, &frame->address);

    if (vip == NULL || (vip->advertisement.is_bgp && frame->kind != FRAME_FAILURE_REPORT)) {
        return;
    }
    if (frame->kind == FRAME_FAILURE_REPORT || frame->kind == FRAME_ROUTER_REPORT) {
        if (vips->on_report != NULL) {
            vips->on_report(vips->report_data, vip, frame);
        }
        return;
    }
    if (frame->kind == FRAME_MOVE_REPORT) {
        reactions_hear(vip, frame);
        return;
    }
    if (frame->kind == FRAME_SINGLE_TARGET) {
        single_target_sync_hear(vip, frame);
        return;
    }
    if (frame->kind == FRAME_HANDOVER) {
        vip_failover_on_handover(vip, frame);
        return;
    }
    if (frame->kind == FRAME_CHALLENGE) {
        copies_note_rival(vip, liveness_id_of(frame));
        return;
    }
    if (frame->kind == FRAME_CLAIM) {
        copies_note_claim(vip, liveness_id_of(frame));
    }
    if (handover_is_granted(vip, frame)) {
        vip_failover_on_handover_taken(vip, frame);
        vips_mark(vip);
    } else if (vip_failover_on_usage(vip, frame)) {
        vips_mark(vip);
    }
    if (!vip_is_answered(vip) && (!vip->is_assigned || vip->state == VIP_YIELDED)) {
        const bool was_held_back = vip_is_held_back(vip);

        conflict_check_hear(&vip->conflict_check, frame);
        if (vip_is_held_back(vip) != was_held_back) {
            vips_mark(vip);
        }
    }
}

static void on_member(void *data, uint64_t member_id)
{
    copies_note_member(data, member_id);
}

static void on_silence(void *data)
{
    ((struct vips *)data)->failovers.has_silence = true;
}

static void on_reunion(void *data)
{
    ((struct vips *)data)->failovers.n_doubts++;
}

static void commit(struct vips *vips)
{
    uint64_t number = forwarding_commit(vips->forwarding);

    QUEUE_FOR_EACH(struct vip, i, &vips->uncommitted, in_commit) {
        i->commit = number;
    }
    queue_move(&vips->committed, &vips->uncommitted);
    vips->after_move_commit = MIN(vips->after_move_commit, number);
    vips->last_commit = number;
    vips->needs_commit = false;
}

static void note_bgp(void *data, const struct route *route)
{
    *(bool *)data |= route->is_bgp != 0;
}

static int follow_uplinks(struct vips *vips, struct error *error)
{
    struct uplinks **uplinks = &vips->advertisements.uplinks;
    bool has_bgp = false;

    catalog_visit_routes(&vips->catalog, note_bgp, &has_bgp);
    if (!has_bgp) {
        uplinks_close(*uplinks);
        *uplinks = NULL;
    }
    return has_bgp && *uplinks == NULL ? uplinks_open(vips->loop, link_get_interfaces(vips->link),
                                                      on_neighbours, vips, uplinks, error)
                                       : ERROR_NONE;
}

/* Tells forwarding.h which bridges and interfaces need hooks. Visits every VIP. */
static void find_bridges(struct vips *vips)
{
    struct entrances entrances = {0};

    vips->bridges = (struct bridges){0};
    routes_find_bridges(&vips->routes, vips->link, vips->advertisements.uplinks, &vips->bridges);
    routes_find_entrances(&vips->routes, vips->link, vips->advertisements.uplinks, &entrances);
    HASH_TABLE_FOR_EACH(const struct vip, i, &vips->table, entry) {
        if (i->health != NULL) {
            target_places_find_bridges(i->plan, vips->link, &entrances, &vips->bridges);
        }
    }
    forwarding_set_entrances(vips->forwarding, &entrances);
    forwarding_set_bridges(vips->forwarding, &vips->bridges);
}

static void follow_own_forwarding(struct vips *vips)
{
    struct own_forwarding_terms terms = vips->own_forwarding;

    terms.has_ipv4 &= vips->n_ipv4_nat > 0;
    if (vips->n_ipv6_nat == 0 || !vips_forward_themselves(vips, 6)) {
        terms.ipv6 = OWN_IPV6_NONE;
    }
    forwarding_follow_interfaces(vips->forwarding, link_get_interfaces(vips->link), &terms);
}

static int check_routes(struct vips *vips, struct error *error)
{
    const bool has_unforwarded = vips->n_direct + vips->n_floating > 0;
    struct entrances parents = {0};
    bool has_changed;
    int rv = follow_uplinks(vips, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    vips->liveness.extra_failover_ms = catalog_get_extra_failover_ms(&vips->catalog);
    link_set_extra_failover_ms(vips->link, vips->liveness.extra_failover_ms);
    link_excuse_forwarding(vips->link, has_unforwarded || vips_forward_themselves(vips, 4),
                           has_unforwarded || vips_forward_themselves(vips, 6));
    has_changed = routes_check(&vips->routes, &vips->catalog, vips->link,
                               vips->advertisements.uplinks, vips->protected_addresses);
    routes_find_parents(&vips->routes, vips->link, vips->advertisements.uplinks, &parents);
    bonds_check(vips->findings, vips->link, &parents);
    advertisement_check_uplinks(vips);
    /* find_bridges() is slow, so call it only if a route or an interface has changed. */
    if (vips->catalog.routes_changed || has_changed) {
        find_bridges(vips);
        follow_own_forwarding(vips);
    }
    vips->catalog.routes_changed = false;
    vips->has_news = true;
    if (has_changed) {
        mark_all(vips);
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
    const size_t *counts = vips->states.counts;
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

static bool hesitates(struct vips *vips)
{
    if (vips->hesitates_us != 0 && clock_monotonic_us() < vips->hesitates_us) {
        HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
            if (vip->health != NULL && health_awaits_probes(vip->health)) {
                return true;
            }
        }
    }
    vips->hesitates_us = 0;
    return false;
}

/* Stops balancing the addresses that this node has given up, once their time is over. A stopping
 * daemon does so at once, because the next daemon would adopt those addresses. */
static void end_after_move(struct vips *vips)
{
    while (!queue_empty(&vips->after_move)) {
        struct vip *vip = queue_object(vips->after_move.next, struct vip, in_after_move);

        if (vip->balances_until_us > clock_monotonic_us() && !vips->is_stopping) {
            return;
        }
        queue_remove(&vip->in_after_move);
        vips->after_move_commit = UINT64_MAX;
        vips_mark(vip);
    }
}

int vips_settle(struct vips *vips, struct error *error)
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
    if (vips->gateways.has_changed) {
        vips->gateways.has_changed = false;
        gateway_reach_check_host(vips);
        mark_all(vips);
    }
    single_target_sync_prepare(vips);
    update_marked(vips);
    if (advertisement_review(vips)) {
        mark_bgp(vips);
    }
    update_marked(vips);
    vip_failover_grant(vips);
    update_marked(vips);
    vip_failover_take(vips);
    update_marked(vips);
    floats_settle(vips);
    update_marked(vips);
    vip_subnets_settle(&vips->subnets);
    reactions_settle(vips);
    handovers_settle(vips);
    /* If the updated VIPs need rules on further interfaces, find those before the commit. */
    if ((vips->catalog.routes_changed || vips->routes.hellos_changed) &&
        check_routes(vips, error) != ERROR_NONE) {
        return (int)error->code;
    }
    update_marked(vips);
    end_after_move(vips);
    update_marked(vips);
    ties_tell_faults(vips);
    offers_apply(vips->advertisements.offers);
    if (vips->needs_commit && !hesitates(vips)) {
        commit(vips);
    }
    if (vips_count_answered(vips) != vips->n_logged) {
        vips->has_news = true;
        log_event(LOG_LEVEL_INFO, "traffic", "Holding addresses",
                  LOG_INTEGER("addresses", vips_count_answered(vips)),
                  LOG_INTEGER("before", vips->n_logged));
        vips->n_logged = vips_count_answered(vips);
    }
    update_speaker(vips);
    single_target_sync_settle(vips);
    liveness_settle(&vips->liveness, vips->link);
    return ERROR_NONE;
}

void vips_recheck_health(struct vips *vips)
{
    vips->rechecks_health = true;
    vips->hesitates_us = clock_monotonic_us() + HESITATION_US;
}

void vips_set_member(struct vips *vips, uint64_t member_id)
{
    if (member_id != vips->member_id) {
        vips->member_id = member_id;
        mark_all(vips);
    }
}

void vips_note_flows(struct vips *vips)
{
    vips->lacks_flows = false;
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->awaits_flows) {
            vips_mark(vip);
        }
    }
}

void vips_set_evacuated(struct vips *vips, bool is_evacuated)
{
    if (is_evacuated != vips->is_evacuated) {
        vips->is_evacuated = is_evacuated;
        mark_bgp(vips);
    }
}

void vips_leave(struct vips *vips)
{
    vips->is_leaving = true;
    vips->has_news = true;
    mark_bgp(vips);
}

void vips_confirm(struct vips *vips, uint64_t until_us)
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
    QUEUE_FOR_EACH_POP(struct vip, vip, &vips->waiting, in_waiting) {
        vips_mark(vip);
    }
}

int vips_open(struct vips *vips, uv_loop_t *loop, struct error *error)
{
    const struct forwarding_options forwarding = {.loop = loop,
                                                  .data = vips,
                                                  .on_adopted = on_adopted,
                                                  .on_committed = on_committed,
                                                  .on_refused = on_refused,
                                                  .on_drained = on_drained,
                                                  .on_diverted = on_diverted,
                                                  .on_switched = on_switched,
                                                  .on_adopted_source = on_adopted_source};
    const struct link_options link = {.loop = loop,
                                      .data = vips,
                                      .gateways = &vips->gateways,
                                      .on_interfaces = on_interfaces,
                                      .on_yielded = on_yielded,
                                      .on_verification_changed = on_verification_changed,
                                      .on_acd_changed = on_acd_changed,
                                      .on_usage = on_usage,
                                      .on_silence = on_silence,
                                      .on_reunion = on_reunion,
                                      .on_member = on_member,
                                      .on_announcing = on_announcing,
                                      .is_backend = is_backend,
                                      .is_listen_address = is_listen_address};
    int rv;

    /* NEEDS_COMMIT starts true, so the previous daemon's rules go even if there are no records. */
    *vips = (struct vips){.catalog = {.data = vips, .on_changed = on_record_changed},
                          .gateways = {.data = vips,
                                       .find_route = gateway_reach_find_route,
                                       .has_served = gateway_reach_has_served},
                          .advertisements.started_us = clock_monotonic_us(),
                          .findings = findings_new(on_unfit, vips),
                          .loop = loop,
                          .needs_commit = true};
    queue_init(&vips->advertisements.exceptions);
    queue_init(&vips->advertisements.missing_backends);
    queue_init(&vips->advertisements.grace_periods);
    queue_init(&vips->advertisements.outages);
    handovers_init(&vips->handovers);
    floats_init(&vips->floats);
    vip_subnets_init(&vips->subnets);
    single_target_sync_init(&vips->single_targets);
    queue_init(&vips->reactions.all);
    queue_init(&vips->refused);
    queue_init(&vips->staged);
    queue_init(&vips->reports);
    queue_init(&vips->marked);
    queue_init(&vips->uncommitted);
    queue_init(&vips->committed);
    queue_init(&vips->yielded);
    queue_init(&vips->waiting);
    queue_init(&vips->after_move);
    queue_init(&vips->adapted);
    rv = forwarding_open(&forwarding, &vips->forwarding, error);
    rv = rv != ERROR_NONE ? rv : link_open(&link, &vips->link, error);
    rv = rv != ERROR_NONE ? rv
                          : protected_addresses_open(loop, on_neighbours, vips,
                                                     &vips->protected_addresses, error);
    rv = rv != ERROR_NONE ? rv : floats_adopt(vips, adopt, error);
    rv = rv != ERROR_NONE ? rv : vip_subnets_adopt(&vips->subnets, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    offers_open(loop, adopts_offer, vips, &vips->advertisements.offers);
    vips->prober = prober_open(loop);
    rv = target_routes_open(loop, vips->link, vips->prober, &vips->target_routes, error);
    rv = rv != ERROR_NONE ? rv : host_path_open(loop, vips, &vips->host_path, error);
    rv = rv != ERROR_NONE ? rv : second_try_open(vips, &vips->second_try, error);
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (rv == ERROR_NONE && !vip->advertisement.is_bgp) {
            vip_resume(vip);
        }
    }
    vips->n_logged = vips_count_answered(vips);
    return rv;
}

/* Nothing to do: each module frees itself while the loop runs to its end. */
static void on_closed(void *data)
{
    (void)data;
}

void vips_part(struct vips *vips)
{
    floats_part(vips);
    vip_subnets_part(&vips->subnets, vips->is_leaving);
    offers_close(vips->advertisements.offers, vips->is_leaving);
    vips->advertisements.offers = NULL;
}

void vips_close(struct vips *vips)
{
    vips_part(vips);
    uplinks_close(vips->advertisements.uplinks);
    protected_addresses_close(vips->protected_addresses);
    HASH_TABLE_FOR_EACH_SAFE(struct vip, vip, &vips->table, entry) {
        vip_remove(vip);
    }
    hash_table_close(&vips->table);
    hash_table_close(&vips->source_addresses);
    aggregates_close(&vips->advertisements.aggregates);
    findings_free(vips->findings);
    liveness_close(&vips->liveness);
    routes_close(&vips->routes);
    tenants_close(&vips->tenants);
    single_target_sync_close(&vips->single_targets);
    catalog_close(&vips->catalog);
    target_routes_close(vips->target_routes);
    second_try_close(vips->second_try);
    if (vips->host_path != NULL) {
        host_path_close(vips->host_path);
    }
    if (vips->prober != NULL) {
        prober_close(vips->prober, on_closed, NULL);
    }
    if (vips->link != NULL) {
        link_close(vips->link, on_closed, NULL);
    }
    gateway_reach_close(vips);
    if (vips->forwarding != NULL) {
        forwarding_close(vips->forwarding, on_closed, NULL);
    }
}
