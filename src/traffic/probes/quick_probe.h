/* quick_probe.h - the extra probes, with short timeouts, of a target whose clients are waiting: their
 * timeouts, and what their results mean. Pure functions.
 *
 *                silence               silence          silence
 *     --> asked --------> asked again --------> silent --------> still silent
 *
 *     From each state, an error leads to refusing, and a pass to cleared.
 *
 * Probes from an address of traffic.source_pool test whether the target fails only that source:
 *
 *                failure             a pass from the usual source                failure
 *     --> asked --------> comparing -----------------------------> asked again --------> refusing
 *
 *     Any other result leads to cleared, so no source is blamed if the target dies or recovers.
 */
#ifndef LBSTATE_TRAFFIC_QUICK_PROBE_H
#define LBSTATE_TRAFFIC_QUICK_PROBE_H

#include "traffic/model/catalog/probe_rules.h"
#include "traffic/model/plan/condition.h"

#define QUICK_PROBE_REST_MS 500 /* The shortest pause after a verdict or a pass. */

enum quick_probe_state {
    QUICK_PROBE_ASKED,
    QUICK_PROBE_COMPARING,
    QUICK_PROBE_ASKED_AGAIN,
    QUICK_PROBE_SILENT,
    QUICK_PROBE_STILL_SILENT, /* No answer for two seconds, which is more than a short pause. */
    QUICK_PROBE_REFUSING,
    QUICK_PROBE_CLEARED,
};

/* The time that a target's probes take to connect. A zeroed struct has no sample. A node's first
 * probe from a listen address may include a second of waiting for ARP. The second try is then slow
 * until the check's next probe. */
struct connect_time {
    uint16_t usual_ms; /* 0: it isn't known. */
    bool was_repeated; /* Private. */
};

void connect_time_add(struct connect_time *time, uint64_t sample_ms);

/* In the functions below, USUAL_MS is the target's usual time to connect (struct connect_time). */

/* True: a client has waited so long for its handshake that the target needs a quick probe. With
 * direct return the limit is higher: the node sees no SYN-ACK, and must await the client's ACK. */
bool quick_probe_is_needed(uint32_t waited_ms, uint32_t usual_ms, bool is_direct);

/* Returns the next quick probe's timeout. HAS_CONTROL: if it fails, a control probe will follow. */
uint32_t quick_probe_timeout_ms(enum quick_probe_state state, uint32_t usual_ms, bool has_control);

/* Returns the pause before a target's next quick probe. N_FAILURES of them have ended since it got
 * its verdict. The pause grows up to INTERVAL_MS, that of the health check, because the target may
 * be failing for too many connections. It is a multiple of QUICK_PROBE_REST_MS. */
uint32_t quick_probe_rest_ms(unsigned n_failures, uint32_t interval_ms);

/* Returns the state after a quick probe's result. A void probe (PROBE_UNKNOWN) leaves a silent or
 * refusing state as it is, and turns any other into QUICK_PROBE_CLEARED. A silent or refusing state
 * also stays if CAUSE >= CAUSE_DETOUR, as those causes don't tell a timeout from a refusal. */
enum quick_probe_state quick_probe_next_state(enum quick_probe_state state,
                                              enum probe_outcome outcome, enum probe_cause cause);

/* As quick_probe_next_state(), for the probes from an address of a source pool. */
enum quick_probe_state quick_probe_next_source_state(enum quick_probe_state state,
                                                     enum probe_outcome outcome);

/* Returns what STATE says about the target. CONDITION_UNKNOWN: no failure is certain. */
enum target_condition quick_probe_condition(enum quick_probe_state state);

#endif
