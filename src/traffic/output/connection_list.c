#include "traffic/output/connection_list.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/sync/audit.h"

#include <arpa/inet.h>
#include <assert.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack_tcp.h>
#include <string.h>
#include <sys/param.h>

/* All nodes time a direct connection from the same note until one sees a further packet, but their
 * clocks count whole seconds. This margin leaves it to the node on which it has begun. */
#define OTHER_NODES_MARGIN_S 3

/* -- The filter ------------------------------------------------------------ */

static bool is_host(const struct ip_subnet *subnet)
{
    return subnet->prefix == ip_size(&subnet->address) * 8;
}

static int read_clients(struct connection_list *list, const char *text, struct error *error)
{
    if (!connection_row_parse_clients(text, &list->clients)) {
        return error_set(error, ERROR_INVALID, "must be an IP address or a subnet");
    }
    if (list->clients.address.family != list->service->address.family) {
        return error_set(error, ERROR_INVALID, "must be of the listen address' family");
    }
    if (list->service->is_direct && list->clients.address.family == 6 && !is_host(&list->clients)) {
        return error_set(error, ERROR_INVALID,
                         "must be one address, because direct return keeps only a hash of an IPv6 "
                         "client's address");
    }
    list->client_key = direct_key_address(&list->clients.address);
    return ERROR_NONE;
}

static void want_backend(struct connection_list *list, size_t backend)
{
    const struct service *service = list->service;

    list->wanted =
        xalloc_check(arena_calloc(&list->arena, service->n_ports, sizeof(struct target *)));
    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            if (service->ports[i].targets[j].backend == backend) {
                list->wanted[i] = &service->ports[i].targets[j];
                list->host = list->wanted[i]->address;
            }
        }
    }
    for (size_t i = 0; i < service->n_backends; i++) {
        if (service->backends[i].index == backend) {
            list->host = service->backends[i].address;
        }
    }
    list->wanted_backend = backend;
}

static int read_backend(struct connection_list *list, const struct catalog_record *record,
                        const char *text, struct error *error)
{
    for (size_t i = 0; i < record->n_backends; i++) {
        if (strcmp(record->backends[i].name, text) == 0) {
            want_backend(list, i);
            return ERROR_NONE;
        }
    }
    return ip_parse(text, &list->host)
               ? ERROR_NONE
               : error_set(error, ERROR_INVALID, "must be the name of a backend, or an IP address");
}

int connection_list_open(struct connection_list *list, const struct catalog_record *record,
                         const struct connection_filter *filter, const char **ret_refused,
                         struct error *error)
{
    int rv = ERROR_NONE;

    assert(filter->limit >= 1 && filter->limit <= LISTING_LIMIT_MAX);
    *list = (struct connection_list){.service = service_ref(record->service),
                                     .limit = filter->limit,
                                     .address_key = direct_key_address(&record->service->address)};
    arena_init(&list->arena);
    if (record->n_backends > 0) {
        list->names = xalloc_check(arena_calloc(&list->arena, record->n_backends, sizeof(char *)));
    }
    for (size_t i = 0; i < record->n_backends; i++) {
        list->names[i] = xalloc_check(arena_strdup(&list->arena, record->backends[i].name));
    }
    if (filter->client[0] != '\0') {
        *ret_refused = "client";
        rv = read_clients(list, filter->client, error);
    }
    if (rv == ERROR_NONE && filter->backend[0] != '\0') {
        *ret_refused = "backend";
        rv = read_backend(list, record, filter->backend, error);
    }
    list->host_id = list->host.family == 0 ? 0 : direct_target_id(&list->host);
    return rv;
}

void connection_list_close(struct connection_list *list)
{
    service_unref(list->service);
    arena_close(&list->arena);
    buffer_close(&list->rows);
}

/* -- Collecting ------------------------------------------------------------ */

struct listed_connection *connection_list_get(struct connection_list *list, size_t *ret_n)
{
    struct listed_connection *rows = (void *)list->rows.data;
    size_t n = list->rows.size / sizeof *rows;

