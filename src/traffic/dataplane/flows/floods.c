#include "traffic/dataplane/flows/floods.h"

#include "base/log.h"
#include "traffic/dataplane/netlink/sets.h"

/* Half-open flows are still deleted for this long after the kernel last dropped a new flow, because
 * the flood's last flows are too young to delete at first. */
#define AFTERMATH_MS 2000

/* After a pass that deletes nothing, the next one waits for the reader's budget, because the kernel
 * also drops new flows for other reasons than a flood. This many flows end that wait: half-open
 * ones that the pass found too young to delete, or the table's growth since. */
#define FLOOD_FLOWS_MIN 10000

#define LOG_PAUSE_MS 60000

static bool start_pass(void *data)
{
    struct floods *floods = data;

    floods->start_ms = uv_now(floods->loop);
    floods->n_young = floods->n_deleted = 0;
    floods->request.scope.has_all = true;
    return true;
}

static int read_held(void *data, struct error *error)
{
    struct floods *floods = data;
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    code = code != ERROR_NONE ? code : sets_collect(socket, SET_HELD, &floods->held, error);
    nfnetlink_close(socket);
    elements_sort(&floods->held);
    floods->request.scope.has_all = elements_count(&floods->held) > 0;
    floods->syn_sent_s = flows_read_timeout("tcp_timeout_syn_sent", 120);
    floods->syn_received_s = flows_read_timeout("tcp_timeout_syn_recv", 60);
    return code;
}

static enum flow_verdict judge_flow(void *data, const struct flow *flow)
{
    struct floods *floods = data;
    uint32_t timeout_s = flow->is_opening ? floods->syn_sent_s : floods->syn_received_s;

    if ((!flow->is_opening && !flow->awaits_client) || !flow->is_translated ||
        !elements_have_address(&floods->held, &flow->address)) {
        return FLOWS_KEEP;
    }
    /* Keep a flow that had a packet in the last second. Add 1, as the kernel rounds LEFT_S down. */
    if (flow->left_s + 1 >= timeout_s) {
        floods->n_young++;
        return FLOWS_KEEP;
    }
    floods->n_deleted++;
    return FLOWS_DELETE_SILENTLY; /* The client's address may be forged. */
}

static void finish_pass(void *data, const struct error *error)
{
    struct floods *floods = data;
    const bool is_flood = floods->n_deleted > 0 || floods->n_young >= FLOOD_FLOWS_MIN;

    elements_close(&floods->held);
    if (error == NULL && floods->n_deleted > 0 && uv_now(floods->loop) >= floods->quiet_ms) {
        floods->quiet_ms = uv_now(floods->loop) + LOG_PAUSE_MS;
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "The kernel has run out of ports or flows; deleting half-open connections",
                  LOG_INTEGER("deleted", floods->n_deleted));
    }
    floods->flood_flows = is_flood ? 0 : flows_read_count() + FLOOD_FLOWS_MIN;
}

static int on_tick(void *data, struct error *error)
{
    struct floods *floods = data;
    uint32_t n_drops;

    if (flows_count_losses(flow_reader_get_socket(floods->reader), &n_drops, &(uint32_t){0},
                           error) != ERROR_NONE) {
        return (int)error->code;
    }
    if (floods->has_count && n_drops != floods->n_drops) {
        floods->until_ms = uv_now(floods->loop) + AFTERMATH_MS;
    }
    floods->has_count = true;
    floods->n_drops = n_drops;
    if (floods->start_ms >= floods->until_ms) {
        floods->flood_flows = 0;
    } else if (floods->request.state != FLOW_READER_RUNNING) {
        flow_reader_submit(floods->reader, &floods->request, 0,
                           flows_read_count() < floods->flood_flows ? FLOW_READER_NO_LIMIT : 0);
    }
    return ERROR_NONE;
}

void floods_start(struct floods *floods, uv_loop_t *loop, struct flow_reader *reader)
{
    static const char failure[] = "Can't look for floods of half-open connections";

    *floods = (struct floods){.loop = loop,
                              .reader = reader,
                              .poller = {.data = floods, .failure = failure, .poll = on_tick},
                              .request = {.data = floods,
                                          .failure = failure,
                                          .start = start_pass,
                                          .before = read_held,
                                          .visit = judge_flow,
                                          .done = finish_pass}};
    flow_reader_add_poller(reader, &floods->poller);
}
