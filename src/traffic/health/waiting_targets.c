#include "traffic/health/waiting_targets.h"

#include "traffic/kernel/nat.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/sets.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <string.h>

struct reader {
    int family;
    bool is_direct;
    void (*visit)(void *data, const struct waiting_target *waiting);
    void *data;
};

static uint16_t get_port(const uint8_t *bytes)
{
    return (uint16_t)(bytes[0] << 8 | bytes[1]);
}

/* Each field of a key is padded to four bytes. False: KEY has another layout. */
static bool read_key(const struct reader *reader, const struct nlattr *key,
                     struct waiting_target *waiting)
{
    size_t size = reader->family == 4 ? 4 : 16;
    const uint8_t *bytes = mnl_attr_get_payload(key);

    if (mnl_attr_get_payload_len(key) != size + 8 + (reader->is_direct ? 0 : size)) {
        return false;
    }
    memcpy(waiting->address.bytes, bytes, size);
    waiting->port = get_port(bytes + size);
    bytes += size + 4;
    if (reader->is_direct) {
        memcpy(&waiting->target_id, bytes, sizeof waiting->target_id);
    } else {
        memcpy(waiting->target.bytes, bytes, size);
        waiting->target_port = get_port(bytes + size);
    }
    return true;
}

static void read_elements(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    const struct reader *reader = data;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *left = nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION);
        const struct nlattr *key =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);
        struct waiting_target waiting = {.address.family = reader->family,
                                         .target.family = reader->family,
                                         .is_direct = reader->is_direct};

        if (left != NULL && key != NULL && read_key(reader, key, &waiting)) {
            uint64_t left_ms = be64toh(mnl_attr_get_u64(left));

            waiting.waited_ms = left_ms < WAITING_TARGETS_MEMORY_MS
                                    ? (uint32_t)(WAITING_TARGETS_MEMORY_MS - left_ms)
                                    : 0;
            reader->visit(reader->data, &waiting);
        }
    }
}

int waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                         void (*visit)(void *data, const struct waiting_target *waiting),
                         void *data, struct error *error)
{
    int code = ERROR_NONE;

    for (size_t i = 0; i < 2 && code == ERROR_NONE; i++) {
        alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
        struct nlmsghdr *request =
            nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM,
                            is_direct ? NFPROTO_NETDEV : NFPROTO_INET, NLM_F_DUMP);
        struct reader reader = {i == 0 ? 4 : 6, is_direct, visit, data};

        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET,
                          reader.family == 4 ? "doubted_ip" : "doubted_ip6");
        code = nfnetlink_request(socket, request, read_elements, &reader, error);
    }
    return code;
}

static void add_unanswered(void *data, const struct raw_element *element)
{
    const size_t size = element->family == 4 ? 4 : 16;
    struct flow key = {.protocol = IPPROTO_TCP,
                       .client.family = element->family,
                       .address.family = element->family};

    if (element->key_size == 2 * (size + 4)) {
        memcpy(key.address.bytes, element->key, size);
        key.port = get_port(element->key + size);
        memcpy(key.client.bytes, element->key + size + 4, size);
        key.client_port = get_port(element->key + 2 * size + 4);
        buffer_append(data, &key, sizeof key);
    }
}

int waiting_targets_list_unanswered(struct buffer *out, struct error *error)
{
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    if (code == ERROR_NONE) {
        code = sets_read_raw(socket, false, "unanswered", add_unanswered, out, error);
    }
    nfnetlink_close(socket);
    return code == ERROR_NONE && buffer_failed(out) ? error_no_memory(error) : code;
}
