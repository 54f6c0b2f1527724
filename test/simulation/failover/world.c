#include "test/simulation/failover/world.h"

#include "base/clock.h"
#include "base/log.h"
#include "rules/traffic/failover.h"
#include "test/torture/rng.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define START_MS   1000000 /* The product takes the time 0 for "never". */
#define COUNTS_MAX 128

struct world world;

static struct rng rng;

static struct count {
    const char *name;
    uint64_t n;
} counts[COUNTS_MAX];
static size_t n_counts;

unsigned random_below(unsigned n)
{
    return rng_below(&rng, n);
}

bool random_percent(unsigned percent)
{
    return percent > 0 && random_below(100) < percent;
}

struct ip world_ip(enum network_id network, int family, unsigned host)
{
    static const struct ip subnets[N_NETWORKS] = {
        {4, {192, 0, 2}}, {4, {198, 51, 100}}, {4, {203, 0, 113}}};
    struct ip ip = family == 4
                       ? subnets[network]
                       : (struct ip){6, {0x20, 0x01, 0x0d, 0xb8, 0, (uint8_t)(network + 1)}};

    ip.bytes[family == 4 ? 3 : 15] = (uint8_t)host;
    return ip;
}

const struct address *world_find_address(const struct ip *ip)
{
    unsigned index = world_host_of(ip) - (unsigned)HOST_LISTEN;

    return index < world.n_addresses && ip_compare(&world.addresses[index].ip, ip) == 0
               ? &world.addresses[index]
               : NULL;
}

struct node *world_find_node(int64_t id)
{
    FOR_NODES(node) {
        if (node->id == id) {
            return node;
        }
    }
    return NULL;
}

bool world_is_quiet(unsigned link)
{
    return world.has_tied_links && link == 1 && world.seed % 2 == 0;
}

static void choose_nodes(void)
{
    world.n_nodes = RANDOM_OF(1, 2, 2, 2, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 4, 5, 0);
    if (world.n_nodes == 0) {
        world.n_nodes = 4 + random_below(NODES_MAX - 3);
    }
    for (unsigned i = 0; i < world.n_nodes; i++) {
        struct node *node = &world.nodes[i];

        /* The line of stand-ins follows the ids, which needn't follow the names. */
        *node = (struct node){.index = i, .id = 10 * (1 + random_below(9)) + i + 1};
        snprintf(node->name, sizeof node->name, "n%c", '1' + i);
        process_init(&node->lbtrafficd, node, "lbtrafficd");
        process_init(&node->lbstated, node, "lbstated");
    }
    world.nodes[2].only_votes = world.n_nodes == 3 && random_percent(35);
}

static void choose_address(struct address *address, bool has_bgp, unsigned floating_percent)
{
    int family = random_percent(30) ? 6 : 4;

    *address = (struct address){.index = (unsigned)(address - world.addresses)};
    address->link = world.has_tied_links ? address->index % 2 : random_below(world.n_links);
    address->network = (enum network_id)address->link;
    if (has_bgp && (address->index == 0 || random_percent(60))) {
        address->network = NETWORK_BGP;
    } else {
        address->is_floating = world_is_quiet(address->link) || random_percent(floating_percent);
    }
    address->is_checked = random_percent(world.has_one_group ? 80 : 50);
    address->withdraws =
        address->network == NETWORK_BGP && address->is_checked && random_percent(30);
    address->ip = world_ip(address->network, family, HOST_LISTEN + address->index);
    ip_format(&address->ip, address->text);
}

static void choose_bgp(void)
{
    world.n_links = random_percent(45) ? 2 : world.n_links;
    world.n_uplinks = 1 + random_below(world.n_links);
    world.has_bonds = random_percent(25);
    world.hold_ms = RANDOM_OF(150, 150, 900, 9000);
    world.has_whole_routes = random_percent(35);
    TRACE("BGP on %s, for %s; a silent session ends after %u ms",
          world.n_uplinks == 1 ? "eth0" : "both links",
          world.has_whole_routes ? "whole routes" : "single addresses", world.hold_ms);
}

