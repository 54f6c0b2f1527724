#include "traffic/control/update/events.h"

#include "traffic/control/balance/single_target_sync.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/floating/vip_subnets.h"
#include "traffic/control/health/dsr_backends.h"
#include "traffic/control/reactions/reactions.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/update/vip_update.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/nat/nat.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

void events_mark_bgp(struct vips *vips)
{
    if (vips->routes.uplinks == NULL) {
        return;
    }
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->is_bgp) {
            vips_mark(vip);
        }
    }
}

static void on_record_changed(void *data, const struct ip *address)
{
    vip_touch(data, address);
}

static struct vip *adopt(struct vips *vips, const struct ip *address, const char *parent)
{
    struct vip *vip = vip_touch(vips, address);

    vip->failover->is_adopted = true;
    snprintf(vip->failover->parent, sizeof vip->failover->parent, "%s", parent);
    vip->conflict_check.usage = USAGE_SERVED;
    return vip;
}

static void on_adopted(void *data, const struct ip *address, const char *parent)
{
    struct vip *vip = adopt(data, address, parent);

    vip->is_bgp = strcmp(parent, PLAN_PARENT_BGP) == 0;
}

static void on_adopted_source(void *data, const struct ip *address, const struct ip *source)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        source_pools_adopt(vip, source);
    }
}

/* Adopts the previous daemon's BGP offer of a whole subnet (SHOWN): its VIPs get the offer's rank.
 * ANCHOR, whose address stands for the subnet, is updated first, so that the offer is kept. */
static void adopt_route(struct vips *vips, struct vip *anchor, const struct exported_address *shown)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->is_bgp && advertisement_get_own_rank(vip) == OFFER_NONE &&
            ip_subnet_contains(&shown->subnet, &vip->address)) {
            advertisement_adopt(vip, shown->rank);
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
    if (!vip->is_bgp) {
        return false;
    }
    advertisement_adopt(vip, shown->rank);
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
        events_mark_bgp(vips);
    } else if (vip != NULL && vip->is_bgp) {
        vips_mark(vip);
    }
}

void events_on_neighbours(void *data)
{
    struct vips *vips = data;

    vips->catalog.routes_changed = true;
    vips_mark_all(vips);
}

static void on_committed(void *data, uint64_t number, const char *failure)
{
    node_rules_note_loaded(data, number, failure);
}

static void on_refused(void *data, const struct ip *address, const char *reason)
{
    struct vip *vip = vips_find(data, address);

    if (vip != NULL) {
        vip_rules_set_refusal(vip, reason);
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
        vip->rules->n_diverted++;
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
    vips_mark_all(vips);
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

    if (vip == NULL) {
        return;
    }
    if (is_unverified && vip->state >= VIP_HOLDER) {
        copies_note_doubt(data);
    }
    answers_follow_link(vip, is_unverified);
    if (vip->single_ports != NULL) {
        vips_mark(vip); /* Only a verified holder's choice for traffic.balance=single prevails. */
    }
}

static void on_acd_changed(void *data, const struct ip *address)
{
    struct vip *owner =
        vips_find(data, address) != NULL ? NULL : source_pools_find_owner(data, address);

    vip_touch(data, owner != NULL ? &owner->address : address);
}

static bool is_backend(void *data, const struct ip *address, const struct mac *mac)
{
    const struct vip *vip = vips_find(data, address);

    return vip != NULL && vip->health != NULL &&
           dsr_backends_have_mac(vip->health->service, vip->vips->target_routes, mac);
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

/* FRAME tells whether its sender has the address of VIP. */
static void hear_usage(struct vip *vip, const struct frame *frame)
{
    if (frame->kind == FRAME_CLAIM) {
        copies_note_claim(vip, liveness_id_of(frame));
    }
    if (handover_is_granted(&vip->failover->handover, frame)) {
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

static void on_usage(void *data, const struct frame *frame)
{
    const struct vips *vips = data;
    struct vip *vip = vips_find(vips, &frame->address);

    if (vip == NULL || (vip->is_bgp && frame->kind != FRAME_FAILURE_REPORT)) {
        return;
    }
    if (frame->kind == FRAME_FAILURE_REPORT || frame->kind == FRAME_ROUTER_REPORT) {
        if (vips->options.on_report != NULL) {
            vips->options.on_report(vips->options.report_data, vip, frame);
        }
    } else if (frame->kind == FRAME_MOVE_REPORT) {
        reactions_hear(vip, frame);
    } else if (frame->kind == FRAME_SINGLE_TARGET) {
        single_target_sync_hear(vip, frame);
    } else if (frame->kind == FRAME_HANDOVER) {
        vip_failover_on_handover(vip, frame);
    } else if (frame->kind == FRAME_CHALLENGE) {
        copies_note_rival(vip, liveness_id_of(frame));
    } else {
        hear_usage(vip, frame);
    }
}

static void on_member(void *data, uint64_t member_id, int interface)
{
    copies_note_member(data, member_id, interface);
}

static void on_silence(void *data)
{
    ((struct vips *)data)->failovers->has_silence = true;
}

static void on_reunion(void *data)
{
    ((struct vips *)data)->failovers->n_doubts++;
}

int events_open(struct vips *vips, struct error *error)
{
    uv_loop_t *loop = vips->loop;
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
                                      .gateways = &vips->failovers->gateway_reach.gateways,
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

    vips->catalog = (struct catalog){.data = vips, .on_changed = on_record_changed};
    vips->findings = findings_new(on_unfit, vips);
    rv = forwarding_open(&forwarding, &vips->forwarding, error);
    rv = rv != ERROR_NONE ? rv : link_open(&link, &vips->link, error);
    rv = rv != ERROR_NONE ? rv
                          : protected_addresses_open(loop, events_on_neighbours, vips,
                                                     &vips->protected_addresses, error);
    rv = rv != ERROR_NONE ? rv : floats_adopt(vips, adopt, error);
    rv = rv != ERROR_NONE ? rv : vip_subnets_adopt(vips->subnets, vips->link, error);
    if (rv == ERROR_NONE) {
        offers_open(loop, adopts_offer, vips, &vips->advertisements->offers);
    }
    return rv;
}
