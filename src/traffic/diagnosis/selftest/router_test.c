#include "traffic/diagnosis/selftest/router_test.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/diagnosis/ports/router_reports.h"
#include "traffic/diagnosis/selftest/router_way.h"
#include "traffic/diagnosis/selftest/trial_ways.h"
#include "traffic/net/route_lookup.h"

struct router_test {
    uint8_t protocol; /* With PORT, where the trials go. A change resets the fields below. */
    uint16_t port;
    struct router_way way;
    bool is_open;              /* A trial is under way. */
    bool is_harmless;          /* In the state ROUTER_FAILS: the finding is only a warning. */
    bool has_passed;           /* The router has delivered a trial of this node. */
    bool has_passed_as_holder; /* A trial has passed since this node last became the holder. */
    bool was_held;             /* This node has been the holder since the last trial. */
    unsigned n_turns;
    unsigned n_failures;   /* The trials since the last one that passed. */
    uint64_t suspected_us; /* When WAY last became ROUTER_SUSPECT. */
    uint64_t due_us;       /* When the next trial may start; see is_resting(). */
};

/* What one call of this module knows about an address. */
struct facts {
    const struct client_sources *clients;
    struct trial_subject subject;
    struct trial_port port;
    struct router_test *test;
    bool is_holder;
};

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

/* Finds the first port with a health check. The holder may also try a TCP port without one: its
 * trial needs no working backend, as it succeeds once the router has sent it back. */
static bool find_port(struct facts *facts)
{
    const struct service *service = facts->subject.record->service;

    if (facts->subject.plan.n_ports > 0) {
        facts->port = facts->subject.plan.ports[0];
        return true;
    }
    for (size_t i = 0; service != NULL && facts->is_holder && i < service->n_ports; i++) {
        if (service->ports[i].protocol == IPPROTO_TCP &&
            !service_port_is_checked(service, &service->ports[i])) {
            facts->port =
                (struct trial_port){.protocol = IPPROTO_TCP, .number = service->ports[i].first};
            return true;
        }
    }
    return false;
}

static void note(const struct vip *vip, enum router_event event)
{
    struct router_test *test = vip->notes->router_test;

    if (test->way.state < ROUTER_SUSPECT) {
        test->suspected_us = clock_monotonic_us();
    }
    test->way = router_way_advance(test->way, event);
    test->has_passed |= event == ROUTER_TRIAL_PASSED;
    test->has_passed_as_holder |= event == ROUTER_TRIAL_PASSED && vip_is_answered(vip);
    if (test->way.state != ROUTER_FAILS) {
        findings_clear(vip->findings, OWNER_ROUTER_TEST);
    }
}

static void reset(const struct vip *vip, uint8_t protocol, uint16_t port)
{
    *vip->notes->router_test = (struct router_test){.protocol = protocol, .port = port};
    findings_clear(vip->findings, OWNER_ROUTER_TEST);
}

/* Fills FACTS, and brings VIP's test in line with its record and its holder. Returns false if VIP
 * has no port to try. */
static bool follow(const struct client_sources *clients, const struct vip *vip, struct facts *facts)
{
    const bool has_self_test = trial_plan_find_subject(vip, false, &facts->subject);
    struct router_test *test = vip->notes->router_test;

    facts->clients = clients;
    facts->is_holder = vip_is_answered(vip);
    if (test != NULL && !has_self_test) {
        reset(vip, 0, 0);
    } else if (test != NULL && !facts->is_holder) {
        test->has_passed_as_holder = test->was_held = false;
    }
    if (!has_self_test || vip->is_bgp || !find_port(facts)) {
        if (test != NULL) {
            note(vip, ROUTER_TRIALS_VOID);
        }
        return false;
    }
    facts->test = vip->notes->router_test = test != NULL ? test : xcalloc(1, sizeof *test);
    if (facts->test->protocol != facts->port.protocol || facts->test->port != facts->port.number) {
        reset(vip, facts->port.protocol, facts->port.number);
    }
    return true;
}

static bool is_served(const struct facts *facts, uint8_t protocol, uint16_t port, bool is_routed)
{
    return client_evidence_is_served(facts->clients->evidence, facts->subject.vip, protocol, port,
                                     is_routed);
}

/* True if PORT has just served a client behind a router. The rules can't tell that for UDP. */
static bool has_routed_client(const struct facts *facts, uint8_t protocol, uint16_t port)
{
    return protocol == IPPROTO_TCP && is_served(facts, protocol, port, true);
}

