#include "ctl/commands/traffic/inventory.h"

#include "base/clock.h"
#include "client/watch_filter.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

#define KINDS                                                                                      \
    (1U << LBSTATE_KIND_NETWORK | 1U << LBSTATE_KIND_LOAD_BALANCER | 1U << LBSTATE_KIND_FORWARD |  \
     1U << LBSTATE_KIND_HOLDER | 1U << LBSTATE_KIND_HEALTH)

const char *inventory_config(const struct lbstate_pair *config, size_t n_config, const char *key)
{
    for (size_t i = 0; i < n_config; i++) {
        if (strcmp(config[i].key, key) == 0) {
            return config[i].value;
        }
    }
    return "";
}

static bool has_all_projects(const struct inventory *inventory)
{
    return inventory->ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL;
}

/* A project may use networks of the project default, but no two with the same name. ADDRESS is ""
 * for the network itself. The key is for buffer_close(). */
static struct buffer make_key(const struct inventory *inventory, const char *project,
                              const char *network, const char *address)
{
    struct buffer key = {0};

    buffer_printf(&key, "%s/%s/%s", has_all_projects(inventory) ? project : "", network, address);
    xalloc_string(&key);
    return key;
}

/* SIZE_MAX: there is none. */
static size_t find_index(const struct inventory *inventory, const char *project,
                         const char *network, const char *address)
{
    struct buffer key = make_key(inventory, project, network, address);
    const json_t *index = json_object_get(inventory->indexes, key.data);

    buffer_close(&key);
    return index != NULL ? (size_t)json_integer_value(index) : SIZE_MAX;
}

static void add_index(struct inventory *inventory, const struct inventory_network *network,
                      const char *address, size_t index)
{
    struct buffer key = make_key(inventory, network->project, network->name, address);

    xjson_set(inventory->indexes, key.data, json_integer((json_int_t)index));
    buffer_close(&key);
}

const struct inventory_entry *inventory_find(const struct inventory *inventory, const char *project,
                                             const char *network, const char *address)
{
    size_t i = address[0] != '\0' ? find_index(inventory, project, network, address) : SIZE_MAX;

    return i != SIZE_MAX ? &inventory->entries[i] : NULL;
}

static struct inventory_entry *
get_entry(struct inventory *inventory, const struct inventory_network *network, const char *address)
{
    size_t i = find_index(inventory, network->project, network->name, address);

    if (i == SIZE_MAX) {
        const struct inventory_entry entry = {.network = network, .address = xstrdup(address)};

        buffer_append(&inventory->entry_memory, &entry, sizeof entry);
        xalloc_check_buffer(&inventory->entry_memory);
        inventory->entries = (void *)inventory->entry_memory.data;
        i = inventory->n_entries++;
        add_index(inventory, network, address, i);
    }
    return &inventory->entries[i];
}

static void clear_entry(struct inventory_entry *entry)
{
    lbstate_v2_load_balancer_free(entry->lb);
    lbstate_v2_forward_free(entry->forward);
    lbstate_v2_holder_free(entry->holder);
    lbstate_v2_health_free(entry->health);
    free(entry->line);
    *entry = (struct inventory_entry){.network = entry->network, .address = entry->address};
}

static bool have_same_states(const struct lbstate_load_balancer *a,
                             const struct lbstate_load_balancer *b)
{
    bool are_same = a != NULL && a->n_backends == b->n_backends;

    for (size_t i = 0; are_same && i < a->n_backends; i++) {
        are_same = a->backends[i].state == b->backends[i].state &&
                   strcmp(a->backends[i].name, b->backends[i].name) == 0 &&
                   strcmp(a->backends[i].target_address, b->backends[i].target_address) == 0;
    }
    return are_same;
}

static void take_load_balancer(struct inventory_entry *entry, const struct lbstate_change *change)
{
    struct lbstate_load_balancer *lb = change->record.load_balancer;

    if (lb != NULL && !have_same_states(entry->lb, lb)) {
        entry->states_revision = lb->revision;
    }
    lbstate_v2_load_balancer_free(entry->lb);
    free(entry->line);
    entry->lb = lb;
    entry->line = lb != NULL && change->json != NULL ? xstrdup(change->json) : NULL;
}

