#include "traffic/clients/answered_ports.h"

#include "base/crc32.h"
#include "base/xalloc.h"
#include "traffic/direct/direct.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FLOATING_TARGET 1

/* The other key has the TCP ports. */
#define UDP_KEY "answered_udp"

void answered_ports_init(struct answered_ports *ports, const struct catalog *catalog)
{
    *ports = (struct answered_ports){.catalog = catalog};
    queue_init(&ports->turns);
}

void answered_ports_close(struct answered_ports *ports)
{
    QUEUE_FOR_EACH_SAFE(struct answered_port, port, &ports->turns, link) {
        answered_ports_remove(ports, port);
    }
    hash_table_close(&ports->table);
}

struct answered_port *answered_ports_find(const struct answered_ports *ports,
                                          const struct answered_port_key *key)
{
    return hash_table_object(hash_table_find(&ports->table, key, sizeof *key), struct answered_port,
                             entry);
}

struct answered_port *answered_ports_add(struct answered_ports *ports,
                                         const struct answered_port_key *key, int64_t version,
                                         size_t n_max)
{
    struct answered_port *port;

    if (ports->table.n_entries >= n_max) {
        return NULL;
    }
    port = xcalloc(1, sizeof *port);
    port->key = *key;
    port->version = version;
    port->history.is_udp = key->protocol == IPPROTO_UDP;
    hash_table_add(&ports->table, &port->entry, &port->key, sizeof port->key);
    queue_push(&ports->turns, &port->link);
    return port;
}

void answered_ports_remove(struct answered_ports *ports, struct answered_port *port)
{
    hash_table_remove(&ports->table, &port->entry);
    queue_remove(&port->link);
    port_history_close(&port->history);
    free(port);
}

bool answered_ports_are_full(const struct answered_ports *ports)
{
    return ports->table.n_entries >= ANSWERED_PORTS_MAX;
}

static uint32_t get_id(const struct target *target, uint16_t listen_port)
{
    const uint16_t port = htons(target->port != 0 ? target->port : listen_port);
    uint32_t id = crc32_add(0, target->address.bytes, ip_size(&target->address));

    id = crc32_add(id, &port, sizeof port);
    return MAX(id, FLOATING_TARGET + 1);
}

/* Returns SERVICE's entry for the port NUMBER. For an unlisted port, it makes up an entry whose
 * only target is the default target, if there is one. *DEFAULT_TARGET stores that target. */
static struct service_port find_port(const struct service *service, uint8_t protocol,
                                     uint16_t number, struct target *default_target)
{
    if (service == NULL) {
        return (struct service_port){0};
    }
    for (const struct service_port *i = service->ports; i < service->ports + service->n_ports;
         i++) {
        if (i->protocol == protocol && i->first <= number && number <= i->last) {
            return *i;
        }
    }
    *default_target = (struct target){.address = service->default_target};
    return (struct service_port){.targets = default_target, .n_targets = service->has_default};
}

uint32_t answered_target_find(const struct catalog_record *record, uint8_t protocol,
                              uint16_t number, const struct ip *backend)
{
    struct target default_target;
    const struct service_port port = find_port(record->service, protocol, number, &default_target);

    for (size_t i = 0; i < port.n_targets; i++) {
        if (port.targets[i].state == TARGET_ACTIVE &&
            ip_compare(&port.targets[i].address, backend) == 0) {
            return get_id(&port.targets[i], number);
        }
    }
    return record->is_floating ? FLOATING_TARGET : 0;
}

struct ip answered_target_find_direct(const struct catalog_record *record, uint16_t number,
                                      uint32_t id)
{
    struct target default_target;
    const struct service_port port =
        find_port(record->service, IPPROTO_TCP, number, &default_target);

    for (size_t i = 0; i < port.n_targets; i++) {
        if (direct_target_id(&port.targets[i].address) == id) {
            return port.targets[i].address;
        }
    }
    return (struct ip){0};
}

