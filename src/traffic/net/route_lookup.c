#include "traffic/net/route_lookup.h"

#include "base/xalloc.h"
#include "traffic/net/rtnetlink.h"
#include "traffic/net/sysctl.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#define N_CACHED 64
#define N_FAR    4

struct route_lookup {
    struct mnl_socket *requests;
    struct mnl_socket *notifications;
    struct hop cache[N_CACHED]; /* The interfaces' settings, by index modulo N_CACHED. */
};

int route_lookup_open(struct route_lookup **ret_route_lookup, struct error *error)
{
    static const int groups[] = {RTNLGRP_LINK,       RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV4_RULE,
                                 RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV6_RULE,  RTNLGRP_IPV4_NETCONF};
    struct route_lookup *route_lookup = xcalloc(1, sizeof(*route_lookup));

    route_lookup->requests = rtnetlink_open(NULL, 0);
    route_lookup->notifications = rtnetlink_open(groups, sizeof groups / sizeof *groups);
    if (route_lookup->requests == NULL || route_lookup->notifications == NULL) {
        int code = error_errno(error, ERROR_IO, errno, "Can't follow the host's routes");

        route_lookup_close(route_lookup);
        return code;
    }
    *ret_route_lookup = route_lookup;
    return ERROR_NONE;
}

void route_lookup_close(struct route_lookup *route_lookup)
{
    if (route_lookup != NULL) {
        rtnetlink_close(route_lookup->requests);
        rtnetlink_close(route_lookup->notifications);
    }
    free(route_lookup);
}

int route_lookup_get_fd(const struct route_lookup *route_lookup)
{
    return mnl_socket_get_fd(route_lookup->notifications);
}

static bool is_policy(const uint8_t *notification)
{
    struct nlmsghdr header;

    memcpy(&header, notification, sizeof(header));
    return header.nlmsg_type == RTM_NEWNETCONF || header.nlmsg_type == RTM_NEWRULE ||
           header.nlmsg_type == RTM_DELRULE;
}

/* Reads only the start of each notification: the header, and the family that begins the payload. */
unsigned route_lookup_refresh(struct route_lookup *route_lookup)
{
    uint8_t start[NLMSG_HDRLEN + 1] = {0};
    unsigned changes = 0;

    for (;;) {
        ssize_t size =
            recv(mnl_socket_get_fd(route_lookup->notifications), start, sizeof(start), 0);

        if (size < 0 && errno != ENOBUFS) {
            break;
        }
        changes |= ROUTE_LOOKUP_CHANGED;
        changes |= size < 0 || start[NLMSG_HDRLEN] == AF_INET ? ROUTE_LOOKUP_CHANGED_IPV4 : 0;
        changes |= size < 0 || is_policy(start) ? ROUTE_LOOKUP_CHANGED_POLICY : 0;
    }
    if (changes != 0) {
        memset(route_lookup->cache, 0, sizeof(route_lookup->cache));
    }
    return changes;
}

static int stop_at_address(const struct nlmsghdr *message, void *data)
{
    (void)message;
    *(bool *)data = true;
    return MNL_CB_STOP;
}

/* True: the interface INDEX certainly has no IPv4 address. SIOCGIFADDR would miss one with a label
 * such as eth0:1. NETLINK_GET_STRICT_CHK makes the kernel list only that interface's addresses. */
static bool lacks_ipv4(uint32_t index)
{
    union rtnetlink_buffer buffer;
    struct ifaddrmsg *header = rtnetlink_begin(&buffer, RTM_GETADDR, NLM_F_DUMP, sizeof(*header));
    bool has_address = false;

    header->ifa_family = AF_INET;
    header->ifa_index = index;
    return rtnetlink_ask_filtered(&buffer, stop_at_address, &has_address) == 0 && !has_address;
}

static struct hop describe(struct route_lookup *route_lookup, uint32_t index)
{
    struct hop *cached = &route_lookup->cache[index % N_CACHED];
    struct hop hop = {.kind = HOP_INTERFACE, .interface.index = index};
    struct ifreq request = {0};
    long filter;

