#include "traffic/diagnosis/host/host_path.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/netlink/transactions.h"
#include "traffic/dataplane/ruleset/loader.h"
#include "traffic/diagnosis/host/host_path_vip.h"
#include "traffic/diagnosis/host/host_warnings.h"
#include "traffic/diagnosis/host/impaired_targets.h"
#include "traffic/diagnosis/host/obstacles.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The diagnosis of VIPs runs in slices of this length, so that the loop can answer ARP and ND. */
#define SLICE_US       4000
#define SLICE_PAUSE_MS 10

/* This many new VIPs a second are diagnosed without delay, in time for the next lease. */
#define AT_ONCE_MAX 256

/* A blocking firewall is reported only after this time, as it may block briefly while it loads. */
#define SETTLING_US 1500000

struct host_path {
    const struct vips *vips;
    struct answered_ports *ports;
    struct route_lookup *route_lookup;
    struct host_readings *readings;
    struct host_warnings warnings;
    uv_timer_t slice_timer;
    uint64_t routes_epoch;
    bool has_default_route[2]; /* Index 0 is IPv4, and 1 is IPv6. */
    bool has_lost_default_route[2];

    struct conntrack_pressure conntrack_pressure;
    struct backoff conntrack_pressure_backoff;
    /* The conntrack table's size while it is reported as full, or else 0. */
    long full_table_size;

    struct queue all;
    struct queue stale;
    struct queue waiting;
    unsigned n_at_once;
};

static void on_slice(uv_timer_t *timer);

static void mark(struct host_path *host_path, struct host_path_vip *entry)
{
    queue_keep(&host_path->stale, &entry->in_stale, true);
    if (host_path->readings->firewall_epoch != 0 &&
        !uv_is_active((uv_handle_t *)&host_path->slice_timer)) {
        uv_timer_start(&host_path->slice_timer, on_slice, 0, SLICE_PAUSE_MS);
    }
}

static void forget_losses(struct host_path *host_path, struct host_path_vip *entry)
{
    free(entry->losses);
    entry->losses = NULL;
    entry->unrouted = (struct unrouted_clients){0};
    free(entry->target_losses);
    entry->target_losses = NULL;
    answered_ports_drop_streaks(host_path->ports, &entry->vip->address, CLOCK_NEVER_US);
}

static void forget_served(struct host_path_vip *entry)
{
    for (size_t i = 0; entry->losses != NULL && i <= get_service(entry)->n_ports; i++) {
        entry->losses[i].has_served = false;
    }
}

/* After a change of the firewall, forgets the losses that the old rules may have caused. */
static void forget_old_losses(const struct host_path *host_path, struct host_path_vip *entry)
{
    if (entry->losses_epoch != host_path->readings->firewall_epoch) {
        entry->losses_epoch = host_path->readings->firewall_epoch;
        free(entry->losses);
        entry->losses = NULL;
        if (entry->blames_firewall) {
            answered_ports_drop_streaks(host_path->ports, &entry->vip->address, CLOCK_NEVER_US);
        }
    }
}

static uint64_t get_epoch(const struct host_path *host_path, const struct obstacle *obstacle)
{
    return obstacle->is_firewall ? host_path->readings->firewall_epoch : host_path->routes_epoch;
}

/* The search for the worst obstacle of one VIP. */
struct search {
    struct host_path *host_path;
    struct host_path_vip *entry;
    struct obstacle_scene scene;
    uint64_t now_us;
    bool is_found;
    struct obstacle worst; /* If IS_FOUND. */
};

/* Takes OBSTACLE if it is more severe than those found before. True: it has. */
static bool offer(struct search *search, const struct obstacle *obstacle)
{
    if (search->is_found && obstacle->finding.severity <= search->worst.finding.severity) {
        return false;
    }
    search->is_found = true;
    search->worst = *obstacle;
    return true;
}

