#include "traffic/kernel/ruleset.h"

#include "traffic/balance/affinity_rules.h"
#include "traffic/direct/barriers.h"
#include "traffic/direct/direct_rules.h"
#include "traffic/health/waiting_targets.h"
#include "traffic/floating/mute.h"
#include "traffic/kernel/nat.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/host/own_forwarding.h"
#include "traffic/balance/connection_events.h"
#include "traffic/flows/reconnects.h"
#include "traffic/clients/replies.h"
#include "traffic/sources/port_ranges.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/clients/served.h"
#include "traffic/kernel/sets.h"
#include "traffic/balance/slots.h"
#include "traffic/sources/source_slots.h"
#include "traffic/failover/syn_pause.h"
#include "traffic/direct/too_big.h"
#include "traffic/clients/trace.h"
#include "traffic/clients/transfers.h"
#include "traffic/direct/transit.h"
#include "traffic/net/export_routes.h"
#include "traffic/net/trial_mark.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <nftables/libnftables.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ADD_TABLE    "add table inet " RULESET_TABLE "\n"
#define FLUSH_TABLE  ADD_TABLE "flush table inet " RULESET_TABLE "\n"
#define DELETE_TABLE ADD_TABLE "delete table inet " RULESET_TABLE "\n"

#define ADD_DIRECT    "add table netdev " RULESET_TABLE "\n"
#define FLUSH_DIRECT  ADD_DIRECT "flush table netdev " RULESET_TABLE "\n"
#define DELETE_DIRECT ADD_DIRECT "delete table netdev " RULESET_TABLE "\n"

#define FLUSH_ARP "add table arp " RULESET_TABLE "\nflush table arp " RULESET_TABLE "\n"

/* libnftables reads the sets of all tables before it loads or deletes one, and 1.0.6 crashes on those
 * that nft 1.1 has made. If the last command lists a set, it reads only that set and its table. */
#define READ_ONLY_OWN(FAMILY) "list set " FAMILY " " RULESET_TABLE " " RULESET_ALIVE_SET "\n"

#define TO_LENT "snat ip6 to ct original ip6 daddr map @lent_sources_ip6"

#define SEND_BUFFER_SIZE (1 << 20)

#define APART_ZONE "27746" /* "lb" */

struct ruleset {
    struct nft_ctx *context;
    bool has_log;    /* See transfers_write_rules(). */
    bool has_labels; /* See trace_write_rules(). */
};

/* The packet's priority carries the pool from one lookup to the next. Marks aren't used, because
 * firewalls and policy routing have their own meanings for them. The high byte of the port is
 * a raw expression, because nft lists a mask in a form that it can't load again.
 *
 * Only a SYN opens a flow. Otherwise a client could continue another's orphaned connection. */
static const char translate_rules[] =
    "    meta priority & ffff:0 == " DIRECT_RULES_LOCAL " accept\n"
    "    tcp flags & (fin | syn | rst | ack) != syn accept\n"
    "    meta priority set $ daddr . meta l4proto . th dport map @ports_$ goto pick_$\n"
    "    meta priority set $ daddr . meta l4proto . @th,16,8 map @intervals_$ goto pick_$\n"
    "    dnat $ to $ daddr map @defaults_$\n"
    "    meta priority set $ daddr map @guarded_defaults_$ goto guard_$\n";

/* Every node has this source, so no backend has a way back to it but its gateway. The rule comes before
 * the others of its chain. */
static const char own_source_rule[] =
    "chain keep_source_ip {\n"
    "    ip saddr " EXPORT_ROUTES_SOURCE_TEXT
    " ct original ip daddr . ip saddr . ip saddr @hairpins_ip goto from_listen_ip\n"
    "}\n";

