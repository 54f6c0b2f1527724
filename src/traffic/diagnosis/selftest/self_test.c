#include "traffic/diagnosis/selftest/self_test.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/diagnosis/ports/router_reports.h"
#include "traffic/diagnosis/selftest/failure_level.h"
#include "traffic/diagnosis/selftest/failure_reports.h"
#include "traffic/diagnosis/selftest/router_test.h"
#include "traffic/diagnosis/selftest/trial_fault.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICK_MS 200

#define ROUND_US (2 * 1000 * 1000) /* The shortest time for one trial of each port. */

/* What one run of the timer may start. First trials and later series each have TRIALS_PER_TICK. */
#define ADDRESSES_PER_TICK 5
#define TRIALS_PER_TICK    20

/* With traffic.source=listen, a backend must resolve the listen address to answer a trial. Probes
 * keep at most PROBER_SOURCES_MAX of them resolved. If there are more, each uses up this much of
 * ADDRESSES_PER_TICK. So one a second is tested, which limits the backends' ARP requests. */
#define NEIGHBOUR_COST 25

/* The most ports that get further series at a time. The findings of more wouldn't be sent. */
#define FAILING_PORTS_MAX FINDINGS_SENT_MAX

/* The pause between ARP or ND requests for the tested addresses; shorter if one is unanswered. */
#define LOOKUP_PAUSE_US    (2 * 1000 * 1000)
#define LOOKUP_REPEAT_US   (800 * 1000)
#define LOOKUPS_MISSED_MAX 6

/* The pause between trials through the router, as each causes ARP requests of router and backend.
 * Also the pause between router reports. The nearest run of the timer ends it. */
#define ROUTER_PAUSE_US (1000 * 1000 - TICK_MS * 1000 / 2)

#define ROUTER_CANDIDATES_MAX 256 /* The most addresses examined for one trial or report. */

/* How often look_for_clients() runs, and how recently a client must have been served to show that
 * BGP works. Noticing a lost session takes longer, so the clients of that session don't count. */
#define CLIENTS_PAUSE_US (2 * 1000 * 1000)
#define CLIENT_AGE_MS    3000

/* If a router passes some trials and loses others, it loses some real clients, too. So this many
 * failed series are then errors, even if other clients are served. That covers later series that
 * lose all trials by chance, but ends soon if the cause was just a route change. */
#define SPLIT_SERIES 3

/* An address isn't tested once its holder's daemon hasn't answered pings for this long. */
#define HEARD_MS 1000

/* The test of one port. Exists only while the port has an open trial, or has lately failed. */
struct port_test {
    struct queue link;
    struct self_test *test;
    struct ip address;
    enum failure_level failure_level;
    unsigned turn;
    unsigned n_failed_series; /* The series in a row with a failed trial. */
    uint64_t pause_us;        /* The pause after the last series. */
    uint64_t due_us;          /* When the next series may start. */
    struct trial_series series;
    struct trial_fault fault; /* It also names the port. */
};

struct link_test {
    struct ip address;
    size_t next; /* An index into the addresses of the round. */
    unsigned n_missed;
    uint64_t due_us;
    bool is_looking;
    struct lookup lookup;
    struct trial_fault fault;
};

/* The way through the router (router_test.h) has one trial at a time. */
struct router_turn {
    struct ip address;
    struct trial *trial; /* NULL unless one is open. */
    struct ip last;      /* The VIPs that were last examined for a trial, and for a report. */
    struct ip last_reported;
    uint64_t due_us;
    uint64_t report_us;
};

struct self_test {
    uv_timer_t timer;
    const struct vips *vips;
    struct trials *trials;
    struct client_sources clients;

    struct ip *addresses; /* Those of the present round: this node tests their holders. */
    size_t n_subjects;
    size_t next;
    uint64_t next_round_us;
    /* Over PROBER_SOURCES_MAX addresses have traffic.source=listen, so NEIGHBOUR_COST applies. */
    bool lacks_neighbours;

