#include "test/simulation/failover/clients.h"

#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/conntrack.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/survival.h"
#include "test/torture/rng.h"

#include <assert.h>
#include <sys/param.h>

#define CONNECTIONS_MAX 4096 /* In a run. */
#define WATCHED_MAX     24
#define PACKETS_MAX     1024
#define PORT_FIRST      10000

#define OPENING_PAUSE_MS 1500 /* At most. */
#define TALKING_PAUSE_MS 800
#define HURRIED_MS       12

/* An end repeats a segment after this time, and then doubles it. It never gives up on data. */
#define HANDSHAKE_REPEAT_MS 1000
#define REPEAT_MS           200
#define DOUBLINGS_MAX       4
#define HANDSHAKE_TRIES     3
#define FIN_TRIES           7

/* On its way from an end to a node, which takes a millisecond. */
struct packet {
    uint64_t due_ms;
    struct connection *connection;
    enum side side;
    enum segment segment;
    const struct node *source;
    const struct node *node;
};

struct queue clients_watched;

static struct rng rng;
static struct connection connections[CONNECTIONS_MAX];
static unsigned n_connections;
static unsigned n_watched;
static struct packet packets[PACKETS_MAX];
static unsigned n_sent;
static unsigned n_arrived;
static uint64_t opening_ms;
static const struct address *hurried; /* The next connection goes there. NULL: anywhere. */
static uint64_t due_ms;               /* No end is due before this time. */

unsigned clients_random_below(unsigned n)
{
    return rng_below(&rng, n);
}

static bool is_likely(unsigned percent)
{
    return percent > 0 && clients_random_below(100) < percent;
}

static bool has_connections(const struct address *address)
{
    return world.has_connections && !address->is_floating && address->network != NETWORK_BGP;
}

void clients_reset(void)
{
    rng_init(&rng, world.seed, 1);
    queue_init(&clients_watched);
    n_connections = n_watched = n_sent = n_arrived = 0;
    hurried = NULL;
    due_ms = opening_ms = world.has_connections ? world.now_ms : NEVER;
    for (struct address *i = world.addresses; i < world.addresses + world.n_addresses; i++) {
        i->has_node_source = has_connections(i) && is_likely(10);
        i->has_no_copies = has_connections(i) && is_likely(10);
        if (i->has_node_source || i->has_no_copies) {
            TRACE("%s:%s%s", i->text, i->has_node_source ? " traffic.source=node" : "",
                  i->has_no_copies ? " traffic.keep_connections=false" : "");
        }
    }
}

struct connection *clients_find(uint16_t port)
{
    assert(port >= PORT_FIRST && port < PORT_FIRST + n_connections);
    return &connections[port - PORT_FIRST];
}

static void unwatch(struct connection *connection)
{
    n_watched -= !queue_empty(&connection->link);
    queue_remove(&connection->link);
}

void clients_abandon(struct connection *connection)
{
    connection->is_abandoned = true;
    unwatch(connection);
}

void clients_abandon_all(const struct address *address)
{
    for (struct connection *i = connections; i < connections + n_connections; i++) {
        if (i->address == address) {
            clients_abandon(i);
        }
    }
}

/* -- Packets --------------------------------------------------------------- */

static bool passes(const struct node *node, const struct end *end, bool is_to_node)
{
    const struct port *port = wire_port(node, end->host->port.link);

    return node->has_power && !node->is_stalled &&
           !(end->host->number == HOST_BACKEND && backends.is_filtered[node->index]) &&
           (is_to_node ? wire_carries(&end->host->port, port)
                       : wire_carries(port, &end->host->port)) &&
           !is_likely(wires[port->link].lost_percent);
}

static void trace_packet(const struct connection *connection, enum side side, enum segment segment,
                         const char *way, const struct node *node, bool is_lost)
{
    static const char *const names[] = {"SYN", "SYN-ACK", "ACK",   "data",
                                        "FIN", "reset",   "stray", "stray reset"};

    if (world.traces_frames) {
        TRACE("    #%u %s %s %s: %s%s", connection->port,
              side == SIDE_CLIENT ? "client" : "backend", way, node == NULL ? "nobody" : node->name,
              names[segment], is_lost ? ", lost" : "");
    }
}

/* These segments aren't repeated for ever. A lost ACK may be the one that a stray has asked for. */
static void note_loss(struct connection *connection, enum segment segment)
{
    if (segment == SEGMENT_ACK || segment >= SEGMENT_FIN) {
        connection->was_unreachable = true;
    }
}

static void send_from(struct connection *connection, enum side side, enum segment segment,
                      const struct node *source)
{
    const struct node *node =
        side == SIDE_BACKEND && source != NULL
            ? source
            : connection->ends[side].host->entries[connection->address->index];

    assert(n_sent - n_arrived < PACKETS_MAX);
    packets[n_sent++ % PACKETS_MAX] =
        (struct packet){world.now_ms + 1, connection, side, segment, source, node};
}

