/* lbctl host list: a record for each host, or for each load balancer and forward of one host. */
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/hosts/host_connections.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/own_view.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* Listen addresses in a cell. */
#define ADDRESSES_MAX 3

struct listing {
    struct host_uses uses;
    bool is_of_one_host;
    size_t next;      /* The first use of the next record. */
    json_t *diverted; /* As in struct host_connections. */
};

/* -- The records ----------------------------------------------------------- */

static void add_backends(json_t *record, const struct host_use *use, const json_t *all_diverted)
{
    const json_t *diverted =
        use->entry->holder != NULL ? json_object_get(all_diverted, use->entry->address) : NULL;
    const struct lbstate_load_balancer *lb = use->entry->lb;
    json_t *backends = json_object_get(record, "backends");

    for (size_t i = 0; lb != NULL && i < lb->n_backends; i++) {
        const struct lbstate_backend *backend = &lb->backends[i];
        const char *state;
        const char *health;
        bool is_diverted;

        if (!host_has_backend(&use->host, backend)) {
            continue;
        }
        state = stored_health_state(use->entry, backend);
        health = stored_health_of(use->entry, backend);
        /* The holder's report says nothing of the other members that offer the address. */
        if (use->entry->network->is_bgp && (use->n_open > 0 || use->count == HOST_COUNT_UNKNOWN) &&
            strcmp(state, "drained") == 0) {
            state = "draining";
        }
        list_count_word(json_object_get(record, "states"), state);
        list_count_word(json_object_get(record, "health"), health);
        is_diverted = member_flag(diverted, backend->name) && strcmp(health, "offline") != 0;
        if (is_diverted) {
            list_count_word(record, "diverted");
        }
        if (backends != NULL) {
            xjson_append(backends,
                         json_pack("{ss ss ss ss so*}", "name", backend->name, "target_port",
                                   backend->target_port, "state", state, "health", health,
                                   "diverted", is_diverted ? json_true() : NULL));
        }
    }
}

/* A sum is null if a part of it is unknown, or if no member holds any of the addresses. */
static void add_figures(json_t *record, const struct host_use *uses, size_t n,
                        const json_t *diverted)
{
    bool has_count = false;
    bool lacks_count = false;
    bool lacks_rate = false;
    int64_t n_open = 0;
    double per_second = 0;

    for (size_t i = 0; i < n; i++) {
        add_backends(record, &uses[i], diverted);
        if (uses[i].count != HOST_COUNT_NONE) {
            has_count = true;
            lacks_count |= uses[i].count == HOST_COUNT_UNKNOWN;
            lacks_rate |= uses[i].per_second < 0;
            n_open += uses[i].n_open;
            per_second += uses[i].per_second;
        }
    }
    xjson_set(record, "open_connections",
              has_count && !lacks_count ? json_integer(n_open) : json_null());
    xjson_set(record, "new_per_second",
              has_count && !lacks_rate ? json_integer((json_int_t)(per_second + 0.5))
                                       : json_null());
}

static json_t *new_of_use(const struct host_use *use, const char *address)
{
    const struct inventory_entry *entry = use->entry;

    return xalloc_check(json_pack(
        "{ss ss ss ss ss s[] s{} s{}}", "address", address, "project", entry->network->project,
        "network", entry->network->name, "listen_address", entry->address, "kind",
        entry->lb != NULL ? "load-balancer" : "forward", "backends", "states", "health"));
}

static json_t *new_of_host(const struct host_use *uses, size_t n, const char *address)
{
    json_t *record = xalloc_check(json_pack("{ss s[] s[] s{} s{}}", "address", address,
                                            "load_balancers", "forwards", "states", "health"));

    for (size_t i = 0; i < n; i++) {
        const struct inventory_entry *entry = uses[i].entry;

        xjson_append(json_object_get(record, entry->lb != NULL ? "load_balancers" : "forwards"),
                     json_string(entry->address));
    }
    return record;
}

static void rewind_listing(void *data)
{
    struct listing *listing = data;

    listing->next = 0;
}

/* A format_next. */
static int next_record(void *data, json_t **ret_record, struct lbstate_error *error)
{
    struct listing *listing = data;
    const struct host_use *first = &listing->uses.all[listing->next];
    const size_t n_left = listing->uses.n - listing->next;
    char address[INET6_ADDRSTRLEN];
    size_t n = 1;

    (void)error;
    *ret_record = NULL;
    if (n_left == 0) {
        return LBSTATE_OK;
    }
    while (!listing->is_of_one_host && n < n_left &&
           memcmp(&first[n].host, &first->host, sizeof first->host) == 0) {
        n++;
    }
    endpoint_format_address(&first->host, address);
    *ret_record =
        listing->is_of_one_host ? new_of_use(first, address) : new_of_host(first, n, address);
    add_figures(*ret_record, first, n, listing->diverted);
    listing->next += n;
    return LBSTATE_OK;
}

/* -- The columns ----------------------------------------------------------- */

static void write_address(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "address"));
}

static void write_addresses(struct buffer *out, const json_t *addresses)
{
    const size_t n = json_array_size(addresses);

    for (size_t i = 0; i < n && i < ADDRESSES_MAX; i++) {
        buffer_printf(out, "%s%s", i > 0 ? " " : "",
                      json_string_value(json_array_get(addresses, i)));
    }
    if (n > ADDRESSES_MAX) {
        buffer_printf(out, " and %zu more", n - ADDRESSES_MAX);
    }
}