    /* How many addresses, first trials and trials of series this run of the timer may still start.
     * A negative credit is deducted from the next run's. */
    int address_credit;
    int round_credit;
    int series_credit;

    /* The ports under test, those that have waited longest for a series first. */
    struct queue ports;
    size_t n_failing_ports;
    struct link_test link;
    struct router_turn router;
    struct failure_reports failure_reports;
    uint64_t clients_due_us;
    bool has_logged;
};

/* True if the daemon that answers for VIP has loaded no records, and so runs no health checks. The
 * caller then also tests the ports whose backends all seem to be offline. */
static bool is_served_without_records(const struct vip *vip)
{
    struct silence silence;

    return vip->failover->monitored.group != NULL &&
           link_get_silence(vip->vips->link, vip->failover->monitored.group->pinged, &silence) &&
           silence.is_private && silence.speaker.revision == 0;
}

/* True if this node tests VIP. On a link, the next two nodes that would take VIP over test it: two,
 * in case one can't send trials. Behind BGP, all nodes but the holder do. */
static bool is_tester(const struct vip *vip)
{
    const struct liveness_group *group = vip->failover->monitored.group;
    struct silence silence;

    if (vip->is_bgp) {
        return !vip->is_assigned;
    }
    /* A node that has yielded VIP to another one tests it, too: with two nodes, nobody else can. */
    return (vip->state == VIP_BACKUP ||
            (vip->state == VIP_YIELDED &&
             (liveness_is_member(vip->failover->successor) || is_served_without_records(vip)))) &&
           group != NULL && link_get_silence(vip->vips->link, group->pinged, &silence) &&
           silence.daemon_ms < HEARD_MS && silence.line.n_before < 2;
}

/* Returns false if this node doesn't test ADDRESS. */
static bool find_subject(const struct self_test *test, const struct ip *address,
                         struct trial_subject *ret_subject)
{
    const struct vip *vip = vips_find(test->vips, address);

    return vip != NULL && test->vips->member_id != 0 && is_tester(vip) &&
           trial_plan_find_subject(vip, is_served_without_records(vip), ret_subject) &&
           ret_subject->record->holder != 0 && ret_subject->plan.n_ports > 0 &&
           (ret_subject->record->is_floating ? !vip->is_bgp : vip->health != NULL);
}

/* True while the rules that drop the answers to VIP's trials are still on their way to the kernel.
 * The kernel would refuse an answer of UDP, and for that ask by ARP or ND for the address. */
static bool lacks_rules(const struct vip *vip)
{
    return forwarding_is_loading(vip->vips->forwarding, &vip->address);
}

static bool has_listen_source(const struct trial_subject *subject)
{
    const struct service *service = subject->record->service;

    return service != NULL && !service->is_direct && service->source == SOURCE_LISTEN;
}

static bool is_excused(const struct trial_fault *fault)
{
    return fault->excuse != EXCUSE_NONE;
}

static const struct trial_fault *find_worst(const struct self_test *test, const struct ip *address)
{
    const struct trial_fault *worst =
        test->link.fault.is_set && ip_compare(&test->link.address, address) == 0 ? &test->link.fault
                                                                                 : NULL;
    const char *worst_port = "";

    /* Prefer an error to a warning, then the lowest port name, so that the result is stable. */
    QUEUE_FOR_EACH(struct port_test, port, &test->ports, link) {
        if (port->fault.is_set && ip_compare(&port->address, address) == 0 &&
            (worst == NULL || (is_excused(worst) != is_excused(&port->fault)
                                   ? is_excused(worst)
                                   : strcmp(port->fault.port_text, worst_port) < 0))) {
            worst = &port->fault;
            worst_port = port->fault.port_text;
        }
    }
    return worst;
}

