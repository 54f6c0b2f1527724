#include "traffic/control/reactions/second_try.h"

#include "base/free_on_close.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/nat/waiting_targets.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/probes/probe_once.h"
#include "traffic/probes/quick_probe.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICK_MS 100

/* Limits on quick probes. Each applies separately to the targets without a verdict (ASKED) and to
 * those with one (JUDGED), so that neither kind can keep the other from being probed. */
#define ASKED_STARTS_MAX  48 /* The most probes that start within TICK_MS. */
#define JUDGED_STARTS_MAX 16
#define RUNNING_MAX       160

/* A tenant, or an address without a tenant, may have this many targets with quick probes. Its
 * further targets are probed last, and only while fewer than RUNNING_MAX - SHARE probes run. */
#define SHARE 16

/* When a target fails its quick probes, up to this many other targets of the port are probed, too,
 * although no client waits for them. So the client's next SYN avoids those that are also dead. */
#define SIBLINGS_MAX 8

/* A control is a second probe without the listen address, and shows whether that address causes a
 * failure. It delays the result, so only a target with a verdict gets controls: with one in this
 * many quick probes, or with the next after a first passed control. Further controls could get the
 * node's own address banned, too. */
#define PROBES_PER_CONTROL 8

/* A failure is blamed on the listen address after this many probes in a row have failed with it and
 * passed without it. Once isn't enough: the target may have recovered between the two. */
#define BLAMING_CONTROLS 2

/* The targets that wait for a quick probe, either all with a verdict or all without one. */
struct lane {
    struct queue waiting;
    struct queue surplus; /* Probed last: targets over their quota, or from a pool address. */
    unsigned n_started;   /* The probes that have started in this tick. */
    unsigned n_running;
};

struct suspected_target {
    struct vip *vip;
    struct suspected_target *next;
    struct service_check key;
    size_t check;         /* The target's index in the service's checks. */
    uint16_t listen_port; /* The port at which clients wait. */
    bool is_sibling;      /* Probed only because another target of that port has failed. */
    struct ip source;     /* The pool address that the probes come from. Zeros: the usual one. */
    uint64_t tenant;
    bool is_surplus;
    bool was_spared; /* Its first verdict was ignored, as it was its port's last working target. */

    unsigned n_judged_probes;    /* The probes that have ended since the verdict. */
    unsigned n_blaming_controls; /* Probes in a row that failed only with the listen address. */

    enum quick_probe_state state;
    bool has_control;         /* A control follows the last or running probe if that fails. */
    struct probe_once *probe; /* The running probe. NULL: the target is in one of the queues. */
    struct queue link;
    /* A pause consists of steps of QUICK_PROBE_REST_MS, which keeps the resting targets in order. */
    uint64_t rested_ms;    /* When the present step ends. */
    uint32_t n_rest_steps; /* The steps that follow it. */
};

struct second_try {
    struct vips *vips;
    struct mnl_socket *socket;
    uv_timer_t timer;
    bool has_failed;

    struct lane asked;           /* The targets that haven't failed their quick probes. */
    struct lane judged;          /* The targets that have failed their quick probes. */
    struct queue resting;        /* Targets that pause between two probes, the next due first. */
    struct usage_counts tenants; /* For each tenant: how many targets get quick probes. */
};

static const struct ip usual_source = {.family = 0};

static void start_waiting(struct second_try *second_try);

static bool is_from_pool(const struct suspected_target *suspected)
{
    return suspected->source.family != 0;
}

static bool is_held(const struct vip *vip, const struct ip *source)
{
    const struct service *service = vip->health->service;
    const struct ip *found = service_find_source(service, source);

    return found != NULL &&
           (source_pools_get_use(vip).held & 1U << (found - service->source_pool.addresses)) != 0;
}

static struct lane *get_lane(const struct suspected_target *suspected)
{
    struct second_try *second_try = suspected->vip->vips->second_try;

    return quick_probe_condition(suspected->state) == CONDITION_UNKNOWN ? &second_try->asked
                                                                        : &second_try->judged;
}

