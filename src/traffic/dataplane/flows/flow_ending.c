#include "traffic/dataplane/flows/flow_ending.h"

#include "base/log.h"
#include "traffic/dataplane/flows/flow_batch.h"

#include <netinet/in.h>

void flow_ending_delete(struct flow_ending *ending, const struct flow *flow)
{
    const struct flow_operation deletion = {.flow = *flow, .action = FLOW_DELETE};

    buffer_append(&ending->deletions, &deletion, sizeof deletion);
}

void flow_ending_reset(struct flow_ending *ending, const struct flow *flow, enum reset_ends ends)
{
    if (flow->protocol == IPPROTO_TCP && !flow->is_opening) {
        buffer_append(&ending->resets[ends], flow, sizeof *flow);
    }
}

void flow_ending_run(struct flow_ending *ending)
{
    const size_t n = ending->deletions.size / sizeof(struct flow_operation);
    struct mnl_socket *socket = NULL;
    struct error error;
    int code = buffer_failed(&ending->deletions) ? error_no_memory(&error) : ERROR_NONE;

    if (code == ERROR_NONE && n > 0) {
        code = nfnetlink_open(&socket, &error);
        code = code != ERROR_NONE
                   ? code
                   : flow_batch_run(socket, (void *)ending->deletions.data, n, &error);
    }
    nfnetlink_close(socket);
    if (code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Can't delete the flows of an address that has moved",
                  LOG_TEXT("error", error.message));
    }
    for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
        resets_flush(&ending->resets[ends], ends);
    }
}

void flow_ending_close(struct flow_ending *ending)
{
    buffer_close(&ending->deletions);
    for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
        buffer_close(&ending->resets[ends]);
    }
}
