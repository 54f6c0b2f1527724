#include "traffic/control/bgp/missing_backends.h"

#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/vip/vip_rules.h"

#include <sys/param.h>

/* The most addresses and routes whose missed targets a node reports. With more, it reports none. */
#define ADDRESSES_MAX   1024
#define WEAK_ROUTES_MAX 16

/* A node with a lowered rank sends this instead of its count, so that no node gives way to it. */
#define WEAK (-1)

/* The time for another node's count to arrive here, after its own probe of a backend has failed. */
#define DELAY_MS 1000

/* The wait before giving way restarts if no node has reported fewer missed targets for so long. */
#define GAP_US UINT64_C(1500000)

/* A node stops giving way this long after another node last reported fewer missed targets. The time
 * is long enough that one lost probe on that node doesn't change the ranks. */
#define HOLD_US UINT64_C(6000000)

static void count_target(const struct vip *vip, const struct target *target)
{
    struct missing_backends *own = &vip->advertisement->missing_backends;
    const struct health *health = vip->health;
    const struct service_check *check = service_check_of(health->service, target);
    const struct check_settings *settings = &health->service->settings[check->settings];
    enum check_status status = health_get_status(health, target->check);
    enum probe_outcome outcome = health_get_outcome(health, target->check);

    own->n_uncertain += status != CHECK_ONLINE || outcome != PROBE_ANSWERED;
    own->n_offline += status == CHECK_OFFLINE;
    if (status == CHECK_OFFLINE && outcome != PROBE_ANSWERED) {
        own->n_failing++;
        own->confirm_ms =
            MAX(own->confirm_ms, prober_get_interval_ms(vip->vips->prober, settings) + DELAY_MS);
    }
}

static void count_targets(const struct vip *vip)
{
    const struct service *service = vip->health->service;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct target *target = &service->ports[i].targets[k];

            if (target->state != TARGET_OFF && service_check_of(service, target) != NULL) {
                count_target(vip, target);
            }
        }
    }
}

void missing_backends_update(const struct vip *vip, bool is_weak)
{
    struct missing_backends *own = &vip->advertisement->missing_backends;
    const struct health *health = vip->health;

    own->is_weak = is_weak;
    own->n_uncertain = 0;
    own->n_offline = 0;
    own->n_failing = 0;
    own->confirm_ms = 0;
    if (health != NULL && health->service->is_bgp && health->service->is_direct) {
        count_targets(vip);
    }
    if (own->n_offline == 0) {
        own->is_behind = false;
        own->first_us = 0;
    }
    queue_remove(&own->link);
    if (is_weak || own->n_uncertain > 0) {
        queue_push(&vip->vips->advertisements->missing_backends, &own->link);
    }
}

/* Returns VIP's whole route, if it has one and VIP's rank is lowered. Otherwise returns NULL. */
static const struct aggregate *get_weak_route(const struct vip *vip)
{
    return vip->advertisement->missing_backends.is_weak ? vip->advertisement->in_aggregate.aggregate
                                                        : NULL;
}

static bool is_told_singly(const struct vip *vip)
{
    return vip->is_direct && get_weak_route(vip) == NULL;
}

struct census {
    size_t n_addresses;
    size_t n_routes;
    const struct aggregate *routes[WEAK_ROUTES_MAX];
};

/* Counts VIP's address or route in CENSUS. False: ADDRESSES_MAX or WEAK_ROUTES_MAX is exceeded. */
static bool add_to_census(struct census *census, const struct vip *vip)
{
    const struct aggregate *route = get_weak_route(vip);

    if (route == NULL) {
        census->n_addresses += is_told_singly(vip);
        return census->n_addresses <= ADDRESSES_MAX;
    }
    for (size_t i = 0; i < census->n_routes; i++) {
        if (census->routes[i] == route) {
            return true;
        }
    }
    if (census->n_routes == WEAK_ROUTES_MAX) {
        return false;
    }
    census->routes[census->n_routes++] = route;
    return true;
}

void missing_backends_write(const struct vips *vips, struct json_writer *w)
{
    const struct advertisements *all = vips->advertisements;
    struct census census = {0};

    if (vips->rules->n_of_kind[KIND_DIRECT] == 0 || all->n_offered == 0 ||
        vips->routes.uplinks == NULL || uplinks_lack_peering(vips->routes.uplinks)) {
        return;
    }
    QUEUE_FOR_EACH(const struct advertisement, own, &all->missing_backends, missing_backends.link) {
        if (!add_to_census(&census, own->vip)) {
            return;
        }
    }
    json_write_key(w, "shortfalls");
    json_write_object_begin(w);
    for (size_t i = 0; i < census.n_routes; i++) {
        json_write_integer_member(w, IP_SUBNET_TEXT(&census.routes[i]->route), WEAK);
    }
    QUEUE_FOR_EACH(const struct advertisement, own, &all->missing_backends, missing_backends.link) {
        const struct missing_backends *missing = &own->missing_backends;

        if (is_told_singly(own->vip)) {
            json_write_integer_member(w, IP_TEXT(&own->vip->address),
                                      missing->is_weak ? WEAK : (int64_t)missing->n_uncertain);
        }
    }
    json_write_object_end(w);
}

/* True: another node, whose counts are TOLD, misses fewer of VIP's targets. It counts even doubtful
 * targets, and this node only failing ones, so no node looks better just because it notices a
 * failure later. While this node gives way, it also counts its recovering targets as missed. */
static bool is_better(const json_t *told, const struct vip *vip)
{
    const struct aggregate *aggregate = vip->advertisement->in_aggregate.aggregate;
    const struct missing_backends *own = &vip->advertisement->missing_backends;
    json_int_t n;

    if (!json_is_object(told)) {
        return false;
    }
    if (aggregate != NULL && json_object_get(told, IP_SUBNET_TEXT(&aggregate->route)) != NULL) {
        return false;
    }
    n = json_integer_value(json_object_get(told, IP_TEXT(&vip->address)));
    return n >= 0 && n < (own->is_behind ? own->n_offline : own->n_failing);
}

/* True: VIP's whole route has NAT, and this node isn't preferred for it. The caller then clears
 * IS_BEHIND, which would reset connections to recovering targets once the node is preferred. */
static bool awaits_return(const struct vip *vip)
{
    const struct aggregate *aggregate = vip->advertisement->in_aggregate.aggregate;

    return aggregate != NULL && aggregate->n_nat > 0 &&
           MIN(aggregate->rank, vip->advertisement->rank) != OFFER_PREFERRED;
}

static void compare(struct vip *vip, const json_t *told, uint64_t now_us)
{
    struct missing_backends *own = &vip->advertisement->missing_backends;
    bool was_behind = own->is_behind;

    if (!awaits_return(vip) && is_better(told, vip)) {
        own->first_us = own->first_us != 0 ? own->first_us : now_us;
        own->last_us = now_us;
        own->is_behind |= now_us - own->first_us >= own->confirm_ms * UINT64_C(1000);
    } else if (awaits_return(vip) || now_us - own->last_us >= (own->is_behind ? HOLD_US : GAP_US)) {
        own->first_us = 0;
        own->is_behind = false;
    }
    if (own->is_behind != was_behind) {
        vips_mark(vip);
    }
}

void missing_backends_compare(struct vips *vips, const json_t *told, uint64_t now_us)
{
    const struct queue *all = &vips->advertisements->missing_backends;

    QUEUE_FOR_EACH(struct advertisement, own, all, missing_backends.link) {
        if (own->missing_backends.n_offline > 0) {
            compare(own->vip, told, now_us);
        }
    }
}
