#include "test/simulation/world.h"

#include "test/torture/rng.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define EVENTS_MAX 65536

struct world world;

static struct rng rng;
static struct event events[EVENTS_MAX]; /* A binary heap, with the earliest event first. */
static size_t n_events;
static uint64_t next_serial;

void world_reset(uint64_t seed)
{
    rng_init(&rng, seed, 0);
    n_events = 0;
    world.seed = seed;
    world.now_ms = 1000;
    world.leader_gone_ms = 0;
    world.is_healed = false;
    world.has_failed = false;
    world.n_nodes = RANDOM_OF(2, 3, 4, 4, 4, 5, 5, NODES_MAX, NODES_MAX);
    for (unsigned i = 0; i < world.n_nodes; i++) {
        world.nodes[i] = (struct node){.slot = i, .id = i + 1};
    }
}

static bool is_before(const struct event *a, const struct event *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->serial < b->serial;
}

void world_schedule(uint64_t delay_ms, struct node *node, event_cb *run, void *data)
{
    const struct event event = {
        .at_ms = world.now_ms + delay_ms,
        .serial = next_serial++,
        .node = node,
        .n_crashes = node == NULL ? 0 : node->n_crashes,
        .run = run,
        .data = data,
    };
    size_t i = n_events++;

    assert(n_events <= EVENTS_MAX);
    for (; i > 0 && is_before(&event, &events[(i - 1) / 2]); i = (i - 1) / 2) {
        events[i] = events[(i - 1) / 2];
    }
    events[i] = event;
}

static struct event remove_first(void)
{
    const struct event first = events[0];
    const struct event *last;
    size_t i = 0;

    assert(n_events > 0);
    last = &events[--n_events];
    for (size_t child = 1; child < n_events; child = 2 * i + 1) {
        child += child + 1 < n_events && is_before(&events[child + 1], &events[child]);
        if (is_before(last, &events[child])) {
            break;
        }
        events[i] = events[child];
        i = child;
    }
    events[i] = *last;
    return first;
}

struct event world_next(void)
{
    struct event event;

    do {
        event = remove_first();
    } while (event.node != NULL && event.n_crashes != event.node->n_crashes);
    world.now_ms = event.at_ms;
    return event;
}

struct node *world_find(uint64_t id)
{
    uint64_t slot = id % 10 - 1;

    return slot < world.n_nodes && world.nodes[slot].id == id ? &world.nodes[slot] : NULL;
}

void world_fail(const char *format, ...)
{
    va_list args;

    if (world.has_failed) {
        return;
    }
    world.has_failed = true;
    printf("seed %" PRIu64 " at %" PRIu64 " ms: ", world.seed, world.now_ms);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

void world_print(const struct node *node, const char *format, ...)
{
    va_list args;

    printf("%6" PRIu64 " ", world.now_ms);
    if (node != NULL) {
        printf("node %" PRIu64 " ", node->id);
    }
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

unsigned random_below(unsigned n)
{
    return rng_below(&rng, n);
}

bool random_percent(unsigned percent)
{
    return percent > 0 && random_below(100) < percent;
}

struct node *random_node(void)
{
    return &world.nodes[random_below(world.n_nodes)];
}
