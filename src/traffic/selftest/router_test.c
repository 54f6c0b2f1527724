#include "traffic/selftest/router_test.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/clients/served.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/net/route_lookup.h"
#include "traffic/clients/router_reports.h"
#include "traffic/selftest/router_way.h"
#include "traffic/selftest/trial_plan.h"
#include "traffic/selftest/trial_ways.h"

#include <stdlib.h>
#include <sys/param.h>

/* The shortest pause between trials. Each trial causes ARP requests of router and backend. */
#define PAUSE_MS 1000

#define REPORT_MS 1000 /* This node sends at most one router report in this time. */

#define ADDRESSES_PER_TICK 256 /* The most addresses examined in one run of a timer. */

struct tried_address {
    struct hash_entry entry;
    struct ip address;
    uint8_t protocol; /* With PORT, where the trials go. A change resets the fields below. */
    uint16_t port;
    struct router_way way;
    bool has_passed;           /* The router has delivered a trial of this node. */
    bool has_passed_as_holder; /* A trial has passed since this node last became the holder. */
    uint64_t suspected_ms;     /* When WAY last became ROUTER_SUSPECT. */
    bool was_held;             /* This node has been the holder since the last trial. */
    unsigned n_failures;       /* The trials since the last one that passed. */
    uint64_t due_ms;           /* When the next trial may start; see is_resting(). */
};

/* An address to which this node can send trials through its gateway. */
struct subject {
    const struct vip *vip;
    struct trial_port port;
    struct trial_way way;
    uint16_t tcp_ports[TRIAL_PLAN_PORTS_MAX]; /* The ports at which to look for routed clients. */
    size_t n_tcp_ports;
};

static void on_tick(uv_timer_t *timer);

/* Finds the way for trials to VIP through the default gateway; false if there is none. On the
 * holder traffic.allow is ignored, as its trial only has to come back from the router. */
static bool find_way(const struct vip *vip, struct trial_way *ret_way)
{
    const struct interface *front = host_path_get_front(vip);
    struct trial_way way = {0};

    if (front != NULL && vip_is_answered(vip)) {
        way.interface = (uint32_t)front->index;
        way.source = interfaces_find_source(link_get_interfaces(vip->vips->link), front->index,
                                            vip->address.family);
    } else if (trial_ways_find(vip, 0, &way) != TRIAL_POSSIBLE) {
        return false;
    }
    return way.source.family == vip->address.family &&
           trial_ways_find_other_way(vip, &way, ret_way);
}

/* Finds a TCP port without a health check. Returns false unless this node holds VIP: only the
 * holder's trial needs no working backend, as it succeeds once the router has sent it back. */
static bool find_unchecked_port(const struct vip *vip, const struct catalog_record *record,
                                struct trial_port *ret_port)
{
    const struct service *service = record->service;

    for (size_t i = 0; service != NULL && vip_is_answered(vip) && i < service->n_ports; i++) {
        if (service->ports[i].protocol == IPPROTO_TCP &&
            !service_port_is_checked(service, &service->ports[i])) {
            *ret_port =
                (struct trial_port){.protocol = IPPROTO_TCP, .number = service->ports[i].first};
            return true;
        }
    }
    return false;
}

static void add_tcp_port(struct subject *subject, uint8_t protocol, uint16_t port)
{
    if (protocol == IPPROTO_TCP && subject->n_tcp_ports < TRIAL_PLAN_PORTS_MAX) {
        subject->tcp_ports[subject->n_tcp_ports++] = port;
    }
}

static void list_tcp_ports(struct subject *subject, const struct catalog_record *record,
                           const struct trial_plan *plan)
{
    const struct service *service = record->service;

    subject->n_tcp_ports = 0;
    for (size_t i = 0; record->is_floating && i < plan->n_ports; i++) {
        add_tcp_port(subject, plan->ports[i].protocol, plan->ports[i].number);
    }
    for (size_t i = 0; !record->is_floating && service != NULL && i < service->n_ports; i++) {
        add_tcp_port(subject, service->ports[i].protocol, service->ports[i].first);
    }
}

/* Fills RET_SUBJECT with ADDRESS's VIP and ports, but not its WAY. False if there is no port. */
static bool find_ports(const struct router_test *test, const struct ip *address,
                       struct subject *ret_subject)
{
    const struct catalog_record *record = catalog_find(&test->vips->catalog, address, NULL);
    const struct vip *vip = vips_find(test->vips, address);
    struct trial_plan plan;

