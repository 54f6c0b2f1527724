#include "traffic/control/bgp/advertisement.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "rules/traffic/offer.h"
#include "traffic/control/health/open_ports.h"
#include "traffic/control/vip/vip_rules.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A node is stale after this time without confirmation. It outlasts an election or a restart. */
#define STALE_AFTER_US UINT64_C(10000000)

/* The longest expected time from another node's failed probe until this node learns of it. */
#define REPORT_MS    1000
#define GRACE_MAX_MS 11000

enum fitness {
    FITNESS_DOWN, /* This node reaches no backend, but another node does. */
    FITNESS_NONE,
    FITNESS_PARTIAL, /* Some ports work here, but one is down only on this node. */
    FITNESS_FULL,    /* No node is known to serve the address better. */
};

/* The reason for an offer's rank. choose_state() takes the first that applies. */
enum offer_state {
    OFFER_STATE_REFUSED,     /* The node can't serve the address, or its network has no BGP. */
    OFFER_STATE_PENDING,     /* No offer until a lease is answered and the kernel is ready. */
    OFFER_STATE_ADOPTED,     /* No lease is answered yet, so the last run's rank stays. */
    OFFER_STATE_WITHHELD,    /* Clients would fail here, or the node should get no clients. */
    OFFER_STATE_LAST_RESORT, /* The rank is standby, as another node may serve better. */
    OFFER_STATE_USUAL,
};

struct advertisements *advertisements_new(void)
{
    struct advertisements *all = xcalloc(1, sizeof *all);

    all->started_us = clock_monotonic_us();
    queue_init(&all->exceptions);
    queue_init(&all->missing_backends);
    queue_init(&all->grace_periods);
    queue_init(&all->outages);
    return all;
}

void advertisements_free(struct advertisements *all)
{
    if (all != NULL) {
        aggregates_close(&all->aggregates);
        free(all);
    }
}

static struct advertisement *get(struct vip *vip)
{
    if (vip->advertisement == NULL) {
        vip->advertisement = xcalloc(1, sizeof *vip->advertisement);
        vip->advertisement->vip = vip;
        queue_init(&vip->advertisement->in_exceptions);
        queue_init(&vip->advertisement->in_grace_periods);
        queue_init(&vip->advertisement->outage.link);
        queue_init(&vip->advertisement->missing_backends.link);
    }
    return vip->advertisement;
}

void advertisement_adopt(struct vip *vip, enum offer_rank rank)
{
    vip->vips->advertisements->n_offered += get(vip)->rank == OFFER_NONE;
    vip->advertisement->rank = rank;
}

static bool is_stale(const struct vips *vips)
{
    return vips->advertisements->records != RECORDS_CURRENT;
}

static bool is_withdrawn(const struct vip *vip)
{
    return vip->advertisement->withdrawal == WITHDRAWAL_DONE;
}

static bool is_willing(const struct vips *vips)
{
    return !vips->is_evacuated && !vips->is_leaving;
}

static enum offer_rank get_usual_rank(const struct vip *vip, const struct catalog_record *record)
{
    return offer_usual_rank((struct offer_facts){.is_holder = vip->is_assigned,
                                                 .is_direct = catalog_record_is_direct(record),
                                                 .is_willing = is_willing(vip->vips),
                                                 .is_stale = is_stale(vip->vips)});
}

static bool has_online_target(const struct health *health)
{
    for (size_t i = 0; i < health->service->n_checks; i++) {
        if (health_get_status(health, i) == CHECK_ONLINE) {
            return true;
        }
    }
    return false;
}

/* If a port of VIP is down here, returns a check that fails here but not in the holder's stored
 * results: another node may then serve better. Otherwise NULL. A confirmed holder always gets NULL,
 * because it reports the port to the leader, which moves the address if that helps. */
static const struct service_check *find_own_failure(const struct vip *vip,
                                                    const struct catalog_record *record)
{
    const struct finding *port = findings_get(vip->findings, FINDING_PORT);

    return port == NULL || port->severity == FINDING_WARNING ||
                   (vip->is_assigned && link_is_confirmed(vip->vips->link))
               ? NULL
               : health_find_dissent(vip->health, record, CHECK_OFFLINE);
}

