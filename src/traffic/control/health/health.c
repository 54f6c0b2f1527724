#include "traffic/control/health/health.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/model/judge/reaction_rules.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A node notices within this time that it is cut off. Its targets may go offline sooner. */
#define CUT_OFF_NOTICE_S 5

/* A target is spared until it has failed so many probes after the link's return. The first may fail
 * for an ARP request from before. */
#define CHANCES 2

/* The state of one target: the inputs of derive_condition(), and what the reports need. */
struct health_target {
    struct probe_subscriber subscriber;
    int64_t since;
    char *reason; /* Why the target is offline. NULL stands for "". */
    struct diversion_timer diversion;
    uint32_t silent_s;        /* When it was last silent, in monotonic seconds. 0: never. */
    uint32_t n_diverted;      /* Waiting clients that were sent to another target instead. */
    uint16_t refused_sources; /* Bit I: the target fails probes from source pool address I. */
    uint8_t status;           /* An enum check_status. */
    uint8_t stored;           /* The enum check_status last read from the store. */
    uint8_t cause;            /* The enum probe_cause of REASON. */
    uint8_t bar;              /* The enum probe_cause that forces the target offline, if any. */
    uint8_t verdict; /* The enum target_condition from failed quick probes, else unknown. */
    /* IS_SLOW: the target has become slower than the default timeout. IS_LATE: it is slower, maybe
     * always was. Until the first probe ends, both come from the store or the previous health. */
    bool is_slow : 1;
    bool is_late : 1;
    bool was_quick : 1;     /* The stored health says that the target answers in time. */
    bool is_paused : 1;     /* A backend with this target is drained or off. */
    bool was_paused : 1;    /* Before the last edit, the target was drained or off. */
    bool fails_clients : 1; /* DIVERSION was running at the last look. */
    bool was_usable : 1;    /* The target was usable until this node's probes took it offline. */
    bool bans_listen : 1;   /* See health_bans_listen(). */
    /* The probes that a spared target may still fail (health_follow_link()). 0: it isn't spared. */
    unsigned n_chances : 2;
};

static enum target_condition derive_condition(const struct health *health, size_t index)
{
    const struct service_check *check = &health->service->checks[index];
    const struct health_target *target = &health->targets[index];

    if (target->status == CHECK_OFFLINE && target->n_chances == 0) {
        return probe_cause_is_role(target->cause, &health->service->settings[check->settings])
                   ? CONDITION_OTHER_ROLE
               : target->cause == CAUSE_ERROR ? CONDITION_ERROR
                                              : CONDITION_OFFLINE;
    }
    if (target->status == CHECK_UNKNOWN && check->starts_offline) {
        return CONDITION_AWAITED;
    }
    if (target->verdict != CONDITION_UNKNOWN) {
        return target->verdict;
    }
    return target->fails_clients            ? CONDITION_FAILS_CLIENTS
           : target->is_slow                ? CONDITION_SLOW
           : target->status == CHECK_ONLINE ? CONDITION_ONLINE
                                            : CONDITION_UNKNOWN;
}

/* With direct return each node forgets the ended connections by itself. So a node that doesn't probe
 * takes the stored status for the last outcome. */
static enum target_response derive_response(const struct health *health, size_t index)
{
    const struct health_target *target = &health->targets[index];
    enum probe_outcome outcome = health_get_outcome(health, index);

    if (health->prober == NULL && health->service->is_direct && target->stored != CHECK_UNKNOWN) {
        outcome = target->stored == CHECK_ONLINE ? PROBE_ANSWERED : PROBE_DOWN;
    }
    if (outcome == PROBE_ANSWERED || outcome == PROBE_SILENT) {
        return RESPONSE_PASSED;
    }
    return outcome == PROBE_DOWN && target->status == CHECK_OFFLINE &&
                   (target->cause == CAUSE_REFUSED || target->cause == CAUSE_TIMEOUT ||
                    target->cause == CAUSE_UNREACHABLE || target->cause == CAUSE_NO_ROUTE)
               ? RESPONSE_NONE
               : RESPONSE_OTHER;
}

