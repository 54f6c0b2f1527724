#include "traffic/control/vip/vip_rules.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/health/target_places.h"
#include "traffic/model/plan/shares.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* How long a former holder goes on balancing. The new holder takes the clients over sooner. */
#define BALANCE_AFTER_MOVE_US UINT64_C(3000000)

/* How long the first commit waits for the first health probes. A usual healthcheck.timeout of 2 s
 * ends sooner, so a hung backend is found before it gets clients. */
#define HESITATION_US UINT64_C(3500000)

void vip_rules_add(struct vip *vip)
{
    vip->rules = xcalloc(1, sizeof *vip->rules);
    vip->rules->vip = vip;
    queue_init(&vip->rules->in_adapted);
    queue_init(&vip->rules->in_after_move);
    queue_init(&vip->rules->in_commit);
}

static void forget_balancing(struct vip_rules *own)
{
    own->is_balanced = false;
    queue_remove(&own->in_commit);
    queue_remove(&own->in_after_move);
    queue_remove(&own->in_adapted);
    shares_free(own->shares);
    own->shares = NULL;
}

void vip_rules_remove(struct vip *vip)
{
    forget_balancing(vip->rules);
    plan_unref(vip->plan);
    free(vip->rules->refusal);
    free(vip->rules);
}

/* True: KIND has got its first VIP, or lost its last. */
static bool count(struct vip *vip, enum vip_kind kind, bool has_kind)
{
    size_t *n = &vip->vips->rules->n_of_kind[kind];
    const bool had_none = *n == 0;

    *n = *n - vip->rules->kinds[kind] + has_kind;
    vip->rules->kinds[kind] = has_kind;
    return had_none != (*n == 0);
}

bool vip_rules_count(struct vip *vip, const struct catalog_record *record, bool has_rules)
{
    const bool is_floating = record != NULL && record->is_floating;
    const bool is_nat = record != NULL && !is_floating && !vip->is_direct;
    bool has_changed = count(vip, KIND_DIRECT, vip->is_direct);

    has_changed |= count(vip, KIND_FLOATING, is_floating);
    has_changed |= count(vip, KIND_IPV4_NAT, is_nat && vip->address.family == 4);
    has_changed |= count(vip, KIND_IPV6_NAT, is_nat && vip->address.family == 6);
    count(vip, KIND_BGP_NAT, is_nat && vip->is_bgp && has_rules);
    return has_changed;
}

void vip_rules_follow_move(struct vip *vip, bool is_held, bool is_backend)
{
    if (vip->is_held && !is_held && !vip->is_bgp && is_backend) {
        vip->rules->balances_until_us = clock_monotonic_us() + BALANCE_AFTER_MOVE_US;
        queue_push(&vip->vips->rules->after_move, &vip->rules->in_after_move);
    } else if (is_held) {
        queue_remove(&vip->rules->in_after_move);
    }
}

/* Makes PLAN, which may be NULL, the plan of VIP, and takes over the caller's reference. */
static void replace_plan(struct vip *vip, const struct plan *plan)
{
    plan_unref(vip->plan);
    vip->plan = plan;
    vip->vips->rules->needs_commit = true;
}

/* Drops the plan of an address that gets none, or changes between floating and balanced. */
static void drop_plan(struct vip *vip, bool gets_balancing)
{
    vip->is_held = false;
    forget_balancing(vip->rules);
    xtext_set(&vip->rules->refusal, NULL);
    replace_plan(vip, NULL);
    if (!gets_balancing) {
        forwarding_remove(vip->vips->forwarding, &vip->address);
    }
}

/* A record may take the two keys from its network, so they can change without its version. */
static bool is_new_floating(const struct plan *before, const struct plan *plan)
{
    return before == NULL || before->version != plan->version ||
           before->is_unwatched != plan->is_unwatched ||
           before->lacks_self_test != plan->lacks_self_test;
}

/* Puts the adapted weights into PLAN. False: the kernel's plan needn't be replaced. */
static bool is_new_balanced(struct vip *vip, struct plan *plan, bool is_held)
{
    struct vip_rules *own = vip->rules;
    const bool has_other_slow = health_follow_plan(vip->health, plan);
    const uint64_t now_ms = clock_monotonic_us() / 1000;

    if (plan_compare(vip->plan, plan) != PLAN_OTHER && is_held == vip->is_held && !has_other_slow) {
        return false;
    }
    own->shares = shares_follow(own->shares, plan, vip->health->is_too_slow, is_held, now_ms);
    queue_keep(&vip->vips->rules->adapted, &own->in_adapted, own->shares != NULL);
    if (own->shares != NULL) {
        shares_set_weights(own->shares, plan, now_ms);
    }
    return plan_compare(vip->plan, plan) != PLAN_SAME;
}

bool vip_rules_set_plan(struct vip *vip, struct plan *plan, bool is_held)
{
    const struct vips *vips = vip->vips;
    const bool is_balanced = plan != NULL && !plan->service->is_floating;
    bool has_new_bridge;

    if (vip->plan != NULL && (plan == NULL || vip->plan->service->is_floating == is_balanced)) {
        drop_plan(vip, is_balanced);
    }
    if (plan == NULL ||
        !(is_balanced ? is_new_balanced(vip, plan, is_held) : is_new_floating(vip->plan, plan))) {
        plan_unref(plan);
        return false;
    }
    has_new_bridge = is_balanced && target_places_have_new_bridge(vip->plan, plan, vips->link,
                                                                  &vips->rules->bridges);
    replace_plan(vip, plan);
    forwarding_set(vips->forwarding, plan);
    return has_new_bridge;
}