static void arrive(const struct packet *packet)
{
    struct connection *connection = packet->connection;
    const bool is_lost =
        packet->node == NULL || !passes(packet->node, &connection->ends[packet->side], true);

    trace_packet(connection, packet->side, packet->segment, "->", packet->node, is_lost);
    if (is_lost) {
        note_loss(connection, packet->segment);
    } else if (!connection->is_abandoned) {
        conntrack_receive(packet->node, connection, packet->side, packet->segment, packet->source);
    }
}

/* -- The ends -------------------------------------------------------------- */

static void schedule(struct end *end, uint64_t time_ms)
{
    end->due_ms = time_ms;
    due_ms = MIN(due_ms, time_ms);
}

/* The end has no segment without an answer. */
static void rest(struct connection *connection, enum side side)
{
    struct end *end = &connection->ends[side];
    const uint64_t talk_ms =
        end->talks ? world.now_ms + 1 + clients_random_below(TALKING_PAUSE_MS) : NEVER;

    end->state = END_OPEN;
    end->n_tries = 0;
    connection->is_accepted |= side == SIDE_BACKEND;
    schedule(end,
             MIN(talk_ms, side == connection->closer ? MAX(connection->closes_ms, world.now_ms + 1)
                                                     : NEVER));
}

static void close_end(struct connection *connection, enum side side)
{
    connection->ends[side].state = END_CLOSED;
    connection->ends[side].due_ms = NEVER;
    connection->is_ending |= side == SIDE_CLIENT || connection->opened_ms != 0;
}

/* Sends the next segment of the end, or repeats its last one. */
static void act(struct connection *connection, enum side side)
{
    struct end *end = &connection->ends[side];
    enum segment segment = SEGMENT_DATA;

    if (end->state == END_OPEN && end->n_tries == 0 && side == connection->closer &&
        world.now_ms >= connection->closes_ms) {
        end->state = END_CLOSING;
        connection->is_ending = true;
    }
    if (end->state != END_OPEN) {
        segment = end->state == END_CLOSING ? SEGMENT_FIN
                  : side == SIDE_CLIENT     ? SEGMENT_SYN
                                            : SEGMENT_SYN_ACK;
        if (end->n_tries == (end->state == END_CLOSING ? FIN_TRIES : HANDSHAKE_TRIES)) {
            close_end(connection, side);
            return;
        }
    }
    send_from(connection, side, segment, connection->source);
    schedule(end,
             world.now_ms + ((uint64_t)(end->state == END_OPENING ? HANDSHAKE_REPEAT_MS : REPEAT_MS)
                             << MIN(end->n_tries, DOUBLINGS_MAX)));
    end->n_tries++;
}

static void accept_syn(struct connection *connection, const struct node *source)
{
    struct end *end = &connection->ends[SIDE_BACKEND];

    if (connection->opened_ms == 0 && !connection->is_ending) {
        connection->source = source;
        end->state = END_OPENING;
        end->n_tries = 0;
        act(connection, SIDE_BACKEND);
    }
}

/* Takes a SEGMENT that belongs to the connection of the end, which isn't closed. */
static void take(const struct node *node, struct connection *connection, enum side side,
                 enum segment segment)
{
    struct end *end = &connection->ends[side];

    if (segment == SEGMENT_RESET) {
        if (connection->opened_ms != 0 && !connection->is_ending) {
            survival_judge_loss(connection, node);
        }
        close_end(connection, side);
    } else if (end->state == END_OPENING && side == SIDE_CLIENT) {
        if (segment == SEGMENT_SYN_ACK) {
            world_count("connections: opened");
            connection->opened_ms = connection->intact_ms = world.now_ms;
            send_from(connection, side, SEGMENT_ACK, NULL);
            rest(connection, side);
        }
    } else if (segment == SEGMENT_FIN && end->state == END_CLOSING && side == connection->closer) {
        send_from(connection, side, SEGMENT_ACK, connection->source);
        close_end(connection, side);
    } else if (segment == SEGMENT_FIN) {
        end->state = END_CLOSING;
        end->n_tries = 0;
        act(connection, side);
    } else if (segment != SEGMENT_ACK) {
        send_from(connection, side, SEGMENT_ACK, connection->source);
        if (end->state == END_OPENING && segment == SEGMENT_DATA) {
            rest(connection, side);
        }
    } else if (end->state == END_CLOSING && side != connection->closer) {
        close_end(connection, side);
    } else if (end->state != END_CLOSING && end->n_tries > 0) {
        rest(connection, side);
    }
}

