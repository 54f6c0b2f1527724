#include "test/simulation/failover/wire.h"

#include "test/simulation/failover/clients.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/relay.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/store.h"
#include "traffic/link/frame_socket.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define QUEUED_MAX    256 /* Frames that wait for a daemon, for each socket. */
#define IN_FLIGHT_MAX 8192
#define LATE_MS_MAX   1500

struct flight {
    struct queue link;
    uint64_t due_ms;
    const struct port *from;
    struct frame frame;
};

struct socket {
    struct received_frame frames[QUEUED_MAX];
    unsigned n_read;
    unsigned n_written;
    bool has_dropped;
};

struct wire wires[LINKS_MAX];

static struct socket sockets[NODES_MAX][N_FRAME_SOCKETS];
static struct flight pool[IN_FLIGHT_MAX];
static size_t n_pooled;
static struct queue flights; /* Ordered by time. */
static struct queue unused;
static bool routers_chatter;

static struct host make_host(const char *name, unsigned number, unsigned link, unsigned at_switch)
{
    return (struct host){.name = name,
                         .number = number,
                         .port = {.link = link,
                                  .at_switch = at_switch,
                                  .mac = {{2, 1, 0, 0, (uint8_t)link, (uint8_t)number}}}};
}

void wire_reset(void)
{
    n_pooled = 0;
    queue_init(&flights);
    queue_init(&unused);
    routers_chatter = random_percent(50);
    for (unsigned link = 0; link < world.n_links; link++) {
        wires[link] =
            (struct wire){.hosts = {make_host("the router", HOST_ROUTER, link, 0),
                                    make_host("the backends", HOST_BACKEND, link, 0),
                                    make_host("a client", HOST_CLIENT, link, 1)},
                          .n_hosts = world.has_two_switches && random_percent(50) ? 3 : 2};
        FOR_NODES(node) {
            struct port *port = wire_port(node, link);

            *port = (struct port){.link = link,
                                  .at_switch = world.has_two_switches && random_percent(50)};
            port->mac = (struct mac){
                {2, 0, 0, (uint8_t)random_below(256), (uint8_t)link, (uint8_t)(node->index + 1)}};
            if (world.has_two_switches) {
                TRACE("eth%u of %s is at switch %u", link, node->name, port->at_switch);
            }
        }
    }
}

bool wire_carries(const struct port *from, const struct port *to)
{
    return !from->is_unplugged && !from->drops_sent && !to->is_unplugged && !to->drops_received &&
           (from->at_switch == to->at_switch || !wires[from->link].is_cut_from[from->at_switch]);
}

bool wire_connects(const struct port *a, const struct port *b)
{
    return wire_carries(a, b) && wire_carries(b, a);
}

bool wire_resolves(const struct node *node, const struct host *host)
{
    return !host->ignores[node->index] &&
           wire_connects(wire_port(node, host->port.link), &host->port);
}

static struct flight *flight_of(struct queue *link)
{
    return queue_object(link, struct flight, link);
}

static void launch(const struct port *from, const struct frame *frame, unsigned delay_ms)
{
    struct queue *earlier = flights.previous;
    struct flight *flight;

    assert(!queue_empty(&unused) || n_pooled < IN_FLIGHT_MAX);
    flight = queue_empty(&unused) ? &pool[n_pooled++] : flight_of(queue_pop(&unused));
    *flight = (struct flight){.due_ms = world.now_ms + delay_ms, .from = from, .frame = *frame};
    while (earlier != &flights && flight_of(earlier)->due_ms > flight->due_ms) {
        earlier = earlier->previous;
    }
    queue_push(earlier->next, &flight->link);
}

static void transmit(const struct port *from, const struct frame *frame)
{
    const struct wire *wire = &wires[from->link];

    launch(from, frame, random_percent(wire->late_percent) ? 1 + random_below(LATE_MS_MAX) : 1);
    if (random_percent(wire->repeated_percent)) {
        launch(from, frame, 1 + random_below(LATE_MS_MAX));
    }
}

static bool is_request(const struct frame *frame)
{
    return !frame->is_private && frame->kind <= FRAME_PROBE;
}

static void answer(const struct port *port, const struct frame *request)
{
    const struct frame frame = frame_answer(request, &port->mac);

    transmit(port, &frame);
}

void wire_announce(const struct node *machine, const struct address *address)
{
    const struct port *port = wire_port(machine, address->link);

    transmit(port,
             &(struct frame){.kind = FRAME_CLAIM, .address = address->ip, .sender = port->mac});
}

static void answer_echo(const struct port *port, const struct frame *request)
{
    transmit(port, &(struct frame){.kind = FRAME_ECHO_REPLY,
                                   .address = request->address,
                                   .is_unicast = true,
                                   .receiver = request->sender});
}

