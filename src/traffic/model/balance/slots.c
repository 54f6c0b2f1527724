#include "traffic/model/balance/slots.h"

#include "traffic/model/balance/affinity.h"

#include <assert.h>
#include <sys/param.h>

/* Random pickers have 1 to 32 slots, or a power of two from 64. Pickers by client have a power of
 * two from 8. */
enum { EXACT_MAX = 32, FIRST_BY_CLIENT = 42 };

/* The slots wanted per target if the weights don't fit exactly. Rounding is off by less than one
 * slot, which is 1/32 or about 3% for a target of average weight. */
#define SLOTS_PER_TARGET 32

/* The slots wanted per target with adapted weights. There are few, because each change of weights
 * loads them anew, and least connections corrects the rounding anyway. */
#define SLOTS_PER_ADAPTED_TARGET 16

/* The most slots of one service, without those for repeated SYNs. Weights get coarser to fit. */
#define SERVICE_SLOTS_MAX (4 * SERVICE_TARGETS_MAX)

struct usable {
    uint32_t n_targets;
    uint32_t weight;     /* The sum of the weights in effect. */
    uint32_t configured; /* The sum of the record's weights. */
    uint32_t divisor;    /* The greatest common divisor of the record's weights. */
};

struct picker picker_get(unsigned number)
{
    assert(number != PICKER_NONE && number <= PICKER_LAST);
    if (number <= EXACT_MAX) {
        return (struct picker){.n_slots = number};
    }
    if (number < FIRST_BY_CLIENT) {
        return (struct picker){.n_slots = (uint32_t)EXACT_MAX << (number - EXACT_MAX)};
    }
    return (struct picker){.n_slots = 8U << (number - FIRST_BY_CLIENT), .is_by_client = true};
}

static uint32_t common_divisor(uint32_t a, uint32_t b)
{
    while (b != 0) {
        uint32_t rest = a % b;

        a = b;
        b = rest;
    }
    return a;
}

static struct usable sum_usable(const struct spread *spread)
{
    const struct service_port *port = &spread->port;
    struct usable usable = {0};

    for (size_t i = 0; i < port->n_targets; i++) {
        if (spread_takes(spread, i)) {
            usable.n_targets++;
            usable.weight += plan_weight(spread->plan, &port->targets[i]);
            usable.configured += port->targets[i].weight;
            usable.divisor = common_divisor(usable.divisor, port->targets[i].weight);
        }
    }
    return usable;
}

/* Returns the smallest picker from FIRST to LAST with at least N_WANTED slots, or else the largest
 * within MAX_SLOTS. */
static unsigned find_picker(unsigned first, unsigned last, size_t n_wanted, size_t max_slots)
{
    unsigned number = first;

    while (number < last && picker_get(number).n_slots < n_wanted &&
           picker_get(number + 1).n_slots <= max_slots) {
        number++;
    }
    return number;
}

struct spread slots_spread(const struct plan *plan, const struct service_port *port)
{
    const struct service_port in_use = plan_port_in_use(plan, port);
    const size_t slots_per_target = (size_t)SERVICE_SLOTS_MAX / MAX(plan->service->n_targets, 1);

    return (struct spread){.plan = plan,
                           .port = in_use,
                           .is_by_client = plan->service->has_affinity,
                           .max_slots = slots_per_target * in_use.n_targets};
}

unsigned slots_choose_picker(const struct spread *spread)
{
    const struct service_port *port = &spread->port;
    const size_t max_slots = spread->max_slots;
    struct usable usable = sum_usable(spread);
    size_t n_wanted;

    assert(max_slots >= 4 * port->n_targets);
    if (usable.n_targets <= 1) {
        return usable.n_targets;
    }
    if (spread->is_by_client) {
        return find_picker(FIRST_BY_CLIENT, PICKER_LAST, affinity_count_slots(port), max_slots);
    }
    n_wanted = usable.configured / usable.divisor;
    if (n_wanted > EXACT_MAX && (n_wanted & (n_wanted - 1)) != 0 &&
        n_wanted < (size_t)usable.n_targets * SLOTS_PER_TARGET) {
        n_wanted = (size_t)usable.n_targets * SLOTS_PER_TARGET;
    }
    /* The number of slots stays the same when adapted weights change, so few slots change. */
    if (spread->plan->adapted_weights[port->targets[0].index] != 0) {
        n_wanted = MAX(n_wanted, (size_t)usable.n_targets * SLOTS_PER_ADAPTED_TARGET);
    }
    return find_picker(1, FIRST_BY_CLIENT - 1, n_wanted, max_slots);
}

/* A target whose share is below one slot gets one slot. Each other target takes its share of the
 * remaining slots, but leaves one slot for each later target. */
static void fill_by_share(const struct spread *spread, uint32_t n_slots, uint32_t *out_targets)
{
    const struct service_port *port = &spread->port;
    struct usable left = sum_usable(spread);
    uint32_t light_below = (left.weight + n_slots - 1) / n_slots;
    uint32_t slot = 0;

    assert(left.n_targets > 0 && left.n_targets <= n_slots);
    for (uint32_t i = 0; i < port->n_targets; i++) {
        const uint32_t weight = plan_weight(spread->plan, &port->targets[i]);

        if (spread_takes(spread, i) && weight < light_below) {
            out_targets[slot++] = i;
            left.weight -= weight;
            left.n_targets--;
        }
    }
    for (uint32_t i = 0; left.weight > 0; i++) {
        const uint32_t weight = plan_weight(spread->plan, &port->targets[i]);
        uint32_t n_free = n_slots - slot;
        uint32_t n;

        if (!spread_takes(spread, i) || weight < light_below) {
            continue;
        }
        n = (n_free * weight + left.weight / 2) / left.weight;
        left.weight -= weight;
        left.n_targets--;
        n = n == 0 ? 1 : n;
        n = n > n_free - left.n_targets ? n_free - left.n_targets : n;
        while (n-- > 0) {
            out_targets[slot++] = i;
        }
    }
    assert(slot == n_slots);
}

void slots_fill(const struct spread *spread, struct picker picker, uint32_t *out_targets)
{
    if (picker.is_by_client) {
        affinity_fill(spread, picker.n_slots, out_targets);
    } else {
        fill_by_share(spread, picker.n_slots, out_targets);
    }
}
