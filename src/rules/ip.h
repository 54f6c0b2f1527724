/* ip.h - addresses, subnets and ranges.
 *
 * Parses as Go's net.ParseIP and net.ParseCIDR do: no leading zeros, no zone, no blanks; an
 * IPv4-mapped IPv6 address becomes the IPv4 address. Formats in the canonical form (RFC 5952). */
#ifndef LBSTATE_RULES_IP_H
#define LBSTATE_RULES_IP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Enough for any address, subnet or range as text, with its NUL. */
#define IP_TEXT_SIZE 100

struct ip {
    int family;        /* 4 or 6. */
    uint8_t bytes[16]; /* In network order. IPv4 uses the first 4; the rest are 0. */
};

struct ip_subnet {
    struct ip address; /* As written: "10.0.0.1/24" keeps the .1. */
    unsigned prefix;
};

struct ip_range {
    struct ip first;
    struct ip last; /* Of the same family, and not below FIRST. */
};

bool ip_parse(const char *text, struct ip *ret_ip);

/* Returns OUT. */
const char *ip_format(const struct ip *ip, char out[IP_TEXT_SIZE]);

/* These return a text that is valid until the end of the enclosing block. */
#define IP_TEXT(ip)            ip_format((ip), (char[IP_TEXT_SIZE]){0})
#define IP_SUBNET_TEXT(subnet) ip_subnet_format((subnet), (char[IP_TEXT_SIZE]){0})

/* Returns the bytes that the family of IP uses: 4 or 16. */
static inline size_t ip_size(const struct ip *ip)
{
    return ip->family == 4 ? 4 : 16;
}

/* Returns the subnet that has only IP. */
static inline struct ip_subnet ip_host_subnet(const struct ip *ip)
{
    return (struct ip_subnet){*ip, ip->family == 4 ? 32 : 128};
}

/* Returns "tcp" for IPPROTO_TCP, and otherwise "udp". */
const char *ip_protocol_name(unsigned protocol);

/* Writes IP as a subnet: "198.51.100.10/32", or ".../128". */
void ip_format_host(const struct ip *ip, char out[IP_TEXT_SIZE]);

/* Orders IPv4 before IPv6, then by number, as lists are ordered. */
int ip_compare(const struct ip *a, const struct ip *b);

/* The same for qsort() and bsearch(): A and B are, or begin with, a struct ip. */
int ip_compare_leading(const void *a, const void *b);

/* Returns the next address; false after the last one of the family. */
bool ip_next(const struct ip *ip, struct ip *ret_ip);

bool ip_subnet_parse(const char *text, struct ip_subnet *ret_subnet);
bool ip_subnet_contains(const struct ip_subnet *subnet, const struct ip *ip);
/* Whether OUTER contains all of INNER. */
bool ip_subnet_contains_subnet(const struct ip_subnet *outer, const struct ip_subnet *inner);
bool ip_subnet_overlaps(const struct ip_subnet *a, const struct ip_subnet *b);
/* Returns OUT. */
const char *ip_subnet_format(const struct ip_subnet *subnet, char out[IP_TEXT_SIZE]);

/* Return the first address (the network's), and the last one (for IPv4 the broadcast address). */
struct ip ip_subnet_first(const struct ip_subnet *subnet);
struct ip ip_subnet_last(const struct ip_subnet *subnet);

/* True: IP is the first, or the last, address of SUBNET, and no host can have it. In subnets of one
 * or two addresses hosts can have all of them (RFC 3021). IPv6 has no broadcast addresses. */
bool ip_subnet_is_network_id(const struct ip_subnet *subnet, const struct ip *ip);
bool ip_subnet_is_broadcast(const struct ip_subnet *subnet, const struct ip *ip);
/* True: IP is in SUBNET, and a host can have it. */
bool ip_subnet_has_host(const struct ip_subnet *subnet, const struct ip *ip);

/* Returns why no host can have IP in any subnet, as the end of a sentence: "is a loopback address".
 * NULL: a host can have it. */
const char *ip_host_fault(const struct ip *ip);

/* True: IP is in 169.254.0.0/16 or fe80::/10. */
bool ip_is_link_local(const struct ip *ip);

/* The same only for IPv6, where such an address says nothing of its link. */
static inline bool ip_is_link_local6(const struct ip *ip)
{
    return ip->family == 6 && ip_is_link_local(ip);
}

/* Writes prefix number I, from 0, of the addresses in SUBNET: the canonical text of each of them
 * begins with one of the prefixes. Texts of nearby addresses may do so, too. So an index of texts
 * finds the addresses of a subnet. False: there are only I prefixes; there are at most 256. */
bool ip_subnet_text_prefix(const struct ip_subnet *subnet, unsigned i, char out[IP_TEXT_SIZE]);

/* Parses "192.0.2.100-192.0.2.254", or a single address. */
bool ip_range_parse(const char *text, struct ip_range *ret_range);
bool ip_range_contains(const struct ip_range *range, const struct ip *ip);
bool ip_range_overlaps(const struct ip_range *a, const struct ip_range *b);

#endif