/* True: VIP's whole route has a NAT address, whose connections a change of rank would reset. */
static bool shares_rank_with_nat(const struct vip *vip, const struct catalog_record *record)
{
    const struct aggregate *aggregate = vip->advertisement->in_aggregate.aggregate;

    return record != NULL && record->is_whole &&
           (vip->rules->kinds[KIND_BGP_NAT] || (aggregate != NULL && aggregate->n_nat > 0));
}

static struct advertisement *get_in_grace_period(const struct queue *link)
{
    return queue_object(link, struct advertisement, in_grace_periods);
}

/* Starts VIP's grace period when a port is down only on this node, and ends it otherwise. The rank
 * stays meanwhile: if the holder finds the port down too, no node is better. RECORD may be NULL. */
static void update_grace_period(struct vip *vip, const struct catalog_record *record)
{
    struct advertisement *own = vip->advertisement;
    struct vips *vips = vip->vips;
    struct queue *all = &vips->advertisements->grace_periods;
    const struct service_check *check =
        record != NULL && record->is_whole ? find_own_failure(vip, record) : NULL;

    if (check == NULL) {
        own->grace_end_us = 0;
        queue_remove(&own->in_grace_periods);
    } else if (own->grace_end_us == 0 &&
               (own->rank != get_usual_rank(vip, record) || !shares_rank_with_nat(vip, record))) {
        own->grace_end_us = clock_monotonic_us();
    } else if (own->grace_end_us == 0) {
        uint32_t interval_ms =
            prober_get_interval_ms(vips->prober, &vip->health->service->settings[check->settings]);
        struct queue *later = all;

        own->grace_end_us =
            clock_monotonic_us() + MIN(interval_ms + REPORT_MS, GRACE_MAX_MS) * UINT64_C(1000);
        while (later->previous != all &&
               get_in_grace_period(later->previous)->grace_end_us > own->grace_end_us) {
            later = later->previous;
        }
        queue_push(later, &own->in_grace_periods);
    }
}

static bool lacks_port(const struct vip *vip, const struct catalog_record *record)
{
    return find_own_failure(vip, record) != NULL &&
           queue_empty(&vip->advertisement->in_grace_periods);
}

/* Returns how much later than this node another node may notice that VIP's backends are dead. */
static uint64_t get_outage_wait_ms(const struct vip *vip)
{
    const struct service *service = vip->health->service;
    uint64_t wait_ms = GRACE_MAX_MS;

    for (size_t i = 0; i < service->n_checks; i++) {
        const struct check_settings *settings = &service->settings[service->checks[i].settings];
        uint64_t interval_ms = prober_get_interval_ms(vip->vips->prober, settings);
        uint32_t timeout_ms = settings->prompt_ms > 0 ? settings->prompt_ms : settings->timeout_ms;

        wait_ms = MAX(wait_ms, interval_ms + timeout_ms + REPORT_MS);
    }
    return wait_ms;
}

/* Tracks whether VIP has no usable backend here. RECORD is NULL unless the node serves it. */
static void update_outage(struct vip *vip, const struct catalog_record *record)
{
    struct outage *outage = &vip->advertisement->outage;

    if (record == NULL || record->service->n_checks == 0 || !open_ports_are_none(vip->plan)) {
        queue_remove(&outage->link);
        outage->better_us = 0;
        outage->gives_way = false;
        return;
    }
    outage->revision = (uint64_t)record->revision;
    outage->wait_ms = get_outage_wait_ms(vip);
    if (queue_empty(&outage->link)) {
        queue_push(&vip->vips->advertisements->outages, &outage->link);
    }
}

/* Ends the offer of each VIP that has no usable backend here, if another node without a leader has
 * reported usable backends for outage.wait_ms. That node's probes would have failed by then if the
 * backends were down for all nodes. */
static void review_outages(struct vips *vips)
{
    struct advertisements *all = vips->advertisements;
    bool has_any = !queue_empty(&all->outages);
    uint64_t before = all->serving_revision;
    uint64_t now_us = clock_monotonic_us();

    all->serving_revision =
        has_any
            ? segments_survey(link_get_segments(vips->link), vips->catalog.history).serving_revision
            : 0;
    if (before == 0 && all->serving_revision == 0) {
        return;
    }
    QUEUE_FOR_EACH(struct advertisement, own, &all->outages, outage.link) {
        struct outage *outage = &own->outage;
        bool gives_way;

        if (all->serving_revision < MAX(outage->revision, 1)) {
            outage->better_us = 0;
        } else if (outage->better_us == 0) {
            outage->better_us = now_us;
        }
        gives_way = outage->better_us != 0 && now_us >= outage->better_us + outage->wait_ms * 1000;
        if (gives_way != outage->gives_way) {
            outage->gives_way = gives_way;
            vips_mark(own->vip);
        }
    }
}