/* Offers the cause of LOSS at PORT_INDEX, and remembers it if it makes this node unfit. */
static void offer_cause(struct search *search, const struct obstacle *obstacle, size_t port_index,
                        const struct loss *loss)
{
    struct host_path_vip *entry = search->entry;

    if (offer(search, obstacle) && obstacle->finding.severity == FINDING_UNFIT) {
        if (!entry->is_unfit) {
            backoff_add_fault(&entry->backoff, search->now_us);
        }
        entry->is_unfit = true;
        entry->unfit_port_index = port_index;
        entry->unfit_loss = *loss;
        entry->unfit_epoch = get_epoch(search->host_path, obstacle);
    }
}

static void explain_losses(struct search *search)
{
    const struct host_path_vip *entry = search->entry;

    for (size_t i = 0;
         entry->losses != NULL && i <= get_service(entry)->n_ports && !entry->is_unfit; i++) {
        const struct loss *loss = &entry->losses[i];
        struct obstacle obstacle;

        if (loss_is_certain(loss, search->now_us)) {
            if (obstacles_explain(&search->scene, i, loss, &obstacle)) {
                offer_cause(search, &obstacle, i, loss);
            }
            search->host_path->readings->insists |= loss->kind != LOSS_UNROUTED && !entry->is_unfit;
        }
    }
}

static void explain_target_losses(struct search *search)
{
    for (size_t i = 0; search->entry->target_losses != NULL && i < TARGET_LOSSES_MAX; i++) {
        struct target_loss *one = &search->entry->target_losses[i];
        struct obstacle obstacle;

        if (one->loss.kind != LOSS_ANSWERS || !loss_is_certain(&one->loss, search->now_us)) {
            continue;
        }
        if (obstacles_explain_target(&search->scene, one->port_index, &one->target, &obstacle)) {
            offer(search, &obstacle);
        } else {
            *one = (struct target_loss){0};
        }
    }
}

/* Offers the judge's verdicts on whole ports, or with OF_BACKEND on single backends. Ends the streak
 * of a verdict that gives no finding, as after a drain. */
static void explain_verdicts(struct search *search, bool of_backend)
{
    struct answered_ports *ports = search->host_path->ports;
    const struct plan *plan = search->scene.plan;
    struct queue *list = answered_ports_list(ports, &plan->service->address);

    if (list == NULL) {
        return;
    }
    QUEUE_FOR_EACH(struct answered_port, port, list, in_address) {
        const uint8_t protocol = (uint8_t)port->key.protocol;
        struct obstacle obstacle;
        struct verdict verdict;
        size_t index;

        while (
            port->streaks != NULL &&
            (verdict = host_samples_judge(search->entry, port, of_backend, search->now_us)).level !=
                VERDICT_NONE) {
            if (plan_find_port_index(plan, protocol, port->key.number, &index) &&
                !(of_backend && host_samples_is_closed(ports, plan->service, index, &port->key)) &&
                obstacles_explain_verdict(&search->scene, protocol, port->key.number, &verdict,
                                          &obstacle)) {
                offer_cause(search, &obstacle, index, &(struct loss){.kind = LOSS_NONE});
                break;
            }
            streaks_add(port->streaks, &verdict.backend, OUTCOME_UNCLEAR, search->now_us);
        }
    }
}

/* Offers the finding about the worst target that is slow or fails probes. */
static void name_impaired_target(struct search *search)
{
    const struct vip *vip = search->entry->vip;
    struct obstacle impaired;

    /* In a tie, "fails only with the listen address" beats "the backends fail". */
    if (vip->health != NULL &&
        impaired_targets_name_worst(vip->plan, vip->health->is_too_slow, &impaired) &&
        !offer(search, &impaired) && impaired.blames_listen && search->worst.is_at_backends &&
        impaired.finding.severity == search->worst.finding.severity) {
        search->worst = impaired;
    }
}

