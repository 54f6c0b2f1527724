#include "traffic/dataplane/forwarding/forwarding.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/queue.h"
#include "base/xalloc.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/forwarding/sweep_need.h"
#include "traffic/dataplane/forwarding/sweeper.h"
#include "traffic/dataplane/host/mute.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/dataplane/nat/address_state.h"
#include "traffic/dataplane/nat/port_reuse.h"
#include "traffic/dataplane/ruleset/foreign_changes.h"
#include "traffic/dataplane/ruleset/loader.h"
#include "traffic/dataplane/ruleset/needed_rules.h"
#include "traffic/dataplane/ruleset/ruleset_job.h"
#include "traffic/dataplane/ruleset/ruleset_queue.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define TICK_MS 1000

/* A tick comes this long after a second of the wall clock has begun. The coarse clock lags less. */
#define TICK_DELAY_MS 20

#define RETRY_TICKS 5 /* Between retries of refused services. */

static_assert(3 * PORT_TICK_S < RULESET_ALIVE_S, "the elements outlast a jump of the clock");

/* How many rebuilds may run in a second besides the regular one. A firewall's restart deletes the
 * rules twice, and the second rebuild shouldn't have to wait. */
#define SPARE_REBUILDS 3

struct forwarding {
    struct forwarding_options options;
    struct forwarding_observer observer; /* Zeroed if there is no observer. */
    struct loader *loader;
    struct flow_reader *flow_reader;
    struct sweeper *sweepers[N_SWEEPER_JOBS];
    uv_timer_t timer;
    uv_poll_t events;
    unsigned n_ticks;
    uint64_t port_tick; /* Of the last renewal of the expiring elements. */

    struct ruleset_queue queue;
    uint64_t last_number;     /* The number of the last commit. */
    uint64_t reported_number; /* The last number that on_committed() has got. */

    struct bridges bridges;
    struct forwarding_gaps gaps;
    bool has_br_netfilter; /* The kernel module br_netfilter is loaded. */
    struct own_forwarding own_forwarding;
    bool must_configure_interfaces;
    bool must_check_filter;
    bool has_filter; /* Written by run_filter_check(): the kernel has the chain own_forwarding. */
    struct entrances entrances;
    bool has_new_entrances;
    struct timeouts timeouts;
    bool clamps;
    struct needed_rules needed; /* For all plans, including those not yet committed. */
    struct mute mute;
    bool has_mute; /* The last rebuild has loaded the rules of mute.h. */
    bool needs_rebuild;
    bool may_rebuild; /* A rebuild may start now. Set each second, to limit the rate of rebuilds. */
    unsigned n_spare_rebuilds;
    unsigned n_failed_rebuilds; /* The rebuilds that have failed in a row. */
    struct foreign_changes foreign_changes;
    bool needs_keep_alive;
    bool trusts_adopted;
    bool has_failed;
    unsigned n_flushes;
    bool is_running;
    struct ruleset_job job;
    struct barriers barriers;       /* While a job runs, its thread owns the barriers. */
    enum barriers_gap barriers_gap; /* Copied from BARRIERS after each job, for the loop to read. */
    bool needs_plain_marks;

    bool is_closing;
    unsigned n_open; /* The handles and requests, and FLOW_READER: all must end first. */
};

static void start_job(struct forwarding *forwarding);

static void destroy(struct forwarding *forwarding)
{
    for (size_t i = 0; i < N_SWEEPER_JOBS; i++) {
        sweeper_free(forwarding->sweepers[i]);
    }
    ruleset_queue_close(&forwarding->queue);
    barriers_close(&forwarding->barriers);
    loader_close(forwarding->loader);
    mute_close(&forwarding->mute);
    free(forwarding);
}

