/* probe_timing.h - what the short default times of a lan network mean for a target. Pure functions.
 *
 * A probe that *misses* the short default timeout, the settings' PROMPT_MS, doesn't fail yet, but
 * waits until TIMEOUT_MS. Meanwhile *side probes* ask the target anew, one at a time, and end after
 * PROMPT_MS. So a target that hangs is found soon, and so is its recovery.
 *
 *              n_failures misses in a row                  a late pass
 *     prompt ------------------------------> unresponsive -------------> slow
 *
 * Only a target whose last answer came in time becomes unresponsive; any other becomes slow at once.
 * From both states, n_successes passes in time lead back to prompt.
 *
 * In both states, one probe that waits for all of TIMEOUT_MS takes the target offline. But a target
 * that has answered late gets no side probes, and needs n_failures failed probes. An unresponsive
 * target goes offline early if another one answers (prober_give_up()). If PROMPT_MS is 0, all
 * targets stay prompt. */
#ifndef LBSTATE_TRAFFIC_PROBE_TIMING_H
#define LBSTATE_TRAFFIC_PROBE_TIMING_H

#include "traffic/model/catalog/probe_rules.h"

/* The longest wait of a UDP probe for an ICMP error. The error for failed ARP takes 3 s. */
#define PROBE_SILENCE_MAX_MS 5000

enum probe_timing_state { PROBE_TIMING_PROMPT, PROBE_TIMING_UNRESPONSIVE, PROBE_TIMING_SLOW };

/* Whether a target has ever passed a probe within PROMPT_MS. */
enum probe_quickness {
    QUICK_NEVER,
    QUICK_BEFORE, /* Only an earlier holder has seen the target pass in time. */
    QUICK_HERE,
};

/* How quickly one target answers. A zeroed one is that of a new target. */
struct probe_timing {
    enum probe_timing_state state : 4;
    enum probe_quickness quickness : 4;

    /* Private. */
    bool has_missed;    /* The running probe has been counted as missing PROMPT_MS. */
    uint16_t answer_ms; /* How long the last answer took. 0: a probe has failed since. */
    uint32_t n_against; /* Timely passes in a row; in PROBE_TIMING_PROMPT, late probes in a row. */
};

/* True: the target gets side probes while a probe waits. A target that is known to answer late gets
 * none, because they would pile up at a server that takes one request at a time. */
bool probe_timing_has_sides(const struct probe_timing *timing,
                            const struct check_settings *settings);

/* Returns how long a probe waits before its first side probe. INTERVAL_MS is the interval in effect. */
uint32_t probe_timing_alone_ms(const struct probe_timing *timing, uint32_t interval_ms);

/* Counts a failed side probe. WAITED_MS is how long the regular probe has been waiting by now. */
void probe_timing_count_side(struct probe_timing *timing, uint64_t waited_ms,
                             const struct check_settings *settings);

/* Call it when a regular probe begins, so that the probe can be counted as late once. */
void probe_timing_begin(struct probe_timing *timing);

/* Counts the RESULT of a regular probe, or of a side probe that passed first. True: the target goes
 * offline now, without waiting for n_failures failures. */
bool probe_timing_count(struct probe_timing *timing, const struct probe_result *result,
                        const struct check_settings *settings);

/* True: the last answer took PROMPT_MS or longer. */
bool probe_timing_was_late(const struct probe_timing *timing,
                           const struct check_settings *settings);

/* True: the health report says that the target answers after PROMPT_MS. One late answer is enough
 * only if the target has never answered in time, because each change is a write to the store. */
bool probe_timing_is_late(const struct probe_timing *timing, const struct check_settings *settings);

/* True: the target is slow or unresponsive. The exception is a target that does answer, but hasn't
 * passed within PROMPT_MS since this node began to probe it: late answers are normal for it. */
bool probe_timing_is_slow(const struct probe_timing *timing, const struct check_settings *settings);

/* True: the target is unresponsive, or its probe's wait of WAITED_MS has reached both PROMPT_MS and
 * 1.5 times the duration of the last answer. */
bool probe_timing_is_overdue(const struct probe_timing *timing, uint64_t waited_ms,
                             const struct check_settings *settings);

/* Returns the time between two probes: INTERVAL_MS, but a recovering target may get half of it. */
uint32_t probe_timing_gap_ms(const struct probe_timing *timing, const struct probe_count *count,
                             uint32_t interval_ms, const struct check_settings *settings);

/* Returns how much a target with SETTINGS adds to its tenant's load, which stretches intervals. */
unsigned probe_timing_load(const struct check_settings *settings);

/* Returns the interval in effect: a default interval grows with LOAD, the sum over a tenant's targets. */
uint32_t probe_timing_interval_ms(const struct check_settings *settings, size_t load);

/* True: SETTINGS have both the default interval and the default timeout of a lan network. */
bool probe_timing_has_short_defaults(const struct check_settings *settings);

/* Returns how long a datagram that needs no answer waits for an error. */
uint32_t probe_timing_silence_ms(const struct check_settings *settings);

/* The times of a check, as they are shown to users. */
struct probe_limits {
    uint32_t timeout_ms; /* The longest wait of one probe. */
    uint64_t offline_ms; /* The time until a silent target is offline. 0: never (UDP). */
    uint64_t give_up_ms; /* Replaces OFFLINE_MS if another target answers. 0: it isn't shorter. */
};

/* SETTINGS and PROTOCOL come from check_settings_resolve(). INTERVAL_MS is the interval in effect. */
struct probe_limits probe_timing_limits(const struct check_settings *settings, uint8_t protocol,
                                        uint32_t interval_ms);

#endif
