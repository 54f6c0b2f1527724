#include "rules/ip.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

static const uint8_t mapped_prefix[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

static unsigned bits_of(const struct ip *ip)
{
    return ip->family == 4 ? 32 : 128;
}

/* Parses an address with inet_pton(3), which is as strict as Go's parser. Returns the number of
 * bits in the notation of TEXT; 0: invalid. An IPv4-mapped address has 128 bits, although RET_IP is
 * an IPv4 address. */
static unsigned parse(const char *text, struct ip *ret_ip)
{
    struct ip ip = {.family = 4};

    if (inet_pton(AF_INET, text, ip.bytes) == 1) {
        *ret_ip = ip;
        return 32;
    }
    if (inet_pton(AF_INET6, text, ip.bytes) != 1) {
        return 0;
    }
    ip.family = 6;
    if (memcmp(ip.bytes, mapped_prefix, sizeof mapped_prefix) == 0) {
        uint8_t v4[4];

        memcpy(v4, ip.bytes + sizeof mapped_prefix, sizeof v4);
        ip = (struct ip){.family = 4};
        memcpy(ip.bytes, v4, sizeof v4);
    }
    *ret_ip = ip;
    return 128;
}

bool ip_parse(const char *text, struct ip *ret_ip)
{
    return parse(text, ret_ip) != 0;
}

static unsigned group_at(const uint8_t *bytes, size_t i)
{
    return (unsigned)bytes[2 * i] << 8 | bytes[2 * i + 1];
}

/* Writes an IPv6 address in canonical form. inet_ntop(3) isn't used, because it would write
 * ::102:304 as ::1.2.3.4. RFC 5952 allows that for addresses that are known to have an embedded
 * IPv4 address, but Go never does it. */
static void format_v6(const uint8_t bytes[16], char out[IP_TEXT_SIZE])
{
    unsigned groups[8];
    int zeros_at = -1; /* The start of the first of the longest runs of two or more zero groups. */
    int n_zeros = 1;
    size_t used = 0;

    for (int i = 0; i < 8; i++) {
        groups[i] = group_at(bytes, (size_t)i);
    }
    for (int i = 0, run = 0; i < 8; i++) {
        run = groups[i] == 0 ? run + 1 : 0;
        if (run > n_zeros) {
            n_zeros = run;
            zeros_at = i - run + 1;
        }
    }
    for (int i = 0; i < 8; i++) {
        if (i == zeros_at) {
            used += (size_t)snprintf(out + used, IP_TEXT_SIZE - used, "::");
            i += n_zeros - 1;
        } else {
            bool colon = i > 0 && out[used - 1] != ':';
            used += (size_t)snprintf(out + used, IP_TEXT_SIZE - used, "%s%x", colon ? ":" : "",
                                     groups[i]);
        }
    }
}

/* Each write formats several addresses, and printf() would take ten times as long. */
static void format_v4(const uint8_t bytes[4], char *out)
{
    for (size_t i = 0; i < 4; i++) {
        if (bytes[i] >= 100) {
            *out++ = (char)('0' + bytes[i] / 100);
        }
        if (bytes[i] >= 10) {
            *out++ = (char)('0' + bytes[i] / 10 % 10);
        }
        *out++ = (char)('0' + bytes[i] % 10);
        *out++ = i < 3 ? '.' : '\0';
    }
}

const char *ip_format(const struct ip *ip, char out[IP_TEXT_SIZE])
{
    if (ip->family == 4) {
        format_v4(ip->bytes, out);
    } else {
        format_v6(ip->bytes, out);
    }
    return out;
}

const char *ip_protocol_name(unsigned protocol)
{
    return protocol == IPPROTO_TCP ? "tcp" : "udp";
}

void ip_format_host(const struct ip *ip, char out[IP_TEXT_SIZE])
{
    struct ip_subnet subnet = ip_host_subnet(ip);

    ip_subnet_format(&subnet, out);
}

int ip_compare(const struct ip *a, const struct ip *b)
{
    if (a->family != b->family) {
        return a->family < b->family ? -1 : 1;
    }
    return memcmp(a->bytes, b->bytes, sizeof a->bytes);
}

int ip_compare_leading(const void *a, const void *b)
{
    return ip_compare(a, b);
}

bool ip_next(const struct ip *ip, struct ip *ret_ip)
{
    struct ip next = *ip;

    for (unsigned i = bits_of(ip) / 8; i > 0; i--) {
        next.bytes[i - 1]++;
        if (next.bytes[i - 1] != 0) {
            *ret_ip = next;
            return true;
        }
    }
    return false;
}

static bool parse_prefix(const char *text, unsigned *ret_prefix)
{
    unsigned prefix = 0;

    if (*text == '\0') {
        return false;
    }
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9') {
            return false;
        }
        prefix = prefix * 10 + (unsigned)(*text - '0');
        if (prefix > 128) {
            return false;
        }
    }
    *ret_prefix = prefix;
    return true;
}