    if (cached->kind == HOP_INTERFACE && cached->interface.index == index) {
        return *cached;
    }
    if (if_indextoname(index, hop.interface.name) == NULL) {
        return (struct hop){0};
    }
    /* Firewall rules compare all bytes of a name, so those after its end must be zero. */
    memset(hop.interface.name + strlen(hop.interface.name), 0,
           IF_NAMESIZE - strlen(hop.interface.name));
    memcpy(request.ifr_name, hop.interface.name, IF_NAMESIZE);
    hop.has_carrier =
        ioctl(mnl_socket_get_fd(route_lookup->requests), SIOCGIFFLAGS, &request) == 0 &&
        (request.ifr_flags & IFF_RUNNING) != 0;
    filter = sysctl_read_ipv4(hop.interface.name, "rp_filter");
    hop.lacks_loose_mode = filter > 0 && lacks_ipv4(index);
    hop.has_strict_filter = filter == 1 || hop.lacks_loose_mode;
    hop.refuses_forwarding = sysctl_read("ipv4/conf/%s/forwarding", hop.interface.name) == 0;
    hop.host_forwards = sysctl_read("ipv4/ip_forward") != 0;
    *cached = hop;
    return hop;
}

static struct ip read_address(const struct nlattr *attribute, size_t offset)
{
    size_t size = mnl_attr_get_payload_len(attribute) - offset;
    struct ip address = {0};

    if (size == 4 || size == 16) {
        address.family = size == 4 ? 4 : 6;
        memcpy(address.bytes, (const char *)mnl_attr_get_payload(attribute) + offset, size);
    }
    return address;
}

static struct hop read_route(struct route_lookup *route_lookup, const struct nlmsghdr *message)
{
    const struct rtmsg *route = mnl_nlmsg_get_payload(message);
    struct ip gateway = {0};
    struct ip source = {0};
    struct hop hop = {0};

    if (route->rtm_type == RTN_LOCAL) {
        return (struct hop){.kind = HOP_LOCAL};
    }
    RTNETLINK_FOR_EACH_ATTRIBUTE(attribute, message, sizeof(*route)) {
        if (mnl_attr_get_type(attribute) == RTA_OIF) {
            hop = describe(route_lookup, mnl_attr_get_u32(attribute));
        } else if (mnl_attr_get_type(attribute) == RTA_GATEWAY) {
            gateway = read_address(attribute, 0);
        } else if (mnl_attr_get_type(attribute) == RTA_VIA) {
            gateway = read_address(attribute, sizeof(struct rtvia));
        } else if (mnl_attr_get_type(attribute) == RTA_PREFSRC) {
            source = read_address(attribute, 0);
        }
    }
    if (hop.kind == HOP_INTERFACE) {
        hop.is_broadcast = route->rtm_type == RTN_BROADCAST;
        hop.gateway = gateway;
        hop.source = source;
    }
    return hop;
}

/* Sends the request in BUFFER. Returns the answer in BUFFER, which may be an error, or NULL. */
static const struct nlmsghdr *send_request(struct route_lookup *route_lookup,
                                           union rtnetlink_buffer *buffer)
{
    if (mnl_socket_sendto(route_lookup->requests, buffer, buffer->header.nlmsg_len) < 0 ||
        mnl_socket_recvfrom(route_lookup->requests, buffer, sizeof *buffer) < 0) {
        return NULL;
    }
    return &buffer->header;
}

/* What selects a packet's route, beside its destination. */
struct packet {
    const struct ip *source; /* It may be NULL for this host's own packets. */
    uint32_t entry;          /* The incoming interface; 0 for this host's own packets. */
    uint32_t way_out;        /* The outgoing interface, or 0 for any. */
    uint32_t mark;           /* The firewall's mark. */
};

/* Asks for the route of PACKET to ADDRESS, with the RTM_F_ FLAGS, by send_request(). */
static const struct nlmsghdr *ask_of_route(struct route_lookup *route_lookup,
                                           union rtnetlink_buffer *buffer, const struct ip *address,
                                           struct packet packet, unsigned flags)
{
    struct rtmsg *route = rtnetlink_begin(buffer, RTM_GETROUTE, 0, sizeof(*route));
    struct nlmsghdr *message = &buffer->header;