static const char family_chains[] =
    /* Targets that answer clients directly. The packets themselves fill this set. */
    "set direct_$ { type ~ . inet_service; flags dynamic, timeout; timeout 1d; size 65536; }\n"

    "chain keep_source_$ {\n"
    "    meta l4proto tcp update @direct_$ { $ daddr . tcp dport }\n"
    "    accept\n"
    "}\n"

    /* A try may come before this node holds the address. Routing it back to the link would cause ARP
     * for each address, and redirects. */
    "chain screen_early_$ {\n"
    "    % fib daddr . iif oif exists drop\n"
    "}\n"

    "chain count_refused_$ {\n"
    "    % return\n"
    "    $ daddr @refused_$\n"
    "}\n"

    "chain count_$ {\n"
    "    % return\n"
    "    ct original $ daddr @connections_$\n"
    "    ct original $ daddr . meta l4proto . $ daddr . th dport @sent_ports_$ return\n"
    "    ct original $ daddr . $ daddr @sent_hosts_$\n"
    "}\n"

    /* A TCP client's port stays unless it is taken; then the kernel picks one at random. With only
     * random ports, about 1% of the SYNs met a backend's socket in TIME_WAIT and were sent again.
     * Ports from 512 to 1023 stay privileged, as NFS demands.
     *
     * A UDP client never keeps its port. After a move, a client with the same port would otherwise
     * get what the backend still sends to the earlier one. */
    "chain from_listen_$ {\n"
    "    " UDP_LOWER_TURN " snat $ to ct original $ daddr" UDP_LOWER_PORTS "\n"
    "    meta l4proto udp snat $ to ct original $ daddr" UDP_UPPER_PORTS "\n"
    "    tcp sport < 512 snat $ to ct original $ daddr" TCP_PORTS "\n"
    "    snat $ to ct original $ daddr\n"
    "}\n"

    /* A backend on this node sees the address at which it is reached. */
    "chain from_target_$ {\n"
    "    " UDP_LOWER_TURN " snat $ to $ daddr" UDP_LOWER_PORTS "\n"
    "    meta l4proto udp snat $ to $ daddr" UDP_UPPER_PORTS "\n"
    "    meta l4proto tcp snat $ to $ daddr" TCP_PORTS "\n"
    "    snat $ to $ daddr\n"
    "}\n"

    "chain source_$ {\n"
    "    meta priority set none\n"
    "    jump count_$\n"
    "    ct original $ daddr @keeps_source_$"
    " ct original $ daddr . $ saddr . $ daddr != @hairpins_$ goto keep_source_$\n"
    "    ct original $ daddr != @node_source_$ goto from_listen_$\n"
    "}\n";

/* On a backend's node, the holder's flow and the backend's own have the same ends. So the latter gets
 * a zone, and conntrackd can copy the former. */
static const char apart_chains[] =
    "set apart_$ { type ~ . inet_proto . inet_service; flags dynamic, timeout; timeout 1d;"
    " size 65536; }\n"

    "set apart_hosts_$ { type ~; flags dynamic, timeout; timeout 1d; size 65536; }\n"

    /* An error about the path's MTU would be invalid in the usual zone, and firewalls would drop it. */
    "chain from_visitor_$ {\n"
    "    ^ $ daddr @apart_hosts_$ notrack\n"
    "    $ daddr . meta l4proto . th dport @apart_$ ct zone set " APART_ZONE "\n"
    "}\n"

    "chain to_visitor_$ {\n"
    "    $ saddr . meta l4proto . th sport @apart_$ ct zone set " APART_ZONE "\n"
    "}\n"

    /* The priorities are those of ruleset.h. A translation that changes nothing keeps other tables
     * from making theirs. */
    "chain own_packet_$ {\n"
    "    meta priority fffc:0 dnat $ to $ daddr\n"
    "    meta priority fffc:2 update @apart_$ { $ daddr . meta l4proto . th dport }\n"
    "    meta priority fffc:2 update @apart_hosts_$ { $ daddr }\n"
    "    meta priority fffc:3 delete @apart_$ { $ daddr . meta l4proto . th dport }\n"
    "    drop\n"
    "}\n";

static const char apart_hooks[] =
    /* Each hook costs every packet some time, so only a node that is a target has these. */
    "chain apart_prerouting {\n"
    "    type filter hook prerouting priority -290; policy accept;\n"
    "    ip saddr @visitors_ip goto from_visitor_ip\n"
    "    ip6 saddr @visitors_ip6 goto from_visitor_ip6\n"
    "}\n"

    "chain apart_output {\n"
    "    type filter hook output priority -290; policy accept;\n"
    "    ip daddr @visitors_ip goto to_visitor_ip\n"
    "    ip6 daddr @visitors_ip6 goto to_visitor_ip6\n"
    "}\n";

