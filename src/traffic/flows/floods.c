#include "traffic/flows/floods.h"

#include "base/log.h"
#include "traffic/flows/flows.h"
#include "traffic/kernel/sets.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <stdlib.h>

#define TICK_MS 200

/* Half-open flows are still deleted for this long after the kernel last dropped a new flow, because
 * the flood's last flows are too young to delete at first. */
#define AFTERMATH_MS 2000

/* A pass over the flows that deletes none is followed by a pause of this many times its duration,
 * because the kernel also drops new flows for other reasons than a flood. */
#define IDLE_PAUSE_FACTOR 9

/* This many flows indicate a flood, which cancels the pause of IDLE_PAUSE_FACTOR. They are either
 * half-open flows that the last pass found too young to delete, or the table's growth since. */
#define FLOOD_FLOWS_MIN 10000

#define LOG_PAUSE_MS 60000

/* One pass over the conntrack table. The worker thread owns the struct while the pass runs. */
struct pass {
    uv_work_t work;
    uint64_t start_ms;
    struct elements held;
    uint32_t syn_sent_s; /* The host's conntrack timeouts for the two half-open states. */
    uint32_t syn_received_s;
    size_t n_young;
    size_t n_deleted;
    struct error error;
};

struct floods {
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_count;
    uint32_t n_drops;
    uint64_t until_ms;  /* Keep deleting half-open flows until a pass starts after this time. */
    uint64_t rested_ms; /* The end of the pause after a pass that has freed nothing. */
    long flood_flows;   /* A table with this many flows means a new flood, and ends the pause. */
    uint64_t quiet_ms;  /* Nothing is logged before this time. */
    bool is_running;
    bool is_closing;
    struct pass pass;
};

static uint32_t read_timeout(const char *state, uint32_t fallback_s)
{
    long timeout_s = sysctl_read("netfilter/nf_conntrack_tcp_timeout_%s", state);

    return timeout_s < 0 ? fallback_s : (uint32_t)timeout_s;
}

static long count_flows(void)
{
    return sysctl_read("netfilter/nf_conntrack_count");
}

static bool keeps_flow(void *data, const struct flow *flow)
{
    struct pass *pass = data;
    uint32_t timeout_s = flow->is_opening ? pass->syn_sent_s : pass->syn_received_s;

    if ((!flow->is_opening && !flow->awaits_client) || !flow->is_translated ||
        !elements_have_address(&pass->held, &flow->address)) {
        return true;
    }
    /* Keep a flow that had a packet in the last second. Add 1, as the kernel rounds LEFT_S down. */
    if (flow->left_s + 1 >= timeout_s) {
        pass->n_young++;
        return true;
    }
    pass->n_deleted++;
    return false;
}

static void run_pass(uv_work_t *work)
{
    struct pass *pass = &((struct floods *)work->data)->pass;
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, &pass->error);

    code = code != ERROR_NONE ? code : sets_collect(socket, SET_HELD, &pass->held, &pass->error);
    nfnetlink_close(socket);
    if (code == ERROR_NONE && elements_count(&pass->held) > 0) {
        elements_sort(&pass->held);
        pass->syn_sent_s = read_timeout("syn_sent", 120);
        pass->syn_received_s = read_timeout("syn_recv", 60);
        code = flows_filter(keeps_flow, pass, &pass->error);
    }
    assert(code == (int)pass->error.code);
    elements_close(&pass->held);
}

static bool may_log(struct floods *floods)
{
    uint64_t now_ms = uv_now(floods->timer.loop);

    if (now_ms < floods->quiet_ms) {
        return false;
    }
    floods->quiet_ms = now_ms + LOG_PAUSE_MS;
    return true;
}

static void log_failure(struct floods *floods, const struct error *error)
{
    if (may_log(floods)) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't look for floods of half-open connections",
                  LOG_TEXT("error", error->message));
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct floods *floods = handle->data;

    nfnetlink_close(floods->socket);
    free(floods);
}

static void finish_pass(uv_work_t *work, int status)
{
    struct floods *floods = work->data;
    const struct pass *pass = &floods->pass;
    uint64_t now_ms = uv_now(floods->timer.loop);

    assert(status == 0);
    floods->is_running = false;
    if (floods->is_closing) {
        uv_close((uv_handle_t *)&floods->timer, on_closed);
        return;
    }
    if (pass->error.code != ERROR_NONE) {
        log_failure(floods, &pass->error);
    } else if (pass->n_deleted > 0 && may_log(floods)) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "The kernel has run out of ports or flows; deleting half-open connections",
                  LOG_INTEGER("deleted", pass->n_deleted));
    }
    if (pass->n_deleted == 0 && pass->n_young < FLOOD_FLOWS_MIN) {
        floods->rested_ms = now_ms + IDLE_PAUSE_FACTOR * (now_ms - pass->start_ms);
        floods->flood_flows = count_flows() + FLOOD_FLOWS_MIN;
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct floods *floods = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    struct error error = ERROR_INIT;
    uint32_t n_drops;

    if (flows_count_drops(floods->socket, &n_drops, &error) != ERROR_NONE) {
        log_failure(floods, &error);
        return;
    }
    if (floods->has_count && n_drops != floods->n_drops) {
        floods->until_ms = now_ms + AFTERMATH_MS;
    }
    floods->has_count = true;
    floods->n_drops = n_drops;
    if (floods->is_running || floods->pass.start_ms >= floods->until_ms ||
        (now_ms < floods->rested_ms && count_flows() < floods->flood_flows)) {
        return;
    }
    floods->rested_ms = 0;
    floods->pass = (struct pass){.work.data = floods, .start_ms = now_ms};
    floods->is_running = true;
    uv_queue_work(timer->loop, &floods->pass.work, run_pass, finish_pass);
}

int floods_open(uv_loop_t *loop, struct floods **ret_floods, struct error *error)
{
    struct floods *floods = calloc(1, sizeof(*floods));

    if (floods == NULL) {
        return error_no_memory(error);
    }
    if (nfnetlink_open(&floods->socket, error) != ERROR_NONE) {
        free(floods);
        return (int)error->code;
    }
    uv_timer_init(loop, &floods->timer);
    floods->timer.data = floods;
    uv_timer_start(&floods->timer, on_tick, 0, TICK_MS);
    *ret_floods = floods;
    return ERROR_NONE;
}

void floods_close(struct floods *floods)
{
    if (floods == NULL) {
        return;
    }
    floods->is_closing = true;
    uv_timer_stop(&floods->timer);
    if (!floods->is_running) {
        uv_close((uv_handle_t *)&floods->timer, on_closed);
    }
}
