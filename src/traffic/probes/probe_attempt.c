#include "traffic/probes/probe_attempt.h"

#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "traffic/probes/exchange.h"
#include "traffic/probes/probe_connection.h"
#include "traffic/probes/probe_hosts.h"
#include "traffic/probes/probe_timing.h"
#include "traffic/probes/probe_udp.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#define CONTROL_MS      500
#define LATENESS_MAX_MS 250 /* If a timer is later, this process has stalled: the probe is void. */

#define NEIGHBOUR_LOOK_MS 400
#define NEIGHBOUR_WAIT_MS 1200 /* By then the kernel has repeated an unanswered ARP request. */

#define PROBES_PER_LOOKUP 16 /* One in so many probes looks up if the target is on this node. */

_Static_assert(sizeof(struct probe_key) == sizeof(struct probe_target) + sizeof(struct ip) +
                                               sizeof(uint32_t) + sizeof(void *),
               "A key has no padding");

struct probe_datagrams {
    struct udp_probe *probe;
    struct udp_probe *control; /* NULL if PROBE is itself sent from the node's own address. */
    struct probe_host *host;
};

struct probe_attempt {
    uv_timer_t timer;
    struct probe_subject *subject;
    bool explains;
    uint64_t started_ms;
    uint64_t due_ms; /* When the current wait ends. */

    /* The results of the probe and of its control. Both begin as PROBE_PENDING. */
    struct probe_result result;
    struct probe_result control;
    bool has_control;
    bool was_established;
    bool takes_own_address; /* Direct return: the probe now goes to the target's own address. */
    bool takes_detour;      /* The probe now goes to the container behind a published port. */
    bool has_pinged;

    struct probe_connection *connection; /* The probe's connection, and later the control's. */
    uint64_t connection_started_ms;
    bool is_overdue; /* The time is up, but the TLS thread may yet decrypt a timely answer. */
};

static void set_timer(struct probe_attempt *attempt, uv_timer_cb callback, uint64_t delay_ms)
{
    attempt->due_ms = uv_now(attempt->timer.loop) + delay_ms;
    uv_timer_start(&attempt->timer, callback, delay_ms, 0);
}

void probe_attempt_stop(struct probe_subject *subject)
{
    struct probe_attempt *attempt = subject->attempt;

    if (attempt == NULL) {
        return;
    }
    if (attempt->connection != NULL) {
        probe_connection_close(attempt->connection);
    }
    if (subject->datagrams != NULL) {
        udp_probe_stop(subject->datagrams->probe);
        udp_probe_stop(subject->datagrams->control);
    }
    uv_close((uv_handle_t *)&attempt->timer, free_on_close);
    subject->attempt = NULL;
}

/* True: this node has a NAT rule for the target's own address. False also on an error. */
static bool has_detour(const struct probe_subject *subject)
{
    struct error error = ERROR_INIT;
    bool is_found = false;

    return detours_find(&subject->tools->detours, (uint8_t)subject->key.protocol,
                        &subject->key.target, &is_found, &error) == ERROR_NONE &&
           is_found;
}

static bool is_published(struct probe_subject *subject)
{
    struct probe_tools *tools = subject->tools;

    if (subject->n_skipped_lookups == 0 && probe_tools_open_route_lookup(tools) &&
        route_lookup_find(tools->route_lookup, &subject->key.target.address).kind == HOP_LOCAL) {
        return has_detour(subject);
    }
    subject->n_skipped_lookups = (uint8_t)((subject->n_skipped_lookups + 1) % PROBES_PER_LOOKUP);
    return false;
}

/* True: the NAT rule for the target's address (detours.h) matters to clients, too. A floating
 * address's service is probed at the node's own address, but clients use the floating one. So there
 * the rule matters only if it also covers the node's other addresses. */
static bool concerns_clients(const struct probe_subject *subject)
{
    struct error error = ERROR_INIT;
    bool is_found = false;

    return !subject->key.settings->is_floating ||
           (detours_find_further(&subject->tools->detours, (uint8_t)subject->key.protocol,
                                 &subject->key.target, &is_found, &error) == ERROR_NONE &&
            is_found);
}

