/* probe_timing.h - what the short default times of a lan network mean for a target. Pure functions.
 *
 * The default timeout, PROMPT_MS of the settings, is provisional. A probe that misses it goes on until
 * TIMEOUT_MS, and its result counts as always. While it waits, *side probes* ask the target anew, one at
 * a time, and end after PROMPT_MS. So a target that hangs is found soon, and so is its recovery.
 *
 *              n_failures misses in a row                  a late pass
 *     prompt ------------------------------> unresponsive -------------> slow
 *
 * Only a target whose last answer came in time becomes unresponsive; any other becomes slow at once.
 * From both states, n_successes passes in time lead back to prompt.
 *
 * In both states, a target goes offline when a probe has waited for all of TIMEOUT_MS. But one that has
 * answered late gets no side probes, and its failures are counted as always. A load balancer with another
 * target gives up an unresponsive one at once (prober_give_up()). Without PROMPT_MS all stay prompt. */
#ifndef LBSTATE_TRAFFIC_PROBE_TIMING_H
#define LBSTATE_TRAFFIC_PROBE_TIMING_H

#include "traffic/probes/probe_rules.h"

/* The longest wait of a UDP probe for an ICMP error. The error for failed ARP takes 3 s. */
#define PROBE_SILENCE_MAX_MS 5000

enum probe_timing_state { PROBE_TIMING_PROMPT, PROBE_TIMING_UNRESPONSIVE, PROBE_TIMING_SLOW };

/* Whether a target has ever passed a probe within PROMPT_MS. */
enum probe_quickness {
    QUICK_NEVER,
    QUICK_BEFORE, /* The stored health says that it has, but this process hasn't seen it. */
    QUICK_HERE,
};

/* How quickly one target answers. A zeroed one is that of a new target. */
struct probe_timing {
    enum probe_timing_state state : 4;
    enum probe_quickness quickness : 4; /* The owner may set QUICK_BEFORE at the start. */

    /* Private. */
    bool has_missed;    /* The running probe has been counted as missing PROMPT_MS. */
    uint16_t answer_ms; /* How long the last answer took. 0: a probe has failed since. */
    uint32_t n_against; /* Probes in a row that contradict the state. */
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

/* Resets what TIMING knows of the running probe. Call it when a regular probe begins. */
void probe_timing_begin(struct probe_timing *timing);

/* Counts the RESULT of a probe, or of a side probe that has passed in its place. True: the target goes
 * offline, whatever its count of failures is. */
bool probe_timing_count(struct probe_timing *timing, const struct probe_result *result,
                        const struct check_settings *settings);

/* True: the last answer took PROMPT_MS or longer. */
bool probe_timing_was_late(const struct probe_timing *timing,
                           const struct check_settings *settings);

/* True: the target answers later than PROMPT_MS. The result is stored for the next holder. To save
 * writes, a target that has ever answered in time counts as late only in PROBE_TIMING_SLOW. */
bool probe_timing_is_late(const struct probe_timing *timing, const struct check_settings *settings);

/* True: the target's probes exceed PROMPT_MS. False for a target that has always answered late. */
bool probe_timing_is_slow(const struct probe_timing *timing, const struct check_settings *settings);

/* True: the target is unresponsive, or its probe's wait of WAITED_MS has reached both PROMPT_MS and
 * 1.5 times the duration of the last answer. */
bool probe_timing_is_overdue(const struct probe_timing *timing, uint64_t waited_ms,
                             const struct check_settings *settings);

/* Returns the time until the next probe of a target with COUNT. INTERVAL_MS is the interval in effect. */
uint32_t probe_timing_gap_ms(const struct probe_timing *timing, const struct probe_count *count,
                             uint32_t interval_ms, const struct check_settings *settings);

/* Returns the weight of a target with SETTINGS in the LOAD of probe_timing_interval_ms(). */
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
    uint64_t
        offline_ms; /* A target that falls silent is offline within this time. 0: silence passes. */
    uint64_t give_up_ms; /* The shorter time with prober_give_up(). 0: it isn't shorter. */
};

/* SETTINGS and PROTOCOL come from check_settings_resolve(). INTERVAL_MS is the interval in effect. */
struct probe_limits probe_timing_limits(const struct check_settings *settings, uint8_t protocol,
                                        uint32_t interval_ms);

#endif