static void take_record(struct inventory_entry *entry, struct lbstate_change *change)
{
    if (change->kind == LBSTATE_KIND_LOAD_BALANCER) {
        take_load_balancer(entry, change);
    } else if (change->kind == LBSTATE_KIND_FORWARD) {
        lbstate_v2_forward_free(entry->forward);
        entry->forward = change->record.forward;
    } else if (change->kind == LBSTATE_KIND_HOLDER) {
        lbstate_v2_holder_free(entry->holder);
        entry->holder = change->record.holder;
    } else if (change->kind == LBSTATE_KIND_HEALTH) {
        lbstate_v2_health_free(entry->health);
        entry->health = change->record.health;
    } else {
        return;
    }
    change->record.any = NULL;
}

static bool is_host(const struct inventory *inventory, const char *target)
{
    struct in6_addr address;

    return endpoint_parse_address(target, &address) &&
           memcmp(&address, inventory->host, sizeof address) == 0;
}

/* True: CHANGE has a load balancer or forward with the inventory's host as a target. */
static bool leads_to_host(const struct inventory *inventory, const struct lbstate_change *change)
{
    const struct lbstate_load_balancer *lb =
        change->kind == LBSTATE_KIND_LOAD_BALANCER ? change->record.load_balancer : NULL;
    const struct lbstate_forward *forward =
        change->kind == LBSTATE_KIND_FORWARD ? change->record.forward : NULL;
    bool leads =
        forward != NULL &&
        is_host(inventory, inventory_config(forward->config, forward->n_config, "target_address"));

    for (size_t i = 0; !leads && lb != NULL && i < lb->n_backends; i++) {
        leads = is_host(inventory, lb->backends[i].target_address);
    }
    for (size_t i = 0; !leads && forward != NULL && i < forward->n_ports; i++) {
        leads = is_host(inventory, forward->ports[i].target_address);
    }
    return leads;
}

/* True: the inventory has the record of CHANGE. For a holder or a health, the entry suffices, because they
 * are deleted after their record. */
static bool has_record(const struct inventory *inventory, const struct lbstate_change *change)
{
    const struct inventory_entry *entry =
        inventory_find(inventory, change->project, change->network, change->name);

    return entry != NULL && (change->kind != LBSTATE_KIND_LOAD_BALANCER || entry->lb != NULL) &&
           (change->kind != LBSTATE_KIND_FORWARD || entry->forward != NULL);
}

/* NULL: CHANGE isn't about one of the inventory's networks. */
static struct inventory_network *find_network(const struct inventory *inventory,
                                              const struct lbstate_change *change)
{
    const size_t i = find_index(inventory, change->project, change->network, "");

    return i != SIZE_MAX && strcmp(inventory->networks[i].project, change->project) == 0
               ? &inventory->networks[i]
               : NULL;
}

/* True: EVENT gives the host to a record whose holder and health the inventory has left out. */
static bool needs_all_again(const struct inventory *inventory,
                            const struct lbstate_watch_event *event)
{
    for (size_t i = 0; inventory->host != NULL && i < event->n_changes; i++) {
        const struct lbstate_change *change = event->changes[i];

        if (change->type == LBSTATE_CHANGE_UPDATE && leads_to_host(inventory, change) &&
            find_network(inventory, change) != NULL && !has_record(inventory, change)) {
            return true;
        }
    }
    return false;
}