static void publish(void *data, const struct ip *address)
{
    const struct self_test *test = data;
    const struct vip *vip = vips_find(test->vips, address);
    const struct trial_fault *fault = find_worst(test, address);
    struct finding_fields fields;
    struct finding_text text;

    if (vip == NULL) {
        return;
    }
    if (fault == NULL) {
        findings_clear(vip->findings, OWNER_SELF_TEST);
        return;
    }
    fields = fault->fields;
    fields.details = trial_excuse_describe(fault->excuse);
    fields.command = vip_is_floating(vip) ? "address" : "lb";
    finding_describe(fault->code, &fields, &text);
    text.severity = is_excused(fault) ? FINDING_WARNING : text.severity;
    findings_put(vip->findings, OWNER_SELF_TEST, &text);
}

static void set_failure_level(struct port_test *port, enum failure_level failure_level)
{
    port->test->n_failing_ports -= port->failure_level != FAILURE_LEVEL_NONE;
    port->failure_level = failure_level;
    port->test->n_failing_ports += port->failure_level != FAILURE_LEVEL_NONE;
}

static void end_port(struct port_test *port)
{
    trial_series_cancel(&port->series);
    trial_fault_end(&port->fault);
    set_failure_level(port, FAILURE_LEVEL_NONE);
    queue_remove(&port->link);
    free(port);
}

/* Returns how to send trials to PORT under the current record, or NULL if it gets none any more. */
static const struct trial_port *find_planned(const struct port_test *port,
                                             struct trial_subject *ret_subject)
{
    return find_subject(port->test, &port->address, ret_subject)
               ? trial_plan_find(&ret_subject->plan, port->fault.protocol, port->fault.port)
               : NULL;
}

/* False if a backend may have banned this node, which would explain failed trials. That needs a
 * backend that fails this node's probes, and traffic.source=client, so trials show their source. */
static bool admits_this_node(const struct health *health)
{
    const struct service *service = health->service;

    for (size_t i = 0; service->source == SOURCE_CLIENT && i < service->n_checks; i++) {
        if (condition_is_offline(health->conditions[i]) &&
            health->conditions[i] != CONDITION_OTHER_ROLE) {
            return false;
        }
    }
    return true;
}

/* True if VIP has left this node because its clients failed here. The node's own link may then
 * lose the trials. */
static bool is_suspected(const struct vip *vip)
{
    const struct finding *move = findings_get(vip->findings, FINDING_MOVE);

    return move != NULL &&
           (move->code == CODE_MOVE_UNCONFIRMED || move->code == CODE_MOVED_FOR_CLIENTS);
}

static void blame_port(struct port_test *port, const struct trial_subject *subject)
{
    const struct trial_tally *tally = &port->series.tally;

    failure_level_describe(tally, port->fault.text, sizeof port->fault.text);
    port->fault.code = port->failure_level == FAILURE_LEVEL_TOTAL ? CODE_SELF_TEST_FAILS
                                                                  : CODE_SELF_TEST_FAILS_PARTLY;
    port->fault.fields =
        (struct finding_fields){.port = port->fault.port_text,
                                .reason = port->fault.text,
                                .advice = failure_level_advise(tally, subject->record->service)};
    port->fault.has_other_way = trial_tally_has_other_way(tally);
    port->fault.has_wrong_source = tally->result.outcome == TRIAL_WRONG_SOURCE;
    port->fault.lost_way =
        tally->lost_source.family != 0 ? port->series.suspected_way : (struct trial_way){0};
    if (trial_series_is_split(&port->series) && admits_this_node(subject->vip->health) &&
        !is_suspected(subject->vip)) {
        port->fault.n_inexcusable = SPLIT_SERIES;
    } else if (port->fault.n_inexcusable > 0) {
        port->fault.n_inexcusable--;
    }
    trial_fault_raise(&port->fault, subject);
}

/* If FAILING_PORTS_MAX ports fail, makes room for another one: stops testing a port whose failure
 * has an excuse. Returns false if there is no such port. */