static void enqueue(struct suspected_target *suspected)
{
    struct lane *lane = get_lane(suspected);

    queue_push(suspected->is_surplus ? &lane->surplus : &lane->waiting, &suspected->link);
}

static void interrupt(struct suspected_target *suspected)
{
    if (suspected->probe != NULL) {
        probe_once_cancel(suspected->probe);
        suspected->probe = NULL;
        get_lane(suspected)->n_running--;
    }
    queue_remove(&suspected->link);
}

static void suspect(struct vip *vip, const struct target *target, uint16_t listen_port,
                    const struct ip *source, bool is_sibling)
{
    struct usage_counts *tenants = &vip->vips->second_try->tenants;
    const uint64_t tenant = vip->health->service->tenant;
    struct suspected_target *suspected;
    size_t n = 0;

    for (suspected = vip->suspected_targets; suspected != NULL; suspected = suspected->next) {
        n += suspected->source.family == source->family;
        if ((suspected->check == target->check && ip_compare(&suspected->source, source) == 0) ||
            n == SECOND_TRY_SUSPECTS_MAX) {
            return;
        }
    }
    suspected = xmalloc(sizeof *suspected);
    *suspected = (struct suspected_target){
        .vip = vip,
        .next = vip->suspected_targets,
        .key = vip->health->service->checks[target->check],
        .check = target->check,
        .listen_port = listen_port,
        .is_sibling = is_sibling,
        .source = *source,
        .tenant = tenant,
        .is_surplus =
            source->family != 0 || (tenant == 0 ? n : usage_counts_get(tenants, tenant)) >= SHARE};
    usage_counts_add(tenants, tenant, 1);
    vip->suspected_targets = suspected;
    enqueue(suspected);
}

static void drop(struct suspected_target *suspected)
{
    struct suspected_target **place = &suspected->vip->suspected_targets;

    while (*place != suspected) {
        place = &(*place)->next;
    }
    *place = suspected->next;
    interrupt(suspected);
    usage_counts_remove_one(&suspected->vip->vips->second_try->tenants, suspected->tenant);
    free(suspected);
}

/* Finds the targets in use for a TCP LISTEN_PORT. False: VIP has no such checked port. */
static bool find_port(const struct vip *vip, uint16_t listen_port, struct service_port *ret_in_use)
{
    const struct service *service = vip->health->service;
    size_t index;

    if (!plan_find_port_index(vip->plan, IPPROTO_TCP, listen_port, &index) ||
        index == service->n_ports) {
        return false;
    }
    *ret_in_use = plan_port_in_use(vip->plan, &service->ports[index]);
    return service_port_is_checked(service, ret_in_use);
}

static bool is_meant(const struct waiting_target *waiting, const struct target *target)
{
    if (waiting->is_direct) {
        return direct_target_id(&target->address) == waiting->target_id;
    }
    return waiting->target_port == (target->port != 0 ? target->port : waiting->port) &&
           ip_compare(&target->address, &waiting->target) == 0;
}

static void on_waiting_target(void *data, const struct waiting_target *waiting)
{
    const struct second_try *second_try = data;
    struct vip *listener = vips_find(second_try->vips, &waiting->address);
    struct vip *vip =
        listener != NULL ? listener : source_pools_find_owner(second_try->vips, &waiting->address);
    struct service_port in_use;

    if (!quick_probe_is_needed(waiting->waited_ms, 0, waiting->is_direct) || vip == NULL ||
        vip->health == NULL || vip->health->prober == NULL ||
        !find_port(vip, waiting->port, &in_use)) {
        return;
    }
    for (const struct target *target = in_use.targets; target < in_use.targets + in_use.n_targets;
         target++) {
        if (is_meant(waiting, target) && target_is_usable(vip->plan->conditions, target) &&
            quick_probe_is_needed(waiting->waited_ms,
                                  health_get_connect_ms(vip->health, target->check),
                                  waiting->is_direct)) {
            suspect(vip, target, waiting->port, &usual_source, false);
            if (is_held(vip, &waiting->address) &&
                condition_accepts(plan_condition(vip->plan, target))) {
                suspect(vip, target, waiting->port, &waiting->address, false);
            }
        }
    }
}