    buffer_sort(&list->rows, sizeof *rows, connection_row_compare);
    list->is_cut |= n > list->limit;
    *ret_n = MIN(n, list->limit);
    list->rows.size = *ret_n * sizeof *rows;
    return rows;
}

/* Each node keeps the same part of the order, so that lbstated can merge their lists. */
static void add(struct connection_list *list, const struct listed_connection *listed)
{
    const struct listed_connection *rows = (const void *)list->rows.data;

    if (list->is_cut && connection_row_compare(listed, &rows[list->limit - 1]) > 0) {
        return;
    }
    buffer_append(&list->rows, listed, sizeof *listed);
    if (list->rows.size == 2 * list->limit * sizeof *listed) {
        connection_list_get(list, &(size_t){0});
    }
}

static bool has_client(const struct connection_list *list, const struct ip *client)
{
    return list->clients.address.family == 0 || ip_subnet_contains(&list->clients, client);
}

static bool goes_to(const struct connection_row *row, const struct target *target)
{
    return row->target_port == (target->port == 0 ? row->listen_port : target->port) &&
           ip_compare(&row->target, &target->address) == 0;
}

/* Returns the backend of a TCP connection whose port no longer has its target, or NULL. */
static const struct service_backend *find_unnamed(const struct connection_list *list,
                                                  const struct connection_row *row)
{
    const struct flow flow = {.protocol = row->protocol,
                              .port = row->listen_port,
                              .target = row->target,
                              .target_port = row->target_port};

    return row->protocol == IPPROTO_TCP && !nat_has_target_of(list->service, &flow)
               ? nat_find_backend(list->service, &flow)
               : NULL;
}

static bool has_backend(const struct connection_list *list, const struct connection_row *row)
{
    const struct service_backend *unnamed;
    const struct service_port *port;

    if (list->wanted == NULL) {
        return list->host.family == 0 || ip_compare(&list->host, &row->target) == 0;
    }
    unnamed = find_unnamed(list, row);
    if (unnamed != NULL) {
        return unnamed->index == list->wanted_backend;
    }
    port = service_find_port(list->service, row->protocol, row->listen_port);
    return port != NULL && list->wanted[port->index] != NULL &&
           goes_to(row, list->wanted[port->index]);
}

static const char *name_state(const struct flow *flow)
{
    if (flow->protocol == IPPROTO_UDP) {
        return flow->is_unanswered ? "unreplied" : "replied";
    }
    switch (flow->tcp_state) {
    case TCP_CONNTRACK_SYN_SENT:
    case TCP_CONNTRACK_SYN_SENT2:
        return "syn_sent";
    case TCP_CONNTRACK_SYN_RECV:
        return "syn_received";
    case TCP_CONNTRACK_FIN_WAIT:
        return "fin_wait";
    case TCP_CONNTRACK_CLOSE_WAIT:
        return "close_wait";
    case TCP_CONNTRACK_LAST_ACK:
        return "last_ack";
    default:
        return "established";
    }
}

bool connection_list_add_flow(struct connection_list *list, const struct flow *flow)
{
    struct listed_connection listed;

    if (ip_compare(&flow->address, &list->service->address) != 0 || !flow->is_translated ||
        !flow->is_open || (flow->protocol != IPPROTO_TCP && flow->protocol != IPPROTO_UDP) ||
        !has_client(list, &flow->client)) {
        return false;
    }
    listed = (struct listed_connection){.row = {.protocol = flow->protocol,
                                                .client = flow->client,
                                                .client_port = flow->client_port,
                                                .listen_port = flow->port,
                                                .target = flow->target,
                                                .target_port = flow->target_port,
                                                .source = flow->source,
                                                .source_port = flow->source_port,
                                                .state = name_state(flow)},
                                        /* An inserted flow has the time of the move. */
                                        .start_s = flow->is_inserted ? 0 : flow->start_s};
    if (!has_backend(list, &listed.row)) {
        return false;
    }
    list->n_translated++;
    add(list, &listed);
    return true;
}