/* True if the port has served a client from behind a router within an hour. */
static bool had_routed_client(const struct facts *facts, uint8_t protocol, uint16_t number)
{
    return answered_ports_had_routed_client(
        facts->clients->answered_ports,
        &(struct answered_port_key){facts->subject.vip->address, protocol, number},
        clock_monotonic_us());
}

/* True if HOLDS is true for one of the address' first TRIAL_PLAN_PORTS_MAX ports of TCP. */
static bool at_any_port(const struct facts *facts,
                        bool (*holds)(const struct facts *facts, uint8_t protocol, uint16_t port))
{
    const struct trial_plan *plan = &facts->subject.plan;
    const struct service *service =
        facts->subject.record->is_floating ? NULL : facts->subject.record->service;
    const size_t n_ports = service != NULL ? service->n_ports : plan->n_ports;

    for (size_t i = 0, n = 0; i < n_ports && n < TRIAL_PLAN_PORTS_MAX; i++) {
        if ((service != NULL ? service->ports[i].protocol : plan->ports[i].protocol) !=
            IPPROTO_TCP) {
            continue;
        }
        if (holds(facts, IPPROTO_TCP,
                  service != NULL ? service->ports[i].first : plan->ports[i].number)) {
            return true;
        }
        n++;
    }
    return false;
}

/* True if the tried port serves clients, but none from behind a router. False if no trial has
 * passed since this node became holder: the fault itself may then have kept routed clients away. */
static bool has_only_link_clients(const struct facts *facts)
{
    const struct router_test *test = facts->test;

    return test->has_passed_as_holder && test->protocol == IPPROTO_TCP &&
           is_served(facts, IPPROTO_TCP, test->port, false) &&
           !had_routed_client(facts, IPPROTO_TCP, test->port) &&
           (at_any_port(facts, has_routed_client) || !at_any_port(facts, had_routed_client));
}

/* True if routed clients are served although trials fail. If a trial has passed before, only the
 * tried port's clients count, as a new filter may block just that port. Else any port's count. */
static bool contradicts_trials(const struct facts *facts)
{
    const struct router_test *test = facts->test;

    if (test->has_passed) {
        return has_routed_client(facts, test->protocol, test->port);
    }
    return at_any_port(facts, has_routed_client) ||
           (test->protocol == IPPROTO_UDP && is_served(facts, IPPROTO_UDP, test->port, false));
}

static void set_finding(const struct facts *facts, const struct ip *router)
{
    const bool is_harmless = has_only_link_clients(facts);
    struct finding_text text;

    finding_describe(CODE_ROUTER_MISSES_ADDRESS,
                     FIELDS(.router = router,
                            .details = is_harmless ? ". All recent clients were on the link" : ""),
                     &text);
    text.severity = is_harmless ? FINDING_WARNING : text.severity;
    findings_put(facts->subject.vip->findings, OWNER_ROUTER_TEST, &text);
    facts->test->is_harmless = is_harmless;
}

/* If trials have passed before, a failure is ignored when this node isn't the holder or ROUTER is
 * dead. To find that out, the first failure makes the kernel check the router by ARP or ND, and the
 * second reads the result. */
static void take_failure(const struct facts *facts, const struct ip *router)
{
    const struct vip *vip = facts->subject.vip;
    struct route_lookup *routes = vip->vips->host.routes;
    const enum router_state state = facts->test->way.state;

    if (state >= ROUTER_SUSPECT && contradicts_trials(facts)) {
        /* A served client excuses the failures only SERVED_MEMORY_MS after the first failed trial.
         * Until then, the kernel's set may still hold a client from before the fault. */
        if (state == ROUTER_FAILS ||
            (clock_monotonic_us() - facts->test->suspected_us) / 1000 >= SERVED_MEMORY_MS) {
            note(vip, ROUTER_CLIENT_SERVED);
        }
    } else if (state >= ROUTER_PASSES &&
               (!facts->is_holder ||
                (state == ROUTER_SUSPECT && route_lookup_awaits_neighbour(routes, router)))) {
        note(vip, ROUTER_TRIALS_VOID);
    } else {
        note(vip, ROUTER_TRIAL_FAILED);
        if (state == ROUTER_PASSES) {
            (void)route_lookup_recheck_neighbour(routes, router);
        } else if (state >= ROUTER_SUSPECT) {
            set_finding(facts, router);
        }
    }
}

