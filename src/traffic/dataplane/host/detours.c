#include "traffic/dataplane/host/detours.h"

#include "base/clock.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/dataplane/netlink/table_names.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <unistd.h>

#define FURTHER_ADDRESSES_MAX 8

void detours_close(struct detours *detours)
{
    nfnetlink_close(detours->socket);
    detours->socket = NULL;
}

/* Sends a packet with PRIORITY to TARGET, for the rules. They drop it, so sending may fail. */
static int send_packet(uint8_t protocol, const struct probe_target *target, uint32_t priority,
                       struct error *error)
{
    const union socket_address address = probe_target_to_socket(target);
    int type = protocol == IPPROTO_TCP ? SOCK_STREAM : SOCK_DGRAM;
    int fd = socket(address.any.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int code = ERROR_NONE;

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority) != 0) {
        code = error_errno(error, ERROR_IO, errno, "Can't open a socket");
    } else if (connect(fd, &address.any, sizeof address) == 0 && type == SOCK_DGRAM) {
        (void)send(fd, "", 0, 0);
    }
    if (fd >= 0) {
        close(fd);
    }
    return code;
}

/* Returns a new id for a test packet, to be sent as its priority. The rules remember an id for two
 * seconds. It is unique for that time, also over a restart, because it comes from the clock. */
static uint32_t number_question(void)
{
    static _Thread_local uint64_t last;
    uint64_t now = clock_monotonic_us() / 100;

    last = now > last ? now : last + 1;
    return RULESET_QUESTION | (uint32_t)(last & 0xffff);
}

/* Returns ERROR_NOT_FOUND if lbstate's rules are missing: nothing would drop a test packet. */
static int check_rules(struct detours *detours, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSET, NFPROTO_INET, NLM_F_ACK);
    int code = detours->socket != NULL ? ERROR_NONE : nfnetlink_open(&detours->socket, error);

    mnl_attr_put_strz(request, NFTA_SET_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_NAME, RULESET_DETOURS_SET);
    return code != ERROR_NONE ? code
                              : nfnetlink_request(detours->socket, request, NULL, NULL, error);
}

int detours_find(struct detours *detours, uint8_t protocol, const struct probe_target *target,
                 bool *ret_has_detour, struct error *error)
{
    const struct set_name set = {false, RULESET_DETOURS_SET, 0};
    uint32_t question = number_question();
    int code = check_rules(detours, error);

    code = code != ERROR_NONE ? code : send_packet(protocol, target, question, error);
    if (code == ERROR_NONE) {
        code = sets_look_up(detours->socket, set, &question, sizeof question, NULL, NULL, error);
    }
    if (code != ERROR_NONE && code != ERROR_NOT_FOUND) {
        return code;
    }
    error_clear(error);
    *ret_has_detour = code == ERROR_NONE;
    return ERROR_NONE;
}

static struct ip read_address(const struct ifaddrs *own)
{
    const int family = own->ifa_addr == NULL ? AF_UNSPEC : own->ifa_addr->sa_family;
    union socket_address address = {.v6 = {0}};

    if (family == AF_INET || family == AF_INET6) {
        memcpy(&address, own->ifa_addr, family == AF_INET ? sizeof address.v4 : sizeof address.v6);
    }
    return address.v6.sin6_scope_id == 0 ? probe_target_from_socket(&address).address
                                         : (struct ip){0};
}

static bool is_further(const struct ip *address, const struct probe_target *target)
{
    return address->family == target->address.family && ip_compare(address, &target->address) != 0;
}

/* First tries the address that last had a detour, as getifaddrs() is slow with many containers. */
int detours_find_further(struct detours *detours, uint8_t protocol,
                         const struct probe_target *target, bool *ret_has_detour,
                         struct error *error)
{
    struct ip *last = &detours->further[target->address.family == 6];
    struct probe_target other = {*last, target->port};
    struct ifaddrs *all = NULL;
    bool is_found = false;
    size_t n_asked = 0;
    int code = is_further(last, target) ? detours_find(detours, protocol, &other, &is_found, error)
                                        : ERROR_NONE;

    if (code == ERROR_NONE && !is_found && getifaddrs(&all) != 0) {
        return error_errno(error, ERROR_IO, errno, "Can't list the addresses of this machine");
    }
    for (const struct ifaddrs *own = all; own != NULL && code == ERROR_NONE && !is_found;
         own = own->ifa_next) {
        other.address = read_address(own);
        if (is_further(&other.address, target) && n_asked++ < FURTHER_ADDRESSES_MAX) {
            code = detours_find(detours, protocol, &other, &is_found, error);
        }
    }
    freeifaddrs(all);
    if (code == ERROR_NONE) {
        *last = is_found ? other.address : *last;
        *ret_has_detour = is_found;
    }
    return code;
}

int detours_set_apart(uint8_t protocol, const struct probe_target *target, bool is_apart,
                      struct error *error)
{
    return send_packet(protocol, target, is_apart ? RULESET_SET_APART : RULESET_UNSET_APART, error);
}
