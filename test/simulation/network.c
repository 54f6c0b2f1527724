#include "test/simulation/network.h"

#include "test/simulation/entry.h"
#include "test/simulation/memory.h"
#include "test/simulation/process.h"

#include <string.h>

/* A message on its way. It lives in the receiver's heap, as it would in a socket. */
struct packet {
    const struct node *sender;
    struct raft_message message; /* Its pointers are invalid. */
    uint64_t state;              /* Of a snapshot. */
    struct entry entries[];      /* The entries, or the configuration of a snapshot. */
};

struct send {
    struct raft_io_send *request;
    raft_io_send_cb done;
    int status;
};

static struct {
    unsigned cuts[NODES_MAX];                  /* By sender: a bit for each receiver. */
    uint64_t arrival_ms[NODES_MAX][NODES_MAX]; /* Of the last message that keeps the order. */
    unsigned latency_ms_max;
    unsigned lost_percent;
    unsigned delayed_percent;
    unsigned duplicated_percent;
} network;

void network_reset(void)
{
    memset(&network, 0, sizeof network);
    network.latency_ms_max = RANDOM_OF(2, 2, 5, 20);
    network.lost_percent = RANDOM_OF(0, 0, 0, 2, 15);
    network.delayed_percent = RANDOM_OF(0, 0, 0, 2, 15);
    network.duplicated_percent = RANDOM_OF(0, 0, 0, 5);
}

void network_cut(unsigned from, unsigned to)
{
    for (unsigned i = 0; i < world.n_nodes; i++) {
        for (unsigned j = 0; (from >> i & 1) != 0 && j < world.n_nodes; j++) {
            if (i != j && (to >> j & 1) != 0) {
                network.cuts[i] |= 1U << j;
                TRACE(&world.nodes[i], "can't send to %llu", (raft_id)world.nodes[j].id);
            }
        }
    }
}

void network_connect_all(void)
{
    TRACE(NULL, "all links work");
    memset(network.cuts, 0, sizeof network.cuts);
}

static bool is_cut(const struct node *from, const struct node *to)
{
    return (network.cuts[from->slot] >> to->slot & 1) != 0;
}

bool network_reaches(const struct node *a, const struct node *b)
{
    return b->process != NULL && !is_cut(a, b) && !is_cut(b, a);
}

static void trace_message(const struct node *node, const struct raft_message *message)
{
    const struct raft_append_entries *append = &message->append_entries;
    raft_id from = message->server_id;

    switch (message->type) {
    case RAFT_APPEND_ENTRIES:
        TRACE(node, "gets from %llu, term %llu: %u entries after %llu^%llu, commit %llu", from,
              append->term, append->n_entries, append->prev_log_index, append->prev_log_term,
              append->leader_commit);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        /* In a rejection cowsql may leave the last index unset. */
        if (message->append_entries_result.rejected != 0) {
            TRACE(node, "gets from %llu, term %llu: rejected %llu", from,
                  message->append_entries_result.term, message->append_entries_result.rejected);
        } else {
            TRACE(node, "gets from %llu, term %llu: stored %llu", from,
                  message->append_entries_result.term,
                  message->append_entries_result.last_log_index);
        }
        break;
    case RAFT_REQUEST_VOTE:
        TRACE(node, "gets from %llu, term %llu: request for a %s", from, message->request_vote.term,
              message->request_vote.pre_vote ? "pre-vote" : "vote");
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        TRACE(node, "gets from %llu, term %llu: %s %s", from, message->request_vote_result.term,
              message->request_vote_result.pre_vote ? "pre-vote" : "vote",
              message->request_vote_result.vote_granted ? "granted" : "refused");
        break;
    case RAFT_INSTALL_SNAPSHOT:
        TRACE(node, "gets from %llu, term %llu: snapshot %llu^%llu", from,
              message->install_snapshot.term, message->install_snapshot.last_index,
              message->install_snapshot.last_term);
        break;
    default:
        TRACE(node, "gets from %llu: transfer of leadership", from);
    }
}

static void on_arrival(struct node *node, void *data)
{
    struct packet *packet = data;
    struct raft_message *message = &packet->message;

    if (!is_cut(packet->sender, node)) {
        world.counts[COUNT_ONE_WAY] += is_cut(node, packet->sender);
        message->server_address = process_address(message->server_id);
        if (message->type == RAFT_APPEND_ENTRIES) {
            message->append_entries.entries =
                entry_unpack(packet->entries, message->append_entries.n_entries);
        } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
            message->install_snapshot.conf = entry_unpack_configuration(packet->entries[0]);
            message->install_snapshot.data = entry_unpack_word(packet->state);
        }
        trace_message(node, message);
        node->process->receive(&node->process->io, message);
    }
    raft_free(packet);
}

static void transmit(const struct node *from, struct node *to, const struct raft_message *message,
                     uint64_t delay_ms)
{
    size_t n_entries = message->type == RAFT_APPEND_ENTRIES
                           ? message->append_entries.n_entries
                           : message->type == RAFT_INSTALL_SNAPSHOT;
    struct packet *packet = memory_allocate(to, sizeof *packet + n_entries * sizeof(struct entry));

    packet->sender = from;
    packet->message = *message;
    packet->message.server_id = from->id;
    /* The receiver derives the version from the size of a message, and dqlite doesn't set it. */
    if (message->type == RAFT_REQUEST_VOTE) {
        packet->message.request_vote.version = 2;
    } else if (message->type == RAFT_APPEND_ENTRIES) {
        entry_pack(message->append_entries.entries, n_entries, packet->entries);
    } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
        packet->entries[0] = entry_pack_configuration(&message->install_snapshot.conf);
        packet->state = entry_pack_word(&message->install_snapshot.data);
    }
    world_schedule(delay_ms, to, on_arrival, packet);
}

static bool happens(unsigned percent, enum count count)
{
    bool does = !world.is_healed && random_percent(percent);

    world.counts[count] += does;
    return does;
}

static uint64_t choose_delay_ms(const struct node *from, const struct node *to)
{
    uint64_t *last_ms = &network.arrival_ms[from->slot][to->slot];
    uint64_t arrival_ms = world.now_ms + 1 + random_below(network.latency_ms_max);

    if (happens(network.delayed_percent, COUNT_DELAYED)) {
        return random_below(4 * ELECTION_MS);
    }
    if (*last_ms < arrival_ms) {
        *last_ms = arrival_ms;
    }
    return *last_ms - world.now_ms;
}

static void on_sent(struct node *node, void *data)
{
    struct send *send = data;

    (void)node;
    send->done(send->request, send->status);
    raft_free(send);
}

static int io_send(struct raft_io *io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb done)
{
    struct node *from = io->impl;
    struct node *to = world_find(message->server_id);
    struct send *send = raft_malloc(sizeof *send);
    unsigned done_ms = 0;

    *send = (struct send){.request = request, .done = done};
    if (to == NULL || to->process == NULL) {
        /* The engine holds the message, and so its entries, while it tries to connect. */
        send->status = RAFT_NOCONNECTION;
        done_ms = random_below(ELECTION_MS);
    } else if (!is_cut(from, to) && !happens(network.lost_percent, COUNT_LOST)) {
        transmit(from, to, message, choose_delay_ms(from, to));
        if (happens(network.duplicated_percent, COUNT_DUPLICATED)) {
            transmit(from, to, message, random_below(4 * ELECTION_MS));
        }
    }
    world_schedule(done_ms, from, on_sent, send);
    return 0;
}

void network_attach(struct raft_io *io)
{
    io->send = io_send;
}
