/* timeouts.h - how long the kernel keeps the flows of NAT (doc/reference/timeouts.md).
 *
 * A flow's first packet attaches a `ct timeout` object to the flow, so later packets need no rule.
 * The object replaces all of the host's timeouts for that flow, and therefore has copies of them.
 *
 * The kernel can't change an object, and the flows of a deleted object revert to the host's
 * timeouts. So an object is named after its contents, and stays as long as the nftables table.
 *
 * The kernel scans all flows for each object that it deletes. Older kernels also scan for each
 * object that is declared again. So there are few objects, and each is declared once. */
#ifndef LBSTATE_TRAFFIC_TIMEOUTS_H
#define LBSTATE_TRAFFIC_TIMEOUTS_H

#include "base/buffer.h"
#include "rules/keys/idle_timeout.h"

#include <stdbool.h>
#include <stdint.h>

#define TIMEOUTS_N_STATES 12

/* The inputs for the `ct timeout` objects. Zero the struct, and call timeouts_read_host(). */
struct timeouts {
    uint32_t host_s[TIMEOUTS_N_STATES];
    bool has_idle[N_IDLE_TIMEOUTS];
};

/* Reads the host's conntrack timeouts. An unreadable sysctl counts as the kernel's default. True:
 * TIMEOUTS has changed. */
bool timeouts_read_host(struct timeouts *timeouts);

/* Makes timeouts_define() declare objects for the idle timeout IDLE_S. True: it is new. Pure. */
bool timeouts_add_idle(struct timeouts *timeouts, uint32_t idle_s);

/* Adds the placeholders of timeouts.nft to VALUES (rule_text.h). EXISTING, which may be NULL, has
 * the names of the objects that the table has already, each followed by a space. Pure. */
void timeouts_define(const struct timeouts *timeouts, const char *existing, struct buffer *values);

#endif
