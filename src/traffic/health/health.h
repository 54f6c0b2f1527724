/* health.h - what this node knows of the targets and drained backends of one version of a record. A
 * node that doesn't probe knows what is stored. */
#ifndef LBSTATE_TRAFFIC_HEALTH_H
#define LBSTATE_TRAFFIC_HEALTH_H

#include "traffic/catalog/catalog.h"
#include "traffic/plan/plan.h"
#include "traffic/probes/prober.h"
#include "traffic/probes/quick_probe.h"

#define HEALTH_SLOW_REASON "No answer within the default healthcheck.timeout"

struct health {
    /* Set by the owner. A condition, an outcome or a reason has changed. */
    void *data;
    void (*on_changed)(void *data);

    /* Read-only. */
    const struct service *service; /* HEALTH has a reference. */
    uint8_t *conditions;           /* The enum target_condition of each check. */
    /* For each check: its target is slow and diverted, so operators see it as offline. */
    bool *is_too_slow;
    int64_t version;
    struct prober *prober; /* NULL: the node doesn't probe. */
    /* The probes should have the listen address as their source, but the prober takes no more
     * sources. */
    bool lacks_listen_source;

    /* Private. */
    struct health_target *targets; /* One for each check. */
    bool *is_drained;              /* One for each of the record's N_BACKENDS. */
    bool *is_swept; /* As IS_DRAINED, for connection tracking, which lacks direct connections. */
    size_t n_backends;
    /* Until the probes start. */
    enum { HEALTH_TRUSTED, HEALTH_RECHECK_OFFLINE, HEALTH_RECHECK_ALL } trust;
};

/* RECORD must have a service. The targets that BEFORE has, too,
 * keep their state; BEFORE may be NULL. */
struct health *health_new(const struct catalog_record *record, const struct health *before);

/* Stops the probes. HEALTH may be NULL. */
void health_free(struct health *health);

/* Below, RECORD has the version that HEALTH was made of. */

/* Takes the stored state of the targets. */
void health_follow_store(struct health *health, const struct catalog_record *record);

/* Only notes the stored statuses, for the next function. CHECK is an index of the service's checks. */
void health_note_stored(const struct health *health, const struct catalog_record *record);
bool health_is_stored_offline(const struct health *health, size_t check);

/* When the probes start, the first result decides for each offline target. */
void health_recheck_offline(struct health *health);

/* Probes at once each target whose last probe has failed. Does nothing unless HEALTH probes. */
void health_repeat_failed(struct health *health);

/* Stops the probes. When they start again, the first result decides for each target. */
void health_recheck_all(struct health *health);

/* Returns a check that has STATUS here, but not in the store, or NULL. An online check counts only
 * if the store has it offline, because a report may leave out the targets that aren't offline. */
const struct service_check *health_find_dissent(const struct health *health,
                                                const struct catalog_record *record,
                                                enum check_status status);

/* The probes have the source of the service's traffic, or the node's for SOURCE_CLIENT. So this node
 * must answer for the address, except with direct return. */
void health_start_probes(struct health *health, struct prober *prober);
void health_stop_probes(struct health *health);

/* Returns what the regular probes or the store say, without the quick probes and the slowness. */
enum check_status health_get_status(const struct health *health, size_t check);

/* CHECK is an index of the service's checks. The outcome is unknown unless HEALTH probes. */
enum probe_outcome health_get_outcome(const struct health *health, size_t check);

/* HEALTH must probe, and owns the result. */
struct probe_subscriber *health_get_subscriber(const struct health *health, size_t check);

/* True: HEALTH probes, and a target has no result yet. */
bool health_awaits_probes(const struct health *health);

/* True: the target is offline, and only because of the listen address. */
bool health_lacks_way_back(const struct health *health, size_t check);

/* True: the target is online, but answers late (probe_timing_is_late()). */
bool health_is_late(const struct health *health, size_t check);

/* Returns why the target is offline, until HEALTH changes. */
const char *health_get_reason(const struct health *health, size_t check);
enum probe_cause health_get_cause(const struct health *health, size_t check);

/* Returns when the target got its status, on the wall clock. */
int64_t health_get_since_s(const struct health *health, size_t check);

/* With CAUSE_ARP or CAUSE_LINK, the target is offline for that reason, whatever its probes say.
 * CAUSE_NONE lifts the bar. HEALTH must probe, and forgets the bar when the probes stop. */
void health_bar(struct health *health, size_t check, enum probe_cause bar);

/* Takes the verdict of the quick probes on a target (second_try.h). BLAMES_LISTEN: the target works
 * without the listen address. */
void health_set_verdict(struct health *health, size_t check, enum quick_probe_state verdict,
                        bool blames_listen);

/* The same for whether the target fails only from the address with INDEX in the source pool. */
void health_set_source_refused(struct health *health, size_t check, size_t index, bool is_refused);
bool health_is_source_refused(const struct health *health, size_t check, size_t index);

/* An unresponsive target goes offline soon afterwards if it has failed a probe while another target of its
 * port was answering. To be called after ON_CHANGED. */
void health_give_up_unresponsive(struct health *health);

/* Sets IS_TOO_SLOW by PLAN, which has the present conditions. True: that has changed. */
bool health_follow_plan(struct health *health, const struct plan *plan);

/* As prober_hurry_one() and prober_get_connect_ms(). HEALTH must probe. */
void health_hurry(struct health *health, size_t check);
uint32_t health_get_connect_ms(const struct health *health, size_t check);

/* As prober_get_history(). It is all zeros unless HEALTH probes. */
struct probe_history health_get_history(const struct health *health, size_t check);

/* Counts a client that has waited for the diverted target. It does nothing for SERVICE_NO_CHECK. */
void health_count_diverted(struct health *health, uint32_t check);
uint32_t health_get_n_diverted(const struct health *health, size_t check);

void health_set_drained(struct health *health, size_t backend);

/* BACKEND isn't active. True: this node has found no connection of it; with NAT it sees only its own.
 * With TRUSTS_STORE, the finding of a holder counts, too. */
bool health_is_drained(const struct health *health, const struct catalog_record *record,
                       size_t backend, bool trusts_store);

/* True: a holder has reported BACKEND as drained in this revision of RECORD. */
bool health_is_stored_as_drained(const struct catalog_record *record, size_t backend);

#endif
