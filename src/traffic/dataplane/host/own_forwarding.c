#include "traffic/dataplane/host/own_forwarding.h"

#include "base/log.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/dataplane/netlink/table_names.h"
#include "traffic/net/inventory.h"
#include "traffic/net/rtnetlink.h"
#include "traffic/net/sysctl.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <linux/if.h>
#include <linux/ip.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/sockios.h>
#include <stdalign.h>
#include <string.h>
#include <sys/ioctl.h>

#define CHAIN         "own_forwarding"
#define READ_ATTEMPTS 10

static uint32_t make_tag(bool has_ipv4, bool has_ipv6)
{
    if (has_ipv4) {
        return has_ipv6 ? INTERFACE_TAG_BOTH : INTERFACE_TAG_IPV4;
    }
    return has_ipv6 ? INTERFACE_TAG_IPV6 : 0;
}

static bool is_tagged(const struct interface *interface)
{
    return interface_is_own(interface, 4) || interface_is_own(interface, 6);
}

/* True if lbtrafficd may begin to set the forwarding of INTERFACE. It must be up: by then
 * systemd-networkd has applied any IPv4Forwarding=, which we couldn't later tell from ours. */
static bool is_free(const struct interface *interface)
{
    return interface->is_up && (interface->tag == 0 || is_tagged(interface));
}

static bool can_filter(const struct interface *interface)
{
    return !interface->is_loopback && !interface->is_port && interface_has_plain_name(interface);
}

static bool may_own_ipv4(const struct interface *interface)
{
    return !interface->host_forwards_ipv4 && can_filter(interface) &&
           (interface_is_own(interface, 4) || (is_free(interface) && !interface->forwards_ipv4));
}

static bool may_own_ipv6(const struct interface *interface, enum own_ipv6 how)
{
    const bool is_own_or_free =
        interface_is_own(interface, 6) || (is_free(interface) && !interface->forwards_ipv6);

    if (how == OWN_IPV6_HOST) {
        return interface->is_loopback && is_own_or_free;
    }
    return how == OWN_IPV6_INTERFACES && !interface->host_forwards_ipv6 && can_filter(interface) &&
           interface->has_ipv6 && is_own_or_free;
}

/* True: an earlier process has switched IPv6 forwarding on, and this one can't switch it off. */
static bool inherits_ipv6(const struct interface *interface,
                          const struct own_forwarding_terms *terms)
{
    return terms->is_ipv6_read_only && interface_is_own(interface, 6) && interface->forwards_ipv6 &&
           may_own_ipv6(interface, interface->is_loopback ? OWN_IPV6_HOST : OWN_IPV6_INTERFACES);
}

/* Returns the entry of INTERFACE in LIST, which may be NULL; or an entry without families. */
static struct filtered_interface find_listed(const struct own_forwarding *list,
                                             const struct interface *interface)
{
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (strcmp(list->all[i].name, interface->name) == 0) {
            return list->all[i];
        }
    }
    return (struct filtered_interface){.is_bridge = false};
}

enum own_ipv6 own_forwarding_choose_ipv6(bool may_switch_host)
{
    if (sysctl_can_write_ipv6("force_forwarding")) {
        return OWN_IPV6_INTERFACES;
    }
    return may_switch_host && sysctl_can_write_ipv6("forwarding") ? OWN_IPV6_HOST : OWN_IPV6_NONE;
}

bool own_forwarding_plan(struct own_forwarding *list, const struct interfaces *interfaces,
                         const struct own_forwarding_terms *terms)
{
    bool must_change = false;

    /* The loopback interface comes first, so HAS_HOST_IPV6 is known for the bridges. */
    for (const struct interface *i = interfaces_next(interfaces, NULL); i != NULL;
         i = interfaces_next(interfaces, i)) {
        const bool has_room = list->n < OWN_FORWARDING_MAX;
        const bool has_ipv4 = has_room && terms->has_ipv4 && may_own_ipv4(i);
        const bool has_ipv6 = has_room && (may_own_ipv6(i, terms->ipv6) || inherits_ipv6(i, terms));

        list->has_host_ipv6 |= has_ipv6 && i->is_loopback;
        if (has_ipv4 || has_ipv6 ||
            (has_room && list->has_host_ipv6 && i->is_bridge && can_filter(i))) {
            struct filtered_interface *entry = &list->all[list->n++];

            memcpy(entry->name, i->name, INTERFACE_NAME_SIZE);
            entry->is_bridge = i->is_bridge;
            entry->has_ipv4 = has_ipv4;
            entry->has_ipv6 = has_ipv6;
        }
        must_change |= (has_ipv4 ? !i->forwards_ipv4 : interface_is_own(i, 4)) ||
                       (has_ipv6 ? !i->forwards_ipv6 : interface_is_own(i, 6));
    }
    if (list->n > 0) {
        memcpy(list->terms.routed, terms->routed, sizeof terms->routed);
        list->terms.n_routed = terms->n_routed;
        list->terms.ipv6 = terms->ipv6;
    }
    return must_change;
}