/* An address that is offered for BGP is local on a backend, and for a moment after its offer
 * (export_routes.h). Docker would then translate what this table leaves to the chain screen. A translation
 * that changes nothing prevents that. In that moment a whole route also has a broadcast or anycast
 * address, at which anybody would reach the node's services of UDP. */
static const char shield_hook[] =
    "chain shield_prerouting {\n"
    "    type nat hook prerouting priority -109; policy accept;\n"
    "    meta priority " DIRECT_RULES_LOCAL " accept\n"
    "    ip daddr @held_ip dnat ip to ip daddr\n"
    "    ip6 daddr @held_ip6 dnat ip6 to ip6 daddr\n"
    "    fib daddr type broadcast fib daddr . iif type != broadcast drop\n"
    "    meta nfproto ipv6 fib daddr type anycast drop\n"
    "}\n";

/* A routing daemon that calls a held address has it as its neighbour. A refusal or a backend would end
 * the attempt before peerings.h can see it. */
static const char neighbour_hook[] = "chain neighbour_output {\n"
                                     "    type nat hook output priority -111; policy accept;\n"
                                     "    tcp dport 179 ip dscp cs6 ip daddr @held_ip drop\n"
                                     "    tcp dport 179 ip6 dscp cs6 ip6 daddr @held_ip6 drop\n"
                                     "}\n";

