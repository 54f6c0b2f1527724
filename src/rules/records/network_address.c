#include "rules/records/network.h"

#include "rules/keys/config_address.h"
#include "rules/records/network_range.h"
#include "rules/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The packets of tunnels have headers in addition, and must fit into the MTU of the hosts'
 * links. */
#define OVN_MTU "1500"

/* Of an address in a range; keeps sums of indexes from overflowing. */
#define INDEX_MAX (UINT64_C(1) << 40)

bool network_uplink_address(const struct network *network, int family, struct ip *ret_ip)
{
    const char *text =
        string_map_get_or_empty(&network->config, family == 4 ? "volatile.network.ipv4.address"
                                                              : "volatile.network.ipv6.address");
    struct ip ip;

    if (!ip_parse(text, &ip) || ip.family != family) {
        return false;
    }
    *ret_ip = ip;
    return true;
}

/* The search for a free address in an uplink's ranges. */
struct search {
    const struct ip_subnet *gateway;
    bool (*taken)(const struct ip *ip, void *data);
    void *data;
    uint64_t n_passed; /* Addresses of all ranges before IP. */
    struct ip ip;      /* The result. */
};

/* The gateway, the network ID and the broadcast address aren't free, even if a range has them. */
static bool is_free(const struct search *search, const struct ip *ip)
{
    return ip_compare(ip, &search->gateway->address) != 0 &&
           ip_subnet_has_host(search->gateway, ip) && !search->taken(ip, search->data);
}

/* Finds the address with INDEX in RANGE. False: the range ends before it. */
static bool address_at(const struct ip_range *range, uint64_t index, struct ip *ret_ip)
{
    uint64_t carry = index;

    *ret_ip = range->first;
    for (size_t i = ret_ip->family == 4 ? 4 : 16; i > 0; i--) {
        carry += ret_ip->bytes[i - 1];
        ret_ip->bytes[i - 1] = (uint8_t)carry;
        carry >>= 8;
    }
    return carry == 0 && ip_range_contains(range, ret_ip);
}

static bool is_used(const struct search *search, const struct ip_range *range, uint64_t index)
{
    struct ip ip;

    return address_at(range, index, &ip) && !is_free(search, &ip);
}

/* The next two functions return the index of a free address, or the size of RANGE. */

static uint64_t find_first(const struct search *search, const struct ip_range *range)
{
    uint64_t index = 0;

    while (is_used(search, range, index)) {
        index++;
    }
    return index;
}

/* Doubles the index, and then bisects. It finds the end of the used addresses, or a gap in them. */
static uint64_t find_any(const struct search *search, const struct ip_range *range)
{
    uint64_t low = 0;
    uint64_t high = 0;

    while (high < INDEX_MAX && is_used(search, range, high)) {
        low = high + 1;
        high = 2 * high + 1;
    }
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;

        if (is_used(search, range, middle)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return high;
}

static int search_ranges(struct search *search, const char *ranges,
                         uint64_t (*find)(const struct search *, const struct ip_range *),
                         bool *ret_found, struct error *error)
{
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, ranges)) {
        return error_no_memory(error);
    }
    *ret_found = false;
    while (rv == ERROR_NONE && !*ret_found && (item = text_list_next(&list)) != NULL) {
        struct ip_range range;

        rv = network_range_parse(item, search->gateway, &range, error);
        if (rv == ERROR_NONE) {
            const uint64_t index = find(search, &range);

            search->n_passed += index;
            *ret_found = address_at(&range, index, &search->ip) && is_free(search, &search->ip);
        }
    }
    text_list_close(&list);
    return rv;
}

static int choose_from_ranges(const char *ranges, const struct ip_subnet *gateway,
                              bool (*taken)(const struct ip *ip, void *data), void *data,
                              struct ip *ret_ip, struct error *error)
{
    struct search search = {.gateway = gateway, .taken = taken, .data = data};
    const int family = gateway->address.family;
    bool found = false;
    int rv = search_ranges(&search, ranges, find_any, &found, error);

