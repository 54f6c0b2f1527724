#include "traffic/clients/trace.h"

#include "base/clock.h"
#include "traffic/clients/transfers.h"
#include "traffic/health/waiting_targets.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/sets.h"
#include "traffic/net/trial_mark.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <net/if.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#define SET_SIZE 65536

/* The kernel passes over a whole set to free its expired elements, by default once a second. */
#define COLLECTION_MS (TRACE_MEMORY_MS / 2)

static const char *const stage_names[TRACE_STAGES] = {"arrived",  "astray",    "unrouted",
                                                      "admitted", "denied",    "passed",
                                                      "answered", "delivered", "refused"};

// clang-format off

#define GOTO_FOR_REFUSAL(CHAIN)                                                                    \
    "    tcp flags & rst == rst goto " CHAIN "\n"                                                  \
    "    icmp type destination-unreachable icmp code != frag-needed goto " CHAIN "\n"              \
    "    icmpv6 type destination-unreachable goto " CHAIN "\n"

/* The last segment of a handshake may also have data, FIN or RST, and no bare ACK need follow. Tracking has
 * assured the flow by then, so that segment can't be told from later ones. */
#define IS_ACK "tcp flags & (syn | ack) == ack"

/* The conntrack label of a load balancer's TCP connection whose client has ended the handshake, and which
 * transfers.h doesn't follow, or no longer. Its segments skip the lookups of served.h and transfers.h. Both
 * would fail: only the SYN-ACK of a flow that isn't assured fills the first set, and only a hit there fills the
 * second. A client's SYN skips nothing, because of reconnects.h.
 *
 * These rules begin their chains. Other flows get no label, since the rules for floating addresses also note
 * the SYN-ACKs of assured flows. */
#define IS_OPEN "ct status & (assured | dnat) == assured | dnat"

static const char label_rules[] =
    "chain trace_tracked {\n"
    "    ct label " TRACE_LABEL " tcp flags & syn == 0 accept\n"
    "}\n"

    "chain trace_exit {\n"
    "    ct label " TRACE_LABEL " accept\n"
    "}\n"

    "chain trace_end {\n"
    "    " IS_OPEN " ip daddr @held_ip " TRACE_SET_LABEL " accept\n"
    "    " IS_OPEN " ip6 daddr @held_ip6 " TRACE_SET_LABEL " accept\n"
    "}\n";

/* nft wants a chain's hook where it first names the chain. */
static const char hooks[] =
    "chain trace_entry { type filter hook prerouting priority -390; policy accept; }\n"
    "chain trace_tracked { type filter hook prerouting priority -199; policy accept; }\n"
    "chain trace_exit { type filter hook postrouting priority 1000; policy accept; }\n"
    "chain trace_input { type filter hook input priority 1000; policy accept; }\n"
    "chain trace_end {\n}\n";

/* The rules before tracking come first, so that they see what the table `raw` drops. UDP has no
 * first packet that could be told there. The others come last, or next to tracking.
 *
 * A flow is assured after TCP's handshake, and after two seconds of UDP in both directions. The
 * node's own clients are left out, because they take another way. They only get the second try.
 * So do the tries of other members, which must move no address. */
