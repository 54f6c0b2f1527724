#include "traffic/diagnosis/host/host_commands.h"

#include "traffic/dataplane/direct/barriers.h"
#include "traffic/dataplane/flows/flows.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/dataplane/ruleset/ruleset.h"
#include "traffic/diagnosis/host/boot_check.h"
#include "traffic/diagnosis/host/firewall_check.h"
#include "traffic/diagnosis/host/host_routing.h"
#include "traffic/diagnosis/host/sysctl_files.h"
#include "traffic/net/addresses.h"
#include "traffic/net/export_interface.h"
#include "traffic/net/subnet_routes.h"
#include "traffic/net/sysctl.h"

#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FULL_PERCENT 90

static bool has_capability(unsigned capability)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {0};

    return syscall(SYS_capget, &header, data) == 0 &&
           (data[CAP_TO_INDEX(capability)].effective & CAP_TO_MASK(capability)) != 0;
}

static unsigned check_capability(struct buffer *report, unsigned capability, const char *name)
{
    if (has_capability(capability)) {
        return 0;
    }
    buffer_printf(report, "The process lacks %s: run it as root, or by its systemd unit.\n", name);
    return 1;
}

/* Reports a host that forwards neither IPv4 nor IPv6. Forwarding one family passes, as many hosts
 * have IPv6 addresses but balance only IPv4. The daemon later checks each family that it needs. */
static unsigned check_forwarding(struct buffer *report)
{
    if (sysctl_read("ipv4/ip_forward") > 0 || sysctl_read("ipv6/conf/all/forwarding") > 0) {
        return 0;
    }
    buffer_append_string(
        report, "IP forwarding is off: start lbtrafficd with --forwarding=own, as the "
                "packages do. Only direct return and floating addresses work without it.\n");
    return 1;
}

static bool is_ipv6_switched_on_by_host(void)
{
    struct interfaces *interfaces = NULL;
    struct error error = ERROR_INIT;
    const bool is_own = interfaces_open(&interfaces, &error) == ERROR_NONE &&
                        own_forwarding_has_host_ipv6(interfaces);

    interfaces_close(interfaces);
    return !is_own && sysctl_read("ipv6/conf/all/forwarding") > 0;
}

/* Reports sysctl.d files that switch forwarding off at boot, or when a package reapplies them. */
static unsigned check_next_boot(bool has_own_forwarding, struct buffer *report)
{
    static const char *const ipv4[] = {"net.ipv4.ip_forward", "net.ipv4.conf.all.forwarding", NULL};
    static const char *const ipv6[] = {"net.ipv6.conf.all.forwarding", NULL};
    struct sysctl_assignment last;
    unsigned n = 0;

    if (sysctl_files_find("", ipv4, &last) && last.value == 0) {
        buffer_printf(report, "%s sets %s=0 at each boot: %s.\n", last.path, ipv4[0],
                      has_own_forwarding
                          ? "the node then forwards only lbstate's connections"
                          : "start lbtrafficd with --forwarding=own, or IPv4 VIPs with NAT fail");
        n += !has_own_forwarding;
    }
    if (sysctl_files_find("", ipv6, &last) && last.value == 0 &&
        (!has_own_forwarding || is_ipv6_switched_on_by_host())) {
        buffer_printf(report,
                      "%s sets %s=0 at each boot: follow \"Forward IPv6\" in "
                      "doc/how-to/firewalls.md, or IPv6 VIPs with NAT fail.\n",
                      last.path, ipv6[0]);
        /* The file counts as a problem only if it would switch off forwarding that is on now. */
        n += sysctl_read("ipv6/conf/all/forwarding") > 0;
    }
    return n;
}

static unsigned check_tracking(struct buffer *report)
{
    long count = sysctl_read("netfilter/nf_conntrack_count");
    long max = sysctl_read("netfilter/nf_conntrack_max");
    unsigned n = 0;

    if (max > 0 && count * 100 >= max * FULL_PERCENT) {
        buffer_printf(report,
                      "The table of connection tracking has %ld of %ld entries: raise "
                      "net.netfilter.nf_conntrack_max, also in /etc/sysctl.d.\n",
                      count, max);
        n++;
    }
    if (sysctl_read("netfilter/nf_conntrack_tcp_loose") == 0) {
        buffer_append_string(report, "Connections of a dead holder would hang instead of being "
                                     "reset: run \"sysctl -w "
                                     "net.netfilter.nf_conntrack_tcp_loose=1\", and put the "
                                     "setting into /etc/sysctl.d.\n");
        n++;
    }
    return n;
}