/* The only writer of a condition. Call it after each change of an input of derive_condition(). */
static void update_condition(struct health *health, size_t index)
{
    struct health_target *target = &health->targets[index];
    const enum target_condition condition = derive_condition(health, index);

    if (condition_is_silent(condition)) {
        target->silent_s = (uint32_t)(clock_monotonic_us() / 1000000);
    }
    if (condition == CONDITION_REFUSES_LISTEN || health_lacks_way_back(health, index)) {
        target->bans_listen = true;
    } else if (target->status == CHECK_OFFLINE ? target->cause != CAUSE_REFUSED
                                               : condition != CONDITION_REFUSING) {
        target->bans_listen = false;
    }
    health->conditions[index] = (uint8_t)condition;
    health->responses[index] = (uint8_t)derive_response(health, index);
}

static void update_conditions(struct health *health)
{
    for (size_t i = 0; i < health->service->n_checks; i++) {
        update_condition(health, i);
    }
}

static const char *get_reason(const struct health_target *target)
{
    return target->reason == NULL ? "" : target->reason;
}

static void set_reason(struct health_target *target, struct probe_reason reason)
{
    target->cause = (uint8_t)reason.cause;
    if (strcmp(get_reason(target), reason.text) != 0) {
        free(target->reason);
        target->reason =
            *reason.text == '\0' ? NULL : xalloc_check(strndup(reason.text, PROBE_REASON_SIZE - 1));
    }
}

static void inherit_check(struct health *health, size_t index, const struct health *before,
                          const struct service_check *same)
{
    if (same != NULL) {
        const size_t old_index = (size_t)(same - before->service->checks);
        const struct health_target *old = &before->targets[old_index];
        struct health_target *target = &health->targets[index];

        health->is_too_slow[index] = before->is_too_slow[old_index];
        target->status = old->status;
        target->since = old->since;
        target->was_paused = old->is_paused;
        target->n_diverted = old->n_diverted;
        if (!target->is_paused) { /* A drain ends a diversion. */
            target->diversion = old->diversion;
            target->fails_clients = old->fails_clients;
        }
        target->is_slow = old->is_slow;
        target->is_late = old->is_late;
        target->bans_listen = old->bans_listen;
        target->n_chances = old->n_chances;
        set_reason(target, (struct probe_reason){old->cause, get_reason(old)});
    }
}

/* Copies the state from BEFORE for the checks that inherit() has missed because their listen_port
 * has changed. That happens when a port gets or loses health check settings of its own. */
static void inherit_by_ports(struct health *health, const struct health *before)
{
    const struct service *service = health->service;
    const struct service_port *old_port = before->service->ports;
    const struct service_port *old_end = old_port + before->service->n_ports;

    for (const struct service_port *port = service->ports; port < service->ports + service->n_ports;
         port++) {
        while (old_port < old_end &&
               (old_port->protocol < port->protocol ||
                (old_port->protocol == port->protocol && old_port->last < port->first))) {
            old_port++;
        }
        if (old_port == old_end || old_port->protocol != port->protocol ||
            old_port->first > port->last || !service_port_is_checked(service, port) ||
            !service_port_is_checked(before->service, old_port)) {
            continue;
        }
        for (size_t i = 0; i < port->n_targets; i++) {
            struct service_check key = *service_check_of(service, &port->targets[i]);
            uint16_t old_key = service_check_of(before->service, old_port->targets)->listen_port;

            if (health->targets[port->targets[i].check].status == CHECK_UNKNOWN &&
                key.listen_port != old_key) {
                key.listen_port = old_key;
                inherit_check(health, port->targets[i].check, before,
                              service_find_check(before->service, &key));
            }
        }
    }
}

static void inherit(struct health *health, const struct health *before)
{
    health->is_cut_off = before->is_cut_off;
    health->trust =
        (before->service->source == SOURCE_LISTEN) == (health->service->source == SOURCE_LISTEN) &&
                before->service->is_direct == health->service->is_direct
            ? before->trust
            : HEALTH_RECHECK_ALL;
    for (size_t i = 0; i < health->service->n_checks; i++) {
        inherit_check(health, i, before,
                      service_find_check(before->service, &health->service->checks[i]));
    }
    inherit_by_ports(health, before);
}

struct health *health_new(const struct catalog_record *record, const struct health *before)
{
    size_t n_checks = record->service->n_checks;
    struct health *health = xcalloc(1, sizeof *health + n_checks * (sizeof *health->targets + 3) +
                                           2 * record->n_backends);

