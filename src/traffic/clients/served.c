#include "traffic/clients/served.h"

#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/ruleset.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

/* Looks up a key in SET. The key ends with up to 16 bytes of REST, or with the port if NULL. */
static int find_in(struct mnl_socket *socket, bool is_direct, const char *set,
                   const struct ip *address, uint8_t protocol, uint16_t port, const void *rest,
                   size_t rest_size, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM,
                        is_direct ? NFPROTO_NETDEV : NFPROTO_INET, NLM_F_ACK);
    size_t size = address->family == 4 ? 4 : 16;
    uint8_t key[16 + 8 + 16] = {0}; /* Each field is padded to four bytes. */
    struct nlattr *nests[3];
    char name[32];

    snprintf(name, sizeof name, "%s_%s", set, address->family == 4 ? "ip" : "ip6");
    memcpy(key, address->bytes, size);
    key[size] = protocol;
    key[size + 4] = (uint8_t)(port >> 8);
    key[size + 5] = (uint8_t)port;
    if (rest != NULL) {
        memcpy(key + size + 8, rest, rest_size);
    }
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, name);
    nests[0] = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
    nests[1] = mnl_attr_nest_start(request, NFTA_LIST_ELEM);
    nests[2] = mnl_attr_nest_start(request, NFTA_SET_ELEM_KEY);
    mnl_attr_put(request, NFTA_DATA_VALUE, size + 8 + rest_size, key);
    for (size_t i = 3; i-- > 0;) {
        mnl_attr_nest_end(request, nests[i]);
    }
    return nfnetlink_request(socket, request, NULL, NULL, error);
}

struct reader {
    int family;
    unsigned age_ms;
    void (*visit)(void *data, const struct ip *address);
    void *data;
};

static void read_elements(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    const struct reader *reader = data;
    struct ip address = {.family = reader->family};
    size_t size = reader->family == 4 ? 4 : 16;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *left = nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION);
        const struct nlattr *key =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);

        if (left != NULL && key != NULL && mnl_attr_get_payload_len(key) == size + 8 &&
            be64toh(mnl_attr_get_u64(left)) + reader->age_ms >= SERVED_MEMORY_MS) {
            memcpy(address.bytes, mnl_attr_get_payload(key), size);
            reader->visit(reader->data, &address);
        }
    }
}

int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                 void (*visit)(void *data, const struct ip *address), void *data,
                 struct error *error)
{
    static const uint8_t tables[] = {NFPROTO_INET, NFPROTO_NETDEV};
    struct reader reader = {family, age_ms, visit, data};

    for (size_t i = 0; i < sizeof tables; i++) {
        alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
        struct nlmsghdr *request = nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM,
                                                   tables[i], NLM_F_DUMP);
        int rv;

        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET,
                          family == 4 ? "served_ip" : "served_ip6");
        rv = nfnetlink_request(socket, request, read_elements, &reader, error);
        if (rv != ERROR_NONE && rv != ERROR_NOT_FOUND) {
            return rv;
        }
        error_clear(error);
    }
    return ERROR_NONE;
}

/* Turns RV, a result of find_in(), into a flag, so that a missing element is no error. */
static int take_presence(int rv, bool *ret_is_present, struct error *error)
{
    *ret_is_present = rv == ERROR_NONE;
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

int served_find_way_back(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                         uint8_t protocol, uint16_t port, bool is_routed, bool *ret_is_served,
                         struct error *error)
{
    const char *set = is_routed || protocol == IPPROTO_UDP ? "served_routed" : "served";
    int rv = find_in(socket, is_direct, set, address, protocol, port, NULL, 0, error);

    return take_presence(rv, ret_is_served, error);
}

static int find_client_in(struct mnl_socket *socket, bool is_direct, const char *set,
                          const struct ip *address, uint16_t port, const struct ip *client,
                          bool *ret_is_present, struct error *error)
{
    int rv = find_in(socket, is_direct, set, address, IPPROTO_TCP, port, client->bytes,
                     client->family == 4 ? 4 : 16, error);

    return take_presence(rv, ret_is_present, error);
}

int served_find_client(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                       uint16_t port, const struct ip *client, struct served_client *ret_client,
                       struct error *error)
{
    int rv = find_client_in(socket, is_direct, "known_clients", address, port, client,
                            &ret_client->is_known, error);

    if (rv == ERROR_NONE) {
        rv = find_client_in(socket, is_direct, "routed_clients", address, port, client,
                            &ret_client->is_routed, error);
    }
    if (rv == ERROR_NONE && !ret_client->is_routed) {
        rv = find_client_in(socket, is_direct, "routed_repeaters", address, port, client,
                            &ret_client->is_routed, error);
    }
    return rv;
}

int served_count_groups(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                        uint8_t protocol, uint16_t port, struct served_groups *ret_groups,
                        struct error *error)
{
    bool is_served[2 * SERVED_GROUPS];

    for (uint32_t i = 0; i < 2 * SERVED_GROUPS; i++) {
        int rv = find_in(socket, is_direct, "served_groups", address, protocol, port, &i, sizeof i,
                         error);

        rv = take_presence(rv, &is_served[i], error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    *ret_groups = (struct served_groups){0};
    for (size_t i = 0; i < SERVED_GROUPS; i++) {
        ret_groups->n_all += is_served[i] || is_served[SERVED_GROUPS + i];
        ret_groups->n_routed += is_served[SERVED_GROUPS + i];
    }
    return ERROR_NONE;
}

int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                uint8_t protocol, uint16_t port, enum clients *ret_clients, struct error *error)
{
    int rv = is_direct ? find_in(socket, true, "failing", address, protocol, port, NULL, 0, error)
                       : ERROR_NOT_FOUND;

    *ret_clients = CLIENTS_FAILING;
    if (rv == ERROR_NOT_FOUND) {
        *ret_clients = CLIENTS_SERVED;
        rv = find_in(socket, is_direct, "served", address, protocol, port, NULL, 0, error);
    }
    if (rv != ERROR_NONE) {
        *ret_clients = CLIENTS_UNKNOWN;
    }
    return rv == ERROR_NOT_FOUND ? ERROR_NONE : rv;
}
