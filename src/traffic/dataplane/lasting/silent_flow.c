#include "traffic/dataplane/lasting/silent_flow.h"

/* The kernel and the caller both round to seconds. */
#define EXPIRY_ERROR_S 1

bool silent_flow_check(struct silent_flow *flow, struct silence_facts facts,
                       enum reset_ends *ret_ends)
{
    const uint32_t expiry_s = facts.now_s + facts.left_s;
    const uint32_t probed_expiry_s = flow->expiry_s;

    if (flow->due_s == 0 || facts.now_s < flow->due_s) {
        return false;
    }
    *flow = (struct silent_flow){0};
    if (probed_expiry_s == 0) {
        /* After a shorter silence, an answer wouldn't show in the expiry. */
        if (facts.left_s + 2 * EXPIRY_ERROR_S >= facts.full_s ||
            facts.full_s <= SILENT_FLOW_BRIEF_S) {
            return false;
        }
        *flow = (struct silent_flow){facts.now_s + SILENT_FLOW_ANSWER_S, expiry_s};
        *ret_ends = RESET_PROBE;
        return true;
    }
    if (expiry_s > probed_expiry_s + EXPIRY_ERROR_S ||
        probed_expiry_s > expiry_s + EXPIRY_ERROR_S) {
        return false;
    }
    if (facts.has_backlog) {
        *flow = (struct silent_flow){facts.now_s + SILENT_FLOW_ANSWER_S, probed_expiry_s};
        return false;
    }
    *ret_ends = RESET_PROBE_TARGET;
    return true;
}