static const char chains[] =
    "chain trace_entry {\n"
    "    tcp flags & (fin | syn | rst | ack) == syn goto trace_arrival\n"
    "}\n"

    "chain trace_tracked {\n"
    "    meta l4proto tcp ct direction original jump trace_segment\n"
    "    ct status assured accept\n"
    "    tcp flags & rst == rst jump replies_reset\n"
    "    th sport " TRIAL_PORTS_TEXT " jump trace_returned\n"
    "    ct status dnat ct direction reply goto trace_answer\n"
    "    meta l4proto udp ct status & confirmed == 0 goto trace_arrival\n"
    "}\n"

    "chain trace_segment {\n"
    "    " TRANSFERS_FROM_CLIENT("ip") " goto trace_followed\n"
    "    " TRANSFERS_FROM_CLIENT("ip6") " goto trace_followed\n"
    "    tcp flags & (syn | ack) != ack goto reconnects_request\n"
    "    jump served_request\n"
    "    goto trace_end\n"
    "}\n"

    "chain trace_followed {\n"
    "    jump transfers_request\n"
    "    " IS_ACK " goto served_request\n"
    "    goto reconnects_request\n"
    "}\n"

    /* A router has sent this node's try back, and the daemon has read it. The kernel would log a martian. */
    "chain trace_returned {\n"
    "    meta iiftype loopback return\n"
    "    fib saddr type != local return\n"
    "    ip id " TRIAL_MARK_TEXT " ip daddr @held_ip drop\n"
    "    ip id " TRIAL_MARK_TEXT " ip daddr @floating_hosts_ip drop\n"
    "    ip6 flowlabel " TRIAL_MARK_TEXT " ip6 daddr @held_ip6 drop\n"
    "    ip6 flowlabel " TRIAL_MARK_TEXT " ip6 daddr @floating_hosts_ip6 drop\n"
    "}\n"

    /* The set has names, because saved rules with an interface's index load only while that
     * interface exists. */
    "set trace_detours_ip { type ifname . ipv4_addr; flags dynamic, timeout; timeout 10s;"
    " size 256; }\n"

    /* Only IPv4 has rp_filter. Its usual client costs one lookup of a route. */
    "chain trace_arrival {\n"
    "    meta iiftype loopback accept\n"
    "    th sport " TRIAL_PORTS_TEXT " accept\n"
    "    jump replies_request\n"
    "    ip daddr @held_ip fib saddr . iif oif exists"
    " update @trace_arrived_ip { ip daddr . meta l4proto . th dport } accept\n"
    "    ip6 daddr @held_ip6 fib saddr oif exists"
    " update @trace_arrived_ip6 { ip6 daddr . meta l4proto . th dport } accept\n"
    "    ip daddr @held_ip update @trace_detours_ip { iifname . ip saddr }\n"
    "    ip daddr @held_ip fib saddr oif exists"
    " update @trace_arrived_ip { ip daddr . meta l4proto . th dport }"
    " update @trace_astray_ip { ip daddr . meta l4proto . th dport } accept\n"
    "    ip daddr @held_ip update @trace_unrouted_ip { ip daddr . meta l4proto . th dport }\n"
    "    ip6 daddr @held_ip6 update @trace_unrouted_ip6 { ip6 daddr . meta l4proto . th dport }\n"
    "}\n"

    "chain trace_answer {\n"
    "    tcp flags & (syn | ack) == syn | ack jump doubts_skip\n"
    "    tcp flags & (syn | ack) == syn | ack goto trace_answered\n"
    "    meta l4proto udp goto trace_answered\n"
    "}\n"

    "chain trace_exit {\n"
    "    ct direction reply " TRANSFERS_TO_CLIENT("ip") " jump transfers_reply\n"
    "    ct direction reply " TRANSFERS_TO_CLIENT("ip6") " jump transfers_reply\n"
    "    ct status & (assured | dnat) == dnat goto trace_leaving\n"
    "    ct state invalid,untracked jump transit_exit\n"
    "}\n"

    "chain trace_input {\n"
    "    ct status & (assured | dnat) == dnat goto trace_entering\n"
    "}\n"

    "chain trace_entering {\n"
    "    ct direction original goto trace_request\n"
    "    goto trace_own_reply\n"
    "}\n"

    "chain trace_leaving {\n"
    "    ct direction original goto trace_request\n"
    "    meta oiftype loopback goto trace_own_reply\n"
    "    tcp flags & (syn | ack) == syn | ack goto trace_acceptance\n"
    "    meta l4proto udp goto trace_delivered\n"
    GOTO_FOR_REFUSAL("trace_refusal")
    "}\n"

    "chain trace_request {\n"
    "    meta iiftype != loopback tcp flags & (syn | ack) == syn goto trace_opening\n"
    "    meta iiftype != loopback meta l4proto udp ct status & confirmed == 0 goto trace_passed\n"
    "    tcp flags & (syn | ack) == syn goto trace_own_opening\n"
    "}\n"

    "chain trace_opening {\n"
    "    jump doubts_skip\n"
    "    jump trace_passed\n"
    "    goto doubts_request\n"
    "}\n"

    /* A try isn't traced, so it must not let a client skip the traces. */
    "chain trace_acceptance {\n"
    "    tcp dport " TRIAL_PORTS_TEXT " goto doubts_answer_own\n"
    "    jump replies_syn_ack\n"
    "    jump doubts_skip\n"
    "    jump trace_delivered\n"
    "    goto doubts_answer\n"
    "}\n"

    "chain trace_refusal {\n"
    "    jump trace_refused\n"
    "    jump backends_refusal\n"
    "    goto doubts_refusal\n"
    "}\n"

    "chain trace_own_opening {\n"
    "    jump doubts_skip_own\n"
    "    goto doubts_request\n"
    "}\n"

    "chain trace_own_reply {\n"
    "    tcp flags & (syn | ack) == syn | ack jump doubts_skip_own\n"
    "    tcp flags & (syn | ack) == syn | ack goto doubts_answer_own\n"
    GOTO_FOR_REFUSAL("doubts_refusal")
    "}\n";

