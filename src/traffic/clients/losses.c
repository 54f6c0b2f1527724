#include "traffic/clients/losses.h"

#include <netinet/in.h>
#include <sys/param.h>

#define NEAR_PERCENT 95

/* Policy routing may reach clients for which this node finds no route. That is proven after this
 * many samples in a row in which only such clients came, and an answer left this node. One sample
 * isn't enough: the answer may have gone to a client with a route, who came one sample earlier. */
#define UNROUTED_REFUTATIONS 2

#define BACKOFF_US        UINT64_C(600000000)
#define BACKOFF_DOUBLINGS 4
#define HOPEFUL_FAULTS    3

static bool has(unsigned stages, enum trace_stage stage)
{
    return (stages & 1U << stage) != 0;
}

static enum loss_kind classify(uint8_t protocol, unsigned stages)
{
    if (!has(stages, TRACE_PASSED)) {
        return LOSS_REQUESTS;
    }
    if (has(stages, TRACE_ANSWERED)) {
        return LOSS_ANSWERS;
    }
    if (has(stages, TRACE_REFUSED)) {
        return LOSS_REFUSAL;
    }
    return protocol == IPPROTO_TCP ? LOSS_SILENCE : LOSS_NONE;
}

bool loss_add_sample(struct loss *loss, uint8_t protocol, unsigned stages, uint64_t now_us)
{
    enum loss_kind kind = classify(protocol, stages);

    if (has(stages, TRACE_DELIVERED)) {
        *loss = (struct loss){.has_served = true};
        return true;
    }
    /* If traffic.allow has denied every client, nothing has failed: they're dropped on purpose. */
    if (has(stages, TRACE_DENIED) && !has(stages, TRACE_ADMITTED) && !has(stages, TRACE_PASSED)) {
        return false;
    }
    if (!has(stages, TRACE_ARRIVED)) {
        /* Only clients without a route back came, or none. Ignore the sample if its UDP shows no
         * failure, or if it would reset a loss of another kind: the sources may be forged. */
        if (!has(stages, TRACE_UNROUTED) || kind == LOSS_NONE ||
            (loss->kind > LOSS_UNROUTED && now_us - loss->last_us <= LOSS_MEMORY_US)) {
            return false;
        }
        kind = LOSS_UNROUTED;
    }
    /* UDP needs no answer, so a sample without an ICMP error shows a working port. But targets
     * limit the rate of their errors, so only LOSS_SAMPLES such samples end a target's loss. */
    if (kind == LOSS_NONE) {
        if (loss->kind > LOSS_REQUESTS && ++loss->n_quiet < LOSS_SAMPLES) {
            return false;
        }
        *loss = (struct loss){.has_served = true};
        return true;
    }
    /* A change between silence and refusal continues the loss, because an unreachable target causes
     * an ICMP error only now and then. Any other change of kind starts a new loss. */
    if (kind >= LOSS_SILENCE && loss->kind >= LOSS_SILENCE) {
        kind = kind > loss->kind ? kind : loss->kind;
    } else if (kind != loss->kind) {
        *loss = (struct loss){.has_served = loss->has_served};
    }
    if (now_us - loss->last_us > LOSS_MEMORY_US) {
        loss->n_samples = 0;
    }
    loss->kind = kind;
    loss->n_samples++;
    loss->n_quiet = 0;
    loss->last_us = now_us;
    loss->is_astray |= has(stages, TRACE_ASTRAY);
    return false;
}

bool loss_is_certain(const struct loss *loss, uint64_t now_us)
{
    return loss->n_samples >= LOSS_SAMPLES && now_us - loss->last_us <= LOSS_MEMORY_US;
}

void unrouted_clients_add_sample(struct unrouted_clients *unrouted, unsigned stages,
                                 uint64_t now_us)
{
    if (!has(stages, TRACE_UNROUTED) || unrouted->n_served == UNROUTED_REFUTATIONS ||
        now_us == unrouted->last_us) {
        return;
    }
    /* Count the clients without a route as served if an answer left and no other client came. */
    if (has(stages, TRACE_DELIVERED) && !has(stages, TRACE_ARRIVED)) {
        *unrouted =
            (struct unrouted_clients){.n_served = unrouted->n_served + 1, .last_us = now_us};
    } else {
        unrouted->n_served = 0;
        unrouted->n_samples =
            now_us - unrouted->last_us > UNROUTED_MEMORY_US ? 1 : unrouted->n_samples + 1;
        unrouted->last_us = now_us;
    }
}

bool unrouted_clients_is_certain(const struct unrouted_clients *unrouted, uint64_t now_us)
{
    return unrouted->n_samples >= LOSS_SAMPLES && now_us - unrouted->last_us <= UNROUTED_MEMORY_US;
}

static bool is_same_port(const struct known_port *a, const struct known_port *b)
{
    return a->protocol == b->protocol && a->number == b->number;
}

static struct known_port *find_entry(struct known_ports *known, const struct known_port *port)
{
    struct known_port *oldest = known->ports;

    for (struct known_port *i = known->ports; i < known->ports + KNOWN_PORTS_MAX; i++) {
        if (i->protocol == 0 || is_same_port(i, port)) {
            return i;
        }
        oldest = i->served_s < oldest->served_s ? i : oldest;
    }
    return oldest;
}

