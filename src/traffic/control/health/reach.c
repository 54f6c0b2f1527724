#include "traffic/control/health/reach.h"

#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/control/health/health_report.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A holder that has lost a port's backends waits this long before it reports itself as unfit.
 * Meanwhile the leader learns whether the other nodes have the same fault, or should take over. */
#define NOTICE_US (FAILOVER_NOTICE_MS * UINT64_C(1000))

/* How long a node stays unfit after failed probes have cost it the address twice in a row. Each
 * further loss makes the time four times as long. */
#define BARRED_US        UINT64_C(5000000)
#define BARRED_STEPS_MAX 4

/* A standby probe's timeout to connect. It ends before the kernel repeats the SYN: a repeated SYN
 * might reach a target that has just recovered, and this node would wrongly seem better than the
 * holder. */
#define CONNECT_MS 1000

/* The timeout to connect while the holder asks for a hand-over. It ends before the holder asks for
 * its next address, which may share this target's probes and needs a new result. */
#define ASKED_CONNECT_MS (FAILOVER_HANDOVER_GAP_MS * 4 / 5)

/* The holder notices a target's recovery within this time, as its probe repeats the SYN by then. */
#define HOLDER_DELAY_MS 4000

#define NAME_SIZE 32

/* Why the standby probe begins. If the holder is probing at the same time, one pass here shows that
 * this node does better. Otherwise a pass may only mean that the target has recovered since the
 * holder's last probe, so several passes are required. */
enum standby_occasion {
    STANDBY_STORED,      /* The store has had the holder's failures for a while. */
    STANDBY_REPORTED,    /* The holder has just reported failures, and probes again now. */
    STANDBY_ASKED,       /* The holder has just asked to hand over, and is probing, too. */
    STANDBY_STILL_ASKED, /* The holder's request for a hand-over is still open, but not new. */
};

struct standby_target {
    struct probe_subscriber subscriber;
    bool was_stored_offline; /* The target's stored status was offline when last read. */
};

/* Probes the targets of an address that another node holds, to learn whether this node would do
 * better. The probes come from the node's own address, and change no rule. */
struct standby_probe {
    struct prober *prober;
    size_t n_targets;
    struct standby_target targets[];
};

/* Counts the active targets of one port by their state. Each pointer to an address names the first
 * target with that fault, for the text of a finding. */
struct port_state {
    const struct service_port *port; /* NULL: the default target of a forward. */
    size_t n_active;
    size_t n_cut; /* Targets to which the kernel has no working route. */
    /* Targets that are offline on this node, unless only the listen address causes that. */
    size_t n_down;
    size_t n_holder_down; /* The same count by the stored health. 0 if this node is the holder. */
    size_t n_stored_down; /* Targets that are offline in the store, and not online here. */
    size_t n_stored_up;   /* Targets that aren't offline in the store. */
    size_t n_failing;     /* Targets without a route, or offline with a failed last probe. */
    size_t n_answering;   /* Offline targets that still answer, with an error or the wrong role. */
    size_t n_usable;      /* Targets that aren't offline. */
    size_t n_passing;     /* Usable targets whose last probe from this node has passed. */
    size_t n_reached;     /* Targets that pass the standby probe. */
    const struct ip *cut;
    enum way cut_way;
    const struct ip *without_way_back;
    const char *reason;        /* Why the first target without a way back is offline. */
    const struct ip *unproven; /* A target on another link, whose way back no probe has tested. */
};

/* The first port with each kind of fault. N_ACTIVE is 0 if no port has that fault. */
struct summary {
    /* A port with no route to any target. Without a health check, one target with no route
     * suffices. */
    struct port_state cut;
    struct port_state down;    /* A port whose targets are all offline, here or at the holder. */
    struct port_state failing; /* A port whose targets all lack a route or fail probes here. */
    struct port_state stored_down; /* A port whose targets are all down in the store. */
    /* A port with a target that isn't offline, but with none that passes the standby probe. */
    struct port_state missed;
    size_t n_down_ports;
    bool has_way;            /* The kernel has a working route to some target. */
    bool is_better;          /* The standby probe reaches a port that is down at the holder. */
    bool has_unpassed_port;  /* On some port with a health check, no target passes its probes. */
    bool has_unreached_port; /* The standby probe reaches no target of a checked port. */
    /* All targets of a port are offline, here or at the holder, but one of them may work from this
     * node: it has a route, and its last probe from here, if any, hasn't failed. */
    bool has_hope;
    struct port_state without_way_back;
    struct port_state unproven;
};

