#include "traffic/dataplane/samples/transfers.h"

#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/net/ip_packet.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netfilter/nfnetlink_log.h>
#include <stdalign.h>
#include <string.h>

static_assert(TRANSFER_SEGMENTS_MAX < TRANSFERS_LOGGED_MAX, "The rules must log enough");

bool transfers_parse(const struct nlmsghdr *message, struct followed_segment *ret_followed)
{
    const struct nlattr *payload = nfnetlink_find(message, NFULA_PAYLOAD);
    const struct nlattr *prefix = nfnetlink_find(message, NFULA_PREFIX);
    bool is_reply = nfnetlink_is_text(prefix, "reply");
    const uint8_t *data = payload == NULL ? NULL : mnl_attr_get_payload(payload);
    struct transfer_segment segment;
    struct ip_packet packet;
    size_t header_size, whole_size;

    if (data == NULL || !ip_packet_parse(data, mnl_attr_get_payload_len(payload), &packet) ||
        packet.protocol != IPPROTO_TCP) {
        return false;
    }
    header_size = (size_t)(packet.payload - data);
    whole_size = packet.from.family == 4 ? ip_packet_get_16(data + 2)
                                         : ip_packet_get_16(data + 4) + header_size;
    if (whole_size < header_size ||
        !transfer_segment_parse(packet.payload, packet.size, whole_size - header_size, &segment)) {
        return false;
    }
    segment.is_from_client = !is_reply;
    *ret_followed = (struct followed_segment){
        .key = {.address = is_reply ? packet.from : packet.to,
                .client = is_reply ? packet.to : packet.from,
                .port = (uint16_t)ip_packet_get_16(packet.payload + (is_reply ? 0 : 2)),
                .client_port = (uint16_t)ip_packet_get_16(packet.payload + (is_reply ? 2 : 0))},
        .is_first = nfnetlink_is_text(prefix, "first"),
        .is_direct = nfnetlink_get_family(message) == NFPROTO_NETDEV,
        .is_routed = packet.hops != 64 && packet.hops != 128 && packet.hops != 255,
        .segment = segment};
    return true;
}

static void read_backend(void *data, const struct nlmsghdr *message)
{
    struct ip *backend = data;
    bool is_ipv4 = nfnetlink_get_family(message) == AF_INET;
    const struct nlattr *source = nfnetlink_find_nested(
        nfnetlink_find_nested(nfnetlink_find(message, CTA_TUPLE_REPLY), CTA_TUPLE_IP),
        is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC);

    if (source != NULL && mnl_attr_get_payload_len(source) == (is_ipv4 ? 4 : 16)) {
        backend->family = is_ipv4 ? 4 : 6;
        memcpy(backend->bytes, mnl_attr_get_payload(source), mnl_attr_get_payload_len(source));
    }
}

int transfers_find_backend(struct mnl_socket *socket, const struct transfer_key *key,
                           struct ip *ret_backend, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    bool is_ipv4 = key->address.family == 4;
    struct nlmsghdr *request = nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET,
                                               is_ipv4 ? AF_INET : AF_INET6, NLM_F_ACK);
    struct nlattr *tuple = mnl_attr_nest_start(request, CTA_TUPLE_ORIG);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);
    size_t size = is_ipv4 ? 4 : 16;

    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, size, key->client.bytes);
    mnl_attr_put(request, is_ipv4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, size, key->address.bytes);
    mnl_attr_nest_end(request, part);
    part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(request, CTA_PROTO_NUM, IPPROTO_TCP);
    mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, htons(key->client_port));
    mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, htons(key->port));
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, tuple);
    return nfnetlink_request(socket, request, read_backend, ret_backend, error);
}

static void read_target_id(void *data, const struct raw_element *element)
{
    if (element->value_size == sizeof(uint32_t)) {
        memcpy(data, element->value, sizeof(uint32_t));
    }
}

/* Looks up a connection in MAP, one of the direct return maps from flows to target ids. */
static int find_in_map(struct mnl_socket *socket, const char *map, const struct transfer_key *key,
                       uint32_t *ret_id, struct error *error)
{
    const uint32_t flow[] = {direct_key_address(&key->client),
                             htonl((uint32_t)key->client_port << 16),
                             direct_key_address(&key->address), htonl((uint32_t)key->port << 16)};

    return sets_look_up(socket, (struct set_name){true, map, key->address.family}, flow,
                        sizeof flow, read_target_id, ret_id, error);
}

/* A closing flow moves from the map `flows` to `closing`. Looking in that order can't miss it. */
int transfers_find_target_id(struct mnl_socket *socket, const struct transfer_key *key,
                             uint32_t *ret_id, struct error *error)
{
    int rv = find_in_map(socket, "flows", key, ret_id, error);

    if (rv != ERROR_NOT_FOUND) {
        return rv;
    }
    error_clear(error);
    return find_in_map(socket, "closing", key, ret_id, error);
}
