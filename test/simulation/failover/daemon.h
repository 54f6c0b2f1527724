/* daemon.h - the life of each lbtrafficd. It takes the place of traffic/run.c. */
#ifndef LBSTATE_TEST_FAILOVER_DAEMON_H
#define LBSTATE_TEST_FAILOVER_DAEMON_H

#include "base/buffer.h"
#include "test/simulation/failover/world.h"

#include <jansson.h>

/* Empties the state directory of each node. */
void lbtrafficd_delete_files(void);

void lbtrafficd_start(struct node *node);

/* These do nothing unless it runs. After the first two it ends by itself. */
void lbtrafficd_stop(struct node *node);
void lbtrafficd_leave(struct node *node);
void lbtrafficd_kill(struct node *node);

/* Lets each daemon exit that has left, and no longer waits for its addresses to move. Call it often. */
void lbtrafficd_tick(void);

/* True: it neither runs nor waits for that. */
bool lbtrafficd_has_exited(const struct node *node);

/* True: it has been told to stop or to leave. */
bool lbtrafficd_is_ending(const struct node *node);

/* True: it has been told to leave. */
bool lbtrafficd_is_shutting_down(const struct node *node);

/* True: the last response to a lease has said so. */
bool lbtrafficd_is_evacuated(const struct node *node);

/* True: it has no default route for ADDRESS, and no gateway has answered it there since its start. */
bool lbtrafficd_never_had_gateway(const struct node *node, const struct address *address);

/* True: a gateway has answered it on the link of ADDRESS since its start. */
bool lbtrafficd_has_reached_gateway(const struct node *node, const struct address *address);

/* True: it is awake, and would answer a neighbour that asks for ADDRESS. */
bool lbtrafficd_answers_for(const struct node *node, const struct address *address);

/* True: it is awake, is the holder of ADDRESS by its records, and has yielded it to another machine. */
bool lbtrafficd_has_yielded(const struct node *node, const struct address *address);

/* True: it is awake, and hasn't heard the holder of the staged ADDRESS serve. */
bool lbtrafficd_awaits_holder(const struct node *node, const struct address *address);

/* True: NODE draws the clients of ADDRESS that reach it. */
bool node_attracts(const struct node *node, const struct address *address);

/* Answers another node's self-test, which asks about the clients of ADDRESS. The daemon must be awake. The
 * caller owns the result. */
json_t *lbtrafficd_tell_served(struct node *node, const struct ip *address);

/* Appends the health that it hasn't stored. The daemon must be awake. */
void lbtrafficd_tell_health(struct node *node, struct buffer *out);

/* NULL: the daemon isn't awake, or doesn't know ADDRESS. */
struct vip *lbtrafficd_find_vip(const struct node *node, const struct address *address);

#endif
