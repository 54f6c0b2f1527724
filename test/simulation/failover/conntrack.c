#include "test/simulation/failover/conntrack.h"

#include "test/simulation/failover/kernel.h"
#include "traffic/control/copies/copies.h"
#include "traffic/dataplane/flows/flow_batch.h"
#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/dataplane/flows/resets.h"
#include "traffic/dataplane/host/syn_pause.h"
#include "traffic/dataplane/ruleset/ruleset.h"

#include <assert.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <sys/param.h>

#define ENTRIES_MAX 1024

/* The kernel's defaults, except that a closed flow goes sooner. */
#define ESTABLISHED_S 432000
#define HALF_OPEN_S   60
#define CLOSED_S      10

#define HINTS_PAUSE_MS 1000 /* After a longer pause, hints may be missing. */

struct entry {
    struct connection *connection;
    const struct node *source;
    uint8_t state; /* One of TCP_CONNTRACK_*. */
    enum side closer;
    bool is_loose;
    bool is_provoked;
    uint64_t used_ms;
    uint64_t expires_ms;

    /* See flow_hints.nft. */
    uint64_t young_ms; /* When it has entered the set `young`. 0: it isn't there. */
    bool was_named;    /* While it was there. */
    bool has_changed;
};

static struct table {
    size_t n_entries;
    bool has_rules;
    uint64_t alive_until_ms;
    uint64_t patient_until_ms;
    uint64_t paused_until_ms[ADDRESSES_MAX];
    uint64_t hints_read_ms; /* 0: the next hints are incomplete. */
    uint64_t hints_gap_ms;
} tables[NODES_MAX];

static struct entry entries[NODES_MAX][ENTRIES_MAX];

#define FOR_ENTRIES(ENTRY, NODE)                                                                   \
    for (struct entry *ENTRY = entries[(NODE)->index];                                             \
         ENTRY < entries[(NODE)->index] + tables[(NODE)->index].n_entries; ENTRY++)

static struct table *own(void)
{
    return &tables[running->node->index];
}

void conntrack_reset(const struct node *node)
{
    tables[node->index] = (struct table){0};
}

void conntrack_flush_rules(const struct node *node)
{
    tables[node->index] = (struct table){.n_entries = tables[node->index].n_entries};
}

void conntrack_note_commit(void)
{
    own()->hints_read_ms = own()->has_rules ? own()->hints_read_ms : 0;
    own()->has_rules = true;
}

void conntrack_note_life(void)
{
    own()->alive_until_ms = world.now_ms + RULESET_ALIVE_S * UINT64_C(1000);
}

/* -- The table ------------------------------------------------------------- */

static bool exists(const struct entry *entry)
{
    return world.now_ms < entry->expires_ms;
}

static bool is_open(const struct entry *entry)
{
    return entry->state != TCP_CONNTRACK_TIME_WAIT && entry->state != TCP_CONNTRACK_CLOSE;
}

static struct entry *find(const struct node *node, const struct connection *connection)
{
    FOR_ENTRIES(entry, node)
    {
        if (entry->connection == connection && exists(entry)) {
            return entry;
        }
    }
    return NULL;
}

static struct entry *add(const struct node *node, struct connection *connection,
                         const struct node *source, uint8_t state)
{
    struct table *table = &tables[node->index];
    struct entry *added = entries[node->index];

    while (added < entries[node->index] + table->n_entries && exists(added)) {
        added++;
    }
    table->n_entries += added == entries[node->index] + table->n_entries;
    assert(table->n_entries < ENTRIES_MAX);
    *added = (struct entry){
        .connection = connection, .source = source, .state = state, .used_ms = world.now_ms};
    return added;
}

static void note_known(const struct node *node, const struct entry *entry)
{
    if (node->lbtrafficd.runs && entry->state != TCP_CONNTRACK_SYN_SENT) {
        entry->connection->known_by |= 1U << node->index;
    }
}

bool conntrack_carries(const struct node *node, const struct connection *connection)
{
    const struct entry *entry = find(node, connection);

    return entry != NULL && is_open(entry) && entry->state != TCP_CONNTRACK_SYN_SENT &&
           entry->source == connection->source;
}

