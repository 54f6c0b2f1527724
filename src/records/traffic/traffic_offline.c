#include "records/traffic/traffic_offline.h"

#include "base/hash_table.h"
#include "base/json_read.h"
#include "base/json_writer.h"
#include "db/copy.h"
#include "entity/network.h"
#include "entity/traffic.mapper.h"
#include "entity/traffic.queries.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_offline_cache.h"

#include <stdlib.h>
#include <string.h>

/* A part of a text. */
struct span {
    const char *data;
    size_t size;
};

/* What the counts need of a target in JSON. */
struct scanned_target {
    struct span text;
    struct span address;
    bool is_udp;
    int64_t port;
    int64_t since;
    bool has_failed;
};

struct host {
    struct hash_entry entry;
    struct span address;
    struct traffic_offline_host counts; /* Of FIRST, it has only the place. */
    struct span first;                  /* That target in JSON. */
    int64_t since;
    size_t last_record;                /* The last one that counts for it. */
    const struct host_port *last_port; /* Of its last target. */
};

/* A protocol and a port of a host. */
struct host_port {
    struct hash_entry entry;
    struct host_port_key {
        const struct host *host;
        int64_t port;
        int64_t is_udp;
    } key;
};

struct offline_search {
    struct store_tx *tx;
    const struct unstored_health *unstored;
    const struct network *network; /* Whose rows are being read. */
    struct traffic_offline *offline;
    struct arena arena; /* For the entries of the two tables. */
    struct hash_table hosts;
    struct hash_table ports;
    size_t n_records;
};

/* -- Targets in JSON ------------------------------------------------------- */

/* Decoding 10,000 targets takes 80 ms, here or in SQLite. So the counts skip the check of the syntax, and
 * read the members in the order in which the mapper writes them. The targets that are listed are decoded.
 * A text that an administrator's SQL has spoilt counts up to the flaw; its holder will replace it. */

/* The literals and numbers are so short that calls of libc would cost more than these loops. */
static bool skip(const char **at, const char *literal)
{
    const char *next = *at;

    for (; *literal != '\0'; literal++) {
        if (*next++ != *literal) {
            return false;
        }
    }
    *at = next;
    return true;
}

/* KEY ends with the opening quote. */
static bool take_string(const char **at, const char *key, struct span *ret_string)
{
    const char *end;

    if (!skip(at, key)) {
        return false;
    }
    end = *at + strcspn(*at, "\"\\");
    while (*end == '\\' && end[1] != '\0') {
        end += 2 + strcspn(end + 2, "\"\\");
    }
    *ret_string = (struct span){*at, (size_t)(end - *at)};
    *at = end;
    return skip(at, "\"");
}

static bool take_number(const char **at, const char *key, int64_t *ret_number)
{
    uint64_t number = 0;
    bool is_negative;

    if (!skip(at, key)) {
        return false;
    }
    is_negative = skip(at, "-");
    for (; **at >= '0' && **at <= '9'; ++*at) {
        number = 10 * number + (uint64_t)(**at - '0');
    }
    *ret_number = (int64_t)(is_negative ? 0 - number : number);
    return true;
}

/* Takes the object at *AT. False: there is none. */
static bool take_target(const char **at, struct scanned_target *target)
{
    const char *begin = *at;
    struct span protocol;
    struct span status;
    struct span text;
    int64_t number;

    if (!take_string(at, "{\"address\":\"", &target->address) ||
        !take_string(at, ",\"protocol\":\"", &protocol) ||
        !take_number(at, ",\"port\":", &target->port) ||
        !take_number(at, ",\"last_port\":", &number) ||
        !take_string(at, ",\"status\":\"", &status) || !take_string(at, ",\"reason\":\"", &text) ||
        !take_number(at, ",\"since\":", &target->since)) {
        return false;
    }
    target->is_udp = skip(&protocol.data, "udp\"");
    target->has_failed = skip(&status.data, "offline\"");
    /* The other members are optional. */
    while (!skip(at, "}")) {
        if (skip(at, ",\"other_role\":true")) {
            target->has_failed = false;
        } else if (!take_string(at, ",\"", &text) || !skip(at, ":")) {
            return false;
        } else if (skip(at, "[")) { /* The choices, whose values are only numbers. */
            *at += strcspn(*at, "]");
            skip(at, "]");
        } else if (!take_string(at, "\"", &text)) {
            *at += strcspn(*at, ",}");
        }
    }
    target->text = (struct span){begin, (size_t)(*at - begin)};
    return true;
}