bool advertisement_has_backends(const struct vips *vips)
{
    const struct advertisements *all = vips->advertisements;

    return vips->catalog.is_loaded && all->n_offered > 0 && queue_empty(&all->outages) &&
           all->n_unserved == 0 && vips->routes.uplinks != NULL &&
           !uplinks_lack_peering(vips->routes.uplinks);
}

/* Returns how well this node serves VIP. Failed backends matter only if a whole port is down. A
 * finding about the whole node, such as a full conntrack table, matters only with NAT. */
static enum fitness judge(const struct vip *vip, const struct catalog_record *record)
{
    const struct vips *vips = vip->vips;

    /* Only other nodes reach backends. End the offer, as even a standby would attract clients. */
    if ((vip->reach.is_cut_from_all && is_stale(vips)) || vip->advertisement->outage.gives_way) {
        return FITNESS_DOWN;
    }
    if (findings_are_unfit_except(vip->findings, FINDING_BACKENDS) ||
        (findings_are_unfit_except(vips->findings, FINDING_BACKENDS) &&
         !record->service->is_direct) ||
        vip->reach.is_cut) {
        return FITNESS_NONE;
    }
    if (!lacks_port(vip, record)) {
        return FITNESS_FULL;
    }
    return has_online_target(vip->health) ? FITNESS_PARTIAL : FITNESS_DOWN;
}

/* True: FRR can't announce the offer, because the address is also on the loopback interface. */
static bool is_hidden(const struct vip *vip, const struct catalog_record *record)
{
    const struct vips *vips = vip->vips;

    return record != NULL && !record->is_whole && vips->routes.uplinks != NULL &&
           uplinks_have_frr(vips->routes.uplinks) && link_is_on_loopback(vips->link, &vip->address);
}

/* Sets IS_CUT_OFF if the node is stale and a link to VIP's backends is dead. The flag stays until a
 * leader confirms the node: the lower rank sends clients away, so the fault may no longer show. */
static void update_cut_off(struct vip *vip)
{
    const struct advertisements *all = vip->vips->advertisements;

    if (!is_stale(vip->vips)) {
        vip->advertisement->is_cut_off = false;
    } else if (!vip->advertisement->is_cut_off && all->n_dead_links > 0) {
        vip->advertisement->is_cut_off =
            target_routes_cross_dead_link(vip->vips->target_routes, &vip->reach.service_routes);
    }
}

/* Decides how VIP is offered. An unfit holder still offers, because the other nodes may have the
 * same fault. RECORD is NULL unless the node serves it. */
static enum offer_state choose_state(const struct vip *vip, const struct catalog_record *record,
                                     bool is_ready)
{
    bool has_lease = vip->vips->member_id != 0;
    bool wants = is_willing(vip->vips);
    enum fitness fitness;

    if (record == NULL) {
        return OFFER_STATE_REFUSED;
    }
    if (vip->advertisement->rank == OFFER_NONE && (!has_lease || !is_ready)) {
        return OFFER_STATE_PENDING;
    }
    if (!has_lease) {
        return OFFER_STATE_ADOPTED;
    }
    fitness = judge(vip, record);
    if (fitness == FITNESS_DOWN || is_withdrawn(vip) || is_hidden(vip, record) ||
        (!vip->is_assigned && (!wants || fitness == FITNESS_NONE))) {
        return OFFER_STATE_WITHHELD;
    }
    /* A holder without health checks can't see its backends fail, so a dead link lowers it too. */
    if (fitness != FITNESS_FULL || (!wants && record->service->is_direct) ||
        (vip->is_assigned && record->service->n_checks == 0 && vip->advertisement->is_cut_off)) {
        return OFFER_STATE_LAST_RESORT;
    }
    return OFFER_STATE_USUAL;
}

/* Counts VIP in N_UNSERVED if it has health checks and this node can't serve it. Unless that is 0,
 * the node reports no usable backends, so no other node gives way to it. RECORD may be NULL. */
