#include "traffic/model/catalog/catalog.h"

#include "base/buffer.h"
#include "base/fnv.h"
#include "base/xalloc.h"
#include "rules/keys/additions.h"
#include "rules/keys/config_key.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/mode.h"
#include "rules/keys/react.h"
#include "rules/keys/self_test.h"
#include "rules/keys/ties.h"
#include "rules/text.h"
#include "rules/traffic/failover.h"
#include "rules/traffic/traffic_body.h"
#include "traffic/model/catalog/service_builder.h"
#include "traffic/model/catalog/switches.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UPLINKS_PROJECT "default"

/* The value of a boolean key whose default comes from another key. */
enum choice { CHOICE_UNSET, CHOICE_OFF, CHOICE_ON };

/* A network stays in the catalog while the store has it or while it has entries. So the changes of
 * one revision may come in any order. */
struct network {
    struct hash_entry in_catalog;
    struct queue entries;
    bool exists;
    enum lbstate_network_type type;
    enum service_source source;
    uint16_t failover_ms;
    bool is_bgp;
    bool is_whole;
    bool is_notify;
    bool withdraws;
    bool has_bounded_targets;
    uint64_t tenant; /* The network's id for quotas (usage_counts.h); 0: it has no quotas. */
    enum choice self_test;
    enum choice watch_clients;
    bool has_gateway_failover;
    bool reacts;
    struct buffer uplink; /* A served OVN network: its uplink network's KEY. Otherwise empty. */
    struct buffer routes; /* An array of struct route. */
    char parent[ROUTE_PARENT_SIZE];
    char key[]; /* The project and the network's name, each with a NUL. */
};

/* All records (entries) that have the same listen address. There is rarely more than one. */
struct listing {
    struct hash_entry in_catalog;
    struct ip address;
    struct queue entries;
    struct route route; /* Storage for the route that catalog_find() returns. */
};

struct entry {
    struct catalog_record record;
    enum lbstate_kind kind;
    bool inherits_reaction;   /* The record lacks traffic.react. */
    bool inherits_withdrawal; /* A load balancer without traffic.withdraw uses its network's. */
    enum choice self_test;
    enum choice watch_clients;
    struct network *network;
    struct queue in_network;
    struct listing *listing;
    struct queue in_listing;
};

static enum choice read_choice(const char *value)
{
    return value[0] == '\0' ? CHOICE_UNSET : config_is_false(value) ? CHOICE_OFF : CHOICE_ON;
}

static bool is_chosen(enum choice of_record, enum choice of_network, bool fallback)
{
    const enum choice choice = of_record != CHOICE_UNSET ? of_record : of_network;

    return choice == CHOICE_UNSET ? fallback : choice == CHOICE_ON;
}

static void write_key(struct buffer *key, const char *project, const char *name)
{
    buffer_append(key, project, strlen(project) + 1);
    buffer_append(key, name, strlen(name) + 1);
}

static struct network *find_network(const struct catalog *catalog, const struct buffer *key)
{
    return hash_table_object(hash_table_find(&catalog->networks, key->data, key->size),
                             struct network, in_catalog);
}

static struct listing *find_listing(const struct catalog *catalog, const struct ip *address)
{
    return hash_table_object(hash_table_find(&catalog->listings, address, sizeof *address),
                             struct listing, in_catalog);
}

/* Returns the network that defines the routes of NETWORK: its uplink, or NETWORK itself. NULL:
 * NETWORK isn't served. */
static const struct network *route_owner(const struct catalog *catalog,
                                         const struct network *network)
{
    if (network->uplink.size > 0) {
        return find_network(catalog, &network->uplink);
    }
    return network->exists && network->type == LBSTATE_NETWORK_TYPE_LAN ? network : NULL;
}

static const struct route *routes_of(const struct network *network, size_t *ret_n)
{
    *ret_n = network->routes.size / sizeof(struct route);
    return (const void *)network->routes.data;
}

/* True: A is served in place of B, which has the same address. A lan network wins, so that
 * importing a network of another type can't take the address away. */