/* True: the target with the index CHECK passes the standby probe. For a target that has recovered,
 * this stays false until the holder has had time to notice that, too, so the address stays put. */
static bool standby_probe_reaches(const struct standby_probe *standby_probe, size_t check)
{
    return standby_probe->targets[check].subscriber.status == CHECK_ONLINE;
}

static void add_way(struct port_state *state, const struct ip *target, enum way way, bool is_proven)
{
    state->n_active++;
    if ((way == WAY_NO_ROUTE || way == WAY_NO_CARRIER || way == WAY_CUT_OFF || way == WAY_ROUTED) &&
        state->n_cut++ == 0) {
        state->cut = target;
        state->cut_way = way;
    }
    if (way == WAY_OTHER_LINK && !is_proven && state->unproven == NULL) {
        state->unproven = target;
    }
}

/* Counts a TARGET with a health check in STATE. On a node that isn't the holder, the target also
 * counts as offline if the store says so, even if this node probes too, as behind BGP. */
static void add_checked(struct port_state *state, const struct reach *reach,
                        const struct health *health, const struct target *target, enum way way)
{
    enum probe_outcome outcome = health_get_outcome(health, target->check);
    bool fails_here = health_get_status(health, target->check) == CHECK_OFFLINE;
    bool fails_holder = !reach->was_held && health_is_stored_offline(health, target->check);
    bool is_offline = fails_here || fails_holder;
    bool lacks_way_back = health_lacks_way_back(health, target->check);
    /* The next holder would use the listen address, too. */
    bool is_banned = outcome == PROBE_DOWN && health_bans_listen(health, target->check);
    size_t n_cut = state->n_cut;
    bool is_cut;

    add_way(state, &target->address, way,
            is_offline || (!health->lacks_listen_source && outcome != PROBE_SILENT));
    is_cut = state->n_cut > n_cut;
    state->n_usable += !is_offline;
    state->n_passing += !is_offline && (outcome == PROBE_ANSWERED || outcome == PROBE_SILENT);
    state->n_answering += !is_cut && (health->conditions[target->check] == CONDITION_OTHER_ROLE ||
                                      health->conditions[target->check] == CONDITION_ERROR);
    state->n_down += fails_here && !lacks_way_back && !is_banned;
    state->n_holder_down += fails_holder && !lacks_way_back;
    state->n_stored_down += health_is_stored_offline(health, target->check) && !lacks_way_back &&
                            health_get_status(health, target->check) != CHECK_ONLINE;
    state->n_stored_up += !health_is_stored_offline(health, target->check);
    state->n_failing += is_cut || (is_offline && outcome == PROBE_DOWN && !is_banned);
    state->n_reached += !is_cut && reach->standby_probe != NULL &&
                        standby_probe_reaches(reach->standby_probe, target->check);
    if (lacks_way_back && state->without_way_back == NULL) {
        state->without_way_back = &target->address;
        state->reason = health_get_reason(health, target->check);
    }
}

static void note(struct port_state *first, const struct port_state *state, bool is_of_kind)
{
    if (is_of_kind && first->n_active == 0) {
        *first = *state;
    }
}

static void add_port(struct summary *summary, const struct port_state *state, bool is_checked)
{
    /* A port isn't down if all its targets answer, though with an error or in the wrong role, such
     * as replica. Moving the address to another node wouldn't help. */
    bool has_fault = state->n_answering < state->n_active;
    bool is_down = has_fault && MAX(state->n_down, state->n_holder_down) == state->n_active;

    if (state->n_active == 0) {
        return;
    }
    note(&summary->cut, state, state->n_cut >= (is_checked ? state->n_active : 1));
    note(&summary->down, state, is_down);
    note(&summary->stored_down, state, has_fault && state->n_stored_down == state->n_active);
    note(&summary->failing, state, has_fault && state->n_failing == state->n_active);
    note(&summary->missed, state, state->n_usable > 0 && state->n_reached == 0);
    note(&summary->unproven, state, state->unproven != NULL);
    note(&summary->without_way_back, state, state->without_way_back != NULL);
    if (state->without_way_back != NULL && state->n_usable == 0 &&
        summary->without_way_back.n_usable > 0) {
        summary->without_way_back = *state;
    }
    summary->has_way |= state->n_cut < state->n_active;
    summary->n_down_ports += is_down;
    summary->has_hope |= is_down && state->n_failing < state->n_active;
    summary->is_better |= is_down && state->n_stored_up == 0 && state->n_reached > 0;
    summary->has_unpassed_port |= is_checked && state->n_passing == 0;
    summary->has_unreached_port |= is_checked && state->n_reached == 0;
}

