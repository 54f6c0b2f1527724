#include "traffic/probes/probe_source.h"

#include "base/log.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <stdalign.h>
#include <unistd.h>

#define UNUSED_FLOW_S 10 /* A new flow's timeout, until its first packet sets the usual one. */

void probe_translator_close(struct probe_translator *translator)
{
    nfnetlink_close(translator->socket);
    translator->socket = NULL;
}

static void put_address(struct nlmsghdr *request, uint16_t ipv4_type, uint16_t ipv6_type,
                        const struct ip *ip)
{
    mnl_attr_put(request, ip->family == 4 ? ipv4_type : ipv6_type, ip_size(ip), ip->bytes);
}

static void put_tuple(struct nlmsghdr *request, uint16_t type, uint8_t protocol,
                      const struct probe_target *from, const struct probe_target *to)
{
    struct nlattr *tuple = mnl_attr_nest_start(request, type);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);

    put_address(request, CTA_IP_V4_SRC, CTA_IP_V6_SRC, &from->address);
    put_address(request, CTA_IP_V4_DST, CTA_IP_V6_DST, &to->address);
    mnl_attr_nest_end(request, part);
    part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(request, CTA_PROTO_NUM, protocol);
    mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, htons((uint16_t)from->port));
    mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, htons((uint16_t)to->port));
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, tuple);
}

static struct nlmsghdr *begin_request(void *out, unsigned type, uint16_t flags,
                                      const struct probe_flow *flow)
{
    struct nlmsghdr *request =
        nfnetlink_begin(out, NFNL_SUBSYS_CTNETLINK, type,
                        flow->target.address.family == 4 ? AF_INET : AF_INET6, NLM_F_ACK | flags);

    put_tuple(request, CTA_TUPLE_ORIG, flow->protocol, &flow->local, &flow->target);
    return request;
}

/* Creates FLOW in conntrack with SNAT to SOURCE. The kernel replaces a port that is in use. */
static int create_flow(const struct probe_source *source, const struct probe_flow *flow,
                       struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        begin_request(buffer, IPCTNL_MSG_CT_NEW, NLM_F_CREATE | NLM_F_EXCL, flow);
    struct nlattr *translation;

    put_tuple(request, CTA_TUPLE_REPLY, flow->protocol, &flow->target, &flow->local);
    mnl_attr_put_u32(request, CTA_TIMEOUT, htonl(UNUSED_FLOW_S));
    translation = mnl_attr_nest_start(request, CTA_NAT_SRC);
    put_address(request, CTA_NAT_V4_MINIP, CTA_NAT_V6_MINIP, &source->address);
    mnl_attr_nest_end(request, translation);
    return nfnetlink_request(source->translator->socket, request, NULL, NULL, error);
}

void probe_source_end(const struct probe_source *source, const struct probe_flow *flow)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct error error;
    int rv =
        nfnetlink_request(source->translator->socket,
                          begin_request(buffer, IPCTNL_MSG_CT_DELETE, 0, flow), NULL, NULL, &error);

    if (rv != ERROR_NONE && rv != ERROR_NOT_FOUND) {
        log_event(LOG_LEVEL_DEBUG, "prober", "Can't delete the flow of a probe; it will expire",
                  LOG_TEXT("error", error.message));
    }
}

static int get_local_end(int fd, struct probe_target *ret_local)
{
    union socket_address address = {.v6 = {0}};
    socklen_t size = sizeof address;

    if (getsockname(fd, &address.any, &size) != 0) {
        return errno;
    }
    *ret_local = probe_target_from_socket(&address);
    return 0;
}

/* Connecting a UDP socket sends nothing, but has the kernel choose the source address. Returns 0 or
 * an errno value. */
static int find_local_address(const struct probe_target *target, struct ip *ret_address)
{
    const union socket_address address = probe_target_to_socket(target);
    int fd = socket(address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct probe_target local = {0};
    int errno_value;

    if (fd < 0) {
        return errno;
    }
    errno_value =
        connect(fd, &address.any, sizeof address) == 0 ? get_local_end(fd, &local) : errno;
    close(fd);
    *ret_address = local.address;
    return errno_value;
}

/* Sets FLOW's local address and port. An unbound FD gets a port, but no address, because a UDP
 * socket's source address differs by target. Returns 0 or an errno value. */
static int find_local_end(int fd, struct probe_flow *flow)
{
    const struct probe_target any = {.address.family = flow->target.address.family};
    const union socket_address address = probe_target_to_socket(&any);
    int errno_value = get_local_end(fd, &flow->local);

    if (errno_value == 0 && flow->local.port == 0) {
        errno_value =
            bind(fd, &address.any, sizeof address) == 0 ? get_local_end(fd, &flow->local) : errno;
    }
    return errno_value != 0 ? errno_value : find_local_address(&flow->target, &flow->local.address);
}

static int open_translator(struct probe_translator *translator, struct error *error)
{
    return translator->socket != NULL ? ERROR_NONE : nfnetlink_open(&translator->socket, error);
}

void probe_source_forget_own(struct probe_translator *translator, int fd,
                             const struct probe_target *target)
{
    struct probe_flow flow = {.protocol = IPPROTO_UDP, .target = *target};
    struct error error;

    if (find_local_end(fd, &flow) != 0 || ip_compare(&flow.local.address, &target->address) != 0) {
        return;
    }
    if (open_translator(translator, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "prober", "Can't delete the flow of an earlier probe",
                  LOG_TEXT("error", error.message));
        return;
    }
    probe_source_end(&(struct probe_source){.translator = translator}, &flow);
}

struct probe_result probe_source_begin(const struct probe_source *source, int fd,
                                       struct probe_flow *flow)
{
    int errno_value = find_local_end(fd, flow);
    struct error error;
    int rv;

    if (errno_value != 0) {
        return probe_result_of_errno(errno_value);
    }
    rv = open_translator(source->translator, &error);
    rv = rv != ERROR_NONE ? rv : create_flow(source, flow, &error);
    if (rv == ERROR_CONFLICT) {
        probe_source_end(source, flow);
        rv = create_flow(source, flow, &error);
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "prober", "Can't make the flow of a probe",
                  LOG_TEXT("error", error.message));
        return (struct probe_result){
            .decision = PROBE_VOID,
            .text = "The kernel makes no flow for the probe; its table of flows may be full"};
    }
    return (struct probe_result){.decision = PROBE_PENDING};
}
