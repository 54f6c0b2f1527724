#include "traffic/host/bridges.h"

#include "traffic/direct/direct_rules.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/net/trial_mark.h"

#include <stdio.h>
#include <string.h>

/* The packet's priority says where it has been; pools have other values (nat.h). A packet without
 * one hasn't reached the bridge's interface yet, so br_netfilter has called the hook. */
#define PASSED_BRIDGE "fffe:1"
#define IS_HIDDEN     "fffe:2"

/* Translation overwrites the priority of a flow's first packet, so a label stands in for it. */
#define BEGAN_IN_BRIDGE "127"

#define HIDE(IP)                                                                                   \
    "chain hide_" IP " {\n"                                                                        \
    "    meta priority set " IS_HIDDEN "\n"                                                        \
    "    ct direction original " IP " daddr set ct original " IP " daddr\n"                        \
    "    ct direction reply " IP " daddr set ct reply " IP " daddr\n"                              \
    "}\n"

#define REVEAL(IP)                                                                                 \
    "    ct direction original " IP " daddr set ct reply " IP " saddr\n"                           \
    "    ct direction reply " IP " daddr set ct original " IP " saddr\n"

// clang-format off
static const char chains[] =
    HIDE("ip")
    HIDE("ip6")

    "chain hide {\n"
    "    meta nfproto ipv4 ct original ip daddr @held_ip goto hide_ip\n"
    "    meta nfproto ipv6 ct original ip6 daddr @held_ip6 goto hide_ip6\n"
    "}\n"

    "chain reveal {\n"
    "    meta priority set none\n"
    REVEAL("ip")
    REVEAL("ip6")
    "}\n"

    "chain before_translation {\n"
    "    ip daddr @held_ip ct label set " BEGAN_IN_BRIDGE "\n"
    "    ip6 daddr @held_ip6 ct label set " BEGAN_IN_BRIDGE "\n"
    "}\n"

    "chain after_translation {\n"
    "    meta priority " PASSED_BRIDGE " meta priority set none accept\n"
    "    ct status ! dnat accept\n"
    "    meta priority none goto hide\n"
    "    ct status ! confirmed ct label " BEGAN_IN_BRIDGE " goto hide\n"
    "}\n"

    /* br_netfilter calls the hook prerouting before the daemon can read the answer to its try. */
    "chain bridges_input {\n"
    "    type filter hook input priority -190; policy accept;\n"
    "    th dport " TRIAL_PORTS_TEXT " ct status ! dnat ct direction original goto screen_try\n"
    "    tcp dport " TRIAL_PORTS_TEXT " ct state invalid goto screen_try\n"
    "}\n";
// clang-format on

void bridges_add(struct bridges *bridges, const struct interface *interface)
{
    size_t at = 0;

    if (interface == NULL || !interface->is_bridge || bridges->n == BRIDGES_MAX ||
        !interface_has_plain_name(interface)) {
        return;
    }
    while (at < bridges->n && bridges->all[at].index < interface->index) {
        at++;
    }
    if (at < bridges->n && bridges->all[at].index == interface->index) {
        return;
    }
    memmove(&bridges->all[at + 1], &bridges->all[at], (bridges->n - at) * sizeof *bridges->all);
    bridges->all[at] = (struct bridge){.index = interface->index};
    snprintf(bridges->all[at].name, INTERFACE_NAME_SIZE, "%s", interface->name);
    bridges->n++;
}

bool bridges_have(const struct bridges *bridges, int index)
{
    for (size_t i = 0; i < bridges->n; i++) {
        if (bridges->all[i].index == index) {
            return true;
        }
    }
    return false;
}

bool bridges_have_crossing(const struct bridges *bridges, int index)
{
    for (size_t i = 0; i < bridges->n_crossings; i++) {
        if (bridges->crossings[i].index == index) {
            return true;
        }
    }
    return false;
}