bool conntrack_has_only_syn(const struct node *node, const struct connection *connection)
{
    const struct entry *entry = find(node, connection);

    return entry != NULL && entry->state == TCP_CONNTRACK_SYN_SENT;
}

void conntrack_visit_established(const struct node *node,
                                 void (*visit)(const struct node *node,
                                               struct connection *connection, uint64_t used_ms))
{
    FOR_ENTRIES(entry, node)
    {
        if (exists(entry) && entry->state == TCP_CONNTRACK_ESTABLISHED) {
            visit(node, entry->connection, entry->used_ms);
        }
    }
}

static struct flow describe(const struct entry *entry)
{
    const struct connection *connection = entry->connection;
    const enum network_id network = connection->address->network;
    const int family = connection->address->ip.family;

    return (struct flow){
        .protocol = IPPROTO_TCP,
        .client = world_ip(network, family, connection->ends[SIDE_CLIENT].host->number),
        .client_port = connection->port,
        .address = connection->address->ip,
        .port = CLIENTS_PORT,
        .is_translated = true,
        .target = world_ip(network, family, HOST_BACKEND),
        .target_port = CLIENTS_PORT,
        .source = entry->source == NULL
                      ? connection->address->ip
                      : world_ip(network, family, HOST_NODE + entry->source->index),
        .source_port = connection->port,
        .is_open = is_open(entry),
        .is_opening = entry->state == TCP_CONNTRACK_SYN_SENT,
        .awaits_client = entry->state == TCP_CONNTRACK_SYN_RECV,
        .is_unanswered = entry->state == TCP_CONNTRACK_SYN_SENT,
        .is_assured = entry->state >= TCP_CONNTRACK_ESTABLISHED,
        .left_s = (uint32_t)((entry->expires_ms - world.now_ms) / 1000),
        .tcp_state = entry->state,
        .is_loose = entry->is_loose,
        .is_provoked = entry->is_provoked};
}

static const struct node *get_source(const struct flow *flow)
{
    return ip_compare(&flow->source, &flow->address) == 0
               ? NULL
               : &world.nodes[world_host_of(&flow->source) - HOST_NODE];
}

void conntrack_dump(const struct flow_reader_request *request)
{
    FOR_ENTRIES(entry, running->node)
    {
        if (exists(entry)) {
            const struct flow flow = describe(entry);
            const enum flow_verdict verdict = request->visit(request->data, &flow);

            assert(verdict == FLOWS_KEEP);
            note_known(running->node, entry);
        }
    }
}

/* -- Packets --------------------------------------------------------------- */

/* False: the kernel finds SEGMENT invalid, and doesn't translate it. */
static bool track(struct entry *entry, enum side side, enum segment segment)
{
    if (segment == SEGMENT_STRAY_RESET && !entry->is_loose) {
        return false;
    }
    if (segment >= SEGMENT_RESET) {
        entry->state = TCP_CONNTRACK_CLOSE;
        entry->is_provoked |= segment == SEGMENT_STRAY_RESET && side == SIDE_CLIENT;
    } else if (entry->state == TCP_CONNTRACK_SYN_SENT) {
        entry->state = segment == SEGMENT_SYN_ACK ? TCP_CONNTRACK_SYN_RECV : entry->state;
        return segment <= SEGMENT_SYN_ACK;
    } else if (segment == SEGMENT_FIN && entry->state <= TCP_CONNTRACK_ESTABLISHED) {
        entry->state = TCP_CONNTRACK_FIN_WAIT;
        entry->closer = side;
    } else if (segment == SEGMENT_FIN && entry->state == TCP_CONNTRACK_FIN_WAIT) {
        entry->state = side == entry->closer ? entry->state : TCP_CONNTRACK_LAST_ACK;
    } else if (segment == SEGMENT_ACK && entry->state == TCP_CONNTRACK_LAST_ACK) {
        entry->state = TCP_CONNTRACK_TIME_WAIT;
    } else if (segment >= SEGMENT_ACK && side == SIDE_CLIENT &&
               entry->state == TCP_CONNTRACK_SYN_RECV) {
        entry->state = TCP_CONNTRACK_ESTABLISHED;
    }
    return true;
}