static void count_unserved(struct vip *vip, const struct catalog_record *record,
                           enum offer_state state)
{
    struct advertisements *all = vip->vips->advertisements;

    all->n_unserved -= vip->advertisement->is_unserved;
    vip->advertisement->is_unserved =
        record != NULL && record->service != NULL && record->service->n_checks > 0 &&
        (state == OFFER_STATE_REFUSED || state == OFFER_STATE_WITHHELD ||
         (state == OFFER_STATE_LAST_RESORT && judge(vip, record) == FITNESS_NONE));
    all->n_unserved += vip->advertisement->is_unserved;
}

static enum offer_rank get_rank_in(enum offer_state state, const struct vip *vip,
                                   const struct catalog_record *record)
{
    return state == OFFER_STATE_USUAL         ? get_usual_rank(vip, record)
           : state == OFFER_STATE_LAST_RESORT ? OFFER_STANDBY
           : state == OFFER_STATE_ADOPTED     ? vip->advertisement->rank
                                              : OFFER_NONE;
}

/* Returns RANK, or a lower one while another node reaches more backends. RECORD may be NULL. */
static enum offer_rank give_way(struct vip *vip, const struct catalog_record *record,
                                enum offer_rank rank)
{
    missing_backends_update(vip,
                            record != NULL && record->service != NULL && !is_withdrawn(vip) &&
                                (!is_willing(vip->vips) || is_stale(vip->vips) ||
                                 rank != get_usual_rank(vip, record) || lacks_port(vip, record)));
    return vip->advertisement->missing_backends.is_behind && !shares_rank_with_nat(vip, record)
               ? MIN(rank, OFFER_STANDBY)
               : rank;
}

/* Missed backends do not lower a whole route with NAT, so the node resets their connections. It
 * resets none in a grace period, as another node is about to get the route and serve them. */
bool advertisement_closes_missed(const struct vip *vip, const struct catalog_record *record)
{
    return vip->advertisement != NULL && vip->advertisement->missing_backends.is_behind &&
           vip->advertisement->rank == OFFER_PREFERRED &&
           queue_empty(&vip->advertisement->in_grace_periods) && shares_rank_with_nat(vip, record);
}

/* Returns a check that fails here, but not on the holder; or NULL. RECORD may be NULL. */
static const struct service_check *find_dissent(const struct vip *vip,
                                                const struct catalog_record *record)
{
    const struct health *health = vip->health;
    const struct service_check *check =
        record == NULL || record->health == NULL || vip->is_assigned || health == NULL
            ? NULL
            : health_find_dissent(health, record, CHECK_OFFLINE);

    return check == NULL ||
                   health->conditions[check - health->service->checks] == CONDITION_OTHER_ROLE
               ? NULL
               : check;
}

/* Which open connections keep an address without a usable backend from being withdrawn. */
enum drain {
    DRAIN_NONE,
    DRAIN_ELSEWHERE, /* Connections on other nodes. Ending this offer could reroute them. */
    DRAIN_HERE,
};

/* Returns where VIP's draining backends may still have connections. A node without an offer also
 * believes a drain's end that the holder reports. Direct return never gives DRAIN_ELSEWHERE. */
static enum drain find_drain(const struct vip *vip, const struct catalog_record *record)
{
    const struct aggregate *aggregate = vip->advertisement->in_aggregate.aggregate;
    const struct service *service = vip->health->service;
    bool trusts_store = vip->advertisement->rank == OFFER_NONE;
    bool is_draining = false;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];

            if (target->state != TARGET_DRAIN || target_is_offline(vip->plan->conditions, target)) {
                continue;
            }
            if (!health_is_drained(vip->health, record, target->backend, trusts_store)) {
                return DRAIN_HERE;
            }
            is_draining = true;
        }
    }
    return is_draining && record->is_whole && !service->is_direct && !trusts_store &&
                   (aggregate == NULL || !aggregate->is_unneeded)
               ? DRAIN_ELSEWHERE
               : DRAIN_NONE;
}

/* Withdraws VIP if it has traffic.withdraw, no usable backend, and no draining connections. Once it
 * is withdrawn, drains are no longer checked: each edit of the record would seem to restart them,
 * and bring the offer back. RECORD may be NULL. */
