/* The packet's priority carries a number from one lookup to the next: first the flags of the listen
 * address, then a pool, and then the id of a target (direct.h). */
#include "traffic/direct/direct_rules.h"

#include "traffic/direct/direct.h"
#include "traffic/health/waiting_targets.h"
#include "traffic/clients/replies.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/clients/served.h"
#include "traffic/balance/slots.h"
#include "traffic/clients/transfers.h"
#include "traffic/net/socket_marks.h"

#include <assert.h>
#include <string.h>

static_assert(DIRECT_GUARDED == 1 && DIRECT_HAS_OWN == 2 && DIRECT_HAS_PEERS == 4 &&
                  DIRECT_OVER_LIMIT == 8 && DIRECT_LEVEL_MASK == 0xf &&
                  FRAME_PRIVATE_TYPE == 0x88b5 && RULESET_ALIVE_S == 15,
              "the rules have these numbers");
static_assert(RULESET_PROBE_HOPS == 208 && RULESET_PROBE_DETOUR == 16 &&
                  RULESET_PROBE_WINDOW == 8191,
              "and these");

/* nft 1.0.6 can't update a map whose key has more than 16 bytes. */
#define SHORT(FIELD) "jhash " FIELD " mod 4294967295 seed 1"

/* The templates name these words in angle brackets. An ICMP error quotes the backend's packet, in
 * which the client is the destination. Its fields have no types in nft, so those of a segment must
 * have none either. That is why the ports are at fixed offsets. */
static const struct word {
    const char *name;
    const char *texts[2];
} words[] = {
    {"<flow>",
     {"@nh,96,32 . @nh,160,16 . @nh,128,32 . @nh,176,16",
      SHORT("@nh,64,128") " . @nh,320,16 . " SHORT("@nh,192,128") " . @nh,336,16"}},
    {"<quoted flow>",
     {"@th,192,32 . @th,240,16 . @nh,128,32 . @th,224,16",
      SHORT("@th,256,128") " . @th,400,16 . " SHORT("@nh,192,128") " . @th,384,16"}},
    {"<port>", {"@nh,176,16", "@nh,336,16"}},
    {"<interval>", {"@nh,176,8", "@nh,336,8"}},
    {"<quoted port>", {"@th,224,16", "@th,384,16"}},
    {"<quoted interval>", {"@th,224,8", "@th,384,8"}},
    {"<quoted client>", {"@th,192,32", "@th,256,128"}},
    {"<quoted client port>", {"@th,240,16", "@th,400,16"}},
    {"<quotes tcp>", {"@th,136,8 6", "@th,112,8 6"}},
    {"<has options>", {"ip hdrlength != 5", "ip6 nexthdr != 6"}},
    {"<ttl>", {"ip ttl", "ip6 hoplimit"}},
};

#define FLOW_MAP(NAME, OPTIONS)                                                                    \
    "map " NAME "_$ { typeof @nh,96,32 . @nh,160,16 . @nh,128,32 . @nh,176,16 : meta priority;"    \
    " " OPTIONS " }\n"

#define FIND(MAP)   " meta priority set <flow> map @" MAP "_$"
#define UPDATE(MAP) " update @" MAP "_$ { <flow> : meta priority }"
#define DELETE(MAP) " delete @" MAP "_$ { <flow> : meta priority }"
#define END_KEPT    FIND("kept") " add @ended_$ { <flow> : meta priority }" DELETE("kept")

/* A client may use its port again, so a SYN ends what the maps know. */
#define FORGET "   " END_KEPT "\n   " DELETE("flows") DELETE("closing") DELETE("opening") "\n"

#define AWAIT_MAPS "    meta l4proto @" DIRECT_RULES_RESTORING_SET " drop\n"

#define WAY "$ daddr . tcp dport . meta priority"

// clang-format off

/* A statement that finds its map full ends the rule. So none of them shares a rule with the
 * verdict, unless it has just found its element. */
