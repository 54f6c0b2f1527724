#include "rules/closed_ports.h"

enum finding_code closed_port_describe(const struct closed_port *port,
                                       struct finding_fields *ret_fields)
{
    *ret_fields = (struct finding_fields){.protocol = port->is_udp ? "udp" : "tcp",
                                          .port_number = port->number};
    if (port->has_other_role) {
        ret_fields->reason = port->has_offline
                                 ? "those that answer have another role, and the rest are offline"
                             : port->has_inactive ? "the active ones have another role"
                                                  : "all have another role";
        return CODE_PORT_BACKENDS_OTHER_ROLE;
    }
    if (port->has_offline) {
        ret_fields->reason =
            port->has_inactive ? "all are offline, drained or disabled" : "all are offline";
        return CODE_PORT_BACKENDS_OFFLINE;
    }
    return port->has_inactive ? CODE_PORT_BACKENDS_INACTIVE : CODE_PORT_WITHOUT_BACKENDS;
}
