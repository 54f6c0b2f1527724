#include "traffic/clients/transfer_check.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/clients/transfer_history.h"
#include "traffic/clients/transfers.h"
#include "traffic/direct/direct.h"
#include "traffic/host/obstacles.h"
#include "traffic/kernel/nflog.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

#define PAUSE_MS 500

#define CONNECTIONS_MAX (TRANSFERS_RATE * TRANSFERS_FOLLOW_MS / 1000)

/* While the table of answered ports is full, a port is removed this long after it last served. */
#define SHORT_HISTORY_US UINT64_C(300000000)

/* An overflow of the NFLOG socket loses segments. New connections are skipped for this long. */
#define LOSS_PAUSE_US UINT64_C(1000000)

struct connection {
    struct hash_entry entry;
    struct transfer_key key;
    struct transfer_progress transfer;
    struct ip backend;
    uint32_t target; /* Identifies BACKEND's target on all nodes (answered_target_find()). */
    int64_t version; /* The record's version when the connection began. */
    bool is_routed;
    bool is_late; /* The connection is already in its port's history, as waiting or silent. */
};

static void end_connection(struct transfer_check *check, struct connection *connection)
{
    hash_table_remove(&check->connections, &connection->entry);
    free(connection);
}

static void end_connections(struct transfer_check *check)
{
    HASH_TABLE_FOR_EACH_SAFE(struct connection, each, &check->connections, entry) {
        end_connection(check, each);
    }
}

/* Returns the record of ADDRESS, or NULL if this check doesn't cover PORT at present. */
static const struct catalog_record *find_record(const struct transfer_check *check,
                                                const struct ip *address, uint16_t port)
{
    const struct vip *vip = vips_find(check->vips, address);
    const struct catalog_record *record = catalog_find(&check->vips->catalog, address, NULL);

    return vip != NULL && record != NULL && record->has_self_test && vip_attracts(vip) &&
                   !findings_explain(vip->findings, OWNER_TRANSFER_CHECK) &&
                   (!record->is_floating || record->client_ports == NULL ||
                    client_ports_have(record->client_ports, IPPROTO_TCP, port))
               ? record
               : NULL;
}

static struct ip find_direct_target(const struct plan *plan, uint16_t port, uint32_t id)
{
    size_t index;

    if (obstacles_find_port_index(plan, IPPROTO_TCP, port, &index) &&
        index < plan->service->n_ports) {
        for (size_t i = 0; i < plan->service->ports[index].n_targets; i++) {
            if (direct_target_id(&plan->service->ports[index].targets[i].address) == id) {
                return plan->service->ports[index].targets[i].address;
            }
        }
    }
    return (struct ip){0};
}

/* Returns the backend of the connection that FIRST opens, or a zeroed address if it is unknown. */
static struct ip find_backend(struct transfer_check *check, const struct followed_segment *first)
{
    const struct vip *vip = vips_find(check->vips, &first->key.address);
    struct error error = ERROR_INIT;
    struct ip backend = {0};
    uint32_t id = 0;
    bool has_failed;
    int rv;

    if (vip->health == NULL) {
        return backend;
    }
    rv = first->is_direct
             ? transfers_find_target_id(check->socket, &first->key, &id, &error)
             : transfers_find_backend(check->socket, IPPROTO_TCP, &first->key, &backend, &error);
    has_failed = rv != ERROR_NONE && rv != ERROR_NOT_FOUND;
    if (has_failed && !check->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out the backend of a connection",
                  LOG_TEXT("error", error.message));
    }
    check->has_failed = has_failed;
    return id != 0 ? find_direct_target(vip->plan, first->key.port, id) : backend;
}

static void begin_connection(struct transfer_check *check, const struct followed_segment *first)
{
    const struct catalog_record *record = find_record(check, &first->key.address, first->key.port);
    struct connection *connection;

    if (check->connections.n_entries >= CONNECTIONS_MAX ||
        check->now_us - check->lost_us < LOSS_PAUSE_US || record == NULL) {
        return;
    }
    connection = xcalloc(1, sizeof *connection);
    connection->key = first->key;
    connection->backend = find_backend(check, first);
    connection->target = answered_target_find(record, first->key.port, &connection->backend);
    connection->version = record->version;
    connection->is_routed = first->is_routed;
    transfer_progress_begin(&connection->transfer, &first->segment, !first->is_direct,
                            check->now_us);
    hash_table_add(&check->connections, &connection->entry, &connection->key,
                   sizeof connection->key);
}

static void take_segment(struct transfer_check *check, const struct followed_segment *followed)
{
    struct connection *connection = hash_table_object(
        hash_table_find(&check->connections, &followed->key, sizeof followed->key),
        struct connection, entry);

    if (connection == NULL && followed->is_first) {
        begin_connection(check, followed);
    } else if (connection != NULL) {
        transfer_progress_add(&connection->transfer, &followed->segment, check->now_us);
    }
}

