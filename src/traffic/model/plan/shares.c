#include "traffic/model/plan/shares.h"

#include "base/xalloc.h"
#include "traffic/model/plan/methods.h"
#include "traffic/model/plan/port_shares.h"

#include <assert.h>
#include <math.h>
#include <netinet/in.h>
#include <stdlib.h>

#define ADAPTED_WEIGHT_MAX 1000

/* A slow start begins at this fraction of the weight. If it began at 0, a target that returns a
 * moment before the others would get nearly all connections. */
#define FIRST_PART 0.05

struct shares {
    const struct service *service;
    bool is_held;
    bool needs_readings;
    size_t n_rising;
    size_t n_ports;
    struct port_shares ports[]; /* One for each port of SERVICE. Their targets follow. */
};

static uint32_t make_key(uint8_t protocol, uint16_t first_port)
{
    return (uint32_t)protocol << 16 | first_port;
}

static struct shares *new_shares(const struct service *service, bool is_held)
{
    struct shares *shares =
        xcalloc(1, sizeof *shares + service->n_ports * sizeof(struct port_shares) +
                       service->n_targets * sizeof(struct target_share));
    struct target_share *next;

    shares->service = service;
    shares->is_held = is_held;
    shares->needs_readings = methods_need_readings(service);
    shares->n_ports = service->n_ports;
    next = (void *)(shares->ports + shares->n_ports);
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        shares->ports[i] = (struct port_shares){.key = make_key(port->protocol, port->first),
                                                .targets = next,
                                                .n_targets = port->n_targets};
        for (size_t k = 0; k < port->n_targets; k++) {
            *next++ = (struct target_share){.address = port->targets[k].address,
                                            .port = port->targets[k].port,
                                            .is_backup = port->targets[k].is_backup,
                                            .speed = 1};
        }
    }
    return shares;
}

/* Orders targets as struct service_port does: backups last, and then by address and port. */
static int compare_targets(const struct target_share *a, const struct target_share *b)
{
    int order = a->is_backup - b->is_backup;

    order = order != 0 ? order : ip_compare(&a->address, &b->address);
    return order != 0 ? order : a->port - b->port;
}

static void inherit_port(struct port_shares *state, const struct port_shares *before)
{
    size_t old = 0;

    state->load = before->load;
    for (size_t i = 0; i < state->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        while (old < before->n_targets && compare_targets(&before->targets[old], target) < 0) {
            old++;
        }
        if (old < before->n_targets && compare_targets(&before->targets[old], target) == 0) {
            *target = before->targets[old++];
        } else {
            target->phase = PHASE_OUT;
            state->load.has_reading = false; /* A new target has no earlier count. */
        }
    }
}

static void inherit(struct shares *shares, const struct shares *before)
{
    size_t old = 0;

    for (size_t i = 0; i < shares->n_ports; i++) {
        while (old < before->n_ports && before->ports[old].key < shares->ports[i].key) {
            old++;
        }
        if (old < before->n_ports && before->ports[old].key == shares->ports[i].key) {
            inherit_port(&shares->ports[i], &before->ports[old]);
        }
    }
}

/* True: TARGET is down, and gets a slow start when it returns. That includes refused quick probes,
 * as a server may restart between two checks, but not the unknown status after lbtrafficd
 * starts. */
static bool is_down(const struct plan *plan, const bool *is_too_slow, const struct target *target)
{
    const enum target_condition condition = plan_condition(plan, target);

    return target->state != TARGET_ACTIVE || condition_is_offline(condition) ||
           (target->check != SERVICE_NO_CHECK && is_too_slow[target->check]) ||
           (plan_is_diverted(plan, target) &&
            (condition_is_refusing(condition) || condition == CONDITION_FAILS_CLIENTS));
}

static void follow_port(struct shares *shares, const struct plan *plan, const bool *is_too_slow,
                        size_t index, uint64_t now_ms)
{
    const struct service *service = shares->service;
    const struct service_port *port = &service->ports[index];
    struct port_shares *state = &shares->ports[index];
    const bool is_read = shares->is_held && method_of(port)->observe != NULL;

    if (!is_read) {
        state->load = (struct port_load){0};
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if (is_down(plan, is_too_slow, &port->targets[i])) {
            target->phase = PHASE_OUT;
        } else if (service->slow_start_s == 0 || method_of(port)->is_exclusive) {
            target->phase = PHASE_FULL;
        } else if (target->phase == PHASE_OUT && plan_gets_clients(plan, &port->targets[i])) {
            target->phase = PHASE_RISING;
            target->start_ms = now_ms;
        }
        if (!is_read || target->phase == PHASE_OUT) {
            target->speed = 1;
            target->n_while_empty = 0;
        }
        shares->n_rising += target->phase == PHASE_RISING;
    }
}

