/* Turns real clients' traces into samples for this host's losses, and readings for the judge. */
#include "traffic/diagnosis/host/host_path_vip.h"

#include "base/xalloc.h"
#include "traffic/control/floating/floats.h"

#include <netinet/in.h>
#include <stdlib.h>

/* One reading's traces of one VIP. */
struct reading {
    struct answered_ports *ports;
    struct host_path_vip *entry;
    uint64_t now_us;
    bool is_stale; /* The VIP needs a new diagnosis. */
};

/* True for a range and for the default target, some of whose ports may be closed on purpose. */
static bool has_many_ports(const struct service *service, size_t port_index)
{
    return port_index == service->n_ports ||
           service->ports[port_index].first != service->ports[port_index].last;
}

static struct answered_port_key get_key(const struct trace *trace)
{
    return (struct answered_port_key){trace->address, trace->protocol, trace->port};
}

void host_samples_note_open(struct answered_ports *ports, const struct host_path_vip *entry,
                            const struct trace *traces, size_t n, uint64_t now_us)
{
    const struct plan *plan = entry->vip->plan;
    size_t port_index;

    for (const struct trace *i = traces; i < traces + n; i++) {
        const struct answered_port_key key = get_key(i);

        if (i->stage == TRACE_DELIVERED &&
            (plan->service->is_guessed ||
             (i->target.family != 0 &&
              plan_find_port_index(plan, i->protocol, i->port, &port_index) &&
              has_many_ports(plan->service, port_index)))) {
            answered_ports_note_open(ports, &key, now_us);
        }
    }
}

bool host_samples_is_closed(const struct answered_ports *ports, const struct service *service,
                            size_t port_index, const struct answered_port_key *key)
{
    return has_many_ports(service, port_index) &&
           answered_ports_get_openness(ports, key) == PORT_CLOSED;
}

struct verdict host_samples_judge(const struct host_path_vip *entry,
                                  const struct answered_port *port, bool of_backend,
                                  uint64_t now_us)
{
    const struct service *service = get_service(entry);
    const struct service_port *listed =
        service_find_port(service, (uint8_t)port->key.protocol, port->key.number);
    const bool may_ban = service->source == SOURCE_CLIENT && !service->has_blind_port &&
                         !entry->vip->plan->is_unwatched && listed != NULL &&
                         service_port_is_checked(service, listed);

    return judge_streaks(port->streaks, of_backend, may_ban ? port->history : NULL, now_us);
}

/* Gives the judge the STAGES of BACKEND at KEY's port. The arguments and the result are as for
 * answered_ports_add_reading(). */
static bool add_to_streak(struct reading *reading, const struct answered_port_key *key,
                          const struct ip *backend, unsigned stages, size_t n_max)
{
    const enum outcome_kind kind = trace_get_outcome((uint8_t)key->protocol, stages);
    const bool goes_on =
        answered_ports_add_reading(reading->ports, key, backend, kind, n_max, reading->now_us);

    if (goes_on) {
        const struct verdict verdict =
            host_samples_judge(reading->entry, answered_ports_find(reading->ports, key),
                               backend->family != 0, reading->now_us);

        reading->is_stale |= verdict.level != VERDICT_NONE;
    }
    return goes_on;
}

/* Adds the STAGES that the connections to all ports and targets at PORT_INDEX have reached. */
static void add_port(struct reading *reading, size_t port_index, unsigned stages)
{
    struct host_path_vip *entry = reading->entry;
    const struct service *service = get_service(entry);
    uint8_t protocol = IPPROTO_UDP;
    bool has_streak = false;
    struct loss *loss;

    if (port_index < service->n_ports) {
        const struct answered_port_key key = {service->address, service->ports[port_index].protocol,
                                              service->ports[port_index].first};

        protocol = (uint8_t)key.protocol;
        has_streak = add_to_streak(reading, &key, &(struct ip){0}, stages, SIZE_MAX);
    } else {
        /* A default target may close ports on purpose. So, as with UDP, silence is no failure. */
        stages &= ~(1U << TRACE_REFUSED);
    }
    if (has_streak && vip_is_floating(entry->vip)) {
        floats_hurry(entry->vip);
    }
    if (entry->losses == NULL) {
        entry->losses = xcalloc(service->n_ports + 1, sizeof(*entry->losses));
    }
    loss = &entry->losses[port_index];
    reading->is_stale |= !loss->has_served && entry->blocked_since_us != 0;
    if (loss_add_sample(loss, protocol, stages, reading->now_us) && !has_streak &&
        entry->is_unfit && entry->unfit_port_index == port_index) {
        entry->is_unfit = false;
        entry->backoff = (struct backoff){0};
    }
    entry->has_dropped_clients |= loss->kind == LOSS_REQUESTS && loss->n_samples >= LOSS_SAMPLES;
    if (protocol == IPPROTO_TCP) {
        unrouted_clients_add_sample(&entry->unrouted, stages, reading->now_us);
    }
    reading->is_stale |= loss->n_samples >= LOSS_SAMPLES ||
                         unrouted_clients_is_certain(&entry->unrouted, reading->now_us);
}

