/* Finds the members that answer heartbeats but don't keep up with the leader's log, and tells
 * whether this member is one of them.
 *
 * The leader notes the end of its log as a member's target, and sets the next target when the
 * member has stored that entry. So a member is judged by how old its log is, not by how many entries
 * it lacks. Time is counted in checks, one a second, so that a pause of the leader blames nobody. */
#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"

#include <assert.h>
#include <stdio.h>

static_assert(MEMBERS_MAX <= ENGINE_SERVERS_MAX, "a sample has room for all members");

/* A member is stalled when it has missed its target at STALL_CHECKS checks. It has recovered when
 * it reaches a target after RECOVERY_CHECKS at most. The gap keeps a slow member from flapping. */
#define STALL_CHECKS    5
#define RECOVERY_CHECKS 1

/* A log that hasn't grown for this number of checks gets a probe. */
#define IDLE_CHECKS 4

/* Time that the engines need to connect after a member has returned. */
#define RECONNECT_US (3 * UINT64_C(1000000))

/* A member forgets a verdict that no leader repeats. Leaders of release 0.1 send none. */
#define VERDICT_LIFETIME_US (5 * UINT64_C(1000000))

/* -- The leader's side ------------------------------------------------------ */

static bool has_just_returned(const struct member_state *member)
{
    return member->returned_us != 0 && clock_monotonic_us() - member->returned_us < RECONNECT_US;
}

const char *replication_describe(const struct member_state *member)
{
    const struct member_replication *r = &member->replication;

    if (!r->is_stalled) {
        return "";
    }
    if (r->is_advancing || has_just_returned(member)) {
        return "Catching up: wait, or check the speed of its disk and network";
    }
    return r->responds ? "Doesn't store changes: check its disk and its log"
                       : "Doesn't replicate: check its disk, and the firewall in both directions";
}

const char *replication_verdict(const struct member_state *member)
{
    return member->heard_us == 0 || member->failure[0] != '\0' || has_just_returned(member)
               ? NULL
               : replication_describe(member);
}

bool replication_costs_vote(const struct cluster *c, const struct member_state *member)
{
    const struct member_replication *r = &member->replication;

    return r->is_stalled && member->failure[0] == '\0' &&
           (STALL_CHECKS + r->n_stalled) * CLUSTER_HEARTBEAT_MS >= c->settings.offline_after_ms;
}

static void judge(struct member_replication *r, const struct engine_server_progress *server,
                  uint64_t last_index)
{
    r->n_stalled = r->is_stalled ? r->n_stalled + 1 : 0;
    r->responds = server->responds;
    r->is_advancing =
        server->responds && (server->gets_snapshot || server->stored_index > r->checked_index);
    r->checked_index = server->stored_index;
    if (r->target_index == 0) {
        r->target_index = last_index;
    }
    if (server->responds && server->stored_index >= r->target_index) {
        r->is_stalled = r->is_stalled && r->n_missed > RECOVERY_CHECKS;
        r->target_index = last_index;
        r->n_missed = 0;
    } else if (++r->n_missed >= STALL_CHECKS) {
        r->is_stalled = true;
    }
}

/* heartbeat.c logs the members that don't answer at all. */
static void log_change(struct member_state *member)
{
    struct member_replication *r = &member->replication;

    if (r->is_stalled == r->is_logged || member->failure[0] != '\0' || has_just_returned(member)) {
        return;
    }
    r->is_logged = r->is_stalled;
    if (r->is_stalled) {
        log_event(LOG_LEVEL_WARNING, "cluster", "A member doesn't keep up with the log",
                  LOG_INTEGER("id", member->id), LOG_TEXT("reason", replication_describe(member)));
    } else {
        log_event(LOG_LEVEL_INFO, "cluster", "A member has caught up with the log",
                  LOG_INTEGER("id", member->id));
    }
}

static void apply_sample(struct cluster *c, const struct engine_progress *sample, bool is_check)
{
    for (struct queue *link = c->members.next; link != &c->members; link = link->next) {
        struct member_state *member = queue_object(link, struct member_state, queue);
        const struct engine_server_progress *server = engine_progress_find(sample, member->id);
        struct member_replication *r = &member->replication;

        if (server == NULL) {
            *r = (struct member_replication){0};
            continue;
        }
        if (is_check) {
            judge(r, server, sample->last_index);
        }
        r->n_lacking = server->stored_index < sample->last_index
                           ? sample->last_index - server->stored_index
                           : 0;
        if (server->responds && r->n_lacking == 0) {
            r->is_stalled = false;
            r->n_missed = 0;
        }
        log_change(member);
    }
}

void replication_update(struct cluster *c)
{
    struct engine_progress sample;

    if (cluster_leads(c) && raft_get_progress(c->raft, &sample)) {
        apply_sample(c, &sample, false);
    }
}

void replication_check(struct cluster *c)
{
    struct replication *r = &c->replication;
    struct engine_progress sample;

    assert(cluster_leads(c));
    if (!raft_get_progress(c->raft, &sample) || sample.n_samples == r->n_samples) {
        return;
    }
    apply_sample(c, &sample, true);
    r->n_samples = sample.n_samples;
    r->n_idle = sample.last_index == r->last_index ? r->n_idle + 1 : 0;
    r->last_index = sample.last_index;
    if (r->n_idle >= IDLE_CHECKS && sample.n_servers > 1) {
        raft_request_probe(c->raft);
    }
}

/* -- A member's side -------------------------------------------------------- */

void replication_receive_verdict(struct cluster *c, const char *verdict)
{
    struct replication *r = &c->replication;

    if (verdict[0] != '\0' && replication_own_verdict(c)[0] == '\0') {
        log_event(LOG_LEVEL_WARNING, "cluster", "This member doesn't keep up with the leader's log",
                  LOG_TEXT("reason", verdict));
    }
    snprintf(r->verdict, sizeof r->verdict, "%s", verdict);
    r->verdict_us = clock_monotonic_us();
}

const char *replication_own_verdict(struct cluster *c)
{
    const struct member_state *own = cluster_find(c, c->options.own_id);
    const struct replication *r = &c->replication;

    if (cluster_leads(c)) {
        return own == NULL ? "" : replication_describe(own);
    }
    return clock_monotonic_us() - r->verdict_us < VERDICT_LIFETIME_US ? r->verdict : "";
}