static bool needs_detour(const struct probe_attempt *attempt)
{
    struct probe_subject *subject = attempt->subject;

    return attempt->result.decision == PROBE_PASSED && !attempt->takes_detour &&
           !subject->key.is_direct && !exchange_needs_response(subject->key.settings) &&
           is_published(subject) && concerns_clients(subject);
}

/* Returns why a probe of direct return has failed, or CAUSE_NONE. If the listen address refuses and
 * the backend's own address passes, the server listens only at the latter. If the listen address
 * fails otherwise and the own address passes or refuses, the backend lacks the listen address. */
static enum probe_cause explain_direct(const struct probe_attempt *attempt)
{
    const struct probe_result *control = &attempt->control;

    if (attempt->result.errno_value == ECONNREFUSED) {
        return control->decision == PROBE_PASSED ? CAUSE_SERVER : CAUSE_NONE;
    }
    return control->decision == PROBE_PASSED || control->errno_value == ECONNREFUSED ? CAUSE_ADDRESS
                                                                                     : CAUSE_NONE;
}

static enum probe_cause explain(const struct probe_attempt *attempt)
{
    if (attempt->subject->key.is_direct) {
        return explain_direct(attempt);
    }
    if (attempt->control.decision == PROBE_PASSED) {
        return CAUSE_SOURCE;
    }
    return attempt->explains && !attempt->was_established && has_detour(attempt->subject)
               ? CAUSE_DETOUR
               : CAUSE_NONE;
}

/* True: the probe has failed, and the cause is still to be found. False if the server has another
 * role, such as replica, or has sent an error: a full server could pass a control by chance. */
static bool lacks_explanation(const struct probe_attempt *attempt)
{
    const struct probe_result *result = &attempt->result;

    return result->decision == PROBE_FAILED && !attempt->takes_detour &&
           !probe_cause_has_advice(result->cause) && result->cause != CAUSE_ERROR &&
           !probe_cause_is_role(result->cause, attempt->subject->key.settings);
}

static void on_end(uv_timer_t *timer)
{
    struct probe_attempt *attempt = timer->data;
    struct probe_subject *subject = attempt->subject;
    struct probe_result result = attempt->result;

    if (lacks_explanation(attempt)) {
        enum probe_cause cause = explain(attempt);

        result.cause = cause != CAUSE_NONE ? cause : result.cause;
    }
    result.port = subject->key.settings->port;
    probe_attempt_stop(subject);
    subject->done(subject, &result);
}

/* Ends the attempt from a timer, because the callback DONE may free what the caller still uses. */
static void end_soon(struct probe_attempt *attempt)
{
    set_timer(attempt, on_end, 0);
}

static bool needs_control(const struct probe_attempt *attempt)
{
    const struct probe_result *result = &attempt->result;
    bool may_lack_listen = attempt->subject->key.is_direct && !attempt->was_established &&
                           !attempt->takes_own_address && result->errno_value != EHOSTUNREACH;

    return lacks_explanation(attempt) && attempt->explains &&
           (attempt->subject->sender != NULL || may_lack_listen) &&
           attempt->control.decision == PROBE_PENDING;
}

/* True: a probe of direct return must be repeated at the target's own address, because the listen
 * address refused healthcheck.port. That is no fault, as clients don't connect to that port. */
static bool needs_own_address(const struct probe_attempt *attempt)
{
    const struct probe_key *key = &attempt->subject->key;

    return key->is_direct && key->settings->port != 0 && !attempt->takes_own_address &&
           attempt->result.errno_value == ECONNREFUSED;
}

static void start_connection(struct probe_attempt *attempt, const struct probe_source *source,
                             const struct check_settings *settings, uint32_t limit_ms);

/* NOLINTNEXTLINE(misc-no-recursion): a probe is repeated at the target's own address only once. */
static void start_probe(struct probe_attempt *attempt)
{
    const struct probe_subject *subject = attempt->subject;

    start_connection(attempt, subject->sender == NULL ? NULL : &subject->sender->source,
                     subject->key.settings, probe_connect_ms(subject->key.settings));
}