    if (vip == NULL || record == NULL || !record->has_self_test || vip->advertisement.is_bgp) {
        return false;
    }
    trial_plan_of_vip(vip, record, false, &plan);
    if (plan.n_ports > 0) {
        ret_subject->port = plan.ports[0];
    } else if (!find_unchecked_port(vip, record, &ret_subject->port)) {
        return false;
    }
    ret_subject->vip = vip;
    list_tcp_ports(ret_subject, record, &plan);
    return true;
}

static bool find_subject(const struct router_test *test, const struct ip *address,
                         struct subject *ret_subject)
{
    return find_ports(test, address, ret_subject) && find_way(ret_subject->vip, &ret_subject->way);
}

static bool is_about(const struct tried_address *tried, const struct subject *subject)
{
    return tried->protocol == subject->port.protocol && tried->port == subject->port.number;
}

static int open_socket(struct router_test *test, struct error *error)
{
    return test->socket != NULL ? ERROR_NONE : nfnetlink_open(&test->socket, error);
}

static bool is_served(struct router_test *test, const struct vip *vip, uint8_t protocol,
                      uint16_t port, bool is_routed)
{
    struct error error;
    bool is_found = false;

    if (open_socket(test, &error) != ERROR_NONE ||
        served_find_way_back(test->socket, vip->is_direct, &vip->address, protocol, port, is_routed,
                             &is_found, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't find out whether clients are served",
                  LOG_TEXT("error", error.message));
    }
    return is_found;
}

/* True if the port has served a client from behind a router within an hour. */
static bool has_had_client(const struct router_test *test, const struct vip *vip, uint8_t protocol,
                           uint16_t number)
{
    return answered_ports_had_routed_client(
        test->answered_ports, &(struct answered_port_key){vip->address, protocol, number},
        clock_monotonic_us());
}

/* True if the tried port has just served a routed client. The rules can't tell that for UDP. */
static bool has_routed_client(struct router_test *test, const struct subject *subject)
{
    return subject->port.protocol == IPPROTO_TCP &&
           is_served(test, subject->vip, IPPROTO_TCP, subject->port.number, true);
}

static bool has_routed_client_at_any_port(struct router_test *test, const struct subject *subject)
{
    for (size_t i = 0; i < subject->n_tcp_ports; i++) {
        if (is_served(test, subject->vip, IPPROTO_TCP, subject->tcp_ports[i], true)) {
            return true;
        }
    }
    return false;
}

static bool had_routed_clients_at_any_port(struct router_test *test, const struct subject *subject)
{
    for (size_t i = 0; i < subject->n_tcp_ports; i++) {
        if (has_had_client(test, subject->vip, IPPROTO_TCP, subject->tcp_ports[i])) {
            return true;
        }
    }
    return false;
}

/* True if the tried port serves clients, but none from behind a router. False if no trial has
 * passed since this node became holder: the fault itself may then have kept routed clients away. */
static bool has_only_link_clients(struct router_test *test, const struct tried_address *tried,
                                  const struct subject *subject)
{
    const struct trial_port *port = &subject->port;

    return tried->has_passed_as_holder && port->protocol == IPPROTO_TCP &&
           is_served(test, subject->vip, IPPROTO_TCP, port->number, false) &&
           !has_had_client(test, subject->vip, IPPROTO_TCP, port->number) &&
           (has_routed_client_at_any_port(test, subject) ||
            !had_routed_clients_at_any_port(test, subject));
}

/* Reports that the router misses the address. Returns false if that finding is only a warning. */
static bool report(struct router_test *test, const struct tried_address *tried,
                   const struct subject *subject)
{
    const struct vip *vip = subject->vip;
    bool is_harmless = has_only_link_clients(test, tried, subject);
    struct finding_text text;

    finding_describe(CODE_ROUTER_MISSES_ADDRESS,
                     FIELDS(.router = &subject->way.router,
                            .details = is_harmless ? ". All recent clients were on the link" : ""),
                     &text);
    if (is_harmless) {
        text.severity = FINDING_WARNING;
    }
    findings_put(vip->findings, OWNER_ROUTER_TEST, &text);
    return !is_harmless;
}