    route->rtm_family = address->family == 4 ? AF_INET : AF_INET6;
    route->rtm_dst_len = address->family == 4 ? 32 : 128;
    route->rtm_flags = flags;
    mnl_attr_put(message, RTA_DST, route->rtm_dst_len / 8U, address->bytes);
    if (packet.source != NULL) {
        route->rtm_src_len = route->rtm_dst_len;
        mnl_attr_put(message, RTA_SRC, route->rtm_src_len / 8U, packet.source->bytes);
        mnl_attr_put_u32(message, RTA_IIF, packet.entry);
    }
    if (packet.way_out != 0) {
        mnl_attr_put_u32(message, RTA_OIF, packet.way_out);
    }
    if (packet.mark != 0) {
        mnl_attr_put_u32(message, RTA_MARK, packet.mark);
    }
    return send_request(route_lookup, buffer);
}

static struct hop ask(struct route_lookup *route_lookup, const struct ip *address,
                      struct packet packet)
{
    union rtnetlink_buffer buffer;
    const struct nlmsghdr *message = ask_of_route(route_lookup, &buffer, address, packet, 0);
    int failure;

    if (message == NULL) {
        return (struct hop){0};
    }
    if (message->nlmsg_type != NLMSG_ERROR) {
        return read_route(route_lookup, message);
    }
    /* EACCES and EINVAL come from routes of the types prohibit and blackhole. */
    failure = -((const struct nlmsgerr *)mnl_nlmsg_get_payload(message))->error;
    return (struct hop){.kind = failure == ENETUNREACH || failure == EHOSTUNREACH ||
                                        failure == EACCES || failure == EINVAL
                                    ? HOP_NONE
                                    : HOP_UNKNOWN};
}

struct hop route_lookup_find(struct route_lookup *route_lookup, const struct ip *address)
{
    return ask(route_lookup, address, (struct packet){0});
}

/* To look up a forwarded packet, the kernel needs its source. LISTEN stands in for a client's. */
struct hop route_lookup_find_forwarded(struct route_lookup *route_lookup, const struct ip *address,
                                       const struct ip *listen, uint32_t front)
{
    struct hop own = route_lookup_find(route_lookup, address);
    struct hop forwarded;

    if (front == 0 || own.kind == HOP_LOCAL || own.has_carrier) {
        return own;
    }
    forwarded = ask(route_lookup, address, (struct packet){.source = listen, .entry = front});
    return forwarded.kind == HOP_LOCAL || forwarded.has_carrier ? forwarded : own;
}

/* Finds the default route of FAMILY for PACKET.
 *
 * A dump of the tables would ignore `ip rule`, and takes seconds on a host with the Internet's
 * routes. So the kernel is asked which entry of its tables matches each of a few distant addresses,
 * until that entry is a default route. Nothing is sent to them. The first address is reserved, so
 * the Internet's routes don't cover it; but lists of bogons and overlay networks may. */
static struct hop ask_default(struct route_lookup *route_lookup, int family, struct packet packet)
{
    static const struct ip far[2][N_FAR] = {
        {{4, {240, 0, 0, 1}}, {4, {25, 0, 0, 1}}, {4, {102, 255, 0, 1}}, {4, {215, 0, 0, 1}}},
        {{6, {0x20, 0}}, {6, {0x24, 0x0f, 0xff}}, {6, {0x26, 0x0f, 0xff}}, {6, {0x2c, 0x0f, 0x80}}},
    };
    /* VPNs split a default route into halves or quarters, and IPv6 needs only 2000::/3. */
    const unsigned prefix_max = family == 4 ? 2 : 4;

