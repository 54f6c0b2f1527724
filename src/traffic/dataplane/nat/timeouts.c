#include "traffic/dataplane/nat/timeouts.h"

#include "base/crc32.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/port_reuse.h"
#include "traffic/dataplane/netlink/rule_text.h"
#include "traffic/net/sysctl.h"

#include <inttypes.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* The timeout of DNS flows: just over the 5 s that resolvers wait for an answer. The state
 * `unreplied` gets it too, as the kernel uses that timeout for any flow in its first 2 s. */
#define DNS_S 6

#define DNS_PORT 53

static const struct {
    const char *name;   /* The state's name in nft's syntax. */
    const char *sysctl; /* The sysctl's name after "nf_conntrack_". */
    uint32_t default_s;
} states[TIMEOUTS_N_STATES] = {
    [TIMEOUT_SYN_SENT] = {"syn_sent", "tcp_timeout_syn_sent", 120},
    [TIMEOUT_SYN_RECV] = {"syn_recv", "tcp_timeout_syn_recv", 60},
    [TIMEOUT_ESTABLISHED] = {"established", "tcp_timeout_established", 432000},
    [TIMEOUT_FIN_WAIT] = {"fin_wait", "tcp_timeout_fin_wait", 120},
    [TIMEOUT_CLOSE_WAIT] = {"close_wait", "tcp_timeout_close_wait", 60},
    [TIMEOUT_LAST_ACK] = {"last_ack", "tcp_timeout_last_ack", 30},
    [TIMEOUT_TIME_WAIT] = {"time_wait", "tcp_timeout_time_wait", 120},
    [TIMEOUT_CLOSE] = {"close", "tcp_timeout_close", 10},
    [TIMEOUT_RETRANS] = {"retrans", "tcp_timeout_max_retrans", 300},
    [TIMEOUT_UNACK] = {"unack", "tcp_timeout_unacknowledged", 300},
    [TIMEOUT_UNREPLIED] = {"unreplied", "udp_timeout", 30},
    [TIMEOUT_REPLIED] = {"replied", "udp_timeout_stream", 120},
};

/* KIND_SHORT is for TCP whose port is reused, KIND_UDP for an idle timeout, and KIND_SESSION for
 * traffic.udp_timeout. */
enum kind { KIND_TCP, KIND_SHORT, KIND_DNS, KIND_UDP, KIND_SESSION };

static const char *const kind_names[] = {"tcp", "short", "dns", "udp", "session"};

/* One `ct timeout` object. Only the states from FIRST to LAST apply to its protocol. */
struct policy {
    enum kind kind;
    uint32_t idle_s; /* The key's rounded value. 0: the host's timeouts apply. */
    enum timeout_state first;
    enum timeout_state last;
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

/* Rounds up the value of a key, which is 0 if the key is unset. */
static uint32_t round_key(uint32_t key_s)
{
    return key_s == 0 ? 0 : idle_timeout_round(key_s);
}

/* Sets the flag for KEY_S in HAS_TIME, unless the key is unset. True: the flag is new. */
static bool add_time(bool *has_time, uint32_t key_s)
{
    if (key_s == 0 || has_time[idle_timeout_index(key_s)]) {
        return false;
    }
    has_time[idle_timeout_index(key_s)] = true;
    return true;
}

bool timeouts_add_service(struct timeouts *timeouts, const struct service *service)
{
    bool is_new = add_time(timeouts->has_idle, service->idle_timeout_s);

    is_new |= add_time(timeouts->has_session, service->udp_timeout_s);
    for (size_t i = 0; i < service->n_ports; i++) {
        is_new |= add_time(timeouts->has_session, service->ports[i].udp_timeout_s);
    }
    return is_new;
}

static void add_element(const struct service *service, enum set_id set, uint16_t port,
                        uint32_t key_s, struct elements *out)
{
    elements_add(out, &(struct element){.address = service->address,
                                        .set = (uint8_t)set,
                                        .port = port,
                                        .classid = round_key(key_s)});
}

void timeouts_add_elements(const struct service *service, struct elements *out)
{
    bool has_key = service->idle_timeout_s != 0 || service->udp_timeout_s != 0;

    /* A range has an element for each port. After DNAT, the rules could look up a block of ports
     * only with a mask, and nft 1.0.6 can't load its own listing of that. */
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (uint32_t n = port->first; port->udp_timeout_s != 0 && n <= port->last; n++) {
            add_element(service, SET_UDP_PORT_TIMEOUTS, (uint16_t)n, port->udp_timeout_s, out);
            has_key = true;
        }
    }
    if (service->udp_timeout_s != 0) {
        add_element(service, SET_UDP_TIMEOUTS, 0, service->udp_timeout_s, out);
    }
    if (has_key) {
        add_element(service, SET_IDLE_TIMEOUTS, 0, service->idle_timeout_s, out);
    }
}