bool answered_target_is_active(const struct catalog_record *record, uint8_t protocol,
                               uint16_t number, uint32_t target)
{
    struct target default_target;
    const struct service_port port = find_port(record->service, protocol, number, &default_target);

    for (size_t i = 0; i < port.n_targets; i++) {
        if (port.targets[i].state == TARGET_ACTIVE && get_id(&port.targets[i], number) == target) {
            return true;
        }
    }
    return record->is_floating && target == FLOATING_TARGET;
}

void answered_port_note_target(struct answered_port *port, uint32_t target)
{
    size_t place = 0;

    if (target == 0) {
        return;
    }
    while (place < ANSWERED_TARGETS_MAX - 1 && port->targets[place] != target) {
        place++;
    }
    memmove(port->targets + 1, port->targets, place * sizeof port->targets[0]);
    port->targets[0] = target;
}

static bool is_any_active(const struct catalog_record *record, uint8_t protocol, uint16_t number,
                          const uint32_t targets[ANSWERED_TARGETS_MAX])
{
    for (size_t i = 0; i < ANSWERED_TARGETS_MAX && targets[i] != 0; i++) {
        if (answered_target_is_active(record, protocol, number, targets[i])) {
            return true;
        }
    }
    return false;
}

bool answered_port_fits(const struct answered_port *port, const struct catalog_record *record)
{
    return is_any_active(record, (uint8_t)port->key.protocol, port->key.number, port->targets);
}

/* The nodes' clocks differ, so a deadline is sent as the milliseconds that remain. */
static int64_t get_left_ms(uint64_t until_us, uint64_t now_us)
{
    return until_us > now_us ? (int64_t)((until_us - now_us) / 1000) : 0;
}

static void write_port(const struct answered_port *port, const struct port_summary *summary,
                       uint64_t now_us, struct json_writer *w)
{
    json_write_object_begin(w);
    json_write_key(w, "address");
    json_write_string(w, IP_TEXT(&port->key.address));
    json_write_integer_member(w, "port", port->key.number);
    json_write_integer_member(w, "expected_ms", get_left_ms(summary->expected_until_us, now_us));
    json_write_integer_member(w, "waits_ms", get_left_ms(summary->waits_until_us, now_us));
    json_write_integer_member(w, "served", summary->usual.n_served);
    json_write_integer_member(w, "failed", summary->usual.n_failed);
    json_write_bool_member(w, "server_first", summary->is_server_first);
    json_write_key(w, "targets");
    json_write_array_begin(w);
    for (size_t i = 0; i < ANSWERED_TARGETS_MAX && port->targets[i] != 0; i++) {
        json_write_integer(w, port->targets[i]);
    }
    json_write_array_end(w);
    json_write_key(w, "clients");
    json_write_array_begin(w);
    for (size_t i = 0; i < summary->clients.n; i++) {
        json_write_array_begin(w);
        json_write_string(w, IP_TEXT(&summary->clients.all[i].address));
        json_write_bool(w, summary->clients.all[i].is_routed);
        json_write_integer(w, get_left_ms(summary->clients.all[i].new_until_us, now_us));
        json_write_integer(w, get_left_ms(summary->clients.all[i].recent_until_us, now_us));
        json_write_array_end(w);
    }
    json_write_array_end(w);
    json_write_object_end(w);
}

/* Writes those of the first N ports that have PROTOCOL. */
static void write_ports(const struct answered_ports *ports, uint8_t protocol, size_t n,
                        uint64_t now_us, struct json_writer *w)
{
    json_write_array_begin(w);
    for (struct queue *link = ports->turns.next; n > 0; link = link->next, n--) {
        const struct answered_port *port = queue_object(link, struct answered_port, link);

        if (port->key.protocol == protocol && port->history.expected_until_us > now_us) {
            const struct port_summary summary = port_history_summarize(&port->history);

            write_port(port, &summary, now_us, w);
        }
    }
    json_write_array_end(w);
}

