/* prober.h - checks the health of targets, as a struct check_settings says.
 *
 * Checks with the same target, source and settings share their probes and their status. Probes are spread
 * over the interval, and only a limited number runs at a time. A failure of this node, such as a lack
 * of descriptors, counts against no target. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_PROBER_H
#define LBSTATE_TRAFFIC_PROBER_H

#include "traffic/model/catalog/usage_counts.h"
#include "traffic/probes/probe_state.h"

#include <uv.h>

/* So many listen addresses may be sources of probes at a time. Each has its own probes and UDP
 * sockets, and takes an entry in the targets' neighbour tables, which by default hold 1,024. */
#define PROBER_SOURCES_MAX 256

struct prober;

struct prober *prober_open(uv_loop_t *loop);

/* PROBER must have no subscribers. The loop must run afterwards, to free the memory. */
void prober_close(struct prober *prober);

/* True: the listen address ADDRESS may be a source of probes. False: the node has
 * PROBER_SOURCES_MAX other sources, or TENANT has used up its quota (usage_counts_bound()). */
bool prober_takes_source(const struct prober *prober, uint64_t tenant, const struct ip *address);

/* Adds to OUT the tenants whose probes have been queued for too long (probe_queues.h). */
void prober_find_behind(const struct prober *prober, struct usage_counts *out);

/* Probes the online targets at once, each at most once in its interval. Call it when the node's
 * routes to the targets may have changed. */
void prober_hurry(struct prober *prober);

/* Tells the prober that this UDP target has sent ICMP errors, and no answer, to clients with the
 * node's address as their source. Those errors can use up the host's rate limit, so that the probes
 * get none. So for a few seconds, a probe without an answer fails. */
void prober_note_refusal(struct prober *prober, const struct ip *address, uint16_t port);

/* Returns the interval in effect for SETTINGS; see probe_timing_interval_ms(). */
uint32_t prober_get_interval_ms(const struct prober *prober, const struct check_settings *settings);

struct probe_tools *prober_get_tools(struct prober *prober);

/* Subscribes to the probes of CHECK's address, protocol and first port. KNOWN is the target's
 * status so far; if it is CHECK_UNKNOWN, a probe starts at once and its result sets the status. If
 * existing probes show another status, ON_CHANGE is called soon, but not before this returns. To
 * keep a target's state across an edit, add the new subscriber before removing the old one. The
 * texts of SETTINGS are copied. */
void prober_add(struct prober *prober, struct probe_subscriber *subscriber,
                const struct service_check *check, enum check_status known,
                const struct check_settings *settings);

/* Sets the subscriber's status to offline, so that ON_CHANGE soon reports a target that is online.
 * Call it when health_bar() stops holding the target offline against the results of its probes. */
void prober_remind(struct probe_subscriber *subscriber);

/* As prober_hurry(), for the subscriber's target. It does nothing after a failed probe, so that
 * going offline takes as long as the settings say. */
void prober_hurry_one(struct probe_subscriber *subscriber);

/* Returns the usual time that a probe takes to connect to the subscriber's target. 0: it isn't known. */
uint32_t prober_get_connect_ms(const struct probe_subscriber *subscriber);

struct probe_history prober_get_history(const struct probe_subscriber *subscriber);

/* True: the last probe of the subscriber's target has passed, and no answer is overdue. */
bool prober_is_answering(const struct probe_subscriber *subscriber);

/* Takes an unresponsive target offline for this subscriber alone, as long as it stays unresponsive.
 * ON_CHANGE follows soon, but not before this returns. */
void prober_give_up(struct probe_subscriber *subscriber);

/* Probes the subscriber's target now, in place of an attempt that is under way. */
void prober_repeat(struct probe_subscriber *subscriber);

/* Probes the target now, and calls ON_CHANGE with the result even if that is the same as before.
 * Until then, the subscriber's member FRESHNESS is PROBE_AWAITED. */
void prober_renew(struct probe_subscriber *subscriber);

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber);

#endif
