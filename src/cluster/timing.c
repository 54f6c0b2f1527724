/* Adapts Raft's timeouts, so that a member isn't taken for dead when the round trip to it has become
 * longer, or when a machine is overloaded. Each node does this for itself, also without a leader. */
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "cluster/latency.h"

/* The latency is lowered after this number of consecutive checks, one a second, has found it too
 * high. */
#define TOO_HIGH_CHECKS 60

/* After so many terms without a leader, the latency is multiplied by BACK_OFF. A term begins only if a
 * majority answers, so a lack of members raises nothing. */
#define FAILED_TERMS 4
#define BACK_OFF     3

static uint64_t longest_round_trip(const struct cluster *c)
{
    uint64_t rtt_us = 0;

    for (struct queue *link = c->members.next; link != &c->members; link = link->next) {
        const struct member_state *member = queue_object(link, struct member_state, queue);
        struct tunnel_status status;

        if (member->id != c->options.own_id && !member->gone) {
            tunnel_get_status(c->options.tunnel, member->id, &status);
            rtt_us = status.rtt_us > rtt_us ? status.rtt_us : rtt_us;
        }
    }
    return rtt_us;
}

/* The leader's heartbeats must come often enough for the member with the shortest timeout. */
void timing_set_heartbeat(struct cluster *c)
{
    unsigned shortest_ms = c->options.latency_ms;
    unsigned heartbeat_ms;

    for (struct queue *link = c->members.next; cluster_leads(c) && link != &c->members;
         link = link->next) {
        const struct member_state *member = queue_object(link, struct member_state, queue);
        unsigned latency_ms = member->heard_us == 0 ? LATENCY_UNSENT_MS : member->latency_ms;

        if (member->id != c->options.own_id && latency_ms < shortest_ms) {
            shortest_ms = latency_ms;
        }
    }
    heartbeat_ms = NODE_HEARTBEAT_MS(shortest_ms);
    if (heartbeat_ms != c->timing.heartbeat_ms) {
        c->timing.heartbeat_ms = heartbeat_ms;
        c->options.set_heartbeat(c->options.data, heartbeat_ms);
    }
}

static void adopt(struct cluster *c, unsigned latency_ms)
{
    c->options.latency_ms = latency_ms;
    c->timing.n_too_high = 0;
    c->timing.is_raised = false;
    c->options.set_latency(c->options.data, latency_ms);
}

/* The kernel's round trip doesn't show how long a thread waits for a processor, and the disk is
 * measured only at the start. If these take longer than an election may, each election fails. */
static void back_off(struct cluster *c)
{
    const uint64_t term = leadership_term(c->leadership);
    const unsigned used_ms = c->options.latency_ms;
    const unsigned latency_ms =
        BACK_OFF * used_ms < LATENCY_MAX_MS ? BACK_OFF * used_ms : LATENCY_MAX_MS;
    struct timing *timing = &c->timing;
    struct leadership_view view;

    leadership_get(c->leadership, &view);
    if (view.place != LEADERSHIP_NOWHERE || timing->calm_term == 0) {
        timing->calm_term = term;
    } else if (term >= timing->calm_term + FAILED_TERMS) {
        timing->calm_term = term;
        timing->n_too_high = 0;
        if (latency_ms > used_ms) {
            log_event(LOG_LEVEL_WARNING, "cluster",
                      "Elections keep failing: giving them more time. Is a machine or its disk "
                      "overloaded?",
                      LOG_INTEGER("latency_ms", latency_ms),
                      LOG_INTEGER("latency_ms_before", used_ms));
            adopt(c, latency_ms);
            timing->is_raised = true;
        }
    }
}

void timing_check(struct cluster *c)
{
    struct timing *timing = &c->timing;
    uint64_t rtt_us = longest_round_trip(c);
    unsigned due_ms = c->options.set_latency == NULL ? latency_needed(c->options.disk_us, rtt_us)
                                                     : latency_choose(c->options.disk_us, rtt_us);
    unsigned used_ms = c->options.latency_ms;

    timing_set_heartbeat(c);
    if (c->options.set_latency == NULL) {
        if (!timing->reported && due_ms > 2 * used_ms) {
            timing->reported = true;
            log_event(LOG_LEVEL_WARNING, "cluster",
                      "The round trip to a member is too long for the setting \"latency\": raise "
                      "it, or remove it",
                      LOG_INTEGER("rtt_us", rtt_us), LOG_INTEGER("latency_ms", used_ms),
                      LOG_INTEGER("wanted_ms", due_ms));
        }
        return;
    }
    timing->n_too_high =
        due_ms < (timing->is_raised ? used_ms : used_ms / 2) ? timing->n_too_high + 1 : 0;
    if (due_ms > used_ms + used_ms / 2 || timing->n_too_high >= TOO_HIGH_CHECKS) {
        log_event(LOG_LEVEL_INFO, "cluster", "Adjusted the timing of elections to the network",
                  LOG_INTEGER("rtt_us", rtt_us), LOG_INTEGER("latency_ms", due_ms),
                  LOG_INTEGER("latency_ms_before", used_ms));
        adopt(c, due_ms);
    }
    back_off(c);
}