static void suspect_siblings(const struct suspected_target *suspected)
{
    const struct plan *plan = suspected->vip->plan;
    struct service_port in_use;
    size_t n = 0;

    if (suspected->is_sibling || !find_port(suspected->vip, suspected->listen_port, &in_use)) {
        return;
    }
    for (size_t i = 0; i < in_use.n_targets && n < SIBLINGS_MAX; i++) {
        const struct target *target = &in_use.targets[i];

        if (target_is_usable(plan->conditions, target) &&
            condition_accepts(plan_condition(plan, target))) {
            suspect(suspected->vip, target, suspected->listen_port, &usual_source, true);
            n++;
        }
    }
}

static bool has_verdict(const struct vip *vip, size_t check)
{
    const struct suspected_target *suspected = vip->suspected_targets;

    while (suspected != NULL && (suspected->check != check || is_from_pool(suspected))) {
        suspected = suspected->next;
    }
    return suspected != NULL && quick_probe_condition(suspected->state) != CONDITION_UNKNOWN;
}

/* True: the port of SUSPECTED has other usable targets, and each of them has a verdict. */
static bool is_last(const struct suspected_target *suspected)
{
    struct service_port in_use;
    size_t n_others = 0;

    if (!find_port(suspected->vip, suspected->listen_port, &in_use)) {
        return false;
    }
    for (size_t i = 0; i < in_use.n_targets; i++) {
        const struct target *target = &in_use.targets[i];

        if (target->check != suspected->check &&
            target_is_usable(suspected->vip->plan->conditions, target)) {
            if (!has_verdict(suspected->vip, target->check)) {
                return false;
            }
            n_others++;
        }
    }
    return n_others > 0;
}

static void review_verdicts(struct vip *vip)
{
    for (struct suspected_target *each = vip->suspected_targets; each != NULL; each = each->next) {
        if (quick_probe_condition(each->state) != CONDITION_UNKNOWN) {
            interrupt(each);
            enqueue(each);
        }
    }
}

static void begin_rest_step(struct suspected_target *suspected)
{
    struct second_try *second_try = suspected->vip->vips->second_try;

    suspected->n_rest_steps--;
    suspected->rested_ms = uv_now(second_try->timer.loop) + QUICK_PROBE_REST_MS;
    queue_push(&second_try->resting, &suspected->link);
}

static void rest(struct suspected_target *suspected)
{
    const struct service *service = suspected->vip->health->service;
    const uint32_t rest_ms = quick_probe_rest_ms(
        suspected->state == QUICK_PROBE_CLEARED ? 0 : suspected->n_judged_probes,
        service->settings[service->checks[suspected->check].settings].interval_ms);

    suspected->n_rest_steps = rest_ms / QUICK_PROBE_REST_MS;
    begin_rest_step(suspected);
}

static void publish(const struct suspected_target *suspected, enum quick_probe_state state)
{
    struct health *health = suspected->vip->health;
    const struct ip *of_pool = service_find_source(health->service, &suspected->source);

    if (!is_from_pool(suspected)) {
        health_set_verdict(health, suspected->check, state,
                           state != QUICK_PROBE_CLEARED &&
                               suspected->n_blaming_controls == BLAMING_CONTROLS);
    } else if (of_pool != NULL) {
        health_set_source_refused(health, suspected->check,
                                  (size_t)(of_pool - health->service->source_pool.addresses),
                                  state == QUICK_PROBE_REFUSING);
    }
}

static void plan_probe(struct suspected_target *suspected)
{
    if (suspected->state == QUICK_PROBE_COMPARING || suspected->state == QUICK_PROBE_ASKED_AGAIN) {
        enqueue(suspected);
    } else {
        rest(suspected);
    }
}

static void judge_target(struct suspected_target *suspected, enum probe_outcome outcome,
                         enum probe_cause cause)
{
    struct health *health = suspected->vip->health;
    const enum quick_probe_state next = quick_probe_next_state(suspected->state, outcome, cause);
    const enum target_condition before = quick_probe_condition(suspected->state);
    const enum target_condition after = quick_probe_condition(next);

