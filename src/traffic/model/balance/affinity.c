/* The range of client hashes is divided into a fixed number of *cells*, each with one or more
 * slots. The targets compete for cells, by rendezvous hashing, so clients keep their targets when
 * the number of slots doubles. Targets that win too many or too few slots then give up or take
 * single slots. */
#include "traffic/model/balance/affinity.h"

#include <assert.h>
#include <sys/param.h>

#define CELLS 1024

/* By how many percent a target's number of slots may differ from its share by weight. With a lower
 * value, more clients would get another target when the targets change. */
#define TOLERANCE 17

/* The slots wanted for each target. With fewer, one slot more or less moves too many clients. */
#define SLOTS_PER_TARGET 32

/* The slots wanted for the lightest target, so that one slot more or less is within TOLERANCE. */
#define SLOTS_OF_LIGHTEST 8

#define NOBODY UINT32_MAX

struct share {
    uint64_t hash;
    uint16_t n_slots;
    uint16_t least;
    uint16_t most;
};

struct table {
    const struct spread *spread;
    const struct service_port *port;
    uint32_t n_slots;
    uint32_t *owners;
    struct share shares[SLOTS_MAX]; /* The count and the limits of each target's slots. */
};

enum candidates { ALL, NOT_FULL, USABLE };

/* Don't change this hash: nodes of different releases must agree on it. */
static uint64_t mix(uint64_t x)
{
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
    return x ^ (x >> 31);
}

/* Returns -log2(X / 2^32) in units of 2^-24. With integers, all machines get the same result. */
static uint32_t negative_log(uint32_t x)
{
    unsigned n_zeros = (unsigned)__builtin_clz(x);
    uint64_t mantissa = (uint64_t)x << n_zeros;
    uint32_t result = (n_zeros + 1) << 24;

    for (uint32_t bit = 1U << 23; bit != 0; bit >>= 1) {
        mantissa = mantissa * mantissa >> 31;
        if (mantissa >> 32 != 0) {
            mantissa >>= 1;
            result -= bit;
        }
    }
    return result;
}

static uint64_t sum_weights(const struct service_port *port)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        sum += port->targets[i].weight;
    }
    return sum;
}

size_t affinity_count_slots(const struct service_port *port)
{
    uint16_t lightest = UINT16_MAX;

    for (size_t i = 0; i < port->n_targets; i++) {
        lightest = MIN(lightest, port->targets[i].weight);
    }
    return MAX(MAX(CELLS, SLOTS_PER_TARGET * port->n_targets),
               (size_t)(SLOTS_OF_LIGHTEST * sum_weights(port) / lightest));
}

/* Hashes the address of TARGET, but not its port, so that all listen ports choose the same host.
 * RANK distinguishes several targets on one host. */
static uint64_t hash_target(const struct target *target, uint64_t rank)
{
    uint64_t hash = rank;

    for (size_t i = 0; i < sizeof(target->address.bytes); i++) {
        hash = mix(hash + target->address.bytes[i] + 1);
    }
    return hash;
}

/* Sets the least and the most slots of each target. A target whose share is below one slot gets one
 * slot, and the other targets' lower limits leave room for that. */
static void set_shares(struct table *table)
{
    const struct target *targets = table->port->targets;
    uint64_t sum = sum_weights(table->port);
    uint64_t n_left = table->n_slots;
    uint64_t rank = 0;

    assert(sum > 0);
    for (size_t i = 0; i < table->port->n_targets; i++) {
        n_left -= (uint64_t)targets[i].weight * table->n_slots < sum;
    }
    for (size_t i = 0; i < table->port->n_targets; i++) {
        uint64_t low = targets[i].weight * n_left; /* Divided by SUM, this is a number of slots. */
        uint64_t high = (uint64_t)targets[i].weight * table->n_slots;

        rank =
            i > 0 && ip_compare(&targets[i].address, &targets[i - 1].address) == 0 ? rank + 1 : 0;
        table->shares[i] = (struct share){
            .hash = hash_target(&targets[i], rank),
            .least = (uint16_t)MAX(1, MIN(low / sum, howmany((100 - TOLERANCE) * low, 100 * sum))),
            .most = (uint16_t)MAX(howmany(high, sum), (100 + TOLERANCE) * high / (100 * sum)),
        };
    }
}

static uint32_t cell_of(const struct table *table, uint32_t slot)
{
    assert(slot < table->n_slots);
    return slot * CELLS / table->n_slots;
}