/* NOLINTNEXTLINE(misc-no-recursion): a probe takes the detour only once. */
static void start_detour(struct probe_attempt *attempt)
{
    static const struct check_settings awaits_error = {.type = CHECK_UDP,
                                                       .texts[CHECK_EXPECT] = ""};
    const struct probe_key *key = &attempt->subject->key;

    attempt->takes_detour = true;
    attempt->has_control = false;
    if (key->protocol == IPPROTO_TCP) {
        start_connection(attempt, NULL, key->settings, probe_connect_ms(key->settings));
    } else {
        start_connection(attempt, NULL, &awaits_error, CONTROL_MS);
    }
}

static void end_connection(struct probe_attempt *attempt, struct probe_result result)
{
    static const struct check_settings only_connects = {.type = CHECK_TCP};
    const struct probe_subject *subject = attempt->subject;
    bool is_tcp = subject->key.protocol == IPPROTO_TCP;
    bool is_established = false;

    if (attempt->connection != NULL) {
        uint64_t ms = uv_now(attempt->timer.loop) - attempt->connection_started_ms;

        ms -= MIN(ms, probe_connection_own_ms(attempt->connection));
        result.waited_ms = (uint32_t)MIN(ms, UINT32_MAX);
        is_established = probe_connection_is_established(attempt->connection);
        if (is_established && !result.is_timeout) {
            probe_tools_drain(subject->tools, attempt->connection);
        } else {
            probe_connection_close(attempt->connection);
        }
        attempt->connection = NULL;
    }
    if (result.decision != PROBE_VOID && is_tcp) {
        probe_hosts_note_tcp(subject->tools->hosts, &subject->key.target,
                             is_established || result.decision == PROBE_PASSED ||
                                 result.errno_value == ECONNREFUSED);
    }
    *(attempt->has_control ? &attempt->control : &attempt->result) = result;
    attempt->was_established |= is_established;
    if (needs_own_address(attempt)) {
        attempt->takes_own_address = true;
        start_probe(attempt);
    } else if (needs_detour(attempt)) {
        start_detour(attempt);
    } else if (needs_control(attempt)) {
        /* If the probe couldn't connect, the control only tests connecting, too. With a request, a
         * slow response could fail it, and hide that only the listen address doesn't work. */
        attempt->has_control = true;
        start_connection(attempt, NULL,
                         is_established || !is_tcp ? subject->key.settings : &only_connects,
                         CONTROL_MS);
    } else {
        end_soon(attempt);
    }
}

/* Sends and receives. True: the connection has ended, and the attempt may have begun another. */
static bool advance_connection(struct probe_attempt *attempt)
{
    struct probe_subject *subject = attempt->subject;
    bool was_established = probe_connection_is_established(attempt->connection);
    struct probe_result result = probe_connection_advance(attempt->connection);

    if (subject->key.protocol == IPPROTO_TCP && !was_established &&
        (result.decision == PROBE_PASSED || probe_connection_is_established(attempt->connection))) {
        connect_time_add(&subject->connect_time,
                         uv_now(attempt->timer.loop) - attempt->connection_started_ms);
    }
    if (result.decision == PROBE_PENDING) {
        return false;
    }
    if (probe_connection_conclude(attempt->connection, &result)) {
        probe_connection_close(attempt->connection);
        attempt->connection = NULL;
        start_probe(attempt);
    } else {
        end_connection(attempt, result);
    }
    return true;
}

static void time_out(struct probe_attempt *attempt)
{
    struct probe_result result = probe_connection_time_out(attempt->connection);

    result.is_timeout = true;
    end_connection(attempt, result);
}

static void on_connection_ready(void *data)
{
    struct probe_attempt *attempt = data;

    if (!advance_connection(attempt) && attempt->is_overdue) {
        time_out(attempt);
    }
}

bool probe_attempt_has_ended(struct probe_subject *subject)
{
    struct probe_attempt *attempt = subject->attempt;

    if (attempt->connection != NULL) {
        advance_connection(attempt);
    }
    return attempt->connection == NULL;
}

uint64_t probe_attempt_own_ms(const struct probe_subject *subject)
{
    const struct probe_connection *connection = subject->attempt->connection;

    return connection == NULL ? 0 : probe_connection_own_ms(connection);
}