/* Applies EVENT to the address under test, and ends that test unless its trials are failing. */
static void note(struct router_test *test, enum router_event event)
{
    struct tried_address *tried = test->current;
    const struct vip *vip = vips_find(test->vips, &tried->address);

    if (tried->way.state < ROUTER_SUSPECT) {
        tried->suspected_ms = uv_now(test->timer.loop);
    }
    tried->way = router_way_advance(tried->way, event);
    tried->has_passed |= event == ROUTER_TRIAL_PASSED;
    tried->has_passed_as_holder = vip != NULL && vip_is_answered(vip) &&
                                  (tried->has_passed_as_holder || event == ROUTER_TRIAL_PASSED);
    if (tried->way.state != ROUTER_FAILS && vip != NULL) {
        findings_clear(vip->findings, OWNER_ROUTER_TEST);
    }
    if (tried->way.state < ROUTER_SUSPECT) {
        test->current = NULL;
    }
}

/* Returns the event for a failed trial. If trials have passed before, a failure is ignored when
 * this node isn't the holder or the router is dead. To find that out, the first failure makes the
 * kernel check the router by ARP or ND, and the second reads the result. */
static enum router_event judge_failure(const struct router_test *test,
                                       const struct subject *subject)
{
    struct route_lookup *routes = host_path_get_routes(test->vips->host_path);
    enum router_state state = test->current->way.state;

    if (state < ROUTER_PASSES) {
        return ROUTER_TRIAL_FAILED;
    }
    if (!vip_is_answered(subject->vip) ||
        (state == ROUTER_SUSPECT && route_lookup_awaits_neighbour(routes, &subject->way.router))) {
        return ROUTER_TRIALS_VOID;
    }
    if (state == ROUTER_PASSES) {
        (void)route_lookup_recheck_neighbour(routes, &subject->way.router);
    }
    return ROUTER_TRIAL_FAILED;
}

/* True if routed clients are served although trials fail. If a trial has passed before, only the
 * tried port's clients count, as a new filter may block just that port. Else any port's count. */
static bool contradicts_trials(struct router_test *test, const struct tried_address *tried,
                               const struct subject *subject)
{
    if (tried->has_passed) {
        return has_routed_client(test, subject);
    }
    return has_routed_client_at_any_port(test, subject) ||
           (subject->port.protocol == IPPROTO_UDP &&
            is_served(test, subject->vip, IPPROTO_UDP, subject->port.number, false));
}

static void take_failure(struct router_test *test, const struct subject *subject)
{
    const struct tried_address *tried = test->current;

    if (tried->way.state >= ROUTER_SUSPECT && contradicts_trials(test, tried, subject)) {
        /* A served client excuses the failures only SERVED_MEMORY_MS after the first failed trial.
         * Until then, the kernel's set may still hold a client from before the fault. */
        if (tried->way.state == ROUTER_FAILS ||
            uv_now(test->timer.loop) - tried->suspected_ms >= SERVED_MEMORY_MS) {
            note(test, ROUTER_CLIENT_SERVED);
        }
        return;
    }
    note(test, judge_failure(test, subject));
    /* If the finding is only a warning, go on to the other addresses, which may have errors. */
    if (tried->way.state == ROUTER_FAILS && !report(test, tried, subject)) {
        test->current = NULL;
    }
}

static void plan_next_trial(struct router_test *test, struct tried_address *tried,
                            const struct subject *subject, bool has_passed)
{
    const struct trial_pace pace = trial_plan_get_pace(subject->vip, &subject->port);

    tried->due_ms =
        uv_now(test->timer.loop) +
        (has_passed ? trial_pace_pause_ms(pace) : trial_pace_retry_ms(pace, tried->n_failures));
    tried->n_failures = has_passed ? 0 : tried->n_failures + 1;
    tried->was_held = vip_is_answered(subject->vip);
}

/* True if the next trial of TRIED must still wait. It needn't wait on a new holder, or to confirm a
 * first failure. Nor does it wait if a fault may have ended. */
static bool is_resting(struct router_test *test, const struct tried_address *tried)
{
    struct subject subject;

    if (uv_now(test->timer.loop) >= tried->due_ms || tried->way.state == ROUTER_SUSPECT ||
        !find_ports(test, &tried->address, &subject) || !is_about(tried, &subject)) {
        return false;
    }
    if (tried->way.state == ROUTER_FAILS) {
        return vip_is_answered(subject.vip) && !contradicts_trials(test, tried, &subject);
    }
    return tried->was_held || !vip_is_answered(subject.vip);
}

