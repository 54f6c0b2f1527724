#include "traffic/diagnosis/ports/answered_ports.h"

#include "base/clock.h"
#include "base/crc32.h"
#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FLOATING_TARGET 1

/* The most addresses whose open ports are in one message to another node. */
#define TOLD_ADDRESSES_MAX 128

/* Caps the time since a port last served, as another node reports it, so that it fits 32 bits. */
#define AGE_MAX_S (365 * 24 * 3600)

#define FILE_NAME "answered-ports"

/* Exists while the address has a port's record, or is shared. */
struct answered_address {
    struct ip address;
    struct queue ports;
    size_t n_ports;
    struct answered_port *open[OPEN_PORTS_MAX];
    size_t n_open;
    int32_t edited_s; /* When the record was last edited, or INT32_MIN. */
    struct hash_entry entry;
    struct queue in_shared;
};

static int32_t get_seconds(uint64_t time_us)
{
    return (int32_t)(time_us / 1000000);
}

void answered_ports_init(struct answered_ports *ports, const struct catalog *catalog)
{
    *ports = (struct answered_ports){.catalog = catalog};
    queue_init(&ports->turns);
    queue_init(&ports->shared);
}

void answered_ports_close(struct answered_ports *ports)
{
    QUEUE_FOR_EACH_SAFE(struct answered_port, port, &ports->turns, link) {
        answered_ports_drop_history(ports, port);
    }
    HASH_TABLE_FOR_EACH_SAFE(struct answered_address, each, &ports->addresses, entry) {
        answered_ports_forget(ports, &each->address);
    }
    assert(ports->table.n_entries == 0 && ports->addresses.n_entries == 0);
    hash_table_close(&ports->table);
    hash_table_close(&ports->addresses);
}

static struct answered_address *find_address(const struct answered_ports *ports,
                                             const struct ip *address)
{
    return hash_table_object(hash_table_find(&ports->addresses, address, sizeof *address),
                             struct answered_address, entry);
}

static struct answered_address *get_address(struct answered_ports *ports, const struct ip *address)
{
    struct answered_address *found = find_address(ports, address);

    if (found == NULL) {
        found = xcalloc(1, sizeof *found);
        found->address = *address;
        found->edited_s = INT32_MIN;
        queue_init(&found->ports);
        queue_init(&found->in_shared);
        hash_table_add(&ports->addresses, &found->entry, &found->address, sizeof *address);
    }
    return found;
}

static void release_address(struct answered_ports *ports, struct answered_address *owner)
{
    if (owner->n_ports == 0 && queue_empty(&owner->in_shared)) {
        hash_table_remove(&ports->addresses, &owner->entry);
        free(owner);
    }
}

struct answered_port *answered_ports_find(const struct answered_ports *ports,
                                          const struct answered_port_key *key)
{
    return hash_table_object(hash_table_find(&ports->table, key, sizeof *key), struct answered_port,
                             entry);
}

struct queue *answered_ports_list(const struct answered_ports *ports, const struct ip *address)
{
    struct answered_address *owner = find_address(ports, address);

    return owner == NULL ? NULL : &owner->ports;
}

static struct answered_port *get_port(struct answered_ports *ports,
                                      const struct answered_port_key *key)
{
    struct answered_port *port = answered_ports_find(ports, key);

    if (port == NULL) {
        struct answered_address *owner = get_address(ports, &key->address);

        port = xcalloc(1, sizeof *port);
        port->key = *key;
        hash_table_add(&ports->table, &port->entry, &port->key, sizeof port->key);
        queue_push(&owner->ports, &port->in_address);
        owner->n_ports++;
    }
    return port;
}

/* Frees PORT if nothing is known of it. The caller releases its OWNER. */
static void release_port(struct answered_ports *ports, struct answered_address *owner,
                         struct answered_port *port)
{
    if (port->history == NULL && port->streaks == NULL && !port->is_listed) {
        hash_table_remove(&ports->table, &port->entry);
        queue_remove(&port->in_address);
        owner->n_ports--;
        free(port);
    }
}

/* -- Open ports and streaks -------------------------------------------------- */

/* True if only served clients show which of SERVICE's ports are open. */
static bool needs_open_ports(const struct service *service)
{
    bool has_range = false;

    for (size_t i = 0; i < service->n_ports && !has_range; i++) {
        has_range = service->ports[i].first != service->ports[i].last;
    }
    return service->is_guessed || ((has_range || service->has_default) && !service->is_direct &&
                                   !service_trusts_checks(service));
}

