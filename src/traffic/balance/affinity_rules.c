/* The packet's priority carries first the port's pool, then its affinity pool, and then the id of a target.
 * An affinity pool has the group, the picker for new clients, and a number for the port. */
#include "traffic/balance/affinity_rules.h"

#include "rules/keys/idle_timeout.h"
#include "traffic/balance/affinity_groups.h"
#include "traffic/balance/slots.h"
#include "traffic/health/diversion.h"
#include "traffic/kernel/nat.h"
#include "traffic/kernel/rule_text.h"

#include <assert.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/param.h>

/* The sweeps must renew the entries of open connections in time. */
#define TIMEOUT_MIN_S 5U

#define PICKER_SHIFT 16

static_assert(AFFINITY_TABLE_SIZE == 131072 && AFFINITY_GROUP_SHIFT == 24 &&
                  AFFINITY_TIMEOUT_MAX_S < 12 * 86400,
              "the rules have these numbers");

// clang-format off

/* In a statement, nft reads a mask only in the first field of a key. */
#define TABLE     "@" AFFINITY_TABLE_MAP "_$"
#define FIND_SLOT_TABLE "meta priority set meta priority & ff:ffff . $ daddr map @affinity_pools_$"

/* nft 1.0.6 can't update a map whose key has more than 16 bytes. See direct_key_address(). */
#define SHORT(FIELD) "jhash " FIELD " mod 4294967295 seed 1"
#define KEY_IP       "meta priority & ff00:0 . ip daddr . ip saddr"
#define KEY_IP6      "meta priority & ff00:0 . " SHORT("ip6 daddr") " . " SHORT("ip6 saddr")

/* An entry is added with the map's timeout, and then shortened. A saved ruleset wouldn't load if an entry
 * had more time left than its own timeout, as after the key was raised.
 *
 * Another processor may have added an entry first, which is why a new one is read back. */
#define TABLE_RULES(TYPE, KEY)                                                                     \
    "map " AFFINITY_TABLE_MAP "_$ { typeof meta priority . " TYPE " : meta priority;"              \
    " flags dynamic, timeout; timeout 12d; size 131072; }\n"                                       \
                                                                                                   \
    "chain affinity_find_$ {\n"                                                                    \
    "    meta priority set " KEY " map " TABLE " jump affinity_known_$\n"                          \
    "    $ daddr != @" AFFINITY_FULL_SET "_$ goto affinity_pick_$\n"                               \
    "}\n"                                                                                          \
                                                                                                   \
    "chain affinity_known_$ {\n"                                                                   \
    "    jump affinity_send_$\n"                                                                   \
    "    delete " TABLE " { " KEY " : meta priority }\n"                                           \
    "    jump affinity_port_$\n"                                                                   \
    "    " FIND_SLOT_TABLE "\n"                                                                          \
    "}\n"                                                                                          \
                                                                                                   \
    "chain affinity_add_$ {\n"                                                                     \
    "    add " TABLE " { " KEY " : meta priority }\n"                                              \
    "    meta priority set " KEY " map " TABLE " goto affinity_send_$\n"                           \
    "}\n"

static const char *const keys[] = {KEY_IP, KEY_IP6};

static const char *const table_rules[] = {
    TABLE_RULES("ip daddr . ip saddr", KEY_IP),
    TABLE_RULES("numgen random mod 1 . numgen random mod 1", KEY_IP6),
};

static const char family_rules[] =
    "set " AFFINITY_FULL_SET "_$ { type ~; }\n"

    /* Restores the port's pool. */
    "chain affinity_port_$ {\n"
    "    meta priority set $ daddr . meta l4proto . th dport map @ports_$\n"
    "    meta priority set $ daddr . meta l4proto . @th,16,8 map @intervals_$\n"
    "    $ daddr @spared_$ goto doubts_repeat_$\n"
    "}\n"

    /* Returns if the target keeps no clients. */
    "chain affinity_send_$ {\n"
    "    jump affinity_renew_$\n"
    "    meta l4proto tcp dnat $ to $ daddr . tcp dport . meta priority map @affinity_tcp_$\n"
    "    meta l4proto udp dnat $ to $ daddr . udp dport . meta priority map @affinity_udp_$\n"
    "    dnat $ to $ daddr . meta l4proto . @th,16,8 . meta priority map @affinity_intervals_$\n"
    "}\n"

    "chain affinity_$ {\n"
    "    % goto affinity_hash_$\n"
    "    " FIND_SLOT_TABLE " jump affinity_find_$\n"
    "    jump affinity_port_$\n"
    "    goto affinity_hash_$\n"
    "}\n";

// clang-format on

uint32_t affinity_rules_timeout_s(const struct service *service)
{
    return service == NULL || service->affinity_timeout_s == 0
               ? 0
               : idle_timeout_round(MAX(service->affinity_timeout_s, TIMEOUT_MIN_S));
}

/* A rule has a constant timeout. A key can't have a constant, so a number modulo 1 stands for it. */
static void write_renewal(struct buffer *text, const struct rule_family *family, const char *key)
{
    rule_text_expand(text, family, "chain affinity_renew_$ {\n");
    for (size_t i = idle_timeout_index(TIMEOUT_MIN_S); i < N_IDLE_TIMEOUTS; i++) {
        buffer_printf(text, "    %s daddr . numgen random mod 1 offset %" PRIu32, family->protocol,
                      idle_timeouts_s[i]);
        rule_text_expand(text, family, " @affinity_timeouts_$ update " TABLE);
        buffer_printf(text, " { %s timeout %" PRIu32 "s : meta priority } return\n", key,
                      idle_timeouts_s[i]);
    }
    buffer_append_string(text, "}\n");
}