static void update_withdrawal(struct vip *vip, const struct catalog_record *record)
{
    struct advertisement *own = vip->advertisement;
    bool is_idle = record != NULL && record->withdraws && open_ports_are_none(vip->plan);
    enum drain drain = is_idle && !is_withdrawn(vip) ? find_drain(vip, record) : DRAIN_NONE;

    own->withdrawal = drain == DRAIN_ELSEWHERE         ? WITHDRAWAL_AWAITS_OTHERS
                      : is_idle && drain == DRAIN_NONE ? WITHDRAWAL_DONE
                                                       : WITHDRAWAL_NONE;
}

/* Returns a target of SERVICE in ROUTE that is no listen address itself, or NULL. */
static const struct ip *find_covered_target(const struct vips *vips, const struct service *service,
                                            const struct ip_subnet *route)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;

            if (ip_subnet_contains(route, target) && vips_find(vips, target) == NULL) {
                return target;
            }
        }
    }
    return service->has_default && ip_subnet_contains(route, &service->default_target) &&
                   vips_find(vips, &service->default_target) == NULL
               ? &service->default_target
               : NULL;
}

/* Sets the first finding that applies to the offer. RECORD and ROUTE may be NULL. */
static void report(struct vip *vip, const struct catalog_record *record, const struct route *route)
{
    const struct advertisement *own = vip->advertisement;
    const bool is_holder = record != NULL && vip->is_assigned;
    struct findings *findings = vip->findings;
    const struct service_check *check = find_dissent(vip, record);
    const struct ip *target =
        is_holder && record->is_whole && record->service != NULL && route != NULL
            ? find_covered_target(vip->vips, record->service, &route->subnet)
            : NULL;

    if (is_hidden(vip, record)) {
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_OFFER_HIDDEN_BY_LO, NULL);
    } else if (advertisement_closes_missed(vip, record)) {
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_OFFER_RESETS_CONNECTIONS, NULL);
    } else if (check != NULL) {
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_BACKEND_FAILS_ONLY_HERE,
                     FIELDS(.backend = &check->address, .port_number = check->first));
    } else if (own->missing_backends.is_behind && own->rank == OFFER_STANDBY) {
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_OFFER_STANDBY_FOR_BACKENDS, NULL);
    } else if (record != NULL && is_withdrawn(vip)) {
        findings_set(findings, OWNER_ADVERTISEMENT,
                     record->is_whole ? CODE_ROUTE_WITHDRAWN : CODE_OFFER_WITHDRAWN, NULL);
    } else if (target != NULL) {
        /* VIP is still served: a narrower route may reach the backend, and refusing VIP would end
         * the whole route. */
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_BACKEND_IN_WHOLE_ROUTE,
                     FIELDS(.backend = target));
    } else if (is_holder && link_find_place(vip->vips->link, &vip->address, "") != NULL) {
        findings_set(findings, OWNER_ADVERTISEMENT, CODE_OFFER_IN_OWN_SUBNET, NULL);
    } else {
        findings_clear(findings, OWNER_ADVERTISEMENT);
    }
}

/* When another node becomes the holder, schedules the deletion of this node's NAT flows for VIP.
 * Their connections are broken, but the flows would stay for days, and keep drains from ending.
 * The first holder of a new address causes no deletion. That would come a moment later, and reset
 * the first clients that a router sends here. */
static void note_holder(struct vip *vip, const struct catalog_record *record)
{
    struct advertisement *advertisement = vip->advertisement;
    uint64_t holder = record == NULL ? 0 : record->holder;

    if (advertisement->has_had_holder && holder != advertisement->holder && holder != 0 &&
        vip->is_held && !vip->is_assigned && !record->is_whole && !record->service->is_direct) {
        forwarding_note_loss(vip->vips->forwarding, &vip->address);
        node_rules_request_commit(vip->vips->rules);
    }
    advertisement->holder = holder;
    advertisement->has_had_holder =
        record != NULL && (advertisement->has_had_holder || holder != 0);
}

/* Schedules an update of the VIP that offers the route. Skips UPDATED, whose update is running. */
static void mark_anchor(const struct aggregate *aggregate, const struct vip *updated)
{
    struct aggregate_member *anchor = aggregate_get_anchor(aggregate);

    if (anchor != NULL && anchor != &updated->advertisement->in_aggregate) {
        vips_mark(queue_object(anchor, struct advertisement, in_aggregate)->vip);
    }
}