    /* If a port's last working target fails, ignore that once, and probe the failed targets again:
     * in a rolling restart one may be back. With a verdict on all, clients would get resets. */
    if (before == CONDITION_UNKNOWN && after != CONDITION_UNKNOWN && !suspected->was_spared &&
        is_last(suspected)) {
        suspected->was_spared = true;
        review_verdicts(suspected->vip);
        rest(suspected);
        return;
    }
    suspected->state = next;
    if (outcome == PROBE_NO_WAY_BACK) {
        suspected->n_blaming_controls = MIN(suspected->n_blaming_controls + 1, BLAMING_CONTROLS);
    } else if (suspected->has_control) {
        suspected->n_blaming_controls = 0;
    }
    publish(suspected, next);
    if (before == CONDITION_UNKNOWN && after != CONDITION_UNKNOWN) {
        suspect_siblings(suspected);
    } else if (condition_is_silent(before) && after == CONDITION_UNKNOWN) {
        /* The target answers again, but may have become slow. A regular probe measures that now. */
        health_hurry(health, suspected->check);
    }
    plan_probe(suspected);
}

static void on_probed(void *data, enum probe_outcome outcome, struct probe_reason reason)
{
    struct suspected_target *suspected = data;
    struct second_try *second_try = suspected->vip->vips->second_try;

    suspected->probe = NULL;
    get_lane(suspected)->n_running--;
    suspected->n_judged_probes += quick_probe_condition(suspected->state) != CONDITION_UNKNOWN;
    if (is_from_pool(suspected)) {
        suspected->state = quick_probe_next_source_state(suspected->state, outcome);
        publish(suspected, suspected->state);
        plan_probe(suspected);
    } else {
        judge_target(suspected, outcome, reason.cause);
    }
    start_waiting(second_try);
}

/* Returns the port for a quick probe. For a port range that is healthcheck.port, if it is set,
 * because the server needn't listen on each port of the range. */
static uint16_t choose_port(const struct service *service, const struct service_check *check)
{
    uint16_t checked = service->settings[check->settings].port;

    return check->first != check->last && checked != 0 ? checked : check->first;
}

static bool needs_control(const struct suspected_target *suspected)
{
    return !is_from_pool(suspected) &&
           quick_probe_condition(suspected->state) != CONDITION_UNKNOWN &&
           ((suspected->n_blaming_controls > 0 &&
             suspected->n_blaming_controls < BLAMING_CONTROLS) ||
            suspected->n_judged_probes % PROBES_PER_CONTROL == 0);
}

static void start_probe(struct lane *lane, struct suspected_target *suspected)
{
    const struct health *health = suspected->vip->health;
    const struct service *service = health->service;
    bool has_source = service->source == SOURCE_LISTEN && !health->lacks_listen_source;
    bool has_control = (has_source || service->is_direct) && needs_control(suspected);
    const struct ip *usual = has_source ? &service->address : NULL;
    const struct probe_once_options options = {
        .address = suspected->key.address,
        .protocol = IPPROTO_TCP,
        .port = choose_port(service, &service->checks[suspected->check]),
        .source = is_from_pool(suspected) && suspected->state != QUICK_PROBE_COMPARING
                      ? &suspected->source
                      : usual,
        .destination = service->is_direct ? &service->address : NULL,
        .timeout_ms = quick_probe_timeout_ms(
            suspected->state, health_get_connect_ms(health, suspected->check), has_control),
        .skips_control = !has_control,
        .data = suspected,
        .done = on_probed,
    };

    suspected->has_control = has_control;
    lane->n_started++;
    lane->n_running++;
    suspected->probe = probe_once_start(health->prober, &options);
}

static void start_from(struct lane *lane, struct queue *queue, unsigned starts_max,
                       unsigned running_max)
{
    while (!queue_empty(queue) && lane->n_started < starts_max && lane->n_running < running_max) {
        start_probe(lane, queue_object(queue_pop(queue), struct suspected_target, link));
    }
}

static void start_some(struct lane *lane, unsigned starts_max)
{
    start_from(lane, &lane->waiting, starts_max, RUNNING_MAX);
    start_from(lane, &lane->surplus, starts_max, RUNNING_MAX - SHARE);
}