static struct summary summarize(const struct reach *reach, const struct health *health,
                                const struct plan *plan)
{
    const struct service *service = health->service;
    const uint8_t *ways = reach->service_routes.ways;
    struct summary summary = {0};

    for (size_t i = 0; i < service->n_ports; i++) {
        struct port_state state = {.port = &service->ports[i]};
        bool is_checked = service_port_is_checked(service, state.port);

        for (size_t k = 0; k < state.port->n_targets; k++) {
            const struct target *target = &state.port->targets[k];
            enum way way = ways == NULL ? WAY_USUAL : (enum way)ways[target->index];

            if (way <= WAY_OTHER_LINK && service->is_direct &&
                target_place_is_away(plan_place(plan, target))) {
                way = WAY_ROUTED;
            }
            if (target->state == TARGET_ACTIVE && is_checked) {
                add_checked(&state, reach, health, target, way);
            } else if (target->state == TARGET_ACTIVE && plan_is_in_use(plan, state.port, target)) {
                add_way(&state, &target->address, way, false);
            }
        }
        add_port(&summary, &state, is_checked);
    }
    if (service->has_default && ways != NULL) {
        struct port_state state = {0};

        add_way(&state, &service->default_target, (enum way)ways[service->n_targets], false);
        add_port(&summary, &state, false);
    }
    return summary;
}

static void name_port(const struct port_state *state, char out[NAME_SIZE])
{
    if (state->port == NULL) {
        snprintf(out, NAME_SIZE, "the forward");
    } else {
        snprintf(out, NAME_SIZE, "port %s/%u", ip_protocol_name(state->port->protocol),
                 state->port->first);
    }
}

static void say_cut(struct finding_text *finding, const struct port_state *state,
                    enum finding_severity severity)
{
    static const enum finding_code codes[] = {
        [WAY_NO_ROUTE] = CODE_BACKEND_WITHOUT_ROUTE,
        [WAY_NO_CARRIER] = CODE_BACKEND_LINK_NO_CARRIER,
        [WAY_CUT_OFF] = CODE_BACKEND_LINK_CUT_OFF,
        [WAY_ROUTED] = CODE_DSR_BACKEND_ROUTED,
    };
    char port[NAME_SIZE];

    name_port(state, port);
    finding_describe(codes[state->cut_way], FIELDS(.backend = state->cut, .port = port), finding);
    finding->severity = severity;
}

static void say_unreached(struct finding_text *finding, const struct port_state *state)
{
    char port[NAME_SIZE];

    name_port(state, port);
    finding_describe(CODE_BACKENDS_FAIL_CHECKS, FIELDS(.port = port), finding);
}

static void say_way_back(struct finding_text *finding, const struct summary *summary)
{
    const struct port_state *state = &summary->without_way_back;

    if (state->n_active > 0) {
        finding_describe(CODE_BACKEND_LACKS_WAY_BACK, FIELDS(.backend = state->without_way_back),
                         finding);
        finding->severity = state->n_usable == 0 ? FINDING_UNSERVED : FINDING_WARNING;
    } else if (summary->unproven.n_active > 0) {
        finding_describe(CODE_BACKEND_WAY_BACK_UNPROVEN,
                         FIELDS(.backend = summary->unproven.unproven), finding);
    }
}

static void say_setup(struct finding_text *finding, const struct port_state *state,
                      const struct ip *arp_backend)
{
    if (state->n_active > 0) {
        finding_describe(CODE_DSR_BACKEND_NOT_READY,
                         FIELDS(.backend = state->without_way_back, .reason = state->reason),
                         finding);
        finding->severity = state->n_usable == 0 ? FINDING_UNSERVED : FINDING_WARNING;
    } else if (arp_backend->family != 0) {
        finding_describe(CODE_DSR_BACKEND_TAKES_ADDRESS, FIELDS(.backend = arp_backend), finding);
    }
}

