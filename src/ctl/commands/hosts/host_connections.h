/* host_connections.h - asks the members for the connections of hosts. It takes a few RPCs for each
 * member, however many load balancers there are. */
#ifndef LBSTATE_CTL_HOST_CONNECTIONS_H
#define LBSTATE_CTL_HOST_CONNECTIONS_H

#include "ctl/commands/hosts/host.h"
#include "ctl/commands/mention.h"

struct host_connections {
    /* Set by the caller. */
    bool wants_rates; /* It takes a second. */
    bool asks_old;    /* A member of release 0.3.0 is asked for each load balancer behind BGP. */

    int64_t revision;      /* The oldest among the members that have answered; else INT64_MAX. */
    struct mention silent; /* The other members, with the causes. The caller closes it. */
    bool has_busy;         /* One of those has refused for now. */
    bool has_old_clients;  /* A member of release 0.3.0 has connections. */
    bool has_old_behind;   /* Such a member hasn't seen the states of the backends. */
};

/* True: a member may have connections that the counts lack. */
bool host_connections_must_wait(const struct host_connections *connections);

/* Sets the counts of USES. A member that doesn't answer, or is of release 0.3.0, is no error. Errors
 * concern this machine's daemon, and are those of lbstate_call(). */
int host_connections_read(struct ctl *ctl, const struct host_uses *uses,
                          struct host_connections *connections, struct lbstate_error *error);

#endif