static bool make_room(struct self_test *test)
{
    if (test->n_failing_ports < FAILING_PORTS_MAX) {
        return true;
    }
    QUEUE_FOR_EACH(struct port_test, port, &test->ports, link) {
        if (port->fault.is_set && is_excused(&port->fault)) {
            end_port(port);
            return true;
        }
    }
    return false;
}

/* If a router has delivered a trial of SERIES, records that BGP works for its IP family. */
static void note_delivery(const struct self_test *test, const struct trial_series *series)
{
    struct uplinks *uplinks = test->vips->routes.uplinks;

    if (uplinks != NULL && series->is_bgp && series->tally.n_answered > 0) {
        uplinks_note_delivery(uplinks, series->address.family);
    }
}

/* Sets when PORT's next series may start, after one has ended. */
static void back_off(struct port_test *port, struct trial_pace pace)
{
    const bool has_failed = port->series.tally.n_failed > 0;

    port->fault.pause_us = port->pause_us;
    port->pause_us = trial_pace_retry_ms(pace, has_failed ? port->n_failed_series : 0) * 1000;
    port->n_failed_series = has_failed ? port->n_failed_series + 1 : 0;
    port->due_us = clock_monotonic_us() + port->pause_us;
    if (!has_failed) {
        port->fault.report_us = 0;
    }
}

static void on_series_done(void *data)
{
    struct port_test *port = data;
    struct self_test *test = port->test;
    const struct trial_tally *tally = &port->series.tally;
    enum failure_level next = failure_level_advance(port->failure_level, tally);
    const struct vip *vip = vips_find(test->vips, &port->address);
    struct trial_subject subject;
    const struct trial_port *planned;

    note_delivery(test, &port->series);
    if (vip != NULL) {
        vip->notes->was_reached |= tally->n_answered > 0 || tally->gateway.family != 0;
        vip->notes->was_heard |= tally->n_silent < tally->n_trials;
    }
    planned = next == FAILURE_LEVEL_NONE ? NULL : find_planned(port, &subject);
    if (planned == NULL || (port->failure_level == FAILURE_LEVEL_NONE && !make_room(test))) {
        end_port(port);
        return;
    }
    if (port->failure_level != FAILURE_LEVEL_NONE) {
        back_off(port, trial_plan_get_pace(subject.vip, planned));
    }
    set_failure_level(port, next);
    queue_remove(&port->link);
    queue_push(&test->ports, &port->link);
    if (failure_level_is_fault(next) && tally->n_failed > 0) {
        blame_port(port, &subject);
    }
}

/* Starts PORT's next series, and returns the number of its trials. Frees PORT after an error. */
static int begin_series(struct port_test *port, const struct trial_subject *subject,
                        const struct trial_port *planned)
{
    struct self_test *test = port->test;
    unsigned n = trial_pace_limit_series(
        trial_plan_get_pace(subject->vip, planned),
        failure_level_count_trials(port->failure_level, test->n_failing_ports));
    struct error error;
    int rv;

    port->series.wants_other_way = port->failure_level != FAILURE_LEVEL_NONE;
    rv = trial_series_start(&port->series, test->trials, subject->vip, planned, n, port->turn,
                            &error);
    n += port->series.has_other_way;
    port->turn += n;
    if (rv != ERROR_NONE && rv != ERROR_UNAVAILABLE && !test->has_logged) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't run the self-test",
                  LOG_TEXT("error", error.message));
        test->has_logged = true;
    }
    if (rv != ERROR_NONE) {
        end_port(port);
        return 0;
    }
    return (int)n;
}

static void follow_failing_ports(struct self_test *test, uint64_t now_us)
{
    QUEUE_FOR_EACH_SAFE(struct port_test, port, &test->ports, link) {
        struct trial_subject subject;
        const struct trial_port *planned;

        if (port->failure_level == FAILURE_LEVEL_NONE) {
            continue;
        }
        planned = find_planned(port, &subject);
        if (planned == NULL) {
            end_port(port);
            continue;
        }
        if (port->fault.report_us != 0 && now_us >= port->fault.report_us) {
            trial_fault_report(&port->fault, subject.vip);
        }
        if (port->series.n_open == 0 && now_us >= port->due_us && test->series_credit > 0) {
            test->series_credit -= begin_series(port, &subject, planned);
        }
    }
}