static void write_load_balancers(struct buffer *out, const json_t *record)
{
    write_addresses(out, json_object_get(record, "load_balancers"));
}

static void write_forwards(struct buffer *out, const json_t *record)
{
    write_addresses(out, json_object_get(record, "forwards"));
}

static void write_backends(struct buffer *out, const json_t *record)
{
    const json_t *backends = json_object_get(record, "backends");

    buffer_append_string(out, member_is(record, "kind", "forward") ? "(forward)" : "");
    for (size_t i = 0; i < json_array_size(backends); i++) {
        buffer_printf(out, "%s%s", i > 0 ? " " : "",
                      member_text(json_array_get(backends, i), "name"));
    }
}

static void write_states(struct buffer *out, const json_t *record)
{
    list_write_words(out, json_object_get(record, "states"));
}

/* "online, diverted" as in `lb info`, or "online, 1 diverted" if that isn't true of all backends. */
static void write_health(struct buffer *out, const json_t *record)
{
    json_t *health = json_object_get(record, "health");
    const json_int_t n_diverted = member_integer(record, "diverted");

    list_write_words(out, health);
    if (json_object_size(health) == 1 &&
        json_integer_value(json_object_iter_value(json_object_iter(health))) == n_diverted) {
        buffer_append_string(out, ", diverted");
    } else if (n_diverted > 0) {
        buffer_printf(out, ", %" JSON_INTEGER_FORMAT " diverted", n_diverted);
    }
}

static void write_number(struct buffer *out, const json_t *number)
{
    if (json_is_integer(number)) {
        buffer_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(number));
    } else {
        buffer_append_string(out, "unknown");
    }
}

static void write_open(struct buffer *out, const json_t *record)
{
    write_number(out, json_object_get(record, "open_connections"));
}

static void write_rate(struct buffer *out, const json_t *record)
{
    write_number(out, json_object_get(record, "new_per_second"));
}

static const struct list_column columns_of_hosts[] = {
    {'a', "ADDRESS", write_address},   {'l', "LOAD BALANCERS", write_load_balancers},
    {'f', "FORWARDS", write_forwards}, {'s', "STATE", write_states},
    {'H', "HEALTH", write_health},     {'o', "OPEN", write_open},
    {'r', "NEW/S", write_rate},        {'\0', NULL, NULL},
};

static const struct list_column columns_of_uses[] = {
    {'a', "ADDRESS", write_address},      {'e', "PROJECT", list_write_project},
    {'n', "NETWORK", list_write_network}, {'l', "LISTEN ADDRESS", list_write_listen_address},
    {'b', "BACKENDS", write_backends},    {'s', "STATE", write_states},
    {'H', "HEALTH", write_health},        {'o', "OPEN", write_open},
    {'r', "NEW/S", write_rate},           {'\0', NULL, NULL},
};

/* -- The verb -------------------------------------------------------------- */

static bool shows_any(const struct ctl *ctl, const char *letters)
{
    const char *wanted = ctl->arguments->values[OPTION_COLUMNS];

    return wanted == NULL || !list_has_columns(ctl) || strpbrk(wanted, letters) != NULL;
}

static int add_connections(struct ctl *ctl, const struct listing *listing,
                           struct lbstate_error *error)
{
    struct host_connections connections = {.wants_rates = shows_any(ctl, "r"),
                                           .diverted = listing->diverted};
    int rv = shows_any(ctl, "sHor")
                 ? host_connections_read(ctl, &listing->uses, &connections, error)
                 : LBSTATE_OK;

    mention_warn(ctl, &connections.silent, "The connections are unknown at ", "");
    return rv;
}

static int print(struct inventory *inventory, const struct in6_addr *host,
                 struct lbstate_error *error)
{
    struct ctl *ctl = inventory->ctl;
    struct listing listing = {host_find_uses(inventory, host), host != NULL, 0,
                              list_is_csv(ctl) ? NULL : xalloc_check(json_object())};
    const struct list_source source = {rewind_listing, next_record, &listing};
    const char *of_uses =
        ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL ? "enl(b)sHor" : "nl(b)sHor";
    int rv = host != NULL && listing.uses.n == 0 ? host_refuse_unknown(ctl, error)
                                                 : add_connections(ctl, &listing, error);

    if (rv == LBSTATE_OK) {
        rv = host != NULL ? list_print_source(ctl, &source, columns_of_uses, of_uses, error)
                          : list_print_source(ctl, &source, columns_of_hosts, "al(f)sHor", error);
    }
    json_decref(listing.diverted);
    free(listing.uses.all);
    return rv;
}

int verb_host_list(struct ctl *ctl, struct lbstate_error *error)
{
    const bool has_host = ctl->arguments->n_words > 0;
    struct in6_addr host;
    struct inventory inventory = {.ctl = ctl, .host = has_host ? &host : NULL};
    int rv = list_check(ctl, has_host ? columns_of_uses : columns_of_hosts, error);

    if (rv == LBSTATE_OK && has_host) {
        rv = host_parse(ctl, &host, error);
    }
    if (rv == LBSTATE_OK) {
        record_mention_local(ctl, true);
        rv = inventory_open(&inventory, NULL, error);
        record_mention_local(ctl, false);
    }
    if (rv == LBSTATE_OK) {
        own_view_apply(&inventory);
        rv = print(&inventory, inventory.host, error);
    }
    inventory_close(&inventory);
    return rv;
}