void bridges_add_crossing(struct bridges *bridges, const struct interface *bridge)
{
    struct crossing *all = bridges->crossings;
    size_t at = bridges->n_crossings;

    if (at == BRIDGES_MAX || !interface_has_plain_name(bridge) ||
        bridges_have(bridges, bridge->index) || bridges_have_crossing(bridges, bridge->index)) {
        return;
    }
    for (; at > 0 && all[at - 1].index > bridge->index; at--) {
        all[at] = all[at - 1];
    }
    all[at] = (struct crossing){.index = bridge->index};
    snprintf(all[at].name, INTERFACE_NAME_SIZE, "%s", bridge->name);
    mac_format(&bridge->mac, all[at].mac);
    bridges->n_crossings++;
}

/* With `iif`, nft would refuse a saved ruleset while the bridge doesn't exist yet. */
static void write_match(const struct bridges *bridges, struct buffer *text)
{
    buffer_append_string(text, "    iifname {");
    for (size_t i = 0; i < bridges->n; i++) {
        buffer_printf(text, "%s \"%s\"", i == 0 ? "" : ",", bridges->all[i].name);
    }
    buffer_append_string(text, " } ");
}

/* Without br_netfilter, the table for direct return has taken such packets before they get here. */
void bridges_write_exceptions(const struct bridges *bridges, struct buffer *text)
{
    static const char *const rules[][2] = {
        {"chain translate_$ {\n", "$ daddr @passed_$ meta l4proto tcp accept\n}\n"},
        {"chain refuse {\n", "$ daddr @passed_$ meta l4proto tcp accept\n}\n"},
        {"chain refuse {\n", "$ daddr @passed_$ ^ accept\n}\n"},
    };

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        for (const struct rule_family *family = rule_families; family < rule_families + 2;
             family++) {
            if (bridges->n > 0) {
                rule_text_expand(text, family, rules[i][0]);
                write_match(bridges, text);
                rule_text_expand(text, family, rules[i][1]);
            }
            /* br_netfilter gives a frame for another machine the packet type of one for this node. */
            for (size_t k = 0; k < bridges->n_crossings; k++) {
                rule_text_expand(text, family, rules[i][0]);
                buffer_printf(text, "    iifname \"%s\" ether daddr != %s ",
                              bridges->crossings[k].name, bridges->crossings[k].mac);
                rule_text_expand(text, family, rules[i][1]);
            }
        }
    }
    if (bridges->n > 0) {
        buffer_append_string(text, "chain screen_answer {\n");
        write_match(bridges, text);
        buffer_append_string(text, "return\n}\n");
    }
}

/* Writes a chain of the hook prerouting whose one RULE is for packets from BRIDGES. */
static void write_prerouting(const struct bridges *bridges, const char *name, int priority,
                             const char *rule, struct buffer *text)
{
    buffer_printf(text,
                  "chain %s {\n"
                  "    type filter hook prerouting priority %d; policy accept;\n",
                  name, priority);
    write_match(bridges, text);
    buffer_printf(text, "%s\n}\n", rule);
}

void bridges_write_chains(const struct bridges *bridges, struct buffer *text)
{
    if (bridges->n == 0) {
        return;
    }
    buffer_append_string(text, chains);
    write_prerouting(bridges, "bridges_early", -101,
                     "meta priority none ct status ! confirmed goto before_translation", text);
    /* After the chains of firewalls, which expect the new destination. */
    write_prerouting(bridges, "bridges_late", 1000000, "goto after_translation", text);
    for (size_t i = 0; i < bridges->n; i++) {
        const struct bridge *bridge = &bridges->all[i];

        /* A chain can't change its interface, so its name has the index and the name's bytes. */
        buffer_printf(text, "chain bridge_%d_", bridge->index);
        for (const char *c = bridge->name; *c != '\0'; c++) {
            buffer_printf(text, "%02x", (unsigned char)*c);
        }
        buffer_printf(text,
                      " {\n"
                      "    type filter hook ingress device \"%s\" priority -1000; policy accept;\n"
                      "    meta priority " IS_HIDDEN " goto reveal\n"
                      "    meta priority " DIRECT_RULES_REFUSED
                      " meta l4proto tcp reject with tcp reset\n"
                      "    meta priority none meta priority set " PASSED_BRIDGE "\n"
                      "}\n",
                      bridge->name);
    }
}