static void release(void *data)
{
    struct forwarding *forwarding = data;

    if (--forwarding->n_open == 0) {
        destroy(forwarding);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    release(handle->data);
}

/* Adds the rules for bridges once the module br_netfilter is loaded; without it they are needless.
 * They aren't added earlier, as older kernels refuse saved rules that hook a missing interface. */
static void follow_br_netfilter(struct forwarding *forwarding)
{
    if (!forwarding->has_br_netfilter && sysctl_read("bridge/bridge-nf-call-iptables") >= 0) {
        forwarding->has_br_netfilter = true;
        forwarding->needs_rebuild |= forwarding->bridges.n + forwarding->bridges.n_crossings > 0;
    }
}

/* The ticks follow the wall clock, so that all nodes change the order of ports at the same time. */
static uint64_t get_tick_pause_ms(void)
{
    const uint64_t late_ms = (clock_wall_ms() + TICK_MS / 2 - TICK_DELAY_MS) % TICK_MS;

    return TICK_MS + TICK_MS / 2 - late_ms;
}

static void on_tick(uv_timer_t *timer)
{
    struct forwarding *forwarding = timer->data;
    const uint64_t port_tick = port_reuse_get_tick((uint64_t)clock_wall_s());

    uv_timer_start(timer, on_tick, get_tick_pause_ms(), 0);
    forwarding->needs_keep_alive |= port_tick != forwarding->port_tick;
    forwarding->port_tick = port_tick;
    foreign_changes_tick(&forwarding->foreign_changes);
    forwarding->n_spare_rebuilds = SPARE_REBUILDS;
    forwarding->may_rebuild = true;
    forwarding->needs_rebuild |= timeouts_read_host(&forwarding->timeouts);
    follow_br_netfilter(forwarding);
    if (++forwarding->n_ticks % RETRY_TICKS == 0) {
        /* Set the interfaces' forwarding sysctls again from time to time. If another program
         * reverts them just after this daemon has set them, the daemon sees no change. */
        forwarding->must_configure_interfaces |= forwarding->own_forwarding.n > 0;
        ruleset_queue_retry_refused(&forwarding->queue);
    }
    start_job(forwarding);
}

/* Allows one more rebuild in this second. False: this second's SPARE_REBUILDS are used up. */
static bool use_spare_rebuild(struct forwarding *forwarding)
{
    if (forwarding->n_spare_rebuilds == 0) {
        return false;
    }
    forwarding->n_spare_rebuilds--;
    forwarding->may_rebuild = true;
    return true;
}

static void request_rebuild(struct forwarding *forwarding)
{
    forwarding->needs_rebuild = true;
    forwarding->may_rebuild = true;
}

/* Requests a rebuild within the rate limit, for causes that can come again and again. */
static void request_limited_rebuild(struct forwarding *forwarding)
{
    forwarding->needs_rebuild = true;
    if (!forwarding->may_rebuild) {
        (void)use_spare_rebuild(forwarding);
    }
}

/* Schedules a check that the kernel still has the chain own_forwarding. The check is also needed
 * before the first load, because the previous daemon may have left forwarding switched on. */
static void doubt_filter(struct forwarding *forwarding)
{
    forwarding->must_check_filter |=
        forwarding->own_forwarding.n > 0 || forwarding->reported_number == 0;
}

static void on_events(uv_poll_t *handle, int status, int events)
{
    struct forwarding *forwarding = handle->data;
    enum foreign_change change =
        transactions_read_events(loader_get_transactions(forwarding->loader));

    (void)events;
    if (change == FOREIGN_CHANGE_SEEN) {
        foreign_changes_note_event(&forwarding->foreign_changes);
    }
    if (change != FOREIGN_CHANGE_NONE && !forwarding->needs_rebuild) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Another program has changed the nftables table; rebuilding it",
                  LOG_TEXT("table", RULESET_TABLE));
        request_limited_rebuild(forwarding);
    }
    if (change != FOREIGN_CHANGE_NONE) {
        doubt_filter(forwarding);
        start_job(forwarding);
    }
    if (status != 0) {
        /* libuv stops polling when the socket's buffer has overflowed. */
        uv_poll_start(handle, UV_READABLE, on_events);
    }
}

/* Reads the addresses that the previous daemon held into HELD. Each gets an entry in the queue, so
 * that its flows are deleted if its record is gone. */
static int adopt(struct forwarding *forwarding, struct elements *held, struct error *error)
{
    int code = loader_read_held(forwarding->loader, held, error);

    elements_sort(held);
    for (size_t i = 0; code == ERROR_NONE && i < elements_count(held); i++) {
        const struct element *element = elements_at(held, i);

        if (element->set == SET_HELD) {
            ruleset_queue_get(&forwarding->queue, &element->address)->loaded.is_held = true;
            forwarding->trusts_adopted = true;
        }
    }
    return code;
}

