#include "traffic/dataplane/nat/affinity_rules.h"

#include "rules/keys/idle_timeout.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/model/balance/affinity_groups.h"
#include "traffic/model/balance/slots.h"
#include "traffic/model/plan/diversion.h"

#include <assert.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>

uint32_t affinity_rules_timeout_s(const struct service *service)
{
    return service->affinity_timeout_s == 0
               ? 0
               : idle_timeout_round(MAX(service->affinity_timeout_s, AFFINITY_TIMEOUT_MIN_S));
}

static void add_number(const struct service *service, struct element element, uint32_t number,
                       struct elements *out)
{
    element.address = service->address;
    memcpy(element.target.bytes, &number, sizeof number);
    elements_add(out, &element);
}

static void add_slot_table(const struct service *service, uint32_t protocol, uint16_t port,
                           uint32_t slot_table, struct elements *out)
{
    add_number(service,
               (struct element){.set = SET_AFFINITY_SLOT_TABLES, .classid = protocol << 16 | port},
               slot_table, out);
}

/* Appends PORT's slot table for new clients. The client's hash picks the slot, so that another
 * holder would mostly choose the same target; with adapted weights the pick is random. A repeated
 * SYN gets a table without slots, so it takes the usual rules and adds no affinity entry. */
static void add_slots(const struct plan *plan, const struct service_port *port,
                      const struct affinity_target *targets, struct elements *out)
{
    const struct service *service = plan->service;

    const uint32_t group = targets->id >> AFFINITY_GROUP_SHIFT << AFFINITY_GROUP_SHIFT;
    struct spread spread = slots_spread(plan, port);
    struct element slot = {.set = SET_AFFINITY_SLOTS};
    uint32_t chosen[SLOTS_MAX];
    unsigned picker;

    assert(port - service->ports < 1 << AFFINITY_PICKER_SHIFT);
    spread.is_by_client = plan->adapted_weights[port->targets->index] == 0;
    picker = slots_choose_picker(&spread);
    slot.classid = group | picker << AFFINITY_PICKER_SHIFT | (uint32_t)(port - service->ports);
    add_slot_table(service, port->protocol, port->first, slot.classid, out);
    if (diversion_leaves_some(plan, port)) {
        add_slot_table(service, NAT_SPARE_PROTOCOL, port->first, group, out);
    }
    if (picker == PICKER_NONE) {
        return;
    }
    slots_fill(&spread, picker_get(picker), chosen);
    targets += spread.port.targets - port->targets;
    for (; slot.slot < picker_get(picker).n_slots; slot.slot++) {
        add_number(service, slot, targets[chosen[slot.slot]].id, out);
    }
}

static void add_translations(const struct service *service, const struct service_port *port,
                             const struct target *target, uint32_t id, struct elements *out)
{
    uint32_t size;

    for (uint32_t first = port->first; first <= port->last; first += size) {
        const uint16_t in_network_order = htons((uint16_t)first);
        struct element element = {.address = service->address,
                                  .classid = id,
                                  .target = target->address,
                                  .port = target->port != 0 ? target->port : (uint16_t)first};

        size = affinity_translation_size(port, target, first);
        if (size == 1) {
            element.set = port->protocol == IPPROTO_TCP ? SET_AFFINITY_TCP : SET_AFFINITY_UDP;
            memcpy(&element.slot, &in_network_order, sizeof in_network_order);
        } else {
            element.set = SET_AFFINITY_INTERVALS;
            element.protocol = port->protocol;
        }
        elements_add(out, &element);
    }
}

void affinity_rules_add_elements(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    struct affinity_groups groups;

    if (service->affinity_timeout_s == 0) {
        return;
    }
    affinity_groups_init(&groups, plan);
    elements_add(out, &(struct element){.address = service->address,
                                        .set = SET_AFFINITY_TIMEOUTS,
                                        .slot = affinity_rules_timeout_s(service)});

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (groups.of_port[i] == NULL) {
            continue;
        }
        add_slots(plan, port, groups.of_port[i], out);
        for (size_t j = 0; j < port->n_targets; j++) {
            if (affinity_groups_keep_clients(&groups, plan, port, j)) {
                add_translations(service, port, &port->targets[j], groups.of_port[i][j].id, out);
            }
        }
    }
    affinity_groups_close(&groups);
}