/* Returns the connection's deadline. The time that TLS takes on this node doesn't count against it. */
static uint64_t connection_end_ms(const struct probe_attempt *attempt)
{
    const struct check_settings *settings = attempt->subject->key.settings;
    uint32_t limit_ms = probe_connection_is_established(attempt->connection)
                            ? settings->timeout_ms
                            : probe_connect_ms(settings);

    return attempt->connection_started_ms + (attempt->has_control ? CONTROL_MS : limit_ms) +
           probe_connection_own_ms(attempt->connection);
}

static void on_connection_timeout(uv_timer_t *timer)
{
    struct probe_attempt *attempt = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    uint64_t end_ms;

    if (advance_connection(attempt)) { /* First read an answer that has arrived in time. */
        return;
    }
    end_ms = connection_end_ms(attempt);
    if (attempt->subject->datagrams != NULL) { /* A UDP probe passes, as no ICMP error has come. */
        end_soon(attempt);
    } else if (now_ms < end_ms) {
        set_timer(attempt, on_connection_timeout, end_ms - now_ms);
    } else if (now_ms > attempt->due_ms + LATENESS_MAX_MS) {
        end_connection(attempt, (struct probe_result){.decision = PROBE_VOID,
                                                      .text = "This process was too slow"});
    } else if (probe_connection_is_busy(attempt->connection)) {
        attempt->is_overdue = true;
    } else {
        time_out(attempt);
    }
}

/* Fails a connecting probe early if the target's host no longer answers ARP or neighbour discovery.
 * Otherwise a dead host would get the long timeout of a slow one: the kernel trusts an old ARP
 * reply for up to 45 s, and reports no ARP failure to a probe from the listen address. If the
 * kernel's neighbour table can't be read, the probe waits for its timeout. */
static void on_neighbour_look(uv_timer_t *timer)
{
    struct probe_attempt *attempt = timer->data;
    struct probe_tools *tools = attempt->subject->tools;
    const struct ip *address = &attempt->subject->key.target.address;
    uint64_t now_ms = uv_now(timer->loop);
    uint64_t waited_ms = now_ms - attempt->connection_started_ms;
    uint64_t end_ms;

    if (advance_connection(attempt)) {
        return;
    }
    end_ms = connection_end_ms(attempt);
    if (probe_connection_is_established(attempt->connection) ||
        now_ms + NEIGHBOUR_LOOK_MS >= end_ms || now_ms > attempt->due_ms + LATENESS_MAX_MS ||
        !probe_tools_open_route_lookup(tools)) {
        set_timer(attempt, on_connection_timeout, end_ms > now_ms ? end_ms - now_ms : 0);
        return;
    }
    route_lookup_refresh(tools->route_lookup);
    if (waited_ms >= NEIGHBOUR_WAIT_MS &&
        route_lookup_lacks_neighbour(tools->route_lookup, address)) {
        end_connection(attempt, probe_result_of_errno(EHOSTUNREACH));
    } else if (waited_ms >= NEIGHBOUR_WAIT_MS ||
               route_lookup_recheck_neighbour(tools->route_lookup, address)) {
        set_timer(attempt, on_neighbour_look, NEIGHBOUR_LOOK_MS);
    } else {
        set_timer(attempt, on_connection_timeout, end_ms - now_ms);
    }
}

/* False: the TLS thread can't be started. */
static bool prepare_tls(struct probe_tools *tools, struct probe_connection_options *options)
{
    const char *ca = options->settings->texts[CHECK_TLS_CA];

    if (tools->tls_thread == NULL) {
        tools->tls_thread = tls_thread_start(tools->loop);
    }
    options->tls_thread = tools->tls_thread;
    options->trust = ca == NULL ? NULL : probe_settings_trust(ca);
    return options->tls_thread != NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): no control follows a control. */