static const char shared_chains[] =
    "set " RULESET_DETOURS_SET
    " { type classid; flags dynamic, timeout; timeout 2s; size 65536; }\n"

    "chain own_packet {\n"
    "    meta nfproto vmap { ipv4 : goto own_packet_ip, ipv6 : goto own_packet_ip6 }\n"
    "}\n"

    /* A question skips this table's translation, which would overwrite its priority. */
    "chain question {\n"
    "    ip daddr @held_ip update @" RULESET_DETOURS_SET " { meta priority }\n"
    "    ip6 daddr @held_ip6 update @" RULESET_DETOURS_SET " { meta priority }\n"
    "    ct status dnat update @" RULESET_DETOURS_SET " { meta priority }\n"
    "    drop\n"
    "}\n"

    /* A connection with direct return must outlive a moment without its hook. */
    "chain refuse {\n"
    "    meta priority " DIRECT_RULES_LOCAL " accept\n"
    "    meta priority " DIRECT_RULES_REFUSED " meta l4proto tcp reject with tcp reset\n"
    "    iiftype ether ip daddr @passed_ip tcp flags & syn == 0 drop\n"
    "    iiftype ether ip6 daddr @passed_ip6 tcp flags & syn == 0 drop\n"
    "    ct state invalid,untracked drop\n"
    /* The client's first SYN came before this node held the address. The sweeper deletes that flow. */
    "    tcp flags & (syn | ack) == syn ct status confirmed drop\n"
    "    meta l4proto { 1, 58 } drop\n" /* The names of ICMP would need /etc/protocols. */
    "    meta l4proto tcp reject with tcp reset\n"
    "    reject\n"
    "}\n"

    /* The daemon has read the answer to its try. The kernel would ask by ARP for the listen address,
     * to send a reset or an error. */
    "chain screen_try {\n"
    "    tcp flags & (syn | ack) == syn | ack ct state invalid drop\n"
    "    ip saddr . meta l4proto . th sport @tried_ip drop\n"
    "    ip6 saddr . meta l4proto . th sport @tried_ip6 drop\n"
    "}\n"

    /* bridges.h puts an exception before this rule. */
    "chain screen_answer {\n"
    "    goto screen_try\n"
    "}\n"

    /* Translation has given each packet of a known flow another destination. An invalid segment
     * may belong to such a flow, so it must cause no reset, neither here nor at the client.
     *
     * A reply is a backend's answer to another holder: this table may have outlived its daemon. */
    "chain screen {\n"
    "    ct direction reply accept\n"
    "    th dport " TRIAL_PORTS_TEXT " fib daddr type local jump screen_answer\n"
    "    ip daddr @held_ip goto refuse\n"
    "    ip6 daddr @held_ip6 goto refuse\n"
    "    ct state invalid ip saddr . tcp sport @direct_ip drop\n"
    "    ct state invalid ip6 saddr . tcp sport @direct_ip6 drop\n"
    "}\n"

    /* Returns only for the source node, whose translation depends on the hook. */
    "chain source {\n"
    "    icmp type echo-request accept\n"
    "    icmpv6 type echo-request accept\n"
    "    meta nfproto ipv4 ct original ip daddr @held_ip goto source_ip\n"
    "    meta nfproto ipv6 ct original ip6 daddr @held_ip6 goto source_ip6\n"
    "    accept\n"
    "}\n"

    "chain translate_prerouting {\n"
    "    type nat hook prerouting priority -110; policy accept;\n"
    "    ip daddr @paused_ip meta l4proto tcp goto pause\n"
    "    ip6 daddr @paused_ip6 meta l4proto tcp goto pause\n"
    "    ip daddr @held_ip goto translate_ip\n"
    "    ip6 daddr @held_ip6 goto translate_ip6\n"
    "}\n"

    "chain translate_output {\n"
    "    type nat hook output priority -110; policy accept;\n"
    "    meta priority & ffff:0 == fffc:0 goto own_packet\n"
    "    meta priority & ffff:0 == fffd:0 accept\n"
    "    ip daddr @held_ip meta nfproto @" RULESET_ALIVE_SET " goto translate_ip\n"
    "    ip6 daddr @held_ip6 meta nfproto @" RULESET_ALIVE_SET " goto translate_ip6\n"
    "}\n"

    "chain from_target {\n"
    "    meta nfproto vmap { ipv4 : goto from_target_ip, ipv6 : goto from_target_ip6 }\n"
    "}\n"

    "chain from_lent {\n"
    "    " UDP_LOWER_TURN " " TO_LENT UDP_LOWER_PORTS "\n"
    "    meta l4proto udp " TO_LENT UDP_UPPER_PORTS "\n"
    "    meta l4proto tcp " TO_LENT TCP_PORTS "\n"
    "    " TO_LENT "\n"
    "}\n"

    /* As with a proxy, no client gets a privileged port of the node. */
    "chain source_postrouting {\n"
    "    type nat hook postrouting priority 90; policy accept;\n"
    "    ct status ! dnat accept\n"
    "    jump source\n"
    "    oiftype loopback goto from_target\n"
    "    rt ip6 nexthop fe80::/10 jump from_lent\n"
    "    " UDP_LOWER_TURN " masquerade to" UDP_LOWER_PORTS "\n"
    "    meta l4proto udp masquerade to" UDP_UPPER_PORTS "\n"
    "    meta l4proto tcp masquerade to" TCP_PORTS "\n"
    "    masquerade\n"
    "}\n"

    /* The server's socket gets a route over the loopback interface. With IPv4 it then never learns of
     * a smaller MTU that this node knows for the client, so its segments must fit any usual one. */
    "chain source_input {\n"
    "    type nat hook input priority 90; policy accept;\n"
    "    ct status ! dnat accept\n"
    "    jump source\n"
    "    ip protocol tcp tcp option maxseg size set 1240\n"
    "    goto from_target\n"
    "}\n"

    /* This comes before routing, which would send a redirect and the packet back to the link. */
    "chain screen_prerouting {\n"
    "    type filter hook prerouting priority -90; policy accept;\n"
    "    ct status dnat accept\n"
    "    th sport " TRIAL_PORTS_TEXT " jump screen_early\n"
    "    goto screen\n"
    "}\n"

    /* A router or a translation has lowered the TTL of a try that is only passing through. With
     * br_netfilter, a try for a guest comes here unchanged. */
    "chain screen_early {\n"
    "    meta iifkind \"bridge\" return\n"
    "    ip ttl " TRIAL_HOPS_TEXT " ip daddr != @held_ip goto screen_early_ip\n"
    "    ip6 hoplimit " TRIAL_HOPS_TEXT " ip6 daddr != @held_ip6 goto screen_early_ip6\n"
    "}\n"

    /* While nobody has an address, the node that still gets its clients finds no neighbour, or an outdated
     * one that routes them back. An error would keep those clients from waiting for the next holder. */
    "chain screen_error {\n"
    "    icmp type 3 icmp code 1 ct original ip daddr @forwarded_ip drop\n"
    "    icmp type 11 ct original ip daddr @forwarded_ip drop\n"
    "    icmpv6 type 1 icmpv6 code 3 ct original ip6 daddr @forwarded_ip6 drop\n"
    "    icmpv6 type 3 ct original ip6 daddr @forwarded_ip6 drop\n"
    "}\n"

    /* A backend that has followed a redirect answers its client past the translation. For IPv4 the
     * kernel drops the redirects of translated flows. For IPv6 it doesn't, and has no setting.
     * A redirect may be related to a translated flow, so its rule comes before the one for those. */
    "chain screen_output {\n"
    "    type filter hook output priority -90; policy accept;\n"
    "    meta priority & ffff:0 == fffd:0 goto question\n"
    "    icmpv6 type nd-redirect drop\n"
    "    ct status dnat goto reconnects_request\n"
    "    ct state related oiftype != loopback jump screen_error\n"
    "    meta nfproto @" RULESET_ALIVE_SET " goto screen\n"
    "}\n";

