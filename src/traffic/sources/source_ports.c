#include "traffic/sources/source_ports.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define KEY_WITH_PORT_SIZE offsetof(struct port_use, address)

static_assert(KEY_WITH_PORT_SIZE == 2 * sizeof(struct ip) + 8, "keys are compared as bytes");

struct counted_port {
    struct hash_entry entry;
    struct port_use use;
};

void source_ports_add(struct source_ports *ports, const struct flow *flow)
{
    const struct port_use first = {.key = {flow->source, flow->target, flow->protocol},
                                   .target_port = flow->target_port,
                                   .address = flow->address};
    struct counted_port *port;

    if (!flow->is_translated || ip_compare(&flow->source, &flow->client) == 0 ||
        (flow->protocol != IPPROTO_TCP && flow->protocol != IPPROTO_UDP)) {
        return;
    }
    port = hash_table_object(hash_table_find(&ports->ports, &first, KEY_WITH_PORT_SIZE),
                             struct counted_port, entry);
    if (port == NULL) {
        port = malloc(sizeof *port);
        if (port == NULL) {
            ports->has_failed = true;
            return;
        }
        port->use = first;
        hash_table_add(&ports->ports, &port->entry, &port->use, KEY_WITH_PORT_SIZE);
    }
    if (ip_compare(&flow->address, &port->use.address) < 0) {
        port->use.address = flow->address;
    }
    port->use.n_used++;
    port->use.n_lasting += flow->left_s > SOURCE_PORTS_BRIEF_S;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the hash table owns PORT. */
}

static int compare_fullest_first(const void *left, const void *right)
{
    const struct port_use *a = left;
    const struct port_use *b = right;

    return a->n_used != b->n_used ? (a->n_used < b->n_used) - (a->n_used > b->n_used)
                                  : memcmp(a, b, KEY_WITH_PORT_SIZE);
}

static int compare_keys_first(const void *left, const void *right)
{
    int order = memcmp(left, right, sizeof(struct port_key));

    return order != 0 ? order : compare_fullest_first(left, right);
}

/* Keeps each key's busiest target port, sorts by falling use, and returns how many USES stay. */
static size_t keep_fullest(struct port_use *uses, size_t n)
{
    size_t n_kept = 0;

    qsort(uses, n, sizeof *uses, compare_keys_first);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || memcmp(&uses[i].key, &uses[n_kept - 1].key, sizeof uses->key) != 0) {
            uses[n_kept++] = uses[i];
        }
    }
    qsort(uses, n_kept, sizeof *uses, compare_fullest_first);
    return n_kept < SOURCE_PORTS_LISTED_MAX ? n_kept : SOURCE_PORTS_LISTED_MAX;
}

bool source_ports_finish(struct source_ports *ports, struct buffer *out)
{
    bool is_complete;

    assert(out->size == 0);
    HASH_TABLE_FOR_EACH_SAFE(struct counted_port, port, &ports->ports, entry) {
        buffer_append(out, &port->use, sizeof port->use);
        hash_table_remove(&ports->ports, &port->entry);
        free(port);
    }
    is_complete = !ports->has_failed && !buffer_failed(out);
    hash_table_close(&ports->ports);
    ports->has_failed = false;
    if (is_complete && out->size > 0) {
        out->size = sizeof(struct port_use) *
                    keep_fullest((void *)out->data, out->size / sizeof(struct port_use));
    }
    return is_complete;
}