bool own_forwarding_equals(const struct own_forwarding *a, const struct own_forwarding *b)
{
    return a->n == b->n && memcmp(a->all, b->all, a->n * sizeof *a->all) == 0 &&
           a->terms.ipv6 == b->terms.ipv6 &&
           memcmp(a->terms.routed, b->terms.routed, sizeof a->terms.routed) == 0;
}

bool own_forwarding_has_host_ipv6(const struct interfaces *interfaces)
{
    const struct interface *first = interfaces_next(interfaces, NULL);

    return first != NULL && first->is_loopback && interface_is_own(first, 6);
}

/* Reads INVENTORY, again if the interfaces change meanwhile. Close it even after an error. */
static int read_interfaces(struct inventory *inventory, struct error *error)
{
    int code = inventory_read(inventory, error);

    for (int i = 1; code == ERROR_UNAVAILABLE && i < READ_ATTEMPTS; i++) {
        inventory_close(inventory);
        error_clear(error);
        code = inventory_read(inventory, error);
    }
    return code;
}

/* Switches LRO off, as the kernel can't forward packets that LRO has merged. The sysctl for
 * forwarding does that itself, but netlink in older kernels doesn't. A bond or bridge passes the
 * change on to its ports. As with the sysctl, a card that refuses is no error. */
static void disable_lro(const struct interface *interface)
{
    struct ethtool_value flags = {.cmd = ETHTOOL_GFLAGS};
    struct ifreq request = {.ifr_data = &flags};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return;
    }
    memcpy(request.ifr_name, interface->name, INTERFACE_NAME_SIZE);
    if (ioctl(fd, SIOCETHTOOL, &request) == 0 && (flags.data & ETH_FLAG_LRO) != 0) {
        flags.cmd = ETHTOOL_SFLAGS;
        flags.data &= ~(uint32_t)ETH_FLAG_LRO;
        (void)ioctl(fd, SIOCETHTOOL, &request);
    }
    close(fd);
}

/* Sets the tag of INTERFACE, and its IPv4 forwarding unless FORWARDS is NULL. That is one request, so
 * no crash leaves forwarding on without the tag. */
static int configure(const struct interface *interface, const bool *forwards, uint32_t tag,
                     struct error *error)
{
    union rtnetlink_buffer buffer;
    struct ifinfomsg *header = rtnetlink_begin(&buffer, RTM_SETLINK, NLM_F_ACK, sizeof *header);
    struct nlattr *families = mnl_attr_nest_start(&buffer.header, IFLA_AF_SPEC);
    struct nlattr *ipv4 = mnl_attr_nest_start(&buffer.header, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(&buffer.header, IFLA_INET_CONF);
    int errno_value;

    header->ifi_index = interface->index;
    mnl_attr_put_u32(&buffer.header, IPV4_DEVCONF_TAG, tag);
    if (forwards != NULL) {
        mnl_attr_put_u32(&buffer.header, IPV4_DEVCONF_FORWARDING, *forwards);
    }
    mnl_attr_nest_end(&buffer.header, settings);
    mnl_attr_nest_end(&buffer.header, ipv4);
    mnl_attr_nest_end(&buffer.header, families);
    errno_value = rtnetlink_ask(NULL, &buffer, NULL, NULL);

    /* The interface may have gone, or be of a kind without IPv4. */
    if (errno_value == 0 || errno_value == ENODEV || errno_value == EAFNOSUPPORT) {
        return ERROR_NONE;
    }
    return error_errno(error, ERROR_IO, errno_value, "Can't set the forwarding of %s",
                       interface->name);
}

static int write_ipv6(const char *interface, const char *name, int value, struct error *error)
{
    const int errno_value = sysctl_write_ipv6(interface, name, value);

    /* The interface may have gone, or have no IPv6. */
    return errno_value == 0 || errno_value == ENOENT
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Can't set net.ipv6.conf.%s.%s",
                             interface, name);
}

