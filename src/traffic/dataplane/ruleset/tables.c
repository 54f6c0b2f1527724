#include "traffic/dataplane/ruleset/tables.h"

#include "traffic/dataplane/host/mute.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/port_reuse.h"
#include "traffic/dataplane/netlink/rule_text.h"
#include "traffic/model/balance/slots.h"
#include "traffic/net/export_routes.h"

static void define_flag(struct buffer *values, const char *name, bool is_set)
{
    rule_text_define(values, name, is_set ? "yes" : "");
}

/* Defines the placeholder NAME as a list with two words for each picker (slots.h): its
 * number plus FLAGS, shifted as in a slot table's number; and the name of its chain. */
static void define_pickers(struct buffer *values, const char *name, unsigned flags,
                           bool has_hashing)
{
    rule_text_define(values, name, "");
    for (unsigned number = 1; number <= PICKER_LAST; number++) {
        const struct picker picker = picker_get(number);

        if (has_hashing || !picker.is_by_client) {
            buffer_printf(values, "%u %s_%u ", (number + flags) << NAT_PICKER_SHIFT,
                          picker.is_by_client ? "by_client" : "random", picker.n_slots);
        }
    }
}

/* Defines the placeholder NAME as a list of the hashing (IS_BY_CLIENT) or random pickers, largest
 * first. Each has two words: its count of slots, and its number << AFFINITY_PICKER_SHIFT. */
static void define_sizes(struct buffer *values, const char *name, bool is_by_client)
{
    rule_text_define(values, name, "");
    for (unsigned number = PICKER_LAST; number != PICKER_NONE; number--) {
        if (picker_get(number).is_by_client == is_by_client) {
            buffer_printf(values, "%u %u ", picker_get(number).n_slots,
                          number << AFFINITY_PICKER_SHIFT);
        }
    }
}

/* Defines the placeholder NAME as a list of the prefix lengths in `allowed`, each with its mask. */
static void define_prefixes(struct buffer *values, const char *name, int family)
{
    struct ip mask = {.family = family};

    rule_text_define(values, name, "");
    for (unsigned n_bits = 1; n_bits <= (family == 4 ? 32U : 128U); n_bits++) {
        mask.bytes[(n_bits - 1) / 8] |= (uint8_t)(0x80U >> (n_bits - 1) % 8);
        if (n_bits % NAT_PREFIX_STEP == 0) {
            buffer_printf(values, "%u %s ", n_bits, IP_TEXT(&mask));
        }
    }
}

static void define_all_pickers(struct buffer *values, bool has_hashing)
{
    define_flag(values, "has_hashing", has_hashing);
    define_pickers(values, "plain_pickers", 0, has_hashing);
    define_pickers(values, "guarded_pickers", NAT_GUARDED, has_hashing);
    define_pickers(values, "affinity_pickers", NAT_REMEMBERS, has_hashing);
    define_pickers(values, "guarded_affinity_pickers", NAT_GUARDED + NAT_REMEMBERS, has_hashing);
    define_sizes(values, "random_sizes", false);
    define_sizes(values, "client_sizes", true);
}

static void define_constants(struct buffer *values)
{
    rule_text_define(values, "export_routes_source", IP_TEXT(&export_routes_source));
    /* For the sets that the daemon empties in both families, whichever the table has. */
    rule_text_define(values, "both_families", "ip ipv4_addr ip6 ipv6_addr");
    define_prefixes(values, "ipv4_prefixes", 4);
    define_prefixes(values, "ipv6_prefixes", 6);
    rule_text_define(values, "affinity_timeouts", "");
    for (size_t i = idle_timeout_index(AFFINITY_TIMEOUT_MIN_S); i < N_IDLE_TIMEOUTS; i++) {
        buffer_printf(values, "%u ", idle_timeouts_s[i]);
    }
    rule_text_define(values, "vouch_times", "");
    for (unsigned s = MUTE_VOUCH_MIN_S; s <= MUTE_VOUCH_MAX_S; s++) {
        buffer_printf(values, "%u %u %u ", MUTE_VOUCH_PRIORITY | s, s, s + MUTE_S);
    }
}

/* Appends the suffix for the name of an interface's chain, and the interface's NAME. A chain can't
 * change its interface, so the suffix has the interface's index and its name in hex. */
static void append_hook(struct buffer *values, int index, const char *name)
{
    buffer_printf(values, "%d_", index);
    for (const char *c = name; *c != '\0'; c++) {
        buffer_printf(values, "%02x", (unsigned char)*c);
    }
    buffer_printf(values, " %s ", name);
}