/* True: more ports are down than before, and the store already has this node's report of that. */
static bool has_stored_news(const struct reach *reach, const struct reach_facts *facts,
                            const struct summary *summary)
{
    return summary->n_down_ports > (reach->unfit_us == 0 ? 0 : reach->n_down_ports) &&
           facts->health->service->n_checks <= HEALTH_REPORTED_MAX &&
           !health_report_differs(facts->health, facts->plan, facts->record);
}

static void judge_holder(struct reach *reach, const struct reach_facts *facts,
                         const struct summary *summary, struct finding_text *finding)
{
    bool is_cut = summary->cut.n_active > 0;
    /* Don't give up the address while a target of a down port hasn't failed its last probe. It may
     * be recovering, and another node that noticed this first would wrongly seem better. */
    bool is_failing = summary->failing.n_active > 0 && !summary->has_hope;
    bool is_unfit;

    reach->lacks_port = is_cut || is_failing;
    if (!reach->lacks_port) {
        reach->unfit_us = 0;
        reach->n_losses = summary->has_unpassed_port ? reach->n_losses : 0;
    } else if (is_cut ? reach->unfit_us == 0 : has_stored_news(reach, facts, summary)) {
        reach->unfit_us = facts->now_us + NOTICE_US;
        reach->n_down_ports = summary->n_down_ports;
        /* Probe the failed targets again now, because the other nodes now start to probe them. If
         * only those nodes saw a target's recovery, the address would move needlessly. */
        health_repeat_failed(facts->health);
    }
    reach->n_down_ports = MIN(reach->n_down_ports, summary->n_down_ports);
    is_unfit = reach->unfit_us != 0 && facts->now_us >= reach->unfit_us;
    reach->is_waiting = reach->unfit_us != 0 && !is_unfit;
    /* If a further port goes down, the node again waits before it reports itself as unfit.
     * HAS_FAILED stays set meanwhile, as the earlier finding may already be moving the address. */
    reach->has_failed = !is_cut && (is_unfit || (reach->has_failed && reach->is_waiting));
    if (is_cut) {
        say_cut(finding, &summary->cut, is_unfit ? FINDING_UNFIT : FINDING_UNSERVED);
    } else if (is_unfit) {
        say_unreached(finding, &summary->failing);
    } else if (facts->stands_in && summary->stored_down.n_active > 0) {
        /* The holder has stored that a port is down. This stand-in may have the same fault, so it
         * reports the port as unreached, too. Otherwise the leader would make it the holder. */
        say_unreached(finding, &summary->stored_down);
    } else if (facts->health->service->source == SOURCE_LISTEN) {
        say_way_back(finding, summary);
    } else if (facts->health->service->is_direct) {
        say_setup(finding, &summary->without_way_back, &reach->arp_backend);
    }
}

/* Judges a node that isn't the holder. If a port is down at the holder, this node is fit only if it
 * would serve that port, and all ports that the holder serves. */
static void judge_other(struct reach *reach, const struct reach_facts *facts,
                        const struct summary *summary, struct finding_text *finding)
{
    bool is_down = summary->down.n_active > 0;

    reach->is_waiting = facts->now_us < reach->barred_us;
    if (reach->standby_probe != NULL && summary->missed.n_active == 0 && !is_down) {
        reach->has_failed = false;
    }
    if (summary->cut.n_active > 0 &&
        !(summary->is_better && summary->missed.n_active == 0 && !reach->is_waiting)) {
        say_cut(finding, &summary->cut, FINDING_UNFIT);
    } else if (is_down && !summary->is_better) {
        say_unreached(finding, &summary->down);
    } else if ((is_down || reach->has_failed) && summary->missed.n_active > 0) {
        say_unreached(finding, &summary->missed);
    } else if (reach->is_waiting) {
        finding_describe(CODE_CHECKS_FAILED_AS_HOLDER, NULL, finding);
    }
}