/* Makes a time from before the last edit so old that any later client closes its port. */
static int32_t age_if_before_edit(const struct answered_address *owner, int32_t served_s)
{
    return served_s <= owner->edited_s ? MIN(served_s, owner->edited_s - OPEN_PORT_MEMORY_S)
                                       : served_s;
}

void answered_ports_follow(struct answered_ports *ports, const struct service *service,
                           bool is_edited, uint64_t now_us)
{
    struct answered_address *owner = get_address(ports, &service->address);

    if (is_edited && (owner->n_open > 0 || !queue_empty(&owner->in_shared))) {
        owner->edited_s = get_seconds(now_us);
        for (size_t i = 0; i < owner->n_open; i++) {
            owner->open[i]->served_s = age_if_before_edit(owner, owner->open[i]->served_s);
        }
    }
    queue_keep(&ports->shared, &owner->in_shared, needs_open_ports(service));
    release_address(ports, owner);
}

void answered_ports_forget(struct answered_ports *ports, const struct ip *address)
{
    struct answered_address *owner = get_address(ports, address);

    while (owner->n_open > 0) {
        owner->open[--owner->n_open]->is_listed = false;
    }
    owner->edited_s = INT32_MIN;
    queue_remove(&owner->in_shared);
    answered_ports_drop_streaks(ports, address, CLOCK_NEVER_US);
}

/* Returns the place in OWNER's full list whose port has served least recently. */
static size_t find_oldest(const struct answered_address *owner)
{
    size_t oldest = 0;

    for (size_t i = 1; i < OPEN_PORTS_MAX; i++) {
        oldest = owner->open[i]->served_s < owner->open[oldest]->served_s ? i : oldest;
    }
    return oldest;
}

/* Lists KEY's port as having served at SERVED_S, if that is NEWS_S later than the time that it
 * replaces: its own, or in a full list the oldest one. */
static void list_port(struct answered_ports *ports, const struct answered_port_key *key,
                      int32_t served_s, int32_t news_s)
{
    struct answered_address *owner = get_address(ports, &key->address);
    struct answered_port *port = answered_ports_find(ports, key);

    if (port != NULL && port->is_listed) {
        port->served_s = served_s - news_s >= port->served_s ? served_s : port->served_s;
        return;
    }
    if (owner->n_open == OPEN_PORTS_MAX) {
        struct answered_port **oldest = &owner->open[find_oldest(owner)];

        if (served_s - news_s < (*oldest)->served_s) {
            return;
        }
        (*oldest)->is_listed = false;
        release_port(ports, owner, *oldest);
        *oldest = owner->open[--owner->n_open];
    }
    port = get_port(ports, key);
    port->is_listed = true;
    port->served_s = served_s;
    owner->open[owner->n_open++] = port;
}

void answered_ports_note_open(struct answered_ports *ports, const struct answered_port_key *key,
                              uint64_t now_us)
{
    list_port(ports, key, get_seconds(now_us), 0);
}

enum openness answered_ports_get_openness(const struct answered_ports *ports,
                                          const struct answered_port_key *key)
{
    const struct answered_address *owner = find_address(ports, &key->address);
    const struct answered_port *port = answered_ports_find(ports, key);
    bool is_open = port != NULL && port->is_listed;

    if (owner == NULL || owner->n_open == 0) {
        return PORT_UNKNOWN;
    }
    for (size_t i = 0; is_open && i < owner->n_open; i++) {
        is_open = owner->open[i]->served_s - OPEN_PORT_MEMORY_S < port->served_s;
    }
    return is_open ? PORT_OPEN : PORT_CLOSED;
}

bool answered_ports_add_reading(struct answered_ports *ports, const struct answered_port_key *key,
                                const struct ip *backend, enum outcome_kind kind, size_t n_max,
                                uint64_t now_us)
{
    struct answered_port *port = answered_ports_find(ports, key);

    if (port == NULL || port->streaks == NULL) {
        const struct answered_address *owner = find_address(ports, &key->address);

        if (!streaks_count(kind) || (port == NULL && owner != NULL && owner->n_ports >= n_max)) {
            return false;
        }
        port = get_port(ports, key);
        port->streaks = xcalloc(1, sizeof *port->streaks);
    }
    return streaks_add(port->streaks, backend, kind, now_us);
}

