#include "traffic/diagnosis/clients/transfer_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/netlink/nflog.h"
#include "traffic/diagnosis/ports/answered_ports.h"
#include "traffic/model/judge/transfer_progress.h"

#include <netinet/in.h>
#include <stdlib.h>

#define CONNECTIONS_MAX (TRANSFERS_RATE * TRANSFERS_FOLLOW_MS / 1000)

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
    bool is_late; /* The connection has been reported as waiting or silent. */
};

static void end_connection(struct transfer_watch *watch, struct connection *connection)
{
    hash_table_remove(&watch->connections, &connection->entry);
    free(connection);
}

static void end_connections(struct transfer_watch *watch)
{
    HASH_TABLE_FOR_EACH_SAFE(struct connection, each, &watch->connections, entry) {
        end_connection(watch, each);
    }
}

/* Returns the backend of the connection that FIRST opens, or a zeroed address if it is unknown. */
static struct ip find_backend(struct transfer_watch *watch, const struct catalog_record *record,
                              const struct followed_segment *first)
{
    struct error error = ERROR_INIT;
    struct ip backend = {0};
    uint32_t id = 0;
    bool has_failed;
    int rv;

    if (record->is_floating) {
        return backend;
    }
    rv = first->is_direct ? transfers_find_target_id(watch->socket, &first->key, &id, &error)
                          : transfers_find_backend(watch->socket, &first->key, &backend, &error);
    has_failed = rv != ERROR_NONE && rv != ERROR_NOT_FOUND;
    if (has_failed && !watch->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out the backend of a connection",
                  LOG_TEXT("error", error.message));
    }
    watch->has_failed = has_failed;
    return id != 0 ? answered_target_find_direct(record, first->key.port, id) : backend;
}

static void begin_connection(struct transfer_watch *watch, const struct followed_segment *first)
{
    const struct catalog_record *record =
        catalog_find(&watch->vips->catalog, &first->key.address, NULL);
    struct connection *connection;

    if (watch->connections.n_entries >= CONNECTIONS_MAX ||
        watch->now_us - watch->lost_us < LOSS_PAUSE_US || record == NULL) {
        return;
    }
    connection = xcalloc(1, sizeof *connection);
    connection->key = first->key;
    connection->backend = find_backend(watch, record, first);
    connection->target =
        answered_target_find(record, IPPROTO_TCP, first->key.port, &connection->backend);
    connection->version = record->version;
    connection->is_routed = first->is_routed;
    transfer_progress_begin(&connection->transfer, &first->segment, !first->is_direct,
                            watch->now_us);
    hash_table_add(&watch->connections, &connection->entry, &connection->key,
                   sizeof connection->key);
}

static void take_message(void *data, const struct nlmsghdr *message)
{
    struct transfer_watch *watch = data;
    struct followed_segment followed;
    struct connection *connection;

    if (!transfers_parse(message, &followed)) {
        return;
    }
    connection =
        hash_table_object(hash_table_find(&watch->connections, &followed.key, sizeof followed.key),
                          struct connection, entry);
    if (connection != NULL) {
        transfer_progress_add(&connection->transfer, &followed.segment, watch->now_us);
    } else if (followed.is_first) {
        begin_connection(watch, &followed);
    }
}

static void receive(struct transfer_watch *watch)
{
    watch->now_us = clock_monotonic_us();
    if (!nflog_receive(watch->listener, take_message, watch)) {
        watch->lost_us = watch->now_us;
        end_connections(watch);
    }
}

/* False if CONNECTION's target has left the record, or if the rules have stopped logging it, as the
 * missing segments would look lost. */
static bool is_followed(const struct transfer_watch *watch, const struct connection *connection)
{
    const struct transfer_key *key = &connection->key;
    const struct catalog_record *record = catalog_find(&watch->vips->catalog, &key->address, NULL);

    return record != NULL &&
           (record->version == connection->version ||
            answered_target_is_active(record, IPPROTO_TCP, key->port, connection->target)) &&
           watch->now_us - connection->transfer.begun_us < TRANSFERS_FOLLOW_MS * UINT64_C(1000);
}

static struct outcome describe(const struct connection *connection, enum outcome_kind kind)
{
    const struct transfer_progress *transfer = &connection->transfer;

    return (struct outcome){.begun_us = transfer->begun_us,
                            .kind = kind,
                            .client = connection->key.client,
                            .backend = connection->backend,
                            .is_routed = connection->is_routed,
                            .is_live = transfer_progress_has_live_client(transfer),
                            .is_server_first = transfer->is_server_first,
                            .has_large_reply = transfer_progress_has_large_reply(transfer)};
}

void transfer_watch_collect(struct transfer_watch *watch,
                            void (*visit)(void *data, const struct transfer_key *key,
                                          const struct outcome *outcome),
                            void *data)
{
    if (watch->vips == NULL) {
        return;
    }
    receive(watch); /* Read queued ACKs first, or a stall of the loop would look like a loss. */
    HASH_TABLE_FOR_EACH_SAFE(struct connection, each, &watch->connections, entry) {
        const enum outcome_kind kind = transfer_progress_judge(&each->transfer, watch->now_us);
        const bool waits = outcome_is_wait(kind);

        if (!is_followed(watch, each)) {
            end_connection(watch, each);
        } else if (kind != OUTCOME_OPEN && !(waits && each->is_late)) {
            const struct outcome outcome = describe(each, kind);

            visit(data, &each->key, &outcome);
            each->is_late = waits;
            if (!waits) {
                end_connection(watch, each);
            }
        }
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct transfer_watch *watch = poll->data;

    (void)events;
    receive(watch);
    if (status < 0) { /* libuv stops polling when the socket overflows. Start it again. */
        uv_poll_start(poll, UV_READABLE, on_readable);
    }
}

void transfer_watch_start(struct transfer_watch *watch, uv_loop_t *loop, const struct vips *vips)
{
    struct error error = ERROR_INIT;
    int rv;

    *watch = (struct transfer_watch){0};
    rv = nfnetlink_open(&watch->socket, &error);
    rv = rv != ERROR_NONE ? rv : nflog_listen(TRANSFERS_GROUP, &watch->listener, &error);
    if (rv == ERROR_NONE &&
        uv_poll_init(loop, &watch->poll, mnl_socket_get_fd(watch->listener)) != 0) {
        rv = error_set(&error, ERROR_IO, "The loop can't watch a netlink socket");
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't follow connections after their handshake. That needs the kernel's modules "
                  "nfnetlink_log, nft_log and nft_limit, and the NFLOG group 27746",
                  LOG_TEXT("error", error.message));
        nfnetlink_close(watch->listener);
        nfnetlink_close(watch->socket);
        return;
    }
    watch->vips = vips;
    watch->poll.data = watch;
    uv_poll_start(&watch->poll, UV_READABLE, on_readable);
}

void transfer_watch_stop(struct transfer_watch *watch)
{
    if (watch->vips == NULL) {
        return;
    }
    end_connections(watch);
    hash_table_close(&watch->connections);
    watch->vips = NULL;
    uv_close((uv_handle_t *)&watch->poll, NULL);
    nfnetlink_close(watch->listener);
    nfnetlink_close(watch->socket);
}