static void note_loss(struct reach *reach, const struct reach_facts *facts)
{
    reach->unfit_us = 0;
    reach->has_failed |= facts->has_requested_handover && reach->lacks_port && !reach->is_cut;
    if (reach->has_failed && reach->n_losses++ > 0) {
        reach->barred_us =
            facts->now_us + (BARRED_US << 2 * MIN(reach->n_losses - 2, BARRED_STEPS_MAX));
    }
}

static void on_probes_change(struct probe_subscriber *subscriber, const char *reason)
{
    const struct reach *reach = subscriber->data;

    (void)reason;
    reach->service_routes.on_changed(reach->service_routes.data);
}

/* Returns CHECK's settings for a standby probe. A target must pass so often that the holder notices
 * its recovery first, even with the longest default interval. Otherwise the address would move. */
static struct check_settings settings_of(const struct service *service,
                                         const struct service_check *check, bool is_asked)
{
    struct check_settings settings = service->settings[check->settings];
    uint32_t connect_ms = probe_connect_ms(&settings);

    if (settings.has_default_interval) {
        settings.interval_ms = CHECK_OVN_INTERVAL_MS;
    }
    settings.n_successes = 3 + (MIN(connect_ms, HOLDER_DELAY_MS) - 1) / settings.interval_ms;
    settings.n_failures = 1;
    settings.prompt_ms = 0; /* No extra probes while one waits: they'd see a recovery too early. */
    settings.connect_ms = MIN(connect_ms, is_asked ? ASKED_CONNECT_MS : CONNECT_MS);
    return settings;
}

/* Starts probing the targets of FACTS. Call health_note_stored() first. */
static void start_standby_probe(struct reach *reach, const struct reach_facts *facts,
                                enum standby_occasion occasion)
{
    const struct health *health = facts->health;
    const struct service *service = health->service;
    bool is_asked = occasion == STANDBY_ASKED || occasion == STANDBY_STILL_ASKED;
    bool is_prompt = occasion == STANDBY_ASKED || occasion == STANDBY_REPORTED;
    struct standby_probe *standby_probe =
        xcalloc(1, sizeof *standby_probe + service->n_checks * sizeof *standby_probe->targets);

    standby_probe->prober = facts->prober;
    standby_probe->n_targets = service->n_checks;
    for (size_t i = 0; i < service->n_checks; i++) {
        struct probe_subscriber *subscriber = &standby_probe->targets[i].subscriber;
        const struct service_check *check = &service->checks[i];
        const struct check_settings settings = settings_of(service, check, is_asked);
        bool is_stored_offline = health_is_stored_offline(health, i);

        *subscriber = (struct probe_subscriber){
            .data = reach,
            .destination = health_get_destination(health),
            .expects_answer = is_asked || condition_is_offline(health->conditions[i]),
            .on_change = on_probes_change,
        };
        standby_probe->targets[i].was_stored_offline = is_stored_offline;
        prober_add(facts->prober, subscriber, check,
                   !is_prompt && (is_asked || is_stored_offline) ? CHECK_OFFLINE : CHECK_UNKNOWN,
                   &settings);
        if (is_asked) {
            prober_hurry_one(subscriber);
        }
    }
    reach->standby_probe = standby_probe;
}

static void standby_probe_free(struct standby_probe *standby_probe)
{
    for (size_t i = 0; standby_probe != NULL && i < standby_probe->n_targets; i++) {
        prober_remove(standby_probe->prober, &standby_probe->targets[i].subscriber);
    }
    free(standby_probe);
}

/* Call it after each change of the stored health. False: a target that passes the standby probe has
 * just gone offline in the store. Its passes may be outdated, so start a new standby probe. */
static bool standby_probe_follow_store(struct standby_probe *standby_probe,
                                       const struct health *health)
{
    bool is_current = true;

    for (size_t i = 0; i < standby_probe->n_targets; i++) {
        struct standby_target *target = &standby_probe->targets[i];
        bool is_offline = health_is_stored_offline(health, i);

        is_current &=
            !(standby_probe_reaches(standby_probe, i) && is_offline && !target->was_stored_offline);
        target->was_stored_offline = is_offline;
    }
    return is_current;
}

static void stop_standby_probe(struct reach *reach)
{
    standby_probe_free(reach->standby_probe);
    reach->standby_probe = NULL;
}