    health->service = service_ref(record->service);
    health->version = record->version;
    health->targets = (void *)(health + 1);
    health->conditions = (void *)(health->targets + n_checks);
    health->responses = health->conditions + n_checks;
    health->is_too_slow = (void *)(health->responses + n_checks);
    health->is_drained = health->is_too_slow + n_checks;
    health->is_swept = health->is_drained + record->n_backends;
    health->n_backends = record->n_backends;

    for (size_t i = 0; i < health->service->n_ports && health->n_backends > 0; i++) {
        const struct service_port *port = &health->service->ports[i];

        for (size_t k = 0; k < port->n_targets; k++) {
            if (port->targets[k].state != TARGET_ACTIVE &&
                service_port_is_checked(health->service, port)) {
                health->targets[port->targets[k].check].is_paused = true;
            }
        }
    }
    if (before != NULL) {
        inherit(health, before);
    }
    update_conditions(health);
    return health;
}

void health_free(struct health *health)
{
    if (health != NULL) {
        health_stop_probes(health);
        for (size_t i = 0; i < health->service->n_checks; i++) {
            free(health->targets[i].reason);
        }
        service_unref(health->service);
        free(health);
    }
}

void health_note_stored(const struct health *health, const struct catalog_record *record)
{
    const struct service *service = health->service;

    for (size_t i = 0; i < service->n_checks; i++) {
        health->targets[i].stored = CHECK_UNKNOWN;
    }
    for (size_t i = 0; record->health != NULL && i < record->health->n_targets; i++) {
        const struct stored_target *stored = &record->health->targets[i];
        const struct service_check *check = service_find_check(service, &stored->check);

        if (check != NULL) {
            health->targets[check - service->checks].stored = stored->status;
        }
    }
}

bool health_is_stored_offline(const struct health *health, size_t check)
{
    return health->targets[check].stored == CHECK_OFFLINE;
}

void health_follow_store(struct health *health, const struct catalog_record *record)
{
    const struct service *service = health->service;

    assert(health->prober == NULL && health->version == record->version);
    health->is_cut_off = false;
    for (size_t i = 0; i < service->n_checks; i++) {
        struct health_target *target = &health->targets[i];

        target->status = target->stored = CHECK_UNKNOWN;
        target->was_usable = false;
        target->n_chances = 0;
        target->is_slow = target->is_late = target->was_quick = health->is_too_slow[i] = false;
    }
    for (size_t i = 0; record->health != NULL && i < record->health->n_targets; i++) {
        const struct stored_target *stored = &record->health->targets[i];
        const struct service_check *check = service_find_check(service, &stored->check);

        if (check != NULL) {
            struct health_target *target = &health->targets[check - service->checks];

            target->status = target->stored = stored->status;
            target->since = stored->since;
            target->is_slow = health->is_too_slow[check - service->checks] = stored->is_too_slow;
            target->is_late = stored->is_late;
            target->was_quick =
                !stored->is_late && stored->status == CHECK_ONLINE && !stored->is_too_slow;
            set_reason(target, stored->is_too_slow
                                   ? (struct probe_reason){CAUSE_NONE, ""}
                                   : (struct probe_reason){stored->cause, stored->reason});
        }
    }
    update_conditions(health);
}

static void log_status(const struct health *health, size_t index, bool was_unknown,
                       const char *reason)
{
    const struct service_check *check = &health->service->checks[index];
    bool is_offline = health->targets[index].status == CHECK_OFFLINE || health->is_too_slow[index];
    bool has_failed = is_offline && health->conditions[index] != CONDITION_OTHER_ROLE;
    enum log_level level = was_unknown ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO;

    log_event(has_failed ? LOG_LEVEL_WARNING : level, "health",
              has_failed   ? "A target is offline"
              : is_offline ? "A target has another role"
                           : "A target is online",
              LOG_TEXT("address", IP_TEXT(&health->service->address)),
              LOG_TEXT("target", IP_TEXT(&check->address)),
              LOG_TEXT("protocol", ip_protocol_name(check->protocol)),
              LOG_INTEGER("port", check->first), LOG_TEXT(is_offline ? "reason" : NULL, reason));
}

