#include "rules/records/external_subnet.h"

#include "rules/keys/config_address.h"
#include "rules/keys/config_key.h"
#include "rules/keys/restricted_subnet.h"
#include "rules/records/network.h"
#include "rules/text.h"

#include <string.h>

struct ip_subnet external_subnet_of_host(const struct ip *ip)
{
    return (struct ip_subnet){.address = *ip, .prefix = ip->family == 4 ? 32 : 128};
}

size_t external_subnets_untranslated(const struct network *network, struct ip_subnet ret_subnets[2])
{
    static const char *const keys[][2] = {{"ipv4.address", "ipv4.nat"},
                                          {"ipv6.address", "ipv6.nat"}};
    size_t n = 0;

    for (size_t i = 0; i < 2; i++) {
        const char *address = string_map_get_or_empty(&network->config, keys[i][0]);
        struct ip_subnet subnet;

        if (!config_is_true(string_map_get(&network->config, keys[i][1])) &&
            ip_subnet_parse(address, &subnet)) {
            subnet.address = ip_subnet_first(&subnet);
            ret_subnets[n++] = subnet;
        }
    }
    return n;
}

size_t external_subnets_of_network(const struct network *network,
                                   struct ip_subnet ret_subnets[EXTERNAL_SUBNETS_MAX])
{
    static const char *const keys[] = {"ipv4.nat.address", "ipv6.nat.address"};
    size_t n = external_subnets_untranslated(network, ret_subnets);

    for (size_t i = 0; i < 2; i++) {
        struct ip ip;

        if (ip_parse(string_map_get_or_empty(&network->config, keys[i]), &ip)) {
            ret_subnets[n++] = external_subnet_of_host(&ip);
        }
    }
    return n;
}

int external_subnet_is_routed(const struct ip_subnet *subnet, const struct network *uplink,
                              bool *ret_routed, struct error *error)
{
    const char *routes = string_map_get_or_empty(
        &uplink->config, subnet->address.family == 4 ? "ipv4.routes" : "ipv6.routes");
    struct text_list list;
    const char *item;
    bool found = false;
    int rv = ERROR_NONE;

    if (*routes == '\0') {
        *ret_routed = false;
        return ERROR_NONE;
    }
    if (!text_list_init(&list, routes)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct ip_subnet route;

        rv = config_parse_subnet(item, &route, error);
        found = found || (rv == ERROR_NONE && ip_subnet_contains_subnet(&route, subnet));
    }
    text_list_close(&list);
    if (rv == ERROR_NONE) {
        *ret_routed = found;
    }
    return rv;
}

/* Returns the reason why no host of UPLINK can have the address IP, as the end of a sentence, or
 * NULL if a host can have it. */
static const char *host_fault(const struct ip *ip, const struct network *uplink)
{
    const char *fault = ip_host_fault(ip);
    struct ip_subnet subnet;

    if (fault != NULL) {
        return fault;
    }
    if (!network_gateway_subnet(uplink, ip->family, &subnet)) {
        return NULL;
    }
    if (ip_compare(&subnet.address, ip) == 0) {
        return "is the gateway of the uplink network";
    }
    if (ip_subnet_is_broadcast(&subnet, ip)) {
        return "is the broadcast address of the uplink network";
    }
    return ip_subnet_is_network_id(&subnet, ip) ? "is the network ID of the uplink network" : NULL;
}

int external_subnet_check_host(const struct ip *ip, const struct network *uplink,
                               struct error *error)
{
    const char *fault = host_fault(ip, uplink);
    char text[IP_TEXT_SIZE];

    if (fault == NULL) {
        return ERROR_NONE;
    }
    ip_format(ip, text);
    return error_set(error, ERROR_INVALID, "Address %s %s", TEXT_QUOTED(text), fault);
}

static bool is_host(const struct ip_subnet *subnet)
{
    return subnet->prefix == (subnet->address.family == 4 ? 32 : 128);
}

static int check_host(const struct ip_subnet *subnet, const struct network *uplink,
                      struct error *error)
{
    return is_host(subnet) ? external_subnet_check_host(&subnet->address, uplink, error)
                           : ERROR_NONE;
}

int external_subnet_check_uplink(const struct ip_subnet *subnet, const struct network *uplink,
                                 struct error *error)
{
    struct ip_subnet gateway;
    char text[IP_TEXT_SIZE];
    bool routed;
    int rv;

    ip_subnet_format(subnet, text);
    rv = external_subnet_is_routed(subnet, uplink, &routed, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    /* No route would make an address such as 0.0.0.0 valid. */
    if (routed || (is_host(subnet) && ip_host_fault(&subnet->address) != NULL)) {
        return check_host(subnet, uplink, error);
    }
    if (uplink->type == NETWORK_LAN) {
        return error_set(error, ERROR_INVALID, "Network doesn't contain %s in its routes",
                         TEXT_QUOTED(text));
    }
    if (!network_gateway_subnet(uplink, subnet->address.family, &gateway) ||
        !ip_subnet_contains_subnet(&gateway, subnet)) {
        return error_set(error, ERROR_INVALID, "Uplink network doesn't contain %s in its routes",
                         TEXT_QUOTED(text));
    }
    if (ip_subnet_contains(subnet, &gateway.address)) {
        return error_set(error, ERROR_INVALID, "Requested subnet %s would mask the uplink gateway",
                         TEXT_QUOTED(text));
    }
    return check_host(subnet, uplink, error);
}

int external_subnet_check_project(const struct ip_subnet *subnet, const char *uplink_name,
                                  const struct string_map *project_config, struct error *error)
{
    const char *subnets = string_map_get_or_empty(project_config, "restricted.networks.subnets");
    struct text_list list;
    const char *item;
    bool found = false;
    int rv = ERROR_NONE;

    if (!config_is_true(string_map_get_or_empty(project_config, "restricted")) ||
        *subnets == '\0') {
        return ERROR_NONE;
    }
    if (!text_list_init(&list, subnets)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct restricted_subnet allowed;

        rv = restricted_subnet_parse(item, &allowed, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Project restricted.networks.subnets: ");
        } else if (strlen(uplink_name) == allowed.uplink_size &&
                   memcmp(uplink_name, allowed.uplink, allowed.uplink_size) == 0) {
            found = found || ip_subnet_contains_subnet(&allowed.subnet, subnet);
        }
    }
    text_list_close(&list);
    if (rv == ERROR_NONE && !found) {
        char text[IP_TEXT_SIZE];

        ip_subnet_format(subnet, text);
        rv = error_set(error, ERROR_INVALID,
                       "Project doesn't contain %s in its restricted uplink subnets",
                       TEXT_QUOTED(text));
    }
    return rv;
}