static void write_lookups(struct buffer *text, const struct rule_family *family, unsigned number)
{
    /* nft 1.0.6 can't load a map to `th dport` twice, so each protocol has its own. */
    static const char *const lookups[][2] = {
        {"meta l4proto tcp ", "tcp_targets"}, {"meta l4proto udp ", "udp_targets"}, {"", "hosts"}};
    const char *ip = family->protocol;

    for (size_t i = 0; i < sizeof(lookups) / sizeof(lookups[0]); i++) {
        buffer_printf(text, "    %sdnat %s to ", lookups[i][0], ip);
        rule_text_slot(text, family, number);
        buffer_printf(text, " map @%s_%s\n", lookups[i][1], ip);
    }
}

/* Tries have no affinity, so that a few members try all targets. */
static void write_picker(struct buffer *text, const struct rule_family *family, unsigned number)
{
    struct picker picker = picker_get(number);

    buffer_append_string(text, "chain ");
    rule_text_picker(text, family, number);
    buffer_append_string(text, " {\n");
    if (picker.is_by_client) {
        rule_text_expand(text, family, "    % goto ");
        rule_text_picker(text, family, picker_find_random(picker.n_slots));
        buffer_append_char(text, '\n');
    }
    write_lookups(text, family, number);
    buffer_append_string(text, "}\n");
}

/* The chain returns only for an allowed client. Any other packet stays as it is, so that the chain
 * screen refuses it. An element without a prefix length stands for nat_admits_own_clients(). */
static void write_admission(struct buffer *text, const struct rule_family *family)
{
    rule_text_expand(text, family, "chain admit_$ {\n");
    rule_text_allowed(text, family);
    rule_text_expand(text, family,
                     "    $ daddr . $ daddr . numgen random mod 1 @allowed_$"
                     " fib saddr type local return\n"
                     "    jump trace_denied_$\n    $ daddr @denied_$\n    accept\n}\n");
}

/* Ends a chain that has found no picker for a pool. */
static void write_other_slot_tables(struct buffer *text, const struct rule_family *family,
                                    bool has_affinity)
{
    if (has_affinity) {
        buffer_printf(text, "    meta priority & %x:0 != 0:0 goto affinity_%s\n",
                      NAT_REMEMBERS << (NAT_PICKER_SHIFT - 16), family->protocol);
    }
    rule_text_expand(text, family, "    goto count_refused_$\n}\n");
}