/* Reports the previous daemon's elements in HELD to on_adopted() and on_adopted_source(). */
static void report_adopted(const struct forwarding_options *options, const struct elements *held)
{
    const size_t n = elements_count(held);

    for (size_t i = 0; i < n; i++) {
        const struct element *element = elements_at(held, i);
        char parent[PLAN_PARENT_SIZE] = "";

        if (element->set != SET_HELD) {
            continue;
        }
        for (size_t k = i + 1;
             k < n && ip_compare(&elements_at(held, k)->address, &element->address) == 0; k++) {
            if (elements_at(held, k)->set == SET_PARENTS) {
                memcpy(parent, elements_at(held, k)->target.bytes, sizeof parent - 1);
            }
        }
        options->on_adopted(options->data, &element->address, parent);
    }
    for (size_t i = 0; i < n && options->on_adopted_source != NULL; i++) {
        const struct element *element = elements_at(held, i);

        if (element->set == SET_SOURCE_SLOTS &&
            ip_compare(&element->target, &element->address) != 0) {
            options->on_adopted_source(options->data, &element->address, &element->target);
        }
    }
}

static int open_handles(struct forwarding *forwarding, struct error *error)
{
    const struct forwarding_options *options = &forwarding->options;
    struct sweeper_options sweeper = {.loop = options->loop,
                                      .data = options->data,
                                      .on_drained = options->on_drained,
                                      .on_diverted = options->on_diverted,
                                      .on_switched = options->on_switched,
                                      .loader = forwarding->loader};
    int result =
        uv_poll_init(options->loop, &forwarding->events,
                     transactions_get_event_fd(loader_get_transactions(forwarding->loader)));

    if (result != 0) {
        return error_errno(error, ERROR_IO, -result, "Can't follow the changes of nftables");
    }
    forwarding->events.data = forwarding;
    forwarding->n_open = 1;
    if (flow_reader_open(options->loop, &forwarding->flow_reader, error) != ERROR_NONE) {
        return (int)error->code;
    }
    forwarding->n_open++;
    sweeper.reader = forwarding->flow_reader;
    for (; sweeper.job < N_SWEEPER_JOBS; sweeper.job++) {
        forwarding->sweepers[sweeper.job] = sweeper_new(&sweeper);
    }
    uv_timer_init(options->loop, &forwarding->timer);
    forwarding->timer.data = forwarding;
    forwarding->n_open++;
    uv_poll_start(&forwarding->events, UV_READABLE, on_events);
    uv_timer_start(&forwarding->timer, on_tick, TICK_MS, 0);
    return ERROR_NONE;
}

int forwarding_open(const struct forwarding_options *options, struct forwarding **ret_forwarding,
                    struct error *error)
{
    struct forwarding *forwarding = xcalloc(1, sizeof(*forwarding));
    struct elements held = {0};

    forwarding->options = *options;
    request_rebuild(forwarding);
    (void)timeouts_read_host(&forwarding->timeouts);
    follow_br_netfilter(forwarding);
    ruleset_queue_init(&forwarding->queue);
    if (loader_open(&forwarding->loader, error) != ERROR_NONE ||
        adopt(forwarding, &held, error) != ERROR_NONE ||
        open_handles(forwarding, error) != ERROR_NONE) {
        if (forwarding->n_open == 0) {
            destroy(forwarding);
        } else {
            uv_close((uv_handle_t *)&forwarding->events, on_handle_closed);
        }
        elements_close(&held);
        return (int)error->code;
    }
    *ret_forwarding = forwarding;
    report_adopted(options, &held);
    elements_close(&held);
    (void)own_forwarding_check_filter(); /* Switches forwarding off if its filter is gone. */
    return ERROR_NONE;
}

struct flow_reader *forwarding_get_flow_reader(const struct forwarding *forwarding)
{
    return forwarding->flow_reader;
}

struct loader *forwarding_get_loader(const struct forwarding *forwarding)
{
    return forwarding->loader;
}

const struct timeouts *forwarding_get_timeouts(const struct forwarding *forwarding)
{
    return &forwarding->timeouts;
}

void forwarding_distrust_adopted(struct forwarding *forwarding)
{
    forwarding->trusts_adopted = false;
}

void forwarding_close(struct forwarding *forwarding)
{
    forwarding->is_closing = true;
    uv_close((uv_handle_t *)&forwarding->timer, on_handle_closed);
    uv_close((uv_handle_t *)&forwarding->events, on_handle_closed);
    flow_reader_close(forwarding->flow_reader, release, forwarding);
}

struct loader *forwarding_observe(struct forwarding *forwarding,
                                  const struct forwarding_observer *observer)
{
    forwarding->observer = *observer;
    forwarding->n_open++;
    return forwarding->loader;
}