/* True: a dead link of this node would explain why TARGET has stopped being usable. */
static bool has_fallen_silent(const struct health_target *target)
{
    return target->status == CHECK_OFFLINE && target->was_usable &&
           (target->cause == CAUSE_TIMEOUT || target->cause == CAUSE_UNREACHABLE ||
            target->cause == CAUSE_DEAD_HOST);
}

/* Sets and logs the status of TARGET. The caller must call HEALTH's ON_CHANGED afterwards. */
static void set_status(struct health *health, struct health_target *target,
                       enum check_status status, struct probe_reason reason)
{
    size_t index = (size_t)(target - health->targets);
    const enum check_status before = target->status;
    const bool had_other_role = health->conditions[index] == CONDITION_OTHER_ROLE;

    target->was_usable = !condition_has_failed(health->conditions[index]);
    target->status = (uint8_t)status;

    set_reason(target, reason);
    if (!has_fallen_silent(target)) {
        target->n_chances = 0;
    } else if (health->is_cut_off) {
        target->n_chances = CHANCES;
    }
    update_condition(health, index);
    if (before != status || had_other_role != (health->conditions[index] == CONDITION_OTHER_ROLE)) {
        target->since = clock_wall_s();
    }
    log_status(health, index, before == CHECK_UNKNOWN, reason.text);
}

void health_bar(struct health *health, size_t check, enum probe_cause bar)
{
    static const struct probe_result taken = {.cause = CAUSE_ARP,
                                              .text = "It takes the listen address on the link"};
    static const struct probe_result away = {.cause = CAUSE_LINK, .text = PROBE_NO_LINK};
    struct health_target *target = &health->targets[check];
    char reason[PROBE_REASON_SIZE];

    if (bar == target->bar) {
        return;
    }
    target->bar = (uint8_t)bar;
    if (bar == CAUSE_NONE) {
        prober_remind(&target->subscriber);
    } else {
        probe_result_format(bar == CAUSE_ARP ? &taken : &away, reason, sizeof reason);
        set_status(health, target, CHECK_OFFLINE, (struct probe_reason){bar, reason});
        health->on_changed(health->data);
    }
}

bool health_is_late(const struct health *health, size_t check)
{
    return health->targets[check].is_late && health->targets[check].status == CHECK_ONLINE &&
           !health->is_too_slow[check];
}

enum check_status health_get_status(const struct health *health, size_t check)
{
    return health->targets[check].status;
}

const char *health_get_reason(const struct health *health, size_t check)
{
    return get_reason(&health->targets[check]);
}

enum probe_cause health_get_cause(const struct health *health, size_t check)
{
    return health->targets[check].cause;
}

int64_t health_get_since_s(const struct health *health, size_t check)
{
    return health->targets[check].since;
}

static void on_probes_change(struct probe_subscriber *subscriber, const char *text)
{
    struct health *health = subscriber->data;
    struct health_target *target = (struct health_target *)subscriber;
    const bool is_slow = probe_is_slow(subscriber->responsiveness);
    const bool has_failed =
        subscriber->freshness != PROBE_AWAITED &&
        (subscriber->outcome == PROBE_DOWN || subscriber->outcome == PROBE_NO_WAY_BACK);
    /* The link may have returned between a probe and its control, so the control proves nothing. */
    const struct probe_reason reason =
        health->is_cut_off && probe_cause_blames_listen(subscriber->cause)
            ? (struct probe_reason){CAUSE_TIMEOUT, "No answer while the node was cut off"}
            : (struct probe_reason){subscriber->cause, text};

    if (has_failed && !health->is_cut_off && target->n_chances > 0 && --target->n_chances > 0) {
        prober_renew(subscriber);
    }
    if (target->bar == CAUSE_NONE && subscriber->status != target->status) {
        set_status(health, target, subscriber->status, reason);
    }
    if (target->status == CHECK_OFFLINE && target->bar == CAUSE_NONE && has_failed &&
        reason.cause != CAUSE_NONE &&
        (reason.cause != target->cause || strcmp(reason.text, get_reason(target)) != 0)) {
        set_status(health, target, CHECK_OFFLINE, reason);
    }
    if (subscriber->outcome != PROBE_UNKNOWN) {
        target->is_late = probe_is_late(subscriber->responsiveness);
    }
    if (is_slow || subscriber->outcome != PROBE_UNKNOWN) {
        target->is_slow = is_slow;
    }
    update_condition(health, (size_t)(target - health->targets));
    health->on_changed(health->data);
}