static bool needs_standby_probe(const struct reach *reach, const struct reach_facts *facts,
                                const struct summary *summary)
{
    return !facts->is_held &&
           (summary->down.n_active > 0 || reach->has_failed ||
            (facts->is_asked_to_take_over && facts->health->service->n_checks > 0));
}

static enum standby_occasion find_occasion(const struct reach *reach,
                                           const struct reach_facts *facts)
{
    if (facts->is_asked_to_take_over) {
        return reach->was_asked ? STANDBY_STILL_ASKED : STANDBY_ASKED;
    }
    return reach->were_ports_up && facts->is_confirmed ? STANDBY_REPORTED : STANDBY_STORED;
}

/* Starts or replaces the standby probe, and fills SUMMARY. IS_OUTDATED: the record has changed. The
 * new probe then starts before the old one ends, so unchanged targets keep their results. */
static void update_standby_probe(struct reach *reach, const struct reach_facts *facts,
                                 bool is_outdated, struct summary *summary)
{
    const struct service *service = facts->health->service;
    enum standby_occasion occasion = find_occasion(reach, facts);
    struct standby_probe *before;

    /* Discard the standby probe's results if the holder has just asked for a hand-over, or reports
     * a target as offline that has passed here. Those results may be older than the fault. */
    if (occasion == STANDBY_ASKED ||
        (reach->standby_probe != NULL && !is_outdated &&
         !standby_probe_follow_store(reach->standby_probe, facts->health))) {
        stop_standby_probe(reach);
    }
    before = reach->standby_probe;
    reach->standby_probe = is_outdated ? NULL : before;
    reach->has_failed &= service->n_checks > 0;
    *summary = summarize(reach, facts->health, facts->plan);
    if (reach->standby_probe == NULL && needs_standby_probe(reach, facts, summary)) {
        start_standby_probe(reach, facts, occasion);
    }
    reach->were_ports_up = summary->down.n_active == 0;
    reach->was_asked = facts->is_asked_to_take_over;
    if (is_outdated) {
        standby_probe_free(before);
    }
}

void reach_update(struct reach *reach, const struct reach_facts *facts, struct findings *findings)
{
    struct finding_text finding = {0};
    struct summary summary;
    bool is_outdated;
    bool is_taken;

    if (facts == NULL) {
        reach_stop(reach);
        findings_clear(findings, OWNER_REACH);
        return;
    }
    is_taken = facts->is_held && !reach->was_held && reach->version != 0;
    is_outdated = reach->version != facts->health->version;
    reach->version = facts->health->version;
    if (is_outdated || strcmp(reach->service_routes.parent, facts->parent) != 0) {
        target_routes_set(facts->target_routes, &reach->service_routes, facts->health->service,
                          facts->parent);
    }
    if (reach->was_held && !facts->is_held) {
        note_loss(reach, facts);
    }
    reach->was_held = facts->is_held;
    health_note_stored(facts->health, facts->record);
    update_standby_probe(reach, facts, is_outdated, &summary);
    reach->is_cut = summary.cut.n_active > 0;
    reach->is_cut_from_all = reach->is_cut && !summary.has_way;
    reach->lacks_port = false;
    reach->reaches_all = reach->was_asked && !reach->is_cut && !summary.has_unreached_port;
    if (is_taken && summary.down.n_active > 0) {
        /* This node has just taken the address, and perhaps only the last holder couldn't reach the
         * offline targets. So let a single passed probe bring such a target online. */
        health_recheck_offline(facts->health);
    }
    /* The former holder's last report would make the next one unfit before it has probed. */
    if (facts->is_held || !facts->is_arriving) {
        (facts->is_held ? judge_holder : judge_other)(reach, facts, &summary, &finding);
    }
    if (!needs_standby_probe(reach, facts, &summary)) {
        stop_standby_probe(reach);
    }
    findings_put(findings, OWNER_REACH, &finding);
}

void reach_stop(struct reach *reach)
{
    stop_standby_probe(reach);
    target_routes_remove(&reach->service_routes);
    reach->version = 0;
    reach->were_ports_up = false;
    reach->unfit_us = 0;
    reach->is_waiting = false;
    reach->is_cut = false;
    reach->is_cut_from_all = false;
    reach->lacks_port = false;
    reach->reaches_all = false;
    reach->was_asked = false;
}