bool ip_subnet_parse(const char *text, struct ip_subnet *ret_subnet)
{
    const char *slash = strchr(text, '/');
    char address[INET6_ADDRSTRLEN];
    struct ip_subnet subnet;
    unsigned bits;

    if (slash == NULL || (size_t)(slash - text) >= sizeof address) {
        return false;
    }
    memcpy(address, text, (size_t)(slash - text));
    address[slash - text] = '\0';
    bits = parse(address, &subnet.address);
    if (bits == 0 || !parse_prefix(slash + 1, &subnet.prefix) || subnet.prefix > bits) {
        return false;
    }
    if (bits == 128 && subnet.address.family == 4) {
        /* ::ffff:192.0.2.0/120 is 192.0.2.0/24. With a prefix below /96 the subnet isn't an IPv4
         * subnet. */
        if (subnet.prefix < 96) {
            return false;
        }
        subnet.prefix -= 96;
    }
    *ret_subnet = subnet;
    return true;
}

bool ip_subnet_contains(const struct ip_subnet *subnet, const struct ip *ip)
{
    unsigned whole = subnet->prefix / 8;
    unsigned rest = subnet->prefix % 8;
    uint8_t mask = (uint8_t)(0xff << (8 - rest));

    if (subnet->address.family != ip->family ||
        memcmp(subnet->address.bytes, ip->bytes, whole) != 0) {
        return false;
    }
    return rest == 0 || ((subnet->address.bytes[whole] ^ ip->bytes[whole]) & mask) == 0;
}

bool ip_subnet_contains_subnet(const struct ip_subnet *outer, const struct ip_subnet *inner)
{
    return outer->prefix <= inner->prefix && ip_subnet_contains(outer, &inner->address);
}

bool ip_subnet_overlaps(const struct ip_subnet *a, const struct ip_subnet *b)
{
    return ip_subnet_contains_subnet(a, b) || ip_subnet_contains_subnet(b, a);
}

const char *ip_subnet_format(const struct ip_subnet *subnet, char out[IP_TEXT_SIZE])
{
    size_t used;

    ip_format(&subnet->address, out);
    used = strlen(out);
    snprintf(out + used, IP_TEXT_SIZE - used, "/%u", subnet->prefix);
    return out;
}

/* Clears the host bits, or sets them all. */
static struct ip with_host_bits(const struct ip_subnet *subnet, bool set)
{
    struct ip ip = subnet->address;

    for (unsigned i = subnet->prefix; i < bits_of(&ip); i++) {
        uint8_t bit = (uint8_t)(0x80 >> (i % 8));

        ip.bytes[i / 8] =
            set ? (uint8_t)(ip.bytes[i / 8] | bit) : (uint8_t)(ip.bytes[i / 8] & ~bit);
    }
    return ip;
}

struct ip ip_subnet_first(const struct ip_subnet *subnet)
{
    return with_host_bits(subnet, false);
}

struct ip ip_subnet_last(const struct ip_subnet *subnet)
{
    return with_host_bits(subnet, true);
}

static bool has_reserved_addresses(const struct ip_subnet *subnet)
{
    return subnet->prefix + 1 < bits_of(&subnet->address);
}

bool ip_subnet_is_network_id(const struct ip_subnet *subnet, const struct ip *ip)
{
    struct ip first = ip_subnet_first(subnet);

    return has_reserved_addresses(subnet) && ip_compare(&first, ip) == 0;
}

bool ip_subnet_is_broadcast(const struct ip_subnet *subnet, const struct ip *ip)
{
    struct ip last = ip_subnet_last(subnet);

    return ip->family == 4 && has_reserved_addresses(subnet) && ip_compare(&last, ip) == 0;
}

bool ip_is_link_local(const struct ip *ip)
{
    static const struct ip_subnet subnets[] = {{{4, {169, 254}}, 16}, {{6, {0xfe, 0x80}}, 10}};

    return ip_subnet_contains(&subnets[ip->family == 6], ip);
}

