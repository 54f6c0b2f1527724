#include "test/simulation/failover/daemon.h"

#include "base/random.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/conntrack.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/polls.h"
#include "test/simulation/failover/reader.h"
#include "test/simulation/failover/relay.h"
#include "test/simulation/failover/survival.h"
#include "traffic/control/balance/single_target_sync.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/session/reports.h"
#include "traffic/control/session/session.h"
#include "traffic/control/session/shutdown.h"
#include "traffic/control/update/controller.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/nat/timeouts.h"
#include "traffic/diagnosis/selftest/self_test.h"

#include <assert.h>

static struct lbtrafficd {
    struct vips vips;
    struct session session;
    struct client_evidence client_evidence;
    struct self_test *self_test;
    struct copies *copies; /* NULL without connections. */
    struct timeouts timeouts;
    struct shutdown shutdown;
    struct wakeup signal;
    bool is_ending;
    bool lingers;       /* Its loop has ended, and it waits for the SYN relay. */
    struct buffer file; /* That of single_target_file.h. It outlasts a boot. */
} daemons[NODES_MAX];

static struct lbtrafficd *own(void)
{
    return &daemons[running->node->index];
}

/* In place of base/random.c. */
int random_bytes(void *out, size_t size, struct error *error)
{
    (void)error;
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)out)[i] = (uint8_t)clients_random_below(256);
    }
    return ERROR_NONE;
}

static void exit_daemon(struct node *node)
{
    running = &node->lbtrafficd;
    own()->lingers = false;
    shutdown_close(&own()->shutdown);
    survival_note_exit(node);
    bgp_note_exit(node);
}

/* A killed daemon takes this way too, to free its memory. It has no effects then. */
static void finish(void)
{
    wakeup_cancel(&own()->signal);
    shutdown_finish_drain(&own()->shutdown);
    polls_close();
    reader_close();
    self_test_close(own()->self_test);
    client_evidence_close(&own()->client_evidence);
    session_close(&own()->session);
    controller_close(&own()->vips);
    running->runs = running->is_frozen = false;
    process_reap(running);
    copies_free(own()->copies);
    controller_free(&own()->vips);
    own()->lingers = true;
    if (!relay_runs(running->node)) {
        exit_daemon(running->node);
    }
}

static void advance(struct node *node)
{
    struct error error;

    shutdown_advance(&own()->shutdown);
    do {
        must(session_advance(&own()->session, &error), &error);
    } while (own()->copies != NULL && copies_advance(own()->copies));
    /* In place of the watch of real clients: each address has some behind the router. */
    HASH_TABLE_FOR_EACH(struct vip, vip, &own()->vips.table, entry) {
        vip->notes->router_report.until_s = UINT32_MAX;
    }
    if (own()->copies != NULL) {
        polls_ask();
        conntrack_note_life();
    }
    if (own()->vips.single_targets->must_save) {
        own()->vips.single_targets->must_save = false;
        buffer_reset(&own()->file);
        single_target_sync_list(own()->vips.single_targets, &own()->file);
    }
    if (session_has_stopped(&own()->session)) {
        TRACE("    %s lbtrafficd has ended", node->name);
        finish();
    }
}

void lbtrafficd_delete_files(void)
{
    for (size_t i = 0; i < NODES_MAX; i++) {
        buffer_close(&daemons[i].file);
    }
}

void lbtrafficd_start(struct node *node)
{
    static const struct host_readings no_readings;
    struct error error;

    assert(node->has_power && !node->lbtrafficd.runs);
    TRACE("    %s lbtrafficd starts", node->name);
    running = &node->lbtrafficd;
    running->runs = true;
    running->before_wait = advance;
    own()->is_ending = false;
    must(controller_open(&own()->vips, &running->loop,
                         &(struct host_view){.readings = &no_readings}, &error),
         &error);
    own()->shutdown = (struct shutdown){0};
    own()->copies = NULL;
    if (world.has_connections) {
        timeouts_read_host(&own()->timeouts);
        must(copies_open(&own()->vips, reader_open(), NULL, &own()->timeouts, &own()->copies,
                         &error),
             &error);
        polls_open(&own()->vips);
    }
    single_target_sync_restore(own()->vips.single_targets, (const void *)own()->file.data,
                               own()->file.size / sizeof(struct saved_single_target));
    must(session_open(&own()->session, &running->loop, "", &own()->vips, &error), &error);
    must(client_evidence_open(&own()->client_evidence, &running->loop, "", &own()->vips, &error),
         &error);
    own()->self_test =
        self_test_open(&running->loop, &own()->vips, NULL, &own()->client_evidence, NULL);
    own()->vips.options.on_report = self_test_hear;
    own()->vips.options.report_data = own()->self_test;
    advance(node);
}

