/* lbctl load-balancer setup: what a backend of direct return needs, as a shell script. Root runs it, so
 * it has nothing of the record but a valid listen address. */
#include "ctl/commands/load_balancer.h"

#include "rules/mode.h"

#include <arpa/inet.h>
#include <stdlib.h>

/* In the templates, @ is the address. */
#define HEADING                                                                                    \
    "# Direct return for @. Run this as root on each backend.\n"                                   \
    "# Its server must listen on that address or on all, at the listen port.\n"                    \
    "set -e\n"

#define PERMANENT_ADDRESS(family, prefix)                                                          \
    "# With ifupdown, put into /etc/network/interfaces:\n"                                         \
    "#   iface lo " family " static\n"                                                             \
    "#       address @" prefix "\n"                                                                \
    "# With systemd-networkd, put into /etc/systemd/network/10-lo.network:\n"                      \
    "#   [Match]\n"                                                                                \
    "#   Name=lo\n"                                                                                \
    "#   [Network]\n"                                                                              \
    "#   Address=@" prefix "\n"

/* The settings come first, so that the backend never answers ARP for the address. */
static const char ipv4_script[] =
    HEADING "sysctl -q -w net.ipv4.conf.all.arp_ignore=1\n"
            "sysctl -q -w net.ipv4.conf.all.arp_announce=2\n"
            "ip address replace @/32 dev lo\n"
            "\n"
            "# That lasts until a reboot. To keep it, put into /etc/sysctl.d/60-direct.conf:\n"
            "#   net.ipv4.conf.all.arp_ignore = 1\n"
            "#   net.ipv4.conf.all.arp_announce = 2\n" PERMANENT_ADDRESS("inet", "/32");

static const char ipv6_script[] =
    HEADING "ip address replace @/128 dev lo nodad\n"
            "\n"
            "# That lasts until a reboot.\n" PERMANENT_ADDRESS("inet6", "/128");

static int print_script(struct ctl *ctl, const json_t *lb, struct lbstate_error *error)
{
    const json_t *config = json_object_get(lb, "config");
    const char *address = member_text(lb, "listen_address");
    bool is_ipv6 = strchr(address, ':') != NULL;
    struct in6_addr parsed;

    /* A host drops the packets that have one of its own addresses as their source. */
    if (!mode_is_direct(member_text(config, MODE_KEY)) &&
        !member_is(config, "traffic.source", "node")) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The load balancer uses NAT, for which backends need no setup. Set "
                           "traffic.mode=direct, or first traffic.source=node to prepare them "
                           "while they serve");
    }
    if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address, &parsed) != 1) {
        return client_fail(error, LBSTATE_PROTOCOL, "The listen address is invalid");
    }
    for (const char *c = is_ipv6 ? ipv6_script : ipv4_script; *c != '\0'; c++) {
        if (*c == '@') {
            fputs(address, ctl->out);
        } else {
            fputc(*c, ctl->out);
        }
    }
    return ctl_check_output(ctl, error);
}

int verb_load_balancer_setup(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *lb = NULL;
    char *path = NULL;
    int rv = load_balancer_path(ctl, &path, error);

    rv = rv != LBSTATE_OK ? rv : record_get(ctl, path, &lb, NULL, error);
    rv = rv != LBSTATE_OK ? rv : print_script(ctl, lb, error);
    json_decref(lb);
    free(path);
    return rv;
}