/* Reports if the kernel lacks direct return. That counts as no problem: most nodes use only NAT. */
static void remark_on_direct(struct buffer *report)
{
    struct error error = ERROR_INIT;

    if (ruleset_check(true, &error) != ERROR_NONE) {
        buffer_printf(report,
                      "The kernel refuses the rules for direct return (%s): load the module "
                      "nft_fwd_netdev if you use traffic.mode=direct.\n",
                      error.message);
    }
}

/* Reports if the kernel lacks timeouts per flow. --check still passes: VIPs work anyway. */
static void remark_on_timeouts(struct buffer *report)
{
    struct error error = ERROR_INIT;

    if (ruleset_check_timeouts(&error) != ERROR_NONE) {
        buffer_printf(
            report,
            "The kernel refuses timeouts for single flows (%s): use a kernel with "
            "CONFIG_NF_CONNTRACK_TIMEOUT. Until then, with the default sysctls, a backend "
            "gets at most 530 short connections or 2,150 DNS queries a second, and "
            "traffic.idle_timeout and traffic.udp_timeout have no effect.\n",
            error.message);
    }
}

/* A router does that on purpose, so it is no finding. */
static void note_open_way(const struct interfaces *interfaces, const struct firewall *firewall,
                          struct buffer *notes)
{
    struct firewall_way way;

    if (host_routing_find_open_way(interfaces, firewall, 4, &way) ||
        host_routing_find_open_way(interfaces, firewall, 6, &way)) {
        buffer_printf(notes,
                      "The host routes IPv%d from %s to %s for any neighbour. If it shouldn't, "
                      "follow \"Forward only lbstate's connections\" in doc/how-to/firewalls.md.\n",
                      way.family, way.front.name, way.back.name);
    }
}

/* Reports what the host's forwarding harms. --check still passes: VIPs work anyway. Returns 1 if
 * that can't be found out. */
static unsigned remark_on_routing(bool has_own_forwarding, struct buffer *report,
                                  struct buffer *notes)
{
    struct interfaces *interfaces = NULL;
    struct firewall firewall = {0};
    struct error error = ERROR_INIT;
    struct finding_text text;

    if (interfaces_open(&interfaces, &error) != ERROR_NONE ||
        firewall_read(&firewall, false, &error) != ERROR_NONE) {
        buffer_printf(report, "Can't judge the host's forwarding (%s): try again.\n",
                      error.message);
    } else {
        if (has_own_forwarding && host_routing_find_lost_router(interfaces, &text)) {
            buffer_printf(report, "%s. %s.\n", text.cause, text.remedy);
        }
        if (has_own_forwarding && host_routing_find_open_ipv6(interfaces, &firewall, &text)) {
            buffer_printf(report, "%s. %s.\n", text.cause, text.remedy);
        } else {
            note_open_way(interfaces, &firewall, notes);
        }
    }
    firewall_close(&firewall);
    interfaces_close(interfaces);
    return error.code != ERROR_NONE;
}

/* On RHEL only root can read the saved rules, so the daemon can't warn of them. */
static void note_saved_firewall(struct buffer *notes)
{
    struct saved_firewall saved;
    struct finding_text text;

    boot_check_read_firewall(&saved);
    if (saved.culprit[0] != '\0') {
        finding_describe(CODE_SAVED_FIREWALL_HAS_LBSTATE, FIELDS(.file = saved.culprit), &text);
        buffer_printf(notes, "%s. %s.\n", text.cause, text.remedy);
    }
}

static unsigned check_netfilter(bool has_own_forwarding, struct buffer *report,
                                struct buffer *notes)
{
    struct error error = ERROR_INIT;
    struct mnl_socket *socket = NULL;
    unsigned n_drops = 0;
    unsigned n = 0;
    int code = nfnetlink_open(&socket, &error);