static const char flow_chains[] =
    FLOW_MAP("opening", "flags dynamic, timeout; timeout 10s; size 65536;")
    FLOW_MAP("flows", "flags dynamic, timeout; timeout 15m; size 262144;")
    FLOW_MAP("closing", "flags dynamic, timeout; timeout 10s; size 262144;")
    FLOW_MAP("kept", "flags dynamic, timeout; timeout 5d; size 524288;")
    FLOW_MAP("ended", "flags dynamic; size 524288;")

    /* As in waiting_targets.h. Only the client's acknowledgement shows that the target has accepted. */
    PROVEN_TARGETS_SET("proven", "classid")
    WAITING_TARGETS_SET("classid")
    SERVED_SET("served")

    /* The targets that have completed no real client's handshake since its SYN, the same for only a
     * second, and the ports at which a further client has then met such a target. */
    "set asked_$ { type ~ . inet_service . classid; flags dynamic, timeout; timeout 8s;"
    " size 65536; }\n"
    "set just_asked_$ { type ~ . inet_service . classid; flags dynamic, timeout; timeout 1s;"
    " size 65536; }\n"
    SERVED_SET("failing")

    "chain unproven_$ {\n"
    "    $ daddr . tcp dport @retried_$ add @doubted_$ { " WAY " }\n"
    "    % return\n"
    "    " WAY " != @asked_$ update @just_asked_$ { " WAY " } add @asked_$ { " WAY " }\n"
    "    " WAY " != @just_asked_$ " WAY " @asked_$"
    " update @failing_$ { $ daddr . meta l4proto . tcp dport }\n"
    "}\n"

    /* Without room for its entry the handshake isn't seen, so the attempt must not be followed. */
    "chain first_$ {\n"
    FORGET
    "    jump choose_$\n"
    "   " UPDATE("opening") " jump replies_request\n"
    "    jump count_$\n"
    "    " WAY " != @proven_$ jump unproven_$\n"
    "    goto send_$\n"
    "}\n"

    "chain proven_$ {\n"
    "    jump replies_ack\n"
    "    goto send_$\n"
    "}\n"

    "chain opened_$ {\n"
    "   " UPDATE("flows") DELETE("opening") "\n"
    "    jump transfers_begin\n"
    "    jump backends_completion\n"
    "    " WAY " @proven_$ goto proven_$\n"
    "    jump replies_completion\n"
    "    add @proven_$ { " WAY " }\n"
    "    delete @doubted_$ { " WAY " }\n"
    "    delete @asked_$ { " WAY " }\n"
    "    update @served_$ { $ daddr . meta l4proto . tcp dport }\n"
    "    goto send_$\n"
    "}\n"

    /* An unknown segment may be a stray one. Only a second one makes its entry last. */
    "chain middle_$ {\n"
    "   " FIND("kept") UPDATE("kept") " goto send_$\n"
    "   " FIND("flows") UPDATE("flows") " goto send_$\n"
    "   " FIND("closing") UPDATE("closing") " goto send_$\n"
    "   " FIND("opening") " goto opened_$\n"
    AWAIT_MAPS
    "    jump choose_$\n"
    "    update @flows_$ { <flow> timeout 10s : meta priority }\n"
    "    goto send_$\n"
    "}\n"

    "chain close_$ {\n"
    "   " DELETE("flows") UPDATE("closing") "\n"
    "    goto send_$\n"
    "}\n"

    /* A try ends with a reset where a client would acknowledge. In one rule with the mark, nft would
     * list the flow's fields with types, and couldn't load that again. */
    "chain tried_$ {\n"
    "   " FIND("opening") " delete @doubted_$ { " WAY " }\n"
    "}\n"

    "chain last_$ {\n"
    "    % jump tried_$\n"
    "   " END_KEPT " goto close_$\n"
    "   " FIND("flows") " goto close_$\n"
    "   " FIND("closing") " goto close_$\n"
    "    jump replies_reset\n"
    "   " FIND("opening") DELETE("opening") " goto close_$\n"
    AWAIT_MAPS
    "    jump choose_$\n"
    "    goto close_$\n"
    "}\n";