static void shorten(struct policy *policy, enum timeout_state state, uint32_t max_s)
{
    policy->times_s[state] = MIN(policy->times_s[state], max_s);
}

/* Applies the idle timeout to POLICY. It only shortens UDP's state `unreplied`, so that a long
 * timeout that is meant for TCP doesn't make single UDP exchanges hold source ports. */
static void apply_idle(struct policy *policy)
{
    const uint32_t idle_s = policy->idle_s;

    policy->times_s[TIMEOUT_ESTABLISHED] = idle_s;
    policy->times_s[TIMEOUT_FIN_WAIT] = idle_s;
    policy->times_s[TIMEOUT_CLOSE_WAIT] = idle_s;
    shorten(policy, TIMEOUT_UNREPLIED, idle_s);
    policy->times_s[TIMEOUT_REPLIED] = idle_s;
}

static struct policy make_policy(const struct timeouts *timeouts, enum kind kind, uint32_t idle_s)
{
    const bool is_tcp = kind == KIND_TCP || kind == KIND_SHORT;
    struct policy policy = {.kind = kind,
                            .idle_s = idle_s,
                            .first = is_tcp ? TIMEOUT_SYN_SENT : TIMEOUT_UNREPLIED,
                            .last = is_tcp ? TIMEOUT_UNACK : TIMEOUT_REPLIED};

    memcpy(policy.times_s, timeouts->host_s, sizeof policy.times_s);
    shorten(&policy, TIMEOUT_TIME_WAIT, TIMEOUTS_TIME_WAIT_S);
    if (kind == KIND_SHORT) {
        shorten(&policy, TIMEOUT_TIME_WAIT, PORT_REUSE_WAIT_S);
        shorten(&policy, TIMEOUT_CLOSE, PORT_REUSE_WAIT_S);
    }
    if (kind == KIND_DNS) {
        shorten(&policy, TIMEOUT_UNREPLIED, DNS_S);
        shorten(&policy, TIMEOUT_REPLIED, DNS_S);
    }
    if (idle_s != 0) {
        apply_idle(&policy);
    }
    if (kind == KIND_SESSION) {
        policy.times_s[TIMEOUT_UNREPLIED] = idle_s;
    }
    return policy;
}

/* Returns the object for an idle timeout and UDP. The state `replied` gets one second more if the
 * timeout equals the default. nft omits default times from a listing, so the policy would be listed
 * as empty, which nft can't load again. */
static struct policy make_idle_udp(const struct timeouts *timeouts, uint32_t idle_s)
{
    struct policy policy = make_policy(timeouts, KIND_UDP, idle_s);

    policy.times_s[TIMEOUT_REPLIED] += idle_s == states[TIMEOUT_REPLIED].default_s;
    return policy;
}

uint32_t timeouts_of_port(const struct timeouts *timeouts, const struct service *service,
                          uint16_t port, enum timeout_state state)
{
    const uint32_t idle_s = round_key(service->idle_timeout_s);
    const struct service_port *own;
    uint32_t udp_s;

    if (state < TIMEOUT_UNREPLIED) {
        return make_policy(timeouts, KIND_TCP, idle_s).times_s[state];
    }
    own = service_find_port(service, IPPROTO_UDP, port);
    udp_s = own != NULL && own->udp_timeout_s != 0 ? own->udp_timeout_s : service->udp_timeout_s;
    if (udp_s != 0) {
        return make_policy(timeouts, KIND_SESSION, round_key(udp_s)).times_s[state];
    }
    return make_policy(timeouts, port == DNS_PORT && idle_s == 0 ? KIND_DNS : KIND_UDP, idle_s)
        .times_s[state];
}