void clients_deliver(const struct node *node, struct connection *connection, enum side side,
                     enum segment segment, const struct node *source)
{
    const bool is_lost = !passes(node, &connection->ends[side], false);

    trace_packet(connection, side, segment, "<-", node, is_lost);
    if (is_lost) {
        note_loss(connection, segment);
        connection->lacks_syn_ack |= segment == SEGMENT_SYN_ACK;
    } else if (connection->is_abandoned || segment == SEGMENT_STRAY_RESET) {
        return;
    } else if (segment == SEGMENT_SYN) {
        accept_syn(connection, source);
    } else if (connection->ends[side].state != END_CLOSED &&
               (side == SIDE_CLIENT || source == connection->source)) {
        take(node, connection, side, segment);
    } else if (segment != SEGMENT_RESET) {
        send_from(connection, side, segment == SEGMENT_STRAY ? SEGMENT_STRAY_RESET : SEGMENT_RESET,
                  source);
    }
}

/* -- New connections ------------------------------------------------------- */

static void open_connection(const struct address *address)
{
    static const unsigned lifetimes_ms[] = {50, 1000, 1000, 8000, 8000, 60000, 60000};
    const struct wire *wire = &wires[address->link];
    struct connection *connection = &connections[n_connections];
    const unsigned talker = clients_random_below(4);
    const unsigned lifetime_ms =
        lifetimes_ms[clients_random_below(sizeof lifetimes_ms / sizeof *lifetimes_ms)];

    *connection = (struct connection){.port = (uint16_t)(PORT_FIRST + n_connections++),
                                      .address = address,
                                      .began_ms = world.now_ms,
                                      .intact_ms = world.now_ms};
    connection->closes_ms = world.now_ms + clients_random_below(lifetime_ms);
    connection->closer = is_likely(70) ? SIDE_CLIENT : SIDE_BACKEND;
    connection->ends[SIDE_CLIENT] =
        (struct end){.host = &wire->hosts[wire->n_hosts > 2 && is_likely(50) ? 2 : 0],
                     .state = END_OPENING,
                     .talks = talker == SIDE_CLIENT};
    connection->ends[SIDE_BACKEND] =
        (struct end){.host = &wire->hosts[1], .talks = talker == SIDE_BACKEND, .due_ms = NEVER};
    queue_push(&clients_watched, &connection->link);
    n_watched++;
    act(connection, SIDE_CLIENT);
}

static void open_next(void)
{
    const struct address *address =
        hurried != NULL ? hurried : &world.addresses[clients_random_below(world.n_addresses)];

    hurried = NULL;
    opening_ms = world.now_ms + 1 + clients_random_below(OPENING_PAUSE_MS);
    if (has_connections(address) && store_record(address)->exists && n_watched < WATCHED_MAX &&
        n_connections < CONNECTIONS_MAX) {
        open_connection(address);
    }
}

void clients_hurry(const struct address *address)
{
    if (!has_connections(address)) {
        return;
    }
    hurried = address;
    opening_ms = world.now_ms + 1 + clients_random_below(HURRIED_MS);
    due_ms = MIN(due_ms, opening_ms);
    QUEUE_FOR_EACH(struct connection, connection, &clients_watched, link) {
        for (enum side side = 0; side < N_SIDES && connection->address == address; side++) {
            struct end *end = &connection->ends[side];

            if (end->state == END_OPEN && end->n_tries == 0 && end->due_ms != NEVER &&
                is_likely(end->talks ? 50 : 5)) {
                connection->closes_ms = end->talks ? connection->closes_ms : world.now_ms;
                schedule(end, world.now_ms + 1 + clients_random_below(HURRIED_MS));
            }
        }
    }
}

uint64_t clients_due_ms(void)
{
    return n_arrived == n_sent ? due_ms : MIN(due_ms, packets[n_arrived % PACKETS_MAX].due_ms);
}

void clients_run(void)
{
    while (n_arrived != n_sent && packets[n_arrived % PACKETS_MAX].due_ms <= world.now_ms) {
        const struct packet packet = packets[n_arrived++ % PACKETS_MAX];

        arrive(&packet);
    }
    if (world.now_ms < due_ms) {
        return;
    }
    if (world.now_ms >= opening_ms) {
        open_next();
    }
    due_ms = opening_ms;
    QUEUE_FOR_EACH_SAFE(struct connection, connection, &clients_watched, link) {
        for (enum side side = 0; side < N_SIDES; side++) {
            if (connection->ends[side].due_ms <= world.now_ms) {
                act(connection, side);
            }
            due_ms = MIN(due_ms, connection->ends[side].due_ms);
        }
        if (connection->ends[SIDE_CLIENT].state == END_CLOSED &&
            connection->ends[SIDE_BACKEND].state == END_CLOSED) {
            unwatch(connection);
        }
    }
}
