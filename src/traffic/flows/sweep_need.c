#include "traffic/flows/sweep_need.h"

#include "traffic/balance/methods.h"
#include "traffic/plan/diversion.h"
#include "traffic/kernel/nat.h"
#include "traffic/sources/source_slots.h"

/* Returns how soon SWEEPER_GENERAL must sweep. A sweep may dump all flows, so a change of only the
 * targets usually gets none. If a target is lost or diverted, a late sweep is enough: the other two
 * sweepers handle its flows at once, except SYNs that came just after it had accepted a client.
 * sweeper_resume() itself schedules the sweeps for drains. */
static enum sweep_need get_general(const struct address_state *loaded,
                                   const struct address_state *loading, bool is_rebuilt)
{
    const struct plan *old = address_state_get_translated(loaded);
    const struct plan *new = address_state_get_translated(loading);
    bool is_held = loading->is_held;

    if (loaded->is_held != is_held) {
        return SWEEP_URGENT;
    }
    if (!is_held && new != NULL) {
        return SWEEP_NONE;
    }
    /* Any NAT flows of a floating address belong to other programs. */
    if (old == NULL && (address_state_is_floating(loaded) || address_state_is_floating(loading))) {
        return SWEEP_NONE;
    }
    if (is_rebuilt || (old != NULL && new == NULL &&nat_has_datagrams(old->service))) {
        return SWEEP_URGENT;
    }
    if (old == NULL || new == NULL) {
        return SWEEP_NONE;
    }
    if (old->service->source != new->service->source ||
        !allow_equal(&old->service->allowed, &new->service->allowed) ||
        old->service->lends_address != new->service->lends_address ||
        old->node.allows_route != new->node.allows_route || source_slots_lose_address(old, new)) {
        return SWEEP_URGENT;
    }
    return diversion_is_active(new) || nat_loses_target(old, new) ? SWEEP_LATER : SWEEP_NONE;
}

/* Returns how soon SWEEPER_UNANSWERED must sweep. If a target is diverted, the flows of its waiting
 * clients must be deleted urgently, before those clients repeat their SYNs. */
static enum sweep_need get_unanswered(const struct address_state *loaded,
                                      const struct address_state *loading)
{
    const struct plan *old = address_state_get_translated(loaded);
    const struct plan *new = address_state_get_translated(loading);

    if (!loading->is_held || new == NULL) {
        return SWEEP_NONE;
    }
    if (diversion_is_active(new) || (old != NULL && source_slots_lose_address(old, new))) {
        return SWEEP_URGENT;
    }
    return old != NULL && nat_loses_target(old, new) ? SWEEP_LATER : SWEEP_NONE;
}

static size_t count_disabled(const struct service *service)
{
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            n += service->ports[i].targets[j].state == TARGET_OFF;
        }
    }
    return n;
}

/* True: each port has traffic.balance=single, and has had at most one target so far. With
 * IS_CLOSED, each port must also still be refusing clients. */
static bool is_at_first_choice(const struct plan *plan, bool is_closed)
{
    for (size_t i = 0; i < plan->service->n_ports; i++) {
        const struct port_choice *choice = &plan->ports[i].choice;

        if (!method_of(&plan->service->ports[i])->is_exclusive || choice->generation > 1 ||
            (is_closed && choice->generation == 1 && !choice->is_switching)) {
            return false;
        }
    }
    return plan->service->n_ports > 0;
}

/* Returns how soon SWEEPER_CLOSING must sweep. It compares only the numbers of disabled targets, so
 * it misses a change that disables one and enables another; SWEEPER_GENERAL handles that. */
static enum sweep_need get_closing(const struct address_state *loaded,
                                   const struct address_state *loading)
{
    const struct plan *old = address_state_get_translated(loaded);
    const struct plan *new = address_state_get_translated(loading);

    /* The ports of a new record get their first targets. That sweep can wait, because it can only
     * find flows that an earlier, deleted record has left. */
    if (old != NULL && new != NULL && is_at_first_choice(old, true) &&
        is_at_first_choice(new, false)) {
        return SWEEP_LATER;
    }
    if (new != NULL &&new->node.switch_number != 0) {
        return SWEEP_URGENT;
    }
    if (!loaded->is_held || !loading->is_held || old == NULL || new == NULL) {
        return SWEEP_NONE;
    }
    if (nat_has_datagrams(old->service) ||
        (new->service->closes_offline &&
         (!old->service->closes_offline || nat_loses_target(old, new)))) {
        return SWEEP_URGENT;
    }
    return count_disabled(new->service) > count_disabled(old->service) ? SWEEP_URGENT : SWEEP_NONE;
}

enum sweep_need sweep_need_get(enum sweeper_job job, const struct address_state *loaded,
                               const struct address_state *loading, bool is_rebuilt)
{
    switch (job) {
    case SWEEPER_UNANSWERED:
        return get_unanswered(loaded, loading);
    case SWEEPER_CLOSING:
        return get_closing(loaded, loading);
    default:
        return get_general(loaded, loading, is_rebuilt);
    }
}