enum probe_outcome health_get_outcome(const struct health *health, size_t check)
{
    return health->prober == NULL ? PROBE_UNKNOWN : health->targets[check].subscriber.outcome;
}

struct probe_subscriber *health_get_subscriber(const struct health *health, size_t check)
{
    assert(health->prober != NULL);
    return &health->targets[check].subscriber;
}

bool health_awaits_probes(const struct health *health)
{
    for (size_t i = 0; i < health->service->n_checks && health->prober != NULL; i++) {
        if (health_get_outcome(health, i) == PROBE_UNKNOWN) {
            return true;
        }
    }
    return false;
}

bool health_lacks_way_back(const struct health *health, size_t check)
{
    return health->targets[check].status == CHECK_OFFLINE &&
           probe_cause_blames_listen(health->targets[check].cause);
}

bool health_bans_listen(const struct health *health, size_t check)
{
    return health->targets[check].bans_listen;
}

void health_recheck_offline(struct health *health)
{
    if (health->trust == HEALTH_TRUSTED && health->prober == NULL) {
        health->trust = HEALTH_RECHECK_OFFLINE;
    }
}

/* Starts the probes anew, which forgets their failures. One pass brings an offline target online. */
static void probe_after_return(struct health *health)
{
    struct prober *prober = health->prober;

    health_stop_probes(health);
    health_recheck_offline(health);
    health_start_probes(health, prober);
    /* A probe that another address shares has kept its old result. */
    for (size_t i = 0; i < health->service->n_checks; i++) {
        if (health->targets[i].n_chances > 0) {
            prober_renew(&health->targets[i].subscriber);
        }
    }
}

void health_follow_link(struct health *health, bool is_cut_off)
{
    if (health->prober == NULL || is_cut_off == health->is_cut_off) {
        return;
    }
    health->is_cut_off = is_cut_off;
    if (!is_cut_off) {
        probe_after_return(health);
        return;
    }
    for (size_t i = 0; i < health->service->n_checks; i++) {
        struct health_target *target = &health->targets[i];

        if (has_fallen_silent(target) &&
            (target->n_chances > 0 || target->since >= clock_wall_s() - CUT_OFF_NOTICE_S)) {
            target->n_chances = CHANCES;
        }
    }
    update_conditions(health);
}

void health_repeat_failed(struct health *health)
{
    for (size_t i = 0; i < health->service->n_checks; i++) {
        if (health_get_outcome(health, i) == PROBE_DOWN) {
            prober_repeat(&health->targets[i].subscriber);
        }
    }
}

void health_recheck_all(struct health *health)
{
    health_stop_probes(health);
    health->trust = HEALTH_RECHECK_ALL;
}

const struct service_check *health_find_dissent(const struct health *health,
                                                const struct catalog_record *record,
                                                enum check_status status)
{
    const struct service *service = health->service;

    health_note_stored(health, record);
    for (size_t i = 0; i < service->n_checks; i++) {
        if (health->targets[i].status == status &&
            (status == CHECK_OFFLINE) != (health->targets[i].stored == CHECK_OFFLINE)) {
            return &service->checks[i];
        }
    }
    return NULL;
}