const char *ip_host_fault(const struct ip *ip)
{
    static const struct {
        struct ip_subnet subnet;
        const char *fault;
    } reserved[] = {
        {{{4, {0}}, 8}, "is an unspecified address"},
        {{{6, {0}}, 128}, "is an unspecified address"},
        {{{4, {127}}, 8}, "is a loopback address"},
        {{{6, {[15] = 1}}, 128}, "is a loopback address"},
        {{{4, {224}}, 4}, "is a multicast address"},
        {{{6, {0xff}}, 8}, "is a multicast address"},
        {{{4, {255, 255, 255, 255}}, 32}, "is a broadcast address"},
    };

    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        if (ip_subnet_contains(&reserved[i].subnet, ip)) {
            return reserved[i].fault;
        }
    }
    return NULL;
}

bool ip_subnet_has_host(const struct ip_subnet *subnet, const struct ip *ip)
{
    return ip_subnet_contains(subnet, ip) && !ip_subnet_is_network_id(subnet, ip) &&
           !ip_subnet_is_broadcast(subnet, ip);
}

/* One prefix for each value of the last octet that the subnet restricts, or of the third one. */
static bool text_prefix_v4(const uint8_t *first, unsigned n_bits, unsigned i,
                           char out[IP_TEXT_SIZE])
{
    unsigned n_octets = n_bits > 16 ? 3 : n_bits > 8 ? 2 : 1;
    unsigned n_free_bits = n_bits < 8 * n_octets ? 8 * n_octets - n_bits : 0;
    size_t used = 0;

    for (unsigned octet = 0; octet < n_octets; octet++) {
        used += (size_t)snprintf(out + used, IP_TEXT_SIZE - used, "%u.",
                                 first[octet] + (octet == n_octets - 1 ? i : 0));
    }
    return i < 1U << n_free_bits;
}

/* The whole groups of the subnet, up to the first one that may be written either as "0" or as part
 * of "::". */
static bool text_prefix_v6(const uint8_t *first, unsigned n_bits, unsigned i,
                           char out[IP_TEXT_SIZE])
{
    size_t n_groups = n_bits < 128 ? n_bits / 16 : 7; /* No colon follows the last group. */
    size_t used = 0;

    out[0] = '\0';
    for (size_t g = 0; g < n_groups; g++) {
        if (group_at(first, g) == 0 && group_at(first, g + 1) == 0) {
            snprintf(out + used, IP_TEXT_SIZE - used, "%s", i == 0 ? "0:" : ":");
            return i < 2;
        }
        used += (size_t)snprintf(out + used, IP_TEXT_SIZE - used, "%x:", group_at(first, g));
    }
    return i < 1;
}

bool ip_subnet_text_prefix(const struct ip_subnet *subnet, unsigned i, char out[IP_TEXT_SIZE])
{
    struct ip first = ip_subnet_first(subnet);

    return first.family == 4 ? text_prefix_v4(first.bytes, subnet->prefix, i, out)
                             : text_prefix_v6(first.bytes, subnet->prefix, i, out);
}

bool ip_range_parse(const char *text, struct ip_range *ret_range)
{
    const char *dash = strchr(text, '-');
    char first[INET6_ADDRSTRLEN];
    struct ip_range range;
    size_t size = dash == NULL ? strlen(text) : (size_t)(dash - text);

    if (size >= sizeof first) {
        return false;
    }
    memcpy(first, text, size);
    first[size] = '\0';
    if (!ip_parse(first, &range.first)) {
        return false;
    }
    range.last = range.first;
    if (dash != NULL && !ip_parse(dash + 1, &range.last)) {
        return false;
    }
    if (range.first.family != range.last.family || ip_compare(&range.first, &range.last) > 0) {
        return false;
    }
    *ret_range = range;
    return true;
}

bool ip_range_contains(const struct ip_range *range, const struct ip *ip)
{
    return ip->family == range->first.family && ip_compare(&range->first, ip) <= 0 &&
           ip_compare(ip, &range->last) <= 0;
}

bool ip_range_overlaps(const struct ip_range *a, const struct ip_range *b)
{
    return a->first.family == b->first.family && ip_compare(&a->first, &b->last) <= 0 &&
           ip_compare(&b->first, &a->last) <= 0;
}