static bool is_under_test(const struct self_test *test, const struct ip *address,
                          const struct trial_port *planned)
{
    QUEUE_FOR_EACH(struct port_test, port, &test->ports, link) {
        if (port->fault.port == planned->number && port->fault.protocol == planned->protocol &&
            ip_compare(&port->address, address) == 0) {
            return true;
        }
    }
    return false;
}

/* Starts one trial of each port that is due, and returns false if none is. If a trial fails, a series
 * follows only TRIAL_LIMIT_MS after its start, so that a brief refusal is over by then. */
static bool trial_address(struct self_test *test, const struct trial_subject *subject,
                          uint64_t now_us)
{
    struct vip_notes *notes = subject->vip->notes;
    bool has_tried = false;

    if (lacks_rules(subject->vip)) {
        return false;
    }
    for (size_t i = 0; i < subject->plan.n_ports; i++) {
        const struct trial_port *planned = &subject->plan.ports[i];
        struct port_test *port;

        if (!trial_pace_is_due(trial_plan_get_pace(subject->vip, planned), notes->visited_ms,
                               now_us / 1000) ||
            is_under_test(test, &subject->vip->address, planned)) {
            continue;
        }
        has_tried = true;
        port = xcalloc(1, sizeof *port);
        *port = (struct port_test){.test = test,
                                   .address = subject->vip->address,
                                   .turn = notes->n_tried_rounds,
                                   .due_us = now_us + TRIAL_LIMIT_MS * UINT64_C(1000),
                                   .series = {.data = port, .done = on_series_done},
                                   .fault = {.client_evidence = test->clients.evidence,
                                             .data = test,
                                             .on_changed = publish,
                                             .protocol = planned->protocol,
                                             .port = planned->number}};
        trial_port_format(planned->protocol, planned->number, port->fault.port_text);
        queue_push(&test->ports, &port->link);
        test->round_credit -= begin_series(port, subject, planned);
    }
    notes->visited_ms = now_us / 1000;
    notes->n_tried_rounds += has_tried;
    return has_tried;
}

/* Lists the VIPs that this node tests as another holder's client. */
static void begin_round(struct self_test *test, uint64_t now_us)
{
    size_t n_listen_sources = 0;

    free(test->addresses);
    test->addresses = xcalloc(test->vips->table.n_entries, sizeof *test->addresses);
    test->n_subjects = 0;
    HASH_TABLE_FOR_EACH(const struct vip, vip, &test->vips->table, entry) {
        struct trial_subject subject;

        if (is_tester(vip) && find_subject(test, &vip->address, &subject)) {
            test->addresses[test->n_subjects++] = vip->address;
            n_listen_sources += has_listen_source(&subject);
        }
    }
    test->lacks_neighbours = n_listen_sources > PROBER_SOURCES_MAX;
    test->next = 0;
    test->next_round_us = now_us + ROUND_US - TICK_MS * 1000 / 2;
}

static void continue_round(struct self_test *test, uint64_t now_us)
{
    if (test->next == test->n_subjects && now_us >= test->next_round_us) {
        begin_round(test, now_us);
    }
    while (test->next < test->n_subjects && test->address_credit > 0 && test->round_credit > 0) {
        struct trial_subject subject;

        if (find_subject(test, &test->addresses[test->next++], &subject)) {
            const bool has_tried = trial_address(test, &subject, now_us);

            test->address_credit -=
                has_tried && test->lacks_neighbours && has_listen_source(&subject) ? NEIGHBOUR_COST
                                                                                   : 1;
        }
    }
}

static void end_link_fault(struct self_test *test)
{
    test->link.n_missed = 0;
    trial_fault_end(&test->link.fault);
}