/* A UDP target whose answer has just left for a client is proven, as one of TCP is (waiting_targets.h). Its
 * flows skip the stages from TRACE_PASSED to TRACE_DELIVERED, and what served.h notes of its port. That answer
 * has noted all of it, and the first one after a tenth of a second does so again. Arrivals, refusals, the
 * answers to tries, and what replies.h notes of each client are never skipped. */
#define OF_UDP "    $ version # ct protocol udp "
#define WAY    "ct original $ daddr . ct original proto-dst . ct reply $ saddr . ct reply proto-src"

static const char proven_udp_rules[] =
    PROVEN_TARGETS_SET("proven_udp", "~ . inet_service")

    "chain trace_passed {\n"
    OF_UDP WAY " @proven_udp_$ return\n"
    "}\n"

    "chain trace_answered {\n"
    OF_UDP WAY " @proven_udp_$ return\n"
    "}\n"

    "chain trace_delivered {\n"
    OF_UDP "udp dport != " TRIAL_PORTS_TEXT " " WAY " @proven_udp_$ goto replies_client_datagram\n"
    OF_UDP "udp dport != " TRIAL_PORTS_TEXT " ct original $ daddr @held_$"
    " add @proven_udp_$ { " WAY " }\n"
    "}\n";

// clang-format on

/* These are appended to the chains above, so that they need no further hook. TCP is told by its flags
 * alone, because a firewall may exempt it from tracking. A flow that another program translates, as
 * for a container, takes the way of a load balancer's. */