static void write_family(struct buffer *text, const struct rule_family *family, bool has_affinity)
{
    rule_text_sets(text, family, false);
    for (unsigned number = 1; number <= PICKER_LAST; number++) {
        write_picker(text, family, number);
    }

    rule_text_expand(text, family, "chain pick_$ {\n    $ daddr @spared_$ jump doubts_repeat_$\n");
    rule_text_dispatch(text, family, 0);
    buffer_printf(text, "    meta priority & %x:0 != 0:0", NAT_GUARDED << (NAT_PICKER_SHIFT - 16));
    rule_text_expand(text, family, " goto guard_$\n");
    write_other_slot_tables(text, family, has_affinity);

    write_admission(text, family);
    rule_text_expand(text, family,
                     "chain guard_$ {\n    jump admit_$\n    jump trace_admitted_$\n");
    rule_text_dispatch(text, family, NAT_GUARDED);
    write_other_slot_tables(text, family, has_affinity);

    rule_text_expand(text, family, "chain translate_$ {\n");
    buffer_printf(text, "    %s type echo-request redirect\n", family->icmp);
    /* A backend has routed a probe back, to an interface without the hook of direct return. */
    buffer_printf(
        text, "    %s %d-%d tcp window %d", family->number == 4 ? "ip ttl" : "ip6 hoplimit",
        RULESET_PROBE_HOPS - RULESET_PROBE_DETOUR, RULESET_PROBE_HOPS - 1, RULESET_PROBE_WINDOW);
    rule_text_expand(text, family, " $ daddr @passed_$ drop\n");
    rule_text_expand(text, family, translate_rules);
    buffer_append_string(text, "}\n");
    if (family->number == 4) {
        buffer_append_string(text, own_source_rule);
    }
    rule_text_expand(text, family, family_chains);
    rule_text_expand(text, family, apart_chains);
}

static void write_table(struct buffer *text, const struct ruleset *ruleset,
                        const struct bridges *bridges, struct ruleset_extras extras)
{
    buffer_append_string(text, "table inet " RULESET_TABLE " {\n");
    buffer_printf(text, "set %s { type nf_proto; flags timeout; timeout %ds; }\n",
                  RULESET_ALIVE_SET, RULESET_ALIVE_S);
    if (bridges != NULL) {
        bridges_write_exceptions(bridges, text);
    }
    if (extras.timeouts != NULL) {
        timeouts_write_rules(extras.timeouts, extras.timeout_objects, text);
    }
    write_family(text, &rule_families[0], extras.has_affinity);
    write_family(text, &rule_families[1], extras.has_affinity);
    if (extras.has_bgp) {
        too_big_write_rules(text);
    }
    syn_pause_write_rules(text, ruleset->has_log);
    buffer_append_string(text, shared_chains);
    if (extras.has_source_pools) {
        source_slots_write_rules(text);
    }
    if (extras.has_affinity) {
        affinity_rules_write(text);
    }
    if (extras.has_connection_events && ruleset->has_log) {
        connection_events_write_rules(text);
    }
    transit_write_rules(text);
    waiting_targets_write_rules(text, extras.has_source_pools);
    reconnects_write_rules(text);
    served_write_rules(text);
    replies_write_rules(text);
    transfers_write_rules(text, ruleset->has_log);
    trace_write_rules(text, extras.has_floating, ruleset->has_labels);
    if (extras.has_bgp) {
        buffer_append_string(text, shield_hook);
        buffer_append_string(text, neighbour_hook);
    }
    if (extras.has_mute) {
        mute_write_rules(text, 6);
    }
    if (extras.has_own_targets) {
        buffer_append_string(text, apart_hooks);
    }
    if (extras.own_forwarding != NULL) {
        own_forwarding_write_rules(extras.own_forwarding, text);
    }
    if (extras.has_barriers) {
        barriers_write_rules(text);
    }
    if (bridges != NULL) {
        bridges_write_chains(bridges, text);
    }
    buffer_append_string(text, "}\n");
}

/* nft's first line is "LOCATION: Error: REASON". */
static int set_nft_error(const char *output, struct error *error)
{
    const char *reason = strstr(output, "Error: ");

    reason = reason == NULL ? output : reason + strlen("Error: ");
    return error_set(error, ERROR_IO, "nftables: %.*s", (int)strcspn(reason, "\n"), reason);
}

/* The rules are one datagram, which is larger than a socket's usual buffer. In a user namespace nft
 * 1.0.6 fails to enlarge that, and it doesn't tell its socket. But that gets the lowest free
 * descriptor. Where this doesn't help, loading the rules fails with a message. */
static struct nft_ctx *new_context(void)
{
    const int size = SEND_BUFFER_SIZE;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct nft_ctx *context;
    int domain = AF_UNSPEC;
    socklen_t domain_size = sizeof(domain);

    if (fd >= 0) {
        close(fd);
    }
    context = nft_ctx_new(NFT_CTX_DEFAULT);
    if (fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &domain_size) == 0 &&
        domain == AF_NETLINK) {
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    }
    return context;
}