static void start_connection(struct probe_attempt *attempt, const struct probe_source *source,
                             const struct check_settings *settings, uint32_t limit_ms)
{
    struct probe_subject *subject = attempt->subject;
    bool resumes = !attempt->has_control &&
                   probe_queues_interval_ms(&subject->tools->queues, settings) < TLS_RESUMPTION_MS;
    bool is_direct = subject->key.is_direct && !attempt->has_control && !attempt->takes_own_address;
    struct probe_connection_options options = {
        .loop = subject->tools->loop,
        .target = subject->key.target,
        .protocol = (uint8_t)subject->key.protocol,
        .source = source,
        .streams = is_direct ? &subject->tools->streams : NULL,
        .listen = subject->key.listen,
        .settings = settings,
        .ticket = resumes ? &subject->ticket : NULL,
        .takes_detour = attempt->takes_detour,
        .on_ready = on_connection_ready,
        .data = attempt,
    };
    struct probe_result result =
        settings->type == CHECK_HTTPS && !prepare_tls(subject->tools, &options)
            ? probe_result_of_errno(ENOMEM)
            : probe_connection_start(&options, &attempt->connection);

    attempt->connection_started_ms = uv_now(options.loop);
    attempt->is_overdue = false;
    if (!resumes && !attempt->has_control) {
        tls_ticket_close(&subject->ticket); /* The ticket would expire before the next probe. */
    }
    if (result.decision != PROBE_PENDING) {
        end_connection(attempt, result);
    } else if (probe_timing_has_short_defaults(settings) && !attempt->has_control) {
        set_timer(attempt, on_neighbour_look, NEIGHBOUR_LOOK_MS);
    } else {
        set_timer(attempt, on_connection_timeout, limit_ms);
    }
}

/* Returns how long a UDP probe waits for a reply before the ping and the control are sent, too. */
static uint32_t head_start_ms(const struct probe_key *key)
{
    return MIN(probe_timing_silence_ms(key->settings) / 2, CONTROL_MS);
}

static void start_udp_control(struct probe_attempt *attempt)
{
    struct udp_probe *control = attempt->subject->datagrams->control;

    if (control != NULL && !attempt->has_control) {
        attempt->has_control = true;
        udp_probe_start(control);
    }
}

static void on_silence(uv_timer_t *timer)
{
    struct probe_attempt *attempt = timer->data;
    const struct probe_subject *subject = attempt->subject;
    /* If ARP for the target fails, only the control gets an error, since it comes from the node's
     * own address. Such an error may have arrived after an earlier attempt; use it now. */
    int late_errno = attempt->control.decision == PROBE_PENDING
                         ? udp_probe_take_late_error(subject->datagrams->control)
                         : 0;

    if (attempt->control.decision == PROBE_PASSED) {
        attempt->result = (struct probe_result){
            .decision = PROBE_FAILED, .cause = CAUSE_TIMEOUT, .text = "No answer"};
    } else if (attempt->control.decision == PROBE_FAILED) {
        attempt->result = attempt->control;
    } else if (late_errno != 0) {
        attempt->result = probe_result_of_errno(late_errno);
    } else if (attempt->has_pinged &&
               probe_host_is_dead(subject->datagrams->host, attempt->started_ms,
                                  subject->expects_answer)) {
        attempt->result = (struct probe_result){
            .decision = PROBE_FAILED, .cause = CAUSE_DEAD_HOST, .text = "The host doesn't answer"};
    }
    if (needs_detour(attempt)) {
        start_detour(attempt);
    } else {
        on_end(timer);
    }
}

static void on_unanswered(uv_timer_t *timer)
{
    struct probe_attempt *attempt = timer->data;
    const struct probe_subject *subject = attempt->subject;

    /* If the ping can't be sent, a missing echo reply must not fail the probe in on_silence(). */
    attempt->has_pinged = probe_host_ping(subject->datagrams->host, attempt->started_ms) == 0;
    attempt->due_ms = uv_now(timer->loop) + head_start_ms(&subject->key);
    start_udp_control(attempt);
}

static void on_udp_result(void *data, const struct probe_result *result)
{
    struct probe_subject *subject = data;
    struct probe_attempt *attempt = subject->attempt;

    attempt->result = *result;
    if (result->is_silent) {
        uint64_t now_ms = uv_now(attempt->timer.loop);

        if (uv_is_active((uv_handle_t *)&attempt->timer)) {
            on_unanswered(&attempt->timer);
        }
        set_timer(attempt, on_silence, attempt->due_ms > now_ms ? attempt->due_ms - now_ms : 0);
    } else if (needs_control(attempt)) {
        start_udp_control(attempt);
        set_timer(attempt, on_end, CONTROL_MS);
    } else {
        subject->expects_answer |= result->decision == PROBE_PASSED;
        end_soon(attempt);
    }
}

