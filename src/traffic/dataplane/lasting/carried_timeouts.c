#include "traffic/dataplane/lasting/carried_timeouts.h"

#include <assert.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <sys/param.h>

#define SECOND_MS UINT64_C(1000)

/* Two readings of one expiry differ by less: the kernel rounds down, and a lookup takes time. */
#define EXPIRY_ERROR_MS 1500
#define EXPIRY_ERROR_S  2

/* An extension allows for a check that is this late. */
#define LATE_S 30

/* For a flow without a state in timeouts.h, such as GRE to a forward's default target. */
#define OTHER_FIRST_S 600

static_assert(sizeof(struct carried_timeout) <= 16, "Each followed flow has one");

/* A flow with its timeouts. */
struct subject {
    const struct timeouts *timeouts;
    const struct service *service;
    const struct flow *flow;
    enum timeout_state state;
    uint32_t host_s;
    uint32_t wanted_s; /* The record's timeout. */
    struct timeout_list possible;
};

/* Returns TIMEOUTS_N_STATES for a flow that is neither TCP nor UDP. */
static enum timeout_state find_state(const struct flow *flow)
{
    static const enum timeout_state tcp_states[] = {
        [TCP_CONNTRACK_NONE] = TIMEOUT_SYN_SENT,
        [TCP_CONNTRACK_SYN_SENT] = TIMEOUT_SYN_SENT,
        [TCP_CONNTRACK_SYN_RECV] = TIMEOUT_SYN_RECV,
        [TCP_CONNTRACK_ESTABLISHED] = TIMEOUT_ESTABLISHED,
        [TCP_CONNTRACK_FIN_WAIT] = TIMEOUT_FIN_WAIT,
        [TCP_CONNTRACK_CLOSE_WAIT] = TIMEOUT_CLOSE_WAIT,
        [TCP_CONNTRACK_LAST_ACK] = TIMEOUT_LAST_ACK,
        [TCP_CONNTRACK_TIME_WAIT] = TIMEOUT_TIME_WAIT,
        [TCP_CONNTRACK_CLOSE] = TIMEOUT_CLOSE};

    if (flow->protocol == IPPROTO_UDP) {
        return flow->is_assured && !flow->is_unanswered ? TIMEOUT_REPLIED : TIMEOUT_UNREPLIED;
    }
    if (flow->protocol != IPPROTO_TCP) {
        return TIMEOUTS_N_STATES;
    }
    return flow->tcp_state <= TCP_CONNTRACK_CLOSE ? tcp_states[flow->tcp_state] : TIMEOUT_SYN_SENT;
}

/* Returns the longest possible timeout up to MAX_S, or 0. */
static uint32_t find_up_to(const struct timeout_list *possible, uint32_t max_s)
{
    uint32_t found_s = 0;

    for (size_t i = 0; i < possible->n; i++) {
        if (possible->times_s[i] <= max_s) {
            found_s = MAX(found_s, possible->times_s[i]);
        }
    }
    return found_s;
}

/* Returns the shortest possible timeout from MIN_S on, or MIN_S if there is none. */
static uint32_t find_from(const struct timeout_list *possible, uint32_t min_s)
{
    uint32_t found_s = UINT32_MAX;

    for (size_t i = 0; i < possible->n; i++) {
        if (possible->times_s[i] >= min_s) {
            found_s = MIN(found_s, possible->times_s[i]);
        }
    }
    return found_s == UINT32_MAX ? min_s : found_s;
}

/* Notes that a packet may have given the flow TIMEOUT_S, of which LEFT_S remain. */
static void note_packet(struct carried_timeout *known, uint32_t timeout_s, uint32_t left_s,
                        uint64_t now_ms)
{
    const uint64_t latest_ms = now_ms + SECOND_MS; /* LEFT_S is rounded down. */

    if (timeout_s >= left_s && (timeout_s - left_s) * SECOND_MS < latest_ms) {
        known->packet_ms = MAX(known->packet_ms, latest_ms - (timeout_s - left_s) * SECOND_MS);
    }
}

/* Brings KNOWN up to date. Of the packets that would explain the expiry, it assumes the latest. */
static void observe(struct carried_timeout *known, const struct subject *s, uint64_t now_ms)
{
    const uint32_t left_s = s->flow->left_s;
    const uint32_t expiry_ms = (uint32_t)(now_ms + left_s * SECOND_MS);
    const int32_t shift_ms = (int32_t)(expiry_ms - known->expiry_ms);

    if (known->packet_ms == 0 || s->flow->is_offloaded) {
        note_packet(known, left_s, left_s, now_ms);
    } else if (known->state != s->state || shift_ms > EXPIRY_ERROR_MS ||
               shift_ms < -EXPIRY_ERROR_MS) {
        /* An object with a time below both needs no care: the kernel would end the flow sooner. */
        const uint32_t min_s = MAX(left_s, MIN(s->wanted_s, s->host_s));

        note_packet(known, find_from(&s->possible, min_s), left_s, now_ms);
    } else if (shift_ms > 0) {
        /* The shift is either rounding, or a packet just after the last one. */
        known->packet_ms += (uint64_t)shift_ms;
    } else {
        return;
    }
    known->expiry_ms = expiry_ms;
    known->state = (uint8_t)s->state;
}

