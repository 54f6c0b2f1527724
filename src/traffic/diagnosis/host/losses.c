#include "traffic/diagnosis/host/losses.h"

/* Policy routing may reach clients for which this node finds no route. That is proven after this
 * many samples in a row in which only such clients came, and an answer left this node. One sample
 * isn't enough: the answer may have gone to a client with a route, who came one sample earlier. */
#define UNROUTED_REFUTATIONS 2

#define BACKOFF_US        UINT64_C(600000000)
#define BACKOFF_DOUBLINGS 4
#define HOPEFUL_FAULTS    3

bool loss_add_sample(struct loss *loss, uint8_t protocol, unsigned stages, uint64_t now_us)
{
    const enum outcome_kind outcome = trace_get_outcome(protocol, stages | 1U << TRACE_ARRIVED);
    const bool is_recent = loss->last_us != 0 && now_us - loss->last_us <= LOSS_MEMORY_US;
    enum loss_kind kind = trace_has(stages, TRACE_PASSED) ? LOSS_ANSWERS : LOSS_REQUESTS;

    if (outcome == OUTCOME_OPEN) {
        return false;
    }
    if (outcome != OUTCOME_CONNECTED && !trace_has(stages, TRACE_ARRIVED)) {
        /* Only clients without a route back came, or none. Ignore the sample if its UDP shows no
         * failure, or if it would hide a failure of real clients: the sources may be forged. */
        if (!trace_has(stages, TRACE_UNROUTED) || outcome == OUTCOME_NO_DATAGRAM ||
            (is_recent && loss->kind != LOSS_UNROUTED)) {
            return false;
        }
        kind = LOSS_UNROUTED;
    } else if (outcome == OUTCOME_NO_DATAGRAM && loss->kind == LOSS_ANSWERS &&
               ++loss->n_quiet < LOSS_SAMPLES) {
        return false; /* A UDP service needn't answer each flow. */
    } else if (outcome == OUTCOME_CONNECTED || outcome == OUTCOME_NO_DATAGRAM) {
        *loss = (struct loss){.has_served = true};
        return true;
    } else if (outcome != OUTCOME_UNCLEAR) {
        *loss = (struct loss){.has_served = loss->has_served, .last_us = now_us};
        return false;
    }
    if (kind != loss->kind || !is_recent) {
        *loss = (struct loss){.kind = kind, .has_served = loss->has_served};
    }
    loss->n_samples++;
    loss->n_quiet = 0;
    loss->last_us = now_us;
    loss->is_astray |= trace_has(stages, TRACE_ASTRAY);
    return false;
}

bool loss_is_certain(const struct loss *loss, uint64_t now_us)
{
    return loss->n_samples >= LOSS_SAMPLES && now_us - loss->last_us <= LOSS_MEMORY_US;
}

void unrouted_clients_add_sample(struct unrouted_clients *unrouted, unsigned stages,
                                 uint64_t now_us)
{
    if (!trace_has(stages, TRACE_UNROUTED) || unrouted->n_served == UNROUTED_REFUTATIONS ||
        now_us == unrouted->last_us) {
        return;
    }
    /* Count the clients without a route as served if an answer left and no other client came. */
    if (trace_has(stages, TRACE_DELIVERED) && !trace_has(stages, TRACE_ARRIVED)) {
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

void conntrack_pressure_add_sample(struct conntrack_pressure *conntrack_pressure,
                                   const struct tracking_sample *sample)
{
    uint32_t n_dropped = sample->n_dropped - conntrack_pressure->last.n_dropped;
    uint32_t n_evicted = sample->n_evicted - conntrack_pressure->last.n_evicted;

    if (!tracking_sample_is_near(sample)) {
        *conntrack_pressure = (struct conntrack_pressure){0};
    } else if (tracking_sample_is_near(&conntrack_pressure->last) &&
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