void answered_ports_write(struct answered_ports *ports, const char *tcp_key, size_t n_max,
                          uint64_t now_us, struct json_writer *w)
{
    const size_t n = MIN(n_max, ports->table.n_entries);

    json_write_key(w, tcp_key);
    write_ports(ports, IPPROTO_TCP, n, now_us, w);
    json_write_key(w, UDP_KEY);
    write_ports(ports, IPPROTO_UDP, n, now_us, w);
    for (size_t i = 0; i < n; i++) {
        queue_push(&ports->turns, queue_pop(&ports->turns));
    }
}

static uint32_t read_number(const json_t *value, uint32_t max)
{
    const json_int_t number = json_integer_value(value);

    return number >= 0 && number <= max ? (uint32_t)number : 0;
}

static uint64_t read_time(const json_t *value, uint64_t written_us)
{
    const uint64_t left_ms = read_number(value, HISTORY_US / 1000);

    return left_ms == 0 ? 0 : written_us + left_ms * 1000;
}

static bool read_address(const json_t *value, struct ip *ret_address)
{
    return json_is_string(value) && ip_parse(json_string_value(value), ret_address);
}

static struct port_summary read_summary(const json_t *item, uint64_t written_us)
{
    const json_t *clients = json_object_get(item, "clients");
    struct port_summary summary = {
        .expected_until_us = read_time(json_object_get(item, "expected_ms"), written_us),
        .waits_until_us = read_time(json_object_get(item, "waits_ms"), written_us),
        .usual.n_served = read_number(json_object_get(item, "served"), UINT16_MAX),
        .usual.n_failed = read_number(json_object_get(item, "failed"), UINT16_MAX),
        .is_server_first = json_is_true(json_object_get(item, "server_first"))};

    for (size_t i = 0; i < MIN(json_array_size(clients), HISTORY_CLIENTS_MAX); i++) {
        const json_t *fields = json_array_get(clients, i);
        struct served_address client = {
            .is_routed = json_is_true(json_array_get(fields, 1)),
            .new_until_us = read_time(json_array_get(fields, 2), written_us),
            .recent_until_us = read_time(json_array_get(fields, 3), written_us)};

        if (read_address(json_array_get(fields, 0), &client.address)) {
            summary.clients.all[summary.clients.n++] = client;
        }
    }
    return summary;
}

static void read_port(struct answered_ports *ports, uint8_t protocol, const json_t *item,
                      uint64_t written_us)
{
    const uint16_t number = (uint16_t)read_number(json_object_get(item, "port"), UINT16_MAX);
    const struct port_summary summary = read_summary(item, written_us);
    const struct catalog_record *record = NULL;
    uint32_t targets[ANSWERED_TARGETS_MAX];
    struct answered_port *port;
    struct answered_port_key key = {.protocol = protocol, .number = number};

    for (size_t i = 0; i < ANSWERED_TARGETS_MAX; i++) {
        targets[i] = read_number(json_array_get(json_object_get(item, "targets"), i), UINT32_MAX);
    }
    if (read_address(json_object_get(item, "address"), &key.address)) {
        record = catalog_find(ports->catalog, &key.address, NULL);
    }
    if (record == NULL || number == 0 || summary.expected_until_us == 0 ||
        !is_any_active(record, protocol, number, targets)) {
        return;
    }
    port = answered_ports_find(ports, &key);
    if (port == NULL) {
        port = answered_ports_add(ports, &key, record->version, ANSWERED_PORTS_HEARD_MAX);
    }
    if (port != NULL && port_history_adopt(&port->history, &summary)) {
        memcpy(port->targets, targets, sizeof targets);
    }
}

static void read_ports(struct answered_ports *ports, uint8_t protocol, const json_t *items,
                       uint64_t written_us)
{
    for (size_t i = 0; i < MIN(json_array_size(items), ANSWERED_PORTS_MAX); i++) {
        read_port(ports, protocol, json_array_get(items, i), written_us);
    }
}

void answered_ports_read(struct answered_ports *ports, const json_t *told, const char *tcp_key,
                         uint64_t written_us)
{
    read_ports(ports, IPPROTO_TCP, json_object_get(told, tcp_key), written_us);
    read_ports(ports, IPPROTO_UDP, json_object_get(told, UDP_KEY), written_us);
}