/* A later packet with a shorter timeout can give a flow the expiry that it had before. */
static void doubt_expiry(struct carried_timeout *known, const struct subject *s, uint64_t now_ms)
{
    note_packet(known, s->host_s, s->flow->left_s, now_ms);
    if (s->flow->protocol == IPPROTO_TCP) {
        note_packet(known, s->timeouts->host_s[TIMEOUT_RETRANS], s->flow->left_s, now_ms);
        note_packet(known, s->timeouts->host_s[TIMEOUT_UNACK], s->flow->left_s, now_ms);
    }
}

/* Returns the time within which a flow must be checked after any packet, which may also take the
 * flow to a later state. UINT32_MAX: the kernel needs no help in those states. */
static uint32_t find_interval(const struct subject *s)
{
    const enum timeout_state last =
        s->flow->protocol == IPPROTO_TCP ? TIMEOUT_CLOSE_WAIT : TIMEOUT_REPLIED;
    uint32_t interval_s = UINT32_MAX;

    for (enum timeout_state state = s->state; state <= last; state++) {
        const uint32_t host_s = s->timeouts->host_s[state];
        const uint32_t wanted_s = timeouts_of_port(s->timeouts, s->service, s->flow->port, state);

        if (wanted_s > host_s) {
            interval_s = MIN(interval_s, host_s - host_s / 4);
        } else if (wanted_s < host_s) {
            interval_s = MIN(interval_s, wanted_s + 1);
        }
    }
    if (s->wanted_s < s->host_s) {
        /* Look before the host's timeout has run down to a time that an object could have. */
        const uint32_t gap_s = s->host_s - find_up_to(&s->possible, s->host_s - 1);

        interval_s = MIN(interval_s, MAX(gap_s, EXPIRY_ERROR_S) - EXPIRY_ERROR_S);
    }
    return interval_s;
}

/* Returns the first time from LEFT_S on that doesn't run down to a possible timeout before the
 * next check. So no packet can leave the expiry unchanged. */
static uint32_t avoid_timeouts(const struct subject *s, uint32_t left_s, uint32_t check_in_s)
{
    for (;;) {
        const uint32_t near_s = find_up_to(&s->possible, left_s + EXPIRY_ERROR_S);

        if (near_s == 0 || left_s >= near_s + check_in_s + LATE_S) {
            return left_s;
        }
        left_s = near_s + check_in_s + LATE_S;
    }
}

/* Returns the timeout that lets the flow last for REST_S, or 0 if it has such a timeout. */
static uint32_t extend(struct carried_timeout *known, const struct subject *s, uint32_t rest_s,
                       uint32_t check_in_s, uint64_t now_ms)
{
    uint32_t left_s = s->flow->left_s;

    if (left_s >= rest_s && avoid_timeouts(s, left_s, check_in_s) == left_s) {
        return 0;
    }
    left_s = avoid_timeouts(s, rest_s + EXPIRY_ERROR_S, check_in_s);
    known->expiry_ms = (uint32_t)(now_ms + left_s * SECOND_MS);
    return left_s;
}

struct carried_verdict carried_timeout_check(struct carried_timeout *known,
                                             const struct timeouts *timeouts,
                                             const struct service *service, const struct flow *flow,
                                             uint64_t now_ms)
{
    struct subject s = {
        .timeouts = timeouts, .service = service, .flow = flow, .state = find_state(flow)};
    struct carried_verdict verdict = {.check_in_s = flow->left_s + 1};
    uint64_t end_ms;
    uint32_t rest_s;

    if (s.state == TIMEOUTS_N_STATES) {
        return verdict;
    }
    s.host_s = timeouts->host_s[s.state];
    s.wanted_s = timeouts_of_port(timeouts, service, flow->port, s.state);
    s.possible = timeouts_list_possible(timeouts, s.state);
    observe(known, &s, now_ms);
    if (s.wanted_s == s.host_s) {
        verdict.check_in_s = MAX(MIN(verdict.check_in_s, find_interval(&s)), 1);
        return verdict;
    }
    if (s.wanted_s < s.host_s) {
        doubt_expiry(known, &s, now_ms);
    }
    end_ms = known->packet_ms + s.wanted_s * SECOND_MS;
    if (now_ms >= end_ms) {
        return (struct carried_verdict){.has_expired = true, .check_in_s = 1};
    }
    rest_s = (uint32_t)howmany(end_ms - now_ms, SECOND_MS);
    verdict.check_in_s = MAX(MIN(rest_s, find_interval(&s)), 1);
    if (flow->is_offloaded) {
        /* Packets may pass unseen until the next check. */
        *known = (struct carried_timeout){0};
    } else if (s.wanted_s > s.host_s) {
        verdict.new_left_s = extend(known, &s, rest_s, verdict.check_in_s, now_ms);
    } else {
        verdict.check_in_s = MIN(verdict.check_in_s, flow->left_s + 1);
    }
    return verdict;
}

uint32_t carried_timeout_first_s(const struct timeouts *timeouts, const struct service *service,
                                 const struct flow *flow)
{
    const enum timeout_state state = find_state(flow);

    return state == TIMEOUTS_N_STATES
               ? OTHER_FIRST_S
               : MAX(timeouts_of_port(timeouts, service, flow->port, state), 1);
}
