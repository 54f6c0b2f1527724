#include "traffic/flows/timeouts.h"

#include "base/crc32.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* A Linux backend keeps a connection in TIME_WAIT for 60 s, and its timer may be late. Until then
 * it refuses most SYNs from that source port, so the flow must keep the port from other clients. */
#define TIME_WAIT_S 63

/* The timeout of DNS flows: just over the 5 s that resolvers wait for an answer. The state
 * `unreplied` gets it too, as the kernel uses that timeout for any flow in its first 2 s. */
#define DNS_S 6

enum state {
    STATE_SYN_SENT,
    STATE_SYN_RECV,
    STATE_ESTABLISHED,
    STATE_FIN_WAIT,
    STATE_CLOSE_WAIT,
    STATE_LAST_ACK,
    STATE_TIME_WAIT,
    STATE_CLOSE,
    STATE_RETRANS,
    STATE_UNACK,
    STATE_UNREPLIED, /* This state and the next belong to UDP. */
    STATE_REPLIED,
};

static_assert(STATE_REPLIED + 1 == TIMEOUTS_N_STATES, "each state has a time");

static const struct {
    const char *name;   /* The state's name in nft's syntax. */
    const char *sysctl; /* The sysctl's name after "nf_conntrack_". */
    uint32_t default_s;
} states[TIMEOUTS_N_STATES] = {
    [STATE_SYN_SENT] = {"syn_sent", "tcp_timeout_syn_sent", 120},
    [STATE_SYN_RECV] = {"syn_recv", "tcp_timeout_syn_recv", 60},
    [STATE_ESTABLISHED] = {"established", "tcp_timeout_established", 432000},
    [STATE_FIN_WAIT] = {"fin_wait", "tcp_timeout_fin_wait", 120},
    [STATE_CLOSE_WAIT] = {"close_wait", "tcp_timeout_close_wait", 60},
    [STATE_LAST_ACK] = {"last_ack", "tcp_timeout_last_ack", 30},
    [STATE_TIME_WAIT] = {"time_wait", "tcp_timeout_time_wait", 120},
    [STATE_CLOSE] = {"close", "tcp_timeout_close", 10},
    [STATE_RETRANS] = {"retrans", "tcp_timeout_max_retrans", 300},
    [STATE_UNACK] = {"unack", "tcp_timeout_unacknowledged", 300},
    [STATE_UNREPLIED] = {"unreplied", "udp_timeout", 30},
    [STATE_REPLIED] = {"replied", "udp_timeout_stream", 120},
};

enum kind { KIND_TCP, KIND_DNS, KIND_UDP };

static const char *const kind_names[] = {"tcp", "dns", "udp"};

/* One `ct timeout` object. Only the states from FIRST to LAST apply to its protocol. */
struct policy {
    enum kind kind;
    uint32_t idle_s; /* The idle timeout. 0: the host's timeouts apply. */
    enum state first;
    enum state last;
    uint32_t times_s[TIMEOUTS_N_STATES];
};

struct object_name {
    char text[32];
};

bool timeouts_read_host(struct timeouts *timeouts)
{
    bool has_changed = false;

    for (size_t i = 0; i < TIMEOUTS_N_STATES; i++) {
        long value = sysctl_read("netfilter/nf_conntrack_%s", states[i].sysctl);
        uint32_t time_s = value < 0 ? states[i].default_s : (uint32_t)value;

        has_changed |= time_s != timeouts->host_s[i];
        timeouts->host_s[i] = time_s;
    }
    return has_changed;
}

bool timeouts_add_idle(struct timeouts *timeouts, uint32_t idle_s)
{
    bool *has_idle = &timeouts->has_idle[idle_timeout_index(idle_s)];
    bool is_new = !*has_idle;

    *has_idle = true;
    return is_new;
}

static void shorten(struct policy *policy, enum state state, uint32_t max_s)
{
    policy->times_s[state] = MIN(policy->times_s[state], max_s);
}

/* Applies the idle timeout to POLICY. It only shortens UDP's state `unreplied`, so that a long
 * timeout that is meant for TCP doesn't make single UDP exchanges hold source ports.
 *
 * UDP's state `replied` gets one second more if the timeout equals the default. nft omits default
 * times from a listing, so the policy would be listed as empty, which nft can't load again. */
