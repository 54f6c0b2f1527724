#include "traffic/diagnosis/selftest/trial_plan.h"

#include "traffic/control/floating/own_service.h"
#include "traffic/control/vip/vips.h"
#include "traffic/probes/exchange.h"

#include <stdio.h>

_Static_assert(CLIENT_PORTS_MAX <= TRIAL_PLAN_PORTS_MAX, "Each named port has room");

static void add(struct trial_plan *plan, struct trial_port port)
{
    uint8_t protocol = check_settings_resolve(&port.check, port.protocol);

    if (port.protocol == IPPROTO_TCP ||
        (protocol == IPPROTO_UDP && exchange_needs_response(&port.check))) {
        plan->ports[plan->n_ports++] = port;
    }
}

/* Returns a usable target of PORT. Without one: NULL, or PORT's first target if WITH_CLOSED. */
static const struct target *find_target(const struct plan *plan, const struct service_port *port,
                                        bool with_closed)
{
    for (size_t i = 0; i < port->n_targets; i++) {
        if (target_is_usable(plan->conditions, &port->targets[i])) {
            return &port->targets[i];
        }
    }
    return with_closed && port->n_targets > 0 ? &port->targets[0] : NULL;
}

static void add_listen_port(struct trial_plan *trials, const struct plan *plan, size_t index,
                            bool with_closed)
{
    const struct service_port *port = &plan->service->ports[index];
    bool is_range =
        port->first != port->last || (index + 1 < plan->service->n_ports && port[1].continues);
    const struct target *target = port->continues ? NULL : find_target(plan, port, with_closed);
    const struct service_check *check =
        target == NULL ? NULL : service_check_of(plan->service, target);

    if (check != NULL && (port->protocol == IPPROTO_TCP || !check->is_elsewhere)) {
        add(trials, (struct trial_port){.protocol = port->protocol,
                                        .number = port->first,
                                        .may_refuse = is_range && check->is_elsewhere,
                                        .check = plan->service->settings[check->settings]});
    }
}

static void add_floating_ports(struct trial_plan *plan, const struct catalog_record *record)
{
    const struct client_ports ports = own_service_list_ports(record);

    for (size_t i = 0; i < ports.n; i++) {
        struct trial_port port = {.protocol = ports.all[i].protocol,
                                  .number = ports.all[i].number,
                                  .may_refuse = record->client_ports == NULL};

        if (record->own_check != NULL && record->own_check->port == port.number &&
            own_service_protocol(record) == port.protocol) {
            port.check = *record->own_check;
        } else if (record->own_check != NULL) {
            port.check.interval_ms = record->own_check->interval_ms;
        }
        add(plan, port);
    }
}

void trial_plan_make(const struct catalog_record *record, const struct plan *plan, bool with_closed,
                     struct trial_plan *ret_plan)
{
    ret_plan->n_ports = 0;
    if (record->is_floating) {
        add_floating_ports(ret_plan, record);
    }
    for (size_t i = 0; plan != NULL && plan->service->n_checks > 0 && i < plan->service->n_ports &&
                       ret_plan->n_ports < TRIAL_PLAN_PORTS_MAX;
         i++) {
        add_listen_port(ret_plan, plan, i, with_closed);
    }
}

void trial_plan_of_vip(const struct vip *vip, const struct catalog_record *record, bool with_closed,
                       struct trial_plan *ret_plan)
{
    const struct plan *plan = vip_ref_plan(vip, record);

    trial_plan_make(record, plan, with_closed, ret_plan);
    plan_unref(plan);
}

bool trial_plan_find_subject(const struct vip *vip, bool with_closed,
                             struct trial_subject *ret_subject)
{
    const struct catalog_record *record = catalog_find(&vip->vips->catalog, &vip->address, NULL);

    if (record == NULL || !record->has_self_test) {
        return false;
    }
    ret_subject->vip = vip;
    ret_subject->record = record;
    trial_plan_of_vip(vip, record, with_closed, &ret_subject->plan);
    return true;
}

struct trial_pace trial_plan_get_pace(const struct vip *vip, const struct trial_port *port)
{
    const struct link_survey survey =
        segments_survey(link_get_segments(vip->vips->link), vip->vips->catalog.history);

    return (struct trial_pace){.interval_ms = port->check.interval_ms,
                               .n_nodes = survey.n_on_one_link + 1,
                               .is_bgp = vip->is_bgp};
}

const struct trial_port *trial_plan_find(const struct trial_plan *plan, uint8_t protocol,
                                         uint16_t number)
{
    for (size_t i = 0; i < plan->n_ports; i++) {
        if (plan->ports[i].protocol == protocol && plan->ports[i].number == number) {
            return &plan->ports[i];
        }
    }
    return NULL;
}

void trial_port_format(uint8_t protocol, uint16_t number, char out[TRIAL_PORT_TEXT_SIZE])
{
    snprintf(out, TRIAL_PORT_TEXT_SIZE, "%s/%u", ip_protocol_name(protocol), number);
}