/* True if policy routing has a default route for the answers of SERVICE's first target. A routing
 * rule that matches a mark is assumed to apply to them, unless the node has lost an ordinary
 * default route: that route probably carried the answers, and the rule other traffic. */
static bool routes_answers(const struct host_path *host_path, const struct service *service)
{
    bool guesses_marks = !host_path->has_lost_default_route[service->address.family == 6];

    for (size_t i = 0; i < service->n_ports; i++) {
        if (service->ports[i].n_targets > 0) {
            return route_lookup_has_default_from(
                host_path->route_lookup, &service->ports[i].targets[0].address, guesses_marks);
        }
    }
    return service->has_default &&
           route_lookup_has_default_from(host_path->route_lookup, &service->default_target,
                                         guesses_marks);
}

/* Offers a finding if clients fail because the node has no default route. */
static void name_unrouted_clients(struct search *search)
{
    const struct host_path *host_path = search->host_path;
    const struct host_path_vip *entry = search->entry;
    const int family = entry->vip->address.family;
    struct obstacle obstacle;

    if (!host_path->has_default_route[family == 6] &&
        unrouted_clients_is_certain(&entry->unrouted, search->now_us) &&
        !routes_answers(host_path, get_service(entry))) {
        obstacles_name_unrouted_clients(family, host_path->has_lost_default_route[family == 6],
                                        &obstacle);
        offer(search, &obstacle);
    }
}

/* True if this node stays unfit after a loss: the cause remains, and the backoff hasn't ended. */
static bool recall_loss(struct search *search)
{
    struct host_path_vip *entry = search->entry;
    struct obstacle *cause = &search->worst;

    entry->is_unfit =
        entry->is_unfit &&
        (entry->unfit_loss.kind == LOSS_NONE
             ? obstacles_name_foreign_nat(&search->scene, entry->unfit_port_index, cause)
             : obstacles_explain(&search->scene, entry->unfit_port_index, &entry->unfit_loss,
                                 cause)) &&
        cause->finding.severity == FINDING_UNFIT &&
        !backoff_has_ended(&entry->backoff,
                           entry->unfit_epoch != get_epoch(search->host_path, cause),
                           search->now_us);
    return entry->is_unfit;
}

/* Searches what the clients' packets have shown. Of equally severe findings the first stays. */
static void explain_traces(struct search *search)
{
    search->is_found =
        recall_loss(search) || obstacles_explain_offline(&search->scene, &search->worst);
    if (!search->is_found && search->host_path->full_table_size == 0) {
        explain_losses(search);
        explain_verdicts(search, false);
    }
    explain_target_losses(search);
    explain_verdicts(search, true);
    name_unrouted_clients(search);
}

static bool foresee(struct host_path_vip *entry, const struct obstacle_scene *scene,
                    uint64_t now_us, struct obstacle *ret_obstacle)
{
    if (!obstacles_foresee(scene, NULL, ret_obstacle)) {
        entry->blocked_since_us = 0;
        return false;
    }
    if (entry->blocked_since_us == 0) {
        entry->blocked_since_us = now_us;
        forget_served(entry);
    }
    /* Predict again, and skip each port that has served a client although it seemed blocked. */
    return entry->losses == NULL || obstacles_foresee(scene, entry->losses, ret_obstacle);
}

/* A floating address without traffic.ports is *guessed* to serve clients at its health check's port.
 * True if ENTRY is such an address, and that port has served no client. But false if no port has,
 * and this host has dropped clients. */
static bool is_guess_unused(const struct host_path *host_path, const struct host_path_vip *entry)
{
    const struct service *service = get_service(entry);
    enum openness openness;

    if (!service->is_guessed) {
        return false;
    }
    openness = answered_ports_get_openness(
        host_path->ports, &(struct answered_port_key){service->address, service->ports->protocol,
                                                      service->ports->first});
    return openness == PORT_UNKNOWN ? !entry->has_dropped_clients : openness == PORT_CLOSED;
}