/* With accept_ra=1, the host's switch would delete the default routes from router advertisements, and
 * the kernel would ignore further ones. Without that switch, 2 means the same as 1. So it can stay. */
static int keep_advertisements(const char *interface, struct error *error)
{
    return sysctl_read("ipv6/conf/%s/accept_ra", interface) == 1 &&
                   sysctl_read("ipv6/conf/%s/forwarding", interface) == 0
               ? write_ipv6(interface, "accept_ra", 2, error)
               : ERROR_NONE;
}

static int switch_ipv6_on(const struct inventory *inventory, const struct interface *interface,
                          struct error *error)
{
    int code;

    if (!interface->is_loopback) {
        return write_ipv6(interface->name, "force_forwarding", 1, error);
    }
    code = keep_advertisements("default", error);
    for (size_t i = 0; code == ERROR_NONE && i < inventory->n_interfaces; i++) {
        code = keep_advertisements(inventory->interfaces[i].name, error);
    }
    return code != ERROR_NONE ? code : write_ipv6("all", "forwarding", 1, error);
}

int own_forwarding_switch_on(const struct own_forwarding *list, struct error *error)
{
    struct inventory inventory = {0};
    int code = read_interfaces(&inventory, error);

    for (size_t i = 0; code == ERROR_NONE && i < inventory.n_interfaces; i++) {
        const struct interface *interface = &inventory.interfaces[i];
        const struct filtered_interface listed = find_listed(list, interface);
        const bool adds_ipv4 =
            listed.has_ipv4 && !interface->forwards_ipv4 && may_own_ipv4(interface);
        const bool adds_ipv6 = listed.has_ipv6 && !interface->forwards_ipv6 &&
                               may_own_ipv6(interface, list->terms.ipv6);

        if (adds_ipv4 || adds_ipv6) {
            disable_lro(interface);
            code = configure(interface, adds_ipv4 ? &adds_ipv4 : NULL,
                             make_tag(adds_ipv4 || interface_is_own(interface, 4),
                                      adds_ipv6 || interface_is_own(interface, 6)),
                             error);
        }
        if (code == ERROR_NONE && adds_ipv6) {
            code = switch_ipv6_on(&inventory, interface, error);
        }
    }
    inventory_close(&inventory);
    return code;
}

/* IPv6 is switched off before its tag goes, so no crash leaves it on without the tag. */
static int restore(const struct interface *interface, struct filtered_interface kept,
                   struct error *error)
{
    const bool ends_ipv4 = interface_is_own(interface, 4) && !kept.has_ipv4;
    const bool forwards_ipv4 = interface->host_forwards_ipv4 && interface->forwards_ipv4;
    bool ends_ipv6 = interface_is_own(interface, 6) && !kept.has_ipv6;
    int code = ERROR_NONE;

    if (ends_ipv6 && interface->forwards_ipv6) {
        code = interface->is_loopback ? write_ipv6("all", "forwarding", 0, error)
                                      : write_ipv6(interface->name, "force_forwarding", 0, error);
        ends_ipv6 = code == ERROR_NONE;
    }
    if ((ends_ipv4 || ends_ipv6) &&
        configure(interface, ends_ipv4 ? &forwards_ipv4 : NULL,
                  make_tag(interface_is_own(interface, 4) && !ends_ipv4,
                           interface_is_own(interface, 6) && !ends_ipv6),
                  error) != ERROR_NONE) {
        return (int)error->code;
    }
    return code;
}

int own_forwarding_restore(const struct own_forwarding *kept, struct error *error)
{
    struct inventory inventory = {0};
    struct error later = ERROR_INIT;
    int code = read_interfaces(&inventory, error);
    const size_t n = code == ERROR_NONE ? inventory.n_interfaces : 0;

    for (size_t i = 0; i < n; i++) {
        const struct interface *interface = &inventory.interfaces[i];
        const int own_code =
            restore(interface, find_listed(kept, interface), code == ERROR_NONE ? error : &later);

        code = code != ERROR_NONE ? code : own_code;
    }
    inventory_close(&inventory);
    return code;
}

