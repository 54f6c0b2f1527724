#include "traffic/diagnosis/ondemand/ondemand_check.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "entity/rpc_body.mapper.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/ondemand/steps.h"
#include "traffic/probes/probe_once.h"

#include <stdio.h>
#include <stdlib.h>

/* The time limit of a probe. The kernel needs 3 s to give up on a host that doesn't answer ARP. */
#define PROBE_MS 3400

#define TICK_MS 50

struct attempt {
    struct ondemand_check *ondemand_check;
    struct ondemand_probe *probe;
    struct probe_once *once; /* NULL: the probe has ended. */
};

struct ondemand_check {
    struct ondemand_check_options options;
    struct ondemand_probes probes;
    struct lookup lookup;
    struct visit visit;
    uv_timer_t timer; /* Polls until the address' findings are up to date. */
    int64_t revision; /* The record's revision when the check began. */
    uint64_t started_us;
    bool is_looked_up;
    bool has_asked; /* ask_about_clients() has run, which it does once, after all other parts. */
    bool was_ready;
    bool announced; /* The node offered the address through BGP at the start. */
    bool stood_in;
    bool is_floating;
    bool is_notify;    /* A notify program routes the VIP, so a visitor hears no holder. */
    bool is_held_back; /* vip_is_held_back() at the start. */
    bool is_bgp;       /* The VIP is behind BGP, where a visitor also probes the targets. */
    bool is_visitor;   /* This node tests the VIP as a client (visit.h). */
    size_t n_pending;  /* Unfinished parts: probes, the visit, the ARP lookup, the timer. */
    size_t n_attempts;
    struct attempt attempts[ONDEMAND_PROBES_MAX];
};

static void write_steps(const struct ondemand_check *e)
{
    struct json_writer *w = e->options.writer;
    const struct vips *vips = e->options.vips;
    const struct ip *address = &e->options.address;

    if (e->options.kind == ONDEMAND_CHECK_CHECK && e->is_floating) {
        steps_write_floating_holder(w, vips, address, &e->lookup, &e->probes);
    } else if (e->options.kind == ONDEMAND_CHECK_CHECK) {
        steps_write_holder(w, vips, address, &e->lookup);
        steps_write_targets(w, &e->probes);
    } else if (e->is_held_back) {
        steps_write_floating_standby(w, vips, address, &e->probes);
    } else if (e->visit.has_begun) {
        if (!e->is_notify) {
            steps_write_heard(w, vips, address, &e->lookup, &e->visit);
        }
        steps_write_floating_standby(w, vips, address, &e->probes);
    }
    if (e->is_held_back) {
        return;
    }
    if (e->is_visitor) {
        steps_write_connections(w, vips, address, &e->visit);
    } else {
        steps_write_failure_report(w, vips, address);
    }
}

/* Returns whether the holder says on the link that its clients fail. It is unset if this node
 * doesn't hear that, as behind BGP. A holder without records can't tell that they don't. */
static struct opt_bool hear_holder(const struct ondemand_check *e)
{
    const struct vip *vip = vips_find(e->options.vips, &e->options.address);
    struct silence silence;

    if (vip != NULL && vip->failover->monitored.group != NULL &&
        link_get_silence(e->options.vips->link, vip->failover->monitored.group->pinged, &silence) &&
        silence.is_private && (silence.speaker.is_failing || silence.speaker.revision != 0)) {
        return (struct opt_bool){true, silence.speaker.is_failing};
    }
    return (struct opt_bool){0};
}

static void write_answer(const struct ondemand_check *e)
{
    const struct uplinks *uplinks = e->options.vips->routes.uplinks;
    struct json_writer *w = e->options.writer;
    struct rpc_check_state state = {
        .is_check = e->options.kind == ONDEMAND_CHECK_CHECK,
        .revision = e->revision,
        .ready = e->was_ready,
        .staged = e->is_held_back,
        .by_notify = e->is_notify,
        .judges_excuses = true,
        .self_test_fails = steps_have_self_test_error(e->options.vips, &e->options.address)};

    if (!state.is_check) {
        state.reached = (struct opt_bool){true, visit_has_reached(&e->visit)};
        state.stands_in = (struct opt_bool){true, e->stood_in};
        state.holder_fails = hear_holder(e);
    }
    if (e->is_bgp) {
        state.reached = (struct opt_bool){true, e->announced};
    }
    json_type_write_members(w, &rpc_check_state_json, &state);
    if (e->is_bgp && uplinks != NULL) {
        advertisement_write_sessions(w, uplinks, e->options.address.family);
    }
    client_evidence_write(e->options.client_evidence, &e->options.address, w);
    json_write_key(w, "steps");
    json_write_array_begin(w);
    write_steps(e);
    json_write_array_end(w);
}