static struct obstacle_scene get_scene(const struct host_path *host_path,
                                       const struct host_path_vip *entry)
{
    const struct interface *front = host_path_get_front(entry->vip);
    const struct floating *floating = entry->vip->floating;

    return (struct obstacle_scene){&host_path->readings->firewall,
                                   host_path->route_lookup,
                                   entry->vip->plan,
                                   front == NULL ? "" : front->name,
                                   floating != NULL && own_service_is_failing(&floating->service),
                                   is_guess_unused(host_path, entry),
                                   entry->vip->vips->options.own_forwarding.has_ipv4};
}

/* True if the obstacle that ENTRY foresees gets no finding yet. */
static bool holds_back(struct host_path *host_path, const struct host_path_vip *entry,
                       uint64_t now_us)
{
    struct host_readings *readings = host_path->readings;
    const uint64_t event_us = transactions_get_event_us(
        loader_get_transactions(forwarding_get_loader(host_path->vips->forwarding)));

    if (findings_get(entry->vip->findings, FINDING_PASSAGE) != NULL) {
        return false;
    }
    /* The chain may be gone. One more reading suffices, as some programs change rules all the time. */
    if (readings->taken_us < event_us && readings->taken_us < entry->blocked_since_us) {
        host_readings_hurry(readings);
        return true;
    }
    /* The firewall may be loading. So wait until the rules have been unchanged for SETTLING_US, but
     * for at most twice that time. */
    return entry->was_examined && readings->started_us < readings->changed_us + SETTLING_US &&
           now_us < entry->blocked_since_us + 2 * SETTLING_US;
}

static void examine(struct host_path *host_path, struct host_path_vip *entry)
{
    struct search search = {.host_path = host_path,
                            .entry = entry,
                            .scene = get_scene(host_path, entry),
                            .now_us = clock_monotonic_us()};
    struct findings *findings = entry->vip->findings;
    bool waits;

    forget_old_losses(host_path, entry);
    if (foresee(entry, &search.scene, search.now_us, &search.worst)) {
        search.is_found = !holds_back(host_path, entry, search.now_us);
        /* A guessed port's severity depends on the clients, of which another node may tell. */
        waits = !search.is_found || get_service(entry)->is_guessed;
    } else {
        explain_traces(&search);
        waits = search.is_found;
        name_impaired_target(&search);
    }
    if (search.is_found) {
        findings_put(findings, OWNER_HOST_PATH, &search.worst.finding);
    } else {
        findings_clear(findings, OWNER_HOST_PATH);
    }
    entry->blames_backends = search.is_found && search.worst.is_at_backends;
    entry->blames_firewall = search.is_found && search.worst.is_firewall;
    entry->was_examined = true;
    queue_remove(&entry->in_stale);
    queue_remove(&entry->in_waiting);
    if (waits) {
        queue_push(&host_path->waiting, &entry->in_waiting);
    }
}

static void on_slice(uv_timer_t *timer)
{
    struct host_path *host_path = timer->data;
    uint64_t end_us = clock_monotonic_us() + SLICE_US;

    while (!queue_empty(&host_path->stale) && clock_monotonic_us() < end_us) {
        examine(host_path, queue_object(host_path->stale.next, struct host_path_vip, in_stale));
    }
    if (queue_empty(&host_path->stale)) {
        uv_timer_stop(timer);
    }
}

