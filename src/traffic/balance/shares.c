#include "traffic/balance/shares.h"

#include "base/xalloc.h"

#include <assert.h>
#include <math.h>
#include <netinet/in.h>
#include <stdlib.h>

#define ADAPTED_WEIGHT_MAX 1000

/* A slow start begins with this part of the weight. So targets that return a moment apart get about
 * the same share. */
#define FIRST_PART 0.05

/* Each target keeps this part of the share that its weight asks for, so that its recovery shows. */
#define LEAST_PART 0.02

/* The horizon has the arrivals of so many periods, within these multiples of the open connections. */
#define HORIZON_PERIODS  1.5
#define HORIZON_OPEN_MIN 0.1
#define HORIZON_OPEN_MAX 4.0

/* Added to the upper bound for each target. A rare reading of a few short connections is mostly chance. */
#define HORIZON_MAX_PER_TARGET 250.0

/* So many connections of a target come and go by chance. */
#define NOISE 2.0

/* The base shares follow while the open connections are replaced so many times. One reading moves them
 * by at most LEARNING_MAX of the way. */
#define LEARNING_TURNOVERS 12.0
#define LEARNING_MAX       0.5

/* A target is empty if it has at most this part of the open connections that its weight asks for. It may be
 * failing its clients if it stays so during this many new ones. */
#define EMPTY_PART     0.01
#define EMPTY_ARRIVALS 10

/* A port with so many open connections is long-lived until it gets so many new ones between two readings. */
#define LONG_LIVED_MIN 20
#define BURST_ARRIVALS 3

/* A long-lived port needs a reading when this part of it has opened or closed. Less would hardly change its shares. */
#define BURST_PART 0.05

/* The time constants with which arrivals are forgotten. */
#define RATE_MEMORY_MS  1000.0
#define BURST_MEMORY_MS 120000.0

enum phase {
    PHASE_FULL,   /* The target has its whole weight. */
    PHASE_OUT,    /* It is down or new. A slow start begins when it gets clients. */
    PHASE_RISING, /* Its slow start runs. */
};

struct target_share {
    struct ip address; /* These three find the target in the next version of the service. */
    uint16_t port;
    bool is_backup;
    enum phase phase;
    uint64_t start_ms;         /* Of PHASE_RISING. */
    struct target_count count; /* At the last reading. */
    double speed;              /* Its base share, divided by FAIR. */
    double n_while_empty;      /* Its new connections since a reading at which it wasn't empty. */

    /* The results of shares_set_weights(). Each adds up to 1, and is 0 for a target without new clients. */
    double fair; /* By the weights and the slow starts. */
    double share;
};

struct port_load {
    bool has_reading;
    bool is_corrected; /* It has had open connections. */
    bool is_long_lived;
    uint64_t read_ms;
    uint64_t period_ms;
    double arrivals_per_ms;
    double burst;     /* The most arrivals between two recent readings. */
    double n_missing; /* The connections that a long-lived port has lost, and not replaced yet. */
    double n_events_left; /* Until it needs a reading. */
};

struct port_shares {
    uint32_t key; /* Its protocol and first port, in the order of the service's ports. */
    struct port_load load;
    struct target_share *targets;
    size_t n_targets;
};

struct shares {
    struct service *service;
    bool is_held;
    bool needs_readings;
    size_t n_rising;
    size_t n_ports;
    struct port_shares ports[]; /* As those of SERVICE. Their targets follow. */
};

static uint32_t make_key(uint8_t protocol, uint16_t first_port)
{
    return (uint32_t)protocol << 16 | first_port;
}

static struct shares *new_shares(struct service *service, bool is_held)
{
    size_t size = sizeof(struct shares) + service->n_ports * sizeof(struct port_shares);
    struct target_share *next;
    struct shares *shares;

    for (size_t i = 0; i < service->n_ports; i++) {
        size += service->ports[i].n_targets * sizeof *next;
    }
    shares = xcalloc(1, size);
    shares->service = service;
    shares->is_held = is_held;
    shares->needs_readings = service_has_least_connections(service);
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

/* The order is that of a port's targets. */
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
            state->load.has_reading = false; /* Its total may be that of another port. */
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

/* A server that restarts between two checks only refuses its clients. An unknown status doesn't count,
 * because a move or a restart of lbtrafficd can cause it. */
static bool is_down(const struct service *service, const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);

    return target->state != TARGET_ACTIVE ||
           (check != NULL && (check->status == CHECK_OFFLINE || check->is_too_slow ||
                              (target->is_diverted && check->symptom == SYMPTOM_REFUSING)));
}

