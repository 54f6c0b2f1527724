/* health.h - the health of the targets, and the drained backends, for one version of a record. A
 * node that doesn't probe copies the stored health. The functions run on the loop. A parameter
 * CHECK is an index into the service's checks, and so stands for one target. */
#ifndef LBSTATE_TRAFFIC_HEALTH_H
#define LBSTATE_TRAFFIC_HEALTH_H

#include "traffic/model/catalog/catalog.h"
#include "traffic/model/plan/plan.h"
#include "traffic/probes/prober.h"
#include "traffic/probes/quick_probe.h"

#define HEALTH_SLOW_REASON "No answer within the default healthcheck.timeout"

struct verdict;

struct health {
    /* Set by the owner. ON_CHANGED is called when a condition, an outcome or a reason changes. */
    void *data;
    void (*on_changed)(void *data);

    /* Read-only. */
    const struct service *service; /* The health holds a reference to the service. */
    uint8_t *conditions;           /* The enum target_condition of each check. */
    uint8_t *responses;            /* The enum target_response of each check. */
    /* For each check: the target is too slow to get new connections, and is shown as offline. */
    bool *is_too_slow;
    int64_t version;
    struct prober *prober; /* NULL: this node doesn't probe the targets. */
    /* The probes can't use the listen address as their source: too many addresses already do. */
    bool lacks_listen_source;
    bool is_staged; /* See health_set_staged(). */

    /* Private. */
    bool is_cut_off; /* See health_follow_link(). */
    struct health_target *targets;
    bool *is_drained; /* For each backend of the record: the drain has ended. */
    /* For each backend: a scan of conntrack has found no flow to it. With NAT that ends the drain.
     * With direct return, conn_sync.c must also know of no connection to it. */
    bool *is_swept;
    size_t n_backends;
    /* Which targets take their status from the first probe alone: none, the offline ones or all. */
    enum { HEALTH_TRUSTED, HEALTH_RECHECK_OFFLINE, HEALTH_RECHECK_ALL } trust;
};

/* Returns the health for RECORD, which must have a service. Targets that are also in BEFORE keep
 * their state, but a drain ends a diversion. BEFORE may be NULL. The caller frees the result with
 * health_free(). */
struct health *health_new(const struct catalog_record *record, const struct health *before);

/* Stops the probes, and frees HEALTH, which may be NULL. */
void health_free(struct health *health);

/* In the functions below, RECORD must have the version that HEALTH was made for. */

/* Replaces the state of the targets by the stored health of RECORD. HEALTH must not be probing. */
void health_follow_store(struct health *health, const struct catalog_record *record);

/* Remembers the statuses in RECORD's stored health, only for health_is_stored_offline(). */
void health_note_stored(const struct health *health, const struct catalog_record *record);
bool health_is_stored_offline(const struct health *health, size_t check);

/* When the probes start, a single passed probe will bring an offline target online. */
void health_recheck_offline(struct health *health);

/* Tells whether the node IS_CUT_OFF: nobody answers it on the clients' link. Silence then says
 * nothing about a target. So a target that goes offline for silence is *spared*: it has the status
 * offline, but keeps a usable condition until it fails its probes after the link's return. Otherwise the
 * clients that have waited for the link would be refused. Does nothing unless HEALTH is probing. */
void health_follow_link(struct health *health, bool is_cut_off);

/* Probes at once each target whose last probe has failed. Does nothing unless HEALTH is probing. */
void health_repeat_failed(struct health *health);

/* Stops the probes. When they start again, each target's first probe alone sets its status. */
void health_recheck_all(struct health *health);

/* Returns a check that has STATUS on this node while the store says the opposite, or NULL. A check
 * that the store lacks counts as stored online, because a report may omit online targets. */
const struct service_check *health_find_dissent(const struct health *health,
                                                const struct catalog_record *record,
                                                enum check_status status);

/* Returns where probes go with direct return: the listen address. NULL: to the target's address. */
static inline const struct ip *health_get_destination(const struct health *health)
{
    return health->service->is_direct && !health->is_staged ? &health->service->address : NULL;
}

/* Starts probing the targets. With SOURCE_LISTEN the probes come from the listen address, so this
 * node must answer for that address. Otherwise they come from the node's own address. */
void health_start_probes(struct health *health, struct prober *prober);
void health_stop_probes(struct health *health);

/* With IS_STAGED another program may have the listen address, so probes neither come from it nor go
 * to it. A change stops the probes, and keeps the statuses. */
static inline void health_set_staged(struct health *health, bool is_staged)
{
    if (is_staged != health->is_staged) {
        health_stop_probes(health);
        health->is_staged = is_staged;
    }
}