void health_start_probes(struct health *health, struct prober *prober)
{
    const struct service *service = health->service;
    bool wants_source = service->source == SOURCE_LISTEN && !health->is_staged;
    bool has_source =
        wants_source && prober_takes_source(prober, service->tenant, &service->address);

    assert(health->prober == NULL);
    for (size_t i = 0; i < service->n_checks; i++) {
        struct probe_subscriber *subscriber = &health->targets[i].subscriber;
        bool is_offline = health->targets[i].status == CHECK_OFFLINE;
        enum probe_cause cause = health->targets[i].cause;

        health->targets[i].bar = CAUSE_NONE;
        *subscriber = (struct probe_subscriber){
            .data = health,
            .source = has_source ? &service->address : NULL,
            .destination = health_get_destination(health),
            .rechecks_status = health->trust == HEALTH_RECHECK_ALL ||
                               (health->trust == HEALTH_RECHECK_OFFLINE && is_offline),
            .was_quick = health->targets[i].was_quick,
            /* A UDP probe usually passes without an answer, but a dead host must answer. */
            .expects_answer = is_offline && cause == CAUSE_DEAD_HOST,
            .on_change = on_probes_change,
        };
        prober_add(prober, subscriber, &service->checks[i], health->targets[i].status,
                   &service->settings[service->checks[i].settings]);
        /* Probe a newly enabled backend at once, because `host enable --wait` waits for that. */
        if (health->targets[i].was_paused && !health->targets[i].is_paused) {
            prober_repeat(subscriber);
        }
    }
    health->prober = prober;
    health->lacks_listen_source = wants_source && !has_source;
    health->trust = HEALTH_TRUSTED;
    update_conditions(health);
}

void health_stop_probes(struct health *health)
{
    if (health->prober != NULL) {
        for (size_t i = 0; i < health->service->n_checks; i++) {
            prober_remove(health->prober, &health->targets[i].subscriber);
        }
        health->prober = NULL;
        health->lacks_listen_source = false;
        update_conditions(health);
    }
}

void health_set_verdict(struct health *health, size_t check, enum quick_probe_state verdict,
                        bool blames_listen)
{
    struct health_target *target = &health->targets[check];
    enum target_condition condition = quick_probe_condition(verdict);

    if (blames_listen && !condition_accepts(condition)) {
        condition =
            condition_is_silent(condition) ? CONDITION_IGNORES_LISTEN : CONDITION_REFUSES_LISTEN;
    }
    if (target->verdict != condition) {
        target->verdict = (uint8_t)condition;
        update_condition(health, check);
        health->on_changed(health->data);
    }
}

bool health_was_silent(const struct health *health, size_t check, uint64_t since_us)
{
    return health->targets[check].silent_s > since_us / 1000000;
}

bool health_begin_diversion(struct health *health, size_t check, const struct verdict *verdict,
                            uint64_t now_us)
{
    struct health_target *target = &health->targets[check];

    if (target->fails_clients) {
        return false;
    }
    diversion_timer_start(&target->diversion, verdict, now_us);
    target->fails_clients = true;
    update_condition(health, check);
    health->on_changed(health->data);
    return true;
}

void health_stop_diversion(struct health *health, size_t check, uint64_t now_us)
{
    struct health_target *target = &health->targets[check];

    if (target->fails_clients) {
        diversion_timer_stop(&target->diversion, now_us);
        target->fails_clients = false;
        update_condition(health, check);
        health->on_changed(health->data);
    }
}

const struct diversion_timer *health_get_diversion(const struct health *health, size_t check)
{
    return &health->targets[check].diversion;
}

bool health_end_diversions(struct health *health, uint64_t now_us)
{
    bool has_any = false;

    for (size_t i = 0; i < health->service->n_checks; i++) {
        struct health_target *target = &health->targets[i];

        if (!target->fails_clients) {
            continue;
        }
        /* The operator is likely to repair a backend that has stopped. */
        if (now_us == CLOCK_NEVER_US ||
            (target->status == CHECK_OFFLINE && target->cause == CAUSE_REFUSED)) {
            target->diversion = (struct diversion_timer){0};
        }
        target->fails_clients = diversion_timer_runs(&target->diversion, now_us);
        has_any |= target->fails_clients;
        if (!target->fails_clients) {
            update_condition(health, i);
            health->on_changed(health->data);
        }
    }
    return has_any;
}

void health_set_source_refused(struct health *health, size_t check, size_t index, bool is_refused)
{
    if (health_is_source_refused(health, check, index) != is_refused) {
        health->targets[check].refused_sources ^= (uint16_t)(1U << index);
        health->on_changed(health->data);
    }
}

bool health_is_source_refused(const struct health *health, size_t check, size_t index)
{
    assert(index < health->service->source_pool.n);
    return (health->targets[check].refused_sources & 1U << index) != 0;
}