static void take_traces(struct host_path *host_path, const struct host_reading *reading)
{
    const struct trace *traces = (const void *)reading->traces.data;
    const size_t n = reading->traces.size / sizeof(*traces);
    const uint64_t now_us = host_path->readings->started_us;

    for (size_t first = 0, end = 0; first < n; first = end) {
        const struct vip *vip = vips_find(host_path->vips, &traces[first].address);
        struct host_path_vip *entry = vip == NULL ? NULL : vip->notes->host_path;

        while (end < n && ip_compare(&traces[first].address, &traces[end].address) == 0) {
            end++;
        }
        if (entry == NULL) {
            continue;
        }
        host_samples_note_open(host_path->ports, entry, &traces[first], end - first, now_us);
        /* Skip traces that may be from before a change of the firewall. Skip direct return, where
         * only the node's own clients are traced. Skip a tenant over its flow limit, whose clients
         * are refused on purpose. */
        if (reading->has_new_firewall || !entry->was_held || get_service(entry)->is_direct ||
            entry->vip->plan->node.is_over_flow_limit) {
            continue;
        }
        forget_old_losses(host_path, entry);
        if (host_samples_add(host_path->ports, entry, &traces[first], end - first, now_us)) {
            mark(host_path, entry);
        }
    }
}

/* Sets or clears the finding for a full conntrack table. The table empties once the node has lost
 * its addresses, but would fill if they came back. So the finding is cleared only after a delay. */
static void take_tracking(struct host_path *host_path, const struct tracking_sample *sample)
{
    const struct vips *vips = host_path->vips;
    struct findings *findings = vips->findings;
    uint64_t now_us = host_path->readings->started_us;

    conntrack_pressure_add_sample(&host_path->conntrack_pressure, sample);
    /* If all VIPs use direct return, none needs conntrack. */
    if (vips->rules->n_of_kind[KIND_DIRECT] > 0 &&
        vips->rules->n_of_kind[KIND_DIRECT] == vips->table.n_entries) {
        host_path->full_table_size = 0;
        findings_clear(findings, OWNER_CONNTRACK_PRESSURE);
    } else if (host_path->conntrack_pressure.is_full && host_path->full_table_size == 0) {
        host_path->full_table_size = sample->max_flows;
        backoff_add_fault(&host_path->conntrack_pressure_backoff, now_us);
        findings_set(findings, OWNER_CONNTRACK_PRESSURE, CODE_CONNTRACK_FULL, NULL);
    } else if (!host_path->conntrack_pressure.is_full && host_path->full_table_size != 0 &&
               (sample->max_flows > host_path->full_table_size || vips_attract(host_path->vips) ||
                backoff_has_ended(&host_path->conntrack_pressure_backoff,
                                  host_path->conntrack_pressure_backoff.n_faults == 1, now_us))) {
        host_path->full_table_size = 0;
        findings_clear(findings, OWNER_CONNTRACK_PRESSURE);
    }
}

/* Tracks whether FAMILY has a default route. When one appears, forgets the failures of clients that
 * had no route. Other route changes keep them, or frequent changes would suppress the finding. */
static void follow_default_route(struct host_path *host_path, int family)
{
    bool had = host_path->has_default_route[family == 6];
    bool has = route_lookup_find_default(host_path->route_lookup, family).kind == HOP_INTERFACE;

    host_path->has_default_route[family == 6] = has;
    host_path->has_lost_default_route[family == 6] |= had && !has;
    if (had || !has) {
        return;
    }
    QUEUE_FOR_EACH(struct host_path_vip, entry, &host_path->all, in_all) {
        entry->unrouted = (struct unrouted_clients){0};
        for (size_t k = 0; entry->losses != NULL && k <= get_service(entry)->n_ports; k++) {
            if (entry->losses[k].kind == LOSS_UNROUTED && entry->vip->address.family == family) {
                entry->losses[k] = (struct loss){0};
            }
        }
    }
}

static void take_reading(void *data, const struct host_reading *reading)
{
    struct host_path *host_path = data;
    unsigned route_changes = route_lookup_refresh(host_path->route_lookup);

    host_path->routes_epoch += (route_changes & ROUTE_LOOKUP_CHANGED_IPV4) != 0;
    host_path->n_at_once = 0;
    take_tracking(host_path, &reading->tracking);
    host_warnings_check(&host_path->warnings, host_path->vips, host_path->readings, reading);
    take_traces(host_path, reading);
    if (route_changes != 0) {
        link_note_routes(host_path->vips->link);
        follow_default_route(host_path, 4);
        follow_default_route(host_path, 6);
    }
    if (reading->has_new_firewall || route_changes != 0) {
        QUEUE_FOR_EACH(struct host_path_vip, entry, &host_path->all, in_all) {
            mark(host_path, entry);
        }
    }
    QUEUE_FOR_EACH_POP(struct host_path_vip, entry, &host_path->waiting, in_waiting) {
        mark(host_path, entry);
    }
}

