#include "traffic/balance/single_target_report.h"

static bool has_chosen(const struct service *service, const struct service_port *port,
                       const struct service_check *check)
{
    const struct target *target = port->continues ? NULL : service_port_find_chosen(port);

    return target != NULL && service_check_of(service, target) == check;
}

void single_target_report_write(const struct service *service, const struct service_check *check,
                                struct json_writer *w)
{
    if (!check->is_chosen) {
        return;
    }
    json_write_key(w, "choices");
    json_write_array_begin(w);
    for (size_t i = 0; i < service->n_ports; i++) {
        if (has_chosen(service, &service->ports[i], check)) {
            json_write_object_begin(w);
            json_write_integer_member(w, "listen_port", service->ports[i].first);
            json_write_integer_member(w, "generation", service->ports[i].generation);
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
}

bool single_target_report_differs(const struct service *service, const struct service_check *check,
                                  const struct stored_health *health,
                                  const struct stored_target *stored)
{
    size_t at = stored->first_choice;
    const size_t end = at + stored->n_choices;

    for (size_t i = 0; check->is_chosen && i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (!has_chosen(service, port, check)) {
            continue;
        }
        if (at == end || health->choices[at].listen_port != port->first ||
            health->choices[at].generation != port->generation) {
            return true;
        }
        at++;
    }
    return at != end;
}