static const char target_chains[] =
    "chain local_$ {\n"
    "    meta priority set " DIRECT_RULES_LOCAL " accept\n"
    "}\n"

    "chain refuse_$ {\n"
    "    meta l4proto tcp meta priority set " DIRECT_RULES_REFUSED " accept\n"
    "    drop\n"
    "}\n"

    "chain unserved_$ {\n"
    "    % goto refuse_$\n"
    "    tcp flags & (syn | ack) == syn $ daddr @refused_$\n"
    "    goto refuse_$\n"
    "}\n"

    "chain count_$ {\n"
    "    % return\n"
    "    $ daddr @connections_$\n"
    "    $ daddr . meta priority . tcp dport @sent_ports_$ return\n"
    "    $ daddr . meta priority @sent_hosts_$\n"
    "}\n"

    /* A target without an interface may get one again, so its connections aren't reset. */
    "chain send_$ {\n"
    "    fwd $ to $ daddr . meta priority map @hosts_$"
    " device $ daddr . meta priority map @devices_$\n"
    "    $ daddr . meta priority @own_$ goto local_$\n"
    "    $ daddr . meta priority @away_$ drop\n"
    "    fwd $ to $ daddr . meta priority map @former_hosts_$"
    " device $ daddr . meta priority map @former_devices_$\n"
    "    $ daddr . meta priority @former_own_$ goto local_$\n"
    AWAIT_MAPS
    "    goto refuse_$\n"
    "}\n"

    /* These three return only with the id of a target. */
    "chain pick_$ {\n"
    "    jump dispatch_$\n"
    "    meta priority & 0:f == 0:0 return\n"
    "    meta priority set $ daddr . meta priority map @spares_$ jump dispatch_$\n"
    "    meta priority & 0:f == 0:0 return\n"
    "    goto unserved_$\n"
    "}\n"

    "chain choose_$ {\n"
    "    meta priority set $ daddr . <port> map @ports_$ goto pick_$\n"
    "    meta priority set $ daddr . <interval> map @intervals_$ goto pick_$\n"
    "    goto unserved_$\n"
    "}\n"

    "chain choose_quoted_$ {\n"
    "    meta priority set $ daddr . <quoted port> map @ports_$ goto pick_$\n"
    "    meta priority set $ daddr . <quoted interval> map @intervals_$ goto pick_$\n"
    "    drop\n"
    "}\n";

