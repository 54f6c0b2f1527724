#include "traffic/balance/single_target_report.h"

static bool has_chosen(const struct plan *plan, const struct service_port *port,
                       const struct service_check *check)
{
    const struct target *target = port->continues ? NULL : plan_choice(plan, port)->target;

    return target != NULL && service_check_of(plan->service, target) == check;
}

void single_target_report_write(const struct plan *plan, const struct service_check *check,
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

bool single_target_report_differs(const struct plan *plan, const struct service_check *check,
                                  const struct stored_health *health,
                                  const struct stored_target *stored)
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
