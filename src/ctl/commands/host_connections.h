/* host_connections.h - asks the members for the connections of hosts. It takes a few RPCs for each
 * member, however many load balancers there are. */
#ifndef LBSTATE_CTL_HOST_CONNECTIONS_H
#define LBSTATE_CTL_HOST_CONNECTIONS_H

#include "ctl/commands/host.h"
#include "ctl/commands/mention.h"

struct host_connections {
    bool wants_rates; /* Set by the caller. It takes a second. */

    int64_t revision;      /* The oldest among the members that have answered; else INT64_MAX. */
    struct mention silent; /* The other members, with the causes. The caller closes it. */
};

/* Sets the counts of USES. A member that doesn't answer, or is of release 0.3.0, is no error. Errors
 * concern this machine's daemon, and are those of lbstate_call(). */
int host_connections_read(struct ctl *ctl, const struct host_uses *uses,
                          struct host_connections *connections, struct lbstate_error *error);

#endif
