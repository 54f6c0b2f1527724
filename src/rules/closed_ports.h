/* closed_ports.h - the words for a listen port without a usable backend. lbtrafficd and lbstated use
 * the same. Pure functions. */
#ifndef LBSTATE_RULES_CLOSED_PORTS_H
#define LBSTATE_RULES_CLOSED_PORTS_H

#include <stdbool.h>
#include <stdint.h>

#define CLOSED_PORT_TEXT_SIZE 160

/* If all three flags are false, the port has no backend at all. */
struct closed_port {
    bool is_udp;
    uint16_t number;
    bool has_offline;    /* An active backend fails its check. */
    bool has_other_role; /* An active backend answers, but hasn't the role of the port. */
    bool has_inactive;   /* A backend is drained or disabled. */
};

/* Writes the cause of a finding, and returns its remedy, a string literal. */
const char *closed_port_describe(const struct closed_port *port,
                                 char ret_cause[CLOSED_PORT_TEXT_SIZE]);

/* True: CAUSE, which closed_port_describe() has written, depends on no health check. */
bool closed_port_is_by_record(const char *cause);

/* The cause of a finding of the topic `backends` is these words, with the name of a port between them.
 * A lease has no code for it, because a leader of release 0.3.0 refuses new members. */
#define CLOSED_PORT_UNREACHED_START "No backend of "
#define CLOSED_PORT_UNREACHED_END   " passes the node's health checks"

bool closed_port_is_unreached(const char *cause);

#endif