static bool wants_traces(void *data)
{
    const struct host_path *host_path = data;

    return vips_attract(host_path->vips);
}

int host_path_open(uv_loop_t *loop, const struct vips *vips, struct host_path **ret_host_path,
                   struct error *error)
{
    struct host_path *host_path = xcalloc(1, sizeof(*host_path));

    if (route_lookup_open(&host_path->route_lookup, error) != ERROR_NONE) {
        free(host_path);
        return (int)error->code;
    }
    host_path->vips = vips;
    queue_init(&host_path->all);
    queue_init(&host_path->stale);
    queue_init(&host_path->waiting);
    follow_default_route(host_path, 4);
    follow_default_route(host_path, 6);
    uv_timer_init(loop, &host_path->slice_timer);
    host_path->slice_timer.data = host_path;
    host_path->readings = host_readings_open(
        loop, &(struct host_readings_owner){host_path, &vips->options.own_forwarding, wants_traces,
                                            take_reading});
    *ret_host_path = host_path;
    return ERROR_NONE;
}

void host_path_use_answered_ports(struct host_path *host_path, struct answered_ports *ports)
{
    assert(queue_empty(&host_path->all));
    host_path->ports = ports;
}

void host_path_close(struct host_path *host_path)
{
    assert(queue_empty(&host_path->all));
    host_readings_close(host_path->readings);
    route_lookup_close(host_path->route_lookup);
    uv_close((uv_handle_t *)&host_path->slice_timer, free_on_close);
}

static struct host_path_vip *add_vip(struct host_path *host_path, const struct vip *vip)
{
    struct host_path_vip *entry = xcalloc(1, sizeof(*entry));

    entry->owner = host_path;
    entry->vip = vip;
    queue_init(&entry->in_stale);
    queue_init(&entry->in_waiting);
    queue_push(&host_path->all, &entry->in_all);
    vip->notes->host_path = entry;
    return entry;
}

/* Starts or renews the diagnosis of VIP, which has rules or is a floating address. */
static void follow_vip(struct host_path *host_path, const struct vip *vip, const char *parent)
{
    struct host_path_vip *entry =
        vip->notes->host_path != NULL ? vip->notes->host_path : add_vip(host_path, vip);
    int64_t version = vip->plan->version;
    bool is_held =
        vip->plan->service->is_floating || vip->is_bgp ? vip_attracts(vip) : vip->is_held;

    if (entry->version != version) {
        entry->has_dropped_clients = false;
        entry->is_unfit = false;
        entry->backoff = (struct backoff){0};
    }
    if (entry->version != version || entry->was_held != is_held) {
        forget_losses(host_path, entry);
    }
    answered_ports_follow(host_path->ports, vip->plan->service, entry->version != version,
                          clock_monotonic_us());
    entry->version = version;
    entry->was_held = is_held;
    memcpy(entry->parent, parent, sizeof(entry->parent));
    if (!entry->was_examined && host_path->readings->firewall_epoch != 0 &&
        host_path->n_at_once < AT_ONCE_MAX) {
        host_path->n_at_once++;
        examine(host_path, entry);
    } else {
        mark(host_path, entry);
    }
}

static void forget_vip(const struct vip *vip)
{
    struct host_path_vip *entry = vip->notes->host_path;

    if (entry != NULL) {
        findings_clear(vip->findings, OWNER_HOST_PATH);
        queue_remove(&entry->in_all);
        queue_remove(&entry->in_stale);
        queue_remove(&entry->in_waiting);
        answered_ports_forget(entry->owner->ports, &vip->address);
        free(entry->losses);
        free(entry->target_losses);
        free(entry);
        vip->notes->host_path = NULL;
    }
}

