#include "traffic/control/health/health_report.h"

#include <assert.h>
#include <netinet/in.h>
#include <string.h>

static bool has_chosen(const struct plan *plan, const struct service_port *port,
                       const struct service_check *check)
{
    const struct target *target = port->continues ? NULL : plan_choice(plan, port)->target;

    return target != NULL && service_check_of(plan->service, target) == check;
}

/* Writes the member "choices" for the target of CHECK, if a port has chosen that target. */
static void write_choices(const struct plan *plan, const struct service_check *check,
                          struct json_writer *w)
{
    if (!plan->checks[check - plan->service->checks].is_chosen) {
        return;
    }
    json_write_key(w, "choices");
    json_write_array_begin(w);
    for (size_t i = 0; i < plan->service->n_ports; i++) {
        if (has_chosen(plan, &plan->service->ports[i], check)) {
            json_write_object_begin(w);
            json_write_integer_member(w, "listen_port", plan->service->ports[i].first);
            json_write_integer_member(w, "generation", plan->ports[i].choice.generation);
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
}

/* True: the ports that have chosen CHECK's target differ between PLAN and STORED, of HEALTH. */
static bool choices_differ(const struct plan *plan, const struct service_check *check,
                           const struct stored_health *health, const struct stored_target *stored)
{
    size_t at = stored->first_choice;
    const size_t end = at + stored->n_choices;

    for (size_t i = 0;
         plan->checks[check - plan->service->checks].is_chosen && i < plan->service->n_ports; i++) {
        const struct service_port *port = &plan->service->ports[i];

        if (!has_chosen(plan, port, check)) {
            continue;
        }
        if (at == end || health->choices[at].listen_port != port->first ||
            health->choices[at].generation != plan_choice(plan, port)->generation) {
            return true;
        }
        at++;
    }
    return at != end;
}

static bool drained_differs(const struct health *health, const struct catalog_record *record)
{
    size_t n = 0;

    for (size_t i = 0; i < record->n_backends; i++) {
        if (health_is_drained(health, record, i, true)) {
            if (!catalog_record_is_drained(record, i)) {
                return true;
            }
            n++;
        }
    }
    return n != (record->health == NULL ? 0 : record->health->n_drained);
}

static bool is_reported(const struct health *health, const struct plan *plan, size_t index)
{
    const enum check_status status = health_get_status(health, index);

    return status == CHECK_OFFLINE || health->is_too_slow[index] ||
           (status == CHECK_ONLINE &&
            (health->service->n_checks <= HEALTH_REPORTED_MAX || plan->checks[index].is_chosen));
}

static bool target_differs(const struct health *health, size_t index,
                           const struct stored_target *stored)
{
    const enum check_status status = health_get_status(health, index);

    if (health->is_too_slow[index] || stored->is_too_slow) {
        return health->is_too_slow[index] != stored->is_too_slow;
    }
    if (status != stored->status || health_is_late(health, index) != stored->is_late) {
        return true;
    }
    return status == CHECK_OFFLINE &&
           (strcmp(health_get_reason(health, index), stored->reason) != 0 ||
            health_get_cause(health, index) != stored->cause ||
            (health->conditions[index] == CONDITION_OTHER_ROLE) != stored->has_other_role);
}

bool health_report_differs(const struct health *health, const struct plan *plan,
                           const struct catalog_record *record)
{
    const struct service *service = health->service;
    size_t n_stored = record->health == NULL ? 0 : record->health->n_targets;
    size_t n = 0;

    assert(health->version == record->version);
    for (size_t i = 0; i < service->n_checks && n < HEALTH_REPORTED_MAX; i++) {
        n += is_reported(health, plan, i);
    }
    if (n != n_stored) {
        return true;
    }
    for (size_t i = 0; i < n_stored; i++) {
        const struct stored_target *stored = &record->health->targets[i];
        const struct service_check *check = service_find_check(service, &stored->check);

        if (check == NULL || choices_differ(plan, check, record->health, stored) ||
            target_differs(health, (size_t)(check - service->checks), stored)) {
            return true;
        }
    }
    return drained_differs(health, record);
}

static void write_target(const struct health *health, const struct plan *plan, size_t index,
                         struct json_writer *w)
{
    const struct service_check *check = &health->service->checks[index];
    bool is_slow = health->is_too_slow[index];
    enum probe_cause cause = is_slow ? CAUSE_SLOW : health_get_cause(health, index);

    json_write_object_begin(w);
    json_write_member(w, "address", IP_TEXT(&check->address));
    json_write_member(w, "protocol", ip_protocol_name(check->protocol));
    json_write_integer_member(w, "port", check->first);
    json_write_integer_member(w, "last_port", check->last);
    json_write_member(w, "status",
                      health_get_status(health, index) == CHECK_ONLINE && !is_slow ? "online"
                                                                                   : "offline");
    json_write_member(w, "reason", is_slow ? HEALTH_SLOW_REASON : health_get_reason(health, index));
    json_write_integer_member(w, "since", health_get_since_s(health, index));
    if (check->listen_port != 0) {
        json_write_integer_member(w, "listen_port", check->listen_port);
    }
    if (health->conditions[index] == CONDITION_OTHER_ROLE) {
        json_write_bool_member(w, "other_role", true);
    }
    if (cause != CAUSE_NONE) {
        json_write_member(w, "cause", probe_cause_name(cause));
    }
    if (health_is_late(health, index)) {
        json_write_bool_member(w, "late", true);
    }
    write_choices(plan, check, w);
    json_write_object_end(w);
}

void health_report_write(const struct health *health, const struct plan *plan,
                         const struct catalog_record *record, struct json_writer *w)
{
    const struct service *service = health->service;
    size_t n = 0;

    assert(health->version == record->version);
    json_write_object_begin(w);
    json_write_key(w, "targets");
    json_write_array_begin(w);
    for (size_t i = 0; i < service->n_checks && n < HEALTH_REPORTED_MAX; i++) {
        if (is_reported(health, plan, i)) {
            write_target(health, plan, i, w);
            n++;
        }
    }
    json_write_array_end(w);
    json_write_key(w, "drained");
    json_write_array_begin(w);
    for (size_t i = 0; i < record->n_backends; i++) {
        if (health_is_drained(health, record, i, true)) {
            json_write_string(w, record->backends[i].name);
        }
    }
    json_write_array_end(w);
    json_write_integer_member(w, "record_revision", record->revision);
    json_write_object_end(w);
}
