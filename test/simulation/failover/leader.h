/* leader.h - the life of each lbstated, which runs the real assigner. It takes the place of the store,
 * the change feed and the cluster around that. */
#ifndef LBSTATE_TEST_FAILOVER_LEADER_H
#define LBSTATE_TEST_FAILOVER_LEADER_H

#include "base/buffer.h"
#include "test/simulation/failover/world.h"

#include <jansson.h>

/* Frees the leases of the last run. No lbstated may run. */
void leader_reset(void);

struct api;
struct lease;

void lbstated_start(struct node *node);

/* Does nothing unless it runs. */
void lbstated_end(struct node *node);

/* Valid while it runs. */
struct api *lbstated_api(const struct node *node);

/* Passes the newest revision to the leader's assigner. */
void leader_note_commit(void);

/* Returns the last lease of NODE, valid until a daemon runs. NULL: no leader has a fresh one that is
 * serving. */
const struct lease *leader_get_lease(const struct node *node);

/* These need a quorum. */

/* Takes the lease with BODY, and returns the metadata of the response. The caller owns the result. */
json_t *leader_take_lease(const struct node *sender, const struct buffer *body);

void leader_take_health(const struct node *sender, const struct buffer *body);

/* As `lbctl cluster rebalance`. */
void leader_rebalance(void);

/* As `lbctl lb move`. TAKER may be NULL. ERROR_CONFLICT, ERROR_UNAVAILABLE: the leader refuses. */
int leader_move(const struct address *address, const struct node *taker, struct error *error);

/* Returns what store_health_expire() leaves of the health TEXT. Both may be NULL. */
const char *leader_expire_health(const char *text);

#endif
