#include "traffic/dataplane/forwarding/sweep_need.h"

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/source_slots.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/model/plan/methods.h"

/* Returns how soon SWEEPER_GENERAL must sweep. A sweep may dump all flows, so a change of only the
 * targets usually gets none. A target that stops getting new connections needs only a late sweep:
 * SWEEPER_UNANSWERED and SWEEPER_CLOSING delete its flows at once. They miss only the SYNs that came
 * while the target was proven (waiting_targets.h), because the rules don't list those.
 * sweeper_resume() itself schedules the sweeps for drains. */
static enum sweep_need get_general(const struct address_state *loaded,
                                   const struct address_state *loading, bool is_rebuilt)
{
    const struct plan *before = address_state_get_translated(loaded);
    const struct plan *after = address_state_get_translated(loading);
    bool is_held = loading->is_held;

    if (loaded->is_held != is_held) {
        return SWEEP_URGENT;
    }
    if (!is_held && after != NULL) {
        return SWEEP_NONE;
    }
    /* Any NAT flows of a floating address belong to other programs. */
    if (before == NULL &&
        (address_state_is_floating(loaded) || address_state_is_floating(loading))) {
        return SWEEP_NONE;
    }
    if (is_rebuilt || (before != NULL && after == NULL && nat_has_datagrams(before->service))) {
        return SWEEP_URGENT;
    }
    if (before == NULL || after == NULL) {
        return SWEEP_NONE;
    }
    /* A port of the node may have become a balanced or a closed one. */
    if (before->service->has_other_ports && before->service != after->service) {
        return SWEEP_URGENT;
    }
    if (before->service->source != after->service->source ||
        !allow_equal(&before->service->allowed, &after->service->allowed) ||
        before->service->lends_address != after->service->lends_address ||
        before->node.allows_own_clients != after->node.allows_own_clients ||
        source_slots_lose_address(before, after)) {
        return SWEEP_URGENT;
    }
    return diversion_is_active(after) || nat_loses_target(before, after) ? SWEEP_LATER : SWEEP_NONE;
}

/* Returns how soon SWEEPER_UNANSWERED must sweep. If a failing target stops getting new clients,
 * the flows of its unanswered SYNs are deleted at once, so that the repeats go elsewhere. */
static enum sweep_need get_unanswered(const struct address_state *loaded,
                                      const struct address_state *loading)
{
    const struct plan *before = address_state_get_translated(loaded);
    const struct plan *after = address_state_get_translated(loading);

    if (!loading->is_held || after == NULL) {
        return SWEEP_NONE;
    }
    if (diversion_is_active(after) ||
        (before != NULL && source_slots_lose_address(before, after))) {
        return SWEEP_URGENT;
    }
    return before != NULL && nat_loses_target(before, after) ? SWEEP_LATER : SWEEP_NONE;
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

/* True: each port has traffic.balance=single, and has never changed from one target to another.
 * With IS_CLOSED, each port must also not have begun to accept clients. */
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

/* True: a target is dead in AFTER, and wasn't in BEFORE. After an edit, each dead target counts. */
static bool has_new_dead(const struct plan *before, const struct plan *after)
{
    for (size_t i = 0; after->service->closes_dead && i < after->service->n_targets; i++) {
        if (after->targets[i].is_dead &&
            (before->service != after->service || !before->targets[i].is_dead)) {
            return true;
        }
    }
    return false;
}

/* Returns how soon SWEEPER_CLOSING must sweep. It only counts the targets with TARGET_OFF, so it
 * misses a change that turns one off and another on. SWEEPER_GENERAL then ends the flows. */
static enum sweep_need get_closing(const struct address_state *loaded,
                                   const struct address_state *loading)
{
    const struct plan *before = address_state_get_translated(loaded);
    const struct plan *after = address_state_get_translated(loading);

    /* A new record with traffic.balance=single is choosing its first targets. It has no flows yet,
     * so the sweep can wait: it can only find those of an earlier, deleted record. */
    if (before != NULL && after != NULL && is_at_first_choice(before, true) &&
        is_at_first_choice(after, false)) {
        return SWEEP_LATER;
    }
    if (after != NULL && after->node.switch_number != 0) {
        return SWEEP_URGENT;
    }
    if (!loaded->is_held || !loading->is_held || before == NULL || after == NULL) {
        return SWEEP_NONE;
    }
    if (nat_has_datagrams(before->service) || has_new_dead(before, after) ||
        (after->service->closes_offline &&
         (!before->service->closes_offline || nat_loses_target(before, after)))) {
        return SWEEP_URGENT;
    }
    return count_disabled(after->service) > count_disabled(before->service) ? SWEEP_URGENT
                                                                            : SWEEP_NONE;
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