static void enqueue(struct node *node, enum socket_kind kind, int interface,
                    const struct frame *frame)
{
    struct socket *socket = &sockets[node->index][kind];

    if (!node->lbtrafficd.runs) {
        return;
    }
    if (socket->n_written - socket->n_read == QUEUED_MAX) {
        socket->has_dropped = true;
        return;
    }
    socket->frames[socket->n_written++ % QUEUED_MAX] = (struct received_frame){interface, *frame};
    process_set_readable(&node->lbtrafficd, FD_FIRST + (int)kind);
}

static bool is_address_of(const struct ip *ip, unsigned link, unsigned number)
{
    const struct ip own = world_ip((enum network_id)link, ip->family, number);

    return ip_compare(ip, &own) == 0;
}

static bool has_address(const struct host *host, const struct ip *ip)
{
    return is_address_of(ip, host->port.link, host->number) ||
           (host->number == HOST_BACKEND && is_address_of(ip, host->port.link, HOST_BACKEND + 1));
}

const struct host *wire_find_host(unsigned link, const struct ip *ip)
{
    for (unsigned i = 0; i < wires[link].n_hosts; i++) {
        if (has_address(&wires[link].hosts[i], ip)) {
            return &wires[link].hosts[i];
        }
    }
    return NULL;
}

static bool ignores(const struct host *host, const struct port *from)
{
    FOR_NODES(node) {
        if (from == wire_port(node, from->link)) {
            return host->ignores[node->index];
        }
    }
    return false;
}

static void pass_to_node(struct node *node, const struct port *port, const struct frame *frame)
{
    const struct address *address = world_find_address(&frame->address);
    bool is_ipv4 = frame->address.family == 4;

    if (frame->kind == FRAME_CLAIM && !frame->is_private && address != NULL) {
        relay_note_claim(node, address);
    }
    if (frame->kind == FRAME_ECHO_REPLY) {
        enqueue(node, is_ipv4 ? SOCKET_ECHO_IPV4 : SOCKET_ECHO_IPV6, 0, frame);
    } else if (frame->kind == FRAME_ECHO_REQUEST) {
        if (!node->is_stalled && address != NULL && kernel_serves(node, address)) {
            answer_echo(port, frame);
        }
    } else {
        enqueue(node,
                frame->is_private ? SOCKET_PRIVATE
                : is_ipv4         ? SOCKET_ARP
                                  : SOCKET_ND,
                wire_interface(port->link), frame);
        if (is_request(frame) && !node->is_stalled &&
            (address != NULL
                 ? kernel_answers_for(node, address)
                 : is_address_of(&frame->address, port->link, HOST_NODE + node->index))) {
            answer(port, frame);
        }
    }
}

static void pass_to_host(struct host *host, const struct port *from, const struct frame *frame)
{
    const struct address *address = world_find_address(&frame->address);
    unsigned link = host->port.link;

    if (is_request(frame) && has_address(host, &frame->address) && !ignores(host, from)) {
        answer(&host->port, frame);
    } else if (frame->kind == FRAME_CLAIM && !frame->is_private && address != NULL) {
        const struct node *node = &world.nodes[from - wires[link].ports];

        if (host->entries[address->index] != node && host->number != HOST_BACKEND) {
            TRACE("%s sends %s to %s", host->name, address->text, node->name);
            clients_hurry(address);
        }
        host->entries[address->index] = node;
    }
}

static bool arrives(const struct flight *flight, const struct port *to)
{
    return to != flight->from &&
           (!flight->frame.is_unicast || mac_equal(&flight->frame.receiver, &to->mac)) &&
           wire_carries(flight->from, to) && !random_percent(wires[to->link].lost_percent);
}

/* The kernel of OWNER answers for the addresses of the other program. */
static void pass_to_owner(const struct node *owner, const struct flight *flight)
{
    const struct port *port = wire_port(owner, flight->from->link);
    const struct frame *frame = &flight->frame;

    if (owner->is_stalled || world_find_address(&frame->address) == NULL ||
        !arrives(flight, port)) {
        return;
    }
    if (frame->kind == FRAME_ECHO_REQUEST) {
        answer_echo(port, frame);
    } else if (is_request(frame)) {
        answer(port, frame);
    }
}

uint64_t wire_due_ms(void)
{
    return queue_empty(&flights) ? NEVER : flight_of(flights.next)->due_ms;
}

static void note_arrival(struct port *port, const struct flight *flight)
{
    const struct frame *frame = &flight->frame;
    const bool is_contest =
        frame->kind == FRAME_CHALLENGE || (frame->kind == FRAME_CLAIM && !frame->is_unicast);
    const struct address *address = is_contest ? world_find_address(&frame->address) : NULL;

    if (frame->is_private) {
        port->heard_ms[flight->from - wires[port->link].ports] = world.now_ms;
    }
    if (address != NULL) {
        port->contested_ms[address->index] = world.now_ms;
    }
}