/* Sets the client of ROW from NOTE. False: the filter excludes it. */
static bool read_client(const struct connection_list *list, const struct note *note,
                        struct connection_row *row)
{
    if (note->family == 4) {
        row->client.family = 4;
        memcpy(row->client.bytes, note->key.client, sizeof note->key.client);
        return has_client(list, &row->client);
    }
    if (list->clients.address.family == 0) {
        memcpy(&row->client_hash, note->key.client, sizeof note->key.client);
        return true;
    }
    row->client = list->clients.address;
    return memcmp(&list->client_key, note->key.client, sizeof note->key.client) == 0;
}

void connection_list_add_entry(struct connection_list *list, const struct sync_table_entry *entry)
{
    const struct note *note = &entry->note;
    struct listed_connection listed;

    if (memcmp(note->key.address, &list->address_key, sizeof note->key.address) != 0 ||
        note->family != list->service->address.family || note->is_closed || entry->is_cut ||
        (list->host_id != 0 && note->target != list->host_id)) {
        return;
    }
    listed =
        (struct listed_connection){.row = {.protocol = IPPROTO_TCP,
                                           .client_port = ntohs(note->key.client_port),
                                           .listen_port = ntohs(note->key.port),
                                           .target = list->host,
                                           .target_port = ntohs(note->key.port),
                                           .source_port = ntohs(note->key.client_port)},
                                   .note = *note,
                                   .has_begun_here = entry->has_begun_here,
                                   .start_s = (int64_t)note->version / SYNC_TABLE_VERSIONS_PER_S};
    if (read_client(list, note, &listed.row) && has_backend(list, &listed.row)) {
        listed.row.source = listed.row.client;
        list->n_direct++;
        add(list, &listed);
    }
}

/* -- Writing --------------------------------------------------------------- */

/* NULL: the port no longer has the target, or it is a forward's default target. */
static const struct target *find_target(const struct connection_list *list,
                                        const struct listed_connection *listed)
{
    const struct service_port *port =
        service_find_port(list->service, listed->row.protocol, listed->row.listen_port);

    if (port != NULL && list->wanted != NULL) {
        return list->wanted[port->index];
    }
    for (size_t i = 0; port != NULL && i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (listed->note.family != 0 ? direct_target_id(&target->address) == listed->note.target
                                     : goes_to(&listed->row, target)) {
            return target;
        }
    }
    return NULL;
}

static void write_row(const struct connection_list *list, const struct listed_connection *listed,
                      int64_t now_s, struct json_writer *w)
{
    const struct target *target = find_target(list, listed);
    const struct service_backend *unnamed =
        target == NULL ? find_unnamed(list, &listed->row) : NULL;
    struct connection_row row = listed->row;

    row.target = target != NULL ? target->address : row.target;
    row.backend = list->names == NULL ? ""
                  : target != NULL    ? list->names[target->backend]
                  : unnamed != NULL   ? list->names[unnamed->index]
                                      : "";
    if (listed->note.family != 0) {
        const int64_t silence_s = MIN(MAX(now_s - listed->note.seen_s, 0), NOTE_LIFETIME_S);

        row.state = silence_s < AUDIT_OPEN_S ? "established" : "idle";
        row.silence_s = (uint32_t)silence_s + (listed->has_begun_here ? 0 : OTHER_NODES_MARGIN_S);
    }
    row.has_age = listed->start_s != 0;
    row.age_s = (uint32_t)MAX(clock_wall_s() - listed->start_s, 0);
    connection_row_write(&row, w);
}

int connection_list_write(struct connection_list *list, int64_t now_s, struct buffer *out,
                          struct error *error)
{
    size_t n;
    const struct listed_connection *rows = connection_list_get(list, &n);
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < n; i++) {
        const size_t size = out->size;

        write_row(list, &rows[i], now_s, &w);
        if (out->size > CONNECTION_LIST_SIZE_MAX) {
            out->size = size;
            break;
        }
    }
    json_write_array_end(&w);
    return buffer_failed(out) || buffer_failed(&list->rows) ? error_no_memory(error) : ERROR_NONE;
}