/* True if the next trial must still wait. It needn't wait on a new holder, or to confirm a first
 * failure. Nor does it wait if a fault may have ended. */
static bool is_resting(const struct facts *facts)
{
    const struct router_test *test = facts->test;

    if (clock_monotonic_us() >= test->due_us || test->way.state == ROUTER_SUSPECT) {
        return false;
    }
    return test->way.state == ROUTER_FAILS ? facts->is_holder && !contradicts_trials(facts)
                                           : test->was_held || !facts->is_holder;
}

/* The holder sends no trials while it serves routed clients: they show that the router works, and
 * the trials' socket would slow their packets. It does send until one has passed, as it can't renew
 * its router report before. */
bool router_test_is_due(const struct client_sources *clients, const struct vip *vip)
{
    struct facts facts;
    struct router_test *test;
    struct trial_way way;

    if (!follow(clients, vip, &facts) || is_resting(&facts)) {
        return false;
    }
    test = facts.test;
    if (facts.is_holder &&
        router_reports_cover(vip, test->protocol, test->port, clock_monotonic_us())) {
        note(vip, ROUTER_REPORTED);
    }
    return test->way.state == ROUTER_FAILS ||
           (router_way_is_due(test->way, facts.is_holder, ++test->n_turns) &&
            !(test->way.state == ROUTER_PASSES && test->has_passed_as_holder &&
              has_routed_client(&facts, test->protocol, test->port)) &&
            find_way(vip, &way));
}

bool router_test_is_failing(const struct vip *vip)
{
    const struct router_test *test = vip->notes->router_test;

    return test != NULL && (test->way.state == ROUTER_SUSPECT ||
                            (test->way.state == ROUTER_FAILS && !test->is_harmless));
}

bool router_test_begin(const struct client_sources *clients, const struct vip *vip,
                       struct trial_port *ret_port, struct trial_way *ret_way)
{
    struct facts facts;

    if (!follow(clients, vip, &facts) || is_resting(&facts)) {
        return false;
    }
    if (!find_way(vip, ret_way)) {
        note(vip, ROUTER_TRIALS_VOID);
        return false;
    }
    facts.test->is_open = true;
    *ret_port = facts.port;
    return true;
}

void router_test_end(const struct client_sources *clients, const struct vip *vip,
                     const struct trial_result *result)
{
    struct facts facts;
    struct router_test *test;
    struct trial_way way;
    struct trial_pace pace;

    if (!follow(clients, vip, &facts) || !facts.test->is_open) {
        return; /* The record has changed meanwhile. */
    }
    test = facts.test;
    test->is_open = false;
    if (result == NULL || !find_way(vip, &way)) {
        note(vip, ROUTER_TRIALS_VOID);
        return;
    }
    pace = trial_plan_get_pace(vip, &facts.port);
    test->was_held = facts.is_holder;
    if (trial_outcome_fails(result->outcome, false)) {
        test->due_us = clock_monotonic_us() + trial_pace_retry_ms(pace, test->n_failures++) * 1000;
        take_failure(&facts, &way.router);
    } else {
        test->due_us = clock_monotonic_us() + trial_pace_pause_ms(pace) * 1000;
        test->n_failures = 0;
        note(vip, ROUTER_TRIAL_PASSED);
    }
}

bool router_test_report(const struct client_sources *clients, const struct vip *vip)
{
    const uint64_t now_us = clock_monotonic_us();
    struct facts facts;
    const bool passes = vip->notes->router_test != NULL && follow(clients, vip, &facts) &&
                        facts.test->way.state == ROUTER_PASSES && facts.test->has_passed_as_holder;
    const struct interface *front;
    struct frame frame;

    router_reports_follow_record(vip);
    if (passes && router_reports_expect_clients(vip, now_us) &&
        (at_any_port(&facts, has_routed_client) || at_any_port(&facts, had_routed_client) ||
         (facts.port.protocol == IPPROTO_UDP &&
          had_routed_client(&facts, IPPROTO_UDP, facts.port.number)))) {
        router_reports_renew(vip, facts.port.protocol, facts.port.number, now_us);
    }
    frame = router_reports_make(vip, now_us);
    front = frame.minutes == 0 ? NULL : host_path_get_front(vip);
    if (front == NULL || !front->is_ethernet || vip->is_bgp) {
        return passes;
    }
    link_send_report(vip->vips->link, front->index, &frame);
    return true;
}