static const char arrival_chains[] =
    "chain visit_$ {\n"
    "    meta priority set $ daddr . <port> map @ports_$ goto local_$\n"
    "    meta priority set $ daddr . <interval> map @intervals_$ goto local_$\n"
    "    goto refuse_$\n"
    "}\n"

    /* Only a probe that comes straight from another node is for this node's own backend. */
    "chain probe_$ {\n"
    "    <ttl> 208 meta priority & 0:2 != 0:0 ether saddr @nodes goto visit_$\n"
    "    drop\n"
    "}\n"

    /* What other nodes have balanced is for this node's own backend. Without BGP that is so only if
     * the address is still balanced here after a move, or this table has outlived its daemon: otherwise the other
     * nodes send their own clients here. */
    "chain visitor_$ {\n"
    "    meta priority & 0:1 != 0:0 jump admit_$\n"
    "    meta priority & 0:4 != 0:0 goto visit_$\n"
    "    meta l4proto != @" RULESET_ALIVE_SET " goto visit_$\n"
    "}\n"

    /* Without an entry the handshake isn't seen, so the target doesn't count as waiting. */
    "chain first_crowded_$ {\n"
    FORGET
    "    jump choose_$\n"
    "    jump count_$\n"
    "    goto send_$\n"
    "}\n"

    /* Returns only for a known flow or an invalid SYN. Any other follows the hash, and gets no entry. */
    "chain crowded_$ {\n"
    "    meta priority & 0:1 != 0:0 jump admit_$\n"
    "    <ttl> lt 3 drop\n"
    "    tcp flags & (fin | syn | rst | ack) == syn goto first_crowded_$\n"
    "    tcp flags & syn != 0 return\n"
    "   " FIND("kept") " return\n"
    "   " FIND("flows") " return\n"
    "   " FIND("closing") " return\n"
    "   " FIND("opening") " return\n"
    AWAIT_MAPS
    "    jump choose_$\n"
    "    goto send_$\n"
    "}\n"

    "chain special_$ {\n"
    "    meta priority & 0:2 != 0:0 ether saddr @nodes goto visitor_$\n"
    "    meta priority & 0:9 == 0:1 goto admit_$\n"
    "    meta priority & 0:8 != 0:0 goto crowded_$\n"
    "}\n"

    /* Older kernels forward a packet whatever its TTL is. */
    "chain segment_$ {\n"
    "    <has options> drop\n"
    "    <ttl> 192-208 tcp window 8191 goto probe_$\n"
    "    meta priority != none jump special_$\n"
    "    <ttl> lt 3 drop\n"
    "    " TRANSFERS_FROM_CLIENT("$") " jump transfers_request\n"
    "    tcp flags & (fin | syn | rst) == 0 goto middle_$\n"
    "    tcp flags & (fin | syn | rst | ack) == syn goto first_$\n"
    "    tcp flags & syn == 0 goto last_$\n"
    "    goto refuse_$\n"
    "}\n"

    "chain too_big_$ {\n"
    "    meta priority & 0:4 != 0:0 ether saddr @nodes goto local_$\n"
    "    meta priority & 0:2 != 0:0 meta l4proto != @" RULESET_ALIVE_SET
    " ether saddr @nodes goto local_$\n"
    "    <ttl> lt 2 drop\n"
    "    meta priority set <quoted flow> map @kept_$ goto send_$\n"
    "    meta priority set <quoted flow> map @flows_$ goto send_$\n"
    "    meta priority set <quoted flow> map @closing_$ goto send_$\n"
    "    jump choose_quoted_$\n"
    "    goto send_$\n"
    "}\n"

    "chain known_$ {\n"
    "    <ttl> lt 3 drop\n"
    "    tcp flags & (fin | rst) == 0 goto middle_$\n"
    "    goto last_$\n"
    "}\n"

    "chain reused_$ {\n"
    FORGET
    "}\n"

    /* A router may go on sending to a former holder, whose kernel would reset the connections of the
     * other backends. Any other packet stays here: another program may have balanced it. */
    "chain standby_segment_$ {\n"
    "    ether saddr @nodes accept\n"
    "    <has options> accept\n"
    "    tcp flags & (fin | syn | rst | ack) == syn goto reused_$\n"
    "    tcp flags & syn != 0 accept\n"
    "   " FIND("kept") " goto known_$\n"
    "   " FIND("flows") " goto known_$\n"
    "   " FIND("closing") " goto known_$\n"
    "}\n"

    "chain standby_too_big_$ {\n"
    "    ether saddr @nodes accept\n"
    "    <ttl> lt 2 accept\n"
    "    meta priority set <quoted flow> map @kept_$ goto send_$\n"
    "}\n"

    /* The other table answers echo requests, and refuses other protocols. */
    "chain arrive_$ {\n"
    "    meta l4proto tcp meta priority set $ daddr map @held_$ goto segment_$\n"
    "    ^ <quotes tcp> meta priority set $ daddr map @held_$ goto too_big_$\n"
    "    meta l4proto tcp $ daddr @standby_$ goto standby_segment_$\n"
    "    ^ <quotes tcp> $ daddr @standby_$ goto standby_too_big_$\n"
    "}\n";

/* The type in the frame itself leaves out those with a VLAN tag. They come again on their own
 * interface. Only a tag with the VLAN 0 doesn't: it gives just a priority, and the kernel removes it after
 * this hook. Each lbtrafficd sends the others a hello several times a second (segments.h). */
static const char shared_chains[] =
    "set " RULESET_ALIVE_SET " { type inet_proto; flags timeout; timeout 15s; }\n"
    "set " DIRECT_RULES_RESTORING_SET
    " { type inet_proto; flags timeout; timeout 10s; elements = { 6 }; }\n"
    "set nodes { type ether_addr; flags dynamic, timeout; timeout 1d; size 4096; }\n"

    /* In one rule with the tag's type, nft 1.1 would list the VLAN in a form that it can't load. */
    "chain arrive_tagged {\n"
    "    @ll,116,12 != 0 accept\n"
    "    @ll,128,16 0x0800 goto arrive_ip\n"
    "    @ll,128,16 0x86dd goto arrive_ip6\n"
    "}\n"

    "chain arrive {\n"
    "    meta pkttype host @ll,96,16 0x0800 goto arrive_ip\n"
    "    meta pkttype host @ll,96,16 0x86dd goto arrive_ip6\n"
    "    meta protocol 0x88b5 update @nodes { ether saddr }\n"
    "    meta pkttype host @ll,96,16 0x8100 goto arrive_tagged\n"
    "}\n";