static void take_change(struct inventory *inventory, struct lbstate_change *change)
{
    struct inventory_network *network = find_network(inventory, change);

    if (network == NULL) {
        return;
    }
    if (change->kind != LBSTATE_KIND_NETWORK) {
        if (inventory->host == NULL || leads_to_host(inventory, change) ||
            has_record(inventory, change)) {
            take_record(get_entry(inventory, network, change->name), change);
        }
    } else if (change->record.network != NULL) {
        const struct lbstate_network *record = change->record.network;
        const char *announce =
            inventory_config(record->config, record->n_config, "traffic.announce");

        network->is_served =
            record->type == LBSTATE_NETWORK_TYPE_LAN ||
            text_is_true(inventory_config(record->config, record->n_config, "traffic.serve"));
        network->is_bgp = strncmp(announce, "bgp", 3) == 0;
    }
}

/* Opens a watch, in place of the present one. Its first records are all of one moment. */
static int start_watch(struct inventory *inventory, struct lbstate_error *error)
{
    struct lbstate_problem problem;
    char host[INET6_ADDRSTRLEN];
    int rv;

    lbstate_watch_close(inventory->watch);
    inventory->watch = NULL;
    rv = lbstate_watch_open(inventory->ctl->client, &inventory->options, &inventory->watch,
                            &problem);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    if (inventory->host == NULL) {
        return LBSTATE_OK;
    }
    endpoint_format_address(inventory->host, host);
    return client_watch_set_target(inventory->watch, host, error);
}

/* *RET_TYPE is 0 if there was no event until DEADLINE_US, or the watch was started anew. */
static int take_event(struct inventory *inventory, uint64_t deadline_us, int *ret_type,
                      struct lbstate_error *error)
{
    const struct lbstate_watch_event *event;
    struct lbstate_problem problem;
    int rv =
        lbstate_watch_next(inventory->watch, clock_poll_timeout_ms(deadline_us), &event, &problem);

    *ret_type = rv == LBSTATE_OK ? (int)event->type : 0;
    if (rv == LBSTATE_TIMEOUT) {
        return LBSTATE_OK;
    }
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    if (needs_all_again(inventory, event)) {
        *ret_type = 0;
        return start_watch(inventory, error);
    }
    if (event->type == LBSTATE_WATCH_DISCONNECTED) {
        inventory->disconnection = *event->reason;
        return LBSTATE_OK;
    }
    for (size_t i = 0; event->type == LBSTATE_WATCH_ALL && i < inventory->n_entries; i++) {
        clear_entry(&inventory->entries[i]);
    }
    for (size_t i = 0; i < event->n_changes; i++) {
        take_change(inventory, event->changes[i]);
    }
    inventory->disconnection.code = LBSTATE_OK;
    inventory->revision = event->revision;
    return LBSTATE_OK;
}

int inventory_follow(struct inventory *inventory, uint64_t deadline_us, struct lbstate_error *error)
{
    int type;
    int rv;

    do {
        rv = take_event(inventory, deadline_us, &type, error);
    } while (rv == LBSTATE_OK && type == LBSTATE_WATCH_CHANGES &&
             clock_monotonic_us() < deadline_us);
    return rv;
}

/* Appends the networks to LIST. Those of /1.0 would each name all their records. */
static int list_networks(struct inventory *inventory, json_t *list, struct lbstate_error *error)
{
    const char *base = has_all_projects(inventory) ? "/2.0/networks?all-projects=true&limit=1000"
                                                   : "/2.0/networks?limit=1000";
    struct buffer path = {0};
    bool has_more = true;
    int rv = LBSTATE_OK;

    buffer_append_string(&path, base);
    while (rv == LBSTATE_OK && has_more) {
        struct lbstate_response response;
        json_t *page = NULL;

        rv = record_read(inventory->ctl, NULL, xalloc_string(&path), &response, error);
        if (rv == LBSTATE_OK) {
            rv = record_decode(&response, JSON_OBJECT, &page, error);
            lbstate_response_close(&response);
        }
        for (size_t i = 0; i < json_array_size(json_object_get(page, "items")); i++) {
            xjson_append(list, json_incref(json_array_get(json_object_get(page, "items"), i)));
        }
        has_more = member_text(page, "next")[0] != '\0';
        buffer_reset(&path);
        buffer_printf(&path, "%s&cursor=%s", base, member_text(page, "next"));
        json_decref(page);
    }
    buffer_close(&path);
    return rv;
}