static void on_looked_up(struct lookup *lookup)
{
    struct self_test *test = lookup->data;
    struct link_test *link = &test->link;
    struct trial_subject subject;

    link->is_looking = false;
    if (lookup->n_macs > 0 || !lookup_has_link(lookup) ||
        !find_subject(test, &link->address, &subject)) {
        end_link_fault(test);
        return;
    }
    link->due_us = clock_monotonic_us() + LOOKUP_REPEAT_US;
    link->n_missed = MIN(link->n_missed + 1, LOOKUPS_MISSED_MAX);
    if (link->n_missed == LOOKUPS_MISSED_MAX) {
        snprintf(link->fault.text, sizeof link->fault.text, "%s", lookup->interface);
        link->fault.code = CODE_SELF_TEST_ADDRESS_UNRESOLVED;
        link->fault.fields = (struct finding_fields){
            .protocol = link->address.family == 4 ? "ARP" : "neighbour discovery",
            .interface = link->fault.text};
        trial_fault_raise(&link->fault, &subject);
    }
}

/* Checks that the holders answer ARP or ND. Trials can't, as they go to a known MAC address. */
static void test_link(struct self_test *test, uint64_t now_us)
{
    struct link_test *link = &test->link;
    struct trial_subject subject;

    if (link->n_missed > 0 && !find_subject(test, &link->address, &subject)) {
        end_link_fault(test);
    }
    if (link->is_looking || now_us < link->due_us) {
        return;
    }
    link->due_us = now_us + LOOKUP_PAUSE_US;
    for (size_t i = 0; i < test->n_subjects && link->n_missed == 0; i++) {
        const struct vip *vip;

        link->address = test->addresses[link->next++ % test->n_subjects];
        vip = vips_find(test->vips, &link->address);
        if (vip != NULL && !vip->is_bgp) {
            break;
        }
    }
    if (find_subject(test, &link->address, &subject) && !subject.vip->is_bgp) {
        link->is_looking = true;
        link->lookup = (struct lookup){.data = test, .done = on_looked_up, .is_routine = true};
        link_look_up(test->vips->link, &link->lookup, &link->address,
                     subject.vip->failover->monitored.facts.route.parent);
    }
}

/* Goes through all VIPs after the one at *LAST, and returns the first that TAKES, or NULL. It doesn't
 * use the list of the round, which can take hours with many VIPs, and lacks the new ones. */
static const struct vip *take_turn(const struct self_test *test, struct ip *last,
                                   bool (*takes)(const struct client_sources *clients,
                                                 const struct vip *vip))
{
    const struct hash_table *table = &test->vips->table;
    struct hash_entry *entry = hash_table_find(table, last, sizeof *last);

    for (size_t n = 0; n < MIN(table->n_entries, ROUTER_CANDIDATES_MAX); n++) {
        const struct vip *vip;

        entry = hash_table_next(table, entry);
        entry = entry != NULL ? entry : hash_table_next(table, NULL);
        vip = hash_table_object(entry, const struct vip, entry);
        *last = vip->address;
        if (takes(&test->clients, vip)) {
            return vip;
        }
    }
    return NULL;
}

static void on_router_result(void *data, const struct trial_result *result)
{
    struct self_test *test = data;
    const struct vip *vip = vips_find(test->vips, &test->router.address);

    test->router.trial = NULL;
    test->router.due_us = clock_monotonic_us() + ROUTER_PAUSE_US;
    if (vip != NULL) {
        router_test_end(&test->clients, vip, result);
    }
}

