#include "tunnel/client_address.h"

#include "tunnel/directory.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

struct parts {
    char host[ADDRESS_HOST_SIZE];
    char port[ADDRESS_PORT_SIZE];
};

static bool split(const char *address, struct parts *ret_parts)
{
    return address_split(address, ret_parts->host, ret_parts->port);
}

static bool is_ipv6(const char *host)
{
    return strchr(host, ':') != NULL;
}

static bool is_wildcard(const char *host)
{
    return strcmp(host, "::") == 0 || strcmp(host, "0.0.0.0") == 0;
}

/* True: a socket on the wildcard HOST takes connections of that family. */
static bool covers(const char *host, bool ipv6)
{
    return is_ipv6(host) || !ipv6;
}

bool client_address_complete(const char *setting, char ret_address[CLIENT_ADDRESS_SIZE])
{
    const char *colon = strrchr(setting, ':');
    const bool is_bare_ipv6 = setting[0] != '[' && colon != strchr(setting, ':');
    char address[CLIENT_ADDRESS_SIZE];
    struct sockaddr_storage numeric;
    socklen_t size;
    struct parts parts;
    int n;

    if (is_bare_ipv6) {
        n = snprintf(address, sizeof address, "[%s]:%d", setting, CLUSTER_PORT_DEFAULT);
    } else if (colon == NULL || strchr(colon, ']') != NULL) {
        n = snprintf(address, sizeof address, "%s:%d", setting, CLUSTER_PORT_DEFAULT);
    } else {
        n = snprintf(address, sizeof address, "%s%s", colon == setting ? "[::]" : "", setting);
    }
    if (n >= (int)sizeof address || !split(address, &parts)) {
        return false;
    }
    if (address_parse(address, &numeric, &size)) {
        address_format((const struct sockaddr *)&numeric, size, address, sizeof address);
    }
    memcpy(ret_address, address, sizeof address);
    return true;
}

bool client_address_has_port_of(const char *address, const char *other)
{
    struct parts a;
    struct parts b;

    return split(address, &a) && split(other, &b) &&
           strtoul(a.port, NULL, 10) == strtoul(b.port, NULL, 10);
}

bool client_address_overlaps(const char *address, const char *cluster_address)
{
    struct parts own;
    struct parts cluster;

    return client_address_has_port_of(address, cluster_address) && split(address, &own) &&
           split(cluster_address, &cluster) &&
           (is_wildcard(own.host) ? covers(own.host, is_ipv6(cluster.host))
                                  : strcasecmp(own.host, cluster.host) == 0);
}

static void add_host(struct address_list *list, int family, const void *ip, const char *port)
{
    char host[INET6_ADDRSTRLEN];
    char numeric[ADDRESS_NUMERIC_SIZE];

    inet_ntop(family, ip, host, sizeof host);
    snprintf(numeric, sizeof numeric, family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
    address_list_add(list, address_is_loopback(numeric) ? "" : numeric);
}

/* These two add what they can find. getifaddrs() would need netlink, which the service may not use. */
static void list_ipv4(const char *port, struct address_list *list)
{
    struct ifreq requests[2 * ADDRESS_LIST_MAX] = {0};
    struct ifconf all = {.ifc_len = sizeof requests, .ifc_req = requests};
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return;
    }
    if (ioctl(fd, SIOCGIFCONF, &all) == 0) {
        for (size_t i = 0; i < (size_t)all.ifc_len / sizeof requests[0]; i++) {
            struct sockaddr_in address;

            memcpy(&address, &requests[i].ifr_addr, sizeof address);
            add_host(list, AF_INET, &address.sin_addr, port);
        }
    }
    close(fd);
}

/* Each line of the file begins with the 32 hexadecimal digits of an address. */
static void list_ipv6(const char *port, struct address_list *list)
{
    FILE *file = fopen("/proc/self/net/if_inet6", "re");
    char line[128];

    if (file == NULL) {
        return;
    }
    while (list->n_items < ADDRESS_LIST_MAX && fgets(line, sizeof line, file) != NULL &&
           strlen(line) >= 2 * sizeof(struct in6_addr)) {
        struct in6_addr ip;

        for (size_t i = 0; i < sizeof ip.s6_addr; i++) {
            const char digits[] = {line[2 * i], line[2 * i + 1], '\0'};

            ip.s6_addr[i] = (uint8_t)strtoul(digits, NULL, 16);
        }
        if (!IN6_IS_ADDR_LINKLOCAL(&ip)) {
            add_host(list, AF_INET6, &ip, port);
        }
    }
    fclose(file);
}

static void list_machine(const struct parts *wildcard, struct address_list *list)
{
    list_ipv4(wildcard->port, list);
    if (covers(wildcard->host, true)) {
        list_ipv6(wildcard->port, list);
    }
    if (list->n_items == 0) {
        snprintf(list->items[list->n_items++], ADDRESS_NUMERIC_SIZE, "127.0.0.1:%s",
                 wildcard->port);
    }
}

static void add(struct client_addresses *addresses, const char *host, const char *port)
{
    snprintf(addresses->items[addresses->n_items++], CLIENT_ADDRESS_SIZE,
             is_ipv6(host) ? "[%s]:%s" : "%s:%s", host, port);
}

void client_address_expand(const char *address, const char *cluster_address,
                           struct client_addresses *ret_addresses)
{
    struct address_list list = {0};
    struct parts own;
    struct parts cluster;

    ret_addresses->n_items = 0;
    if (!split(address, &own)) {
        return;
    }
    if (!is_wildcard(own.host)) {
        add(ret_addresses, own.host, own.port);
    } else if (!split(cluster_address, &cluster)) {
        list_machine(&own, &list);
    } else if (covers(own.host, is_ipv6(cluster.host))) {
        add(ret_addresses, cluster.host, own.port);
    }
    for (size_t i = 0; i < list.n_items; i++) {
        memcpy(ret_addresses->items[ret_addresses->n_items++], list.items[i], sizeof list.items[i]);
    }
}