/* ERROR_CORRUPT, ERROR_NO_MEMORY. */
static int decode(const struct offline_search *search, struct span text,
                  struct traffic_listed_target *listed, struct error *error)
{
    json_error_t failure;
    json_t *json = json_read(text.data, text.size, JSON_READ_REPAIR, &failure);
    int rv = ERROR_INVALID;

    if (json != NULL) {
        rv = json_type_read(&traffic_target_json, json, JSON_MODE_STORED, search->tx->arena,
                            &listed->target, NULL, error);
        json_decref(json);
        /* The status doesn't need them, and the cache copies only texts. */
        listed->target.choices = NULL;
        listed->target.n_choices = 0;
    } else if (json_error_code(&failure) == json_error_out_of_memory) {
        return error_no_memory(error);
    }
    listed->place.address = arena_strdup(search->tx->arena, listed->place.address);
    if (listed->place.address == NULL) {
        return error_no_memory(error);
    }
    return rv != ERROR_INVALID
               ? rv
               : error_set(error, ERROR_CORRUPT, "The health of %s has a bad target",
                           listed->place.address);
}

/* -- Hosts ----------------------------------------------------------------- */

/* NULL: out of memory. */
static struct host *find_or_add_host(struct offline_search *search, struct span address)
{
    struct host *host = hash_table_object(
        hash_table_find(&search->hosts, address.data, address.size), struct host, entry);

    if (host != NULL) {
        return host;
    }
    host = arena_calloc(&search->arena, 1, sizeof *host);
    address.data = arena_memdup(&search->arena, address.data, address.size);
    if (host == NULL || address.data == NULL) {
        return NULL;
    }
    host->address = address;
    hash_table_add(&search->hosts, &host->entry, address.data, address.size);
    return host;
}

/* False: out of memory. */
static bool count_port(struct offline_search *search, struct host *host,
                       const struct scanned_target *target)
{
    const struct host_port_key key = {host, target->port, target->is_udp};
    struct host_port *port;

    /* Most hosts have one port, which then needs no look-up. */
    if (host->last_port == NULL || memcmp(&host->last_port->key, &key, sizeof key) != 0) {
        host->last_port = hash_table_object(hash_table_find(&search->ports, &key, sizeof key),
                                            struct host_port, entry);
    }
    if (host->last_port != NULL) {
        return true;
    }
    port = arena_alloc(&search->arena, sizeof *port);
    if (port == NULL) {
        return false;
    }
    port->key = key;
    hash_table_add(&search->ports, &port->entry, &port->key, sizeof key);
    host->last_port = port;
    host->counts.n_ports++;
    return true;
}

/* False: out of memory. */
static bool count_for_host(struct offline_search *search, const struct held_address *place,
                           const struct scanned_target *target)
{
    struct host *host = find_or_add_host(search, target->address);

    if (host == NULL) {
        return false;
    }
    if (host->counts.n_targets++ == 0 || target->since < host->since) {
        host->since = target->since;
        host->first = (struct span){
            arena_memdup(&search->arena, target->text.data, target->text.size), target->text.size};
        host->counts.first.place = *place;
        host->counts.first.place.address = arena_strdup(&search->arena, place->address);
    }
    host->counts.n_load_balancers += host->last_record != search->n_records;
    host->last_record = search->n_records;
    return host->first.data != NULL && host->counts.first.place.address != NULL &&
           count_port(search, host, target);
}

static int compare_hosts(const void *left, const void *right)
{
    const struct host *a = *(const struct host *const *)left;
    const struct host *b = *(const struct host *const *)right;

    if (a->counts.n_load_balancers != b->counts.n_load_balancers) {
        return a->counts.n_load_balancers > b->counts.n_load_balancers ? -1 : 1;
    }
    return strcmp(a->address.data, b->address.data);
}