static int read_networks(struct inventory *inventory, const char *wanted,
                         struct lbstate_error *error)
{
    json_t *list = xalloc_check(json_array());
    int rv = list_networks(inventory, list, error);

    if (rv != LBSTATE_OK) {
        json_decref(list);
        return rv;
    }
    inventory->networks = xcalloc(json_array_size(list), sizeof *inventory->networks);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *record = json_array_get(list, i);
        struct inventory_network *network = &inventory->networks[inventory->n_networks];

        if ((member_is(record, "type", "lan") || member_is(record, "type", "ovn")) &&
            (wanted == NULL || member_is(record, "name", wanted))) {
            network->project = xstrdup(member_text(record, "project"));
            network->name = xstrdup(member_text(record, "name"));
            add_index(inventory, network, "", inventory->n_networks++);
        }
    }
    json_decref(list);
    return LBSTATE_OK;
}

/* NULL: the networks are in several projects, or there is none. */
static const char *find_common_project(const struct inventory *inventory)
{
    for (size_t i = 1; i < inventory->n_networks; i++) {
        if (strcmp(inventory->networks[i].project, inventory->networks[0].project) != 0) {
            return NULL;
        }
    }
    return inventory->n_networks > 0 ? inventory->networks[0].project : NULL;
}

/* The watch tries again by itself, which helps against all but a refusal. */
static int await_all(struct inventory *inventory, struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(inventory->ctl->arguments);
    const struct lbstate_error *reason = &inventory->disconnection;
    int rv = LBSTATE_OK;
    int type = 0;

    while (rv == LBSTATE_OK && type != LBSTATE_WATCH_ALL) {
        const bool is_late = clock_monotonic_us() >= deadline_us;

        if (reason->code == LBSTATE_REFUSED || (is_late && reason->code != LBSTATE_OK)) {
            *error = *reason;
            return (int)error->code;
        }
        rv = is_late ? client_fail(error, LBSTATE_TIMEOUT, "The daemon hasn't sent the records")
                     : take_event(inventory, deadline_us, &type, error);
    }
    return rv;
}

int inventory_open(struct inventory *inventory, const char *network, struct lbstate_error *error)
{
    const char *const *values = inventory->ctl->arguments->values;
    int rv;

    if (has_all_projects(inventory) && values[OPTION_PROJECT] != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --project or --all-projects");
    }
    inventory->indexes = xalloc_check(json_object());
    rv = read_networks(inventory, network, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    inventory->options = (struct lbstate_watch_options){.kinds = KINDS,
                                                        .project = find_common_project(inventory),
                                                        .network = network,
                                                        .with_json = inventory->keeps_lines,
                                                        .is_local = values[OPTION_LOCAL] != NULL};
    rv = start_watch(inventory, error);
    return rv != LBSTATE_OK ? rv : await_all(inventory, error);
}

void inventory_close(struct inventory *inventory)
{
    lbstate_watch_close(inventory->watch);
    for (size_t i = 0; i < inventory->n_entries; i++) {
        clear_entry(&inventory->entries[i]);
        free(inventory->entries[i].address);
    }
    for (size_t i = 0; i < inventory->n_networks; i++) {
        free(inventory->networks[i].project);
        free(inventory->networks[i].name);
    }
    buffer_close(&inventory->entry_memory);
    free(inventory->networks);
    json_decref(inventory->indexes);
    status_reading_close(&inventory->own_status);
    *inventory = (struct inventory){.ctl = inventory->ctl};
}

void inventory_append_place(struct buffer *out, const struct inventory_entry *entry)
{
    const struct inventory_network *network = entry->network;

    if (strcmp(network->project, "default") != 0) {
        text_escape_string(out, network->project);
        buffer_append_char(out, '/');
    }
    text_escape_string(out, network->name);
    buffer_append_char(out, ' ');
    text_escape_string(out, entry->address);
}
