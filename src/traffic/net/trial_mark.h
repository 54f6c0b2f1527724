/* trial_mark.h - how a node recognizes another member's test connections (trials.h), which
 * it neither counts nor traces.
 *
 * They have a source port above Linux's ephemeral range. A few real clients have such a port too,
 * so a test connection also has TRIAL_MARK in IPv4's identification or IPv6's flow label. Answers
 * lack the mark. */
#ifndef LBSTATE_TRAFFIC_TRIAL_MARK_H
#define LBSTATE_TRAFFIC_TRIAL_MARK_H

#include <stdbool.h>
#include <stdint.h>

#define TRIAL_PORT_FIRST 61000
#define TRIAL_PORTS      64
#define TRIAL_MARK       27746
#define TRIAL_HOPS       64

static inline bool trial_has_port(uint32_t port)
{
    return port >= TRIAL_PORT_FIRST && port < TRIAL_PORT_FIRST + TRIAL_PORTS;
}

#endif