/* After a failed visit, asks the holder if it serves real clients. True: on_visited() follows. */
static bool ask_about_clients(struct ondemand_check *e)
{
    const struct ip *address = &e->options.address;
    const struct vip *vip = vips_find(e->options.vips, address);
    const struct catalog_record *record = catalog_find(&e->options.vips->catalog, address, NULL);

    e->has_asked = true;
    return e->visit.has_begun && vip != NULL && record != NULL &&
           visit_ask_about_clients(&e->visit, e->options.client_evidence, address,
                                   client_evidence_choose_member(vip, record),
                                   !e->is_bgp && !e->is_notify && e->lookup.n_macs == 0);
}

static void release(struct ondemand_check *e)
{
    const struct ondemand_check_options options = e->options;

    if (--e->n_pending == 0 && !e->has_asked) {
        e->n_pending += ask_about_clients(e);
    }
    if (e->n_pending == 0) {
        write_answer(e);
        ondemand_check_cancel(e);
        options.done(options.data);
    }
}

static void on_looked_up(struct lookup *lookup)
{
    struct ondemand_check *e = lookup->data;

    e->is_looked_up = true;
    release(e);
}

/* Ends the visit. An answer behind BGP proves that the routers deliver the VIP's IP family. */
static void on_visited(void *data)
{
    struct ondemand_check *e = data;
    struct uplinks *uplinks = e->options.vips->routes.uplinks;

    if (e->is_bgp && uplinks != NULL && visit_has_reached(&e->visit)) {
        uplinks_note_delivery(uplinks, e->options.address.family);
    }
    release(e);
}

/* True if VIP's findings are recent enough to report. If another machine has answered ARP for VIP,
 * this also waits until it is classified as a conflict or a backend, which takes about a second. */
static bool are_findings_current(const struct ondemand_check *e, const struct vip *vip)
{
    return host_path_catch_up(vip, e->started_us) && e->is_looked_up &&
           (e->lookup.n_macs == 0 || e->is_held_back ||
            findings_get(vip->findings, FINDING_CONFLICT) != NULL ||
            vip->reach.arp_backend.family != 0);
}

static void on_tick(uv_timer_t *timer)
{
    struct ondemand_check *e = timer->data;
    const struct vip *vip = vips_find(e->options.vips, &e->options.address);

    if (vip == NULL || are_findings_current(e, vip) ||
        clock_monotonic_us() - e->started_us >= PROBE_MS * UINT64_C(1000)) {
        uv_timer_stop(timer);
        release(e);
    }
}

static void on_probed(void *data, enum probe_outcome outcome, struct probe_reason reason)
{
    struct attempt *attempt = data;
    struct ondemand_probe *probe = attempt->probe;

    attempt->once = NULL;
    probe->duration_ms = (clock_monotonic_us() - attempt->ondemand_check->started_us) / 1000;
    probe->outcome = outcome;
    if (reason.text[0] != '\0') {
        snprintf(probe->reason, sizeof probe->reason, "%s", reason.text);
        probe->cause = reason.cause;
    }
    release(attempt->ondemand_check);
}

/* Starts PROBE. SERVICE is that of its target, or NULL for a floating address. */
static void start_attempt(struct ondemand_check *e, struct ondemand_probe *probe,
                          const struct service *service, const struct check_settings *settings)
{
    struct attempt *attempt = &e->attempts[e->n_attempts];
    struct probe_once_options options = {.address = probe->address,
                                         .protocol = probe->protocol,
                                         .port = probe->port,
                                         .settings = settings,
                                         .timeout_ms = PROBE_MS,
                                         .data = attempt,
                                         .done = on_probed};

    if (service != NULL && !e->is_held_back) {
        options.source = service->source == SOURCE_LISTEN ? &service->address : NULL;
        options.destination = service->is_direct ? &service->address : NULL;
    }
    *attempt = (struct attempt){.ondemand_check = e, .probe = probe};
    e->n_attempts++;
    e->n_pending++;
    attempt->once = probe_once_start(e->options.vips->prober, &options);
}

/* Probes the targets if this node serves the address; other nodes' results don't affect clients. */
static void probe_targets(struct ondemand_check *e, const struct vip *vip,
                          const struct catalog_record *record)
{
    const struct service *service = record->service;
    const struct plan *plan;

    if (service == NULL || vip->health == NULL ||
        !(vip_is_answered(vip) || (e->is_bgp && vip->is_held) ||
          (e->is_held_back && vip->health->prober != NULL))) {
        return;
    }
    plan = vip_ref_plan(vip, record);
    ondemand_probes_prepare_targets(&e->probes, plan, record->backends);
    plan_unref(plan);
    e->probes.is_staged = e->is_held_back;
    for (size_t i = 0; i < e->probes.n; i++) {
        struct ondemand_probe *probe = &e->probes.all[i];

        if (probe->is_probed) {
            start_attempt(e, probe, service,
                          probe->check == NULL ? NULL : &service->settings[probe->check->settings]);
        }
    }
}

