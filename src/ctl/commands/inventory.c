#include "ctl/commands/inventory.h"

#include "base/clock.h"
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
    lbstate_v2_health_free(entry->offline);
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

static void take_change(struct inventory *inventory, struct lbstate_change *change)
{
    const size_t i = find_index(inventory, change->project, change->network, "");
    struct inventory_network *network = i != SIZE_MAX ? &inventory->networks[i] : NULL;

    if (network == NULL || strcmp(network->project, change->project) != 0) {
        return;
    }
    if (change->kind != LBSTATE_KIND_NETWORK) {
        take_record(get_entry(inventory, network, change->name), change);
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

/* *RET_TYPE is 0 if there was no event until DEADLINE_US. */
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

/* Only the list of /1.0 tells which networks of the project default another project may use. */
static int read_networks(struct inventory *inventory, const char *wanted,
                         struct lbstate_error *error)
{
    json_t *list;
    int rv = record_list(inventory->ctl,
                         has_all_projects(inventory) ? "/1.0/networks?recursion=1&all-projects=true"
                                                     : "/1.0/networks?recursion=1",
                         &list, error);

    if (rv != LBSTATE_OK) {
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
    struct lbstate_watch_options options = {.kinds = KINDS,
                                            .network = network,
                                            .with_json = inventory->keeps_lines,
                                            .is_local = values[OPTION_LOCAL] != NULL};
    struct lbstate_problem problem;
    int rv;

    if (has_all_projects(inventory) && values[OPTION_PROJECT] != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --project or --all-projects");
    }
    inventory->indexes = xalloc_check(json_object());
    rv = read_networks(inventory, network, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    options.project = find_common_project(inventory);
    rv = lbstate_watch_open(inventory->ctl->client, &options, &inventory->watch, &problem);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    return await_all(inventory, error);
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
    json_decref(inventory->own_status);
    *inventory = (struct inventory){.ctl = inventory->ctl};
}

void inventory_append_place(struct buffer *out, const struct inventory_entry *entry)
{
    const struct inventory_network *network = entry->network;

    if (strcmp(network->project, "default") != 0) {
        text_escape(out, network->project, strlen(network->project));
        buffer_append_char(out, '/');
    }
    text_escape(out, network->name, strlen(network->name));
    buffer_append_char(out, ' ');
    text_escape(out, entry->address, strlen(entry->address));
}