static void on_updated(void *data, const struct vip *vip, const char *parent)
{
    if (parent != NULL) {
        follow_vip(data, vip, parent);
    } else {
        forget_vip(vip);
    }
}

struct host_view host_path_get_view(struct host_path *host_path)
{
    return (struct host_view){host_path->route_lookup, host_path->readings, on_updated, host_path};
}

const struct finding *host_path_get_finding(const struct vip *vip)
{
    const struct finding *of_host =
        vip->is_direct ? NULL : findings_get(vip->vips->findings, FINDING_PASSAGE);
    const struct finding *own = findings_get(vip->findings, FINDING_PASSAGE);

    if (of_host != NULL || own == NULL) {
        return of_host;
    }
    return !vip->notes->host_path->blames_backends ||
                   get_service(vip->notes->host_path)->source == SOURCE_CLIENT
               ? own
               : NULL;
}

static bool drops_all_clients(const struct loss *loss)
{
    return loss->kind == LOSS_REQUESTS && !loss->has_served &&
           loss_is_certain(loss, clock_monotonic_us());
}

bool host_path_shuts_members_out(const struct vip *vip, uint8_t protocol, uint16_t port)
{
    const struct link *link = vip->vips->link;
    const struct host_path_vip *entry = vip->notes->host_path;
    const struct interface *front = host_path_get_front(vip);
    size_t n_members;
    const struct ip *members =
        protected_addresses_get_members(vip->vips->protected_addresses, &n_members);
    struct ip sources[PROTECTED_ADDRESSES_MEMBERS_MAX + 1];
    size_t n = 0;
    struct obstacle_scene scene;
    size_t port_index;

    if (front == NULL) {
        return false;
    }
    sources[n++] =
        interfaces_find_source(link_get_interfaces(link), front->index, vip->address.family);
    for (size_t i = 0; i < n_members; i++) {
        if (link_find_place(link, &members[i], "") == front) {
            sources[n++] = members[i];
        }
    }
    scene = get_scene(entry->owner, entry);
    return plan_find_port_index(scene.plan, protocol, port, &port_index) &&
           obstacles_shut_out(&scene, port_index, sources, n) &&
           !(entry->losses != NULL && drops_all_clients(&entry->losses[port_index]) &&
             obstacles_admit_without_port(&scene, port_index));
}

bool host_path_singles_clients_out(const struct vip *vip, uint8_t protocol, uint16_t port)
{
    struct obstacle_scene scene;

    if (vip->notes->host_path == NULL) {
        return false;
    }
    scene = get_scene(vip->notes->host_path->owner, vip->notes->host_path);
    return obstacles_single_clients_out(&scene, protocol, port);
}

const struct interface *host_path_get_front(const struct vip *vip)
{
    return vip->notes->host_path == NULL
               ? NULL
               : link_find_place(vip->vips->link, &vip->address, vip->notes->host_path->parent);
}

bool host_path_is_port_unused(const struct vip *vip)
{
    return vip->notes->host_path != NULL &&
           is_guess_unused(vip->notes->host_path->owner, vip->notes->host_path);
}

bool host_path_catch_up(const struct vip *vip, uint64_t since_us)
{
    struct host_path *host_path = vip->vips->host.data;
    const struct host_path_vip *entry = vip->notes->host_path;

    if (host_path->readings->taken_us >= since_us) {
        /* The finding isn't current while VIP awaits its diagnosis, or while a new finding is held
         * back because the firewall may be loading. */
        return entry == NULL || (queue_empty(&entry->in_stale) &&
                                 (queue_empty(&entry->in_waiting) ||
                                  findings_get(vip->findings, FINDING_PASSAGE) != NULL));
    }
    host_readings_hurry(host_path->readings);
    return false;
}