/* The last command is as READ_ONLY_OWN. */
#define TEST_WITH_KEY(KEY, RULE)                                                                   \
    "table inet " RULESET_TABLE "_test {\nset test { typeof " KEY "; }\nchain test { " RULE        \
    "; }\n}\n"                                                                                     \
    "list set inet " RULESET_TABLE "_test test\n"

/* Many of our sets have a number in a concatenation, which libnftables 1.0.2 refuses. */
#define TEST_OF(RULE) TEST_WITH_KEY("ip daddr . numgen random mod 1", RULE)

/* For the statements without which a kernel must still serve. The test has its own context, because a dry run
 * leaves its objects in the cache. */
static bool kernel_accepts(const char *commands)
{
    struct nft_ctx *context = nft_ctx_new(NFT_CTX_DEFAULT);
    bool is_accepted = false;

    if (context != NULL) {
        nft_ctx_set_dry_run(context, true);
        is_accepted = nft_ctx_buffer_output(context) == 0 && nft_ctx_buffer_error(context) == 0 &&
                      nft_run_cmd_from_buffer(context, commands) == 0;
        nft_ctx_free(context);
    }
    return is_accepted;
}

/* libnftables doesn't tell its version. Each dry run delays the start, so earlier ones count. */
static bool is_library_too_old(const struct ruleset *ruleset)
{
    return !ruleset->has_log && !ruleset->has_labels &&
           kernel_accepts(TEST_WITH_KEY("ip daddr", "accept")) &&
           !kernel_accepts(TEST_OF("accept"));
}

int ruleset_open(struct ruleset **ret_ruleset, struct error *error)
{
    struct ruleset *ruleset = calloc(1, sizeof(*ruleset));

    if (ruleset == NULL) {
        return error_no_memory(error);
    }
    ruleset->has_log = kernel_accepts(TEST_OF(TRANSFERS_TEST_RULE));
    ruleset->has_labels = kernel_accepts(TEST_OF(TRACE_SET_LABEL));
    if (is_library_too_old(ruleset)) {
        ruleset_close(ruleset);
        return error_set(error, ERROR_CONFLICT,
                         "libnftables is too old: lbtrafficd needs 1.0.6 or later");
    }
    ruleset->context = new_context();
    if (ruleset->context == NULL || nft_ctx_buffer_output(ruleset->context) != 0 ||
        nft_ctx_buffer_error(ruleset->context) != 0) {
        ruleset_close(ruleset);
        return error_no_memory(error);
    }
    *ret_ruleset = ruleset;
    return ERROR_NONE;
}

void ruleset_close(struct ruleset *ruleset)
{
    if (ruleset != NULL && ruleset->context != NULL) {
        nft_ctx_free(ruleset->context);
    }
    free(ruleset);
}

static int run(struct ruleset *ruleset, const char *commands, struct error *error)
{
    int status;

    if (commands == NULL) {
        return error_no_memory(error);
    }
    status = nft_run_cmd_from_buffer(ruleset->context, commands);
    (void)nft_ctx_get_output_buffer(ruleset->context); /* That empties it. */
    return status == 0 ? ERROR_NONE
                       : set_nft_error(nft_ctx_get_error_buffer(ruleset->context), error);
}

static int run_with_table(struct ruleset *ruleset, const char *before,
                          const struct bridges *bridges, struct ruleset_extras extras,
                          struct error *error)
{
    struct buffer text = {0};
    int code;

    buffer_append_string(&text, before);
    write_table(&text, ruleset, bridges, extras);
    buffer_append_string(&text, READ_ONLY_OWN("inet"));
    code = run(ruleset, buffer_string(&text), error);
    buffer_close(&text);
    return code;
}

int ruleset_load(struct ruleset *ruleset, const struct bridges *bridges,
                 struct ruleset_extras extras, struct error *error)
{
    return run_with_table(ruleset, FLUSH_TABLE, bridges, extras, error);
}

int ruleset_replace(struct ruleset *ruleset, const struct bridges *bridges,
                    struct ruleset_extras extras, struct error *error)
{
    return run_with_table(ruleset, DELETE_TABLE, bridges, extras, error);
}