/* Returns the status by the regular probes or the store, ignoring quick probes and slowness. */
enum check_status health_get_status(const struct health *health, size_t check);

/* Returns the outcome of the target's last probe; PROBE_UNKNOWN unless HEALTH is probing. */
enum probe_outcome health_get_outcome(const struct health *health, size_t check);

/* Returns the target's subscription to the prober. HEALTH must be probing, and owns the result. */
struct probe_subscriber *health_get_subscriber(const struct health *health, size_t check);

/* True: HEALTH is probing, and some target has no result yet. */
bool health_awaits_probes(const struct health *health);

/* True: the target is offline, but only because it fails probes whose source is the listen address.
 * With direct return, the listen address is the destination of the failing probes. */
bool health_lacks_way_back(const struct health *health, size_t check);

/* True: the target has failed only the probes with the listen address, and at most refuses the others
 * since. A limit of rates bans the node's own address, too, for the controls of those probes. */
bool health_bans_listen(const struct health *health, size_t check);

/* True: the target is online, but answers late (probe_timing_is_late()). */
bool health_is_late(const struct health *health, size_t check);

/* Returns why the target is offline. The text is valid until HEALTH changes. */
const char *health_get_reason(const struct health *health, size_t check);
enum probe_cause health_get_cause(const struct health *health, size_t check);

/* Returns when the target got its status, in seconds on the wall clock. */
int64_t health_get_since_s(const struct health *health, size_t check);

/* Forces the target offline, whatever its probes say. BAR is the cause: CAUSE_ARP or CAUSE_LINK.
 * CAUSE_NONE ends that, and so does stopping the probes. HEALTH must be probing. */
void health_bar(struct health *health, size_t check, enum probe_cause bar);

/* Sets the target's condition by VERDICT, the state of its quick probes (second_try.h).
 * BLAMES_LISTEN: the target fails probes that use the listen address, but passes others. */
void health_set_verdict(struct health *health, size_t check, enum quick_probe_state verdict,
                        bool blames_listen);

/* True if the target has become silent for its quick probes after the monotonic time SINCE_US. */
bool health_was_silent(const struct health *health, size_t check, uint64_t since_us);

/* Gives the target CONDITION_FAILS_CLIENTS for a time (reaction_rules.h). NOW_US is monotonic.
 * Returns false if its time is already running. */
bool health_begin_diversion(struct health *health, size_t check, const struct verdict *verdict,
                            uint64_t now_us);

/* Ends that time early, if it is running. */
void health_stop_diversion(struct health *health, size_t check, uint64_t now_us);

const struct diversion_timer *health_get_diversion(const struct health *health, size_t check);

/* Ends that condition where its time is over, or the target refuses its checks.
 * CLOCK_NEVER_US ends it for all targets. True: some target still has the condition. */
bool health_end_diversions(struct health *health, uint64_t now_us);

/* Stores whether the target passes its usual probes, but fails those from pool address INDEX. */
void health_set_source_refused(struct health *health, size_t check, size_t index, bool is_refused);
bool health_is_source_refused(const struct health *health, size_t check, size_t index);

/* Takes a target that has stopped answering offline before its probe's full timeout, provided that
 * another target of its port answers. Call this after each ON_CHANGED. */
void health_give_up_unresponsive(struct health *health);

/* Sets IS_TOO_SLOW for the slow targets that get no new connections in PLAN. True: it changed. */
bool health_follow_plan(struct health *health, const struct plan *plan);

/* HEALTH must be probing. The first function probes an online target now (prober_hurry_one()). The
 * second returns the target's usual time to connect, or 0 if that is unknown. */
void health_hurry(struct health *health, size_t check);
uint32_t health_get_connect_ms(const struct health *health, size_t check);

/* Returns prober_get_history() for a target, or all zeros unless HEALTH is probing. */
struct probe_history health_get_history(const struct health *health, size_t check);

/* Adds 1 to the target's count of clients that it left unanswered and that were sent to another
 * target. Does nothing for SERVICE_NO_CHECK. */
void health_count_diverted(struct health *health, uint32_t check);
uint32_t health_get_n_diverted(const struct health *health, size_t check);

void health_set_drained(struct health *health, size_t backend);

/* Forgets which backends a sweep has found drained. */
void health_restart_drains(struct health *health);

/* True: BACKEND's drain has ended, as this node has found no connection to it. With NAT a node sees
 * only its own connections, so with TRUSTS_STORE a holder's stored report also suffices. */
bool health_is_drained(const struct health *health, const struct catalog_record *record,
                       size_t backend, bool trusts_store);

#endif