/* The pickers by client are the last ones, and the most used. */
static void write_pickers(struct buffer *text, const struct rule_family *family)
{
    rule_text_expand(text, family, "chain affinity_pick_$ {\n");
    for (unsigned number = PICKER_LAST; number != PICKER_NONE; number--) {
        buffer_printf(text, "    meta priority & ff:0 == %x:0 meta priority set ", number);
        rule_text_slot(text, family, number);
        rule_text_expand(text, family, " map @affinity_slots_$ goto affinity_add_$\n");
    }
    buffer_append_string(text, "}\n");
}

void affinity_rules_write(struct buffer *text)
{
    for (size_t i = 0; i < 2; i++) {
        const struct rule_family *family = &rule_families[i];

        rule_text_expand(text, family, family_rules);
        rule_text_expand(text, family, table_rules[i]);
        write_renewal(text, family, keys[i]);
        write_pickers(text, family);
        rule_text_expand(text, family, "chain affinity_hash_$ {\n");
        rule_text_dispatch(text, family, NAT_REMEMBERS);
        rule_text_dispatch(text, family, NAT_REMEMBERS + NAT_GUARDED);
        rule_text_expand(text, family, "    goto count_refused_$\n}\n");
    }
}

static void add_number(const struct service *service, struct element element, uint32_t number,
                       struct elements *out)
{
    element.address = service->address;
    memcpy(element.target.bytes, &number, sizeof number);
    elements_add(out, &element);
}

static void add_slot_table(const struct service *service, uint32_t protocol, uint16_t port,
                           uint32_t slot_table, struct elements *out)
{
    add_number(service,
               (struct element){.set = SET_AFFINITY_SLOT_TABLES, .classid = protocol << 16 | port},
               slot_table, out);
}

/* The hash places new clients, so that another holder finds the same target for most. Adapted weights
 * change too often for that. A SYN that avoids silent targets makes no entry. */
static void add_slots(const struct service *service, const struct service_port *port,
                      const struct affinity_target *targets, size_t slots_per_target,
                      struct elements *out)
{
    const struct service_port in_use = service_port_in_use(service, port);
    const uint32_t group = targets->id >> AFFINITY_GROUP_SHIFT << AFFINITY_GROUP_SHIFT;
    struct service placing = *service;
    struct element slot = {.set = SET_AFFINITY_SLOTS};
    uint32_t chosen[SLOTS_MAX];
    unsigned picker;

    assert(port - service->ports < 1 << PICKER_SHIFT);
    placing.has_affinity = port->targets->adapted_weight == 0;
    picker = slots_choose_picker(&placing, &in_use, slots_per_target * in_use.n_targets);
    slot.classid = group | picker << PICKER_SHIFT | (uint32_t)(port - service->ports);
    add_slot_table(service, port->protocol, port->first, slot.classid, out);
    if (diversion_leaves_some(service, &in_use)) {
        add_slot_table(service, NAT_SPARE_PROTOCOL, port->first, group, out);
    }
    if (picker == PICKER_NONE) {
        return;
    }
    slots_fill(&placing, &in_use, picker_get(picker), chosen);
    targets += in_use.targets - port->targets;
    for (; slot.slot < picker_get(picker).n_slots; slot.slot++) {
        add_number(service, slot, targets[chosen[slot.slot]].id, out);
    }
}

static void add_translations(const struct service *service, const struct service_port *port,
                             const struct target *target, uint32_t id, struct elements *out)
{
    uint32_t size;

    for (uint32_t first = port->first; first <= port->last; first += size) {
        const uint16_t in_network_order = htons((uint16_t)first);
        struct element element = {.address = service->address,
                                  .classid = id,
                                  .target = target->address,
                                  .port = target->port != 0 ? target->port : (uint16_t)first};

        size = affinity_translation_size(port, target, first);
        if (size == 1) {
            element.set = port->protocol == IPPROTO_TCP ? SET_AFFINITY_TCP : SET_AFFINITY_UDP;
            memcpy(&element.slot, &in_network_order, sizeof in_network_order);
        } else {
            element.set = SET_AFFINITY_INTERVALS;
            element.protocol = port->protocol;
        }
        elements_add(out, &element);
    }
}

void affinity_rules_add_elements(const struct service *service, struct elements *out)
{
    struct affinity_groups groups;
    size_t slots_per_target;

    if (service->affinity_timeout_s == 0) {
        return;
    }
    if (!affinity_groups_init(&groups, service)) {
        elements_fail(out);
        return;
    }
    elements_add(out, &(struct element){.address = service->address,
                                        .set = SET_AFFINITY_TIMEOUTS,
                                        .slot = affinity_rules_timeout_s(service)});
    slots_per_target = nat_slots_per_target(service);
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (groups.of_port[i] == NULL) {
            continue;
        }
        add_slots(service, port, groups.of_port[i], slots_per_target, out);
        for (size_t j = 0; j < port->n_targets; j++) {
            if (affinity_groups_keep_clients(&groups, service, port, j)) {
                add_translations(service, port, &port->targets[j], groups.of_port[i][j].id, out);
            }
        }
    }
    affinity_groups_close(&groups);
}