// clang-format on

static const struct word *find_word(const char *text)
{
    size_t i = 0;

    while (strncmp(text, words[i].name, strlen(words[i].name)) != 0) {
        i++;
        assert(i < sizeof words / sizeof words[0]);
    }
    return &words[i];
}

static void expand(struct buffer *text, const struct rule_family *family, const char *template)
{
    for (const char *c = template; *c != '\0';) {
        if (*c == '<') {
            const struct word *word = find_word(c);

            buffer_append_string(text, word->texts[family->number == 6]);
            c += strlen(word->name);
        } else {
            rule_text_expand(text, family, (const char[]){*c++, '\0'});
        }
    }
}

/* The pool is part of the hash, so that the spare pool spreads the clients of a slot evenly. Without
 * a seed, each kernel would choose its own. */
static void write_picker(struct buffer *text, const struct rule_family *family, unsigned number)
{
    static const char *const rules[][3] = {
        {"meta l4proto tcp", "$ saddr", " . tcp sport . meta priority"},
        {"meta l4proto != tcp", "<quoted client>", " . <quoted client port> . meta priority"},
    };
    struct picker picker = picker_get(number);

    buffer_append_string(text, "chain ");
    rule_text_picker(text, family, number);
    buffer_append_string(text, " {\n");
    if (picker.is_by_client) { /* Tries have no affinity, so that a few members try all targets. */
        expand(text, family, "    meta l4proto tcp % meta priority set $ daddr . meta priority .");
        buffer_printf(text, " jhash tcp sport mod %u seed 1 map @slots_%s return\n", picker.n_slots,
                      family->protocol);
    }
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        buffer_printf(text, "    %s", rules[i][0]);
        expand(text, family, " meta priority set $ daddr . meta priority . jhash ");
        expand(text, family, rules[i][1]);
        expand(text, family, picker.is_by_client ? "" : rules[i][2]);
        buffer_printf(text, " mod %u seed 1 map @slots_%s\n", picker.n_slots, family->protocol);
    }
    buffer_append_string(text, "}\n");
}

static void write_family(struct buffer *text, const struct rule_family *family)
{
    rule_text_sets(text, family, true);
    for (unsigned number = 1; number <= PICKER_LAST; number++) {
        write_picker(text, family, number);
    }
    expand(text, family, "chain dispatch_$ {\n");
    rule_text_dispatch(text, family, 0);
    expand(text, family, "}\nchain admit_$ {\n");
    rule_text_allowed(text, family);
    expand(text, family,
           "    tcp flags & (syn | ack) == syn $ daddr @denied_$\n    goto refuse_$\n}\n");
    expand(text, family, target_chains);
    expand(text, family, flow_chains);
    expand(text, family, arrival_chains);
}

/* A chain can't change its interface, so its name has the index and the name's bytes. It comes after
 * the ingress filters of other programs, but on a bridge before the chain of bridges.h. */
static void write_hook(struct buffer *text, const struct entrance *entrance)
{
    buffer_printf(text, "chain ingress_%d_", entrance->index);
    for (const char *c = entrance->name; *c != '\0'; c++) {
        buffer_printf(text, "%02x", (unsigned char)*c);
    }
    buffer_printf(text,
                  " {\n"
                  "    type filter hook ingress device \"%s\" priority %d; policy accept;\n"
                  "    goto arrive\n"
                  "}\n",
                  entrance->name, entrance->is_bridge ? -1010 : 1000);
}

void direct_rules_write(const struct entrances *entrances, struct buffer *text)
{
    write_family(text, &rule_families[0]);
    write_family(text, &rule_families[1]);
    buffer_append_string(text, shared_chains);
    replies_write_direct_rules(text);
    for (size_t i = 0; i < entrances->n; i++) {
        write_hook(text, &entrances->all[i]);
    }
}