static void start_waiting(struct second_try *second_try)
{
    start_some(&second_try->asked, ASKED_STARTS_MAX);
    start_some(&second_try->judged, JUDGED_STARTS_MAX);
}

static void end_rests(struct second_try *second_try)
{
    while (!queue_empty(&second_try->resting)) {
        struct suspected_target *first =
            queue_object(second_try->resting.next, struct suspected_target, link);

        if (first->rested_ms > uv_now(second_try->timer.loop)) {
            break;
        }
        if (first->state == QUICK_PROBE_CLEARED) {
            drop(first);
            continue;
        }
        queue_remove(&first->link);
        if (first->n_rest_steps > 0) {
            begin_rest_step(first);
        } else {
            enqueue(first);
        }
    }
}

/* Reads from the kernel which targets have waiting clients, and queues quick probes for them. */
static void read_waiting_targets(struct second_try *second_try)
{
    struct error error;
    int code =
        waiting_targets_read(second_try->socket, false, on_waiting_target, second_try, &error);
    bool has_failed;

    if (code == ERROR_NONE && second_try->vips->rules->n_of_kind[KIND_DIRECT] > 0) {
        code =
            waiting_targets_read(second_try->socket, true, on_waiting_target, second_try, &error);
    }
    has_failed = code != ERROR_NONE;
    if (has_failed && !second_try->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't find out which clients wait; only the checks notice a dead backend",
                  LOG_TEXT("error", error.message));
    }
    second_try->has_failed = has_failed;
}

static void on_tick(uv_timer_t *timer)
{
    struct second_try *second_try = timer->data;

    second_try->asked.n_started = second_try->judged.n_started = 0;
    end_rests(second_try);
    if (vips_attract(second_try->vips)) {
        read_waiting_targets(second_try);
    }
    start_waiting(second_try);
}

void second_try_follow(struct vip *vip)
{
    struct health *health = vip->health;
    struct suspected_target *next;

    for (struct suspected_target *suspected = vip->suspected_targets; suspected != NULL;
         suspected = next) {
        const struct service_check *check = service_find_check(health->service, &suspected->key);
        bool goes_on = check != NULL && check->has_second_try &&
                       !condition_is_offline(health->conditions[check - health->service->checks]) &&
                       health->prober != NULL &&
                       (!is_from_pool(suspected) || is_held(vip, &suspected->source));

        next = suspected->next;
        if (check != NULL) {
            suspected->check = (size_t)(check - health->service->checks);
            publish(suspected, goes_on ? suspected->state : QUICK_PROBE_CLEARED);
        }
        if (!goes_on) {
            drop(suspected);
        }
    }
}

void second_try_forget(struct vip *vip)
{
    struct suspected_target *next;

    for (struct suspected_target *suspected = vip->suspected_targets; suspected != NULL;
         suspected = next) {
        next = suspected->next;
        drop(suspected);
    }
}

int second_try_open(struct vips *vips, struct second_try **ret_second_try, struct error *error)
{
    struct second_try *second_try = xcalloc(1, sizeof *second_try);

    if (nfnetlink_open(&second_try->socket, error) != ERROR_NONE) {
        free(second_try);
        return (int)error->code;
    }
    second_try->vips = vips;
    queue_init(&second_try->asked.waiting);
    queue_init(&second_try->asked.surplus);
    queue_init(&second_try->judged.waiting);
    queue_init(&second_try->judged.surplus);
    queue_init(&second_try->resting);
    uv_timer_init(vips->loop, &second_try->timer);
    second_try->timer.data = second_try;
    uv_timer_start(&second_try->timer, on_tick, TICK_MS, TICK_MS);
    *ret_second_try = second_try;
    return ERROR_NONE;
}

void second_try_close(struct second_try *second_try)
{
    if (second_try != NULL) {
        assert(second_try->asked.n_running + second_try->judged.n_running == 0);
        nfnetlink_close(second_try->socket);
        usage_counts_close(&second_try->tenants);
        uv_close((uv_handle_t *)&second_try->timer, free_on_close);
    }
}