void world_reset(uint64_t seed)
{
    unsigned floating_percent = 25;
    unsigned variant;

    rng_init(&rng, seed, 0);
    world = (struct world){.seed = seed,
                           .now_ms = START_MS,
                           .has_single = world.has_single,
                           .loses_records = world.loses_records,
                           .has_half_dead = world.has_half_dead,
                           .has_moves = world.has_moves,
                           .has_staging = world.has_staging,
                           .has_tied_links = world.has_tied_links,
                           .has_connections = world.has_connections,
                           .is_traced = world.is_traced,
                           .traces_frames = world.traces_frames};
    choose_nodes();
    world.n_links = random_percent(25) ? 2 : 1;
    world.has_two_switches = random_percent(30);
    world.has_cluster_link = random_percent(50);
    world.failover_ms = RANDOM_OF(800, 800, 800, 800, 800, 800, 120, 120, 3000, 10000);
    world.n_addresses = 1 + random_below(ADDRESSES_MAX);
    variant = random_below(100);
    world.has_bonds = variant < 10;
    world.has_one_group = variant >= 20 && variant < 40 && world.n_nodes >= 3 &&
                          !world.nodes[2].only_votes && world.n_addresses > 1;
    world.has_gateway_faults = variant < 17 || (world.has_one_group && variant >= 30);
    if (world.has_tied_links) {
        world.has_one_group = true;
        world.has_gateway_faults &= !world_is_quiet(1);
        world.n_links = 2;
        world.n_addresses = MAX(world.n_addresses, 2);
    }
    if (world.has_one_group) {
        TRACE("all addresses are tied");
    }
    /* Takers announce floating addresses at once, and each link may have another winner. */
    if (world.has_one_group && variant >= 25 && variant < 30) {
        world.n_links = 2;
        floating_percent = 75;
    }
    if (variant >= 45 && variant < 70 && !world.has_staging && !world.has_tied_links) {
        choose_bgp();
    }
    TRACE("%u nodes%s on %s%s, %s; the members talk over %s; " FAILOVER_KEY "=%u", world.n_nodes,
          world.nodes[2].only_votes ? ", of which n3 only votes," : "",
          world.n_links == 1 ? "one link" : "two links", world.has_bonds ? " with bonds" : "",
          world.has_two_switches ? "with two switches each" : "with one switch each",
          world.has_cluster_link ? "a link of their own" : "eth0", world.failover_ms);
    for (struct address *i = world.addresses; i < world.addresses + world.n_addresses; i++) {
        choose_address(i, world.n_uplinks > 0, floating_percent);
        TRACE("%s: %s on eth%u%s%s%s", i->text, i->is_floating ? "floating" : "load balancer",
              i->link, i->is_checked ? ", checked" : "",
              i->network == NETWORK_BGP ? ", behind BGP" : "", i->withdraws ? ", withdraws" : "");
    }
}

static void print_time(void)
{
    printf("%7.3f ", (double)(world.now_ms - START_MS) / 1000);
}

void world_print(const char *format, ...)
{
    va_list arguments;

    print_time();
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void world_fail(const char *format, ...)
{
    va_list arguments;

    if (world.has_failed) {
        return;
    }
    world.has_failed = true;
    printf("seed %" PRIu64 ": ", world.seed);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void world_count(const char *name)
{
    size_t i = 0;

    while (i < n_counts && strcmp(counts[i].name, name) != 0) {
        i++;
    }
    assert(i < COUNTS_MAX);
    n_counts += i == n_counts;
    counts[i].name = name;
    counts[i].n++;
}

static int compare_counts(const void *a, const void *b)
{
    return strcmp(((const struct count *)a)->name, ((const struct count *)b)->name);
}

void world_print_counts(void)
{
    qsort(counts, n_counts, sizeof *counts, compare_counts);
    for (size_t i = 0; i < n_counts; i++) {
        printf("%10" PRIu64 " %s\n", counts[i].n, counts[i].name);
    }
}

void must(int code, const struct error *error)
{
    if (code != ERROR_NONE) {
        world_fail("crash: %s", error->message);
        exit(1);
    }
}

void *allocate(size_t size)
{
    void *memory = calloc(1, size);

    if (memory == NULL) {
        abort();
    }
    return memory;
}

/* -- In place of base/clock.c and base/log.c ------------------------------- */

uint64_t clock_monotonic_us(void)
{
    return world.now_ms * 1000;
}

int64_t clock_wall_s(void)
{
    return (int64_t)(world.now_ms / 1000);
}

int clock_poll_timeout_ms(uint64_t deadline_us)
{
    uint64_t now_us = clock_monotonic_us();

    return deadline_us <= now_us ? 0 : (int)((deadline_us - now_us + 999) / 1000);
}

bool log_enabled(enum log_level level)
{
    (void)level;
    return world.is_traced;
}

void log_write(enum log_level level, const char *component, const char *message,
               const struct log_field *fields)
{
    (void)level;
    (void)component;
    print_time();
    printf("    %s %s: %s", running->node->name, running->name, message);
    for (; fields->key != NULL; fields++) {
        if (fields->text != NULL) {
            printf("; %s=%s", fields->key, fields->text);
        } else {
            printf("; %s=%" PRId64, fields->key, fields->integer);
        }
    }
    putchar('\n');
}