struct drop_search {
    const struct own_forwarding_terms *terms;
    struct unforwarded *found;
};

static bool is_routed(const struct own_forwarding_terms *terms, const struct unforwarded *dropped)
{
    for (unsigned i = 0; i < terms->n_routed; i++) {
        if (strcmp(terms->routed[i], dropped->from) == 0 ||
            strcmp(terms->routed[i], dropped->to) == 0) {
            return true;
        }
    }
    return false;
}

/* A packet that would leave through its own interface is usually for a VIP that has just gone. */
static void note_drop(void *data, const struct raw_element *element)
{
    const struct drop_search *search = data;
    struct unforwarded each;

    if (element->key_size != sizeof each) {
        return;
    }
    memcpy(&each, element->key, sizeof each);
    each.from[INTERFACE_NAME_SIZE - 1] = each.to[INTERFACE_NAME_SIZE - 1] = '\0';
    if (strcmp(each.from, each.to) != 0 && !is_routed(search->terms, &each) &&
        memcmp(&each, search->found, sizeof each) > 0) {
        *search->found = each;
    }
}

int own_forwarding_read_drops(const struct own_forwarding_terms *terms,
                              struct unforwarded *ret_unforwarded, struct error *error)
{
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    memset(ret_unforwarded, 0, sizeof *ret_unforwarded);
    if (code == ERROR_NONE) {
        code = sets_look_up(socket, (struct set_name){.name = "unforwarded"}, NULL, 0, note_drop,
                            &(struct drop_search){terms, ret_unforwarded}, error);
    }
    nfnetlink_close(socket);
    return sets_allow_missing(code, error);
}

/* Sets *HAS_RULES if the chain in MESSAGE has rules. `flush table` leaves it empty. */
static void read_chain(void *has_rules, const struct nlmsghdr *message)
{
    *(bool *)has_rules = !nfnetlink_is_u32(nfnetlink_find(message, NFTA_CHAIN_USE), 0);
}

static bool has_filter(struct mnl_socket *socket)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, NFPROTO_INET, NLM_F_ACK);
    struct error error = ERROR_INIT;
    bool has_rules = false;

    mnl_attr_put_strz(request, NFTA_CHAIN_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_CHAIN_NAME, CHAIN);
    return nfnetlink_request(socket, request, read_chain, &has_rules, &error) == ERROR_NONE &&
           has_rules;
}

bool own_forwarding_check_filter(void)
{
    struct mnl_socket *socket = NULL;
    struct error error = ERROR_INIT;
    bool is_filtered = nfnetlink_open(&socket, &error) == ERROR_NONE && has_filter(socket);

    error_clear(&error);
    if (!is_filtered && own_forwarding_restore(NULL, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "forwarding", "The node may route for its neighbours",
                  LOG_TEXT("error", error.message));
    }
    nfnetlink_close(socket); /* Closing may block, so it comes after switching forwarding off. */
    return is_filtered;
}

static int delete_filter(struct mnl_socket *socket, struct error *error)
{
    alignas(struct nlmsghdr) char batch[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *message =
        nfnetlink_begin(batch, NFNL_SUBSYS_NFTABLES, NFT_MSG_DELCHAIN, NFPROTO_INET, 0);

    mnl_attr_put_strz(message, NFTA_CHAIN_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(message, NFTA_CHAIN_NAME, CHAIN);
    return sets_allow_missing(nfnetlink_send_batch(socket, batch, message->nlmsg_len, error),
                              error);
}

int own_forwarding_end(struct error *error)
{
    struct mnl_socket *socket = NULL;
    int code = own_forwarding_restore(NULL, error);

    code = code != ERROR_NONE ? code : nfnetlink_open(&socket, error);
    code = code != ERROR_NONE ? code : delete_filter(socket, error);
    nfnetlink_close(socket);
    return code;
}

bool own_forwarding_is_on(void)
{
    struct inventory inventory = {0};
    struct error error = ERROR_INIT;
    bool is_on = read_interfaces(&inventory, &error) != ERROR_NONE;

    for (size_t i = 0; i < inventory.n_interfaces; i++) {
        is_on |= is_tagged(&inventory.interfaces[i]);
    }
    inventory_close(&inventory);
    return is_on;
}