/* Defines the lists of interfaces. The names need no escaping: see interface_has_plain_name(). */
static void define_interfaces(struct buffer *values, const struct bridges *bridges,
                              const struct entrances *entrances)
{
    rule_text_define(values, "bridges", "");
    for (size_t i = 0; bridges != NULL && i < bridges->n; i++) {
        append_hook(values, bridges->all[i].index, bridges->all[i].name);
    }
    rule_text_define(values, "bridge_names", "");
    for (size_t i = 0; bridges != NULL && i < bridges->n; i++) {
        buffer_printf(values, "%s\"%s\"", i == 0 ? "" : ", ", bridges->all[i].name);
    }
    rule_text_define(values, "crossings", "");
    for (size_t i = 0; bridges != NULL && i < bridges->n_crossings; i++) {
        buffer_printf(values, "%s %s ", bridges->crossings[i].name, bridges->crossings[i].mac);
    }
    rule_text_define(values, "entrances", "");
    for (size_t i = 0; entrances != NULL && i < entrances->n; i++) {
        append_hook(values, entrances->all[i].index, entrances->all[i].name);
        buffer_printf(values, "%s ", entrances->all[i].is_bridge ? "yes" : "");
    }
}

static void define_own_forwarding(struct buffer *values, const struct own_forwarding *own)
{
    rule_text_define(values, "own_forwarding", "");
    for (size_t i = 0; own != NULL && i < own->n; i++) {
        const struct filtered_interface *each = &own->all[i];

        buffer_printf(values, "%s %s %s %s ", each->name, each->is_bridge ? "yes" : "",
                      each->has_ipv4 ? "yes" : "", each->has_ipv6 ? "yes" : "");
    }
    define_flag(values, "has_host_ipv6", own != NULL && own->has_host_ipv6);
    rule_text_define(values, "routed_interfaces", "");
    for (size_t i = 0; own != NULL && i < own->terms.n_routed; i++) {
        buffer_printf(values, "%s ", own->terms.routed[i]);
    }
}

/* Returns the only family that TABLE needs, or 0. Other nodes may send flows of any family for the
 * maps of the netdev table, so that table has both. */
static int get_only_family(enum table_kind table, const struct ruleset_extras *extras)
{
    if (table != TABLE_INET || (extras->has_ipv4 && extras->has_ipv6)) {
        return 0;
    }
    return extras->has_ipv6 ? 6 : 4;
}

int tables_write(enum table_kind table, const struct table_variant *variant, struct buffer *out,
                 struct error *error)
{
    static const char *const files[] = {[TABLE_INET] = "\"dataplane/ruleset/inet.nft\"",
                                        [TABLE_NETDEV] = "\"dataplane/direct/netdev.nft\"",
                                        [TABLE_ARP] = "\"dataplane/host/arp.nft\"",
                                        [TABLE_FEATURES] = "\"dataplane/ruleset/features.nft\""};
    const struct ruleset_extras *extras = &variant->extras;
    struct buffer values = {0};
    int code;

    rule_text_define(&values, "table", files[table]);
    define_flag(&values, "is_direct", table == TABLE_NETDEV);
    define_flag(&values, "has_log", variant->has_log);
    define_flag(&values, "has_labels", variant->has_labels);
    define_flag(&values, "has_mangling", variant->has_mangling);
    define_flag(&values, "has_hints", variant->has_labels && variant->has_log);
    define_flag(&values, "has_option_reset", variant->has_option_reset);
    define_flag(&values, "has_plain_key", variant->has_plain_key);
    define_flag(&values, "has_udp", extras->has_udp);
    define_flag(&values, "has_direct", extras->has_direct);
    define_flag(&values, "has_allow", extras->has_allow);
    define_flag(&values, "has_client_source", extras->has_client_source);
    define_flag(&values, "has_node_source", extras->has_node_source || extras->has_source_pools);
    define_flag(&values, "has_second_try", extras->has_second_try);
    define_flag(&values, "has_served", extras->has_served || extras->has_watch);
    define_flag(&values, "has_watch", extras->has_watch);
    define_flag(&values, "has_unwatched", extras->has_unwatched);
    define_flag(&values, "has_unchecked", extras->has_unchecked);
    define_flag(&values, "has_own_targets", extras->has_own_targets);
    define_flag(&values, "has_floating", extras->has_floating);
    define_flag(&values, "has_other_ports", extras->has_other_ports);
    define_flag(&values, "has_bgp", extras->has_bgp);
    define_flag(&values, "has_mute", extras->has_mute);
    define_flag(&values, "has_barriers", extras->has_barriers);
    define_flag(&values, "has_source_pools", extras->has_source_pools);
    define_flag(&values, "has_early_filter", extras->has_early_filter);
    define_flag(&values, "has_affinity", extras->has_affinity);
    define_flag(&values, "has_connection_events",
                extras->has_connection_events && variant->has_log);
    define_flag(&values, "has_timeouts", extras->timeouts != NULL);
    define_flag(&values, "has_port_reuse",
                extras->has_port_reuse && extras->timeouts != NULL && variant->has_labels &&
                    variant->has_log && variant->has_option_reset);
    define_flag(&values, "has_kept_ports", extras->has_kept_ports);
    port_reuse_define(&values);
    timeouts_define(extras->timeouts != NULL ? extras->timeouts : &(struct timeouts){0},
                    extras->timeout_objects, &values);
    define_interfaces(&values, variant->bridges, variant->entrances);
    define_own_forwarding(&values, extras->own_forwarding);
    define_all_pickers(&values, extras->has_hashing || extras->has_affinity);
    define_constants(&values);
    code = rule_text_expand(rule_lines, &values, get_only_family(table, extras), out, error);
    buffer_close(&values);
    return code;
}