static const char floating_chains[] =
    "chain trace_arrival {\n"
    "    ip daddr @floating_hosts_ip goto trace_floating_arrival\n"
    "    ip6 daddr @floating_hosts_ip6 goto trace_floating_arrival\n"
    "}\n"

    "chain trace_tracked {\n"
    "    ct state invalid,untracked " IS_ACK " goto served_request\n"
    "}\n"

    "chain trace_floating_arrival {\n"
    "    ip version 4 fib saddr . iif oif exists"
    " update @trace_arrived_ip { ip daddr . meta l4proto . th dport } accept\n"
    "    ip6 version 6 fib saddr oif exists"
    " update @trace_arrived_ip6 { ip6 daddr . meta l4proto . th dport } accept\n"
    "    ip version 4 update @trace_detours_ip { iifname . ip saddr }\n"
    "    ip version 4 fib saddr oif exists"
    " update @trace_arrived_ip { ip daddr . meta l4proto . th dport }"
    " update @trace_astray_ip { ip daddr . meta l4proto . th dport } accept\n"
    "    ip version 4 update @trace_unrouted_ip { ip daddr . meta l4proto . th dport }\n"
    "    ip6 version 6 update @trace_unrouted_ip6 { ip6 daddr . meta l4proto . th dport }\n"
    "}\n"

    "chain trace_input {\n"
    "    meta iiftype loopback accept\n"
    "    tcp flags & (syn | ack) == syn goto trace_floating_passed\n"
    "    meta l4proto udp ct status & confirmed == 0 goto trace_floating_passed\n"
    "}\n"

    "chain trace_floating_acceptance {\n"
    "    jump replies_syn_ack\n"
    "    goto trace_floating_delivered\n"
    "}\n"

    "chain trace_exit {\n"
    "    meta oiftype loopback accept\n"
    "    tcp flags & (syn | ack) == syn | ack goto trace_floating_acceptance\n"
    "    tcp flags & rst == rst goto trace_floating_refused\n"
    "    meta l4proto udp ct status & assured == 0 ct direction reply"
    " goto trace_floating_delivered\n"
    "}\n";

static const struct family {
    int number;
    const char *protocol;
    const char *name;
} families[] = {{4, "ip", "ipv4"}, {6, "ip6", "ipv6"}};

#define N_FAMILIES (sizeof(families) / sizeof(families[0]))

struct reader {
    uint64_t since_us;
    struct buffer *traces;
    struct trace pattern; /* With the family and the stage. */
    size_t n_elements;
};

/* Writes a rule for the flows of PROTOCOL whose listen address is in SET.
 *
 * nft 1.0.6 knows the type of a flow's port only behind tests of the family and the protocol. It
 * doesn't list `meta nfproto`, and so couldn't load its own listing. */
static void write_rule(struct buffer *text, const char *stage, const struct family *family,
                       const char *protocol, const char *set, bool names_target)
{
    const char *ip = family->protocol;

    buffer_printf(text,
                  "    %s version %d ct protocol %s ct original %s daddr @%s_%s update @trace_%s_%s"
                  " { ct original %s daddr . ct protocol . ct original proto-dst . ct %s %s %s }"
                  " return\n",
                  ip, family->number, protocol, ip, set, ip, stage, ip, ip,
                  names_target ? "reply" : "original", ip, names_target ? "saddr" : "daddr");
}

static void skip_tries(struct buffer *text, const struct family *family, const char *protocol)
{
    buffer_printf(text,
                  "    %s version %d ct protocol %s ct original proto-src " TRIAL_PORTS_TEXT
                  " return\n",
                  family->protocol, family->number, protocol);
}

/* The kernel's time for listing a set grows with the square of its size. So the TCP targets that quick
 * probes judge share one element, which has the listen address in the place of the target. */
static void write_stage(struct buffer *text, enum trace_stage number)
{
    const char *stage = stage_names[number];

    buffer_printf(text, "chain trace_%s {\n", stage);
    if (number == TRACE_DELIVERED) {
        buffer_append_string(text, "    ip saddr @held_ip jump served_answer\n"
                                   "    ip6 saddr @held_ip6 jump served_answer\n");
    }
    for (size_t i = 0; i < N_FAMILIES; i++) {
        skip_tries(text, &families[i], "tcp");
        skip_tries(text, &families[i], "udp");
    }
    for (size_t i = 0; i < N_FAMILIES; i++) {
        write_rule(text, stage, &families[i], "tcp", "unchecked", true);
        write_rule(text, stage, &families[i], "tcp", "held", false);
        write_rule(text, stage, &families[i], "udp", "held", true);
    }
    buffer_append_string(text, "}\n");
}

/* As for an arrival, the node's own clients and other protocols are left out. */
static void write_verdict(struct buffer *text, const char *stage)
{
    for (size_t i = 0; i < N_FAMILIES; i++) {
        const char *ip = families[i].protocol;

        buffer_printf(
            text,
            "chain trace_%s_%s {\n"
            "    meta iiftype != loopback meta l4proto { tcp, udp } th sport != " TRIAL_PORTS_TEXT
            " update @trace_%s_%s { %s daddr . meta l4proto . th dport }\n"
            "}\n",
            stage, ip, stage, ip, ip);
    }
}

