#include "traffic/control/health/open_ports.h"

#include "base/xalloc.h"
#include "rules/traffic/closed_ports.h"

#include <netinet/in.h>
#include <stdio.h>

#define OTHER_PORTS_MAX 8

static bool is_closed(const struct plan *plan, const struct service_port *port,
                      struct closed_port *ret_port)
{
    struct closed_port closed = {.is_udp = port->protocol == IPPROTO_UDP, .number = port->first};

    for (size_t i = 0; i < port->n_targets; i++) {
        if (closed_port_add_target(&closed,
                                   target_eligibility(plan->conditions, &port->targets[i]))) {
            return false;
        }
    }
    *ret_port = closed;
    return true;
}

/* Sets the finding that the port with the index FIRST has no usable backend, as CLOSED says. An
 * address has only one finding of a topic, so the finding lists the later such ports, too. */
static void report_closed(struct findings *findings, const struct plan *plan, size_t first,
                          const struct closed_port *closed)
{
    struct finding_fields fields;
    struct finding_text text;
    struct buffer cause = {0};
    size_t n_others = 0;

    finding_describe(closed_port_describe(closed, &fields), &fields, &text);
    buffer_append_string(&cause, text.cause);
    for (size_t i = first + 1; i < plan->service->n_ports && n_others <= OTHER_PORTS_MAX; i++) {
        const struct service_port *port = &plan->service->ports[i];
        struct closed_port other;

        if (is_closed(plan, port, &other) && ++n_others <= OTHER_PORTS_MAX) {
            buffer_printf(&cause, "%s %s/%u", n_others == 1 ? ". Other ports without one:" : ",",
                          ip_protocol_name(port->protocol), port->first);
        }
    }
    /* Say "and more" without a number, or each further closed port would change the finding. */
    buffer_append_string(&cause, n_others > OTHER_PORTS_MAX ? " and more" : "");
    snprintf(text.cause, sizeof text.cause, "%s", xalloc_string(&cause));
    buffer_close(&cause);
    findings_put(findings, OWNER_OPEN_PORTS, &text);
}

/* True: only the backups of PORT are usable, and some other target is out for a reason other than
 * having the wrong role, such as replica. PORT must have a usable target. */
static bool has_fallen_back(const struct plan *plan, const struct service_port *port)
{
    bool has_fault = false;

    for (const struct target *target = port->targets; !target->is_backup; target++) {
        if (target_is_usable(plan->conditions, target)) {
            return false;
        }
        has_fault |= plan_condition(plan, target) != CONDITION_OTHER_ROLE;
    }
    return has_fault;
}

/* Returns a target of PORT that passes the role check but isn't the chosen one, or NULL. */
static const struct target *find_second_primary(const struct plan *plan,
                                                const struct health *health,
                                                const struct service_port *port)
{
    const struct service *service = plan->service;
    const struct target *chosen = plan_choice(plan, port)->target;
    const struct service_check *check = chosen == NULL ? NULL : service_check_of(service, chosen);

    if (check == NULL || health_get_status(health, chosen->check) != CHECK_ONLINE ||
        !service->settings[check->settings].asks_role) {
        return NULL;
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];

        if (target->check != chosen->check && target->state == TARGET_ACTIVE &&
            health_get_status(health, target->check) == CHECK_ONLINE) {
            return target;
        }
    }
    return NULL;
}

/* Sets the finding if two targets of a port claim to be the primary. False: no port has two. */
static bool warn_of_primaries(struct findings *findings, const struct plan *plan,
                              const struct health *health)
{
    for (size_t i = 0; i < plan->service->n_ports; i++) {
        const struct service_port *port = &plan->service->ports[i];
        const struct target *second = find_second_primary(plan, health, port);

        if (second != NULL) {
            findings_set(findings, OWNER_OPEN_PORTS, CODE_PORT_HAS_SEVERAL_PRIMARIES,
                         FIELDS(.protocol = ip_protocol_name(port->protocol),
                                .port_number = port->first, .backend = &second->address,
                                .address = IP_TEXT(&plan_choice(plan, port)->target->address)));
            return true;
        }
    }
    return false;
}

bool open_ports_are_none(const struct plan *plan)
{
    struct closed_port port;

    for (size_t i = 0; i < plan->service->n_ports; i++) {
        if (!is_closed(plan, &plan->service->ports[i], &port)) {
            return false;
        }
    }
    return true;
}

void open_ports_check(struct findings *findings, const struct plan *plan,
                      const struct health *health, bool needs_ports)
{
    const struct service_port *on_backups = NULL;

    if (plan != NULL && needs_ports && plan->service->n_ports == 0) {
        findings_set(findings, OWNER_OPEN_PORTS, CODE_LOAD_BALANCER_WITHOUT_PORTS, NULL);
        return;
    }
    for (size_t i = 0; plan != NULL && i < plan->service->n_ports; i++) {
        struct closed_port port;

        if (is_closed(plan, &plan->service->ports[i], &port)) {
            report_closed(findings, plan, i, &port);
            return;
        }
        if (on_backups == NULL && has_fallen_back(plan, &plan->service->ports[i])) {
            on_backups = &plan->service->ports[i];
        }
    }
    if (plan != NULL && warn_of_primaries(findings, plan, health)) {
        return;
    }
    if (on_backups == NULL) {
        findings_clear(findings, OWNER_OPEN_PORTS);
        return;
    }
    findings_set(findings, OWNER_OPEN_PORTS, CODE_PORT_ON_BACKUPS,
                 FIELDS(.protocol = ip_protocol_name(on_backups->protocol),
                        .port_number = on_backups->first));
}