static void on_result(void *data, const struct trial_result *result)
{
    struct router_test *test = data;
    const bool has_passed = result->outcome == TRIAL_ANSWERED || result->outcome == TRIAL_RETURNED;
    struct subject subject;

    test->trial = NULL;
    if (!find_subject(test, &test->current->address, &subject) ||
        !is_about(test->current, &subject)) {
        note(test, ROUTER_TRIALS_VOID);
    } else {
        plan_next_trial(test, test->current, &subject, has_passed);
        if (has_passed) {
            note(test, ROUTER_TRIAL_PASSED);
        } else {
            take_failure(test, &subject);
        }
    }
    uv_timer_start(&test->timer, on_tick, PAUSE_MS, 0);
}

static bool start_trial(struct router_test *test, const struct subject *subject)
{
    const struct trial_options options = {
        .way = subject->way,
        .to = {subject->vip->address, subject->port.number},
        .protocol = subject->port.protocol,
        .check = subject->port.check.type == CHECK_DEFAULT ? NULL : &subject->port.check,
        .turn = (unsigned)(uv_now(test->timer.loop) / PAUSE_MS),
        .data = test,
        .done = on_result};
    struct error error;

    if (trials_start(test->trials, &options, &test->trial, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't try an address through the router",
                  LOG_TEXT("error", error.message));
        return false;
    }
    return true;
}

static struct tried_address *find_tried(const struct router_test *test, const struct ip *address)
{
    return hash_table_object(hash_table_find(&test->ways, address, sizeof *address),
                             struct tried_address, entry);
}

static bool has_self_test(const struct vip *vip)
{
    const struct catalog_record *record = catalog_find(&vip->vips->catalog, &vip->address, NULL);

    return record != NULL && record->has_self_test;
}

static size_t count_addresses(const struct router_test *test)
{
    return test->addresses.size / sizeof(struct ip);
}

static const struct ip *get_address(const struct router_test *test, size_t i)
{
    return (const struct ip *)(const void *)test->addresses.data + i;
}

/* Frees all entries if FORGETS_ALL, else those of addresses that are gone or no longer tested. */
static void forget_addresses(struct router_test *test, bool forgets_all)
{
    HASH_TABLE_FOR_EACH_SAFE(struct tried_address, tried, &test->ways, entry) {
        const struct vip *vip = forgets_all ? NULL : vips_find(test->vips, &tried->address);

        if (vip == NULL || (tried->way.state != ROUTER_FAILS && !has_self_test(vip))) {
            hash_table_remove(&test->ways, &tried->entry);
            free(tried);
        } else if (!vip_is_answered(vip)) {
            tried->has_passed_as_holder = tried->was_held = false;
        }
    }
}

static void begin_round(struct router_test *test)
{
    forget_addresses(test, false);
    buffer_reset(&test->addresses);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &test->vips->table, entry) {
        buffer_append(&test->addresses, &vip->address, sizeof vip->address);
    }
    xalloc_check_buffer(&test->addresses);
    test->next = 0;
    test->round++;
}

/* Finds or adds the state of SUBJECT's address, and resets it if the tried port has changed. */
static struct tried_address *get_tried(struct router_test *test, const struct subject *subject)
{
    struct tried_address *tried = find_tried(test, &subject->vip->address);

    if (tried == NULL) {
        tried = xcalloc(1, sizeof *tried);
        tried->address = subject->vip->address;
        hash_table_add(&test->ways, &tried->entry, &tried->address, sizeof tried->address);
    }
    if (!is_about(tried, subject)) {
        tried->protocol = subject->port.protocol;
        tried->port = subject->port.number;
        tried->way = (struct router_way){0};
        tried->n_failures = 0;
        tried->due_ms = 0;
        tried->has_passed = false;
        tried->has_passed_as_holder = false;
    }
    if (vip_is_answered(subject->vip) &&
        router_reports_cover(subject->vip, tried->protocol, tried->port, clock_monotonic_us())) {
        tried->way = router_way_advance(tried->way, ROUTER_REPORTED);
    }
    return tried;
}

/* Returns the state of ADDRESS if it is due for a trial, or NULL. The holder sends no trials while
 * it serves routed clients: they show that the router works, and the trials' socket would slow
 * their packets. It does send until one has passed, as it can't renew its router report before. */
static struct tried_address *find_due(struct router_test *test, const struct ip *address)
{
    struct tried_address *tried = find_tried(test, address);
    struct subject subject;