    for (size_t i = 0; i < N_FAR; i++) {
        union rtnetlink_buffer buffer;
        const struct ip *address = &far[family == 6][i];
        const struct nlmsghdr *entry =
            ask_of_route(route_lookup, &buffer, address, packet, RTM_F_FIB_MATCH);

        if (entry == NULL) {
            return (struct hop){.kind = HOP_UNKNOWN};
        }
        /* The entry may have several next hops, and lacks the source. So ask for the route, too. */
        if (entry->nlmsg_type == RTM_NEWROUTE &&
            ((const struct rtmsg *)mnl_nlmsg_get_payload(entry))->rtm_dst_len <= prefix_max) {
            return ask(route_lookup, address, packet);
        }
    }
    return (struct hop){.kind = HOP_NONE};
}

struct hop route_lookup_find_default(struct route_lookup *route_lookup, int family)
{
    return ask_default(route_lookup, family, (struct packet){0});
}

struct hop route_lookup_find_default_from(struct route_lookup *route_lookup,
                                          const struct ip *source)
{
    return ask_default(route_lookup, source->family, (struct packet){.source = source});
}

/* With a source, IPv6 may ignore the requested interface. So each answer is checked. */
struct hop route_lookup_find_default_through(struct route_lookup *route_lookup, uint32_t index,
                                             const struct ip *source)
{
    const struct ip *const sources[] = {source, NULL};

    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        struct hop hop = ask_default(route_lookup, source->family,
                                     (struct packet){.source = sources[i], .way_out = index});

        if (hop.interface.index == index && hop.gateway.family != 0) {
            return hop;
        }
    }
    return (struct hop){.kind = HOP_NONE};
}

struct answer {
    struct route_lookup *route_lookup;
    const struct ip *source;
    uint32_t entry;
    bool has_route;
};

static void try_mark(struct answer *answer, uint32_t mark)
{
    const struct packet packet = {.source = answer->source, .entry = answer->entry, .mark = mark};

    answer->has_route =
        answer->has_route ||
        ask_default(answer->route_lookup, answer->source->family, packet).kind == HOP_INTERFACE;
}

static int try_rule(const struct nlmsghdr *message, void *data)
{
    uint32_t mark;

    if (rtnetlink_read(message, sizeof(struct fib_rule_hdr), FRA_FWMARK, &mark, sizeof mark)) {
        try_mark(data, mark);
    }
    return MNL_CB_OK;
}

bool route_lookup_has_default_from(struct route_lookup *route_lookup, const struct ip *source,
                                   bool guesses_marks)
{
    struct answer answer = {route_lookup, source,
                            route_lookup_find(route_lookup, source).interface.index, false};
    union rtnetlink_buffer buffer;
    struct fib_rule_hdr *rules = rtnetlink_begin(&buffer, RTM_GETRULE, NLM_F_DUMP, sizeof(*rules));

    rules->family = source->family == 4 ? AF_INET : AF_INET6;
    try_mark(&answer, 0);
    return answer.has_route ||
           (guesses_marks && rtnetlink_ask(NULL, &buffer, try_rule, &answer) == 0 &&
            answer.has_route);
}

struct hop route_lookup_find_interface(struct route_lookup *route_lookup, const char *name)
{
    for (size_t i = 0; i < N_CACHED; i++) {
        if (route_lookup->cache[i].kind == HOP_INTERFACE &&
            strcmp(route_lookup->cache[i].interface.name, name) == 0) {
            return route_lookup->cache[i];
        }
    }
    return describe(route_lookup, if_nametoindex(name));
}

enum request { NEIGHBOUR_GET, NEIGHBOUR_PROBE, NEIGHBOUR_USE };

/* Reads, re-probes or resolves the neighbour entry of ADDRESS. Returns the answer, or NULL. */
static const struct nlmsghdr *ask_of_neighbour(struct route_lookup *route_lookup,
                                               union rtnetlink_buffer *buffer, enum request request,
                                               const struct ip *address, uint32_t index)
{
    static const uint16_t flags[] = {
        [NEIGHBOUR_PROBE] = NLM_F_ACK, [NEIGHBOUR_USE] = NLM_F_ACK | NLM_F_CREATE};
    struct ndmsg *neighbour =
        rtnetlink_begin(buffer, request == NEIGHBOUR_GET ? RTM_GETNEIGH : RTM_NEWNEIGH,
                        flags[request], sizeof(*neighbour));

    neighbour->ndm_family = address->family == 4 ? AF_INET : AF_INET6;
    neighbour->ndm_ifindex = (int)index;
    neighbour->ndm_state = request == NEIGHBOUR_PROBE ? NUD_PROBE : 0;
    neighbour->ndm_flags = request == NEIGHBOUR_USE ? NTF_USE : 0;
    mnl_attr_put(&buffer->header, NDA_DST, ip_size(address), address->bytes);
    return send_request(route_lookup, buffer);
}

