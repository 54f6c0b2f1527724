/* prober.h - checks the health of targets, as a struct check_settings says.
 *
 * Checks with the same target, source and settings share their probes and their status. Probes are spread
 * over the interval, and only a limited number runs at a time. A failure of this node, such as a lack
 * of descriptors, counts against no target. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_PROBER_H
#define LBSTATE_TRAFFIC_PROBER_H

#include "traffic/probes/probe_state.h"
#include "traffic/tenants/usage_counts.h"

#include <uv.h>

/* Listen addresses that are sources of probes at a time. Each has probes and UDP sockets of its own,
 * and takes an entry in the targets' tables of neighbours, which by default end at 1,024. */
#define PROBER_SOURCES_MAX 256

struct prober;

struct prober *prober_open(uv_loop_t *loop);

/* There must be no subscriber. */
void prober_close(struct prober *prober, void (*closed)(void *data), void *data);

/* False: ADDRESS must not be the source of a subscriber, because of PROBER_SOURCES_MAX, or the
 * usage_counts_bound() of TENANT among those. */
bool prober_takes_source(const struct prober *prober, uint64_t tenant, const struct ip *address);

/* Adds the tenants whose probes have waited for long to OUT (probe_queues.h). */
void prober_find_behind(const struct prober *prober, struct usage_counts *out);

/* The node's way to the targets may have changed. Those that are online are probed at once, each at
 * most once in its interval. */
void prober_hurry(struct prober *prober);

/* Clients that had the node's address as their source have got ICMP errors from this UDP target,
 * and no answer. They may have left no error for its probes. */
void prober_note_refusal(struct prober *prober, const struct ip *address, uint16_t port);

/* Returns the interval of SETTINGS, or a longer one if that is the default and their tenant has many targets. */
uint32_t prober_get_interval_ms(const struct prober *prober, const struct check_settings *settings);

/* For probe_once.h. */
struct probe_tools *prober_get_tools(struct prober *prober);

/* Probes the target of CHECK, whose status is what the subscriber knows. If the probes know better,
 * ON_STATUS is called soon, but not before this returns. An unknown target is probed at once, and
 * its first result decides. To keep a target's state across an edit, add the new subscriber before
 * removing the old one. Of CHECK, only the address, protocol, first port and status count. The texts
 * of SETTINGS are copied. */
void prober_add(struct prober *prober, struct probe_subscriber *subscriber,
                const struct service_check *check, const struct check_settings *settings);

/* The subscriber has ignored its callbacks, and takes the target for offline. They soon follow as if it
 * were new. */
void prober_remind(struct probe_subscriber *subscriber);

/* As prober_hurry(), for the subscriber's target. It does nothing after a failure, so that the
 * further ones take as long as the settings say. */
void prober_hurry_one(struct probe_subscriber *subscriber);

/* Returns the usual time in which the subscriber's target accepts a probe. 0: it isn't known. */
uint32_t prober_get_connect_ms(const struct probe_subscriber *subscriber);

struct probe_history prober_get_history(const struct probe_subscriber *subscriber);

/* True: the last probe of the subscriber's target has passed, and no answer is overdue. */
bool prober_is_answering(const struct probe_subscriber *subscriber);

/* The target is offline for this subscriber alone, as long as it is unresponsive. ON_STATUS follows
 * soon, but not before this returns. */
void prober_give_up(struct probe_subscriber *subscriber);

/* Probes the subscriber's target now, in place of an attempt that is under way. */
void prober_repeat(struct probe_subscriber *subscriber);

/* As prober_repeat(). ON_OUTCOME follows its result, even if that changes nothing. */
void prober_renew(struct probe_subscriber *subscriber);

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber);

#endif