void vip_rules_hold(struct vip *vip, bool is_held, bool attracts)
{
    struct node_rules *all = vip->vips->rules;
    struct vip_rules *own = vip->rules;

    if (is_held != vip->is_held) {
        const bool must_wait = is_held && !attracts;

        vip->is_held = is_held;
        own->commit = must_wait ? UINT64_MAX : 0;
        queue_keep(&all->uncommitted, &own->in_commit, must_wait);
        all->needs_commit = true;
    }
    if (own->is_balanced != (is_held || vip_rules_balance_after_move(vip))) {
        own->is_balanced = !own->is_balanced;
        all->needs_commit = true;
        forwarding_hold(vip->vips->forwarding, &vip->address, own->is_balanced);
    }
}

void vip_rules_set_refusal(struct vip *vip, const char *reason)
{
    if (xtext_set(&vip->rules->refusal, reason)) {
        vips_mark(vip);
    }
}

bool vip_rules_adapt_weights(struct vip *vip, uint64_t now_ms)
{
    struct plan *plan = plan_copy(vip->plan);

    shares_set_weights(vip->rules->shares, plan, now_ms);
    if (plan_compare(vip->plan, plan) == PLAN_SAME) {
        plan_unref(plan);
        return false;
    }
    replace_plan(vip, plan);
    forwarding_set_weights(vip->vips->forwarding, plan);
    return true;
}

struct node_rules *node_rules_new(void)
{
    struct node_rules *rules = xcalloc(1, sizeof *rules);

    rules->needs_commit = true; /* The previous daemon's rules go even if there are no records. */
    queue_init(&rules->adapted);
    queue_init(&rules->uncommitted);
    queue_init(&rules->committed);
    queue_init(&rules->after_move);
    return rules;
}

void node_rules_find_interfaces(const struct vips *vips)
{
    struct bridges *bridges = &vips->rules->bridges;
    struct entrances entrances = {0};

    *bridges = (struct bridges){0};
    routes_find_bridges(&vips->routes, vips->link, bridges);
    routes_find_entrances(&vips->routes, vips->link, &entrances);
    HASH_TABLE_FOR_EACH(const struct vip, i, &vips->table, entry) {
        if (i->health != NULL) {
            target_places_find_bridges(i->plan, vips->link, &entrances, bridges);
        }
    }
    forwarding_set_entrances(vips->forwarding, &entrances);
    forwarding_set_bridges(vips->forwarding, bridges);
}

void node_rules_hesitate(struct node_rules *rules)
{
    rules->hesitates_us = clock_monotonic_us() + HESITATION_US;
}

static bool hesitates(const struct vips *vips)
{
    if (vips->rules->hesitates_us != 0 && clock_monotonic_us() < vips->rules->hesitates_us) {
        HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
            if (vip->health != NULL && health_awaits_probes(vip->health)) {
                return true;
            }
        }
    }
    vips->rules->hesitates_us = 0;
    return false;
}

uint64_t node_rules_request_commit(struct node_rules *rules)
{
    rules->needs_commit = true;
    return rules->last_commit + 1;
}

/* A stopping daemon doesn't wait, because the next daemon would adopt those addresses. */
void node_rules_end_moves(const struct vips *vips)
{
    struct node_rules *all = vips->rules;

    QUEUE_FOR_EACH_SAFE(struct vip_rules, own, &all->after_move, in_after_move) {
        if (own->balances_until_us > clock_monotonic_us() && !vips->is_stopping) {
            return;
        }
        queue_remove(&own->in_after_move);
        all->after_move_commit = UINT64_MAX;
        vips_mark(own->vip);
    }
}

void node_rules_commit(const struct vips *vips)
{
    struct node_rules *all = vips->rules;

    if (!all->needs_commit || hesitates(vips)) {
        return;
    }
    all->last_commit = forwarding_commit(vips->forwarding);
    QUEUE_FOR_EACH(struct vip_rules, own, &all->uncommitted, in_commit) {
        own->commit = all->last_commit;
    }
    queue_move(&all->committed, &all->uncommitted);
    all->after_move_commit = MIN(all->after_move_commit, all->last_commit);
    all->needs_commit = false;
}

void node_rules_note_loaded(struct vips *vips, uint64_t number, const char *failure)
{
    struct node_rules *all = vips->rules;

    vips->has_news |= !all->has_committed;
    all->has_committed = true;
    all->loaded_commit = number;
    if (number >= all->after_move_commit) {
        all->after_move_commit = 0;
    }
    if (strcmp(all->failure, log_text_or_empty(failure)) != 0) {
        if (failure != NULL) {
            log_event(LOG_LEVEL_ERROR, "traffic", "The kernel refuses the rules",
                      LOG_TEXT("reason", failure));
        } else {
            log_event(LOG_LEVEL_INFO, "traffic", "The kernel has the rules");
        }
        snprintf(all->failure, sizeof all->failure, "%s", log_text_or_empty(failure));
        vips->has_news = true;
        vips_mark_all(vips);
    }
    QUEUE_FOR_EACH_SAFE(struct vip_rules, own, &all->committed, in_commit) {
        if (failure != NULL || own->commit > number) {
            break;
        }
        own->commit = 0;
        queue_remove(&own->in_commit);
        vips_mark(own->vip);
    }
}