static void on_udp_control(void *data, const struct probe_result *result)
{
    struct probe_attempt *attempt = ((struct probe_subject *)data)->attempt;

    if (!result->is_silent) {
        attempt->control = *result;
    }
    if (attempt->result.decision == PROBE_FAILED) {
        end_soon(attempt);
    }
}

void probe_attempt_start(struct probe_subject *subject, bool explains)
{
    struct probe_attempt *attempt = xcalloc(1, sizeof *attempt);
    const struct probe_key *key = &subject->key;
    uv_loop_t *loop = subject->tools->loop;

    assert(subject->attempt == NULL);
    uv_update_time(loop);
    uv_timer_init(loop, &attempt->timer);
    attempt->timer.data = attempt;
    attempt->subject = subject;
    attempt->explains = explains;
    attempt->started_ms = uv_now(loop);
    subject->attempt = attempt;
    if (subject->datagrams != NULL) {
        udp_probe_start(subject->datagrams->probe);
        set_timer(attempt, on_unanswered, head_start_ms(key));
    } else {
        start_probe(attempt);
    }
}

uint64_t probe_subject_source_age_ms(const struct probe_subject *subject)
{
    return uv_now(subject->tools->loop) - subject->sender->since_ms;
}

static void add_datagrams(struct probe_subject *subject)
{
    struct probe_datagrams *datagrams = xcalloc(1, sizeof *datagrams);
    const struct probe_target *target = &subject->key.target;
    const char *payload = subject->key.settings->texts[CHECK_SEND];
    struct probe_tools *tools = subject->tools;

    subject->datagrams = datagrams;
    datagrams->host = probe_hosts_take(tools->hosts, &target->address);
    datagrams->probe =
        udp_probe_new(subject->sender == NULL ? tools->udp : subject->sender->udp, target, payload,
                      probe_timing_silence_ms(subject->key.settings), on_udp_result, subject);
    if (subject->sender != NULL) {
        datagrams->control = udp_probe_new(tools->udp, target, payload, 2 * PROBE_SILENCE_MAX_MS,
                                           on_udp_control, subject);
    }
}

void probe_key_init(struct probe_key *key, struct probe_tools *tools,
                    const struct probe_target *target, uint8_t protocol, const struct ip *listen,
                    bool is_direct, const struct check_settings *settings)
{
    struct check_settings resolved = *settings;

    key->target = *target;
    key->target.port = settings->port != 0 ? settings->port : target->port;
    key->protocol = check_settings_resolve(&resolved, protocol);
    /* With direct return, a UDP probe goes to the target's own address. A backend may answer UDP
     * from any of its addresses, so a probe of the listen address would prove nothing. */
    key->is_direct = is_direct && key->protocol == IPPROTO_TCP;
    key->listen = listen == NULL || is_direct != key->is_direct ? (struct ip){0} : *listen;
    key->settings = probe_settings_take(&tools->settings, &resolved);
}

bool probe_subject_connects(const struct probe_subject *subject)
{
    return subject->key.protocol == IPPROTO_TCP || exchange_needs_response(subject->key.settings);
}

void probe_subject_init(struct probe_subject *subject, struct probe_tools *tools)
{
    bool has_source = subject->key.listen.family != 0 && !subject->key.is_direct;

    subject->tools = tools;
    if (subject->key.is_direct) {
        streams_take(&tools->streams);
    }
    subject->sender = has_source ? probe_tools_take_sender(tools, &subject->key.listen) : NULL;
    if (!probe_subject_connects(subject)) {
        add_datagrams(subject);
    }
}

void probe_subject_close(struct probe_subject *subject)
{
    struct probe_datagrams *datagrams = subject->datagrams;

    probe_attempt_stop(subject);
    if (datagrams != NULL) {
        udp_probe_free(datagrams->probe);
        udp_probe_free(datagrams->control);
        probe_host_release(datagrams->host);
        free(datagrams);
    }
    if (subject->key.is_direct) {
        streams_release(&subject->tools->streams);
    }
    tls_ticket_close(&subject->ticket);
    probe_tools_release_sender(subject->tools, subject->sender);
    probe_settings_release(&subject->tools->settings, subject->key.settings);
}