static void forward(const struct node *node, struct entry *entry, enum side side,
                    enum segment segment)
{
    const uint8_t before = entry->state;

    if (!track(entry, side, segment)) {
        return;
    }
    note_known(node, entry);
    entry->connection->served_by |= entry->connection->known_by & 1U << node->index;
    entry->used_ms = world.now_ms;
    entry->expires_ms =
        world.now_ms + UINT64_C(1000) * (entry->state == TCP_CONNTRACK_ESTABLISHED ? ESTABLISHED_S
                                         : is_open(entry)                          ? HALF_OPEN_S
                                                                                   : CLOSED_S);
    entry->has_changed |= entry->state != before && entry->state >= TCP_CONNTRACK_ESTABLISHED &&
                          entry->state != TCP_CONNTRACK_TIME_WAIT &&
                          world.now_ms >= entry->young_ms + FLOW_HINTS_KEPT_MS &&
                          kernel_serves(node, entry->connection->address);
    clients_deliver(node, entry->connection, side == SIDE_CLIENT ? SIDE_BACKEND : SIDE_CLIENT,
                    segment, entry->source);
}

void conntrack_receive(const struct node *node, struct connection *connection, enum side side,
                       enum segment segment, const struct node *source)
{
    const struct address *address = connection->address;
    const struct table *table = &tables[node->index];
    const bool holds = kernel_serves(node, address) && world.now_ms < table->alive_until_ms;
    struct entry *entry = table->has_rules ? find(node, connection) : NULL;

    if (entry != NULL && (side == SIDE_CLIENT || entry->source == source)) {
        forward(node, entry, side, segment);
    } else if (side == SIDE_BACKEND && source != NULL) {
        /* The packet is for the node itself, which has no such socket. */
        if (segment < SEGMENT_RESET) {
            clients_deliver(node, connection, side, SEGMENT_RESET, source);
        }
    } else if (segment == SEGMENT_SYN) {
        if (holds && world.now_ms >= table->paused_until_ms[address->index]) {
            entry = add(node, connection, address->has_node_source ? node : NULL,
                        TCP_CONNTRACK_SYN_SENT);
            entry->young_ms = world.now_ms;
            forward(node, entry, side, segment);
        }
    } else if (!holds && segment == SEGMENT_FIN) {
        connection->was_unreachable = true; /* The end's neighbour cache is outdated. */
    } else if (holds && (segment == SEGMENT_ACK || segment == SEGMENT_DATA) &&
               world.now_ms >= table->patient_until_ms) {
        /* The other segments are invalid without a flow, so the rules drop them. */
        clients_deliver(node, connection, side, SEGMENT_RESET, source);
    }
}

/* -- In place of the product's modules ------------------------------------- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* A killed daemon only frees its memory, so it changes nothing. */
int socket_marks_send(const struct ip *address, uint32_t priority, struct error *error)
{
    assert(priority == RULESET_PATIENCE || priority == RULESET_PAUSE);
    if (running->runs && own()->has_rules && priority == RULESET_PATIENCE) {
        own()->patient_until_ms = world.now_ms + COPIES_PATIENCE_MS;
    } else if (running->runs && own()->has_rules) {
        own()->paused_until_ms[world_find_address(address)->index] = world.now_ms + SYN_PAUSE_MS;
    }
    return ERROR_NONE;
}

static enum flow_result insert(struct entry *entry, const struct flow_operation *operation)
{
    const struct flow *flow = &operation->flow;
    const bool is_same = entry != NULL && entry->source == get_source(flow);
    const bool is_outdated = is_same && entry->state == TCP_CONNTRACK_SYN_SENT && !flow->is_opening;

    if (is_same && is_open(entry) && !is_outdated) {
        entry->is_loose = true;
        return FLOW_DONE;
    }
    if (entry != NULL && !is_outdated && operation->action == FLOW_INSERT &&
        (is_open(entry) || is_same)) {
        return FLOW_CLASHES;
    }
    if (entry != NULL) {
        entry->expires_ms = 0;
    }
    TRACE("    %s inserts the flow of #%u", running->node->name, flow->client_port);
    world_count("connections: flows inserted");
    entry = add(running->node, clients_find(flow->client_port), get_source(flow),
                MAX(flow->tcp_state, TCP_CONNTRACK_ESTABLISHED));
    note_known(running->node, entry);
    entry->closer = entry->connection->closer;
    entry->is_loose = true;
    entry->expires_ms = world.now_ms + flow->left_s * UINT64_C(1000);
    return FLOW_DONE;
}

