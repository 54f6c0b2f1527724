/* Turns the traces of real clients into samples for the losses of a VIP's ports and targets. */
#include "traffic/host/host_path_vip.h"

#include "base/xalloc.h"
#include "traffic/floating/floats.h"
#include "traffic/host/obstacles.h"
#include "traffic/host/port_learning.h"

#include <netinet/in.h>

/* Adds a sample to the loss of one port. True: the VIP needs a new diagnosis. */
static bool add_sample(struct host_path_vip *entry, size_t port_index, uint8_t protocol,
                       unsigned stages, uint64_t now_us)
{
    struct loss *loss;
    bool is_news;

    if (entry->losses == NULL) {
        entry->losses = xcalloc(get_service(entry)->n_ports + 1, sizeof(*entry->losses));
    }
    loss = &entry->losses[port_index];
    is_news = !loss->has_served && entry->blocked_since_us != 0;
    if (loss_add_sample(loss, protocol, stages, now_us) && entry->is_unfit &&
        entry->unfit_port_index == port_index) {
        entry->is_unfit = false;
        entry->backoff = (struct backoff){0};
    }
    entry->has_dropped_clients |= loss->kind == LOSS_REQUESTS && loss->n_samples >= LOSS_SAMPLES;
    if (vip_is_floating(entry->vip) && loss->kind >= LOSS_SILENCE) {
        vip_hurry_service(entry->vip);
    }
    if (protocol == IPPROTO_TCP) {
        unrouted_clients_add_sample(&entry->unrouted, stages, now_us);
    }
    return is_news || loss->n_samples >= LOSS_SAMPLES ||
           unrouted_clients_is_certain(&entry->unrouted, now_us);
}

static size_t count_of_port(const struct trace *traces, size_t n)
{
    size_t count = 1;

    while (count < n && traces[count].port == traces->port &&
           traces[count].protocol == traces->protocol) {
        count++;
    }
    return count;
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

/* Adds one port's sorted TRACES to the loss of each target. Does nothing if the node has a route to
 * none of the port's clients, as those may be forged. True: the VIP needs a new diagnosis. */
static bool add_target_samples(struct shared_ports *ports, struct host_path_vip *entry,
                               size_t port_index, const struct trace *traces, size_t n,
                               uint64_t now_us)
{
    const struct service *service = get_service(entry);
    bool is_single = port_index < service->n_ports &&
                     service->ports[port_index].first == service->ports[port_index].last;
    bool is_stale = false;

    if (traces->stage != TRACE_ARRIVED) {
        return false;
    }
    for (size_t first = 0, end = 0; first < n; first = end) {
        const struct trace *key = &traces[first];
        unsigned stages = 0;

        for (; end < n && ip_compare(&key->target, &traces[end].target) == 0; end++) {
            stages |= 1U << traces[end].stage;
        }
        if (key->protocol == IPPROTO_UDP && service->source == SOURCE_NODE &&
            stages == (1U << TRACE_PASSED | 1U << TRACE_REFUSED)) {
            tell_of_refusal(entry->vip, port_index, key);
        }
        if (key->target.family == 0 ||
            (!is_single && !shared_ports_add_sample(ports, port_learning_get_ports(entry), key,
                                                    stages, now_us))) {
            continue;
        }
        if (entry->suspects == NULL && (stages & 1U << TRACE_DELIVERED) == 0) {
            entry->suspects = xcalloc(SUSPECTS_MAX, sizeof(*entry->suspects));
        }
        is_stale |=
            entry->suspects != NULL && suspects_add_sample(entry->suspects, key, stages, now_us);
    }
    return is_stale;
}

bool host_samples_add(struct shared_ports *ports, struct host_path_vip *entry,
                      const struct trace *traces, size_t n, uint64_t now_us)
{
    const struct trace *first = NULL;
    unsigned default_stages = 0;
    unsigned stages = 0;
    size_t port_index = 0;
    bool is_stale = false;

    for (size_t i = 0; i < n; i++) {
        size_t next_port_index;

        if (!obstacles_find_port_index(entry->vip->plan, traces[i].protocol, traces[i].port,
                                       &next_port_index)) {
            continue;
        }
        if (i == 0 || count_of_port(&traces[i - 1], 2) == 1) {
            is_stale |= add_target_samples(ports, entry, next_port_index, &traces[i],
                                           count_of_port(&traces[i], n - i), now_us);
        }
        if (next_port_index == get_service(entry)->n_ports) {
            default_stages |= 1U << traces[i].stage;
            continue;
        }
        if (first != NULL && next_port_index != port_index) {
            is_stale |= add_sample(entry, port_index, first->protocol, stages, now_us);
            stages = 0;
        }
        first = &traces[i];
        port_index = next_port_index;
        stages |= 1U << traces[i].stage;
    }
    if (first != NULL) {
        is_stale |= add_sample(entry, port_index, first->protocol, stages, now_us);
    }
    /* A default target may close ports on purpose, so its refusals and silence are no loss. So drop
     * TRACE_REFUSED, and pass even TCP samples as UDP, for which silence never counts. */
    if (default_stages != 0) {
        is_stale |= add_sample(entry, get_service(entry)->n_ports, IPPROTO_UDP,
                               default_stages & ~(1U << TRACE_REFUSED), now_us);
    }
    return is_stale;
}
