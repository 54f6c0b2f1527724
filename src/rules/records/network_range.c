#include "rules/records/network_range.h"

#include "rules/cause.h"
#include "rules/keys/config_key.h"
#include "rules/records/network.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

bool network_gateway_subnet(const struct network *uplink, int family, struct ip_subnet *ret_subnet)
{
    /* A bridge has an address of its own; a physical network has only the address of its
     * gateway. */
    const char *text =
        string_map_get_or_empty(&uplink->config, family == 4 ? "ipv4.address" : "ipv6.address");
    struct ip_subnet subnet;

    if (*text == '\0') {
        text =
            string_map_get_or_empty(&uplink->config, family == 4 ? "ipv4.gateway" : "ipv6.gateway");
    }
    if (!ip_subnet_parse(text, &subnet) || subnet.address.family != family) {
        return false;
    }
    *ret_subnet = subnet;
    return true;
}

static void add_prefix(struct ip *ip, const struct ip_subnet *subnet)
{
    struct ip network = ip_subnet_first(subnet);

    if (ip->family == network.family && ip->bytes[0] == 0) {
        for (size_t i = 0; i < sizeof ip->bytes; i++) {
            ip->bytes[i] |= network.bytes[i];
        }
    }
}

/* True: TEXT is two addresses of one family, and the first is the higher one. */
static bool is_backward(const char *text)
{
    const char *dash = strchr(text, '-');
    char first_text[IP_TEXT_SIZE];
    struct ip first;
    struct ip last;

    if (dash == NULL || dash - text >= IP_TEXT_SIZE) {
        return false;
    }
    snprintf(first_text, sizeof first_text, "%.*s", (int)(dash - text), text);
    return ip_parse(first_text, &first) && ip_parse(dash + 1, &last) &&
           first.family == last.family && ip_compare(&first, &last) > 0;
}

int network_range_parse(const char *text, const struct ip_subnet *subnet,
                        struct ip_range *ret_range, struct error *error)
{
    struct ip_range range;

    if (is_backward(text)) {
        return error_set(error, ERROR_INVALID, "IP range %s ends before it begins",
                         TEXT_QUOTED(text));
    }
    if (strchr(text, '-') == NULL || !ip_range_parse(text, &range)) {
        return error_set(error, ERROR_INVALID, "IP range %s isn't a range of addresses",
                         TEXT_QUOTED(text));
    }
    if (subnet != NULL) {
        add_prefix(&range.first, subnet);
        add_prefix(&range.last, subnet);
        if (!ip_subnet_contains(subnet, &range.first) || !ip_subnet_contains(subnet, &range.last)) {
            struct ip_subnet allowed = {ip_subnet_first(subnet), subnet->prefix};
            char allowed_text[IP_TEXT_SIZE];

            ip_subnet_format(&allowed, allowed_text);
            return error_set(error, ERROR_INVALID,
                             "IP range %s does not fall within any of the allowed networks [%s]",
                             TEXT_QUOTED(text), allowed_text);
        }
    }
    *ret_range = range;
    return ERROR_NONE;
}

/* Returns an error if a range of the list DHCP_RANGES overlaps with OVN_RANGE. */
static int check_overlap(const struct ip_range *ovn_range, const char *ovn_text,
                         const char *dhcp_ranges, const struct ip_subnet *subnet, int family,
                         struct error *error)
{
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, dhcp_ranges)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct ip_range range;

        rv = network_range_parse(item, subnet, &range, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Failed parsing ipv%d.dhcp.ranges: ", family);
        } else if (ip_range_overlaps(ovn_range, &range)) {
            rv = error_set(error, ERROR_INVALID,
                           "The range specified in \"ipv%d.ovn.ranges\" (%s) cannot overlap with "
                           "\"ipv%d.dhcp.ranges\"",
                           family, TEXT_QUOTED(ovn_text), family);
        }
    }
    text_list_close(&list);
    return rv;
}

static const char *get(const struct network *network, int family, const char *key)
{
    char full[32];

    snprintf(full, sizeof full, "ipv%d.%s", family, key);
    return string_map_get_or_empty(&network->config, full);
}

