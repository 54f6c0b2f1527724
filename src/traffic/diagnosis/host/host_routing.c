#include "traffic/diagnosis/host/host_routing.h"

#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/diagnosis/host/firewall_check.h"
#include "traffic/net/sysctl.h"

#include <netinet/in.h>

#define NETWORKS_MAX 16 /* The firewall is judged for each pair of them. */

static bool is_switched_on_by_host(const struct interfaces *interfaces)
{
    const struct interface *any = interfaces_next(interfaces, NULL);

    return any != NULL && any->host_forwards_ipv6 && !own_forwarding_has_host_ipv6(interfaces);
}

bool host_routing_find_lost_router(const struct interfaces *interfaces,
                                   struct finding_text *ret_text)
{
    if (!is_switched_on_by_host(interfaces)) {
        return false;
    }
    for (const struct interface *i = interfaces_next(interfaces, NULL); i != NULL;
         i = interfaces_next(interfaces, i)) {
        if (i->has_heard_router && sysctl_read("ipv6/conf/%s/accept_ra", i->name) == 1 &&
            sysctl_read("ipv6/conf/%s/forwarding", i->name) > 0) {
            finding_describe(CODE_IPV6_IGNORES_ROUTER, FIELDS(.interface = i->name), ret_text);
            return true;
        }
    }
    return false;
}

static bool has_network(const struct interfaces *interfaces, const struct interface *interface,
                        int family)
{
    if (family == 4) {
        return interface->host_forwards_ipv4 && interface->forwards_ipv4 &&
               interface->ipv4.family != 0;
    }
    /* Of the results, only the loopback address begins with 0. */
    return is_switched_on_by_host(interfaces) && interface->has_ipv6 &&
           interfaces_find_own(interfaces, interface, &(struct ip){.family = 6}).bytes[0] != 0;
}

/* Lists the interfaces on which the host routes FAMILY, and has more than a link-local address. */
static size_t list_networks(const struct interfaces *interfaces, int family,
                            struct hop_interface out[NETWORKS_MAX])
{
    size_t n = 0;

    for (const struct interface *i = interfaces_next(interfaces, NULL);
         i != NULL && n < NETWORKS_MAX; i = interfaces_next(interfaces, i)) {
        if (interface_may_be_chosen(i) && has_network(interfaces, i, family)) {
            out[n].index = (uint32_t)i->index;
            memcpy(out[n++].name, i->name, INTERFACE_NAME_SIZE);
        }
    }
    return n;
}

bool host_routing_find_open_way(const struct interfaces *interfaces,
                                const struct firewall *firewall, int family,
                                struct firewall_way *ret_way)
{
    struct hop_interface networks[NETWORKS_MAX];
    const size_t n = list_networks(interfaces, family, networks);

    for (size_t i = 0; i < n * n; i++) {
        const struct firewall_way way = {.family = family,
                                         .protocol = IPPROTO_TCP,
                                         .is_routed = true,
                                         .front = networks[i / n],
                                         .back = networks[i % n]};
        struct firewall_verdict verdict;

        if (way.front.index == way.back.index || firewall_check_is_for_guests(way.front.name)) {
            continue;
        }
        firewall_judge(firewall, &way, false, &verdict);
        if (verdict.effect <= FIREWALL_DENIES_SOME) {
            *ret_way = way;
            return true;
        }
    }
    return false;
}

bool host_routing_find_open_ipv6(const struct interfaces *interfaces,
                                 const struct firewall *firewall, struct finding_text *ret_text)
{
    const struct interface *any = interfaces_next(interfaces, NULL);
    struct firewall_way way;

    if (any == NULL || any->host_forwards_ipv4 ||
        !host_routing_find_open_way(interfaces, firewall, 6, &way)) {
        return false;
    }
    finding_describe(CODE_IPV6_UNFILTERED,
                     FIELDS(.interface = way.front.name, .other_interface = way.back.name),
                     ret_text);
    return true;
}