    /* A range that is invalid matters only if the earlier ones have no gap. */
    if (rv == ERROR_INVALID ||
        (rv == ERROR_NONE && (!found || search.n_passed <= NETWORK_FIRST_FREE_MAX))) {
        error_clear(error);
        rv = search_ranges(&search, ranges, find_first, &found, error);
    }
    if (rv == ERROR_INVALID) {
        return error_prefix(error, "Failed to parse uplink IPv%d OVN ranges: ", family);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!found) {
        return error_set(error, ERROR_INVALID,
                         "Failed to allocate uplink IPv%d address: No free IPs available", family);
    }
    *ret_ip = search.ip;
    return ERROR_NONE;
}

/* Chooses the address whose interface identifier is formed from the hardware address (RFC 4291,
 * appendix A), in the gateway's /64. */
static int choose_from_hwaddr(const char *hwaddr, const struct ip_subnet *gateway,
                              bool (*taken)(const struct ip *ip, void *data), void *data,
                              struct ip *ret_ip, struct error *error)
{
    struct ip ip = ip_subnet_first(gateway);
    unsigned mac[6];
    int rv = config_check_mac(NULL, hwaddr, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    sscanf(hwaddr, "%2x:%2x:%2x:%2x:%2x:%2x", &mac[0], &mac[1], &mac[2], &mac[3], &mac[4], &mac[5]);
    ip.bytes[8] = (uint8_t)(mac[0] ^ 0x02);
    ip.bytes[9] = (uint8_t)mac[1];
    ip.bytes[10] = (uint8_t)mac[2];
    ip.bytes[11] = 0xff;
    ip.bytes[12] = 0xfe;
    ip.bytes[13] = (uint8_t)mac[3];
    ip.bytes[14] = (uint8_t)mac[4];
    ip.bytes[15] = (uint8_t)mac[5];
    if (!ip_subnet_contains(gateway, &ip) || taken(&ip, data)) {
        return error_set(error, ERROR_INVALID,
                         "Failed to allocate uplink IPv6 address: No free IPs available");
    }
    *ret_ip = ip;
    return ERROR_NONE;
}

int network_choose_uplink_address(const struct network *uplink, int family, const char *hwaddr,
                                  bool (*taken)(const struct ip *ip, void *data), void *data,
                                  struct ip *ret_ip, struct error *error)
{
    const char *ranges = string_map_get_or_empty(&uplink->config, family == 4 ? "ipv4.ovn.ranges"
                                                                              : "ipv6.ovn.ranges");
    struct ip_subnet gateway;