static int check_family(const struct network *network, int family, struct error *error)
{
    const char *ovn_ranges = get(network, family, "ovn.ranges");
    const char *dhcp_ranges = get(network, family, "dhcp.ranges");
    struct ip_subnet subnet;
    bool has_subnet = ip_subnet_parse(get(network, family, "address"), &subnet);
    /* Only stateful DHCPv6 uses ranges. */
    bool hands_out = family == 4 || config_is_true(get(network, family, "dhcp.stateful"));
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (*ovn_ranges == '\0' || config_is_false(get(network, family, "dhcp"))) {
        return ERROR_NONE;
    }
    if (has_subnet && hands_out && *dhcp_ranges == '\0') {
        return error_set(error, ERROR_INVALID,
                         "\"ipv%d.ovn.ranges\" must be used in conjunction with non-overlapping "
                         "\"ipv%d.dhcp.ranges\" when %s is enabled",
                         family, family, family == 4 ? "DHCPv4" : "stateful DHCPv6");
    }
    if (!text_list_init(&list, ovn_ranges)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct ip_range range;

        rv = network_range_parse(item, has_subnet ? &subnet : NULL, &range, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Failed parsing ipv%d.ovn.ranges: ", family);
        } else if (hands_out && *dhcp_ranges != '\0') {
            rv = check_overlap(&range, item, dhcp_ranges, has_subnet ? &subnet : NULL, family,
                               error);
        }
    }
    text_list_close(&list);
    return rv;
}

int network_check_bridge_ranges(const struct network *network, struct error *error)
{
    int rv = check_family(network, 4, error);

    if (rv != ERROR_NONE) {
        return cause_config(rv, "ipv4.ovn.ranges", error);
    }
    return cause_config(check_family(network, 6, error), "ipv6.ovn.ranges", error);
}

/* Checks the list of ranges in KEY, unless CURRENT has the same. SUBNET may be NULL. */
static int check_new_ranges(const struct network *current, const struct network *network,
                            const char *key, const struct ip_subnet *subnet, struct error *error)
{
    const char *ranges = string_map_get_or_empty(&network->config, key);
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (*ranges == '\0' ||
        (current != NULL && strcmp(ranges, string_map_get_or_empty(&current->config, key)) == 0)) {
        return ERROR_NONE;
    }
    if (!text_list_init(&list, ranges)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct ip_range range;

        rv = network_range_parse(item, subnet, &range, error);
    }
    text_list_close(&list);
    if (rv == ERROR_INVALID) {
        error_prefix(error, "Failed parsing %s: ", key);
    }
    return cause_config(rv, key, error);
}

int network_check_new_ranges(const struct network *current, const struct network *network,
                             struct error *error)
{
    static const struct {
        const char *key;
        int family; /* Of the subnet that must have the ranges; 0: none must. */
    } keys[] = {
        {"ipv4.ovn.ranges", 4},
        {"ipv6.ovn.ranges", 6},
        {"ipv4.dhcp.ranges", 0},
        {"ipv6.dhcp.ranges", 0},
    };
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < sizeof keys / sizeof keys[0]; i++) {
        struct ip_subnet subnet;
        bool has_subnet =
            keys[i].family != 0 && network_gateway_subnet(network, keys[i].family, &subnet);

        rv = check_new_ranges(current, network, keys[i].key, has_subnet ? &subnet : NULL, error);
    }
    return rv;
}

int network_ranges_offer(const struct network *uplink, const struct ip *ip, bool *ret_offered,
                         struct error *error)
{
    const char *ranges = get(uplink, ip->family, "ovn.ranges");
    struct ip_subnet gateway;
    struct text_list list;
    const char *item;
    bool found = false;

    if (!network_gateway_subnet(uplink, ip->family, &gateway) ||
        !ip_subnet_has_host(&gateway, ip) || ip_compare(&gateway.address, ip) == 0) {
        *ret_offered = false;
        return ERROR_NONE;
    }
    if (!text_list_init(&list, ranges)) {
        return error_no_memory(error);
    }
    while (!found && (item = text_list_next(&list)) != NULL) {
        struct ip_range range;
        struct error invalid; /* An invalid range offers nothing. */

        found = network_range_parse(item, &gateway, &range, &invalid) == ERROR_NONE &&
                ip_range_contains(&range, ip);
    }
    text_list_close(&list);
    *ret_offered = found || *ranges == '\0';
    return ERROR_NONE;
}