static void on_stop(struct wakeup *wakeup)
{
    (void)wakeup;
    session_stop(&own()->session);
}

static void on_leave(struct wakeup *wakeup)
{
    (void)wakeup;
    if (world.has_connections) {
        shutdown_begin(&own()->shutdown, &running->loop, &own()->session, &own()->vips);
    } else {
        session_leave(&own()->session);
    }
}

static void send_signal(struct node *node, void (*handle)(struct wakeup *wakeup))
{
    struct lbtrafficd *daemon = &daemons[node->index];

    if (node->lbtrafficd.runs && !daemon->is_ending) {
        daemon->is_ending = true;
        process_wake(&node->lbtrafficd, &daemon->signal, 0, handle);
    }
}

void lbtrafficd_stop(struct node *node)
{
    send_signal(node, on_stop);
}

void lbtrafficd_leave(struct node *node)
{
    send_signal(node, on_leave);
}

void lbtrafficd_kill(struct node *node)
{
    if (node->lbtrafficd.runs) {
        running = &node->lbtrafficd;
        running->runs = false;
        finish();
    }
    if (daemons[node->index].lingers) {
        exit_daemon(node);
    }
}

void lbtrafficd_tick(void)
{
    FOR_NODES(node) {
        if (daemons[node->index].lingers && !relay_runs(node)) {
            exit_daemon(node);
        }
    }
}

bool lbtrafficd_has_exited(const struct node *node)
{
    return !node->lbtrafficd.runs && !daemons[node->index].lingers;
}

bool lbtrafficd_is_ending(const struct node *node)
{
    return node->lbtrafficd.runs && daemons[node->index].is_ending;
}

bool lbtrafficd_is_shutting_down(const struct node *node)
{
    return lbtrafficd_is_ending(node) && daemons[node->index].signal.run == on_leave;
}

bool lbtrafficd_is_evacuated(const struct node *node)
{
    return node->lbtrafficd.runs && daemons[node->index].vips.is_evacuated;
}

bool lbtrafficd_never_had_gateway(const struct node *node, const struct address *address)
{
    const struct vip *vip =
        node->lbtrafficd.runs ? vips_find(&daemons[node->index].vips, &address->ip) : NULL;

    return vip != NULL && vip_get_gateway(vip) != NULL &&
           vip_get_gateway(vip)->state == GATEWAY_UNROUTED && !vip_get_gateway(vip)->has_worked;
}

bool lbtrafficd_has_reached_gateway(const struct node *node, const struct address *address)
{
    const struct vip *vip =
        node->lbtrafficd.runs ? vips_find(&daemons[node->index].vips, &address->ip) : NULL;

    return vip != NULL && vip_get_gateway(vip) != NULL && vip_get_gateway(vip)->has_worked;
}

struct vip *lbtrafficd_find_vip(const struct node *node, const struct address *address)
{
    return process_is_awake(&node->lbtrafficd) ? vips_find(&daemons[node->index].vips, &address->ip)
                                               : NULL;
}

static bool has_state(const struct node *node, const struct address *address, enum vip_state state)
{
    const struct vip *vip = lbtrafficd_find_vip(node, address);

    return vip != NULL && vip->state == state;
}

bool lbtrafficd_answers_for(const struct node *node, const struct address *address)
{
    return has_state(node, address, VIP_HOLDER) || has_state(node, address, VIP_STAND_IN);
}

bool lbtrafficd_has_yielded(const struct node *node, const struct address *address)
{
    return has_state(node, address, VIP_YIELDED);
}

bool lbtrafficd_awaits_holder(const struct node *node, const struct address *address)
{
    return has_state(node, address, VIP_BACKUP) &&
           vip_is_held_back(lbtrafficd_find_vip(node, address));
}

bool node_attracts(const struct node *node, const struct address *address)
{
    if (!node->has_power || node->is_stalled) {
        return false;
    }
    return address->network == NETWORK_BGP
               ? exports_get_rank(node, address) != OFFER_NONE
               : lbtrafficd_answers_for(node, address) || kernel_answers_for(node, address);
}

json_t *lbtrafficd_tell_served(struct node *node, const struct ip *address)
{
    struct process *caller = running;
    struct buffer text = {0};
    struct json_writer w;
    json_t *answer;

    running = &node->lbtrafficd;
    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    client_evidence_write(&own()->client_evidence, address, &w);
    json_write_object_end(&w);
    running = caller;
    answer = json_loadb(text.data, text.size, 0, NULL);
    buffer_close(&text);
    return answer;
}

void lbtrafficd_tell_health(struct node *node, struct buffer *out)
{
    struct process *caller = running;
    struct json_writer w;

    running = &node->lbtrafficd;
    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    reports_write_unstored(&own()->vips, &w);
    json_write_object_end(&w);
    running = caller;
}