    if (!network_gateway_subnet(uplink, family, &gateway)) {
        return error_set(error, ERROR_INVALID, "Uplink network doesn't have IPv%d configured",
                         family);
    }
    if (*ranges != '\0') {
        return choose_from_ranges(ranges, &gateway, taken, data, ret_ip, error);
    }
    if (family == 4) {
        return error_set(error, ERROR_INVALID,
                         "Missing required \"ipv4.ovn.ranges\" config key on uplink network");
    }
    return choose_from_hwaddr(hwaddr, &gateway, taken, data, ret_ip, error);
}

/* SplitMix64 (Steele, Lea, Flood 2014), which works with any seed. */
static uint64_t next_random(uint64_t *seed)
{
    uint64_t z = (*seed += UINT64_C(0x9e3779b97f4a7c15));

    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

/* -- Keys that the daemon fills in ----------------------------------------- */

#define MTU_KEY "bridge.mtu"

static const struct family_keys {
    const char *address;
    const char *nat;
} family_keys[] = {{"ipv4.address", "ipv4.nat"}, {"ipv6.address", "ipv6.nat"}};

#define N_FAMILIES (sizeof family_keys / sizeof family_keys[0])

static bool has_own_subnets(enum network_type type)
{
    return type != NETWORK_PHYSICAL && type != NETWORK_LAN;
}

/* Sets KEY if it is absent or empty. */
static bool set_default(struct network *network, const char *key, const char *value,
                        struct arena *arena)
{
    return *string_map_get_or_empty(&network->config, key) != '\0' ||
           string_map_set(&network->config, arena, key, value);
}

/* Replaces the address "auto" by ADDRESS, and then enables translation unless its key is set. */
static bool fill_address(struct network *network, const struct family_keys *keys, bool is_new,
                         const char *address, struct arena *arena)
{
    if (address == NULL || (is_new && !set_default(network, keys->address, "auto", arena))) {
        return false;
    }
    if (strcmp(string_map_get_or_empty(&network->config, keys->address), "auto") != 0) {
        return true;
    }
    return string_map_set(&network->config, arena, keys->address, address) &&
           set_default(network, keys->nat, "true", arena);
}

int network_fill_config(struct network *network, bool is_new, uint64_t seed, struct arena *arena,
                        struct error *error)
{
    uint64_t v4 = next_random(&seed);
    uint64_t v6 = next_random(&seed);
    const char *address_v4;
    const char *address_v6;

    if (!has_own_subnets(network->type)) {
        return ERROR_NONE;
    }
    address_v4 = arena_printf(arena, "10.%" PRIu64 ".%" PRIu64 ".1/24", (v4 & 0xffff) % 255,
                              (v4 >> 16 & 0xffff) % 255);
    address_v6 = arena_printf(arena, "fd42:%" PRIx64 ":%" PRIx64 ":%" PRIx64 "::1/64", v6 & 0xffff,
                              v6 >> 16 & 0xffff, v6 >> 32 & 0xffff);
    if (!fill_address(network, &family_keys[0], is_new, address_v4, arena) ||
        !fill_address(network, &family_keys[1], is_new, address_v6, arena) ||
        (network->type == NETWORK_OVN && !set_default(network, MTU_KEY, OVN_MTU, arena))) {
        return error_no_memory(error);
    }
    return ERROR_NONE;
}

static bool is_volatile(const char *key)
{
    return strncmp(key, "volatile.", strlen("volatile.")) == 0;
}

/* True: network_fill_config() or records/addresses/uplink.h may set the key of PAIR, and WANTED leaves it to
 * them. */
static bool is_left_to_daemon(enum network_type type, const struct string_pair *pair,
                              const char *wanted)
{
    for (size_t i = 0; has_own_subnets(type) && i < N_FAMILIES; i++) {
        if (strcmp(pair->key, family_keys[i].address) == 0) {
            /* "auto" asks for a subnet, and "none" isn't one. */
            return wanted == NULL ||
                   (strcmp(wanted, "auto") == 0 && strcmp(pair->value, "none") != 0);
        }
        if (strcmp(pair->key, family_keys[i].nat) == 0) {
            return wanted == NULL;
        }
    }
    return wanted == NULL &&
           (is_volatile(pair->key) || (type == NETWORK_OVN && (strcmp(pair->key, MTU_KEY) == 0 ||
                                                               strcmp(pair->key, "network") == 0)));
}

int network_keep_filled(const struct network *current, struct network *network, struct arena *arena,
                        struct error *error)
{
    for (size_t i = 0; i < current->config.n_pairs; i++) {
        const struct string_pair *pair = &current->config.pairs[i];

        if (is_left_to_daemon(current->type, pair, string_map_get(&network->config, pair->key)) &&
            !string_map_set(&network->config, arena, pair->key, pair->value)) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

int network_check_volatile(const struct string_map *wanted, const struct network *network,
                           struct error *error)
{
    for (size_t i = 0; i < wanted->n_pairs; i++) {
        const struct string_pair *pair = &wanted->pairs[i];

        if (is_volatile(pair->key) && pair->value[0] != '\0' &&
            strcmp(pair->value, string_map_get_or_empty(&network->config, pair->key)) != 0) {
            error_set(error, ERROR_INVALID,
                      "This is the network's address on its previous uplink: remove the key");
            return error_in_field(error, "config.%s", pair->key);
        }
    }
    return ERROR_NONE;
}