    code = code != ERROR_NONE ? code : ruleset_check(false, &error);
    if (code == ERROR_CONFLICT) {
        buffer_printf(report, "%s.\n", error.message);
        n++;
    } else if (code != ERROR_NONE) {
        buffer_printf(
            report,
            "The kernel refuses the rules (%s): load the modules nf_tables, nft_chain_nat, "
            "nft_ct, nft_fib_inet, nft_hash, nft_masq, nft_nat, nft_numgen, nft_redir and "
            "nft_reject_inet.\n",
            error.message);
        n++;
    } else if (firewall_check(has_own_forwarding, report, &n_drops, &error) != ERROR_NONE) {
        buffer_printf(report, "Can't read the firewall's rules (%s): try again.\n", error.message);
        n++;
    }
    if (n == 0) {
        remark_on_direct(report);
        remark_on_timeouts(report);
        n += remark_on_routing(has_own_forwarding, report, notes);
    }
    if (socket != NULL && flows_check(&error) != ERROR_NONE) {
        buffer_printf(report, "Can't read flows (%s): load the module nf_conntrack_netlink.\n",
                      error.message);
        n++;
    }
    nfnetlink_close(socket);
    return n + n_drops;
}

unsigned host_check(bool has_own_forwarding, struct buffer *report, struct buffer *notes)
{
    unsigned n = check_capability(report, CAP_NET_ADMIN, "CAP_NET_ADMIN");

    n += check_capability(report, CAP_NET_RAW, "CAP_NET_RAW");
    n += has_own_forwarding ? 0 : check_forwarding(report);
    n += check_next_boot(has_own_forwarding, report);
    if (has_capability(CAP_NET_ADMIN)) {
        n += check_netfilter(has_own_forwarding, report, notes);
    }
    note_saved_firewall(notes);
    return n + check_tracking(report);
}

static enum flow_verdict judge_flow(void *data, const struct flow *flow)
{
    return flow->is_translated && elements_have_address(data, &flow->address)
               ? FLOWS_DELETE_SILENTLY
               : FLOWS_KEEP;
}

static int remove_floating_addresses(struct error *error)
{
    struct buffer all = {0};
    int code = addresses_list(&all, error);
    const struct placed_address *found = (const void *)all.data;

    for (size_t i = 0; code == ERROR_NONE && i < all.size / sizeof *found; i++) {
        code = addresses_remove(&found[i], error);
    }
    buffer_close(&all);
    return code;
}

static int remove_subnet_routes(struct error *error)
{
    struct buffer all = {0};
    int code = subnet_routes_list(&all, error);
    const struct subnet_route *found = (const void *)all.data;

    for (size_t i = 0; code == ERROR_NONE && i < all.size / sizeof *found; i++) {
        code = subnet_routes_remove(&found[i].subnet, error);
    }
    buffer_close(&all);
    return code;
}

int host_clean_up(struct error *error)
{
    struct elements services = {0};
    struct mnl_socket *socket = NULL;
    struct export_interface exports = {0};
    int code = export_interface_remove(&exports, error); /* First, so that the BGP routes go. */

    export_interface_close(&exports);
    /* Before the rules go, or the node's own services would get the clients of balanced ports. */
    code = code != ERROR_NONE ? code : remove_floating_addresses(error);
    code = code != ERROR_NONE ? code : own_forwarding_restore(NULL, error);
    code = code != ERROR_NONE ? code : nfnetlink_open(&socket, error);
    code = code != ERROR_NONE ? code : sets_collect(socket, SET_CONNECTIONS, &services, error);
    code = code != ERROR_NONE ? code : ruleset_delete(socket, error);
    if (code == ERROR_NONE && elements_count(&services) > 0) {
        elements_sort(&services);
        code = flows_dump(&(struct flows_scope){.has_all = true},
                          &(struct flows_visitor){.visit = judge_flow, .data = &services}, error);
    }
    elements_close(&services);
    nfnetlink_close(socket);
    code = code != ERROR_NONE ? code : remove_subnet_routes(error);
    return code != ERROR_NONE ? code : barriers_clean_up(error);
}