struct timeout_list timeouts_list_possible(const struct timeouts *timeouts,
                                           enum timeout_state state)
{
    struct timeout_list list = {.n = N_IDLE_TIMEOUTS};

    memcpy(list.times_s, idle_timeouts_s, N_IDLE_TIMEOUTS * sizeof *list.times_s);
    list.times_s[list.n++] = timeouts->host_s[state];
    if (state >= TIMEOUT_UNREPLIED) {
        list.times_s[list.n++] = DNS_S;
        list.times_s[list.n++] = states[TIMEOUT_REPLIED].default_s + 1;
    } else {
        list.times_s[list.n++] = timeouts->host_s[TIMEOUT_RETRANS];
        list.times_s[list.n++] = timeouts->host_s[TIMEOUT_UNACK];
    }
    if (state == TIMEOUT_TIME_WAIT) {
        list.times_s[list.n++] = TIMEOUTS_TIME_WAIT_S;
    }
    return list;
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
    buffer_printf(values, "%s %s ", name.text, policy.first == TIMEOUT_SYN_SENT ? "tcp" : "udp");
    for (enum timeout_state state = policy.first; state <= policy.last; state++) {
        buffer_printf(values, "%s:%" PRIu32 "%c", states[state].name, policy.times_s[state],
                      state == policy.last ? ' ' : ',');
    }
}

void timeouts_define(const struct timeouts *timeouts, const char *existing, struct buffer *values)
{
    const struct policy tcp = make_policy(timeouts, KIND_TCP, 0);
    const struct policy short_tcp = make_policy(timeouts, KIND_SHORT, 0);
    const struct policy dns = make_policy(timeouts, KIND_DNS, 0);
    bool has_keys = false;

    rule_text_define(values, "new_timeout_objects", "");
    append_if_new(values, existing, tcp);
    append_if_new(values, existing, short_tcp);
    append_if_new(values, existing, dns);
    for (size_t i = 0; i < N_IDLE_TIMEOUTS; i++) {
        if (timeouts->has_idle[i]) {
            append_if_new(values, existing, make_policy(timeouts, KIND_TCP, idle_timeouts_s[i]));
            append_if_new(values, existing, make_policy(timeouts, KIND_SHORT, idle_timeouts_s[i]));
            append_if_new(values, existing, make_idle_udp(timeouts, idle_timeouts_s[i]));
        }
        if (timeouts->has_session[i]) {
            append_if_new(values, existing,
                          make_policy(timeouts, KIND_SESSION, idle_timeouts_s[i]));
        }
        has_keys |= timeouts->has_idle[i] || timeouts->has_session[i];
    }
    rule_text_define(values, "has_timeout_keys", has_keys ? "true" : "");
    rule_text_define(values, "tcp_object", get_name(tcp).text);
    rule_text_define(values, "short_object", get_name(short_tcp).text);
    rule_text_define(values, "dns_object", get_name(dns).text);
    rule_text_define(values, "idle_objects", "");
    for (size_t i = 0; i < N_IDLE_TIMEOUTS; i++) {
        if (timeouts->has_idle[i]) {
            buffer_printf(values, "%" PRIu32 " %s %s %s ", idle_timeouts_s[i],
                          get_name(make_policy(timeouts, KIND_TCP, idle_timeouts_s[i])).text,
                          get_name(make_idle_udp(timeouts, idle_timeouts_s[i])).text,
                          get_name(make_policy(timeouts, KIND_SHORT, idle_timeouts_s[i])).text);
        }
    }
    rule_text_define(values, "session_objects", "");
    for (size_t i = 0; i < N_IDLE_TIMEOUTS; i++) {
        if (timeouts->has_session[i]) {
            buffer_printf(values, "%" PRIu32 " %s ", idle_timeouts_s[i],
                          get_name(make_policy(timeouts, KIND_SESSION, idle_timeouts_s[i])).text);
        }
    }
}

bool timeouts_is_reuse_too_early(const struct flow *flow, uint32_t age_s)
{
    return flow->tcp_state == TCP_CONNTRACK_TIME_WAIT && flow->left_s <= PORT_REUSE_WAIT_S &&
           (flow->has_unacknowledged ||
            (flow->is_closed_by_target && age_s + TIMEOUTS_TIME_WAIT_S >= PORT_ORDER_S));
}
