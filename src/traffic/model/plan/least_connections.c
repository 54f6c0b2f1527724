#include "traffic/model/plan/least_connections.h"

#include <math.h>

/* Each target keeps at least this fraction of its share by weight, so that its recovery shows. */
#define LEAST_PART 0.02

/* The horizon (least_connections.h) is the number of new connections in HORIZON_PERIODS periods
 * between readings, but is kept between these two multiples of the open connections. */
#define HORIZON_PERIODS  1.5
#define HORIZON_OPEN_MIN 0.1
#define HORIZON_OPEN_MAX 4.0

/* Added to the horizon's upper bound for each target. If only a few short connections are open,
 * their count is mostly noise, and a long horizon keeps the shares from following it. */
#define HORIZON_MAX_PER_TARGET 250.0

/* A target's count of open connections varies by about this many by chance alone. */
#define NOISE 2.0

/* A base share adapts while all open connections are replaced about LEARNING_TURNOVERS times. One
 * reading moves it at most the fraction LEARNING_MAX of the way to the current share. */
#define LEARNING_TURNOVERS 12.0
#define LEARNING_MAX       0.5

/* A target is *empty* if it has at most EMPTY_PART of the open connections that its weight asks
 * for. If it stays empty through EMPTY_ARRIVALS new connections, it may be failing clients. It
 * then gets no more than the best other target (find_outlier()). */
#define EMPTY_PART     0.01
#define EMPTY_ARRIVALS 10

/* A port is long-lived if it has at least LONG_LIVED_MIN open connections, and gets fewer than
 * BURST_ARRIVALS new ones between two readings. */
#define LONG_LIVED_MIN 20
#define BURST_ARRIVALS 3

/* A long-lived port needs a reading when this fraction of its connections has opened or closed. */
#define BURST_PART 0.05

/* The time constants with which the rate of new connections and the largest burst decay. */
#define RATE_MEMORY_MS  1000.0
#define BURST_MEMORY_MS 120000.0

/* The connections of all targets of a port between two readings. */
struct turnover {
    double n_targets;
    double n_open_before;
    double n_open;
    double n_opened;
};

/* Moves each target's base share towards its current share. The step grows with the connections
 * that have closed and been replaced, because only those show how fast a target works. */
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

/* Updates the rate of new connections, and the largest burst of them between two readings. A burst
 * is capped at the number open before it, which bounds the imbalance that it has to correct. */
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
    /* The minimum keeps a few short connections, with two events each, from causing a reading. */
    load->n_events_left = fmax(BURST_PART * seen->n_open, 2 * BURST_ARRIVALS);
}

static double count_opened(struct target_count before, struct target_count after)
{
    return fmax((double)after.n_total - (double)before.n_total, 0);
}

void least_connections_observe(struct port_shares *state, uint64_t time_ms, uint64_t period_ms)
{
    struct port_load *load = &state->load;
    struct turnover seen = {0};

    for (size_t i = 0; i < state->n_targets; i++) {
        struct target_share *target = &state->targets[i];
        const struct target_count before = target->previous;

        if (target->fair > 0) {
            const double n_opened = count_opened(before, target->count);

            target->n_while_empty += load->has_reading ? n_opened : 0;
            seen.n_targets++;
            seen.n_open_before += (double)before.n_open;
            seen.n_open += (double)target->count.n_open;
            seen.n_opened += n_opened;
        }
    }
    for (size_t i = 0; i < state->n_targets; i++) {
        struct target_share *target = &state->targets[i];

        if ((double)target->count.n_open > EMPTY_PART * target->fair * seen.n_open) {
            target->n_while_empty = 0;
        }
    }
    /* Corrections begin with the second reading, as they need the rate of new connections. */
    if (load->has_reading && time_ms > load->read_ms && seen.n_targets > 0) {
        learn_speeds(state, &seen);
        learn_arrivals(load, &seen, (double)(time_ms - load->read_ms));
        load->is_corrected |= seen.n_open > 0;
        follow_long_lived(load, &seen);
    }
    load->is_long_lived &= seen.n_targets > 0;
    load->has_reading = true;
    load->read_ms = time_ms;
    load->period_ms = period_ms;
}

/* Returns the horizon: over how many new connections an imbalance is corrected. That is about the
 * number expected until the next reading, or the number that a long-lived port has lost. It is
 * capped, because short connections close before they change the counts much. It has a minimum, so
 * that a small imbalance doesn't send a whole burst to one target. */
static double get_horizon(const struct port_load *load, double n_open, double n_targets)
{
    const double n_by_rate =
        fmax(HORIZON_PERIODS * load->arrivals_per_ms * (double)load->period_ms, load->burst);
    const double n_expected = load->n_missing > 0 ? fmin(n_by_rate, load->n_missing) : n_by_rate;
    const double noise = NOISE * n_targets;

    return noise + fmin(fmax(n_expected, HORIZON_OPEN_MIN * n_open),
                        HORIZON_OPEN_MAX * n_open + HORIZON_MAX_PER_TARGET * n_targets);
}

/* Returns the target that gets new connections but keeps none open: its server may be failing
 * clients. NULL: no target or several targets do that, or fewer than two others keep connections
 * open. A single other target is no standard, as its connections may be open because it hangs. */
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

/* Gives more share to targets with too few connections. A failing target that keeps none open would
 * thereby attract all clients, so it gets only as much per weight as the best other target. */
bool least_connections_correct(struct port_shares *state)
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

    if (!state->load.is_corrected) {
        return false;
    }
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
    return true;
}
