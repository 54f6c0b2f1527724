/* offerers.h - what each member says of a load balancer that is announced through BGP. */
#ifndef LBSTATE_CTL_OFFERERS_H
#define LBSTATE_CTL_OFFERERS_H

#include "base/buffer.h"
#include "ctl/commands/traffic/traffic_read.h"

/* Asks the members that TRAFFIC, from traffic_read_holder(), names for their backends. RET_ANSWERS gets
 * an object of the answers by the members' names, for json_decref(). A member that doesn't answer is no
 * error. */
int offerers_ask(const struct traffic_reader *reader, const json_t *traffic, unsigned timeout_ms,
                 json_t **ret_answers, struct lbstate_error *error);

/* True: the member with ANSWER says that it offers the address. */
bool offerers_has_offer(const json_t *answer);

/* Returns the array "offers" of `lb info`, with an item for each of ANSWERS. */
json_t *offerers_describe(json_t *answers);

/* Appends a line for each item of that array. */
void offerers_append(struct buffer *out, const json_t *offers);

#endif
