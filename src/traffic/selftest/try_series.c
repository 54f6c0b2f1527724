#include "traffic/selftest/try_series.h"

#include <assert.h>

static void on_other_way_result(void *data, const struct try_result *result)
{
    struct try_slot *slot = data;

    slot->trial = NULL;
    slot->is_answered = result->outcome == TRY_ANSWERED;
}

static bool loses_only_source(const struct try_series *series)
{
    for (size_t i = 0; i < series->tally.n_tries; i++) {
        const struct try_slot *slot = &series->slots[i];

        if (ip_compare(&slot->way.source, &series->suspected_way.source) == 0
                ? !slot->is_silent
                : !slot->is_answered) {
            return false;
        }
    }
    return true;
}

/* Silent tries take the longest time, so the other way has had its chance where it counts. */
static void finish(struct try_series *series)
{
    struct try_tally *tally = &series->tally;

    if (series->expects_answer && tally->n_silent == tally->n_tries) {
        tally->n_failed = tally->n_tries;
    }
    if (series->other_way.is_answered && series->is_bgp && loses_only_source(series)) {
        tally->lost_source = series->suspected_way.source;
    }
    if (series->other_way.is_answered && !series->is_bgp && tally->n_failed == tally->n_tries &&
        tally->result.outcome == TRY_SILENT) {
        tally->gateway = series->other_way.way.router;
    }
    try_series_cancel(series);
    series->done(series->data);
}

static void on_result(void *data, const struct try_result *result)
{
    struct try_slot *slot = data;
    struct try_series *series = slot->series;
    struct try_tally *tally = &series->tally;
    /* The holder may have changed the port, and then a direct answer isn't even seen. */
    bool is_bypassed = series->has_shortcut &&
                       (result->outcome == TRY_WRONG_SOURCE || result->outcome == TRY_SILENT);
    bool fails = !is_bypassed && try_outcome_fails(result->outcome, series->may_refuse);

    slot->trial = NULL;
    slot->is_answered = result->outcome == TRY_ANSWERED || result->outcome == TRY_RETURNED;
    slot->is_silent = result->outcome == TRY_SILENT;
    if (result->outcome != TRY_ANSWERED &&
        (tally->n_failed == 0 || (fails && tally->result.outcome == TRY_SILENT))) {
        tally->result = *result;
        tally->router = slot->way.router;
    }
    tally->n_answered += result->outcome == TRY_ANSWERED;
    tally->n_failed += fails;
    tally->n_silent += result->outcome == TRY_SILENT;
    if (--series->n_open == 0) {
        finish(series);
    }
}

/* SLOT has its way. */
static int start_one(struct try_slot *slot, struct tries *tries, const struct try_port *port,
                     unsigned turn, struct error *error)
{
    struct try_series *series = slot->series;
    const struct try_options options = {
        .way = slot->way,
        .to = {series->address, port->number},
        .protocol = port->protocol,
        .check = port->check.type == CHECK_DEFAULT ? NULL : &port->check,
        .turn = turn,
        .is_passed_on = series->is_passed_on,
        .data = slot,
        .done = slot == &series->other_way ? on_other_way_result : on_result};

    return tries_start(tries, &options, &slot->trial, error);
}

/* NAT, and a backend on this node, would answer where no packet socket sees it. */
static bool passes_on(const struct vip *vip)
{
    return vip->is_direct && vip->health != NULL && !vip->health->service->has_own_target;
}

/* Returns a way of SERIES through ROUTER, or else its first one. */
static const struct try_way *find_way(const struct try_series *series, const struct ip *router)
{
    for (size_t i = 0; i < series->tally.n_tries; i++) {
        if (ip_compare(&series->slots[i].way.router, router) == 0) {
            return &series->slots[i].way;
        }
    }
    return &series->slots[0].way;
}

int try_series_start(struct try_series *series, struct tries *tries, const struct vip *vip,
                     const struct try_port *port, unsigned n, unsigned turn, struct error *error)
{
    const struct ip suspected_router = series->tally.router; /* Of the series before. */
    int rv = ERROR_NONE;

    assert(series->n_open == 0 && n > 0 && n <= TRY_SERIES_MAX);
    *series = (struct try_series){
        .data = series->data,
        .done = series->done,
        .wants_other_way = series->wants_other_way,
        .address = vip->address,
        .is_bgp = vip->advertisement.is_bgp,
        .tally.n_tries = n,
        .n_open = n,
        .may_refuse = port->may_refuse,
        .is_passed_on = passes_on(vip),
        /* Flows of UDP outlast their tries, so the holder may change the port of each. */
        .expects_answer = port->protocol == IPPROTO_TCP && vip->was_heard,
        .other_way.series = series};
    for (unsigned i = 0; i < n && rv == ERROR_NONE; i++) {
        struct try_slot *slot = &series->slots[i];

        slot->series = series;
        rv = try_ways_find(vip, turn + i, &slot->way) == TRY_POSSIBLE
                 ? start_one(slot, tries, port, turn + i, error)
                 : error_set(error, ERROR_UNAVAILABLE, "The node can't be a client");
    }
    series->suspected_way = *find_way(series, &suspected_router);
    /* Each search has the kernel ask for the gateway, so its MAC address is known before it is needed. */
    series->has_other_way =
        rv == ERROR_NONE &&
        try_ways_find_other_way(vip, &series->suspected_way, &series->other_way.way) &&
        series->wants_other_way;
    if (series->has_other_way) {
        rv = start_one(&series->other_way, tries, port, turn + n, error);
    }
    if (rv != ERROR_NONE) {
        try_series_cancel(series);
        return rv;
    }
    series->has_shortcut = try_ways_have_shortcut(vip, &series->slots[0].way);
    return ERROR_NONE;
}

bool try_series_is_split(const struct try_series *series)
{
    for (size_t i = 0; series->is_bgp && series->tally.n_failed > 0 && i < series->tally.n_tries;
         i++) {
        if (series->slots[i].is_answered &&
            ip_compare(&series->slots[i].way.router, &series->tally.router) == 0) {
            return true;
        }
    }
    return false;
}

void try_series_cancel(struct try_series *series)
{
    for (size_t i = 0; i < TRY_SERIES_MAX; i++) {
        tries_cancel(series->slots[i].trial);
        series->slots[i].trial = NULL;
    }
    tries_cancel(series->other_way.trial);
    series->other_way.trial = NULL;
    series->n_open = 0;
}