static bool precedes(const struct entry *a, const struct entry *b)
{
    int order = strcmp(a->record.project, b->record.project);

    if (a->network->type != b->network->type) {
        return a->network->type == LBSTATE_NETWORK_TYPE_LAN;
    }
    return (order != 0 ? order : strcmp(a->record.network, b->record.network)) < 0;
}

const struct catalog_record *catalog_find(const struct catalog *catalog, const struct ip *address,
                                          const struct route **ret_route)
{
    struct listing *listing = find_listing(catalog, address);
    const struct entry *best = NULL;

    if (ret_route != NULL) {
        *ret_route = NULL;
    }
    if (listing == NULL) {
        return NULL;
    }
    QUEUE_FOR_EACH(const struct entry, entry, &listing->entries, in_listing) {
        if (route_owner(catalog, entry->network) != NULL &&
            (best == NULL || precedes(entry, best))) {
            best = entry;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    if (ret_route != NULL) {
        size_t n;
        const struct route *routes = routes_of(route_owner(catalog, best->network), &n);

        for (size_t i = 0; i < n && *ret_route == NULL; i++) {
            *ret_route = ip_subnet_contains(&routes[i].subnet, address) ? &routes[i] : NULL;
        }
        if (*ret_route != NULL) {
            listing->route = **ret_route;
        } else if (best->record.fault == NULL && best->network->type == LBSTATE_NETWORK_TYPE_LAN) {
            listing->route = (struct route){.subnet = ip_host_subnet(address), .is_stray = 1};
            memcpy(listing->route.parent, best->network->parent, ROUTE_PARENT_SIZE);
        } else {
            return &best->record;
        }
        listing->route.is_bgp = best->network->is_bgp;
        listing->route.is_whole = best->network->is_whole;
        listing->route.is_notify = best->network->is_notify;
        *ret_route = &listing->route;
    }
    return &best->record;
}

/* Returns a /32 or /128 route for an ADDRESS outside the routes of its network, or NULL. */
static const struct route *find_stray_route(const struct catalog *catalog, const struct ip *address)
{
    const struct route *route;

    catalog_find(catalog, address, &route);
    return route != NULL && route->is_stray ? route : NULL;
}

void catalog_visit_routes(const struct catalog *catalog,
                          void (*visit)(void *data, const struct route *route), void *data)
{
    HASH_TABLE_FOR_EACH(const struct network, network, &catalog->networks, in_catalog) {
        const struct network *owner = route_owner(catalog, network);
        size_t n = 0;
        const struct route *routes = owner == NULL ? NULL : routes_of(owner, &n);

        for (size_t i = 0; i < n; i++) {
            struct route route = routes[i];

            route.is_bgp = network->is_bgp;
            route.is_whole = network->is_whole;
            route.is_notify = network->is_notify;
            visit(data, &route);
        }
    }
    HASH_TABLE_FOR_EACH(struct listing, each, &catalog->listings, in_catalog) {
        const struct route *route = find_stray_route(catalog, &each->address);

        if (route != NULL) {
            visit(data, route);
        }
    }
}

unsigned catalog_get_extra_failover_ms(const struct catalog *catalog)
{
    unsigned longest_ms = FAILOVER_SILENT_MS;

    HASH_TABLE_FOR_EACH(const struct network, network, &catalog->networks, in_catalog) {
        if (route_owner(catalog, network) != NULL && network->failover_ms > longest_ms) {
            longest_ms = network->failover_ms;
        }
    }
    return longest_ms - FAILOVER_SILENT_MS;
}

static void remove_entry(struct catalog *catalog, struct entry *entry)
{
    queue_remove(&entry->in_network);
    queue_remove(&entry->in_listing);
    if (queue_empty(&entry->listing->entries)) {
        hash_table_remove(&catalog->listings, &entry->listing->in_catalog);
        free(entry->listing);
    }
    catalog_record_clear_service(&entry->record);
    free(entry->record.health);
    free(entry);
}

static void remove_network(struct catalog *catalog, struct network *network)
{
    QUEUE_FOR_EACH_SAFE(struct entry, i, &network->entries, in_network) {
        remove_entry(catalog, i);
    }
    hash_table_remove(&catalog->networks, &network->in_catalog);
    buffer_close(&network->uplink);
    buffer_close(&network->routes);
    free(network);
}

void catalog_close(struct catalog *catalog)
{
    HASH_TABLE_FOR_EACH_SAFE(struct network, network, &catalog->networks, in_catalog) {
        remove_network(catalog, network);
    }
    hash_table_close(&catalog->networks);
    hash_table_close(&catalog->listings);
    usage_counts_close(&catalog->restricted);
    catalog->n_tenants = 0;
}

static struct network *get_network(struct catalog *catalog, const struct lbstate_change *change)
{
    struct network *network;
    struct buffer key = {0};

    write_key(&key, change->project, change->network);
    xalloc_check_buffer(&key);
    network = find_network(catalog, &key);
    if (network == NULL) {
        network = xcalloc(1, sizeof *network + key.size);
        queue_init(&network->entries);
        network->failover_ms = FAILOVER_SILENT_MS;
        memcpy(network->key, key.data, key.size);
        hash_table_add(&catalog->networks, &network->in_catalog, network->key, key.size);
    }
    buffer_close(&key);
    return network;
}

static void note_entries(const struct catalog *catalog, const struct network *network)
{
    QUEUE_FOR_EACH(struct entry, i, &network->entries, in_network) {
        catalog->on_changed(catalog->data, &i->listing->address);
    }
}

static void add_routes(struct network *network, const char *list, struct route *route)
{
    struct text_list elements;
    const char *element;

    if (!text_list_init(&elements, list)) {
        xalloc_die();
    }
    while ((element = text_list_next(&elements)) != NULL) {
        /* Skip values that aren't subnets, such as a bridge's ipv4.address=none. */
        if (ip_subnet_parse(element, &route->subnet)) {
            route->subnet.address = ip_subnet_first(&route->subnet);
            xbuffer_append(&network->routes, route, sizeof *route);
        }
    }
    text_list_close(&elements);
}

static const char *get(const struct lbstate_network *record, const char *key)
{
    return service_config_get(record->config, record->n_config, key);
}

/* Parses traffic.failover_ms. An invalid value, as from direct SQL, counts as unset. */
static uint16_t read_failover_ms(const char *text)
{
    int64_t ms;

    return config_parse_int(text, &ms) && ms >= FAILOVER_MIN_MS && ms <= FAILOVER_MAX_MS
               ? (uint16_t)ms
               : FAILOVER_SILENT_MS;
}

static void read_network(struct network *network, const struct lbstate_network *record)
{
    /* The keys with subnets for listen addresses. These include the network's own subnet. */
    static const char *const keys[] = {"ipv4.routes",  "ipv6.routes",  "ipv4.gateway",
                                       "ipv6.gateway", "ipv4.address", "ipv6.address"};
    const char *parent = get(record, "parent");
    const char *vlan = *parent == '\0' ? "" : get(record, "vlan");
    struct route route = {0};

    network->type = record->type;
    network->self_test = read_choice(get(record, SELF_TEST_KEY));
    network->watch_clients = read_choice(get(record, WATCH_CLIENTS_KEY));
    network->has_gateway_failover = !config_is_false(get(record, GATEWAY_FAILOVER_KEY));
    network->reacts = !config_is_false(get(record, REACT_KEY));
    network->source = source_read(get(record, SOURCE_KEY), "").source;
    network->failover_ms = read_failover_ms(get(record, FAILOVER_KEY));
    network->is_whole = announce_is_whole(get(record, ANNOUNCE_KEY));
    network->is_bgp = announce_is_bgp(get(record, ANNOUNCE_KEY));
    network->is_notify = announce_is_notify(get(record, ANNOUNCE_KEY));
    network->has_bounded_targets = *get(record, "traffic.targets") != '\0';
    network->withdraws = config_is_true(get(record, WITHDRAW_KEY));
    if (record->type == LBSTATE_NETWORK_TYPE_OVN) {
        if (config_is_true(get(record, "traffic.serve"))) {
            write_key(&network->uplink, UPLINKS_PROJECT, get(record, "network"));
        }
        xalloc_check_buffer(&network->uplink);
        return;
    }
    snprintf(route.parent, sizeof route.parent, "%s%s%s", parent, *vlan == '\0' ? "" : ".", vlan);
    memcpy(network->parent, route.parent, sizeof network->parent);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        add_routes(network, get(record, keys[i]), &route);
    }
}

static bool has_other_defaults(const struct service *service, bool is_lan)
{
    for (size_t i = 0; i < service->n_settings; i++) {
        struct check_settings settings = service->settings[i];

        if (check_settings_set_defaults(&settings, is_lan)) {
            return true;
        }
    }
    return false;
}

/* Applies the defaults of the network to the record of ENTRY. A service is constant, so a changed
 * default makes a new service. */
static void follow_network(struct catalog *catalog, struct entry *entry)
{
    bool is_lan = entry->network->type == LBSTATE_NETWORK_TYPE_LAN;
    const struct service *service = entry->record.service;
    struct check_settings *settings;
    struct service draft;
    enum service_source source;
    bool lends_address;

    if (entry->network->is_whole && entry->record.revision > catalog->whole_revision) {
        catalog->whole_revision = entry->record.revision;
    }
    entry->record.needs_ports = is_lan && entry->kind == LBSTATE_KIND_LOAD_BALANCER;
    entry->record.has_bounded_targets = entry->network->has_bounded_targets;
    if (entry->inherits_reaction) {
        entry->record.reacts = entry->network->reacts;
    }
    if (entry->inherits_withdrawal) {
        entry->record.withdraws = entry->network->withdraws;
    }
    if (entry->record.own_check != NULL &&
        check_settings_set_defaults(entry->record.own_check, is_lan)) {
        entry->record.version = ++catalog->last_version;
    }
    entry->record.has_self_test = is_chosen(entry->self_test, entry->network->self_test, true);
    entry->record.watches_clients =
        is_chosen(entry->watch_clients, entry->network->watch_clients, entry->record.has_self_test);
    /* Another program may answer the trials of a staged address. */
    entry->record.has_self_test &= entry->record.stage == STAGE_NONE;
    if (service == NULL) {
        return;
    }
    source = source_resolve(service->source_keys, entry->network->source);
    /* Behind BGP, use the node's source: answers to the listen address may reach another node. */
    source = source == SOURCE_LISTEN && entry->network->is_bgp ? SOURCE_NODE : source;
    lends_address =
        entry->network->is_whole || (entry->network->is_bgp && service->address.family == 6);
    if (source == service->source && service->is_bgp == entry->network->is_bgp &&
        service->tenant == entry->network->tenant && service->lends_address == lends_address &&
        !has_other_defaults(service, is_lan)) {
        return;
    }
    settings = xcalloc(service->n_settings + 1U, sizeof *settings);
    for (size_t i = 0; i < service->n_settings; i++) {
        settings[i] = service->settings[i];
        check_settings_set_defaults(&settings[i], is_lan);
        settings[i].tenant = entry->network->tenant;
    }
    draft = *service;
    draft.settings = settings;
    draft.tenant = entry->network->tenant;
    draft.source = source;
    draft.is_bgp = entry->network->is_bgp;
    draft.lends_address = lends_address;
    entry->record.service = service_new(&draft);
    service_unref(service);
    free(settings);
    entry->record.version = ++catalog->last_version;
}

/* Updates the entries of NETWORK after a change of the network or of its project. */
static void update_entries(struct catalog *catalog, struct network *network)
{
    const uint64_t project = fnv_add_text(FNV_START, network->key);
    const char *name = network->key + strlen(network->key) + 1;
    const bool is_tenant = network->exists && network->has_bounded_targets &&
                           usage_counts_get(&catalog->restricted, project) > 0;

    catalog->n_tenants -= network->tenant != 0;
    network->tenant = is_tenant ? fnv_add_text(project, name) | 1 : 0;
    catalog->n_tenants += is_tenant;
    QUEUE_FOR_EACH(struct entry, entry, &network->entries, in_network) {
        entry->record.failover_ms = network->failover_ms;
        entry->record.has_gateway_failover = network->has_gateway_failover;
        entry->record.is_bgp = network->is_bgp;
        entry->record.is_whole = network->is_whole;
        follow_network(catalog, entry);
    }
    note_entries(catalog, network);
}

/* Updates the project's networks if its key `restricted` has changed. RECORD is NULL if deleted. */
static void change_project(struct catalog *catalog, const char *name,
                           const struct lbstate_project *record)
{
    const uint64_t project = fnv_add_text(FNV_START, name);
    const bool is_restricted =
        record != NULL &&
        config_is_true(service_config_get(record->config, record->n_config, "restricted"));

    if (is_restricted == (usage_counts_get(&catalog->restricted, project) > 0)) {
        return;
    }
    if (is_restricted) {
        usage_counts_add(&catalog->restricted, project, 1);
    } else {
        usage_counts_remove_one(&catalog->restricted, project);
    }
    HASH_TABLE_FOR_EACH(struct network, network, &catalog->networks, in_catalog) {
        if (strcmp(network->key, name) == 0) {
            update_entries(catalog, network);
        }
    }
}

static void change_network(struct catalog *catalog, struct network *network,
                           const struct lbstate_network *record)
{
    catalog->routes_changed |= route_owner(catalog, network) != NULL;
    buffer_close(&network->uplink);
    buffer_close(&network->routes);
    network->exists = record != NULL;
    if (record != NULL) {
        read_network(network, record);
    }
    catalog->routes_changed |= route_owner(catalog, network) != NULL;
    update_entries(catalog, network);
    if (network->type == LBSTATE_NETWORK_TYPE_OVN) {
        return;
    }
    HASH_TABLE_FOR_EACH(const struct network, other, &catalog->networks, in_catalog) {
        if (other != network && route_owner(catalog, other) == network) {
            catalog->routes_changed = true;
            note_entries(catalog, other);
        }
    }
}

static struct entry *find_entry(const struct catalog *catalog, const struct network *network,
                                const struct ip *address)
{
    const struct listing *listing = find_listing(catalog, address);

    if (listing == NULL) {
        return NULL;
    }
    QUEUE_FOR_EACH(struct entry, entry, &listing->entries, in_listing) {
        if (entry->network == network) {
            return entry;
        }
    }
    return NULL;
}

static struct entry *add_entry(struct catalog *catalog, struct network *network,
                               const struct ip *address)
{
    struct listing *listing = find_listing(catalog, address);
    struct entry *entry = xcalloc(1, sizeof *entry);

    if (listing == NULL) {
        listing = xcalloc(1, sizeof *listing);
        listing->address = *address;
        queue_init(&listing->entries);
        hash_table_add(&catalog->listings, &listing->in_catalog, &listing->address,
                       sizeof *address);
    }
    entry->record.project = network->key;
    entry->record.network = network->key + strlen(network->key) + 1;
    entry->record.failover_ms = network->failover_ms;
    entry->record.has_gateway_failover = network->has_gateway_failover;
    entry->record.is_bgp = network->is_bgp;
    entry->record.is_whole = network->is_whole;
    entry->network = network;
    entry->listing = listing;
    queue_push(&network->entries, &entry->in_network);
    queue_push(&listing->entries, &entry->in_listing);
    return entry;
}

/* Reads the keys that load balancers, forwards and floating addresses have in common. */
static void read_keys(struct entry *entry, const struct lbstate_pair *config, size_t n_config)
{
    const char *react = service_config_get(config, n_config, REACT_KEY);

    entry->record.has_preference = *service_config_get(config, n_config, TIES_PREFER_KEY) != '\0';
    entry->record.prefix_length = (uint8_t)prefix_length_read(
        service_config_get(config, n_config, PREFIX_LENGTH_KEY), &entry->listing->address);
    entry->record.stage = entry->record.is_bgp
                              ? STAGE_NONE
                              : stage_parse(service_config_get(config, n_config, STAGED_KEY));
    entry->inherits_reaction = react[0] == '\0';
    entry->record.reacts = !config_is_false(react);
    if (!ip_parse(service_config_get(config, n_config, TIES_WITH_KEY), &entry->record.with)) {
        entry->record.with = (struct ip){0};
    }
    entry->self_test = read_choice(service_config_get(config, n_config, SELF_TEST_KEY));
    entry->watch_clients = read_choice(service_config_get(config, n_config, WATCH_CLIENTS_KEY));
}

static void read_record(struct catalog *catalog, struct entry *entry,
                        const struct lbstate_change *change)
{
    struct catalog_record *record = &entry->record;
    struct error error;
    int rv;

    catalog_record_clear_service(record);
    entry->kind = change->kind;
    entry->inherits_withdrawal = record->withdraws = false;
    record->version = ++catalog->last_version;
    record->is_floating = change->kind == LBSTATE_KIND_ADDRESS;
    if (record->is_floating) {
        const struct lbstate_address *address = change->record.address;

        record->revision = address->revision;
        read_keys(entry, address->config, address->n_config);
        catalog_record_read_client_ports(record, address);
        rv = catalog_record_read_own_check(record, address, &error);
        rv = rv != ERROR_NONE ? rv
                              : catalog_record_read_local_checks(record, address->config,
                                                                 address->n_config, &error);
    } else if (change->kind == LBSTATE_KIND_FORWARD) {
        record->revision = change->record.forward->revision;
        read_keys(entry, change->record.forward->config, change->record.forward->n_config);
        rv = service_from_forward(change->record.forward, &record->service, &error);
    } else {
        const struct lbstate_load_balancer *lb = change->record.load_balancer;
        const char *withdraw = service_config_get(lb->config, lb->n_config, WITHDRAW_KEY);

        record->revision = lb->revision;
        read_keys(entry, lb->config, lb->n_config);
        catalog_record_read_backends(record, lb);
        entry->inherits_withdrawal = withdraw[0] == '\0';
        record->withdraws = config_is_true(withdraw);
        rv = catalog_record_read_local_checks(record, lb->config, lb->n_config, &error);
        rv = rv != ERROR_NONE ? rv : service_from_load_balancer(lb, &record->service, &error);
    }
    if (rv == ERROR_NONE) {
        follow_network(catalog, entry);
    } else {
        record->fault = xstrdup(error.message);
    }
}

static size_t index_of_member(const struct catalog *catalog, uint64_t id)
{
    size_t i = 0;

    while (i < CATALOG_MEMBERS_MAX && catalog->members[i].id != id) {
        i++;
    }
    return i;
}

const char *catalog_find_member(const struct catalog *catalog, uint64_t id)
{
    size_t i = index_of_member(catalog, id);

    return i < CATALOG_MEMBERS_MAX && catalog->members[i].name[0] != '\0' ? catalog->members[i].name
                                                                          : NULL;
}

static void name_member(struct catalog *catalog, uint64_t id, const char *name)
{
    size_t i = index_of_member(catalog, id);
    struct catalog_member *member =
        &catalog->members[i < CATALOG_MEMBERS_MAX ? i : catalog->n_named++ % CATALOG_MEMBERS_MAX];

    member->id = id;
    snprintf(member->name, sizeof member->name, "%s", name);
}

static bool is_about_record(const struct lbstate_change *change)
{
    return change->kind == LBSTATE_KIND_HOLDER || change->kind == LBSTATE_KIND_HEALTH;
}

static void change_entry(struct catalog *catalog, struct network *network,
                         const struct lbstate_change *change)
{
    struct entry *entry;
    struct ip address;

    /* Only direct SQL can store a name that is no address. Such a record gets no packets. */
    if (!ip_parse(change->name, &address)) {
        return;
    }
    catalog->on_changed(catalog->data, &address);
    entry = find_entry(catalog, network, &address);
    if (!is_about_record(change) && change->record.any != NULL) {
        entry = entry != NULL ? entry : add_entry(catalog, network, &address);
        catalog->routes_changed |= find_stray_route(catalog, &address) != NULL;
        read_record(catalog, entry, change);
        catalog->routes_changed |= find_stray_route(catalog, &address) != NULL;
        return;
    }
    if (entry == NULL) {
        return;
    }
    if (change->kind == LBSTATE_KIND_HOLDER) {
        const struct lbstate_holder *holder = change->record.holder;

        entry->record.holder = holder == NULL ? 0 : (uint64_t)holder->member_id;
        entry->record.is_stranded = holder != NULL && holder->stranded;
        if (holder != NULL && holder->member != NULL) {
            name_member(catalog, entry->record.holder, holder->member);
        }
    } else if (change->kind == LBSTATE_KIND_HEALTH) {
        free(entry->record.health);
        entry->record.health = NULL;
        entry->record.n_reports++;
        if (change->record.health != NULL) {
            catalog_record_read_health(&entry->record, change->record.health);
        }
    } else if (change->kind == entry->kind) {
        catalog->routes_changed |= find_stray_route(catalog, &address) != NULL;
        remove_entry(catalog, entry);
        catalog->routes_changed |= find_stray_route(catalog, &address) != NULL;
    }
}

static void apply_change(struct catalog *catalog, const struct lbstate_change *change)
{
    struct network *network;

    if (change->kind == LBSTATE_KIND_PROJECT) {
        change_project(catalog, change->project, change->record.project);
        return;
    }
    if (change->kind == LBSTATE_KIND_UNKNOWN) {
        return;
    }
    network = get_network(catalog, change);
    if (change->kind == LBSTATE_KIND_NETWORK) {
        change_network(catalog, network, change->record.network);
    } else {
        change_entry(catalog, network, change);
    }
    if (!network->exists && queue_empty(&network->entries)) {
        remove_network(catalog, network);
    }
}

static void apply_with_switches(struct catalog *catalog, const struct lbstate_change *change)
{
    struct switched_change copy;

    if (!catalog->lacks_additions) {
        apply_change(catalog, change);
        return;
    }
    switches_turn_off(change, &copy);
    apply_change(catalog, &copy.change);
    switched_change_close(&copy);
}

void catalog_set_level(struct catalog *catalog, int64_t level)
{
    const bool lacks_additions = level < LEASE_LEVEL;

    catalog->must_reload |= catalog->is_loaded && lacks_additions != catalog->lacks_additions &&
                            additions_count_switches() > 0;
    catalog->lacks_additions = lacks_additions;
    catalog->awaits_level = false;
}

void catalog_apply(struct catalog *catalog, const struct lbstate_watch_event *event)
{
    if (catalog->awaits_level && additions_count_switches() > 0) {
        catalog->must_reload = true;
        return;
    }
    catalog->revision = event->revision;
    if (event->type == LBSTATE_WATCH_ALL) {
        uint64_t history = fnv_add_text(FNV_START, event->history);

        if (history != catalog->history) {
            catalog->is_emptied = catalog->has_had_network;
            catalog->has_had_network = false;
        }
        HASH_TABLE_FOR_EACH(const struct network, network, &catalog->networks, in_catalog) {
            note_entries(catalog, network);
        }
        catalog_close(catalog);
        catalog->is_loaded = true;
        catalog->whole_revision = 0;
        catalog->history = history;
        catalog->routes_changed = true;
    }
    /* An event may list a holder or health before its record, so records are applied first. */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < event->n_changes; i++) {
            if (is_about_record(event->changes[i]) == (pass == 1)) {
                apply_with_switches(catalog, event->changes[i]);
            }
        }
    }
    catalog->has_had_network |= catalog->networks.n_entries > 0;
    catalog->is_emptied &= !catalog->has_had_network;
}
