#include "ctl/commands/list_traffic.h"

#include "base/clock.h"
#include "ctl/commands/drain_progress.h"
#include "ctl/commands/list.h"
#include "ctl/commands/own_view.h"
#include "ctl/commands/stored_health.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* Load balancers whose holder is asked. */
#define QUESTIONS_MAX 100

/* Returns the backends of ENTRY that may still have connections, or JSON's null. */
static json_t *new_draining(const struct inventory_entry *entry)
{
    json_t *backends = json_null();

    for (size_t i = 0; entry->lb != NULL && entry->holder != NULL && i < entry->lb->n_backends;
         i++) {
        const struct lbstate_backend *backend = &entry->lb->backends[i];
        const bool is_reported = stored_health_is_drained(entry, backend);

        if (backend->state == LBSTATE_BACKEND_STATE_DRAIN &&
            (!is_reported || entry->network->is_bgp)) {
            backends = json_is_null(backends) ? xalloc_check(json_array()) : backends;
            xjson_append(backends, json_pack("{ss ss so*}", "name", backend->name, "state", "drain",
                                             "draining", is_reported ? NULL : json_null()));
        }
    }
    return backends;
}

static void read_drains(struct list_traffic *traffic)
{
    struct ctl *ctl = traffic->inventory.ctl;
    const uint64_t deadline_us = drain_progress_deadline_us(ctl);
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    size_t n_asked = 0;
    bool can_read = true;

    traffic->draining = xalloc_check(json_array());
    for (size_t i = 0; i < traffic->inventory.n_entries; i++) {
        const struct inventory_entry *entry = &traffic->inventory.entries[i];
        json_t *backends = new_draining(entry);

        xjson_append(traffic->draining, backends);
        if (can_read && json_is_array(backends) && n_asked++ < QUESTIONS_MAX &&
            clock_monotonic_us() < deadline_us) {
            reader.project = entry->network->project;
            reader.network = entry->network->name;
            reader.address = entry->address;
            can_read =
                drain_progress_read(&reader, traffic->inventory.own_status, backends, deadline_us);
        }
    }
}

int list_traffic_open(struct ctl *ctl, struct list_traffic *traffic, const char *network,
                      bool with_drains, struct lbstate_error *error)
{
    int rv;

    traffic->inventory.ctl = ctl;
    rv = inventory_open(&traffic->inventory, network, error);
    if (rv == LBSTATE_OK) {
        own_view_apply(&traffic->inventory);
    }
    if (rv == LBSTATE_OK && with_drains) {
        read_drains(traffic);
    }
    return rv;
}

void list_traffic_close(struct list_traffic *traffic)
{
    inventory_close(&traffic->inventory);
    json_decref(traffic->draining);
    traffic->draining = NULL;
}

static void add_drains(json_t *lb, const json_t *draining)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0; i < json_array_size(draining); i++) {
        json_t *marked = json_array_get(draining, i);

        for (size_t j = 0; j < json_array_size(backends); j++) {
            json_t *backend = json_array_get(backends, j);

            if (member_is(backend, "name", member_text(marked, "name")) &&
                json_object_update(backend, marked) != 0) {
                xalloc_die();
            }
        }
    }
}

/* True: the holder is a problem. */
static bool describe_holder(struct buffer *out, const struct inventory_entry *entry)
{
    if (!entry->network->is_served) {
        buffer_append_string(out, "not served");
        return false;
    }
    if (entry->holder == NULL) {
        buffer_append_string(out, "none");
        return true;
    }
    if (entry->stand_in != NULL) {
        buffer_printf(out, "%s (for %s)", entry->stand_in, entry->holder->member);
        return entry->holder->stranded;
    }
    buffer_printf(out, "%s%s", traffic_member_name(entry->holder->member),
                  entry->holder->stranded ? " (stranded)"
                  : entry->is_unheard     ? " (not heard)"
                                          : "");
    /* Behind BGP, the other members serve the address. */
    return (entry->holder->stranded || entry->is_unheard) && !entry->network->is_bgp;
}

/* True: the health is a problem. A backend that an operator has taken out may well be offline. */
static bool describe_health(struct buffer *out, const struct inventory_entry *entry)
{
    const struct lbstate_load_balancer *lb = entry->lb;
    struct port_verdict *verdicts = stored_health_judge_ports(entry);
    json_t *words = xalloc_check(json_object());
    bool has_problem = false;

    for (size_t i = 0; !has_problem && i < lb->n_ports; i++) {
        has_problem = verdicts[i].n_closed > 0;
        if (has_problem) {
            buffer_printf(out, "no usable backend for %s:%s", lb->ports[i].protocol,
                          lb->ports[i].listen_port);
        }
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (lb->backends[i].state == LBSTATE_BACKEND_STATE_ACTIVE) {
            list_count_word(words, stored_health_of(entry, &lb->backends[i]));
        }
    }
    buffer_append_string(out, has_problem && json_object_size(words) > 0 ? "; " : "");
    list_write_words(out, words);
    has_problem |= member_integer(words, "offline") + member_integer(words, "degraded") > 0;
    json_decref(words);
    free(verdicts);
    return has_problem;
}

bool list_traffic_add(const struct list_traffic *traffic, const char *network, json_t *lb)
{
    const struct inventory *inventory = &traffic->inventory;
    const struct inventory_entry *entry =
        inventory->n_entries == 0 ? NULL
                                  : inventory_find(inventory, member_text(lb, "project"), network,
                                                   member_text(lb, "listen_address"));
    struct buffer holder = {0};
    struct buffer health = {0};
    bool has_problem;

    if (entry == NULL || entry->lb == NULL) {
        /* Only a holder's report makes a backend drained. */
        drain_progress_doubt(json_object_get(lb, "backends"));
        return false;
    }
    has_problem = describe_holder(&holder, entry);
    has_problem |= describe_health(&health, entry);
    if (list_has_columns(inventory->ctl)) {
        xjson_set(lb, "holder", json_string(xalloc_string(&holder)));
        xjson_set(lb, "health", json_string(xalloc_string(&health)));
        add_drains(lb, json_array_get(traffic->draining, (size_t)(entry - inventory->entries)));
    }
    buffer_close(&holder);
    buffer_close(&health);
    return has_problem;
}

void list_write_holder(struct buffer *out, const json_t *lb)
{
    buffer_append_string(out, member_text(lb, "holder"));
}

void list_write_health(struct buffer *out, const json_t *lb)
{
    buffer_append_string(out, member_text(lb, "health"));
}