/* Starts the next trial through the router. An address keeps the turn while it fails. */
static void test_router(struct self_test *test, uint64_t now_us)
{
    struct router_turn *router = &test->router;
    const struct vip *vip = vips_find(test->vips, &router->address);
    struct trial_options options = {
        .turn = (unsigned)(now_us / ROUTER_PAUSE_US), .data = test, .done = on_router_result};
    struct trial_port port;
    struct error error;

    if (router->trial != NULL || now_us < router->due_us) {
        return;
    }
    router->due_us = now_us + ROUTER_PAUSE_US;
    if (vip == NULL || !router_test_is_failing(vip)) {
        vip = take_turn(test, &router->last, router_test_is_due);
    }
    if (vip == NULL || lacks_rules(vip) ||
        !router_test_begin(&test->clients, vip, &port, &options.way)) {
        return;
    }
    router->address = vip->address;
    options.to = (struct probe_target){vip->address, port.number};
    options.protocol = port.protocol;
    options.check = port.check.type == CHECK_DEFAULT ? NULL : &port.check;
    if (trials_start(test->trials, &options, &router->trial, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "traffic", "Can't try an address through the router",
                  LOG_TEXT("error", error.message));
        on_router_result(test, NULL);
    }
}

/* Records that BGP works for an IP family, if a real client of an address behind BGP was served. */
static void look_for_clients(struct self_test *test, uint64_t now_us)
{
    struct uplinks *uplinks = test->vips->routes.uplinks;

    if (uplinks == NULL || now_us < test->clients_due_us) {
        return;
    }
    test->clients_due_us = now_us + CLIENTS_PAUSE_US;
    for (int family = 4; family <= 6; family += 2) {
        if (uplinks_await_delivery(uplinks, family) &&
            client_evidence_has_bgp_client(test->clients.evidence, family, CLIENT_AGE_MS)) {
            uplinks_note_delivery(uplinks, family);
        }
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct self_test *test = timer->data;
    uint64_t now_us = clock_monotonic_us();

    test->address_credit = MIN(test->address_credit, 0) + ADDRESSES_PER_TICK;
    test->round_credit = MIN(test->round_credit, 0) + TRIALS_PER_TICK;
    test->series_credit = MIN(test->series_credit, 0) + TRIALS_PER_TICK;
    follow_failing_ports(test, now_us);
    continue_round(test, now_us);
    test_link(test, now_us);
    test_router(test, now_us);
    if (now_us >= test->router.report_us) {
        test->router.report_us = now_us + ROUTER_PAUSE_US;
        (void)take_turn(test, &test->router.last_reported, router_test_report);
    }
    look_for_clients(test, now_us);
    failure_reports_expire(&test->failure_reports, now_us);
}

struct self_test *self_test_open(uv_loop_t *loop, const struct vips *vips, struct trials *trials,
                                 struct client_evidence *client_evidence,
                                 const struct answered_ports *answered_ports)
{
    struct self_test *test = xcalloc(1, sizeof *test);

    test->vips = vips;
    test->trials = trials;
    test->clients = (struct client_sources){client_evidence, answered_ports};
    test->link.fault = (struct trial_fault){
        .client_evidence = client_evidence, .data = test, .on_changed = publish};
    queue_init(&test->ports);
    test->failure_reports =
        (struct failure_reports){.vips = vips, .client_evidence = client_evidence};
    uv_timer_init(loop, &test->timer);
    test->timer.data = test;
    uv_timer_start(&test->timer, on_tick, TICK_MS, TICK_MS);
    return test;
}

void self_test_hear(void *data, const struct vip *vip, const struct frame *frame)
{
    struct self_test *test = data;

    if (frame->kind == FRAME_FAILURE_REPORT) {
        failure_reports_hear(&test->failure_reports, vip, frame);
    } else {
        router_reports_hear(vip, frame, clock_monotonic_us());
    }
}

void self_test_close(struct self_test *test)
{
    if (test == NULL) {
        return;
    }
    end_link_fault(test);
    QUEUE_FOR_EACH_SAFE(struct port_test, port, &test->ports, link) {
        end_port(port);
    }
    assert(test->n_failing_ports == 0);
    if (test->link.is_looking) {
        link_cancel_lookup(&test->link.lookup);
    }
    trials_cancel(test->router.trial);
    free(test->addresses);
    uv_close((uv_handle_t *)&test->timer, free_on_close);
}
