/* prober.h - checks the health of targets, as a struct check_settings says.
 *
 * Checks with the same target, source and settings share their probes and their status. Probes are spread
 * over the interval, and only a limited number runs at a time. A failure of this node, such as a lack
 * of descriptors, counts against no target. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_PROBER_H
#define LBSTATE_TRAFFIC_PROBER_H

#include "base/queue.h"
#include "traffic/checks/probe_rules.h"
#include "traffic/net/usage_counts.h"

#include <uv.h>

/* Listen addresses that are sources of probes at a time. Each has probes and UDP sockets of its own,
 * and takes an entry in the targets' tables of neighbours, which by default end at 1,024. */
#define PROBER_SOURCES_MAX 256

struct prober;
struct probe;

/* Embedded in its owner. */
struct probe_subscriber {
    void *data;
    /* A listen address that this node answers for. NULL: probes have the node's own address. */
    const struct ip *source;
    /* Instead of a source: the listen address of direct return, which any node can probe. */
    const struct ip *destination;

    /* The status has changed. REASON is "" for CHECK_ONLINE, and is valid during the call. The
     * function must not add or remove a subscriber. */
    void (*on_status)(struct probe_subscriber *subscriber, enum check_status status,
                      const char *reason);
    /* OUTCOME or the reason has changed. It is called after ON_STATUS, in the same way, and may be NULL. */
    void (*on_outcome)(struct probe_subscriber *subscriber, const char *reason);

    bool rechecks_status; /* It is probed at once, and the first result decides. */
    bool expects_answer;  /* A UDP target fails unless it or its host answers. */

    enum probe_outcome outcome; /* Read-only: that of the last probe. */
    /* Read-only: the target misses the default timeout, but isn't offline (probe_timing.h). Its status may
     * still be unknown. ON_OUTCOME follows each change. */
    bool is_slow;
    bool is_unresponsive; /* The same for that state. ON_OUTCOME follows each failed side probe. */
    bool has_given_up;    /* Read-only: see prober_give_up(). */
    bool awaits_result;   /* Read-only: OUTCOME is older than the last prober_renew(). */
    enum probe_cause cause; /* Read-only: that of the callbacks' REASON. */

    /* Private. */
    enum check_status known;
    struct probe *probe;
    struct queue link;
};

/* What the probes of a target have found since this node began them. */
struct probe_history {
    uint64_t started_ms;    /* The loop's time for the last probe that has a result. 0: none has. */
    uint64_t passing_ms;    /* The same for the end of the first pass since the last failure. */
    uint32_t n_failures;    /* Another role is none. */
    enum probe_cause cause; /* Of the last probe. */
};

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
