#include "traffic/host/own_forwarding.h"

#include "base/log.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/net/inventory.h"
#include "traffic/net/rtnetlink.h"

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

static bool is_tagged(const struct interface *interface)
{
    return interface->tag == INTERFACE_OWN_TAG;
}

/* True if lbtrafficd may set INTERFACE's forwarding. An untagged one must be up: by then
 * systemd-networkd has applied any IPv4Forwarding=, which we couldn't later tell from ours. */
static bool is_eligible(const struct interface *interface)
{
    return !interface->host_forwards_ipv4 && !interface->is_loopback && !interface->is_port &&
           interface_has_plain_name(interface) &&
           (is_tagged(interface) ||
            (interface->is_up && interface->tag == 0 && !interface->forwards_ipv4));
}

static bool is_listed(const struct own_forwarding *list, const struct interface *interface)
{
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (strcmp(list->all[i].name, interface->name) == 0) {
            return true;
        }
    }
    return false;
}

bool own_forwarding_plan(struct own_forwarding *list, const struct interface *interface,
                         bool is_wanted)
{
    if (!is_wanted || !is_eligible(interface) || list->n == OWN_FORWARDING_MAX) {
        return is_tagged(interface);
    }
    memcpy(list->all[list->n].name, interface->name, INTERFACE_NAME_SIZE);
    list->all[list->n++].is_bridge = interface->is_bridge;
    return !interface->forwards_ipv4;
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

/* Sets INTERFACE's forwarding and tag in one request, so that no crash leaves it on untagged. */
static int configure(const struct interface *interface, bool forwards, uint32_t tag,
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
    mnl_attr_put_u32(&buffer.header, IPV4_DEVCONF_FORWARDING, forwards);
    mnl_attr_nest_end(&buffer.header, settings);
    mnl_attr_nest_end(&buffer.header, ipv4);
    mnl_attr_nest_end(&buffer.header, families);
    errno_value = rtnetlink_ask(NULL, &buffer, NULL, NULL);

    /* The interface may have gone, or be of a kind without IPv4. */
    if (errno_value == 0 || errno_value == ENODEV || errno_value == EAFNOSUPPORT) {
        return ERROR_NONE;
    }
    return error_errno(error, ERROR_IO, errno_value, "Can't set the IPv4 forwarding of %s",
                       interface->name);
}

int own_forwarding_switch_on(const struct own_forwarding *list, struct error *error)
{
    struct inventory inventory = {0};
    int code = read_interfaces(&inventory, error);

    for (size_t i = 0; code == ERROR_NONE && i < inventory.n_interfaces; i++) {
        const struct interface *interface = &inventory.interfaces[i];

        if (!interface->forwards_ipv4 && is_eligible(interface) && is_listed(list, interface)) {
            disable_lro(interface);
            code = configure(interface, true, INTERFACE_OWN_TAG, error);
        }
    }
    inventory_close(&inventory);
    return code;
}

int own_forwarding_restore(const struct own_forwarding *kept, struct error *error)
{
    struct inventory inventory = {0};
    int code = read_interfaces(&inventory, error);

    for (size_t i = 0; code == ERROR_NONE && i < inventory.n_interfaces; i++) {
        const struct interface *interface = &inventory.interfaces[i];

        if (is_tagged(interface) && !is_listed(kept, interface)) {
            code = configure(interface, interface->host_forwards_ipv4 && interface->forwards_ipv4,
                             0, error);
        }
    }
    inventory_close(&inventory);
    return code;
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
    size_t size = nfnetlink_begin(batch, NFNL_SUBSYS_NONE, NFNL_MSG_BATCH_BEGIN, NFPROTO_UNSPEC, 0)
                      ->nlmsg_len;
    struct nlmsghdr *message =
        nfnetlink_begin(batch + size, NFNL_SUBSYS_NFTABLES, NFT_MSG_DELCHAIN, NFPROTO_INET, 0);
    int code;

    mnl_attr_put_strz(message, NFTA_CHAIN_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(message, NFTA_CHAIN_NAME, CHAIN);
    size += message->nlmsg_len;
    size += nfnetlink_begin(batch + size, NFNL_SUBSYS_NONE, NFNL_MSG_BATCH_END, NFPROTO_UNSPEC, 0)
                ->nlmsg_len;
    code = nfnetlink_send_batch(socket, batch, size, error);
    if (code == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    return code;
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