void forwarding_unobserve(struct forwarding *forwarding)
{
    forwarding->observer = (struct forwarding_observer){0};
    release(forwarding);
}

/* Queues STATE as ENTRY's state for the next commit. If STATE needs other rules, no commit is loaded
 * before the rebuild, which loads the rules first. So they serve the first packet. */
static void note(struct forwarding *forwarding, struct ruleset_entry *entry,
                 struct address_state state)
{
    if (needed_rules_replace(&forwarding->needed, entry->noted.plan, state.plan)) {
        request_rebuild(forwarding);
    }
    ruleset_queue_assign(&entry->noted, state);
    ruleset_queue_note(&forwarding->queue, entry);
}

void forwarding_set(struct forwarding *forwarding, const struct plan *plan)
{
    const struct service *service = plan->service;
    struct ruleset_entry *entry = ruleset_queue_get(&forwarding->queue, &service->address);

    if (entry->noted.plan == NULL) {
        /* The sweep for the loss of an earlier record would reset the first clients of PLAN. */
        entry->has_loss = false;
        sweeper_cancel_loss(forwarding->sweepers[SWEEPER_GENERAL], &service->address);
    }
    note(forwarding, entry, (struct address_state){plan, entry->noted.is_held});
    if (timeouts_add_service(&forwarding->timeouts, service)) {
        request_limited_rebuild(forwarding);
    }
}

void forwarding_set_weights(struct forwarding *forwarding, const struct plan *plan)
{
    ruleset_queue_note_weights(&forwarding->queue, plan);
}

void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address)
{
    struct ruleset_entry *entry = ruleset_queue_find(&forwarding->queue, address);

    if (entry != NULL) {
        entry->has_loss = true;
        ruleset_queue_note(&forwarding->queue, entry);
    }
}

void forwarding_restart_drains(struct forwarding *forwarding, const struct ip *address)
{
    sweeper_restart_drains(forwarding->sweepers[SWEEPER_GENERAL], address);
}

void forwarding_hold(struct forwarding *forwarding, const struct ip *address, bool is_held)
{
    struct ruleset_entry *entry = ruleset_queue_find(&forwarding->queue, address);

    if (entry != NULL && entry->noted.plan != NULL && entry->noted.is_held != is_held) {
        entry->noted.is_held = is_held;
        ruleset_queue_note(&forwarding->queue, entry);
    }
}

void forwarding_remove(struct forwarding *forwarding, const struct ip *address)
{
    struct ruleset_entry *entry = ruleset_queue_find(&forwarding->queue, address);

    if (entry != NULL) {
        note(forwarding, entry, (struct address_state){0});
    }
}

void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges)
{
    if (memcmp(bridges, &forwarding->bridges, sizeof(*bridges)) != 0) {
        forwarding->bridges = *bridges;
        request_rebuild(forwarding);
        start_job(forwarding);
    }
}

void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances)
{
    if (memcmp(entrances, &forwarding->entrances, sizeof(*entrances)) != 0) {
        forwarding->entrances = *entrances;
        forwarding->has_new_entrances = true;
        start_job(forwarding);
    }
}

void forwarding_follow_interfaces(struct forwarding *forwarding,
                                  const struct interfaces *interfaces,
                                  const struct own_forwarding_terms *terms)
{
    struct own_forwarding list = {0};

    forwarding->must_configure_interfaces |= own_forwarding_plan(&list, interfaces, terms);
    if (!own_forwarding_equals(&list, &forwarding->own_forwarding)) {
        log_event(LOG_LEVEL_INFO, "forwarding",
                  list.n > 0 ? "Forwarding only lbstate's connections"
                             : "Leaving forwarding to the host",
                  LOG_INTEGER("interfaces", list.n));
        forwarding->own_forwarding = list;
        forwarding->must_configure_interfaces = true;
        request_rebuild(forwarding);
    }
    start_job(forwarding);
}

void forwarding_clamp(struct forwarding *forwarding, bool clamps)
{
    if (clamps != forwarding->clamps) {
        forwarding->clamps = clamps;
        start_job(forwarding);
    }
}

bool forwarding_is_loading(const struct forwarding *forwarding, const struct ip *address)
{
    const struct ruleset_entry *entry = ruleset_queue_find(&forwarding->queue, address);

    return entry != NULL && entry->noted.plan != NULL && !entry->is_refused &&
           !forwarding->has_failed &&
           (entry->loaded.plan == NULL ||
            entry->loaded.plan->version != entry->noted.plan->version);
}

