/* timeouts.h - how long the kernel keeps the flows that this node translates
 * (doc/reference/timeouts.md).
 *
 * A flow's first packet attaches a `ct timeout` object to it, so later packets pass no further rule. The
 * object replaces all of the host's timeouts for that flow, and therefore has copies of them.
 *
 * The kernel can't change an object, and the flows of a deleted one return to the host's timeouts. So an
 * object's name stands for its contents, and it stays as long as the table.
 *
 * The kernel passes over all flows for each object that it deletes. Older kernels also do that for each
 * one that is declared again. So there are few objects, and each is declared once. */
#ifndef LBSTATE_TRAFFIC_TIMEOUTS_H
#define LBSTATE_TRAFFIC_TIMEOUTS_H

#include "base/buffer.h"
#include "rules/keys/idle_timeout.h"

#include <stdbool.h>
#include <stdint.h>

#define TIMEOUTS_N_STATES 12

/* What the objects are made of. Zero it, and call timeouts_read_host(). */
struct timeouts {
    uint32_t host_s[TIMEOUTS_N_STATES];
    bool has_idle[N_IDLE_TIMEOUTS];
};

/* Reads the host's sysctls. One that can't be read counts as the kernel's default. True: TIMEOUTS has
 * changed. */
bool timeouts_read_host(struct timeouts *timeouts);

/* Makes the rules know an idle timeout, for the elements of SET_IDLE_TIMEOUTS. True: it is new. Pure. */
bool timeouts_add_idle(struct timeouts *timeouts, uint32_t idle_s);

/* Adds the placeholders of timeouts.nft to VALUES (rule_text.h). EXISTING has the names of the objects that the
 * table has already, each with a space behind it. It may be NULL. Pure. */
void timeouts_define(const struct timeouts *timeouts, const char *existing, struct buffer *values);

#endif
