/* status.h - `lbctl status` on a member. The real roster gathers the leases, and the real status judges
 * them. It takes the place of api/traffic/status.c, and of the requests between the members. */
#ifndef LBSTATE_TEST_FAILOVER_STATUS_H
#define LBSTATE_TEST_FAILOVER_STATUS_H

#include "base/buffer.h"
#include "status/problem_list.h"
#include "test/simulation/failover/world.h"

struct verdict {
    enum problem_severity severity; /* PROBLEM_WARNING: the status is clean. */
    char code[64];                  /* Of the first problem with that severity; "": it is clean. */
    unsigned failing;               /* A bit for each address that an error names. */
    const char *answered_by[ADDRESSES_MAX]; /* NULL: the status doesn't list it as staged. */
};

void status_reset(void);

/* The lbstated of NODE has started. */
void status_note_start(const struct node *node);

/* The lbstated of NODE has got a lease with BODY from its own lbtrafficd. */
void status_note_lease(const struct node *node, const struct buffer *body);

/* Returns the leader's status. There must be a quorum. */
struct verdict status_of_leader(void);

/* Returns what NODE answers if no leader does. Its lbstated must be awake, and have its records. */
struct verdict status_of_own_view(struct node *node);

#endif