void wire_deliver(void)
{
    while (wire_due_ms() <= world.now_ms) {
        struct flight *flight = flight_of(queue_pop(&flights));
        struct wire *wire = &wires[flight->from->link];

        FOR_NODES(node) {
            if (node->has_power && arrives(flight, &wire->ports[node->index])) {
                pass_to_node(node, &wire->ports[node->index], &flight->frame);
                note_arrival(&wire->ports[node->index], flight);
            }
        }
        if (staging_get_owner() != NULL) {
            pass_to_owner(staging_get_owner(), flight);
        }
        for (size_t i = 0; i < wire->n_hosts && !flight->frame.is_private; i++) {
            if (arrives(flight, &wire->hosts[i].port)) {
                pass_to_host(&wire->hosts[i], flight->from, &flight->frame);
            }
        }
        queue_push(&unused, &flight->link);
    }
}

static void ask(const struct host *host, const struct ip *ip)
{
    transmit(&host->port, &(struct frame){.kind = FRAME_REQUEST,
                                          .address = *ip,
                                          .asker = world_ip((enum network_id)host->port.link,
                                                            ip->family, host->number),
                                          .sender = host->port.mac});
}

void wire_ask(void)
{
    FOR_ADDRESSES(address) {
        struct wire *wire = &wires[address->link];

        for (size_t i = 0; i < wire->n_hosts && address->network != NETWORK_BGP; i++) {
            if (wire->hosts[i].entries[address->index] != NULL || !store_record(address)->exists) {
                continue;
            }
            if (world_is_quiet(address->link)) {
                wire->hosts[i].entries[address->index] = &world.nodes[0];
            } else {
                ask(&wire->hosts[i], &address->ip);
            }
        }
    }
    /* Nodes learn their neighbours from such requests. */
    for (unsigned link = 0; link < world.n_links && routers_chatter; link++) {
        const struct ip backend = world_ip((enum network_id)link, 4, HOST_BACKEND);

        if (!world_is_quiet(link) && random_percent(30)) {
            ask(&wires[link].hosts[random_below(wires[link].n_hosts)], &backend);
        }
    }
}

static struct socket *socket_of(int fd)
{
    return &sockets[running->node->index][fd - FD_FIRST];
}

int frame_socket_open(enum socket_kind kind, int *ret_fd, struct error *error)
{
    struct socket *socket;

    (void)error;
    *ret_fd = FD_FIRST + (int)kind;
    socket = socket_of(*ret_fd);
    socket->n_read = socket->n_written = 0;
    socket->has_dropped = false;
    return ERROR_NONE;
}

int frame_socket_receive(int fd, struct frame_batch *ret_batch, struct error *error)
{
    struct socket *socket = socket_of(fd);

    (void)error;
    ret_batch->n_frames = 0;
    while (ret_batch->n_frames < FRAME_SOCKET_BATCH && socket->n_read != socket->n_written) {
        ret_batch->frames[ret_batch->n_frames++] = socket->frames[socket->n_read++ % QUEUED_MAX];
    }
    ret_batch->is_last = socket->n_read == socket->n_written;
    return ERROR_NONE;
}

bool frame_socket_has_dropped(int fd)
{
    bool has_dropped = socket_of(fd)->has_dropped;

    socket_of(fd)->has_dropped = false;
    return has_dropped;
}

/* Pings, hellos and their answers would hide the rest. */
static void trace_frame(const struct frame *frame)
{
    static const char *const names[] = {
        [FRAME_CHALLENGE] = "challenge", [FRAME_PROBE] = "probe",        [FRAME_CLAIM] = "claim",
        [FRAME_BLOCKED] = "blocked",     [FRAME_HANDOVER] = "hand-over", [FRAME_ECHO_REPLY] = NULL};
    char address[IP_TEXT_SIZE];

    if (names[frame->kind] == NULL || (frame->is_private && frame->is_unicast)) {
        return;
    }
    ip_format(&frame->address, address);
    if (frame->is_private) {
        TRACE("    %s -> all: private %s %s, priority %d", running->node->name, names[frame->kind],
              address, (int)frame->priority);
    } else {
        TRACE("    %s -> %s: %s %s", running->node->name, frame->is_unicast ? "one" : "all",
              names[frame->kind], address);
    }
}

int frame_socket_send(int fd, int interface, const struct frame *frame, struct error *error)
{
    const struct port *port = wire_port(running->node, wire_link(interface));
    uint8_t bytes[FRAME_SIZE_MAX];
    struct frame parsed = *frame;

    (void)fd;
    if (port->is_unplugged || !running->runs) {
        return error_set(error, ERROR_UNAVAILABLE, "The interface is down");
    }
    if (frame->kind != FRAME_ECHO_REQUEST &&
        !frame_parse(bytes, frame_write(frame, bytes), &parsed)) {
        world_fail("crash: %s has sent an invalid frame", running->node->name);
    }
    if (frame->kind == FRAME_ECHO_REQUEST && world_find_address(&frame->address) == NULL) {
        return ERROR_NONE; /* The routers drop pings. */
    }
    if (world.traces_frames) {
        trace_frame(frame);
    }
    transmit(port, &parsed);
    return ERROR_NONE;
}