/* Weighted rendezvous hashing: each candidate draws an exponentially distributed number, and
 * divides it by its weight. The lowest result wins the cell. */
static uint32_t find_winner(const struct table *table, uint32_t cell, enum candidates candidates)
{
    uint32_t best = NOBODY;
    uint64_t best_draw = 1;
    uint64_t best_weight = 0; /* With the weight 0, this start value loses to every target. */

    for (uint32_t i = 0; i < table->port->n_targets; i++) {
        const struct target *target = &table->port->targets[i];
        const struct share *share = &table->shares[i];
        uint32_t x = (uint32_t)mix(share->hash + cell) | 1;
        uint64_t limit = best_draw * target->weight;
        uint32_t draw;

        /* 1 - x is a lower bound of -log(x), so most losers are rejected without the logarithm. */
        if ((~x >> 8) * best_weight >= limit ||
            (candidates == NOT_FULL && share->n_slots == share->most) ||
            (candidates == USABLE && !spread_takes(table->spread, i))) {
            continue;
        }
        draw = negative_log(x);
        if (draw * best_weight < limit) {
            best = i;
            best_draw = draw;
            best_weight = target->weight;
        }
    }
    assert(best != NOBODY);
    return best;
}

static void give(struct table *table, uint32_t slot, uint32_t target)
{
    if (table->owners[slot] != NOBODY) {
        table->shares[table->owners[slot]].n_slots--;
    }
    table->owners[slot] = target;
    table->shares[target].n_slots++;
}

static bool starts_cell(const struct table *table, uint32_t slot)
{
    return slot == 0 || cell_of(table, slot) != cell_of(table, slot - 1);
}

/* Gives each slot to the winner of its cell. The slot stays free if the winner is at its limit. */
static void give_to_winners(struct table *table)
{
    uint32_t winner = 0;

    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        if (starts_cell(table, slot)) {
            winner = find_winner(table, cell_of(table, slot), ALL);
        }
        table->owners[slot] = NOBODY;
        if (table->shares[winner].n_slots < table->shares[winner].most) {
            give(table, slot, winner);
        }
    }
}

/* Gives TARGET further slots until it has its minimum. It visits the slots in a pseudo-random order
 * of its own, and takes those that are free or whose owners have more than their minimum. */
static void top_up(struct table *table, uint32_t target)
{
    const struct share *share = &table->shares[target];
    uint32_t per_cell = MAX(1, table->n_slots / CELLS);
    uint32_t first = (uint32_t)share->hash % CELLS;
    uint32_t step = (uint32_t)(share->hash >> 32) % CELLS | 1;

    for (uint32_t i = 0; i < table->n_slots && share->n_slots < share->least; i++) {
        uint32_t slot = ((first + i / per_cell * step) * per_cell + i % per_cell) % table->n_slots;
        uint32_t owner = table->owners[slot];

        if (owner == NOBODY || table->shares[owner].n_slots > table->shares[owner].least) {
            give(table, slot, target);
        }
    }
}

/* Reassigns the slots of unusable targets by the hash alone, ignoring each target's maximum of
 * slots. Otherwise a second failure could again move the clients that the first one has moved. */
static void replace_unusable(struct table *table)
{
    uint32_t winner = NOBODY;

    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        if (starts_cell(table, slot)) {
            winner = NOBODY;
        }
        if (!spread_takes(table->spread, table->owners[slot])) {
            if (winner == NOBODY) {
                winner = find_winner(table, cell_of(table, slot), USABLE);
            }
            table->owners[slot] = winner;
        }
    }
}

void affinity_fill(const struct spread *spread, uint32_t n_slots, uint32_t *out_targets)
{
    const struct service_port *port = &spread->port;
    struct table table; /* Not zeroed, because the array of shares is large and mostly unused. */

    assert(port->n_targets > 0 && port->n_targets <= n_slots && n_slots <= SLOTS_MAX);
    table.spread = spread;
    table.port = port;
    table.n_slots = n_slots;
    table.owners = out_targets;
    set_shares(&table);
    give_to_winners(&table);
    for (uint32_t i = 0; i < port->n_targets; i++) {
        top_up(&table, i);
    }
    for (uint32_t slot = 0; slot < n_slots; slot++) {
        if (out_targets[slot] == NOBODY) {
            give(&table, slot, find_winner(&table, cell_of(&table, slot), NOT_FULL));
        }
    }
    replace_unusable(&table);
}