void answered_ports_drop_streaks(struct answered_ports *ports, const struct ip *address,
                                 uint64_t now_us)
{
    struct answered_address *owner = find_address(ports, address);

    if (owner == NULL) {
        return;
    }
    QUEUE_FOR_EACH_SAFE(struct answered_port, port, &owner->ports, in_address) {
        if (port->streaks != NULL && streaks_have_ended(port->streaks, now_us)) {
            free(port->streaks);
            port->streaks = NULL;
        }
        release_port(ports, owner, port);
    }
    release_address(ports, owner);
}

/* -- Histories --------------------------------------------------------------- */

struct answered_port *answered_ports_get_history(struct answered_ports *ports,
                                                 const struct answered_port_key *key,
                                                 int64_t version, size_t n_max)
{
    struct answered_port *port = answered_ports_find(ports, key);

    if (port != NULL && port->history != NULL) {
        return port;
    }
    if (ports->n_histories >= n_max) {
        return NULL;
    }
    port = get_port(ports, key);
    port->version = version;
    port->history = xcalloc(1, sizeof *port->history);
    port->history->is_udp = key->protocol == IPPROTO_UDP;
    queue_push(&ports->turns, &port->link);
    ports->n_histories++;
    return port;
}

void answered_ports_drop_history(struct answered_ports *ports, struct answered_port *port)
{
    struct answered_address *owner = find_address(ports, &port->key.address);

    port_history_close(port->history);
    free(port->history);
    port->history = NULL;
    memset(port->targets, 0, sizeof port->targets);
    queue_remove(&port->link);
    ports->n_histories--;
    release_port(ports, owner, port);
    release_address(ports, owner);
}

