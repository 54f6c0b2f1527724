#include "traffic/diagnosis/selftest/trial_series.h"

#include <assert.h>

static void on_other_way_result(void *data, const struct trial_result *result)
{
    struct trial_slot *slot = data;

    slot->trial = NULL;
    slot->is_answered = result->outcome == TRIAL_ANSWERED;
}

static bool loses_only_source(const struct trial_series *series)
{
    for (size_t i = 0; i < series->tally.n_trials; i++) {
        const struct trial_slot *slot = &series->slots[i];

        if (ip_compare(&slot->way.source, &series->suspected_way.source) == 0
                ? !slot->is_silent
                : !slot->is_answered) {
            return false;
        }
    }
    return true;
}

/* Completes the tally, and calls DONE. Cancels the extra trial on the other way if it is still
 * open: it matters only if the regular trials have timed out, and then its time is up, too. */
static void finish(struct trial_series *series)
{
    struct trial_tally *tally = &series->tally;

    if (series->expects_answer && tally->n_silent == tally->n_trials) {
        tally->n_failed = tally->n_trials;
    }
    if (series->other_way.is_answered && series->is_bgp && loses_only_source(series)) {
        tally->lost_source = series->suspected_way.source;
    }
    if (series->other_way.is_answered && !series->is_bgp && tally->n_failed == tally->n_trials &&
        tally->result.outcome == TRIAL_SILENT) {
        tally->gateway = series->other_way.way.router;
    }
    trial_series_cancel(series);
    series->done(series->data);
}

static void on_result(void *data, const struct trial_result *result)
{
    struct trial_slot *slot = data;
    struct trial_series *series = slot->series;
    struct trial_tally *tally = &series->tally;
    /* A backend on this node's subnet may answer trials directly. A wrong source or silence then
     * says nothing about real clients, and isn't a failure. */
    bool is_bypassed = series->has_shortcut &&
                       (result->outcome == TRIAL_WRONG_SOURCE || result->outcome == TRIAL_SILENT);
    bool fails = !is_bypassed && trial_outcome_fails(result->outcome, series->may_refuse);

    slot->trial = NULL;
    slot->is_answered = result->outcome == TRIAL_ANSWERED || result->outcome == TRIAL_RETURNED;
    slot->is_silent = result->outcome == TRIAL_SILENT;
    if (result->outcome != TRIAL_ANSWERED &&
        (tally->n_failed == 0 || (fails && tally->result.outcome == TRIAL_SILENT))) {
        tally->result = *result;
        tally->router = slot->way.router;
    }
    tally->n_answered += result->outcome == TRIAL_ANSWERED;
    tally->n_failed += fails;
    tally->n_silent += result->outcome == TRIAL_SILENT;
    if (--series->n_open == 0) {
        finish(series);
    }
}

static int start_one(struct trial_slot *slot, struct trials *trials, const struct trial_port *port,
                     unsigned turn, struct error *error)
{
    struct trial_series *series = slot->series;
    const struct trial_options options = {
        .way = slot->way,
        .to = {series->address, port->number},
        .protocol = port->protocol,
        .check = port->check.type == CHECK_DEFAULT ? NULL : &port->check,
        .turn = turn,
        .is_passed_on = series->is_passed_on,
        .data = slot,
        .done = slot == &series->other_way ? on_other_way_result : on_result};

    return trials_start(trials, &options, &slot->trial, error);
}

/* True if this node forwards its own trial to a backend when a router sends it back, and sees the
 * answer. That holds only with direct return and no backend on this node. */
static bool passes_on(const struct vip *vip)
{
    return vip->is_direct && vip->health != NULL && !vip->plan->node.has_own_target;
}

static const struct trial_way *find_way(const struct trial_series *series, const struct ip *router)
{
    for (size_t i = 0; i < series->tally.n_trials; i++) {
        if (ip_compare(&series->slots[i].way.router, router) == 0) {
            return &series->slots[i].way;
        }
    }
    return &series->slots[0].way;
}

int trial_series_start(struct trial_series *series, struct trials *trials, const struct vip *vip,
                       const struct trial_port *port, unsigned n, unsigned turn,
                       struct error *error)
{
    /* The router of a trial that failed in the previous series. Zeroed if there was none. */
    const struct ip suspected_router = series->tally.router;
    int rv = ERROR_NONE;

    assert(series->n_open == 0 && n > 0 && n <= TRIAL_SERIES_MAX);
    *series = (struct trial_series){
        .data = series->data,
        .done = series->done,
        .wants_other_way = series->wants_other_way,
        .address = vip->address,
        .is_bgp = vip->is_bgp,
        .tally.n_trials = n,
        .n_open = n,
        .may_refuse = port->may_refuse,
        .is_passed_on = passes_on(vip),
        /* Never for UDP: the holder's NAT may change a trial's source port. A backend's direct
         * answer then goes to that port and matches no trial, so a timeout proves nothing. */
        .expects_answer = port->protocol == IPPROTO_TCP && vip->notes->was_heard,
        .other_way.series = series};
    for (unsigned i = 0; i < n && rv == ERROR_NONE; i++) {
        struct trial_slot *slot = &series->slots[i];

        slot->series = series;
        rv = trial_ways_find(vip, turn + i, &slot->way) == TRIAL_POSSIBLE
                 ? start_one(slot, trials, port, turn + i, error)
                 : error_set(error, ERROR_UNAVAILABLE, "The node can't be a client");
    }
    series->suspected_way = *find_way(series, &suspected_router);
    /* Find the other way even if it isn't wanted yet, so the kernel resolves the gateway's MAC. */
    series->has_other_way =
        rv == ERROR_NONE &&
        trial_ways_find_other_way(vip, &series->suspected_way, &series->other_way.way) &&
        series->wants_other_way;
    if (series->has_other_way) {
        rv = start_one(&series->other_way, trials, port, turn + n, error);
    }
    if (rv != ERROR_NONE) {
        trial_series_cancel(series);
        return rv;
    }
    series->has_shortcut = trial_ways_have_shortcut(vip, &series->slots[0].way);
    return ERROR_NONE;
}

bool trial_series_is_split(const struct trial_series *series)
{
    for (size_t i = 0; series->is_bgp && series->tally.n_failed > 0 && i < series->tally.n_trials;
         i++) {
        if (series->slots[i].is_answered &&
            ip_compare(&series->slots[i].way.router, &series->tally.router) == 0) {
            return true;
        }
    }
    return false;
}

void trial_series_cancel(struct trial_series *series)
{
    for (size_t i = 0; i < TRIAL_SERIES_MAX; i++) {
        trials_cancel(series->slots[i].trial);
        series->slots[i].trial = NULL;
    }
    trials_cancel(series->other_way.trial);
    series->other_way.trial = NULL;
    series->n_open = 0;
}
