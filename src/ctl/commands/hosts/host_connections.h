/* host_connections.h - asks the members for the connections of hosts. It takes a few RPCs for each
 * member, however many load balancers there are. */
#ifndef LBSTATE_CTL_HOST_CONNECTIONS_H
#define LBSTATE_CTL_HOST_CONNECTIONS_H

#include "ctl/commands/hosts/host.h"
#include "ctl/commands/mention.h"

struct host_connections {
    /* Set by the caller. */
    bool wants_rates; /* It takes a second. */
    /* NULL, or an object. It gets {"192.0.2.80": {"b1": true}} for a backend that some member diverts. */
    json_t *diverted;

    int64_t revision;      /* The oldest among the members that have answered; else INT64_MAX. */
    struct mention silent; /* The other members, with the causes. The caller closes it. */
    bool has_busy;         /* One of those has refused for now, and may have connections. */
};

/* Sets the counts of USES. A member that doesn't answer is no error. Errors concern this machine's
 * daemon, and are those of lbstate_call(). */
int host_connections_read(struct ctl *ctl, const struct host_uses *uses,
                          struct host_connections *connections, struct lbstate_error *error);

#endif