bool answered_ports_had_routed_client(const struct answered_ports *ports,
                                      const struct answered_port_key *key, uint64_t now_us)
{
    const struct answered_port *port = answered_ports_find(ports, key);

    return port != NULL && port->history != NULL &&
           port_history_has_served(port->history, true, now_us);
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
    const struct service_port *listed;

    if (service == NULL) {
        return (struct service_port){0};
    }
    listed = service_find_port(service, protocol, number);
    if (listed != NULL) {
        return *listed;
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

/* -- Other nodes, and the next daemon ---------------------------------------- */

/* The nodes' clocks differ, so a deadline is sent as the milliseconds that remain. */
static int64_t get_left_ms(uint64_t until_us, uint64_t now_us)
{
    return until_us > now_us ? (int64_t)((until_us - now_us) / 1000) : 0;
}

static void write_port(const struct answered_port *port, const struct port_summary *summary,
                       uint64_t now_us, struct json_writer *w)
{
    json_write_object_begin(w);
    json_write_member(w, "address", IP_TEXT(&port->key.address));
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

        if (port->key.protocol == protocol && port->history->expected_until_us > now_us) {
            const struct port_summary summary = port_history_summarize(port->history);

            write_port(port, &summary, now_us, w);
        }
    }
    json_write_array_end(w);
}

/* Writes the next N_MAX histories of TURNS as two members of a JSON object. */
static void write_histories(struct answered_ports *ports, const char *tcp_key, size_t n_max,
                            uint64_t now_us, struct json_writer *w)
{
    const size_t n = MIN(n_max, ports->n_histories);

    json_write_key(w, tcp_key);
    write_ports(ports, IPPROTO_TCP, n, now_us, w);
    json_write_key(w, "answered_udp");
    write_ports(ports, IPPROTO_UDP, n, now_us, w);
    for (size_t i = 0; i < n; i++) {
        queue_push(&ports->turns, queue_pop(&ports->turns));
    }
}

static void write_open_ports(const struct answered_address *owner, int32_t now_s,
                             struct json_writer *w)
{
    json_write_key(w, IP_TEXT(&owner->address));
    json_write_array_begin(w);
    for (size_t i = 0; i < owner->n_open; i++) {
        json_write_array_begin(w);
        json_write_integer(w, owner->open[i]->key.protocol);
        json_write_integer(w, owner->open[i]->key.number);
        json_write_integer(w, now_s - owner->open[i]->served_s);
        json_write_array_end(w);
    }
    json_write_array_end(w);
}

void answered_ports_tell(struct answered_ports *ports, uint64_t now_us, struct json_writer *w)
{
    struct queue visited;

    write_histories(ports, "answered", ANSWERED_PORTS_TOLD_MAX, now_us, w);
    queue_init(&visited);
    json_write_key(w, "ports");
    json_write_object_begin(w);
    for (size_t n = 0; n < TOLD_ADDRESSES_MAX && !queue_empty(&ports->shared);) {
        struct answered_address *owner =
            queue_object(queue_pop(&ports->shared), struct answered_address, in_shared);

        queue_push(&visited, &owner->in_shared);
        if (owner->n_open > 0) {
            write_open_ports(owner, get_seconds(now_us), w);
            n++;
        }
    }
    json_write_object_end(w);
    queue_move(&ports->shared, &visited);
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
    port = answered_ports_get_history(ports, &key, record->version, ANSWERED_PORTS_HEARD_MAX);
    if (port != NULL && port_history_adopt(port->history, &summary)) {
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

static void read_open_ports(struct answered_ports *ports, const struct answered_address *owner,
                            const json_t *list, int32_t now_s)
{
    for (size_t i = 0; i < MIN(json_array_size(list), OPEN_PORTS_MAX); i++) {
        const json_t *item = json_array_get(list, i);
        const struct answered_port_key key = {
            owner->address, (uint16_t)read_number(json_array_get(item, 0), UINT8_MAX),
            (uint16_t)read_number(json_array_get(item, 1), UINT16_MAX)};
        const json_int_t age_s = json_integer_value(json_array_get(item, 2));

        if ((key.protocol == IPPROTO_TCP || key.protocol == IPPROTO_UDP) && key.number != 0 &&
            age_s >= 0) {
            list_port(ports, &key,
                      age_if_before_edit(owner, now_s - (int32_t)MIN(age_s, AGE_MAX_S)),
                      OPEN_PORT_NEWS_S);
        }
    }
}

void answered_ports_hear(struct answered_ports *ports, const json_t *answer, uint64_t now_us)
{
    json_t *open = json_object_get(answer, "ports");

    read_ports(ports, IPPROTO_TCP, json_object_get(answer, "answered"), now_us);
    read_ports(ports, IPPROTO_UDP, json_object_get(answer, "answered_udp"), now_us);
    for (void *i = json_object_iter(open); i != NULL; i = json_object_iter_next(open, i)) {
        struct ip address;
        const struct answered_address *owner =
            ip_parse(json_object_iter_key(i), &address) ? find_address(ports, &address) : NULL;

        if (owner != NULL && !queue_empty(&owner->in_shared)) {
            read_open_ports(ports, owner, json_object_iter_value(i), get_seconds(now_us));
        }
    }
}

/* Atomically replaces the file in FOLDER with TEXT. Returns 0 or an errno. */
static int replace_file(const char *folder, const struct buffer *text)
{
    char path[PATH_MAX];
    char new_path[PATH_MAX];
    FILE *stream;
    bool is_written;

    snprintf(path, sizeof path, "%s/" FILE_NAME, folder);
    snprintf(new_path, sizeof new_path, "%s/" FILE_NAME ".new", folder);
    stream = fopen(new_path, "we");
    if (stream == NULL) {
        return errno;
    }
    is_written = fwrite(text->data, 1, text->size, stream) == text->size;
    return fclose(stream) == 0 && is_written && rename(new_path, path) == 0 ? 0 : errno;
}

int answered_ports_save(struct answered_ports *ports, const char *folder, uint64_t now_us,
                        struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int number;

    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "written_us", (int64_t)now_us);
    write_histories(ports, "ports", ANSWERED_PORTS_MAX, now_us, &w);
    json_write_object_end(&w);
    number = buffer_failed(&text) ? ENOMEM : replace_file(folder, &text);
    buffer_close(&text);
    return number == 0 ? ERROR_NONE : error_set(error, ERROR_IO, "%s", strerror(number));
}

int answered_ports_load(struct answered_ports *ports, const char *folder, uint64_t now_us,
                        struct error *error)
{
    char path[PATH_MAX];
    json_error_t failure;
    uint64_t written_us;
    json_t *root;

    snprintf(path, sizeof path, "%s/" FILE_NAME, folder);
    root = json_load_file(path, 0, &failure);
    if (root == NULL && json_error_code(&failure) != json_error_cannot_open_file) {
        return error_set(error, ERROR_IO, "%s", failure.text);
    }
    written_us = (uint64_t)json_integer_value(json_object_get(root, "written_us"));
    if (written_us > 0 && written_us <= now_us) {
        read_ports(ports, IPPROTO_TCP, json_object_get(root, "ports"), written_us);
        read_ports(ports, IPPROTO_UDP, json_object_get(root, "answered_udp"), written_us);
    }
    json_decref(root);
    return ERROR_NONE;
}
