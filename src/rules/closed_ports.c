#include "rules/closed_ports.h"

#include <stdio.h>
#include <string.h>

#define HAS_NONE     "it has none"
#define ALL_INACTIVE "all are drained or disabled"

const char *closed_port_describe(const struct closed_port *port,
                                 char ret_cause[CLOSED_PORT_TEXT_SIZE])
{
    const char *why = HAS_NONE;
    const char *remedy = "Add one with `lbctl lb backend add`, or remove the port";

    if (port->has_other_role) {
        why = port->has_offline    ? "those that answer have another role, and the rest are offline"
              : port->has_inactive ? "the active ones have another role"
                                   : "all have another role";
        remedy = "Give a backend the role that the port's check asks for; `lbctl lb info` shows "
                 "what each one answers";
    } else if (port->has_offline) {
        why = port->has_inactive ? "all are offline, drained or disabled" : "all are offline";
        remedy = "Repair the backends; `lbctl lb info` shows why each one fails its check";
    } else if (port->has_inactive) {
        why = ALL_INACTIVE;
        remedy = "Put one back with `lbctl lb backend enable`";
    }
    snprintf(ret_cause, CLOSED_PORT_TEXT_SIZE, "Port %s/%u has no usable backend: %s",
             port->is_udp ? "udp" : "tcp", port->number, why);
    return remedy;
}

bool closed_port_is_by_record(const char *cause)
{
    return strstr(cause, ": " HAS_NONE) != NULL || strstr(cause, ": " ALL_INACTIVE) != NULL;
}

bool closed_port_is_unreached(const char *cause)
{
    return strstr(cause, CLOSED_PORT_UNREACHED_START) == cause &&
           strstr(cause, CLOSED_PORT_UNREACHED_END) != NULL;
}