/* For a request that another program has translated. */
static void write_translated_rule(struct buffer *text, const struct family *family,
                                  const char *protocol)
{
    const char *ip = family->protocol;
    char key[80];

    snprintf(key, sizeof(key), "ct original %s daddr . ct protocol . ct original proto-dst", ip);
    buffer_printf(text,
                  "    %s version %d ct protocol %s ct original %s daddr @floating_hosts_%s"
                  " update @trace_passed_%s { %s . ct original %s daddr } accept\n",
                  ip, family->number, protocol, ip, ip, ip, key, ip);
}

static void write_floating_stage(struct buffer *text, enum trace_stage stage)
{
    const char *name = stage_names[stage];
    char end = stage == TRACE_PASSED ? 'd' : 's';

    buffer_printf(text, "chain trace_floating_%s {\n", name);
    if (stage == TRACE_DELIVERED) {
        buffer_append_string(text, "    ip saddr @floating_hosts_ip jump served_answer\n"
                                   "    ip6 saddr @floating_hosts_ip6 jump served_answer\n");
    }
    buffer_printf(text, "    th %cport " TRIAL_PORTS_TEXT " return\n",
                  stage == TRACE_PASSED ? 's' : 'd');
    for (size_t i = 0; i < N_FAMILIES; i++) {
        const char *ip = families[i].protocol;
        char key[80];

        snprintf(key, sizeof(key), "%s %caddr . meta l4proto . th %cport", ip, end, end);
        buffer_printf(
            text,
            "    %s %caddr @floating_hosts_%s update @trace_%s_%s { %s . %s %caddr } accept\n", ip,
            end, ip, name, ip, key, ip, end);
        if (stage == TRACE_PASSED) {
            write_translated_rule(text, &families[i], "tcp");
            write_translated_rule(text, &families[i], "udp");
        }
    }
    buffer_printf(text, "}\nchain trace_%s {\n    goto trace_floating_%s\n}\n", name, name);
}

static bool has_set(enum trace_stage stage, const struct family *family)
{
    return stage != TRACE_ASTRAY || family->number == 4;
}

void trace_write_rules(struct buffer *text, bool has_floating, bool has_labels)
{
    buffer_append_string(text, hooks);
    if (has_labels) {
        buffer_append_string(text, label_rules);
    }
    rule_text_expand(text, &rule_families[0], proven_udp_rules);
    rule_text_expand(text, &rule_families[1], proven_udp_rules);
    for (enum trace_stage stage = 0; stage < TRACE_STAGES; stage++) {
        for (size_t i = 0; i < N_FAMILIES && has_set(stage, &families[i]); i++) {
            buffer_printf(text, "set trace_%s_%s { type %s_addr . inet_proto . inet_service",
                          stage_names[stage], families[i].protocol, families[i].name);
            if (stage >= TRACE_PASSED) {
                buffer_printf(text, " . %s_addr", families[i].name);
            }
            buffer_printf(text,
                          "; flags dynamic, timeout; timeout %dms; gc-interval %dms; size %d; }\n",
                          TRACE_MEMORY_MS, COLLECTION_MS, SET_SIZE);
        }
        if (stage >= TRACE_PASSED) {
            write_stage(text, stage);
        } else if (stage >= TRACE_ADMITTED) {
            write_verdict(text, stage_names[stage]);
        }
    }
    buffer_append_string(text, chains);
    if (has_floating) {
        write_floating_stage(text, TRACE_PASSED);
        write_floating_stage(text, TRACE_DELIVERED);
        write_floating_stage(text, TRACE_REFUSED);
        buffer_append_string(text, floating_chains);
    }
}

