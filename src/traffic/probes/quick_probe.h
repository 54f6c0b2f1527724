/* quick_probe.h - the quick probes of a target whose clients wait: how long they take, and what their
 * results mean. Pure functions.
 *
 *                silence               silence          silence
 *     --> asked --------> asked again --------> silent --------> still silent
 *
 *     From each state, an error leads to refusing, and a pass to cleared.
 *
 * The probes from an address of a source pool ask whether the target fails only with that address:
 *
 *                failure             a pass from the usual source                failure
 *     --> asked --------> comparing -----------------------------> asked again --------> refusing
 *
 *     Any other result leads to cleared. So a target that dies or returns costs no address.
 */
#ifndef LBSTATE_TRAFFIC_QUICK_PROBE_H
#define LBSTATE_TRAFFIC_QUICK_PROBE_H

#include "traffic/probes/probe_rules.h"

enum quick_probe_state {
    QUICK_PROBE_ASKED,
    QUICK_PROBE_COMPARING,
    QUICK_PROBE_ASKED_AGAIN,
    QUICK_PROBE_SILENT,
    QUICK_PROBE_STILL_SILENT, /* For two seconds, so it is no short pause. */
    QUICK_PROBE_REFUSING,
    QUICK_PROBE_CLEARED,
};

/* The time that a target's checks take to connect. A zeroed one has no sample. */
struct connect_time {
    uint16_t usual_ms; /* 0: it isn't known. */
    bool was_repeated; /* Private. */
};

void connect_time_add(struct connect_time *time, uint64_t sample_ms);

/* Below, USUAL_MS is that of a struct connect_time. */

/* True: a client that has waited for WAITED_MS is a reason to probe. Under direct return the node
 * sees only the client's packets, so the way to the client counts, too. */
bool quick_probe_is_needed(uint32_t waited_ms, uint32_t usual_ms, bool is_direct);

/* Returns the time that the next probe has to connect. HAS_CONTROL: one follows its failure. */
uint32_t quick_probe_timeout_ms(enum quick_probe_state state, uint32_t usual_ms, bool has_control);

/* Takes the result of a probe. PROBE_UNKNOWN leaves a verdict as it is, and ends any other state.
 * A cause with advice hides how the probe has failed, so it leaves a verdict, too. */
enum quick_probe_state quick_probe_next_state(enum quick_probe_state state,
                                              enum probe_outcome outcome, enum probe_cause cause);

/* The same for an address of a source pool. */
enum quick_probe_state quick_probe_next_source_state(enum quick_probe_state state,
                                                     enum probe_outcome outcome);

enum target_symptom quick_probe_symptom(enum quick_probe_state state);

#endif