int ruleset_load_direct(struct ruleset *ruleset, const struct entrances *entrances, bool replaces,
                        struct error *error)
{
    struct buffer text = {0};
    int code;

    buffer_append_string(&text, replaces ? DELETE_DIRECT : FLUSH_DIRECT);
    buffer_append_string(&text, "table netdev " RULESET_TABLE " {\n");
    transfers_write_rules(&text, ruleset->has_log);
    direct_rules_write(entrances, &text);
    buffer_append_string(&text, "}\n" READ_ONLY_OWN("netdev"));
    code = run(ruleset, buffer_string(&text), error);
    buffer_close(&text);
    return code;
}

int ruleset_load_arp(struct ruleset *ruleset, struct error *error)
{
    struct buffer text = {0};
    int code;

    buffer_append_string(&text, FLUSH_ARP "table arp " RULESET_TABLE " {\n");
    mute_write_rules(&text, 4);
    /* As READ_ONLY_OWN. */
    buffer_append_string(&text, "}\nlist set arp " RULESET_TABLE " placed\n");
    code = run(ruleset, buffer_string(&text), error);
    buffer_close(&text);
    return code;
}

static int check(bool is_direct, const struct timeouts *timeouts, struct error *error)
{
    const struct ruleset_extras extras = {.has_own_targets = true,
                                          .has_floating = true,
                                          .has_bgp = true,
                                          .has_mute = true,
                                          .has_barriers = true,
                                          .has_source_pools = true,
                                          .has_affinity = true,
                                          .has_connection_events = true,
                                          .timeouts = timeouts};
    struct ruleset *ruleset = NULL;
    int code = ruleset_open(&ruleset, error);

    if (ruleset != NULL) {
        nft_ctx_set_dry_run(ruleset->context, true);
        code = is_direct ? ruleset_load_direct(ruleset, &(struct entrances){0}, false, error)
                         : ruleset_load(ruleset, NULL, extras, error);
    }
    ruleset_close(ruleset);
    return code;
}

int ruleset_check(bool is_direct, struct error *error)
{
    return check(is_direct, NULL, error);
}

int ruleset_check_timeouts(struct error *error)
{
    struct timeouts timeouts = {0};

    (void)timeouts_read_host(&timeouts);
    return check(false, &timeouts, error);
}

/* The table is added first, because the deletion of a missing one would fail. Returns the size of the
 * messages. */
static size_t put_deletion(char *out, uint8_t family)
{
    static const unsigned types[] = {NFT_MSG_NEWTABLE, NFT_MSG_DELTABLE};
    size_t size = 0;

    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct nlmsghdr *message =
            nfnetlink_begin(out + size, NFNL_SUBSYS_NFTABLES, types[i], family, 0);

        mnl_attr_put_strz(message, NFTA_TABLE_NAME, RULESET_TABLE);
        size += message->nlmsg_len;
    }
    return size;
}

/* libnftables can't do this, because a deleted table has no set for READ_ONLY_OWN. */
static int delete_tables(struct mnl_socket *socket, bool only_direct, struct error *error)
{
    alignas(struct nlmsghdr) char batch[NFNETLINK_REQUEST_SIZE] = {0};
    size_t size = nfnetlink_begin(batch, NFNL_SUBSYS_NONE, NFNL_MSG_BATCH_BEGIN, NFPROTO_UNSPEC, 0)
                      ->nlmsg_len;

    if (!only_direct) {
        size += put_deletion(batch + size, NFPROTO_INET);
    }
    /* A kernel may lack that family. */
    if (!only_direct && sets_have_table(socket, NFPROTO_ARP)) {
        size += put_deletion(batch + size, NFPROTO_ARP);
    }
    size += put_deletion(batch + size, NFPROTO_NETDEV);
    size += nfnetlink_begin(batch + size, NFNL_SUBSYS_NONE, NFNL_MSG_BATCH_END, NFPROTO_UNSPEC, 0)
                ->nlmsg_len;
    return nfnetlink_send_batch(socket, batch, size, error);
}

int ruleset_delete_direct(struct mnl_socket *socket, struct error *error)
{
    return delete_tables(socket, true, error);
}

int ruleset_delete(struct mnl_socket *socket, struct error *error)
{
    return delete_tables(socket, false, error);
}