bool route_lookup_find_neighbour(struct route_lookup *route_lookup, uint32_t index,
                                 const struct ip *address, uint8_t ret_mac[ETH_ALEN])
{
    union rtnetlink_buffer buffer;
    const struct nlmsghdr *answer =
        ask_of_neighbour(route_lookup, &buffer, NEIGHBOUR_GET, address, index);
    struct ndmsg entry = {0};
    bool is_known = false;

    if (answer != NULL && answer->nlmsg_type == RTM_NEWNEIGH) {
        memcpy(&entry, mnl_nlmsg_get_payload(answer), sizeof(entry));
        is_known = rtnetlink_read(answer, sizeof(entry), NDA_LLADDR, ret_mac, ETH_ALEN);
    }
    /* Resolve the address, unless the entry is valid, permanent or managed by another program. */
    if (answer != NULL && (entry.ndm_state & ~(NUD_STALE | NUD_FAILED)) == 0 &&
        (entry.ndm_flags & ~NTF_ROUTER) == 0) {
        ask_of_neighbour(route_lookup, &buffer, NEIGHBOUR_USE, address, index);
    }
    return is_known;
}

bool route_lookup_recheck_neighbour(struct route_lookup *route_lookup, const struct ip *address)
{
    union rtnetlink_buffer buffer;
    struct hop hop = route_lookup_find(route_lookup, address);
    const struct nlmsghdr *answer;
    const struct ndmsg *neighbour;

    if (hop.kind != HOP_INTERFACE || hop.gateway.family != 0) {
        return true;
    }
    answer = ask_of_neighbour(route_lookup, &buffer, NEIGHBOUR_GET, address, hop.interface.index);
    if (answer == NULL) {
        return false;
    }
    /* Skip an entry that the kernel is already resolving, or that another program manages. */
    neighbour = mnl_nlmsg_get_payload(answer);
    if (answer->nlmsg_type != RTM_NEWNEIGH ||
        (neighbour->ndm_state & (NUD_REACHABLE | NUD_STALE | NUD_DELAY)) == 0 ||
        (neighbour->ndm_flags & ~NTF_ROUTER) != 0) {
        return true;
    }
    answer = ask_of_neighbour(route_lookup, &buffer, NEIGHBOUR_PROBE, address, hop.interface.index);
    return answer != NULL && ((const struct nlmsgerr *)mnl_nlmsg_get_payload(answer))->error == 0;
}

static bool has_neighbour_state(struct route_lookup *route_lookup, const struct ip *address,
                                unsigned states)
{
    union rtnetlink_buffer buffer;
    struct hop hop = route_lookup_find(route_lookup, address);
    const struct nlmsghdr *answer;

    if (hop.kind != HOP_INTERFACE || hop.gateway.family != 0) {
        return false;
    }
    answer = ask_of_neighbour(route_lookup, &buffer, NEIGHBOUR_GET, address, hop.interface.index);
    return answer != NULL && answer->nlmsg_type == RTM_NEWNEIGH &&
           (((const struct ndmsg *)mnl_nlmsg_get_payload(answer))->ndm_state & states) != 0;
}

bool route_lookup_lacks_neighbour(struct route_lookup *route_lookup, const struct ip *address)
{
    return has_neighbour_state(route_lookup, address, NUD_INCOMPLETE | NUD_FAILED);
}

bool route_lookup_awaits_neighbour(struct route_lookup *route_lookup, const struct ip *address)
{
    return has_neighbour_state(route_lookup, address, NUD_INCOMPLETE | NUD_FAILED | NUD_PROBE);
}
