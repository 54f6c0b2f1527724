#include "traffic/dataplane/nat/source_ports.h"

#include "base/xalloc.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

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
        port = xmalloc(sizeof *port);
        port->use = first;
        hash_table_add(&ports->ports, &port->entry, &port->use, KEY_WITH_PORT_SIZE);
    }
    if (ip_compare(&flow->address, &port->use.address) < 0) {
        port->use.address = flow->address;
    }
    port->use.n_used++;
    port->use.n_lasting += flow->left_s > SOURCE_PORTS_BRIEF_S;
}

static int compare_fullest_first(const void *left, const void *right)
{
    const struct port_use *a = left;
    const struct port_use *b = right;

    return a->n_used != b->n_used ? (a->n_used < b->n_used) - (a->n_used > b->n_used)
                                  : memcmp(a, b, KEY_WITH_PORT_SIZE);
}

static int compare_keys(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct port_key));
}

static int compare_keys_first(const void *left, const void *right)
{
    int order = compare_keys(left, right);

    return order != 0 ? order : compare_fullest_first(left, right);
}

void source_ports_finish(struct source_ports *ports, struct buffer *out)
{

    assert(out->size == 0);
    HASH_TABLE_FOR_EACH_SAFE(struct counted_port, port, &ports->ports, entry) {
        xbuffer_append(out, &port->use, sizeof port->use);
        hash_table_remove(&ports->ports, &port->entry);
        free(port);
    }
    hash_table_close(&ports->ports);
    /* Keep each key's busiest target port. */
    buffer_sort(out, sizeof(struct port_use), compare_keys_first);
    buffer_unique(out, sizeof(struct port_use), compare_keys);
    buffer_sort(out, sizeof(struct port_use), compare_fullest_first);
    out->size = MIN(out->size, SOURCE_PORTS_LISTED_MAX * sizeof(struct port_use));
}
