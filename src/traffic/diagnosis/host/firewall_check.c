#include "traffic/diagnosis/host/firewall_check.h"

#include "rules/traffic/finding.h"
#include "traffic/dataplane/firewall/firewall.h"
#include "traffic/net/sysctl.h"

#include <errno.h>
#include <fnmatch.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#define INTERFACES_MAX 32

struct candidates {
    struct hop_interface interfaces[INTERFACES_MAX];
    size_t n;
};

bool firewall_check_is_for_guests(const char *name)
{
    static const char *const patterns[] = {"docker[0-9]*", "br-????????????", "virbr[0-9]*",
                                           "podman[0-9]*"};

    for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
        if (fnmatch(patterns[i], name, 0) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_index(const struct candidates *candidates, uint32_t index)
{
    for (size_t i = 0; i < candidates->n; i++) {
        if (candidates->interfaces[i].index == index) {
            return true;
        }
    }
    return false;
}

/* Lists the interfaces that have an address. If there are none, or over the limit, it lists a
 * single placeholder without a name. Any rule that tests an interface may match the placeholder. */
static int find_candidates(struct candidates *candidates, struct error *error)
{
    struct ifaddrs *list;

    if (getifaddrs(&list) != 0) {
        return error_errno(error, ERROR_IO, errno, "Can't read the network interfaces");
    }
    for (const struct ifaddrs *i = list; i != NULL && candidates->n < INTERFACES_MAX;
         i = i->ifa_next) {
        const struct sockaddr_in6 *address = (const void *)i->ifa_addr;
        struct hop_interface interface = {0};

        if (address == NULL || (i->ifa_flags & IFF_LOOPBACK) != 0 ||
            firewall_check_is_for_guests(i->ifa_name) ||
            (i->ifa_addr->sa_family != AF_INET &&
             (i->ifa_addr->sa_family != AF_INET6 || address->sin6_scope_id != 0))) {
            continue;
        }
        /* The name may end with an address label, as in "eth0:1". */
        snprintf(interface.name, sizeof(interface.name), "%.*s", (int)strcspn(i->ifa_name, ":"),
                 i->ifa_name);
        interface.index = if_nametoindex(interface.name);
        if (!has_index(candidates, interface.index)) {
            candidates->interfaces[candidates->n++] = interface;
        }
    }
    freeifaddrs(list);
    if (candidates->n == 0 || candidates->n == INTERFACES_MAX) {
        *candidates = (struct candidates){.n = 1};
    }
    return ERROR_NONE;
}

static bool blocks(const struct firewall *firewall, const struct firewall_way *way,
                   struct firewall_verdict *ret_verdict)
{
    firewall_judge(firewall, way, false, ret_verdict);
    if (ret_verdict->effect != FIREWALL_BLOCKS) {
        firewall_judge(firewall, way, true, ret_verdict);
    }
    return ret_verdict->effect == FIREWALL_BLOCKS;
}

static bool blocks_family(const struct firewall *firewall, const struct candidates *candidates,
                          int family, struct firewall_verdict *ret_verdict)
{
    for (size_t i = 0; i < 2 * candidates->n * candidates->n; i++) {
        struct firewall_way way = {
            .family = family,
            .protocol = i % 2 == 0 ? IPPROTO_UDP : IPPROTO_TCP,
            .front = candidates->interfaces[i / 2 / candidates->n],
            .back = candidates->interfaces[i / 2 % candidates->n],
        };

        if (!blocks(firewall, &way, ret_verdict)) {
            return false;
        }
    }
    return true;
}

/* Reports the blocking chain of each IP family that is forwarded, or of both if neither is. */
static unsigned report_families(const struct firewall *firewall,
                                const struct candidates *candidates, bool has_own_forwarding,
                                struct buffer *report)
{
    const bool forwards[] = {has_own_forwarding || sysctl_read("ipv4/ip_forward") > 0,
                             sysctl_read("ipv6/conf/all/forwarding") > 0};
    struct firewall_verdict reported = {0};
    unsigned n_lines = 0;

    for (size_t i = 0; i < 2; i++) {
        struct firewall_verdict verdict = {0};

        if ((forwards[i] || !forwards[1 - i]) &&
            blocks_family(firewall, candidates, i == 0 ? 4 : 6, &verdict) &&
            strcmp(verdict.chain, reported.chain) != 0) {
            buffer_printf(report, "The firewall's chain \"%s\" drops forwarded packets. %s.\n",
                          verdict.chain,
                          verdict.is_before_translation
                              ? "Let it accept and track those of listen addresses and backends"
                              : finding_type_of(CODE_FIREWALL_DROPS_FORWARDED)->remedy);
            reported = verdict;
            n_lines++;
        }
    }
    return n_lines;
}

int firewall_check(bool has_own_forwarding, struct buffer *report, unsigned *ret_n_lines,
                   struct error *error)
{
    struct candidates candidates = {0};
    struct firewall firewall = {0};
    int code = find_candidates(&candidates, error);

    code = code != ERROR_NONE ? code : firewall_read(&firewall, false, error);
    if (code == ERROR_NONE) {
        *ret_n_lines = report_families(&firewall, &candidates, has_own_forwarding, report);
    }
    firewall_close(&firewall);
    return code;
}