struct forwarding_gaps forwarding_get_gaps(const struct forwarding *forwarding)
{
    return forwarding->gaps;
}

unsigned forwarding_count_flushes(const struct forwarding *forwarding)
{
    return forwarding->n_flushes;
}

bool forwarding_keeps_losing_rules(const struct forwarding *forwarding)
{
    return forwarding->foreign_changes.are_frequent;
}

enum barriers_gap forwarding_get_barriers_gap(const struct forwarding *forwarding)
{
    return forwarding->barriers_gap;
}

void forwarding_expect_floating(struct forwarding *forwarding)
{
    if (!forwarding->needed.extras.has_mute) {
        forwarding->needed.extras.has_mute = true;
        request_rebuild(forwarding);
    }
}

void forwarding_expect_early_filter(struct forwarding *forwarding)
{
    if (!forwarding->needed.extras.has_early_filter) {
        forwarding->needed.extras.has_early_filter = true;
        request_rebuild(forwarding);
        start_job(forwarding);
    }
}

/* Calls mute_vouch() even if this daemon hasn't loaded the rules of mute.h. The previous daemon's
 * rules may still be in the kernel, and would drop ARP and ND from ADDRESS. */
bool forwarding_vouch(struct forwarding *forwarding, const struct ip *address, unsigned vouch_s)
{
    return mute_vouch(&forwarding->mute, address, vouch_s) && forwarding->has_mute;
}

uint64_t forwarding_commit(struct forwarding *forwarding)
{
    ruleset_queue_commit(&forwarding->queue);
    forwarding->last_number++;
    start_job(forwarding);
    return forwarding->last_number;
}

static void run_job(uv_work_t *work)
{
    struct forwarding *forwarding = work->data;

    ruleset_job_run(&forwarding->job, forwarding->loader, &forwarding->barriers);
}

static void finish_change(struct forwarding *forwarding, const struct load_change *change)
{
    struct ruleset_entry *entry = ruleset_queue_find(&forwarding->queue, &change->address);
    bool was_refused = entry->is_refused;

    if (entry->loads_weights && change->refusal == NULL) {
        ruleset_queue_assign(&entry->loaded, entry->loading);
        return;
    }
    entry->is_refused = change->refusal != NULL;
    if (entry->is_refused) {
        /* Tell the sweepers that it isn't held, so they leave its flows for the next holder. */
        entry->loading.is_held = false;
    }
    for (enum sweeper_job job = 0; job < N_SWEEPER_JOBS; job++) {
        const enum sweep_need need =
            job == SWEEPER_GENERAL && entry->has_loss
                ? SWEEP_URGENT
                : sweep_need_get(job, &entry->loaded, &entry->loading, forwarding->job.rebuilds);

        sweeper_resume(forwarding->sweepers[job], &entry->address,
                       address_state_get_translated(&entry->loading), entry->loading.is_held, need);
    }
    if (entry->has_loss) {
        entry->has_loss = false;
        sweeper_note_loss(forwarding->sweepers[SWEEPER_GENERAL], &entry->address);
    }
    if (entry->loading.is_held && !entry->loaded.is_held) {
        sweeper_note_takeover(forwarding->sweepers[SWEEPER_GENERAL], &entry->address);
    }
    if (forwarding->observer.on_loaded != NULL) {
        forwarding->observer.on_loaded(forwarding->observer.data, &entry->address,
                                       entry->loading.plan, entry->loading.is_held);
    }
    ruleset_queue_assign(&entry->loaded,
                         entry->is_refused ? (struct address_state){0} : entry->loading);
    if ((entry->is_refused || was_refused) && change->new_plan != NULL) {
        forwarding->options.on_refused(forwarding->options.data, &entry->address, change->refusal);
    }
    ruleset_queue_remove_if_unused(&forwarding->queue, entry);
}

static void note_barriers(struct forwarding *forwarding)
{
    forwarding->barriers_gap = barriers_get_gap(&forwarding->barriers);
    if (forwarding->needs_plain_marks != barriers_need_plain_marks(&forwarding->barriers)) {
        forwarding->needs_plain_marks = !forwarding->needs_plain_marks;
        request_rebuild(forwarding);
    }
}