static void take_message(void *data, const struct nlmsghdr *message)
{
    struct followed_segment followed;

    if (transfers_parse(message, &followed)) {
        take_segment(data, &followed);
    }
}

static void receive(struct transfer_check *check)
{
    check->now_us = clock_monotonic_us();
    if (!nflog_receive(check->listener, take_message, check)) {
        check->lost_us = check->now_us;
        end_connections(check);
    }
}

static void add_result(struct transfer_check *check, const struct connection *connection,
                       enum transfer_outcome outcome, int64_t version)
{
    const struct transfer_key *key = &connection->key;
    struct answered_port *port = answered_ports_find(check->ports, &key->address, key->port);

    if (port == NULL && (outcome == TRANSFER_SERVED || outcome == TRANSFER_LARGE_REPLY_LOST)) {
        port = answered_ports_add(check->ports, &key->address, key->port, version);
    }
    if (port != NULL && outcome == TRANSFER_SERVED) {
        answered_port_note_target(port, connection->target);
    }
    if (port != NULL) {
        const struct transfer_result result = {
            .outcome = outcome,
            .is_late = connection->is_late,
            .is_server_first = connection->transfer.is_server_first,
            .has_large_reply = transfer_progress_has_large_reply(&connection->transfer),
            .has_live_client = transfer_progress_has_live_client(&connection->transfer),
            .is_routed = connection->is_routed,
            .client = connection->key.client,
            .backend = connection->backend,
            .begun_us = connection->transfer.begun_us};

        transfer_history_add(&port->history, &result, check->now_us);
    }
}

/* Adds CONNECTION's outcome to its port's history, and frees CONNECTION once the outcome is final.
 * Frees it without an outcome if its target has left the record, or if the rules have stopped
 * logging it, as the missing segments would look lost. */
static void judge_connection(struct transfer_check *check, struct connection *connection)
{
    const struct catalog_record *record =
        find_record(check, &connection->key.address, connection->key.port);
    enum transfer_outcome outcome = transfer_progress_judge(&connection->transfer, check->now_us);
    bool waits = outcome == TRANSFER_WAITING || outcome == TRANSFER_SILENT;

    if (record == NULL ||
        (record->version != connection->version &&
         !answered_target_is_active(record, connection->key.port, connection->target)) ||
        check->now_us - connection->transfer.begun_us >= TRANSFERS_FOLLOW_MS * UINT64_C(1000)) {
        end_connection(check, connection);
        return;
    }
    if (outcome != TRANSFER_OPEN && !(waits && connection->is_late)) {
        add_result(check, connection, outcome, record->version);
    }
    connection->is_late |= waits;
    if (outcome != TRANSFER_OPEN && !waits) {
        end_connection(check, connection);
    }
}

static enum finding_code choose_code(const struct transfer_fault *fault)
{
    if (!fault->is_certain) {
        return CODE_CONNECTIONS_WITHOUT_ANSWER;
    }
    switch (fault->outcome) {
    case TRANSFER_REPLY_LOST:
        return CODE_REPLIES_UNACKNOWLEDGED;
    case TRANSFER_LARGE_REPLY_LOST:
        return CODE_LARGE_REPLIES_UNACKNOWLEDGED;
    case TRANSFER_REQUEST_LOST:
        return CODE_REQUESTS_UNACKNOWLEDGED;
    case TRANSFER_CLOSED:
        return CODE_CONNECTIONS_CLOSED_UNANSWERED;
    case TRANSFER_RESET:
    case TRANSFER_SILENT:
        return CODE_CONNECTIONS_INTERRUPTED;
    default:
        return CODE_REQUESTS_UNANSWERED;
    }
}

static void report(const struct vip *vip, const struct answered_port *port,
                   const struct transfer_fault *fault)
{
    char words[sizeof "TCP port 65535 at the backend " + IP_TEXT_SIZE];
    char backend[IP_TEXT_SIZE] = "";

    if (fault->backend.family != 0) {
        ip_format(&fault->backend, backend);
    }
    snprintf(words, sizeof words, "TCP port %u%s%s", (uint16_t)port->key.number,
             backend[0] != '\0' ? " at the backend " : "", backend);
    findings_set(vip->findings, OWNER_TRANSFER_CHECK, choose_code(fault),
                 FIELDS(.port = words, .client = &fault->client,
                        .details = fault->is_routed ? ". That concerns routed clients" : ""));
}