/* Probes the local service of a floating address. If that service listens at the floating address
 * itself, only the node that has the address on its interface can probe it. */
static void probe_floating(struct ondemand_check *e, const struct vip *vip,
                           const struct catalog_record *record)
{
    const struct own_service *service = &vip->floating->service;
    const struct ip *own = service->has_socket ? &vip->address : &service->check.address;
    struct check_settings settings;

    if (record->own_check == NULL || service->check.address.family == 0 ||
        (service->has_socket && !vip->floating->is_added)) {
        return;
    }
    settings = *record->own_check;
    settings.port = 0;
    ondemand_probes_prepare_floating(&e->probes, &service->check, own);
    start_attempt(e, e->probes.all, NULL, &settings);
}

static bool can_visit(const struct ondemand_check *e, const struct vip *vip)
{
    const struct finding *link = findings_get(vip->findings, FINDING_LINK);

    if (e->is_held_back || (vip->health == NULL && vip->floating == NULL)) {
        return false;
    }
    return e->is_bgp || (!vip->is_held && !vip_is_answered(vip) && lookup_has_link(&e->lookup) &&
                         (link == NULL || link->severity != FINDING_UNFIT));
}

static void start_probes(struct ondemand_check *e, const struct vip *vip,
                         const struct catalog_record *record)
{
    if (e->is_visitor && can_visit(e, vip)) {
        e->n_pending += visit_start(&e->visit, e->options.trials, vip, record);
    }
    if (record->is_floating && vip->floating != NULL) {
        probe_floating(e, vip, record);
    } else if (!record->is_floating && e->options.kind == ONDEMAND_CHECK_CHECK) {
        probe_targets(e, vip, record);
    }
}

struct ondemand_check *ondemand_check_start(const struct ondemand_check_options *options)
{
    const struct vips *vips = options->vips;
    const struct vip *vip = vips_find(vips, &options->address);
    const struct route *route;
    const struct catalog_record *record = catalog_find(&vips->catalog, &options->address, &route);
    struct ondemand_check *e = xcalloc(1, sizeof *e);
    const char *remedy;

    e->options = *options;
    e->revision = record == NULL ? 0 : record->revision;
    e->is_bgp = vip != NULL && vip->is_bgp;
    e->is_notify = vip != NULL && vip_needs_notify(vip);
    e->announced = e->is_bgp && advertisement_get_obstacle(vip, &remedy) == NULL;
    e->is_visitor = options->kind == ONDEMAND_CHECK_VISIT;
    e->visit.data = e;
    e->visit.done = on_visited;
    e->options.kind = e->is_bgp ? ONDEMAND_CHECK_CHECK : options->kind;
    e->was_ready = vip != NULL &&
                   (vip_attracts(vip) ||
                    (vip->state == VIP_STAGED && (vip->floating == NULL || floats_is_ready(vip))));
    e->is_held_back = vip != NULL && vip_is_held_back(vip);
    e->stood_in = vip != NULL && vip_stands_in(vip) && vip_is_answered(vip);
    e->is_floating = record != NULL && record->is_floating;
    e->started_us = clock_monotonic_us();
    e->n_pending = 1;
    uv_timer_init(options->loop, &e->timer);
    e->timer.data = e;
    if (e->options.kind == ONDEMAND_CHECK_CHECK) {
        e->n_pending++;
        uv_timer_start(&e->timer, on_tick, 0, TICK_MS);
    }
    e->lookup = (struct lookup){.data = e, .done = on_looked_up, .only_locates = e->is_bgp};
    link_look_up(vips->link, &e->lookup, &options->address,
                 route == NULL ? "" : routes_resolve(&vips->routes, route)->parent);
    if (vip != NULL && record != NULL) {
        start_probes(e, vip, record);
    }
    return e;
}

void ondemand_check_cancel(struct ondemand_check *ondemand_check)
{
    for (size_t i = 0; i < ondemand_check->n_attempts; i++) {
        if (ondemand_check->attempts[i].once != NULL) {
            probe_once_cancel(ondemand_check->attempts[i].once);
        }
    }
    visit_cancel(&ondemand_check->visit);
    link_cancel_lookup(&ondemand_check->lookup);
    ondemand_probes_close(&ondemand_check->probes);
    uv_close((uv_handle_t *)&ondemand_check->timer, free_on_close);
}