/* Returns how well this node serves VIP, for the rank of its whole route. Being stale alone doesn't
 * lower that rank, because each change of the rank breaks NAT connections. */
static enum serving judge_serving(const struct vip *vip, const struct catalog_record *record,
                                  enum offer_state state)
{
    enum offer_rank rank = vip->advertisement->rank;

    if (state == OFFER_STATE_PENDING) {
        return SERVING_PENDING;
    }
    /* A withdrawn address lowers the route's rank only if its backends fail on this node alone. */
    if (is_withdrawn(vip)) {
        return lacks_port(vip, record) || vip->advertisement->outage.gives_way ? SERVING_NONE
                                                                               : SERVING_WITHDRAWN;
    }
    if (rank == OFFER_NONE) {
        return SERVING_NONE;
    }
    /* RANK alone can't reveal a dead port if the usual rank is standby, hence lacks_port(). */
    return is_willing(vip->vips) && rank == get_usual_rank(vip, record) &&
                   !lacks_port(vip, record) &&
                   vip->vips->advertisements->records != RECORDS_OUTDATED &&
                   !vip->advertisement->is_cut_off
               ? SERVING_FULL
               : SERVING_WEAK;
}

/* Passes VIP's offer to offers.h. A whole route is offered through just one of its addresses, the
 * anchor, at the route's rank. A record without a valid service doesn't affect that rank. */
static void update_offer(struct vip *vip, const struct catalog_record *record,
                         const struct route *route, enum offer_state state)
{
    struct advertisements *all = vip->vips->advertisements;
    struct aggregate_member *member = &vip->advertisement->in_aggregate;
    bool counts = record != NULL && record->is_whole && record->service != NULL && route != NULL;
    struct exported_address wanted = {ip_host_subnet(&vip->address), vip->advertisement->rank};

    if (member->aggregate != NULL &&
        (!counts || memcmp(&member->aggregate->route, &route->subnet, sizeof route->subnet) != 0)) {
        mark_anchor(aggregates_leave(&all->aggregates, member), vip);
    }
    if (counts) {
        aggregates_join(&all->aggregates, member, &route->subnet,
                        judge_serving(vip, record, state));
        aggregate_describe(member, !record->service->is_direct,
                           vip->advertisement->rank != OFFER_NONE &&
                               vip->advertisement->withdrawal != WITHDRAWAL_AWAITS_OTHERS);
    }
    mark_anchor(member->aggregate, vip);
    if (counts) {
        wanted.rank = aggregate_get_anchor(member->aggregate) == member ? member->aggregate->rank
                                                                        : OFFER_NONE;
        wanted.subnet.prefix = route->subnet.prefix;
    }
    offers_set(all->offers, &wanted);
}

static void update(struct vip *vip, const struct advertisement_facts *facts)
{
    const struct catalog_record *record = facts->record;
    const struct route *route = facts->route;
    struct advertisement *advertisement = get(vip);
    struct vips *vips = vip->vips;
    struct advertisements *all = vips->advertisements;
    const struct catalog_record *served = facts->can_serve ? record : NULL;
    enum offer_state state;
    enum offer_rank rank;
    bool is_exception;

    update_withdrawal(vip, served);
    update_grace_period(vip, served);
    update_outage(vip, served);
    update_cut_off(vip);
    state = choose_state(vip, served, facts->is_ready);
    count_unserved(vip, record, state);
    rank = give_way(vip, record, get_rank_in(state, vip, record));
    is_exception = record != NULL && (!record->is_whole || record->service == NULL) &&
                   facts->has_interface && rank != get_usual_rank(vip, record);
    vips->has_news |= is_exception == queue_empty(&advertisement->in_exceptions);
    queue_keep(&all->exceptions, &advertisement->in_exceptions, is_exception);
    all->n_offered -= advertisement->rank != OFFER_NONE;
    all->n_offered += rank != OFFER_NONE;
    advertisement->rank = rank;
    report(vip, record, route);
    note_holder(vip, record);
    update_offer(vip, record, route, state);
}

void advertisement_update(struct vip *vip, const struct advertisement_facts *facts)
{
    if (facts->record != NULL || vip->advertisement != NULL) {
        update(vip, facts);
    }
    if (facts->record == NULL) {
        advertisement_remove(vip);
    }
}

