/* offerers.h - what each member says of a load balancer that is announced through BGP. */
#ifndef LBSTATE_CTL_OFFERERS_H
#define LBSTATE_CTL_OFFERERS_H

#include "base/buffer.h"
#include "ctl/commands/traffic/traffic_read.h"

/* Begins zeroed. */
struct offerers {
    struct traffic_question *all; /* RPC_BACKENDS, to each member. */
    size_t n;
};

/* Asks the members that TRAFFIC, from traffic_read_holder(), names for their backends. OFFERERS borrows
 * the names. A member that doesn't answer is no error. After an error OFFERERS is empty. */
int offerers_ask(const struct traffic_reader *reader, const json_t *traffic, unsigned timeout_ms,
                 struct offerers *offerers, struct lbstate_error *error);

void offerers_close(struct offerers *offerers);

/* True: the member of QUESTION says that it offers the address. */
bool offerers_has_offer(const struct traffic_question *question);

/* True: the member of QUESTION may still pass clients to the backend NAME, which hasn't been active
 * since the load balancer's REVISION. */
bool offerers_may_use(struct traffic_question *question, const char *name, int64_t revision);

/* Returns the array "offers" of `lb info`, with an item for each member. */
json_t *offerers_describe(const struct offerers *offerers);

/* Appends a line for each item of that array. */
void offerers_append(struct buffer *out, const json_t *offers);

#endif