/* Tells the prober that KEY's UDP target has refused a client by an ICMP error. The target limits
 * its errors to this node, so a probe might get none, and take the closed port for open. Does
 * nothing if the target's address occurs twice at PORT_INDEX, as its port is then unknown. */
static void tell_of_refusal(const struct vip *vip, size_t port_index, const struct trace *key)
{
    const struct plan *plan = vip->plan;
    size_t n_targets =
        port_index < plan->service->n_ports ? plan->service->ports[port_index].n_targets : 0;
    uint16_t port = 0;
    size_t n_found = 0;

    for (size_t i = 0; i < n_targets; i++) {
        const struct target *target = &plan->service->ports[port_index].targets[i];

        if (target->state == TARGET_ACTIVE && !condition_has_failed(plan_condition(plan, target)) &&
            ip_compare(&target->address, &key->target) == 0) {
            port = target->port;
            n_found++;
        }
    }
    if (n_found == 1 || port_index == plan->service->n_ports) {
        prober_note_refusal(vip->vips->prober, &key->target, port != 0 ? port : key->port);
    }
}

/* Follows KEY's target if this host loses its answers, unless it follows too many already. */
static void add_target_loss(struct reading *reading, size_t port_index, const struct trace *key,
                            unsigned stages)
{
    struct host_path_vip *entry = reading->entry;
    struct target_loss *own = NULL;

    if (entry->target_losses == NULL && !trace_has(stages, TRACE_DELIVERED)) {
        entry->target_losses = xcalloc(TARGET_LOSSES_MAX, sizeof *own);
    }
    for (size_t i = 0; entry->target_losses != NULL && i < TARGET_LOSSES_MAX; i++) {
        struct target_loss *one = &entry->target_losses[i];

        if (one->loss.kind != LOSS_ANSWERS ||
            reading->now_us - one->loss.last_us > LOSS_MEMORY_US) {
            *one = (struct target_loss){.port_index = port_index, .target = key->target};
            own = own != NULL ? own : one;
        } else if (one->port_index == port_index && ip_compare(&one->target, &key->target) == 0) {
            own = one;
        }
    }
    if (own != NULL) {
        loss_add_sample(&own->loss, key->protocol, stages, reading->now_us);
        reading->is_stale |= own->loss.n_samples >= LOSS_SAMPLES;
    }
}

/* Adds the STAGES that the connections to KEY's port and target have reached. */
static void add_target(struct reading *reading, size_t port_index, const struct trace *key,
                       unsigned stages)
{
    const struct service *service = get_service(reading->entry);
    const struct answered_port_key port = get_key(key);

    if (key->protocol == IPPROTO_UDP && service->source == SOURCE_NODE &&
        stages == (1U << TRACE_PASSED | 1U << TRACE_REFUSED)) {
        tell_of_refusal(reading->entry->vip, port_index, key);
    }
    if (host_samples_is_closed(reading->ports, service, port_index, &port)) {
        return;
    }
    stages |= trace_has(stages, TRACE_PASSED) ? 1U << TRACE_ARRIVED : 0;
    add_target_loss(reading, port_index, key, stages);
    /* The limit keeps a scan from making a record for each port. */
    add_to_streak(reading, &port, &key->target, stages,
                  has_many_ports(service, port_index) ? service->n_ports + OPEN_PORTS_MAX
                                                      : SIZE_MAX);
}

static bool is_same_port(const struct trace *a, const struct trace *b)
{
    return a->protocol == b->protocol && a->port == b->port;
}

bool host_samples_add(struct answered_ports *ports, struct host_path_vip *entry,
                      const struct trace *traces, size_t n, uint64_t now_us)
{
    const struct plan *plan = entry->vip->plan;
    struct reading reading = {ports, entry, now_us, false};
    unsigned *of_ports = xcalloc(plan->service->n_ports + 1, sizeof *of_ports);
    bool has_way_back = false;

    answered_ports_drop_streaks(ports, &entry->vip->address, now_us);
    for (const struct trace *key = traces, *end = traces; key < traces + n; key = end) {
        unsigned stages = 0;
        size_t port_index;

        while (end < traces + n && is_same_port(key, end) &&
               ip_compare(&key->target, &end->target) == 0) {
            stages |= 1U << end++->stage;
        }
        /* A port's arrivals come first. Clients without a route back may be forged. */
        if (key == traces || !is_same_port(key, key - 1)) {
            has_way_back = trace_has(stages, TRACE_ARRIVED);
        }
        if (plan_find_port_index(plan, key->protocol, key->port, &port_index)) {
            of_ports[port_index] |= stages;
            if (has_way_back && key->target.family != 0) {
                add_target(&reading, port_index, key, stages);
            }
        }
    }
    for (size_t i = 0; i <= plan->service->n_ports; i++) {
        if (of_ports[i] != 0) {
            add_port(&reading, i, of_ports[i]);
        }
    }
    free(of_ports);
    return reading.is_stale;
}