void advertisement_remove(struct vip *vip)
{
    struct advertisement *own = vip->advertisement;

    if (own == NULL) {
        return;
    }
    aggregates_leave(&vip->vips->advertisements->aggregates, &own->in_aggregate);
    queue_remove(&own->in_exceptions);
    queue_remove(&own->in_grace_periods);
    queue_remove(&own->outage.link);
    queue_remove(&own->missing_backends.link);
    count_unserved(vip, NULL, OFFER_STATE_REFUSED);
    free(own);
    vip->advertisement = NULL;
}

/* Returns the number of links to backends on which nobody answers. Silence alone proves no fault,
 * so the result is 0 unless another node still has a leader, or clients are failing here. */
static size_t count_dead_links(struct vips *vips, const struct link_survey *survey)
{
    return survey->n_isolated > 0 && (survey->has_confirmed ||
                                      findings_leave_unserved(vips->findings, FINDING_PASSAGE))
               ? survey->n_isolated
               : 0;
}

static bool judge_records(struct vips *vips)
{
    struct advertisements *all = vips->advertisements;
    uint64_t now_us = clock_monotonic_us();
    enum records_state before = all->records;
    size_t n_dead_before = all->n_dead_links;
    struct link_survey survey = {0};

    if (now_us < MAX(all->started_us, link_get_confirmed_until_us(vips->link)) + STALE_AFTER_US) {
        all->records = RECORDS_CURRENT;
    } else {
        survey = segments_survey(link_get_segments(vips->link), vips->catalog.history);
        all->records = before == RECORDS_OUTDATED || !vips->catalog.is_loaded ||
                               survey.whole_revision > (uint64_t)vips->catalog.revision
                           ? RECORDS_OUTDATED
                           : RECORDS_STALE;
    }
    all->n_dead_links = count_dead_links(vips, &survey);
    return all->records != before || all->n_dead_links > n_dead_before;
}

void advertisement_review_adopted(struct vips *vips)
{
    if (vips->advertisements->n_offered > 0 && judge_records(vips) &&
        vips->advertisements->records == RECORDS_OUTDATED) {
        offers_lower_routes(vips->advertisements->offers);
    }
}

bool advertisement_review(struct vips *vips)
{
    struct advertisements *all = vips->advertisements;
    bool has_changed = aggregates_review(&all->aggregates, clock_monotonic_us());

    while (!queue_empty(&all->grace_periods) &&
           get_in_grace_period(all->grace_periods.next)->grace_end_us <= clock_monotonic_us()) {
        vips_mark(get_in_grace_period(queue_pop(&all->grace_periods))->vip);
    }
    review_outages(vips);
    if (all->n_offered != all->n_logged) {
        log_event(LOG_LEVEL_INFO, "traffic", "Offering addresses",
                  LOG_INTEGER("addresses", all->n_offered), LOG_INTEGER("before", all->n_logged));
        all->n_logged = all->n_offered;
    }
    return (vips->routes.uplinks != NULL && judge_records(vips)) || has_changed;
}

void advertisement_check_uplinks(struct vips *vips)
{
    const struct uplinks *uplinks = vips->routes.uplinks;
    const char *lost = uplinks == NULL ? NULL : uplinks_find_lost(uplinks);

    if (uplinks != NULL && !uplinks_know_sessions(uplinks)) {
        findings_set(vips->findings, OWNER_UPLINKS, CODE_BGP_SESSIONS_UNKNOWN, NULL);
        return;
    }
    findings_set(vips->findings, OWNER_UPLINKS,
                 lost == NULL ? CODE_NONE : CODE_UPLINK_LOST_SESSIONS, FIELDS(.interface = lost));
}

enum offer_rank advertisement_get_rank(const struct vip *vip)
{
    const struct advertisement *own = vip->advertisement;

    return own != NULL && own->in_aggregate.aggregate != NULL ? own->in_aggregate.aggregate->rank
                                                              : advertisement_get_own_rank(vip);
}

void advertisement_follow_holder(struct vip *vip, const struct catalog_record *record)
{
    struct health *health = vip->health;

    if (get(vip)->n_reports != record->n_reports && health->version == record->version &&
        (health_find_dissent(health, record, CHECK_ONLINE) != NULL ||
         health_find_dissent(health, record, CHECK_OFFLINE) != NULL)) {
        health_recheck_all(health);
    }
    vip->advertisement->n_reports = record->n_reports;
}