static void read_elements(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    struct reader *reader = data;
    struct trace trace = reader->pattern;
    size_t size = trace.address.family == 4 ? 4 : 16;
    size_t target_size = trace.stage >= TRACE_PASSED ? size : 0;
    uint64_t passed_ms = (clock_monotonic_us() - reader->since_us) / 1000;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *left = nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION);
        const struct nlattr *key =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);

        reader->n_elements++;
        /* Each field of a key is padded to four bytes. */
        if (left != NULL && key != NULL &&
            mnl_attr_get_payload_len(key) == size + 8 + target_size &&
            be64toh(mnl_attr_get_u64(left)) + passed_ms >= TRACE_MEMORY_MS) {
            const uint8_t *bytes = mnl_attr_get_payload(key);

            memcpy(trace.address.bytes, bytes, size);
            trace.protocol = bytes[size];
            trace.port = (uint16_t)(bytes[size + 4] << 8 | bytes[size + 5]);
            trace.target = (struct ip){0};
            if (target_size > 0 && memcmp(bytes + size + 8, bytes, size) != 0) {
                trace.target.family = trace.address.family;
                memcpy(trace.target.bytes, bytes + size + 8, size);
            }
            buffer_append(reader->traces, &trace, sizeof(trace));
        }
    }
}

static int read_set(struct mnl_socket *socket, struct reader *reader, const struct family *family,
                    enum trace_stage stage, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM, NFPROTO_INET, NLM_F_DUMP);
    char name[32];

    snprintf(name, sizeof(name), "trace_%s_%s", stage_names[stage], family->protocol);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, name);
    reader->pattern = (struct trace){.address.family = family->number, .stage = (uint8_t)stage};
    reader->n_elements = 0;
    return nfnetlink_request(socket, request, read_elements, reader, error);
}

/* The stages are read in a packet's order. So a packet that was noted for one is in time for the
 * next. Expired elements take room for a while, and aren't listed: hence half of the size. */
static int read_family(struct mnl_socket *socket, struct reader *reader,
                       const struct family *family, struct error *error)
{
    size_t size_before = reader->traces->size;
    size_t n_so_far = 0;
    int code = ERROR_NONE;

    for (enum trace_stage stage = 0; stage < TRACE_STAGES && code == ERROR_NONE; stage++) {
        if (has_set(stage, family)) {
            code = read_set(socket, reader, family, stage, error);
            n_so_far += reader->n_elements;
        }
        if (reader->n_elements >= SET_SIZE / 2 || (stage == TRACE_UNROUTED && n_so_far == 0)) {
            reader->traces->size = size_before;
            break;
        }
    }
    return code;
}

int trace_read(uint64_t since_us, struct buffer *traces, struct error *error)
{
    struct reader reader = {.since_us = since_us, .traces = traces};
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    for (size_t i = 0; i < N_FAMILIES && code == ERROR_NONE; i++) {
        code = read_family(socket, &reader, &families[i], error);
    }
    nfnetlink_close(socket);
    return code == ERROR_NONE && buffer_failed(traces) ? error_no_memory(error) : code;
}

struct asymmetric_reader {
    void (*visit)(void *data, const char *entry, const struct ip *client);
    void *data;
};

static void read_asymmetric(void *data, const struct raw_element *element)
{
    const struct asymmetric_reader *reader = data;
    struct ip client = {.family = 4};
    char entry[IF_NAMESIZE];

    if (element->key_size == sizeof entry + 4) {
        memcpy(entry, element->key, sizeof entry);
        entry[sizeof entry - 1] = '\0';
        memcpy(client.bytes, element->key + sizeof entry, 4);
        reader->visit(reader->data, entry, &client);
    }
}

int trace_read_asymmetric(struct mnl_socket *socket,
                          void (*visit)(void *data, const char *entry, const struct ip *client),
                          void *data, struct error *error)
{
    return sets_read_raw(socket, false, "trace_detours", read_asymmetric,
                         &(struct asymmetric_reader){visit, data}, error);
}