struct shares *shares_follow(struct shares *before, const struct plan *plan,
                             const bool *is_too_slow, bool is_held, uint64_t now_ms)
{
    const struct service *service = plan->service;
    struct shares *shares = NULL;

    if (!service->is_direct && (service->slow_start_s != 0 || methods_need_readings(service))) {
        shares = new_shares(service, is_held);
        if (before != NULL) {
            inherit(shares, before);
        }
        for (size_t i = 0; i < shares->n_ports; i++) {
            follow_port(shares, plan, is_too_slow, i, now_ms);
        }
    }
    shares_free(before);
    return shares;
}

void shares_free(struct shares *shares)
{
    free(shares);
}

bool shares_need_readings(const struct shares *shares)
{
    return shares->is_held && shares->needs_readings;
}

bool shares_are_rising(const struct shares *shares)
{
    return shares->n_rising > 0;
}

void shares_observe(struct shares *shares, const struct shares_reading *reading)
{
    assert(shares->is_held);
    for (size_t i = 0; i < shares->n_ports; i++) {
        const struct service_port *port = &shares->service->ports[i];
        struct port_shares *state = &shares->ports[i];

        if (method_of(port)->observe == NULL) {
            continue;
        }
        for (size_t k = 0; k < port->n_targets; k++) {
            state->targets[k].previous = state->targets[k].count;
            state->targets[k].count =
                reading->count(reading->data, shares->service, port, &port->targets[k]);
        }
        method_of(port)->observe(state, reading->time_ms, reading->period_ms);
    }
}

bool shares_note_event(struct shares *shares, uint16_t listen_port)
{
    for (size_t i = 0; i < shares->n_ports; i++) {
        struct port_load *load = &shares->ports[i].load;

        if (shares->ports[i].key == make_key(IPPROTO_TCP, listen_port)) {
            return load->is_long_lived && --load->n_events_left <= 0;
        }
    }
    return false;
}

/* Returns the fraction of its weight that TARGET has at NOW_MS. Ends a slow start that is over. */
static double advance_slow_start(struct shares *shares, struct target_share *target,
                                 uint64_t now_ms)
{
    const uint64_t length_ms = shares->service->slow_start_s * UINT64_C(1000);

    if (target->phase == PHASE_RISING && now_ms >= target->start_ms + length_ms) {
        target->phase = PHASE_FULL;
        shares->n_rising--;
    }
    if (target->phase != PHASE_RISING) {
        return 1;
    }
    assert(now_ms >= target->start_ms);
    return fmax((double)(now_ms - target->start_ms) / (double)length_ms, FIRST_PART);
}

/* Divides a port's new connections among its targets by weight. True: one is in its slow start. */
static bool divide_by_weight(struct shares *shares, const struct plan *plan, size_t index,
                             uint64_t now_ms)
{
    const struct service_port *port = &shares->service->ports[index];
    struct target_share *targets = shares->ports[index].targets;
    bool is_lowered = false;
    double sum = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];
        const double part = advance_slow_start(shares, &targets[i], now_ms);
        const bool gets_clients =
            plan_is_in_use(plan, port, target) && plan_gets_clients(plan, target);

        targets[i].fair = gets_clients ? part * target->weight : 0;
        sum += targets[i].fair;
        is_lowered |= gets_clients && part < 1;
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        targets[i].fair = sum > 0 ? targets[i].fair / sum : 0;
        targets[i].share = targets[i].fair;
    }
    return is_lowered;
}

static void write_weights(const struct port_shares *state, bool is_adapted,
                          const struct service_port *port, struct plan *plan)
{
    double largest = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        largest = fmax(largest, state->targets[i].share);
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        plan->adapted_weights[port->targets[i].index] =
            is_adapted && largest > 0
                ? (uint16_t)fmax(round(ADAPTED_WEIGHT_MAX * state->targets[i].share / largest), 1)
                : 0;
    }
}

void shares_set_weights(struct shares *shares, struct plan *plan, uint64_t now_ms)
{
    assert(plan->service == shares->service && *plan->n_references == 1);
    for (size_t i = 0; i < shares->n_ports; i++) {
        const struct service_port *port = &shares->service->ports[i];
        struct port_shares *state = &shares->ports[i];
        const bool is_lowered = divide_by_weight(shares, plan, i, now_ms);
        const bool is_corrected =
            method_of(port)->correct != NULL && method_of(port)->correct(state);

        plan->is_long_lived[i] = state->load.is_long_lived && port->protocol == IPPROTO_TCP;
        write_weights(state, shares->is_held && (is_lowered || is_corrected), port, plan);
    }
}