static void finish_job(uv_work_t *work, int status)
{
    struct forwarding *forwarding = work->data;
    struct ruleset_job *job = &forwarding->job;
    const struct left_out_rules *left_out = loader_get_left_out(forwarding->loader);
    bool has_failed = job->error.code != ERROR_NONE;
    bool is_news;

    assert(status == 0);
    for (size_t i = 0; i < job->n_changes; i++) {
        if (!has_failed && !forwarding->is_closing) {
            finish_change(forwarding, &job->changes[i]);
        }
        free(job->changes[i].refusal);
    }
    free(job->changes);
    if (has_failed && !job->rebuilds && !forwarding->needs_rebuild) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't change the nftables table; rebuilding it",
                  LOG_TEXT("error", job->error.message));
    }
    if (job->rebuilds) {
        bool was_flushed =
            forwarding->reported_number != 0 && !loader_has_found_table(forwarding->loader);

        forwarding->gaps =
            (struct forwarding_gaps){.lacks_bridges = left_out->bridges.code != ERROR_NONE,
                                     .lacks_timeouts = left_out->timeouts.code != ERROR_NONE,
                                     .lacks_log = left_out->gaps.lacks_log,
                                     .lacks_labels = left_out->gaps.lacks_labels};
        forwarding->n_flushes += was_flushed;
        /* Another program has deleted the table; record that here, as the nftables event may be
         * lost. After a failed rebuild, though, the table may never have been created. */
        if (was_flushed && forwarding->n_failed_rebuilds == 0) {
            foreign_changes_note_missing_table(&forwarding->foreign_changes);
        }
        forwarding->n_failed_rebuilds = has_failed ? forwarding->n_failed_rebuilds + 1 : 0;
        forwarding->has_mute =
            job->extras.has_mute && !has_failed && left_out->arp.code == ERROR_NONE;
        loader_log_left_out(forwarding->loader, has_failed);
    }
    forwarding->needs_rebuild |= has_failed;
    forwarding->must_configure_interfaces |=
        has_failed && (job->configures_interfaces || job->own_forwarding.n > 0);
    if (has_failed || transactions_are_uncertain(loader_get_transactions(forwarding->loader))) {
        doubt_filter(forwarding);
    }
    note_barriers(forwarding);

    if (!has_failed && !forwarding->is_closing && loader_take_direct_load(forwarding->loader) &&
        forwarding->observer.on_direct_rules != NULL) {
        forwarding->observer.on_direct_rules(forwarding->observer.data);
    }

    /* Call on_committed() for a new commit, the first success after a failure, or a failed rebuild.
     * Don't if the next rebuild should succeed: only elements failed, or the table just
     * vanished. */
    is_news = has_failed ? job->rebuilds && !(job->error.code == ERROR_NOT_FOUND &&
                                              forwarding->n_failed_rebuilds <= SPARE_REBUILDS &&
                                              use_spare_rebuild(forwarding))
                         : forwarding->has_failed || job->number != forwarding->reported_number;
    if (is_news && !forwarding->is_closing) {
        forwarding->has_failed = has_failed;
        forwarding->reported_number = job->number;
        forwarding->options.on_committed(forwarding->options.data, job->number,
                                         has_failed ? job->error.message : NULL);
    }
    forwarding->is_running = false;
    start_job(forwarding);
    release(forwarding);
}

static void add_change(struct forwarding *forwarding, struct ruleset_entry *entry)
{
    struct ruleset_job *job = &forwarding->job;

    queue_remove(&entry->committed_link);
    ruleset_queue_assign(&entry->loading, entry->committed);
    entry->loads_weights = entry->commits_weights && !job->rebuilds && !entry->is_refused;
    for (size_t i = 0; i < N_SWEEPER_JOBS && !entry->loads_weights; i++) {
        sweeper_pause(forwarding->sweepers[i], &entry->address);
    }
    if (forwarding->observer.on_loading != NULL && !entry->loads_weights) {
        forwarding->observer.on_loading(forwarding->observer.data, &entry->address);
    }
    job->changes[job->n_changes++] = (struct load_change){
        .address = entry->address,
        .old_plan = entry->loaded.plan,
        .was_held = entry->loaded.is_held,
        .new_plan = entry->loading.plan,
        .is_held = entry->loading.is_held,
    };
}