static void follow_port(struct shares *shares, size_t index, uint64_t now_ms)
{
    const struct service *service = shares->service;
    const struct service_port *port = &service->ports[index];
    struct port_shares *state = &shares->ports[index];
    const bool is_read = shares->is_held && port->balance == BALANCE_LEAST_CONNECTIONS;

    if (!is_read) {
        state->load = (struct port_load){0};
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if (is_down(service, &port->targets[i])) {
            target->phase = PHASE_OUT;
        } else if (service->slow_start_s == 0 || port->balance == BALANCE_SINGLE) {
            target->phase = PHASE_FULL;
        } else if (target->phase == PHASE_OUT &&
                   service_target_gets_clients(service, &port->targets[i])) {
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

struct shares *shares_follow(struct shares *before, struct service *service, bool is_held,
                             uint64_t now_ms)
{
    struct shares *shares = NULL;

    if (!service->is_direct &&
        (service->slow_start_s != 0 || service_has_least_connections(service))) {
        shares = new_shares(service, is_held);
        if (before != NULL) {
            inherit(shares, before);
        }
        for (size_t i = 0; i < shares->n_ports; i++) {
            follow_port(shares, i, now_ms);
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

/* What has happened at the targets of a port between two readings. */
struct turnover {
    double n_targets;
    double n_open_before;
    double n_open;
    double n_opened;
};

/* Only connections that are replaced tell how fast a target is. While a connection pool fills, the base shares stay. */
static void learn_speeds(struct port_shares *state, const struct turnover *seen)
{
    const double n_replaced = seen->n_opened - fmax(seen->n_open - seen->n_open_before, 0);
    const double turnovers = fmax(n_replaced, 0) / (seen->n_open + NOISE * seen->n_targets);
    const double step = fmin(turnovers / LEARNING_TURNOVERS, LEARNING_MAX);

    for (size_t i = 0; i < state->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if (target->fair > 0) {
            target->speed += step * (target->share / target->fair - target->speed);
        }
    }
}

/* A burst counts only up to the connections that it has met, whose differences it could magnify. */
static void learn_arrivals(struct port_load *load, const struct turnover *seen, double elapsed_ms)
{
    const double rate = seen->n_opened / elapsed_ms;
    const double kept = exp(-elapsed_ms / RATE_MEMORY_MS);

    load->arrivals_per_ms = fmax(rate, kept * load->arrivals_per_ms + (1 - kept) * rate);
    load->burst = fmax(fmin(seen->n_opened, seen->n_open_before),
                       load->burst * exp(-elapsed_ms / BURST_MEMORY_MS));
}

static void follow_long_lived(struct port_load *load, const struct turnover *seen)
{
    const double n_gained =
        load->is_long_lived ? seen->n_open - seen->n_open_before : seen->n_opened;

    load->n_missing = fmax(load->n_missing - n_gained, 0);
    load->is_long_lived = seen->n_open >= LONG_LIVED_MIN && seen->n_opened < BURST_ARRIVALS;
    /* A short connection causes two events. */
    load->n_events_left = fmax(BURST_PART * seen->n_open, 2 * BURST_ARRIVALS);
}

static double count_opened(struct target_count before, struct target_count after)
{
    return fmax((double)after.n_total - (double)before.n_total, 0);
}

static void observe_port(struct shares *shares, size_t index, const struct shares_reading *reading)
{
    const struct service_port *port = &shares->service->ports[index];
    struct port_shares *state = &shares->ports[index];
    struct port_load *load = &state->load;
    struct turnover seen = {0};

    for (size_t i = 0; i < port->n_targets; i++) {
        struct target_share *target = &state->targets[i];
        const struct target_count before = target->count;

        target->count = reading->count(reading->data, shares->service, port, &port->targets[i]);
        if (target->fair > 0) {
            const double n_opened = count_opened(before, target->count);

            target->n_while_empty += load->has_reading ? n_opened : 0;
            seen.n_targets++;
            seen.n_open_before += (double)before.n_open;
            seen.n_open += (double)target->count.n_open;
            seen.n_opened += n_opened;
        }
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if ((double)target->count.n_open > EMPTY_PART * target->fair * seen.n_open) {
            target->n_while_empty = 0;
        }
    }
    /* One reading doesn't tell the arrivals, without which a correction could be far too large. */
    if (load->has_reading && reading->time_ms > load->read_ms && seen.n_targets > 0) {
        learn_speeds(state, &seen);
        learn_arrivals(load, &seen, (double)(reading->time_ms - load->read_ms));
        load->is_corrected |= seen.n_open > 0;
        follow_long_lived(load, &seen);
    }
    load->is_long_lived &= seen.n_targets > 0;
    load->has_reading = true;
    load->read_ms = reading->time_ms;
    load->period_ms = reading->period_ms;
}

void shares_observe(struct shares *shares, const struct shares_reading *reading)
{
    assert(shares->is_held);
    for (size_t i = 0; i < shares->n_ports; i++) {
        if (shares->service->ports[i].balance == BALANCE_LEAST_CONNECTIONS) {
            observe_port(shares, i, reading);
        }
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

/* Returns the part of its weight that TARGET has, and ends its slow start in time. */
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

/* Sets the fair shares, and the shares to the same. True: a slow start lowers one. */
static bool divide_by_weight(struct shares *shares, size_t index, uint64_t now_ms)
{
    const struct service_port *port = &shares->service->ports[index];
    const struct service_port in_use = service_port_in_use(shares->service, port);
    struct target_share *targets = shares->ports[index].targets;
    bool is_lowered = false;
    double sum = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];
        const double part = advance_slow_start(shares, &targets[i], now_ms);
        const bool gets_clients = service_port_has_target(&in_use, target) &&
                                  service_target_gets_clients(shares->service, target);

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

/* Connections that are much shorter than the period don't add up, so the horizon has an upper bound. The
 * lower one keeps a small difference from sending a whole burst to one target. A connection pool that
 * replaces its connections stops when it is full, whatever its rate. */
static double get_horizon(const struct port_load *load, double n_open, double n_targets)
{
    const double n_by_rate =
        fmax(HORIZON_PERIODS * load->arrivals_per_ms * (double)load->period_ms, load->burst);
    const double n_expected = load->n_missing > 0 ? fmin(n_by_rate, load->n_missing) : n_by_rate;
    const double noise = NOISE * n_targets;

    return noise + fmin(fmax(n_expected, HORIZON_OPEN_MIN * n_open),
                        HORIZON_OPEN_MAX * n_open + HORIZON_MAX_PER_TARGET * n_targets);
}

/* A server that refuses its clients, or closes at once, never catches up. Returns the only such target among
 * three or more, or NULL. Of two, the other one may as well be hanging. */
static struct target_share *find_outlier(const struct port_shares *state)
{
    struct target_share *outlier = NULL;
    size_t n_others = 0;

    for (size_t i = 0; i < state->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if (target->fair > 0 && target->n_while_empty < EMPTY_ARRIVALS) {
            n_others++;
        } else if (target->fair > 0 && outlier == NULL) {
            outlier = target;
        } else if (target->fair > 0) {
            return NULL;
        }
    }
    return n_others >= 2 ? outlier : NULL;
}

/* An outlier is left out of the comparison. For its weight, it gets as much as the best other target. */
static void correct_shares(struct port_shares *state)
{
    struct target_share *const end = state->targets + state->n_targets;
    struct target_share *const outlier = find_outlier(state);
    double n_targets = 0;
    double n_open = 0;
    double fair = 0;
    double base = 0;
    double best = 0;
    double sum = 0;
    double horizon;

    for (const struct target_share *target = state->targets; target < end; target++) {
        if (target->fair > 0 && target != outlier) {
            n_targets++;
            n_open += (double)target->count.n_open;
            fair += target->fair;
            base += target->fair * target->speed;
        }
    }
    horizon = get_horizon(&state->load, n_open, n_targets);
    for (struct target_share *target = state->targets; target < end; target++) {
        if (target->fair > 0 && target != outlier) {
            const double n_lacking = target->fair / fair * n_open - (double)target->count.n_open;

            target->speed *= fair / base;
            target->share =
                fmax(target->fair * target->speed + n_lacking / horizon, LEAST_PART * target->fair);
            best = fmax(best, target->share / target->fair);
            sum += target->share;
        }
    }
    if (outlier != NULL) {
        outlier->share = best * outlier->fair;
        sum += outlier->share;
    }
    for (struct target_share *target = state->targets; target < end && sum > 0; target++) {
        target->share /= sum;
    }
}

/* True: a weight has changed. */
static bool write_weights(const struct port_shares *state, bool is_adapted,
                          const struct service_port *port)
{
    bool has_changed = false;
    double largest = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        largest = fmax(largest, state->targets[i].share);
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        const uint16_t weight =
            is_adapted && largest > 0
                ? (uint16_t)fmax(round(ADAPTED_WEIGHT_MAX * state->targets[i].share / largest), 1)
                : 0;

        has_changed |= weight != port->targets[i].adapted_weight;
        port->targets[i].adapted_weight = weight;
    }
    return has_changed;
}

bool shares_set_weights(struct shares *shares, uint64_t now_ms)
{
    bool has_changed = false;

    for (size_t i = 0; i < shares->n_ports; i++) {
        struct port_shares *state = &shares->ports[i];
        struct service_port *port = &shares->service->ports[i];
        const bool is_lowered = divide_by_weight(shares, i, now_ms);
        const bool is_long_lived = state->load.is_long_lived && port->protocol == IPPROTO_TCP;

        has_changed |= port->is_long_lived != is_long_lived;
        port->is_long_lived = is_long_lived;
        if (state->load.is_corrected) {
            correct_shares(state);
        }
        has_changed |=
            write_weights(state, shares->is_held && (is_lowered || state->load.is_corrected), port);
    }
    return has_changed;
}
