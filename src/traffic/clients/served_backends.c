#include "traffic/clients/served_backends.h"

#include "traffic/direct/direct.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/ruleset.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#define KEY_SIZE_MAX (16 + 8 + 16 + 16)

/* Returns the key's size. KEY must be zeroed, for the fields' padding. CLIENT may be NULL. */
static size_t write_key(const struct port_backend *of, const struct ip *client,
                        uint8_t key[KEY_SIZE_MAX])
{
    const size_t ip_size = of->address.family == 4 ? 4 : 16;
    const uint32_t id = direct_target_id(&of->backend);
    const size_t backend_size = of->is_direct ? sizeof id : ip_size;
    const size_t size = ip_size + 8 + backend_size;

    memcpy(key, of->address.bytes, ip_size);
    key[ip_size] = of->protocol;
    key[ip_size + 4] = (uint8_t)(of->port >> 8);
    key[ip_size + 5] = (uint8_t)of->port;
    memcpy(key + ip_size + 8, of->is_direct ? (const void *)&id : of->backend.bytes, backend_size);
    if (client == NULL) {
        return size;
    }
    memcpy(key + size, client->bytes, ip_size);
    return size + ip_size;
}

static void read_age(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *left = nfnetlink_find_nested(
        nfnetlink_next(nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS), NULL),
        NFTA_SET_ELEM_EXPIRATION);

    if (left != NULL) {
        uint64_t left_ms = be64toh(mnl_attr_get_u64(left));

        *(uint64_t *)data =
            left_ms < SERVED_BACKENDS_MEMORY_MS ? SERVED_BACKENDS_MEMORY_MS - left_ms : 0;
    }
}

static int get_age(struct mnl_socket *socket, const char *set, const struct port_backend *of,
                   const struct ip *client, uint64_t *ret_age_ms, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM,
                        of->is_direct ? NFPROTO_NETDEV : NFPROTO_INET, NLM_F_ACK);
    uint8_t key[KEY_SIZE_MAX] = {0};
    const size_t key_size = write_key(of, client, key);
    struct nlattr *nests[3];
    char name[32];
    int rv;

    snprintf(name, sizeof name, "%s_%s", set, of->address.family == 4 ? "ip" : "ip6");
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, name);
    nests[0] = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
    nests[1] = mnl_attr_nest_start(request, NFTA_LIST_ELEM);
    nests[2] = mnl_attr_nest_start(request, NFTA_SET_ELEM_KEY);
    mnl_attr_put(request, NFTA_DATA_VALUE, key_size, key);
    for (size_t i = 3; i-- > 0;) {
        mnl_attr_nest_end(request, nests[i]);
    }
    *ret_age_ms = SERVED_BACKENDS_NEVER;
    rv = nfnetlink_request(socket, request, read_age, ret_age_ms, error);
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

int served_backends_get_age(struct mnl_socket *socket, const struct port_backend *of,
                            bool is_routed, uint64_t *ret_age_ms, struct error *error)
{
    return get_age(socket, is_routed ? "backends_routed" : "backends_served", of, NULL, ret_age_ms,
                   error);
}

int served_backends_find_client(struct mnl_socket *socket, const struct port_backend *of,
                                const struct ip *client, bool *ret_is_known, struct error *error)
{
    uint64_t age_ms;
    int rv = get_age(socket, "backends_clients", of, client, &age_ms, error);

    *ret_is_known = age_ms != SERVED_BACKENDS_NEVER;
    return rv;
}

int served_backends_find_refusal(struct mnl_socket *socket, const struct port_backend *of,
                                 const struct ip *client, bool *ret_is_refused, struct error *error)
{
    uint64_t age_ms;
    int rv = get_age(socket, "backends_refused", of, client, &age_ms, error);

    *ret_is_refused = age_ms != SERVED_BACKENDS_NEVER;
    return rv;
}