static bool is_obsolete(const struct transfer_check *check, const struct answered_port *port,
                        const struct catalog_record *record)
{
    const bool lacks_room = answered_ports_are_full(check->ports) && !port->has_finding;

    return record == NULL ||
           (record->version != port->version && !answered_port_fits(port, record)) ||
           transfer_history_get_age_us(&port->history, check->now_us) >=
               (lacks_room ? SHORT_HISTORY_US : TRANSFER_HISTORY_US);
}

/* Forgets PORT's failures if its record was edited, or this node doesn't check it any more. Clears
 * PORT's finding once the fault has ended. Frees PORT if it is obsolete. */
static void age_port(struct transfer_check *check, struct answered_port *port)
{
    const struct ip *address = &port->key.address;
    const struct catalog_record *record = catalog_find(&check->vips->catalog, address, NULL);
    const struct vip *vip = vips_find(check->vips, address);
    const bool is_over = is_obsolete(check, port, record);
    struct transfer_fault fault;

    if (!is_over && (record->version != port->version ||
                     find_record(check, address, (uint16_t)port->key.number) == NULL)) {
        transfer_history_forgive(&port->history, check->now_us);
        port->version = record->version;
    }
    if (port->has_finding &&
        (is_over || !transfer_history_find_fault(&port->history, check->now_us, &fault))) {
        if (vip != NULL) {
            findings_clear(vip->findings, OWNER_TRANSFER_CHECK);
        }
        port->has_finding = false;
    }
    if (is_over) {
        answered_ports_remove(check->ports, port);
    }
}

static void take_finding(struct transfer_check *check, struct answered_port *port)
{
    QUEUE_FOR_EACH(struct answered_port, each, &check->ports->turns, link) {
        each->has_finding &= ip_compare(&each->key.address, &port->key.address) != 0;
    }
    port->has_finding = true;
}

/* Sets the address's finding to PORT's fault. If another port already has that finding, PORT
 * replaces it only if PORT's fault is an error and the other is a warning. */
static void publish(struct transfer_check *check, struct answered_port *port)
{
    struct transfer_fault fault;

    if (transfer_history_find_fault(&port->history, check->now_us, &fault)) {
        const struct vip *vip = vips_find(check->vips, &port->key.address);
        const struct finding *finding = findings_get(vip->findings, FINDING_TRANSFERS);

        if (finding == NULL) {
            port->has_finding = true;
        } else if (fault.is_certain && finding->severity == FINDING_WARNING) {
            take_finding(check, port);
        }
        if (port->has_finding) {
            report(vip, port, &fault);
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct transfer_check *check = timer->data;

    receive(check); /* Read queued ACKs first, or a stall of the loop would look like a loss. */
    HASH_TABLE_FOR_EACH_SAFE(struct connection, each, &check->connections, entry) {
        judge_connection(check, each);
    }
    QUEUE_FOR_EACH_SAFE(struct answered_port, port, &check->ports->turns, link) {
        age_port(check, port);
    }
    QUEUE_FOR_EACH(struct answered_port, port, &check->ports->turns, link) {
        publish(check, port);
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct transfer_check *check = poll->data;

    (void)events;
    receive(check);
    if (status < 0) { /* libuv stops polling when the socket overflows. Start it again. */
        uv_poll_start(poll, UV_READABLE, on_readable);
    }
}

void transfer_check_start(struct transfer_check *check, uv_loop_t *loop, const struct vips *vips,
                          struct answered_ports *ports)
{
    struct error error = ERROR_INIT;
    int rv;

    *check = (struct transfer_check){0};
    rv = nfnetlink_open(&check->socket, &error);
    rv = rv != ERROR_NONE ? rv : transfers_listen(&check->listener, &error);
    if (rv == ERROR_NONE &&
        uv_poll_init(loop, &check->poll, mnl_socket_get_fd(check->listener)) != 0) {
        rv = error_set(&error, ERROR_IO, "The loop can't watch a netlink socket");
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't follow connections after their handshake. That needs the kernel's modules "
                  "nfnetlink_log, nft_log and nft_limit, and the NFLOG group 27746",
                  LOG_TEXT("error", error.message));
        nfnetlink_close(check->listener);
        nfnetlink_close(check->socket);
        return;
    }
    check->vips = vips;
    check->ports = ports;
    uv_timer_init(loop, &check->timer);
    check->timer.data = check;
    uv_timer_start(&check->timer, on_timer, PAUSE_MS, PAUSE_MS);
    check->poll.data = check;
    uv_poll_start(&check->poll, UV_READABLE, on_readable);
}

void transfer_check_stop(struct transfer_check *check)
{
    if (check->vips == NULL) {
        return;
    }
    end_connections(check);
    hash_table_close(&check->connections);
    check->vips = NULL;
    uv_close((uv_handle_t *)&check->timer, NULL);
    uv_close((uv_handle_t *)&check->poll, NULL);
    nfnetlink_close(check->listener);
    nfnetlink_close(check->socket);
}