int flow_batch_run(struct mnl_socket *socket, struct flow_operation *operations,
                   size_t n_operations, struct error *error)
{
    for (struct flow_operation *i = operations; i < operations + n_operations; i++) {
        struct entry *entry = find(running->node, clients_find(i->flow.client_port));

        i->result = entry == NULL ? FLOW_MISSING : FLOW_DONE;
        if (i->action == FLOW_INSERT || i->action == FLOW_REPLACE) {
            i->result = (uint8_t)insert(entry, i);
        } else if (entry != NULL && i->action == FLOW_LOOK_UP) {
            i->flow = describe(entry);
        } else if (entry != NULL && i->action == FLOW_DELETE) {
            TRACE("    %s deletes the flow of #%u", running->node->name, i->flow.client_port);
            entry->expires_ms = 0;
        } else if (entry != NULL && i->action == FLOW_LOOSEN) {
            entry->is_loose = true;
        } else if (entry != NULL) {
            assert(i->action == FLOW_SET_TIMEOUT);
            entry->expires_ms = world.now_ms + i->flow.left_s * UINT64_C(1000);
        }
    }
    return ERROR_NONE;
}

void resets_flush(struct buffer *flows, enum reset_ends ends)
{
    const struct flow *all = (const void *)flows->data;

    for (size_t i = 0; i < flows->size / sizeof *all; i++) {
        struct connection *connection = clients_find(all[i].client_port);

        if (ends == RESET_PROBE || ends == RESET_CLIENT || ends == RESET_BOTH) {
            clients_deliver(running->node, connection, SIDE_CLIENT, SEGMENT_STRAY, NULL);
        }
        /* A SYN has the effect of any stray segment. */
        if (ends != RESET_PROBE && ends != RESET_CLIENT) {
            clients_deliver(running->node, connection, SIDE_BACKEND, SEGMENT_STRAY,
                            get_source(&all[i]));
        }
    }
    buffer_close(flows);
}

int flow_hints_open(struct flow_hints **ret_hints, struct error *error)
{
    own()->hints_read_ms = 0;
    *ret_hints = NULL;
    return ERROR_NONE;
}

void flow_hints_close(struct flow_hints *hints)
{
}

/* True: a hint names ENTRY now. */
static bool take_hint(struct entry *entry, bool includes_young)
{
    const uint64_t age_ms = world.now_ms - entry->young_ms;
    bool is_named = entry->has_changed;

    entry->has_changed = false;
    if (entry->young_ms != 0 &&
        (age_ms >= FLOW_HINTS_KEPT_MS || entry->state >= TCP_CONNTRACK_LAST_ACK)) {
        entry->young_ms = 0;
        is_named |= entry->was_named;
    } else if (entry->young_ms != 0 &&
               (includes_young || (age_ms >= FLOW_HINTS_AGE_MS && !entry->was_named))) {
        entry->was_named = is_named = true;
    }
    return is_named;
}

int flow_hints_read(struct flow_hints *hints, bool includes_young, struct buffer *keys,
                    bool *ret_is_complete, struct error *error)
{
    struct table *table = own();

    if (!table->has_rules || world.now_ms >= table->hints_read_ms + HINTS_PAUSE_MS) {
        table->hints_gap_ms = world.now_ms;
    }
    table->hints_read_ms = world.now_ms;
    *ret_is_complete =
        world.now_ms > table->hints_gap_ms + (includes_young ? FLOW_HINTS_KEPT_MS : 0);
    FOR_ENTRIES(entry, running->node)
    {
        if (exists(entry) && take_hint(entry, includes_young)) {
            const struct flow flow = describe(entry);

            buffer_append(keys, &flow, sizeof flow);
        }
    }
    return ERROR_NONE;
}
