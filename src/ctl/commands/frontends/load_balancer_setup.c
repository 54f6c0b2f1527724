/* lbctl load-balancer setup: what a backend of direct return needs, as a shell script. Root runs it, so
 * it has nothing of the record but a valid listen address. */
#include "ctl/commands/frontends/load_balancer.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

/* In the templates, @ is the address. */
#define HEADING                                                                                    \
    "# Direct return for @. Run this as root on each backend.\n"                                   \
    "# Its server must listen on that address or on all, at the listen port.\n"                    \
    "set -e\n"

/* No probe finds these faults, because a node is on the backend's link. */
#define WARN_OF_ROUTE(family)                                                                      \
    "ip " family " route show default | grep -q . ||\n"                                            \
    "    echo 'Warning: no default route; the backend needs a route to each client' >&2\n"

#define WARN_OF_FILTER                                                                             \
    "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do\n"                                        \
    "    name=$(basename \"${file%/*}\")\n"                                                        \
    "    case $name in all | default | lo) continue ;; esac\n"                                     \
    "    filter=$(sort -n \"$file\" /proc/sys/net/ipv4/conf/all/rp_filter | tail -n 1)\n"          \
    "    [ \"$filter\" != 1 ] || ip route show default | grep -qF \" dev $name \" ||\n"            \
    "        echo \"Warning: if the nodes are behind $name, set its rp_filter to 2\" >&2\n"        \
    "done\n"

/* A node refuses to translate an address that it has itself. */
static const char not_on_nodes[] =
    "if nft list chain inet lbstate screen >/dev/null 2>&1; then\n"
    "    echo 'Error: a node of lbstate gets this only after traffic.mode=direct' >&2\n"
    "    exit 1\n"
    "fi\n";

#define PERMANENT_ADDRESS(family, prefix)                                                          \
    "# With ifupdown, put into /etc/network/interfaces:\n"                                         \
    "#   iface lo " family " static\n"                                                             \
    "#       address @" prefix "\n"                                                                \
    "# With systemd-networkd, put into /etc/systemd/network/10-lo.network:\n"                      \
    "#   [Match]\n"                                                                                \
    "#   Name=lo\n"                                                                                \
    "#   [Network]\n"                                                                              \
    "#   Address=@" prefix "\n"

#define ARP_SETTINGS "net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"

// clang-format off

/* FRR doesn't announce an address that is on lo. Only a node behind BGP has lbstate0. */
#define ADD_ADDRESS(prefix, options)                                                               \
    "if ip link show lbstate0 >/dev/null 2>&1; then\n"                                             \
    "    object=route words='local @ dev lo' # On a node behind BGP, at each boot.\n"              \
    "else\n"                                                                                       \
    "    object=address words='@" prefix " dev lo" options "'\n"                                   \
    "fi\n"                                                                                         \
    "ip $object replace $words\n"                                                                  \
    "\n"                                                                                           \
    "ip -o address show to @ | while read -r _ name _ found _; do\n"                               \
    "    case \"$name $found\" in 'lo @" prefix "' | lbstate*) continue ;; esac\n"                 \
    "    echo \"Warning: run: ip address delete $found dev $name\" >&2\n"                          \
    "done\n"

/* The unit has what the script has chosen, because lbstate0 doesn't exist yet at boot. It comes before
 * the network and the servers. */
#define ADD_UNIT(settings)                                                                         \
    "command -v systemctl >/dev/null || {\n"                                                       \
    "    echo 'Error: there is no systemd, so the set-up lasts only until a reboot' >&2\n"         \
    "    exit 1\n"                                                                                 \
    "}\n"                                                                                          \
    "unit=lbstate-direct-@.service\n"                                                              \
    "cat >/etc/systemd/system/$unit <<END\n"                                                       \
    "# Written by the script of lbctl lb setup. To undo it: systemctl disable --now $unit\n"       \
    "[Unit]\n"                                                                                     \
    "Description=Direct return for @\n"                                                            \
    "Wants=network-pre.target\n"                                                                   \
    "Before=network-pre.target\n"                                                                  \
    "After=systemd-sysctl.service\n"                                                               \
    "DefaultDependencies=no\n"                                                                     \
    "\n"                                                                                           \
    "[Service]\n"                                                                                  \
    "Type=oneshot\n"                                                                               \
    "RemainAfterExit=yes\n"                                                                        \
    settings                                                                                       \
    "ExecStart=$(command -v ip) $object replace $words\n"                                          \
    "ExecStop=-$(command -v ip) $object delete $words\n"                                           \
    "\n"                                                                                           \
    "[Install]\n"                                                                                  \
    "WantedBy=sysinit.target\n"                                                                    \
    "END\n"                                                                                        \
    "chmod 644 /etc/systemd/system/$unit\n"                                                        \
    "systemctl --quiet enable --now $unit\n"

#define UNTIL_REBOOT "# That lasts until a reboot, unless lbctl has got --permanent.\n"

struct script {
    const char *start;
    const char *permanent_end;
    const char *other_end;
};

/* The settings come first, so that the backend never answers ARP for the address. */
static const struct script ipv4_script = {
    HEADING
    "sysctl -q -w " ARP_SETTINGS "\n"
    ADD_ADDRESS("/32", "")
    WARN_OF_ROUTE("-4")
    WARN_OF_FILTER
    "\n",

    ADD_UNIT("ExecStart=$(command -v sysctl) -q -w " ARP_SETTINGS "\n"),

    UNTIL_REBOOT
    "# To keep it by hand, put into /etc/sysctl.d/60-direct.conf:\n"
    "#   net.ipv4.conf.all.arp_ignore = 1\n"
    "#   net.ipv4.conf.all.arp_announce = 2\n"
    PERMANENT_ADDRESS("inet", "/32")};

static const struct script ipv6_script = {
    HEADING
    ADD_ADDRESS("/128", " nodad")
    WARN_OF_ROUTE("-6")
    "\n",

    ADD_UNIT(""),

    UNTIL_REBOOT
    PERMANENT_ADDRESS("inet6", "/128")};

// clang-format on

static void print_template(FILE *out, const char *template, const char *address)
{
    for (const char *c = template; *c != '\0'; c++) {
        if (*c == '@') {
            fputs(address, out);
        } else {
            fputc(*c, out);
        }
    }
}

static int print_script(struct ctl *ctl, const json_t *lb, struct lbstate_error *error)
{
    const json_t *config = json_object_get(lb, "config");
    const char *address = member_text(lb, "listen_address");
    bool is_ipv6 = strchr(address, ':') != NULL;
    bool is_direct = member_is(config, "traffic.mode", "direct");
    bool is_permanent = ctl->arguments->values[OPTION_PERMANENT] != NULL;
    const struct script *script = is_ipv6 ? &ipv6_script : &ipv4_script;
    struct in6_addr parsed;

    /* A host drops the packets that have one of its own addresses as their source. */
    if (!is_direct && !member_is(config, "traffic.source", "node")) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The load balancer uses NAT, for which backends need no setup. Set "
                           "traffic.mode=direct, or first traffic.source=node to prepare other "
                           "machines than the nodes while they serve");
    }
    if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address, &parsed) != 1) {
        return client_fail(error, LBSTATE_PROTOCOL, "The listen address is invalid");
    }
    fputs(is_direct ? "" : not_on_nodes, ctl->out);
    print_template(ctl->out, script->start, address);
    print_template(ctl->out, is_permanent ? script->permanent_end : script->other_end, address);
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