/* Returns the earliest time since which any target of PORT has been answering, or UINT64_MAX. */
static uint64_t find_answering_ms(const struct health *health, const struct service_port *port)
{
    uint64_t since_ms = UINT64_MAX;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct health_target *target = &health->targets[port->targets[i].check];

        if (target_is_usable(health->conditions, &port->targets[i]) &&
            target->verdict == CONDITION_UNKNOWN && prober_is_answering(&target->subscriber)) {
            since_ms = MIN(since_ms, prober_get_history(&target->subscriber).passing_ms);
        }
    }
    return since_ms;
}

/* Takes offline PORT's targets that have stopped answering, if they have failed a probe while
 * another target was answering. While no target answers, the cause may be a passing overload. */
static void give_up_in_port(struct health *health, const struct service_port *port)
{
    const uint64_t answering_ms = find_answering_ms(health, port);

    for (size_t i = 0; i < port->n_targets; i++) {
        struct probe_subscriber *subscriber = &health->targets[port->targets[i].check].subscriber;
        const struct probe_history last = prober_get_history(subscriber);

        if (probe_is_unresponsive(subscriber->responsiveness) && last.cause != CAUSE_NONE &&
            last.started_ms >= answering_ms &&
            !target_is_offline(health->conditions, &port->targets[i])) {
            prober_give_up(subscriber);
        }
    }
}

void health_give_up_unresponsive(struct health *health)
{
    const struct service *service = health->service;
    bool has_any = false;

    for (size_t i = 0; i < service->n_checks && health->prober != NULL; i++) {
        has_any |= probe_is_unresponsive(health->targets[i].subscriber.responsiveness);
    }
    for (size_t i = 0; i < service->n_ports && has_any; i++) {
        if (service_port_is_checked(service, &service->ports[i])) {
            give_up_in_port(health, &service->ports[i]);
        }
    }
}

/* A target in PROBE_GIVEN_UP is about to go offline, so it isn't marked as too slow before that. */
bool health_follow_plan(struct health *health, const struct plan *plan)
{
    const struct service *service = health->service;
    bool has_changed = false;

    assert(plan->service == service);
    for (size_t i = 0; i < service->n_checks; i++) {
        struct health_target *target = &health->targets[i];
        const bool is_too_slow =
            plan->checks[i].is_diverted && target->is_slow &&
            (health->is_too_slow[i] || target->subscriber.responsiveness != PROBE_GIVEN_UP);

        if (health->is_too_slow[i] == is_too_slow) {
            continue;
        }
        health->is_too_slow[i] = is_too_slow;
        has_changed = true;
        if (health->prober != NULL && target->status != CHECK_OFFLINE) {
            target->since = clock_wall_s();
            log_status(health, i, false, HEALTH_SLOW_REASON);
        }
    }
    return has_changed;
}

void health_hurry(struct health *health, size_t check)
{
    prober_hurry_one(&health->targets[check].subscriber);
}

uint32_t health_get_connect_ms(const struct health *health, size_t check)
{
    return prober_get_connect_ms(&health->targets[check].subscriber);
}

struct probe_history health_get_history(const struct health *health, size_t check)
{
    return health->prober == NULL ? (struct probe_history){0}
                                  : prober_get_history(&health->targets[check].subscriber);
}

void health_count_diverted(struct health *health, uint32_t check)
{
    if (check != SERVICE_NO_CHECK) {
        health->targets[check].n_diverted++;
    }
}

uint32_t health_get_n_diverted(const struct health *health, size_t check)
{
    return health->targets[check].n_diverted;
}

void health_set_drained(struct health *health, size_t backend)
{
    if (backend < health->n_backends) {
        health->is_drained[backend] = true;
    }
}

void health_restart_drains(struct health *health)
{
    for (size_t i = 0; i < health->n_backends; i++) {
        health->is_drained[i] &= !health->is_swept[i];
        health->is_swept[i] = false;
    }
}

/* A drained backend gets no new connections until the record changes. So a stored report that its
 * drain has ended stays true for that revision, however old the report is. */
bool health_is_drained(const struct health *health, const struct catalog_record *record,
                       size_t backend, bool trusts_store)
{
    if (!trusts_store) {
        return health->is_drained[backend];
    }
    return record->backends[backend].state != TARGET_ACTIVE &&
           (health->is_drained[backend] || catalog_record_is_drained(record, backend));
}