    if (tried != NULL && is_resting(test, tried)) {
        return NULL;
    }
    if (tried != NULL && tried->way.state == ROUTER_FAILS) {
        return tried;
    }
    if (!find_ports(test, address, &subject) ||
        (tried == NULL && !find_way(subject.vip, &subject.way))) {
        return NULL;
    }
    tried = get_tried(test, &subject);
    if (!router_way_is_due(tried->way, vip_is_answered(subject.vip), test->round) ||
        (tried->way.state == ROUTER_PASSES && tried->has_passed_as_holder &&
         has_routed_client(test, &subject))) {
        return NULL;
    }
    return find_way(subject.vip, &subject.way) ? tried : NULL;
}

static void choose(struct router_test *test)
{
    if (test->next == count_addresses(test)) {
        begin_round(test);
    }
    for (size_t n = 0;
         test->current == NULL && n < ADDRESSES_PER_TICK && test->next < count_addresses(test);
         n++) {
        test->current = find_due(test, get_address(test, test->next++));
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct router_test *test = timer->data;
    struct subject subject;

    if (test->current == NULL) {
        choose(test);
    }
    if (test->current != NULL && !is_resting(test, test->current)) {
        if (find_subject(test, &test->current->address, &subject) &&
            is_about(test->current, &subject) && start_trial(test, &subject)) {
            return;
        }
        note(test, ROUTER_TRIALS_VOID);
    }
    uv_timer_start(timer, on_tick, PAUSE_MS, 0);
}

/* Renews VIP's router report if VIP has routed clients. Returns false unless this node holds VIP
 * and its trials pass. */
static bool renew_report(struct router_test *test, const struct vip *vip)
{
    const struct tried_address *tried = find_tried(test, &vip->address);
    struct subject subject;

    if (tried == NULL || tried->way.state != ROUTER_PASSES || !tried->has_passed_as_holder ||
        !vip_is_answered(vip) || !find_ports(test, &vip->address, &subject)) {
        return false;
    }
    if (!router_reports_expect_clients(vip, clock_monotonic_us())) {
        return true;
    }
    if (has_routed_client_at_any_port(test, &subject) ||
        had_routed_clients_at_any_port(test, &subject) ||
        (tried->protocol == IPPROTO_UDP && has_had_client(test, vip, IPPROTO_UDP, tried->port))) {
        router_reports_renew(vip, tried->protocol, tried->port, clock_monotonic_us());
    }
    return true;
}

static bool send_report(const struct vip *vip)
{
    const struct frame frame = router_reports_make(vip, clock_monotonic_us());
    const struct interface *front = frame.minutes == 0 ? NULL : host_path_get_front(vip);

    if (front == NULL || !front->is_ethernet || vip->advertisement.is_bgp) {
        return false;
    }
    link_send_report(vip->vips->link, front, &frame);
    return true;
}

/* Renews and sends the router report of the next address. This has its own timer, because on_tick()
 * keeps trying one address for as long as that one fails. */
static void on_report_tick(uv_timer_t *timer)
{
    struct router_test *test = timer->data;
    bool has_worked = false;

    for (size_t n = 0; !has_worked && n < MIN(count_addresses(test), ADDRESSES_PER_TICK); n++) {
        const struct vip *vip =
            vips_find(test->vips, get_address(test, test->next_report++ % count_addresses(test)));

        if (vip != NULL) {
            router_reports_follow_record(vip);
            has_worked = renew_report(test, vip);
            has_worked |= send_report(vip);
        }
    }
}

void router_test_start(struct router_test *test, uv_loop_t *loop, const struct vips *vips,
                       struct trials *trials, const struct answered_ports *answered_ports)
{
    *test = (struct router_test){.vips = vips, .trials = trials, .answered_ports = answered_ports};
    uv_timer_init(loop, &test->timer);
    test->timer.data = test;
    uv_timer_start(&test->timer, on_tick, PAUSE_MS, 0);
    uv_timer_init(loop, &test->report_timer);
    test->report_timer.data = test;
    uv_timer_start(&test->report_timer, on_report_tick, REPORT_MS, REPORT_MS);
}

void router_test_stop(struct router_test *test)
{
    if (test->vips != NULL) {
        trials_cancel(test->trial);
        forget_addresses(test, true);
        hash_table_close(&test->ways);
        buffer_close(&test->addresses);
        nfnetlink_close(test->socket);
        uv_close((uv_handle_t *)&test->timer, NULL);
        uv_close((uv_handle_t *)&test->report_timer, NULL);
        test->vips = NULL;
    }
}