static bool is_retired(const struct known_ports *known, const struct known_port *port)
{
    for (size_t i = 0; i < KNOWN_PORTS_MAX && known->ports[i].protocol != 0; i++) {
        if (known->ports[i].served_s - KNOWN_PORT_MEMORY_S >= port->served_s) {
            return true;
        }
    }
    return false;
}

bool known_ports_update(struct known_ports *known, const struct trace *key, unsigned stages,
                        int32_t now_s)
{
    const struct known_port port = {key->protocol, key->port, now_s};
    struct known_port *entry = find_entry(known, &port);

    if (has(stages, TRACE_DELIVERED)) {
        *entry = port;
    }
    return known_ports_are_empty(known) ||
           (is_same_port(entry, &port) && !is_retired(known, entry));
}

bool known_ports_have(const struct known_ports *known, uint8_t protocol, uint16_t number)
{
    const struct known_port port = {protocol, number, 0};

    for (size_t i = 0; i < KNOWN_PORTS_MAX; i++) {
        if (is_same_port(&known->ports[i], &port)) {
            return !is_retired(known, &known->ports[i]);
        }
    }
    return false;
}

static void age_if_before_edit(const struct known_ports *known, struct known_port *port)
{
    if (known->was_edited && port->served_s <= known->edited_s) {
        port->served_s = MIN(port->served_s, known->edited_s - KNOWN_PORT_MEMORY_S);
    }
}

void known_ports_merge(struct known_ports *known, struct known_port port)
{
    struct known_port *entry = find_entry(known, &port);

    age_if_before_edit(known, &port);
    if (entry->protocol == 0 || port.served_s - KNOWN_PORT_NEWS_S >= entry->served_s) {
        *entry = port;
    }
}

void known_ports_note_edit(struct known_ports *known, int32_t now_s)
{
    known->was_edited = true;
    known->edited_s = now_s;
    for (size_t i = 0; i < KNOWN_PORTS_MAX; i++) {
        age_if_before_edit(known, &known->ports[i]);
    }
}

bool suspects_add_sample(struct suspect suspects[SUSPECTS_MAX], const struct trace *key,
                         unsigned stages, uint64_t now_us)
{
    struct suspect *suspect = NULL;
    struct suspect *unused = NULL;
    bool was_certain;

    for (struct suspect *i = suspects; i < suspects + SUSPECTS_MAX; i++) {
        if (i->target.family == 0 || now_us - i->loss.last_us > LOSS_MEMORY_US) {
            unused = unused == NULL ? i : unused;
        } else if (i->protocol == key->protocol && i->port == key->port &&
                   ip_compare(&i->target, &key->target) == 0) {
            suspect = i;
        }
    }
    if (suspect == NULL && unused == NULL) {
        return false;
    }
    if (suspect == NULL) {
        suspect = unused;
        *suspect =
            (struct suspect){.target = key->target, .protocol = key->protocol, .port = key->port};
    }
    was_certain = suspect->loss.n_samples >= LOSS_SAMPLES;
    loss_add_sample(&suspect->loss, key->protocol,
                    stages | (has(stages, TRACE_PASSED) ? 1U << TRACE_ARRIVED : 0), now_us);
    if (suspect->loss.kind < LOSS_ANSWERS) {
        *suspect = (struct suspect){0};
    }
    return was_certain || suspect->loss.n_samples >= LOSS_SAMPLES;
}

bool conntrack_pressure_is_near(const struct tracking_sample *sample)
{
    return sample->max_flows > 0 && sample->n_flows * 100 >= sample->max_flows * NEAR_PERCENT;
}

void conntrack_pressure_add_sample(struct conntrack_pressure *conntrack_pressure,
                                   const struct tracking_sample *sample)
{
    uint32_t n_dropped = sample->n_dropped - conntrack_pressure->last.n_dropped;
    uint32_t n_evicted = sample->n_evicted - conntrack_pressure->last.n_evicted;

    if (!conntrack_pressure_is_near(sample)) {
        *conntrack_pressure = (struct conntrack_pressure){0};
    } else if (conntrack_pressure_is_near(&conntrack_pressure->last) &&
               (n_dropped > 0 || n_evicted > 0)) {
        conntrack_pressure->n_samples =
            n_dropped > n_evicted ? conntrack_pressure->n_samples + 1 : 0;
        conntrack_pressure->is_full |= conntrack_pressure->n_samples >= 2;
    }
    conntrack_pressure->last = *sample;
}

static uint64_t get_pause_us(unsigned n_faults)
{
    return BACKOFF_US << (n_faults > BACKOFF_DOUBLINGS ? BACKOFF_DOUBLINGS : n_faults - 1);
}

void backoff_add_fault(struct backoff *backoff, uint64_t now_us)
{
    if (backoff->n_faults > 0 && now_us - backoff->last_us > 2 * get_pause_us(backoff->n_faults)) {
        backoff->n_faults = 0;
    }
    backoff->n_faults++;
    backoff->last_us = now_us;
}

bool backoff_has_ended(const struct backoff *backoff, bool has_changed, uint64_t now_us)
{
    return backoff->n_faults == 0 || (has_changed && backoff->n_faults <= HOPEFUL_FAULTS) ||
           now_us - backoff->last_us >= get_pause_us(backoff->n_faults);
}