static void apply_idle(struct policy *policy)
{
    const uint32_t idle_s = policy->idle_s;

    policy->times_s[STATE_ESTABLISHED] = idle_s;
    shorten(policy, STATE_FIN_WAIT, idle_s);
    shorten(policy, STATE_CLOSE_WAIT, idle_s);
    shorten(policy, STATE_UNREPLIED, idle_s);
    policy->times_s[STATE_REPLIED] = idle_s + (idle_s == states[STATE_REPLIED].default_s);
}

static struct policy make_policy(const struct timeouts *timeouts, enum kind kind, uint32_t idle_s)
{
    struct policy policy = {.kind = kind,
                            .idle_s = idle_s,
                            .first = kind == KIND_TCP ? STATE_SYN_SENT : STATE_UNREPLIED,
                            .last = kind == KIND_TCP ? STATE_UNACK : STATE_REPLIED};

    memcpy(policy.times_s, timeouts->host_s, sizeof policy.times_s);
    shorten(&policy, STATE_TIME_WAIT, TIME_WAIT_S);
    if (kind == KIND_DNS) {
        shorten(&policy, STATE_UNREPLIED, DNS_S);
        shorten(&policy, STATE_REPLIED, DNS_S);
    }
    if (idle_s != 0) {
        apply_idle(&policy);
    }
    return policy;
}

static struct object_name get_name(struct policy policy)
{
    size_t size = (policy.last - policy.first + 1) * sizeof *policy.times_s;
    struct object_name name;

    snprintf(name.text, sizeof name.text, "%s_%" PRIu32 "_%08" PRIx32, kind_names[policy.kind],
             policy.idle_s, crc32_add(0, &policy.times_s[policy.first], size));
    return name;
}

static bool is_listed(const char *names, const char *name)
{
    for (const char *at = names; at != NULL && (at = strstr(at, name)) != NULL; at++) {
        if ((at == names || at[-1] == ' ') && at[strlen(name)] == ' ') {
            return true;
        }
    }
    return false;
}

static void append_if_new(struct buffer *values, const char *existing, struct policy policy)
{
    const struct object_name name = get_name(policy);

    if (is_listed(existing, name.text)) {
        return;
    }
    buffer_printf(values, "%s %s ", name.text, policy.kind == KIND_TCP ? "tcp" : "udp");
    for (enum state state = policy.first; state <= policy.last; state++) {
        buffer_printf(values, "%s:%" PRIu32 "%c", states[state].name, policy.times_s[state],
                      state == policy.last ? ' ' : ',');
    }
}

void timeouts_define(const struct timeouts *timeouts, const char *existing, struct buffer *values)
{
    const struct policy tcp = make_policy(timeouts, KIND_TCP, 0);
    const struct policy dns = make_policy(timeouts, KIND_DNS, 0);

    rule_text_define(values, "new_timeout_objects", "");
    append_if_new(values, existing, tcp);
    append_if_new(values, existing, dns);
    for (size_t i = 0; i < N_IDLE_TIMEOUTS; i++) {
        if (timeouts->has_idle[i]) {
            append_if_new(values, existing, make_policy(timeouts, KIND_TCP, idle_timeouts_s[i]));
            append_if_new(values, existing, make_policy(timeouts, KIND_UDP, idle_timeouts_s[i]));
        }
    }
    rule_text_define(values, "tcp_object", get_name(tcp).text);
    rule_text_define(values, "dns_object", get_name(dns).text);
    rule_text_define(values, "idle_objects", "");
    for (size_t i = 0; i < N_IDLE_TIMEOUTS; i++) {
        if (timeouts->has_idle[i]) {
            buffer_printf(values, "%" PRIu32 " %s %s ", idle_timeouts_s[i],
                          get_name(make_policy(timeouts, KIND_TCP, idle_timeouts_s[i])).text,
                          get_name(make_policy(timeouts, KIND_UDP, idle_timeouts_s[i])).text);
        }
    }
}