static bool needs_change(const struct forwarding *forwarding)
{
    if (forwarding->last_number == 0) {
        return forwarding->needs_keep_alive && forwarding->trusts_adopted;
    }
    return !forwarding->needs_rebuild &&
           (forwarding->needs_keep_alive || !queue_empty(&forwarding->queue.committed) ||
            forwarding->has_new_entrances || loader_has_postponed(forwarding->loader) ||
            forwarding->must_configure_interfaces || forwarding->clamps != forwarding->job.clamps ||
            forwarding->last_number != forwarding->reported_number);
}

static void run_filter_check(uv_work_t *work)
{
    struct forwarding *forwarding = work->data;

    forwarding->has_filter = own_forwarding_check_filter();
}

static void finish_filter_check(uv_work_t *work, int status)
{
    struct forwarding *forwarding = work->data;

    assert(status == 0);
    forwarding->needs_rebuild |= !forwarding->has_filter && forwarding->own_forwarding.n > 0;
    forwarding->must_configure_interfaces |= !forwarding->has_filter;
    forwarding->is_running = false;
    start_job(forwarding);
    release(forwarding);
}

static void queue_work(struct forwarding *forwarding, uv_work_cb run, uv_after_work_cb finish)
{
    forwarding->is_running = true;
    forwarding->n_open++;
    forwarding->job.work.data = forwarding;
    uv_queue_work(forwarding->options.loop, &forwarding->job.work, run, finish);
}

static void start_job(struct forwarding *forwarding)
{
    struct ruleset_job *job = &forwarding->job;
    bool rebuilds;

    if (forwarding->is_running || forwarding->is_closing) {
        return;
    }
    /* First check that the chain own_forwarding still exists. Without it the host routes all
     * packets, and the rate limit may delay the rebuild that restores it. */
    if (forwarding->must_check_filter) {
        forwarding->must_check_filter = false;
        queue_work(forwarding, run_filter_check, finish_filter_check);
        return;
    }
    /* A rebuild may have to wait for the rate limit. If it is certainly needed, changes of elements
     * wait with it. If it is only a precaution (transactions_are_uncertain()), they go ahead. */
    rebuilds = forwarding->last_number != 0 && forwarding->may_rebuild &&
               (forwarding->needs_rebuild ||
                transactions_are_uncertain(loader_get_transactions(forwarding->loader)));
    if (!rebuilds && !needs_change(forwarding)) {
        return;
    }
    if (rebuilds && forwarding->needed.extras.has_barriers) {
        barriers_prepare(&forwarding->barriers);
        forwarding->needs_plain_marks = barriers_need_plain_marks(&forwarding->barriers);
    }
    *job = (struct ruleset_job){
        .number = forwarding->last_number,
        .rebuilds = rebuilds,
        .configures_interfaces =
            forwarding->must_configure_interfaces && forwarding->last_number != 0,
        .own_forwarding = forwarding->own_forwarding,
        .bridges = forwarding->has_br_netfilter ? forwarding->bridges : (struct bridges){.n = 0},
        .entrances = forwarding->entrances,
        .timeouts = forwarding->timeouts,
        .extras = forwarding->needed.extras,
        .keeps_alive = forwarding->needs_keep_alive && !rebuilds,
        .sets_clamp = forwarding->needed.extras.has_bgp && forwarding->last_number != 0 &&
                      (rebuilds || forwarding->clamps != job->clamps),
        .clamps = forwarding->clamps,
        .changes = xcalloc(rebuilds ? forwarding->queue.entries.n_entries
                                    : ruleset_queue_count_committed(&forwarding->queue),
                           sizeof(*job->changes)),
    };
    job->extras.has_barriers &= !forwarding->needs_plain_marks;
    job->extras.own_forwarding = &job->own_forwarding;
    job->extras.timeouts = &job->timeouts;
    if (rebuilds) {
        foreign_changes_note_rebuild(&forwarding->foreign_changes);
        HASH_TABLE_FOR_EACH(struct ruleset_entry, entry, &forwarding->queue.entries, in_table) {
            add_change(forwarding, entry);
        }
    }
    QUEUE_FOR_EACH_POP(struct ruleset_entry, entry, &forwarding->queue.committed, committed_link) {
        add_change(forwarding, entry);
    }
    forwarding->may_rebuild &= !rebuilds;
    forwarding->needs_rebuild &= !rebuilds;
    forwarding->needs_keep_alive = false;
    forwarding->has_new_entrances = false;
    forwarding->must_configure_interfaces &= !job->configures_interfaces;
    queue_work(forwarding, run_job, finish_job);
}
