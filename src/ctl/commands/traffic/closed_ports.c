#include "ctl/commands/traffic/closed_ports.h"

#include "client/kind.h"
#include "ctl/advice.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/text.h"

#include <assert.h>
#include <stdlib.h>

void closed_ports_find(struct mention *ports, const struct inventory_entry *entry,
                       bool (*is_changed)(const void *data, const struct lbstate_backend *backend),
                       const void *data)
{
    const struct lbstate_load_balancer *lb = entry->lb;
    struct port_verdict *verdicts = stored_health_judge_ports(entry);

    for (size_t i = 0; i < lb->n_ports; i++) {
        const struct lbstate_load_balancer_port *port = &lb->ports[i];
        bool is_concerned = false;

        for (size_t j = 0; !is_concerned && j < lb->n_backends; j++) {
            is_concerned = is_changed(data, &lb->backends[j]) &&
                           stored_health_leads_to(port, &lb->backends[j]);
        }
        if (is_concerned && verdicts[i].n_closed > 0 && mention_add(ports)) {
            inventory_append_place(&ports->text, entry);
            buffer_printf(&ports->text, " %s:%s", port->protocol, port->listen_port);
        }
    }
    free(verdicts);
}

void closed_ports_warn(const struct ctl *ctl, struct mention *ports)
{
    mention_warn(ctl, ports, "No usable backend is left for ", ". New clients are refused there");
}

/* DATA is an array of backends, or NULL for all. */
static bool is_among(const void *data, const struct lbstate_backend *backend)
{
    const json_t *found = data;

    for (size_t i = 0; i < json_array_size(found); i++) {
        if (member_is(json_array_get(found, i), "name", backend->name)) {
            return true;
        }
    }
    return found == NULL;
}

static int decode(enum lbstate_kind kind, json_t *json, void **ret_record,
                  struct lbstate_error *error)
{
    return json_is_object(json) ? shape_decode(kind_table[kind - 1]->shape, json, ret_record, error)
                                : LBSTATE_OK;
}

static int find_of_backends(struct ctl *ctl, bool is_of_all, struct mention *ports,
                            struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    /* The user has just named the project. */
    struct inventory_network network = {.project = (char[]){"default"},
                                        .name = ctl->arguments->words[0]};
    json_t *traffic = NULL;
    json_t *record = NULL;
    json_t *found = NULL;
    void *health = NULL;
    void *lb = NULL;
    int rv = traffic_read_record(&reader, &record, error);

    rv = rv != LBSTATE_OK ? rv : traffic_read_holder(&reader, &traffic, error);
    if (rv == LBSTATE_OK && !is_of_all) {
        rv = record_part_find_backends(ctl, record, &found, error);
    }
    rv = rv != LBSTATE_OK ? rv : decode(LBSTATE_KIND_LOAD_BALANCER, record, &lb, error);
    rv = rv != LBSTATE_OK
             ? rv
             : decode(LBSTATE_KIND_HEALTH, json_object_get(traffic, "health"), &health, error);
    if (rv == LBSTATE_OK) {
        const struct inventory_entry entry = {
            .network = &network, .address = ctl->arguments->words[1], .lb = lb, .health = health};

        assert(lb != NULL);
        network.is_served = member_flag(traffic, "served");
        closed_ports_find(ports, &entry, is_among, found);
    }
    lbstate_v2_load_balancer_free(lb);
    lbstate_v2_health_free(health);
    json_decref(found);
    json_decref(record);
    json_decref(traffic);
    return rv;
}

static void warn_of_backends(struct ctl *ctl, bool is_of_all)
{
    struct mention ports = {0};
    struct lbstate_error error;

    if (advice_is_wanted(ctl) && find_of_backends(ctl, is_of_all, &ports, &error) != LBSTATE_OK) {
        text_print_line(ctl->err, "Warning: The change is made, but the other backends are unknown",
                        error.message);
    }
    closed_ports_warn(ctl, &ports);
}

void closed_ports_warn_of_backend(struct ctl *ctl)
{
    warn_of_backends(ctl, false);
}

void closed_ports_warn_of_record(struct ctl *ctl)
{
    warn_of_backends(ctl, true);
}