static int list_hosts(struct offline_search *search, struct error *error)
{
    struct traffic_offline *offline = search->offline;
    const size_t n = search->hosts.n_entries;
    const struct host **hosts =
        (const struct host **)arena_calloc(&search->arena, n + 1, sizeof(void *));
    struct hash_entry *entry = NULL;
    int rv = ERROR_NONE;

    if (hosts == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n; i++) {
        entry = hash_table_next(&search->hosts, entry);
        hosts[i] = hash_table_object(entry, struct host, entry);
    }
    qsort((void *)hosts, n, sizeof(void *), compare_hosts);
    offline->n_hosts = (int64_t)n;
    for (size_t i = 0; rv == ERROR_NONE && i < n && i < TRAFFIC_LISTED_MAX; i++) {
        offline->hosts[offline->n_listed_hosts++] = hosts[i]->counts;
        rv = decode(search, hosts[i]->first, &offline->hosts[i].first, error);
    }
    return rv;
}

/* -- Records --------------------------------------------------------------- */

/* TARGETS is the JSON of the health at PLACE. */
static int add_record(struct offline_search *search, const struct held_address *place,
                      const char *targets, struct error *error)
{
    struct traffic_offline *offline = search->offline;
    struct scanned_target target;
    int rv = ERROR_NONE;

    search->n_records++;
    while (rv == ERROR_NONE && (skip(&targets, "[") || skip(&targets, ",")) &&
           take_target(&targets, &target)) {
        if (!target.has_failed) {
            continue;
        }
        offline->n_targets++;
        if (!count_for_host(search, place, &target)) {
            rv = error_no_memory(error);
        } else if (offline->n_listed_targets < TRAFFIC_LISTED_MAX) {
            struct traffic_listed_target *listed = &offline->targets[offline->n_listed_targets++];

            listed->place = *place;
            rv = decode(search, target.text, listed, error);
        }
    }
    return rv;
}

static int add_report(struct offline_search *search, const struct network *network,
                      const struct traffic_health *health, struct error *error)
{
    const struct held_address place = {network->project_name, network->name,
                                       health->listen_address};
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < health->n_targets; i++) {
        json_type_write(&w, &traffic_target_json, &health->targets[i]);
    }
    json_write_array_end(&w);
    rv = buffer_string(&text) == NULL ? error_no_memory(error)
                                      : add_record(search, &place, text.data, error);
    buffer_close(&text);
    return rv;
}

static bool is_of_network(const struct health_report *report, const struct network *network)
{
    return strcmp(report->network, network->name) == 0 &&
           strcmp(report->project, network->project_name) == 0;
}

static int add_row(void *data, const void *object, struct error *error)
{
    const struct offline_row *row = object;
    struct offline_search *search = data;
    const struct network *network = search->network;
    const struct held_address place = {network->project_name, network->name, row->listen_address};
    const struct health_report *report = unstored_health_find(search->unstored, place.address);

    return report != NULL && is_of_network(report, network)
               ? ERROR_NONE
               : add_record(search, &place, row->targets, error);
}

static int count(struct store_tx *tx, const struct network *networks, size_t n_networks,
                 const struct unstored_health *unstored, struct traffic_offline *offline,
                 struct error *error)
{
    struct offline_search search = {.tx = tx, .unstored = unstored, .offline = offline};
    int rv = ERROR_NONE;

    for (size_t i = 0; i < n_networks; i++) {
        for (size_t j = 0; rv == ERROR_NONE && j < unstored->n_reports; j++) {
            if (is_of_network(&unstored->reports[j], &networks[i])) {
                rv = add_report(&search, &networks[i], &unstored->reports[j].health, error);
            }
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_networks; i++) {
        search.network = &networks[i];
        rv = query_traffic_offline_rows(tx->db, networks[i].id, add_row, &search, error);
    }
    rv = rv != ERROR_NONE ? rv : list_hosts(&search, error);
    hash_table_close(&search.hosts);
    hash_table_close(&search.ports);
    arena_close(&search.arena);
    return rv;
}

int traffic_offline_read(struct store_tx *tx, const struct network *networks, size_t n_networks,
                         const struct unstored_health *unstored, struct offline_cache *cache,
                         struct traffic_offline *offline, struct error *error)
{
    const uint64_t image = db_image_number(db_copy_image(tx->db->conn));
    /* Unstored health changes without a new image. */
    const bool uses_cache = cache != NULL && unstored->n_reports == 0;
    int rv;

    if (uses_cache && offline_cache_find(cache, image, tx->arena, offline)) {
        return ERROR_NONE;
    }
    rv = count(tx, networks, n_networks, unstored, offline, error);
    if (rv == ERROR_NONE && uses_cache) {
        offline_cache_set(cache, image, offline);
    }
    return rv;
}
